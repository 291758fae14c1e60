// Runs `waybill cluster adopt`, and waits for the adopted partitions' leaders.
#include "apps/waybill/cluster/adopt.hpp"

#include "apps/waybill/partition_moves.hpp"
#include "apps/waybill/signals.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "config/wrap.hpp"

#include <algorithm>
#include <poll.h>

namespace waybill::cli::cluster {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds look_interval{200};
constexpr milliseconds leads_within{30'000}; ///< unless --timeout says something else

constexpr const char* adopt_explanation =
    R"(Example:
  waybill cluster adopt --dry-run
  waybill cluster adopt
  waybill cluster adopt orders --as orders=orders-old
  waybill cluster adopt --replicas 3

For the time after ZooKeeper's data were lost or put back from a backup, and for a single node that was
started with coordinator.servers: its messages are all there, but the cluster has no record of them. What
nodes still lead they have written back by themselves; this is for the rest. Start all nodes first.
Each topic comes back with its name, its settings, groups, offsets and dead letters. Of each partition the
copy with the most leads, and the others are filled from it. It says so where too few copies were found to
be sure that they have all that was confirmed. It says what it will do, and asks.
--replicas gives each partition so many, and has two of them confirm at the least: a single node's topics
had one.
Exit status: 0 everything is served, or --dry-run has told; 1 something is not.)";

struct adopt_settings {
  adoption_wish wish;
  std::vector<std::string> names;
  bool yes = false;
};

json to_json(const adopted_partition_info& p) {
  return {{"partition", p.partition},           {"leader", p.leader}, {"replicas", p.replicas},
          {"next_offset", p.next_offset.value}, {"copies", p.found},  {"may_lack", p.may_lack}};
}

json to_json(const adoption_info& told) {
  json topics = json::array();
  for (const auto& each : told.topics) {
    json partitions = json::array();
    for (const auto& p : each.partitions)
      partitions.push_back(to_json(p));
    topics.push_back({{"id", each.id},
                      {"id_text", std::to_string(each.id)},
                      {"was", each.was},
                      {"topic", each.name},
                      {"hindrance", each.hindrance},
                      {"was_deleted", each.was_deleted},
                      {"partitions", std::move(partitions)}});
  }
  return {{"topics", std::move(topics)}, {"silent", told.silent}};
}

std::string title_of(const adopted_topic_info& topic) {
  const auto known_as = topic.was.empty() ? "id " + std::to_string(topic.id) : topic.was;
  return topic.name.empty() || topic.name == known_as ? known_as : known_as + ", as " + topic.name;
}

std::string note_of(const adopted_partition_info& p) {
  if (p.leader.empty())
    return "no sound copy was found";
  return p.may_lack
             ? "only " + std::to_string(p.found) + (p.found == 1 ? " copy" : " copies") + " found"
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
      add("Topic " + title_of(topic) + " was deleted: what is left of it is removed.");
    if (!topic.hindrance.empty())
      add("Not " + title_of(topic) + ": " + sentence(topic.hindrance));
  }
  if (may_lack)
    add("Where not enough copies were found, the last confirmed messages may be missing.");
  for (const auto& node : told.silent)
    add("Node " + node +
        " did not say what it has: if it lives, wait for it; what only its copies have is given up "
        "otherwise.");
  if (told.topics.empty())
    return "Every copy is served.\n" + text;
  return (shown.empty() ? "" : shown.text()) + text;
}

bool is_hindered(const adopted_topic_info& topic) { return !topic.hindrance.empty(); }

/// Waits until each partition with a sound copy has a leader.
/// @returns the partitions that have none
std::vector<std::string> wait_for_leaders(context& c, client& depot, const adoption_info& told) {
  const auto end = steady::now() + c.timeout.value_or(leads_within);
  for (;;) {
    std::vector<std::string> missing;
    for (const auto& topic : told.topics) {
      if (is_hindered(topic) || topic.was_deleted)
        continue;
      std::vector<partition_info> now;
      try {
        now = depot.describe_topic(topic.name).partitions;
      } catch (const client_error& e) { // the node has not heard of the topic yet
        if (e.code() != ec::unknown_topic)
          throw;
      }
      for (const auto& p : topic.partitions)
        if (p.leader.empty() || p.partition >= now.size() || now[p.partition].state != "leading")
          missing.push_back(partition_text(topic.name, p.partition));
    }
    if (missing.empty() || steady::now() > end || stop_signal::requested())
      return missing;
    pollfd asked{stop_signal::descriptor(), POLLIN, 0};
    ::poll(&asked, 1, static_cast<int>(look_interval.count()));
  }
}

status adopt(context& c, adopt_settings s) {
  for (const auto& each : s.names) {
    const auto at = each.find('=');
    if (at == 0 || at == std::string::npos || at + 1 == each.size())
      throw usage_error{"--as wants TOPIC=NAME, not `" + printable(each, 200) + "`."};
    s.wish.names.emplace_back(each.substr(0, at), each.substr(at + 1));
  }
  client depot = c.connect();
  auto plan = s.wish;
  plan.dry_run = true;
  auto told = depot.adopt_copies(plan);
  do {
    const bool has_work = !std::ranges::all_of(told.topics, is_hindered);
    if (s.wish.dry_run || !has_work) {
      answer(c, to_json(told), to_text(told));
      return s.wish.dry_run || told.topics.empty() ? status::done : status::failed;
    }
    if (!s.yes) {
      c.err.note((told.is_other ? "This has changed meanwhile:\n" : "") + to_text(told));
      if (!confirmed_by_user("These copies are taken in again as they stand there."))
        throw client_error{{ec::not_allowed, "Nothing was changed."}};
      s.wish.shown = told.plan;
    }
    told = depot.adopt_copies(s.wish);
  } while (told.is_other);
  const auto missing = wait_for_leaders(c, depot, told);
  auto object = to_json(told);
  object["not_leading"] = missing;
  answer(c, object,
         to_text(told) +
             (missing.empty() ? "" : "No leader yet: " + joined(missing, ", ") + ".\n"));
  return missing.empty() && std::ranges::none_of(told.topics, is_hindered) ? status::done
                                                                           : status::failed;
}

} // namespace

void add_adopt_command(CLI::App& group, context& c) {
  auto s = std::make_shared<adopt_settings>();
  auto* command = group.add_subcommand(
      "adopt", "Take copies in again that ZooKeeper has no record of; a single node's too");
  command->add_option("TOPIC", s->wish.topics, "These alone, by name or id; otherwise all");
  command->add_flag("--dry-run", s->wish.dry_run, "Only tell what would be done");
  command->add_option("--as", s->names, "Another name for a topic whose name is in use")
      ->type_name("TOPIC=NAME")
      ->allow_extra_args(false);
  command->add_option("--replicas", s->wish.replicas, "Of each partition (as many as it had)")
      ->type_name("N")
      ->check(whole_number(1, 100));
  command->add_flag("-y,--yes", s->yes, "Do not ask");
  command->footer(adopt_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return adopt(c, *s); }; });
}

} // namespace waybill::cli::cluster
