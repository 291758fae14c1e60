// Looks after the queues whose partition this node leads: their policies, their dead letters, and
// their end by `x-expires`, by auto-delete, or with their owner. The job moves with the leader, so
// it needs no election. It also finishes records that were left in the middle of their steps. On
// the first loop.
#pragma once

#include "net/amqp/letter_forwarder.hpp"

namespace waybill::amqp {

class queue_keeper {
public:
  queue_keeper(bridge& over, catalog& records, queue_desk& queues, letter_forwarder& letters);
  ~queue_keeper();
  queue_keeper(const queue_keeper&) = delete;
  queue_keeper& operator=(const queue_keeper&) = delete;

  /// The queue's record is new, or has changed.
  void changed(const queue_ptr& queue);
  /// Deletes an exclusive queue whose connection has ended, however long that takes.
  void orphaned(const std::string& topic);
  void tick();

private:
  struct charge {
    std::optional<milliseconds> due;
    std::optional<message_offset> new_letters;     ///< from there on
    std::optional<message_offset> waiting_letters; ///< likewise; they are tried now and then
    milliseconds retries_at{}, retry_pause{};
    std::optional<standing_alarm> alarm;
    std::string reason; ///< why the first letter waits, as the alarm says
    letter_forwarder::progress reached =
        std::make_shared<letter_forwarder::progress::element_type>();
    std::shared_ptr<void> timer; ///< for a look that does not wait for the next tick
    task<> looking;
  };
  void note_forwarding(const queue_record& queue) const;
  void rung(const std::string& topic, message_offset from);
  void look_at(const std::string& topic, milliseconds when);
  void begin(const std::string& topic, charge& of);
  void begin_after(const std::string& topic, charge& of, milliseconds wait);
  [[nodiscard]] task<> look_while_due(std::string topic, charge& of);
  [[nodiscard]] task<result<void>> decide_sharing(queue_ptr queue);
  /// Each answers the time until the next look; none: no look is needed.
  [[nodiscard]] task<std::optional<milliseconds>> look(queue_ptr queue, charge& of);
  [[nodiscard]] task<std::optional<milliseconds>> look_in_memory(queue_ptr queue);
  [[nodiscard]] task<std::optional<milliseconds>> look_as_leader(queue_ptr queue, charge& of);
  [[nodiscard]] task<std::optional<milliseconds>> look_at_letters(queue_ptr queue, charge& of);
  [[nodiscard]] task<std::optional<milliseconds>> look_at_use(queue_ptr queue);

  bridge& bridge_;
  catalog& records_;
  queue_desk& queues_;
  letter_forwarder& letters_;
  std::map<std::string, charge> charges_; ///< by the topic of their queue
  bool knows_sharing_ = false;            ///< the cluster's version does
};

} // namespace waybill::amqp
