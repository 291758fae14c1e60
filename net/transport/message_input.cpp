// A message is the number of its segments less one, their sizes in words, padding, and the
// segments.
#include "net/transport/message_input.hpp"

#include "storage/model/entry.hpp"
#include "storage/model/little_endian.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace waybill {

namespace {

constexpr std::uint64_t message_segments_max = 511; ///< as in Cap'n Proto's own readers
/// A large message's memory is touched only so far ahead of its bytes.
constexpr std::size_t input_step_bytes = 320u << 10;
/// Memory pools count a kept part, and not the rest of its message.
constexpr std::size_t uncounted_bytes_max = 512;

/// 0: its table of segments is incomplete.
std::uint64_t stated_message_bytes(std::string_view head) {
  if (head.size() < 8)
    return 0;
  const auto segments = std::uint64_t{little_endian::take<std::uint32_t>(head.data())} + 1;
  KJ_REQUIRE(segments <= message_segments_max, "Message has too many segments.");
  std::uint64_t bytes = little_endian::padded_to_8(4 * (segments + 1));
  if (head.size() < bytes)
    return 0;
  for (std::uint64_t each = 1; each <= segments; ++each)
    bytes += 8 * std::uint64_t{little_endian::take<std::uint32_t>(&head[4 * each])};
  return bytes;
}

} // namespace

std::optional<std::string_view> message_input::next(std::uint64_t bytes_max) {
  if (large_bytes_ > 0) {
    if (large_received_ < large_bytes_)
      return std::nullopt;
    large_received_ = 0;
    return std::string_view{large_}.substr(room_before_batch(std::exchange(large_bytes_, 0)));
  }
  if (!large_.empty())
    discard();
  const std::string_view unread{buffer_.data() + begin_, end_ - begin_};
  const auto bytes = stated_message_bytes(unread);
  KJ_REQUIRE(bytes <= bytes_max, "Message is too large.");
  if (bytes > buffer_.size())
    large_bytes_ = bytes;
  if (bytes == 0 || bytes > unread.size())
    return std::nullopt;
  begin_ += bytes;
  return std::string_view{unread.data(), bytes};
}

shared_bytes message_input::take(std::string_view part) {
  if (large_.empty() || large_.size() - part.size() > uncounted_bytes_max)
    return batch_with_room(part);
  return shared_bytes{std::exchange(large_, {})}.slice(part);
}

std::span<char> message_input::room() {
  if (begin_ < end_)
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  if (large_bytes_ == 0)
    return std::span{buffer_}.subspan(end_);
  const auto before = room_before_batch(large_bytes_);
  if (large_.empty()) {
    large_.reserve(before + large_bytes_);
    large_received_ = std::exchange(end_, 0);
    large_.append(before, '\0').append(buffer_.data(), large_received_);
  }
  large_.resize(before + std::min(large_bytes_, large_received_ + input_step_bytes));
  return std::span{large_}.subspan(before + large_received_);
}

void message_input::received(std::size_t bytes) {
  (large_bytes_ > 0 ? large_received_ : end_) += bytes;
}

} // namespace waybill
