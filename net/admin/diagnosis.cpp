// Merges the findings of partitions, and names the transactions in them.
#include "net/admin/diagnosis.hpp"

#include "net/admin/text.hpp"

#include <algorithm>
#include <array>
#include <ranges>

namespace waybill::admin {

WAYBILL_TABLE(
    group_cause, "GroupCause", "What holds a group up in some of its partitions",
    {
        WAYBILL_JSON(cause, "cause", "As in GroupFinding"),
        WAYBILL_JSON(title, "title"),
        WAYBILL_JSON(level, "level").one_of("critical warning notice good"),
        WAYBILL_JSON(partition, "partition", "The one with most messages, which `says` is about"),
        WAYBILL_JSON(partitions, "partitions", "How many have this cause"),
        WAYBILL_JSON(messages, "messages"),
        WAYBILL_JSON(says, "says", "For people; it may quote clients"),
        WAYBILL_JSON(command, "command", "A command to run").or_null(),
        WAYBILL_JSON(first, "first", "A message id").or_null(),
        WAYBILL_JSON(consumers, "consumers", "At most 10"),
        WAYBILL_JSON(transactions, "transactions", "At most 10, of those that the caller may list"),
    });
WAYBILL_TABLE(group_diagnosis, "", "",
              {WAYBILL_JSON(causes, "causes", "The items by cause, the gravest first")});

namespace {

constexpr std::string_view flowing_cause = "nothing", transaction_cause = "waits-for-transaction";

struct cause_heading {
  std::string_view cause, title;
  cause_level level;
};

/// A later release may have more causes.
cause_heading heading_of(std::string_view cause) {
  using enum cause_level;
  static constexpr auto all = std::to_array<cause_heading>({
      {"no-leader", "No leader", critical},
      {"waits-for-replicas", "Too few replicas", critical},
      {transaction_cause, "Open transaction", warning},
      {"no-consumer", "No consumer", warning},
      {"consumers-hold", "Stuck consumers", warning},
      {"fails", "Failing messages", warning},
      {"held-back", "Limit reached", warning},
      {"behind-key", "Key order", notice},
      {"slow", "Slow consumers", notice},
      {"waits-for-time", "Delayed", notice},
      {flowing_cause, "Nothing is stuck", good},
  });
  const auto* const found = std::ranges::find(all, cause, &cause_heading::cause);
  return found != all.end() ? *found : cause_heading{{}, "Held up", warning};
}

using same_findings = std::vector<const group_finding*>;

group_cause merged_findings(const std::string& topic, const same_findings& same) {
  const auto& most = *std::ranges::max(same, {}, &group_finding::messages);
  const auto heading = heading_of(most.cause);
  group_cause made{.cause = most.cause,
                   .title = heading.title,
                   .level = heading.level,
                   .partition = most.partition,
                   .partitions = static_cast<std::uint32_t>(same.size()),
                   .says = most.says,
                   .command = most.command,
                   .first = most.first ? message_id(topic, most.partition, *most.first) : ""};
  for (const auto* each : same) {
    made.messages += each->messages;
    for (const auto& holder : each->consumers)
      if (made.consumers.size() < cause_details_max && !contains(made.consumers, holder.name))
        made.consumers.push_back(holder.name);
  }
  if (same.size() > 1)
    made.says += " The same in " + counted(same.size() - 1, "other partition") + ", " +
                 counted(made.messages, "message") + " in total.";
  return made;
}

/// One partition's sentence would not be true of the others.
void word_flowing(group_cause& flowing, const same_findings& same, std::size_t partitions) {
  if (partitions == 1)
    return;
  flowing.says = "Nothing is stuck in " +
                 (same.size() == partitions ? "its " + counted(same.size(), "partition")
                                            : counted(same.size(), "other partition")) +
                 ".";
  const auto advised =
      std::ranges::find_if(same, [](const auto* each) { return !each->command.empty(); });
  flowing.command = advised == same.end() ? "" : (*advised)->command;
  if (advised != same.end())
    flowing.says += flowing.command.starts_with("waybill dlq") ? " It has dead letters."
                                                               : " It has undecided messages.";
}

/// The leader's sentence stands by itself, so what cannot be listed is left out.
std::vector<open_transaction> holding_transactions(admin_api& cluster, const std::string& topic,
                                                   const std::vector<group_finding>& findings) {
  auto held = findings | std::views::filter([](const group_finding& each) {
                return each.cause == transaction_cause && each.first;
              }) |
              std::ranges::to<std::vector>();
  std::ranges::stable_sort(held, {}, &group_finding::since);
  std::vector<open_transaction> all;
  transaction_finder finder{cluster};
  try {
    for (const auto& each : held | std::views::take(cause_details_max))
      for (const auto& row :
           cluster.list_undecided(topic, each.partition, {}, *each.first, 1).transactions)
        if (auto whole = finder.of(row);
            row.receipt.offset == each.first &&
            !std::ranges::contains(all, whole.receipt, &open_transaction::receipt))
          all.push_back(std::move(whole));
  } catch (const client_error&) {
    return all;
  }
  return all;
}

} // namespace

group_diagnosis causes_of(const std::string& topic, const std::vector<group_finding>& findings) {
  std::map<std::string_view, same_findings> by_cause;
  for (const auto& each : findings)
    by_cause[each.cause].push_back(&each);
  group_diagnosis made;
  for (const auto& [cause, same] : by_cause) {
    made.causes.push_back(merged_findings(topic, same));
    if (cause == flowing_cause)
      word_flowing(made.causes.back(), same, findings.size());
  }
  std::ranges::stable_sort(made.causes, {}, [](const group_cause& each) {
    return std::pair{each.level, ~each.messages};
  });
  return made;
}

group_diagnosis diagnosis_of(admin_api& cluster, const std::string& topic,
                             const std::vector<group_finding>& findings) {
  auto made = causes_of(topic, findings);
  for (auto& each : made.causes)
    if (each.cause == transaction_cause)
      each.transactions = holding_transactions(cluster, topic, findings);
  return made;
}

} // namespace waybill::admin
