// Runs `waybill cluster adopt`, and waits for the adopted partitions' leaders.
#include "apps/waybill/cluster/adopt.hpp"

#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/cluster.hpp"
#include "net/admin/requests.hpp"

#include <algorithm>

namespace waybill::cli::cluster {

namespace {

constexpr const char* adopt_explanation =
    R"(Example:
  waybill cluster adopt --dry-run
  waybill cluster adopt
  waybill cluster adopt orders --as orders=orders-old
  waybill cluster adopt --replicas 3

Use this after ZooKeeper's data was lost or restored from a backup, or after a single node was
started with coordinator.servers. In these cases the messages are on disk, but the cluster has no
metadata for them. Nodes restore the metadata of the partitions that they still lead automatically;
this command recovers the rest. Start all nodes first.

Each topic is recovered with its name, settings, groups, offsets and dead letters. The most complete
replica of each partition becomes the leader, and the others catch up from it. The command warns if
it found too few replicas to be sure that they contain every confirmed message. It shows its plan
and asks for confirmation. With --yes it instead waits up to 30 seconds for nodes that do not answer
and may have more. After that it continues without the messages that only they have.

--replicas sets the number of replicas per partition, of which at least two must confirm each
message. The topics of a single node have only one.
Exit status: 0 everything is served, or --dry-run succeeded; 1 something is not served.)";

/// A running node takes several session timeouts to register with a ZooKeeper that has lost its
/// data.
constexpr std::chrono::seconds silent_nodes_timeout{30};
constexpr milliseconds poll_interval{250};

struct adopt_settings {
  adoption_wish wish;
  bool yes = false;
};

std::string title_of(const adopted_topic_info& topic) {
  const auto known_as = topic.was.empty() ? "id " + std::to_string(topic.id) : topic.was;
  return topic.name.empty() || topic.name == known_as ? known_as : known_as + ", as " + topic.name;
}

std::string note_of(const adopted_partition_info& p) {
  if (p.leader.empty())
    return "no intact replica was found";
  return p.may_lack ? "only " + std::to_string(p.found) +
                          (p.found == 1 ? " replica" : " replicas") + " found"
                    : "";
}

std::string to_text(const adoption_info& told) {
  std::string text;
  const auto add = [&text](const std::string& line) { text += paragraph(line); };
  bool may_lack = false;
  table shown{{{"TOPIC"},
               {"PARTITION", align::right},
               {"LEADER"},
               {"REPLICAS"},
               {"MESSAGES BEFORE", align::right},
               {"NOTE"}}};
  for (const auto& topic : told.topics) {
    for (const auto& p : topic.partitions) {
      may_lack = may_lack || p.may_lack;
      shown.add({title_of(topic), std::to_string(p.partition), p.leader.empty() ? "-" : p.leader,
                 p.replicas.empty() ? "-" : joined(p.replicas, ","), grouped(p.next_offset.value),
                 note_of(p)});
    }
    if (topic.was_deleted)
      add("Topic " + title_of(topic) + " was deleted: its remaining data is removed.");
    if (!topic.hindrance.empty())
      add("Cannot adopt " + title_of(topic) + ": " + sentence(topic.hindrance));
  }
  if (may_lack)
    add("Where too few replicas were found, the last confirmed messages may be missing.");
  for (const auto& node : told.silent)
    add("Node " + node +
        " did not report its replicas. If it is running, wait for it; otherwise messages that only "
        "it has are lost.");
  if (told.topics.empty())
    return "Every replica is served.\n" + text;
  return (shown.empty() ? "" : shown.text()) + text;
}

bool may_lack_messages(const adoption_info& plan) {
  return std::ranges::any_of(plan.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, &adopted_partition_info::may_lack);
  });
}

/// If silent nodes may have more than `plan` has found, waits for them and for their leaders.
/// @returns the last plan
adoption_info await_silent_nodes(context& c, client& server, const adoption_wish& dry_run,
                                 adoption_info plan,
                                 std::chrono::steady_clock::time_point deadline) {
  const auto has_time = [deadline] { return std::chrono::steady_clock::now() < deadline; };
  if (plan.silent.empty() || !may_lack_messages(plan) || !has_time())
    return plan;
  c.err.note("Waiting up to " + std::to_string(silent_nodes_timeout.count()) + " s for node " +
             joined(plan.silent, " and node ") + ", which may have more messages.");
  while ((!plan.silent.empty() || may_lack_messages(plan)) && has_time()) {
    pause(poll_interval, stop_signal::requested);
    if (stop_signal::requested())
      throw client_error{{ec::not_allowed, "Nothing was changed."}};
    plan = server.adopt_copies(dry_run);
  }
  return plan;
}

status adopt(context& c, adopt_settings s) {
  client depot = c.connect();
  auto plan = s.wish;
  plan.dry_run = true;
  auto told = depot.adopt_copies(plan);
  const auto deadline = std::chrono::steady_clock::now() + silent_nodes_timeout;
  do {
    if (s.yes && !s.wish.dry_run) // nobody reads the warning in time
      told = await_silent_nodes(c, depot, plan, told, deadline);
    const bool has_work = !std::ranges::all_of(told.topics, is_hindered);
    if (s.wish.dry_run || !has_work) {
      answer(c, adoption_json(told), to_text(told));
      return s.wish.dry_run || told.topics.empty() ? status::done : status::failed;
    }
    if (!s.yes) {
      c.err.note((told.is_other ? "The plan has changed:\n" : "") + to_text(told));
      if (!confirmed_by_user("These replicas will be adopted as shown."))
        throw client_error{{ec::not_allowed, "Nothing was changed."}};
    }
    s.wish.shown = told.plan;
    told = depot.adopt_copies(s.wish);
  } while (told.is_other);
  const auto missing = wait_for_leaders(depot, told, c.timeout.value_or(adopted_lead_within),
                                        stop_signal::requested);
  answer(c, adoption_json(told, &missing),
         to_text(told) +
             (missing.empty() ? "" : "No leader yet: " + joined(missing, ", ") + ".\n"));
  return missing.empty() && std::ranges::none_of(told.topics, is_hindered) ? status::done
                                                                           : status::failed;
}

} // namespace

void add_adopt_command(command_spec& group, context& c) {
  auto s = std::make_shared<adopt_settings>();
  auto* command = group.add_subcommand(
      "adopt", "Recover replicas that ZooKeeper has no record of, or those of a single node");
  add_arguments(*command, adopt_arguments(s->wish));
  command->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  command->footer(adopt_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return adopt(c, *s); }; });
}

} // namespace waybill::cli::cluster
