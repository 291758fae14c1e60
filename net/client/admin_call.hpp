// One administrative call: waits for a session, asks, and repeats in the next session if the answer
// was lost. The call time-out bounds the whole.
#pragma once

#include "net/client/core.hpp"
#include "net/client/link.hpp"
#include "net/client/waiting.hpp"
#include "net/client/wire_values.hpp"

#include <functional>
#include <future>
#include <memory>
#include <optional>

namespace waybill::client_parts {

/// A node's answer: a value or a failure, and whether to ask again.
template <class T>
struct admin_answer {
  result<T> value;
  bool retry = false;
};

/// An answer whose type only the caller knows, so that `admin_call` is compiled once for all calls.
using untyped_answer = admin_answer<std::shared_ptr<void>>;

class admin_call final : public link_user, public std::enable_shared_from_this<admin_call> {
public:
  /// Sends the request and reads its answer. Runs on the loop, perhaps several times. `was_asked`:
  /// an earlier answer was lost, so the call may have taken effect already.
  using ask = std::function<kj::Promise<untyped_answer>(wire::Session::Client, bool was_asked)>;

  admin_call(std::shared_ptr<core> owner, const char* what, ask how)
      : core_{std::move(owner)}, what_{what}, ask_{std::move(how)} {}

  /// Blocks. @throws client_error
  std::shared_ptr<void> run() {
    core_->must_not_be_on_loop(what_);
    auto answer = promised_.get_future();
    core_->post([self = this->shared_from_this()] { self->begin(); });
    auto outcome = answer.get();
    if (!outcome)
      throw client_error{outcome.error()};
    return *std::move(outcome);
  }

  void session_up() override { send(); }
  void session_down(const failure& why) override {
    ++asking_;
    is_refused_ = false;
    last_ = why;
  }
  void refused(const failure& why) override { settle(why); }
  [[nodiscard]] bool is_waiting() const override { return was_asked_ && !is_refused_; }

private:
  void begin() {
    auto* net = core_->net();
    if (!net) {
      settle(failure{ec::stopping, "the client is closed"});
      return;
    }
    const auto span = core_->options.call_timeout;
    net->tasks().add(
        net->timer().afterDelay(to_kj(span)).then([weak = this->weak_from_this(), span] {
          if (const auto self = weak.lock())
            self->expire(span);
        }));
    net->add(this->shared_from_this());
  }

  void expire(milliseconds span) {
    auto* net = core_->net();
    if (is_refused_)
      return settle(failure{last_.code, last_.detail + " (retried for " + span_text(span) + ")"});
    auto why = last_.detail;
    if (why.empty() && net)
      why = net->trouble();
    const auto text = "no answer from a node within " + span_text(span) +
                      (why.empty() ? std::string{} : ": " + why);
    if (!was_asked_ || !net)
      return settle(failure{was_asked_ ? ec::timed_out : ec::unreachable, text});
    net->tasks().add(ask_for_coordinator(*net).then([self = this->shared_from_this(),
                                                     text](std::string&& lost) {
      self->settle(failure{
          ec::timed_out,
          lost.empty()
              ? text
              : text +
                    ": it is waiting for the coordinator, and may still carry out the request. " +
                    lost});
    }));
  }

  void send() {
    auto* net = core_->net();
    if (is_settled_ || !net || !net->is_up())
      return;
    is_refused_ = false;
    const auto id = ++asking_;
    const bool before = std::exchange(was_asked_, true);
    net->tasks().add(ask_(net->session(), before)
                         .then([self = this->shared_from_this(),
                                id](untyped_answer&& a) { self->answered(id, kj::mv(a)); },
                               [self = this->shared_from_this(), id](kj::Exception&& e) {
                                 if (is_disconnect(e))
                                   return; // the next session asks again
                                 self->answered(id, {to_failure(e), false});
                               }));
  }

  void answered(std::uint64_t id, untyped_answer&& a) {
    auto* net = core_->net();
    if (net)
      net->heard();
    if (id != asking_ || is_settled_)
      return;
    if (a.value || !a.retry || !net) {
      settle(std::move(a.value));
      return;
    }
    last_ = a.value.error();
    is_refused_ = true;
    net->tasks().add(
        net->timer().afterDelay(to_kj(again_after)).then([weak = this->weak_from_this(), id] {
          if (const auto self = weak.lock(); self && id == self->asking_)
            self->send();
        }));
  }

  void settle(result<std::shared_ptr<void>> outcome) {
    if (std::exchange(is_settled_, true))
      return;
    const auto self = this->shared_from_this(); // the link drops its reference below
    if (auto* net = core_->net())
      net->remove(*this);
    promised_.set_value(std::move(outcome));
  }

  static constexpr milliseconds again_after{200};

  const std::shared_ptr<core> core_;
  const char* what_;
  ask ask_;
  std::promise<result<std::shared_ptr<void>>> promised_;
  std::uint64_t asking_ = 0;
  bool was_asked_ = false;
  bool is_refused_ = false; ///< the node refused with `last_`, and may be asked again
  bool is_settled_ = false;
  failure last_{ec::none, {}};
};

/// `error` as an answer.
template <class T>
admin_answer<T> refusal(wire::Error::Reader error) {
  auto why = to_failure(error);
  return {std::move(why.why), why.retry};
}

/// An answer that a newer node may give.
template <class T>
admin_answer<T> strange() {
  return {failure{ec::internal, "the node sent a type of response that this library does not know"},
          false};
}

/// Sends `request` and hands the outcome to `read`.
template <class T, class Request, class Read>
kj::Promise<admin_answer<T>> asked(Request&& request, Read read) {
  return request.send().then([read = std::move(read)](auto&& response) mutable -> admin_answer<T> {
    return read(response.getOutcome());
  });
}

template <class T>
kj::Promise<untyped_answer> without_type(kj::Promise<admin_answer<T>> typed) {
  return typed.then([](admin_answer<T>&& a) -> untyped_answer {
    if (!a.value)
      return {a.value.error(), a.retry};
    std::shared_ptr<void> value;
    if constexpr (!std::is_void_v<T>)
      value = std::make_shared<T>(*std::move(a.value));
    return {std::move(value), a.retry};
  });
}

/// Makes the call that `how` sends. Blocks. @throws client_error
template <class T, class Ask>
T call(const std::shared_ptr<core>& owner, const char* what, Ask how) {
  admin_call::ask ask = [how = std::move(how)](wire::Session::Client session, bool was_asked) {
    return without_type<T>(how(kj::mv(session), was_asked));
  };
  const auto value = std::make_shared<admin_call>(owner, what, std::move(ask))->run();
  if constexpr (!std::is_void_v<T>)
    return std::move(*static_cast<T*>(value.get()));
}

} // namespace waybill::client_parts
