// Builds an operation's row, with the arguments that many operations share.
#include "net/api/openapi/operation.hpp"

namespace waybill::api {

namespace {

void append_unbound(argument_list& to, const argument_list& rows) {
  for (const auto& row : rows) {
    auto& added = to.emplace_back(row);
    added.target = {};
    added.parser = {};
  }
}

argument path_variable(const std::string& name) {
  if (name == "partition")
    return argument{name, value_type::count, "The partition's number"}.within({0, UINT32_MAX});
  if (name == "offset")
    return {name, value_type::count, "The message's offset"};
  if (name == "vhost" || name == "policy" || name == "exchange" || name == "queue")
    return {name, value_type::text, "Its name, percent-encoded"};
  if (name == "connection")
    return {name, value_type::count, "The connection's id"};
  if (name == "job")
    return {name, value_type::text, "The job's id"};
  return {name, value_type::name, "The " + name + (name == "token" ? "'s name or id" : "'s name")};
}

} // namespace

operation::operation(std::string_view request, std::string_view operation_id,
                     std::string_view sentence)
    : id{operation_id}, method{request.substr(0, request.find(' '))},
      path{request.substr(method.size() + 1)}, summary{sentence} {
  for (auto at = path.find('{'); at != std::string::npos; at = path.find('{', at + 1))
    variables.push_back(path_variable(path.substr(at + 1, path.find('}', at) - at - 1)).required());
}

operation& operation::with_notes(std::string_view text) {
  notes = text;
  return *this;
}

operation& operation::with_query(const argument_list& rows) {
  append_unbound(query, rows);
  return *this;
}

operation& operation::with_body(const argument_list& rows) {
  append_unbound(body, rows);
  return *this;
}

operation& operation::creating() {
  return with_query({{"if_new", value_type::flag, "Refuse if it exists, and leave it as it is"}});
}

operation& operation::with_headers(const argument_list& rows) {
  append_unbound(headers, rows);
  return *this;
}

operation& operation::with_raw_body(std::string_view media_type, std::string_view schema) {
  raw_bodies.push_back({std::string{media_type}, schema});
  return *this;
}

operation& operation::paged() {
  return with_query(
      {argument{"limit", value_type::count, "Maximum number of items on a page"}
           .within({1, 1'000})
           .by_default("100"),
       {"after", value_type::text, "Where the previous page ended, as given in `next`"}});
}

operation& operation::confirmed(std::string_view sentence) {
  query.emplace_back("confirm", value_type::text, sentence);
  return *this;
}

operation& operation::confirmed_in_body(std::string_view sentence) {
  body.push_back(confirmed(sentence).query.back());
  return *this;
}

operation& operation::without_login() {
  is_open = true;
  return *this;
}

operation& operation::returns(std::string_view schema) {
  answer = schema;
  return *this;
}

operation& operation::returns_list(std::string_view item_schema) {
  answers_with = answer_kind::list;
  return returns(item_schema);
}

operation& operation::returns_job() {
  (raw_bodies.empty() ? body : query)
      .emplace_back("wait", value_type::duration,
                    "Respond when the job has finished, or after this duration")
      .within({0, 10'000});
  answers_with = answer_kind::job;
  return returns("Job");
}

operation& operation::returns_other(std::string_view media_type) {
  answers_with = answer_kind::other;
  return returns(media_type);
}

operation& operation_table::add(std::string_view request, std::string_view id,
                                std::string_view summary) {
  auto& added = rows.emplace_back(request, id, summary);
  added.tag = tag;
  return added;
}

} // namespace waybill::api
