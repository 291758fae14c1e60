// The bytes around a payload, and around a message's content.
#include "net/amqp/rules/frames.hpp"

namespace waybill::amqp {

namespace {

constexpr std::size_t head_bytes = 7;
constexpr char frame_end = '\xCE';
constexpr std::uint16_t basic_class = 60;
constexpr std::size_t header_overhead = 12; ///< class, weight and the body's size

bool is_known(frame_type type) {
  return type == frame_type::method || type == frame_type::header || type == frame_type::body ||
         type == frame_type::heartbeat;
}

} // namespace

std::variant<frame, partial_frame, refusal> cut_frame(std::string_view& input,
                                                      std::size_t frame_max) {
  if (input.size() < head_bytes)
    return partial_frame{frame_overhead};
  wire_reader in{input};
  const auto type = static_cast<frame_type>(in.u8());
  const auto channel = in.u16();
  const std::size_t size = std::size_t{in.u32()} + frame_overhead;
  if (!is_known(type))
    return refusal{reply::frame_error,
                   "a frame has the unknown type " + std::to_string(static_cast<unsigned>(type))};
  if (size > frame_max + (type == frame_type::header ? 0 : frame_overhead))
    return refusal{reply::frame_error, "a frame has " + std::to_string(size) +
                                           " bytes, and the frame-max of this connection is " +
                                           std::to_string(frame_max)};
  if (input.size() < size)
    return partial_frame{size};
  if (input[size - 1] != frame_end)
    return refusal{reply::frame_error, "a frame does not end at its declared size"};
  const frame found{type, channel, input.substr(head_bytes, size - frame_overhead)};
  input.remove_prefix(size);
  return found;
}

method_id id_of(const frame& what) {
  return method_id{what.type == frame_type::method ? wire_reader{what.payload}.u32() : 0};
}

frame_writer::frame_writer(std::string& out, frame_type type, channel_number channel)
    : wire_writer{out}, begin_{out.size()} {
  u8(static_cast<std::uint8_t>(type)).u16(channel).u32(0);
}

frame_writer::frame_writer(std::string& out, channel_number channel, method_id id)
    : frame_writer{out, frame_type::method, channel} {
  u32(static_cast<std::uint32_t>(id));
}

frame_writer::~frame_writer() {
  const auto size = out_.size() - begin_ - head_bytes;
  for (std::size_t i = 0; i < 4; ++i)
    out_[begin_ + head_bytes - 1 - i] = static_cast<char>(size >> (8 * i));
  out_.push_back(frame_end);
}

std::optional<content_header> read_content_header(std::string_view payload) {
  wire_reader in{payload};
  const auto of_class = in.u16();
  in.u16(); // the weight is unused
  const auto body_bytes = in.u64();
  if (!in.good() || of_class != basic_class)
    return std::nullopt;
  return content_header{body_bytes, in.rest()};
}

bool is_of_other_class(std::string_view payload) {
  wire_reader in{payload};
  return in.u16() != basic_class && in.good();
}

std::optional<announced_content> peek_content_header(std::string_view input) {
  wire_reader in{input};
  if (static_cast<frame_type>(in.u8()) != frame_type::header)
    return std::nullopt;
  in.u16(); // the channel
  const auto header_bytes = in.u32();
  in.u32(); // class and weight
  const auto body_bytes = in.u64();
  return in.good() ? std::optional{announced_content{header_bytes, body_bytes}} : std::nullopt;
}

std::size_t properties_bytes_max(std::size_t frame_max) {
  return frame_max - frame_overhead - header_overhead;
}

bool content::fits(std::size_t frame_max) const {
  return frame_overhead + header_overhead + properties.size() <= frame_max;
}

void write_content(std::string& out, channel_number channel, const content& what,
                   std::size_t frame_max) {
  frame_writer{out, frame_type::header, channel}
      .u16(basic_class)
      .u16(0)
      .u64(what.body.size())
      .bytes(what.properties);
  const auto piece = frame_max - frame_overhead;
  for (std::size_t at = 0; at < what.body.size(); at += piece)
    frame_writer{out, frame_type::body, channel}.bytes(what.body.substr(at, piece));
}

} // namespace waybill::amqp
