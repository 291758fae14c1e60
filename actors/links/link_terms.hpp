// Who may be at the other end of a link: a node with a certificate of the nodes' CA that has its
// name; on this machine also a process of this node's own system user.
#pragma once

#include "actors/links/link_stream.hpp"

#include <functional>

namespace waybill {

namespace tls {
class key_ring;
}

/// Any thread. Each `why_…` answers a sentence for people, or none: it is fine.
struct link_terms {
  std::shared_ptr<const tls::key_ring> keys{}; ///< null: the node never has certificates
  bool takes_plain = false;                    ///< from anybody: `net.allow-insecure`
  std::function<bool(const std::string& node)> is_banned = [](const std::string&) { return false; };

  /// Null: it has no certificate now.
  [[nodiscard]] std::shared_ptr<const tls::context> context() const;
  /// Before anything that has come is read.
  [[nodiscard]] std::optional<std::string> why_unknown(const link_stream& line) const;
  /// Of who has greeted as this node; and again now and then, for CAs and bans change.
  [[nodiscard]] std::optional<std::string> why_not(const link_stream& line,
                                                   const std::string& node) const;
  [[nodiscard]] std::optional<std::string> why_banned(const std::string& node) const;
};

} // namespace waybill
