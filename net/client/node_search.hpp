// Looks for a node at the addresses that a client has learned, while its own connection is down.
// Loop thread only.
//
// Learned addresses may lead nowhere (a forwarder, NAT, a balancer) or to another cluster. So the
// search runs beside the attempts at the given servers and never delays them, and a refusal at a
// learned address is never the client's. A session is handed over only if it is with the expected
// node, for the same user, and in the same cluster.
#pragma once

#include "net/client/link.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace waybill::client_parts {

/// The nodes that the node of this session knows; none if it does not tell them.
[[nodiscard]] kj::Promise<std::vector<known_node>> find_nodes(wire::Session::Client session);

class node_search {
public:
  /// @param home the client's own connection; it must outlive this object
  node_search(core& owner, kj::Network& network, link& home);

  /// `home` has no session. The given servers get a head start.
  void begin();
  /// The node of `home` cannot help. Its session is ended only if another node is found.
  void leave_if_possible(const std::string& why);

private:
  enum class state : std::uint8_t { idle, running, verified, failed, foreign };
  struct candidate {
    state now = state::idle;
    steady_time not_before{};
    std::unique_ptr<link> net;
    kj::Promise<void> check = nullptr; // uses `net`, so it ends first
  };
  class listener;

  void step();
  void start_next(steady_time now);
  [[nodiscard]] bool is_worth_trying(const known_node& node) const;
  void verify(candidate& c);
  [[nodiscard]] kj::Promise<bool> is_same_cluster(wire::Session::Client session);
  void conclude(candidate& c, state outcome);
  static void end(candidate& c, steady_time not_before);

  core& core_;
  kj::Network& network_;
  link& home_;
  waker waker_;
  std::map<std::string, candidate> candidates_; ///< by node
  steady_time next_start_{}, leaves_until_{};
  std::string leaves_because_;
};

} // namespace waybill::client_parts
