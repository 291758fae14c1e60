// Reads the priority from a message's headers.
#include "actors/rules/filter/message_priority.hpp"

#include "storage/amqp/message_fields.hpp"

#include <algorithm>

namespace waybill {

namespace {

std::uint32_t priority_in_digits(std::string_view text) {
  std::uint32_t number = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '9')
      return 0;
    number = std::min(number * 10 + static_cast<std::uint32_t>(digit - '0'), priority_max);
  }
  return number;
}

} // namespace

std::uint32_t priority_of(const message_view& message) {
  std::uint32_t of_header = 0;
  for (const auto& [name, value] : message.headers) {
    if (name == priority_header)
      of_header = priority_in_digits(value);
    if (name != amqp::message_fields::properties_name)
      continue;
    if (const auto given = amqp::properties::read(value))
      if (const auto& octet = (*given)[amqp::property::priority])
        return static_cast<unsigned char>(octet->front());
  }
  return of_header;
}

} // namespace waybill
