// A message's properties: the flags and the list of its content header, for the class `basic`.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace waybill::amqp {

/// In the order of the wire.
enum class property : std::uint8_t {
  content_type,
  content_encoding,
  headers,
  delivery_mode,
  priority,
  correlation_id,
  reply_to,
  expiration,
  message_id,
  timestamp,
  type,
  user_id,
  app_id,
  cluster_id
};

/// Each value is its bytes without a length in front, and points into bytes that outlive this.
class properties {
public:
  /// None: the bytes are malformed, or their headers are.
  [[nodiscard]] static std::optional<properties> read(std::string_view bytes);
  [[nodiscard]] std::string write() const;

  [[nodiscard]] std::optional<std::string_view>& operator[](property which) {
    return values_[static_cast<std::size_t>(which)];
  }
  [[nodiscard]] const std::optional<std::string_view>& operator[](property which) const {
    return values_[static_cast<std::size_t>(which)];
  }
  /// A table; empty if there is none.
  [[nodiscard]] std::string_view headers() const { return (*this)[property::headers].value_or(""); }

private:
  std::array<std::optional<std::string_view>, 14> values_{};
};

} // namespace waybill::amqp
