// Integers and hashes at fixed places, as entries and the journal's frames hold them.
#pragma once

#include "storage/model/types.hpp"

#include <bit>
#include <cstdint>
#include <cstring>

namespace waybill::little_endian {

static_assert(std::endian::native == std::endian::little, "the bytes on disk are little-endian");

template <class Integer>
void put(char* at, Integer value) noexcept {
  std::memcpy(at, &value, sizeof value);
}

template <class Integer>
[[nodiscard]] Integer take(const char* at) noexcept {
  Integer value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

inline void put_hash(char* at, const hash128& hash) noexcept {
  put(at, hash.high);
  put(at + 8, hash.low);
}

[[nodiscard]] inline hash128 take_hash(const char* at) noexcept {
  return {take<std::uint64_t>(at), take<std::uint64_t>(at + 8)};
}

[[nodiscard]] constexpr std::size_t padded_to_8(std::size_t bytes) noexcept {
  return (bytes + 7) & ~std::size_t{7};
}

} // namespace waybill::little_endian
