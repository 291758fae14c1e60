// A copy's follower and leader in a simulated process, and the news that reaches it.
#include "node.hpp"

#include <set>

namespace waybill::simulation {

node::node(scene& s, host& at)
    : record_line{s, at, *this}, scene_{s}, at_{at},
      view_(node_name(at.number), at.id, true, small_pace(), s.time.now()),
      keeper_({s.partition, topic_name_, s.how.min_in_sync}, view_, {disk_, *this, *this}),
      peers_(s.hosts.size() + 1), listed_(s.hosts.size() + 1, true) {
  at_.fence(at_.disk->promised(scene_.partition));
}

node::~node() = default;

hosted_leader* node::leads() const {
  return leader_ && !leader_->has_ended() ? leader_.get() : nullptr;
}

hosted_follower* node::follows() const {
  return follower_ && !follower_->has_ended() ? follower_.get() : nullptr;
}

hosted_follower* node::follower_by(std::uint64_t id) const {
  return follows() && follower_->id == id ? follower_.get() : nullptr;
}

void node::start() {
  watch();
  begin_copy();
}

void node::begin_copy() {
  read([this](const result<seen_record>& found, const moment& now) {
    if (found)
      keeper_.begin(*found, now);
    else
      begin_copy();
  });
}

void node::stop() {
  is_stopping_ = true;
  leads()->rules().stop(at_.now());
  at_.soon(2 * small_pace().session_timeout, [this] { end_process(); });
}

/// The process cannot end inside one of its own calls.
void node::end_process() {
  scene_.time.after({}, [&s = scene_, &at = at_, process = at_.id] {
    if (at.id != process)
      return;
    at.crash();
    s.time.after(milliseconds{s.time.below(100)}, [&at] { at.start(); });
  });
}

// ---- News ---------------------------------------------------------------------------------------

void node::watch() {
  at_.soon(milliseconds{5 + scene_.time.below(15)}, [this] { watch(); });
  watch_session();
  watch_name();
  for (const auto& other : scene_.hosts)
    if (other.number != at_.number)
      watch_peer(other);
  watch_leaders();
  if (auto* const lead = leads())
    lead->watch();
}

void node::watch_session() {
  const bool had_session = std::exchange(has_session_, is_up());
  if (!has_session_)
    return;
  std::vector<std::uint64_t> gone;
  bool has_changed = false;
  for (const auto& each : scene_.hosts) {
    const bool is_listed = each.is_listed(each.id);
    has_changed = has_changed || listed_[each.number] != is_listed;
    if (listed_[each.number] && !is_listed)
      gone.push_back(each.number);
    listed_[each.number] = is_listed;
  }
  if (has_changed) {
    std::set<std::string> names;
    for (const auto& each : scene_.hosts)
      if (listed_[each.number])
        names.insert(node_name(each.number));
    view_.list(std::move(names));
  }
  for (const auto each : gone)
    keeper_.look_for_leader(node_name(each), at_.now());
  if (had_session)
    return;
  view_.begin_session();
  keeper_.session_begun(at_.now());
}

/// As `own_copy::renamed`: the leader and the follower end, and begin again under the new name.
void node::watch_name() {
  if (!has_session_ || topic_name_ == scene_.recorded_name)
    return;
  topic_name_ = scene_.recorded_name;
  keeper_.rename_topic(topic_name_);
  if (leads() != nullptr)
    end_leader(scene_.is_in_trash() ? failure{ec::unknown_topic, "the topic was deleted"}
                                    : failure{ec::partition_offline, "the topic is restored"});
  if (follows() != nullptr)
    end_follower();
}

/// The coordinator's list may be wrong, and so may the news.
void node::watch_peer(const host& other) {
  const bool is_reached = other.is_awake() && scene_.can_talk(at_.number, other.number);
  const auto state = !other.is_listed(other.id) ? peer_state::gone
                     : is_reached               ? peer_state::up
                                                : peer_state::lost;
  const std::pair news{other.id, state};
  if (std::exchange(peers_[other.number], news) == news)
    return;
  scene_.seen.saw("leader wrongly taken for gone",
                  state == peer_state::gone && other.process && other.process->leads());
  const peer_sight sight{node_name(other.number), other.id, state};
  view_.hear(sight, scene_.time.now());
  if (auto* const lead = leads())
    lead->rules().hear(sight, at_.now());
  keeper_.look_for_leader(state == peer_state::up ? std::string{} : sight.node, at_.now());
}

/// Each node tells those that reach it what it leads.
void node::watch_leaders() {
  std::pair<std::uint64_t, epoch> newest;
  for (const auto& each : scene_.hosts) {
    const bool is_heard =
        each.number == at_.number || peers_[each.number]->second == peer_state::up;
    auto* const lead = is_heard && each.process ? each.process->leads() : nullptr;
    if (lead && lead->rules().is_serving() && lead->rules().leading() > newest.second)
      newest = {each.number, lead->rules().leading()};
  }
  if (std::exchange(known_leader_, newest) == newest)
    return;
  if (!knows_leader())
    return wake_after(2 * small_pace().session_timeout);
  is_out_of_service_ = false;
  keeper_.leader_known(at_.now());
}

void node::wake_after(milliseconds span) {
  at_.soon(span, [this] { keeper_.look(at_.now()); });
}

void node::tell(copy_trouble trouble, const failure& why) {
  scene_.time.tell([&] { return at_.title() + " tells: " + why.detail; });
  if (trouble == copy_trouble::out_of_service)
    is_out_of_service_ = true;
  if (trouble == copy_trouble::failed)
    wake_after(small_pace().try_again);
  if (trouble == copy_trouble::given_up) {
    scene_.seen.saw("copy given up");
    scene_.eyes.log().gives_up(at_);
    disk_.mark_given_up();
  }
}

void node::forced(const forced_leader& how) {
  scene_.time.tell([&] {
    return at_.title() + " claims by force, with its log up to entry " +
           std::to_string(how.last.value);
  });
}

// ---- The follower -------------------------------------------------------------------------------

void node::begin_follower(const replica_name& self) {
  follower_ = std::make_unique<hosted_follower>(scene_, at_, self);
}

void node::follow(const follow_wish& wish, std::uint64_t leader, const way_to_leader& back,
                  const answer_to<std::pair<replica_stand, std::uint64_t>>& answer) {
  if (const auto accepted = keeper_.called(wish, at_.now()); !accepted)
    return answer(accepted.error());
  if (!follows())
    return answer(failure{ec::timed_out, "the follower has just ended"});
  const auto promised = [this, leader, leading = wish.leading, id = follower_->id,
                         answer](const result<replica_stand>& stand) {
    if (!stand)
      return answer(stand.error());
    keeper_.follows(node_name(leader), leading);
    answer(std::pair{*stand, id});
  };
  follower_->follow(wish, back, promised);
}

void node::await(log_index committed, std::uint64_t session) {
  if (follows())
    follower_->rules().await(committed, session);
}

void node::end_follower() { follower_->end({ec::none, "it was ended"}); }

void node::stop_follower(host_answer<snapshot_ptr> then) {
  const auto* const state = follows() ? follower_->rules().state() : nullptr;
  const snapshot_ptr applied =
      state ? std::make_shared<const partition_snapshot>(state->snapshot()) : nullptr;
  follower_.reset();
  at_.soon({}, [this, then, applied] { then(applied, at_.now()); });
}

void node::follower_ended(std::uint64_t id, const failure& why) {
  if (!follower_ || follower_->id != id)
    return; // it was stopped meanwhile
  follower_.reset();
  keeper_.follower_ended(why, at_.now());
}

// ---- The leader ---------------------------------------------------------------------------------

void node::write(std::uint64_t version, const partition_record& next,
                 host_answer<seen_record> then) {
  const auto* const before = keeper_.record();
  const bool resumes = scene_.makes(mistake::resumes_epoch) && before &&
                       before->leader.copy == keeper_.name() && before->leader.process != at_.id &&
                       before->current == at_.fenced() && before->current < next.current;
  if (!resumes)
    return record_line::write(version, next, std::move(then));
  resumed_ = {version, *before};
  at_.soon({}, [this, then, found = seen_record{version + 1, next}] { then(found, at_.now()); });
}

void node::begin_leader(won_claim won) {
  if (const auto old = std::exchange(resumed_, std::nullopt)) {
    won.record = old->value;
    won.version = old->version;
  }
  scene_.seen.saw("leader elected");
  scene_.time.tell(
      [&] { return at_.title() + " has won epoch " + std::to_string(won.record.current.value); });
  leader_ = std::make_unique<hosted_leader>(scene_, at_, std::move(won), view_.peers());
  leader_->rules().start(at_.now());
}

void node::end_leader(const failure& why) { leader_->rules().step_down(why); }

void node::leader_ended(const failure& why) {
  scene_.time.tell([&] { return at_.title() + " leads no longer: " + why.detail; });
  scene_.seen.saw("entry of a leader without room", why.code == ec::disk_full);
  scene_.seen.saw("leader that stopped cleanly", why.code == ec::none);
  leader_.reset();
  if (why.code == ec::damaged && at_.disk->is_damaged(scene_.partition))
    at_.disk->found_damaged(scene_.partition, why);
  keeper_.leader_ended(why, at_.now());
  if (is_stopping_)
    end_process();
}

// ---- Other replicas -----------------------------------------------------------------------------

void node::ask_committed(host_answer<log_index> then) {
  const auto tell = [](node& there, const answer_to<log_index>& answer) {
    if (auto* const lead = there.leads())
      lead->rules().tell_committed(answer, lead->now());
    else
      answer(failure{ec::not_leader, "this node does not lead"});
  };
  simulation::ask<log_index>(scene_, at_, leader_ ? at_.number : known_leader_.first, tell,
                             timed(*this, at_, std::move(then)));
}

void node::ask_log_end(const std::string& name, host_answer<replica_end> then) {
  const auto tell = [is_skipped = scene_.makes(mistake::claims_without_asking)](
                        node& there, const answer_to<replica_end>& answer) {
    auto end = there.keeper().end_of_log();
    if (end && is_skipped)
      end->last = {};
    answer(end);
  };
  simulation::ask<replica_end>(scene_, at_, number_of(name), tell,
                               timed(*this, at_, std::move(then)));
}

void node::ask_to_claim(const std::string& name, epoch in) {
  scene_.seen.saw("member with a longer log asked to claim");
  auto& other = scene_.node(number_of(name));
  scene_.send(at_.number, other.number, [&other, in] {
    other.process->keeper().claim(
        in, [](const result<void>&) {}, other.now());
  });
}

} // namespace waybill::simulation
