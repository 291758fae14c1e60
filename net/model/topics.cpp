// The tables of topics and partitions, and of the calls about them.
#include "net/model/call_table.hpp"

namespace waybill {

namespace {

std::string hash_text(const log_position& at) { return to_string(at.hash); }
std::string topic_id_text(const topic_info& topic) { return std::to_string(topic.id); }
std::string_view durability_of(const topic_info& topic) {
  return topic.local ? "local" : "replicated";
}

} // namespace

WAYBILL_TABLE(hash128, "", "", {WAYBILL_WIRE(high, "hashHigh"), WAYBILL_WIRE(low, "hashLow")});

WAYBILL_TABLE(log_position, "LogPosition", "",
              {
                  WAYBILL_FIELD(index, "index", "index"),
                  WAYBILL_FIELD(written, "epoch", "epoch"),
                  WAYBILL_WIRE(hash, "."),
                  model::computed<hash_text>("hash"),
              });

WAYBILL_TABLE(retention_change, "TopicRetention", "0 means disabled",
              {
                  WAYBILL_FIELD(keep, "keepMs", "keep_ms",
                                "Messages stay this long, even if every group has settled them"),
                  WAYBILL_FIELD(age, "ageMs", "age_ms", "Messages go after this long, read or not"),
                  WAYBILL_FIELD(bytes, "bytes", "bytes",
                                "Messages go once their partition has this many newer bytes"),
                  WAYBILL_FIELD(trash, "trashMs", "trash_ms",
                                "What is discarded stays in the trash this long; absent if the "
                                "nodes' trash.keep applies")
                      .or_absent(),
              });

WAYBILL_TABLE(replication_choice, "", "",
              {
                  WAYBILL_WIRE(replicas, "replicas"),
                  WAYBILL_WIRE(min_in_sync, "minInSync"),
                  WAYBILL_WIRE(local, "local"),
                  WAYBILL_WIRE(allow_single_replica, "allowSingleReplica"),
              });

WAYBILL_TABLE(
    kafka_topic_options, "", "",
    {
        WAYBILL_FIELD(partitioner, "partitioner", "partitioner",
                      "The hash that maps a key to its partition")
            .one_of("fnv1a murmur2"),
        WAYBILL_FIELD(fetch_ignores_times, "fetchIgnoresTimes", "fetch_ignores_times",
                      "Kafka's consumers get delayed and expired messages like any others"),
        WAYBILL_FIELD(configs, "configs", "kafka_configs", "The other settings, by Kafka's names")
            .sent_with("name value"),
        WAYBILL_WIRE(form, "form"),
    });

WAYBILL_TABLE(kafka_topic_change, "", "",
              {WAYBILL_WIRE(fetch_ignores_times, "fetchIgnoresTimes"),
               WAYBILL_WIRE(configs, "configs").sent_with("name value")});

WAYBILL_TABLE(growth_options, "", "",
              {WAYBILL_WIRE(partitions, "partitions"), WAYBILL_WIRE(break_order, "breakOrder"),
               WAYBILL_WIRE(grace, "graceMs"), WAYBILL_WIRE(dry_run, "dryRun")});

WAYBILL_TABLE(
    compaction_info, "PartitionCompaction", "",
    {
        WAYBILL_FIELD(horizon, "horizon", "horizon", "Earlier offsets are compacted"),
        WAYBILL_FIELD(carried, "carried", "carried", "Messages that remain below the horizon"),
        WAYBILL_FIELD(bytes, "bytes", "bytes", "Of those, as stored"),
        WAYBILL_FIELD(removed, "removed", "removed", "Messages, ever"),
        WAYBILL_FIELD(
            waits_for, "waitsFor", "waits_for",
            "What keeps compaction from the log's end; empty if nothing does, and in overviews"),
    });

WAYBILL_TABLE(
    history_info, "PartitionHistory", "",
    {
        WAYBILL_FIELD(messages, "messages", "messages",
                      "Settled messages that a seek can bring back"),
        WAYBILL_FIELD(bytes, "bytes", "bytes", "Of those, estimated"),
        WAYBILL_FIELD(since, "since", "since", "About when the oldest of them was published")
            .or_null(),
        WAYBILL_FIELD(is_cut, "cut", "cut", "It would reach further if the disks had more space"),
    });

WAYBILL_TABLE(partition_info, "TopicPartition", "",
              {
                  WAYBILL_FIELD(number, "number", "partition"),
                  WAYBILL_FIELD(state, "state", "state").one_of("leading recovering offline"),
                  WAYBILL_FIELD(waiting, "waiting", "waiting",
                                "It has a leader, but is waiting for replicas"),
                  WAYBILL_FIELD(detail, "detail", "detail",
                                "Why it is offline or waiting, and what to do"),
                  WAYBILL_FIELD(leader, "leader", "leader"),
                  WAYBILL_FIELD(epoch, "epoch", "epoch"),
                  WAYBILL_FIELD(first_offset, "firstOffset", "first_offset",
                                "Of the oldest message that is held"),
                  WAYBILL_FIELD(next_offset, "nextOffset", "next_offset"),
                  WAYBILL_FIELD(held_messages, "heldMessages", "held_messages"),
                  WAYBILL_FIELD(groups, "groups", "groups"),
                  WAYBILL_FIELD(in_sync, "inSync", "in_sync",
                                "Nodes whose replicas have every committed entry"),
                  WAYBILL_FIELD(replicas, "replicas", "replicas",
                                "Nodes that should have a replica, the preferred leader first"),
                  WAYBILL_FIELD(min_in_sync, "minInSync", "min_in_sync",
                                "With fewer replicas in sync, nothing is confirmed"),
                  WAYBILL_FIELD(longest_wait, "longestWaitMs", "longest_wait_ms",
                                "The highest age that a waiting message will have when it is due"),
                  WAYBILL_FIELD(commit, "commit", "commit"),
                  WAYBILL_FIELD(transactions, "transactions", "transactions"),
                  WAYBILL_FIELD(compaction, "compaction", "compaction"),
                  WAYBILL_FIELD(history, "history", "history"),
              });

WAYBILL_TABLE(
    group_backlog, "TopicBacklog", "",
    {
        WAYBILL_FIELD(group, "group", "group"),
        WAYBILL_FIELD(waiting, "waiting", "ready", "Messages waiting for a consumer: the lag"),
        WAYBILL_FIELD(oldest, "oldest", "oldest", "When the oldest due message was published")
            .or_null(),
        WAYBILL_FIELD(with_consumers, "withConsumers", "leased"),
        WAYBILL_FIELD(delayed, "delayed", "delayed"),
        WAYBILL_FIELD(dead, "dead", "dead", "Dead letters held"),
        WAYBILL_FIELD(consumers, "consumers", "consumers"),
        WAYBILL_FIELD(undecided, "undecided", "undecided",
                      "Prepared, and neither committed nor rolled back"),
        WAYBILL_FIELD(unexamined, "unexamined", "unexamined",
                      "Of ready, those that the filter has not seen yet"),
    });

WAYBILL_TABLE(
    topic_info, "TopicDetails", "",
    {
        WAYBILL_FIELD(name, "name", "topic"),
        WAYBILL_FIELD(id, "id", "id", model::large_id_help),
        model::computed<topic_id_text>("id_text"),
        WAYBILL_FIELD(created, "created", "created"),
        model::computed<model::held_messages>("held_messages"),
        WAYBILL_FIELD(retention, "retention", "retention"),
        WAYBILL_FIELD(history, "historyMs", "history_ms",
                      "Settled messages can be replayed this long, as far as the disk allows; 0 if "
                      "the topic has no history"),
        WAYBILL_WIRE(local, "local"),
        model::computed<durability_of>("durability").one_of("replicated local"),
        WAYBILL_FIELD(replicas, "replicas", "replicas", "Wanted for each partition; 0 if unknown"),
        WAYBILL_FIELD(partitions, "partitions", "partitions"),
        WAYBILL_FIELD(backlog, "backlog", "backlog"),
        WAYBILL_FIELD(queue, "queue", "queue",
                      "The AMQP queue that it holds, if that has another name")
            .or_absent(),
        WAYBILL_FIELD(vhost, "vhost", "vhost", "The virtual host of that queue").or_absent(),
        WAYBILL_FIELD(kafka, "kafka", "*"),
        WAYBILL_WIRE(former_name, "formerName"),
        WAYBILL_FIELD(earlier_counts, "earlierCounts", "earlier_partition_counts",
                      "Ascending; empty if the topic has never grown"),
    });

WAYBILL_TABLE(
    purged::part, "", "",
    {
        WAYBILL_FIELD(group, "group", "group", "null if the topic has no group").or_null(),
        WAYBILL_FIELD(messages, "messages", "purged"),
        WAYBILL_FIELD(skipped, "skipped", "skipped_before",
                      "Skipped by seeks, and no longer restorable"),
        WAYBILL_FIELD(in_hand, "inHand", "leased", "These stay, because consumers hold them"),
    });

WAYBILL_TABLE(purged, "", "", {WAYBILL_WIRE(before, "before"), WAYBILL_WIRE(groups, "groups")});

} // namespace waybill

namespace waybill::model {

std::uint64_t held_messages(const topic_info& topic) {
  std::uint64_t sum = 0;
  for (const auto& each : topic.partitions)
    sum += each.held_messages;
  return sum;
}

WAYBILL_CALL(create_topic_request, "createTopic",
             {
                 WAYBILL_WIRE(name, "name"),
                 WAYBILL_WIRE(partitions, "partitions"),
                 WAYBILL_WIRE(retention, "retention"),
                 WAYBILL_WIRE(replication, "."),
             });
WAYBILL_CALL(set_topic_request, "setTopic",
             {
                 WAYBILL_WIRE(name, "name"),
                 WAYBILL_WIRE(retention, "retention"),
                 WAYBILL_WIRE(replicas, "replicas"),
                 WAYBILL_WIRE(allow_single_replica, "allowSingleReplica"),
                 WAYBILL_WIRE(if_keep, "ifKeepMs"),
             });
WAYBILL_CALL(create_topic_with_request, "createTopicWith",
             {WAYBILL_WIRE(topic, "."), WAYBILL_WIRE(kafka, "kafka")});
WAYBILL_CALL(set_kafka_options_request, "setKafkaOptions",
             {WAYBILL_WIRE(name, "name"), WAYBILL_WIRE(change, ".")});
WAYBILL_CALL(create_topic_with_settings_request, "createTopicWithSettings",
             {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(set_topic_settings_request, "setTopicSettings", {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(grow_topic_request, "growTopic",
             {WAYBILL_WIRE(name, "name"), WAYBILL_WIRE(growth, ".")});
WAYBILL_CALL(release_producer_request, "releaseProducer",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(producer, "producer")});
WAYBILL_METHOD(list_topics_request, "listTopics");
WAYBILL_CALL(describe_topic_request, "describeTopic", {WAYBILL_WIRE(name, "name")});
WAYBILL_CALL(delete_topic_request, "deleteTopic", {WAYBILL_WIRE(name, "name")});
WAYBILL_CALL(purge_topic_request, "purgeTopic",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(before, "before"),
                 WAYBILL_WIRE(dry_run, "dryRun"),
             });

WAYBILL_TABLE(close_outcome, "", "", {WAYBILL_WIRE(now, "closed|notEmpty")});
WAYBILL_TABLE(close_if_empty_request, "", "",
              {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(partition, "partition")});
WAYBILL_METHOD(close_if_empty_request, "closeIfEmpty", "outcome");

WAYBILL_TABLE(leading_node, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(address, "address"),
                  WAYBILL_WIRE(partitions, "partitions"),
              });
WAYBILL_TABLE(leader_list, "", "", {WAYBILL_WIRE(topic, "topicId"), WAYBILL_WIRE(nodes, "nodes")});
WAYBILL_CALL(find_leaders_request, "findLeaders", {WAYBILL_WIRE(topic, "topic")});

} // namespace waybill::model
