#include "node.hpp"

#include "actors/rules/replication/follow_call.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr milliseconds session_timeout{150}, again_later{40}, ask_members_again{20};

bool is_same(const facts& a, const facts& b) {
  return a.version == b.version && a.process == b.process && a.current == b.current;
}

} // namespace

node::node(scene& s, host& at) : scene_{s}, at_{at} {
  const auto& found = at_.disk->recovered();
  if (const auto here = found.find(scene_.partition); here != found.end())
    copy_ = here->second.copy;
  at_.fence(at_.disk->promised(scene_.partition));
}

node::~node() = default;

void node::tick() {
  at_.soon(milliseconds{5 + scene_.time.below(15)}, if_alive([this] { tick(); }));
  sweep();
  ask_what_is_committed();
  look_whether_sure();
  if (scene_.time.chance(400))
    look();
  if (auto* l = leads())
    l->tick();
  else if (auto* f = follows())
    f->tick();
}

void node::sweep() {
  old_followers_.clear();
  old_leaders_.clear();
}

void node::look() {
  scene_.ask_coordinator(at_, std::nullopt, if_alive([this](const facts* found) {
                           if (!found)
                             return;
                           take(*found);
                           if (auto* l = leads())
                             return l->saw_record(*found);
                           if (scene_.makes(mistake::resumes_epoch) && found->leader == name() &&
                               found->process != at_.id && found->current == at_.fenced())
                             return lead(*found, {});
                           judge();
                         }));
}

void node::take(const facts& found) {
  if (std::tie(found.life, found.version) > std::tie(view_.life, view_.version))
    view_ = found;
}

// ---- A copy
// --------------------------------------------------------------------------------------

void node::begin_copy() {
  if (std::exchange(is_beginning_, true))
    return;
  const copy_id name{++scene_.names};
  at_.write([partition = scene_.partition,
             name](model_store& disk) { return disk.begin_copy(partition, name); },
            if_alive([this, name](const result<void>&) { copy_begun(name); }));
}

void node::copy_begun(copy_id copy) {
  is_beginning_ = false;
  copy_ = copy;
  scene_.time.tell([&] {
    return "node " + std::to_string(at_.number) + " has copy " + std::to_string(copy.value);
  });
}

/// A copy that has lost something is at its end, and so is its name. What it has may be nowhere
/// else: a leader lets it go.
void node::renew_copy() {
  const auto is_other = [this](const replica_name& each) { return each.node != at_.number; };
  if (std::ranges::none_of(view_.in_sync, is_other)) {
    is_offline_ = true;
    scene_.time.tell(
        [&] { return "node " + std::to_string(at_.number) + " is the last one, and damaged"; });
    return;
  }
  scene_.eyes.gives_up(at_, name());
  scene_.seen.saw("copy given up");
  scene_.time.tell([&] { return "node " + std::to_string(at_.number) + " gives its copy up"; });
  copy_ = {};
  is_given_up_ = true;
}

void node::end_copy() {
  copy_ = {};
  is_given_up_ = false;
  at_.write([partition = scene_.partition](model_store& disk) { return disk.end_copy(partition); },
            [](const result<void>&) {});
}

void node::follower_ended(const failure& why) {
  if (follower_)
    old_followers_.push_back(std::move(follower_));
  if (why.code == ec::damaged)
    return renew_copy();
  // Perhaps a leader's checkpoint has taken its place: until that is known nobody follows or
  // claims.
  copy_ = {};
  if (std::exchange(is_beginning_, true))
    return;
  const auto look = if_alive([this] {
    at_.write([](model_store&) { return result<void>{}; }, if_alive([this](const result<void>&) {
                is_beginning_ = false;
                if (const auto now = at_.disk->copy_of(scene_.partition))
                  copy_begun(*now);
              }));
  });
  if (why.code != ec::disk_full)
    return look();
  scene_.seen.saw("entry of a follower without room");
  at_.soon(again_later, look);
}

void node::leader_ended(const failure& why) {
  scene_.time.tell(
      [&] { return "node " + std::to_string(at_.number) + " leads no longer: " + why.detail; });
  if (leader_)
    old_leaders_.push_back(std::move(leader_));
  claimed_.reset(); // the others see that it is not at it any more
  if (why.code == ec::damaged) {
    if (at_.disk->is_damaged(scene_.partition))
      at_.disk->found_damaged(scene_.partition, why);
    leader_damaged();
  }
  if (why.code == ec::disk_full) {
    scene_.seen.saw("entry of a leader without room");
    rests_until_ = scene_.time.now() + again_later;
  }
}

/// It may have changed the set since it was claimed: who is alone by now keeps its copy.
void node::leader_damaged() {
  is_claiming_ = true; // until the record is read nobody follows or claims
  scene_.ask_coordinator(at_, std::nullopt, if_alive([this](const facts* found) {
                           if (!found)
                             return leader_damaged();
                           is_claiming_ = false;
                           take(*found);
                           renew_copy();
                         }));
}

// ---- From other nodes
// ----------------------------------------------------------------------------

void node::follow(epoch leading, bool begin_anew, std::function<void(const following&)> answer) {
  switch (judge_call({.is_there = copy_ != copy_id{} && view_.version > 0,
                      .is_given_up = is_given_up_,
                      .leads = leads() != nullptr,
                      .claims = is_claiming_,
                      .current = view_.current},
                     leading, begin_anew)) {
  case follow_call::follows:
    if (!follows())
      follower_ = std::make_unique<follower>(scene_, at_, name());
    return follower_->follow(leading, std::move(answer));
  case follow_call::is_damaged:
    return answer(
        {.who = name(), .last = {}, .committed = {}, .promised = leading, .is_damaged = true});
  case follow_call::begins_anew:
    if (!is_given_up_)
      return; // it was let go before
    end_copy();
    return begin_copy();
  case follow_call::is_outdated:
    return answer({.who = name(), .last = {}, .committed = {}, .promised = view_.current});
  case follow_call::leads_itself:
    return leads()->step_down({ec::not_leader, "another replica leads"});
  case follow_call::is_absent:
  case follow_call::claims_itself:
    return;
  }
}

void node::replicate(const replication& what, std::function<void(const replica_answer&)> answer) {
  if (auto* f = follows())
    f->replicate(what, std::move(answer));
}

void node::claim_soon(epoch in) {
  asked_in_ = std::max(asked_in_.value_or(in), in);
  look();
}

std::optional<replica_end> node::end_of_log() const {
  const auto here = at_.disk->current(scene_.partition);
  if ((copy_ == copy_id{} && !is_given_up_) || !here)
    return std::nullopt;
  return is_given_up_ || here->damage ? replica_end{{at_.number, {}}, {}}
                                      : replica_end{name(), here->last};
}

// ---- Who leads
// -----------------------------------------------------------------------------------

bool node::is_at_it(epoch leading) const {
  return claimed_ == leading || (leads() && leads()->leading() == leading);
}

/// As the nodes see each other: links that broke, processes that ended or stand still, and news
/// that are wrong.
std::pair<leader_sight, milliseconds> node::sight_of_leader() {
  const auto& other = scene_.node(view_.leader.node);
  const bool lives = other.process && other.id == view_.process;
  if (!other.is_listed(view_.process)) {
    silent_since_.reset();
    scene_.seen.saw("leader wrongly taken for gone", lives ? 1 : 0);
    return {leader_sight::gone, {}};
  }
  if (!other.is_awake() || !scene_.can_talk(at_.number, other.number)) {
    silent_since_ = silent_since_.value_or(scene_.time.now());
    return {leader_sight::silent, scene_.time.now() - *silent_since_};
  }
  silent_since_.reset();
  return {other.process->is_at_it(view_.current) ? leader_sight::heard : leader_sight::gone, {}};
}

candidate node::question_of_claim() {
  candidate c{.self = name(),
              .current = view_.current,
              .in_sync = view_.in_sync,
              .leader = view_.leader,
              .session_timeout = session_timeout,
              .reachable = 0,
              .min_in_sync = scene_.how.min_in_sync,
              .was_asked = asked_in_ && view_.current <= *asked_in_,
              .place_in_replicas = 0,
              .is_sure =
                  sure_.is_sure(copy_, session_) || scene_.makes(mistake::claims_without_asking),
              .is_whole = sure_.is_whole(copy_),
              .keepers = 0};
  for (const auto& member : c.in_sync) {
    if (const auto& other = scene_.node(member.node); !other.is_listed(other.id))
      c.gone.push_back(member);
  }
  for (const auto& other : scene_.hosts) {
    if (!view_.has(other.number))
      continue;
    ++c.keepers;
    if (other.is_awake() &&
        (other.number == at_.number || scene_.can_talk(at_.number, other.number)))
      ++c.reachable;
  }
  for (const auto each : view_.replicas) {
    if (each == at_.number)
      break;
    c.place_in_replicas += scene_.node(each).process ? 1 : 0;
  }
  if (c.current != epoch{})
    std::tie(c.sight, c.silent_for) = sight_of_leader();
  if (must_ask(c))
    add_log_ends(c);
  return c;
}

/// Whoever leads, this node too: once in each session with the coordinator.
void node::ask_what_is_committed() {
  const bool had_session = std::exchange(has_session_, scene_.is_coordinator_near(at_));
  if (!has_session_)
    return;
  if (!had_session) {
    ++session_;
    asking_.reset(); // the answers may be as old as the session before
  }
  if (view_.current == epoch{} || !sure_.asks(copy_, session_))
    return;
  at_.soon(again_later, if_alive([this, in = session_] { (void)sure_.knows_nothing(in); }));
  const auto told = if_alive([this, in = session_](log_index committed) {
    committed_ = {committed, in};
  });
  scene_.send(at_.number, view_.leader.node,
              [&s = scene_, &other = scene_.node(view_.leader.node), own = at_.number, told] {
                if (auto* l = other.process->leads())
                  l->tell_committed([&s, from = other.number, own, told](log_index committed) {
                    s.send(from, own, [told, committed] { told(committed); });
                  });
              });
}

void node::look_whether_sure() {
  const auto [committed, session] = committed_;
  if (committed != log_index{} && (leads() || (follows() && follows()->has(committed))))
    sure_.has_caught_up(copy_, session);
}

void node::add_log_ends(candidate& c) const {
  if (const auto own = end_of_log())
    c.last = own->last;
  if (asking_ && asking_->current() == view_.current)
    asking_->tell(c, scene_.time.now());
}

/// Each answer makes it judge again, and so does every look.
void node::ask_for_ends() {
  const auto now = scene_.time.now();
  if (!asking_ || asking_->current() != view_.current)
    asking_.emplace(view_.current, now, ask_members_again);
  std::vector<std::uint64_t> reachable;
  for (const auto& other : scene_.hosts) {
    const bool is_asked = sure_.is_whole(copy_)
                              ? view_.has(other.number)
                              : std::ranges::find(view_.in_sync, other.number,
                                                  &replica_name::node) != view_.in_sync.end();
    if (is_asked && other.number != at_.number && other.is_awake() &&
        scene_.can_talk(at_.number, other.number))
      reachable.push_back(other.number);
  }
  const auto next = asking_->ask(now, reachable);
  if (next.has_first)
    turn_.reset();
  for (const auto number : next.whom)
    ask_for_end(scene_.node(number));
}

void node::ask_for_end(host& other) {
  const auto told =
      if_alive([this, number = other.number, in = view_.current](const replica_end& end) {
        if (!asking_)
          return;
        asking_->hear(in, number, end);
        judge();
      });
  scene_.send(at_.number, other.number, [&s = scene_, &other, own = at_.number, told] {
    if (const auto end = other.process->end_of_log())
      s.send(other.number, own, [told, end = *end] { told(end); });
  });
}

void node::ask_to_claim(const replica_name& who) {
  scene_.seen.saw("member with a longer log asked to claim");
  scene_.send(at_.number, who.node, [&other = scene_.node(who.node), in = view_.current] {
    other.process->claim_soon(in);
  });
}

void node::judge() {
  if (view_.version == 0 || is_claiming_ || is_beginning_ || is_offline_ || leads() ||
      rests_until_ > scene_.time.now())
    return;
  if (!view_.has(at_.number)) {
    if ((copy_ != copy_id{} || is_given_up_) && !follows()) {
      scene_.eyes.gives_up(at_, name());
      scene_.seen.saw("copy ended by a move");
      end_copy();
    }
    return;
  }
  if (copy_ == copy_id{} && !is_given_up_)
    return begin_copy();
  auto c = question_of_claim();
  if (c.sight == leader_sight::heard && !c.was_asked)
    asking_.reset();
  if (must_ask(c)) {
    ask_for_ends();
    c = question_of_claim(); // somebody may have been asked just now
  }
  if (const auto other = whom_to_ask(c))
    ask_to_claim(*other);
  const auto delay = claim_delay(c);
  if (must_ask(c) && delay)
    scene_.time.tell([&] {
      return "node " + std::to_string(at_.number) + ", whose log ends at entry " +
             std::to_string(c.last.index.value) + ", would claim in " +
             std::to_string(delay->count()) + " ms; it has asked for " +
             std::to_string(c.asking_for.count()) + " ms and has " + std::to_string(c.ends.size()) +
             " answers";
    });
  if (!delay) {
    asked_in_.reset();
    return turn_.reset();
  }
  const auto now = scene_.time.now();
  if (!turn_ || turn_->first != view_.current)
    turn_ = {view_.current, now + *delay};
  if (std::min(turn_->second, now + *delay) <= now)
    claim();
  else
    at_.soon(*delay, if_alive([this] { look(); }));
}

// ---- A claim
// -------------------------------------------------------------------------------------

void node::claim() {
  const auto here = at_.disk->current(scene_.partition);
  if (!here)
    return;
  if (here->damage || here->last.index < view_.committed.index) {
    if (follower_)
      old_followers_.push_back(std::move(follower_));
    return renew_copy();
  }
  auto next = view_;
  ++next.version;
  ++next.current.value;
  next.leader = name();
  next.process = at_.id;
  next.in_sync = claimed_set(question_of_claim());
  if (here->checkpointed)
    next.committed = std::max(next.committed, here->checkpointed->at);
  is_claiming_ = true;
  claimed_ = next.current;
  asked_in_.reset();
  write_claim(next);
}

void node::write_claim(const facts& next) {
  scene_.ask_coordinator(at_, next, if_alive([this, next](const facts* found) {
                           if (found)
                             return claim_answered(next, found);
                           // The write may have arrived, or still will: only the record tells.
                           scene_.ask_coordinator(at_, std::nullopt,
                                                  if_alive([this, next](const facts* now) {
                                                    claim_answered(next, now);
                                                  }));
                         }));
}

void node::claim_answered(const facts& next, const facts* found) {
  if (found && is_same(*found, next)) {
    const auto lacking = view_.committed;
    view_ = next;
    turn_.reset();
    return lead(next, lacking);
  }
  if (found && found->version + 1 == next.version)
    return write_claim(next); // the same version again settles nothing
  is_claiming_ = false;
  claimed_.reset();
  if (found) {
    take(*found);
    judge();
  }
}

/// From here on nothing is answered for earlier epochs: the follower ends first.
void node::lead(const facts& won, const log_position& lacking) {
  is_claiming_ = false;
  std::optional<partition_snapshot> applied;
  if (auto* f = follows()) {
    applied = f->applied();
    f->end();
  }
  if (follower_)
    old_followers_.push_back(std::move(follower_));
  if (copy_ != won.leader.copy)
    return claimed_.reset(); // its copy is another by now
  scene_.seen.saw("leader elected");
  scene_.time.tell([&] {
    return "node " + std::to_string(at_.number) + " has won epoch " +
           std::to_string(won.current.value);
  });
  leader_ = std::make_unique<leader>(scene_, at_, won, lacking, std::move(applied));
  leader_->start();
}

} // namespace waybill::simulation
