// A follower's actor: its host, what only this node's store can tell, and the table of its
// messages.
#include "actors/partition/replica_follower.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/books/damage.hpp"
#include "actors/rules/replication/follower.hpp"
#include "config/lent_thread.hpp"
#include "storage/checkpoint_codec.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/memory_pool.hpp"

namespace waybill {

namespace {

/// Puts together a checkpoint that comes in parts. The first part says what was dropped before the
/// checkpoint, and each says how many follow.
class checkpoint_parts {
public:
  /// @returns the whole checkpoint after its last part, else none @errors `out_of_order`
  result<std::optional<install_piece>> add(const install_piece& part) {
    const bool is_first = part.dropped.size() > 0;
    if (is_first && part.count == 0)
      return std::optional{part};
    if (is_first) {
      first_ = part;
      bytes_.clear();
    } else if (!first_ || part.leading != first_->leading || part.count + 1 != first_->count) {
      return failure{ec::out_of_order, {}};
    }
    bytes_ += part.bytes.view();
    first_->count = part.count;
    if (part.count > 0)
      return std::optional<install_piece>{};
    first_->bytes = shared_bytes{std::exchange(bytes_, {})};
    return std::exchange(first_, std::nullopt);
  }

private:
  std::optional<install_piece> first_; ///< its `count`: the parts that are missing
  std::string bytes_;
};

} // namespace

class replica_follower_state final : follower_host {
public:
  static inline const char* name = "replica-follower";
  using pointer = replica_follower_actor::pointer;

  replica_follower_state(pointer self, replica_follower_args args)
      : self_{self}, args_{std::move(args)}, writer_{find_role<storage_writer_actor>(
                                                 self->system(), role::storage_writer)},
        disk_{self, *args_.node, args_.partition, writer_}, rules_{{args_.partition, args_.topic,
                                                                    args_.self, args_.confirms},
                                                                   args_.node->bounds,
                                                                   disk_,
                                                                   *this} {}

  replica_follower_actor::behavior_type messages() {
    return {
        [this](atom::follow, const follow_request& call) { return follow(call); },
        [this](atom::replicate, const replication& message) {
          rules_.replicate(message, now_of(*self_));
          producer_memory_.resize(rules_.state() ? rules_.state()->producer_bytes() : 0);
        },
        [this](atom::install, const install_piece& piece) { return install(piece); },
        [this](atom::basis) { return basis(); },
        [this](atom::audit, std::uint64_t number) { return audit(number); },
        [this](atom::verify, message_offset offset, const log_position& at) {
          return verify(offset, at);
        },
        [this](atom::stored, log_index up_to, std::uint64_t number) {
          rules_.await(up_to, number);
        },
        [this](atom::tick) { rules_.tick(now_of(*self_)); },
        [this](atom::stop) { return stop(); },
    };
  }

private:
  // ---- As the host of the rules -----------------------------------------------------------------

  void answer(const replica_answer& answer) override {
    WAYBILL_ASSERT(answer.who == args_.self);
    self_->send(leader_, atom::stored_v, answer);
  }

  void applied(const entry&, const applied_entry& changes) override {
    if (!changes.mark)
      return;
    newest_mark_ = *changes.mark;
    if (leader_)
      self_->send(leader_, atom::mark_v,
                  replica_mark{args_.self, rules_.log().promised(), newest_mark_});
  }

  void has_caught_up(std::uint64_t number) override {
    self_->send(args_.parent, atom::stored_v, args_.partition, args_.self.copy, number);
  }

  void wake_after(milliseconds span) override { self_->delayed_send(self_, span, atom::tick_v); }

  void end(const failure& why) override { self_->quit(to_error(why)); }

  // ---- A leader, and the supervisor -------------------------------------------------------------

  caf::result<following> follow(const follow_request& call) {
    WAYBILL_ASSERT(call.partition == args_.partition); // the supervisor has chosen this follower
    return answer_later<following>(self_, [&](answer_to<following> answer) {
      const auto promised = [this, leader = call.leader,
                             answer](const result<replica_stand>& stand) {
        if (!stand)
          return answer(stand.error());
        leader_ = caf::actor_cast<partition_leader_actor>(leader);
        answer(following{stand->who, caf::actor_cast<caf::strong_actor_ptr>(self_), stand->last,
                         stand->committed, stand->held_on_full_disk});
      };
      rules_.follow({call.leading, call.forced}, promised, now_of(*self_));
    });
  }

  snapshot_ptr stop() {
    self_->quit();
    const auto* const state = rules_.state();
    return state ? std::make_shared<const partition_snapshot>(state->snapshot()) : nullptr;
  }

  // ---- A leader's checkpoint --------------------------------------------------------------------

  caf::result<done> install(const install_piece& piece) {
    if (piece.what != install_piece::kind::begin)
      return write(piece, nullptr);
    const auto whole = parts_.add(piece);
    if (!whole)
      return to_error(
          {whole.error().code, "a part of the checkpoint of " + rules_.subject() +
                                   " is missing; it is being sent again from the beginning"});
    if (!*whole)
      return done{};
    const auto up_to = decode_checkpoint((*whole)->bytes.view());
    return write(**whole, up_to ? &up_to->state : nullptr);
  }

  /// The former copy is gone with the first piece. Another follower begins after the last piece, or
  /// after a failure.
  caf::result<done> write(const install_piece& piece, const partition_snapshot* up_to) {
    if (const auto made_way = rules_.make_way(up_to, now_of(*self_)); !made_way)
      return to_error(made_way.error());
    return answer_later<void>(self_, [&](answer_to<void> answer) {
      const bool is_last = piece.what == install_piece::kind::finish;
      when_answered<void>(
          self_->request(writer_, caf::infinite, atom::install_v, args_.partition, piece),
          [this, answer, is_last](const result<void>& written) {
            answer(written);
            if (!written)
              end(written.error());
            else if (is_last)
              self_->quit();
          });
    });
  }

  // ---- What only this node's store can tell -----------------------------------------------------

  caf::result<basis_ptr> basis() const {
    if (!rules_.state())
      return to_error({ec::partition_offline, "this replica of " + rules_.subject() +
                                                  " does not follow a leader yet; try again"});
    auto made = std::make_shared<audit_basis>();
    made->topic = args_.topic;
    made->partition = args_.partition;
    made->state = rules_.state()->snapshot(); // no message is out: consumers are the leader's
    return basis_ptr{std::move(made)};
  }

  caf::result<audit_answer> audit(std::uint64_t number) {
    return answer_surely<audit_answer>(self_, [&](answer_to<audit_answer> answer) {
      const auto auditor = find_role<storage_reader_actor>(self_->system(), role::auditor);
      when_answered<audit_answer>(
          self_->request(auditor, patience(), atom::audit_v, args_.partition,
                         caf::actor_cast<caf::strong_actor_ptr>(self_), number),
          [this, answer](const result<audit_answer>& found) {
            if (!found || !found->books)
              return answer(found);
            auto books = std::make_shared<audited_partition>(*found->books);
            books->mark = newest_mark_;
            answer(audit_answer{found->number, found->next, found->last, books});
            end_if(damage_in(*books));
          });
    });
  }

  caf::result<verify_result> verify(message_offset offset, const log_position& at) {
    return answer_surely<verify_result>(self_, [&](answer_to<verify_result> answer) {
      const auto reader = find_role<storage_reader_actor>(self_->system(), role::storage_reader);
      when_answered<verify_result>(
          self_->request(reader, patience(), atom::verify_v, args_.partition, offset, at),
          [this, answer](const result<verify_result>& found) {
            answer(found);
            if (found)
              end_if(damage_in(*found));
          });
    });
  }

  /// A damaged copy is not what its leader believes it to be, so it is begun anew.
  void end_if(const std::optional<failure>& damage) {
    if (damage)
      end(*damage);
  }

  [[nodiscard]] milliseconds patience() const { return args_.node->bounds.storage.request_timeout; }

  pointer self_;
  replica_follower_args args_;
  storage_writer_actor writer_;
  actor_disk<pointer> disk_;
  follower rules_;
  partition_leader_actor leader_;
  books_mark newest_mark_; ///< without parts: there was none yet
  checkpoint_parts parts_;
  memory_reservation producer_memory_{memory_account{args_.node->figures->memory->producers}};
};

static replica_follower_actor::behavior_type replica_follower(
    replica_follower_actor::stateful_pointer<state_holder<replica_follower_state>> self,
    replica_follower_args args) {
  lent_thread::admit(*self);
  return self->state.held.emplace(self, std::move(args)).messages();
}

replica_follower_actor spawn_replica_follower(caf::actor_system& system,
                                              replica_follower_args args) {
  return system.spawn(replica_follower, std::move(args));
}

} // namespace waybill
