// Reads the values and the lists of words in a table.
#include "net/model/table.hpp"

#include <cstring>

namespace waybill::model {

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> all;
  while (!text.empty()) {
    const auto end = std::min(text.find(separator), text.size());
    all.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return all;
}

std::uint64_t load_number(const type& of, const void* value) {
  if (of.bytes == 1)
    return *static_cast<const std::uint8_t*>(value);
  if (of.bytes == 4 && of.is == kind::signed_integer)
    return static_cast<std::uint64_t>(*static_cast<const std::int32_t*>(value));
  if (of.bytes == 4)
    return *static_cast<const std::uint32_t*>(value);
  std::uint64_t bits = 0;
  std::memcpy(&bits, value, sizeof bits);
  return bits;
}

void store_number(const type& of, void* value, std::uint64_t bits) {
  if (of.bytes == 1)
    *static_cast<std::uint8_t*>(value) =
        static_cast<std::uint8_t>(std::min<std::uint64_t>(bits, UINT8_MAX));
  else if (of.bytes == 4 && of.is == kind::signed_integer)
    *static_cast<std::int32_t*>(value) = static_cast<std::int32_t>(bits);
  else if (of.bytes == 4)
    *static_cast<std::uint32_t*>(value) =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(bits, UINT32_MAX));
  else
    std::memcpy(value, &bits, sizeof bits);
}

} // namespace waybill::model
