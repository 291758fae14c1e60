#include "actors/partition/replica_follower.hpp"

#include "actors/pass_on.hpp"
#include "actors/rules/books/damage.hpp"
#include "actors/rules/replication/follower_log.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "actors/rules/replication/stored_log.hpp"
#include "actors/rules/replication/sure_copy.hpp"
#include "storage/checkpoint_codec.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/entries_codec.hpp"

namespace waybill {

namespace {

constexpr std::uint64_t piece_bytes = 4u << 20;

} // namespace

struct replica_follower_state {
  static inline const char* name = "replica-follower";

  replica_follower_actor::stateful_pointer<replica_follower_state> self;
  replica_follower_args args;
  storage_writer_actor writer;

  epoch forced; ///< the newest one whose leader a person made
  partition_leader_actor leader;
  std::size_t promising = 0; ///< while an epoch is on its way to the disk nobody is followed
  std::optional<replicated_state> state; ///< none: nobody was followed yet
  follower_log log;
  books_mark newest_mark; ///< no parts: there was none yet
  bool reading = false;
  bool checkpointing = false;
  bool ticking = false;
  bool installing = false;             ///< another copy takes the place of this one
  std::string checkpoint_bytes;        ///< of the leader's checkpoint, as far as it is there
  std::optional<install_piece> coming; ///< its first part; `count`: that are missing
  stored_log stored;
  log_index awaited;            ///< the parent is told once that is so
  std::uint64_t awaited_as = 0; ///< 0: it waits for nothing

  void start(replica_follower_args a) {
    args = std::move(a);
    writer = find_role<storage_writer_actor>(self->system(), role::storage_writer);
  }

  [[nodiscard]] std::string subject() const {
    return partition_text(args.topic, args.partition.number);
  }

  // ---- A leader
  // -----------------------------------------------------------------------------------

  caf::result<following> follow(const follow_request& what) {
    if (what.leading < log.promised())
      return to_error({ec::not_leader, "a higher epoch of " + subject() + " was promised"});
    auto answer = self->make_response_promise<following>();
    ++promising;
    // Without a time-out, as every request to the writer: it answers, or ends and the node with it.
    self->request(writer, caf::infinite, atom::promise_v, args.partition, what.leading)
        .then(
            [this, what, answer](const recovered_ptr& found) mutable {
              --promising;
              if (found->damage) {
                answer.deliver(to_error(*found->damage));
                return self->quit(to_error(*found->damage));
              }
              begin(what, *found);
              answer.deliver(following{args.self, caf::actor_cast<caf::strong_actor_ptr>(self),
                                       log.end(), state->at()});
            },
            [this, answer](const caf::error& why) mutable {
              --promising;
              answer.deliver(why);
              if (to_failure(why).code == ec::unknown_partition)
                self->quit(why); // half a checkpoint is none: another copy is begun
            });
    return answer;
  }

  void begin(const follow_request& what, const recovered_partition& found) {
    if (!state)
      state.emplace(args.node->bounds, found.checkpointed.value_or(partition_snapshot{}),
                    now_of(*self).steady);
    forced = what.forced;
    leader = caf::actor_cast<partition_leader_actor>(what.leader);
    log.begin(what.leading, found.last, state->at());
  }

  /// For the log's rules: what is not in memory.
  [[nodiscard]] entry_reader disk() const {
    return [this](log_index index) { return args.node->data->entry_at(args.partition, index); };
  }

  void answer(const replication& to, replica_answer::kind what, const log_position& at) {
    self->send(
        leader, atom::stored_v,
        replica_answer{what, args.self, to.leading, to.stream, at, state->at(), log.promised()});
  }

  void replicate(const replication& what) {
    if (!state || promising > 0 || installing)
      return; // the leader asks again where the logs match
    auto came = decode_entries(what.entries.view(), what.count);
    if (!came)
      return answer(what, replica_answer::kind::earlier, log.end()); // it is sent again
    const auto verdict = log.judge({what.leading, what.previous, what.committed, *came}, disk());
    if (verdict.unreadable)
      return self->quit(to_error(*verdict.unreadable));
    if (verdict.accepted)
      take(what, *std::move(came), verdict);
    else
      answer(what, verdict.answer, verdict.at);
  }

  /// What is there already is answered as well only when a sync covers it: the writer says so.
  void take(const replication& from, entries came, const follower_log::verdict& how) {
    const auto drop_after = how.accepted->drop_after;
    if (drop_after) {
      const log_index first{drop_after->value + 1};
      const auto there = log.position_at(first, disk());
      if (may_be_confirmed(there ? there->written : epoch{}))
        list_lost({args.partition, args.topic, first, {}});
    }
    came = log.take(*how.accepted, std::move(came), from.committed);
    for (const auto& e : came)
      args.node->pending_bytes += entry_header_bytes + e.body.size();
    self->request(writer, caf::infinite, atom::replicate_v,
                  follower_write{args.partition, from.leading, drop_after, std::move(came)})
        .then(
            [this, from = replication{from.leading, from.stream, {}, {}, 0, {}}, how](log_index) {
              answer(from, how.answer, how.at);
              stored.covers(from.leading, how.at);
              tell_if_stored();
            },
            [this](const caf::error& error) {
              if (const auto why = to_failure(error); why.code != ec::not_leader)
                self->quit(error);
            });
    apply();
  }

  void tell_if_stored() {
    if (awaited_as != 0 && has_all(stored.at(), log.promised(), awaited))
      self->send(args.parent, atom::stored_v, args.partition, args.self.copy,
                 std::exchange(awaited_as, 0));
  }

  /// What an epoch wrote that the partition's log lacks. A `local` topic's leader may have
  /// confirmed what it had alone, and so may everybody before a leader by force; else what nobody
  /// knows to be committed was not.
  [[nodiscard]] bool may_be_confirmed(epoch written) const {
    return args.confirms == durability::local || written < forced;
  }

  /// Before it is gone.
  void list_lost(lost_tail what) { self->send(writer, atom::lost_v, std::move(what)); }

  // ---- What is committed
  // --------------------------------------------------------------------------

  void apply() {
    while (log.has_more_to_apply()) {
      const auto next = log.next_to_apply();
      if (!next)
        return read(log_index{state->at().index.value + 1});
      apply_one(*next);
    }
    checkpoint_if_due();
  }

  void apply_one(const entry& e) {
    auto what = state->apply(e, {}, now_of(*self));
    if (!what.letters.empty())
      self->send(writer, atom::letters_v, std::move(what.letters));
    if (what.mark)
      newest_mark = *what.mark;
    if (what.mark && leader)
      self->send(leader, atom::mark_v,
                 replica_mark{args.self, log.promised(), *std::move(what.mark)});
  }

  /// What lay in the log when this actor began.
  void read(log_index next) {
    if (std::exchange(reading, true))
      return;
    const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
    self->request(reader, args.node->bounds.storage.request_timeout, atom::replay_v, args.partition,
                  next, piece_bytes)
        .then(
            [this](const entry_list& piece) {
              reading = false;
              const auto found = log.to_apply_of(*piece);
              if (found.empty())
                return self->quit(
                    to_error({ec::damaged, subject() + " has no entry at index " +
                                               std::to_string(state->at().index.value + 1)}));
              for (const auto& e : found)
                apply_one(e);
              apply();
            },
            [this](const caf::error& why) {
              reading = false;
              if (to_failure(why).code == ec::damaged)
                self->quit(why);
              arm_tick(); // the reader is being started again
            });
  }

  // ---- Checkpoints
  // --------------------------------------------------------------------------------

  void checkpoint_if_due() {
    const auto now = now_of(*self).steady;
    const auto due = state->next_checkpoint();
    if (checkpointing || !due)
      return;
    if (promising > 0) // the answer may say that what was applied found no room on the disk
      return arm_tick();
    if (*due > now)
      return arm_tick();
    checkpointing = true;
    self->request(writer, caf::infinite, atom::checkpoint_v, args.partition,
                  std::make_shared<const checkpoint>(state->make_checkpoint(now)))
        .then([this](done) { checkpointing = false; },
              [this](const caf::error& why) {
                checkpointing = false;
                if (to_failure(why).code != ec::disk_full) // the old one stands: that is all
                  self->quit(why);
              });
  }

  void arm_tick() {
    if (!std::exchange(ticking, true))
      self->delayed_send(self, args.node->bounds.partitions.checkpoint_interval, atom::tick_v);
  }

  void tick() {
    ticking = false;
    if (state && !installing)
      apply();
  }

  // ---- What only this node's store can tell
  // ------------------------------------------------------------------------------

  caf::result<basis_ptr> basis() const {
    if (!state || installing)
      return to_error({ec::partition_offline,
                       "this replica of " + subject() + " does not follow a leader yet; repeat"});
    auto result = std::make_shared<audit_basis>();
    result->topic = args.topic;
    result->partition = args.partition;
    result->state = state->snapshot(); // nothing is out here: consumers are the leader's
    return basis_ptr{std::move(result)};
  }

  caf::result<audit_answer> audit(std::uint64_t number) {
    const auto auditor = find_role<storage_reader_actor>(self->system(), role::auditor);
    const auto promise = self->make_response_promise<audit_answer>();
    const kept_promise<audit_answer> answer{promise};
    self->request(auditor, args.node->bounds.storage.request_timeout, atom::audit_v, args.partition,
                  caf::actor_cast<caf::strong_actor_ptr>(self), number)
        .then(
            [this, answer](audit_answer found) {
              if (found.books) {
                auto told = *found.books;
                told.mark = newest_mark;
                found.books = std::make_shared<const audited_partition>(std::move(told));
              }
              answer.deliver(found);
              if (found.books)
                end_if_damaged(damage_in(*found.books));
            },
            [answer](const caf::error& why) { answer.deliver(why); });
    return promise;
  }

  caf::result<verify_result> verify(message_offset offset, const log_position& at) {
    const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
    const auto promise = self->make_response_promise<verify_result>();
    const kept_promise<verify_result> answer{promise};
    self->request(reader, args.node->bounds.storage.request_timeout, atom::verify_v, args.partition,
                  offset, at)
        .then(
            [this, answer](const verify_result& found) {
              answer.deliver(found);
              end_if_damaged(damage_in(found));
            },
            [answer](const caf::error& why) { answer.deliver(why); });
    return promise;
  }

  /// What others know of this copy is true no more: it is begun anew. Who asked was answered.
  void end_if_damaged(const std::optional<failure>& how) {
    if (how)
      self->quit(to_error(*how));
  }

  // ---- A checkpoint of the leader's
  // ----------------------------------------------------------------------

  /// A checkpoint comes in parts: the first says what is missing before it, each how many follow.
  caf::result<done> install(const install_piece& piece) {
    if (piece.what != install_piece::kind::begin)
      return install_whole(piece);
    const bool is_first = piece.dropped.size() > 0;
    if (is_first && piece.count == 0)
      return install_whole(piece);
    if (is_first) {
      coming = piece;
      checkpoint_bytes = piece.bytes.view();
      return done{};
    }
    if (!coming || piece.leading != coming->leading || piece.count + 1 != coming->count)
      return to_error({ec::out_of_order, "a part of the checkpoint of " + subject() +
                                             " is missing; it is sent from its beginning"});
    checkpoint_bytes += piece.bytes.view();
    coming->count = piece.count;
    if (piece.count > 0)
      return done{};
    coming->bytes = shared_bytes{std::exchange(checkpoint_bytes, {})};
    return install_whole(*std::exchange(coming, std::nullopt));
  }

  /// What was the copy until now is gone with the first piece; whoever follows begins again after
  /// the last, or after a failure.
  caf::result<done> install_whole(const install_piece& piece) {
    if (piece.what == install_piece::kind::begin && state) {
      const auto up_to = decode_checkpoint(piece.bytes.view());
      // However late it comes: this copy may be a member, whose log others rely on.
      if (up_to && log.has(up_to->state.at, disk())) {
        log.commit(up_to->state.at.index);
        apply(); // so that the leader finds where the logs match
        return to_error({ec::not_allowed, "this copy has all that the checkpoint stands for"});
      }
    }
    installing = true;
    if (piece.what == install_piece::kind::begin)
      if (const auto up_to = decode_checkpoint(piece.bytes.view());
          up_to && may_be_confirmed(log.end().written))
        list_lost({args.partition, args.topic, log_index{1}, up_to->state.epochs});
    auto answer = self->make_response_promise<done>();
    self->request(writer, caf::infinite, atom::install_v, args.partition, piece)
        .then(
            [this, answer, is_last = piece.what == install_piece::kind::finish](done) mutable {
              answer.deliver(done{});
              if (is_last)
                self->quit();
            },
            [this, answer](const caf::error& why) mutable {
              answer.deliver(why);
              self->quit(why);
            });
    return answer;
  }

  snapshot_ptr stop() {
    self->quit();
    if (!state || installing)
      return nullptr;
    return std::make_shared<const partition_snapshot>(state->snapshot());
  }
};

static replica_follower_actor::behavior_type
replica_follower(replica_follower_actor::stateful_pointer<replica_follower_state> self,
                 replica_follower_args args) {
  auto& state = self->state;
  state.self = self;
  state.start(std::move(args));
  return {
      [&state](atom::follow, const follow_request& what) { return state.follow(what); },
      [&state](atom::replicate, const replication& what) { state.replicate(what); },
      [&state](atom::install, const install_piece& piece) { return state.install(piece); },
      [&state](atom::basis) { return state.basis(); },
      [&state](atom::audit, std::uint64_t number) { return state.audit(number); },
      [&state](atom::verify, message_offset offset, const log_position& at) {
        return state.verify(offset, at);
      },
      [&state](atom::stored, log_index up_to, std::uint64_t number) {
        state.awaited = up_to;
        state.awaited_as = number;
        state.tell_if_stored();
      },
      [&state](atom::tick) { state.tick(); },
      [&state](atom::stop) { return state.stop(); },
  };
}

replica_follower_actor spawn_replica_follower(caf::actor_system& system,
                                              replica_follower_args args) {
  return system.spawn(replica_follower, std::move(args));
}

} // namespace waybill
