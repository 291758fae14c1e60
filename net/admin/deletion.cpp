// Says what goes with a topic, a group or a queue, and deletes them.
#include "net/admin/deletion.hpp"

#include "net/admin/amqp_queues.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/text.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

struct deleted_topic {
  std::string_view topic;
  bool deleted = true;
  const disposal_report* report = nullptr;
};
struct deleted_group {
  std::string_view topic, group;
  bool deleted = true;
  const disposal_report* report = nullptr;
};
struct deleted_queue {
  amqp_deleted queue;
  const disposal_report* report = nullptr;
};
WAYBILL_TABLE(deleted_topic, "DeleteTopicAnswer", "",
              {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(deleted, "deleted", "False in a dry run"),
               WAYBILL_JSON(report, "disposal")});
WAYBILL_TABLE(deleted_group, "DeleteGroupAnswer", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(group, "group"),
                  WAYBILL_JSON(deleted, "deleted", "False in a dry run"),
                  WAYBILL_JSON(report, "disposal"),
              });
WAYBILL_TABLE(deleted_queue, "AmqpQueueDeleted", "",
              {WAYBILL_JSON(queue, "*"), WAYBILL_JSON(report, "disposal")});

struct deleted_part {
  std::uint64_t count = 0;
  std::string_view noun, rest{};
};

/// `Topic a will be deleted, with 2 groups and 1 message.` Parts that it lacks are left out.
std::string will_be_deleted(const std::string& subject, std::initializer_list<deleted_part> parts) {
  std::vector<std::string> words;
  for (const auto& [count, noun, rest] : parts)
    if (count > 0)
      words.push_back(counted(count, noun) + std::string{rest});
  if (words.empty())
    return subject + " will be deleted.";
  const auto last = words.back();
  words.pop_back();
  return subject + " will be deleted, with " + joined(words, ", ") +
         (words.empty() ? "" : " and ") + last + ".";
}

std::string connected_text(std::uint64_t consumers) {
  return consumers > 0 ? " It has " + counted(consumers, "consumer") + " connected." : "";
}

std::string uncounted_text(const trash_outlook& outlook) {
  return outlook.is_counted ? "" : " It may hold more: not every partition could be counted.";
}

std::string topic_forecast(const topic_info& topic, const trash_outlook& outlook) {
  std::uint64_t consumers = 0;
  for (const auto& each : topic.backlog)
    consumers += each.consumers;
  return will_be_deleted("Topic " + topic.name,
                         {{topic.backlog.size(), "group"},
                          {outlook.is_known ? outlook.messages : held_messages(topic), "message"},
                          {outlook.dead_letters, "dead letter"},
                          {history_of_topic(topic).messages, "settled message", " of history"}}) +
         uncounted_text(outlook) + connected_text(consumers);
}

std::string group_forecast(const std::string& subject, const group_info& group) {
  std::uint64_t unsettled = 0, dead = 0;
  std::uint32_t consumers = 0; // every partition has the same
  for (const auto& p : group.partitions) {
    unsettled += p.ready + p.leased + p.delayed + p.undecided;
    dead += p.dead;
    consumers = std::max(consumers, p.consumers);
  }
  return will_be_deleted(subject, {{unsettled, "unsettled message"}, {dead, "dead letter"}}) +
         " Other groups keep their messages." + connected_text(consumers);
}

} // namespace

void add_deletion_schemas(schema_set& to) { to.add<deleted_topic, deleted_group, deleted_queue>(); }

argument deletion_dry_run_argument(bool& dry_run) {
  return {"dry_run", value_type::flag,
          "Show what would go and whether it could be undone, without changing anything", &dry_run};
}

argument_list deletion_arguments(deletion_request& request) {
  return {permanent_argument(request.how), deletion_dry_run_argument(request.dry_run)};
}

deletion_result delete_topic(admin_api& cluster, const deletion_request& request) {
  const auto& name = request.topic;
  const disposal_watch watch{cluster, {disposal_subject::kind::topic, name, {}, request.how}};
  if (!request.dry_run)
    cluster.delete_topic(name, request.how);
  const auto report =
      request.dry_run
          ? watch.forecast(topic_forecast(cluster.describe_topic(name), watch.outlook()))
          : watch.outcome("Topic " + name + " was deleted.");
  return {report, json_of(deleted_topic{name, !request.dry_run, &report})};
}

deletion_result delete_group(admin_api& cluster, const deletion_request& request) {
  const auto group = find_group(cluster, request.topic, request.group);
  const disposal_watch watch{
      cluster, {disposal_subject::kind::group, request.topic, group.name, request.how}};
  if (!request.dry_run)
    cluster.delete_group(request.topic, group.name, request.how);
  const auto subject = "Group " + group.name + " of topic " + request.topic;
  const auto report = request.dry_run ? watch.forecast(group_forecast(subject, group))
                                      : watch.outcome(subject + " was deleted.");
  return {report, json_of(deleted_group{request.topic, group.name, !request.dry_run, &report})};
}

deletion_result delete_queue(admin_api& cluster, const amqp_removal& request) {
  const auto details = describe_queue(cluster, request.name, request.vhost);
  const disposal_watch watch{cluster, {disposal_subject::kind::queue, details.queue.topic}};
  const auto subject = "Queue " + queue_label(request.name, request.vhost);
  disposal_report report;
  if (!request.dry_run) {
    remove_queue(cluster, request);
    report = watch.outcome(subject + " was deleted.");
  } else if (details.queue.exclusive && !watch.outlook().is_known) { // it is in memory
    report.says = subject + " is exclusive, and ends only with its connection.";
  } else {
    const auto& outlook = watch.outlook();
    report = watch.forecast(will_be_deleted(subject, {{outlook.messages, "message"},
                                                      {outlook.dead_letters, "dead letter"},
                                                      {details.bindings.size(), "binding"}}) +
                            uncounted_text(outlook) +
                            (details.queue.exclusive
                                 ? " It is exclusive: this is refused while its connection is open."
                                 : " Its consumers are cancelled."));
  }
  return {report, json_of(deleted_queue{{request.name, request.vhost, !request.dry_run}, &report})};
}

} // namespace waybill::admin
