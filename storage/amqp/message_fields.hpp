// What an AMQP client gave a stored message, by name: for filters and tools. Allocates nothing.
#pragma once

#include "storage/amqp/field_table.hpp"
#include "storage/amqp/properties.hpp"

namespace waybill::amqp {

/// In the order of `property`.
inline constexpr std::array<std::string_view, 14> property_names{
    "content_type",   "content_encoding", "headers",    "delivery_mode", "priority",
    "correlation_id", "reply_to",         "expiration", "message_id",    "timestamp",
    "type",           "user_id",          "app_id",     "cluster_id"};

/// Points into the message.
struct message_fields {
  /// The stored headers that hold the fields; see envelope.hpp.
  static constexpr std::string_view properties_name = "amqp", address_name = "amqp-to";

  /// Of the values of these two headers. None: the properties are missing or malformed.
  [[nodiscard]] static std::optional<message_fields>
  read(std::optional<std::string_view> properties_bytes, std::optional<std::string_view> address);
  /// `exchange`, `routing_key`, or one of `property_names`. None: the message lacks it.
  [[nodiscard]] std::optional<field> find(std::string_view name) const;

  std::optional<std::string_view> exchange{}, routing_key{}; ///< both, or neither
  properties given{};
};

} // namespace waybill::amqp
