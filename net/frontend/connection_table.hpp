// The open connections of all loops. It chooses a loop for each new one, keeps
// `net.connections-max`, and bounds those that have not logged in. Times are the steady clock's.
#pragma once

#include "storage/model/records.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace waybill::frontend {

struct connection_id {
  std::uint64_t number = 0; ///< in the order of arrival
  std::size_t loop = 0;
};

/// Any thread.
class connection_table {
public:
  struct options {
    std::size_t loops = 1;
    std::uint64_t connections_max = 0;
    /// Is called with the number of open connections whenever it changes, one call at a time.
    std::function<void(std::uint64_t)> counted;
  };
  explicit connection_table(options given) : options_{std::move(given)}, open_(options_.loops) {}

  /// On the loop with the fewest connections. None: the limit is reached.
  [[nodiscard]] std::optional<connection_id> add(milliseconds now);
  /// For a new connection that cannot be handed to its loop. @returns its new id
  [[nodiscard]] connection_id move_to_first_loop(connection_id id);
  void remove(connection_id id);

  // ---- Connections without a login
  void set_address(connection_id id, const std::string& address);
  void spare_until(connection_id id, milliseconds when);
  void set_established(connection_id id, milliseconds now);
  /// @param evicted gets the connection that has to end for it, if any
  /// @returns whether a further connection may be accepted now
  [[nodiscard]] bool make_room(milliseconds now, std::vector<connection_id>& evicted);
  /// The connections that have to end, because their address has too many.
  [[nodiscard]] std::vector<connection_id> evict_excess(milliseconds now);

private:
  struct newcomer {
    std::size_t loop = 0;
    milliseconds since{}, spared_until{};
    std::string address{};
  };
  [[nodiscard]] bool are_logins_progressing(milliseconds now) const;

  const options options_;
  std::mutex guard_;
  std::vector<std::uint64_t> open_; ///< by loop
  std::uint64_t total_ = 0, arrivals_ = 0;
  std::map<std::uint64_t, newcomer> newcomers_; ///< by number
  milliseconds last_login_{};
};

} // namespace waybill::frontend
