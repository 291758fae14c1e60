// What the AMQP connections of one loop share. On that loop.
//
// Each loop publishes and consumes by itself, and reads the node's one view of the routes. All else
// exists once, on the first loop: the tasks of `records`, `exchanges`, `queues` and `vhosts` are
// awaited through `at_home`.
#pragma once

#include "actors/figures/amqp_metrics.hpp"
#include "net/amqp/admission.hpp"
#include "net/amqp/gateway_settings.hpp"
#include "net/amqp/queue_keeper.hpp"
#include "net/amqp/rules/ack_pacer.hpp"
#include "net/amqp/vhost_handler.hpp"

namespace waybill::amqp {

class broker {
  struct topology_parts;
  struct cleanup_parts;

public:
  /// @param first the first loop's, which outlives all others; null: this is it
  broker(loop& on, gateway_settings given, broker* first);
  ~broker();
  broker(const broker&) = delete;
  broker& operator=(const broker&) = delete;

  [[nodiscard]] const limits& bounds() const { return sessions.node().bounds(); }
  [[nodiscard]] node_memory& memory() const { return on().node().memory(); }
  [[nodiscard]] amqp_metrics& metrics() const { return sessions.node().amqp(); }
  [[nodiscard]] std::uint64_t body_bytes_max() const {
    return std::min<std::uint64_t>(bounds().net.message_bytes_max, message_body_bytes_max);
  }
  [[nodiscard]] loop& on() const { return sessions.on(); }
  [[nodiscard]] catalog::locked_view view() const { return records.lock_view(); }
  /// As `catalog::catch_up`.
  [[nodiscard]] task<freshness> catch_up(read_mark when);
  [[nodiscard]] task<freshness> catch_up() { return catch_up(records.mark()); }
  /// As `queue_keeper::orphaned`.
  void orphaned(const std::string& topic);

  /// A message without `mandatory` has found no queue. The first of each exchange is announced.
  void count_unroutable(std::string_view vhost, std::string_view exchange);
  /// The messages that this node has dropped at the exchange since it started.
  [[nodiscard]] std::uint64_t unroutable_at(entity_id exchange) const;
  /// Call a few times a second.
  void tick();

  const gateway_settings settings;
  bridge sessions;

private:
  broker& first_;
  const std::unique_ptr<topology_parts> topology_; ///< null on the other loops

public:
  const home_loop at_home;
  catalog& records;
  exchange_desk& exchanges;
  queue_desk& queues;
  vhost_handler vhosts{first_.sessions, records, exchanges, queues};
  admission_queue admissions;
  publisher out;
  ack_pacer acks;
  std::uint64_t last_transaction = 0;
  bool is_stopping = false; ///< auto-delete queues then stay for clients that go to another node

private:
  const std::unique_ptr<cleanup_parts> cleanup_; ///< likewise
};

} // namespace waybill::amqp
