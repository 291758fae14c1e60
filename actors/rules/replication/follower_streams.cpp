// Calls, log matching and streams of a leader's followers.
#include "actors/rules/replication/follower_streams.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/space_planner.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "actors/rules/replication/leader.hpp"
#include "actors/rules/replication/log_match.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <utility>

namespace waybill {
namespace {

std::uint64_t held_but_history(const checkpoint& by) {
  const auto held = held_by(by);
  return held - std::min(held, tally_of(by.state.space.history).count);
}

/// A node evicts only the trash of its own checkpoints. A replica that is stuck before the discards
/// never has that trash, which would keep it from being refilled until the items expire. So the
/// leader evicts for it. The aim is a quarter, since more may be discarded until the next call.
void evict_for_refill(leader& lead, const checkpoint& newest, const std::string& node,
                      const replica_stand& replica, const storage_limits& storage) {
  const auto needed = held_but_history(newest);
  const auto held = replica.held_on_full_disk;
  if (held * lead.state().keeper().message_bytes_mean() < storage.disk_free_min / 1024)
    return; // something else has filled the disk, and a refill would free too little
  if (needed <= held / 2 || is_trash_topic_name(lead.terms().topic)) // a deleted topic goes whole
    return;
  const refill_excess excess{.least = needed - (held / 2), .wanted = needed - (held / 4)};
  for (const auto& [items, offsets] : plan_refill(newest, excess)) {
    group_record record{group_action::release, {}, {}, {}};
    record.discard = {.authority = "the refill of node " + node, .at = lead.stamp()};
    record.exit = trash_exit::evicted;
    record.purged = {offsets};
    for (const auto id : items) // the checkpoint may be older than an eviction
      if (const auto* const item = lead.state().groups().trash().find(id);
          item != nullptr && !item->messages.inside(offsets).empty())
        record.items.push_back(id);
    if (!record.items.empty())
      lead.append(entry_kind::group, 0, shared_bytes{encode(record)});
  }
}

} // namespace

follower_streams::follower_streams(leader& of) : leader_{of} {
  for (const auto& each : of.terms().peers)
    peers_.emplace(each.node, each);
}

// ---- Who follows --------------------------------------------------------------------------------

void follower_streams::take_replicas(const partition_record& record) {
  const auto now = leader_.time().steady();
  if (places_.empty())
    heard_at_ = now;
  auto kept = record.replicas;
  for (const auto& each : record.in_sync)
    kept.push_back(each.node);
  for (const auto& node : kept) {
    if (node == leader_.terms().node)
      continue;
    const auto [found, is_new] = places_.try_emplace(node, node, leader_.pace().stream);
    auto& f = found->second;
    if (!is_new && !std::exchange(f.is_let_go, false))
      continue;
    f.absent_since = now;
    if (const auto peer = peers_.find(node); peer != peers_.end())
      meet(f, peer->second);
  }
  for (auto& [node, f] : places_)
    if (!f.is_let_go && !has_node(kept, node))
      let_go(f);
}

/// The node reads the record and ends its copy: now, or when it can be reached again.
void follower_streams::let_go(follower_place& f) {
  f.is_let_go = true;
  if (std::exchange(f.is_reached, false))
    leader_.host_.tell_record_changed(f.node);
  lose(f);
}

bool follower_streams::hear(const peer_sight& peer) {
  peers_.insert_or_assign(peer.node, peer);
  const auto found = places_.find(peer.node);
  if (found == places_.end())
    return false;
  if (!found->second.is_let_go)
    meet(found->second, peer);
  else if (peer.now == peer_state::up)
    leader_.host_.tell_record_changed(peer.node);
  return true;
}

void follower_streams::meet(follower_place& f, const peer_sight& peer) {
  const bool is_same = std::exchange(f.process, peer.process) == peer.process;
  f.is_gone = peer.now == peer_state::gone;
  f.is_reached = peer.now == peer_state::up;
  if (!f.is_reached || !is_same)
    lose(f);
  f.pause = {};
  call(f);
}

/// A node that starts refuses until it has read its records. Calls of thousands of leaders would
/// keep it from that, so a replica that no commit waits for is called ever more rarely.
milliseconds follower_streams::next_call_at(const follower_place& f) const {
  return f.refused_at + (can_commit() ? f.pause : milliseconds{});
}

void follower_streams::call(follower_place& f) {
  if (!f.is_reached || f.follows || f.is_called || leader_.has_ended() ||
      leader_.time().steady() < next_call_at(f))
    return;
  f.is_called = true;
  leader_.recovery_.calls(f.node);
  follow_wish wish{leader_.leading(), leader_.in_sync_.record().forced,
                   std::exchange(f.begin_anew, false)};
  if (wish.begin_anew)
    wish.written = leader_.epochs_of_log();
  leader_.host_.call(f.node, std::move(wish),
                     leader_.time().on_answer(
                         [this, &f](const result<replica_stand>& answer) { called(f, answer); }));
}

void follower_streams::called(follower_place& f, const result<replica_stand>& answer) {
  WAYBILL_ASSERT(f.is_called && !f.follows); // each call is answered once
  f.is_called = false;
  if (!answer && answer.error().code == ec::not_leader)
    return leader_.step_down(answer.error()); // the replica has promised a higher epoch
  if (!answer) {
    f.begin_anew = answer.error().code == ec::damaged;
    f.refused_at = leader_.time().steady();
    f.pause = std::min(std::max(4 * f.pause, leader_.pace().call_again), leader_.pace().try_again);
    return leader_.look_soon();
  }
  f.pause = {};
  if (!f.is_reached || leader_.has_ended())
    return;
  auto& commits = *leader_.commits_;
  // The node's former copy is at its end: commits must not wait for it.
  const bool moved =
      f.name != answer->who && !leader_.in_sync_.is_proposing() && commits.uncount(f.name);
  const bool stays_full = f.name == answer->who && f.is_disk_full && answer->held_on_full_disk > 0;
  f.name = answer->who;
  f.follows = true;
  f.is_disk_full = answer->held_on_full_disk > 0;
  commits.lost(f.name, answer->last.index);
  if (gains_room_by_checkpoint(*answer))
    install(f);
  else
    match(f, answer->last, answer->committed);
  if (moved)
    leader_.commit();
  if (!leader_.recovery_.counts_answer(f))
    lose(f);
  if (stays_full && leader_.is_leading() && can_commit() &&
      leader_.log().uncommitted() < leader_.bounds_.partitions.waiting_max)
    if (const auto newest = checkpoint_beyond(answer->last))
      evict_for_refill(leader_, *newest, f.node, *answer, leader_.bounds_.storage);
}

void follower_streams::lose(const std::string& node) {
  if (const auto found = places_.find(node); found != places_.end())
    lose(found->second);
}

void follower_streams::lose_all() {
  for (auto& [node, f] : places_)
    lose(f);
}

void follower_streams::lose(follower_place& f) {
  if (!std::exchange(f.follows, false))
    return;
  const auto now = leader_.time().steady();
  // A follower without room ends and answers the next call, again and again. It must become late
  // all the same, or commits would wait for it for ever: so its absence counts from its last write.
  if (!f.is_disk_full)
    f.absent_since = now - f.stream.waiting(now); // a node that hangs is found lost only later
  f.stream.lose();
  leader_.tell(&leader_observer::replica_lost, f.node);
  leader_.look_soon();
}

// ---- What each one lacks ------------------------------------------------------------------------

void follower_streams::match(follower_place& f, const log_position& last,
                             const log_position& known_committed) {
  const auto& data = leader_.disk_.data();
  const auto partition = leader_.terms().partition;
  heard_at_ = leader_.time().steady();
  ++f.stream_number;
  const auto found =
      match_logs({last, known_committed, contains(leader_.commits().recorded(), f.name)},
                 {leader_.log().last(), leader_.in_sync_.record().forced,
                  [this](log_index index) { return leader_.position_at(index); },
                  [&] { return data.dropped(partition); }});
  if (const auto* const both = std::get_if<log_position>(&found)) {
    f.stream.begin(*both, heard_at_);
    leader_.tell(&leader_observer::replica_begins, f.node, both->index);
    if (f.stream.is_even_with(leader_.log().last())) // only an answer lets it join the set
      send(f, *both, {});
    return replicate(f);
  }
  f.stream.lose();
  switch (std::get<log_mismatch>(found)) {
  case log_mismatch::was_dropped:
    return install(f);
  case log_mismatch::was_given_up:
    f.begin_anew = true;
    return lose(f);
  case log_mismatch::leader_lacks:
    return leader_.step_down({ec::damaged, "the log of " + leader_.subject() +
                                               " on this node ends or differs before entry " +
                                               std::to_string(known_committed.index.value) +
                                               ", which node " + f.node + " has as committed"});
  case log_mismatch::is_unknown:
    if (const auto there = data.entry_at(partition, known_committed.index); !there)
      return leader_.cannot_read(there.error());
    return leader_.tell(&leader_observer::replica_differs, f.node, known_committed.index);
  }
}

void follower_streams::replicate() {
  for (auto& [node, f] : places_)
    replicate(f);
}

/// Memory holds the entries that are not committed, and a member lacks no others.
void follower_streams::replicate(follower_place& f) {
  const auto& log = leader_.log();
  while (f.follows && !f.is_read_for) {
    const auto after = f.stream.next(log.last());
    if (!after)
      return;
    const auto piece =
        log.piece_from(log_index{after->index.value + 1}, leader_.pace().message_bytes);
    if (piece.empty())
      return read_for(f, *after);
    if (last_sent_ && last_sent_->after == *after)
      send(f, *after, {});
    else
      send(f, *after, entries{piece.begin(), piece.end()});
  }
}

/// Leaders of hundreds of partitions read at once for a node that is back, so its line may be full.
/// A replica that commits wait for gets its entries all the same, one message at a time.
void follower_streams::read_for(follower_place& f, const log_position& after) {
  using urgency = leader_host::urgency;
  const bool is_awaited = leader_.commits().counts(f.name) && f.stream.bytes() == 0;
  const auto read = [this, &f, stream = f.stream_number, after](const result<entry_list>& piece) {
    f.is_read_for = false;
    if (!piece) {
      leader_.look_soon();
      return leader_.cannot_read(piece.error());
    }
    if (f.stream_number != stream || !f.follows || !f.stream.is_begun())
      return replicate(f);
    const auto next = entries_behind(after, **piece);
    if (next.empty())
      return install(f);
    send(f, after, next);
    replicate(f);
  };
  f.is_read_for = leader_.host_.read_for(f.node, log_index{after.index.value + 1},
                                         is_awaited ? urgency::commits_wait : urgency::can_wait,
                                         leader_.time().on_answer(read));
  if (!f.is_read_for)
    leader_.look_soon();
}

/// Without entries the message repeats `last_sent_` if that begins at `after`. Else it tells the
/// commit index alone.
void follower_streams::send(follower_place& f, const log_position& after,
                            std::span<const entry> entries) {
  WAYBILL_ASSERT(f.follows);
  if (!entries.empty())
    last_sent_ = {after, position_of(entries.back()), static_cast<std::uint32_t>(entries.size()),
                  encode_entries(entries)};
  const bool is_piece = last_sent_ && last_sent_->after == after;
  auto piece = is_piece ? *last_sent_ : encoded_piece{after, after};
  WAYBILL_ASSERT(piece.last.index.value == after.index.value + piece.count);
  const auto committed = leader_.commits().committed();
  f.stream.sent(piece.last, committed, piece.bytes.size(), leader_.time().steady());
  leader_.host_.send(f.node, {leader_.leading(), f.stream_number, after, committed, piece.count,
                              std::move(piece.bytes)});
}

std::optional<checkpoint> follower_streams::checkpoint_beyond(const log_position& last) const {
  auto newest = leader_.disk_.data().newest_checkpoint(leader_.terms().partition);
  if (!newest || !*newest)
    return std::nullopt;
  const auto& at = (*newest)->state.at;
  if (at.index <= last.index || at.written < last.written ||
      (last.index != log_index{} && last.written < leader_.in_sync_.record().forced))
    return std::nullopt;
  return *std::move(newest);
}

/// The acknowledgements that would free a replica's full disk may lie behind messages for which it
/// has no room. The checkpoint takes it past both. A member never qualifies: its log has all that
/// is committed. Likewise a cut of history lies behind that history, which an empty replica would
/// otherwise have to hold in full. History that does not fit is cut for a filling.
bool follower_streams::gains_room_by_checkpoint(const replica_stand& replica) const {
  const bool is_empty = replica.last.index == log_index{};
  if (replica.held_on_full_disk == 0 && !is_empty)
    return false;
  const auto newest = checkpoint_beyond(replica.last);
  return newest && ((is_empty && !newest->state.space.history.empty()) ||
                    (replica.held_on_full_disk > 0 &&
                     held_but_history(*newest) <= replica.held_on_full_disk / 2));
}

/// A replica that is catching up sees a cut of history only behind that history, and a full disk
/// would refuse publishes to all partitions of its node. A short way is not worth a filling.
bool follower_streams::would_fill_with_history(follower_place& f, const log_position& last) const {
  constexpr std::uint64_t pieces_min = 8;
  auto& state = leader_.state();
  if (leader_.commits().counts(f.name) || !state.groups().history().from() ||
      heard_at_ < f.weighs_filling_at)
    return false;
  f.weighs_filling_at = heard_at_ + milliseconds{250};
  const auto newest = checkpoint_beyond(last);
  if (!newest)
    return false;
  const auto next =
      leader_.disk_.data().entry_at(leader_.terms().partition, log_index{last.index.value + 1});
  if (!next || !*next)
    return false; // the stream finds out why
  const auto lacking = newest->state.next_offset.value - (*next)->first_offset.value;
  return held_but_history(*newest) <= lacking / 2 &&
         lacking * state.keeper().message_bytes_mean() >= pieces_min * leader_.pace().message_bytes;
}

/// The follower gets the newest checkpoint in place of the entries that it lacks, and follows again
/// after that.
void follower_streams::install(follower_place& f) {
  f.stream.lose();
  if (leader_.host_.send_checkpoint(f.node))
    f.is_filled = true;
  else
    leader_.look_soon();
}

void follower_streams::checkpoint_sent(const std::string& node, const failure& how) {
  places_.at(node).is_filled = false;
  leader_.look_soon();
  leader_.cannot_read(how);
}

void follower_streams::answered(const replica_answer& answer) {
  if (answer.promised > leader_.leading())
    return leader_.step_down(
        {ec::not_leader, "a replica has promised a higher epoch of " + leader_.subject()});
  const auto found =
      std::ranges::find(places_, answer.who, [](const auto& each) { return each.second.name; });
  if (found == places_.end() || answer.leading != leader_.leading() ||
      answer.stream != found->second.stream_number || !found->second.follows)
    return;
  auto& f = found->second;
  heard_at_ = leader_.time().steady();
  f.is_disk_full = answer.is_disk_full;
  if (f.is_disk_full)
    leader_.look_at(heard_at_ + leader_.pace().try_again);
  if (answer.what != replica_answer::kind::stored)
    return match(f, answer.at, answer.committed);
  if (!f.stream.answered(answer.at, heard_at_))
    return;
  f.absent_since = heard_at_;
  const bool moved = leader_.commits_->stored(f.name, answer.leading, answer.at);
  leader_.tell(&leader_observer::replica_stored, f.node, answer.at.index);
  if (answer.is_disk_nearly_full && would_fill_with_history(f, answer.at))
    install(f);
  replicate(f);
  leader_.in_sync_.look();
  if (moved)
    leader_.commit();
}

// ---- Silence ------------------------------------------------------------------------------------

void follower_streams::look() {
  const auto& last = leader_.log().last();
  for (auto& [node, f] : places_) {
    // A follower applies what is committed, and so can lead at once.
    // Only an answer tells that its disk has room again.
    if (f.follows && (f.stream.must_hear(last, leader_.commits().committed()) ||
                      (f.is_disk_full && f.stream.is_even_with(last))))
      send(f, last, {});
    if (!f.stream.is_begun() && !f.is_filled)
      lose(f); // the next call finds where its log stands
    call(f);
    replicate(f);
    if (const auto next = next_look_at(f))
      leader_.look_at(*next);
  }
  ask_for_signs();
}

/// None: only news of the replica's node is awaited.
std::optional<milliseconds> follower_streams::next_look_at(const follower_place& f) const {
  const auto now = leader_.time().steady();
  const auto& pace = leader_.pace();
  const auto late = f.absent_since + pace.replica_lag + milliseconds{1};
  if (!f.follows && f.is_reached)
    return f.is_called ? now + pace.look_interval
                       : std::max(now + pace.call_again, next_call_at(f));
  if (!f.follows)
    return late > now ? std::optional{late} : std::nullopt;
  if (!f.stream.is_even_with(leader_.log().last())) // an answer or the last commit is outstanding
    return now + pace.look_interval;
  return std::nullopt;
}

/// While the coordinator is away, only followers can show that this leader is not cut off. An idle
/// follower gets an empty message to answer.
void follower_streams::ask_for_signs() {
  if (leader_.coordinator_.is_up() ||
      leader_.time().steady() - heard_at_ < leader_.pace().session_timeout / 4)
    return;
  for (auto& [node, f] : places_)
    if (f.follows && f.stream.is_even_with(leader_.log().last()))
      send(f, leader_.log().last(), {});
}

/// A member that is silent stops all commits, so a leader that gives up for it loses nothing.
bool follower_streams::is_cut_off() const {
  const auto& members = leader_.commits().recorded();
  std::size_t reached = 1, silent_members = 0;
  for (const auto& [node, f] : places_) {
    if (f.is_let_go)
      continue;
    if (f.silent_for(leader_.time().steady()) <= leader_.pace().session_timeout)
      ++reached;
    else if (std::ranges::count(members, node_number(node), &replica_name::node) > 0)
      ++silent_members;
  }
  return reached == 1 || silent_members >= reached;
}

const follower_place* follower_streams::find(const replica_name& name) const {
  const auto found =
      std::ranges::find(places_, name, [](const auto& each) { return each.second.name; });
  return found == places_.end() ? nullptr : &found->second;
}

std::vector<replica_name> follower_streams::following() const {
  std::vector<replica_name> names;
  for (const auto& [node, f] : places_)
    if (f.follows)
      names.push_back(f.name);
  return names;
}

/// A report holds while the follower is away: it comes back with the same disk, and could never
/// store what was accepted meanwhile.
const follower_place* follower_streams::needed_with_full_disk() const {
  const auto& members = leader_.commits().recorded();
  auto with_room = members.size();
  for (const auto& [node, f] : places_)
    if (f.is_disk_full && contains(members, f.name) && --with_room < leader_.terms().min_in_sync)
      return &f;
  return nullptr;
}

bool follower_streams::has_full_disk() const {
  return std::ranges::any_of(
      places_, [](const auto& each) { return each.second.is_disk_full && each.second.follows; });
}

bool follower_streams::can_commit() const {
  const auto& members = leader_.commits().recorded();
  return members.size() >= leader_.terms().min_in_sync &&
         std::ranges::all_of(members, [this](const replica_name& name) {
           const auto* const f = find(name);
           return name == leader_.terms().self || (f && f->follows);
         });
}

} // namespace waybill
