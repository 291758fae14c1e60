// The logins that wait for a password check. Pure; times come from a steady clock.
#pragma once

#include "config/ip_network.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <utility>

namespace waybill {

/// Logins with the same key share one check. Clients take turns, so one that sends many different
/// passwords delays each other client by one check at a time.
template <class Login>
class check_queue {
public:
  using time = std::chrono::milliseconds;

  explicit check_queue(std::size_t logins_max) : logins_max_{logins_max} {}

  /// @param key is the same for the same user and password
  /// @returns false: too many logins wait
  [[nodiscard]] bool add(const std::string& key, const ip_network& client, Login login, time now) {
    if (logins_ >= logins_max_)
      return false;
    const auto [check, is_new] = checks_.try_emplace(key);
    if (is_new)
      turns_[client].push_back(key);
    check->second.push_back({std::move(login), now});
    ++logins_;
    return true;
  }

  [[nodiscard]] bool has_next() const { return !turns_.empty(); }

  /// Begins the next check. Logins join it until `finish`.
  /// @returns its key, and one of its logins. @pre `has_next`
  [[nodiscard]] std::pair<std::string, Login> begin_next() {
    auto turn = turns_.upper_bound(last_);
    if (turn == turns_.end())
      turn = turns_.begin();
    last_ = turn->first;
    const auto key = std::move(turn->second.front());
    turn->second.pop_front();
    if (turn->second.empty())
      turns_.erase(turn);
    return {key, checks_.at(key).front().login};
  }

  /// Removes the logins of a check that has begun, and returns them.
  [[nodiscard]] std::vector<Login> finish(const std::string& key) {
    std::vector<Login> all;
    remove(checks_.at(key), time::max(), all);
    checks_.erase(key);
    return all;
  }

  /// Removes the logins that came before `oldest` and whose check has not begun, and returns them.
  [[nodiscard]] std::vector<Login> expire(time oldest) {
    std::vector<Login> all;
    for (auto& [client, keys] : turns_)
      std::erase_if(keys, [&](const std::string& key) {
        auto& logins = checks_.at(key);
        remove(logins, oldest, all);
        return logins.empty() && checks_.erase(key) > 0;
      });
    std::erase_if(turns_, [](const auto& each) { return each.second.empty(); });
    return all;
  }

private:
  struct waiting {
    Login login;
    time since;
  };

  void remove(std::deque<waiting>& from, time before, std::vector<Login>& to) {
    for (; !from.empty() && from.front().since < before; from.pop_front(), --logins_)
      to.push_back(std::move(from.front().login));
  }

  std::size_t logins_max_;
  std::size_t logins_ = 0;
  std::map<std::string, std::deque<waiting>> checks_;   ///< by key; none is empty
  std::map<ip_network, std::deque<std::string>> turns_; ///< the keys of checks that have not begun
  ip_network last_;                                     ///< whose turn it was
};

} // namespace waybill
