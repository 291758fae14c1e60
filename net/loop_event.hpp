// Reusable events of a KJ loop, for what happens with every message. Each step of a promise chain
// allocates, and most take a turn of the loop. These attach to the loop as KJ's coroutines do,
// through its namespace `_`, which no other file uses.
#pragma once

#include <capnp/common.h>
#include <kj/async.h>

#include <functional>
#include <utility>

namespace waybill {

/// The handler must neither throw nor destroy its event. Loop thread only.
class loop_event : protected kj::_::Event {
public:
#if CAPNP_VERSION_MAJOR >= 1
  explicit loop_event(std::function<void()> handler)
      : Event{kj::SourceLocation {}}, handler_{std::move(handler)} {}
#else
  explicit loop_event(std::function<void()> handler) : handler_{std::move(handler)} {}
#endif

  /// Runs the handler after the events that are due, once for any number of calls.
  void schedule() { armBreadthFirst(); }

private:
  kj::Maybe<kj::Own<Event>> fire() override {
    handler_();
    return nullptr;
  }
  void traceEvent(kj::_::TraceBuilder& /*trace*/) override {}

  const std::function<void()> handler_;
};

/// Runs its handler when a promise is ready. The handler calls `take` or `cancel`, and may then
/// await another.
template <class T>
class promise_event final : private loop_event {
public:
  explicit promise_event(std::function<void()> handler) : loop_event{std::move(handler)} {}

  [[nodiscard]] bool is_pending() const { return node_.get() != nullptr; }

  /// @pre none is pending
  void await(kj::Promise<T> promise) {
    node_ = kj::_::PromiseNode::from(kj::mv(promise));
    node_->setSelfPointer(&node_);
    node_->onReady(this);
  }

  /// @throws kj::Exception of a broken promise
  kj::_::FixVoid<T> take() {
    kj::_::ExceptionOr<kj::_::FixVoid<T>> outcome;
    node_->get(outcome);
    node_ = nullptr;
    KJ_IF_MAYBE (broken, outcome.exception)
      kj::throwFatalException(kj::mv(*broken));
    return kj::mv(*kj::_::readMaybe(outcome.value));
  }

  void cancel() {
    if (!is_pending())
      return;
    node_ = nullptr;
    disarm();
  }

private:
  decltype(kj::_::PromiseNode::from(std::declval<kj::Promise<T>>())) node_;
};

} // namespace waybill
