// The gateway's administrative calls, and their repeats.
#include "net/amqp/bridge.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds repeat_first{5}, repeat_max{200};

} // namespace

frontend::call_timeout bridge::timeout() const {
  return {node().bounds.amqp.confirm_timeout,
          "the queue did not respond within amqp.confirm-timeout: check that enough of its "
          "replicas are in sync, and try again"};
}

pending<client_answer> bridge::ask(admin_call what) {
  const pending<client_answer> told{loop_};
  admin_->ask(std::move(what), told.callback());
  return told;
}

task<client_answer> bridge::persist(admin_call what) {
  const auto until = deadline();
  for (auto pause = repeat_first;; pause = std::min(pause * 2, repeat_max)) {
    auto told = co_await ask(what);
    const auto* const why = failure_in(told);
    if (!why || !retry_can_help(why->code) || loop_.now() >= until)
      co_return told;
    co_await sleep(pause);
  }
}

} // namespace waybill::amqp
