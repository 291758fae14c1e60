// Ties a request's struct to its method in net/waybill.capnp.
#pragma once

#include "net/model/calls.hpp"
#include "net/model/tables.hpp"

namespace waybill::model {

/// Not `make_shared`, which takes much longer to compile for each type.
template <class T>
std::shared_ptr<void> new_value() {
  void (*const destroy)(void*) = [](void* value) { delete static_cast<T*>(value); };
  return {static_cast<void*>(new T{}), destroy};
}

template <class Request>
constexpr call_info call_of(const char* method, const char* answer_path = "outcome.ok") {
  const type* request = &type_of<none>;
  if constexpr (!std::is_empty_v<Request>)
    request = &type_of<Request>;
  return {method,
          answer_path,
          request,
          &type_of<typename Request::answer>,
          &new_value<Request>,
          &new_value<typename Request::answer>,
          []([[maybe_unused]] void* value, [[maybe_unused]] ec code) {
            if constexpr (requires { &Request::refused; })
              static_cast<Request*>(value)->refused(code);
          }};
}

} // namespace waybill::model

/// A call without parameters, or whose table is defined already. After the method's name may come
/// the path of the answer, if the outcome has more members than `ok` and `error`.
#define WAYBILL_METHOD(Request, ...)                                                               \
  constinit const ::waybill::model::call_info Request::call =                                      \
      ::waybill::model::call_of<Request>(__VA_ARGS__)

/// A call, and the rows of its parameters.
#define WAYBILL_CALL(Request, method, ...)                                                         \
  WAYBILL_TABLE(Request, "", "", __VA_ARGS__);                                                     \
  WAYBILL_METHOD(Request, method)

/// A call that only the node's own protocols make. It has no method and no tables.
#define WAYBILL_OWN_CALL(Request)                                                                  \
  constinit const ::waybill::model::call_info Request::call {                                      \
    nullptr, nullptr, nullptr, nullptr, &new_value<Request>, &new_value<Request::answer>,          \
        [](void*, ec) {}                                                                           \
  }
