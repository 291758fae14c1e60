// An entry's header apart from its body, so that the journal need not copy bodies.
// Layout: docs/internals/format.md.
#pragma once

#include "storage/model/entry.hpp"

#include <array>
#include <cstddef>
#include <string_view>

namespace waybill {

/// The bytes that stand before the body. Asserts the entry's hash: bytes that changed in memory
/// stop here.
[[nodiscard]] std::array<char, entry_header_bytes> encode_entry_header(const entry& e);
/// What a header says, unchecked and without a body. @pre `bytes` holds a header's length
[[nodiscard]] entry read_entry_header(std::string_view bytes);
/// The length of header and body, unchecked. @pre likewise
[[nodiscard]] std::size_t stated_entry_bytes(std::string_view bytes);
/// Checks an encoded entry. @errors as `decode_entry`
[[nodiscard]] result<void> check_entry(std::string_view bytes);

/// `decode_publish_body` into the memory that `b` has from earlier calls.
[[nodiscard]] result<void> read_publish_body(std::string_view body, publish_body& b);

} // namespace waybill
