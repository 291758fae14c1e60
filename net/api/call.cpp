// Collects the arguments of a call from its path, query and body.
#include "net/api/call.hpp"

#include "net/api/problem.hpp"
#include "storage/model/encodings.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill::api {

namespace {

/// Of a body. Each new member of an object is compared with all before it, and may copy them.
constexpr std::size_t depth_max = 8, members_max = 256;

/// A pass of its own: with a callback, the parser takes quadratic time for a list of objects.
void check_shape(std::string_view text) {
  std::vector<std::size_t> members; // of each object or list that is open
  bool is_in_text = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"')
      is_in_text = !is_in_text;
    else if (is_in_text)
      at += c == '\\' ? 1 : 0;
    else if (c == '{' || c == '[')
      members.push_back(0);
    else if (members.empty())
      continue;
    else if (c == '}' || c == ']')
      members.pop_back();
    else if (c == ':' && ++members.back() > members_max)
      throw bad_argument("an object in the body has more than " + std::to_string(members_max) +
                         " fields: write that many headers as a list");
    if (members.size() > depth_max)
      throw bad_argument("the body is nested deeper than " + std::to_string(depth_max) + " levels");
  }
}

} // namespace

json parse_body(std::string_view bytes) {
  std::string text;
  text_decoder decoder{unmarked_utf16::read};
  for (const auto& step : {decoder.add(bytes, text), decoder.end(text)})
    if (!step)
      throw bad_argument("the body is not valid JSON: " + step.error().detail);
  check_shape(text);
  try {
    return parse_json(text);
  } catch (const json::parse_error& e) {
    throw bad_argument("the body is not valid JSON in UTF-8: error at byte " +
                       std::to_string(e.byte));
  } catch (const json::out_of_range&) {
    throw bad_argument("the body has a number that is too large");
  }
}

call::call(const node_parts& node, const http::request& what, routed where, principal_ptr by)
    : given_arguments{where.to->arguments, json::object()}, node_{node}, request_{what},
      where_{std::move(where)}, by_{std::move(by)} {
  for (const auto& [name, value] : where_.values)
    values_[name] = value;
  read_query();
  if (!what.body.empty())
    read_body();
}

void call::read_query() {
  auto given = parse_query(request_.query);
  if (!given)
    throw bad_argument("a % in the query is not followed by two hex digits: write it as %25");
  query_ = *std::move(given);
  const auto& rows = where_.to->query;
  for (const auto& [name, value] : query_) {
    check_known(rows, "parameter", name);
    if (find_argument(rows, name)->is_list)
      values_[name].push_back(value);
    else if (!values_.emplace(name, value).second)
      throw bad_argument("`" + name + "` is given twice: give it once");
  }
}

void call::read_body() {
  if (!where_.to->raw_bodies.empty())
    return;
  if (where_.to->body.empty())
    throw bad_argument("this request takes no body: pass its arguments in the query");
  auto body = parse_body(request_.body);
  if (!body.is_object())
    throw bad_argument("the body must be a JSON object, in braces");
  for (const auto& each : body.items()) {
    check_known(where_.to->body, "field", each.key());
    if (values_.contains(each.key()))
      throw bad_argument("`" + each.key() +
                         "` is given in the query and in the body: give it once");
    values_[each.key()] = std::move(each.value());
  }
}

std::string call::link_with(const parameters& changed) const {
  auto all = query_;
  std::erase_if(all, [&changed](const auto& each) {
    return std::ranges::count(changed, each.first, &parameters::value_type::first) > 0;
  });
  all.insert(all.end(), changed.begin(), changed.end());
  auto link = request_.path;
  char mark = '?';
  for (const auto& [name, value] : all)
    link += std::exchange(mark, '&') + name + "=" + percent_encoded(value);
  return link;
}

void call::confirm(const std::string& name) const {
  if (text("confirm") != name)
    throw bad_argument("this needs a confirmation: repeat it with confirm=" + name);
}

} // namespace waybill::api
