// The exchange, routing key, properties and headers of a message that was published over AMQP.
#pragma once

#include "net/admin/answer_json.hpp"
#include "net/client/client.hpp"

namespace waybill::admin {

/// Points into the message.
struct amqp_view {
  std::optional<std::string_view> exchange{}, routing_key{};
  raw_json properties{}, table{}; ///< objects; the second has the headers
};
WAYBILL_HAS_TABLE(amqp_view);
/// None: no AMQP client has published the message.
[[nodiscard]] std::optional<amqp_view> amqp_view_of(const headers& all);

/// A line whose value begins at that column, or a space after a longer title.
[[nodiscard]] std::string titled_row(std::string title, const std::string& value,
                                     std::size_t column);

/// For people, in printable text.
struct header_rows {
  header_rows(std::string_view key, const headers& all, std::string_view body);
  explicit header_rows(const headers& all) : header_rows{{}, all, {}} {}

  std::optional<std::string> exchange{}, routing_key{};
  std::optional<std::string> kafka_record{}; ///< what the header `kafka` encodes
  /// Each is `name = value`. `fields` has AMQP's headers in place of those that encode them.
  std::vector<std::string> properties{}, fields{};

  /// A line for each, with the values from that column on.
  [[nodiscard]] std::string text(std::size_t column) const;
};

} // namespace waybill::admin
