// What waits to be sent to another node, and in which order it goes. Pure. Source: docs/design.md,
// section 4 ("Links between nodes").
#pragma once

#include "actors/rules/links/link_frames.hpp"

#include <deque>
#include <map>
#include <span>
#include <string>

namespace waybill {

/// Frames that go out together. It holds the messages that they are cut from.
class link_batch {
public:
  link_batch();
  link_batch(const link_batch&) = delete;
  link_batch& operator=(const link_batch&) = delete;

  /// What is not written yet, in its order.
  [[nodiscard]] std::span<const std::string_view> rest() const noexcept {
    return std::span{parts_}.subspan(first_);
  }
  [[nodiscard]] bool is_done() const noexcept { return first_ == parts_.size(); }
  /// The line has taken so many bytes more. @pre `rest` has them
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
  std::vector<link_message> sent_; ///< whole with this batch
};

/// A lane has a piece of its first message sent, then it is the next one's turn. Invariants: the
/// messages of a lane arrive in their order; the other node is never sent more unfinished messages
/// than it gathers.
class link_lanes {
public:
  /// @param gathered_bytes_max what the other node gathers; a message that is larger goes alone
  void begin(std::uint64_t gathered_bytes_max) { gathered_bytes_max_ = gathered_bytes_max; }
  /// An empty message is a sign of life. @pre `what` has less than 4 GiB; in the urgent lane it
  /// fits into a frame
  void push(link_lane lane, link_message what);
  /// Cuts the next frames into `to`. @pre `to` is done
  void take(link_batch& to);

  [[nodiscard]] bool is_empty() const noexcept { return urgent_.empty() && turns_.empty(); }
  /// Of messages that were not cut to their ends, with the memory that each takes beside.
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
  struct lane {
    std::deque<link_message> waiting;
    std::size_t sent = 0; ///< bytes of the first
  };
  /// @returns whether that was all of it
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
