// What was committed before the first listing has its causes before the second. Between the first
// and the third, the leaders' stamps order the entries: the cut is the newest stamp up to the
// second listing, and a log goes on beyond that until it would settle something.
#include "actors/rules/backup/cut.hpp"

#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill {

namespace {

struct cut_candidate {
  log_position at;
  wall_time stamped;
  bool may_settle = false;
};

result<std::vector<cut_candidate>> read_window(const partition_ref& partition, log_position after,
                                               log_index last, shipping_source& source) {
  std::vector<cut_candidate> window;
  while (after.index < last) {
    const auto slice = source.read_log(partition, after);
    const auto entries =
        slice ? decode_entries_in_place(slice->entries, slice->count) : slice.error();
    if (!entries)
      return entries.error();
    const auto before = window.size();
    for (const auto& each : *entries)
      if (each.index.value == after.index.value + 1 && each.index <= last)
        window.push_back({after = position_of(each), each.stamped, may_settle(each)});
    if (window.size() == before)
      return failure{ec::not_found, partition_text(partition.topic, partition.id.number) +
                                        " no longer has the entries that it has just committed"};
  }
  return window;
}

} // namespace

bool may_settle(const entry& e) {
  if (e.kind != entry_kind::group)
    return e.kind == entry_kind::delivery || e.kind == entry_kind::redrive ||
           e.kind == entry_kind::transfer;
  const auto record = decode_group_record(e.body.view());
  return !record ||
         (record->action != group_action::create && record->action != group_action::update);
}

result<commit_listing> find_cut(const commit_listing& first, const commit_listing& second,
                                commit_listing third, shipping_source& source) {
  struct partition_window {
    log_position middle;
    std::vector<cut_candidate> entries;
  };
  std::map<partition_id, partition_window> windows;
  wall_time newest{};
  for (const auto& [id, last] : third) {
    const auto from = first.find(id), middle = second.find(id);
    if (middle == second.end()) // its leader has only just begun
      continue;
    const auto& after = (from == first.end() ? middle : from)->second.commit;
    auto entries = read_window({last.topic, id}, after, last.commit.index, source);
    if (!entries && entries.error().code != ec::unknown_topic)
      return entries.error();
    if (!entries || entries->empty())
      continue;
    for (const auto& each : *entries)
      if (each.at.index <= middle->second.commit.index)
        newest = std::max(newest, each.stamped);
    windows[id] = {middle->second.commit, *std::move(entries)};
  }
  for (const auto& [id, window] : windows) {
    auto& cut = third.at(id).commit = window.middle;
    for (const auto& each : window.entries) {
      if (each.at.index <= window.middle.index)
        continue;
      if (each.may_settle && each.stamped > newest)
        break;
      cut = each.at;
    }
  }
  return third;
}

cut_timeouts::verdict cut_timeouts::judge(partition_id unread, log_index read,
                                          std::chrono::milliseconds now) {
  if (now - since_.try_emplace(unread, now).first->second >= wait_max)
    return verdict::given_up;
  return read == log_index{} ? verdict::is_new : verdict::awaited;
}

} // namespace waybill
