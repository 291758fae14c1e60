// Who a connection is: what its login comes to, and whether that still holds. Pure: hashes are made
// and checked elsewhere, and the time is an argument.
#pragma once

#include "actors/rules/access/users.hpp"

#include <variant>

namespace waybill {

/// Whether whoever comes without a name, from anywhere, is taken as before there were users.
enum class openness : std::uint8_t { closed, insecure };

/// What the connection tells of who is at its other end.
struct visitor_origin {
  std::string address{}; ///< in digits; empty: a Unix socket
  bool is_here = false;  ///< on this machine
  /// The node's own system user; over the Unix socket root too, but not over TCP: proxies run so.
  bool is_owner = false;
  std::string system_user{};              ///< empty: not known
  std::vector<std::string> certificate{}; ///< the names in one that was checked
  wall_time certificate_ends{};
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
  std::string proof{};      ///< the token's id, or the name in the certificate
  std::uint64_t serial = 0; ///< of the user's record at the login
  wall_time ends{};         ///< with its token or certificate; the clock's epoch: never
  bool is_here = false;
};
/// `token`, `password`, …: for logs and people.
[[nodiscard]] std::string_view to_string(identity::kind by);

/// It is this one if the password has that hash.
struct check_password {
  identity then;    ///< without a user: there is none of that name
  std::string hash; ///< empty: none fits, and that must take as long to find out
};
struct login_refused {
  failure told;         ///< to the client
  std::string reason;   ///< for the node's log alone
  bool is_guess = true; ///< a secret or a name was tried
};
using login_verdict = std::variant<identity, check_password, login_refused>;

/// A name that no user has is passed over where the node has no users, or takes `anonymous`:
/// programs could give any before there were users.
[[nodiscard]] login_verdict judge_login(const user_table& table, openness how,
                                        const login_claim& claim, wall_time now);
/// The answer when `check_password` has failed.
[[nodiscard]] login_refused wrong_password(const check_password& asked);

/// The user whose grants and limits count for it now. Null: the connection has to end.
[[nodiscard]] const user* standing_of(const user_table& table, openness how, const identity& who,
                                      wall_time now);
/// As `user_table::find`, with the `anonymous` that an insecure node has without any record.
[[nodiscard]] const user* find_user(const user_table& table, openness how, std::string_view name);

} // namespace waybill
