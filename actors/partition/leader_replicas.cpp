// How a leader's log gets to its followers: who follows, what each lacks, what they have on their
// disks.
#include "actors/links/far_actors.hpp"
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/replication/log_match.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/entries_codec.hpp"

namespace waybill {

namespace {

constexpr std::uint64_t message_bytes =
    1u << 20;                              ///< of entries in one message, beyond the first entry
constexpr milliseconds ask_again{50};      ///< for a node that is not ready to follow
constexpr milliseconds look_interval{250}; ///< while answers are awaited

} // namespace

void partition_leader_state::begin_followers(std::vector<replica_name> members) {
  in_sync.emplace(args.leading,
                  recorded_set::record{args.version, args.leading, std::move(members)});
  const auto about = partition_name(args.topic, args.partition.number);
  under_replicated.emplace(alarms_of(*self), "under-replicated", about, alarm_level::warning);
  set_at_minimum.emplace(alarms_of(*self), "set-at-minimum", about, alarm_level::critical);
  waits_alarm.emplace(alarms_of(*self), "partition-waits", about, alarm_level::critical);
  heard_at = now_of(*self).steady;
  take_replicas();
  look_at_set();
  look_at_followers_soon(); // who never shows up brings no news that would make it look
}

/// Who shall have a replica follows, and who is a member still; the others are let go.
void partition_leader_state::take_replicas() {
  auto kept = record.replicas;
  for (const auto& each : record.in_sync)
    kept.push_back(each.node);
  for (const auto& node : kept) {
    if (node == args.node->node)
      continue;
    const auto [found, is_new] = followers.try_emplace(node);
    auto& f = found->second;
    if (!is_new && !std::exchange(f.is_let_go, false))
      continue;
    f.node = node;
    f.absent_since = now_of(*self).steady;
    const auto news = std::ranges::find(args.peers, node, &peer_news::node);
    if (news != args.peers.end())
      meet(f, *news);
  }
  for (auto& [node, f] : followers)
    if (!f.is_let_go && std::ranges::find(kept, node) == kept.end())
      let_go(f);
}

/// Its node reads the record, and ends its copy: now, or when it can be reached again.
void partition_leader_state::let_go(follower_place& f) {
  f.is_let_go = true;
  if (f.peer)
    self->send(std::exchange(f.peer, peer_actor{}), atom::changed_v, args.partition);
  follower_down(f.follower.address());
}

void partition_leader_state::peer(const peer_news& news) {
  const auto known = std::ranges::find(args.peers, news.node, &peer_news::node);
  if (known == args.peers.end())
    args.peers.push_back(news);
  else
    *known = news;
  const auto found = followers.find(news.node);
  if (found == followers.end())
    return;
  if (!found->second.is_let_go)
    meet(found->second, news);
  else if (news.now == peer_news::state::up)
    self->send(news.partitions, atom::changed_v, args.partition);
  look_at_set();
}

void partition_leader_state::meet(follower_place& f, const peer_news& news) {
  const bool is_same = f.process == news.process;
  f.process = news.process;
  f.is_gone = news.now == peer_news::state::gone;
  f.peer = news.now == peer_news::state::up ? news.partitions : peer_actor{};
  if (!f.peer || !is_same)
    follower_down(f.follower.address());
  if (f.peer)
    open_follower(f.node);
}

void partition_leader_state::open_follower(const std::string& node) {
  auto& f = followers.at(node);
  if (!f.peer || f.follower || f.opening || now_is == phase::ended)
    return;
  f.opening = true;
  if (lost && lost->is_asking)
    lost->asked.insert(node);
  follow_request what{args.partition,
                      args.leading,
                      args.node->node,
                      caf::actor_cast<caf::strong_actor_ptr>(self),
                      std::exchange(f.begin_anew, false),
                      {},
                      record.forced};
  if (what.begin_anew)
    what.written = epochs_of_log();
  self->request(f.peer, args.node->cluster.session_timeout, atom::follow_v, std::move(what))
      .then([this, node](const following& how) { follows(node, how); },
            [this, node](const caf::error& error) {
              followers.at(node).opening = false;
              const auto why = to_failure(error);
              if (why.code == ec::not_leader)
                return step_down(why); // it has promised a higher epoch
              followers.at(node).begin_anew = why.code == ec::damaged;
              look_at_followers_soon();
            });
}

/// By whom all of it was written, also what is not applied yet: epochs do not fall in a log, so
/// where the next one begins is found by halving.
std::vector<epoch_begin> partition_leader_state::epochs_of_log() const {
  auto epochs = state->epochs();
  for (auto from = state->at(); from.written < args.leading;) {
    auto low = from.index.value + 1, high = start_index.value;
    while (low < high) {
      const auto middle = low + (high - low) / 2;
      const auto there = position_at(log_index{middle});
      if (there && there->written == from.written)
        low = middle + 1;
      else
        high = middle;
    }
    const auto next = position_at(log_index{low});
    if (!next || next->written <= from.written)
      break; // it could not be read: what lies behind counts as another log's
    epochs.push_back({next->written, next->index, {}});
    from = *next;
  }
  return epochs;
}

void partition_leader_state::follows(const std::string& node, const following& how) {
  auto& f = followers.at(node);
  f.opening = false;
  if (!f.peer || now_is == phase::ended)
    return;
  if (!how.follower) // a handle arrives empty if the connection broke meanwhile
    return look_at_followers_soon();
  // Its former copy is at its end: it must not be waited for.
  const bool moved = f.name != how.who && !in_sync->is_proposing() && commits->uncount(f.name);
  f.name = how.who;
  f.follower = caf::actor_cast<replica_follower_actor>(how.follower);
  self->monitor(f.follower);
  commits->lost(f.name, how.last.index);
  match(f, how.last, how.committed);
  if (moved)
    committed();
  follows_still(f);
}

void partition_leader_state::match(follower_place& f, const log_position& last,
                                   const log_position& known_committed) {
  const auto now = now_of(*self).steady;
  heard_at = now;
  ++f.stream_number;
  const auto found = match_logs({last, known_committed, contains(commits->recorded(), f.name)},
                                {log->last(), record.forced,
                                 [this](log_index index) { return position_at(index); },
                                 [this] { return args.node->data->dropped(args.partition); }});
  if (const auto* const both = std::get_if<log_position>(&found)) {
    f.stream.begin(*both, now);
    if (seen)
      seen->begins(f.node, both->index);
    if (f.stream.is_even_with(log->last())) // nothing else would make it say so, and join
      send(f, *both, {});
    return replicate(f);
  }
  f.stream.lose();
  const auto entry_name = "entry " + std::to_string(known_committed.index.value);
  switch (std::get<log_mismatch>(found)) {
  case log_mismatch::was_dropped:
    return install(f);
  case log_mismatch::was_given_up:
    f.begin_anew = true;
    return follower_down(f.follower.address());
  case log_mismatch::leader_lacks:
    return step_down({ec::damaged, "the log of " + subject() +
                                       " on this node ends or differs before " + entry_name +
                                       ", which node " + f.node + " knows as committed"});
  case log_mismatch::is_unknown:
    if (const auto there = args.node->data->entry_at(args.partition, known_committed.index); !there)
      return cannot_read(there.error());
    return raise_alarm(*self,
                       {"replica-differs", partition_name(args.topic, args.partition.number),
                        alarm_level::critical,
                        "the replica of " + subject() + " on node " + f.node + " knows " +
                            entry_name + " as committed, and the leader's log has not got it",
                        true});
  }
}

std::optional<log_position> partition_leader_state::position_at(log_index index) const {
  return log->position_at(index, state->at(), [this](log_index each) {
    return args.node->data->entry_at(args.partition, each);
  });
}

void partition_leader_state::replicate() {
  for (auto& [node, f] : followers)
    replicate(f);
}

/// In memory is what is not committed; that is all that a member lacks.
void partition_leader_state::replicate(follower_place& f) {
  while (f.follower && !f.reading) {
    const auto after = f.stream.next(log->last());
    if (!after)
      return;
    const auto piece = log->piece_from(log_index{after->index.value + 1}, message_bytes);
    if (piece.empty())
      return read_for(f, *after);
    if (last_sent && last_sent->after == *after)
      send(f, *after, {});
    else
      send(f, *after, entries{piece.begin(), piece.end()});
  }
}

/// Leaders of hundreds of partitions do so at once for a node that is back. Whom commits wait for
/// gets what it lacks all the same, but one message at a time.
void partition_leader_state::read_for(follower_place& f, const log_position& after) {
  const auto room = room_on_line(caf::actor_cast<caf::strong_actor_ptr>(f.follower), message_bytes);
  const bool is_awaited = commits->counts(f.name) && f.stream.bytes() == 0;
  if (!room && !is_awaited)
    return look_at_followers_soon();
  const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
  f.reading = true;
  self->request(reader, args.node->bounds.storage.request_timeout, atom::replay_v, args.partition,
                log_index{after.index.value + 1}, message_bytes)
      .then(
          [this, node = f.node, stream = f.stream_number, after, room](const entry_list& piece) {
            auto& to = followers.at(node);
            to.reading = false;
            if (to.stream_number != stream || !to.follower)
              return replicate(to);
            const auto next = entries_behind(after, *piece);
            if (next.empty())
              return install(to);
            send(to, after, next);
            replicate(to);
          },
          [this, node = f.node](const caf::error& error) {
            followers.at(node).reading = false;
            look_at_followers_soon();
            cannot_read(to_failure(error));
          });
}

/// For a replica, a client or an audit. A damaged entry is in another member's log: that one shall
/// lead. If none could, this one goes on; its audits tell of the damage.
void partition_leader_state::cannot_read(const failure& why) {
  std::vector<replica_name> following;
  for (const auto& [node, f] : followers)
    if (f.follower)
      following.push_back(f.name);
  if (why.code == ec::damaged && commits && has_heir(commits->recorded(), args.self, following))
    step_down(why);
}

/// `what` empty: as `last_sent`, if that begins here; else nothing but the commit index.
void partition_leader_state::send(follower_place& f, const log_position& after,
                                  std::span<const entry> what) {
  if (!what.empty())
    last_sent = {after, position_of(what.back()), static_cast<std::uint32_t>(what.size()),
                 encode_entries(what)};
  const bool is_piece = last_sent && last_sent->after == after;
  const auto piece = is_piece ? *last_sent : encoded_piece{after, after, 0, {}};
  const auto committed = commits->committed();
  f.stream.sent(piece.last, committed, piece.bytes.size(), now_of(*self).steady);
  self->send(
      f.follower, atom::replicate_v,
      replication{args.leading, f.stream_number, after, committed, piece.count, piece.bytes});
}

/// What it lacks was dropped: it gets the newest checkpoint, and follows again when it has it.
void partition_leader_state::install(follower_place& f) {
  f.stream.lose();
  if (args.node->carriers >= carriers_max)
    return look_at_followers_soon();
  f.carrier =
      spawn_copy_carrier(self->system(), {args.node, args.partition, args.leading, f.follower});
  self->monitor(f.carrier);
}

void partition_leader_state::stored(const replica_answer& answer) {
  if (answer.promised > args.leading)
    return step_down({ec::not_leader, "a replica has promised a higher epoch of " + subject()});
  const auto found =
      std::ranges::find(followers, answer.who, [](const auto& each) { return each.second.name; });
  if (now_is == phase::ended || found == followers.end() || answer.leading != args.leading ||
      answer.stream != found->second.stream_number)
    return;
  auto& f = found->second;
  const auto now = now_of(*self).steady;
  heard_at = now;
  if (answer.what != replica_answer::kind::stored)
    return match(f, answer.at, answer.committed);
  if (!f.stream.answered(answer.at, now))
    return;
  const bool moved = commits->stored(f.name, answer.leading, answer.at);
  if (seen)
    seen->stored(f.node, answer.at.index, now_of(*self));
  replicate(f);
  look_at_set();
  if (moved)
    committed();
}

void partition_leader_state::carrier_down(const caf::down_msg& down) {
  const auto found = std::ranges::find_if(followers, [&](const auto& each) {
    return each.second.carrier && each.second.carrier.address() == down.source;
  });
  if (found == followers.end())
    return;
  found->second.carrier = copy_carrier_actor{};
  cannot_read(to_failure(down.reason));
}

void partition_leader_state::follower_down(const caf::actor_addr& who) {
  for (auto& [node, f] : followers) {
    if (!f.follower || f.follower.address() != who)
      continue;
    f.follower = replica_follower_actor{};
    for (const auto& each : std::exchange(f.audits, {}))
      each.deliver(
          to_error({ec::partition_offline, "node " + node + " does not follow any more; repeat"}));
    const auto now = now_of(*self).steady;
    f.absent_since = now - f.stream.waiting(now); // a node that hangs is lost some time after that
    f.stream.lose();
    look_at_followers_soon();
  }
}

void partition_leader_state::look_at_followers_soon() {
  look_at_followers_at(now_of(*self).steady + ask_again);
}

void partition_leader_state::look_at_followers_at(milliseconds when) {
  followers_are_due(when);
  if (state)
    arm_tick();
}

void partition_leader_state::followers_are_due(milliseconds when) {
  followers_due = std::min(followers_due.value_or(when), when);
}

/// None: nothing is awaited of this replica but news of its node.
std::optional<milliseconds> partition_leader_state::next_look_at(const follower_place& f,
                                                                 milliseconds now) const {
  const auto late = f.absent_since + args.node->cluster.replica_lag + milliseconds{1};
  if (!f.follower && f.peer)
    return now + ask_again;
  if (!f.follower)
    return late > now ? std::optional{late} : std::nullopt;
  if (!f.stream.is_even_with(log->last())) // it owes an answer, or has to hear of the last commit
    return now + look_interval;
  return std::nullopt;
}

/// Also for what never answers: a replica that hangs, a leader that nobody hears.
void partition_leader_state::look_at_followers() {
  const auto now = now_of(*self).steady;
  if (!followers_due || *followers_due > now)
    return;
  followers_due.reset();
  tell_commit();
  for (auto& [node, f] : followers) {
    if (f.follower && !f.stream.is_begun() && !f.carrier)
      follower_down(f.follower.address()); // it is asked anew where its log stands
    open_follower(node);
    replicate(f);
    if (const auto next = next_look_at(f, now))
      look_at_followers_at(*next);
  }
  ask_for_signs(now);
  if (in_sync->is_proposing())
    look_at_followers_at(now + look_interval);
  if (in_sync->is_proposing() && !writing_set)
    write_set();
  look_at_wait();
  look_at_set();
  if (now_is == phase::ended)
    return;
  if (now_is == phase::stopping && !can_commit()) // what waits is repeated elsewhere
    return step_down({ec::stopping, "the node is stopping, and so are those of its followers"});
  // Nobody else will tell its clients to look elsewhere (design, section 4, rule 7).
  if (commits->recorded().size() > 1 && !args.node->coordinator_up && is_cut_off(now))
    return step_down({ec::not_leader, "neither the coordinator nor a follower has answered for the "
                                      "session's time-out"});
  if (commits->recorded().size() > 1 && (!args.node->coordinator_up || !can_commit()))
    look_at_followers_at(now + look_interval);
  look_whether_replaced(now);
}

/// Whether each follower has owed an answer for so long. One that was asked nothing may well live.
bool partition_leader_state::is_cut_off(milliseconds now) const {
  return std::ranges::all_of(followers, [&](const auto& each) {
    const auto& f = each.second;
    const auto silent_for = f.follower ? f.stream.waiting(now) : now - f.absent_since;
    return f.is_let_go || silent_for > args.node->cluster.session_timeout;
  });
}

/// While the coordinator is away, followers alone can say that this leader is not cut off. Those
/// that have nothing to answer are sent an empty message.
void partition_leader_state::ask_for_signs(milliseconds now) {
  if (args.node->coordinator_up || now - heard_at < args.node->cluster.session_timeout / 4)
    return;
  for (auto& [node, f] : followers)
    if (f.follower && f.stream.is_even_with(log->last()))
      send(f, log->last(), {});
}

/// Followers that hear nothing of it claim after that time, and cannot tell it.
void partition_leader_state::look_whether_replaced(milliseconds now) {
  const auto patience = args.node->cluster.session_timeout;
  if (!args.node->coordinator_up || writing_set || can_commit() || now - heard_at < patience ||
      now - looked_at_record < patience / 8)
    return;
  looked_at_record = now;
  ask_for_record([] {}); // a failure changes nothing: it is asked again
}

/// Whether everyone whom the commit index waits for can be reached.
bool partition_leader_state::can_commit() const {
  const auto answers = [this](const replica_name& name) {
    return name == args.self || std::ranges::any_of(followers, [&](const auto& each) {
             return each.second.name == name && each.second.follower;
           });
  };
  return commits->recorded().size() >= args.min_in_sync &&
         std::ranges::all_of(commits->recorded(), answers);
}

/// So that followers apply what is committed, and can lead at once. Whatever is sent takes it
/// along.
void partition_leader_state::tell_commit() {
  for (auto& [node, f] : followers)
    if (f.follower && f.stream.must_hear(log->last(), commits->committed()))
      send(f, log->last(), {});
}

} // namespace waybill
