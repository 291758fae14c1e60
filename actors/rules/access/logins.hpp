// Decides which user a connection logs in as, and whether that login still holds. Pure: hashes are
// made and checked elsewhere, and the time is an argument.
#pragma once

#include "actors/rules/access/users.hpp"

#include <variant>

namespace waybill {

/// Whether the node admits nameless clients from anywhere, as it did before there were users.
enum class openness : std::uint8_t { closed, insecure };

/// The facts that a connection knows about its client.
struct visitor_origin {
  std::string address{}; ///< in digits; empty: a Unix socket
  bool is_here = false;  ///< on this machine
  /// The client is the node's own system user. Root counts too over the Unix socket, but not over
  /// TCP, because proxies run as root.
  bool is_owner = false;
  std::string system_user{};              ///< empty: not known
  std::vector<std::string> certificate{}; ///< the names in a verified certificate
  wall_time certificate_ends{};
  std::chrono::milliseconds certificate_lifetime{};
};

struct login_claim {
  enum class kind : std::uint8_t { nothing, password, token };
  std::string user{};
  kind shows = kind::nothing;
  std::string token_id{}, token_hash{};
  visitor_origin from{};
};

struct identity {
  enum class kind : std::uint8_t { owner, system_user, certificate, token, password, nothing };
  kind by = kind::nothing;
  std::string user;
  std::string proof{};      ///< the token's id, the name in the certificate, or the password's hash
  std::uint64_t serial = 0; ///< of the user's record at the login
  wall_time ends{};         ///< when the token or certificate ends; the clock's epoch: never
  bool is_here = false;
};
/// `token`, `password`, …: for logs and people.
[[nodiscard]] std::string_view to_string(identity::kind by);

/// The login succeeds as `then` if the password matches `hash`.
struct check_password {
  identity then;    ///< has no user if the name is unknown
  std::string hash; ///< empty: no password matches, but the check must take as long
};
struct login_refused {
  failure told;         ///< to the client
  std::string reason;   ///< for the node's log alone
  bool is_guess = true; ///< a secret or a name was tried
};
using login_verdict = std::variant<identity, check_password, login_refused>;

/// An unknown user name is ignored if the node has no users or admits `anonymous`. Before there
/// were users, programs could give any name.
[[nodiscard]] login_verdict judge_login(const user_table& table, openness how,
                                        const login_claim& claim, wall_time now);
/// The answer when `check_password` has failed.
[[nodiscard]] login_refused wrong_password(const check_password& asked);

/// The answer to a SCRAM proof that fits no token of the user of this name.
[[nodiscard]] login_refused wrong_scram_proof(const user_table& table, const std::string& name);

/// The user whose grants and limits apply to `who` now. Null: the connection must end.
[[nodiscard]] const user* standing_of(const user_table& table, openness how, const identity& who,
                                      wall_time now);
/// As `user_table::find`, but an insecure node has the user `anonymous` even without a record.
[[nodiscard]] const user* find_user(const user_table& table, openness how, std::string_view name);

} // namespace waybill
