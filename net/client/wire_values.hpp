// From the contract's values to ours. A peer is never trusted: its codes, texts and lists become
// bounded values, or a failure.
#pragma once

#include "net/client/client.hpp"
#include "net/wire_error.hpp"

#include <kj/exception.h>

#include <string>
#include <vector>

namespace waybill::client_parts {

using wire::text_bytes_max;

struct wire_failure {
  failure why;
  bool retry = false; ///< as the node says; else as the code implies
};

[[nodiscard]] wire_failure to_failure(wire::Error::Reader error);
/// `version_unsupported`, for a node that lacks what this library needs.
[[nodiscard]] failure node_too_old();
/// An exception of a call: the connection's or the peer's fault.
[[nodiscard]] failure to_failure(const kj::Exception& e);
[[nodiscard]] bool is_disconnect(const kj::Exception& e);
[[nodiscard]] std::string to_text(capnp::Text::Reader text);
[[nodiscard]] log_position to_position(wire::Position::Reader position);
[[nodiscard]] wall_time to_time(std::int64_t ms);
[[nodiscard]] offset_range to_range(wire::Range::Reader range);
void write_ranges(capnp::List<wire::Range>::Builder to, const std::vector<offset_range>& from);
/// Sorts the ranges, and merges those that overlap or touch.
void merge_ranges(std::vector<offset_range>& ranges);

} // namespace waybill::client_parts
