// `waybill group`: list, describe, set, seen, delete; `seek` has a file of its own.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/group_names.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/group/why_text.hpp"
#include "apps/waybill/trash/trash.hpp"
#include "config/wrap.hpp"
#include "net/admin/clients.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/requests.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/group_settings.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct group_settings : group_request {
  std::string topic, group;
  bool unordered = false, no_filter = false, dry_run = false;
  bool yes = false;
  deletion_request deletion;
};

struct sums {
  std::uint64_t ready = 0, leased = 0, delayed = 0, acked = 0, dead = 0, consumers = 0;
  std::uint64_t filtered = 0, undecided = 0, rolled_back = 0, unexamined = 0;
};

sums sum_of(const group_info& group) {
  sums all;
  for (const auto& p : group.partitions) {
    all.ready += p.ready;
    all.leased += p.leased;
    all.delayed += p.delayed;
    all.acked += p.acked;
    all.dead += p.dead;
    all.filtered += p.filtered;
    all.undecided += p.undecided;
    all.rolled_back += p.rolled_back;
    all.unexamined += p.unexamined;
    all.consumers = std::max<std::uint64_t>(all.consumers, p.consumers);
  }
  return all;
}

std::string limits_text(const policy_change& p) {
  std::string text;
  if (p.max_length)
    text += ", at most " + counted(*p.max_length, "message");
  if (p.max_bytes)
    text += ", at most " + counted(*p.max_bytes, "byte");
  if ((p.max_length || p.max_bytes) && p.overflow)
    text += " (overflow: " +
            std::string{overflow_mode_names.at(static_cast<std::size_t>(*p.overflow))} + ")";
  return text;
}

std::string unusual_text(const policy_change& p) {
  std::string text;
  for_each_group_setting([&]<class Setting>(const Setting& setting) {
    using value = typename Setting::value;
    if (setting.row.name == "overflow")
      text += limits_text(p);
    if (setting.terms.phrase.empty() || !setting.is_unusual_in(p))
      return;
    text.append(", ").append(setting.terms.phrase);
    if constexpr (std::is_same_v<value, milliseconds>)
      text += to_string(setting.in(p).value_or(value{}));
    else if constexpr (std::is_integral_v<value> && !std::is_same_v<value, bool>)
      text += std::to_string(setting.in(p).value_or(0U));
  });
  return text;
}

/// `--no-NAME`, for each flag but `--ordered`, whose negation has two names.
void add_negated_flags(command_spec& command, const std::shared_ptr<group_settings>& s) {
  for_each_group_setting([&]<class Setting>(const Setting& setting) {
    if constexpr (std::is_same_v<typename Setting::value, bool>) {
      if (setting.row.name != "ordered")
        add_negation(command, setting.row.name, [s, &setting] { setting.set(s->policy, false); });
    }
  });
}

std::string policy_text(const policy_change& p) {
  const auto expiry = p.expires > milliseconds{0}
                          ? ", deleted after " + to_string(*p.expires) + " without a consumer"
                          : "";
  if (p.kind == group_kind::offsets)
    return "kind offsets, for Kafka's consumers" + expiry +
           "; all others need `waybill group set --kind leases`";
  return "lease " + to_string(p.lease.value_or(milliseconds{0})) + " to acknowledge, " +
         counted(p.attempts_max.value_or(0), "attempt") + ", retry delay " +
         to_string(p.delay.value_or(milliseconds{0})) + " growing by factor " +
         fixed(p.factor.value_or(0), 2) + " up to " +
         to_string(p.delay_max.value_or(milliseconds{0})) + ", " +
         fixed(100 * p.jitter.value_or(0), 0) + "% random jitter" + unusual_text(p) + expiry;
}

/// On a line of its own, unbroken, so that it can be copied. Empty: the group has no filter.
std::string filter_line(const group_info& group, const std::string& label) {
  const auto filter = group.policy.filter.value_or("");
  return filter.empty() ? filter : label + ": " + printable(filter, filter.size()) + "\n";
}

/// Of a group's sums, or of one of its partitions.
template <class Counts>
std::string group_lag_text(const Counts& of) {
  return lag_text({.group = {}, .waiting = of.ready, .unexamined = of.unexamined});
}

/// Empty: the group has neither filtered nor transactional messages.
std::string undelivered_text(const sums& all) {
  std::vector<std::string> parts;
  if (all.filtered > 0)
    parts.push_back(counted(all.filtered, "message") + " filtered");
  if (all.undecided > 0)
    parts.push_back(counted(all.undecided, "transactional message") + " undecided");
  if (all.rolled_back > 0)
    parts.push_back(counted(all.rolled_back, "message") + " rolled back");
  return parts.empty() ? "" : "\n" + paragraph("Not delivered: " + joined(parts, ", ") + ".");
}

status list(context& c, const group_settings& s) {
  if (s.topic.empty())
    return list_backlog(c);
  client cluster = c.connect();
  const auto groups = cluster.list_groups(s.topic);
  warn_if_incomplete(c, cluster.describe_topic(s.topic));
  table t{{{"GROUP"},
           {"LAG", align::right},
           {"UNACKED", align::right},
           {"DELAYED", align::right},
           {"ACKED", align::right},
           {"DEAD", align::right},
           {"CONSUMERS", align::right},
           {"FILTERED", align::right, overlong::goes_on, true},
           {"UNDECIDED", align::right, overlong::goes_on, true}}};
  std::string lines, filters;
  std::vector<std::string> kafka_groups;
  const kafka_ids ids{cluster, s.topic, groups};
  for (const auto& group : groups) {
    lines += json_line(group_json(s.topic, group, {}, ids.of(group.name)));
    const auto name = group_text(group.name, ids.of(group.name));
    const auto all = sum_of(group);
    t.add({name, group_lag_text(all), grouped(all.leased), grouped(all.delayed), grouped(all.acked),
           grouped(all.dead), grouped(all.consumers), grouped(all.filtered),
           grouped(all.undecided)});
    filters += filter_line(group, "Filter of " + group.name);
    if (group.policy.kind == group_kind::offsets)
      kafka_groups.push_back(name);
  }
  const auto notes =
      filters + (kafka_groups.empty()
                     ? ""
                     : paragraph("Kafka groups (kind offsets): " + joined(kafka_groups, ", ")));
  const auto text = t.text() + (notes.empty() ? "" : "\n") + notes;
  print(c.json_wanted ? lines : t.empty() ? "No groups.\n" : text);
  return status::done;
}

/// Tells of messages that retention has dropped or seeks have skipped; empty: there are none.
std::string unread_text(const std::string& topic, const group_info& group) {
  std::uint64_t dropped = 0, skipped = 0;
  wall_time until = wall_time::max();
  for (const auto& p : group.partitions) {
    dropped += p.dropped_unread - std::min(p.dropped_unread, p.dropped_seen);
    skipped += p.skipped;
    if (p.skipped > 0)
      until = std::min(until, p.skipped_until);
  }
  std::string text;
  if (dropped > 0)
    text += paragraph("The topic's retention has deleted " + counted(dropped, "message") +
                      " that the group had not read: `waybill group seen " + topic + " " +
                      group.name + "` clears the alarm.");
  if (skipped > 0)
    text +=
        paragraph("Seeks have skipped " + counted(skipped, "message") +
                  " unread: seeking back restores them, the oldest until " + iso_time(until) + ".");
  return text.empty() ? text : "\n" + text;
}

std::string kafka_group_text(const kafka_group_view& group) {
  constexpr std::size_t id_characters_max = 255;
  const auto offset = [](const std::optional<std::uint64_t>& at) {
    return at ? grouped(*at) : "-";
  };
  table partitions{{{"PARTITION", align::right},
                    {"COMMITTED", align::right},
                    {"END", align::right},
                    {"LAG", align::right},
                    {"MEMBER", align::left, overlong::is_cut}}};
  for (const auto& each : group.partitions)
    partitions.add({std::to_string(each.partition), offset(each.committed), offset(each.end),
                    each.lag ? grouped(*each.lag) : "unknown",
                    each.member.empty() ? "-" : printable(each.member, id_characters_max)});
  table members{{{"MEMBER", align::left, overlong::is_cut}, {"CLIENT"}, {"HOST"}, {"PARTITIONS"}}};
  for (const auto& each : group.members) {
    std::vector<std::string> numbers(each.partitions.size());
    std::ranges::transform(each.partitions, numbers.begin(),
                           [](auto number) { return std::to_string(number); });
    members.add(
        {printable(each.id, id_characters_max), printable(each.client_id, id_characters_max),
         each.address.empty() ? "-" : each.address, numbers.empty() ? "-" : joined(numbers, ", ")});
  }
  return "State: " + group.state + "\n\n" + partitions.text() +
         (members.empty() ? "" : "\n" + members.text());
}

std::string partitions_text(const group_info& group) {
  table t{{{"PARTITION", align::right},
           {"LAG", align::right},
           {"UNACKED", align::right},
           {"DELAYED", align::right},
           {"ACKED", align::right},
           {"DEAD", align::right},
           {"CONSUMERS", align::right},
           {"BLOCKED", align::right}}};
  for (const auto& p : group.partitions)
    t.add({std::to_string(p.partition), group_lag_text(p), grouped(p.leased), grouped(p.delayed),
           grouped(p.acked), grouped(p.dead), grouped(p.consumers), grouped(p.behind)});
  return "\n" + t.text();
}

status describe(context& c, const group_settings& s) {
  client cluster = c.connect();
  const auto group = find_group(cluster, s.topic, s.group);
  warn_if_incomplete(c, cluster.describe_topic(s.topic));
  const auto kafka = describe_kafka_group(cluster, s.topic, group);
  const auto queue =
      c.json_wanted || s.group != amqp::queue_group ? "" : queue_text(cluster, s.topic);
  const auto id = kafka_id_of(cluster, s.topic, group.name);
  answer(c, group_json(s.topic, group, kafka, id),
         (queue.empty() ? "Group " + group_text(group.name, id) + " of topic " + s.topic
                        : "Queue " + queue) +
             ":\n" + (id.empty() ? "" : "Name in grants and metrics: " + group.name + "\n") +
             paragraph(policy_text(group.policy) + ".") + filter_line(group, "Filter") +
             (kafka ? kafka_group_text(*kafka) : partitions_text(group)) +
             undelivered_text(sum_of(group)) + unread_text(s.topic, group));
  return status::done;
}

status why(context& c, const group_settings& s) {
  client cluster = c.connect();
  const auto partitions = cluster.explain_group(s.topic, s.group);
  std::string lines;
  for (const auto& each : partitions)
    lines += json_line(why_json(s.topic, s.group, each));
  print(c.json_wanted ? lines : why_text(s.topic, diagnosis_of(cluster, s.topic, partitions)));
  return status::done;
}

status seen(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto seen = see_dropped(depot, s.topic, s.group);
  const std::uint64_t dropped = seen["dropped_unread"];
  answer(c, seen,
         paragraph(dropped == 0
                       ? "No further unread messages of group " + s.group + " of topic " + s.topic +
                             " were deleted."
                       : "The topic's retention has deleted " + counted(dropped, "message") +
                             " that group " + s.group + " of topic " + s.topic +
                             " had not read; the alarm is cleared."));
  return status::done;
}

bool is_known_to_be_new(client& depot, const group_settings& s) {
  try {
    return is_new_group(depot, s.topic, s.group);
  } catch (const client_error&) {
    return false; // the change itself reports what is wrong
  }
}

policy_change change_of(const group_settings& s) {
  auto change = s.policy;
  // An unset shell variable must not remove a filter.
  if (s.filter.expression == "")
    throw usage_error{"--filter is empty: --no-filter removes a filter."};
  change.filter = s.no_filter ? std::optional<std::string>{""} : checked_filter(s.filter);
  if (s.dry_run && change.filter.value_or("").empty())
    throw usage_error{"--dry-run tries a filter: it requires --tag or --filter."};
  if (s.unordered)
    change.ordered = false;
  return change;
}

status set(context& c, const group_settings& s) {
  const auto change = change_of(s);
  client depot = c.connect();
  std::optional<filter_trial> trial;
  if (!change.filter.value_or("").empty())
    trial = try_filter(depot, s.topic, s.group, *change.filter);
  const auto tried = trial ? paragraph(trial_text(*trial)) : "";
  if (trial && s.dry_run) {
    answer(c, json_of(*trial), tried);
    return status::done;
  }
  const bool is_new =
      s.from.empty()
          ? !c.json_wanted && is_known_to_be_new(depot, s)
          : begin_group(c, depot, {.topic = s.topic, .group = s.group, .target = s.from}, change);
  depot.set_group(s.topic, s.group, change);
  const auto group = find_group(depot, s.topic, s.group);
  answer(c, changed_group_json(s.topic, group, trial),
         paragraph("Group " + group.name + " of topic " + s.topic +
                   (is_new ? " was created: " : ": ") + policy_text(group.policy) + ".") +
             filter_line(group, "Filter") + tried);
  return status::done;
}

status remove(context& c, const group_settings& s) {
  client depot = c.connect();
  expect_trash(depot);
  const deletion_request request{s.topic, s.group, s.deletion.dry_run, s.deletion.how};
  if (!s.yes && !request.dry_run &&
      !confirmed_by_user(
          forecast_text(delete_group(depot, {s.topic, s.group, true, request.how}).report)))
    throw client_error{{ec::not_allowed, "Group " + s.group + " was not deleted."}};
  print_deletion(c, delete_group(depot, request));
  return status::done;
}

void add_names(command_spec& command, context& c, group_settings& s) {
  add_topic_argument(command, c, s.topic, "The topic")->required();
  add_group_argument(command, c, "GROUP", s.group, "The group")->required();
}

void add_set_command(command_spec& group, context& c, const std::shared_ptr<group_settings>& s) {
  auto* change =
      group.add_subcommand("set", "Set a group's delivery policy; creates the group if needed");
  add_names(*change, c, *s);
  add_arguments(*change, set_group_arguments(*s));
  change->add_flag("--unordered,--no-ordered", s->unordered, "Turn ordered delivery off")
      ->excludes("--ordered");
  add_negated_flags(*change, s);
  change->get_option("--filter")->may_be_empty(); // `change_of` refuses it with a hint
  change->add_flag("--no-filter", s->no_filter, "Remove the filter")
      ->excludes("--tag")
      ->excludes("--filter");
  change->add_flag("--dry-run", s->dry_run, "Only try the filter, without changing anything");
  change->footer(
      "Omitted settings stay unchanged. A group becomes ordered once it has no unacked "
      "messages; until then it gets no new ones. BLOCKED in `group describe` counts the "
      "messages that wait for an earlier one with the same key.\n\n"
      "A filter is first tried on the topic's newest 1,000 messages. Messages that do "
      "not match are settled without delivery. One with a header that cannot be "
      "evaluated, such as text in place of a number, becomes a dead letter.\n"
      "Examples: waybill group set orders billing --lease 2m --attempts 5 --delay 500ms\n"
      "          waybill group set orders shipping --tag paid,refunded\n"
      "          waybill group set orders audit --filter \"amount > 100\" --dry-run");
  change->callback([s, &c] { c.run = [s, &c] { return set(c, *s); }; });
}

} // namespace

void add_group_commands(command_spec& app, context& c) {
  auto* group = app.add_subcommand("group", "Inspect, configure, seek and delete consumer groups");
  group->require_subcommand(1);
  group->footer("Example: waybill group list orders");
  auto s = std::make_shared<group_settings>();

  auto* all = group->add_subcommand("list", "List groups with their lag");
  add_topic_argument(*all, c, s->topic, "Only this topic");
  all->footer("Without a topic, all groups are listed, starting with the one whose oldest message "
              "has waited longest. LAG counts the messages that are ready for a consumer. UNACKED "
              "counts those that are delivered but not yet acknowledged. A lag of `at most N` "
              "includes messages that the group's filter has not examined yet.\n"
              "Examples: waybill group list\n"
              "          waybill group list orders");
  all->callback([s, &c] { c.run = [s, &c] { return list(c, *s); }; });

  auto* one = group->add_subcommand(
      "describe", "Show a group's lag, unacked, delayed and dead messages per partition");
  add_names(*one, c, *s);
  one->footer("For Kafka's consumers it shows the group's state, its members, and each partition's "
              "committed offset and end.\nExample: waybill group describe orders billing");
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  auto* reason = group->add_subcommand("why", "Explain why a group is stuck, and what to do");
  add_names(*reason, c, *s);
  reason->footer("For each partition, the first cause that applies is shown: it has no leader; it "
                 "is waiting for replicas; there is no consumer; a transaction is undecided; "
                 "consumers hold messages without "
                 "acknowledging any; messages keep failing for the same reason; messages are "
                 "blocked by an earlier one with the same key, or are not due yet; a limit has "
                 "paused the group; or messages arrive faster than they are consumed.\n"
                 "Example: waybill group why orders billing");
  reason->callback([s, &c] { c.run = [s, &c] { return why(c, *s); }; });

  add_set_command(*group, c, s);
  add_seek_command(*group, c);

  auto* known =
      group->add_subcommand("seen", "Clear the alarm about unread messages that retention deleted");
  add_names(*known, c, *s);
  known->footer("The alarm unread-dropped stays active until you run this, and is raised again if "
                "more unread messages are deleted.\n"
                "Example: waybill group seen orders billing");
  known->callback([s, &c] { c.run = [s, &c] { return seen(c, *s); }; });

  auto* gone = group->add_subcommand(
      "delete", "Delete a group with its offsets and dead letters, after confirmation");
  add_names(*gone, c, *s);
  gone->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  add_arguments(*gone, deletion_arguments(s->deletion));
  gone->footer(
      "The messages remain for other groups. A consumer that uses the name again creates "
      "a new group. What the group had not settled goes to the trash: see `waybill trash`.\n"
      "Example: waybill group delete orders biling --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });
}

} // namespace waybill::cli
