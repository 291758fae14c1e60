// Keys and values of the small store (storage/state_db), as bytes. Layout:
// docs/internals/format.md.
#pragma once

#include "storage/state_db.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace waybill::state_key {

/// The first byte of a key is its kind; numbers on disk keep their meaning.
enum kind : char {
  copy = 'c',
  filling = 'f',
  promise = 'e',
  checkpoint = 'k',
  dropped = 'd',
  dead_letter = 'l',
  ended = 'x',
  generation = 'g',
  sequence = 's',
  record = 'r',
};
[[nodiscard]] std::string of(kind what, const partition_id& partition);
[[nodiscard]] std::string of_ended(const partition_id& partition, copy_id copy);
[[nodiscard]] std::string of_generation(std::uint64_t number);
[[nodiscard]] std::string of_sequence();
[[nodiscard]] std::string of_record(const std::string& key);
/// The key prefix of a copy's dead letters; a group follows.
[[nodiscard]] std::string of_letters(const partition_id& partition, copy_id copy);
/// The key prefix of a group's dead letters; an offset follows.
[[nodiscard]] std::string of_dead_letters(const partition_id& partition, copy_id copy,
                                          const std::string& group);
[[nodiscard]] std::string of_dead_letter(const partition_id& partition, copy_id copy,
                                         const std::string& group, message_offset offset);

} // namespace waybill::state_key

namespace waybill {

[[nodiscard]] std::string encode_state(const copy_record& r);
[[nodiscard]] std::string encode_state(const checkpoint& c);
[[nodiscard]] std::string encode_state(const dropped_books& d);
[[nodiscard]] std::string encode_state(const generation_record& g);
/// Decodes any of these types. Nothing: the bytes are no such value.
template <class T>
[[nodiscard]] std::optional<T> decode_state(std::string_view bytes);
template <>
std::optional<copy_record> decode_state(std::string_view bytes);
template <>
std::optional<checkpoint> decode_state(std::string_view bytes);
template <>
std::optional<dropped_books> decode_state(std::string_view bytes);
template <>
std::optional<generation_record> decode_state(std::string_view bytes);

} // namespace waybill
