// What all connections of the server share about users: how many each has, how fast it may go, and
// who has been here. On the loop.
#pragma once

#include "actors/rules/access/logins.hpp"
#include "actors/rules/access/paces.hpp"
#include "net/rpc/rpc_server.hpp"

#include <kj/timer.h>

#include <map>
#include <set>

namespace waybill::rpc {

/// Connections that are alike in all of this.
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

/// Of one user on this node, while the node runs.
struct user_account {
  std::uint64_t connections = 0;
  std::uint64_t partitions_coming = 0; ///< of topics that are being made
  byte_pace published, delivered;
};

class gate {
public:
  /// Both outlive it.
  gate(const server_options& options, kj::Timer& timer) : options_{options}, timer_{timer} {}

  [[nodiscard]] const server_options& options() const { return options_; }
  [[nodiscard]] kj::Timer& timer() const { return timer_; }
  [[nodiscard]] milliseconds now() const {
    return milliseconds{(timer_.now() - kj::origin<kj::TimePoint>()) / kj::MILLISECONDS};
  }

  [[nodiscard]] user_account& account_of(const std::string& user) { return accounts_[user]; }
  /// Its own, or the node's; 0: there is none.
  [[nodiscard]] std::uint64_t limit_of(const user& who, user_limit which) const;

  /// It stays where it is as long as `open` is not 0.
  [[nodiscard]] visit& visit_of(const visit_key& which);
  [[nodiscard]] const std::map<visit_key, visit>& visits() const { return visits_; }

  /// All connections are to be looked at then, whether or not users change: a token ends.
  void review_at(wall_time when) { review_at_ = std::min(review_at_, when); }
  /// Whether such a time has come; it says so once.
  [[nodiscard]] bool is_review_due(wall_time at) {
    return review_at_ <= at && std::exchange(review_at_, wall_time::max()) <= at;
  }

  /// A refusal, into the node's log: the same once a minute for one address.
  void tell(const std::string& address, const std::string& words);

private:
  const server_options& options_;
  kj::Timer& timer_;
  std::map<std::string, user_account> accounts_;
  std::map<visit_key, visit> visits_;
  std::size_t visits_tidied_ = 0; ///< how many were left then
  wall_time review_at_ = wall_time::max();
  std::set<std::string> told_;
  milliseconds told_since_{};
};

} // namespace waybill::rpc
