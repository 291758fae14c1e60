// Puts together what comes from another node: frames become messages again, within bounds that are
// looked at before any memory is taken. Pure. Source: docs/design.md, section 4 ("Links between
// nodes").
#pragma once

#include "actors/rules/links/link_frames.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace waybill {

class link_gathering {
public:
  struct bounds {
    std::uint64_t message_bytes_max = 0;
    std::uint64_t gathered_bytes_max = 0; ///< of messages that are not whole, as they announce
  };
  /// Takes a whole message, which is there until it returns. @returns why nothing more is to be
  /// read
  using taker = std::function<std::optional<std::string>(std::string_view)>;

  explicit link_gathering(bounds b) : bounds_{b} {}
  void widen(bounds b) { bounds_ = b; }

  struct outcome {
    std::size_t taken = 0;            ///< bytes; the others belong to a frame that is not whole
    std::optional<std::string> why{}; ///< the line is to be cut: a sentence for people
  };
  /// Reads all frames that are whole in `bytes`, and gives on each message that is whole with them.
  [[nodiscard]] outcome read(std::string_view bytes, const taker& take);

  /// Of messages that are not whole, as they announce.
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
};

} // namespace waybill
