// Why a channel or a connection is closed, as AMQP tells it to the client.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace waybill::amqp {

enum class reply : std::uint16_t {
  no_route = 312,
  connection_forced = 320,
  access_refused = 403,
  not_found = 404,
  resource_locked = 405,
  precondition_failed = 406,
  frame_error = 501,
  syntax_error = 502,
  command_invalid = 503,
  channel_error = 504,
  unexpected_frame = 505,
  resource_error = 506,
  not_allowed = 530,
  not_implemented = 540,
  internal_error = 541
};

struct refusal {
  reply code = reply::internal_error;
  std::string words;

  /// Otherwise only the channel closes.
  [[nodiscard]] bool closes_connection() const {
    return code < reply::access_refused || code > reply::precondition_failed;
  }
  /// `NOT_FOUND - no queue …`: valid UTF-8 if the words are, and 255 bytes at most.
  [[nodiscard]] std::string text() const;
};
/// None: the method was carried out.
using verdict = std::optional<refusal>;

/// What may pass closes the connection with 320, after which clients connect again.
[[nodiscard]] refusal refusal_of(const failure& why);

} // namespace waybill::amqp
