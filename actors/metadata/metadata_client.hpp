// The node's metadata replica for callers that are no actors. Actors send `role::metadata` the
// messages of `coordinator_actor`. Source: docs/internals/metadata.md.
#pragma once

#include "actors/rules/metadata/sync.hpp"
#include "storage/model/records.hpp"

#include <functional>

namespace caf {
class actor_system;
}

namespace waybill {

/// Not in the coordinator: the replica has a record of this key while automatic discards must
/// pause. It reaches a follower after the settings that end the pause.
inline constexpr std::string_view doubt_prefix = "doubt/", doubt_key = "doubt/settings";

struct metadata_status : metadata::sync_status {
  bool is_up = false; ///< the coordinator
  /// The settings are confirmed, and the directory has not just been restored.
  bool may_discard = false;
  friend bool operator==(const metadata_status&, const metadata_status&) = default;
};

/// The refusal of a node without a lease.
[[nodiscard]] inline failure node_outdated() {
  return {ec::unreachable,
          "this node reaches neither ZooKeeper nor most other nodes, so its users and routes may "
          "be outdated; try another node",
          request_effect::not_applied};
}

struct metadata_news {
  versioned_list records; ///< new, changed, or gone (version 0); none: only the status has changed
  bool is_listed = false; ///< this or earlier news has named all records
  metadata_status status;
  /// The news counts as applied when the last copy of this is gone.
  std::shared_ptr<const void> unapplied{};
};

struct metadata_request {
  enum class kind : std::uint8_t {
    get,
    put,
    flush, ///< answers when the subscribers of the prefix `key` have all that was written before
    store, ///< answers when what they have outlasts a loss of the coordinator's data
    // These need no coordinator, and have their own timeouts.
    propagate, ///< answers when every node that serves has this node's users and AMQP records
    lease,     ///< answers when this node serves; `unreachable`: that has taken too long
    resign     ///< this node serves no more
  };
  kind what = kind::get;
  std::string key{};
  versioned_record over{}; ///< for `put`: the version to write over, and the value
  milliseconds timeout{};
};

/// Any thread. Handlers are called on the replica's thread, in the order of events, and must not
/// block.
class metadata_client {
public:
  using news_handler = std::function<void(metadata_news)>;
  using answer_handler = std::function<void(const result<versioned_record>&)>;

  explicit metadata_client(caf::actor_system& system);

  /// Lasts as long as the node.
  void subscribe(std::string_view prefix, news_handler handler) const;
  /// Only `get` and `put` answer a record.
  /// @errors `unreachable`, at once: the coordinator is away; `timed_out`; `stopping`
  void ask(metadata_request request, answer_handler then) const;

private:
  struct replica;
  std::shared_ptr<const replica> replica_;
};

} // namespace waybill
