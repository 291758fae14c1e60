// CAs and certificates for tests, with whatever dates they want.
#pragma once

#include "tls/authority.hpp"
#include "tls/keys.hpp"

namespace waybill::test {

/// From so long after now until so long after now.
inline tls::validity between(std::chrono::hours begins, std::chrono::hours ends) {
  return {tls::time_now() + begins, tls::time_now() + ends};
}
inline tls::validity for_a_year() {
  return between(std::chrono::days{-99}, std::chrono::days{365});
}

struct authority {
  explicit authority(const std::string& title) : own{*tls::make_authority(title, for_a_year())} {}
  [[nodiscard]] tls::key_pair sign(const std::vector<std::string>& names,
                                   tls::validity when = for_a_year()) const {
    return *tls::issue(own, names, when);
  }
  /// As a node's folder has them.
  [[nodiscard]] tls::key_files files_of(const std::string& node,
                                        tls::validity when = for_a_year()) const {
    const auto made = sign({node, "127.0.0.1"}, when);
    return {{"ca.crt", own.chain}, {"node.crt", made.chain}, {"node.key", made.key}};
  }
  tls::key_pair own;
};

} // namespace waybill::test
