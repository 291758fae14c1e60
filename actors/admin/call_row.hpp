// What the frontend knows of the calls that an admin session serves. Plain values.
// Source: docs/internals/calls.md.
#pragma once

#include "actors/rules/access/grants.hpp"
#include "net/model/request.hpp"

#include <vector>

namespace waybill {

class admin_exchange;
struct topic_deletion;

/// Who makes a call.
struct admin_caller {
  std::string name{}; ///< for the trash; empty: the node, or a client that needed no login
  std::string login{};
  std::span<const grant> grants{};
  std::shared_ptr<const void> users{}; ///< owns `grants`; null: the node, which needs none

  [[nodiscard]] bool is_node() const { return !users; }
  [[nodiscard]] bool may(const need& what) const { return is_node() || allows(grants, what); }
};

/// A use of topics that the access log records, though not for every call.
enum class logged_use : std::uint8_t { none, browse, backup, decide, fetch };

/// What the frontend checks and records before it passes a client's request on.
struct call_terms {
  std::vector<need> needs{}; ///< all are required
  std::string logged{};      ///< as the command line would say it; empty: no line of its own
  std::optional<failure> refusal{};
  logged_use use = logged_use::none;
  bool is_listing = false;                   ///< its answer may be large, so such calls take turns
  std::uint32_t new_partitions = 0;          ///< count against the user's limit
  bool deletes_topic = false;                ///< the one of its first need
  bool grows_topic = false;                  ///< `new_partitions` replace those that it has
  std::optional<std::size_t> inline_bytes{}; ///< set: the caller's thread may run the session
};

/// One call: its request, its terms, and its handler.
struct call_row {
  const model::call_info* call;
  call_terms (*terms)(const void* request, const admin_caller& caller);
  void (*serve)(const void* request, const admin_exchange& exchange);
};

[[nodiscard]] const std::vector<call_row>& call_rows();
/// Null: no admin session serves the call.
[[nodiscard]] const call_row* row_of(const model::call_info& call);
/// False only if it is known to be a read or a dry run.
[[nodiscard]] bool may_change(const model::any_request& request);

/// A request on its way to an admin session.
struct admin_request {
  model::any_request request;
  admin_caller caller{};
  /// If the call deletes or grows a topic: what the trash would keep of the topic's queue.
  std::shared_ptr<const topic_deletion> deletion{};
  std::optional<std::size_t> inline_bytes{}; ///< as in `call_terms`
};
using admin_request_ptr = std::shared_ptr<const admin_request>;

/// The refusal of a list with more than `most` items.
[[nodiscard]] failure too_many(const char* items, std::size_t most);

} // namespace waybill
