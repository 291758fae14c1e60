// The answers that only HTTP gives, beside those of the console's overview. Plain values: the
// program that prints the OpenAPI document links their tables without the node.
#pragma once

#include "net/admin/browsing.hpp"
#include "net/admin/tracing.hpp"

namespace waybill::api {

using admin::json_of;
using admin::raw_json;

/// The schemas of all answers, by name.
[[nodiscard]] json answer_schemas();

/// An object with `items`, to which the parts of a page are added.
[[nodiscard]] json items_json(json items);
/// The parts must be those that `answer_schemas` gives for this list.
template <class... Parts>
[[nodiscard]] json page_json(json items, const Parts&... parts) {
  auto page = items_json(std::move(items));
  (page.update(json_of(parts)), ...);
  return page;
}

struct next_page {
  std::string link{}; ///< empty: this is the last page
};
WAYBILL_HAS_TABLE(next_page);

// ---- Errors and sessions ------------------------------------------------------------------------

struct problem_answer {
  std::string type;
  std::string_view title;
  std::uint32_t status = 0;
  std::string_view code;
  bool retry = false;
  std::string_view detail, effect, remedy;
};
WAYBILL_HAS_TABLE(problem_answer);
/// What a failed publish, settle, decision or transaction adds to its problem.
struct problem_progress {
  std::string_view outcome{};
  std::optional<std::vector<std::optional<std::string>>> receipts{};
  std::optional<std::vector<std::string>> done{}, lost{};
  raw_json items{};
  std::string transaction{};
  std::optional<bool> leases_used{};
};
WAYBILL_HAS_TABLE(problem_progress);

struct session_answer {
  std::string_view user, by;
  std::vector<std::string> grants;
  std::string_view node;
  bool clustered = false;
  std::string_view access;
  bool bodies = false;
};
WAYBILL_HAS_TABLE(session_answer);
struct logout_answer {
  bool logged_out = true;
};
WAYBILL_HAS_TABLE(logout_answer);
struct live_frame {
  std::vector<std::pair<std::string, raw_json>> changed, failed;
};
WAYBILL_HAS_TABLE(live_frame);

// ---- Commands -----------------------------------------------------------------------------------

struct job_answer {
  std::string_view id, kind, subject;
  bool dry_run = false;
  std::string_view user, state;
  wall_time started{}, ended{};
  std::uint64_t done = 0;
  std::optional<std::uint64_t> total;
  std::uint64_t looked_at = 0;
  raw_json summary, results;
  std::uint64_t results_kept = 0, results_left_out = 0;
  raw_json problem;
};
WAYBILL_HAS_TABLE(job_answer);

struct shown_browsed {
  admin::browsed_view message;
  std::uint64_t body_bytes = 0;
  bool cut = false;
};
WAYBILL_HAS_TABLE(shown_browsed);
struct shown_gap {
  std::uint32_t partition = 0;
  std::uint64_t first = 0, last = 0;
  std::string says;
};
struct missing_partition {
  std::uint32_t partition = 0;
  std::string detail;
};
struct browse_summary {
  std::string newer;
  std::uint64_t looked_at = 0;
  std::vector<shown_gap> gaps;
  std::vector<missing_partition> missing;
};
WAYBILL_HAS_TABLE(browse_summary);
struct transaction_page {
  raw_json items;
  next_page next;
  std::vector<missing_partition> missing;
};
WAYBILL_HAS_TABLE(transaction_page);
struct shown_trace {
  admin::trace_view trace;
  raw_json message{};
  std::string not_shown{};
};
WAYBILL_HAS_TABLE(shown_trace);
struct search_notes {
  std::vector<std::string> notes;
};
WAYBILL_HAS_TABLE(search_notes);
struct scanned_letters {
  std::uint64_t looked_at = 0;
};
WAYBILL_HAS_TABLE(scanned_letters);
struct banned_node_list {
  std::vector<std::string> banned_nodes;
};
WAYBILL_HAS_TABLE(banned_node_list);

// ---- Messages -----------------------------------------------------------------------------------

struct published_messages {
  std::vector<std::string> receipts;
  bool repeated = false;
  std::string note{};
};
WAYBILL_HAS_TABLE(published_messages);
struct leased_message {
  admin::message_view message;
  std::string lease;
  wall_time until{};
};
WAYBILL_HAS_TABLE(leased_message);
struct taken_messages {
  raw_json messages;
  std::vector<std::uint32_t> created_in{};
};
WAYBILL_HAS_TABLE(taken_messages);
struct settled_leases {
  std::vector<std::string> done{}, lost{};
};
WAYBILL_HAS_TABLE(settled_leases);
struct transaction_answer {
  std::string_view outcome;
  std::string transaction;
  std::optional<std::vector<std::string>> receipts{};
  bool repeated = false;
  std::string detail{};
};
WAYBILL_HAS_TABLE(transaction_answer);

} // namespace waybill::api
