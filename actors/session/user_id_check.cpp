// Reads the AMQP properties of messages that have any.
#include "actors/session/user_id_check.hpp"

#include "storage/amqp/message_fields.hpp"
#include "storage/amqp/names.hpp"

#include <cstring>

namespace waybill {

std::optional<failure> check_user_id(const message_view& message, std::string_view user) {
  for (const auto& [name, value] : message.headers) {
    if (user.empty() || name != amqp::message_fields::properties_name)
      continue;
    const auto given = amqp::properties::read(value);
    const auto claimed = given ? (*given)[amqp::property::user_id].value_or(user) : user;
    if (claimed != user)
      return failure{ec::not_allowed,
                     "a message's header amqp sets user_id to '" + amqp::escaped(claimed) +
                         "', but the user is '" + std::string{user} +
                         "': remove that property, or publish as an administrator"};
  }
  return std::nullopt;
}

std::optional<failure> check_user_ids(std::string_view batch, std::string_view user) {
  const auto name = amqp::message_fields::properties_name;
  if (user.empty() || !memmem(batch.data(), batch.size(), name.data(), name.size()))
    return std::nullopt; // most batches need not be parsed
  const auto messages = read_batch(batch);
  if (!messages)
    return messages.error();
  for (const auto& each : *messages)
    if (auto why = check_user_id(each, user))
      return why;
  return std::nullopt;
}

} // namespace waybill
