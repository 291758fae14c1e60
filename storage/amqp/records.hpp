// Virtual hosts, policies, exchanges, queues and bindings as the coordinator keeps them: their keys
// and their text. Source: docs/internals/format.md.
//
// Each exchange and queue has a random id, and a binding names ids. So a binding is void as soon as
// either end is deleted, and never holds for a later one of the same name.
#pragma once

#include "storage/amqp/names.hpp"
#include "storage/model/records.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <variant>
#include <vector>

namespace waybill::amqp {

using std::chrono::milliseconds;

inline constexpr std::string_view record_prefix = "amqp/";
/// ZooKeeper lists a node's children only as a whole, and each change has every node list them. So
/// only a few bindings lie below `amqp/bindings/`; further ones are spread over 256 parents here.
inline constexpr std::string_view sharded_prefix = "amqp/shards/";
inline constexpr std::size_t unsharded_bindings_max = 256;
using entity_id = tagged<struct entity_tag>;

enum class exchange_type : std::uint8_t { direct, fanout, topic, headers, consistent_hash };
inline constexpr std::string_view delayed_type = "x-delayed-message";

/// `/` has a record only once it has had a default queue type.
struct vhost_record {
  std::string name;
  entity_id id{};
  std::string default_queue_type{"classic"};
};

enum class policy_target : std::uint8_t {
  all,
  queues,
  exchanges,
  classic_queues,
  quorum_queues,
  streams
};
/// As RabbitMQ's `apply-to` has them.
inline constexpr std::array<std::string_view, 6> policy_target_names{
    "all", "queues", "exchanges", "classic_queues", "quorum_queues", "streams"};

/// How a policy's pattern is read, which queues it suits, and when it beats their arguments. A
/// policy keeps its rules until it is set again or converted, so that an upgrade alone deletes
/// nothing.
enum class policy_rules : std::uint8_t { release_0_2, rabbitmq };

/// Arguments for the queues and exchanges whose names match. Each change has a new id.
struct policy_record {
  std::string name;
  entity_id id{};
  std::string vhost{default_vhost};
  std::string pattern{}; ///< a regular expression
  policy_target target = policy_target::all;
  std::int32_t priority = 0;
  std::string definition{}; ///< a table
  policy_rules rules = policy_rules::rabbitmq;
  /// Not stored. It stands for a policy of which nobody can tell whether it matches the queue.
  bool is_undecided = false;
  std::uint64_t revision = 0; ///< the metadata replica writes it; 0: it is from before those
};
using policy_ptr = std::shared_ptr<const policy_record>;

struct exchange_record {
  std::string name;
  entity_id id;
  std::string type{}; ///< as it was declared
  bool durable = true, auto_delete = false, internal = false;
  std::string arguments{}; ///< a table

  // What follows from type and arguments; `read_terms` fills it in.
  exchange_type routes = exchange_type::direct;
  std::optional<std::string> alternate{};

  // Kept for `auto_delete` alone.
  wall_time redeclared{}; ///< by a client that has yet to bind; 0: none has
  std::uint64_t uses = 0; ///< makes each write differ, so that a removal notices it

  std::string vhost{default_vhost};
  policy_ptr policy{}; ///< that applies; it is not stored, and `topology` fills it in
  /// What `x-consistent-hash` hashes instead of the routing key; `read_terms` fills them in.
  std::optional<std::string> hash_header{}, hash_property{};
};
using exchange_ptr = std::shared_ptr<const exchange_record>;

/// The connection that an exclusive queue belongs to.
struct queue_owner {
  std::string node;
  process_id process;
  std::uint64_t connection = 0;
  friend bool operator==(const queue_owner&, const queue_owner&) = default;
};

/// What a queue's arguments and its policy ask for.
struct queue_terms {
  std::optional<milliseconds> message_ttl{}, expires{}, consumer_timeout{};
  std::optional<std::string> dead_letter_exchange{}, dead_letter_routing_key{};
  std::uint32_t attempts = 20;
  milliseconds retry_delay{0};
  std::uint32_t replicas = 0; ///< 0: as the cluster does
  /// A stream is a topic with `keep` and without the group `queue`. It has only these terms, and
  /// `replicas`.
  bool is_stream = false;
  std::optional<milliseconds> stream_age{};
  std::optional<std::uint64_t> stream_bytes{};
  std::optional<std::uint64_t> max_length{}, max_bytes{};
  overflow_mode overflow = overflow_mode::dead_letter;
  std::optional<milliseconds> fail_for{}; ///< none: `amqp.fail-for`
  std::uint8_t priorities = 0;            ///< the highest
  bool single_active = false;
};

/// Making and deleting take several steps, each of which may be repeated. Whoever finds a record in
/// the middle of them carries on.
enum class queue_stage : std::uint8_t { creating, ready, deleting };

/// A queue had no dead-letter exchange at that time, and owed only the dead letters below the
/// offset.
struct without_exchange {
  wall_time at;
  message_offset owed_below;
};

/// Without an id it stands for a topic or a group that nobody has declared as a queue.
struct queue_record {
  std::string name;
  entity_id id{};
  std::string topic{};
  std::string group{queue_group};
  topic_id topic_number{}; ///< known from `ready` on
  queue_stage stage = queue_stage::creating;
  bool durable = true, auto_delete = false;
  bool was_consumed = false; ///< kept for `auto_delete` alone
  std::optional<queue_owner> owner{};
  std::string arguments{}; ///< a table
  queue_terms terms{};     ///< `read_terms` fills it in
  std::string vhost{default_vhost};
  policy_ptr policy{}; ///< as of an exchange
  std::string
      applied{}; ///< the `policy_digest` that its group, or a stream's topic, has been set to
  /// It has no topic: its messages are in the memory of its owner's node.
  bool in_memory = false;
  /// Messages before this offset came while a policy gave the queue a dead-letter exchange, or
  /// earlier. Their dead letters stay when that exchange is taken away.
  message_offset owed_below{};
  wall_time restored{}; ///< from the trash; the clock's epoch: never
  /// From just before policies gave it a dead-letter exchange; the latest last.
  std::vector<without_exchange> before_exchanges{};
  /// The node would have deleted it, but for its dead letters. Clients can only delete it, or
  /// declare a new queue in its place.
  bool is_abandoned = false;
  /// The `cause` and `by` of its `topic_deletion`, for whichever node completes the deletion.
  /// Stored only in the stage `deleting`, and not by release 0.2.0.
  std::string deletion_cause{}, deleted_by{};
  /// Kafka's clients see its topic only if that is shared. False for a queue from before cluster
  /// version 12, until its leader's node has looked whether Kafka's groups read it.
  bool needs_sharing = false;

  /// `owed_below`, until the leader's node has seen that the exchange is gone.
  static constexpr message_offset all_owed{UINT64_MAX};
  /// Whether `owed_below` has yet to become `all_owed`.
  [[nodiscard]] bool begins_owing() const {
    return policy && terms.dead_letter_exchange && !in_memory && owed_below != all_owed;
  }
  [[nodiscard]] bool may_owe_letters() const {
    return terms.dead_letter_exchange || owed_below != message_offset{} ||
           (policy && policy->is_undecided);
  }
  [[nodiscard]] bool is_declared() const { return id != entity_id{}; }
};
using queue_ptr = std::shared_ptr<const queue_record>;

struct binding_record {
  entity_id source, destination;
  std::string routing_key{};
  std::string arguments{}; ///< a table
  entity_id id{};          ///< higher for a later binding; 0: release 0.1.0 has made it
};

[[nodiscard]] std::string vhost_key(std::string_view name);
[[nodiscard]] std::string policy_key(std::string_view vhost, std::string_view name);
[[nodiscard]] std::string exchange_key(std::string_view vhost, std::string_view name);
[[nodiscard]] std::string queue_key(std::string_view vhost, std::string_view name);
/// Equal bindings have the same two keys, and may lie under either or both.
[[nodiscard]] std::string key_of(const binding_record& what);
[[nodiscard]] std::string sharded_key_of(const binding_record& what);
[[nodiscard]] bool is_binding_key(std::string_view key);
/// @param noise random
[[nodiscard]] entity_id binding_id(wall_time now, entity_id noise);

[[nodiscard]] inline std::string named(const exchange_record& what) {
  return named("exchange", what.name, what.vhost);
}
[[nodiscard]] inline std::string named(const queue_record& what) {
  return named("queue", what.name, what.vhost);
}

[[nodiscard]] std::string to_text(const vhost_record& what);
[[nodiscard]] std::string to_text(const policy_record& what);
[[nodiscard]] std::string to_text(const exchange_record& what);
[[nodiscard]] std::string to_text(const queue_record& what);
[[nodiscard]] std::string to_text(const binding_record& what);

/// `monostate`: the text is no record that this version knows.
using any_record = std::variant<std::monostate, exchange_record, queue_record, binding_record,
                                vhost_record, policy_record>;
[[nodiscard]] any_record parse_record(std::string_view text);
/// The record's id; for a binding without one, a hash below all ids. 0: it is no record.
[[nodiscard]] entity_id identity_of(const any_record& what);

} // namespace waybill::amqp
