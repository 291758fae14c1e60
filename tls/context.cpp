// Sets up OpenSSL's contexts for clients, servers and links between nodes.
#include "tls/context.hpp"

#include "storage/model/assert.hpp"
#include "tls/openssl.hpp"
#include "tls/resumption.hpp"
#include "tls/session.hpp"

#include <algorithm>

namespace waybill::tls {

context::context() : native_{SSL_CTX_new(TLS_method())} {
  WAYBILL_ASSERT(native_ != nullptr);
  SSL_CTX_set_min_proto_version(native_, TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(native_, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_ciphersuites(
      native_, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  // A machine's own list may begin with P-384, which makes a handshake several times as dear.
  SSL_CTX_set1_groups_list(native_, "X25519:P-256:P-384");
  SSL_CTX_set_options(native_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(native_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native_, 0);
  // An idle connection would hold 35 kB of buffers.
  SSL_CTX_set_mode(native_, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_cert_verify_callback(native_, session::verify, nullptr);
}

context::~context() { SSL_CTX_free(native_); }

result<void> context::show(const key_pair& own) {
  const auto chain = parse_certificates(own.chain);
  if (!chain)
    return failure{ec::bad_argument, "the certificate file " + chain.error().detail};
  const auto key = parse_key(own.key);
  if (!key)
    return failure{ec::bad_argument, "the key file " + key.error().detail};
  if (X509_check_private_key(chain->front().get(), key->get()) != 1) {
    ERR_clear_error();
    return failure{ec::bad_argument, "the key belongs to another certificate"};
  }
  bool is_taken = SSL_CTX_use_certificate(native_, chain->front().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(native_, key->get()) == 1;
  for (std::size_t i = 1; i < chain->size(); ++i)
    is_taken = is_taken && SSL_CTX_add1_chain_cert(native_, (*chain)[i].get()) == 1;
  if (!is_taken)
    return failure{ec::bad_argument, "the certificate cannot be used: " + last_error()};
  return {};
}

result<void> context::add_trust(const std::string& authorities) {
  const auto all = parse_certificates(authorities);
  if (!all)
    return failure{ec::bad_argument, "the CA file " + all.error().detail};
  auto* const store = SSL_CTX_get_cert_store(native_);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN); // a CA below another one may be named
  for (const auto& each : *all) {
    X509_STORE_add_cert(store, each.get());
    anchors_.insert(facts_of(*each).fingerprint);
  }
  return {};
}

result<context_ptr> context::of_client(const trust& trusted, const std::optional<key_pair>& own) {
  std::shared_ptr<context> made{new context};
  SSL_CTX_set_verify(made->native_, SSL_VERIFY_PEER, nullptr);
  made->tickets_ = std::make_unique<ticket_cache>();
  SSL_CTX_set_session_cache_mode(made->native_, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
  SSL_CTX_sess_set_new_cb(made->native_, session::keep_ticket);
  auto done = own ? made->show(*own) : result<void>{};
  if (done && !trusted.authorities.empty())
    done = made->add_trust(trusted.authorities);
  else if (!trusted.fingerprint.empty())
    made->pinned_ = trusted.fingerprint;
  else
    SSL_CTX_set_default_verify_paths(made->native_);
  return done ? result<context_ptr>{std::move(made)} : done.error();
}

result<context_ptr> context::of_server(const key_pair& own, const std::string& users) {
  std::shared_ptr<context> made{new context};
  auto done = made->show(own);
  issue_tickets(*made->native_, own, users);
  if (done && !users.empty()) {
    SSL_CTX_set_verify(made->native_, SSL_VERIFY_PEER, nullptr);
    done = made->add_trust(users);
    // With these names a client that has certificates of other CAs knows not to offer them.
    if (const auto all = parse_certificates(users))
      for (const auto& each : *all)
        SSL_CTX_add_client_CA(made->native_, each.get());
  }
  return done ? result<context_ptr>{std::move(made)} : done.error();
}

result<context_ptr> context::of_node(const key_pair& own, const std::string& authorities,
                                     std::chrono::milliseconds grace) {
  std::shared_ptr<context> made{new context};
  SSL_CTX_set_min_proto_version(made->native_, TLS1_3_VERSION);
  SSL_CTX_set_verify(made->native_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  made->grace_ = grace;
  auto done = made->show(own);
  if (done)
    done = made->add_trust(authorities);
  return done ? result<context_ptr>{std::move(made)} : done.error();
}

bool context::vouches_for(const std::string& chain) const {
  const auto all = parse_certificates(chain);
  if (!all)
    return false;
  auto* const between = sk_X509_new_null();
  for (const auto& each : *all)
    sk_X509_push(between, each.get());
  const bool leads_there = std::ranges::any_of(*all, [&](const x509_ptr& each) {
    const std::unique_ptr<X509_STORE_CTX, freed_by<X509_STORE_CTX_free>> check{
        X509_STORE_CTX_new()};
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(native_), each.get(), between);
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    return X509_verify_cert(check.get()) == 1;
  });
  sk_X509_free(between);
  ERR_clear_error();
  return leads_there;
}

} // namespace waybill::tls
