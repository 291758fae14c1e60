// Why a TLS connection has failed, in words that say what to do.
#pragma once

#include "tls/session.hpp"

namespace waybill::tls {

/// This side has refused the peer's certificate.
/// @param error OpenSSL's `X509_V_ERR_…`
/// @param shown the peer's own certificate
/// @param faulty the certificate in its chain that the error is about
[[nodiscard]] std::string why_refused(int error, const certificate& shown,
                                      const certificate& faulty);
/// Reads and empties this thread's queue of OpenSSL errors.
[[nodiscard]] trouble why_failed();

} // namespace waybill::tls
