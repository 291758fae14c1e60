// Applies prepares, decisions and retention to a partition's transactions.
#include "actors/rules/delivery/transaction_table.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

transaction_table::transaction_table(const transactions_snapshot& from)
    : undecided_{from.undecided}, rolled_back_{from.rolled_back}, known_from_{from.known_from},
      counts_{from.counts}, parts_{from.parts}, home_{from.home}, pages_{from.pages} {
  for (const auto& page : pages_)
    range_count_for(page) += page.ranges;
  for (const auto& [offset, message] : undecided_)
    undecided_offsets_.add(just(offset));
  for (const auto& part : from.parts.parts)
    for (const auto& each : part.ranges)
      undecided_offsets_.add(each.messages);
}

transactions_snapshot transaction_table::snapshot() const {
  return {undecided_,        rolled_back_.ranges(), known_from_, counts_,
          parts_.snapshot(), home_.snapshot(),      pages_};
}

void transaction_table::prepare(message_offset first, std::vector<transaction_name> names,
                                const undecided_message& of_entry) {
  offset_range offsets{first, first};
  for (auto& name : names) {
    undecided_.emplace_hint(undecided_.end(), offsets.end, of_entry)->second.name = std::move(name);
    offsets.end = after(offsets.end);
  }
  prepare(offsets);
}

void transaction_table::prepare(offset_range messages) {
  undecided_offsets_.add(messages);
  counts_.prepared += tally_of(messages);
}

std::vector<offset_range> transaction_table::remove(const std::vector<offset_range>& ranges,
                                                    tally& count) {
  std::vector<offset_range> removed;
  for (const auto& range : ranges)
    for (const auto& part : undecided_offsets_.inside(range)) {
      undecided_.erase(undecided_.lower_bound(part.first), undecided_.lower_bound(part.end));
      undecided_offsets_.remove(part);
      count += tally_of(part);
      removed.push_back(part);
    }
  return removed;
}

decision_record transaction_table::decide(const decision_record& r) {
  decision_record done;
  done.committed = remove(r.committed, counts_.committed);
  done.rolled_back = remove(r.rolled_back, counts_.rolled_back);
  for (const auto& range : done.rolled_back)
    rolled_back_.add(range);
  return done;
}

void transaction_table::expire(message_offset end) {
  for (const auto& range : remove({{message_offset{}, end}}, counts_.expired))
    rolled_back_.add(range);
}

void transaction_table::forget(message_offset needed_from) {
  for (; !pages_.empty(); pages_.erase(pages_.begin())) {
    const auto& oldest = pages_.front();
    if (oldest.span.end > needed_from || remembered_ranges() - oldest.ranges < rollbacks_remembered)
      return;
    rolled_back_.remove(oldest.span);
    range_count_for(oldest) -= oldest.ranges;
    known_from_ = oldest.span.end;
  }
  while (rolled_back_.range_count() > rollbacks_remembered) {
    const auto end = rolled_back_.first_outside(rolled_back_.first());
    if (end > needed_from)
      return;
    rolled_back_.remove({message_offset{}, end});
    known_from_ = end;
  }
}

std::vector<offset_range> transaction_table::apply(const page_change& change,
                                                   message_offset end_max) {
  const bool loads = change.action == page_action::load;
  if (!loads && change.end > end_max)
    return {};
  if (change.action == page_action::store) {
    const offset_range span{paged_end(), change.end};
    auto ranges = rolled_back_.inside(span);
    if (ranges.empty() || ranges.back().end == span.end) // a range must not grow out of its page
      return {};
    pages_.push_back({span, ranges.size(), tally_of(ranges)});
    loaded_ranges_ += ranges.size();
    return ranges;
  }
  const auto page =
      std::ranges::find(pages_, change.end, [](const auto& each) { return each.span.end; });
  if (page == pages_.end() || page->is_loaded == loads ||
      (loads && tally_of(change.rolled_back) != page->messages))
    return {};
  auto ranges = loads ? change.rolled_back : rolled_back_.inside(page->span);
  if (loads)
    rolled_back_.unite(offset_set{ranges});
  else
    rolled_back_.remove(page->span);
  range_count_for(*page) -= page->ranges;
  page->is_loaded = loads;
  range_count_for(*page) += page->ranges;
  return ranges;
}

std::span<const rollback_page> transaction_table::pages_in(offset_range range) const {
  const auto first = std::ranges::partition_point(
      pages_, [range](const auto& each) { return each.span.end <= range.first; });
  return {first, std::partition_point(first, pages_.end(), [range](const auto& each) {
            return std::max(each.span.first, range.first) < range.end;
          })};
}

std::vector<offset_range> transaction_table::unloaded() const {
  offset_ranges spans;
  for (const auto& page : pages_)
    if (!page.is_loaded)
      add_behind(spans, page.span);
  return spans;
}

std::optional<std::pair<message_offset, undecided_message>>
transaction_table::next_undecided(message_offset from) const {
  auto owned = parts_.range_from(from);
  if (owned.range != nullptr && owned.range->messages.first < from)
    owned = parts_.range_from(owned.range->messages.end);
  const auto single = undecided_.lower_bound(from);
  if (single != undecided_.end() &&
      (owned.range == nullptr || single->first < owned.range->messages.first))
    return *single;
  if (owned.range == nullptr)
    return std::nullopt;
  return std::pair{owned.range->messages.first,
                   undecided_message{{std::string{transactions_topic}, to_string(owned.part->id)},
                                     owned.part->user,
                                     owned.range->entry,
                                     owned.range->prepared}};
}

message_offset transaction_table::retention_end() const {
  const auto end = parts_.first_message().value_or(message_offset{UINT64_MAX});
  return home_.all().empty() ? end : std::min(end, home_.all().begin()->first);
}

transaction_state transaction_table::state_of(message_offset offset) const {
  if (undecided_offsets_.contains(offset))
    return transaction_state::undecided;
  if (rolled_back_.contains(offset))
    return transaction_state::rolled_back;
  if (const auto page = pages_in(just(offset)); !page.empty() && !page.front().is_loaded)
    return transaction_state::unknown;
  return offset < known_from_ ? transaction_state::unknown : transaction_state::committed;
}

} // namespace waybill
