// Checks incoming frames against the bounds, and joins their pieces lane by lane.
#include "actors/rules/links/link_gathering.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

/// What is wrong with a frame, by its head alone.
std::optional<std::string> link_gathering::refuse(const link_frame& head) const {
  if (head.message == 0 && head.piece == 0 && head.lane == urgent_lane)
    return std::nullopt; // a sign of life
  const auto known = parts_.find(head.lane);
  const auto there = known == parts_.end() ? 0 : known->second.bytes.size();
  // Only a message's last piece may be short, so a sender cannot begin millions of small messages.
  if (head.message == 0 || (there > 0 && head.message != known->second.announced) ||
      head.piece != std::min<std::size_t>(piece_bytes_max, head.message - there))
    return "received data that is not a frame from another node";
  if (there > 0)
    return std::nullopt;
  if (head.message > bounds_.message_bytes_max)
    return "a message of " + std::to_string(head.message) +
           " bytes was announced, and the limit is " + std::to_string(bounds_.message_bytes_max) +
           " (links.message-bytes-max)";
  if (head.piece < head.message && gathered_ + head.message > bounds_.gathered_bytes_max)
    return "incomplete messages total " + std::to_string(gathered_ + head.message) +
           " bytes, and the limit is " + std::to_string(bounds_.gathered_bytes_max) +
           " (links.gathered-bytes-max)";
  return std::nullopt;
}

std::optional<std::string> link_gathering::add(const link_frame& head, std::string_view piece,
                                               const taker& take) {
  if (head.message == 0)
    return std::nullopt;
  if (head.piece == head.message)
    return take(piece);
  const auto [at, is_new] = parts_.try_emplace(head.lane);
  auto& all = at->second;
  if (is_new) {
    all.announced = head.message;
    gathered_ += head.message;
  }
  // Memory follows the bytes that have arrived, not the size that was announced.
  if (all.bytes.capacity() < head.message && all.bytes.size() + piece.size() >= head.message / 8)
    all.bytes.reserve(head.message);
  all.bytes += piece;
  if (all.bytes.size() < head.message)
    return std::nullopt;
  joined_ = shared_bytes{std::move(all.bytes)};
  gathered_ -= head.message;
  parts_.erase(at);
  auto why = take(joined_.view());
  joined_ = {};
  return why;
}

link_gathering::outcome link_gathering::read(std::string_view bytes, const taker& take) {
  outcome done;
  while (bytes.size() - done.taken >= link_head_bytes) {
    const auto rest = bytes.substr(done.taken);
    const auto head = decode_frame(rest);
    done.why = refuse(head);
    if (done.why || rest.size() < link_head_bytes + head.piece)
      return done;
    done.taken += link_head_bytes + head.piece;
    done.why = add(head, rest.substr(link_head_bytes, head.piece), take);
    if (done.why)
      return done;
  }
  return done;
}

} // namespace waybill
