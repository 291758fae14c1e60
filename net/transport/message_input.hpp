// Splits a connection's bytes into Cap'n Proto messages. No I/O. Source: Cap'n Proto's "Encoding
// Spec", on serialization over a stream.
#pragma once

#include "storage/model/types.hpp"

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace waybill {

/// Small messages share one buffer, so one read brings many. A large one gets memory of its own.
class message_input {
public:
  /// The next whole message, aligned to a word and valid until the next call. None: read into
  /// `room`.
  /// @throws kj::Exception: the bytes are no message, or one above `bytes_max`
  [[nodiscard]] std::optional<std::string_view> next(std::uint64_t bytes_max);
  /// Keeps a part of that message, as `batch_with_room` does, but without a copy if the part is
  /// nearly all of a large message. The message is invalid afterwards.
  [[nodiscard]] shared_bytes take(std::string_view part);

  /// Never empty. It does not reach beyond a large message. @pre `next` has given none
  [[nodiscard]] std::span<char> room();
  void received(std::size_t bytes);
  /// Frees a large message, when nothing more is read.
  void discard() { std::string{}.swap(large_); }

  /// The size of the large message that `next` has not given yet; 0: there is none.
  [[nodiscard]] std::size_t large_bytes() const { return large_bytes_; }
  [[nodiscard]] bool is_amid_message() const { return large_bytes_ > 0 || begin_ < end_; }

private:
  alignas(std::uint64_t) std::array<char, 4u << 10> buffer_{};
  std::size_t begin_ = 0, end_ = 0; ///< of the unread bytes in `buffer_`
  std::string large_;               ///< `room_before_batch`, and then the message
  std::size_t large_bytes_ = 0, large_received_ = 0;
};

} // namespace waybill
