// The keys of a server's tickets, and a client's cache.
#include "tls/resumption.hpp"

#include "storage/model/assert.hpp"

#include <array>

namespace waybill::tls {

namespace {

constexpr std::chrono::seconds ticket_lifetime = std::chrono::days{7}; ///< the most in RFC 8446
constexpr std::size_t cached_tickets_max = 256;

/// TLS 1.2 resumes without a key exchange, so its tickets would end forward secrecy.
SSL_TICKET_RETURN judge_ticket(SSL* connection, SSL_SESSION* /*state*/,
                               const unsigned char* /*key_name*/, std::size_t /*key_name_size*/,
                               SSL_TICKET_STATUS status, void* /*unused*/) {
  if (SSL_version(connection) < TLS1_3_VERSION)
    return SSL_TICKET_RETURN_IGNORE;
  // A valid ticket is not renewed, so that it expires.
  const bool is_valid = status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
  return is_valid ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_IGNORE_RENEW;
}

} // namespace

void issue_tickets(SSL_CTX& server, const key_pair& own, const std::string& users) {
  std::array<unsigned char, 80> keys{}; // a name, and the keys for HMAC and AES
  const auto salt = "waybill session tickets\n" + own.chain + '\0' + users;
  // One round is enough, because a private key cannot be guessed.
  const int derived =
      PKCS5_PBKDF2_HMAC(own.key.data(), static_cast<int>(own.key.size()),
                        reinterpret_cast<const unsigned char*>(salt.data()),
                        static_cast<int>(salt.size()), 1, EVP_sha256(), keys.size(), keys.data());
  WAYBILL_ASSERT(derived == 1);
  SSL_CTX_set_tlsext_ticket_keys(&server, keys.data(), keys.size());
  OPENSSL_cleanse(keys.data(), keys.size());
  // A server that asks for certificates resumes nothing without this.
  constexpr std::array<unsigned char, 1> purpose{'w'};
  SSL_CTX_set_session_id_context(&server, purpose.data(), purpose.size());
  SSL_CTX_set_session_ticket_cb(&server, nullptr, judge_ticket, nullptr);
  SSL_CTX_set_timeout(&server, ticket_lifetime.count());
  SSL_CTX_clear_options(&server, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(&server, 1);
}

void ticket_cache::keep(const expected& from, session_ticket ticket) {
  const std::lock_guard lock{mutex_};
  if (tickets_.size() >= cached_tickets_max)
    tickets_.erase(tickets_.begin());
  tickets_[{from.what, from.name}] = std::make_shared<const session_ticket>(std::move(ticket));
}

std::shared_ptr<const session_ticket> ticket_cache::find(const expected& from) const {
  const std::lock_guard lock{mutex_};
  const auto found = tickets_.find({from.what, from.name});
  return found != tickets_.end() && time_now() < found->second->expires ? found->second : nullptr;
}

} // namespace waybill::tls
