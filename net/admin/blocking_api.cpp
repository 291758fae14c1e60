// Waits for the answers of calls, and repeats those that may succeed later.
#include "net/admin/blocking_api.hpp"

#include "net/admin/duration.hpp"

#include <future>
#include <thread>

namespace waybill::admin {

namespace {

using call_deadline = std::chrono::steady_clock::time_point;

constexpr milliseconds repeat_interval{200};

std::future<model::any_answer> start_call(const blocking_api::sender& start,
                                          const model::any_request& request) {
  const auto promised = std::make_shared<std::promise<model::any_answer>>();
  auto answer = promised->get_future();
  start(request, [promised](model::any_answer given) { promised->set_value(std::move(given)); });
  return answer;
}

/// @errors `timed_out`, `stopping`: there is no answer, so a repeat cannot help
result<model::any_answer> await_call(std::future<model::any_answer>& answer, call_deadline until,
                                     milliseconds timeout) {
  if (answer.wait_until(until) != std::future_status::ready)
    return failure{ec::timed_out, "no answer within " + to_string(timeout) +
                                      ": the node may still carry out the request"};
  try {
    return answer.get();
  } catch (const std::future_error&) {
    return failure{ec::stopping, "the node is stopping; use another node"};
  }
}

} // namespace

model::call_outcome blocking_api::send(const model::any_request& request) {
  const auto until = std::chrono::steady_clock::now() + timeout_;
  auto effect = request_effect::not_applied; // of all attempts
  for (bool is_repeat = false;; is_repeat = true) {
    auto pending = start_call(start_, request);
    auto answer = await_call(pending, until, timeout_);
    if (!answer)
      return {answer.error(), is_repeat};
    if (*answer)
      return {*std::move(answer), is_repeat};
    auto why = answer->error();
    effect = why.effect = effect == request_effect::unknown ? effect : why.effect;
    if (!retry_can_help(why.code))
      return {why, is_repeat};
    if (std::chrono::steady_clock::now() + 2 * repeat_interval >= until) {
      why.detail += " (retried for " + to_string(timeout_) + ")";
      return {why, is_repeat};
    }
    request.refused(why.code);
    std::this_thread::sleep_for(repeat_interval);
  }
}

std::vector<std::shared_ptr<void>>
blocking_api::send_all(const std::vector<model::any_request>& requests) {
  const auto until = std::chrono::steady_clock::now() + timeout_ / 2;
  std::vector<std::future<model::any_answer>> pending;
  pending.reserve(requests.size());
  for (const auto& each : requests)
    pending.push_back(start_call(start_, each));
  std::vector<std::shared_ptr<void>> answers(requests.size());
  for (std::size_t i = 0; i < answers.size(); ++i)
    if (const auto answer = await_call(pending[i], until, timeout_); answer && *answer)
      answers[i] = **answer;
  return answers;
}

} // namespace waybill::admin
