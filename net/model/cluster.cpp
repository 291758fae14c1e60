// The tables of nodes, alarms, adoptions and AMQP declarations, and of their calls.
#include "net/model/call_table.hpp"
#include "net/model/node_health.hpp"

#include <algorithm>

namespace waybill {

namespace {

std::uint64_t known_gone(const forced_info& forced) {
  const auto gone_to = forced.has_committed ? forced.last_index : forced.committed.index.value;
  return gone_to - std::min(gone_to, forced.last_index);
}
std::string adopted_id_text(const adopted_topic_info& topic) { return std::to_string(topic.id); }
std::string plan_text(const adoption_info& adoption) { return std::to_string(adoption.plan); }

} // namespace

WAYBILL_TABLE(node_stats, "", "",
              {
                  WAYBILL_WIRE(process, "process"),
                  WAYBILL_WIRE(machine, "machine"),
                  WAYBILL_WIRE(started, "started"),
                  WAYBILL_WIRE(cpu_user, "cpuUserUs"),
                  WAYBILL_WIRE(cpu_system, "cpuSystemUs"),
                  WAYBILL_WIRE(memory_bytes, "memoryBytes"),
                  WAYBILL_WIRE(memory_peak_bytes, "memoryPeakBytes"),
                  WAYBILL_WIRE(syncs, "syncs"),
              });

WAYBILL_TABLE(node_info, "", "",
              {
                  WAYBILL_FIELD(name, "name", "node"),
                  WAYBILL_FIELD(clients, "clients", "clients", "HOST:PORT, where clients connect"),
                  WAYBILL_FIELD(actors, "actors", "nodes", "HOST:PORT, where other nodes connect"),
                  WAYBILL_FIELD(rack, "rack", "rack"),
                  WAYBILL_FIELD(started, "started", "started"),
                  WAYBILL_WIRE(reachable, "reachable"),
                  WAYBILL_FIELD(release, "release", "release", "Empty if unknown"),
                  WAYBILL_FIELD(cluster_version, "clusterVersion", "cluster_version",
                                "As far as this node knows; 0 if unknown"),
                  WAYBILL_FIELD(format, "format", "format",
                                "The format version of its data directory; 0 if unknown"),
                  WAYBILL_WIRE(cluster_version_max, "clusterVersionMax"),
                  WAYBILL_FIELD(membership, "membership", "membership",
                                "`active`, `draining` or `removed`; empty if unknown"),
              });

WAYBILL_TABLE(forced_info, "", "",
              {
                  WAYBILL_FIELD(epoch, "epoch", "epoch"),
                  WAYBILL_FIELD(last_index, "lastIndex", "last_index",
                                "The end of its log: all later entries are gone"),
                  WAYBILL_FIELD(next_offset, "nextOffset", "next_offset"),
                  WAYBILL_FIELD(committed, "committed", "committed",
                                "At least this much was committed before"),
                  WAYBILL_FIELD(has_committed, "hasCommitted", "has_committed"),
                  model::computed<known_gone>("known_gone",
                                              "Committed entries that are known to be lost"),
              });

WAYBILL_TABLE(adoption_wish, "", "",
              {
                  WAYBILL_WIRE(dry_run, "dryRun"),
                  WAYBILL_WIRE(topics, "topics"),
                  WAYBILL_WIRE(names, "names").sent_with("topic name"),
                  WAYBILL_WIRE(replicas, "replicas"),
                  WAYBILL_WIRE(shown, "shown"),
              });

WAYBILL_TABLE(adopted_partition_info, "", "",
              {
                  WAYBILL_FIELD(partition, "number", "partition"),
                  WAYBILL_FIELD(leader, "leader", "leader"),
                  WAYBILL_FIELD(replicas, "replicas", "replicas"),
                  WAYBILL_FIELD(next_offset, "nextOffset", "next_offset"),
                  WAYBILL_FIELD(found, "found", "copies", "Sound replicas that were found"),
                  WAYBILL_FIELD(may_lack, "mayLack", "may_lack",
                                "Replicas that were not found may have more confirmed messages"),
              });

WAYBILL_TABLE(adopted_topic_info, "", "",
              {
                  WAYBILL_FIELD(id, "id", "id", model::large_id_help),
                  model::computed<adopted_id_text>("id_text"),
                  WAYBILL_FIELD(was, "was", "was", "Its previous name; empty if unknown"),
                  WAYBILL_FIELD(name, "name", "topic"),
                  WAYBILL_FIELD(hindrance, "hindrance", "hindrance",
                                "Why it is not adopted; empty if it is"),
                  WAYBILL_FIELD(was_deleted, "wasDeleted", "was_deleted"),
                  WAYBILL_FIELD(partitions, "partitions", "partitions"),
              });

WAYBILL_TABLE(adoption_info, "", "",
              {
                  WAYBILL_FIELD(topics, "topics", "topics"),
                  WAYBILL_FIELD(silent, "silent", "silent",
                                "Nodes that did not report their replicas"),
                  WAYBILL_WIRE(plan, "plan"),
                  model::computed<plan_text>("plan"),
                  WAYBILL_WIRE(is_other, "isOther"),
              });

WAYBILL_TABLE(alarm_info, "", "",
              {
                  WAYBILL_FIELD(name, "name", "alarm"),
                  WAYBILL_FIELD(subject, "subject", "subject"),
                  WAYBILL_FIELD(level, "level", "level").one_of("notice warning critical"),
                  WAYBILL_FIELD(raised, "raised", "raised"),
                  WAYBILL_FIELD(since, "since", "since"),
                  WAYBILL_FIELD(at, "at", "at"),
                  WAYBILL_FIELD(detail, "detail", "detail"),
                  WAYBILL_FIELD(advice, "advice", "advice"),
                  WAYBILL_WIRE(number, "number"),
              });

WAYBILL_TABLE(alarm_list, "", "",
              {
                  WAYBILL_WIRE(started, "started"),
                  WAYBILL_WIRE(last, "last"),
                  WAYBILL_WIRE(raised, "raised"),
                  WAYBILL_WIRE(unlisted, "unlisted"),
                  WAYBILL_WIRE(changes, "changes"),
                  WAYBILL_WIRE(missed, "missed"),
              });

WAYBILL_TABLE(amqp_exchange_info, "AmqpExchange", "",
              {
                  WAYBILL_FIELD(name, "name", "name").as_bytes(model::if_binary::base64_beside),
                  WAYBILL_FIELD(type, "type", "type"),
                  WAYBILL_FIELD(bindings, "bindings", "bindings"),
                  WAYBILL_FIELD(unroutable, "unroutable", "unroutable",
                                "Messages that this node has dropped since it started"),
                  WAYBILL_FIELD(vhost, "vhost", "vhost"),
              });

WAYBILL_TABLE(amqp_queue_info, "", "",
              {
                  WAYBILL_FIELD(name, "name", "name").as_bytes(model::if_binary::base64_beside),
                  WAYBILL_FIELD(topic, "topic", "topic"),
                  WAYBILL_FIELD(bindings, "bindings", "bindings"),
                  WAYBILL_FIELD(exclusive, "exclusive", "exclusive"),
                  WAYBILL_FIELD(auto_delete, "autoDelete", "auto_delete"),
                  WAYBILL_FIELD(arguments, "arguments", "arguments"),
                  WAYBILL_FIELD(vhost, "vhost", "vhost"),
                  WAYBILL_FIELD(policy, "policy", "policy", "The policy that applies; empty: none"),
              });

WAYBILL_TABLE(amqp_info, "", "",
              {WAYBILL_WIRE(exchanges, "exchanges"), WAYBILL_WIRE(queues, "queues")});

} // namespace waybill

namespace waybill::model {

WAYBILL_METHOD(list_nodes_request, "listNodes");
WAYBILL_METHOD(find_nodes_request, "findNodes");
WAYBILL_METHOD(describe_amqp_request, "describeAmqp");
WAYBILL_CALL(node_stats_request, "nodeStats", {WAYBILL_WIRE(reset_memory_peak, "resetMemoryPeak")});
WAYBILL_CALL(finalize_request, "finalizeCluster", {WAYBILL_WIRE(dry_run, "dryRun")});
WAYBILL_CALL(set_membership_request, "setMembership",
             {WAYBILL_WIRE(node, "node"), WAYBILL_WIRE(state, "state")});
WAYBILL_CALL(move_partition_request, "movePartition",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(nodes, "nodes"),
             });
WAYBILL_CALL(force_leader_request, "forceLeader",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(node, "node"),
             });
WAYBILL_CALL(adopt_request, "adoptCopies", {WAYBILL_WIRE(options, ".")});
WAYBILL_CALL(alarms_request, "alarms",
             {
                 WAYBILL_WIRE(started, "started"),
                 WAYBILL_WIRE(after, "after"),
                 WAYBILL_WIRE(wait, "waitMs"),
             });
WAYBILL_CALL(peer_alarms_request, "peerAlarms", {WAYBILL_WIRE(node, "node")});
WAYBILL_TABLE(stop_permission, "", "",
              {WAYBILL_WIRE(can_stop, "canStop"), WAYBILL_WIRE(text, "text"),
               WAYBILL_WIRE(is_final, "isFinal")});
WAYBILL_CALL(can_stop_request, "canStop", {WAYBILL_WIRE(reserve, "reserve")});
WAYBILL_CALL(tell_alarms_request, "tellAlarms",
             {
                 WAYBILL_WIRE(source, "source"),
                 WAYBILL_WIRE(alarms, "alarms"),
                 WAYBILL_WIRE(stays, "staysMs"),
             });

} // namespace waybill::model
