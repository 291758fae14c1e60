// Who did what, from where, and how it ended: one line of JSON each, into the node's log and, once
// there are users, into the topic `waybill.access`. There it is replicated and chained like any
// message, so `waybill audit` shows that none was changed.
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
  std::string user{};      ///< empty: nobody is known
  std::string by{};        ///< what it has logged in with
  std::string from{};      ///< an address; empty: the Unix socket
  std::string what;        ///< as the command line would say it: `topic delete orders`
  std::string refusal{};   ///< why it was not done; empty: it was
  bool is_answered = true; ///< else nobody knows whether it was done
};

struct access_log_options {
  std::string node;
  std::function<void(const std::string&)> log; ///< a line for people
  std::function<void(alarm_report)> alarms;
  std::function<bool()> has_users;
};

/// Any thread, as are its options' functions. Nobody waits for it: what the topic does not take is
/// counted, with the alarm `access-log-behind`.
class access_log {
public:
  /// `system` outlives `stop`.
  access_log(caf::actor_system& system, access_log_options options);
  ~access_log();

  void note(const access_event& what);
  /// Now and then: what the topic has refused is tried again.
  void look();
  /// Blocks for a moment, while what waits is written.
  void stop();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
