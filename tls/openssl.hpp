// OpenSSL's objects with owners, for the sources of this folder alone.
#pragma once

#include "tls/certificate.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>

namespace waybill::tls {

template <auto Free>
struct freed_by {
  template <class Object>
  void operator()(Object* object) const {
    Free(object);
  }
};
using bio_ptr = std::unique_ptr<BIO, freed_by<BIO_free>>;
using x509_ptr = std::unique_ptr<X509, freed_by<X509_free>>;
using pkey_ptr = std::unique_ptr<EVP_PKEY, freed_by<EVP_PKEY_free>>;

/// Every certificate of a PEM text, in its order.
/// @errors `bad_argument`: there is none, or one is cut short
[[nodiscard]] result<std::vector<x509_ptr>> parse_certificates(std::string_view pem);
/// @errors `bad_argument`: the text has no key, or the key wants a pass phrase
[[nodiscard]] result<pkey_ptr> parse_key(std::string_view pem);
[[nodiscard]] certificate facts_of(X509& from);
/// Why this thread's last OpenSSL call failed. Empties the thread's queue of errors.
[[nodiscard]] std::string last_error();

} // namespace waybill::tls
