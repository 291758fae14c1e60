// The access log: which user did what, from where, and with what result. Each event is a line of
// JSON in the node's log and, once there are users, in the topic `waybill.access`. There it is
// replicated and chained like any message, so `waybill audit` shows that no line was changed.
#pragma once

#include "actors/rules/alarms/alarms.hpp"

#include <functional>
#include <memory>
#include <string>

namespace caf {
class actor_system;
}

namespace waybill {

inline constexpr std::string_view access_topic = "waybill.access";

struct access_event {
  std::string user{};      ///< empty: unknown
  std::string by{};        ///< how the user logged in
  std::string from{};      ///< an address; empty: the Unix socket
  std::string what;        ///< as the command line would say it: `topic delete orders`
  std::string refusal{};   ///< why it was not done; empty: it was
  bool is_answered = true; ///< false: the outcome is unknown
};

struct access_log_options {
  std::string node;
  std::function<void(const std::string&)> log; ///< a line for people
  std::function<void(alarm_report)> alarms;
  std::function<bool()> has_users;
};

/// Any thread; so are the functions in its options. Callers never wait. Lines that the topic does
/// not take are counted, with the alarm `access-log-behind`.
class access_log {
public:
  /// `system` outlives `stop`.
  access_log(caf::actor_system& system, access_log_options options);
  ~access_log();

  void note(const access_event& what);
  /// Call now and then: retries the lines that the topic has refused.
  void look();
  /// Blocks for a moment, while the waiting lines are written.
  void stop();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
