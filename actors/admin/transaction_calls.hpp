// An admin session's decisions about prepared messages. They come as often as publishes, so they go
// straight to leaders that are known from earlier calls.
#pragma once

#include "actors/admin/exchange.hpp"
#include "actors/admin/protocol_requests.hpp"
#include "actors/partition/peer_calls.hpp"
#include "actors/topic_leaders.hpp"

#include <map>

namespace waybill {

class transaction_calls {
public:
  explicit transaction_calls(admin_context& session) : session_{session} {}

  void decide(const model::decide_request& request, const admin_reply<model::decide_answer>& reply);
  void pass_on(const model::transaction_call& call, const admin_reply<transaction_response>& reply);
  /// Later decisions look the leader up again.
  void forget(const caf::actor_addr& leader);

private:
  /// A leader ends with its epoch and with its topic, so one that is watched is never outdated for
  /// long.
  struct known_topic {
    std::map<std::uint32_t, partition_leader_actor> leaders; ///< by partition
    leader_watch watch;
  };

  void send(const partition_leader_actor& leader, const model::decide_request& request,
            const admin_reply<model::decide_answer>& reply);

  admin_context& session_;
  std::map<std::string, known_topic> topics_; ///< by name
  peer_calls<admin_actor::pointer> peers_;
};

} // namespace waybill
