// The arguments of AMQP's declarations, as JSON. A value that JSON has no type for is written as
// `{"amqp_type": "T", "base64": "…"}`, so a table survives the round trip with its meaning.
#pragma once

#include "net/admin/json.hpp"

namespace waybill::admin {

/// Sorted by name. @throws client_error `bad_argument`: a name is not UTF-8
[[nodiscard]] json arguments_json(std::string_view table);
/// @param path of the object, for errors @throws client_error `bad_argument`
[[nodiscard]] std::string arguments_table(const json& object, const std::string& path);
/// An AMQP name as a JSON string. @throws client_error `bad_argument`: it is not UTF-8
[[nodiscard]] json amqp_name_json(std::string_view name);

} // namespace waybill::admin
