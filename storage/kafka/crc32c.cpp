// Both implementations take eight bytes a step.
#include "storage/kafka/crc32c.hpp"

#include "storage/model/little_endian.hpp"

#include <array>

namespace waybill::kafka {

namespace {

/// Table n has the remainder of each byte that is followed by n zero bytes.
constexpr auto crc_tables = [] {
  constexpr std::uint32_t polynomial = 0x82f63b78;
  std::array<std::array<std::uint32_t, 256>, 8> tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    auto crc = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit)
        crc = (crc >> 1) ^ ((crc & 1) * polynomial);
      table[byte] = crc;
    }
  }
  return tables;
}();

std::uint32_t finish_crc(std::uint32_t crc, std::string_view rest) {
  for (const char byte : rest)
    crc = (crc >> 8) ^ crc_tables[0][(crc ^ static_cast<std::uint8_t>(byte)) & 0xff];
  return ~crc;
}

#ifdef __x86_64__
/// The instruction takes three cycles, and one can start in each. So three stripes run side by
/// side.
constexpr std::size_t crc_stripe_bytes = 512;

/// Table n has what a stripe of zeros makes of byte n of a remainder.
constexpr auto stripe_tables = [] {
  std::array<std::array<std::uint32_t, 256>, 4> tables{};
  for (unsigned bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = 1u << bit;
    for (std::size_t zeros = 0; zeros < crc_stripe_bytes; ++zeros)
      crc = (crc >> 8) ^ crc_tables[0][crc & 0xff];
    for (unsigned byte = 0; byte < 256; ++byte)
      tables[bit / 8][byte] ^= (byte >> bit % 8 & 1) * crc;
  }
  return tables;
}();

std::uint64_t past_stripe(std::uint64_t crc) {
  return stripe_tables[0][crc & 0xff] ^ stripe_tables[1][crc >> 8 & 0xff] ^
         stripe_tables[2][crc >> 16 & 0xff] ^ stripe_tables[3][crc >> 24];
}

[[gnu::target("sse4.2")]] std::uint32_t crc32c_by_instruction(std::string_view bytes) {
  std::uint64_t crc = 0xffffffff;
  for (; bytes.size() >= 3 * crc_stripe_bytes; bytes.remove_prefix(3 * crc_stripe_bytes)) {
    const auto word = [&bytes](std::size_t at) {
      return little_endian::take<std::uint64_t>(&bytes[at]);
    };
    std::uint64_t second = 0, third = 0;
    for (std::size_t at = 0; at < crc_stripe_bytes; at += 8) {
      crc = __builtin_ia32_crc32di(crc, word(at));
      second = __builtin_ia32_crc32di(second, word(at + crc_stripe_bytes));
      third = __builtin_ia32_crc32di(third, word(at + 2 * crc_stripe_bytes));
    }
    crc = past_stripe(past_stripe(crc) ^ second) ^ third;
  }
  for (; bytes.size() >= 8; bytes.remove_prefix(8))
    crc = __builtin_ia32_crc32di(crc, little_endian::take<std::uint64_t>(bytes.data()));
  return finish_crc(static_cast<std::uint32_t>(crc), bytes);
}
#endif

} // namespace

std::uint32_t crc32c(std::string_view bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2"))
    return crc32c_by_instruction(bytes);
#endif
  return crc32c_by_table(bytes);
}

std::uint32_t crc32c_by_table(std::string_view bytes) {
  std::uint32_t crc = 0xffffffff;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    const auto word = little_endian::take<std::uint64_t>(bytes.data()) ^ crc;
    crc = 0;
    for (std::size_t i = 0; i < 8; ++i)
      crc ^= crc_tables[7 - i][(word >> (8 * i)) & 0xff];
  }
  return finish_crc(crc, bytes);
}

} // namespace waybill::kafka
