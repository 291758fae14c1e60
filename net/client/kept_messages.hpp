// The messages that a producer has prepared, kept so that a decision that fails can hand them back.
#pragma once

#include "net/client/client.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <tuple>

namespace waybill::client_parts {

/// Forgets the oldest messages first, because another process may have decided them. Any thread.
class kept_messages {
public:
  static constexpr std::size_t messages_max = 10'000;

  explicit kept_messages(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  void keep(const receipt& prepared, outgoing_message m);
  /// Removes the message. None: it was never kept, or is forgotten.
  std::optional<outgoing_message> take(const receipt& prepared);

private:
  using place = std::tuple<std::uint32_t, message_offset, log_position>;
  std::optional<outgoing_message> remove(const place& at);

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::map<place, outgoing_message> messages_;
  std::deque<place> order_; ///< the oldest first; includes messages that were taken
  std::size_t bytes_ = 0;
};

} // namespace waybill::client_parts
