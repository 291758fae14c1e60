// Leases that have outlived their subscription go from whatever node to their partitions' leaders,
// which alone know them.
#include "actors/context.hpp"
#include "net/frontend/client_context.hpp"

namespace waybill::frontend {

namespace {

struct lease_settlement {
  std::string topic, group;
  std::vector<detached_lease> leases;
  settle_request how;
  callback<result<std::vector<settle_outcome>>> then; ///< any thread
  std::vector<settle_outcome> outcomes{};
  std::size_t unanswered = 1;

  void count_answer() {
    if (--unanswered == 0)
      then(std::move(outcomes));
  }
};
using settlement_ptr = std::shared_ptr<lease_settlement>;

/// All requests are under way at once, so that a leader commits them together.
void ask_leaders(caf::event_based_actor& self, const settlement_ptr& work,
                 const topic_view& topic) {
  work->outcomes.resize(work->leases.size());
  for (std::size_t at = 0; at < work->leases.size(); ++at) {
    const auto& lease = work->leases[at];
    auto request = work->how;
    request.consumer = lease.borrower;
    request.ranges = {just(lease.offset)};
    if (lease.partition >= topic.partitions.size()) {
      work->outcomes[at].lost = request.ranges; // of a topic that had this name before
      continue;
    }
    const auto& partition = topic.partitions[lease.partition];
    if (!partition.leader) {
      work->outcomes[at].why =
          partition.why.code != ec::none
              ? partition.why
              : failure{ec::not_leader, "a partition has no leader; try again"};
      continue;
    }
    ++work->unanswered;
    self.request(partition.leader, request_timeout, atom::settle_v, work->group, std::move(request))
        .then(
            [work, at](const settle_outcome& outcome) {
              work->outcomes[at] = outcome;
              work->count_answer();
            },
            [work, at](const caf::error& why) {
              work->outcomes[at].why = to_failure(why);
              work->count_answer();
            });
  }
  work->count_answer();
}

/// It has no behaviour, and so ends with its last response.
void lease_settler(caf::event_based_actor* self, const settlement_ptr& work) {
  const auto partitions =
      find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
  if (!partitions)
    return work->then(failure{ec::stopping, "the node is starting or stopping; try again"});
  self->request(partitions, request_timeout, atom::resolve_v, work->topic)
      .then([self, work](const topic_ptr& topic) { ask_leaders(*self, work, *topic); },
            [work](const caf::error& why) { work->then(to_failure(why)); });
}

} // namespace

void client_context::settle(std::string topic, std::string group,
                            std::vector<detached_lease> leases, settle_request how,
                            callback<result<std::vector<settle_outcome>>> then) {
  using outcomes = result<std::vector<settle_outcome>>;
  auto refusal = check_name_lengths({topic.size(), group.size()});
  if (leases.size() > settled_ranges_max)
    refusal = too_many("leases", settled_ranges_max);
  if (refusal)
    return defer([then = std::move(then), why = *std::move(refusal)] { then(why); });
  const need grant{need::kind::consume, topic, group};
  const auto work = std::make_shared<lease_settlement>(
      lease_settlement{std::move(topic), std::move(group), std::move(leases), std::move(how), {}});
  const auto start = [this, grant, work, then] {
    note_use(grant);
    work->then = loop_.from_any_thread<outcomes>([weak = weak_from_this(), then](outcomes told) {
      if (const auto self = weak.lock(); self && !self->is_closed_)
        then(std::move(told));
    });
    // Not a lambda: CAF 0.17 binds a null reference for a function without arguments.
    node().system.spawn(lease_settler, work);
  };
  if_granted({grant}, start, then);
}

} // namespace waybill::frontend
