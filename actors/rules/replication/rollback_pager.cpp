// A page is unloaded by a later entry than the one that stores it, so it is written by then.
#include "actors/rules/replication/rollback_pager.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/replication/leader.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

namespace {

/// Of `delivery.rolled-back-ranges-max`. Paging begins well below the limit's alarm.
constexpr std::uint64_t page_percent = 5, paging_from_percent = 60;
/// Each check reads all groups, and a slow group can make it futile for long.
constexpr milliseconds paging_pause{100};

} // namespace

const transaction_table& rollback_pager::table() const {
  return leader_.state().groups().transactions();
}

// ---- Reading ------------------------------------------------------------------------------------

result<void> rollback_pager::read(const rollback_page& page) {
  if (cached_end_ == page.span.end)
    return {};
  const auto found = leader_.disk_.data().trashed_letters(
      leader_.terms().partition, std::string{rollback_pages_group}, {&page.span.end, 1}, SIZE_MAX);
  if (!found)
    return found.error();
  const auto content = found->empty() ? result<decision_record>{decision_record{}}
                                      : decode_decision_record(found->front().message);
  if (!content)
    return content.error();
  if (tally_of(content->rolled_back) != page.messages)
    return failure{
        ec::overloaded,
        "the rollbacks of " + leader_.subject() + " before offset " +
            std::to_string(page.span.end.value) +
            " are not in the state store: try again, and replace this replica if that lasts"};
  cached_ = offset_set{content->rolled_back};
  cached_end_ = page.span.end;
  return {};
}

result<std::vector<offset_range>> rollback_pager::unloaded_in(offset_range range) {
  offset_ranges found;
  for (const auto& page : table().pages_in(range)) {
    if (page.is_loaded)
      continue;
    if (const auto done = read(page); !done)
      return done.error();
    for (const auto& each : cached_.inside(range))
      found.push_back(each);
  }
  return found;
}

result<transaction_state> rollback_pager::state_of(message_offset offset) {
  const auto known = table().state_of(offset);
  if (known != transaction_state::unknown || offset < table().known_from())
    return known;
  const auto found = unloaded_in(just(offset));
  if (!found)
    return found.error();
  return found->empty() ? transaction_state::committed : transaction_state::rolled_back;
}

// ---- Loading and unloading ----------------------------------------------------------------------

result<void> rollback_pager::load(offset_range range) {
  for (const auto& page : table().pages_in(range)) {
    const auto end = page.span.end;
    if (loading_.contains(end) || (page.is_loaded && !paging_out_.contains(end)))
      continue;
    if (auto done = page.is_loaded ? result<void>{} : read(page); !done)
      return done;
    const auto& source = page.is_loaded ? table().rolled_back() : cached_;
    const decision_record record{.pages = {{page_action::load, end, source.inside(page.span)}}};
    loading_.insert(end);
    leader_.append(entry_kind::decision, 0, shared_bytes{encode(record)},
                   [this, end](const result<applied_entry>&) { loading_.erase(end); });
  }
  return {};
}

result<void> rollback_pager::load_before(message_offset end) {
  return load({leader_.state().dropped_below(), end});
}

bool rollback_pager::needs_page() const {
  return table().unpaged_ranges() * 100 >
         leader_.bounds_.delivery.rolled_back_ranges_max * paging_from_percent;
}

bool rollback_pager::has_work() const {
  return leader_.is_leading() && loading_.empty() && paging_out_.empty() &&
         (needs_page() || table().unpaged_ranges() < table().rolled_back().range_count());
}

std::vector<page_change> rollback_pager::due_changes() const {
  const auto end_max = leader_.state().groups().pageable_end();
  const auto dropped = leader_.state().dropped_below();
  std::vector<page_change> changes;
  for (const auto& page : table().pages()) {
    const bool is_being_dropped = page.span.first < dropped && dropped < page.span.end;
    if (page.is_loaded && page.span.end <= end_max && !is_being_dropped)
      changes.push_back({page_action::unload, page.span.end});
  }
  if (!needs_page())
    return changes;
  const auto& all = table().rolled_back();
  auto end = all.first_inside(table().paged_end());
  const auto size = std::max<std::uint64_t>(
      leader_.bounds_.delivery.rolled_back_ranges_max * page_percent / 100, 1);
  for (std::uint64_t count = 0; count < size && end && *end <= end_max; ++count)
    end = all.first_inside(all.first_outside(*end));
  if (end && *end <= end_max)
    changes.push_back({page_action::store, *end});
  return changes;
}

void rollback_pager::page_out() {
  const auto now = leader_.time().steady();
  if (now < idle_until_)
    return leader_.wake_at(idle_until_);
  const decision_record record{.pages = due_changes()};
  if (record.pages.empty()) {
    idle_until_ = now + paging_pause;
    return;
  }
  for (const auto& each : record.pages)
    paging_out_.insert(each.end);
  leader_.append(entry_kind::decision, 0, shared_bytes{encode(record)},
                 [this](const result<applied_entry>&) { paging_out_.clear(); });
}

} // namespace waybill
