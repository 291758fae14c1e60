// Purges the partitions of a topic, and sums up.
#include "net/admin/purging.hpp"

#include "net/admin/amqp_queues.hpp"
#include "net/admin/text.hpp"
#include "net/admin/transactions.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

/// @param up_to the result of a look: later messages stay. None: this call is that look
std::vector<purged> purge_all(admin_api& depot, const purge_wish& s, std::uint32_t partitions,
                              const std::vector<purged>* up_to) {
  std::vector<purged> all;
  for (std::uint32_t number = 0; number < partitions; ++number) {
    purge_choice what{s.group, {}, up_to == nullptr, s.how};
    if (up_to)
      what.before = (*up_to)[number].before;
    all.push_back(depot.purge_topic(s.topic, number, what));
  }
  return all;
}

purge_sums sums_of(const purge_wish& s, const std::vector<purged>& partitions,
                   const topic_info& topic) {
  purge_sums all;
  for (const auto& each : partitions)
    all.add(each);
  std::uint64_t in_topic = 0;
  for (const auto& p : topic.partitions) {
    in_topic += p.transactions.undecided;
    all.history += s.group.empty() && s.how == disposal::permanent ? p.history.messages : 0;
  }
  for (const auto& each : all.groups) {
    const auto found = std::ranges::find(topic.backlog, each.group, &group_backlog::group);
    all.undecided +=
        std::min(each.messages, found == topic.backlog.end() ? in_topic : found->undecided);
  }
  return all;
}

/// A queue is named as it was declared.
std::string purge_subject(const topic_info& topic) {
  return topic.queue.empty() ? "topic " + topic.name : "queue " + queue_label(topic.queue);
}

std::string undecided_note(const purge_sums& all) {
  return all.undecided > 0 ? " " + skipped_undecided_text(all.undecided) : "";
}

std::string purge_forecast(const purge_sums& all, const topic_info& topic) {
  std::vector<std::string> parts;
  std::uint64_t unacked = 0;
  for (const auto& each : all.groups) {
    unacked += each.in_hand;
    if (each.messages + each.skipped > 0)
      parts.push_back(counted(each.messages + each.skipped, "message") +
                      (each.group.empty() ? " that no group has read" : " of group " + each.group));
  }
  if (all.history > 0)
    parts.push_back(counted(all.history, "settled message") + " of its history");
  return (parts.empty() ? "There is nothing to purge in " + purge_subject(topic) + "."
                        : "These messages of " + purge_subject(topic) +
                              " will be purged: " + joined(parts, ", ") + ".") +
         undecided_note(all) +
         (unacked > 0 ? " It keeps " + counted(unacked, "unacked or undecided message") + "." : "");
}

struct purged_topic {
  std::string_view topic;
  bool dry_run = false;
  std::uint64_t messages = 0;
  std::vector<purged::part> groups;
  std::uint64_t undecided = 0, history = 0;
  const disposal_report* report = nullptr;
};
WAYBILL_TABLE(
    purged_topic, "TopicPurged", "",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(dry_run, "dry_run"),
        WAYBILL_JSON(messages, "purged"),
        WAYBILL_JSON(groups, "groups"),
        WAYBILL_JSON(undecided, "undecided",
                     "At most this many of the purged messages are undecided transactions"),
        WAYBILL_JSON(history, "history", "Settled messages that a permanent purge takes too"),
        WAYBILL_JSON(report, "disposal"),
    });

} // namespace

void purge_sums::add(const purged& partition) {
  for (const auto& each : partition.groups) {
    auto found = std::ranges::find(groups, each.group, &purged::part::group);
    if (found == groups.end())
      found = groups.insert(groups.end(), {each.group});
    found->messages += each.messages;
    found->skipped += each.skipped;
    found->in_hand += each.in_hand;
    messages += each.messages;
    skipped += each.skipped;
  }
}

purge_sums purge_topic(admin_api& depot, const purge_wish& s, const topic_info& topic,
                       const std::function<void(const purge_sums&)>& agree) {
  const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
  const auto looked = purge_all(depot, s, partitions, nullptr);
  const disposal_watch watch{depot, {disposal_subject::kind::messages, s.topic, s.group, s.how}};
  auto all = sums_of(s, looked, topic);
  all.report.says = purge_forecast(all, topic);
  if (!all.is_empty())
    all.report = watch.forecast(all.report.says);
  if (s.dry_run)
    return all;
  agree(all);
  all = sums_of(s, purge_all(depot, s, partitions, &looked), topic);
  all.report.says =
      sentence(purge_subject(topic) + ": " + counted(all.messages, "message") + " purged") +
      undecided_note(all);
  if (!all.is_empty())
    all.report = watch.outcome(all.report.says);
  return all;
}

json purged_json(const purge_wish& s, const purge_sums& all) {
  return json_of(purged_topic{s.topic, s.dry_run, all.messages, all.groups, all.undecided,
                              all.history, &all.report});
}

void add_purge_schemas(schema_set& to) { to.add<purged_topic>(); }

} // namespace waybill::admin
