// The settings of `waybill consume`, and its second mode: a user's command for each message.
#pragma once

#include "apps/waybill/command.hpp"

#include <optional>
#include <string>

namespace waybill::cli {

struct consume_settings {
  std::string topic, group, from, format, ids, name;
  std::optional<std::uint64_t> max;
  std::optional<milliseconds> idle_exit;
  bool no_ack = false;
  std::optional<std::uint32_t> credit;
  std::string exec; ///< empty: messages are written out
  std::optional<milliseconds> exec_timeout;
  std::optional<int> never_again; ///< the exit status that makes a dead letter at once
  std::uint32_t jobs = 1;
  [[nodiscard]] bool as_json(const context& c) const {
    return format == "json" || (format.empty() && exec.empty() && c.json_wanted);
  }
};

/// Runs the command for each message, `jobs` at once. Exit status 0 acknowledges. Anything else is
/// a nack, with the command's last words as its reason.
[[nodiscard]] status consume_by_command(context& c, const consume_settings& s);

} // namespace waybill::cli
