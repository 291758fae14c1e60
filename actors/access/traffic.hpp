// The bytes that each user has published and got at this node, over whatever protocol.
#pragma once

#include "actors/rules/access/paces.hpp"
#include "actors/rules/access/users.hpp"
#include "config/limits.hpp"

#include <array>
#include <mutex>

namespace waybill {

/// The user's own limit, or else the node's; 0: no limit.
[[nodiscard]] inline std::uint64_t limit_of(const user& who, user_limit which,
                                            const user_limits& node) {
  const std::array defaults{node.connections_max, node.partitions_max, node.publish_bytes_max,
                            node.deliver_bytes_max};
  const auto at = static_cast<std::size_t>(which);
  return who.limits[at].value_or(defaults[at]);
}

struct bytes_a_second {
  std::uint64_t value = 0; ///< 0: any
};

/// A `byte_pace` on the steady clock. Any thread.
class shared_pace {
public:
  /// @returns `wait`
  milliseconds charge(std::uint64_t bytes, bytes_a_second most) {
    if (most.value == 0)
      return {};
    const std::lock_guard lock{guard_};
    return pace_.charge(bytes, most.value, now());
  }
  [[nodiscard]] milliseconds wait(bytes_a_second most) const {
    if (most.value == 0)
      return {};
    const std::lock_guard lock{guard_};
    return pace_.wait(now());
  }

private:
  static milliseconds now() {
    return std::chrono::duration_cast<milliseconds>(
        std::chrono::steady_clock::now().time_since_epoch());
  }
  mutable std::mutex guard_;
  byte_pace pace_;
};

struct user_traffic {
  shared_pace published, delivered;
};

/// Any thread.
class traffic_of_users {
public:
  /// The reference stays valid.
  [[nodiscard]] user_traffic& of(const std::string& user) {
    const std::lock_guard lock{guard_};
    return all_[user];
  }

private:
  std::mutex guard_;
  std::map<std::string, user_traffic> all_;
};

} // namespace waybill
