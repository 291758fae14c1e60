// When a leader looks at retention, and what it appends for it.
#include "actors/rules/serving/retention_watch.hpp"

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr milliseconds keep_in_doubt = std::chrono::years{100};

std::string maximum_retention_text(const retention_settings& settings) {
  std::string text =
      settings.age > milliseconds{0} ? "retain-age " + to_string(limit_value{settings.age}) : "";
  if (settings.bytes > 0)
    text += (text.empty() ? "retain-bytes " : ", retain-bytes ") + std::to_string(settings.bytes);
  if (settings.revision > 0)
    text += ", revision " + std::to_string(settings.revision);
  return text;
}

/// Entries that are under way may reopen messages, which then count as settled anew.
message_offset first_reopened_by(const leader_log::part& uncommitted) {
  using enum group_action;
  message_offset first{UINT64_MAX};
  for (const auto& e : uncommitted) {
    if (e.kind != entry_kind::group)
      continue;
    const auto record = decode_group_record(e.body.view());
    if (!record ||
        (record->action != seek && record->action != commit && record->action != restore))
      continue;
    first = std::min(first, record->start);
    if (record->action == restore && !record->purged.empty())
      first = std::min(first, record->purged.front().first);
  }
  return first;
}

} // namespace

void retention_watch::set(const retention_settings& settings) {
  context_.set_retention(settings);
  was_keeping_ = was_keeping_ && settings.is_in_doubt;
  looked_at_.reset();
  auto& lead = context_.lead();
  if (lead.has_begun())
    lead.state().keeper().forget_warning();
  if (lead.is_leading() && settings.is_off())
    context_.tell(&partition_observer::endangered, message_offset{});
  context_.turn();
}

void retention_watch::look(bool may_lack_groups) {
  if (!context_.lead().is_leading())
    return;
  if (!std::exchange(has_led_, true))
    was_keeping_ = settings().is_in_doubt && context_.groups().kept_from();
  if (may_lack_groups != context_.may_lack_groups()) {
    context_.note_may_lack_groups(may_lack_groups);
    looked_at_.reset();
    // Settlements do not wait for the uncommitted entry, and that may end the keeping.
    if (may_lack_groups && is_dropping_)
      context_.append(entry_kind::retention, retention_record{.dropped_below = {},
                                                              .kept_from = message_offset{},
                                                              .keeps_unread = true});
  }
  if (const auto history = context_.history(); std::exchange(history_, history) != history)
    looked_at_.reset();
  // With retention off, one more entry must say that settled messages are kept no longer.
  if (!is_dropping_ && (may_lack_groups || !settings().is_off() || history_ > milliseconds{0} ||
                        context_.groups().kept_from() || context_.groups().history().from()))
    look_at_retention();
  if (!is_letting_go_)
    let_go_of_skipped();
  if (context_.groups().group_count() == 0)
    discard_expired();
}

retention_settings retention_watch::in_effect() const {
  auto all = settings();
  all.bytes =
      published_limit(context_.groups().compaction(), context_.lead().state().keeper(), all.bytes);
  if (all.is_in_doubt)
    all = {.keep = all.keep.count() > 0 || was_keeping_ ? keep_in_doubt : milliseconds{0}};
  if (context_.may_lack_groups())
    all.keep = keep_in_doubt;
  return all;
}

void retention_watch::look_at_retention() {
  auto& lead = context_.lead();
  const auto& now = context_.time();
  const auto interval = context_.bounds().partitions.retention_interval;
  const bool is_due = !looked_at_ || *looked_at_ + interval <= now.steady;
  if (is_due)
    looked_at_ = now.steady;
  lead.wake_at(*looked_at_ + interval);
  if (!is_due) // a full disk is no obstacle: this entry makes room
    return;
  const auto& groups = context_.groups();
  const auto all = in_effect();
  // What is kept for a group that may be missing is no promise, so history stays what it is.
  // Settings in doubt keep without a limit, but promise only the history of their own period.
  const bool is_in_doubt = settings().is_in_doubt;
  const bool takes_history = groups.history().from() && !context_.may_lack_groups() &&
                             (!is_in_doubt || settings().keep > milliseconds{0});
  auto reach = first_unread(groups);
  if (takes_history) {
    const auto too_old = is_in_doubt ? lead.state().keeper().older_than(settings().keep, now.wall)
                                     : message_offset{};
    reach = std::min(reach, std::max(groups.history_start(), too_old));
  }
  auto seen = lead.state().keeper().look(all, groups.kept_from(), now.wall, reach,
                                         groups.transactions().retention_end(),
                                         [&lead](milliseconds age) { return lead.held_for(age); });
  // Keeping that began for a missing group has left out the history between unsettled messages.
  if (takes_history && settings().keep > milliseconds{0} && groups.kept_from() &&
      groups.has_unpromised_from(reach)) {
    if (!seen.change)
      seen.change = retention_record{lead.state().dropped_below(), groups.kept_from()};
    seen.change->keeps_unread = true;
  }
  if (seen.change)
    seen.change->keeps_history = seen.change->keeps_unread && takes_history;
  add_history(seen.change);
  context_.tell(&partition_observer::endangered, seen.endangered_below);
  if (!seen.change || !lead.rollbacks().load_before(seen.change->dropped_below))
    return;
  if (seen.change->dropped_below > lead.state().dropped_below())
    seen.change->discard = context_.discarding(
        discard_cause::retention,
        {.cause = discard_cause::retention, .setting = maximum_retention_text(settings())});
  is_dropping_ = true;
  context_.append(entry_kind::retention, *seen.change,
                  [this](const result<applied_entry>&) { is_dropping_ = false; });
}

/// History lasts for its period from the publish, and for the trash's from the last settlement. It
/// reaches back to the first unread message, which a cut may have passed.
void retention_watch::add_history(std::optional<retention_record>& change) const {
  const auto& groups = context_.groups();
  const auto from = groups.history().from();
  const auto now = context_.time().wall;
  // A node may hear of the cluster's version later than the leader that has begun the history.
  const bool is_in_doubt = settings().is_in_doubt || !context_.has_version_0_4();
  std::optional<message_offset> wanted;
  if (history_ > milliseconds{0} || (from && is_in_doubt))
    wanted = from.value_or(message_offset{});
  if (wanted && first_unread(groups) < *wanted) // without a group, that may be a rolled-back one
    if (const auto owed = unsettled_without_groups(groups); !owed.empty())
      wanted = std::min(*wanted, owed.front().first);
  if (wanted && from && !is_in_doubt)
    wanted = std::max(*wanted,
                      std::min({context_.lead().state().keeper().older_than(history_, now),
                                groups.settled_at(now - context_.trash_keep()),
                                first_reopened_by(context_.lead().log().kept_from(log_index{}))}));
  if (wanted == from)
    return;
  if (!change)
    change = retention_record{{}, groups.kept_from()};
  change->history = wanted ? history_action::keep : history_action::end;
  change->history_from = wanted.value_or(message_offset{});
}

history_view retention_watch::describe_history() const {
  const auto& groups = context_.groups();
  const auto& marks = context_.lead().state().keeper();
  const auto now = context_.time().wall;
  const auto kept = groups.history_only();
  history_view view{tally_of(kept).count, marks.bytes_of(kept)};
  if (!kept.empty())
    view.since = now - marks.age_at(now, kept.front().first);
  view.is_cut = groups.history().cut_before() > now - context_.history();
  return view;
}

/// Without a group nothing settles expired messages. They wait for one, as its dead letters, until
/// they would keep other messages out.
void retention_watch::discard_expired() {
  const auto& groups = context_.groups();
  if (groups.timed_count() <= context_.bounds().delivery.timed_max / 2 ||
      !context_.has_version_0_4())
    return;
  auto& lead = context_.lead();
  const bool is_due = context_.time().steady >= expired_look_at_;
  if (is_due)
    expired_look_at_ = context_.time().steady + milliseconds{1'000};
  lead.wake_at(expired_look_at_);
  if (!is_due || lead.log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return;
  offset_ranges expired;
  for (const auto& [offset, times] : groups.timed())
    if (times.expires != wall_time{} &&
        context_.leases().arrivals().until_expiry(offset, times, context_.time()).count() <= 0 &&
        !groups.transactions().undecided_offsets().contains(offset))
      add_behind(expired, just(offset));
  group_record record{group_action::purge_backlog, {}, {}, {}};
  record.purged = common(expired, unsettled_without_groups(groups));
  record.scope = purge_scope::group;
  record.discard = context_.discarding(
      discard_cause::time_to_live, {.cause = discard_cause::time_to_live, .setting = "expires"});
  if (!record.purged.empty())
    context_.append(entry_kind::group, record);
}

/// This entry makes room, so it is written on a full disk too.
void retention_watch::let_go_of_skipped() {
  const auto next = context_.groups().next_let_go();
  if (!next)
    return;
  const auto& [until, group] = *next;
  const auto& now = context_.time();
  if (until > now.wall)
    return context_.lead().wake_at(now.steady + (until - now.wall));
  is_letting_go_ = true;
  context_.append(entry_kind::group,
                  group_record{.action = group_action::let_go,
                               .group = std::string{group},
                               .policy = {},
                               .start = {},
                               .kept_until = until},
                  [this](const result<applied_entry>&) { is_letting_go_ = false; });
}

} // namespace waybill
