// Taking one message. The answer names a message, which comes as a delivery of its own, before the
// answer or after it. So callers take from the queue, and ask the node only while the queue is
// empty and nothing is on its way. A message that comes too late waits there for the next caller.
#include "net/client/consumer_impl.hpp"

#include <algorithm>
#include <kj/common.h>

namespace waybill {

using client_parts::steady_clock;

std::optional<message> consumer::impl::take() {
  core_->must_not_be_on_loop("consumer::take");
  std::unique_lock lock{mutex_};
  ++takers_;
  KJ_DEFER({
    --takers_;
    last_taken_ = steady_clock::now();
  });
  return await_taken(lock);
}

std::optional<message> consumer::impl::await_taken(std::unique_lock<std::mutex>& lock) {
  const auto until = steady_clock::now() + core_->options.call_timeout;
  const auto asked_before = takes_.asked; // these calls say nothing of this moment
  for (;;) {
    const auto now = steady_clock::now();
    if (is_closed_)
      throw client_error{{ec::stopping, "the consumer is closed"}};
    if (auto found = pop(now))
      return found;
    if (final_)
      throw client_error{*final_};
    if (takes_.found_none > asked_before)
      return std::nullopt;
    if (takes_.refused > asked_before && takes_.refusal)
      throw client_error{*takes_.refusal};
    if (now >= until)
      break;
    const bool may_ask = subscribed_at_ && !takes_.is_asking && !takes_.awaits_message;
    const bool pauses = may_ask && now < takes_.again_at;
    if (may_ask && !pauses) {
      ++takes_.asked;
      takes_.is_asking = takes_.awaits_message = true;
      core_->post([self = shared_from_this(), of = generation_] { self->send_take(of); });
    }
    changed_.wait_until(lock, pauses ? std::min(until, takes_.again_at) : until);
  }
  auto why = subscribed_at_ ? takes_.refusal.value_or(failure{ec::none, {}}) : gone_why_;
  if (why.code == ec::none || why.code == ec::bad_argument)
    why = {ec::timed_out, {}};
  throw client_error{{why.code,
                      "no answer for topic '" + topic_ + "' within " +
                          client_parts::span_text(core_->options.call_timeout) +
                          ", so it is unknown whether a message is ready" +
                          (why.detail.empty() ? "" : ": " + why.detail),
                      request_effect::unknown}};
}

/// A delivery has come, or leases have ended: a message that was named has come, or never will.
void consumer::impl::stop_awaiting() {
  takes_.awaits_message = false;
  changed_.notify_all();
}

// ---- the loop -----------------------------------------------------------------------------------

void consumer::impl::send_take(std::uint64_t generation) {
  {
    const std::lock_guard lock{mutex_};
    if (generation != generation_)
      return; // the caller asks again under the next subscription
  }
  auto* net = over();
  if (!net || !subscription_)
    return take_failed({{ec::unreachable, "the connection was lost"}, true});
  net->tasks().add(subscription_->takeRequest().send().then(
      [self = shared_from_this(), id = asked_](auto&& response) {
        if (auto* heard = self->over())
          heard->heard();
        if (id == self->asked_)
          self->take_answered(response.getOutcome());
      },
      [self = shared_from_this(), id = asked_](kj::Exception&& e) {
        if (id == self->asked_)
          self->take_failed({client_parts::to_failure(e), false});
      }));
}

void consumer::impl::take_answered(wire::TakeOutcome::Reader outcome) {
  if (outcome.isError())
    return take_failed(client_parts::to_failure(outcome.getError()));
  if (!outcome.isOk() && !outcome.isNone())
    return take_failed(
        {{ec::internal, "the node sent a type of response that this library does not know"},
         false});
  const std::lock_guard lock{mutex_};
  takes_.is_asking = false;
  takes_.refusal.reset();
  if (outcome.isNone()) {
    takes_.found_none = takes_.asked;
    takes_.awaits_message = false;
  }
  changed_.notify_all();
}

/// `bad_argument` passes too: the leader still works on a call that the session has given up.
void consumer::impl::take_failed(const client_parts::wire_failure& how) {
  const std::lock_guard lock{mutex_};
  takes_.is_asking = false;
  takes_.refusal = how.why;
  if (how.retry || retry_can_help(how.why.code) || how.why.code == ec::bad_argument)
    takes_.again_at = steady_clock::now() + pause_first;
  else
    takes_.refused = takes_.asked;
  stop_awaiting();
}

} // namespace waybill
