// The page of limits: for every bound its key, unit, range, what it bounds, and what happens at its
// end. A new member of a struct of `limits` needs a line here; a test counts them.
#include "config/limits.hpp"

#include "config/limit_table.hpp"

namespace waybill::limit_table {

namespace {

void add_users(keys& to) {
  constexpr auto g = &limits::users;
  using m = user_limits;
  to.push_back(
      count<g, &m::connections_max>("users.connections-max", "connections", {0, 1'000'000},
                                    "Maximum connections of one user to this node; 0 is unlimited.",
                                    "Further logins are refused with limit_reached.", answered));
  to.push_back(count<g, &m::partitions_max>(
      "users.partitions-max", "partitions", {0, 1'000'000},
      "Maximum total partitions of the topics that one user manages; 0 is unlimited.",
      "Creating another topic is refused with limit_reached.", answered));
  to.push_back(count<g, &m::publish_bytes_max>(
      "users.publish-bytes-max", "bytes", {0, 64 * gib},
      "Maximum bytes per second that one user may publish to this node; 0 is unlimited.",
      "The user's confirms are delayed by up to 8 s, which slows its producers down.", none));
  to.push_back(count<g, &m::deliver_bytes_max>(
      "users.deliver-bytes-max", "bytes", {0, 64 * gib},
      "Maximum bytes per second that this node delivers to one user; 0 is unlimited.",
      "The user's deliveries are delayed, while their leases keep running.", none));
}

void add_memory(keys& to) {
  to.push_back(count<&limits::memory, &memory_limits::bytes_max>(
      "memory.bytes-max", "bytes", {0, std::uint64_t{1} << 50},
      "Total memory for the node's caches and buffers; 0 is half of the cgroup limit, or of the "
      "machine's memory.",
      "Publishers are throttled: AMQP and Kafka connections are blocked, and other publishes are "
      "refused "
      "with overloaded and can be retried.",
      limit_alarm::memory));
}

void add_storage_sizes(keys& to) {
  constexpr auto g = &limits::storage;
  using m = storage_limits;
  to.push_back(count<g, &m::generation_bytes>(
      "storage.generation-bytes", "bytes", {64 * kib, 64 * gib},
      "Maximum size of one journal generation; spare files may take the same amount again.",
      "The generation is sealed and a new one is started.", none));
  to.push_back(
      count<g, &m::generation_entries>("storage.generation-entries", "entries", {16, 100'000'000},
                                       "Maximum entries in one journal generation.",
                                       "The generation is sealed and a new one is started.", none));
  to.push_back(count<g, &m::write_buffer_bytes>(
      "storage.write-buffer-bytes", "bytes", {64 * kib, gib},
      "Size of LevelDB's write buffer per open generation, used for its table of contents and for "
      "entries of format version 1.",
      "LevelDB writes the buffer out as a table.", none));
  to.push_back(count<g, &m::block_cache_bytes>(
      "storage.block-cache-bytes", "bytes", {64 * kib, 64 * gib},
      "Size of LevelDB's block cache, shared by all generations, used for tables of contents and "
      "for entries of format version 1.",
      "The least recently used block is evicted, and read again when needed.", none));
  to.push_back(count<g, &m::open_generations_max>(
      "storage.open-generations-max", "generations", {1, 10'000},
      "Maximum sealed generations that are kept open for reading.",
      "The least recently used one is closed, and reopened when needed.", none));
  to.push_back(count<g, &m::tables_bytes_max>(
      "storage.tables-bytes-max", "bytes", {64 * kib, 64 * gib},
      "Size of the cache for the tables of contents of sealed generations.",
      "The least recently used table is evicted, and read again when needed.", none));
}

void add_storage_flow(keys& to) {
  constexpr auto g = &limits::storage;
  using m = storage_limits;
  to.push_back(count<g, &m::group_commit_bytes>(
      "storage.group-commit-bytes", "bytes", {4 * kib, gib},
      "Maximum size of one synced write; a single larger entry is written on its own.",
      "The remainder waits for the next synced write.", none));
  to.push_back(count<g, &m::pending_bytes_max>(
      "storage.pending-bytes-max", "bytes", {64 * kib, 64 * gib},
      "Maximum data waiting in memory to be written, at its size as received, for all partitions "
      "together.",
      "Further publishes are refused with overloaded and can be retried.", near));
  to.push_back(count<g, &m::empty_below_percent>(
      "storage.empty-below-percent", "percent", {0, 90},
      "A sealed generation is compacted when its share of live data falls below this.",
      "Its live entries are rewritten and synced, and then it is deleted.", none));
  to.push_back(
      count<g, &m::disk_free_min>("storage.disk-free-min", "bytes", {0, std::uint64_t{1} << 50},
                                  "Minimum free space on the disk of the data directory.",
                                  "Publishing is refused with disk_full, and the alarm disk-full "
                                  "is raised; consuming and acknowledging continue.",
                                  near));
  to.push_back(count<g, &m::tail_bytes_max>(
      "storage.tail-bytes-max", "bytes", {0, 64 * gib},
      "Size of the cache of the newest entries, for all partitions together; entries count as "
      "received, plus 12 bytes per message.",
      "The oldest entry is evicted, and read from the journal when needed.", none));
  to.push_back(span<g, &m::request_timeout>(
      "storage.request-timeout", second, hour,
      "Timeout of requests within the node, mainly those to its storage.",
      "The request fails with timed_out and can be retried; its outcome is unknown.", answered));
  to.push_back(count<g, &m::history_bytes>(
      "storage.history-bytes", "bytes", {0, std::uint64_t{1} << 50},
      "Disk space for the history of settled messages, of which auto is two fifths of the disk and "
      "0 keeps none; as much of the newest journal, or 1 GiB with auto, is kept for waybill trace.",
      "The oldest history is deleted, as it is when disk space runs low.", none));
  to.push_back(span<g, &m::erase_interval>(
      "storage.erase-interval", second, 20 * hour,
      "How often files are rewritten without the messages that were deleted permanently.",
      "Until then their bytes stay on the disk, but no reader gets them.", none));
}

void add_delivery_policy(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::lease>("delivery.lease", milliseconds{100}, 30 * day,
                                  "Default lease of a new group: how long a consumer may hold a "
                                  "message without acknowledging it or extending the lease.",
                                  "The lease expires, an attempt is counted, and the message is "
                                  "redelivered according to the group's policy.",
                                  none));
  to.push_back(count<g, &m::attempts_max>(
      "delivery.attempts-max", "attempts", {1, 1'000'000},
      "Default number of delivery attempts per message for a new group.",
      "The message becomes a dead letter of the group, with the last reason.", none));
  to.push_back(span<g, &m::delay>("delivery.delay", milliseconds{0}, day,
                                  "Default delay before the first retry for a new group.",
                                  "The message is delivered again.", none));
  to.push_back(factor<g, &m::factor>(
      "delivery.factor", {1.0, 100.0},
      "Default factor by which a new group's retry delay grows with each failed attempt.",
      "The delay stops growing at the group's maximum (delivery.delay-max).", none));
  to.push_back(span<g, &m::delay_max>("delivery.delay-max", milliseconds{0}, 7 * day,
                                      "Default maximum retry delay of a new group.",
                                      "The delay stops growing.", none));
  to.push_back(factor<g, &m::jitter>(
      "delivery.jitter", {0.0, 1.0},
      "Default random fraction of a new group's retry delay, which spreads retries out.",
      "The delay deviates from its computed value by at most this fraction.", none));
}

void add_delivery_bounds(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(count<g, &m::settled_ranges_max>(
      "delivery.settled-ranges-max", "ranges", {1, 10'000'000},
      "Maximum separate ranges of settled messages per group and partition.",
      "The group gets no messages beyond its last settled one until the gaps close, and the alarm "
      "group-held-back is raised; acks still work.",
      near));
  to.push_back(
      count<g, &m::waiting_max>("delivery.waiting-max", "messages", {1, 100'000'000},
                                "Maximum messages with failed attempts per group and partition.",
                                "The group gets only those messages until some are settled, and "
                                "the alarm group-held-back is raised; acks still work.",
                                near));
  to.push_back(count<g, &m::timed_max>(
      "delivery.timed-max", "messages", {1, 100'000'000},
      "Maximum messages with a delivery time or an expiry per partition, counting those that some "
      "group may still receive.",
      "Further such messages are refused with overloaded and can be retried.", near));
  to.push_back(count<g, &m::behind_max>("delivery.behind-max", "messages", {1, 100'000'000},
                                        "Maximum messages blocked by an earlier one with the same "
                                        "key, per ordered group and partition.",
                                        "The group gets no later messages until some are settled, "
                                        "and the alarm group-held-back is raised; acks still work.",
                                        near));
  to.push_back(count<g, &m::keys_max>("delivery.keys-max", "keys", {1, 100'000'000},
                                      "Maximum idle keys for which an ordered group remembers the "
                                      "assigned consumer, per partition.",
                                      "The key that has been idle longest is forgotten, so its "
                                      "next message may go to another consumer.",
                                      none));
  to.push_back(count<g, &m::groups_max>(
      "delivery.groups-max", "groups", {1, 100'000},
      "Maximum groups per partition; with Kafka's groups, 50 times as many.",
      "Further groups are refused with limit_reached.", near));
  to.push_back(count<g, &m::consumers_max>("delivery.consumers-max", "consumers", {1, 1'000'000},
                                           "Maximum consumers per group and partition.",
                                           "Further consumers are refused with limit_reached.",
                                           near));
  to.push_back(count<g, &m::reason_bytes_max>(
      "delivery.reason-bytes-max", "bytes", {16, 64 * kib},
      "Maximum stored length of a nack's reason.",
      "A longer reason is truncated and ends with an ellipsis.", none));
  to.push_back(count<g, &m::credit_messages_max>(
      "delivery.credit-messages-max", "messages", {1, 10'000'000},
      "Maximum prefetch of one consumer, in unacked messages; also accepted as "
      "delivery.prefetch-messages-max.",
      "A larger prefetch is refused with limit_reached.", answered));
  to.push_back(
      count<g, &m::credit_bytes_max>("delivery.credit-bytes-max", "bytes", {kib, 64 * gib},
                                     "Maximum prefetch of one consumer, in uncompressed bytes; "
                                     "also accepted as delivery.prefetch-bytes-max.",
                                     "A larger prefetch is refused with limit_reached.", answered));
  to.push_back(span<g, &m::lease_max>("delivery.lease-max", milliseconds{100}, 30 * day,
                                      "Maximum lease of a group, lease extension, and nack delay.",
                                      "A longer one is refused with bad_argument.", answered));
}

void add_delivery_seeks(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::skipped_kept>(
      "delivery.skipped-kept", milliseconds{100}, 366 * day,
      "Minimum time during which a group can seek back to unread messages that it skipped.",
      "The messages can no longer be restored, and may be deleted.", none));
  to.push_back(
      count<g, &m::skipped_ranges_max>("delivery.skipped-ranges-max", "ranges", {1, 10'000'000},
                                       "Maximum separate ranges of skipped messages that can still "
                                       "be restored, per group and partition.",
                                       "Further seeks that skip unread messages are refused with "
                                       "limit_reached, unless they skip them permanently.",
                                       answered));
}

void add_delivery_alarms(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::stuck_after>("delivery.stuck-after", milliseconds{0}, 30 * day,
                                        "How long a group may settle nothing in a partition that "
                                        "has ready or unacked messages; 0 disables the alarm.",
                                        "The alarm group-stuck is raised; nothing else happens.",
                                        none));
  to.push_back(count<g, &m::dead_letters_alarm>(
      "delivery.dead-letters-alarm", "dead letters", {0, 100'000'000},
      "How many new dead letters a group may accumulate in one partition before someone inspects "
      "them; 0 disables the alarm.",
      "The alarm dead-letters-growing is raised; nothing else happens.", none));
}

void add_delivery_kinds(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(count<g, &m::filter_ahead_max>(
      "delivery.filter-ahead-max", "messages", {1, 1'000'000},
      "How many matching messages a group's filter finds ahead of its consumers, per partition.",
      "Later messages are examined when consumers have taken some; nothing is refused.", none));
  to.push_back(count<g, &m::ranked_max>(
      "delivery.priority-ahead-max", "messages", {1, 100'000'000},
      "How many waiting messages a group with priorities sorts, per partition.",
      "Later messages are sorted when consumers have taken some; nothing is refused.", none));
  to.push_back(count<g, &m::undecided_max>(
      "delivery.undecided-max", "messages", {1, 100'000},
      "Maximum prepared messages without a decision per partition.",
      "Further prepares are refused with overloaded and can be retried.", near));
  to.push_back(count<g, &m::rolled_back_ranges_max>(
      "delivery.rolled-back-ranges-max", "ranges", {20, 1'000'000},
      "Maximum ranges of rolled-back messages per partition that are not in the state store; above "
      "60% of this, the oldest move there once every group has passed them.",
      "Further prepares are refused with overloaded and can be retried.", near));
  to.push_back(span<g, &m::undecided_alarm_after>(
      "delivery.undecided-alarm-after", milliseconds{0}, 30 * day,
      "How long a prepared message may wait for its decision; 0 disables the alarm.",
      "The alarm transaction-undecided is raised; no timeout decides.", none));
}

void add_producers(keys& to) {
  constexpr auto g = &limits::producers;
  using m = producer_limits;
  to.push_back(count<g, &m::request_keys_max>(
      "producers.request-keys-max", "keys", {1, 1'000'000},
      "Maximum idempotency keys of HTTP requests that one partition remembers.",
      "The oldest key is forgotten; if none is ten minutes old yet, further keys are refused with "
      "overloaded.",
      answered));
  to.push_back(count<g, &m::producers_max>(
      "producers.producers-max", "producers", {1, 10'000'000},
      "Maximum producers that one partition remembers.",
      "Producers with random names are forgotten; a new chosen name is refused with limit_reached "
      "until `waybill topic release-producer` makes room; the alarm counts only chosen names.",
      near));
  to.push_back(count<g, &m::remembered_batches>(
      "producers.remembered-batches", "batches", {1, 1'000'000},
      "How many recent batches per producer one partition remembers for deduplication.",
      "A retry of an older batch fails with too_old_to_know, and is never stored as new.",
      answered));
  to.push_back(span<g, &m::age_max>(
      "producers.age-max", minute, 3'650 * day,
      "How long an idle producer is remembered, unless its name was chosen.",
      "The producer is forgotten; its next publish fails with unknown_producer.", answered));
}

void add_partitions(keys& to) {
  constexpr auto g = &limits::partitions;
  using m = partition_limits;
  to.push_back(count<g, &m::topics_max>(
      "partitions.topics-max", "topics", {1, 1'000'000}, "Maximum number of topics.",
      "Creating another topic is refused with limit_reached.", near));
  to.push_back(count<g, &m::partitions_max>(
      "partitions.partitions-max", "partitions", {1, 100'000}, "Maximum partitions per topic.",
      "Creating a topic with more is refused with limit_reached.", answered));
  to.push_back(count<g, &m::partitions_total_max>(
      "partitions.partitions-total-max", "partitions", {1, 1'000'000},
      "Maximum partitions on this node, for all topics together.",
      "Creating a topic beyond it is refused with limit_reached.", near));
  to.push_back(count<g, &m::waiting_max>(
      "partitions.waiting-max", "requests", {1, 10'000'000},
      "Maximum requests waiting to be committed, per partition.",
      "Further publishes are refused with overloaded and can be retried.", near));
  to.push_back(
      count<g, &m::checkpoint_bytes>("partitions.checkpoint-bytes", "bytes", {64 * kib, 16 * gib},
                                     "Amount of log that a partition writes between checkpoints.",
                                     "The partition's state is written as a checkpoint.", none));
  to.push_back(span<g, &m::checkpoint_interval>(
      "partitions.checkpoint-interval", milliseconds{10}, hour,
      "Maximum time between checkpoints of a partition that is changing.",
      "The partition's state is written as a checkpoint.", none));
  to.push_back(span<g, &m::retention_interval>(
      "partitions.retention-interval", milliseconds{10}, hour,
      "Interval at which each partition applies its topic's retention.",
      "Retention is applied; an alarm is raised at least one interval before unread messages are "
      "deleted.",
      none));
  to.push_back(
      span<g, &m::audit_interval>("partitions.audit-interval", milliseconds{0}, 30 * day,
                                  "Interval at which a leader audits each of its partitions in the "
                                  "background; 0 disables this.",
                                  "Partitions are audited one by one, using at most a tenth of the "
                                  "time; a mismatch raises the alarm books-unbalanced.",
                                  none));
}

void add_links(keys& to) {
  constexpr auto g = &limits::links;
  using m = link_limits;
  to.push_back(
      count<g, &m::connections_max>("links.connections-max", "connections", {1, 100'000},
                                    "Maximum concurrent connections between nodes.",
                                    "Further connections are closed immediately, and the alarm "
                                    "link-refused is raised; existing ones are unaffected.",
                                    near));
  to.push_back(span<g, &m::greeting_timeout>(
      "links.greeting-timeout", milliseconds{100}, minute,
      "Timeout for another node to identify itself on a new connection.",
      "The connection is closed, and the alarm link-refused is raised.", answered));
  to.push_back(count<g, &m::message_bytes_max>(
      "links.message-bytes-max", "bytes", {64 * kib, gib},
      "Maximum size of one message between nodes.",
      "The sender of a larger one is refused, and the alarm link-refused is raised.", answered));
  to.push_back(count<g, &m::gathered_bytes_max>(
      "links.gathered-bytes-max", "bytes", {64 * kib, 64 * gib},
      "Maximum total size, once complete, of the partly received messages from one node.",
      "The other node holds further messages back until one is complete; if it does not, its link "
      "is closed and the alarm link-refused is raised.",
      answered));
  to.push_back(
      count<g, &m::waiting_bytes_max>("links.waiting-bytes-max", "bytes", {64 * kib, 64 * gib},
                                      "Maximum data queued for sending to one other node.",
                                      "The link is closed and reopened, and the alarm link-refused "
                                      "is raised; no confirmed message is lost.",
                                      near));
  to.push_back(count<g, &m::actors_max>(
      "links.actors-max", "actors", {16, 100'000'000},
      "Maximum leaders, replicas and sessions of one other node that this node tracks.",
      "The link is closed and reopened, and the alarm link-refused is raised.", answered));
}

void add_supervision(keys& to) {
  constexpr auto g = &limits::supervision;
  using m = supervision_limits;
  to.push_back(count<g, &m::restarts_max>(
      "supervision.restarts-max", "restarts", {0, 1'000},
      "Maximum restarts of a failed actor within supervision.restarts-within.",
      "Its supervisor fails too; at the top level, the node stops and logs the reason.", each));
  to.push_back(span<g, &m::restarts_within>("supervision.restarts-within", milliseconds{100}, day,
                                            "Time window in which an actor's failures are counted.",
                                            "Older failures no longer count.", none));
  to.push_back(count<g, &m::restarts_alarm>(
      "supervision.restarts-alarm", "restarts", {0, 1'000},
      "How many restarts of one component within supervision.restarts-within are tolerated without "
      "an alarm.",
      "The alarm restarts-often is raised; nothing else happens.", none));
}

void add_extensions(keys& to) {
  constexpr auto g = &limits::extensions;
  using m = extension_limits;
  to.push_back(span<g, &m::interceptor_timeout>(
      "extensions.interceptor-timeout", milliseconds{10}, 10 * minute,
      "Timeout of an interceptor for one batch.",
      "The batch is refused with extension_failed and can be retried, and the alarm "
      "interceptor-late is raised; it is never accepted unchecked.",
      answered));
  to.push_back(span<g, &m::redelivery_timeout>(
      "extensions.redelivery-timeout", milliseconds{10}, 10 * minute,
      "Timeout of a redelivery policy for one failed message.",
      "The group's own policy applies, and the alarm policy-late is raised.", none));
  to.push_back(span<g, &m::listener_timeout>("extensions.listener-timeout", milliseconds{10}, hour,
                                             "Timeout of a listener for one alarm or dead letter.",
                                             "The notification counts as missed, the alarm "
                                             "sink-behind is raised, and the next one is sent.",
                                             none));
  to.push_back(count<g, &m::waiting_max>(
      "extensions.waiting-max", "messages", {1, 1'000'000},
      "Maximum alarms or dead letters queued for one listener.",
      "Further notifications count as missed, and the alarm sink-behind is raised.", none));
}

void add_trash(keys& to) {
  constexpr auto g = &limits::trash;
  using m = trash_limits;
  to.push_back(span<g, &m::keep>(
      "trash.keep", milliseconds{0}, 366 * day,
      "How long discarded messages can be restored, unless their topic says otherwise; 0 disables "
      "the trash.",
      "The messages can no longer be restored, and may be deleted.", none));
  to.push_back(count<g, &m::bytes_max>(
      "trash.bytes-max", "bytes", {0, std::uint64_t{1} << 50},
      "Maximum disk space that the trash keeps on this node; 0 is a tenth of the disk.",
      "The oldest items are evicted, those of routine causes first.", none));
  to.push_back(count<g, &m::dead_letters_max>(
      "trash.dead-letters-max", "messages", {1, 100'000'000},
      "Maximum dead letters in the trash on this node; each takes about 100 bytes of memory.",
      "The oldest items are evicted, those of routine causes first.", none));
}

keys make_keys() {
  keys all;
  add_net(all);
  add_users(all);
  add_http(all);
  add_amqp(all);
  add_kafka(all);
  add_memory(all);
  add_storage_sizes(all);
  add_storage_flow(all);
  add_delivery_policy(all);
  add_delivery_bounds(all);
  add_delivery_seeks(all);
  add_delivery_alarms(all);
  add_delivery_kinds(all);
  add_trash(all);
  add_producers(all);
  add_partitions(all);
  add_links(all);
  add_supervision(all);
  add_extensions(all);
  return all;
}

} // namespace

} // namespace waybill::limit_table

namespace waybill {

std::span<const limit_key> limit_keys() {
  static const auto all = limit_table::make_keys();
  return all;
}

} // namespace waybill
