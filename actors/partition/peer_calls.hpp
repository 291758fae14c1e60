// Sends the requests of transactions to the leader of a partition, on whichever node.
#pragma once

#include "actors/partition/actor_hosts.hpp"

#include <map>

namespace waybill {

/// A part of the actor `Self`. It remembers leaders until a call to them fails.
template <class Self>
class peer_calls {
public:
  /// Hears of each leader that a call is about to wait for. @returns false: it must not be asked
  using leader_filter = std::function<bool(const partition_leader_actor&)>;

  /// Answers later, as `peer_host::call`.
  void call(Self self, partition_id to, const transaction_request& request, milliseconds timeout,
            const answer_to<transaction_response>& then, const leader_filter& accepts = {}) {
    const auto known = leaders_.find(to);
    if (known != leaders_.end() && (!accepts || accepts(known->second)))
      return send(self, to, request, timeout, then);
    const auto partitions =
        find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
    when_answered<topic_ptr>(
        self->request(partitions, timeout, atom::resolve_v, exact_topic{to.topic}),
        [this, self, to, request, timeout, then, accepts](const result<topic_ptr>& found) {
          if (!found && found.error().code == ec::unknown_topic) // by id, that is proof
            return then(transaction_response{.is_deleted = true});
          if (const auto why = remember(to, found, accepts))
            return then(*why);
          send(self, to, request, timeout, then);
        });
  }
  void forget(const caf::actor_addr& leader) {
    std::erase_if(leaders_,
                  [&leader](const auto& each) { return each.second.address() == leader; });
  }

private:
  static constexpr std::size_t leaders_max = 10'000;

  std::optional<failure> remember(partition_id which, const result<topic_ptr>& found,
                                  const leader_filter& accepts) {
    if (!found)
      return failure{ec::partition_offline, found.error().detail};
    const auto& all = (*found)->partitions;
    const auto name = partition_text((*found)->name, which.number);
    if (which.number >= all.size() || !all[which.number].leader)
      return failure{ec::partition_offline, name + " has no leader now; try again"};
    if (accepts && !accepts(all[which.number].leader))
      return failure{ec::partition_offline, "another node leads " + name + "; ask there"};
    if (leaders_.size() >= leaders_max)
      leaders_.clear();
    leaders_[which] = all[which.number].leader;
    return std::nullopt;
  }

  void send(Self self, partition_id to, const transaction_request& request, milliseconds timeout,
            const answer_to<transaction_response>& then) {
    when_answered<transaction_response>(
        self->request(leaders_.at(to), timeout, atom::decide_v, request),
        [this, to, then](const result<transaction_response>& answer) {
          if (!answer)
            leaders_.erase(to);
          then(answer);
        });
  }

  std::map<partition_id, partition_leader_actor> leaders_;
};

} // namespace waybill
