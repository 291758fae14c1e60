// The operations for logging in, publishing, consuming and transactions.
#include "net/api/openapi/operation.hpp"

#include "net/admin/requests.hpp"

namespace waybill::api {

namespace {

constexpr std::string_view settle_notes =
    "200: all leases were processed. Otherwise the problem has `done` and `lost`; with 409 "
    "lease_lost, each lease is in one of them.";
constexpr std::string_view decision_notes =
    "200: every message has this outcome, from this request or an earlier one. Otherwise the "
    "problem has each result in `items`; 409 already_decided means the opposite outcome.";
constexpr std::string_view message_list_schema =
    R"({"type": "array", "items": {"$ref": "#/components/schemas/MessageToPublish"}})";
constexpr std::string_view body_schemas = R"({
  "MessageToPublish": {
    "type": "object",
    "description": "A line of `waybill export` also fits. Missing fields are taken from the query.",
    "properties": {
      "key": {"type": "string"}, "key_base64": {"type": "string"},
      "headers": {"oneOf": [{"type": "array", "items": {"$ref": "#/components/schemas/SentHeader"}},
                            {"type": "object", "additionalProperties": {"type": "string"}}]},
      "body": {"type": "string"}, "body_base64": {"type": "string"},
      "deliver_at": {"type": "string"}, "expires": {"type": "string"},
      "tag": {"type": "string", "description": "Sets the header `tag`"},
      "prepare": {"type": "string",
                  "description": "GROUP/ID of its transaction; all messages have one, or none"}}},
  "TransactionRequest": {
    "type": "object", "additionalProperties": false,
    "properties": {
      "messages": {"type": "array", "items": {"$ref": "#/components/schemas/TransactionMessage"}},
      "acks": {"type": "array", "items": {"$ref": "#/components/schemas/TransactionAck"}}}},
  "TransactionAck": {
    "type": "object", "additionalProperties": false, "required": ["topic", "group", "leases"],
    "properties": {"topic": {"type": "string"}, "group": {"type": "string"},
                   "leases": {"type": "array", "items": {"type": "string"}}}},
  "SentHeader": {
    "type": "object", "additionalProperties": false, "required": ["name"],
    "properties": {"name": {"type": "string"}, "name_base64": {"type": "string"},
                   "value": {"type": "string"}, "value_base64": {"type": "string"}}},
  "LeaseList": {"oneOf": [
    {"type": "array", "items": {"type": "string"}},
    {"type": "object", "additionalProperties": false, "required": ["leases"],
     "properties": {"leases": {"type": "array", "items": {"type": "string"}}}}]}
})";

argument idempotency_key() {
  return argument{"Idempotency-Key", value_type::text,
                  "A retry with this key returns the original receipts, for at least ten minutes"}
      .within({1, request_key_bytes_max});
}

operation& add_settling(operation_table& table, const std::string& verb, std::string_view id,
                        std::string_view summary) {
  auto& row = table.add("POST /v1/topics/{topic}/groups/{group}/" + verb, id, summary);
  row.needs_body = true;
  return row.with_notes(settle_notes)
      .with_raw_body("text/plain", R"({"type": "string", "description": "One lease per line"})")
      .with_raw_body("application/json", R"({"$ref": "#/components/schemas/LeaseList"})")
      .returns("SettledLeases");
}

void add_session_operations(operation_table& table) {
  table.tag = "session";
  table.add("GET /v1/openapi.json", "getDescription", "This description")
      .without_login()
      .returns_other("application/json");
  table.add("GET /v1/session", "getSession", "Show the current user, and what this node allows")
      .returns("Session");
  table
      .add("POST /v1/session", "logIn",
           "Exchange the credentials in Authorization for a cookie that lasts 12 hours")
      .returns("Session");
  table.add("DELETE /v1/session", "logOut", "Clear the cookie, and revoke its token")
      .returns("LogOutAnswer");
  table.add("GET /v1/live", "watch", "Stream lists whenever they change, at most once a second")
      .with_notes("Server-sent events, or a WebSocket. Each event or message is a LiveFrame. Over "
                  "a WebSocket, {\"watch\": [...]} replaces what is watched.")
      .with_query({argument{"watch", value_type::text, "A path below /v1, such as alarms"}.list(
          watched_max)})
      .returns_other("text/event-stream");
}

void add_publish_operations(operation_table& table) {
  table.tag = "messages";
  using enum value_type;
  std::string tag;
  std::optional<transaction_name> transaction;
  table
      .add("POST /v1/topics/{topic}/messages", "publishMessages",
           "Publish, and get a receipt for each message")
      .with_notes("200: every message has its receipt. Otherwise the problem has `outcome`, and "
                  "`receipts` if the messages could be read.")
      .with_query(
          {argument{"as", text,
                    "The format of the body: one message, one message per line, or a JSON list"}
               .one_of({"one", "lines", "json"})
               .by_default("one"),
           {"key", text, "The messages' key, which selects the partition"},
           argument{"header", text, "NAME=VALUE"}.list(),
           argument{"partition", count, "Overrides the partition that the key selects"}.within(
               {0, UINT32_MAX}),
           {"delay", duration, "Not delivered before this duration has passed"},
           {"deliver_at", text, "Not delivered before this time, such as 2026-01-31T12:00:00Z"},
           {"ttl", duration,
            "Becomes a dead letter if it is not acknowledged within this duration"},
           {"expires", text, "Becomes a dead letter if it is not acknowledged by this time"},
           {"producer", name,
            "The producer's name. With `number`, a retry returns the original receipts"},
           argument{"number", count,
                    "The sequence number of this request; it must increase from request to request"}
               .within({1, INT64_MAX})})
      .with_query({admin::tag_argument(tag), admin::prepare_argument(transaction)})
      .with_headers(
          {idempotency_key(),
           {"traceparent", text,
            "Becomes a header of each message that has no trace context, unless `number` is given. "
            "A retry may have a different one."},
           {"tracestate", text, "Handled like traceparent, and only together with it"}})
      .with_raw_body("application/octet-stream",
                     R"({"type": "string", "description": "Any bytes, of any type"})")
      .with_raw_body("application/json", message_list_schema)
      .returns("PublishedMessages");
}

void add_consume_operations(operation_table& table) {
  table.tag = "messages";
  using enum value_type;
  admin::filter_request filter;
  const argument lease{"lease", duration,
                       "The duration of the lease from now; by default the group's setting"};
  table
      .add("POST /v1/topics/{topic}/groups/{group}/take", "takeMessages",
           "Receive messages of a group under a lease; creates the group if it does not exist")
      .with_notes("A new group gets the filter that is given. A group that has another filter "
                  "refuses the take.")
      .with_query(
          {argument{"max", count, "Maximum number of messages in the response"}
               .within({1, 1'000})
               .by_default("1")
               .formerly("most"),
           {"wait", duration, "How long to wait for the first message; at most http.wait-max"},
           lease,
           {"consumer", text,
            "A consumer name to show to operators; by default the user and its address"}})
      .with_query(admin::filter_arguments(filter))
      .with_query({{"broadcast", flag,
                    "The group is one instance's, and is named GROUP.INSTANCE: it starts at the "
                    "end of the topic, and expires"},
                   argument{"expires", duration,
                            "With `broadcast`: a new group is deleted after this long without a "
                            "take; by default 1h"}
                       .within({1, UINT64_MAX})})
      .returns("TakenMessages");
  add_settling(table, "ack", "ackLeases",
               "Acknowledge messages: the group never receives them again");
  add_settling(
      table, "nack", "nackLeases",
      "Report that processing failed: the messages are redelivered, or become dead letters")
      .with_query(
          {{"reason", text, "The reason, to show to operators"},
           {"delay", duration, "Delay before the next attempt; by default the group's setting"},
           {"bury", flag, "Dead-letter the messages immediately, even if attempts are left"}});
  add_settling(table, "extend", "extendLeases", "Extend the leases of messages")
      .with_query({lease});
  add_settling(table, "give-back", "giveBackLeases",
               "Return unprocessed messages: they are redelivered, and no attempt is counted");
}

void add_transaction_operations(operation_table& table) {
  table.tag = "transactions";
  admin::transactions_request request;
  std::vector<std::string> receipts;
  table
      .add("GET /v1/topics/{topic}/transactions", "listTransactions",
           "List the undecided messages, by partition and offset")
      .with_notes("Your own; with the grant `monitor` or `manage`, those of all users.")
      .with_query(admin::list_transactions_arguments(request))
      .paged()
      .returns("ListTransactionsAnswer");
  const auto add_decision = [&](std::string_view path, std::string_view id,
                                std::string_view summary) {
    table.add(path, id, summary)
        .with_notes(decision_notes)
        .with_body(admin::decide_arguments(receipts))
        .returns("TransactionsDecided")
        .needs_body = true;
  };
  add_decision("POST /v1/topics/{topic}/transactions/commit", "commitTransactions",
               "Commit prepared messages: the groups receive them");
  add_decision("POST /v1/topics/{topic}/transactions/rollback", "rollBackTransactions",
               "Roll back prepared messages: no group ever receives them");
  auto& row = table.add("POST /v1/transactions", "runTransaction",
                        "Publish messages and acknowledge leases, all or nothing");
  row.needs_body = true;
  row.accepted = "The outcome is unknown: repeat the request with the same Idempotency-Key";
  row.with_notes("200: committed. 202: unknown, and not a failure. A problem with `outcome` is a "
                 "rollback. The limits of one publish and of one ack apply to the whole request.")
      .with_headers({idempotency_key(),
                     {"traceparent", value_type::text, "As for a publish"},
                     {"tracestate", value_type::text, "As for a publish"}})
      .with_raw_body("application/json", R"({"$ref": "#/components/schemas/TransactionRequest"})")
      .returns("TransactionOutcome");
}

} // namespace

json message_body_schemas() {
  auto all = parse_json(body_schemas);
  auto message = all["MessageToPublish"];
  message.merge_patch(parse_json(R"({
    "description": "A topic's messages without a key or partition share one partition.",
    "required": ["topic"],
    "properties": {"topic": {"type": "string"}, "partition": {"type": "integer"}, "prepare": null}
  })"));
  all["TransactionMessage"] = std::move(message);
  return all;
}

void add_message_operations(operation_table& table) {
  add_session_operations(table);
  add_publish_operations(table);
  add_consume_operations(table);
  add_transaction_operations(table);
}

} // namespace waybill::api
