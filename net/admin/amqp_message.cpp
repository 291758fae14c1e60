// Decodes AMQP's typed values. Any bytes give an answer, because any producer may have set them.
#include "net/admin/amqp_message.hpp"

#include "net/admin/kafka_message.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/message_fields.hpp"

#include <algorithm>
#include <set>

namespace waybill::admin {

namespace {

constexpr std::size_t header_row_characters_max = 1'000;

json amqp_table_json(std::string_view table);

/// What JSON has no type for is written as in a definitions file.
json amqp_value_json(const amqp::field& value) {
  if (const auto number = value.integer())
    return *number;
  const auto text = value.text();
  if (text && is_utf8(*text))
    return std::string{*text};
  if (const auto number = text ? std::nullopt : value.as_number())
    return *number;
  switch (value.type) {
  case 'V':
    return nullptr;
  case 't':
    return value.value.front() != 0;
  case 'T':
    return amqp::wire_reader{value.value}.u64();
  case 'F':
    return amqp_table_json(value.value);
  case 'A': {
    auto items = json::array();
    for (const auto& each : amqp::items_of(value.value))
      items.push_back(amqp_value_json(each));
    return items;
  }
  default:
    return {{"amqp_type", std::string(1, value.type)}, {"base64", base64(value.value)}};
  }
}

/// Of equal names the first counts, as in a filter. The object's own search would take quadratic
/// time.
json amqp_table_json(std::string_view table) {
  auto object = json::object();
  const auto fields = amqp::fields_of(table);
  auto& members = object.get_ref<json::object_t&>();
  members.reserve(fields.size());
  std::set<std::string> seen;
  for (const auto& each : fields) {
    auto name = is_utf8(each.name) ? std::string{each.name}
                                   : printable(each.name, header_row_characters_max);
    if (seen.insert(name).second)
      members.emplace_back(std::move(name), amqp_value_json(each));
  }
  return object;
}

std::optional<amqp::message_fields> amqp_fields_in(const headers& all) {
  const auto value_named = [&all](std::string_view name) -> std::optional<std::string_view> {
    for (const auto& each : all)
      if (each.first == name)
        return each.second;
    return std::nullopt;
  };
  return amqp::message_fields::read(value_named(amqp::message_fields::properties_name),
                                    value_named(amqp::message_fields::address_name));
}

std::vector<amqp::field> amqp_properties_in(const amqp::message_fields& message) {
  std::vector<amqp::field> all;
  for (const auto name : amqp::property_names)
    if (const auto found = message.find(name); found && found->type != 'F')
      all.push_back(*found);
  return all;
}

std::string header_row(std::string_view name, std::string_view value) {
  return printable(name, header_row_characters_max) + " = " +
         printable(value, header_row_characters_max);
}

std::string header_row(const amqp::field& field) {
  if (const auto text = field.text())
    return header_row(field.name, *text);
  return header_row(field.name,
                    amqp_value_json(field).dump(-1, ' ', false, json::error_handler_t::replace));
}

} // namespace

WAYBILL_TABLE(
    amqp_view, "AmqpFields",
    "What the headers `amqp` and `amqp-to` encode, for a message that was published over AMQP",
    {
        WAYBILL_JSON(exchange, "exchange", "Empty for the default exchange").as_bytes().or_absent(),
        WAYBILL_JSON(routing_key, "routing_key").as_bytes().or_absent(),
        WAYBILL_JSON(properties, "properties", "Those that are set, such as `content_type`")
            .one_of("object"),
        WAYBILL_JSON(table, "headers", "With their types; timestamps are seconds since 1970")
            .one_of("object"),
    });

std::optional<amqp_view> amqp_view_of(const headers& all) {
  const auto found = amqp_fields_in(all);
  if (!found)
    return std::nullopt;
  amqp_view view{found->exchange, found->routing_key};
  view.properties.value = json::object();
  for (const auto& each : amqp_properties_in(*found))
    view.properties.value[std::string{each.name}] = amqp_value_json(each);
  view.table.value = amqp_table_json(found->given.headers());
  return view;
}

std::string titled_row(std::string title, const std::string& value, std::size_t column) {
  title.resize(std::max(column, title.size() + 1), ' ');
  return title + value + "\n";
}

header_rows::header_rows(std::string_view key, const headers& all, std::string_view body) {
  std::set<std::string_view> shown; // a message to a topic has its simple headers twice
  if (const auto found = amqp_fields_in(all)) {
    shown.insert(amqp::message_fields::properties_name);
    if (found->exchange && found->routing_key) {
      shown.insert(amqp::message_fields::address_name);
      exchange = found->exchange->empty() ? "(default)"
                                          : printable(*found->exchange, header_row_characters_max);
      routing_key = printable(*found->routing_key, header_row_characters_max);
    }
    for (const auto& each : amqp_properties_in(*found))
      properties.push_back(header_row(each));
    for (const auto& each : amqp::fields_of(found->given.headers()))
      if (shown.insert(each.name).second)
        fields.push_back(header_row(each));
  }
  const auto record = kafka::find_header({key, {all.begin(), all.end()}, body});
  if (record)
    kafka_record = kafka_text(record->fields);
  for (std::size_t i = 0; i < all.size(); ++i)
    if (const auto& [name, value] = all[i];
        !shown.contains(name) && (!record || i != record->position))
      fields.push_back(header_row(name, record && record->is_null(i) ? "(null)" : value));
}

std::string header_rows::text(std::size_t column) const {
  std::string lines;
  const auto add = [&](std::string title, const std::string& value) {
    lines += titled_row(std::move(title), value, column);
  };
  if (exchange)
    add("Exchange", *exchange);
  if (routing_key && !routing_key->empty())
    add("Routing key", *routing_key);
  if (kafka_record)
    add("Kafka", *kafka_record);
  for (const auto& each : properties)
    add("Property", each);
  for (const auto& each : fields)
    add("Header", each);
  return lines;
}

} // namespace waybill::admin
