// Converts the requests and answers of administrative calls to and from Cap'n Proto, by the tables
// of net/model. Each field is looked up in the schema once, at the first use of its call; after
// that only its offset is used. Any thread. Readers throw `kj::Exception` if a message is
// malformed.
#pragma once

#include "net/model/request.hpp"
#include "net/wire_error.hpp"

#include <capnp/any.h>
#include <capnp/schema.h>

namespace waybill::wire {

[[nodiscard]] capnp::InterfaceSchema::Method method_of(const model::call_info& call);

void write_request(capnp::AnyStruct::Builder params, const model::any_request& request);
/// @errors `bad_argument`: a union has a member that this release does not know
[[nodiscard]] result<model::any_request> read_request(const model::call_info& call,
                                                      capnp::AnyStruct::Reader params);

void write_answer(capnp::AnyPointer::Builder results, const model::call_info& call,
                  const model::any_answer& answer);
struct received_answer {
  model::any_answer value;
  bool retry = false; ///< the node says that a repeat may succeed
};
[[nodiscard]] received_answer read_answer(const model::call_info& call,
                                          capnp::AnyStruct::Reader results);

} // namespace waybill::wire
