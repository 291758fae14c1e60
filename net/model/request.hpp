// A request of any administrative call, and its outcome. The code that carries them is compiled
// once; only the two ends know the types.
#pragma once

#include "storage/model/error.hpp"

#include <functional>
#include <memory>

namespace waybill::model {

struct type;

/// The answer of a call that only succeeds or fails.
struct none {};

struct call_info {
  const char* method;      ///< of `Session` in net/waybill.capnp; null: for the node's own use
  const char* answer_path; ///< in the method's results, as for `field::wire`
  const type* request;
  const type* answer;
  std::shared_ptr<void> (*new_request)();
  std::shared_ptr<void> (*new_answer)();
  void (*refused)(void* request, ec code);
};

/// Within a request's struct. `WAYBILL_CALL` of net/model/call_table.hpp defines `call`.
#define WAYBILL_ANSWERED_BY(...)                                                                   \
  using answer = __VA_ARGS__;                                                                      \
  static const ::waybill::model::call_info call

struct any_request {
  const call_info* call = nullptr;
  std::shared_ptr<void> value;

  /// To be called before the request is repeated after a refusal.
  void refused(ec code) const { call->refused(value.get(), code); }
};

template <class Request>
any_request erased(Request request) {
  auto value = Request::call.new_request();
  *static_cast<Request*>(value.get()) = std::move(request);
  return {&Request::call, std::move(value)};
}

template <class Request>
std::shared_ptr<void> erased_answer(typename Request::answer answer) {
  auto value = Request::call.new_answer();
  *static_cast<typename Request::answer*>(value.get()) = std::move(answer);
  return value;
}

/// Points to a value of the request's answer type.
using any_answer = result<std::shared_ptr<void>>;
using answer_handler = std::function<void(any_answer)>;

template <class Request>
concept request_struct = requires {
  typename Request::answer;
};

/// The answer to a request, or its failure.
template <class Request>
using response = result<typename Request::answer>;

/// Moves the value out of `answer`.
template <class Answer>
result<Answer> typed(const any_answer& answer) {
  if (!answer)
    return answer.error();
  return std::move(*static_cast<Answer*>(answer->get()));
}

/// A handler that passes the `response<Request>` to `then`.
template <class Request, class Then>
answer_handler expecting(Then then) {
  return [then = std::move(then)](const any_answer& answer) {
    then(typed<typename Request::answer>(answer));
  };
}

struct call_outcome {
  any_answer answer;
  bool was_repeated = false; ///< so an earlier attempt may have taken effect
};

} // namespace waybill::model
