// The frames between two nodes: at most 64 KiB each, with a piece of one message. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace waybill {

/// Messages of one lane go one after the other; lanes take turns. An actor's messages go in the
/// lane with its number.
using link_lane = std::uint64_t;
/// Goes before all other lanes, with small messages that must not wait: signs of life, greetings.
inline constexpr link_lane urgent_lane = 0;

struct link_frame {
  link_lane lane = urgent_lane;
  std::uint32_t message = 0; ///< bytes of the whole message; 0: a sign of life
  std::uint32_t piece = 0;   ///< bytes of the message in this frame
  friend bool operator==(const link_frame&, const link_frame&) = default;
};
inline constexpr std::size_t link_head_bytes = 16;
inline constexpr std::size_t piece_bytes_max = 64 * 1'024 - link_head_bytes;
[[nodiscard]] std::array<char, link_head_bytes> encode(const link_frame& head);
/// @pre `bytes` has a head's bytes at least
[[nodiscard]] link_frame decode_frame(std::string_view bytes);

/// An outgoing message. Its large parts are referred to, not copied.
class link_message {
public:
  std::vector<char> bytes; ///< written so far, without the large parts

  /// Appends `large` by reference. It must stay valid as long as the owner given to `keep` lives.
  void refer(std::string_view large);
  void keep(std::shared_ptr<const void> owner) { owner_ = std::move(owner); }
  [[nodiscard]] std::size_t size() const noexcept { return bytes.size() + referred_; }
  /// The longest contiguous run of bytes from `at` on. @pre `at` < size()
  [[nodiscard]] std::string_view run(std::size_t at) const;

private:
  struct reference {
    std::size_t at; ///< in the message
    std::string_view large;
    std::size_t written; ///< the size of `bytes` before this part
  };
  std::vector<reference> references_;
  std::size_t referred_ = 0;
  std::shared_ptr<const void> owner_;
};

} // namespace waybill
