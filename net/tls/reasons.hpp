// Why a TLS connection has failed, in words that say what to do.
#pragma once

#include "net/tls/session.hpp"

namespace waybill::tls {

/// This side has refused the other's certificate.
/// @param error OpenSSL's `X509_V_ERR_…`
/// @param shown the other's own; `faulty`: the one of its chain that the error is about
[[nodiscard]] std::string why_refused(int error, const certificate& shown,
                                      const certificate& faulty);
/// By this thread's queue of OpenSSL's errors, which is empty afterwards.
[[nodiscard]] trouble why_failed();

} // namespace waybill::tls
