// Joins the frames from another node into messages. Bounds are checked before any memory is taken.
// Pure. Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/links/link_frames.hpp"
#include "storage/model/types.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace waybill {

class link_gathering {
public:
  struct bounds {
    std::uint64_t message_bytes_max = 0;
    std::uint64_t gathered_bytes_max = 0; ///< the announced sizes of unfinished messages
  };
  /// Takes a whole message, which is valid only during the call. @returns a reason to stop reading
  using taker = std::function<std::optional<std::string>(std::string_view)>;

  explicit link_gathering(bounds b) : bounds_{b} {}
  void widen(bounds b) { bounds_ = b; }

  struct outcome {
    std::size_t taken = 0;            ///< bytes; the rest belong to an incomplete frame
    std::optional<std::string> why{}; ///< the line is to be cut: a sentence for people
  };
  /// Reads all complete frames in `bytes`, and passes each message that they finish to `take`.
  [[nodiscard]] outcome read(std::string_view bytes, const taker& take);

  /// During a call of the taker: the message, if it came in pieces. Its parts may be kept.
  [[nodiscard]] const shared_bytes& joined() const noexcept { return joined_; }
  /// The announced bytes of the unfinished messages.
  [[nodiscard]] std::uint64_t gathered() const noexcept { return gathered_; }

private:
  [[nodiscard]] std::optional<std::string> refuse(const link_frame& head) const;
  std::optional<std::string> add(const link_frame& head, std::string_view piece, const taker& take);

  struct part {
    std::uint32_t announced = 0;
    std::string bytes;
  };
  bounds bounds_;
  std::uint64_t gathered_ = 0;
  std::map<link_lane, part> parts_;
  shared_bytes joined_;
};

} // namespace waybill
