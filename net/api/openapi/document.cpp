// Generates the OpenAPI document from the operations' rows and the schemas of the answers.
#include "net/api/openapi/operation.hpp"

#include "net/admin/definitions/definitions.hpp"
#include "net/admin/duration.hpp"
#include "net/api/answers/answers.hpp"

#include <algorithm>

namespace waybill::api {

namespace {

constexpr std::string_view document_head = R"json({
  "openapi": "3.1.0",
  "info": {
    "title": "Waybill",
    "version": "1",
    "description": "The HTTP API of a Waybill node; docs/http.md is its manual. Unknown arguments are refused."
  },
  "security": [{}, {"token": []}, {"password": []}, {"cookie": []}],
  "paths": {},
  "components": {
    "securitySchemes": {
      "token": {"type": "http", "scheme": "bearer"},
      "password": {"type": "http", "scheme": "basic"},
      "cookie": {"type": "apiKey", "in": "cookie", "name": "waybill"}
    },
    "responses": {
      "Problem": {
        "description": "The error (RFC 9457)",
        "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}}
      }
    }
  }
})json";
constexpr std::string_view schema_prefix = "#/components/schemas/";

json definitions_schema();

json named_schemas() {
  auto all = answer_schemas();
  all.update(message_body_schemas());
  all["Definitions"] = definitions_schema();
  return all;
}

json with_field(const char* name, json value) {
  auto object = json::object();
  object[name] = std::move(value);
  return object;
}

json reference_to(const std::string& schema) {
  return with_field("$ref", std::string{schema_prefix} + schema);
}

const json& resolved(const json& schemas, const json& schema) {
  if (!schema.contains("$ref"))
    return schema;
  return resolved(schemas,
                  schemas.at(schema["$ref"].get<std::string>().substr(schema_prefix.size())));
}

json properties_of(const json& schemas, const json& schema) {
  const auto& found = resolved(schemas, schema);
  auto all = json::object();
  for (const auto* parts : {"allOf", "anyOf"})
    for (const auto& each : found.value(parts, json::array()))
      all.update(properties_of(schemas, each));
  all.update(found.value("properties", json::object()));
  return all;
}

json answer_schema(const operation& row) {
  if (row.answer == "application/octet-stream")
    return parse_json(R"({"type": "string", "format": "binary"})");
  if (row.answers_with == operation::answer_kind::other)
    return with_field("type", row.answer == "application/json" ? "object" : "string");
  if (row.answers_with != operation::answer_kind::list)
    return reference_to(row.answer);
  auto page = parse_json(R"({"type": "object", "additionalProperties": false,
    "required": ["items", "next"], "properties": {"items": {"type": "array"}}})");
  page["properties"]["items"]["items"] = reference_to(row.answer);
  page["properties"]["next"] = reference_to("Next");
  return page;
}

/// Every list can be exported, with the fields of its items as the columns.
void derive_columns(operation& row, const json& schemas) {
  const auto fields = properties_of(schemas, answer_schema(row));
  if (row.method != "GET" || !fields.contains("items"))
    return;
  const auto columns = properties_of(schemas, resolved(schemas, fields["items"]).at("items"));
  for (const auto& each : columns.items())
    row.columns.push_back(each.key());
  row.with_query({argument{"format", value_type::text,
                           "ndjson and csv return all pages; the Accept header does the same"}
                      .one_of({"json", "ndjson", "csv"}),
                  {"exact", value_type::flag,
                   "CSV without the ' that is put before values that look like formulas"}});
}

std::vector<operation> make_operations() {
  operation_table table;
  add_message_operations(table);
  add_command_operations(table);
  add_amqp_operations(table);
  add_overview_operations(table);
  const auto schemas = named_schemas();
  for (auto& row : table.rows) {
    derive_columns(row, schemas);
    row.arguments = row.variables + row.query + row.body;
  }
  return std::move(table.rows);
}

enum class location : std::uint8_t { parameter, body };

json type_of(const argument& row, location in) {
  const auto or_number = [in](const char* type) {
    return in == location::body ? json::array({"string", type}) : json("string");
  };
  switch (row.type) {
  case value_type::count:
    return "integer";
  case value_type::real:
    return "number";
  case value_type::flag:
    return "boolean";
  case value_type::pairs:
  case value_type::object:
    return "object";
  case value_type::duration:
    return or_number("number");
  case value_type::size:
  case value_type::position:
    return or_number("integer");
  default:
    return "string";
  }
}

json schema_of(const argument& row, location in) {
  auto schema = with_field("type", type_of(row, in));
  const bool is_number = row.type == value_type::count || row.type == value_type::real;
  if (is_number)
    schema["minimum"] = row.range.low;
  if (is_number && row.range.high < UINT32_MAX)
    schema["maximum"] = row.range.high;
  if (row.type == value_type::text && row.range.high < UINT32_MAX) {
    schema["minLength"] = row.range.low;
    schema["maxLength"] = row.range.high;
  }
  if (row.type == value_type::pairs)
    schema["additionalProperties"] = with_field("type", json::array({"string", "integer"}));
  if (row.type == value_type::object)
    schema["additionalProperties"] = true;
  if (!row.choices.empty())
    schema["enum"] = row.choices;
  if (!row.default_value.empty())
    schema["default"] = is_number ? parse_json(row.default_value) : json(row.default_value);
  if (!row.is_list)
    return schema;
  auto list = with_field("type", "array");
  list["items"] = std::move(schema);
  if (row.refuses_empty)
    list["minItems"] = 1;
  if (row.items_max != SIZE_MAX)
    list["maxItems"] = row.items_max;
  return list;
}

std::string description_of(const argument& row) {
  if (row.type == value_type::size)
    return row.description + ". A size: 500000, 64KiB, 10GB";
  if (row.type != value_type::duration)
    return row.description;
  if (row.range.high == UINT64_MAX)
    return row.description + ". A duration: 30 (seconds), 500ms, 5m, 1h30m";
  return row.description + ". At most " +
         admin::to_string(std::chrono::milliseconds(row.range.high));
}

/// By name. An older name has an entry of its own.
json described(const argument_list& rows, location in) {
  auto all = json::object();
  for (const auto& row : rows) {
    auto entry = with_field("description", description_of(row));
    entry["schema"] = schema_of(row, in);
    all[row.name] = entry;
    if (row.is_required)
      all[row.name]["required"] = true;
    if (row.older_name.empty())
      continue;
    entry["description"] = "The older name of `" + row.name + "`";
    entry["deprecated"] = true;
    all[row.older_name] = std::move(entry);
  }
  return all;
}

void add_parameters(json& to, const char* in, const argument_list& rows) {
  const auto all = described(rows, location::parameter);
  for (const auto& each : all.items()) {
    auto parameter = with_field("name", each.key());
    parameter["in"] = in;
    parameter.update(each.value());
    to["parameters"].push_back(std::move(parameter));
  }
}

json body_schema(const argument_list& rows) {
  auto schema = with_field("type", "object");
  schema["additionalProperties"] = false;
  const auto all = described(rows, location::body);
  for (const auto& each : all.items()) {
    auto field = each.value()["schema"];
    field.update(each.value());
    field.erase("schema");
    if (field.erase("required") > 0)
      schema["required"].push_back(each.key());
    schema["properties"][each.key()] = std::move(field);
  }
  return schema;
}

json definitions_schema() {
  const auto object = body_schema({});
  auto schema = object;
  for (const auto& [list, rows] : admin::definition_tables()) {
    auto entry = with_field("type", "array");
    entry["items"] = body_schema(rows);
    const auto dot = list.find('.');
    if (dot == std::string::npos) {
      schema["properties"][list] = std::move(entry);
      continue;
    }
    auto& fields = entry["items"]["properties"];
    for (const auto* const table : {"arguments", "definition"})
      if (fields.contains(table))
        fields[table] = with_field("type", "object");
    schema["properties"].emplace(list.substr(0, dot), json(object));
    schema["properties"][list.substr(0, dot)]["properties"][list.substr(dot + 1)] =
        std::move(entry);
  }
  return schema;
}

json operation_json(const operation& row) {
  auto entry = with_field("operationId", row.id);
  entry["tags"].push_back(row.tag);
  entry["summary"] = row.summary;
  if (!row.notes.empty())
    entry["description"] = row.notes;
  if (row.is_open)
    entry["security"] = json::array();
  add_parameters(entry, "path", row.variables);
  add_parameters(entry, "query", row.query);
  add_parameters(entry, "header", row.headers);
  if (!row.body.empty())
    entry["requestBody"]["content"]["application/json"]["schema"] = body_schema(row.body);
  for (const auto& each : row.raw_bodies)
    entry["requestBody"]["content"][each.media_type]["schema"] = parse_json(each.schema);
  if (row.needs_body)
    entry["requestBody"]["required"] = true;
  const bool is_job = row.answers_with == operation::answer_kind::job;
  auto response = with_field("description", is_job ? "The job; Location has its link" : "Done");
  const bool is_json = row.answers_with != operation::answer_kind::other;
  response["content"][is_json ? "application/json" : row.answer]["schema"] = answer_schema(row);
  entry["responses"][is_job ? "202" : "200"] = std::move(response);
  if (!row.accepted.empty()) {
    auto accepted = entry["responses"]["200"];
    accepted["description"] = row.accepted;
    entry["responses"]["202"] = std::move(accepted);
  }
  entry["responses"]["default"] = with_field("$ref", "#/components/responses/Problem");
  return entry;
}

} // namespace

const std::vector<operation>& all_operations() {
  static const auto all = make_operations();
  return all;
}

json openapi_document() {
  auto document = parse_json(document_head);
  for (const auto& row : all_operations()) {
    auto method = row.method;
    std::ranges::transform(method, method.begin(),
                           [](char c) { return static_cast<char>(c - 'A' + 'a'); });
    document["paths"][row.path][method] = operation_json(row);
  }
  document["components"]["schemas"] = named_schemas();
  return document;
}

} // namespace waybill::api
