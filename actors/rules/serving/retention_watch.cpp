// When a leader looks at retention, and what it appends for it.
#include "actors/rules/serving/retention_watch.hpp"

#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"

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
  // With retention off, one more entry must say that settled messages are kept no longer.
  if (!is_dropping_ && (may_lack_groups || !settings().is_off() || context_.groups().kept_from()))
    look_at_retention();
  if (!is_letting_go_)
    let_go_of_skipped();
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
  auto seen =
      lead.state().keeper().look(in_effect(), groups.kept_from(), now.wall, first_unread(groups),
                                 groups.transactions().retention_end());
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
