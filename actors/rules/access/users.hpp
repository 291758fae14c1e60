// Users as the coordinator keeps them, and what a change makes of one. Pure.
#pragma once

#include "actors/rules/access/grants.hpp"
#include "storage/model/types.hpp"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace waybill {

/// Whoever comes without a name is this user, where there is one.
inline constexpr std::string_view anonymous = "anonymous";
inline constexpr std::size_t users_max = 10'000;
/// Of one user: grants, tokens, certificates, and networks of one token.
inline constexpr std::size_t user_items_max = 200;

struct user_token {
  std::string id;                   ///< the letters of the token that find it
  std::string name;                 ///< for people; one of its user's alone
  std::string hash;                 ///< SHA-256 of the whole token, in hex
  wall_time made{}, ends{}, seen{}; ///< the clock's epoch: never
  std::vector<std::string> from{};  ///< networks; none: any
  friend bool operator==(const user_token&, const user_token&) = default;
};

enum class user_limit : std::uint8_t { connections, partitions, publish_bytes, deliver_bytes };
inline constexpr std::array<std::string_view, 4> user_limit_names{"connections", "partitions",
                                                                  "publish-bytes", "deliver-bytes"};
/// By `user_limit`. Absent: the node's default; 0: no limit.
using own_limits = std::array<std::optional<std::uint64_t>, user_limit_names.size()>;

struct user {
  std::string name;
  /// Rises with each change. Of two records of one user the higher one holds, wherever it is found:
  /// so a coordinator that was put back from a backup revives no token.
  std::uint64_t serial = 0;
  std::uint64_t logins_from = 0; ///< who logged in under a lower serial is cut off
  bool is_removed = false;       ///< the record stays for its serial
  /// `anonymous`, where nobody has made it: it holds on this machine, and beyond that only with
  /// `net.allow-insecure`.
  bool is_inherited = false;
  bool is_local = false; ///< the system user of this name needs no secret on a node's machine
  std::vector<grant> grants{};
  std::vector<std::string> certificates{}; ///< a DNS name, e-mail address or URI each
  std::string password{};                  ///< its hash; empty: there is none
  std::vector<user_token> tokens{};
  own_limits limits{};
  friend bool operator==(const user&, const user&) = default;
};
/// `anonymous` of a node that was open before there were users. Any change of it is newer.
[[nodiscard]] user inherited_anonymous();

/// All that a node knows of who may come.
class user_table {
public:
  /// Takes the place of the record of that name.
  void put(user next);
  void set_banned(const std::string& node, bool is_banned);

  /// Null: there is no record, not even of one that was removed.
  [[nodiscard]] const user* record_of(std::string_view name) const;
  /// Null: there is no such user.
  [[nodiscard]] const user* find(std::string_view name) const;
  [[nodiscard]] const user* with_token(std::string_view id) const;
  [[nodiscard]] const user* with_certificate(std::string_view name) const;
  /// By name, without those that were removed.
  [[nodiscard]] std::vector<const user*> all() const;
  /// How many there are besides `anonymous`.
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
  std::optional<user_token> token{};     ///< a further one
  std::string revoked{};                 ///< a token, by name or id
  std::string seen{};                    ///< likewise: it was used just now
  std::map<user_limit, std::optional<std::uint64_t>> limits{};
  bool ends_connections = false;
};

/// The user's next record; tokens that have ended are gone from it.
/// @param before as it stands; null: there is no such user
/// @errors `bad_name`, `bad_argument`, `not_found`, `limit_reached`; `not_allowed`: no
///   administrator would be left
[[nodiscard]] result<user> changed(const user_table& table, const user* before,
                                   const user_change& change, wall_time now);
/// Above the last one, and by the clock: a record that was lost meanwhile stays the older one.
[[nodiscard]] std::uint64_t serial_after(std::uint64_t last, wall_time now);

} // namespace waybill
