// Dead letters that come, are hidden, and go.
#include "storage/letter_index.hpp"

#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {
namespace {

bool holds(const std::map<std::string, std::vector<message_offset>>& stored,
           const std::string& group, message_offset offset) {
  const auto found = stored.find(group);
  return found != stored.end() && std::ranges::binary_search(found->second, offset);
}

} // namespace

void letter_index::put(const stored_letter& letter) {
  auto& known = groups_[letter.group][letter.offset];
  known.bytes = static_cast<std::uint32_t>(letter.bytes);
  known.is_hidden = false;
  differs_ = true;
}

std::optional<stored_letter> letter_index::remove(const std::string& group, message_offset offset) {
  const auto letters = groups_.find(group);
  if (letters == groups_.end())
    return std::nullopt;
  const auto found = letters->second.find(offset);
  if (found == letters->second.end())
    return std::nullopt;
  if (found->second.is_checkpointed) {
    found->second.is_hidden = differs_ = true;
    return std::nullopt;
  }
  stored_letter gone{group, offset, found->second.bytes};
  letters->second.erase(found);
  if (letters->second.empty())
    groups_.erase(letters);
  return gone;
}

void letter_index::move(const std::string& group, message_offset offset, letter_place to) {
  const auto letters = groups_.find(group);
  if (letters == groups_.end())
    return;
  if (const auto found = letters->second.find(offset); found != letters->second.end()) {
    found->second.is_hidden = to == letter_place::trash;
    differs_ = true;
  }
}

/// Newer letters are hidden and not deleted: a replay brings most of them back, and then needs no
/// room for them.
void letter_index::rewind() {
  if (!differs_)
    return;
  for (auto& [group, letters] : groups_)
    for (auto& [offset, each] : letters)
      each.is_hidden = !each.was_visible;
}

std::vector<stored_letter> letter_index::obsolete_at(const partition_snapshot& next) const {
  std::vector<stored_letter> obsolete;
  if (!differs_)
    return obsolete;
  const auto stored = stored_dead_letters(next);
  for (const auto& [group, letters] : groups_)
    for (const auto& [offset, each] : letters)
      if (each.is_hidden && !holds(stored, group, offset))
        obsolete.push_back({group, offset, each.bytes});
  return obsolete;
}

void letter_index::checkpointed(const partition_snapshot& written) {
  trash_.clear();
  for (const auto& item : written.trash.items) {
    auto& usage = trash_.emplace_back(trash_usage{.item = entry_of(item)});
    if (const auto letters = groups_.find(usage.item.group); letters != groups_.end())
      for (const auto& range : item.dead_letters)
        for (auto at = letters->second.lower_bound(range.first);
             at != letters->second.end() && at->first < range.end; ++at)
          usage.letter_bytes += at->second.bytes;
    usage.item.bytes += usage.letter_bytes;
  }
  if (!differs_)
    return;
  differs_ = false;
  const auto stored = stored_dead_letters(written);
  for (auto& [group, letters] : groups_) {
    const auto owner = std::ranges::find(written.groups, group, &group_snapshot::group);
    for (auto at = letters.begin(); at != letters.end();) {
      auto& each = at->second;
      each.is_checkpointed = holds(stored, group, at->first);
      each.was_visible = owner != written.groups.end() && owner->dead_letters.contains(at->first);
      each.is_hidden = each.is_hidden || (each.is_checkpointed && !each.was_visible);
      if (each.is_hidden && !each.is_checkpointed) {
        at = letters.erase(at);
        continue;
      }
      differs_ = differs_ || each.is_hidden || !each.was_visible;
      ++at;
    }
  }
  std::erase_if(groups_, [](const auto& each) { return each.second.empty(); });
}

std::vector<stored_letter> letter_index::take(std::size_t most) {
  std::vector<stored_letter> taken;
  while (!groups_.empty() && taken.size() < most) {
    auto& [group, letters] = *groups_.begin();
    taken.push_back({group, letters.begin()->first, letters.begin()->second.bytes});
    letters.erase(letters.begin());
    if (letters.empty())
      groups_.erase(groups_.begin());
  }
  return taken;
}

bool letter_index::is_hidden(const std::string& group, message_offset offset) const {
  const auto letters = groups_.find(group);
  if (letters == groups_.end())
    return false;
  const auto found = letters->second.find(offset);
  return found != letters->second.end() && found->second.is_hidden;
}

std::vector<message_offset> letter_index::visible(const std::string& group, message_offset from,
                                                  std::size_t most) const {
  std::vector<message_offset> found;
  const auto letters = groups_.find(group);
  if (letters == groups_.end())
    return found;
  for (auto at = letters->second.lower_bound(from);
       at != letters->second.end() && found.size() < most; ++at)
    if (!at->second.is_hidden)
      found.push_back(at->first);
  return found;
}

} // namespace waybill
