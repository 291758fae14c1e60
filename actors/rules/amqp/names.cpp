// From AMQP's names to Waybill's, and to texts for records and errors.
#include "actors/rules/amqp/names.hpp"

#include "storage/model/encodings.hpp"
#include "storage/model/entry.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::string_view hashed_prefix = "amqp.";
constexpr std::string_view own_prefix = "waybill.";
constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::size_t readable_bytes_max = 80;
constexpr std::size_t hash_digits = 24;

} // namespace

std::string digest_text(std::string_view bytes) {
  const auto hash = hash_of(bytes);
  std::string text;
  for (const auto half : {hash.high, hash.low})
    for (int shift = 60; shift >= 0; shift -= 4)
      text += hex_digits[half >> shift & 15];
  return text;
}

std::string topic_of(std::string_view name) {
  if (name.starts_with(reply_queue) && name.ends_with("==")) // so that one grant names them all
    name.remove_suffix(2);
  if (is_valid_name(name) && !name.starts_with(hashed_prefix) && !name.starts_with(own_prefix))
    return std::string{name};
  std::string topic{hashed_prefix};
  for (const char each : name.substr(0, readable_bytes_max))
    topic += each == '.' || is_valid_name({&each, 1}) ? each : '_';
  return topic + "." + digest_text(name).substr(0, hash_digits);
}

std::string producer_of(std::string_view node) {
  const auto name = std::string{producer_prefix}.append(node);
  return is_valid_name(name) ? name : std::string{producer_prefix} + digest_text(node);
}

bool is_reserved(std::string_view name) {
  return name.starts_with("amq.") || name.starts_with(own_prefix);
}

std::optional<group_name> split_group(std::string_view name) {
  const auto slash = name.find('/');
  if (slash == std::string_view::npos || !is_valid_name(name.substr(0, slash)) ||
      !is_valid_name(name.substr(slash + 1)))
    return std::nullopt;
  return group_name{std::string{name.substr(0, slash)}, std::string{name.substr(slash + 1)}};
}

std::string escaped(std::string_view bytes) {
  std::string text;
  for (const char each : bytes) {
    const auto code = static_cast<unsigned char>(each);
    if (code >= 0x20 && code < 0x7F && each != '%')
      text += each;
    else
      text += {'%', hex_digits[code >> 4], hex_digits[code & 15]};
  }
  return text;
}

std::optional<std::string> unescaped(std::string_view text) { return percent_decoded(text); }

std::string named(std::string_view kind, std::string_view name) {
  std::string shown{name};
  std::ranges::replace_if(
      shown, [](unsigned char each) { return each < 0x20 || each == 0x7F; }, '?');
  return std::string{kind} + " '" + shown + "' in vhost '/'";
}

} // namespace waybill::amqp
