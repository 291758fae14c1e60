// Passes another actor's answer on as this actor's own answer.
#pragma once

#include "actors/messages.hpp"

#include <caf/all.hpp>

#include <memory>
#include <utility>

namespace waybill {

/// One promise for several handlers. CAF 0.17 sends no answer for an actor that has ended, so the
/// asker would wait for its whole time-out. This promise answers `not_leader` when its last copy
/// goes. The copies in an actor's handlers go with the actor.
template <class Answer>
class kept_promise {
public:
  explicit kept_promise(caf::typed_response_promise<Answer> promise)
      : kept_{std::make_shared<holder>(std::move(promise))} {}

  /// The first answer counts. @param what the answer, or a `caf::error`
  template <class T>
  void deliver(const T& what) const {
    if (kept_->promise.pending())
      kept_->promise.deliver(what);
  }
  [[nodiscard]] bool pending() const { return kept_->promise.pending(); }

private:
  struct holder {
    explicit holder(caf::typed_response_promise<Answer> p) : promise{std::move(p)} {}
    ~holder() {
      if (promise.pending())
        promise.deliver(to_error(
            {ec::not_leader, "the component that handled the request has stopped; try again"}));
    }
    holder(const holder&) = delete;
    holder& operator=(const holder&) = delete;
    caf::typed_response_promise<Answer> promise;
  };
  std::shared_ptr<holder> kept_;
};

/// @param question the result of `request`
template <class Answer, class Question>
caf::result<Answer> pass_on(caf::typed_response_promise<Answer> promise, Question question) {
  const kept_promise<Answer> kept{promise};
  question.then([kept](const Answer& answer) { kept.deliver(answer); },
                [kept](const caf::error& why) { kept.deliver(why); });
  return promise;
}

} // namespace waybill
