// Compares the board with the last reports, and renews those that differ.
#include "actors/figures/own_summary.hpp"

#include "actors/tie_members.hpp"

#include <algorithm>
#include <numeric>

namespace waybill {

namespace {

/// A leader that works tells its figures so often.
constexpr milliseconds figures_age_max{1'000};

/// A leader also tells its figures after an event that has changed none of them.
bool is_same_view(const partition_view& a, const partition_view& b) {
  const auto members = [](const group_view& each) { return tie_members<19>(each); };
  const auto rest = [](const partition_view& v) {
    return std::tie(v.state, v.detail, v.leading, v.first, v.next, v.commit, v.held, v.in_sync,
                    v.replicas, v.min_in_sync, v.longest_wait, v.transactions, v.compaction,
                    v.history);
  };
  return rest(a) == rest(b) && std::ranges::equal(a.groups, b.groups, {}, members, members);
}

group_counters counted_in(const partition_figures& figures, const std::string& group) {
  const auto found = std::ranges::lower_bound(figures.groups, group, {},
                                              &std::pair<std::string, group_figures>::first);
  return found != figures.groups.end() && found->first == group ? found->second.counted
                                                                : group_counters{};
}

} // namespace

void own_summary::sample(const board_view& board, milliseconds now) {
  older_ = std::exchange(newer_, now);
  take(board, now, nullptr);
}

void own_summary::look(const board_view& board, milliseconds now, const log_source& logs) {
  take(board, now, &logs);
}

void own_summary::take(const board_view& board, milliseconds now, const log_source* logs) {
  auto at = rows_.begin();
  for (auto led = board.partitions.begin(); led != board.partitions.end(); ++led) {
    const auto next = led + 1;
    if (!led->figures->view ||
        (next != board.partitions.end() && next->partition == led->partition))
      continue; // of two leaderships the later one counts
    while (at != rows_.end() && at->first < led->partition)
      at = rows_.erase(at);
    at = rows_.try_emplace(at, led->partition);
    auto& known = (at++)->second;
    if (known.figures && known.figures->view->leading != led->figures->view->leading)
      known = {};
    if (!logs)
      known.older = std::exchange(known.newer, led->figures);
    take(known, *led, now, logs);
  }
  rows_.erase(at, rows_.end());
}

void own_summary::take(row& to, const board_view::led& from, milliseconds now,
                       const log_source* logs) {
  const bool has_new_books = to.books != from.books;
  const bool lacks_first =
      !to.extent.first && from.figures->view->held > to.extent.dropped.value_or(UINT64_MAX);
  if (to.figures && to.figures->view->compaction != from.figures->view->compaction)
    to.read_at.reset(); // a pass changes the extent without dropping anything from the store
  const bool is_read = logs && (to.read_at != logs->drops || lacks_first);
  if (to.figures == from.figures && !has_new_books && !is_read && !to.has_rates)
    return;
  to.figures = from.figures;
  to.books = from.books;
  if (is_read) {
    to.extent = logs->read(from.partition);
    to.read_at = logs->drops;
  }
  partition_report made{from.partition, *to.figures->view};
  to.extent.add_to(made.view);
  made.held_bytes = to.extent.stored(*to.figures).bytes;
  add_rates(to, now, made);
  to.has_rates = made.in > 0 || !made.rates.empty();
  if (to.report && !has_new_books && made.in == to.report->in && made.rates == to.report->rates &&
      is_same_view(made.view, to.report->view))
    return;
  if (to.books)
    made.books = *to.books;
  to.report = std::make_shared<const partition_report>(std::move(made));
  to.version = ++version_;
}

/// Figures are up to a second older than the moment at which they were taken. The span is theirs,
/// or a steady flow would seem to swing.
void own_summary::add_rates(const row& of, milliseconds now, partition_report& to) const {
  if (of.older == of.figures)
    return;
  const auto begin = of.older ? std::max(of.older->told, older_ - figures_age_max) : older_;
  const auto end = std::max(of.figures->told, now - figures_age_max);
  const std::chrono::duration<double> span = std::max(end - begin, figures_age_max);
  const auto rate = [span](const std::pair<std::uint64_t, std::uint64_t>& from_to) {
    return static_cast<double>(from_to.second - std::min(from_to.first, from_to.second)) /
           span.count();
  };
  to.in = rate({of.older ? of.older->counted.messages : 0, of.figures->counted.messages});
  const auto dead_of = [](const group_counters& each) {
    return std::accumulate(each.dead.begin(), each.dead.end(), std::uint64_t{0});
  };
  for (const auto& [group, figures] : of.figures->groups) {
    const auto before = of.older ? counted_in(*of.older, group) : group_counters{};
    const group_rates found{rate({before.acknowledged, figures.counted.acknowledged}),
                            rate({dead_of(before), dead_of(figures.counted)})};
    if (found != group_rates{})
      to.rates.emplace(group, found);
  }
}

node_summary own_summary::changes_after(const summary_cursor& known) const {
  const auto after = known.source == source_ ? known.version : 0;
  std::vector<const row*> changed;
  for (const auto& [partition, each] : rows_)
    if (each.version > after)
      changed.push_back(&each);
  std::ranges::sort(changed, {}, &row::version);
  node_summary made{source_, version_};
  std::uint64_t rows = 0;
  for (const auto* each : changed) {
    made.partitions.push_back(each->report);
    rows += 1 + each->report->view.groups.size();
    if (rows >= known.rows_max && each != changed.back()) {
      made.has_more = true;
      made.version = each->version;
      break;
    }
  }
  return made;
}

report_ptr own_summary::find(partition_id partition) const {
  const auto found = rows_.find(partition);
  return found == rows_.end() ? nullptr : found->second.report;
}

std::vector<report_ptr> own_summary::all() const {
  std::vector<report_ptr> reports;
  reports.reserve(rows_.size());
  for (const auto& [partition, each] : rows_)
    reports.push_back(each.report);
  return reports;
}

} // namespace waybill
