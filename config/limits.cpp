// The page of limits: for every bound its key, unit, range, what it bounds, and what happens at its
// end. A new member of a struct of `limits` needs a line here; a test counts them.
#include "config/limits.hpp"

#include "config/limit_table.hpp"

namespace waybill::limit_table {

namespace {

void add_users(keys& to) {
  constexpr auto g = &limits::users;
  using m = user_limits;
  to.push_back(count<g, &m::connections_max>(
      "users.connections-max", "connections", {0, 1'000'000},
      "How many connections one user may have to this node; 0: any number.",
      "A further login is refused with limit_reached.", answered));
  to.push_back(count<g, &m::partitions_max>(
      "users.partitions-max", "partitions", {0, 1'000'000},
      "How many partitions the topics that one user manages may have together; 0: any number.",
      "Making a further topic is refused with limit_reached.", answered));
  to.push_back(count<g, &m::publish_bytes_max>(
      "users.publish-bytes-max", "bytes", {0, 64 * gib},
      "How many bytes a second one user may publish to this node; 0: any number.",
      "Its receipts wait, 8 s at the most, so that its producers slow down.", none));
  to.push_back(count<g, &m::deliver_bytes_max>(
      "users.deliver-bytes-max", "bytes", {0, 64 * gib},
      "How many bytes a second this node delivers to one user; 0: any number.",
      "Its deliveries wait, while their leases run.", none));
}

void add_memory(keys& to) {
  to.push_back(count<&limits::memory, &memory_limits::bytes_max>(
      "memory.bytes-max", "bytes", {0, std::uint64_t{1} << 50},
      "What the node's caches and buffers may take together; 0: half of its cgroup's limit, or of "
      "the machine's memory.",
      "Publishers are held back: AMQP connections are blocked, and other publishes are refused "
      "with overloaded and may be repeated.",
      limit_alarm::memory));
}

void add_storage_sizes(keys& to) {
  constexpr auto g = &limits::storage;
  using m = storage_limits;
  to.push_back(count<g, &m::generation_bytes>(
      "storage.generation-bytes", "bytes", {64 * kib, 64 * gib},
      "How large the files of one generation of the journal grow; as much again may wait in spare "
      "files.",
      "The generation is sealed and the next one takes over.", none));
  to.push_back(count<g, &m::generation_entries>(
      "storage.generation-entries", "entries", {16, 100'000'000},
      "How many entries one generation of the journal holds.",
      "The generation is sealed and the next one takes over.", none));
  to.push_back(count<g, &m::write_buffer_bytes>(
      "storage.write-buffer-bytes", "bytes", {64 * kib, gib},
      "LevelDB's write buffer, for each open generation: for its table of contents, and entries of "
      "format version 1.",
      "LevelDB writes the buffer out as a table.", none));
  to.push_back(count<g, &m::block_cache_bytes>(
      "storage.block-cache-bytes", "bytes", {64 * kib, 64 * gib},
      "LevelDB's cache of blocks, for all generations together: tables of contents, and entries of "
      "format version 1.",
      "The block used longest ago leaves the cache and is read again when needed.", none));
  to.push_back(count<g, &m::open_generations_max>(
      "storage.open-generations-max", "generations", {1, 10'000},
      "How many sealed generations are kept open for reading.",
      "The one used longest ago is closed and opened again when needed.", none));
  to.push_back(count<g, &m::tables_bytes_max>(
      "storage.tables-bytes-max", "bytes", {64 * kib, 64 * gib},
      "The tables of contents of sealed generations kept in memory.",
      "The table used longest ago leaves memory and is read again when needed.", none));
}

void add_storage_flow(keys& to) {
  constexpr auto g = &limits::storage;
  using m = storage_limits;
  to.push_back(count<g, &m::group_commit_bytes>(
      "storage.group-commit-bytes", "bytes", {4 * kib, gib},
      "How much one synced write gathers; a single larger entry is written alone.",
      "What is left waits for the next synced write.", none));
  to.push_back(count<g, &m::pending_bytes_max>(
      "storage.pending-bytes-max", "bytes", {64 * kib, 64 * gib},
      "What waits in memory to be written, as it came, for all partitions together.",
      "A further publish is refused with overloaded and may be repeated.", near));
  to.push_back(count<g, &m::empty_below_percent>(
      "storage.empty-below-percent", "percent", {0, 90},
      "How little of a sealed generation may still be live before it is emptied.",
      "Its live entries are written again, synced, and then it is destroyed.", none));
  to.push_back(count<g, &m::disk_free_min>(
      "storage.disk-free-min", "bytes", {0, std::uint64_t{1} << 50},
      "How much space must stay free on the disk of the data directory.",
      "Publishing is refused with disk_full, with the alarm disk-full; reading and acknowledging "
      "go on.",
      near));
  to.push_back(count<g, &m::tail_bytes_max>(
      "storage.tail-bytes-max", "bytes", {0, 64 * gib},
      "The newest entries kept in memory, as they came and with 12 bytes for each message, for all "
      "partitions together.",
      "The oldest of them leaves memory and is read from the journal when needed.", none));
  to.push_back(span<g, &m::request_timeout>(
      "storage.request-timeout", second, hour,
      "How long one part of the node waits for another, its storage above all.",
      "The request ends with timed_out and may be repeated; its outcome counts as unknown.",
      answered));
  to.push_back(count<g, &m::history_bytes>(
      "storage.history-bytes", "bytes", {0, std::uint64_t{1} << 50},
      "How much of the journal's end stays for waybill trace, although every group has settled "
      "what "
      "is in it; 0: nothing stays, and nothing is written for it.",
      "What lies further back is dropped; when the disk runs low, all of it is, the oldest first.",
      none));
}

void add_delivery_policy(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::lease>(
      "delivery.lease", milliseconds{100}, 30 * day,
      "How long a consumer of a new group may work on a message before it extends its lease.",
      "The lease ends, an attempt is counted, and the message is delivered again by policy.",
      none));
  to.push_back(count<g, &m::attempts_max>(
      "delivery.attempts-max", "attempts", {1, 1'000'000},
      "How often a new group tries to process one message.",
      "The message becomes a dead letter of the group, with the last reason.", none));
  to.push_back(
      span<g, &m::delay>("delivery.delay", milliseconds{0}, day,
                         "How long a new group waits after a message's first failed attempt.",
                         "The message is delivered again.", none));
  to.push_back(factor<g, &m::factor>(
      "delivery.factor", {1.0, 100.0},
      "By how much a new group's delay grows from one failed attempt to the next.",
      "The delay stops growing at the group's longest delay (delivery.delay-max).", none));
  to.push_back(
      span<g, &m::delay_max>("delivery.delay-max", milliseconds{0}, 7 * day,
                             "How long the delay between two attempts of a new group grows.",
                             "The delay stays at this length.", none));
  to.push_back(factor<g, &m::jitter>(
      "delivery.jitter", {0.0, 1.0},
      "Which part of a new group's delay is drawn at random, so that retries spread out.",
      "The delay leaves its computed length by this part of it at the most.", none));
}

void add_delivery_bounds(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(count<g, &m::settled_ranges_max>(
      "delivery.settled-ranges-max", "ranges", {1, 10'000'000},
      "How many separate ranges of settled messages one group keeps in one partition.",
      "The group gets nothing beyond its last settled message until ranges close, with the alarm "
      "group-held-back; acks go on.",
      near));
  to.push_back(count<g, &m::waiting_max>(
      "delivery.waiting-max", "messages", {1, 100'000'000},
      "How many messages with failed attempts wait in one group and partition.",
      "The group gets only those until some are settled, with the alarm group-held-back; acks go "
      "on.",
      near));
  to.push_back(count<g, &m::timed_max>(
      "delivery.timed-max", "messages", {1, 100'000'000},
      "How many messages that came with a time to be delivered at or to expire at, and that some "
      "group may still get, one partition holds.",
      "A further one is refused with overloaded and may be repeated.", near));
  to.push_back(count<g, &m::behind_max>(
      "delivery.behind-max", "messages", {1, 100'000'000},
      "How many messages of one ordered group and partition wait behind an earlier one of their "
      "key.",
      "The group gets nothing beyond them until some are settled, with the alarm group-held-back; "
      "acks go on.",
      near));
  to.push_back(count<g, &m::keys_max>(
      "delivery.keys-max", "keys", {1, 100'000'000},
      "For how many keys without a message an ordered group remembers, in one partition, which "
      "consumer had them.",
      "The key that is idle for the longest is forgotten: its next message may go to another "
      "consumer.",
      none));
  to.push_back(count<g, &m::groups_max>("delivery.groups-max", "groups", {1, 100'000},
                                        "How many groups may read one partition.",
                                        "A further group is refused with limit_reached.", near));
  to.push_back(
      count<g, &m::consumers_max>("delivery.consumers-max", "consumers", {1, 1'000'000},
                                  "How many consumers may share one group in one partition.",
                                  "A further consumer is refused with limit_reached.", near));
  to.push_back(count<g, &m::reason_bytes_max>(
      "delivery.reason-bytes-max", "bytes", {16, 64 * kib},
      "How much of the reason of a nack is kept.",
      "A longer reason is cut, and the cut is marked by an ellipsis.", none));
  to.push_back(count<g, &m::credit_messages_max>(
      "delivery.credit-messages-max", "messages", {1, 10'000'000},
      "How many messages one consumer may ask to hold unsettled at once.",
      "A greater grant is refused with limit_reached.", answered));
  to.push_back(count<g, &m::credit_bytes_max>(
      "delivery.credit-bytes-max", "bytes", {kib, 64 * gib},
      "How many bytes of messages, decompressed, one consumer may ask to hold unsettled at once.",
      "A greater grant is refused with limit_reached.", answered));
  to.push_back(span<g, &m::lease_max>(
      "delivery.lease-max", milliseconds{100}, 30 * day,
      "The longest lease of a group, the furthest extension, and the longest delay of a nack.",
      "A longer one is refused with bad_argument.", answered));
}

void add_delivery_seeks(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::skipped_kept>(
      "delivery.skipped-kept", milliseconds{100}, 366 * day,
      "How long, at the least, what a seek skipped unread comes back when its group seeks back.",
      "It does not come back any more, and may be dropped.", none));
  to.push_back(count<g, &m::skipped_ranges_max>(
      "delivery.skipped-ranges-max", "ranges", {1, 10'000'000},
      "How many separate ranges of messages, skipped by seeks, one group keeps in one partition "
      "so that they can come back.",
      "A further seek that skips unread messages is refused with limit_reached, unless it skips "
      "them for good.",
      answered));
}

void add_delivery_alarms(keys& to) {
  constexpr auto g = &limits::delivery;
  using m = delivery_limits;
  to.push_back(span<g, &m::stuck_after>(
      "delivery.stuck-after", milliseconds{0}, 30 * day,
      "How long nothing of a group may be settled in one partition while messages are ready or "
      "with consumers; 0 is for ever.",
      "The alarm group-stuck is raised; nothing else happens.", none));
  to.push_back(count<g, &m::dead_letters_alarm>(
      "delivery.dead-letters-alarm", "dead letters", {0, 100'000'000},
      "How many dead letters a group may get in one partition until somebody looks at them; 0 is "
      "any number.",
      "The alarm dead-letters-growing is raised; nothing else happens.", none));
}

void add_producers(keys& to) {
  constexpr auto g = &limits::producers;
  using m = producer_limits;
  to.push_back(count<g, &m::request_keys_max>(
      "producers.request-keys-max", "keys", {1, 1'000'000},
      "How many idempotency keys of requests over HTTP one partition remembers.",
      "The oldest is forgotten; while none is ten minutes old, a further one is refused with "
      "overloaded.",
      answered));
  to.push_back(count<g, &m::producers_max>(
      "producers.producers-max", "producers", {1, 10'000'000},
      "How many producers one partition remembers.",
      "One whose name was drawn at random is forgotten, else the one unused for longest; its next "
      "publish is answered unknown_producer; the alarm counts chosen names alone.",
      near));
  to.push_back(count<g, &m::remembered_batches>(
      "producers.remembered-batches", "batches", {1, 1'000'000},
      "How many of a producer's last batches one partition remembers.",
      "A repeat of an older batch is answered too_old_to_know and never taken as new.", answered));
  to.push_back(span<g, &m::age_max>(
      "producers.age-max", minute, 3'650 * day,
      "How long a producer that publishes nothing is remembered.",
      "The producer is forgotten; its next publish is answered unknown_producer.", answered));
}

void add_partitions(keys& to) {
  constexpr auto g = &limits::partitions;
  using m = partition_limits;
  to.push_back(count<g, &m::topics_max>(
      "partitions.topics-max", "topics", {1, 1'000'000}, "How many topics the node may have.",
      "Creating a further topic is refused with limit_reached.", near));
  to.push_back(count<g, &m::partitions_max>(
      "partitions.partitions-max", "partitions", {1, 100'000},
      "How many partitions one topic may have.",
      "Creating a topic with more is refused with limit_reached.", answered));
  to.push_back(count<g, &m::partitions_total_max>(
      "partitions.partitions-total-max", "partitions", {1, 1'000'000},
      "How many partitions the node may hold, of all topics together.",
      "Creating a topic beyond it is refused with limit_reached.", near));
  to.push_back(count<g, &m::waiting_max>(
      "partitions.waiting-max", "requests", {1, 10'000'000},
      "How many requests of one partition may wait to be committed.",
      "A further publish is refused with overloaded and may be repeated.", near));
  to.push_back(count<g, &m::checkpoint_bytes>(
      "partitions.checkpoint-bytes", "bytes", {64 * kib, 16 * gib},
      "How much log a partition writes from one checkpoint to the next.",
      "The partition's state is written as a checkpoint.", none));
  to.push_back(span<g, &m::checkpoint_interval>(
      "partitions.checkpoint-interval", milliseconds{10}, hour,
      "How long a partition that changes goes without a checkpoint.",
      "The partition's state is written as a checkpoint.", none));
  to.push_back(span<g, &m::retention_interval>(
      "partitions.retention-interval", milliseconds{10}, hour,
      "How long a partition goes without a look at what its topic's retention drops or keeps.",
      "It looks; people are told one look at least before what is unread goes.", none));
  to.push_back(span<g, &m::audit_interval>(
      "partitions.audit-interval", milliseconds{0}, 30 * day,
      "How long the books of a partition go unchecked by the node that leads it; 0 is for ever.",
      "They are audited, one partition at a time and at most a tenth of the time; a difference "
      "raises the alarm books-unbalanced.",
      none));
}

void add_links(keys& to) {
  constexpr auto g = &limits::links;
  using m = link_limits;
  to.push_back(count<g, &m::connections_max>(
      "links.connections-max", "connections", {1, 100'000},
      "How many connections between nodes there may be at the same time.",
      "A further one is closed at once, with the alarm link-refused; those that exist go on.",
      near));
  to.push_back(span<g, &m::greeting_timeout>(
      "links.greeting-timeout", milliseconds{100}, minute,
      "How long a connection between nodes may take to say which node it comes from.",
      "The connection is closed, with the alarm link-refused.", answered));
  to.push_back(count<g, &m::message_bytes_max>(
      "links.message-bytes-max", "bytes", {64 * kib, gib},
      "What one message between two nodes may weigh.",
      "Who sends a larger one is refused, with the alarm link-refused.", answered));
  to.push_back(count<g, &m::gathered_bytes_max>(
      "links.gathered-bytes-max", "bytes", {64 * kib, 64 * gib},
      "What one node's messages that have come in part may weigh together when they are whole.",
      "The other node waits with a further message until one of these is whole; if it does not, "
      "its link is cut, with the alarm link-refused.",
      answered));
  to.push_back(count<g, &m::waiting_bytes_max>(
      "links.waiting-bytes-max", "bytes", {64 * kib, 64 * gib},
      "What may wait to be sent to one other node.",
      "The link is cut, with the alarm link-refused, and begins anew; nothing confirmed is lost.",
      near));
  to.push_back(count<g, &m::actors_max>(
      "links.actors-max", "actors", {16, 100'000'000},
      "How many leaders, replicas and sessions of one other node this node knows.",
      "The link is cut, with the alarm link-refused, and begins anew.", answered));
}

void add_supervision(keys& to) {
  constexpr auto g = &limits::supervision;
  using m = supervision_limits;
  to.push_back(count<g, &m::restarts_max>(
      "supervision.restarts-max", "restarts", {0, 1'000},
      "How often a failed actor is started again within supervision.restarts-within.",
      "The parent fails in its turn; at the top the node stops, and says why.", each));
  to.push_back(span<g, &m::restarts_within>(
      "supervision.restarts-within", milliseconds{100}, day,
      "The span of time in which failures of an actor are counted together.",
      "A failure that lies further back no longer counts.", none));
  to.push_back(count<g, &m::restarts_alarm>(
      "supervision.restarts-alarm", "restarts", {0, 1'000},
      "How often one part may be started again within supervision.restarts-within.",
      "The alarm restarts-often is raised; nothing else happens.", none));
}

void add_extensions(keys& to) {
  constexpr auto g = &limits::extensions;
  using m = extension_limits;
  to.push_back(span<g, &m::interceptor_timeout>(
      "extensions.interceptor-timeout", milliseconds{10}, 10 * minute,
      "How long an interceptor may take for one batch.",
      "The batch is refused with extension_failed and may be repeated, with the alarm "
      "interceptor-late; it never passes unseen.",
      answered));
  to.push_back(span<g, &m::redelivery_timeout>(
      "extensions.redelivery-timeout", milliseconds{10}, 10 * minute,
      "How long a redelivery policy may take for one failed message.",
      "The group's own policy counts, with the alarm policy-late.", none));
  to.push_back(span<g, &m::listener_timeout>(
      "extensions.listener-timeout", milliseconds{10}, hour,
      "How long a listener may take for one alarm or dead letter.",
      "It counts as not told, with the alarm sink-behind, and the next one follows.", none));
  to.push_back(count<g, &m::waiting_max>(
      "extensions.waiting-max", "messages", {1, 1'000'000},
      "How many alarms or dead letters may wait to be told to one listener.",
      "A further one counts as not told, with the alarm sink-behind.", none));
}

keys make_keys() {
  keys all;
  add_net(all);
  add_users(all);
  add_http(all);
  add_amqp(all);
  add_memory(all);
  add_storage_sizes(all);
  add_storage_flow(all);
  add_delivery_policy(all);
  add_delivery_bounds(all);
  add_delivery_seeks(all);
  add_delivery_alarms(all);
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
