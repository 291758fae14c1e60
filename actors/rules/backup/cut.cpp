// What was committed before the first listing has its causes before the second. Between the first
// and the third, the leaders' stamps order the entries: the cut is the newest stamp up to the
// second listing, and a log goes on beyond that until it would settle something. Stamps do
// not matter to transactions: the cut then grows by whatever its entries name.
#include "actors/rules/backup/cut.hpp"

#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {

namespace {

/// A partition that appears between the listings is read from its start, if it is no longer.
constexpr log_index new_log_entries_max{1'000};

struct cut_candidate {
  log_position at;
  wall_time stamped;
  bool may_settle = false;
  std::vector<named_entry> names;
};

struct partition_window {
  log_position middle;
  std::vector<cut_candidate> entries;
};
using partition_windows = std::map<partition_id, partition_window>;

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
        window.push_back(
            {after = position_of(each), each.stamped, may_settle(each), entries_named_by(each)});
    if (window.size() == before)
      return failure{ec::not_found, partition_text(partition.topic, partition.id.number) +
                                        " no longer has the entries that it has just committed"};
  }
  return window;
}

/// What the first listing names is in the second, so only later entries are read.
result<commit_listing> with_whole_transactions(commit_listing cut, const commit_listing& first,
                                               partition_windows windows, shipping_source& source) {
  last_entries ends;
  for (const auto& [id, each] : cut) {
    ends[id] = each.commit.index;
    if (first.contains(id))
      continue;
    if (each.commit.index > new_log_entries_max)
      return failure{ec::not_found,
                     partition_text(each.topic, id.number) + " has just got a leader"};
    windows.erase(id);
  }
  const auto read = [&cut, &first, &windows,
                     &source](const named_entry& last) -> result<std::vector<named_entry>> {
    auto& [topic, commit] = cut.at(last.partition);
    auto& known = windows[last.partition].entries;
    const auto start = first.contains(last.partition) ? commit : log_position{};
    auto more = read_window({topic, last.partition}, known.empty() ? start : known.back().at,
                            last.index, source);
    if (more)
      std::ranges::move(*more, std::back_inserter(known));
    else if (more.error().code != ec::unknown_topic)
      return more.error();
    std::vector<named_entry> names;
    for (auto& each : known) {
      if (each.at.index > last.index)
        break;
      commit = each.at;
      std::ranges::copy(std::exchange(each.names, {}), std::back_inserter(names));
    }
    return names;
  };
  if (const auto closed = with_named_entries(std::move(ends), read); !closed)
    return closed.error();
  return cut;
}

} // namespace

std::vector<named_entry> entries_named_by(const entry& e) {
  std::vector<named_entry> names;
  if (e.kind == entry_kind::prepared) {
    const auto body = decode_publish_body(e.body.view());
    if (const auto id = body ? transaction_of(*body) : std::nullopt)
      names.push_back({id->home, id->entry.index});
  } else if (e.kind == entry_kind::growth) {
    const auto record = decode_growth_record(e.body.view());
    if (const auto parent = record ? record->parent : std::nullopt)
      names.push_back({{e.partition.topic, parent->number}, record->parents_entry});
  } else if (e.kind == entry_kind::decision) {
    if (const auto record = decode_decision_record(e.body.view()))
      for (const auto& step : record->steps)
        names.insert(names.end(), step.after.begin(), step.after.end());
  }
  return names;
}

result<last_entries> with_named_entries(last_entries ends, const name_reader& read) {
  for (auto unread = ends; !unread.empty();) {
    const auto next = unread.extract(unread.begin());
    const auto names = read({next.key(), next.mapped()});
    if (!names)
      return names.error();
    for (const auto& [partition, index] : *names)
      if (const auto end = ends.find(partition); end != ends.end() && end->second < index)
        unread[partition] = end->second = index;
  }
  return ends;
}

bool may_settle(const entry& e) {
  if (e.kind != entry_kind::group)
    return e.kind == entry_kind::delivery || e.kind == entry_kind::redrive ||
           e.kind == entry_kind::transfer || !entries_named_by(e).empty();
  const auto record = decode_group_record(e.body.view());
  return !record ||
         (record->action != group_action::create && record->action != group_action::update);
}

result<commit_listing> find_cut(const commit_listing& first, const commit_listing& second,
                                commit_listing third, shipping_source& source) {
  partition_windows windows;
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
  if (std::ranges::none_of(
          third, [](const auto& each) { return each.second.topic == transactions_topic; }))
    return third;
  return with_whole_transactions(std::move(third), first, std::move(windows), source);
}

cut_timeouts::verdict cut_timeouts::judge(partition_id unread, log_index read,
                                          std::chrono::milliseconds now) {
  if (now - since_.try_emplace(unread, now).first->second >= wait_max)
    return verdict::given_up;
  return read == log_index{} ? verdict::is_new : verdict::awaited;
}

} // namespace waybill
