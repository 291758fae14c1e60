// Coroutines for a protocol's slow steps. Each runs on one loop.
#pragma once

#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace waybill::frontend {

namespace task_parts {

template <class T>
struct outcome {
  std::optional<T> value;
  void return_value(T given) { value.emplace(std::move(given)); }
  T take() { return *std::move(value); }
};
template <>
struct outcome<void> {
  void return_void() {}
  void take() {}
};

struct back_to_caller {
  [[nodiscard]] bool await_ready() const noexcept { return false; }
  template <class Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> ended) const noexcept {
    return ended.promise().caller;
  }
  void await_resume() const noexcept {}
};

} // namespace task_parts

/// Begins when it is awaited or started. Destroying it cancels it, with all that it awaits.
template <class T = void>
class [[nodiscard]] task {
public:
  struct promise_type : task_parts::outcome<T> {
    std::coroutine_handle<> caller = std::noop_coroutine();
    task get_return_object() { return task{handle::from_promise(*this)}; }
    std::suspend_always initial_suspend() noexcept { return {}; }
    task_parts::back_to_caller final_suspend() noexcept { return {}; }
    [[noreturn]] void unhandled_exception() { std::terminate(); }
  };

  task() = default;
  task(task&& other) noexcept : frame_{std::exchange(other.frame_, {})} {}
  task& operator=(task&& other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  ~task() {
    if (frame_)
      frame_.destroy();
  }

  /// For a task that nobody awaits: it runs until it has to wait.
  void start() { frame_.resume(); }
  [[nodiscard]] bool is_running() const { return frame_ && !frame_.done(); }

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  /// A task that ends without waiting returns like a function, so a long loop needs no stack.
  bool await_suspend(std::coroutine_handle<> caller) {
    frame_.resume();
    frame_.promise().caller = caller;
    return !frame_.done();
  }
  T await_resume() { return frame_.promise().take(); }

private:
  using handle = std::coroutine_handle<promise_type>;
  explicit task(handle frame) : frame_{frame} {}
  handle frame_;
};

/// Runs work after the events that are due now.
class scheduler {
public:
  virtual void later(std::function<void()> work) = 0;

protected:
  ~scheduler() = default;
};

/// A value that comes later, for one coroutine. Copies share it. The coroutine goes on in a later
/// step of the loop, never inside `give`: so the giver's state cannot change under its hands.
template <class T>
class pending {
public:
  explicit pending(scheduler& on) : state_{std::make_shared<state>(on)} {}

  /// The first value counts.
  void give(T value) const {
    if (state_->value)
      return;
    state_->value.emplace(std::move(value));
    if (state_->waiter)
      state_->on.later([shared = state_] {
        if (const auto waiter = std::exchange(shared->waiter, {}))
          waiter.resume();
      });
  }

  /// For a call that answers through a callback, on the same loop.
  [[nodiscard]] auto callback() const {
    return [*this](T value) { give(std::move(value)); };
  }

  class awaiter;
  awaiter operator co_await() const { return awaiter{state_}; }

private:
  struct state {
    explicit state(scheduler& loop) : on{loop} {}
    scheduler& on;
    std::optional<T> value;
    std::coroutine_handle<> waiter;
  };
  std::shared_ptr<state> state_;
};

template <class T>
class pending<T>::awaiter {
public:
  explicit awaiter(std::shared_ptr<state> of) : state_{std::move(of)} {}
  awaiter(const awaiter&) = delete;
  awaiter& operator=(const awaiter&) = delete;
  ~awaiter() { state_->waiter = {}; }
  [[nodiscard]] bool await_ready() const noexcept { return state_->value.has_value(); }
  void await_suspend(std::coroutine_handle<> waiter) { state_->waiter = waiter; }
  T await_resume() { return *std::move(state_->value); }

private:
  std::shared_ptr<state> state_;
};

/// Wakes coroutines that wait for a condition, which they then look at again.
class signal {
public:
  explicit signal(scheduler& on) : on_{on} {}
  [[nodiscard]] pending<bool> next() { return waiting_.emplace_back(on_); }
  void notify() {
    for (const auto& each : waiting_)
      each.give(true);
    waiting_.clear();
  }

private:
  scheduler& on_;
  std::vector<pending<bool>> waiting_;
};

} // namespace waybill::frontend
