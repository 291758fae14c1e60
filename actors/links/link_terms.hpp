// The peers allowed at the other end of a link. A node needs a certificate with its name from the
// nodes' CA. On this machine a process of this node's own system user is allowed too.
#pragma once

#include "actors/links/link_stream.hpp"

#include <functional>

namespace waybill {

namespace tls {
class key_ring;
}

/// Any thread. Each `why_…` returns a sentence for people, or none if the peer is allowed.
struct link_terms {
  std::shared_ptr<const tls::key_ring> keys{}; ///< null: the node never has certificates
  bool takes_plain = false;                    ///< from anybody: `net.allow-insecure`
  std::function<bool(const std::string& node)> is_banned = [](const std::string&) { return false; };
  bool trusts_system_user = true; ///< false: `net.local-logins = socket`

  /// Null: the node has no certificate now.
  [[nodiscard]] std::shared_ptr<const tls::context> context() const;
  /// Call it before any incoming bytes are parsed.
  [[nodiscard]] std::optional<std::string> why_unknown(const link_stream& line) const;
  /// Checks a peer that has greeted as `node`. Call it again now and then, because CAs and bans
  /// change.
  [[nodiscard]] std::optional<std::string> why_not(const link_stream& line,
                                                   const std::string& node) const;
  [[nodiscard]] std::optional<std::string> why_banned(const std::string& node) const;
};

} // namespace waybill
