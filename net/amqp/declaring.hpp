// The methods of one channel that make, find and delete exchanges, queues and bindings: their
// grants, their errors, and their answers. On the loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/scope.hpp"

namespace waybill::amqp {

/// A queue, or why the channel may not use it.
struct found_queue {
  queue_ptr queue{};
  verdict why{};
};

/// A method's frame must live until its task ends.
class declaring {
public:
  explicit declaring(channel_scope& scope)
      : scope_{scope}, all_{scope.all}, client_{scope.client} {}

  [[nodiscard]] task<verdict> serve(exchange_declare what);
  [[nodiscard]] task<verdict> serve(exchange_delete what);
  [[nodiscard]] task<verdict> serve(binding_change what);
  [[nodiscard]] task<verdict> serve(queue_declare what);
  [[nodiscard]] task<verdict> serve(queue_purge what);
  [[nodiscard]] task<verdict> serve(queue_delete what);

  enum class if_abandoned : std::uint8_t { missing, found };
  /// An empty name is the channel's last queue. Refuses with 403, 404 and 405.
  [[nodiscard]] task<found_queue> find(std::string_view name, need::kind to,
                                       if_abandoned counts = if_abandoned::missing);
  /// Makes the queue behind `amq.rabbitmq.reply-to`.
  [[nodiscard]] task<found_queue> make_reply_queue(basic_consume what);
  /// Deletes an auto-delete queue that has no consumer left, unless it was declared again since.
  [[nodiscard]] task<> consumer_left(queue_ptr queue, milliseconds left_at);

private:
  /// The grant for a deed to the queue or exchange of that name.
  [[nodiscard]] need need_of(need::kind to, std::string_view name) const {
    return {to, topic_of(client_.vhost, name), std::string{queue_group}};
  }
  /// Before a change is answered.
  [[nodiscard]] task<verdict> propagate();
  /// Any grant on a queue that exists will do. A refusal names the grant that also makes it.
  [[nodiscard]] task<verdict> permit_declaring(std::string name);
  [[nodiscard]] task<verdict> create(exchange_record wish);
  /// A queue in memory that needs no word of the coordinator: this connection's, or one whose name
  /// tells its node. None: the name needs the usual way. Null: there is no such queue.
  [[nodiscard]] task<std::optional<result<queue_ptr>>> find_in_memory(std::string name);
  [[nodiscard]] bool belongs_in_memory(queue_record wish) const;
  /// Decides where the queue lives, and gives it a name that says so.
  void generate_name(queue_record& wish, std::string_view prefix, std::string_view suffix) const;
  /// Adds its host's default type, and decides where it lives. @param existing null: it is new
  [[nodiscard]] verdict complete(queue_record& wish, const queue_record* existing) const;
  [[nodiscard]] task<found_queue> create(queue_record wish);
  [[nodiscard]] task<found_queue> find_or_create(queue_record wish);
  [[nodiscard]] task<verdict> look_for_asker(queue_declare what);
  [[nodiscard]] task<verdict> join(queue_ptr group, std::string arguments);
  [[nodiscard]] task<verdict> purge_topic(queue_ptr queue, std::uint64_t& purged);
  [[nodiscard]] task<verdict> remove(queue_ptr queue, queue_delete what);
  /// The id of a binding's destination; none: there is no such thing.
  [[nodiscard]] task<verdict> find_destination(binding_change what, std::optional<entity_id>& into);
  /// For a binding to `waybill.topics`.
  [[nodiscard]] task<verdict> check_bound_topic(binding_change what);
  [[nodiscard]] task<verdict> change(binding_change what);

  channel_scope& scope_;
  broker& all_;
  client_scope& client_;
};

/// None: the change is made.
template <class T>
[[nodiscard]] verdict verdict_of(const result<T>& outcome) {
  return outcome ? verdict{} : refusal_of(outcome.error());
}

} // namespace waybill::amqp
