// The disk and the coordinator's record as an actor gives them to the rules, and the adapters
// between CAF's requests and the rules' answers.
#pragma once

#include "actors/context.hpp"
#include "actors/coordination/known_topics.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/partition/pending_writes.hpp"
#include "actors/pass_on.hpp"
#include "actors/rules/replication/hosts.hpp"
#include "actors/rules/replication/request_window.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

namespace waybill {

/// CAF's state of an actor whose own state has a constructor.
template <class State>
struct state_holder {
  static inline const char* name = State::name;
  std::optional<State> held;
};

/// What crosses between actors for an answer of this type.
template <class T>
using answer_message = std::conditional_t<std::is_void_v<T>, done, T>;

namespace detail {

// One type for each answer, whoever asks: CAF's templates are instantiated once for it.
template <class T>
struct on_value {
  std::shared_ptr<const answer_to<T>> then;
  void operator()([[maybe_unused]] const answer_message<T>& value) const {
    if constexpr (std::is_void_v<T>)
      (*then)({});
    else
      (*then)(value);
  }
};
template <class T>
struct on_error {
  std::shared_ptr<const answer_to<T>> then;
  void operator()(const caf::error& why) const { (*then)(to_failure(why)); }
};

} // namespace detail

/// Calls `then` with the answer to a request, or with its failure.
template <class T, class Request>
void when_answered(Request request, std::type_identity_t<answer_to<T>> then) {
  const auto shared = std::make_shared<const answer_to<T>>(std::move(then));
  request.then(detail::on_value<T>{shared}, detail::on_error<T>{shared});
}

/// Delivers an answer of the rules by a promise of CAF's, or by a `kept_promise`.
template <class T, class Promise>
[[nodiscard]] answer_to<T> delivered_by(Promise promise) {
  return [promise](const result<T>& answer) mutable {
    if (!answer)
      promise.deliver(to_error(answer.error()));
    else if constexpr (std::is_void_v<T>)
      promise.deliver(done{});
    else
      promise.deliver(*answer);
  };
}

/// Answers the message at hand with what `call` gives to its argument, now or later.
template <class T, class Self, class Call>
[[nodiscard]] caf::result<answer_message<T>> answer_later(Self self, Call call) {
  auto promise = self->template make_response_promise<answer_message<T>>();
  call(delivered_by<T>(promise));
  return promise;
}

/// Likewise, and with `not_leader` if the actor ends before it has answered.
template <class T, class Self, class Call>
[[nodiscard]] caf::result<answer_message<T>> answer_surely(Self self, Call call) {
  auto promise = self->template make_response_promise<answer_message<T>>();
  call(delivered_by<T>(kept_promise<answer_message<T>>{promise}));
  return promise;
}

/// Gives an answer for each of `count` steps. After the last one `then` gets the last failure, or
/// success. @pre `count` is 1 or more
[[nodiscard]] inline answer_to<void> after_all(std::size_t count, answer_to<void> then) {
  const auto open = std::make_shared<std::pair<std::size_t, result<void>>>(count, result<void>{});
  return [open, then = std::move(then)](const result<void>& step) {
    auto& [left, outcome] = *open;
    if (!step)
      outcome = step;
    if (--left == 0)
      then(outcome);
  };
}

/// A part of an actor's handlers. Not a tuple, which is slow to compile.
template <class... Handlers>
auto handler_part(Handlers... handlers) {
  return [handlers...](auto then) { return then(handlers...); };
}

template <class Behavior>
Behavior behavior_of(auto part) {
  return part([](auto... handlers) { return Behavior{std::move(handlers)...}; });
}
template <class Behavior>
Behavior behavior_of(auto first, auto second, auto... rest) {
  const auto both = [&](auto then) {
    return first(
        [&](auto... some) { return second([&](auto... more) { return then(some..., more...); }); });
  };
  return behavior_of<Behavior>(both, rest...);
}

/// Hands answers to the rules with the actor's time, as long as this object lives.
class answer_gate {
public:
  explicit answer_gate(caf::local_actor& self) : self_{&self} {}
  answer_gate(const answer_gate&) = delete;
  answer_gate& operator=(const answer_gate&) = delete;

  template <class T>
  [[nodiscard]] answer_to<T> operator()(host_answer<T> then) const {
    return [self = self_, life = std::weak_ptr{life_},
            then = std::move(then)](const result<T>& answer) {
      if (!life.expired())
        then(answer, now_of(*self));
    };
  }
  /// Likewise, of an answer that `convert` turns into the one that the rules want.
  template <class From, class T, class Convert>
  [[nodiscard]] answer_to<From> converting(host_answer<T> then, Convert convert) const {
    return (*this)(host_answer<From>{
        [then = std::move(then), convert](const result<From>& answer, const moment& now) {
          then(answer ? result<T>{convert(*answer)} : result<T>{answer.error()}, now);
        }});
  }

private:
  caf::local_actor* self_;
  std::shared_ptr<const void> life_ = std::make_shared<char>();
};

[[nodiscard]] inline replication_pace pace_of(const cluster_terms& cluster) {
  return {.session_timeout = cluster.session_timeout, .replica_lag = cluster.replica_lag};
}

[[nodiscard]] inline seen_record seen_record_of(const versioned_record& found) {
  if (found.version == 0)
    return {};
  auto parsed = parse_partition_record(found.value);
  if (!parsed)
    return {found.version, {}, parsed.error()};
  return {found.version, *std::move(parsed)};
}

/// Requests to the storage writer have no time-out: it answers, or it ends and the node with it.
template <class Self>
class actor_disk final : public disk_host {
public:
  /// @param node outlives this
  actor_disk(Self self, node_context& node, partition_id partition, storage_writer_actor writer)
      : self_{self}, node_{node}, partition_{partition}, writer_{std::move(writer)}, gate_{*self} {}

  [[nodiscard]] const store& data() const override { return *node_.data; }
  [[nodiscard]] bool is_full() const override { return node_.disk_full; }
  [[nodiscard]] bool is_nearly_full() const override { return node_.is_disk_nearly_full; }

  void read(log_index from, std::uint64_t bytes_max, host_answer<entry_list> then) override {
    const auto reader = find_role<storage_reader_actor>(self_->system(), role::storage_reader);
    when_answered<entry_list>(self_->request(reader, node_.bounds.storage.request_timeout,
                                             atom::replay_v, partition_, from, bytes_max),
                              gate_(std::move(then)));
  }

  void promise(epoch leading, host_answer<recovered_partition> then) override {
    when_answered<recovered_ptr>(
        self_->request(writer_, caf::infinite, atom::promise_v, partition_, leading),
        gate_.converting<recovered_ptr>(std::move(then),
                                        [](const recovered_ptr& found) { return *found; }));
  }

  void append(entries what, host_answer<log_index> then) override {
    // Entries of all partitions wait for one disk: the leader that sees the edge first tells.
    const near_limit most{node_.bounds.storage.pending_bytes_max};
    const auto pending = count_pending(what);
    if (most.is_tight(pending) && !node_.pending_near.exchange(true))
      raise_alarm(*self_, near_alarm("storage.pending-bytes-max", {}, most.limit(), pending));
    writes().request(writer_, std::move(then), atom::append_v, std::move(what));
  }

  void replicate(follower_write write, host_answer<log_index> then) override {
    count_pending(write.what);
    writes().request(writer_, std::move(then), atom::replicate_v, std::move(write));
  }

  void write_checkpoint(checkpoint made, host_answer<void> then) override {
    when_answered<void>(self_->request(writer_, caf::infinite, atom::checkpoint_v, partition_,
                                       std::make_shared<const checkpoint>(std::move(made))),
                        gate_(std::move(then)));
  }

  void write_letters(letter_changes letters) override {
    self_->send(writer_, atom::letters_v, std::move(letters));
  }

  void rewind_letters() override { self_->send(writer_, atom::letters_v, partition_); }

  void list_lost(lost_tail tail) override { self_->send(writer_, atom::lost_v, std::move(tail)); }

  void begin_copy(host_answer<copy_id> then) override {
    when_answered<copy_id>(self_->request(writer_, caf::infinite, atom::copy_v, partition_),
                           gate_(std::move(then)));
  }

  void end_copy(host_answer<void> then) override {
    when_answered<void>(self_->request(writer_, caf::infinite, atom::end_copy_v, partition_),
                        gate_(std::move(then)));
  }

private:
  pending_writes& writes() { return writes_ ? *writes_ : writes_.emplace(*self_); }

  /// @returns the bytes that wait for the node's disk, with these
  std::uint64_t count_pending(const entries& more) {
    std::uint64_t bytes = 0;
    for (const auto& e : more)
      bytes += entry_header_bytes + e.body.size();
    return node_.pending_bytes += bytes;
  }

  Self self_;
  node_context& node_;
  partition_id partition_;
  storage_writer_actor writer_;
  std::optional<pending_writes> writes_; ///< none: this host has not written entries
  answer_gate gate_;
};

template <class Self>
class actor_record final : public record_host {
public:
  /// @param node outlives this
  /// @param window counts the requests, and lives as long as the actor; null: none does
  actor_record(Self self, const node_context& node, partition_id partition,
               request_window* window = nullptr)
      : self_{self}, node_{node}, partition_{partition}, window_{window}, gate_{*self} {}

  [[nodiscard]] bool is_up() const override { return node_.coordinator_up; }

  void read(host_answer<seen_record> then) override {
    ask(gate_.converting<versioned_record>(std::move(then), seen_record_of), atom::get_v,
        partition_key(partition_));
  }

  void write(std::uint64_t version, const partition_record& next,
             host_answer<seen_record> then) override {
    auto text = to_text(next);
    const auto seen = [text, next](const versioned_record& found) { // most writes succeed
      return found.value == text ? seen_record{found.version, next} : seen_record_of(found);
    };
    ask(gate_.converting<versioned_record>(std::move(then), seen), atom::put_v,
        partition_key(partition_), version, std::move(text));
  }

  void was_topic_deleted(host_answer<bool> then) override {
    const auto is_there = [](const versioned_record& found) { return found.version != 0; };
    ask(gate_.converting<versioned_record>(std::move(then), is_there), atom::get_v,
        deleted_key(partition_.topic));
  }

private:
  /// The coordinator is looked up each time: one that was started again has a new handle.
  template <class... Question>
  void ask(answer_to<versioned_record> then, Question... question) {
    const auto coordinator = find_role<coordinator_actor>(self_->system(), role::coordinator);
    if (window_) {
      window_->asked();
      then = [window = window_, then = std::move(then)](const result<versioned_record>& found) {
        then(found);
        window->answered();
      };
    }
    when_answered<versioned_record>(
        self_->request(coordinator, node_.bounds.storage.request_timeout, std::move(question)...),
        std::move(then));
  }

  Self self_;
  const node_context& node_;
  partition_id partition_;
  request_window* window_;
  answer_gate gate_;
};

/// Reads dead letters once the writer has written all that it was handed before.
/// @param question to the storage reader
template <class Self, class... Question>
void read_letters_behind_writer(Self self, const node_context& node, answer_to<letter_list> then,
                                Question... question) {
  const auto writer = find_role<storage_writer_actor>(self->system(), role::storage_writer);
  const auto read = [self, patience = node.bounds.storage.request_timeout, then,
                     question...](const result<void>& written) {
    if (!written)
      return then(written.error());
    const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
    when_answered<letter_list>(self->request(reader, patience, question...), then);
  };
  when_answered<void>(self->request(writer, caf::infinite, atom::record_v, record_list{}), read);
}

} // namespace waybill
