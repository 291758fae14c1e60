// A message's headers as a filter sees them: its own, then those that an AMQP client gave it.
#pragma once

#include "storage/amqp/message_fields.hpp"
#include "storage/model/kafka_header.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace waybill::filtering {

enum class header_kind : std::uint8_t {
  missing,
  text,    ///< also AMQP's numbers and booleans, written out
  compound ///< an AMQP array or table
};

struct header_value {
  header_kind kind = header_kind::missing;
  std::string_view text{};
};

/// `key` and `find` allocate nothing. The message must outlive it.
class header_reader {
public:
  explicit header_reader(const message_view& message) : message_{message} {}

  /// An empty key is missing.
  [[nodiscard]] header_value key() const;
  /// The first header of this name; `amqp.NAME` is an AMQP message's exchange, routing key or
  /// property. Its text is valid until the next call.
  [[nodiscard]] header_value find(std::string_view name);

  /// Whether a Kafka client gave the first header of this name no value. `find` has it as empty.
  [[nodiscard]] bool is_null_in_kafka(std::string_view name) const;

  /// A `kafka::header_decoder` for messages that were published over AMQP: their headers but for
  /// tables and arrays, and then their address and properties, under the names that `find` takes.
  [[nodiscard]] static std::optional<std::vector<kafka::record_header>>
  decode_amqp(const message_view& message);

private:
  [[nodiscard]] std::optional<std::string_view> find_plain(std::string_view name) const;
  [[nodiscard]] std::optional<amqp::message_fields> amqp_fields() const;
  [[nodiscard]] std::string_view amqp_table();
  [[nodiscard]] header_value value_of(const amqp::field& field);
  template <class Number>
  [[nodiscard]] header_value write_number(Number number);
  [[nodiscard]] header_value write_decimal(std::string_view bytes);

  const message_view& message_;
  std::optional<std::string_view> amqp_table_{}; // found when it is first needed
  std::array<char, 272> digits_; // the longest is a decimal with 255 places; written before read
};

} // namespace waybill::filtering
