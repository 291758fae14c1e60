// Encodes and decodes the heads of frames, and finds the runs of an outgoing message.
#include "actors/rules/links/link_frames.hpp"

#include <algorithm>

namespace waybill {

namespace {

template <class Number>
void put_number(char*& to, Number x) {
  for (std::size_t i = 0; i < sizeof x; ++i, x >>= 8)
    *to++ = static_cast<char>(x & 0xff);
}

template <class Number>
Number take_number(const char*& from) {
  Number x = 0;
  for (std::size_t i = 0; i < sizeof x; ++i)
    x |= Number{static_cast<unsigned char>(*from++)} << (8 * i);
  return x;
}

} // namespace

std::array<char, link_head_bytes> encode(const link_frame& head) {
  std::array<char, link_head_bytes> bytes{};
  auto* to = bytes.data();
  put_number(to, head.lane);
  put_number(to, head.message);
  put_number(to, head.piece);
  return bytes;
}

link_frame decode_frame(std::string_view bytes) {
  const auto* from = bytes.data();
  link_frame head;
  head.lane = take_number<std::uint64_t>(from);
  head.message = take_number<std::uint32_t>(from);
  head.piece = take_number<std::uint32_t>(from);
  return head;
}

void link_message::refer(std::string_view large) {
  references_.push_back({size(), large, bytes.size()});
  referred_ += large.size();
}

std::string_view link_message::run(std::size_t at) const {
  const auto next = std::ranges::upper_bound(references_, at, {}, &reference::at);
  const std::size_t end = next == references_.end() ? size() : next->at;
  if (next == references_.begin())
    return {bytes.data() + at, end - at};
  const auto& before = *std::prev(next);
  const auto into = at - before.at;
  if (into < before.large.size())
    return before.large.substr(into);
  const auto written = before.written + into - before.large.size();
  return {bytes.data() + written, end - at};
}

} // namespace waybill
