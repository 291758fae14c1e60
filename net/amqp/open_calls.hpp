// Counts work that is under way, so that a method can wait for what began before it. Later work
// does not count: a consumer without acks makes calls without end. On the loop.
#pragma once

#include "net/amqp/bridge.hpp"

namespace waybill::amqp {

class open_calls {
public:
  /// Calls that begin between two waits share a round.
  using round = tagged<struct round_tag>;

  explicit open_calls(loop& on) : on_{on} {}

  [[nodiscard]] round begin() {
    ++open_[now_];
    return now_;
  }
  void end(round of) {
    if (const auto found = open_.find(of); --found->second == 0) {
      open_.erase(found);
      changed_->notify();
    }
  }

  /// Ends the round. @returns the mark behind all that has begun so far
  [[nodiscard]] round mark() { return round{++now_.value}; }
  /// As `mark`, for frequent use: nothing changes while no call is open.
  [[nodiscard]] round mark_if_open() { return open_.empty() ? now_ : mark(); }
  [[nodiscard]] bool has_open_before(round mark) const {
    return !open_.empty() && open_.begin()->first < mark;
  }
  /// @param patience none: however long it takes
  [[nodiscard]] task<> ended_before(round mark, std::optional<milliseconds> patience = {}) {
    const auto until = patience ? on_.now() + *patience : milliseconds::max();
    if (patience && has_open_before(mark))
      on_.after(*patience, [changed = changed_] { changed->notify(); });
    while (has_open_before(mark) && on_.now() < until)
      co_await changed_->next();
  }

private:
  loop& on_;
  std::map<round, std::uint64_t> open_;
  round now_;
  const std::shared_ptr<signal> changed_ = std::make_shared<signal>(on_);
};

} // namespace waybill::amqp
