// The gateway's administrative calls, and their repeats.
#include "net/amqp/bridge.hpp"

#include "storage/model/backoff.hpp"

namespace waybill::amqp {

namespace {

constexpr backoff repeat_pauses{milliseconds{5}, milliseconds{200}};

} // namespace

frontend::call_timeout bridge::timeout() const {
  return {node().bounds().amqp.confirm_timeout,
          "the queue did not respond within amqp.confirm-timeout: check that enough of its "
          "replicas are in sync, and try again"};
}

task<model::any_answer> bridge::ask(model::any_request request, std::string user) {
  const pending<model::any_answer> answer{loop_};
  admin_->ask(std::move(request), answer.callback(), std::move(user));
  co_return co_await answer;
}

task<model::any_answer> bridge::persist(model::any_request request, std::string user) {
  const auto until = deadline();
  for (auto pause = repeat_pauses.first;; pause = repeat_pauses.after(pause)) {
    auto answer = co_await ask(request, user);
    if (answer || !retry_can_help(answer.error().code) || loop_.now() >= until)
      co_return answer;
    co_await sleep(pause);
  }
}

} // namespace waybill::amqp
