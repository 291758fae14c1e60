// What a consumer session knows of its partitions and their leaders.
#pragma once

#include "actors/rules/delivery/credit_shares.hpp"
#include "actors/rules/delivery/held_messages.hpp"
#include "actors/session/consumer_session.hpp"
#include "actors/topic_leaders.hpp"

#include <map>
#include <set>

namespace waybill {

struct consumer_partitions {
  struct place {
    partition_leader_actor leader; ///< none: it is being looked up
    bool joined = false;
    held_messages held;
  };
  struct asked {
    call_id call;
    std::uint32_t partition = 0;
    std::vector<offset_range> ranges;
    bool releases = false;
  };

  consumer_session_actor::pointer self = nullptr;
  consumer_session_args args;
  topic_id topic;
  milliseconds lease{};
  std::vector<place> places;
  leader_watch watch;
  std::map<caf::actor_addr, std::uint32_t> numbers; ///< of leaders: their places
  std::size_t joined_count = 0;
  std::size_t awaited_count = 0; ///< leaders that may still join during the opening
  /// Leases ran out in these partitions, and the client has been silent since.
  std::set<std::uint32_t> lapsed;
  std::optional<credit_shares> shares;
  std::map<std::uint64_t, asked> unanswered; ///< by question
  std::vector<chunks> waiting; ///< deliveries that came before every leader was joined
  std::uint64_t next_question = 1;
  bool opening = true, ending = false;
  std::optional<call_id> closing;      ///< the client's call that ends the session
  bool has_left = false;               ///< every leader has let the consumer go
  std::optional<failure> last_refusal; ///< of a leader
  std::optional<milliseconds> ticks_at, rebalances_at, looks_at, opens_by;
  milliseconds look_up_pause = look_up_again;
  std::uint32_t granted = 0;        ///< credit: messages
  std::size_t fruitless_rounds = 0; ///< rebalancing rounds since the last delivery
  bool is_paused = false;           ///< no leader has credit
  std::uint32_t takes_from = 0;     ///< partitions that takes have asked
  std::set<std::uint32_t> created;  ///< partitions in which this session has created the group
  milliseconds opening_since{};

  [[nodiscard]] const subscribe_call& what() const { return args.subscription; }
  [[nodiscard]] milliseconds patience() const { return args.node->bounds.storage.request_timeout; }

  /// Settled or lost: either way this consumer no longer holds the messages.
  void release(std::uint32_t partition, const std::vector<offset_range>& ranges) {
    const auto freed = places[partition].held.release(ranges);
    shares->released(partition, freed.messages, freed.bytes);
  }

  void look_up_soon() {
    if (!looks_at)
      looks_at = now_of(*self).steady + look_up_pause;
  }

  /// Calls `then` when all leaders have answered, or are gone.
  template <class... Words>
  void ask_every_leader(std::function<void()> then, Words... words) {
    const auto left = std::make_shared<std::size_t>(1);
    const auto one_less = [left, then] {
      if (--*left == 0)
        then();
    };
    for (const auto& p : places)
      if (p.leader) {
        ++*left;
        self->request(p.leader, patience(), words...)
            .then([one_less](done) { one_less(); }, [one_less](const caf::error&) { one_less(); });
      }
    one_less();
  }
};

} // namespace waybill
