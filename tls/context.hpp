// The trusted CAs and the own certificate that all TLS connections of one role share. TLS 1.2 at
// least, 1.3 between nodes. No renegotiation or compression. Resumption: tls/resumption.hpp.
#pragma once

#include "tls/certificate.hpp"

#include <memory>
#include <optional>
#include <set>

struct ssl_ctx_st;

namespace waybill::tls {

/// The CAs that a client trusts; with neither field, the system's list.
struct trust {
  std::string authorities{}; ///< PEM
  std::string fingerprint{}; ///< of a CA that the node shows itself
  friend bool operator==(const trust&, const trust&) = default;
};

class context;
class ticket_cache;
using context_ptr = std::shared_ptr<const context>;

/// Constant; any thread. All factories: @errors `bad_argument`, with what is wrong
class context {
public:
  /// @param own none: the client shows no certificate
  [[nodiscard]] static result<context_ptr> of_client(const trust& trusted,
                                                     const std::optional<key_pair>& own);
  /// @param users PEM of the CAs that sign users' certificates; empty: no certificate is asked for
  [[nodiscard]] static result<context_ptr> of_server(const key_pair& own, const std::string& users);
  /// For both ends of a link between nodes: each insists on the other's certificate.
  /// @param grace how long a certificate is still accepted after its end
  [[nodiscard]] static result<context_ptr>
  of_node(const key_pair& own, const std::string& authorities, std::chrono::milliseconds grace);
  ~context();
  context(const context&) = delete;
  context& operator=(const context&) = delete;

  /// Whether the CA with this fingerprint is among those that were named.
  [[nodiscard]] bool trusts(const std::string& fingerprint) const {
    return anchors_.contains(fingerprint);
  }
  /// True if any certificate of a PEM text leads to a named CA, whatever the dates say.
  [[nodiscard]] bool vouches_for(const std::string& chain) const;

private:
  friend class session;
  context();
  [[nodiscard]] result<void> show(const key_pair& own);
  [[nodiscard]] result<void> add_trust(const std::string& authorities);

  ssl_ctx_st* const native_;
  std::set<std::string> anchors_;
  std::string pinned_; ///< as `trust::fingerprint`
  std::chrono::milliseconds grace_{0};
  std::unique_ptr<ticket_cache> tickets_; ///< null: not a client's context
};

} // namespace waybill::tls
