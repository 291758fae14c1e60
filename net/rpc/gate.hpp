// The state of users that all connections share: connection counts and past visits. On the loop.
#pragma once

#include "actors/rules/access/logins.hpp"
#include "net/rpc/rpc_server.hpp"

#include <kj/timer.h>

#include <map>
#include <set>

namespace waybill::rpc {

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

/// One user's usage of this node, while the node runs.
struct user_account {
  std::uint64_t connections = 0;
  std::uint64_t partitions_coming = 0; ///< of topics that are being made
};

class gate {
public:
  /// Both arguments outlive the gate.
  gate(const server_options& options, kj::Timer& timer) : options_{options}, timer_{timer} {}

  [[nodiscard]] const server_options& options() const { return options_; }
  [[nodiscard]] kj::Timer& timer() const { return timer_; }
  [[nodiscard]] milliseconds now() const {
    return milliseconds{(timer_.now() - kj::origin<kj::TimePoint>()) / kj::MILLISECONDS};
  }

  /// Null: the server has none.
  [[nodiscard]] const gateway* beside() const { return beside_; }
  void set_beside(const gateway* which) { beside_ = which; }

  [[nodiscard]] user_account& account_of(const std::string& user) { return accounts_[user]; }
  /// The user's own limit, or else the node's; 0: no limit.
  [[nodiscard]] std::uint64_t limit_of(const user& who, user_limit which) const;

  /// The reference stays valid while `open` is not 0.
  [[nodiscard]] visit& visit_of(const visit_key& which);
  [[nodiscard]] const std::map<visit_key, visit>& visits() const { return visits_; }

  /// Has all connections reviewed at that time, even if no user changes: a token ends then.
  void review_at(wall_time when) { review_at_ = std::min(review_at_, when); }
  /// True, once, when such a time has come.
  [[nodiscard]] bool is_review_due(wall_time at) {
    return review_at_ <= at && std::exchange(review_at_, wall_time::max()) <= at;
  }

  /// Logs a refusal. The same refusal of one address is logged once a minute.
  void tell(const std::string& address, const std::string& words);

private:
  const server_options& options_;
  kj::Timer& timer_;
  const gateway* beside_ = nullptr;
  std::map<std::string, user_account> accounts_;
  std::map<visit_key, visit> visits_;
  std::size_t visits_tidied_ = 0; ///< visits left after the last tidying
  wall_time review_at_ = wall_time::max();
  std::set<std::string> told_;
  milliseconds told_since_{};
};

} // namespace waybill::rpc
