// Keeps chunks in their order, and removes the messages that must not go out any more.
#include "net/frontend/delivery_buffer.hpp"

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/assert.hpp"

namespace waybill::frontend {

void delivery_buffer::push(chunk what) {
  auto memory = memory_ ? memory_reservation{*memory_} : memory_reservation{};
  memory.resize(what.batch.size());
  entries_.push_back({std::move(what), std::move(memory)});
}

void delivery_buffer::pop(const message_writer& write) {
  auto& first = entries_.front();
  if (first.contents.empty()) {
    auto contents = read_batch(first.what.batch.view());
    WAYBILL_ASSERT(contents); // checked on arrival, and by its hash when it was read
    first.contents = *std::move(contents);
  }
  const auto& message = first.what.messages[first.next];
  write(first.what, message, first.contents[message.position]);
  if (++first.next == first.what.messages.size())
    entries_.pop_front();
}

chunks delivery_buffer::take(std::uint64_t bytes_max) {
  chunks taken;
  for (std::uint64_t bytes = 0; !entries_.empty(); entries_.pop_front()) {
    auto& first = entries_.front();
    bytes += first.what.batch.size();
    if (!taken.empty() && bytes > bytes_max)
      break;
    auto& messages = first.what.messages;
    messages.erase(messages.begin(), messages.begin() + static_cast<std::ptrdiff_t>(first.next));
    taken.push_back(std::move(first.what));
  }
  return taken;
}

/// Usually the messages are older than all that waits, and no set has to be built.
void delivery_buffer::remove(std::uint32_t partition, const std::vector<offset_range>& messages) {
  if (entries_.empty() || messages.empty())
    return;
  const auto end = std::ranges::max(messages, {}, &offset_range::end).end;
  std::optional<offset_set> gone;
  for (auto& each : entries_) {
    auto& held = each.what.messages;
    if (each.what.partition != partition || held[each.next].offset >= end)
      continue;
    if (!gone)
      gone.emplace(messages);
    held.erase(std::remove_if(held.begin() + static_cast<std::ptrdiff_t>(each.next), held.end(),
                              [&gone](const auto& one) { return gone->contains(one.offset); }),
               held.end());
  }
  if (gone)
    std::erase_if(entries_,
                  [](const entry& each) { return each.next == each.what.messages.size(); });
}

void delivery_buffer::remove(std::uint32_t partition) {
  std::erase_if(entries_,
                [partition](const entry& each) { return each.what.partition == partition; });
}

} // namespace waybill::frontend
