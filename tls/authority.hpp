// A certificate authority (CA) of one's own, and the certificates that it signs. Keys are P-256.
#pragma once

#include "tls/certificate.hpp"

namespace waybill::tls {

struct validity {
  wall_time begins{}, ends{};
};
/// From a day ago, for clocks that are behind.
[[nodiscard]] validity from_now(std::chrono::milliseconds lasts);
/// Certificates last long, because short lives without automatic renewal cause outages.
inline constexpr std::chrono::days authority_lasts{3'652}, certificate_lasts{1'096};

/// @param title the CA's name for people. @errors `internal`
[[nodiscard]] result<key_pair> make_authority(const std::string& title, validity when);
/// A new key, and its certificate for servers and clients alike.
/// @param names host names and addresses in digits; the first is its subject too
/// @errors `bad_argument`: the authority's key cannot be read, or is not its certificate's
[[nodiscard]] result<key_pair> issue(const key_pair& authority,
                                     const std::vector<std::string>& names, validity when);
/// Random letters and digits from the system's random source.
[[nodiscard]] std::string random_text(std::size_t letters);
/// 256 random bits as such text, as the line of a file.
[[nodiscard]] inline std::string random_secret() { return random_text(43) + "\n"; }

} // namespace waybill::tls
