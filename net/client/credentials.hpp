// A client's credentials and trusted CAs, from its options, its URL and its environment.
#pragma once

#include "net/client/client.hpp"
#include "tls/session.hpp"

namespace waybill::client_parts {

/// `waybill://[USER:]SECRET@HOST[:PORT][,…][?ca=sha256:…]`, taken apart. Any other text is a list
/// of servers.
struct server_url {
  std::string servers;
  std::string user{}, secret{}, fingerprint{};
};
/// @errors `bad_argument`; the detail does not repeat the text
[[nodiscard]] result<server_url> parse_url(const std::string& text);

/// Loop thread only, after construction.
class credentials {
public:
  credentials(const client_options& options, const server_url& url);

  [[nodiscard]] const std::string& user() const noexcept { return given_.user; }
  /// @errors those of reading the secret's file
  [[nodiscard]] result<std::string> secret() const;
  [[nodiscard]] bool has_secret() const {
    return !given_.secret.empty() || !given_.secret_file.empty();
  }
  enum class place : std::uint8_t { this_machine, elsewhere };
  /// The choice before the node has said anything. A client without a secret or a CA tries plain
  /// text, as clients did before TLS.
  [[nodiscard]] bool wants_tls(place node) const;
  [[nodiscard]] bool may_use_tls() const { return given_.tls != tls_use::never; }

  /// @param node the node's name, if another node referred the client there; empty: `host` was
  /// given
  /// @param first the first host that was given
  /// @errors `not_allowed`: a file is unusable, or a public CA would vouch for a foreign domain
  [[nodiscard]] result<std::unique_ptr<tls::session>>
  begin_tls(const std::string& host, const std::string& node, const std::string& first);

private:
  [[nodiscard]] result<void> read_files();

  client_options given_;
  std::string fingerprint_;
  tls::trust trusted_; ///< with `own_`, the source of `context_`
  std::optional<tls::key_pair> own_;
  tls::context_ptr context_;
};

} // namespace waybill::client_parts
