// Converts between field tables and JSON. Both are nested at most 32 deep.
#include "net/admin/definitions/amqp_arguments.hpp"

#include "net/admin/definitions/document.hpp"
#include "net/admin/operation.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>
#include <bit>

namespace waybill::admin {

namespace {

json field_json(const amqp::field& value) {
  if (const auto number = value.integer())
    return *number;
  if (const auto text = value.text(); text && is_utf8(*text))
    return std::string{*text};
  if (const auto number = value.type == 'd' ? value.as_number() : std::nullopt)
    return *number;
  if (value.type == 't')
    return value.value.front() != 0;
  if (value.type == 'V')
    return nullptr;
  if (value.type == 'F' && !amqp::find_field(value.value, "amqp_type"))
    return arguments_json(value.value);
  if (value.type != 'A')
    return {{"amqp_type", std::string(1, value.type)}, {"base64", base64(value.value)}};
  auto items = json::array();
  for (const auto& each : amqp::items_of(value.value))
    items.push_back(field_json(each));
  return items;
}

/// A field with its type and its bytes, under an empty name.
std::string typed_field(const json& value, const std::string& path) {
  const auto& type = value["amqp_type"];
  const auto encoded = value.find("base64");
  const bool has_shape = value.size() == 2 && type.is_string() &&
                         type.get<std::string>().size() == 1 && encoded != value.end() &&
                         encoded->is_string();
  if (const auto bytes = has_shape ? base64_decoded(encoded->get<std::string>()) : std::nullopt) {
    auto table = amqp::table_builder{}.add({{}, type.get<std::string>().front(), *bytes}).bytes();
    if (amqp::is_table(table) && amqp::fields_of(table).size() == 1)
      return table;
  }
  refuse_field(path, "must have AMQP's letter for a type in `amqp_type`, and a value of that type "
                     "in `base64`");
}

/// The type and the bytes of a value, as they stand in a table behind the name, or in an array.
std::string field_bytes(const json& value, const std::string& path) {
  std::string bytes;
  amqp::wire_writer to{bytes};
  if (value.is_number_unsigned() && value.get<std::uint64_t>() > INT64_MAX)
    refuse_field(path, "is too large for AMQP");
  if (value.is_null()) {
    to.u8('V');
  } else if (value.is_boolean()) {
    to.u8('t').u8(value.get<bool>() ? 1 : 0);
  } else if (value.is_number_integer()) {
    to.u8('l').u64(static_cast<std::uint64_t>(value.get<std::int64_t>()));
  } else if (value.is_number()) {
    to.u8('d').u64(std::bit_cast<std::uint64_t>(value.get<double>()));
  } else if (value.is_string()) {
    to.u8('S').long_text(value.get<std::string>());
  } else if (value.is_array()) {
    std::string items;
    for (std::size_t i = 0; i < value.size(); ++i)
      items += field_bytes(value[i], path + "[" + std::to_string(i) + "]");
    to.u8('A').long_text(items);
  } else if (value.contains("amqp_type")) {
    return typed_field(value, path).substr(1);
  } else {
    to.u8('F').long_text(arguments_table(value, path));
  }
  return bytes;
}

} // namespace

json amqp_name_json(std::string_view name) {
  if (!is_utf8(name))
    throw client_error{{ec::bad_argument, "the AMQP name `" + printable(name, 100) +
                                              "` is not UTF-8, so JSON cannot hold it: delete "
                                              "what has that name, and try again"}};
  return std::string{name};
}

json arguments_json(std::string_view table) {
  auto fields = amqp::fields_of(table);
  std::ranges::stable_sort(fields, {}, &amqp::field::name);
  auto object = json::object();
  for (const auto& each : fields)
    object.emplace(amqp_name_json(each.name).get<std::string>(), field_json(each));
  return object;
}

std::string arguments_table(const json& object, const std::string& path) {
  if (!object.is_object())
    refuse_field(path, "must be an object, in braces");
  std::string table;
  for (const auto& each : object.items()) {
    const auto place = path + "." + printable(each.key(), 100);
    if (each.key().size() > amqp::short_text_max)
      refuse_field(place, "has a name of more than 255 bytes");
    amqp::wire_writer{table}.short_text(each.key()).bytes(field_bytes(each.value(), place));
  }
  return table;
}

} // namespace waybill::admin
