// `waybill topic`: create, set, list, describe, delete; `purge` has a file of its own.
#include "apps/waybill/backlog.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/partition_moves.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/topics.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct topic_settings {
  std::string name;
  std::uint32_t partitions = 1;
  std::optional<milliseconds> keep, retain_age;
  std::optional<std::uint64_t> retain_bytes;
  replication_choice kept;
  std::string durability = "replicated";
  std::optional<std::uint32_t> other_partitions; ///< asked of `set`, which cannot do that
  bool yes = false;
};

/// The replicas of the partition that has the fewest; 0: nobody can tell now.
std::size_t least_replicas(const topic_info& topic) {
  std::size_t least = 0;
  for (const auto& p : topic.partitions)
    if (!p.replicas.empty())
      least = least == 0 ? p.replicas.size() : std::min(least, p.replicas.size());
  return least;
}

/// `3`; `2 of 3`: no node was there for the third.
std::string replicas_text(const topic_info& topic) {
  const auto least = least_replicas(topic);
  return least == 0 ? "-"
                    : std::to_string(least) +
                          (least < topic.replicas ? " of " + std::to_string(topic.replicas) : "");
}

/// The ready messages of the group that has most. An older node does not tell them.
std::string ready_text(const topic_info& topic) {
  if (topic.backlog.empty())
    return "-";
  return grouped(std::ranges::max(topic.backlog, {}, &group_backlog::waiting).waiting);
}

/// `serving`, or how many partitions do not serve, and how many wait for replicas and confirm
/// nothing.
std::string serving_text(const topic_info& topic) {
  const auto waiting = std::ranges::count_if(topic.partitions, &partition_info::waiting);
  const auto idle =
      std::ranges::count_if(topic.partitions, [](const auto& p) { return p.state != "leading"; });
  std::string text;
  if (idle > 0)
    text = grouped(static_cast<std::uint64_t>(idle)) + " not serving";
  if (waiting > 0)
    text +=
        (idle > 0 ? ", " : "") + grouped(static_cast<std::uint64_t>(waiting)) + " not confirming";
  return text.empty() ? "serving" : text;
}

retention_change retention_of(const topic_settings& s) {
  return {s.keep, s.retain_age, s.retain_bytes};
}

/// The topic's retention settings that differ from the usual ones; empty: none.
std::string retention_text(const retention_change& r) {
  std::string text;
  const auto add = [&text](const std::string& line) { text += paragraph(line); };
  if (r.keep && *r.keep > milliseconds{0})
    add("What every group has settled is kept for " + to_string(*r.keep) + ".");
  if (r.age && *r.age > milliseconds{0})
    add("Messages go after " + to_string(*r.age) + ", read or not.");
  if (r.bytes && *r.bytes > 0)
    add("Messages go when " + human_bytes(static_cast<double>(*r.bytes)) +
        " were published behind them in their partition, read or not.");
  return text;
}

status create(context& c, const topic_settings& s) {
  auto kept = s.kept;
  kept.local = s.durability == "local";
  client depot = c.connect();
  depot.create_topic(s.name, s.partitions, retention_of(s), kept);
  const auto made = depot.describe_topic(s.name);
  const auto replicas = first_replicas(made);
  answer(c, created_json(made),
         "Topic " + s.name + " is there, with " + counted(s.partitions, "partition") +
             (replicas > 1 ? ", each on " + counted(replicas, "node") : "") + ".\n" +
             retention_text(made.retention));
  return status::done;
}

/// Tells of messages that wait for a time which retention by age does not wait for; empty: none.
std::string taken_early(const topic_info& topic) {
  const auto longest = longest_wait(topic);
  if (!takes_early(topic))
    return {};
  return paragraph("Some wait for a later time, and go before it: one of them is due " +
                   to_string(longest > std::chrono::hours{2}
                                 ? std::chrono::ceil<std::chrono::hours>(longest)
                                 : std::chrono::ceil<std::chrono::seconds>(longest)) +
                   " after it was published.");
}

/// The text for a user who has just asked for another number of replicas.
std::string placed_text(const topic_info& topic) {
  const auto shows = "`waybill partition list " + topic.name + "` shows who is in sync";
  return paragraph("Each partition is to have " + counted(topic.replicas, "replica") + ": " +
                   shows +
                   (least_replicas(topic) < topic.replicas
                        ? ". Where a node was missing, `waybill rebalance` brings the others later."
                        : "."));
}

status set(context& c, const topic_settings& s) {
  if (s.other_partitions) {
    const auto count = std::to_string(*s.other_partitions);
    const auto other = s.name + "-" + count;
    throw usage_error{
        "A topic keeps its number of partitions, since each key has its place in one. "
        "Nothing was changed. Copy the messages to a new topic: `waybill topic create " +
        other + " --partitions " + count + "`, then `waybill copy " + s.name + " " + other +
        " --follow`."};
  }
  const topic_change change{retention_of(s), s.kept};
  if (change.is_empty())
    throw usage_error{"nothing to set: give --replicas, --keep, --retain-age or --retain-bytes"};
  client depot = c.connect();
  const auto now = change_topic(depot, s.name, change);
  const auto text = retention_text(now.retention) + taken_early(now);
  answer(c, changed_json(now),
         "Topic " + s.name + " is set.\n" + (s.kept.replicas > 0 ? placed_text(now) : "") +
             (text.empty() ? "Messages stay until every group has settled them.\n" : text));
  return status::done;
}

status list(context& c) {
  const auto topics = c.connect().list_topics();
  table t{{{"TOPIC"},
           {"PARTITIONS", align::right},
           {"ON DISK", align::right},
           {"READY", align::right},
           {"GROUPS", align::right},
           {"REPLICAS"},
           {"STATE"}}};
  std::string lines;
  for (const auto& topic : topics) {
    lines += json_line(topic_json(topic));
    std::uint32_t groups = 0;
    for (const auto& p : topic.partitions)
      groups = std::max(groups, p.groups);
    t.add({topic.name, grouped(topic.partitions.size()), grouped(held_messages(topic)),
           ready_text(topic), grouped(groups),
           replicas_text(topic) + (topic.local ? ", local" : ""), serving_text(topic)});
  }
  print(c.json_wanted ? lines : t.empty() ? "No topics.\n" : t.text());
  return status::done;
}

constexpr const char* on_local =
    "It is local: a message is confirmed when its partition's leader alone has it, and a change of "
    "leader can lose the last moments.";

constexpr const char* on_missing =
    "`waybill rebalance` brings the others where there are nodes for them.";

status describe(context& c, const topic_settings& s) {
  const auto topic = c.connect().describe_topic(s.name);
  table t{{{"PARTITION", align::right},
           {"STATE"},
           {"LEADER"},
           {"IN SYNC"},
           {"FIRST", align::right},
           {"NEXT", align::right},
           {"ON DISK", align::right}}};
  std::string details;
  for (const auto& p : topic.partitions) {
    t.add({std::to_string(p.number), state_text(p), p.leader, joined(p.in_sync, ","),
           grouped(p.first_offset.value), grouped(p.next_offset.value), grouped(p.held_messages)});
    if (!p.detail.empty())
      details += "\n" + paragraph("Partition " + std::to_string(p.number) + ": " +
                                  sentence(printable(p.detail, 1'000)));
  }
  answer(c, topic_json(topic),
         paragraph("Topic " + topic.name + ", created " + iso_time(topic.created) + ", has " +
                   counted(held_messages(topic), "message") + " on the disk.") +
             (least_replicas(topic) < topic.replicas
                  ? paragraph("It has " + replicas_text(topic) + " replicas: " + on_missing)
                  : "") +
             (topic.local ? paragraph(on_local) : "") + retention_text(topic.retention) +
             taken_early(topic) + "\n" + t.text() + details);
  return status::done;
}

status remove(context& c, const topic_settings& s) {
  client depot = c.connect();
  if (!s.yes) {
    const auto topic = depot.describe_topic(s.name);
    if (!confirmed_by_user("Topic " + s.name + " and its " +
                           counted(held_messages(topic), "message") + " will be gone for good."))
      throw client_error{{ec::not_allowed, "Topic " + s.name + " was not deleted."}};
  }
  answer(c, delete_topic(depot, s.name), "Topic " + s.name + " is deleted.\n");
  return status::done;
}

} // namespace

namespace {

constexpr const char* on_retention =
    "A message stays until every group has settled it, and without a group for good, unless\n"
    "  --keep SPAN         it stays so long although every group has settled it: groups can be "
    "sent\n"
    "                      back to it, and new ones get it\n"
    "  --retain-age SPAN   it goes after so long, read or not\n"
    "  --retain-bytes N    it goes when so much was published behind it in its partition, read or "
    "not\n"
    "0 turns each off. Before unread messages go, the alarm `unread-dropped` is raised; `waybill "
    "audit`\n"
    "counts them.\n";

void add_retention(CLI::App& command, topic_settings& s) {
  add_duration(command, "--keep", s.keep, "Keep settled messages for so long");
  add_duration(command, "--retain-age", s.retain_age, "Drop messages after so long, read or not");
  add_size(command, "--retain-bytes", s.retain_bytes,
           "Drop messages with so many bytes behind them, read or not: 500000, 10GB, 4GiB");
}

void add_set_command(CLI::App& topic, context& c, const std::shared_ptr<topic_settings>& s) {
  auto* change = topic.add_subcommand(
      "set", "Set how many replicas a topic has, and how long its messages stay");
  change->add_option("TOPIC", s->name, "The topic")->required()->check(name_of_something());
  change
      ->add_option("--replicas", s->kept.replicas,
                   "How many nodes are to keep each partition: more catch up and join, or some go; "
                   "never fewer than --min-in-sync was when the topic was created")
      ->check(whole_number(1, 100));
  change->add_flag("--allow-single-replica", s->kept.allow_single_replica,
                   "In a cluster, take one replica, which is gone with its node");
  change
      ->add_option(
          "-p,--partitions", s->other_partitions,
          "Cannot be changed: `waybill copy` moves the messages to a topic with another number")
      ->check(whole_number(1, 100'000));
  add_retention(*change, *s);
  change->footer(std::string{"What is not given stays as it is.\n"} + on_retention +
                 "Example: waybill topic set orders --replicas 3 --retain-age 30d");
  change->callback([s, &c] { c.run = [s, &c] { return set(c, *s); }; });
}

} // namespace

void add_topic_commands(CLI::App& app, context& c) {
  auto* topic = app.add_subcommand(
      "topic", "Create topics, set how long messages stay and how many replicas there are, look at "
               "them, delete them");
  topic->require_subcommand(1);
  topic->footer("Example: waybill topic create orders --partitions 4");
  auto s = std::make_shared<topic_settings>();

  auto* make = topic->add_subcommand("create", "Create a topic");
  make->add_option("NAME", s->name, "1 to 128 of a-z A-Z 0-9 . _ -")
      ->required()
      ->check(name_of_something());
  make->add_option("-p,--partitions", s->partitions,
                   "Units of order and of work; they stay as many")
      ->check(whole_number(1, 100'000))
      ->capture_default_str();
  make->add_option("--replicas", s->kept.replicas,
                   "How many nodes keep each partition; without it 3, and 1 on a single node")
      ->check(whole_number(1, 100));
  make->add_option("--min-in-sync", s->kept.min_in_sync,
                   "With fewer replicas in sync nothing is confirmed; without it 2")
      ->check(whole_number(1, 100));
  make->add_option("--durability", s->durability,
                   "When a message is confirmed: replicated (every replica in sync has it on disk) "
                   "or local (the leader has: a failover can lose the last moments)")
      ->check(CLI::IsMember({"replicated", "local"}))
      ->capture_default_str();
  make->add_flag("--allow-single-replica", s->kept.allow_single_replica,
                 "In a cluster, take one replica, which is gone with its node");
  add_retention(*make, *s);
  make->footer(
      std::string{"Nodes that are away, and are to have replicas of other topics, get theirs "
                  "when they are back.\n"} +
      on_retention + "Example: waybill topic create orders --partitions 4 --keep 1d");
  make->callback([s, &c] { c.run = [s, &c] { return create(c, *s); }; });

  add_set_command(*topic, c, s);

  auto* all = topic->add_subcommand("list", "All topics");
  all->footer("READY: messages that wait for a consumer, of the group that has most of them.\n"
              "ON DISK: messages that the log still has, read or not. That all are consumed\n"
              "does not make it 0: what every group has settled goes when nothing else is\n"
              "needed of the part of the journal in which it lies, and not before the time\n"
              "for which the topic keeps it (--keep).\n"
              "Example: waybill topic list --json");
  all->callback([&c] { c.run = [&c] { return list(c); }; });

  auto* one =
      topic->add_subcommand("describe", "A topic's partitions: who leads them, what they hold");
  one->add_option("TOPIC", s->name, "The topic")->required()->check(name_of_something());
  one->footer("Example: waybill topic describe orders");
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  add_purge_command(*topic, c);

  auto* gone = topic->add_subcommand("delete", "Delete a topic and all that it holds; asks");
  gone->add_option("TOPIC", s->name, "The topic")->required()->check(name_of_something());
  gone->add_flag("-y,--yes", s->yes, "Do not ask");
  gone->footer("Example: waybill topic delete orders --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });
}

} // namespace waybill::cli
