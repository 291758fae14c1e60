// The alarms of a cluster. Each node tells its own, so all nodes are asked at once. A node that
// does not answer holds up no other.
#pragma once

#include "apps/waybill/command.hpp"

#include <optional>
#include <string>
#include <vector>

namespace waybill::cli {

/// A node's alarms, or why the node has not told them.
struct told_alarms {
  node_info node;
  alarm_list list;
  std::string why; ///< empty: the node has answered
};

/// No node is given longer than this.
inline constexpr milliseconds alarms_within{3'000};

/// For a client that gives up soon, and logs nothing by itself.
[[nodiscard]] client_options impatient_options();
/// Such a client of one node. Call `access::learn_from` first.
[[nodiscard]] client impatient_client(const context& c, const std::string& servers);
/// Reads one node's alarms. If that refuses the login, the node that the command uses relays them:
/// root on a node's machine is known only there.
class alarm_reader {
public:
  alarm_reader(const context& c, const node_info& node, std::string address)
      : c_{c}, node_{node.name}, address_{std::move(address)} {}

  /// As `client::alarms_after`. @throws client_error
  [[nodiscard]] alarm_list next(const alarm_list& known, milliseconds wait);

private:
  const context& c_;
  std::string node_, address_;
  std::optional<client> direct_, relay_;
};
/// The address at which clients reach a node. A single node is at the address where it was asked.
[[nodiscard]] std::string address_of(const node_info& node, std::size_t nodes,
                                     const std::string& servers);
/// Answers come in the order of `nodes`. `servers`: where the list of nodes was asked for.
[[nodiscard]] std::vector<told_alarms> ask_for_alarms(const std::vector<node_info>& nodes,
                                                      const context& c);

} // namespace waybill::cli
