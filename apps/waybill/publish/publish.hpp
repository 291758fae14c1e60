// The settings of `waybill publish`.
#pragma once

#include "apps/waybill/publish/input_options.hpp"
#include "apps/waybill/publish/preparing.hpp"
#include "apps/waybill/tables/database_arguments.hpp"

namespace waybill::cli {

struct publish_settings {
  std::string topic, file = "-", key, tag, producer, receipts, unconfirmed;
  std::optional<std::string> body; ///< instead of a file
  input_choice input;
  std::vector<std::string> headers;
  std::optional<std::uint32_t> priority;
  std::optional<when> deliver_at, expires;
  bool whole = false, growing = false;
  std::uint32_t attempts = 4;
  int compress_level = 0; ///< 0: not at all
  std::optional<milliseconds> retry_interval, attempt_timeout, delivery_timeout;
  std::string outbox;                     ///< a database; empty: lines go to the broker at once
  std::optional<milliseconds> flush;      ///< how long the outbox sends after the last line
  std::optional<std::uint64_t> bytes_max; ///< of the outbox
  database_options db_options;
  prepare_settings prepare;
};

/// Reads the input, sends its lines, and tells how it went.
[[nodiscard]] status publish_lines(context& c, const publish_settings& s);

} // namespace waybill::cli
