// Parses a JSON document that a person has edited.
#pragma once

#include "net/admin/json.hpp"

namespace waybill::admin {

/// Takes UTF-8 and UTF-16, with or without a byte-order mark. A blank text is an empty object.
/// @throws client_error `bad_argument`, with the line and the cause, or the path of a field that
///   is given twice
[[nodiscard]] json parse_document(std::string_view bytes);

/// @throws client_error `bad_argument`, always
[[noreturn]] void refuse_field(const std::string& path, const std::string& why);

} // namespace waybill::admin
