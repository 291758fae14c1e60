// A message as `consume`, `browse` and `export` write it.
#pragma once

#include "net/admin/amqp_message.hpp"
#include "net/admin/answer_json.hpp"
#include "net/admin/kafka_message.hpp"
#include "net/client/client.hpp"

#include <string>

namespace waybill::admin {

/// `{"name": text}`, or `{"name_base64": …}` for bytes that are not UTF-8.
void put_bytes(json& object, const std::string& name, const std::string& bytes);

struct header_view {
  std::string_view name, value;
};
WAYBILL_HAS_TABLE(header_view);
[[nodiscard]] std::vector<header_view> header_views(const headers& all);

/// Points into the message that it is made from.
struct message_view {
  std::string id;
  std::string_view key;
  std::vector<header_view> headers;
  std::uint32_t attempt = 0; ///< 0: it was not delivered
  wall_time published{}, deliver_at{}, expires{};
  std::optional<std::string_view> body;
  std::optional<amqp_view> amqp_fields{};
  std::optional<kafka_view> kafka_fields{};
};
WAYBILL_HAS_TABLE(message_view);
[[nodiscard]] message_view view_of(const message& m);
[[nodiscard]] message_view view_of(const std::string& topic, const browsed_message& m);
inline constexpr const char* contents_help = "Bytes that are not UTF-8 are returned in NAME_base64 "
                                             "instead of NAME. Keys, headers and bodies "
                                             "are omitted where they may not be shown.";

/// id, key, headers, attempt, published, and the times that it came with; with its newline.
[[nodiscard]] std::string envelope_text(const message& m);
/// The same, and the body.
[[nodiscard]] std::string json_text(const message& m);
/// The object of that line.
[[nodiscard]] json delivered_json(const message& m);
/// The same for a message that was not delivered: its attempt is 0.
[[nodiscard]] json message_json(const std::string& topic, const browsed_message& m);

} // namespace waybill::admin
