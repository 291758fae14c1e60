// The messages that wait to be sent to another node, and their order. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/links/link_frames.hpp"

#include <deque>
#include <map>
#include <span>
#include <string>

namespace waybill {

/// Frames that go out together. The batch holds the messages that they are cut from.
class link_batch {
public:
  link_batch();
  link_batch(const link_batch&) = delete;
  link_batch& operator=(const link_batch&) = delete;

  /// The bytes that are not written yet, in order.
  [[nodiscard]] std::span<const std::string_view> rest() const noexcept {
    return std::span{parts_}.subspan(first_);
  }
  [[nodiscard]] bool is_done() const noexcept { return first_ == parts_.size(); }
  /// The line has taken `count` more bytes. @pre `rest` has that many
  void written(std::size_t count);

private:
  friend class link_lanes;
  [[nodiscard]] bool has_room() const noexcept;
  void clear();
  void add(std::string_view run);
  void add_copy(std::string_view run);

  std::string copied_; ///< small runs, together; never grows beyond what was reserved
  std::vector<std::string_view> parts_;
  std::size_t first_ = 0;
  std::size_t bytes_ = 0;
  std::vector<link_message> sent_; ///< the messages that this batch finishes
};

/// Lanes take turns, and each sends one piece of its first message. Invariants: the messages of a
/// lane arrive in order; unfinished messages never exceed the other node's limit for gathering.
class link_lanes {
public:
  /// @param gathered_bytes_max the other node's limit; a larger message goes alone
  void begin(std::uint64_t gathered_bytes_max) { gathered_bytes_max_ = gathered_bytes_max; }
  /// An empty message is a sign of life. @pre `what` has less than 4 GiB; in the urgent lane it
  /// fits into a frame
  void push(link_lane lane, link_message what);
  /// Cuts the next frames into `to`. @pre `to` is done
  void take(link_batch& to);

  [[nodiscard]] bool is_empty() const noexcept { return urgent_.empty() && turns_.empty(); }
  /// The bytes of the messages that are not fully cut into frames, plus each one's overhead in
  /// memory.
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
  struct lane {
    std::deque<link_message> waiting;
    std::size_t sent = 0; ///< bytes of the first
  };
  /// @returns whether that was the message's last piece
  bool cut(link_lane number, const link_message& from, std::size_t& sent, link_batch& to);
  [[nodiscard]] bool may_begin(const link_message& what) const;

  std::uint64_t gathered_bytes_max_ = 0;
  std::uint64_t begun_ = 0; ///< bytes of messages that were begun, in pieces
  std::uint64_t bytes_ = 0;
  std::deque<link_message> urgent_;
  std::map<link_lane, lane> lanes_;
  std::deque<link_lane> turns_;
};

} // namespace waybill
