// Makes, finds, counts and deletes queues: a record, and a topic of one partition with one group.
// Grants are the caller's matter. On the first loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/exchange_desk.hpp"
#include "net/amqp/memory_queues.hpp"

#include <list>
#include <set>

namespace waybill::amqp {

/// Why the node deletes a queue that no client has asked it to delete.
enum class removal_cause : std::uint8_t { unused, no_consumer, no_owner };

/// Adds the queue and its bindings to what the trash keeps of its topic.
void save_queue(const queue_record& queue, const topology& view, topic_deletion& to);

/// What `queue_record::applied` is once the queue's present policy is in effect.
[[nodiscard]] std::string applied_mark(const queue_record& queue);

class queue_desk {
public:
  /// Asks for a topic in a client's name, so that its limits and the access log apply.
  using topic_maker = std::function<pending<model::any_answer>(model::any_request)>;

  queue_desk(bridge& over, catalog& records, exchange_desk& exchanges)
      : bridge_{over}, records_{records}, exchanges_{exchanges} {}

  /// A connection begins; exclusive queues are its own until it `leaves`. Both on any loop.
  [[nodiscard]] queue_owner enters();
  void leaves(const queue_owner& who);
  enum class life : std::uint8_t {
    alive,
    absent, ///< its node has no session with the coordinator
    dead
  };
  /// `alive` also if nobody can tell.
  [[nodiscard]] task<life> life_of(queue_owner who);

  /// A ready queue, or `TOPIC/GROUP` of a topic that is no queue's; null: there is none. A record
  /// in the middle of its steps is finished first, and a queue without its owner is retired.
  /// @pre the view has caught up
  [[nodiscard]] task<result<queue_ptr>> find(std::string vhost, std::string name);
  /// @returns the ready queue of that name, which another client may have made meanwhile
  /// @errors `topic_exists`: a topic that is no queue has the name; those of making a topic
  [[nodiscard]] task<result<queue_ptr>> create(queue_record wish, topic_maker maker);
  /// Carries on with a record that is not ready.
  [[nodiscard]] task<result<void>> finish(queue_ptr queue, topic_maker maker = {});
  /// Sets the queue's group, or a stream's topic, to its terms, if its policy has changed. For the
  /// node of its leader, so that two nodes do not race.
  [[nodiscard]] task<result<void>> apply_policy(queue_ptr queue);
  /// Records that an auto-delete queue has had a consumer. @errors `unknown_topic`: it is abandoned
  [[nodiscard]] task<result<void>> note_consumer(queue_ptr queue);

  /// Repeats a call about the queue's topic until its leader answers.
  /// @errors `unknown_topic`: the queue is gone
  [[nodiscard]] task<model::any_answer> send(queue_ptr queue, model::any_request request,
                                             std::string user);
  /// Likewise. @param user as for `admin_client::ask`
  template <class Request>
  [[nodiscard]] task<model::response<Request>> ask(queue_ptr queue, Request request,
                                                   std::string user) {
    return typed<typename Request::answer>(
        send(std::move(queue), model::erased(std::move(request)), std::move(user)));
  }
  template <class Request>
  [[nodiscard]] task<model::response<Request>> ask(queue_ptr queue, Request request) {
    return ask(std::move(queue), std::move(request), {});
  }
  [[nodiscard]] task<result<group_count>> count(queue_ptr queue, count_wish wish);
  /// Deletes a declared queue if the wish holds. Its leader decides that.
  /// @param deletion its cause and its user, for the trash
  [[nodiscard]] task<result<close_verdict>> remove(queue_ptr queue, close_wish wish,
                                                   topic_deletion deletion);
  /// Likewise, but what `wish.own_consumers` hold does not count. Nor does what they have rejected,
  /// unless it is owed to a dead-letter exchange.
  [[nodiscard]] task<result<close_verdict>> remove_if_empty(queue_ptr queue, close_wish wish,
                                                            topic_deletion why);
  /// As `remove`, by the node's own decision, and with a line in its log.
  /// @returns `not_empty`: it still owes dead letters to its exchange, so it is abandoned instead
  [[nodiscard]] task<result<close_verdict>> retire(queue_ptr queue, close_wish wish,
                                                   removal_cause cause);
  /// Retires an auto-delete queue whose consumer left at that time, unless it was declared since.
  /// @returns whether the queue is gone; otherwise its keeper looks at it later
  [[nodiscard]] task<bool> retire_if_abandoned(queue_ptr queue, milliseconds left_at);
  /// A client of this node declares the queue. That outweighs a consumer that left before. If the
  /// queue is being retired already, this waits for the outcome.
  [[nodiscard]] task<> note_declaration(queue_ptr queue);

  /// Whether a deleted queue can come back under this name. What is left of it is cleared away.
  /// @errors `topic_exists`
  [[nodiscard]] task<result<void>> check_free(std::string vhost, std::string name);
  /// Declares the queue on its topic, which is back from the trash, and binds it.
  /// @returns those bindings whose exchange or queue has gone meanwhile
  [[nodiscard]] task<result<std::vector<binding_record>>>
  restore(queue_record queue, std::vector<binding_record> bindings);

  /// After a leader has said that there is no such topic: whether the coordinator agrees. This node
  /// may only be behind. A record whose topic was deleted is removed.
  [[nodiscard]] task<bool> is_gone(queue_ptr queue);
  /// Whether a topic that no leader knows is really not there.
  /// @errors `partition_offline`: the coordinator has lost it, and it waits for `cluster adopt`;
  /// others: the coordinator cannot be asked
  [[nodiscard]] task<result<void>> check_not_lost(queue_ptr queue);
  /// The same for any topic of that name of which this node has a replica.
  [[nodiscard]] task<result<void>> check_not_lost(std::string topic);

  // ---- Queues in memory. `create`, `count`, `remove`, `retire` and `is_gone` take them too.
  /// Any loop.
  [[nodiscard]] memory_queues& memory() { return memory_; }
  /// A binding must not outlive a crash without the record that leads to its removal.
  [[nodiscard]] task<result<void>> ensure_record(queue_ptr queue);
  /// Retires the exclusive queues of a connection that ends, in memory or not, many at a time.
  /// @returns the names of those that are gone
  [[nodiscard]] task<std::vector<std::string>> retire_all(std::vector<queue_ptr> queues);
  /// Brings the queues in memory in line with the view and the time. Call a few times a second.
  void tick();

private:
  // queue_in_memory.cpp
  [[nodiscard]] task<result<queue_ptr>> create_generated(queue_record wish);
  /// @returns as `catalog::write`
  [[nodiscard]] task<result<bool>> write_in_memory(queue_record wish);
  [[nodiscard]] std::optional<failure> refusal_in_memory() const;
  /// @pre it has an owner
  [[nodiscard]] task<life> life_of_queue(queue_ptr queue);
  [[nodiscard]] task<result<close_verdict>> remove_from_memory(queue_ptr queue, close_wish wish);
  [[nodiscard]] task<> retire_each(std::vector<queue_ptr>& left, std::vector<std::string>& gone,
                                   signal& ended);
  [[nodiscard]] task<> retire_together(std::vector<queue_ptr> queues,
                                       std::vector<std::string>& gone);
  [[nodiscard]] task<> remove_records(std::vector<queue_ptr> closed);
  [[nodiscard]] task<> record_later(queue_ptr queue);

  // queue_abandoned.cpp
  /// @param unused what it was retired for @returns `not_empty`, or `in_use` if a client has
  /// returned
  [[nodiscard]] task<result<close_verdict>> abandon(queue_ptr queue, close_wish unused);
  /// Puts a new queue in the place of an abandoned one, with its topic and its dead letters.
  /// Does nothing if the record has changed meanwhile.
  [[nodiscard]] task<result<void>> replace_abandoned(queue_ptr abandoned, queue_record wish);

  [[nodiscard]] bool is_connected(std::uint64_t connection);
  /// Null: the name is free, or another queue's by now.
  [[nodiscard]] queue_ptr current(const queue_record& queue) const;
  [[nodiscard]] task<result<queue_ptr>> find_group(std::string vhost, std::string name);
  [[nodiscard]] task<result<topic_id>> fitting_topic(queue_record wish);
  [[nodiscard]] task<result<topic_id>> make_topic(queue_ptr queue, topic_maker maker);
  [[nodiscard]] task<result<void>> finish_creating(queue_ptr queue, topic_maker maker);
  [[nodiscard]] task<result<void>> destroy(queue_ptr queue, topic_deletion deletion);
  /// Finishes a deletion that another has begun.
  [[nodiscard]] task<result<void>> destroy(queue_ptr queue);
  [[nodiscard]] task<result<void>> forget(queue_ptr queue);
  [[nodiscard]] task<result<bool>> has_topic(queue_ptr queue);
  [[nodiscard]] task<result<void>> check_deleted(std::string topic, topic_id id);
  /// Topics of that name of which the node had a replica at its start, and still has.
  [[nodiscard]] std::vector<topic_id> stored_topics(const std::string& name);
  [[nodiscard]] task<> await_letters(queue_ptr queue, std::uint64_t staying);
  [[nodiscard]] task<std::uint64_t> count_rejected(queue_ptr queue, std::string consumers);
  /// True also if nobody can tell.
  [[nodiscard]] task<bool> holds_owed_letters(queue_ptr queue);
  [[nodiscard]] model::any_request policy_call(const queue_record& queue) const;
  [[nodiscard]] task<model::any_answer> persist(model::any_request request) {
    return bridge_.persist(std::move(request), {});
  }

  bridge& bridge_;
  catalog& records_;
  exchange_desk& exchanges_;
  std::mutex connections_guard_; ///< of the next two
  std::set<std::uint64_t> connections_;
  std::uint64_t last_connection_ = 0;
  std::map<entity_id, milliseconds> declared_at_; ///< of auto-delete queues, lately
  milliseconds pruned_at_{};
  std::multiset<entity_id> retiring_;                              ///< by `retire_if_abandoned`
  std::optional<std::multimap<std::string, partition_id>> stored_; ///< read when first needed
  memory_queues memory_{bridge_.on().node()};
  limit_gauge memory_gauge_{bridge_.alarms(), "amqp.exclusive-bytes-max", "",
                            near_limit{bridge_.node().bounds().amqp.exclusive_bytes_max}};
  std::set<entity_id> changing_; ///< queues in memory whose record is being written
  signal changed_{bridge_.on()}; ///< one of these writes has ended
  std::list<task<>> chores_;     ///< that no client waits for
};

} // namespace waybill::amqp
