// The settings of `waybill consume`, and its second mode: work for each message.
#pragma once

#include "apps/waybill/command.hpp"
#include "apps/waybill/tables/database_arguments.hpp"

#include <optional>
#include <string>

namespace waybill::cli {

struct consume_settings {
  std::string topic, from, format, ids, name;
  std::string named_group, instance; ///< as given
  std::string group;                 ///< on the node: with `broadcast`, the instance's own
  filter_request given_filter;
  std::string filter; ///< its expression; empty: whichever the group has
  bool broadcast = false;
  std::optional<milliseconds> expires;
  std::int32_t priority = 0;
  std::optional<std::uint64_t> max;
  std::optional<milliseconds> idle_exit;
  bool no_ack = false;
  std::optional<std::uint32_t> credit;
  std::string exec, worker, post; ///< one at most, and none of them with `sql`
  std::string output_to;          ///< a topic for the output of `exec`; empty: none
  std::string post_headers;       ///< a file; empty: none
  std::string inbox;              ///< a database; empty: none
  database_options db_options;
  std::vector<std::string> sql;
  /// Messages in a transaction of `sql`, or in a line of `worker`, which is then an array.
  std::optional<std::uint32_t> together;
  std::optional<milliseconds> exec_timeout;
  std::optional<int> never_again; ///< the exit or HTTP status that makes a dead letter at once
  std::uint32_t jobs = 1;
  /// False: messages are written out.
  [[nodiscard]] bool has_work() const {
    return !exec.empty() || !worker.empty() || !post.empty() || !sql.empty();
  }
  [[nodiscard]] bool as_json(const context& c) const {
    return format == "json" || (format.empty() && !has_work() && c.json_wanted);
  }
};

/// Has each message worked on, `jobs` at once. Success acknowledges. A failure is a nack, with the
/// last words of the work as its reason. @pre `s.has_work()`
[[nodiscard]] status consume_by_work(context& c, const consume_settings& s);
/// Writes the messages to standard output. @pre not `s.has_work()`
[[nodiscard]] status consume_to_output(context& c, const consume_settings& s);

} // namespace waybill::cli
