// Fills in what an advertised address leaves out.
#include "config/advertised.hpp"

namespace waybill {

namespace {

listen_address advertised_or(std::string_view advertise, const listen_address& bound) {
  const auto given = parse_advertised(advertise);
  if (!given)
    return bound;
  return {given->host, given->port == 0 ? bound.port : given->port};
}

} // namespace

std::optional<listen_address> parse_advertised(std::string_view text) {
  auto address = parse_listen_address(text);
  if (address && address->port == 0)
    return std::nullopt;
  if (!address)
    address = parse_listen_address(std::string{text} + ":0");
  if (address && (address->host == "*" || address->host == "0.0.0.0" || address->host == "::"))
    return std::nullopt;
  return address;
}

listen_address advertised_to_nodes(const node_settings& settings) {
  return advertised_or(settings.node.actor_advertise, settings.node.actor_listen);
}

listen_address advertised_to_clients(const node_settings& settings, const listen_address& bound,
                                     std::string_view advertise) {
  auto address = advertised_or(advertise, bound);
  if (address.host == "*")
    address.host = advertised_or(settings.net.advertise, advertised_to_nodes(settings)).host;
  return address;
}

} // namespace waybill
