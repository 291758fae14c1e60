// Logins that the node's HTTP server has checked, handed on to the node's own RPC server. So a
// request over HTTP meets the same grants, limits and access log as any client.
#pragma once

#include "actors/access/secrets.hpp"
#include "actors/rules/access/logins.hpp"

#include <map>
#include <mutex>
#include <optional>

namespace waybill {

struct pass {
  identity who;
  std::string address; ///< of the client over HTTP
  bool has_tls = false;
};

/// Any thread. A pass is a random secret that only this process knows.
class passes {
public:
  [[nodiscard]] secret issue(pass what);
  void revoke(const secret& which);
  /// None: the secret is no pass.
  [[nodiscard]] std::optional<pass> find(const secret& given) const;

private:
  mutable std::mutex guard_;
  std::map<std::string, pass> by_hash_;
};

} // namespace waybill
