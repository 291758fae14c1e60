// The facts of a certificate, as plain values.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace waybill::tls {

/// A certificate with its chain to the CA, and its private key: both PEM.
struct key_pair {
  std::string chain, key;
  friend bool operator==(const key_pair&, const key_pair&) = default;
};

struct certificate {
  std::vector<std::string> hosts;     ///< its DNS names
  std::vector<std::string> addresses; ///< in digits
  std::vector<std::string> others;    ///< e-mail addresses and URIs
  std::string subject, issuer;        ///< their common names; for people, and never compared
  wall_time begins{}, ends{};
  std::string fingerprint; ///< `sha256:` and 64 hex digits

  [[nodiscard]] bool is_valid_at(wall_time now) const { return begins <= now && now < ends; }
  [[nodiscard]] std::chrono::milliseconds lifetime() const { return ends - begins; }
  /// Whether a `node.id` is among its DNS names, letter for letter.
  [[nodiscard]] bool is_of_node(const std::string& node) const;
  /// `depot-1, 10.0.0.1`: printable, and short.
  [[nodiscard]] std::string names_text() const;
};

/// Every certificate of a PEM text, in order.
/// @errors `bad_argument`: there is none, or one is cut short; worded to follow a file's name
[[nodiscard]] result<std::vector<certificate>> read_certificates(std::string_view pem);
/// Whether the text is an IPv4 or IPv6 address in digits.
[[nodiscard]] bool is_address(const std::string& text);
/// This machine's time, against which certificates are checked.
[[nodiscard]] wall_time time_now();

} // namespace waybill::tls
