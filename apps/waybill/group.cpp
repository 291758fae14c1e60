// `waybill group`: list, describe, set, seen, delete; `seek` has a file of its own.
#include "apps/waybill/backlog.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "apps/waybill/why_text.hpp"
#include "config/wrap.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct group_settings {
  std::string topic, group, from;
  std::optional<milliseconds> lease, delay, delay_max;
  std::optional<std::uint32_t> attempts;
  std::optional<double> factor, jitter;
  bool ordered = false, unordered = false;
  bool yes = false;
};

struct sums {
  std::uint64_t ready = 0, leased = 0, delayed = 0, acked = 0, dead = 0, consumers = 0;
};

sums sum_of(const group_info& group) {
  sums all;
  for (const auto& p : group.partitions) {
    all.ready += p.ready;
    all.leased += p.leased;
    all.delayed += p.delayed;
    all.acked += p.acked;
    all.dead += p.dead;
    all.consumers = std::max<std::uint64_t>(all.consumers, p.consumers);
  }
  return all;
}

std::string policy_text(const policy_change& p) {
  return "lease " + to_string(p.lease.value_or(milliseconds{0})) + ", " +
         counted(p.attempts_max.value_or(0), "attempt") + ", delay " +
         to_string(p.delay.value_or(milliseconds{0})) + ", factor " +
         fixed(p.factor.value_or(0), 2) + ", max-delay " +
         to_string(p.delay_max.value_or(milliseconds{0})) + ", jitter " +
         fixed(p.jitter.value_or(0), 2) + (p.ordered.value_or(false) ? ", ordered by key" : "");
}

status list(context& c, const group_settings& s) {
  if (s.topic.empty())
    return list_backlog(c);
  const auto groups = c.connect().list_groups(s.topic);
  table t{{{"GROUP"},
           {"READY", align::right},
           {"LEASED", align::right},
           {"DELAYED", align::right},
           {"ACKED", align::right},
           {"DEAD", align::right},
           {"CONSUMERS", align::right}}};
  std::string lines;
  for (const auto& group : groups) {
    lines += json_line(group_json(s.topic, group));
    const auto all = sum_of(group);
    t.add({group.name, grouped(all.ready), grouped(all.leased), grouped(all.delayed),
           grouped(all.acked), grouped(all.dead), grouped(all.consumers)});
  }
  print(c.json_wanted ? lines : t.empty() ? "No groups.\n" : t.text());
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
    text += paragraph("The topic's retention has dropped " + counted(dropped, "message") +
                      " that the group had not read: `waybill group seen " + topic + " " +
                      group.name + "` says that you know.");
  if (skipped > 0)
    text += paragraph("Seeks have skipped " + counted(skipped, "message") +
                      " unread: seeking back brings them again, the first until " +
                      iso_time(until) + ".");
  return text.empty() ? text : "\n" + text;
}

status describe(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto group = find_group(depot, s.topic, s.group);
  table t{{{"PARTITION", align::right},
           {"READY", align::right},
           {"LEASED", align::right},
           {"DELAYED", align::right},
           {"ACKED", align::right},
           {"DEAD", align::right},
           {"CONSUMERS", align::right},
           {"BEHIND", align::right}}};
  for (const auto& p : group.partitions)
    t.add({std::to_string(p.partition), grouped(p.ready), grouped(p.leased), grouped(p.delayed),
           grouped(p.acked), grouped(p.dead), grouped(p.consumers), grouped(p.behind)});
  answer(c, group_json(s.topic, group),
         "Group " + group.name + " of topic " + s.topic + ":\n" +
             paragraph(policy_text(group.policy) + ".") + "\n" + t.text() +
             unread_text(s.topic, group));
  return status::done;
}

status why(context& c, const group_settings& s) {
  const auto partitions = c.connect().explain_group(s.topic, s.group);
  std::string lines;
  for (const auto& each : partitions)
    lines += json_line(why_json(s.topic, s.group, each));
  print(c.json_wanted ? lines : why_text(s.topic, partitions));
  return status::done;
}

status seen(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto seen = see_dropped(depot, s.topic, s.group);
  const std::uint64_t dropped = seen["dropped_unread"];
  answer(c, seen,
         paragraph(dropped == 0
                       ? "Nothing was dropped unread of group " + s.group + " of topic " + s.topic +
                             " that was not known."
                       : "The topic's retention has dropped " + counted(dropped, "message") +
                             " that group " + s.group + " of topic " + s.topic +
                             " had not read; the alarm is over."));
  return status::done;
}

status set(context& c, const group_settings& s) {
  client depot = c.connect();
  policy_change change;
  change.lease = s.lease;
  change.delay = s.delay;
  change.delay_max = s.delay_max;
  change.attempts_max = s.attempts;
  change.factor = s.factor;
  change.jitter = s.jitter;
  if (s.ordered || s.unordered)
    change.ordered = s.ordered;
  if (!s.from.empty())
    begin_group(c, depot, s.topic, s.group, s.from);
  depot.set_group(s.topic, s.group, change);
  const auto group = find_group(depot, s.topic, s.group);
  answer(c, group_json(s.topic, group),
         paragraph("Group " + group.name + " of topic " + s.topic + ": " +
                   policy_text(group.policy) + "."));
  return status::done;
}

status remove(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto all = sum_of(find_group(depot, s.topic, s.group));
  if (!s.yes && !confirmed_by_user("Group " + s.group + " of topic " + s.topic + ", with " +
                                   counted(all.consumers, "consumer") + " at work, and its " +
                                   counted(all.dead, "dead letter") + " will be gone for good."))
    throw client_error{{ec::not_allowed, "Group " + s.group + " was not deleted."}};
  answer(c, delete_group(depot, s.topic, s.group),
         "Group " + s.group + " of topic " + s.topic + " is deleted.\n");
  return status::done;
}

void add_names(CLI::App& command, group_settings& s) {
  command.add_option("TOPIC", s.topic, "The topic")->required()->check(name_of_something());
  command.add_option("GROUP", s.group, "The group")->required()->check(name_of_something());
}

} // namespace

void add_group_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand(
      "group", "Look at the groups of a topic, set how they deliver, where they read, delete them");
  group->require_subcommand(1);
  group->footer("Example: waybill group list orders");
  auto s = std::make_shared<group_settings>();

  auto* all = group->add_subcommand("list", "What waits for all groups, or those of a topic");
  all->add_option("TOPIC", s->topic, "The topic; without it all, the worst first")
      ->check(name_of_something());
  all->footer("Without a topic there is a line for each group of each, and whose oldest message\n"
              "has waited longest comes first. READY messages wait for a consumer,\n"
              "LEASED ones are with one.\n"
              "Examples: waybill group list\n"
              "          waybill group list orders");
  all->callback([s, &c] { c.run = [s, &c] { return list(c, *s); }; });

  auto* one = group->add_subcommand("describe",
                                    "A group by partition: what is ready, leased, delayed, dead");
  add_names(*one, *s);
  one->footer("Example: waybill group describe orders billing");
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  auto* reason = group->add_subcommand(
      "why", "What of a group is stuck, since when, with whom, and what to do");
  add_names(*reason, *s);
  reason->footer("Of each partition the first that fits: it has no leader; it waits for replicas;\n"
                 "there is no consumer; consumers hold messages and settle none; messages fail\n"
                 "for one reason again and again; they wait behind another of their key, or for\n"
                 "their own time; a limit holds the group back; or more comes than is settled.\n"
                 "Example: waybill group why orders billing");
  reason->callback([s, &c] { c.run = [s, &c] { return why(c, *s); }; });

  auto* change = group->add_subcommand("set", "Set how a group delivers; creates it if it is new");
  add_names(*change, *s);
  add_duration(*change, "--lease", s->lease, "Time in which a consumer must acknowledge");
  change->add_option("--attempts", s->attempts, "Deliveries before a message is a dead letter")
      ->check(whole_number(1, 1'000'000));
  add_duration(*change, "--delay", s->delay, "Before the second delivery");
  change->add_option("--factor", s->factor, "By which the delay grows each time")
      ->check(number(1, 100));
  add_duration(*change, "--max-delay", s->delay_max, "Beyond which it does not grow");
  change->add_option("--jitter", s->jitter, "Random part of the delay, 0 to 1")
      ->check(number(0, 1));
  auto* ordered = change->add_flag(
      "--ordered", s->ordered,
      "One message of each key at a time, in order, and a key's messages to one consumer");
  change->add_flag("--unordered", s->unordered, "Not so")->excludes(ordered);
  add_from(*change, s->from);
  change->footer(
      "What is not given stays as it is. A group becomes ordered when nothing of it is out with a\n"
      "consumer any more; until then it gets nothing new.\n"
      "BEHIND in `group describe` counts what waits behind another message of its key.\n"
      "Example: waybill group set orders billing --lease 2m --attempts 5 --delay 500ms");
  change->callback([s, &c] { c.run = [s, &c] { return set(c, *s); }; });

  add_seek_command(*group, c);

  auto* known = group->add_subcommand(
      "seen", "Say that you know what retention has dropped unread, which ends the alarm");
  add_names(*known, *s);
  known->footer(
      "The alarm unread-dropped stands until then, and comes again when more is dropped.\n"
      "Example: waybill group seen orders billing");
  known->callback([s, &c] { c.run = [s, &c] { return seen(c, *s); }; });

  auto* gone = group->add_subcommand(
      "delete", "Delete a group, what it has settled and its dead letters; asks");
  add_names(*gone, *s);
  gone->add_flag("-y,--yes", s->yes, "Do not ask");
  gone->footer("The messages stay for the other groups. A consumer of that name begins a new one.\n"
               "Example: waybill group delete orders biling --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });
}

} // namespace waybill::cli
