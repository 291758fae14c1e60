// The users that a node knows: it follows the coordinator's records, keeps a copy of them in its
// own store, and writes back what the coordinator has lost. Without the coordinator the last table
// counts.
#pragma once

#include "actors/rules/access/logins.hpp"

#include <functional>
#include <memory>

namespace caf {
class actor_system;
}

namespace waybill {

struct node_context;
using table_ptr = std::shared_ptr<const user_table>;

/// Any thread; nothing blocks unless it says so. Answers come on a thread of the store's, or at
/// once; after `stop` none does.
class user_store {
public:
  /// Reads the node's own copy. Where messages lie from before there were users, `anonymous` is put
  /// into it. Before the node's actors begin. @errors `storage_failed`, `damaged`
  [[nodiscard]] static result<std::unique_ptr<user_store>> open(std::shared_ptr<node_context> node,
                                                                openness how);
  ~user_store();

  /// Begins to follow the coordinator; blocks for a moment. `system` outlives `stop`.
  void follow(caf::actor_system& system);
  /// Now and then: finds a coordinator that was started again, and writes back.
  void look();
  /// Blocks until its threads have ended.
  void stop();

  /// Never null; another one after each change.
  [[nodiscard]] table_ptr table() const;
  [[nodiscard]] openness how() const noexcept;
  /// Whether the table has ever been the coordinator's. A node that is new to a cluster has none.
  [[nodiscard]] bool knows_users() const;
  /// Calls back when the table has what the coordinator had at this moment, within a second
  /// or so in any case: a refusal is final, and a record may be younger than the table.
  void catch_up(std::function<void()> then);

  /// Answers once the coordinator and this node's table have it.
  /// @errors as `changed`; `overloaded`, `timed_out`: the coordinator has not said whether it has
  void change(user_change what, std::function<void(result<user>)> then);
  void ban(std::string node, bool is_banned, std::function<void(result<void>)> then);

private:
  struct impl;
  explicit user_store(std::shared_ptr<impl> opened);
  std::shared_ptr<impl> impl_;
};

} // namespace waybill
