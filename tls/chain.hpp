// A node's own certificate chain, as a peer will see it in a handshake.
#pragma once

#include "tls/certificate.hpp"

#include <cstdint>

namespace waybill::tls {

/// The side of a handshake that shows the certificate.
enum class purpose : std::uint8_t { server, client };

struct checked_chain {
  /// From the certificate towards its root, as far as issuers are known. Never empty.
  std::vector<certificate> path;
  bool is_trusted = false;  ///< the path has a trusted CA
  bool is_complete = false; ///< the path ends in a certificate that signs itself
  /// Why a peer would refuse the chain, apart from trust and dates. Empty: there is no such reason.
  std::string defect;
};

/// @param chain PEM: the certificate, then its intermediates
/// @param authorities PEM of the trusted CAs; empty: the system's list
/// @errors as `read_certificates`
[[nodiscard]] result<checked_chain> check_chain(const std::string& chain, purpose use,
                                                const std::string& authorities);

} // namespace waybill::tls
