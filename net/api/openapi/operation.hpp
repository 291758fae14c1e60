// The operations of the HTTP API. Requests are routed and read by these rows, and
// /v1/openapi.json is generated from them, so the document cannot differ from what the node takes.
#pragma once

#include "net/admin/argument.hpp"
#include "net/admin/json.hpp"

#include <array>

namespace waybill::api {

using admin::argument;
using admin::argument_list;
using admin::value_type;

struct operation {
  enum class answer_kind : std::uint8_t { object, list, job, other };
  /// A body that the handler parses itself.
  struct raw_body {
    std::string media_type;
    std::string_view schema; ///< JSON text
  };

  /// @param request `GET /v1/topics/{topic}`
  operation(std::string_view request, std::string_view operation_id, std::string_view sentence);

  operation& with_notes(std::string_view text);
  // These three append. The rows lose their targets.
  operation& with_query(const argument_list& rows);
  operation& with_body(const argument_list& rows);
  operation& with_headers(const argument_list& rows);
  operation& with_raw_body(std::string_view media_type, std::string_view schema);
  /// `limit` and `after`.
  operation& paged();
  /// `confirm` in the query. @param sentence says what its value must be
  operation& confirmed(std::string_view sentence);
  /// The same, and in the body as an alternative.
  operation& confirmed_in_body(std::string_view sentence);
  /// `if_new` in the query, for an operation that also succeeds with what exists.
  operation& creating();
  operation& without_login();

  /// @param schema a name in the document's components
  operation& returns(std::string_view schema);
  /// `items` and `next`.
  operation& returns_list(std::string_view item_schema);
  /// Status 202, with a `Job`. Adds `wait` to the body, or to the query if the body is raw.
  operation& returns_job();
  operation& returns_other(std::string_view media_type);

  std::string id, method, path, summary, notes, tag;
  argument_list variables, query, body, headers;
  std::vector<raw_body> raw_bodies;
  bool is_open = false; ///< nobody logs in for it
  bool needs_body = false;
  answer_kind answers_with = answer_kind::object;
  std::string answer;   ///< the name of a schema, or a media type
  std::string accepted; ///< what the same answer means with status 202; empty: it never has that

  // `all_operations` derives these two.
  argument_list arguments;          ///< of the path, the query and the body
  std::vector<std::string> columns; ///< the fields of its items, if it answers with a list
};

/// Made at the first call, and kept. Any thread.
[[nodiscard]] const std::vector<operation>& all_operations();
[[nodiscard]] json openapi_document();

class operation_table {
public:
  /// The reference is valid until the next call.
  operation& add(std::string_view request, std::string_view id, std::string_view summary);

  std::string tag; ///< of the operations that are added next
  std::vector<operation> rows;
};
void add_amqp_operations(operation_table& table);
void add_command_operations(operation_table& table);
void add_message_operations(operation_table& table);
void add_overview_operations(operation_table& table);
/// By name, the bodies of publishing and settling. Their handlers parse them without a table.
[[nodiscard]] json message_body_schemas();

// What a row and its handler both need.
/// The values of `sort`; the first is the default.
inline constexpr std::array<std::string_view, 10> topic_orders{
    "name", "worst", "waiting", "oldest", "in", "out", "dead", "held", "bytes", "partitions"};
inline constexpr std::array<std::string_view, 6> group_orders{"oldest", "name", "waiting",
                                                              "in",     "out",  "dead"};
/// The largest body of a message.
inline constexpr std::size_t whole_body_bytes = 16u << 20;
inline constexpr std::size_t watched_max = 16, request_key_bytes_max = 255;

} // namespace waybill::api
