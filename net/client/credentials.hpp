// What a client shows a node, and whom it trusts: out of its options, its URL and its environment.
#pragma once

#include "net/client/client.hpp"
#include "net/tls/session.hpp"

namespace waybill::client_parts {

/// `waybill://[USER:]SECRET@HOST[:PORT][,…][?ca=sha256:…]`, taken apart. Any other text is a list
/// of servers.
struct server_url {
  std::string servers;
  std::string user{}, secret{}, fingerprint{};
};
/// @errors `bad_argument`; it does not repeat the text
[[nodiscard]] result<server_url> parse_url(const std::string& text);

/// Loop thread only, once it is made.
class credentials {
public:
  credentials(const client_options& options, const server_url& url);

  [[nodiscard]] const std::string& user() const noexcept { return given_.user; }
  /// @errors of its file
  [[nodiscard]] result<std::string> secret() const;
  [[nodiscard]] bool has_secret() const {
    return !given_.secret.empty() || !given_.secret_file.empty();
  }
  enum class place : std::uint8_t { this_machine, elsewhere };
  /// Before the node has said anything. A client that has nothing to hide and nobody to trust tries
  /// without, as it has before there was TLS.
  [[nodiscard]] bool wants_tls(place node) const;
  [[nodiscard]] bool may_use_tls() const { return given_.tls != tls_use::never; }

  /// @param node the name of the node that another one has led here; empty: `host` was given
  /// @param first the first host that was given
  /// @errors `not_allowed`: a file is of no use, or a public CA would vouch for a strange domain
  [[nodiscard]] result<std::unique_ptr<tls::session>>
  begin_tls(const std::string& host, const std::string& node, const std::string& first);

private:
  [[nodiscard]] result<void> read_files();

  client_options given_;
  std::string fingerprint_;
  tls::trust trusted_; ///< as the next two: what `context_` was made of
  std::optional<tls::key_pair> own_;
  tls::context_ptr context_;
};

} // namespace waybill::client_parts
