// Checks a link's peer by its system user, its certificate and the bans.
#include "actors/links/link_terms.hpp"

#include "tls/keys.hpp"
#include "tls/socket_peer.hpp"
#include "tls/socket_session.hpp"

#include <unistd.h>

namespace waybill {

std::shared_ptr<const tls::context> link_terms::context() const {
  return keys ? keys->now()->for_nodes : nullptr;
}

std::optional<std::string> link_terms::why_unknown(const link_stream& line) const {
  if (line.secured() || takes_plain ||
      (trusts_system_user && tls::system_user_at(line.socket()) == ::geteuid()))
    return std::nullopt;
  const auto peer = tls::peer_of(line.socket());
  if (peer.is_here && !peer.may_be_forwarder && trusts_system_user)
    return "it has no certificate, and does not run as this node's system user";
  return peer.address + " connected without TLS: give that node certificates (`waybill certs new`)";
}

std::optional<std::string> link_terms::why_banned(const std::string& node) const {
  if (!is_banned(node))
    return std::nullopt;
  return "node " + node + " is banned; `waybill node unban " + node + "` lifts the ban";
}

std::optional<std::string> link_terms::why_not(const link_stream& line,
                                               const std::string& node) const {
  const auto* secured = line.secured();
  if (!secured)
    return why_banned(node);
  const auto& shown = *secured->peer();
  if (!shown.is_of_node(node))
    return "node " + node + " presented the certificate of " + shown.names_text();
  if (const auto now = context(); !now || !now->trusts(secured->anchor()))
    return "the CA that signed the certificate of node " + node + " is no longer in ca.crt";
  for (const auto& each : shown.hosts)
    if (auto why = why_banned(each))
      return why;
  return why_banned(node);
}

} // namespace waybill
