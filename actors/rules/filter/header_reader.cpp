// Writes AMQP's typed values as the text that a native producer would have sent.
#include "actors/rules/filter/header_reader.hpp"

#include "storage/amqp/names.hpp"

#include <bit>
#include <charconv>
#include <cstdlib>
#include <set>

namespace waybill::filtering {

header_value header_reader::key() const {
  return {message_.key.empty() ? header_kind::missing : header_kind::text, message_.key};
}

header_value header_reader::find(std::string_view name) {
  constexpr std::string_view prefix = "amqp.";
  // Before the headers, so that none of them can pass for `user_id`.
  if (const auto fields = name.starts_with(prefix) ? amqp_fields() : std::nullopt) {
    const auto found = fields->find(name.substr(prefix.size()));
    return found ? value_of(*found) : header_value{};
  }
  if (const auto plain = find_plain(name))
    return {header_kind::text, *plain};
  const auto field = amqp::find_field(amqp_table(), name);
  return field ? value_of(*field) : header_value{};
}

bool header_reader::is_null_in_kafka(std::string_view name) const {
  const auto record = kafka::find_header(message_);
  for (std::size_t position = 0; record && position < message_.headers.size(); ++position)
    if (message_.headers[position].first == name)
      return record->is_null(position);
  return false;
}

std::optional<std::vector<kafka::record_header>>
header_reader::decode_amqp(const message_view& message) {
  header_reader reader{message};
  const auto fields = reader.amqp_fields();
  if (!fields)
    return std::nullopt;
  std::vector<kafka::record_header> all;
  const auto add = [&](std::string name, const amqp::field& field) {
    const auto [kind, text] = reader.value_of(field);
    if (kind == header_kind::text)
      all.push_back({std::move(name), std::string{text}});
    else if (kind == header_kind::missing)
      all.push_back({std::move(name), std::nullopt});
  };
  // A message to a topic has its simple headers as plain ones too. Those count, as in `find`.
  std::set<std::string_view> plain;
  for (const auto& [name, value] : message.headers)
    if (name != amqp::message_fields::properties_name &&
        name != amqp::message_fields::address_name) {
      plain.insert(name);
      all.push_back({std::string{name}, std::string{value}});
    }
  for (const auto& each : amqp::fields_of(fields->given.headers()))
    if (!plain.contains(each.name) && (each.name != amqp::key_header || message.key.empty()))
      add(std::string{each.name}, each);
  const auto add_field = [&](std::string_view name) {
    if (const auto found = fields->find(name))
      add("amqp." + std::string{name}, *found);
  };
  if (fields->exchange != amqp::topics_exchange) {
    add_field("exchange");
    add_field("routing_key");
  }
  for (const auto name : amqp::property_names)
    if (name != "delivery_mode") // every stored message is persistent
      add_field(name);
  return all;
}

std::optional<std::string_view> header_reader::find_plain(std::string_view name) const {
  for (const auto& [each, value] : message_.headers)
    if (each == name)
      return value;
  return std::nullopt;
}

std::optional<amqp::message_fields> header_reader::amqp_fields() const {
  return amqp::message_fields::read(find_plain(amqp::message_fields::properties_name),
                                    find_plain(amqp::message_fields::address_name));
}

/// Any producer may set the header `amqp` (envelope.hpp). If it is malformed, it has no table.
std::string_view header_reader::amqp_table() {
  if (!amqp_table_) {
    const auto fields = amqp_fields();
    amqp_table_ = fields ? fields->given.headers() : std::string_view{};
  }
  return *amqp_table_;
}

/// A float gets the fewest digits that identify it, so 0.1 equals the constant 0.1.
template <class Number>
header_value header_reader::write_number(Number number) {
  const auto written = std::to_chars(digits_.data(), digits_.data() + digits_.size(), number);
  return {header_kind::text, {digits_.data(), written.ptr}};
}

header_value header_reader::write_decimal(std::string_view bytes) {
  amqp::wire_reader in{bytes};
  const int places = in.u8();
  const std::int64_t value = static_cast<std::int32_t>(in.u32());
  char* const end = digits_.data() + digits_.size();
  char* start = end;
  auto rest = std::abs(value);
  for (int place = 0; rest > 0 || place <= places; ++place, rest /= 10) {
    if (place == places && places > 0)
      *--start = '.';
    *--start = static_cast<char>('0' + rest % 10);
  }
  if (value < 0)
    *--start = '-';
  return {header_kind::text, {start, end}};
}

header_value header_reader::value_of(const amqp::field& field) {
  if (const auto text = field.text())
    return {header_kind::text, *text};
  if (const auto integer = field.integer())
    return write_number(*integer);
  amqp::wire_reader in{field.value};
  switch (field.type) {
  case 'V':
    return {};
  case 't':
    return {header_kind::text, in.u8() != 0 ? "true" : "false"};
  case 'T':
    return write_number(in.u64());
  case 'f':
    return write_number(std::bit_cast<float>(in.u32()));
  case 'd':
    return write_number(std::bit_cast<double>(in.u64()));
  case 'D':
    return write_decimal(field.value);
  default:
    return {header_kind::compound};
  }
}

} // namespace waybill::filtering
