// Connections to single nodes, beside the client's own: a call that goes straight to a partition's
// leader saves a hop. Shared by producers and consumers. Loop thread only.
#pragma once

#include "net/client/link.hpp"

#include <map>
#include <memory>
#include <string>

namespace waybill::client_parts {

/// A node's client address may lead nowhere from here (a tunnel, another network), or to another
/// server. Such an address is avoided for a while, which is logged once. Its traffic then goes over
/// the client's own connection.
class node_links {
public:
  /// @param tasks must outlive this object
  node_links(core& owner, kj::Network& network, kj::Timer& timer, kj::TaskSet& tasks);

  /// The connection to that node; null: none can be had now. The link lives only while it has
  /// users, so add a user at once.
  [[nodiscard]] link* find(const std::string& node, const std::string& address);
  /// Marks the server at this address as useless.
  void avoid(const std::string& address, const std::string& why);

private:
  struct place {
    std::string address;
    std::unique_ptr<link> net;
    steady_time since{}; ///< when connecting began
  };
  void end_unused();

  core& core_;
  kj::Network& network_;
  kj::Timer& timer_;
  kj::TaskSet& tasks_;
  std::map<std::string, place> places_;        ///< by node
  std::map<std::string, steady_time> avoided_; ///< addresses, and until when
};

} // namespace waybill::client_parts
