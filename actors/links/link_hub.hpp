// A node's connections to other nodes, on a thread of their own. The hub greets callers, and drops
// silent nodes. After a valid greeting a node gets the actors here that it may ask.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/links/far_actors.hpp"
#include "actors/links/link_terms.hpp"
#include "actors/rules/links/link_greeting.hpp"
#include "config/link_limits.hpp"
#include "storage/model/error.hpp"

#include <chrono>
#include <memory>
#include <string>

namespace waybill {

/// All types that messages between nodes consist of. Their names come from the system, because
/// CAF's names depend on the types that a system was given.
[[nodiscard]] std::shared_ptr<const incoming_types> types_between_nodes(caf::actor_system& system);

struct link_hub_options {
  std::uint32_t protocol = 0;    ///< the highest version that a link may have
  std::string node{}, cluster{}; ///< `node.id`, `coordinator.root`
  std::uint64_t process = 0;
  link_limits bounds{};
  std::chrono::milliseconds patience{
      2'000};                   ///< after so long without a byte the other node counts as silent
  caf::strong_actor_ptr door{}; ///< the actor that other nodes may ask first
  std::set<std::string> interface {}; ///< its messages, as CAF names them
  std::shared_ptr<const incoming_types> types{};
  alarm_way alarms{}; ///< any thread
  link_terms terms{};
  std::function<std::uint32_t()> lowest_protocol{}; ///< any thread; empty: `protocol`
};

/// What an accepted greeting gives.
struct far_door {
  caf::strong_actor_ptr actor; ///< the other node's `door`
  std::uint64_t link = 0;      ///< for `link_hub::end`
};

class link_hub {
public:
  /// @returns null: the hub cannot listen at `at`
  [[nodiscard]] static std::unique_ptr<link_hub> open(caf::actor_system& system,
                                                      const host_and_port& at, link_hub_options o);
  /// Calls `stop`, unless the hub has stopped.
  ~link_hub();
  link_hub(const link_hub&) = delete;
  link_hub& operator=(const link_hub&) = delete;

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// Ends all links and stops listening. Messages under way are lost, and actors that wait for
  /// answers are told. One thread, and not within an alarm.
  void stop();
  /// Greets the node at the other end. Blocks until it has answered, at most for
  /// `links.greeting-timeout`. Any thread, except an actor's thread that other actors need.
  /// @param interface messages that the node's door must understand
  /// @param protocol the version of the link; 0: the highest
  /// @errors `version_unsupported`: the node is not `wanted` or is not understood, or either node
  ///   has refused the other; `unreachable`: it has not answered
  [[nodiscard]] result<far_door> greet(std::unique_ptr<link_stream> line, std::string wanted,
                                       const std::set<std::string>& interface,
                                       std::uint32_t protocol = 0);
  /// Does nothing if the link has ended already. Any thread.
  void end(std::uint64_t link);

private:
  class loop;
  explicit link_hub(std::unique_ptr<loop> running);
  std::unique_ptr<loop> loop_;
};

} // namespace waybill
