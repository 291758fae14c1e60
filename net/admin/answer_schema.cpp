// Writes the OpenAPI schema of a table.
#include "net/admin/answer_json.hpp"

#include "storage/model/assert.hpp"

namespace waybill::admin {

namespace {

using model::if_empty;

json schema_with(const char* key, json value) {
  json made(json::value_t::object);
  made[key] = std::move(value);
  return made;
}

json schema_typed(const char* name) { return schema_with("type", name); }

json schema_named(std::string_view name) {
  return schema_with("$ref", "#/components/schemas/" + std::string{name});
}

json array_schema(json item) {
  auto made = schema_typed("array");
  made["items"] = std::move(item);
  return made;
}

json object_schema() {
  auto made = schema_typed("object");
  made["properties"] = json::object();
  made["required"] = json::array();
  made["additionalProperties"] = false;
  return made;
}

json nullable(json schema) {
  if (!schema.contains("type") || schema["type"] == "object" || schema["type"] == "array")
    return schema_with("oneOf", json::array({std::move(schema), schema_typed("null")}));
  if (schema.contains("enum"))
    schema["enum"].push_back(nullptr);
  schema["type"] = json::array({schema["type"], "null"});
  return schema;
}

json text_schema(const char* words) {
  auto made = schema_typed("string");
  for (const auto each : model::split(words ? words : "", ' '))
    made["enum"].push_back(each);
  return made;
}

json choice_schema(const char* names) {
  auto all = json::array();
  for (const auto each : model::split(names, ' '))
    all.push_back(each == "null" || each == "object" ? schema_with("type", each)
                  : each.starts_with('[')
                      ? array_schema(schema_named(each.substr(1, each.size() - 2)))
                      : schema_named(each));
  return all.size() == 1 ? all.front() : schema_with("anyOf", all);
}

/// @param keys null: any
json map_schema(const json& value, const char* keys) {
  if (!keys) {
    auto made = schema_typed("object");
    made["additionalProperties"] = value;
    return made;
  }
  auto made = object_schema();
  for (const auto each : model::split(keys, ' ')) {
    made["properties"][std::string{each}] = value;
    made["required"].push_back(each);
  }
  return made;
}

} // namespace

json schema_set::schema_of(const model::table& of) {
  const std::string name = of.name;
  if (all_.contains(name))
    return schema_named(name);
  auto made = object_schema();
  if (*of.help != '\0')
    made["description"] = of.help;
  for (const auto& row : of.rows)
    add_row(made, row, if_empty::shown);
  if (name.empty())
    return made;
  all_[name] = std::move(made);
  return schema_named(name);
}

json schema_set::schema_of(const model::type& of, const model::field& row) {
  using model::kind;
  switch (of.is) {
  case kind::boolean:
    return schema_typed("boolean");
  case kind::unsigned_integer:
  case kind::signed_integer:
  case kind::milliseconds:
  case kind::microseconds:
    return schema_typed("integer");
  case kind::real:
    return schema_typed("number");
  case kind::time: {
    auto made = schema_typed("string");
    made["format"] = "date-time";
    return made;
  }
  case kind::object:
    return schema_of(of.fields());
  case kind::list:
    if (of.item->is != kind::pair)
      return array_schema(schema_of(*of.item, row));
    return map_schema(schema_of(*of.item->second, row),
                      of.item->second->is == kind::json ? nullptr : row.words);
  case kind::optional:
    return nullable(schema_of(*of.item, row));
  case kind::json:
    return choice_schema(row.words);
  default:
    WAYBILL_ASSERT(of.is == kind::text || of.is == kind::text_view || of.is == kind::choice);
    return text_schema(row.words);
  }
}

/// @param outer `absent`: the row belongs to an inlined struct that may be absent
void schema_set::add_row(json& object, const model::field& row, if_empty outer) {
  if (*row.json == '\0')
    return;
  const bool is_optional = row.of->is == model::kind::optional;
  const auto& held = is_optional ? *row.of->item : *row.of;
  const bool may_be_absent = outer == if_empty::absent || row.empty == if_empty::absent;
  if (*row.json == '*') {
    for (const auto* each : inlined_rows(row, held.fields()))
      add_row(object, *each, may_be_absent ? if_empty::absent : if_empty::shown);
    return;
  }
  auto schema = schema_of(held, row);
  if (row.empty == if_empty::null)
    schema = nullable(std::move(schema));
  if (*row.help != '\0')
    schema["description"] = row.help;
  object["properties"][row.json] = std::move(schema);
  if (row.binary != model::if_binary::replaced)
    object["properties"][std::string{row.json} + "_base64"] = schema_typed("string");
  if (!may_be_absent && row.binary != model::if_binary::base64_instead)
    object["required"].push_back(row.json);
}

json schema_set::with_parts(json object, const std::vector<const model::table*>& parts) {
  for (const auto* part : parts)
    for (const auto& row : part->rows)
      add_row(object, row, if_empty::shown);
  return object;
}

void schema_set::add_object(const std::string& name,
                            const std::vector<const model::table*>& parts) {
  all_[name] = with_parts(object_schema(), parts);
}

void schema_set::add_list(const std::string& name, const model::table& item,
                          const std::vector<const model::table*>& parts) {
  auto made = object_schema();
  made["properties"]["items"] = array_schema(schema_of(item));
  made["required"].push_back("items");
  all_[name] = with_parts(std::move(made), parts);
}

void schema_set::add_name(const std::string& name, const char* object, const char* field) {
  all_[name] = json(all_.at(object).at("properties").at(field));
}

void schema_set::add_choice(const std::string& name, const char* schemas) {
  all_[name] = choice_schema(schemas);
}

} // namespace waybill::admin
