// When the alarms of transactions are raised and cleared, and their texts.
#include "actors/partition/leading/transaction_alarms.hpp"

#include "actors/rules/delivery/transaction_table.hpp"

#include <algorithm>
#include <cctype>

namespace waybill {

namespace {

/// Long enough for a scrape, and for an operator who is called to find the alarm still active.
constexpr milliseconds recent_events_duration = std::chrono::hours{1};

/// Producers choose the names of their groups, and operators paste the alarm's command.
std::string as_shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  if (std::ranges::all_of(text, is_plain))
    return text;
  std::string word = "'";
  for (const char c : text)
    word += c == '\'' ? std::string{R"('\'')"} : std::string{c};
  return word + "'";
}

/// Without a copy of the message's names, since it is asked in every turn. `max`: there is none.
wall_time first_prepared(const transaction_table& table) {
  const auto* const range = table.parts().range_from({}).range;
  const auto of_parts = range != nullptr ? range->prepared : wall_time::max();
  return table.undecided().empty() ? of_parts
                                   : std::min(of_parts, table.undecided().begin()->second.prepared);
}

} // namespace

transaction_alarms::transaction_alarms(const leader_scope& scope, leader& lead)
    : scope_{scope}, leader_{lead},
      undecided_limit_(alarms_of(*scope.self), "delivery.undecided-max", scope.name(),
                       near_limit{scope.node->bounds.delivery.undecided_max}),
      ranges_limit_(alarms_of(*scope.self), "delivery.rolled-back-ranges-max", scope.name(),
                    near_limit{scope.node->bounds.delivery.rolled_back_ranges_max}),
      undecided_(alarms_of(*scope.self), "transaction-undecided", scope.name(),
                 alarm_level::warning),
      conflict_(alarms_of(*scope.self), "transaction-conflict", scope.name(),
                alarm_level::critical),
      expired_(alarms_of(*scope.self), "transaction-expired", scope.name(), alarm_level::critical),
      in_doubt_(alarms_of(*scope.self), "transaction-in-doubt", scope.name(),
                alarm_level::critical) {}

// ---- Events -------------------------------------------------------------------------------------

void transaction_alarms::applied(const entry& e, const applied_entry& changes, const own_entry&) {
  if (changes.expired_transactions > 0)
    note(expirations_, changes.expired_transactions);
  if (e.kind == entry_kind::retention || (e.kind == entry_kind::decision && expired_.is_raised()))
    look_at_retention();
  const auto* const record = std::get_if<decision_record>(&changes.record);
  if (record != nullptr && std::ranges::any_of(record->steps, [this](const transaction_step& each) {
        return each.action == transaction_action::reset ||
               (each.action == transaction_action::decide && in_doubt_.is_raised());
      }))
    look_at_doubts();
}

void transaction_alarms::orphans_changed(std::size_t parts) {
  orphans_ = parts;
  look_at_doubts();
}

std::size_t transaction_alarms::undecided_rows() const {
  return std::max(
      {table().undecided().size(), table().parts().range_count(), table().home().all().size()});
}

void transaction_alarms::checkpoints() {
  undecided_limit_.look(undecided_rows());
  ranges_limit_.look(table().unpaged_ranges());
}

void transaction_alarms::endangered(message_offset below) {
  endangered_below_ = below;
  look_at_retention();
}

void transaction_alarms::commit_lost(message_offset offset) {
  note(conflicts_, 1);
  conflict_.raise("the commit of " + message_id(scope_.topic, scope_.partition.number, offset) +
                  " was refused, because the message was rolled back before; refused commits in " +
                  conflict_.subject() + ": " + std::to_string(conflicts_.count));
}

void transaction_alarms::turned() {
  undecided_limit_.rose(undecided_rows());
  ranges_limit_.rose(table().unpaged_ranges());
  look_at_oldest();
  if (pass_time(conflicts_))
    conflict_.take_back(conflict_.subject() + " has refused no commit for an hour");
  if (pass_time(expirations_))
    look_at_retention();
}

void transaction_alarms::note(recent_events& events, std::uint64_t more) const {
  events.count += more;
  events.until = leader_.time().steady() + recent_events_duration;
}

bool transaction_alarms::pass_time(recent_events& events) const {
  if (events.count == 0)
    return false;
  if (events.until > leader_.time().steady()) {
    leader_.wake_at(events.until);
    return false;
  }
  events = {};
  return true;
}

// ---- Conditions ---------------------------------------------------------------------------------

/// Stamps never fall, so the first undecided message is the oldest.
void transaction_alarms::look_at_oldest() {
  const auto oldest_prepared = first_prepared(table());
  const auto limit = scope_.node->bounds.delivery.undecided_alarm_after;
  const bool is_watched = oldest_prepared != wall_time::max() && limit > milliseconds{0};
  const auto left = is_watched ? oldest_prepared + limit - leader_.stamp() : limit;
  if (!is_watched || left > milliseconds{0}) {
    if (is_watched)
      leader_.wake_at(leader_.time().steady() + left);
    if (std::exchange(reported_, std::nullopt))
      undecided_.take_back(undecided_.subject() + " has no overdue transactions");
    return;
  }
  const auto first = table().next_undecided({});
  if (!first || std::exchange(reported_, first->first) == first->first)
    return;
  const auto& [offset, oldest] = *first;
  undecided_.raise(message_id(scope_.topic, scope_.partition.number, offset) + ", transaction " +
                   oldest.name.id + " of the producer group " + oldest.name.group +
                   ", has been undecided since " + iso_time(oldest.prepared) +
                   ": run `waybill transaction list " + scope_.topic + " --group " +
                   as_shell_word(oldest.name.group) + "`");
}

void transaction_alarms::look_at_doubts() {
  auto count = orphans_;
  for (const auto& [anchor, each] : table().home().all())
    count += each.is_in_doubt && each.outcome == transaction_state::undecided ? 1 : 0;
  if (count > 0)
    in_doubt_.raise("transactions that wait for an operator in " + in_doubt_.subject() + ": " +
                    std::to_string(count) + "; run `waybill transaction list " + scope_.topic +
                    "`");
  else if (in_doubt_.is_raised())
    in_doubt_.take_back(in_doubt_.subject() + " has no transaction in doubt");
}

void transaction_alarms::look_at_retention() {
  if (table().undecided().empty() && expirations_.count == 0 && !expired_.is_raised())
    return;
  std::uint64_t endangered = 0;
  for (const auto& each : table().undecided_offsets().inside({message_offset{}, endangered_below_}))
    endangered += each.end.value - each.first.value;
  const auto of_partition = " of the undecided messages of " + expired_.subject();
  if (expirations_.count > 0) {
    const auto why =
        "the topic's retention has rolled back " + std::to_string(expirations_.count) +
        of_partition +
        (endangered > 0 ? ", and will soon roll back " + std::to_string(endangered) + " more" : "");
    if (std::exchange(expirations_.is_announced, true))
      expired_.raise(why);
    else
      expired_.raise_anew(why); // the warning may stand
  } else if (endangered > 0) {
    expired_.raise("the topic's retention will soon roll back " + std::to_string(endangered) +
                   of_partition + ": run `waybill transaction list " + scope_.topic + "`");
  } else if (expired_.is_raised()) {
    expired_.take_back("the topic's retention is not about to roll back any" + of_partition);
  }
}

} // namespace waybill
