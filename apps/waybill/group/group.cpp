// `waybill group`: list, describe, set, seen, delete; `seek` has a file of its own.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/group/why_text.hpp"
#include "config/wrap.hpp"
#include "net/admin/requests.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct group_settings : group_request {
  std::string topic, group;
  bool unordered = false;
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
  return "lease " + to_string(p.lease.value_or(milliseconds{0})) + " to acknowledge, " +
         counted(p.attempts_max.value_or(0), "attempt") + ", retry delay " +
         to_string(p.delay.value_or(milliseconds{0})) + " growing by factor " +
         fixed(p.factor.value_or(0), 2) + " up to " +
         to_string(p.delay_max.value_or(milliseconds{0})) + ", " +
         fixed(100 * p.jitter.value_or(0), 0) + "% random jitter" +
         (p.ordered.value_or(false) ? ", ordered by key" : "");
}

status list(context& c, const group_settings& s) {
  if (s.topic.empty())
    return list_backlog(c);
  const auto groups = c.connect().list_groups(s.topic);
  table t{{{"GROUP"},
           {"LAG", align::right},
           {"UNACKED", align::right},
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
    text += paragraph("The topic's retention has deleted " + counted(dropped, "message") +
                      " that the group had not read: `waybill group seen " + topic + " " +
                      group.name + "` clears the alarm.");
  if (skipped > 0)
    text +=
        paragraph("Seeks have skipped " + counted(skipped, "message") +
                  " unread: seeking back restores them, the oldest until " + iso_time(until) + ".");
  return text.empty() ? text : "\n" + text;
}

status describe(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto group = find_group(depot, s.topic, s.group);
  table t{{{"PARTITION", align::right},
           {"LAG", align::right},
           {"UNACKED", align::right},
           {"DELAYED", align::right},
           {"ACKED", align::right},
           {"DEAD", align::right},
           {"CONSUMERS", align::right},
           {"BLOCKED", align::right}}};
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

status set(context& c, const group_settings& s) {
  client depot = c.connect();
  auto change = s.policy;
  if (s.unordered)
    change.ordered = false;
  const bool is_new = s.from.empty() ? !c.json_wanted && is_known_to_be_new(depot, s)
                                     : begin_group(c, depot, s.topic, s.group, s.from);
  depot.set_group(s.topic, s.group, change);
  const auto group = find_group(depot, s.topic, s.group);
  answer(c, group_json(s.topic, group),
         paragraph("Group " + group.name + " of topic " + s.topic +
                   (is_new ? " was created: " : ": ") + policy_text(group.policy) + "."));
  return status::done;
}

status remove(context& c, const group_settings& s) {
  client depot = c.connect();
  const auto all = sum_of(find_group(depot, s.topic, s.group));
  if (!s.yes &&
      !confirmed_by_user("Group " + s.group + " of topic " + s.topic + ", with " +
                         counted(all.consumers, "consumer") + " connected, and its " +
                         counted(all.dead, "dead letter") + " will be permanently deleted."))
    throw client_error{{ec::not_allowed, "Group " + s.group + " was not deleted."}};
  answer(c, delete_group(depot, s.topic, s.group),
         "Group " + s.group + " of topic " + s.topic + " was deleted.\n");
  return status::done;
}

void add_names(command_spec& command, group_settings& s) {
  command.add_option("TOPIC", s.topic, "The topic")->required()->check(name_of_something());
  command.add_option("GROUP", s.group, "The group")->required()->check(name_of_something());
}

void add_set_command(command_spec& group, context& c, const std::shared_ptr<group_settings>& s) {
  auto* change =
      group.add_subcommand("set", "Set a group's delivery policy; creates the group if needed");
  add_names(*change, *s);
  add_arguments(*change, set_group_arguments(*s));
  change->add_flag("--unordered", s->unordered, "Turn ordered delivery off")->excludes("--ordered");
  change->footer("Omitted settings stay unchanged. A group becomes ordered once it has no unacked "
                 "messages; until then it gets no new ones. BLOCKED in `group describe` counts the "
                 "messages that wait for an earlier one with the same key.\n"
                 "Example: waybill group set orders billing --lease 2m --attempts 5 --delay 500ms");
  change->callback([s, &c] { c.run = [s, &c] { return set(c, *s); }; });
}

} // namespace

void add_group_commands(command_spec& app, context& c) {
  auto* group = app.add_subcommand("group", "Inspect, configure, seek and delete consumer groups");
  group->require_subcommand(1);
  group->footer("Example: waybill group list orders");
  auto s = std::make_shared<group_settings>();

  auto* all = group->add_subcommand("list", "List groups with their lag");
  all->add_option("TOPIC", s->topic, "Only this topic (default: all topics)")
      ->check(name_of_something());
  all->footer("Without a topic, all groups are listed, starting with the one whose oldest message "
              "has waited longest. LAG counts the messages that are ready for a consumer. UNACKED "
              "counts those that are delivered but not yet acknowledged.\n"
              "Examples: waybill group list\n"
              "          waybill group list orders");
  all->callback([s, &c] { c.run = [s, &c] { return list(c, *s); }; });

  auto* one = group->add_subcommand(
      "describe", "Show a group's lag, unacked, delayed and dead messages per partition");
  add_names(*one, *s);
  one->footer("Example: waybill group describe orders billing");
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  auto* reason = group->add_subcommand("why", "Explain why a group is stuck, and what to do");
  add_names(*reason, *s);
  reason->footer("For each partition, the first cause that applies is shown: it has no leader; it "
                 "is waiting for replicas; there is no consumer; consumers hold messages without "
                 "acknowledging any; messages keep failing for the same reason; messages are "
                 "blocked by an earlier one with the same key, or are not due yet; a limit has "
                 "paused the group; or messages arrive faster than they are consumed.\n"
                 "Example: waybill group why orders billing");
  reason->callback([s, &c] { c.run = [s, &c] { return why(c, *s); }; });

  add_set_command(*group, c, s);
  add_seek_command(*group, c);

  auto* known =
      group->add_subcommand("seen", "Clear the alarm about unread messages that retention deleted");
  add_names(*known, *s);
  known->footer("The alarm unread-dropped stays active until you run this, and is raised again if "
                "more unread messages are deleted.\n"
                "Example: waybill group seen orders billing");
  known->callback([s, &c] { c.run = [s, &c] { return seen(c, *s); }; });

  auto* gone = group->add_subcommand(
      "delete", "Delete a group with its offsets and dead letters, after confirmation");
  add_names(*gone, *s);
  gone->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  gone->footer("The messages remain for other groups. A consumer that uses the name again creates "
               "a new group.\n"
               "Example: waybill group delete orders biling --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });
}

} // namespace waybill::cli
