// Frames: cut out of the bytes that a client sends, and written for it.
// Source: the AMQP 0-9-1 specification, section 4.2.3.
#pragma once

#include "storage/amqp/refusal.hpp"
#include "storage/amqp/wire.hpp"

#include <variant>

namespace waybill::amqp {

inline constexpr std::string_view protocol_header{"AMQP\0\0\x09\x01", 8};
/// Of version 0-9. Some libraries send it and then speak 0-9-1, which RabbitMQ accepts.
inline constexpr std::string_view protocol_header_0_9{"AMQP\x01\x01\0\x09", 8};
inline constexpr std::size_t frame_overhead = 8; ///< type, channel, size and end
inline constexpr std::size_t frame_max_least = 4'096;

using channel_number = std::uint16_t;
enum class frame_type : std::uint8_t { method = 1, header = 2, body = 3, heartbeat = 8 };

/// Points into the input.
struct frame {
  frame_type type = frame_type::heartbeat;
  channel_number channel = 0;
  std::string_view payload;
};
/// The input ends within a frame, of which at least so many bytes are needed in all.
struct partial_frame {
  std::size_t bytes = 0;
};
/// Takes the first frame off `input`. An oversized frame is refused by its first seven bytes.
/// @param frame_max bytes of a whole frame. Many clients take it for the payload's, so a frame may
/// have `frame_overhead` more. A content header may not: no consumer could be sent it.
[[nodiscard]] std::variant<frame, partial_frame, refusal> cut_frame(std::string_view& input,
                                                                    std::size_t frame_max);

/// The class in the upper half, and the method in the lower.
enum class method_id : std::uint32_t {};
[[nodiscard]] constexpr method_id operator""_method(unsigned long long digits) {
  return method_id{static_cast<std::uint32_t>(digits / 1'000 << 16 | digits % 1'000)};
}
/// 0: the frame is no method, or too short for one.
[[nodiscard]] method_id id_of(const frame& what);

/// Writes one frame. Its size and its end are written when this object ends.
class frame_writer : public wire_writer {
public:
  frame_writer(std::string& out, frame_type type, channel_number channel);
  frame_writer(std::string& out, channel_number channel, method_id id);
  ~frame_writer();
  frame_writer(const frame_writer&) = delete;
  frame_writer& operator=(const frame_writer&) = delete;

private:
  std::size_t begin_;
};

/// The payload of a header frame.
struct content_header {
  std::uint64_t body_bytes = 0;
  std::string_view properties; ///< not checked yet
};
/// None: the payload is malformed, or of another class than `basic`.
[[nodiscard]] std::optional<content_header> read_content_header(std::string_view payload);
/// Whether the payload names another class than `basic`.
[[nodiscard]] bool is_of_other_class(std::string_view payload);

/// What the message weighs whose header frame begins `input`, which need not hold all of that
/// frame.
struct announced_content {
  std::uint64_t header_bytes = 0, body_bytes = 0;
};
/// None: another frame comes first, or too little of it is there.
[[nodiscard]] std::optional<announced_content> peek_content_header(std::string_view input);

struct content {
  std::string_view properties, body;
  /// A header frame cannot be cut.
  [[nodiscard]] bool fits(std::size_t frame_max) const;
};
/// What a header frame has room for. @pre `frame_max` >= `frame_max_least`
[[nodiscard]] std::size_t properties_bytes_max(std::size_t frame_max);
/// The header frame, and as many body frames as it takes. @pre `frame_max` > `frame_overhead`
void write_content(std::string& out, channel_number channel, const content& what,
                   std::size_t frame_max);

} // namespace waybill::amqp
