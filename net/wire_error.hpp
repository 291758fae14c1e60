// What every call shares on the wire: its bounds, and its failure. Defined in net/wire_codec.cpp.
#pragma once

#include "net/waybill.capnp.h"
#include "storage/model/error.hpp"

namespace waybill::wire {

inline constexpr std::size_t text_bytes_max = 4'096; ///< the most that is kept of a node's text
/// No call takes a longer list. A node reads one item more, so that it can refuse the request.
inline constexpr std::size_t request_items_max = 1'000;

/// A code of a newer node becomes `internal`.
[[nodiscard]] failure read_error(Error::Reader from);
void write_error(Error::Builder to, const failure& from);

} // namespace waybill::wire
