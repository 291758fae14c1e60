// Publishes the access log's lines to the topic `waybill.access`, each once. Lines that the topic
// does not take are counted, with the alarm `access-log-behind`.
#pragma once

#include "actors/limit_gauge.hpp"
#include "net/frontend/appender.hpp"

#include <condition_variable>

namespace waybill::frontend {

/// Created and destroyed on its loop, when that starts and ends.
class access_topic_writer {
public:
  explicit access_topic_writer(loop& on);
  ~access_topic_writer();
  access_topic_writer(const access_topic_writer&) = delete;
  access_topic_writer& operator=(const access_topic_writer&) = delete;

  /// Blocks until no line waits, or for `timeout`. Any thread but the loop's.
  void flush(milliseconds timeout);

private:
  class line;
  /// Any thread.
  void add(std::string text);
  void send(std::string text);
  /// @param why null: the line is in the topic
  void finished(const failure* why);
  [[nodiscard]] task<> create_topic();
  void tick();

  loop& loop_;
  appender out_;
  standing_alarm alarm_;
  std::uint64_t reported_ = 0; ///< missing lines, as the alarm says
  std::string refusal_;        ///< why the last line was refused for good; empty: it was not
  milliseconds progress_at_{}; ///< no line waited, or one was written

  std::mutex guard_; ///< guards the next two
  std::uint64_t waiting_ = 0;
  std::uint64_t dropped_ = 0; ///< since the alarm was last cleared
  std::condition_variable drained_;
};

} // namespace waybill::frontend
