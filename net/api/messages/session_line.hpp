// A worker thread's way to the node's own sessions and leaders. A session serves one request, so
// nothing is kept between requests, and none waits behind another.
#pragma once

#include "net/api/node_parts.hpp"

#include <condition_variable>
#include <map>
#include <mutex>

namespace waybill::api {

using due_time = std::chrono::steady_clock::time_point;
[[nodiscard]] inline due_time from_now(milliseconds span) {
  return std::chrono::steady_clock::now() + span;
}
[[nodiscard]] inline bool has_passed(due_time at) { return std::chrono::steady_clock::now() >= at; }

/// How long a request waits for a leader, and for its commit.
inline constexpr milliseconds commit_patience{10'000};

/// The topic and its leaders, as this node knows them now. @errors `unknown_topic`, `timed_out`
[[nodiscard]] result<topic_ptr> find_topic(const node_parts& node, const std::string& name);

/// One producer or consumer session. For one thread. The session is closed with the line, so what
/// it still holds is given back uncounted.
class session_line {
public:
  /// A delivered message: `which` in the chunk `of`.
  struct delivery {
    std::shared_ptr<const chunk> of;
    chunk::message which;
  };
  /// By partition and offset. A later delivery of a message replaces the earlier one.
  using arrivals = std::map<std::pair<std::uint32_t, message_offset>, delivery>;

  explicit session_line(const node_parts& node);
  ~session_line();
  session_line(const session_line&) = delete;
  session_line& operator=(const session_line&) = delete;

  /// Call one of these two, once. @errors the session's; `timed_out`
  [[nodiscard]] result<opened_producer> open(open_producer_call what, due_time until);
  [[nodiscard]] result<subscribed> subscribe(subscribe_call what, due_time until);

  /// @pre the session is open
  template <class Word, class... Words>
  call_id send(Word first, Words... more) {
    caf::anon_send(session_, first, next_call(), std::move(more)...);
    return last_call_;
  }
  /// The call's answer; a failure if the session has ended, or `timed_out`.
  template <class Answer>
  [[nodiscard]] result<Answer> await(call_id call, due_time until) {
    auto told = answer_of(call, until);
    if (auto* const why = std::get_if<failure>(&told))
      return std::move(*why);
    return std::get<Answer>(std::move(told));
  }

  /// @returns whether something has been delivered @errors why the session has ended
  [[nodiscard]] result<bool> await_arrival(due_time until);
  [[nodiscard]] arrivals arrived() const;
  [[nodiscard]] std::uint64_t bytes_arrived() const;

private:
  struct port;
  template <class Opened, class Word, class Call>
  result<Opened> begin(Word first, Call what, due_time until);
  call_id next_call() { return last_call_ = call_id{last_call_.value + 1}; }
  client_answer answer_of(call_id call, due_time until);

  const node_parts& node_;
  const std::shared_ptr<port> port_;
  caf::actor session_;
  bool is_producer_ = false;
  call_id last_call_;
};

} // namespace waybill::api
