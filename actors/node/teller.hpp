// Tells a listener one item after the other, with a bounded wait. Items that overflow the queue, or
// that the listener does not take in time, are counted and dropped.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>

namespace waybill {

/// Belongs to one actor, and is used only on its thread. It must not be moved.
template <class What>
class teller {
public:
  /// Null: the listener took the item.
  using answer = std::function<void(const failure* why_not)>;
  struct ways {
    /// Whether there is a listener at this moment.
    std::function<bool()> is_there;
    /// Asks the listener; calls back once, later, within a bounded time.
    std::function<void(const What&, answer)> ask;
    /// An item was dropped. `lost`: all dropped since the listener last caught up.
    std::function<void(std::uint64_t lost, const failure& why)> behind;
    /// The listener has caught up with the queue. Comes once after one or more calls of `behind`.
    std::function<void(std::uint64_t lost)> caught_up;
    /// The listener has failed: call `next` in a moment. By then a new listener may have replaced
    /// it.
    std::function<void()> later;
  };

  teller(ways how, std::size_t waiting_max) : ways_{std::move(how)}, most_{waiting_max} {}
  teller(const teller&) = delete;
  teller& operator=(const teller&) = delete;

  void push(What what) {
    if (waiting_.size() >= most_)
      return lose({ec::overloaded, "its queue of notifications is full"});
    waiting_.push_back(std::move(what));
    ask();
  }
  /// Counts an item as dropped that was never pushed.
  void lose(const failure& why) {
    ++lost_;
    ways_.behind(lost_, why);
  }
  /// Asks the listener that is there now, if something waits.
  void next() {
    resting_ = false;
    ask();
  }
  [[nodiscard]] bool is_idle() const noexcept { return asked_ || waiting_.empty(); }
  /// The items that were never handed over. Only for the teller's end.
  [[nodiscard]] std::deque<What> take_rest() {
    if (asked_)
      waiting_.pop_front();
    asked_ = false;
    return std::exchange(waiting_, {});
  }

private:
  void ask() {
    if (asked_ || resting_ || waiting_.empty() || !ways_.is_there())
      return;
    asked_ = true;
    ways_.ask(waiting_.front(), [this](const failure* why_not) { answered(why_not); });
  }
  void answered(const failure* why_not) {
    asked_ = false;
    waiting_.pop_front();
    resting_ = why_not != nullptr;
    if (why_not) {
      lose(*why_not);
      return ways_.later();
    }
    if (waiting_.empty() && lost_ > 0)
      ways_.caught_up(std::exchange(lost_, 0));
    ask();
  }

  ways ways_;
  std::size_t most_;
  std::deque<What> waiting_; ///< the first is with the listener if `asked_`
  bool asked_ = false;
  bool resting_ = false; ///< after a failure
  std::uint64_t lost_ = 0;
};

} // namespace waybill
