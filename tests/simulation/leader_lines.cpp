// A leader's messages in the simulated network, and the mistakes that are planted in them.
#include "leader_lines.hpp"

#include "actors/rules/delivery/trash_list.hpp"
#include "node.hpp"
#include "planted_mistakes.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

/// A connection that has lost a message breaks after so long.
constexpr milliseconds silence_max{40};

/// The evictions that a leader has appended behind `last`, on a replica's answer to its call. The
/// witness accepts no others unless a node's planner has asked.
void check_evictions(scene& s, const leader& lead, log_index last, const replica_stand& replica) {
  if (replica.held_on_full_disk == 0 || lead.has_ended())
    return;
  for (const auto& e : lead.log().piece_from(log_index{last.value + 1}, SIZE_MAX / 2)) {
    if (e.kind != entry_kind::group)
      continue;
    const auto record = *decode_group_record(e.body.view());
    if (record.action != group_action::release || record.exit != trash_exit::evicted)
      continue;
    demand(replica.last.index < lead.state().at().index,
           "an item is evicted for a replica that lacks nothing");
    for (const auto id : record.items) {
      const auto* const item = lead.state().groups().trash().find(id);
      demand(item != nullptr && (is_routine(item->label.terms.cause) ||
                                 item->label.terms.cause == discard_cause::retention),
             "what a person has deleted is evicted for a refill");
      s.eyes.trash().planned_eviction(id);
    }
    s.seen.saw("trash evicted for a refill");
  }
}

} // namespace

// ---- Followers ----------------------------------------------------------------------------------

void leader_lines::watch() {
  for (const auto& [name, f] : lead().followers().all()) {
    if (!f.follows || lead().has_ended())
      continue;
    const auto& other = scene_.node(number_of(name));
    const bool lives = other.process && other.process->follower_by(followers_.at(other.number));
    if (!lives || f.stream.waiting(scene_.time.now()) > silence_max)
      lead().follower_lost(name, at_.now());
  }
}

void leader_lines::call(const std::string& name, follow_wish wish,
                        host_answer<replica_stand> then) {
  using called = std::pair<replica_stand, std::uint64_t>;
  const auto to = number_of(name);
  const auto told = owner_.if_alive([this](const auto&... answer) { answered(answer...); });
  const way_to_leader back = [&s = scene_, to, own = at_.number, told](const replica_answer& answer,
                                                                       const log_position& end) {
    s.send(to, own, [told, answer, end] { told(answer, end); });
  };
  const auto follow = [&time = scene_.time, until = scene_.time.now() + request_patience, wish,
                       own = at_.number, back](node& there, const answer_to<called>& answer) {
    // A connection keeps calls in order, so none that ends a copy comes after the next call.
    if (!wish.begin_anew || time.now() < until)
      there.follow(wish, own, back, answer);
  };
  simulation::ask<called>(scene_, at_, to, follow,
                          owner_.if_alive([this, to, then](const result<called>& answer) {
                            if (!answer)
                              return then(answer.error(), at_.now());
                            followers_[to] = answer->second;
                            const auto last = lead().log().last().index;
                            then(answer->first, at_.now());
                            check_evictions(scene_, lead(), last, answer->first);
                          }));
}

void leader_lines::send(const std::string& name, replication message) {
  const auto to = number_of(name);
  // A forced leader's pending writes may bring entries back that the witness has given up.
  const bool returns =
      message.leading == scene_.record.forced && scene_.eyes.log().has_given_up(message.committed);
  if (lead().is_recovering() && (returns || message.committed >= lead().commits().start()))
    scene_.eyes.log().commit_told(at_, message.leading, message.committed);
  scene_.send(at_.number, to,
              [&other = scene_.node(to), id = followers_.at(to), message = std::move(message)] {
                if (auto* const there = other.process->follower_by(id))
                  there->replicate(message);
              });
}

void leader_lines::answered(const replica_answer& answer, const log_position& end_of_log) {
  lead().answered(answer, at_.now());
  if (scene_.makes(mistake::answers_end_of_log) && answer.what == replica_answer::kind::stored &&
      answer.leading == lead().leading())
    planted_mistakes::believe(lead(), answer.who, end_of_log.index);
  if (scene_.makes(mistake::commits_at_majority))
    planted_mistakes::commit_at_majority(lead());
}

bool leader_lines::read_for(const std::string&, log_index from, urgency how,
                            host_answer<entry_list> then) {
  if (how == urgency::can_wait && !scene_.is_calm && scene_.time.chance(50))
    return false;
  disk_.read(from, small_pace().message_bytes, std::move(then));
  return true;
}

result<whole_copy> leader_lines::newest_copy() const {
  const auto& disk = *at_.disk;
  const auto newest = disk.newest_checkpoint(scene_.partition);
  const auto dropped = disk.dropped(scene_.partition);
  if (!newest || !*newest || !dropped)
    return failure{ec::not_found, "there is no checkpoint yet"};
  whole_copy whole{.up_to = **newest, .dropped = *dropped, .entries = {}, .letters = {}};
  const auto last = whole.up_to.state.at.index;
  for (log_index next{1}; next <= last;) {
    const auto log = disk.read(scene_.partition, next, SIZE_MAX / 2);
    if (!log)
      return log.error();
    if (log->empty())
      break;
    std::ranges::copy_if(*log, std::back_inserter(whole.entries),
                         [last](const entry& e) { return e.index <= last; });
    next = log_index{log->back().index.value + 1};
  }
  auto sent = whole.up_to;
  if (scene_.makes(mistake::fills_without_trash))
    sent.state.trash = {};
  const auto letters = disk.checkpoint_letters(scene_.partition, sent, 0, SIZE_MAX);
  if (!letters)
    return letters.error();
  whole.letters = *letters;
  return whole;
}

bool leader_lines::send_checkpoint(const std::string& name) {
  const auto sent = owner_.if_alive(
      [this, name](const failure& how) { lead().checkpoint_sent(name, how, at_.now()); });
  const auto whole = newest_copy();
  if (!whole) {
    at_.soon({}, [sent, why = whole.error()] { sent(why); });
    return true;
  }
  const auto to = number_of(name);
  const auto install = [id = followers_.at(to), leading = lead().leading(),
                        copy = *whole](node& there, const answer_to<void>& answer) {
    if (auto* const follower = there.follower_by(id))
      follower->install(leading, copy, answer);
  };
  // A failure at the follower says nothing of the leader's copy.
  simulation::ask<void>(scene_, at_, to, install, [sent](const result<void>&) {
    sent(failure{ec::none, {}});
  });
  return true;
}

void leader_lines::tell_record_changed(const std::string& name) {
  auto& other = scene_.node(number_of(name));
  scene_.send(at_.number, other.number,
              [&other] { other.process->keeper().record_changed(other.now()); });
}

// ---- Hand-overs, and the end --------------------------------------------------------------------

void leader_lines::ask_to_claim(const std::string& name, host_answer<void> then) {
  scene_.seen.saw("hand-over");
  scene_.time.tell([&] { return at_.title() + " asks node " + name + " to lead"; });
  auto& other = scene_.node(number_of(name));
  simulation::ask<void>(
      scene_, at_, other.number,
      [&other, in = lead().leading()](node& there, const answer_to<void>& answer) {
        there.keeper().claim(in, answer, other.now());
      },
      timed(owner_, at_, std::move(then)));
}

bool leader_lines::offer_leadership(const std::string& name, host_answer<void> then) {
  scene_.seen.saw("hand-over to a better leader");
  ask_to_claim(name, std::move(then));
  return true;
}

void leader_lines::wake_at(milliseconds when) {
  at_.soon(std::max(milliseconds{}, when - scene_.time.now()),
           owner_.if_alive([this] { lead().tick(at_.now()); }));
}

void leader_lines::end(const failure& why) {
  owner_.end();
  at_.soon({}, [&at = at_, why] { at.process->leader_ended(why); });
}

// ---- The record ---------------------------------------------------------------------------------

host_answer<seen_record> leader_lines::with_mistakes(host_answer<seen_record> then) {
  if (!scene_.makes(mistake::counts_addition_late))
    return then;
  return [this, then](const result<seen_record>& found, const moment& now) {
    planted_mistakes::count_added(lead());
    then(found, now);
    if (!lead().has_ended())
      planted_mistakes::uncount_added(lead());
  };
}

void leader_lines::read(host_answer<seen_record> then) {
  record_line::read(with_mistakes(std::move(then)));
}

void leader_lines::tell_witness(const partition_record& next) const {
  const auto& before = lead().in_sync().record().in_sync;
  scene_.seen.saw(next.in_sync.size() < before.size() ? "replica leaves the set"
                                                      : "replica joins the set");
  if (scene_.record.current != lead().leading() || scene_.makes(mistake::counts_addition_late))
    return;
  for (const auto& each : next.in_sync)
    if (std::ranges::find(before, each) == before.end())
      scene_.eyes.log().joins({number_of(each.node), each.copy});
}

void leader_lines::write(std::uint64_t version, const partition_record& next,
                         host_answer<seen_record> then) {
  tell_witness(next);
  if (scene_.makes(mistake::counts_addition_late))
    at_.soon({}, owner_.if_alive([this] { planted_mistakes::uncount_added(lead()); }));
  if (scene_.makes(mistake::stops_counting_removed))
    at_.soon({}, owner_.if_alive([this] { planted_mistakes::uncount_removed(lead()); }));
  const auto written = [this, then](const result<seen_record>& found, const moment& now) {
    scene_.seen.saw("proposal without an answer", found ? 0 : 1);
    then(found, now);
    if (!found && scene_.makes(mistake::takes_silence_for_refusal))
      planted_mistakes::forget_proposal(lead());
  };
  record_line::write(version, next, with_mistakes(written));
}

} // namespace waybill::simulation
