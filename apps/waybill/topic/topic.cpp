// `waybill topic`: create, set, list, describe, release-producer, delete; `purge` has its own file.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/node/partition_moves.hpp"
#include "apps/waybill/trash/trash.hpp"
#include "config/wrap.hpp"
#include "net/admin/definitions/apply.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/topic_notes.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct topic_command : topic_request {
  std::string name;
  std::string producer;
  std::string like; ///< the topic whose settings a new one gets
  bool yes = false, if_not_exists = false;
  deletion_request deletion;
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

/// The ready messages of the group that has most.
std::string ready_text(const topic_info& topic) {
  if (topic.backlog.empty())
    return "-";
  return lag_text(std::ranges::max(topic.backlog, {}, &group_backlog::waiting));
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

std::string notes_text(const std::vector<std::string>& notes) {
  std::string text;
  for (const auto& each : notes)
    text += paragraph(each);
  return text;
}

/// Empty: all options have their defaults.
std::string kafka_options_text(const kafka_topic_options& options) {
  std::string text;
  if (options.partitioner == key_partitioner::fnv1a)
    text += paragraph("Keys are partitioned by FNV-1a, unlike in Kafka's Java client.");
  if (is_shared(options))
    text += paragraph("It is shared with Kafka's clients.");
  if (options.fetch_ignores_times)
    text += paragraph("Kafka's consumers get delayed and expired messages like any others.");
  std::vector<std::string> configs;
  for (const auto& [name, value] : options.configs) {
    const auto* const row = find_setting(topic_setting_rows(), name);
    if (row == nullptr || row->name.empty())
      configs.push_back(printable(name, 128) + "=" + printable(value, 200));
  }
  return text + (configs.empty() ? "" : paragraph("Kafka configs: " + joined(configs, " ")));
}

status keep_existing(context& c, const topic_info& topic, const topic_request& request) {
  const auto other = differences(request, topic);
  answer(c, created_json(topic),
         paragraph(
             "Topic " + topic.name + " exists, and is unchanged." +
             (other.empty() ? "" : " It differs from this command: " + joined(other, ", ") + ".")));
  return status::done;
}

/// Fills in what the command does not give.
void take_settings(topic_request& request, const topic_info& of) {
  const auto fill = [](auto& setting, auto value) {
    if (!setting)
      setting = value;
  };
  fill(request.partitions, static_cast<std::uint32_t>(of.partitions.size()));
  fill(request.partitioner, of.kafka.partitioner);
  const auto settings = expected_settings(settings_of_topic(of), request.settings);
  if (!settings)
    throw client_error{settings.error()};
  request.settings = change_between(usual_settings(), *settings);
  if (request.kept.replicas > 0)
    return;
  request.kept.replicas = of.replicas;
  request.kept.allow_single_replica |= of.replicas == 1;
  fill(request.kept.min_in_sync, of.partitions.at(0).min_in_sync);
}

status create(context& c, topic_command s) {
  client depot = c.connect();
  if (!s.like.empty())
    take_settings(s, depot.describe_topic(s.like));
  s.partitions = std::max(s.partitions, 1U);
  if (s.if_not_exists && !create_topic_if_missing(depot, s.name, s))
    return keep_existing(c, depot.describe_topic(s.name), s);
  if (!s.if_not_exists)
    create_topic(depot, s.name, s);
  const auto made = depot.describe_topic(s.name);
  const auto replicas = first_replicas(made);
  answer(c, created_json(made),
         "Topic " + s.name + " is ready, with " + counted(s.partitions, "partition") +
             (replicas > 1 ? " and " + counted(replicas, "replica") + " per partition" : "") +
             ".\n" + (s.settings.empty() ? "" : notes_text(retention_notes(made))) +
             notes_text(compaction_notes(made)) + kafka_options_text(made.kafka));
  return status::done;
}

/// The text for a user who has just asked for another number of replicas.
std::string placed_text(const topic_info& topic) {
  const auto shows = "`waybill partition list " + topic.name + "` shows which replicas are in sync";
  return paragraph(
      "Each partition is configured for " + counted(topic.replicas, "replica") + ": " + shows +
      (least_replicas(topic) < topic.replicas
           ? ". If a node was missing, `waybill rebalance` adds the remaining replicas later."
           : "."));
}

std::string growth_text(const topic_info& topic) {
  std::vector<std::string> counts;
  for (const auto each : topic.earlier_counts)
    counts.push_back(grouped(each));
  if (counts.empty())
    return {};
  return paragraph("It has grown from " + joined(counts, " to ") + " to " +
                   counted(topic.partitions.size(), "partition") + ".");
}

std::string preview_text(const std::string& topic, const topic_preview& preview) {
  table t{{{"SETTING"}, {"NOW"}, {"AFTERWARDS"}}};
  for (const auto& each : preview.changes)
    t.add({each.setting, printable(each.from, 200), printable(each.to, 200)});
  return (t.empty() ? "" : t.text() + "\n") + notes_text(preview.warnings) + "Topic " + topic +
         (t.empty() ? " already has these settings.\n" : " was not changed.\n");
}

status set(context& c, const topic_command& s) {
  if (s.is_empty())
    throw usage_error{"nothing to set: use --partitions, --replicas, --compact, --keep, "
                      "--retain-age, --retain-bytes, --history, --trash, "
                      "--shared, --fetch-ignores-times or --kafka-config"};
  client depot = c.connect();
  const auto report = change_and_report(depot, s.name, s);
  const auto& now = report.topic;
  answer(c, changed_json(report),
         s.dry_run ? preview_text(s.name, report.preview)
                   : "Topic " + s.name + " was updated.\n" +
                         (s.growth.partitions > 0 ? growth_text(now) : "") +
                         (s.kept.replicas > 0 ? placed_text(now) : "") +
                         notes_text(retention_notes(now)) + notes_text(compaction_notes(now)) +
                         kafka_options_text(now.kafka));
  return status::done;
}

status list(context& c) {
  const auto topics = c.connect().list_topics();
  table t{{{"TOPIC"},
           {"PARTITIONS", align::right},
           {"STORED", align::right},
           {"LAG", align::right},
           {"GROUPS", align::right},
           {"REPLICAS"},
           {"STATE"}}};
  std::string lines;
  for (const auto& topic : topics) {
    lines += json_line(topic_json(topic));
    std::uint32_t groups = 0;
    for (const auto& p : topic.partitions)
      groups = std::max(groups, p.groups);
    t.add({topic.queue.empty() ? topic.name : "queue " + queue_text(topic),
           grouped(topic.partitions.size()), grouped(held_messages(topic)), ready_text(topic),
           grouped(groups), replicas_text(topic) + (topic.local ? ", local" : ""),
           serving_text(topic)});
  }
  print(c.json_wanted ? lines : t.empty() ? "No topics.\n" : t.text());
  return status::done;
}

constexpr const char* on_local = "Its durability is local: a message is confirmed once the leader "
                                 "alone has stored it, so a failover can lose the latest messages.";

constexpr const char* on_missing =
    "`waybill rebalance` adds the missing ones if there are enough nodes.";

/// Empty: the topic has never had a transactional message.
std::string transactions_text(const topic_info& topic) {
  transaction_totals all;
  for (const auto& p : topic.partitions) {
    all.prepared += p.transactions.prepared;
    all.undecided += p.transactions.undecided;
    all.committed += p.transactions.committed;
    all.rolled_back += p.transactions.rolled_back;
    all.expired += p.transactions.expired;
  }
  if (all.prepared == 0)
    return {};
  return paragraph(
      "Of " + counted(all.prepared, "transactional message") + ": " + grouped(all.undecided) +
      " undecided, " + grouped(all.committed) + " committed, " + grouped(all.rolled_back) +
      " rolled back" +
      (all.expired > 0 ? ", " + grouped(all.expired) + " expired by retention." : ".") +
      (all.undecided > 0
           ? " `waybill transaction list " + topic.name + "` lists the undecided ones."
           : ""));
}

status describe(context& c, const topic_command& s) {
  const auto topic = c.connect().describe_topic(s.name);
  table t{{{"PARTITION", align::right},
           {"STATE"},
           {"LEADER"},
           {"IN SYNC"},
           {"FIRST", align::right},
           {"NEXT", align::right},
           {"STORED", align::right}}};
  std::string details;
  for (const auto& p : topic.partitions) {
    t.add({std::to_string(p.number), state_text(p), p.leader, joined(p.in_sync, ","),
           grouped(p.first_offset.value), grouped(p.next_offset.value), grouped(p.held_messages)});
    if (!p.detail.empty())
      details += "\n" + paragraph("Partition " + std::to_string(p.number) + ": " +
                                  sentence(printable(p.detail, 1'000)));
  }
  answer(c, description_json(topic),
         paragraph("Topic " + topic.name + ", created " + iso_time(topic.created) + ", has " +
                   counted(held_messages(topic), "message") + " stored.") +
             (topic.queue.empty()
                  ? ""
                  : paragraph("It holds the AMQP queue " + queue_text(topic) + ".")) +
             (least_replicas(topic) < topic.replicas
                  ? paragraph("It has " + replicas_text(topic) + " replicas: " + on_missing)
                  : "") +
             (topic.local ? paragraph(on_local) : "") + notes_text(retention_notes(topic)) +
             notes_text(compaction_notes(topic)) + kafka_options_text(topic.kafka) +
             growth_text(topic) + transactions_text(topic) + "\n" + t.text() + details);
  return status::done;
}

status remove(context& c, const topic_command& s) {
  client depot = c.connect();
  expect_trash(depot);
  auto request = s.deletion;
  request.topic = s.name;
  if (!s.yes && !request.dry_run &&
      !confirmed_by_user(
          forecast_text(delete_topic(depot, {s.name, {}, true, request.how}).report)))
    throw client_error{{ec::not_allowed, "Topic " + s.name + " was not deleted."}};
  print_deletion(c, delete_topic(depot, request));
  return status::done;
}

status release(context& c, const topic_command& s) {
  client cluster = c.connect();
  if (!s.yes && !confirmed_by_user("What producer " + s.producer + " sends again to " + s.name +
                                   " will be stored again."))
    throw client_error{{ec::not_allowed, "Producer " + s.producer + " was not released."}};
  answer(c, release_producer(cluster, s.name, s.producer),
         "Producer " + s.producer + " was released.\n");
  return status::done;
}

constexpr const char* on_retention =
    "By default, a message is kept until every group has settled it, and forever if there is no "
    "group. After that it is history for 7 days. These options change that:\n"
    "  --history DURATION     how long settled messages can be replayed, as\n"
    "                         far as the disk allows\n"
    "  --keep DURATION        minimum retention: keep settled messages, so\n"
    "                         that groups can seek back to them and new\n"
    "                         groups get them\n"
    "  --retain-age DURATION  maximum retention: delete older messages, even\n"
    "                         if unread\n"
    "  --retain-bytes SIZE    delete a message, even if unread, once this\n"
    "                         much was published after it in its partition\n"
    "0 disables an option. The alarm `unread-dropped` is raised before unread messages are "
    "deleted, and `waybill audit` counts them.\n";

void add_set_command(command_spec& topic, context& c, const std::shared_ptr<topic_command>& s) {
  auto* change = topic.add_subcommand(
      "set", "Change a topic's partitions, replicas, retention and Kafka settings");
  add_topic_argument(*change, c, s->name, "The topic")->required();
  add_arguments(*change, set_topic_arguments(*s));
  for (const auto& row : topic_setting_rows())
    if (row.type == setting_type::flag && !row.name.empty())
      add_negation(*change, row.name, [s, &row] { s->settings[std::string{row.key}] = "false"; });
  change->footer(std::string{"Omitted settings stay unchanged. After --no-compact, the last values "
                             "stay, as with --keep.\n"} +
                 on_retention + "Example: waybill topic set orders --replicas 3 --retain-age 30d");
  change->callback([s, &c] { c.run = [s, &c] { return set(c, *s); }; });
}

void add_release_command(command_spec& topic, context& c, const std::shared_ptr<topic_command>& s) {
  auto* command = topic.add_subcommand("release-producer",
                                       "Forget a producer's name, which makes room for another");
  add_topic_argument(*command, c, s->name, "The topic")->required();
  command->add_option("NAME", s->producer, "The producer's name")
      ->required()
      ->check(name_of_something());
  command->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  command->footer("A topic remembers what was sent under a chosen name until that is released.\n"
                  "Example: waybill topic release-producer logs web-1 --yes");
  command->callback([s, &c] { c.run = [s, &c] { return release(c, *s); }; });
}

} // namespace

void add_topic_commands(command_spec& app, context& c) {
  auto* topic = app.add_subcommand("topic", "Create, configure, inspect, purge and delete topics");
  topic->require_subcommand(1);
  topic->footer("Example: waybill topic create orders --partitions 4");
  auto s = std::make_shared<topic_command>();

  auto* make = topic->add_subcommand("create", "Create a topic");
  make->add_option("NAME", s->name, "1 to 128 of a-z A-Z 0-9 . _ -")
      ->required()
      ->check(name_of_something());
  add_arguments(*make, create_topic_arguments(*s));
  s->partitions = 0; // not given
  make->add_option("--like", s->like,
                   "Take the settings that are not given from this topic, except its durability")
      ->type_name("TOPIC")
      ->check(name_of_something());
  make->add_flag("--if-not-exists", s->if_not_exists,
                 "Succeed if it exists, and leave it unchanged");
  make->footer(std::string{"Nodes that are down, but have replicas of other topics, get their "
                           "replicas when they return.\n"} +
               on_retention + "Example: waybill topic create orders --partitions 4 --keep 1d");
  make->callback([s, &c] { c.run = [s, &c] { return create(c, *s); }; });

  add_set_command(*topic, c, s);

  auto* all = topic->add_subcommand("list", "List topics");
  all->footer(
      "LAG counts the messages that are ready for a consumer, in the group that has the most.\n\n"
      "STORED counts the messages in the log, read or unread. It does not drop to 0 as soon as "
      "everything is consumed: settled messages are deleted when nothing else in their part of the "
      "journal is needed, and not before the topic's --history and --keep have passed.\n"
      "Example: waybill topic list --json");
  all->callback([&c] { c.run = [&c] { return list(c); }; });

  auto* one =
      topic->add_subcommand("describe", "Show a topic's partitions with their leaders and offsets");
  add_topic_argument(*one, c, s->name, "The topic")->required();
  one->footer("Example: waybill topic describe orders");
  one->callback([s, &c] { c.run = [s, &c] { return describe(c, *s); }; });

  add_purge_command(*topic, c);
  add_release_command(*topic, c, s);

  auto* gone =
      topic->add_subcommand("delete", "Delete a topic and all its messages, after confirmation");
  gone->add_option("TOPIC", s->name, "The topic")->required()->check(name_of_something());
  gone->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  add_arguments(*gone, deletion_arguments(s->deletion));
  gone->footer("The topic goes to the trash, even if it is empty: see `waybill trash`. Its name is "
               "free at once.\n"
               "Example: waybill topic delete orders --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });
}

} // namespace waybill::cli
