// What each user has open on this node, over all loops and protocols, and where it has come from.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace waybill::frontend {

/// Connections that agree in all these fields count as one visit.
struct visit_key {
  std::string user, address, client, by;
  bool has_tls = false;
  friend auto operator<=>(const visit_key&, const visit_key&) = default;
};
struct visit {
  std::uint32_t open = 0;
  wall_time last{};
  std::set<std::string> topics{}; ///< the first few
};
using visit_list = std::vector<std::pair<visit_key, visit>>;

/// Any thread.
class user_accounts {
public:
  /// Counts a connection until `disconnect`. @param connections_max 0: no limit
  /// @returns false: the user is at that limit, and nothing was counted
  [[nodiscard]] bool connect(const visit_key& which, std::uint64_t connections_max, wall_time now);
  void disconnect(const visit_key& which);
  /// Records a visit that holds no connection.
  void note_request(const visit_key& which, wall_time now);
  void note_topic(const visit_key& which, const std::string& topic);
  [[nodiscard]] visit_list visits_of(const std::string& user) const;

  /// Counts the partitions of topics that are being created. @returns the user's new total
  std::uint64_t add_pending_partitions(const std::string& user, std::int64_t change);

private:
  struct account {
    std::uint64_t connections = 0, pending_partitions = 0;
  };
  /// @pre `guard_` is held
  [[nodiscard]] visit& visit_of(const visit_key& which);

  mutable std::mutex guard_;
  std::map<std::string, account> accounts_;
  std::map<visit_key, visit> visits_;
  std::size_t visits_after_cleanup_ = 0;
};

} // namespace waybill::frontend
