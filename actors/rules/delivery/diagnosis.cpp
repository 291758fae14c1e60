// One function for each cause of a stuck group; the first that fits gives the finding.
#include "actors/rules/delivery/diagnosis.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace waybill {

namespace {

using cause = finding::cause;
using found = std::optional<finding>;

/// A consumer holds on if it settles nothing for this long, or for its group's lease if shorter.
constexpr milliseconds holds_after{10'000};
/// Younger messages count as on their way, not as a backlog.
constexpr milliseconds fresh{5'000};

std::string counted(std::uint64_t number, const std::string& noun) {
  return std::to_string(number) + " " + noun + (number == 1 ? "" : "s");
}

/// `1 message waits`, `2 messages wait`.
std::string waits(std::uint64_t messages) {
  return counted(messages, "message") + (messages == 1 ? " waits" : " wait");
}

std::string id_of(const group_facts& f, message_offset offset) {
  return message_id(f.topic, f.partition, offset);
}

/// A name may begin with `-`, and is no option behind `--`.
std::string command(const std::string& words, const std::string& names) {
  const bool has_dash = names.starts_with('-') || names.find(" -") != std::string::npos;
  return "waybill " + words + (has_dash ? " -- " : " ") + names;
}

std::string describe_group(const group_facts& f) {
  return command("group describe", f.topic + " " + f.state.group);
}

std::string list_letters(const group_facts& f) {
  if (f.topic.starts_with('-') || f.state.group.starts_with('-'))
    return command("dlq list --group=" + f.state.group, f.topic);
  return command("dlq list", f.topic) + " --group " + f.state.group;
}

std::string trace(const group_facts& f, message_offset offset) {
  return command("trace", id_of(f, offset));
}

/// `, the oldest since TIME`, where that is known.
std::string oldest(const group_facts& f) {
  return f.state.oldest == wall_time{} ? "" : ", the oldest since " + iso_time(f.state.oldest);
}

found no_replicas(const group_facts& f) {
  if (f.waits_for.empty())
    return std::nullopt;
  return finding{cause::waits_for_replicas,
                 "Acknowledgements cannot be committed: " + f.waits_for + ".",
                 "waybill cluster status"};
}

found no_consumer(const group_facts& f) {
  const auto& g = f.state;
  const auto messages = g.ready + g.delayed + g.leased;
  if (g.consumers > 0 || messages == 0)
    return std::nullopt;
  return finding{
      cause::no_consumer,
      (g.unexamined > 0 ? "At most " : "") + waits(messages) + oldest(f) + ", and group " +
          g.group + " has no consumer: start its consumers.",
      command("browse", f.topic), // `consume` would take the messages from the real consumers
      messages,
      f.first,
      g.oldest};
}

/// Whether the consumer is silent, or has held messages for a while and settled none since it got
/// the oldest.
bool holds_on(const consumer_view& c, const group_facts& f) {
  return c.is_silent || (c.held > 0 && c.settled <= c.since &&
                         f.now - c.since >= std::min(holds_after, f.state.policy.lease));
}

std::string about(const consumer_view& c) {
  if (c.held == 0)
    return c.name + " has not responded since one of its leases expired";
  return c.name + " has held " + counted(c.held, "message") + " since " + iso_time(c.since) +
         " and has settled none since" + (c.is_silent ? "; it does not respond" : "");
}

found consumers_hold(const group_facts& f) {
  finding what{cause::consumers_hold, {}};
  auto until = wall_time::max();
  std::uint64_t more = 0;
  for (const auto& each : f.consumers) {
    if (!holds_on(each, f))
      continue;
    what.messages += each.held;
    if (each.held > 0) {
      what.first = std::min(what.first.value_or(each.first), each.first);
      what.since = what.since == wall_time{} ? each.since : std::min(what.since, each.since);
      until = std::min(until, each.until);
    }
    if (what.consumers.size() == consumers_told) {
      ++more;
      continue;
    }
    what.says += (what.says.empty() ? "" : " ") + about(each) + ".";
    what.consumers.push_back(each);
  }
  if (what.consumers.empty())
    return std::nullopt;
  if (more > 0)
    what.says += " The same applies to " + std::to_string(more) + " others.";
  if (what.first) {
    what.says += " The messages are redelivered when their leases expire, the first at " +
                 iso_time(until) + " unless it is extended.";
    what.command = trace(f, *what.first);
  } else {
    what.command = describe_group(f);
  }
  return what;
}

std::string reason_of(const repeated_failure& each) {
  switch (each.why) {
  case failed_because::nack:
    return each.reason.empty() ? "without a reason" : "with \"" + each.reason + "\"";
  case failed_because::lease_expired:
    return "because their leases expired";
  case failed_because::disconnected:
    return "because their consumers disconnected";
  case failed_because::leader_changed:
    return "when the partition's leader changed";
  case failed_because::expired:
    return "because they expired";
  case failed_because::filter:
    return "because the filter cannot evaluate them";
  case failed_because::overflow:
    return "because the group is at its length limit";
  }
  return "for an unknown reason";
}

/// A few failures among many flowing messages are not what holds the group up.
found fails(const group_facts& f) {
  if (f.failures.empty())
    return std::nullopt;
  const auto& g = f.state;
  const auto& most = f.failures.front();
  const auto others = g.ready - std::min(g.ready, g.behind) + g.delayed;
  if (most.messages * 2 < others || (most.messages == 1 && most.attempts < 2))
    return std::nullopt;
  auto says = counted(most.messages, "message") + " failed " + reason_of(most) + "; the first, " +
              id_of(f, most.first) + ", has failed " + counted(most.attempts, "time") + " out of " +
              std::to_string(g.policy.attempts_max) + ".";
  if (most.next > f.now)
    says += " It will be redelivered at " + iso_time(most.next) + ".";
  return finding{cause::fails,  std::move(says), trace(f, most.first),
                 most.messages, most.first,      g.oldest};
}

found behind_gate(const group_facts& f) {
  if (!f.gate_partition || f.state.ready == 0)
    return std::nullopt;
  const auto first = f.gate_message ? message_id(f.topic, *f.gate_partition, *f.gate_message) : "";
  return finding{cause::behind_key,
                 waits(f.state.ready) + " for " + partition_text(f.topic, *f.gate_partition) +
                     ", which had their keys before the topic grew" +
                     (f.gate_message ? "; the first unsettled one there is " + first + "."
                                     : ". It has no leader, or the grace period still lasts."),
                 f.gate_message ? command("trace", first) : command("topic describe", f.topic),
                 f.state.ready,
                 f.first,
                 f.state.oldest};
}

/// @param effect a sentence. @pre there is an undecided message
finding behind_transaction(const group_facts& f, const std::string& effect) {
  return {cause::waits_for_transaction,
          effect + " The oldest undecided message, " + id_of(f, *f.first_undecided) +
              ", has waited for its transaction since " + iso_time(f.undecided_since) + ".",
          command("transaction list", f.topic),
          f.state.ready + f.state.undecided,
          f.first_undecided,
          f.undecided_since};
}

found behind_key(const group_facts& f) {
  const auto& g = f.state;
  if (g.behind == 0 || g.behind < g.ready || !f.first)
    return std::nullopt;
  const bool may_be_undecided = g.undecided > 0;
  if (may_be_undecided && f.first_undecided && g.leased + g.delayed == 0 &&
      f.now - f.undecided_since >= fresh)
    return behind_transaction(f, waits(g.behind) + " behind an undecided one with the same key.");
  return finding{cause::behind_key,
                 waits(g.behind) + " behind an earlier message with the same key" +
                     (may_be_undecided
                          ? ", which may be an undecided one."
                          : "; the first unsettled one is " + id_of(f, *f.first) + "."),
                 may_be_undecided ? command("transaction list", f.topic) : trace(f, *f.first),
                 g.behind,
                 f.first,
                 g.oldest};
}

found waits_for_time(const group_facts& f) {
  const auto& g = f.state;
  if (g.delayed == 0 || g.ready + g.leased > 0 || !f.next_delayed)
    return std::nullopt;
  return finding{cause::waits_for_time,
                 waits(g.delayed) + " for a scheduled delivery time; the next one, " +
                     id_of(f, *f.next_delayed) + ", is due at " + iso_time(f.delayed_until) + ".",
                 trace(f, *f.next_delayed), g.delayed, f.next_delayed};
}

found held_back(const group_facts& f) {
  if (f.passed.empty())
    return std::nullopt;
  std::string limits;
  for (const auto& each : f.passed)
    limits += (limits.empty() ? "" : ", ") + each;
  return finding{cause::held_back,
                 "Group " + f.state.group + " gets no new messages until fewer are stuck: " +
                     limits + " is exceeded. " + waits(f.state.ready) + ".",
                 describe_group(f),
                 f.state.ready,
                 f.first,
                 f.state.oldest};
}

std::string pace_text(const group_facts& f) {
  const auto a_second = [](double rate) {
    return std::to_string(static_cast<std::uint64_t>(rate + 0.5)) + " per second";
  };
  const auto& [coming, settled] = *f.pace;
  const auto text = " " + a_second(settled) + " are settled and " + a_second(coming) + " arrive";
  if (settled == 0) // more consumers help only if the present ones work
    return text + ".";
  const auto faster = settled - coming;
  if (faster < 0.5)
    return text + ": more consumers are needed.";
  const auto left = static_cast<double>(f.state.ready) / faster;
  const auto end = f.now + milliseconds{static_cast<std::int64_t>(std::min(left, 1e8) * 1'000)};
  return text + ": the backlog will be cleared at " + iso_time(end) + ".";
}

found slow(const group_facts& f) {
  const auto& g = f.state;
  if (g.ready == 0 || (g.oldest != wall_time{} && f.now - g.oldest < fresh))
    return std::nullopt;
  return finding{cause::slow,
                 waits(g.ready) + oldest(f) + "; " + counted(g.consumers, "consumer") +
                     (g.consumers == 1 ? " is" : " are") + " active." +
                     (f.pace ? pace_text(f) : ""),
                 describe_group(f),
                 g.ready,
                 f.first,
                 g.oldest};
}

finding nothing(const group_facts& f) {
  const auto& g = f.state;
  const auto left = g.ready + g.leased + g.delayed;
  finding what{cause::nothing, "Nothing is stuck: all messages are settled."};
  if (left > 0)
    what.says = "Nothing is stuck: " + counted(left, "message") + (left == 1 ? " is" : " are") +
                " in progress.";
  else if (g.undecided > 0)
    what.says = "Nothing is stuck: all committed messages are settled.";
  if (g.undecided > 0) {
    what.says += " " + waits(g.undecided) + " for a producer's decision.";
    what.command = command("transaction list", f.topic);
  }
  if (g.dead_held > 0) {
    what.says += " " + counted(g.dead_held, "dead letter") +
                 (g.dead_held == 1 ? " waits" : " wait") + " for an operator.";
    what.command = list_letters(f);
  }
  return what;
}

/// Some transaction is always open in a busy topic, so a young one is no cause.
found at_fetch_stop(const group_facts& f) {
  if (!f.fetch_stops_at)
    return std::nullopt;
  const auto& g = f.state;
  const auto stop = id_of(f, *f.fetch_stops_at);
  if (f.fetch_stops_at == f.first_undecided) {
    if (f.now - f.undecided_since < fresh)
      return std::nullopt;
    return behind_transaction(
        f, "Kafka's consumers get no later message until a transaction is decided.");
  }
  if (g.consumers == 0 && f.first && *f.first < *f.fetch_stops_at)
    return std::nullopt;
  return finding{cause::waits_for_time,
                 "Kafka's consumers get nothing from " + stop +
                     " on until that message is due. `waybill topic set --fetch-ignores-times` "
                     "lets them pass delayed messages.",
                 command("trace", stop), g.ready + g.delayed + g.undecided, f.fetch_stops_at};
}

/// Kafka's consumers hold no leases, so the leader sees only their commits.
found by_offsets(const group_facts& f) {
  const auto& g = f.state;
  if (g.policy.kind != group_kind::offsets)
    return std::nullopt;
  if (auto stopped = at_fetch_stop(f))
    return stopped;
  const auto lagging = [&](cause why, const std::string& rest) {
    return finding{why,     waits(g.ready) + oldest(f) + rest, describe_group(f), g.ready, f.first,
                   g.oldest};
  };
  if (g.consumers == 0 && g.ready > 0)
    return lagging(cause::no_consumer, "; no Kafka consumer is a member of the group.");
  if (g.ready == 0 || (g.oldest != wall_time{} && f.now - g.oldest < fresh))
    return nothing(f);
  if (f.without_settling >= holds_after)
    return lagging(cause::consumers_hold, "; the group's members have committed nothing since " +
                                              iso_time(f.now - f.without_settling) +
                                              ": check that they poll and commit.");
  return lagging(cause::slow,
                 "; Kafka's consumers have committed " +
                     (g.committed ? "offset " + std::to_string(g.committed->value) : "nothing") +
                     "." + (f.pace ? pace_text(f) : ""));
}

/// Reasons that differ only in digits get the same shape: `timeout calling 10.0.0.7`.
std::string shape_of(const std::string& reason) {
  std::string shape;
  for (const char c : reason) {
    const bool is_digit = c >= '0' && c <= '9';
    if (!is_digit || shape.empty() || shape.back() != '0')
      shape += is_digit ? '0' : c;
  }
  return shape;
}

} // namespace

finding diagnose(const group_facts& of) {
  for (const auto look : {no_replicas, by_offsets, no_consumer, behind_gate, consumers_hold, fails,
                          behind_key, waits_for_time, held_back, slow})
    if (auto what = look(of))
      return *std::move(what);
  return nothing(of);
}

finding diagnose_leaderless(const std::string& topic, std::uint32_t partition,
                            const std::string& why) {
  return {cause::no_leader,
          partition_text(topic, partition) + " has no leader now" +
              (why.empty() ? "." : ": " + why + (why.ends_with('.') ? "" : ".")),
          "waybill cluster status"};
}

std::vector<repeated_failure>
failures_by_reason(const std::map<message_offset, attempts_state>& attempts) {
  std::map<std::pair<failed_because, std::string>, repeated_failure> by_shape;
  for (const auto& [offset, state] : attempts) {
    if (state.failed == 0)
      continue;
    auto& same = by_shape[{state.why, shape_of(state.reason)}];
    if (same.messages++ == 0)
      same = {state.why, state.reason, 1, offset, state.failed, state.not_before};
  }
  std::vector<repeated_failure> all;
  for (auto& [shape, each] : by_shape)
    all.push_back(std::move(each));
  std::ranges::stable_sort(all, std::greater{}, &repeated_failure::messages);
  return all;
}

std::string_view to_string(finding::cause why) noexcept {
  static constexpr std::array<std::string_view, 12> words{
      "unknown",        "nothing",        "no-leader", "waits-for-replicas",
      "no-consumer",    "consumers-hold", "fails",     "behind-key",
      "waits-for-time", "held-back",      "slow",      "waits-for-transaction"};
  const auto number = static_cast<std::size_t>(why);
  return number < words.size() ? words[number] : words.front();
}

} // namespace waybill
