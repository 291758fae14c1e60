// One loop's way to the node for the gateway's own work, which no client's grants restrict: calls
// that a coroutine can await, within `amqp.confirm-timeout`. On that loop.
#pragma once

#include "actors/limit_gauge.hpp"
#include "net/frontend/session.hpp"

namespace waybill::amqp {

using frontend::loop;
using frontend::pending;
using frontend::scheduler;
using frontend::signal;
using frontend::task;
using frontend::typed;

class bridge {
public:
  /// `on` outlives the bridge.
  explicit bridge(loop& on)
      : loop_{on}, admin_{std::make_shared<frontend::admin_client>(on, timeout())} {}
  ~bridge() { admin_->close(); }
  bridge(const bridge&) = delete;
  bridge& operator=(const bridge&) = delete;

  [[nodiscard]] loop& on() const { return loop_; }
  [[nodiscard]] frontend::node_services& node() const { return loop_.node(); }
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
  /// @param user as for `admin_client::ask`
  [[nodiscard]] task<model::any_answer> ask(model::any_request request, std::string user);
  /// As `ask`, but repeats what may pass, until the deadline.
  [[nodiscard]] task<model::any_answer> persist(model::any_request request, std::string user);

  template <class Request>
  [[nodiscard]] task<model::response<Request>> ask(Request request) {
    return typed<typename Request::answer>(ask(model::erased(std::move(request)), {}));
  }
  template <class Request>
  [[nodiscard]] task<model::response<Request>> persist(Request request) {
    return typed<typename Request::answer>(persist(model::erased(std::move(request)), {}));
  }

private:
  loop& loop_;
  const std::shared_ptr<frontend::admin_client> admin_;
};

} // namespace waybill::amqp
