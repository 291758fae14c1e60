// The access log: which user did what, from where, and with what result. Each event is a line of
// JSON in the node's log and, once there are users, in the topic `waybill.access`. There it is
// replicated and chained like any message, so `waybill audit` shows that no line was changed.
#pragma once

#include "actors/rules/access/users.hpp"

#include <functional>
#include <mutex>
#include <string>
#include <string_view>

namespace waybill {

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
  std::function<bool()> has_users;
};

/// Any thread; so are the functions that it is given. Callers never wait.
class access_log {
public:
  explicit access_log(access_log_options options) : options_{std::move(options)} {}

  void note(const access_event& what);
  /// @param topic_writer gets the lines that belong in the topic, one at a time; empty: nobody
  void forward_to(std::function<void(std::string)> topic_writer);

private:
  const access_log_options options_;
  std::mutex guard_;
  std::function<void(std::string)> topic_writer_;
};

} // namespace waybill
