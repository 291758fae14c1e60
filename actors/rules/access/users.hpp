// Users as the coordinator keeps them, and the rules for changing a user. Pure.
#pragma once

#include "actors/rules/access/grants.hpp"
#include "storage/model/types.hpp"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace waybill {

/// A client without a name logs in as this user, if the user exists.
inline constexpr std::string_view anonymous = "anonymous";
/// The topic of the access log, which the nodes create.
inline constexpr std::string_view access_topic = "waybill.access";
inline constexpr std::size_t users_max = 10'000;
/// The limit on a user's grants, tokens and certificates, each, and on a token's networks.
inline constexpr std::size_t user_items_max = 200;

struct user_token {
  std::string id;                   ///< the part of the token by which it is looked up
  std::string name;                 ///< for people; unique within its user
  std::string hash;                 ///< SHA-256 of the whole token, in hex
  wall_time made{}, ends{}, seen{}; ///< the clock's epoch: never
  std::vector<std::string> from{};  ///< networks; none: any
  /// By `scram_mechanism`: the stored key and the server key, in base64. Empty: there are none yet.
  std::array<std::string, 2> scram{};
  bool is_login = false; ///< it was obtained with the user's password, and ends with that
  friend bool operator==(const user_token&, const user_token&) = default;
};

/// The token of a login is named with one of these prefixes and so many random letters.
inline constexpr std::string_view console_login_prefix = "console-",
                                  command_login_prefix = "login-";
inline constexpr std::size_t login_name_letters = 6;
/// Also the longest that a token can last which a user creates for itself.
inline constexpr std::chrono::hours login_duration{12};
/// Whether name and duration are exactly those that the console or `waybill login` asks for.
[[nodiscard]] bool has_form_of_login(const user_token& token);

enum class user_limit : std::uint8_t { connections, partitions, publish_bytes, deliver_bytes };
inline constexpr std::array<std::string_view, 4> user_limit_names{"connections", "partitions",
                                                                  "publish-bytes", "deliver-bytes"};
/// By `user_limit`. Absent: the node's default; 0: no limit.
using own_limits = std::array<std::optional<std::uint64_t>, user_limit_names.size()>;

struct user {
  std::string name;
  /// Rises with each change. Of two records of a user the higher serial wins, wherever it is found.
  /// So a coordinator restored from a backup revives no token.
  std::uint64_t serial = 0;
  std::uint64_t logins_from = 0; ///< logins under a lower serial are cut off
  bool is_removed = false;       ///< the record stays for its serial
  /// Marks an `anonymous` that no administrator has created. It applies on this machine, and to
  /// other machines only with `net.allow-insecure`.
  bool is_inherited = false;
  bool is_local = false; ///< the system user of this name needs no secret on a node's machine
  std::vector<grant> grants{};
  std::vector<std::string> certificates{}; ///< a DNS name, e-mail address or URI each
  std::string password{};                  ///< its hash; empty: there is none
  std::vector<user_token> tokens{};
  own_limits limits{};
  /// The ids of the last `user_items_max` tokens that it has had. They stay revoked even if a node
  /// that never heard of it writes a newer record.
  std::vector<std::string> revoked{};
  friend bool operator==(const user&, const user&) = default;
};
/// The `anonymous` of a node that was open before there were users. Any changed record is newer.
[[nodiscard]] user inherited_anonymous();

/// A node's view of all users and banned nodes.
class user_table {
public:
  /// Replaces the record of the same name.
  void put(user next);
  void set_banned(const std::string& node, bool is_banned);

  /// Null: there is no record, not even of a removed user.
  [[nodiscard]] const user* record_of(std::string_view name) const;
  /// Null: there is no such user.
  [[nodiscard]] const user* find(std::string_view name) const;
  [[nodiscard]] const user* with_token(std::string_view id) const;
  [[nodiscard]] const user* with_certificate(std::string_view name) const;
  /// Sorted by name, without removed users.
  [[nodiscard]] std::vector<const user*> all() const;
  /// The number of users besides `anonymous`.
  [[nodiscard]] std::size_t named() const noexcept { return named_; }
  [[nodiscard]] const std::set<std::string, std::less<>>& banned() const { return banned_; }

private:
  using index = std::map<std::string, std::string, std::less<>>; ///< to a user's name
  std::map<std::string, user, std::less<>> users_;
  index tokens_, certificates_;
  std::size_t named_ = 0;
  std::set<std::string, std::less<>> banned_; ///< nodes
};

struct user_change {
  enum class kind : std::uint8_t { add, set, remove };
  kind what = kind::set;
  std::string name;
  std::vector<grant> granted{}, withdrawn{};
  std::vector<std::string> certified{}, uncertified{};
  std::optional<bool> is_local{};
  std::optional<std::string> password{}; ///< its hash; empty: none from now on
  std::optional<user_token> token{};     ///< a token to add
  std::string revoked{};                 ///< a token, by name or id
  std::string seen{};                    ///< the id of a token that was used just now
  std::map<user_limit, std::optional<std::uint64_t>> limits{};
  bool ends_connections = false;
  /// The hash of the password with which the user itself has logged in to ask for this change.
  std::optional<std::string> by_password{};
};

/// The user's next record, without expired tokens. A change that sets or removes the password, or
/// ends the connections, also revokes the tokens of logins.
/// @param before the current record; null: there is no such user
/// @errors `bad_name`, `bad_argument`, `not_found`, `limit_reached`; `not_allowed`: no
///   administrator would be left, or `by_password` is no longer the user's
[[nodiscard]] result<user> changed(const user_table& table, const user* before,
                                   const user_change& change, wall_time now);
/// Above `last` and not below the clock, so that a record lost in the meantime stays the older one.
[[nodiscard]] std::uint64_t serial_after(std::uint64_t last, wall_time now);

} // namespace waybill
