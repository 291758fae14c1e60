// What every part of the figures desk may use: the actor, its node, and timers.
#pragma once

#include "actors/figures/figures_desk.hpp"
#include "actors/figures/summary.hpp"
#include "actors/partition/actor_hosts.hpp"

namespace waybill {

class desk_scope {
public:
  desk_scope(figures_desk_actor::pointer actor, context_ptr here)
      : self{actor}, node{std::move(here)} {}

  const figures_desk_actor::pointer self;
  const context_ptr node;

  [[nodiscard]] moment now() const { return now_of(*self); }
  /// Calls `then` once, with the answer or with why there is none.
  template <class Answer, class Handle, class... Question>
  void ask(const Handle& who, std::type_identity_t<answer_to<Answer>> then,
           const Question&... what) const {
    when_answered<Answer>(self->request(who, patience, what...), std::move(then));
  }
  template <class Handle>
  [[nodiscard]] Handle find(caf::atom_value role) const {
    return find_role<Handle>(self->system(), role);
  }

  void after(milliseconds span, std::function<void()> then) {
    timers_.emplace(++last_timer_, std::move(then));
    self->delayed_send(self, span, atom::tick_v, last_timer_);
  }
  void ring(std::uint64_t timer) {
    if (const auto due = timers_.extract(timer))
      due.mapped()();
  }

  /// Calls `then` once: when the last copy of the result has gone, or after `span`.
  [[nodiscard]] std::shared_ptr<const void> wait_for(milliseconds span,
                                                     std::function<void()> then) {
    after(span, std::move(then));
    return {nullptr, [desk = self->address(), timer = last_timer_](const void*) {
              if (const auto alive = caf::actor_cast<figures_desk_actor>(desk))
                caf::anon_send(alive, atom::tick_v, timer);
            }};
  }

private:
  /// Far longer than anybody waits: a late answer still brings the next picture up to date.
  static constexpr milliseconds patience{10'000};

  std::map<std::uint64_t, std::function<void()>> timers_;
  std::uint64_t last_timer_ = 0;
};

} // namespace waybill
