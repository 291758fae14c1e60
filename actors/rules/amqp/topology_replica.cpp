// A deletion is remembered by the record's identity alone. So it holds against whoever writes the
// record back, and not against a later record of the same name.
#include "actors/rules/amqp/topology_replica.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace waybill::amqp {

namespace {

constexpr std::string_view marker_key = "marker", deletion_prefix = "deleted/";
constexpr std::string_view line_version = "1\n"; ///< as all records of the store begin

/// Readers of the store expect JSON behind the version. Records are printable ASCII.
std::string as_stored_line(std::string_view text) {
  auto line = std::string{line_version} + '"';
  for (const char each : text) {
    if (each == '"' || each == '\\')
      line += '\\';
    line += each;
  }
  return line + '"';
}

/// Empty: it is no line of this version.
std::string text_of_line(std::string_view line) {
  std::string text;
  if (!line.starts_with(line_version))
    return text;
  for (auto at = line_version.size() + 1; at + 1 < line.size(); ++at) {
    if (line[at] == '\\')
      ++at;
    text += line[at];
  }
  return text;
}

/// Takes a number and its separator off the text.
std::uint64_t take_number(std::string_view& text) {
  std::uint64_t number = 0;
  const auto* const end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return number;
}

std::string deletion_key(entity_id which) {
  return std::string{deletion_prefix} + std::to_string(which.value);
}

/// A queue's record only moves forward: through its stages, and to its first consumer.
bool is_further(const any_record& own, const any_record& other) {
  const auto* const first = std::get_if<queue_record>(&own);
  const auto* const second = std::get_if<queue_record>(&other);
  return first && second &&
         std::pair{first->stage, first->was_consumed} >
             std::pair{second->stage, second->was_consumed};
}

} // namespace

// ---- Following the coordinator ------------------------------------------------------------------

void topology_replica::keep(const std::string& key, kept_record what) {
  if (deletions_.erase(what.identity) > 0)
    unstored_.insert(deletion_key(what.identity));
  if (what.since == unmarked)
    unmarked_.insert(key);
  unstored_.insert(key);
  records_.insert_or_assign(key, std::move(what));
}

void topology_replica::take(const std::string& key, const std::string& text) {
  const auto before = records_.find(key);
  if (before != records_.end() && before->second.text == text)
    return;
  const auto identity = identity_of(parse_record(text));
  if (before != records_.end() && before->second.identity != identity) {
    deletions_[before->second.identity] = {before->second.since, unmarked};
    unstored_.insert({key, deletion_key(before->second.identity)});
    unmarked_deletions_.emplace_back(key, std::move(before->second));
    unmarked_.erase(key);
    records_.erase(before);
  }
  if (identity != entity_id{})
    keep(key, {text, identity});
}

void topology_replica::take_all(const coordinator_records& all) {
  std::vector<std::string> gone;
  for (const auto& [key, each] : records_)
    if (!all.contains(key))
      gone.push_back(key);
  for (const auto& key : gone)
    take(key, {});
  for (const auto& [key, each] : all)
    take(key, each.text);
}

void topology_replica::undo_deletions() {
  for (auto* const list : {&unmarked_deletions_, &marking_deletions_})
    for (; !list->empty(); list->pop_back())
      if (auto& [key, each] = list->back(); !records_.contains(key))
        keep(key, std::move(each));
}

// ---- Markers ------------------------------------------------------------------------------------

bool topology_replica::misses_unmarked(const coordinator_records& all) const {
  return std::ranges::any_of(records_, [&](const auto& each) {
    return each.second.since > marker_.number && !all.contains(each.first);
  });
}

void topology_replica::begin_marker(revision number) {
  for (const auto& key : std::exchange(unmarked_, {})) {
    records_.at(key).since = number;
    unstored_.insert(key);
  }
  for (auto& each : std::exchange(unmarked_deletions_, {})) {
    if (const auto found = deletions_.find(each.second.identity); found != deletions_.end()) {
      found->second = {std::min(found->second.since, number), number};
      unstored_.insert(deletion_key(found->first));
    }
    marking_deletions_.push_back(std::move(each));
  }
  if (deletions_.size() > deletions_max)
    forget_deletions(number);
}

void topology_replica::set_marker(const sync_marker& confirmed) {
  if (confirmed.number > marker_.number)
    marking_deletions_.clear();
  marker_ = confirmed;
  is_marker_unstored_ = true;
}

void topology_replica::forget_deletions(revision now) {
  std::vector<std::pair<double, entity_id>> by_share; // of the time since it came, that it lived
  by_share.reserve(deletions_.size());
  for (const auto& [identity, each] : deletions_) {
    const auto since = std::min(each.since, now).value;
    by_share.emplace_back(static_cast<double>(std::min(each.until, now).value - since + 1) /
                              static_cast<double>(now.value - since + 1),
                          identity);
  }
  std::ranges::sort(by_share);
  by_share.resize(by_share.size() - deletions_max * 9 / 10);
  for (const auto& [share, identity] : by_share) {
    deletions_.erase(identity);
    unstored_.insert(deletion_key(identity));
  }
}

// ---- The store ----------------------------------------------------------------------------------

topology_replica::topology_replica(const stored_lines& stored) {
  for (const auto& [whole_key, line] : stored) {
    const auto text = text_of_line(line);
    if (text.empty())
      continue;
    auto key = std::string_view{whole_key}.substr(store_prefix.size());
    std::string_view rest = text;
    if (key == marker_key) {
      marker_ = parse_marker(rest);
    } else if (const revision since{take_number(rest)}; key.starts_with(deletion_prefix)) {
      key.remove_prefix(deletion_prefix.size());
      deletions_[entity_id{take_number(key)}] = {since, revision{take_number(rest)}};
    } else if (const auto identity = identity_of(parse_record(rest)); identity != entity_id{}) {
      keep(std::string{key}, {std::string{rest}, identity, since});
    }
  }
  unstored_.clear();
}

void topology_replica::inherit(const stored_lines& of_single_node) {
  constexpr revision oldest{1};
  if (marker_.number != revision{})
    return;
  for (const auto& [whole_key, line] : of_single_node) {
    const auto key = std::string{record_prefix} + whole_key.substr(single_node_prefix.size());
    auto text = line.substr(line.find('\n') + 1);
    if (const auto identity = identity_of(parse_record(text)); identity != entity_id{}) {
      keep(key, {std::move(text), identity, oldest});
      set_marker({.number = oldest});
    }
  }
}

std::string topology_replica::line_of(const std::string& key) const {
  const auto line = [](revision since, const std::string& rest) {
    return as_stored_line(std::to_string(since.value) + " " + rest);
  };
  if (const auto found = records_.find(key); found != records_.end())
    return line(found->second.since, found->second.text);
  if (!key.starts_with(deletion_prefix))
    return {};
  auto digits = std::string_view{key}.substr(deletion_prefix.size());
  const auto found = deletions_.find(entity_id{take_number(digits)});
  return found == deletions_.end()
             ? std::string{}
             : line(found->second.since, std::to_string(found->second.until.value));
}

stored_lines topology_replica::take_unstored(std::size_t most) {
  stored_lines lines;
  while (!unstored_.empty() && lines.size() < most) {
    const auto key = unstored_.extract(unstored_.begin());
    lines.emplace_back(std::string{store_prefix} + key.value(), line_of(key.value()));
  }
  if (unstored_.empty() && std::exchange(is_marker_unstored_, false))
    lines.emplace_back(std::string{store_prefix}.append(marker_key),
                       as_stored_line(to_text(marker_)));
  return lines;
}

// ---- What the coordinator lacks -----------------------------------------------------------------

/// Whether the other text under the same key is an earlier state than this replica's.
bool topology_replica::replaces(const kept_record& own, const std::string& other) const {
  if (own.text == other)
    return false;
  const auto mine = parse_record(own.text), theirs = parse_record(other);
  const auto identity = identity_of(theirs);
  if (identity == own.identity)
    return is_further(mine, theirs);
  if (std::holds_alternative<binding_record>(mine)) // a later binding has a higher id
    return own.identity > identity;
  return deletions_.contains(identity);
}

record_changes topology_replica::entity_write_backs(const coordinator_records& all,
                                                    revision covered, successors& moved) const {
  record_changes changes;
  for (const auto& [key, own] : records_) {
    if (is_binding_key(key))
      continue;
    const auto there = all.find(key);
    const bool is_news = own.since > covered;
    if (there == all.end() && is_news)
      changes.push_back({key, 0, own.text});
    else if (there == all.end())
      moved[own.identity] = {};
    else if (replaces(own, there->second.text))
      changes.push_back({key, there->second.version, own.text});
    else if (const auto other = identity_of(parse_record(there->second.text));
             other != own.identity)
      moved[own.identity] = is_news ? other : entity_id{};
  }
  std::ranges::reverse(changes); // queues before exchanges
  return changes;
}

/// A client may have declared an exchange or a queue anew before its record was back. Its bindings
/// then move to the new one: otherwise their messages would be confirmed and dropped.
record_changes topology_replica::write_backs(const coordinator_records& all,
                                             revision covered) const {
  successors moved;
  const auto entities = entity_write_backs(all, covered, moved);
  record_changes changes;
  for (const auto& [key, own] : records_) {
    if (!is_binding_key(key) || own.since <= covered)
      continue;
    auto binding = std::get<binding_record>(parse_record(own.text));
    bool has_moved = false;
    for (auto* const end : {&binding.source, &binding.destination})
      if (const auto found = moved.find(*end); found != moved.end()) {
        *end = found->second;
        has_moved = true;
      }
    const auto there = all.find(key);
    if (!has_moved && there == all.end())
      changes.push_back({key, 0, own.text});
    else if (there != all.end() && (has_moved || replaces(own, there->second.text)))
      changes.push_back({key, there->second.version, has_moved ? std::string{} : own.text});
    if (!has_moved || binding.source == entity_id{} || binding.destination == entity_id{})
      continue;
    binding.id = own.identity;
    if (!all.contains(key_of(binding)) && !all.contains(sharded_key_of(binding)))
      changes.push_back(
          {key.starts_with(sharded_prefix) ? sharded_key_of(binding) : key_of(binding), 0,
           to_text(binding)});
  }
  changes.insert(changes.end(), entities.begin(), entities.end());
  return changes;
}

record_changes topology_replica::removals(const coordinator_records& all) const {
  record_changes changes;
  for (const auto& [key, there] : all) {
    const auto kept = records_.find(key);
    if (kept != records_.end() && kept->second.text == there.text)
      continue;
    const auto record = parse_record(there.text);
    bool is_deleted = deletions_.contains(identity_of(record));
    if (const auto* const binding = std::get_if<binding_record>(&record))
      is_deleted = is_deleted || deletions_.contains(binding->source) ||
                   deletions_.contains(binding->destination);
    if (is_deleted)
      changes.push_back(
          {key, there.version, kept == records_.end() ? std::string{} : kept->second.text});
  }
  return changes;
}

} // namespace waybill::amqp
