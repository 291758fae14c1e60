// Reads the operations out of the description, and matches paths against them.
#include "net/api/description.hpp"

#include "net/api/embedded.hpp"
#include "net/api/encodings.hpp"
#include "net/api/problem.hpp"
#include "storage/model/percent.hpp"

#include <algorithm>

namespace waybill::api {

namespace {

std::vector<std::string> names_in(const json& object) {
  std::vector<std::string> names;
  for (const auto& each : object.items())
    names.push_back(each.key());
  return names;
}

} // namespace

const description& description::of_node() {
  static const description only;
  return only;
}

description::description() : whole_(json::object()) {
  for (const auto& [name, text] : description_parts())
    whole_.update(json::parse(text), true);
  for (const auto& [path, methods] : whole_.at("paths").items())
    for (const auto& [method, each] : methods.items())
      if (each.contains("operationId"))
        operations_.push_back(read(path, method));
}

const json& description::resolved(const json& part) const {
  if (!part.contains("$ref"))
    return part;
  return resolved(whole_.at(json::json_pointer{part["$ref"].get<std::string>().substr(1)}));
}

json description::properties_of(const json& schema) const {
  const auto& found = resolved(schema);
  auto all = json::object();
  for (const auto* parts : {"allOf", "anyOf"})
    for (const auto& each : found.value(parts, json::array()))
      all.update(properties_of(each));
  all.update(found.value("properties", json::object()));
  return all;
}

operation description::read(const std::string& path, const std::string& method) const {
  const auto& at_path = whole_["paths"][path];
  const auto& from = at_path[method];
  operation made{from["operationId"], method, path};
  std::ranges::transform(made.method, made.method.begin(),
                         [](char c) { return static_cast<char>(c - 'a' + 'A'); });
  for (const auto* place : {&at_path, &from})
    for (const auto& named : place->value("parameters", json::array())) {
      const auto& each = resolved(named);
      if (each.at("in") != "query")
        continue;
      made.parameters.push_back(each.at("name"));
      if (resolved(each.at("schema")).value("type", json{}) == "array")
        made.repeatable.push_back(each.at("name"));
    }
  made.takes_body = from.contains("requestBody");
  if (made.takes_body) {
    const auto& kinds = resolved(from["requestBody"]).at("content");
    made.takes_object = kinds.size() == 1 && kinds.contains("application/json");
    if (made.takes_object)
      made.fields = names_in(properties_of(kinds["application/json"].at("schema")));
  }
  made.is_open = from.value("security", json{}) == json::array();
  const json::json_pointer schema{"/content/application~1json/schema"};
  const auto answer = from.at("responses").value("200", json::object());
  if (const auto& found = resolved(answer); found.contains(schema))
    if (const auto fields = properties_of(found[schema]); fields.contains("items"))
      made.columns =
          names_in(properties_of(resolved(fields["items"]).value("items", json::object())));
  return made;
}

std::vector<routed> description::at(std::string_view path) const {
  const auto asked = parts_of(path, '/');
  std::vector<routed> found;
  for (const auto& each : operations_) {
    const auto pattern = parts_of(each.path, '/');
    if (!std::ranges::equal(pattern, asked, [](std::string_view wanted, std::string_view given) {
          return wanted.starts_with('{') ? !given.empty() : wanted == given;
        }))
      continue;
    auto& made = found.emplace_back(routed{&each});
    for (std::size_t at = 0; at < pattern.size(); ++at) {
      if (!pattern[at].starts_with('{'))
        continue;
      auto value = percent_decoded(asked[at]);
      if (!value)
        throw bad_argument("a % in the path is not followed by two hex digits: write it as %25");
      made.values.emplace(pattern[at].substr(1, pattern[at].size() - 2), *std::move(value));
    }
  }
  std::ranges::stable_sort(found, {}, [](const routed& each) { return each.values.size(); });
  return found;
}

} // namespace waybill::api
