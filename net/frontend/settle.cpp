// Leases that have outlived their subscription go from whatever node to their partitions' leaders,
// which alone know them.
#include "actors/context.hpp"
#include "actors/rules/delivery/offset_set.hpp"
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

  void record(const std::vector<std::size_t>& positions, const settle_outcome& outcome) {
    for (const auto at : positions)
      outcomes[at] = outcome;
  }
  void count_answer() {
    if (--unanswered == 0)
      then(std::move(outcomes));
  }
};
using settlement_ptr = std::shared_ptr<lease_settlement>;

/// The positions of the leases of each request. Holds go together, since each request for one
/// becomes an entry.
std::vector<std::vector<std::size_t>> requests_of(const lease_settlement& work) {
  std::vector<std::vector<std::size_t>> all;
  std::map<std::pair<std::uint32_t, consumer_id>, std::size_t> holds;
  for (std::size_t at = 0; at < work.leases.size(); ++at) {
    const auto& lease = work.leases[at];
    auto index = all.size();
    if (work.how.kind == settle_kind::hold)
      index = holds.try_emplace({lease.partition, lease.borrower}, index).first->second;
    if (index == all.size())
      all.emplace_back();
    all[index].push_back(at);
  }
  return all;
}

/// All requests are under way at once, so that a leader commits them together.
void ask_leaders(caf::event_based_actor& self, const settlement_ptr& work,
                 const topic_view& topic) {
  work->outcomes.resize(work->leases.size());
  for (const auto& positions : requests_of(*work)) {
    const auto& lease = work->leases[positions.front()];
    offset_set messages;
    for (const auto at : positions)
      messages.add(just(work->leases[at].offset));
    auto request = work->how;
    request.consumer = lease.borrower;
    request.ranges = messages.ranges();
    if (lease.partition >= topic.partitions.size()) { // of a topic that had this name before
      work->record(positions, {.lost = request.ranges});
      continue;
    }
    const auto& partition = topic.partitions[lease.partition];
    if (!partition.leader) {
      const auto why = partition.why.code != ec::none
                           ? partition.why
                           : failure{ec::not_leader, "a partition has no leader; try again"};
      work->record(positions, {0, why, {}});
      continue;
    }
    ++work->unanswered;
    self.request(partition.leader, request_timeout, atom::settle_v, work->group, std::move(request))
        .then(
            [work, positions](const settle_outcome& outcome) {
              work->record(positions, outcome);
              work->count_answer();
            },
            [work, positions](const caf::error& why) {
              work->record(positions, {0, to_failure(why), {}});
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
