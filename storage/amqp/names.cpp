// From AMQP's names to Waybill's, and to texts for records and errors.
#include "storage/amqp/names.hpp"

#include "storage/model/encodings.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/namesakes.hpp"
#include "storage/model/types.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::string_view hashed_prefix = "amqp.";
constexpr std::string_view own_prefix = "waybill.";
constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::size_t readable_bytes_max = 80;
constexpr std::size_t hash_digits = 24;
constexpr std::size_t vhost_bytes_shown = 32, vhost_hash_digits = 12;

std::string readable_part(std::string_view name) {
  std::string part;
  for (const char each : name)
    part += each == '.' || is_valid_name({&each, 1}) ? each : '_';
  return part;
}

} // namespace

std::string digest_text(std::string_view bytes) {
  const auto hash = hash_of(bytes);
  std::string text;
  for (const auto half : {hash.high, hash.low})
    for (int shift = 60; shift >= 0; shift -= 4)
      text += hex_digits[half >> shift & 15];
  return text;
}

/// The host's part has no dot, so that the pattern for `shop` does not cover `shop.test`.
std::string topic_prefix_of(std::string_view vhost) {
  if (vhost == default_vhost)
    return {};
  auto part = readable_part(vhost.substr(0, vhost_bytes_shown));
  std::ranges::replace(part, '.', '_');
  if (part != vhost || part.find("--") != std::string::npos)
    part += "--" + digest_text(vhost).substr(0, vhost_hash_digits);
  return std::string{vhost_topics} + part + ".";
}

std::string topic_of(std::string_view vhost, std::string_view name) {
  if (name.starts_with(reply_queue) && name.ends_with("==")) // so that one grant names them all
    name.remove_suffix(2);
  const auto prefix = topic_prefix_of(vhost);
  if (is_valid_name(name) && !name.starts_with(hashed_prefix) && !name.starts_with(own_prefix))
    if (auto topic = prefix + std::string{name}; is_valid_name(topic))
      return topic;
  return prefix + std::string{hashed_prefix} +
         readable_part(name.substr(0, readable_bytes_max - prefix.size())) + "." +
         digest_text(name).substr(0, hash_digits);
}

std::string second_topic_of(std::string_view vhost, std::string_view name) {
  return topic_of(vhost, name).append(second_queue_suffix);
}

bool may_rename_queue(std::string_view topic) {
  return topic.starts_with(hashed_prefix) || topic.starts_with(vhost_topics) ||
         topic.ends_with(second_queue_suffix);
}

std::string plain_topic_of(std::string_view vhost, std::string_view topic) {
  return topic_prefix_of(vhost).append(topic);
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

std::string named(std::string_view kind, std::string_view name, std::string_view vhost) {
  auto shown = std::string{name} + "' in vhost '" + std::string{vhost};
  std::ranges::replace_if(
      shown, [](unsigned char each) { return each < 0x20 || each == 0x7F; }, '?');
  return std::string{kind} + " '" + shown + "'";
}

} // namespace waybill::amqp
