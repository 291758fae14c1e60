// Gives each property the type that it would have in a table.
#include "storage/amqp/message_fields.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

char field_type_of(property which) {
  if (which == property::delivery_mode || which == property::priority)
    return 'B';
  if (which == property::timestamp)
    return 'T';
  return which == property::headers ? 'F' : 'S';
}

} // namespace

std::optional<message_fields> message_fields::read(std::optional<std::string_view> properties_bytes,
                                                   std::optional<std::string_view> address) {
  const auto found = properties_bytes ? properties::read(*properties_bytes) : std::nullopt;
  if (!found)
    return std::nullopt;
  message_fields all{.given = *found};
  wire_reader in{address.value_or("")};
  if (const auto name = in.short_text(); in.good()) {
    all.exchange = name;
    all.routing_key = in.rest();
  }
  return all;
}

std::optional<field> message_fields::find(std::string_view name) const {
  const auto typed = [name](char type, std::optional<std::string_view> value) {
    return value ? std::optional{field{name, type, *value}} : std::nullopt;
  };
  if (name == "exchange" || name == "routing_key")
    return typed('S', name == "exchange" ? exchange : routing_key);
  const auto known = std::ranges::find(property_names, name);
  if (known == property_names.end())
    return std::nullopt;
  const auto which = static_cast<property>(known - property_names.begin());
  return typed(field_type_of(which), given[which]);
}

} // namespace waybill::amqp
