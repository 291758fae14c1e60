// What all AMQP connections of a node share. On the loop.
#pragma once

#include "net/amqp/admission.hpp"
#include "net/amqp/gateway_settings.hpp"
#include "net/amqp/queue_keeper.hpp"

namespace waybill::amqp {

class broker {
public:
  /// `on` and `system` outlive the broker.
  broker(loop& on, caf::actor_system& system, context_ptr node, gateway_settings given)
      : settings{std::move(given)}, sessions{on, system, std::move(node)} {}

  [[nodiscard]] const limits& bounds() const { return sessions.node().bounds; }
  [[nodiscard]] node_memory& memory() const { return *sessions.node().figures->memory; }
  [[nodiscard]] loop& on() const { return sessions.on(); }
  [[nodiscard]] const topology& view() const { return records.view(); }

  /// A message without `mandatory` has found no queue. The first of each exchange is announced.
  void count_unroutable(std::string_view exchange);
  [[nodiscard]] std::uint64_t unroutable_of(const exchange_record& exchange) const;
  /// Call a few times a second.
  void tick();

  const gateway_settings settings;
  bridge sessions;
  admission_queue admissions{sessions};
  catalog records{sessions, [this](const queue_ptr& queue) { keeper.changed(queue); }};
  exchange_desk exchanges{sessions, records};
  queue_desk queues{sessions, records, exchanges};
  publisher out{sessions, records, queues};
  letter_forwarder letters{sessions, records, out,
                           settings.keep_expired ? letter_forwarder::expired_letters::kept
                                                 : letter_forwarder::expired_letters::removed};
  queue_keeper keeper{sessions, records, queues, letters};
  std::uint64_t last_transaction = 0;
  bool is_stopping = false; ///< auto-delete queues then stay for clients that go to another node

private:
  std::map<entity_id, std::uint64_t> unroutable_;
};

} // namespace waybill::amqp
