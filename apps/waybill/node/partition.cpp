// `waybill partition`: list, describe, move, force-leader.
#include "actors/rules/replication/offline_reason.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/node/partition_moves.hpp"
#include "config/wrap.hpp"
#include "net/admin/cluster.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/topics.hpp"

#include <iostream>
#include <unistd.h>

namespace waybill::cli {

namespace {

struct partition_settings : move_request {
  std::string topic;
  std::optional<std::uint32_t> number;
  std::string node;
  bool yes = false, all = false;
};

std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

status list(context& c, const partition_settings& s) {
  client depot = c.connect();
  const auto topics =
      s.topic.empty() ? depot.list_topics() : std::vector{depot.describe_topic(s.topic)};
  table t{
      {{"TOPIC"}, {"PARTITION", align::right}, {"STATE"}, {"LEADER"}, {"REPLICAS"}, {"IN SYNC"}}};
  std::string lines;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      lines += json_line(partition_json(topic.name, p));
      t.add({topic.name, std::to_string(p.number), state_text(p), or_dash(p.leader),
             or_dash(joined(p.replicas, ",")), or_dash(joined(p.in_sync, ","))});
    }
  print(c.json_wanted ? lines : t.empty() ? "No partitions.\n" : t.text());
  return status::done;
}

std::string partition_words(const std::string& topic, const partition_info& p) {
  constexpr std::size_t second = 12; // column
  const auto line = [](std::string title, const std::string& words) {
    title.resize(second, ' ');
    return title + wrapped(words, second, second) + "\n";
  };
  return line("Partition", partition_text(topic, p.number)) +
         line("State",
              state_text(p) + (p.detail.empty() ? "" : ": " + printable(p.detail, 1'000))) +
         line("Leader", (p.leader.empty() ? "none" : "node " + p.leader) + ", epoch " +
                            std::to_string(p.epoch)) +
         line("Replicas", or_dash(joined(p.replicas, ", ")) + " (the preferred leader first)") +
         line("In sync", or_dash(joined(p.in_sync, ", ")) + " (with fewer than " +
                             std::to_string(p.min_in_sync) + " nothing is confirmed)") +
         line("Committed", "up to entry " + grouped(p.commit.index.value) + " of epoch " +
                               std::to_string(p.commit.written.value)) +
         line("Messages",
              grouped(p.held_messages) + " stored, next offset " + grouped(p.next_offset.value));
}

status describe(context& c, const partition_settings& s) {
  client depot = c.connect();
  const auto chosen = s.number ? std::vector{find_partition(depot, s.topic, *s.number)}
                               : depot.describe_topic(s.topic).partitions;
  std::string text;
  for (const auto& p : chosen)
    text += c.json_wanted ? json_line(partition_json(s.topic, p))
                          : (text.empty() ? "" : "\n") + partition_words(s.topic, p);
  print(text);
  return status::done;
}

status move(context& c, const partition_settings& s) {
  client depot = c.connect();
  static_cast<void>(find_partition(depot, s.topic, *s.number));
  carry_out(depot, {{s.topic, *s.number, s.nodes}}, s.within, shown_moves{c}.hooks());
  const auto now = find_partition(depot, s.topic, *s.number);
  answer(c, partition_json(s.topic, now),
         partition_text(s.topic, *s.number) + " is on " + joined(now.replicas, ", ") +
             ", led by node " + now.leader + ".\n");
  return status::done;
}

// ---- By force -----------------------------------------------------------------------------------

/// The record knows only a lower bound of what was committed. More may have been confirmed since
/// the record was written, even where the new leader's log has other entries.
std::string loss_text(const forced_info& f) {
  const auto committed = grouped(f.committed.index.value);
  std::string text =
      "Every message that was confirmed at offset " + grouped(f.next_offset) + " or later is lost";
  if (f.has_committed)
    text += f.committed.index == log_index{}
                ? ", and perhaps earlier ones: nothing is recorded as committed. "
                : ", and perhaps earlier ones after entry " + committed +
                      ", the last one that is recorded as committed. ";
  else if (f.last_index < f.committed.index.value)
    text += ": it lacks entries " + grouped(f.last_index + 1) + " to " + committed +
            " at least, which were committed. ";
  else
    text +=
        ", and earlier ones: its log differs from what was committed at entry " + committed + ". ";
  return text + "`waybill verify` checks individual receipts, and a node that returns with such "
                "messages lists them (alarm messages-lost).\n";
}

/// The user must type the name: a `yes` is too easily typed without reading.
bool is_typed_out(const std::string& warning, const std::string& name) {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1)
    throw usage_error{warning + " There is no terminal to confirm on: use --yes-lose-data."};
  std::cerr << visible(warning) << "\nType " << name << " to continue: " << std::flush;
  std::string reply;
  return std::getline(std::cin, reply) && reply == name;
}

struct forcing {
  std::string topic;
  std::uint32_t number = 0;
  std::string node;
};

/// Only partitions of which a node has found that none of their replicas can ever lead. Others may
/// be in an election, or wait for a node that has everything.
std::vector<forcing> plan_forcing(context& c, const std::vector<topic_info>& topics,
                                  status& outcome) {
  std::vector<forcing> plan;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      if (p.state == "leading")
        continue;
      if (auto node = advised_leader(p.detail); !node.empty()) {
        plan.push_back({topic.name, p.number, std::move(node)});
        continue;
      }
      outcome = status::failed;
      c.err.note(partition_text(topic.name, p.number) + " is skipped: " + sentence(p.detail));
    }
  if (outcome == status::failed)
    c.err.note("After a restore, the nodes need up to half a minute to compare their replicas.");
  return plan;
}

status force_all(context& c, const partition_settings& s) {
  client depot = c.connect();
  auto outcome = status::done;
  const auto plan = plan_forcing(
      c, s.topic.empty() ? depot.list_topics() : std::vector{depot.describe_topic(s.topic)},
      outcome);
  if (plan.empty()) {
    c.err.note("No partition is known to be older than ZooKeeper's record: nothing was changed.");
    return outcome;
  }
  std::string list;
  for (const auto& each : plan)
    list += "  " + partition_text(each.topic, each.number) + " on node " + each.node + "\n";
  if (!s.yes &&
      !is_typed_out(list + "These replicas have the longest logs. Making them leaders permanently "
                           "loses every message that was confirmed since their backup.",
                    counted(plan.size(), "partition")))
    throw client_error{{ec::not_allowed, "Nothing was changed."}};
  for (const auto& each : plan) {
    const auto name = partition_text(each.topic, each.number);
    try {
      const auto forced = depot.force_leader(each.topic, each.number, each.node);
      answer(c, forced_json(each.topic, each.number, each.node, forced),
             "Node " + each.node + " leads " + name + ": every message confirmed from offset " +
                 grouped(forced.next_offset) + " on is lost.\n");
    } catch (const client_error& e) {
      outcome = status::failed;
      report_error(c, to_string(e.code()), name + ": " + e.what(), retry_can_help(e.code()));
    }
  }
  c.err.note(
      "ZooKeeper does not record how many messages that is, if any. `waybill lost` finds them "
      "in the directories that were replaced.");
  return outcome;
}

status force_leader(context& c, const partition_settings& s) {
  if (s.all)
    return force_all(c, s);
  if (s.node.empty())
    throw usage_error{"Specify TOPIC, N and NODE, or use --all."};
  client depot = c.connect();
  const auto name = partition_text(s.topic, *s.number);
  const auto warning = warning_of_force(depot, s.topic, *s.number, s.node);
  if (!s.yes && !is_typed_out(warning, name))
    throw client_error{{ec::not_allowed, "Nothing was changed."}};
  const auto forced = depot.force_leader(s.topic, *s.number, s.node);
  answer(c, forced_json(s.topic, *s.number, s.node, forced),
         "Node " + s.node + " leads " + name + " in epoch " + std::to_string(forced.epoch) + ". " +
             loss_text(forced));
  return status::done;
}

command_spec* add(command_spec& group, const char* name, const char* about, const char* footer) {
  auto* command = group.add_subcommand(name, about);
  command->footer(footer);
  return command;
}

/// @returns the argument N
option_spec* add_partition(command_spec& command, partition_settings& s) {
  command.add_option("TOPIC", s.topic, "The topic")->required()->check(name_of_something());
  return command.add_option("N", s.number, "The partition number, starting at 0")
      ->check(whole_number(0, partition_counts.high).check);
}

} // namespace

void add_partition_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand("partition",
                                  "Show the leaders and replicas of partitions, and move them");
  all.require_subcommand(1);
  all.footer("Example: waybill partition list orders");
  auto s = std::make_shared<partition_settings>();

  auto* every = add(all, "list", "List partitions with their leader, replicas and in-sync set",
                    "Example: waybill partition list orders --json");
  every->add_option("TOPIC", s->topic, "Only this topic")->check(name_of_something());
  every->callback([s, &c] { c.run = [s, &c] { return list(c, *s); }; });

  auto* one =
      add(all, "describe", "Show details of one partition, or of all partitions of a topic",
          "With --json, each partition is one object per line; `leader` is the node's name.\n"
          "Example: waybill partition describe orders 0");
  add_partition(*one, *s);
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  auto* there = add(all, "move", "Move a partition's replicas to other nodes",
                    "--to is the new replica list, with the preferred leader first. The command "
                    "returns when all these replicas are in sync, the old ones are removed, and "
                    "the first node leads. Clients keep working meanwhile.\n"
                    "Example: waybill partition move orders 0 --to 2,3");
  add_partition(*there, *s)->required();
  add_arguments(*there, move_arguments(*s));
  there->get_option("--to")->delimiter(',');
  there->callback([s, &c] { c.run = [s, &c] { return move(c, *s); }; });

  auto* forced =
      add(all, "force-leader", "Force an out-of-sync replica to lead; this can lose messages",
          "The last resort when no node with an in-sync replica will return. The command shows "
          "what may be lost, asks you to type the partition's name, and raises the alarm "
          "`leader-forced`.\n\n"
          "Use --all after restoring the nodes without ZooKeeper's data. For each partition whose "
          "replicas are all older than ZooKeeper's record, it forces the replica with the longest "
          "log.\n"
          "Example: waybill partition force-leader orders 0 3\n"
          "         waybill partition force-leader --all");
  add_partition(*forced, *s);
  forced->get_option("TOPIC")->optional();
  forced->add_option("NODE", s->node, "The node whose replica becomes the leader");
  forced->add_flag("--all", s->all, "All restored partitions, or those of TOPIC")->excludes("N");
  forced->add_flag("--yes-lose-data", s->yes, "Do not ask for confirmation");
  forced->callback([s, &c] { c.run = [s, &c] { return force_leader(c, *s); }; });
}

} // namespace waybill::cli
