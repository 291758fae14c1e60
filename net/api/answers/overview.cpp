// The tables of the answers of net/api/overview.
#include "net/api/answers/overview.hpp"

#include "net/admin/clients.hpp"

namespace waybill::api::shown {

namespace {

constexpr const char* as_of_help = "For late or partial statistics, the time of the oldest; null "
                                   "if they are current, or none are known";
constexpr const char* held_bytes_help = "Of the stored messages in one replica. An estimate once "
                                        "some have been deleted; null: not known";

admin::partition_details details_of(const partition_row& row) {
  return {row.topic, &row.partition};
}

} // namespace

WAYBILL_TABLE(missing_node, "", "",
              {WAYBILL_JSON(node, "node"),
               WAYBILL_JSON(since, "since", "When it last responded, or was first found missing")});
WAYBILL_TABLE(dated, "", "",
              {WAYBILL_JSON(as_of, "as_of", as_of_help).or_null(),
               WAYBILL_JSON(missing, "missing", "Nodes that have not responded")});
WAYBILL_TABLE(total, "", "", {WAYBILL_JSON(rows, "total", "The total over all pages")});
WAYBILL_TABLE(staleness, "", "",
              {WAYBILL_JSON(stale, "stale", "A leader's statistics are out of date or missing"),
               WAYBILL_JSON(as_of, "as_of", as_of_help).or_null()});
WAYBILL_TABLE(rates, "", "",
              {WAYBILL_JSON(in, "in_per_s", "Confirmed messages per second"),
               WAYBILL_JSON(out, "out_per_s", "Acknowledged messages per second")});

WAYBILL_TABLE(
    topic_row, "TopicRow", "The fields of `waybill topic list --json`, plus those from `ready` on",
    {
        WAYBILL_JSON(topic, "*").except("queue vhost"),
        WAYBILL_JSON(ready, "ready", "The lag of the group that is furthest behind"),
        WAYBILL_JSON(oldest, "oldest", "The oldest over all groups").or_null(),
        WAYBILL_JSON(dead, "dead", "Dead letters of all groups"),
        WAYBILL_JSON(rates, "*"),
        WAYBILL_JSON(offline, "offline", "Partitions without a leader"),
        WAYBILL_JSON(not_confirming, "not_confirming", "Partitions that are waiting for replicas"),
        WAYBILL_JSON(under_replicated, "under_replicated", "Partitions with a replica out of sync"),
        WAYBILL_JSON(late, "*"),
        WAYBILL_JSON(held_bytes, "held_bytes", held_bytes_help).or_null(),
        WAYBILL_JSON(unexamined, "unexamined",
                     "Of ready, those that the group's filter has not seen yet"),
        WAYBILL_JSON(undecided, "undecided", "Prepared, and neither committed nor rolled back"),
        // Last, so that the released CSV columns keep their positions.
        model::computed<&topic_row::topic>("*").only("queue vhost"),
    });
WAYBILL_TABLE(
    group_row, "GroupRow", "The fields of `waybill group list --json`, plus rates and totals",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(backlog, "*").except("undecided unexamined"),
        WAYBILL_JSON(rates, "*"),
        WAYBILL_JSON(dead_per_s, "dead_per_s", "New dead letters per second"),
        WAYBILL_JSON(
            empty_in_s, "empty_in_s",
            "Seconds until the lag is cleared at these rates; 0 if there is none, null if never")
            .or_null(),
        WAYBILL_JSON(held_back, "held_back",
                     "Too many messages are stuck, so the group gets no new ones"),
        WAYBILL_JSON(late, "*"),
        // Here, so that the released CSV columns keep their positions.
        model::computed<&group_row::backlog>("*").only("undecided unexamined"),
        WAYBILL_JSON(filtered, "filtered", "Messages that did not match the group's filter, ever"),
        WAYBILL_JSON(rolled_back, "rolled_back", "Prepared messages that were rolled back, ever"),
        WAYBILL_JSON(queue, "queue", "The topic's AMQP queue, if that has another name")
            .or_absent(),
        WAYBILL_JSON(vhost, "vhost", "The virtual host of that queue").or_absent(),
        WAYBILL_JSON(kafka_id, "kafka_id",
                     "The group id that Kafka's clients use, if it is not the group's name")
            .or_absent(),
    });
WAYBILL_TABLE(partition_backlog, "", "",
              {WAYBILL_JSON(group, "*"), WAYBILL_JSON(out_per_s, "out_per_s")});
WAYBILL_TABLE(partition_row, "PartitionRow",
              "The fields of `waybill partition list --json`, plus those from `first_offset` on",
              {
                  WAYBILL_OMITTED(topic),
                  model::computed<details_of>("*"),
                  WAYBILL_JSON(partition, "*").only("first_offset next_offset held_messages"),
                  WAYBILL_JSON(in_per_s, "in_per_s"),
                  WAYBILL_JSON(backlog, "backlog"),
                  WAYBILL_JSON(late, "*"),
                  WAYBILL_JSON(held_bytes, "held_bytes", held_bytes_help).or_null(),
              });
WAYBILL_TABLE(books_row, "BooksRow",
              "The last audit of a partition: that of its worst replica, or else the newest. The "
              "counters are absent if there are no books.",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(partition, "partition"),
                  WAYBILL_JSON(verdict, "verdict").one_of("differ unread unchecked balance"),
                  WAYBILL_JSON(checked, "checked").or_null(),
                  WAYBILL_JSON(node, "node", "The node whose replica was read").or_null(),
                  WAYBILL_JSON(books, "*")
                      .only("confirmed live dropped entries at transactions compaction")
                      .or_absent(),
                  WAYBILL_JSON(faults, "faults"),
                  WAYBILL_JSON(groups, "groups"),
                  WAYBILL_JSON(late, "*"),
              });
WAYBILL_TABLE(books_sum, "BooksSum", "Partitions by audit result",
              {
                  WAYBILL_JSON(differ, "differ"),
                  WAYBILL_JSON(unread, "unread"),
                  WAYBILL_JSON(unchecked, "unchecked"),
                  WAYBILL_JSON(balance, "balance"),
                  WAYBILL_JSON(oldest_check, "oldest_check").or_null(),
              });
WAYBILL_TABLE(alarm_row, "AlarmRow",
              "The fields of `waybill alarms --json`, plus `stale` and the queue",
              {WAYBILL_JSON(alarm, "*"), WAYBILL_JSON(stale, "stale", "Its node is not responding"),
               WAYBILL_JSON(queue, "queue",
                            "The AMQP queue, if the subject's topic has another name")
                   .or_absent(),
               WAYBILL_JSON(vhost, "vhost", "That queue's virtual host").or_absent(),
               WAYBILL_JSON(kafka_id, "kafka_id",
                            "Kafka's id of the subject's group, if that is not its name")
                   .or_absent()});
WAYBILL_TABLE(disk_space, "", "",
              {
                  WAYBILL_JSON(bytes, "bytes"),
                  WAYBILL_JSON(free_bytes, "free_bytes"),
                  WAYBILL_JSON(free_min_bytes, "free_min_bytes",
                               "Publishing is refused below this much free space"),
                  WAYBILL_JSON(full_in_s, "full_in_s",
                               "Estimated from the last six hours; null if the disk is not "
                               "filling, or it is too early to tell")
                      .or_null(),
              });
WAYBILL_TABLE(process_usage, "ProcessUsage", "",
              {
                  WAYBILL_JSON(memory_bytes, "memory_bytes", "Resident"),
                  WAYBILL_JSON(cpu_percent, "cpu_percent", "100 for each busy core"),
                  WAYBILL_JSON(connections, "connections", "As /v1/connections lists them"),
              });
WAYBILL_TABLE(stop_verdict, "", "",
              {WAYBILL_JSON(can_stop, "can_stop",
                            "Safe to restart: every partition stays available without it"),
               WAYBILL_JSON(says, "can_stop_says", "An explanation for people")});
WAYBILL_TABLE(node_row, "NodeRow",
              "The fields of `waybill node list --json`, plus those from `version` on",
              {
                  WAYBILL_JSON(load, "*"),
                  WAYBILL_JSON(version, "version").or_null(),
                  WAYBILL_JSON(http_address, "http_address", "HOST:PORT of its console").or_null(),
                  WAYBILL_JSON(disk, "disk", "null if unknown").or_null(),
                  WAYBILL_JSON(silent_since, "silent_since", "null if the node responds").or_null(),
                  WAYBILL_JSON(stop, "*"),
                  WAYBILL_JSON(late, "*"),
                  WAYBILL_JSON(usage, "usage", "null if unknown").or_null(),
                  WAYBILL_JSON(awaits_finalize, "awaits_finalize",
                               "Its release can run a higher version than its cluster has"),
                  WAYBILL_JSON(cluster_version_max, "cluster_version_max",
                               "The highest version that its release can run; 0 if unknown"),
              });
WAYBILL_TABLE(reason_row, "ReasonRow", "",
              {
                  WAYBILL_JSON(why, "why").one_of(model::dead_letter_causes),
                  WAYBILL_JSON(shape, "shape",
                               "The pattern of the reason, ignoring numbers and ids; null for all "
                               "beyond a partition's first 100 patterns")
                      .or_null(),
                  WAYBILL_JSON(example, "example", "One reason as it was given"),
                  WAYBILL_JSON(letters, "letters"),
                  WAYBILL_JSON(first, "first", "When the first became a dead letter"),
                  WAYBILL_JSON(last, "last"),
              });
WAYBILL_TABLE(
    consumer_row, "ConsumerRow", "The consumers of one group that have the same name",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(group, "group"),
        WAYBILL_JSON(consumer, "consumer", "Its name"),
        WAYBILL_JSON(subscriptions, "subscriptions",
                     "0: it only holds leases, as between two takes over HTTP"),
        WAYBILL_JSON(prefetch, "prefetch",
                     "As requested when subscribing; null: no limit was requested")
            .or_null(),
        WAYBILL_JSON(unacked, "unacked"),
        WAYBILL_JSON(unacked_since, "unacked_since", "When it got the first of them").or_null(),
        WAYBILL_JSON(silent, "silent", "A lease has expired, and it has sent nothing since"),
        WAYBILL_JSON(node, "node", "Of its first subscription, like the next three").or_null(),
        WAYBILL_JSON(protocol, "protocol").or_null(),
        WAYBILL_JSON(user, "user", "null unless the caller is an administrator").or_null(),
        WAYBILL_JSON(address, "address", "Likewise").or_null(),
        WAYBILL_JSON(queue, "queue", "The AMQP queue, if its topic has another name").or_absent(),
        WAYBILL_JSON(vhost, "vhost", "That queue's virtual host").or_absent(),
        WAYBILL_JSON(kafka_id, "kafka_id",
                     "The group id that Kafka's clients use, if it is not the group's name")
            .or_absent(),
        WAYBILL_JSON(member, "member", "Kafka's member id, if it is not the consumer's name")
            .or_absent(),
    });

WAYBILL_TABLE(
    flow_point, "FlowPoint", "",
    {
        WAYBILL_JSON(at, "at"),
        WAYBILL_JSON(rates, "*"),
        WAYBILL_JSON(confirm_p99_ms, "confirm_p99_ms",
                     "The upper bound of its histogram bucket; null if nothing was confirmed")
            .or_null(),
    });
WAYBILL_TABLE(series_point, "SeriesPoint", "Times without statistics from a leader are omitted",
              {
                  WAYBILL_JSON(at, "at"),
                  WAYBILL_JSON(ready, "ready"),
                  WAYBILL_JSON(oldest_s, "oldest_s", "The age of the oldest due message"),
                  WAYBILL_JSON(rates, "*"),
                  WAYBILL_JSON(dead, "dead", "Dead letters held"),
                  WAYBILL_JSON(whole, "whole", "Every partition is included exactly once"),
              });
WAYBILL_TABLE(node_point, "NodePoint",
              "Traffic and lag count at the node that leads the partition. Each node has its "
              "points since its start",
              {
                  WAYBILL_JSON(at, "at"),
                  WAYBILL_JSON(ready, "ready", "The lag of all groups"),
                  WAYBILL_JSON(rates, "*"),
                  WAYBILL_JSON(confirm_p99_ms, "confirm_p99_ms",
                               "Of the slowest node; null: nothing was confirmed")
                      .or_null(),
                  WAYBILL_JSON(disk_free_bytes, "disk_free_bytes").or_null(),
                  WAYBILL_JSON(usage, "*"),
                  WAYBILL_JSON(whole, "whole", "Every node is in it"),
              });

WAYBILL_TABLE(series_step, "", "",
              {WAYBILL_JSON(step_s, "step_s", "10 for up to an hour, 300 beyond")});
WAYBILL_TABLE(
    series_kept, "", "",
    {WAYBILL_JSON(kept, "kept",
                  "false if http.series-bytes has no space for this group on some node")});
WAYBILL_TABLE(truncation, "", "",
              {WAYBILL_JSON(truncated, "truncated",
                            "Some node has more than 2,000: narrow the list with `match`")});
WAYBILL_TABLE(letter_total, "", "", {WAYBILL_JSON(letters, "letters", "The total over all pages")});
WAYBILL_TABLE(count_progress, "", "", {WAYBILL_JSON(read, "read"), WAYBILL_JSON(of, "of")});
WAYBILL_TABLE(reason_counts, "", "",
              {
                  WAYBILL_JSON(letters, "letters", "Dead letters that the group holds"),
                  WAYBILL_JSON(counted, "counted",
                               "When the oldest part was counted; null if there are none, or a "
                               "part is not counted yet")
                      .or_null(),
                  WAYBILL_JSON(counting, "counting", "Dead letters; null if the counts are current")
                      .or_null(),
              });
WAYBILL_TABLE(unlisted_alarms, "", "",
              {WAYBILL_JSON(unlisted, "unlisted",
                            "Further alarms that are not listed: a node lists at most 2,000")});
WAYBILL_TABLE(books_total, "", "", {WAYBILL_JSON(sum, "sum")});

WAYBILL_TABLE(alarm_counts, "", "",
              {
                  WAYBILL_JSON(critical, "critical"),
                  WAYBILL_JSON(warning, "warning"),
                  WAYBILL_JSON(notice, "notice"),
                  WAYBILL_JSON(worst, "worst", "At most five").one_of("[AlarmRow]"),
              });
WAYBILL_TABLE(overview, "", "",
              {
                  WAYBILL_JSON(topics, "topics"),
                  WAYBILL_JSON(partitions, "partitions"),
                  WAYBILL_JSON(offline, "offline", "Partitions without a leader"),
                  WAYBILL_JSON(groups, "groups"),
                  WAYBILL_JSON(dead_letters, "dead_letters"),
                  WAYBILL_JSON(rates, "*"),
                  WAYBILL_JSON(confirm_p99_ms, "confirm_p99_ms", "Over the last minute").or_null(),
                  WAYBILL_JSON(flow, "flow",
                               "The last five minutes, at intervals of 10 s; null without the "
                               "grant `monitor *`, like alarms, edges and nodes")
                      .or_null(),
                  WAYBILL_JSON(alarms, "alarms", "From the nodes that respond").or_null(),
                  WAYBILL_JSON(books, "books"),
                  WAYBILL_JSON(edges, "edges").or_null(),
                  WAYBILL_JSON(nodes, "nodes", "Sorted by name").one_of("[NodeRow] null"),
                  WAYBILL_JSON(behind, "behind",
                               "At most ten: the groups whose oldest message has waited longest")
                      .one_of("[GroupRow]"),
              });

} // namespace waybill::api::shown

namespace waybill::api {

void add_overview_schemas(admin::schema_set& to) {
  using model::table_for;
  const auto* const next = &table_for<next_page>();
  const auto* const dated = &table_for<shown::dated>();
  const auto* const truncated = &table_for<shown::truncation>();
  const auto* const step = &table_for<shown::series_step>();
  const auto add_rows = [&](const char* name, const model::table& row,
                            std::vector<const model::table*> parts = {}) {
    parts.insert(parts.begin(), {next, &table_for<shown::total>()});
    parts.push_back(dated);
    to.add_list(name, row, parts);
  };
  add_rows("TopicRows", table_for<shown::topic_row>());
  add_rows("GroupRows", table_for<shown::group_row>());
  add_rows("LetterGroupRows", table_for<shown::group_row>(), {&table_for<shown::letter_total>()});
  add_rows("PartitionRows", table_for<shown::partition_row>());
  add_rows("ReasonRows", table_for<shown::reason_row>(), {&table_for<shown::reason_counts>()});
  add_rows("AlarmRows", table_for<shown::alarm_row>(), {&table_for<shown::unlisted_alarms>()});
  add_rows("AlarmChanges", table_for<shown::alarm_row>());
  add_rows("NodeRows", table_for<shown::node_row>());
  add_rows("BooksRows", table_for<shown::books_row>(), {&table_for<shown::books_total>()});
  add_rows("ConnectionRows", table_for<model::listed_connection>(), {truncated});
  add_rows("ConsumerRows", table_for<shown::consumer_row>(), {truncated});
  to.add_list("GroupSeries", table_for<shown::series_point>(),
              {next, step, &table_for<shown::series_kept>(), dated});
  to.add_list("NodeSeries", table_for<shown::node_point>(), {next, step, dated});
  to.add_object("Overview", {&table_for<shown::overview>(), dated});
  // Generated clients know these names.
  to.add_name("AsOf", "Overview", "as_of");
  to.add_name("BoardPosition", "PartitionRow", "commit");
  to.add_choice("BoardBacklog", "TopicBacklog");
  to.add_name("Drops", "Edges", "dropped");
  to.add_name("HeldBytes", "TopicRow", "held_bytes");
  to.add_name("MissingNodes", "Overview", "missing");
  to.add_name("NodeUsage", "NodeRow", "usage");
  to.add_name("Stale", "TopicRow", "stale");
}

} // namespace waybill::api
