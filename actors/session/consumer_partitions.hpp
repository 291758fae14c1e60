// What a consumer session knows of its partitions and their leaders.
#pragma once

#include "actors/rules/delivery/credit_shares.hpp"
#include "actors/rules/delivery/held_messages.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/serving/broadcast_start.hpp"
#include "actors/rules/serving/growth_requests.hpp"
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
  bool has_grown = false;              ///< the topic has more partitions than `places`
  std::optional<call_id> closing;      ///< the client's call that ends the session
  bool has_left = false;               ///< every leader has let the consumer go
  std::optional<failure> last_refusal; ///< of a leader
  std::optional<milliseconds> ticks_at, rebalances_at, looks_at, opens_by;
  milliseconds look_up_pause = look_up_again;
  std::uint32_t granted = 0;        ///< credit: messages
  std::size_t fruitless_rounds = 0; ///< rebalancing rounds since the last delivery
  bool is_paused = false;           ///< no leader has credit
  std::uint32_t takes_from = 0;     ///< partitions that takes have asked
  std::set<std::uint32_t> created;  ///< where it has created the group, if the client is to be told
  milliseconds opening_since{};
  std::uint64_t history_left = 0;           ///< the sum of `join_result::history`
  std::optional<milliseconds> group_age;    ///< the lowest that a leader has reported
  std::optional<broadcast_start> broadcast; ///< none: it is no broadcast

  [[nodiscard]] const subscribe_call& what() const { return args.subscription; }
  [[nodiscard]] milliseconds patience() const { return args.node->bounds.storage.request_timeout; }
  /// A leader that fell silent before the group's creation knows by then that it is unreachable,
  /// and keeps messages for the group.
  [[nodiscard]] milliseconds silence_noticed_at() const {
    const auto link_timeout = args.node->cluster.session_timeout / 2;
    const auto elapsed = std::min(group_age.value_or(milliseconds{0}), link_timeout);
    return opening_since + link_timeout - elapsed + leader_wait;
  }
  /// A link has ended, and the node at its other end may notice that a little later.
  void await_notice_of_loss() {
    if (opening)
      opens_by = std::min(now_of(*self).steady + leader_wait, silence_noticed_at());
  }

  /// Settled or lost: either way this consumer no longer holds the messages.
  void release(std::uint32_t partition, const std::vector<offset_range>& ranges) {
    const auto freed = places[partition].held.release(ranges);
    shares->released(partition, freed.messages, freed.bytes);
  }

  /// A message that was delivered again while the request was under way is settled too. Messages
  /// that the leader calls lost are not settled, and may have come again since.
  void settled_at(std::uint32_t partition, const std::vector<offset_range>& ranges,
                  const std::vector<offset_range>& lost) {
    offset_set some{ranges};
    for (const auto& range : lost)
      some.remove(range);
    release(partition, some.ranges());
    args.port->settled(what().subscription, partition, some.ranges());
  }

  void add_places(std::size_t count) {
    has_grown = false;
    if (count <= places.size() || !shares)
      return;
    places.resize(count);
    shares->add_partitions(count);
    if (broadcast)
      broadcast->add_partitions(count);
  }

  void look_up_soon() {
    if (!looks_at)
      looks_at = now_of(*self).steady + look_up_pause;
  }

  void rebalance() {
    for (const auto& change : shares->rebalance())
      tell(static_cast<std::uint32_t>(change.partition), change.share);
  }

  void tell(std::uint32_t number, credit_share share) {
    if (is_paused)
      share = {};
    const auto leader = places[number].leader;
    if (!places[number].joined)
      return shares->confirmed(number); // the leader is told at the join
    self->request(leader, patience(), atom::credit_v, args.consumer, share.messages, share.bytes)
        .then([this, number](done) { shares->confirmed(number); },
              // A late leader is told again; otherwise the credit that it gives back would be lost.
              // The share of a leader that has ended is shared out anew.
              [this, number, leader](const caf::error& error) {
                if (!ending && places[number].leader == leader &&
                    error == caf::sec::request_timeout)
                  tell(number, shares->share(number));
              });
  }

  /// The sending leader reports leases that ran out. Their deliveries still under way are void. The
  /// leader sends nothing more until it knows that the client lives.
  void ran_out(const std::vector<offset_range>& messages) {
    const auto from = numbers.find(caf::actor_cast<caf::actor_addr>(self->current_sender()));
    if (messages.empty() || from == numbers.end())
      return;
    release(from->second, messages);
    args.port->settled(what().subscription, from->second, messages);
    lapsed.insert(from->second);
    args.port->deliver(what().subscription, {}); // empty, but the client must answer
  }

  /// The client has spoken, so tell the leaders where its leases ran out that it lives.
  void heard() {
    for (const auto number : std::exchange(lapsed, {}))
      if (places[number].joined)
        self->send(places[number].leader, atom::settle_v,
                   settle_request{0, args.consumer, settle_kind::extend, {}, {}, {}});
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
