// A coordinator in the test's process, asked as other actors ask it, and somebody who follows it.
#pragma once

#include "actors/coordination/zookeeper_coordinator.hpp"
#include "tests/support/fault_env.hpp"
#include "tests/support/zookeeper_server.hpp"

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

inline bool operator==(const versioned_record& a, const versioned_record& b) {
  return a.version == b.version && a.value == b.value;
}

} // namespace waybill

namespace waybill::test {

using namespace std::chrono_literals;
constexpr std::chrono::seconds patience{30};

/// One server for all tests that do it no harm; empty, once it is told why, when there can be none.
[[nodiscard]] zookeeper_server* shared_server();
/// A root that no other test has.
[[nodiscard]] std::string new_root();

/// What a follower has heard.
class hearing {
public:
  using records = std::map<std::string, versioned_record>;
  /// Waits until it is so of what is known now. @returns whether it came to that
  [[nodiscard]] bool until(const std::function<bool(const hearing&)>& is_so) const;

  records known;
  std::size_t messages = 0; ///< of changes
  std::vector<coordinator_session> sessions;

  mutable std::mutex mutex;
  mutable std::condition_variable changed;
};

struct scene {
  struct system_config : caf::actor_system_config {
    system_config() { add_message_types<caf::id_block::waybill>(); }
  };

  /// An embedded coordinator.
  scene();
  /// @param request_timeout what callers wait
  explicit scene(zookeeper_options options, milliseconds request_timeout = 20s);
  ~scene();

  [[nodiscard]] versioned_record get(const std::string& key);
  /// Fails the test when there is an error.
  versioned_record put(const std::string& key, std::uint64_t expected, const std::string& value);
  /// The error's code; `none`: there is an answer.
  [[nodiscard]] failure failing_put(const std::string& key, std::uint64_t expected,
                                    const std::string& value);
  [[nodiscard]] versioned_list list(const std::string& prefix);
  void announce(const std::string& key, const std::string& value);
  /// Follows `prefix`, calls `write`, and flushes.
  /// @returns what a follower of `prefix` knows when the answer to its flush comes
  [[nodiscard]] hearing::records known_at_flush(const std::string& prefix,
                                                const std::function<void()>& write);
  /// Returns when the first message is there.
  [[nodiscard]] std::shared_ptr<hearing> follow(const std::string& prefix);
  [[nodiscard]] std::shared_ptr<hearing> begin_to_follow(const std::string& prefix);
  /// Waits until the alarm `coordinator-lost` stands, or does not. @returns its words
  [[nodiscard]] std::string alarm(bool raised);

  fault_env env;
  system_config config;
  caf::actor_system system{config};
  context_ptr node;
  coordinator_actor coordinator;
  std::vector<record_follower_actor> followers;

private:
  void start(std::shared_ptr<store> data, milliseconds request_timeout);
};

} // namespace waybill::test
