// Runs `waybill cluster adopt`, and waits for the adopted partitions' leaders.
#include "apps/waybill/cluster/adopt.hpp"

#include "apps/waybill/signals.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/cluster.hpp"

#include <algorithm>

namespace waybill::cli::cluster {

namespace {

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

status adopt(context& c, adopt_settings s) {
  s.wish.names = new_names(s.names);
  client depot = c.connect();
  auto plan = s.wish;
  plan.dry_run = true;
  auto told = depot.adopt_copies(plan);
  do {
    const bool has_work = !std::ranges::all_of(told.topics, is_hindered);
    if (s.wish.dry_run || !has_work) {
      answer(c, adoption_json(told), to_text(told));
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
  const auto missing = wait_for_leaders(depot, told, c.timeout.value_or(adopted_lead_within),
                                        stop_signal::requested);
  auto object = adoption_json(told);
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
