// Words for TLS alerts and for OpenSSL's errors.
#include "tls/reasons.hpp"

#include "tls/openssl.hpp"

namespace waybill::tls {

namespace {

/// An alert has only a number, so these words are all that can be known.
std::optional<std::string> words_of_alert(int alert) {
  const std::string refused = "it has refused this side's certificate, ";
  switch (alert) {
  case SSL_AD_CERTIFICATE_EXPIRED:
    return refused + "which has expired: renew it";
  case SSL_AD_UNKNOWN_CA:
  case SSL_AD_DECRYPT_ERROR:
    return refused + "which is signed by a CA that it does not trust";
  case SSL_AD_BAD_CERTIFICATE:
    return refused + "which is not valid yet, or lacks the name that it expects";
  case SSL_AD_UNSUPPORTED_CERTIFICATE:
  case SSL_AD_CERTIFICATE_UNKNOWN:
  case SSL_AD_CERTIFICATE_REVOKED:
    return refused + "which is not issued for this purpose";
  case SSL_AD_CERTIFICATE_REQUIRED:
    return "it requires a certificate: is this the port for nodes (node.actor-listen)?";
  case SSL_AD_PROTOCOL_VERSION:
  case SSL_AD_HANDSHAKE_FAILURE:
    return "it has no TLS version or no cipher in common with this side";
  default:
    return std::nullopt;
  }
}

} // namespace

std::string why_refused(int error, const certificate& shown, const certificate& faulty) {
  const auto whose = faulty.fingerprint == shown.fingerprint
                         ? "its certificate (" + shown.names_text() + ")"
                         : "the CA of its certificate (\"" + faulty.subject + "\")";
  switch (error) {
  case X509_V_ERR_HOSTNAME_MISMATCH:
    return "it presented the certificate of " + shown.names_text() +
           ": connect to one of these names, or add the name with `waybill certs new`";
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return whose + " expired on " + iso_time(faulty.ends) + ": renew it";
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return whose + " is not valid before " + iso_time(faulty.begins) +
           ": is this machine's clock right?";
  case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
  case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
  case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
  case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
  case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
  case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    return "its certificate (" + shown.names_text() + ") is signed by \"" + shown.issuer +
           "\", which is not a CA that this side trusts";
  default:
    return whose + " cannot be used: " + X509_verify_cert_error_string(error);
  }
}

trouble why_failed() {
  using enum trouble::kind;
  const auto error = ERR_peek_error();
  const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
  const auto words = last_error();
  if (const auto told = words_of_alert(reason - SSL_AD_REASON_OFFSET))
    return {refused, *told};
  switch (reason) {
  case SSL_R_WRONG_VERSION_NUMBER:
  case SSL_R_PACKET_LENGTH_TOO_LONG:
    return {not_tls, "it does not speak TLS"};
  case SSL_R_UNSUPPORTED_PROTOCOL:
  case SSL_R_VERSION_TOO_LOW:
    return {refused, "its TLS version is too old: clients need 1.2, nodes 1.3"};
  case SSL_R_NO_SHARED_CIPHER:
    return {refused, "it supports none of this side's ciphers: ECDHE with AES-GCM or ChaCha20"};
  case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
    return {refused, "it presented no certificate"};
  default:
    return {broken, "it sent data that is not valid TLS (" + words + ")"};
  }
}

} // namespace waybill::tls
