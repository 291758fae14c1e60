// The addresses that a node tells others, which differ from those it listens at behind a wildcard,
// a published port or a NAT.
#pragma once

#include "config/options.hpp"

#include <optional>
#include <string_view>

namespace waybill {

/// `HOST` or `HOST:PORT`; the port of the first form is 0. Nothing for a wildcard or for port 0,
/// to which nobody can connect.
[[nodiscard]] std::optional<listen_address> parse_advertised(std::string_view text);

/// Where other nodes are told to connect.
[[nodiscard]] listen_address advertised_to_nodes(const node_settings& settings);

/// Where clients are told to find a listener. Without `advertise`, a listener on `*` takes the
/// host of `net.advertise`, or else the host that other nodes are told.
/// @param bound the listener's address, with the port that it got
/// @param advertise the listener's own setting, such as `http.advertise`; may be empty
[[nodiscard]] listen_address advertised_to_clients(const node_settings& settings,
                                                   const listen_address& bound,
                                                   std::string_view advertise);

} // namespace waybill
