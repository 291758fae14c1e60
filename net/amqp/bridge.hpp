// One loop's way to the node for the gateway's own work, which no client's grants restrict: calls
// that a coroutine can await, within `amqp.confirm-timeout`. On that loop.
#pragma once

#include "net/frontend/session.hpp"

namespace waybill::amqp {

using frontend::failure_in;
using frontend::loop;
using frontend::pending;
using frontend::scheduler;
using frontend::signal;
using frontend::task;

class bridge {
public:
  /// `on` outlives the bridge.
  explicit bridge(loop& on)
      : loop_{on}, admin_{std::make_shared<frontend::admin_client>(on, timeout())} {}
  ~bridge() { admin_->close(); }
  bridge(const bridge&) = delete;
  bridge& operator=(const bridge&) = delete;

  [[nodiscard]] loop& on() const { return loop_; }
  [[nodiscard]] node_context& node() const { return *loop_.node().context; }
  [[nodiscard]] alarm_way alarms() const { return loop_.node().alarms(); }
  /// Writes a line into the node's log.
  void log(const std::string& line) const { loop_.node().log(line); }
  /// Of every call of the gateway and its clients.
  [[nodiscard]] frontend::call_timeout timeout() const;
  /// That timeout from now.
  [[nodiscard]] milliseconds deadline() const { return loop_.now() + timeout().duration; }
  [[nodiscard]] pending<bool> sleep(milliseconds span) const { return loop_.sleep(span); }

  /// All clients of the loop share it.
  [[nodiscard]] const std::shared_ptr<frontend::admin_client>& admin() const { return admin_; }
  [[nodiscard]] pending<client_answer> ask(admin_call what);
  /// As `ask`, but repeats what may pass, until the deadline.
  [[nodiscard]] task<client_answer> persist(admin_call what);

private:
  loop& loop_;
  const std::shared_ptr<frontend::admin_client> admin_;
};

} // namespace waybill::amqp
