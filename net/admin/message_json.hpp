// A message as `consume`, `browse` and `export` write it.
#pragma once

#include "net/admin/json.hpp"
#include "net/client/client.hpp"

#include <string>

namespace waybill::admin {

/// `{"name": text}`, or `{"name_base64": …}` for bytes that are not UTF-8.
void put_bytes(json& object, const std::string& name, const std::string& bytes);
[[nodiscard]] json headers_json(const headers& all);
/// id, key, headers, attempt, published, and the times that it came with; with its newline.
[[nodiscard]] std::string envelope_text(const message& m);
/// The same, and the body.
[[nodiscard]] std::string json_text(const message& m);
/// The object of that line.
[[nodiscard]] json delivered_json(const message& m);
/// The same for a message that was not delivered: its attempt is 0.
[[nodiscard]] json message_json(const std::string& topic, const browsed_message& m);

} // namespace waybill::admin
