// Finds outcomes in causes and in the steps of a trace, and words them.
#include "net/admin/outcomes.hpp"

#include "net/admin/text.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <span>

namespace waybill::admin {

namespace {

using word_pair = std::pair<std::string_view, std::string_view>;

constexpr std::size_t discard_groups_named_max = 3;
constexpr std::size_t outcome_word_max = 128;

std::string_view paired_with(std::span<const word_pair> pairs, std::string_view key) {
  const auto found = std::ranges::find(pairs, key, &word_pair::first);
  return found == pairs.end() ? std::string_view{} : found->second;
}

/// @param before the outcome by the group's earlier steps
std::string_view outcome_after(const trace_step& step, std::string_view before) {
  static constexpr auto endings = std::to_array<word_pair>({{"acked", "acknowledged"},
                                                            {"skipped", "skipped"},
                                                            {"dropped-unread", "dropped"},
                                                            {"filtered", "filtered"},
                                                            {"dead", "dead-letter"},
                                                            {"purged", "dead-letter-deleted"},
                                                            {"redriven", "redriven"},
                                                            {"transferred", "moved"},
                                                            {"rolled-back", "rolled-back"}});
  if (step.what == "group-created" || step.what == "went-back" || step.what == "restored")
    return {};
  if (step.what == "trashed") // a merged item may have acknowledged messages
    return before == "acknowledged" ? before : outcome_of_cause(step.reason);
  if (step.what == "skipped" && step.reason == "purged")
    return "purged";
  if (step.what == "dead" && (step.why == "expired" || step.why == "overflow"))
    return step.why == "expired" ? "expired" : "dropped";
  if (step.what == "purged" && (before == "expired" || before == "dropped"))
    return before;
  const auto ending = paired_with(endings, step.what);
  return ending.empty() ? before : ending;
}

/// The trace then tells only that the group was created. If steps may be missing, nobody knows.
bool began_behind(const message_trace& trace, const std::string& group) {
  const auto says_more = [&group](const trace_step& s) {
    return s.what == "left-out" || s.what == "rolled-back" ||
           (s.group == group && s.what != "group-created");
  };
  const auto creates_it = [&group](const trace_step& s) {
    return s.group == group && s.what == "group-created";
  };
  return trace.told_until == wall_time{} && std::ranges::any_of(trace.steps, creates_it) &&
         std::ranges::none_of(trace.steps, says_more);
}

} // namespace

std::string_view outcome_of_cause(std::string_view cause) {
  static constexpr auto known =
      std::to_array<word_pair>({{"purge", "purged"},
                                {"seek", "skipped"},
                                {"start-at-end", "skipped"},
                                {"unfetched-commit", "skipped"},
                                {"unverified-commit", "acknowledged"},
                                {"time-to-live", "expired"},
                                {"retention", "dropped"},
                                {"delete-records", "dropped"},
                                {"length-limit", "dropped"},
                                {"rejected", "rejected"},
                                {"filter", "filtered"},
                                {"dead-letter", "dead-letter"},
                                {"dead-letter-purge", "dead-letter-deleted"},
                                {"group-deleted", "group-deleted"},
                                {"group-expired", "group-deleted"}});
  const auto outcome = paired_with(known, cause);
  return outcome.empty() ? "discarded" : outcome; // a newer node's cause
}

std::string_view outcome_in_trace(const message_trace& trace, const group_standing& group) {
  if (group.now != "settled")
    return {};
  if (trace.transaction == transaction_state::rolled_back)
    return "rolled-back";
  if (began_behind(trace, group.group))
    return "not-received";
  std::string_view outcome;
  for (const auto& step : trace.steps)
    // In a trace that was cut short, only the trash tells the present.
    if (step.group == group.group && (trace.told_until == wall_time{} || step.what == "trashed"))
      outcome = outcome_after(step, outcome);
  return outcome;
}

std::string_view outcome_in_log(const browsed_message& message, const group_standing& group) {
  if (group.now != "settled")
    return {};
  if (message.transaction == transaction_state::rolled_back)
    return "rolled-back";
  const auto found = std::ranges::find(message.discarded, group.group, &message_discard::group);
  return found == message.discarded.end() ? std::string_view{} : outcome_of_cause(found->cause);
}

std::string standing_text(const group_standing& group, std::string_view outcome) {
  static constexpr auto known = std::to_array<word_pair>(
      {{"ready", "is ready for delivery"},
       {"out", "is unacked, or about to be delivered"},
       {"delayed", "is delayed"},
       {"undecided", "waits for its transaction to be decided"},
       {"dead-letter", "is a dead letter"},
       {"settled", "is settled"},
       {"acknowledged", "is settled"},
       {"expired", "has expired, and was not acknowledged"},
       {"dead-letter-deleted", "was a dead letter, and was deleted"},
       {"redriven", "was a dead letter, and was redriven"},
       {"moved", "was a dead letter, and was moved to another topic"},
       {"group-deleted", "was not acknowledged when the group was deleted"},
       {"rolled-back", "was rolled back"},
       {"not-received", "is not delivered: the group started after it"}});
  const auto text = paired_with(known, outcome.empty() ? group.now : outcome);
  if (!text.empty())
    return std::string{text};
  return outcome.empty() ? printable(group.now, outcome_word_max) // a newer node's word
                         : "was " + std::string{outcome} + ", and not acknowledged";
}

std::string discards_text(const browsed_message& message) {
  std::map<std::string, std::vector<std::string>> groups_by_outcome;
  for (const auto& [group, cause] : message.discarded) {
    auto& groups = groups_by_outcome[std::string{outcome_of_cause(cause)}];
    if (!group.empty())
      groups.push_back(printable(group, outcome_word_max));
  }
  std::vector<std::string> parts;
  for (const auto& [outcome, groups] : groups_by_outcome) {
    auto& part = parts.emplace_back(outcome);
    std::ranges::replace(part, '-', ' ');
    if (groups.size() > discard_groups_named_max)
      part += " (" + counted(groups.size(), "group") + ")";
    else if (!groups.empty())
      part += " (" + joined(groups, ", ") + ")";
  }
  return joined(parts, "; ");
}

} // namespace waybill::admin
