// The interface of the partition supervisor: topics, nodes, and moves.
#pragma once

#include "actors/messages/coordinator.hpp"
#include "actors/messages/leader.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// What a topic's retention should become; absent: as it is, or off.
struct retention_update {
  std::optional<milliseconds> keep, age;
  std::optional<std::uint64_t> bytes;
  std::optional<std::optional<milliseconds>> trash{}; ///< as in `retention_settings`
};

struct topic_view {
  std::string name;
  topic_id id;
  wall_time created{};
  retention_settings retention; ///< as it is stored, but with the history that is in effect
  std::uint32_t min_in_sync = 1;
  durability confirms = durability::replicated;
  std::uint32_t replicas = 0; ///< that were asked for; 0: nobody knows
  struct place {
    partition_leader_actor leader; ///< none: `why` says why
    failure why{ec::none, {}};
    /// Its copy cannot be served until somebody has acted and the node was started again.
    bool out_of_service = false;
    std::string node{};    ///< the leader's
    std::string clients{}; ///< HOST:PORT: where that node has clients connect; empty: not known
    epoch leading{};       ///< of the leader
    /// By the steady clock. None: it has a leader, or this node has never known one.
    std::optional<milliseconds> leader_lost_at{};
  };
  std::vector<place> partitions;
  kafka_topic_options kafka{};
  std::optional<topic_deletion> deletion{}; ///< it is in the trash
  wall_time kept_until{};                   ///< there
  count_history earlier_counts{};
  bool may_have_history = true; ///< it is no internal topic, and holds no queue
};
using topic_ptr = std::shared_ptr<const topic_view>;
using topic_list = std::vector<topic_ptr>;

/// What a topic is made with.
struct topic_wish {
  std::uint32_t partitions = 1;
  std::uint32_t replicas = 0;    ///< 0: as the cluster does
  std::uint32_t min_in_sync = 0; ///< likewise
  durability confirms = durability::replicated;
  bool allow_single_replica = false; ///< in a cluster, one replica must be asked for by name
  retention_update retention{};
  kafka_topic_options kafka{};
};

/// What of a topic should become another; absent, or 0 replicas: it stays.
struct topic_update {
  retention_update retention{};
  std::uint32_t replicas = 0;
  bool allow_single_replica = false; ///< as in `topic_wish`
  std::optional<bool> fetch_ignores_times{};
  std::map<std::string, std::optional<std::string>> kafka_configs{}; ///< without a value: removed
  milliseconds if_keep{}; ///< unless 0, nothing changes if the topic has another `keep`
  settings_source from = settings_source::native;
};

struct topic_growth {
  enum class kind : std::uint8_t {
    request,
    dry_run,
    repair ///< a log has these counts already, and the topic's record has lost them
  };
  topic_id id{};
  count_history counts{}; ///< with the new one
  milliseconds grace{};
  kind what = kind::request;
};

/// Tells a topic from an earlier or later one of its name.
struct exact_topic {
  topic_id id;
};

struct topic_removal {
  topic_id id{}; ///< the topic must have it; 0: whichever has the name
  topic_deletion why{};
  bool is_permanent = false; ///< it does not go to the trash
};

/// About a deleted topic in the trash.
struct deleted_topic_request {
  enum class kind : std::uint8_t { restore, empty };
  kind what = kind::restore;
  std::string topic{}; ///< the name that it had
  topic_id id{};
  std::string to{};     ///< the name that it is to get; empty: the one that it had
  bool dry_run = false; ///< of a restore
};

/// A node of the cluster, as this one sees it.
struct node_view {
  std::string name;
  node_record record;      ///< empty: the coordinator does not know it now
  bool reachable = false;  ///< it answers this node
  peer_actor partitions{}; ///< empty: it is this node, or cannot be reached
  membership state = membership::active;
};
using node_list = std::vector<node_view>;

/// Who shall have a partition's replicas.
struct move_wish {
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<std::string> nodes; ///< the preferred leader first
};

/// PARTITION SUPERVISOR: topics, the leaders of their partitions, and this node's replicas.
using partition_supervisor_actor = peer_actor::extend_with<record_follower_actor>::extend<
    // From sessions: a topic and its leaders as they are now. `unknown_topic`.
    caf::replies_to<atom::resolve, std::string>::with<topic_ptr>,
    caf::replies_to<atom::list>::with<topic_list>,
    // Answers when every partition leads.
    caf::replies_to<atom::create, std::string, topic_wish>::with<done>,
    caf::replies_to<atom::create, topic_growth>::with<done>,
    caf::replies_to<atom::retain, std::string, topic_update>::with<done>,
    caf::replies_to<atom::remove, std::string>::with<done>,
    // Likewise, but only the topic that has this id too.
    caf::replies_to<atom::remove, std::string, exact_topic>::with<done>,
    // Likewise, but a topic that holds anything goes to the trash.
    caf::replies_to<atom::remove, std::string, topic_removal>::with<done>,
    // All topics, with those in the trash.
    caf::replies_to<atom::list, atom::trash>::with<topic_list>,
    // Answers with the topic as it was in the trash. `not_found`.
    caf::replies_to<atom::trash, deleted_topic_request>::with<topic_ptr>,
    // The topic under any name. `unknown_topic` only if it is proven to be deleted for good.
    caf::replies_to<atom::resolve, exact_topic>::with<topic_ptr>,
    caf::replies_to<atom::nodes>::with<node_list>,
    // A node's name, and the word for its new `membership`. `not_allowed`: it still has replicas.
    caf::replies_to<atom::nodes, std::string, std::string>::with<done>,
    // Answers when it is recorded; replicas catch up and come and go after that.
    caf::replies_to<atom::move, move_wish>::with<done>,
    // Make the replica on that node the leader, whatever is lost.
    caf::replies_to<atom::force, std::string, std::uint32_t, std::string>::with<forced_leader>,
    // Take in the copies of all nodes that can be reached, and that nobody serves. Answers when the
    // coordinator has their records.
    caf::replies_to<atom::adopt, adopt_wish>::with<adoption_ptr>,
    // From an admin session, while nobody leads: what all stores that can be reached say of a
    // receipt.
    caf::replies_to<atom::verify, std::string, std::uint32_t, message_offset,
                    log_position>::with<verify_result>,
    // From a leader: it leads now, in this epoch.
    caf::reacts_to<atom::stored, partition_id, epoch>,
    // From a follower: this copy has what was asked for under this number.
    caf::reacts_to<atom::stored, partition_id, copy_id, std::uint64_t>,
    // From a leader that has not begun yet: whom it waits for.
    caf::reacts_to<atom::announce, partition_id, std::string>,
    // From a node link.
    caf::reacts_to<atom::peer, peer_news>,
    // To itself: look who leads this partition, and claim it if it is this node's turn.
    caf::reacts_to<atom::open, partition_id>,
    // To itself, at its start: follow the metadata replica.
    caf::reacts_to<atom::tick>,
    // To itself: see whose books are to be checked.
    caf::reacts_to<atom::audit>,
    // To itself: look at the trash, and at renames that are not finished.
    caf::reacts_to<atom::tidy>,
    // From the node supervisor: answers when every partition leads or is offline for good.
    caf::replies_to<atom::open>::with<done>, caf::replies_to<atom::stop>::with<done>>;

} // namespace waybill
