// The alarms of a cluster: each node tells its own, so all are asked, and at once: who does not
// answer holds up nobody.
#pragma once

#include "apps/waybill/command.hpp"

#include <string>
#include <vector>

namespace waybill::cli {

/// What a node has told; or why it has not.
struct told_alarms {
  node_info node;
  alarm_list list;
  std::string why; ///< empty: it has answered
};

/// Nobody is given longer than this.
inline constexpr milliseconds alarms_within{3'000};

/// That gives up soon, and says nothing by itself.
[[nodiscard]] client impatient_client(const context& c, const std::string& servers);
/// Where clients reach a node: a single one is where it was asked.
[[nodiscard]] std::string address_of(const node_info& node, std::size_t nodes,
                                     const std::string& servers);
/// In the order of `nodes`. `servers`: where they were asked for.
[[nodiscard]] std::vector<told_alarms> ask_for_alarms(const std::vector<node_info>& nodes,
                                                      const context& c);

} // namespace waybill::cli
