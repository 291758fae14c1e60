// Numbers and texts as AMQP 0-9-1 writes them: big-endian, each text behind its length.
// Source: the AMQP 0-9-1 specification, section 4.2.5.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill::amqp {

inline constexpr std::size_t short_text_max = 255;

/// Past the end everything reads as zero or empty, and `good` is false. Texts point into the bytes.
class wire_reader {
public:
  explicit wire_reader(std::string_view bytes) : rest_{bytes} {}
  [[nodiscard]] bool good() const { return good_; }
  /// All bytes were read, and none was missing.
  [[nodiscard]] bool whole() const { return good_ && rest_.empty(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  void fail() { good_ = false; }

  std::string_view bytes(std::size_t count) {
    if (count > rest_.size()) {
      good_ = false;
      return {};
    }
    const auto some = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return some;
  }
  std::uint64_t number(std::size_t width) {
    std::uint64_t value = 0;
    for (const char each : bytes(width))
      value = value << 8 | static_cast<unsigned char>(each);
    return value;
  }
  std::uint8_t u8() { return static_cast<std::uint8_t>(number(1)); }
  std::uint16_t u16() { return static_cast<std::uint16_t>(number(2)); }
  std::uint32_t u32() { return static_cast<std::uint32_t>(number(4)); }
  std::uint64_t u64() { return number(8); }
  std::string_view short_text() { return bytes(u8()); }
  std::string_view long_text() { return bytes(u32()); }

private:
  std::string_view rest_;
  bool good_ = true;
};

/// Appends to a string that outlives it.
class wire_writer {
public:
  explicit wire_writer(std::string& out) : out_{out} {}

  wire_writer& bytes(std::string_view some) {
    out_.append(some);
    return *this;
  }
  wire_writer& u8(std::uint8_t value) { return number<1>(value); }
  wire_writer& u16(std::uint16_t value) { return number<2>(value); }
  wire_writer& u32(std::uint32_t value) { return number<4>(value); }
  wire_writer& u64(std::uint64_t value) { return number<8>(value); }
  /// A longer text than `short_text_max` is cut.
  wire_writer& short_text(std::string_view text) {
    text = text.substr(0, short_text_max);
    return u8(static_cast<std::uint8_t>(text.size())).bytes(text);
  }
  wire_writer& long_text(std::string_view text) {
    return u32(static_cast<std::uint32_t>(text.size())).bytes(text);
  }

protected:
  std::string& out_;

private:
  template <int Width>
  wire_writer& number(std::uint64_t value) {
    for (int i = Width - 1; i >= 0; --i)
      out_.push_back(static_cast<char>(value >> (8 * i)));
    return *this;
  }
};

} // namespace waybill::amqp
