// An admin session's decisions about prepared messages. They come as often as publishes, so they go
// straight to leaders that are known from earlier calls.
#pragma once

#include "actors/session/admin_calls.hpp"

#include <map>

namespace waybill {

class transaction_calls {
public:
  explicit transaction_calls(admin_calls& session) : session_{session} {}

  void decide(call_id call, decide_call request);
  void list(call_id call, const list_undecided_call& request);
  /// A leader whose node is gone never answers, so its calls fail here.
  void leader_down(const caf::actor_addr& which);

private:
  /// A leader ends with its epoch and with its topic, so one that is watched is never outdated for
  /// long.
  struct known_topic {
    std::map<std::uint32_t, partition_leader_actor> leaders; ///< by partition
    leader_watch watch;
  };

  /// @returns whether the call was refused
  [[nodiscard]] bool refuse_before_finalize(call_id call) const;
  void send(call_id call, const partition_leader_actor& leader, decide_request request);
  void forget(const caf::actor_addr& leader);

  admin_calls& session_;
  std::map<std::string, known_topic> topics_;     ///< by name
  std::map<call_id, caf::actor_addr> unanswered_; ///< with the leader that was asked
};

} // namespace waybill
