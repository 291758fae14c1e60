// Makes an administrative call whose request names its answer type. Not installed.
#pragma once

#include "net/client/administration.hpp"
#include "net/model/calls.hpp"

namespace waybill {

template <class Answer>
Answer&& answer_as(const std::shared_ptr<void>& value) {
  return std::move(*static_cast<Answer*>(value.get()));
}

/// @throws client_error
std::shared_ptr<void> answer_or_throw(model::any_answer answer);

/// The contract reads zero and negative values as "unchanged", so such a mistake would pass in
/// silence. @throws client_error `bad_argument`
void check_policy(const policy_change& change);
/// Checks the policy, and calls a method that no node serves without obeying all of it.
void configure_group(admin_api& api, const model::configure_group_request& request);

/// Blocks. @throws client_error
template <class Request>
typename Request::answer ask(admin_api& api, Request request) {
  return answer_as<typename Request::answer>(
      answer_or_throw(api.send(model::erased(std::move(request))).answer));
}

/// As `ask`, for a request that continues what an earlier one has done.
template <class Request>
typename Request::answer ask_further(admin_api& api, Request request) {
  const auto answer = api.send(model::erased(std::move(request))).answer;
  return answer_as<typename Request::answer>(
      answer_or_throw(answer ? answer : perhaps_applied(answer.error())));
}

} // namespace waybill
