// Carries one transfer's batch to its target. It sends the same bytes under the same opening and
// number until the answer is final. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/serving_hosts.hpp"

#include <functional>
#include <utility>

namespace waybill {

class courier_host {
public:
  /// Answers the transfer's dead letters, as `message_host::read_letters` but all of them.
  virtual void read_letters(answer_to<letter_list> then) = 0;
  /// Sends the batch to the target's leader, and answers its outcome. Without one the outcome is
  /// `partition_offline` if nothing was sent, `timed_out` if the answer was lost, and
  /// `unknown_topic` if the target is gone for good.
  virtual void send(publish_request batch, receipt_to then) = 0;
  /// Calls `courier::go_on` after a short while.
  virtual void wake_later() = 0;
  /// The courier's last call.
  virtual void end(const carried& outcome) = 0;

protected:
  ~courier_host() = default;
};

class courier {
public:
  courier(courier_order order, courier_host& host)
      : order_{std::move(order)}, host_{host}, known_{order_.batch.empty() ? arrival::possible
                                                                           : arrival::impossible} {}

  /// Takes the first step, or the next one after `wake_later`.
  void go_on();
  [[nodiscard]] const courier_order& order() const noexcept { return order_; }

private:
  void make_batch(const result<letter_list>& letters);
  void answered(const publish_outcome& outcome);

  courier_order order_;
  courier_host& host_;
  arrival known_;
  std::uint64_t question_ = 0;
};

} // namespace waybill
