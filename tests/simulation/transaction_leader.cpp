// A leader's log, sessions and peers, and what is demanded of each delivery.
#include "transaction_leader.hpp"

#include "model_store.hpp"
#include "planted_mistakes.hpp"
#include "transaction_cluster.hpp"

namespace waybill::simulation {

namespace {

constexpr consumer_id reading_consumer{UINT32_MAX};

leader_terms terms_for(const transaction_cluster& cluster, const simulated_partition& of) {
  const member_record self{"node", {1}, {1}};
  return {.partition = of.id,
          .topic = std::string{of.id == home_partition ? transactions_topic : "topic"},
          .node = self.node,
          .self = name_of(self),
          .record = {of.current, self, {self}, {self.node}, {}, of.forced},
          .version = 1,
          .committed = {},
          .is_clustered = true,
          .broadcast_grace = cluster.plan.broadcast_grace,
          .restored = cluster.restored,
          .layout = of.layout};
}

} // namespace

transaction_leader::transaction_leader(transaction_cluster& cluster, simulated_partition& of,
                                       growth_host* growth, compaction_host* compaction)
    : cluster_{cluster}, of_{of},
      served_(terms_for(cluster, of), of.retention, cluster.bounds,
              {{*this, *this, *this}, *this, *this, *this, *this, *this, growth, compaction}) {
  served_.observe(*this);
}

bool transaction_leader::is_current() const { return of_.leader == this; }
bool transaction_leader::is_full() const { return of_.is_full; }
bool transaction_leader::has_version_0_4() const { return cluster_.plan.has_version_0_4; }
std::uint64_t transaction_leader::draw() { return cluster_.time.draw_number(); }

void transaction_leader::soon(const std::function<void(const moment&)>& what) {
  cluster_.time.after(cluster_.steps(1), if_alive([this, what] {
                        if (is_current())
                          what(cluster_.now());
                      }));
}

void transaction_leader::wake_at(milliseconds when) {
  cluster_.time.after(std::max(when - cluster_.time.now(), milliseconds{1}),
                      if_alive([this] { rules().tick(cluster_.now()); }));
}

void transaction_leader::leads() {
  if (cluster_.makes(transaction_mistake::hold_in_memory))
    planted_mistakes::forget_holds(served_);
  if (of_.has_reader)
    soon([this](const moment&) { start_reader(); });
}

void transaction_leader::end(const failure& why) {
  die();
  if (!is_current())
    return;
  demand(why.code == ec::none, "a leader steps down without a reason");
  cluster_.saw("leaders that stop in order");
  cluster_.elect(of_.id);
}

// ---- The log ------------------------------------------------------------------------------------

const store& transaction_leader::data() const {
  static const model_store empty{};
  return empty;
}

void transaction_leader::promise(epoch /*leading*/, host_answer<recovered_partition> then) {
  soon([this, then](const moment& now) {
    recovered_partition found;
    if (of_.checkpointed)
      found.checkpointed = *decode_partition_snapshot(encode(*of_.checkpointed));
    if (!of_.log.empty()) {
      found.last = position_of(of_.log.back());
      found.next_offset = offsets_of(of_.log.back()).end;
      found.last_stamp = of_.log.back().stamped;
    }
    then(std::move(found), now);
  });
}

void transaction_leader::read(log_index from, std::uint64_t /*bytes_max*/,
                              host_answer<entry_list> then) {
  soon([this, from, then](const moment& now) {
    const auto rest = std::span{of_.log}.subspan(from.value - 1);
    then(std::make_shared<const entries>(rest.begin(), rest.end()), now);
  });
}

void transaction_leader::append(entries what, host_answer<log_index> then) {
  if (!is_current())
    return;
  of_.log.insert(of_.log.end(), what.begin(), what.end());
  auto& time = cluster_.time;
  const auto delay = cluster_.steps_up_to(time.chance(cluster_.plan.late) ? 20 : 2);
  commits_at_ = std::max(commits_at_, time.now() + delay);
  time.after(commits_at_ - time.now(), [this, last = what.back().index, then = std::move(then)] {
    if (!is_current())
      return;
    cluster_.commit(of_, last);
    then(last, cluster_.now());
  });
}

void transaction_leader::write_checkpoint(checkpoint made, host_answer<void> then) {
  if (is_current())
    of_.checkpointed = std::move(made.state);
  soon([then](const moment& now) { then({}, now); });
}

// ---- Calls --------------------------------------------------------------------------------------

void transaction_leader::call(partition_id to, const transaction_request& request,
                              host_answer<transaction_response> then) {
  if (cluster_.at(to).is_deleted)
    return soon([then](const moment& now) { then(transaction_response{.is_deleted = true}, now); });
  if (request.what == transaction_request::kind::outcome)
    cluster_.saw("check-backs");
  if (cluster_.time.chance(cluster_.plan.late))
    cluster_.transact(to, request, [](const auto&) {});
  cluster_.transact(
      to, request, if_alive([this, asked = request.what, then = std::move(then)](const auto& told) {
        then(tampered(asked, told), cluster_.now());
      }));
}

void transaction_leader::transact(transaction_request request,
                                  const answer_to<transaction_response>& answer) {
  if (request.what == transaction_request::kind::end_part &&
      cluster_.time.now() < of_.loses_ends_until)
    return;
  if (rules().is_leading())
    tamper_with(request);
  served_.transact(request, cluster_.now(), answer);
}

void transaction_leader::write(const publish_request& request, const answer_to<log_index>& answer) {
  served_.producers(cluster_.now()).publish(request, [answer](const publish_outcome& told) {
    answer(told.why.code == ec::none ? result<log_index>{told.entry.index} : told.why);
  });
}

void transaction_leader::take(consumer_id who, const answer_to<taken_message>& answer) {
  auto& desk = served_.consumers(cluster_.now());
  if (!desk.has_joined(who))
    desk.join({lease_group, who, "worker"}, [](const auto&) {});
  desk.take(who, answer);
}

void transaction_leader::hold(consumer_id who, const std::vector<offset_range>& messages,
                              const transaction_id& id, const answer_to<log_index>& answer) {
  auto& desk = served_.consumers(cluster_.now());
  if (!desk.has_joined(who))
    return answer(failure{ec::lease_lost, {}});
  desk.settle({.consumer = who, .kind = settle_kind::hold, .ranges = messages, .transaction = id},
              [this, answer](const settle_outcome& told) {
                if (told.why.code != ec::none)
                  answer(told.why);
                else if (told.lost.empty() || cluster_.makes(transaction_mistake::hold_unchecked))
                  answer(told.held);
                else
                  answer(failure{ec::lease_lost, {}});
              });
}

void transaction_leader::read_position(std::uint64_t fence,
                                       const answer_to<offset_result>& answer) {
  offset_request request{.group = offset_group, .is_stable = true};
  request.fence = cluster_.makes(transaction_mistake::read_stores_no_fence) ? 0 : fence;
  served_.offsets(cluster_.now())
      .handle(request, [this, answer](const result<offset_result>& told) {
        if (!told && cluster_.makes(transaction_mistake::read_ignores_holds))
          served_.offsets(cluster_.now()).handle({.group = offset_group}, answer);
        else
          answer(told);
      });
}

// ---- Readers ------------------------------------------------------------------------------------

std::optional<whole_message> transaction_leader::message_at(message_offset offset) {
  static const auto bytes = *extract_message(batch_with(1), 0);
  demand(of_.table().state_of(offset) == transaction_state::committed,
         "an uncommitted message becomes a dead letter");
  cluster_.saw("dead letters");
  return whole_message{bytes};
}

void transaction_leader::start_reader() {
  of_.has_reader = true;
  served_.consumers(cluster_.now())
      .join({lease_group, reading_consumer, "reader", 100, 100}, [](const auto&) {});
}

void transaction_leader::check_delivery(message_offset offset) const {
  demand(of_.table().state_of(offset) == transaction_state::committed,
         "an uncommitted message is delivered");
  if (!is_current()) // it cannot know of later holds, and its leases are worthless
    return;
  const auto& groups = of_.follower.groups();
  const auto timed = groups.timed().find(offset);
  demand(timed == groups.timed().end() || timed->second.not_before <= cluster_.now().wall,
         "a delayed message is delivered early");
  const auto& held = of_.table().parts().held_in(lease_group);
  demand(!held.contains(offset), "a held message is delivered");
  while (cluster_.plan.is_ordered && offset.value >= simulated_keys) {
    offset.value -= simulated_keys;
    demand(!held.contains(offset) || groups.first_unsettled(lease_group, offset) != offset,
           "a held message loses its key's turn");
  }
}

void transaction_leader::hand_out(const std::vector<delivery_order>& orders) {
  offset_set received;
  for (const auto& each : orders) {
    check_delivery(each.offset);
    if (each.consumer == reading_consumer)
      received.add(just(each.offset));
  }
  if (!received.empty())
    soon([this, ranges = received.ranges()](const moment& now) {
      served_.consumers(now).settle({.consumer = reading_consumer, .ranges = ranges},
                                    [](const settle_outcome&) {});
    });
}

void transaction_leader::check_fetch() {
  const entry_source source = [this](message_offset, std::uint64_t, const auto& then) {
    then(std::make_shared<const entries>(of_.log), cluster_.now());
  };
  served_.fetches(cluster_.now())
      .fetch({rules().state().dropped_below(), UINT32_MAX}, source,
             [this](const result<fetch_result>& found) {
               for (const auto& range : found ? found->visible : std::vector<offset_range>{}) {
                 cluster_.saw("fetched ranges");
                 demand(of_.table().undecided_offsets().inside(range).empty() &&
                            of_.table().rolled_back().inside(range).empty(),
                        "an uncommitted message is fetched");
               }
             });
}

} // namespace waybill::simulation
