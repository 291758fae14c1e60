// Users, as the library lists and changes them. What the words mean: docs/users.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

struct token_info {
  std::string id, name;
  wall_time made{}, ends{}, seen{}; ///< the clock's epoch: never. `seen` is right to an hour
  std::vector<std::string> from{};  ///< networks; none: any
};

/// One user's connections to the answering node that share address, client and login.
struct visit_info {
  std::string address; ///< empty: the Unix socket
  std::string client;
  std::string by; ///< `token NAME`, `password`, `certificate`, `system-user`, `nothing`
  bool has_tls = false;
  std::uint32_t open = 0;            ///< now
  wall_time last{};                  ///< the last login
  std::vector<std::string> topics{}; ///< published to or consumed; the first ten
};

struct user_info {
  std::string name;
  std::vector<std::string> grants{}; ///< `publish orders*`, `consume invoices/billing`, …
  bool is_local = false, has_password = false;
  std::vector<std::string> certificates{};
  std::vector<token_info> tokens{};
  std::map<std::string, std::uint64_t> limits{}; ///< the user's own limits; 0: no limit
  std::vector<visit_info> visits{};
};

struct user_list {
  std::vector<user_info> users; ///< by name
  std::string authority{};      ///< `sha256:…` of the CA that the node shows; empty: none
  std::vector<std::string> banned_nodes{};
};

enum class node_standing : std::uint8_t { welcome, banned };

struct token_wish {
  std::string name{};                 ///< empty: its id
  std::chrono::milliseconds lasts{0}; ///< 0: for ever
  std::vector<std::string> from{};    ///< networks such as `10.0.0.0/8`; none: any
};

/// Applied wholly or not at all. Absent fields stay unchanged.
struct user_update {
  std::vector<std::string> grant{}, withdraw{};
  std::vector<std::string> certify{}, uncertify{}; ///< a DNS name, e-mail address or URI each
  std::optional<bool> is_local{};
  std::optional<std::string> password{}; ///< 15 characters at least; empty: none from now on
  std::optional<token_wish> token{};     ///< a further token
  std::string revoke{};                  ///< a token, by name or id
  /// `connections`, `partitions`, `publish-bytes`, `deliver-bytes`. None: each node's default.
  std::map<std::string, std::optional<std::uint64_t>> limits{};
  bool end_connections = false;
};

struct updated_user {
  user_info user;
  std::string token{}; ///< the new token: it cannot be asked for again
};

} // namespace waybill
