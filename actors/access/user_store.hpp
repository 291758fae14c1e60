// The users that a node knows, as its metadata replica has them, and the way to change them.
#pragma once

#include "actors/access/secrets.hpp"
#include "actors/rules/access/logins.hpp"

#include <functional>
#include <memory>

namespace caf {
class actor_system;
}

namespace waybill {

struct node_context;
using table_ptr = std::shared_ptr<const user_table>;

/// Any thread; no call blocks unless it says so. Answers come at once or on a thread of the store;
/// none comes after `stop`.
class user_store {
public:
  /// Reads the users in the node's store. Adds `anonymous` if the node has messages from before
  /// there were users. Call it before the node's actors begin. @errors `storage_failed`, `damaged`
  [[nodiscard]] static result<std::unique_ptr<user_store>> open(std::shared_ptr<node_context> node,
                                                                openness how);
  ~user_store();

  /// Begins to follow the metadata replica; blocks for a moment. `system` outlives `stop`.
  void follow(caf::actor_system& system);
  /// Call now and then: stores what a full disk has refused at `open`.
  void look();
  /// Blocks until its threads have ended.
  void stop();

  /// Never null; each change makes a new table.
  [[nodiscard]] table_ptr table() const;
  [[nodiscard]] openness how() const noexcept;
  /// Whether the table has ever come from the coordinator. A node that is new to a cluster has no
  /// table.
  [[nodiscard]] bool knows_users() const;
  /// Whether the table has every change that any node has answered.
  [[nodiscard]] bool is_up_to_date() const;
  /// Otherwise only the node's owner is served, who needs no record.
  [[nodiscard]] bool serves(const identity& who) const;
  /// Calls back when the table has the coordinator's records of this moment, or after about a
  /// second in any case. Needed because a refusal is final, and a record may be newer than the
  /// table. A node without a lease first waits a moment for one.
  void catch_up(std::function<void()> then);

  /// Answers once the change holds on every node. The use of a token waits for no other node.
  /// @param token one of the user, which gets its SCRAM verifiers; or empty
  /// @errors as `changed`; `overloaded`, `timed_out`: the coordinator has not confirmed the change
  void change(user_change what, std::function<void(result<user>)> then, const secret& token = {});
  void ban(std::string node, bool is_banned, std::function<void(result<void>)> then);

private:
  struct impl;
  explicit user_store(std::shared_ptr<impl> opened);
  std::shared_ptr<impl> impl_;
};

} // namespace waybill
