// Adds up the figures of partitions into rows by topic and by group.
#include "actors/figures/topic_sums.hpp"

#include "actors/figures/metrics_text.hpp"
#include "actors/figures/summary.hpp"

#include <algorithm>
#include <span>

namespace waybill {

namespace {

using led = board_view::led;
using group_rows = std::map<std::string_view, group_figures>;

void add_partition(topic_sums& to, const led& from) {
  const auto& here = *from.figures;
  to.took += here.took;
  to.under_replicated += here.is_under_replicated ? 1 : 0;
  to.at_minimum += here.is_at_minimum ? 1 : 0;
  to.waiting += here.is_waiting ? 1 : 0;
  for (const auto& [node, entries] : here.behind)
    to.behind[node] += entries;
  for (std::size_t i = 0; i < to.fill.size(); ++i)
    to.fill[i] = std::max(to.fill[i], here.fill[i]);
  if (to.oldest_check == wall_time{} || from.checked < to.oldest_check)
    to.oldest_check = from.checked;
}

/// A past group that no leader here has any more is left out: it may have been deleted.
void add_past(const past_topic& past, topic_counters& counted, group_rows& groups) {
  counted += past.counted;
  for (auto& [name, each] : groups)
    if (const auto found = past.groups.find(name); found != past.groups.end())
      each.counted += found->second;
}

void add_topic(topic_sums& to, const board_view& board, std::span<const led> partitions) {
  topic_counters counted;
  undecided_metrics undecided;
  compaction_metrics compaction;
  history_metrics history;
  group_rows groups;
  for (const auto& each : partitions) {
    if (const auto& view = each.figures->view)
      undecided +=
          {view->transactions.undecided, view->transactions.oldest, view->transactions.held};
    if (const auto& view = each.figures->view; view && view->compaction.horizon.value > 0)
      compaction += {view->compaction.carried, view->compaction.bytes, view->compaction.removed,
                     view->next.value - view->compaction.horizon.value};
    if (const auto& view = each.figures->view)
      history += {view->history.since};
    counted += each.figures->counted;
    for (const auto& [name, figures] : each.figures->groups)
      groups[name] += figures;
  }
  if (const auto past = board.past.find(partitions.front().partition.topic);
      past != board.past.end())
    add_past(*past->second, counted, groups);
  const auto labels = label("topic", partitions.front().figures->topic);
  for (auto& [name, each] : groups)
    to.groups.push_back({labels + ',' + label("group", name), each});
  to.topics.push_back({labels, counted});
  to.undecided.push_back({labels, undecided});
  to.compaction.push_back({labels, compaction});
  to.history.push_back({labels, history});
}

log_volume& operator+=(log_volume& sum, const log_volume& other) noexcept {
  sum.messages += other.messages;
  sum.bytes += other.bytes;
  return sum;
}

log_volume stored_in(std::span<const led> partitions, const extent_source& extents) {
  log_volume sum;
  for (const auto& each : partitions)
    if (each.figures->view)
      sum += extents(each.partition).stored(*each.figures);
  return sum;
}

template <class Figures>
void make_one(std::vector<labelled<Figures>>& rows) {
  Figures all{};
  for (const auto& each : rows)
    all += each.figures;
  rows.assign(1, {{}, all});
}

} // namespace

compaction_metrics& compaction_metrics::operator+=(const compaction_metrics& other) noexcept {
  carried += other.carried;
  bytes += other.bytes;
  removed += other.removed;
  dirty += other.dirty;
  return *this;
}

history_metrics& history_metrics::operator+=(const history_metrics& other) noexcept {
  oldest = earlier_of({oldest, other.oldest});
  return *this;
}

undecided_metrics& undecided_metrics::operator+=(const undecided_metrics& other) noexcept {
  messages += other.messages;
  held += other.held;
  oldest = earlier_of({oldest, other.oldest});
  return *this;
}

topic_sums sum_up(const board_view& board, std::uint64_t topics_max, const extent_source& extents) {
  topic_sums sums;
  sums.took = board.took;
  const auto& all = board.partitions;
  for (auto first = all.begin(); first != all.end();) {
    const auto last = std::find_if(first, all.end(), [&](const led& each) {
      return each.partition.topic != first->partition.topic;
    });
    add_topic(sums, board, {first, last});
    if (extents)
      sums.stored.push_back({sums.topics.back().labels, stored_in({first, last}, extents)});
    first = last;
  }
  for (const auto& each : all)
    add_partition(sums, each);
  if (sums.topics.size() > topics_max) {
    sums.left_out = sums.topics.size();
    make_one(sums.topics);
    make_one(sums.groups);
    make_one(sums.undecided);
    make_one(sums.compaction);
    make_one(sums.history);
    if (extents)
      make_one(sums.stored);
  }
  return sums;
}

} // namespace waybill
