// A node's connections to the others, on a thread of their own: who calls is greeted, who greets as
// it should gets the actors of this node that it may ask, and who is silent is let go. Source:
// docs/design.md, section 4 ("Links between nodes").
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/links/far_actors.hpp"
#include "actors/links/link_terms.hpp"
#include "actors/rules/links/link_greeting.hpp"
#include "config/link_limits.hpp"

#include <memory>
#include <string>

namespace waybill {

/// All types that messages between nodes consist of. CAF's names for them differ between systems
/// that were given other types, so they are asked for.
[[nodiscard]] std::shared_ptr<const incoming_types> types_between_nodes(caf::actor_system& system);

struct link_hub_options {
  std::uint32_t protocol = 0;
  std::string node{}, cluster{}; ///< `node.id`, `coordinator.root`
  std::uint64_t process = 0;
  link_limits bounds{};
  milliseconds patience{2'000};       ///< without a byte, then the other node counts as silent
  caf::strong_actor_ptr door{};       ///< whom other nodes may ask first
  std::set<std::string> interface {}; ///< its messages, as CAF names them
  std::shared_ptr<const incoming_types> types{};
  alarm_way alarms{}; ///< any thread
  link_terms terms{};
};

/// What an accepted greeting gives.
struct far_door {
  caf::strong_actor_ptr actor; ///< the other's `door`
  std::uint64_t link = 0;      ///< to be ended by
};

class link_hub {
public:
  /// @returns null: `at` cannot be listened at
  [[nodiscard]] static std::unique_ptr<link_hub> open(caf::actor_system& system,
                                                      const host_and_port& at, link_hub_options o);
  /// Stops, if it has not.
  ~link_hub();
  link_hub(const link_hub&) = delete;
  link_hub& operator=(const link_hub&) = delete;

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// Ends all links, and listens no more; what is under way is lost, and who waits for answers is
  /// told. One thread, and not within an alarm.
  void stop();
  /// Greets the node at the other end. Blocks until it has answered, for `links.greeting-timeout`
  /// at the most. Any thread but an actor's that others need.
  /// @param interface messages that its door has to understand
  /// @errors `version_unsupported`: it is not `wanted`, or no node that this one understands,
  /// or either has refused the other;
  /// `unreachable`: it has not answered
  [[nodiscard]] result<far_door> greet(std::unique_ptr<link_stream> line, std::string wanted,
                                       const std::set<std::string>& interface);
  /// One that has ended already changes nothing. Any thread.
  void end(std::uint64_t link);

private:
  class loop;
  explicit link_hub(std::unique_ptr<loop> running);
  std::unique_ptr<loop> loop_;
};

} // namespace waybill
