// Makes keys, CAs and certificates with OpenSSL. Source: RFC 5280, section 4.2.
#include "tls/authority.hpp"

#include "storage/model/assert.hpp"
#include "tls/openssl.hpp"

#include <openssl/rand.h>

namespace waybill::tls {

namespace {

constexpr std::size_t common_name_bytes_max = 64;

struct signer {
  X509* certificate;
  EVP_PKEY* key;
};
using extensions = std::vector<std::pair<int, std::string>>;

template <class Write>
std::string pem_of(Write write) {
  const bio_ptr to{BIO_new(BIO_s_mem())};
  write(to.get());
  char* text = nullptr;
  const auto size = BIO_get_mem_data(to.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

bool set_frame(X509& made, const std::string& subject, validity when) {
  const auto seconds = [](wall_time at) {
    return std::chrono::floor<std::chrono::seconds>(at.time_since_epoch()).count();
  };
  const std::unique_ptr<BIGNUM, freed_by<BN_free>> serial{BN_new()};
  const auto name = subject.substr(0, common_name_bytes_max);
  return X509_set_version(&made, X509_VERSION_3) == 1 &&
         BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(&made)) &&
         ASN1_TIME_set(X509_getm_notBefore(&made), seconds(when.begins)) &&
         ASN1_TIME_set(X509_getm_notAfter(&made), seconds(when.ends)) &&
         X509_NAME_add_entry_by_NID(X509_get_subject_name(&made), NID_commonName, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                    0) == 1;
}

bool add_extensions(X509& made, X509& issuer, const extensions& all) {
  X509V3_CTX around{};
  X509V3_set_ctx(&around, &issuer, &made, nullptr, nullptr, 0);
  for (const auto& [kind, text] : all) {
    const std::unique_ptr<X509_EXTENSION, freed_by<X509_EXTENSION_free>> one{
        X509V3_EXT_conf_nid(nullptr, &around, kind, text.c_str())};
    if (!one || X509_add_ext(&made, one.get(), -1) != 1)
      return false;
  }
  return true;
}

/// @param by none: the certificate signs itself
result<key_pair> make(const std::string& subject, validity when, const extensions& all,
                      std::optional<signer> by) {
  ERR_clear_error();
  const pkey_ptr key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  const x509_ptr made{X509_new()};
  const auto signs = by.value_or(signer{made.get(), key.get()});
  if (!key || !made || !set_frame(*made, subject, when) ||
      X509_set_pubkey(made.get(), key.get()) != 1 ||
      X509_set_issuer_name(made.get(), X509_get_subject_name(signs.certificate)) != 1 ||
      !add_extensions(*made, *signs.certificate, all) ||
      X509_sign(made.get(), signs.key, EVP_sha256()) == 0)
    return failure{ec::internal,
                   "cannot create a certificate for " + subject + ": " + last_error()};
  return key_pair{pem_of([&](BIO* to) { PEM_write_bio_X509(to, made.get()); }),
                  pem_of([&](BIO* to) {
                    PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
                  })};
}

} // namespace

validity from_now(std::chrono::milliseconds lasts) {
  const auto now = time_now();
  return {now - std::chrono::days{1}, now + lasts};
}

result<key_pair> make_authority(const std::string& title, validity when) {
  return make(title, when,
              {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
               {NID_key_usage, "critical,keyCertSign,cRLSign"},
               {NID_subject_key_identifier, "hash"}},
              std::nullopt);
}

result<key_pair> issue(const key_pair& authority, const std::vector<std::string>& names,
                       validity when) {
  WAYBILL_ASSERT(!names.empty());
  const auto chain = parse_certificates(authority.chain);
  const auto key = parse_key(authority.key);
  if (!chain || !key)
    return failure{ec::bad_argument, "the CA " + (chain ? key.error() : chain.error()).detail};
  std::string listed;
  for (const auto& each : names) {
    if (each.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                               "0123456789.-_*:") != std::string::npos ||
        each.empty() || (each.find(':') != std::string::npos && !is_address(each)))
      return failure{ec::bad_argument,
                     "`" + each +
                         "` is neither a host name nor an address (write it without a port)"};
    listed += (listed.empty() ? "" : ",") + ((is_address(each) ? "IP:" : "DNS:") + each);
  }
  for (const auto& each : *chain)
    if (X509_check_private_key(each.get(), key->get()) == 1)
      return make(names.front(), when,
                  {{NID_basic_constraints, "critical,CA:FALSE"},
                   {NID_key_usage, "critical,digitalSignature"},
                   {NID_ext_key_usage, "serverAuth,clientAuth"},
                   {NID_subject_key_identifier, "hash"},
                   {NID_authority_key_identifier, "keyid"},
                   {NID_subject_alt_name, listed}},
                  signer{each.get(), key->get()});
  ERR_clear_error();
  return failure{ec::bad_argument, "the CA's key matches none of its certificates"};
}

std::string random_text(std::size_t letters) {
  constexpr std::string_view all = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text;
  while (text.size() < letters) {
    unsigned char drawn = 0;
    const int done = RAND_priv_bytes(&drawn, 1);
    WAYBILL_ASSERT(done == 1);
    if (const std::size_t place = drawn % 64; place < all.size()) // each letter as likely
      text += all[place];
  }
  return text;
}

} // namespace waybill::tls
