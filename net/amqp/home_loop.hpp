// Exchanges, queues and bindings are changed on one loop only, the node's first. A coroutine of any
// loop awaits such a step through this.
#pragma once

#include "net/amqp/bridge.hpp"

namespace waybill::amqp {

class home_loop {
public:
  home_loop(loop& home, loop& here) : home_{home}, here_{here} {}

  [[nodiscard]] loop& get() const { return home_; }

  /// @param step has not begun, and refers to nothing of the caller's loop. It is cancelled with
  /// the result.
  template <class T>
  [[nodiscard]] task<T> operator()(task<T> step) const {
    return &home_ == &here_ ? std::move(step) : remotely(std::move(step));
  }

private:
  template <class T>
  using value_of = std::conditional_t<std::is_void_v<T>, bool, T>;

  template <class T>
  static task<> run_and_send(task<T> step, loop& to, pending<value_of<T>> answer) {
    std::optional<value_of<T>> value{};
    if constexpr (std::is_void_v<T>) {
      co_await step;
      value = true;
    } else {
      auto outcome = co_await step;
      value.emplace(std::move(outcome));
    }
    to.post([answer, value = std::move(value)] { answer.give(*value); });
  }

  template <class T>
  task<T> remotely(task<T> step) const {
    const pending<value_of<T>> answer{here_};
    const frontend::remote_task running{home_, run_and_send(std::move(step), here_, answer)};
    if constexpr (std::is_void_v<T>)
      co_await answer;
    else
      co_return co_await answer;
  }

  loop &home_, &here_;
};

} // namespace waybill::amqp
