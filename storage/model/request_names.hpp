// The producer names under which nodes publish requests over HTTP and Kafka's batches. No client
// may open one. Source: docs/internals/format.md.
#pragma once

#include "storage/model/types.hpp"

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// The name of every request without a key. Nothing is remembered of these.
inline constexpr std::string_view request_producer = "waybill-http-request";

[[nodiscard]] inline std::string request_producer_of(const hash128& key) {
  return std::string{request_producer} + "." + to_string(key);
}

/// None: the name is not one of `request_producer_of`.
[[nodiscard]] inline std::optional<hash128> request_key_in(std::string_view name) {
  constexpr std::size_t digits = 16, first = request_producer.size() + 1;
  if (name.size() != first + 2 * digits || !name.starts_with(request_producer) ||
      name[first - 1] != '.')
    return std::nullopt;
  const auto read = [name](std::size_t at, std::uint64_t& into) {
    const auto half = name.substr(at, digits);
    return std::from_chars(half.begin(), half.end(), into, 16).ptr == half.end();
  };
  hash128 key;
  return read(first, key.high) && read(first + digits, key.low) ? std::optional{key} : std::nullopt;
}

[[nodiscard]] inline bool is_request_producer(std::string_view name) {
  return name == request_producer || request_key_in(name);
}

/// A session of this name takes Kafka's record batches. It stores those of an idempotent producer
/// under `kafka_producer_of`.
inline constexpr std::string_view kafka_producer = "waybill-kafka";

[[nodiscard]] inline std::string kafka_producer_of(std::uint64_t id) {
  return std::string{kafka_producer} + "." + std::to_string(id);
}

/// None: the name is not one of `kafka_producer_of`.
[[nodiscard]] inline std::optional<std::uint64_t> kafka_producer_in(std::string_view name) {
  if (!name.starts_with(kafka_producer) || !name.substr(kafka_producer.size()).starts_with('.'))
    return std::nullopt;
  name.remove_prefix(kafka_producer.size() + 1);
  std::uint64_t id = 0;
  const auto [end, error] = std::from_chars(name.begin(), name.end(), id);
  return end == name.end() && error == std::errc{} ? std::optional{id} : std::nullopt;
}

/// In the body of such a producer's entry, `opened` is Kafka's producer epoch, `number` the first
/// sequence, and `previous` the highest timestamp, or 0 if that is negative.
[[nodiscard]] inline bool is_kafka_producer(std::string_view name) {
  return name == kafka_producer || kafka_producer_in(name);
}

} // namespace waybill
