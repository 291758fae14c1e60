// The flag and the encoding of each property.
#include "storage/amqp/properties.hpp"

#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint16_t unused_flags = 0x0003;

std::uint16_t flag_of(std::size_t place) { return static_cast<std::uint16_t>(0x8000u >> place); }

/// 0: the value has its length in front.
std::size_t fixed_width_of(property which) {
  if (which == property::delivery_mode || which == property::priority)
    return 1;
  return which == property::timestamp ? 8 : 0;
}

} // namespace

std::optional<properties> properties::read(std::string_view bytes) {
  wire_reader in{bytes};
  const auto flags = in.u16();
  properties found;
  for (std::size_t place = 0; place < found.values_.size(); ++place) {
    if ((flags & flag_of(place)) == 0)
      continue;
    const auto which = static_cast<property>(place);
    if (const auto width = fixed_width_of(which); width > 0)
      found[which] = in.bytes(width);
    else
      found[which] = which == property::headers ? in.long_text() : in.short_text();
  }
  if (!in.whole() || (flags & unused_flags) != 0 || !is_table(found.headers()))
    return std::nullopt;
  return found;
}

std::string properties::write() const {
  std::uint16_t flags = 0;
  for (std::size_t place = 0; place < values_.size(); ++place)
    if (values_[place])
      flags |= flag_of(place);
  std::string bytes;
  wire_writer to{bytes};
  to.u16(flags);
  for (std::size_t place = 0; place < values_.size(); ++place) {
    const auto which = static_cast<property>(place);
    const auto& value = values_[place];
    if (!value)
      continue;
    if (fixed_width_of(which) > 0)
      to.bytes(*value);
    else if (which == property::headers)
      to.long_text(*value);
    else
      to.short_text(*value);
  }
  return bytes;
}

} // namespace waybill::amqp
