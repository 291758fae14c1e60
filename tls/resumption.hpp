// Session resumption for clients, by TLS 1.3's tickets. A resumed handshake still exchanges new
// keys, but shows no certificates. So a ticket never stands for a client's certificate, and a
// client uses it only while the check of the node's certificate would give the same result.
#pragma once

#include "tls/openssl.hpp"
#include "tls/session.hpp"

#include <map>
#include <mutex>

namespace waybill::tls {

/// Makes a server issue and accept tickets. They stay valid across a restart, which is when clients
/// reconnect all at once, and end with any change of `own` or `users`.
void issue_tickets(SSL_CTX& server, const key_pair& own, const std::string& users);

using ssl_session_ptr = std::unique_ptr<SSL_SESSION, freed_by<SSL_SESSION_free>>;

/// A ticket, and what the full handshake had found out about its issuer.
struct session_ticket {
  ssl_session_ptr state;
  certificate peer;
  wall_time peer_ends{};
  std::string anchor;
  wall_time expires{}; ///< with the first certificate of the chain that does
};

/// A client's newest ticket for each peer. Any thread.
class ticket_cache {
public:
  void keep(const expected& from, session_ticket ticket);
  /// Null: there is none, or it has expired.
  [[nodiscard]] std::shared_ptr<const session_ticket> find(const expected& from) const;

private:
  mutable std::mutex mutex_;
  std::map<std::pair<expected::kind, std::string>, std::shared_ptr<const session_ticket>> tickets_;
};

} // namespace waybill::tls
