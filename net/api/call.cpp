// Reads and checks the arguments of a call.
#include "net/api/call.hpp"

#include "config/amounts.hpp"
#include "net/api/problem.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill::api {

namespace {

constexpr std::uint64_t page_usual = 100, page_max = 1'000;
/// Of a body. Each new member of an object is compared with all before it, and may copy them.
constexpr std::size_t depth_max = 8, members_max = 256;

bool is_among(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

problem not_known(std::string_view kind, std::string_view name,
                  const std::vector<std::string>& known) {
  std::string words;
  for (const auto& each : known)
    words += (words.empty() ? "" : ", ") + each;
  return bad_argument("the " + std::string{kind} + " `" + http::shown(name) +
                      "` is not known here; " +
                      (known.empty() ? "this request takes none" : "valid names are " + words));
}

problem wants(std::string_view name, const std::string& kind, std::string_view given) {
  return bad_argument("`" + std::string{name} + "` must be " + kind + ", not `" +
                      http::shown(given) + "`");
}

std::string text_of(std::string_view name, const json& value) {
  if (value.is_null()) // not taken as absent: a filter that a program left unset would choose all
    throw bad_argument("`" + std::string{name} + "` is null: give it a value, or omit it");
  if (value.is_structured())
    throw bad_argument("`" + std::string{name} + "` must be a single value, not " +
                       (value.is_array() ? "a list" : "an object"));
  return value.is_string() ? value.get<std::string>() : value.dump();
}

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
    return json::parse(text);
  } catch (const json::parse_error& e) {
    throw bad_argument("the body is not valid JSON in UTF-8: error at byte " +
                       std::to_string(e.byte));
  } catch (const json::out_of_range&) {
    throw bad_argument("the body has a number that is too large");
  }
}

call::call(const node_parts& node, const http::request& what, routed where, caller_ptr by)
    : node_{node}, request_{what}, where_{std::move(where)}, by_{std::move(by)} {
  auto given = parse_query(what.query);
  if (!given)
    throw bad_argument("a % in the query is not followed by two hex digits: write it as %25");
  query_ = *std::move(given);
  const auto& known = *where_.to;
  for (const auto& [name, value] : query_) {
    if (!is_among(known.parameters, name))
      throw not_known("parameter", name, known.parameters);
    if (!is_among(known.repeatable, name) &&
        std::ranges::count(query_, name, &parameters::value_type::first) > 1)
      throw bad_argument("`" + name + "` is given twice: give it once");
  }
  if (!what.body.empty())
    read_body();
}

void call::read_body() {
  const auto& known = *where_.to;
  if (!known.takes_body)
    throw bad_argument("this request takes no body: pass its arguments in the query");
  if (!known.takes_object)
    return;
  body_ = parse_body(request_.body);
  if (!body_.is_object())
    throw bad_argument("the body must be a JSON object, in braces");
  for (const auto& each : body_.items()) {
    if (!is_among(known.fields, each.key()))
      throw not_known("field", each.key(), known.fields);
    if (std::ranges::count(query_, each.key(), &parameters::value_type::first) > 0)
      throw bad_argument("`" + each.key() +
                         "` is given in the query and in the body: give it once");
  }
}

const json* call::field(std::string_view name) const {
  const auto found = body_.find(name);
  return found == body_.end() ? nullptr : &*found;
}

std::optional<std::string> call::text(std::string_view name) const {
  if (const auto found = where_.values.find(name); found != where_.values.end())
    return found->second;
  for (const auto& [each, value] : query_)
    if (each == name)
      return value;
  const auto* value = field(name);
  return value ? std::optional{text_of(name, *value)} : std::nullopt;
}

std::string call::required(std::string_view name) const {
  auto value = text(name);
  if (!value)
    throw bad_argument("`" + std::string{name} + "` is missing");
  return *std::move(value);
}

std::vector<std::string> call::texts(std::string_view name) const {
  std::vector<std::string> all;
  for (const auto& [each, value] : query_)
    if (each == name)
      all.push_back(value);
  if (const auto* value = field(name))
    for (const auto& each : value->is_array() ? *value : json::array({*value}))
      all.push_back(text_of(name, each));
  return all;
}

std::string call::name(std::string_view which) const {
  auto value = required(which);
  if (!is_valid_name(value))
    throw problem{{ec::bad_name, "`" + http::shown(value) +
                                     "` is not a valid name: use 1 to 128 characters of a-z A-Z "
                                     "0-9 . _ -, not beginning with a dot"}};
  return value;
}

std::optional<std::uint64_t> call::number(std::string_view name, number_range within) const {
  const auto given = text(name);
  if (!given)
    return std::nullopt;
  const auto read = parse_count(*given);
  if (read.how != amount_is::fine || read.value < within.low || read.value > within.high)
    throw wants(name,
                "a whole number from " + std::to_string(within.low) +
                    (within.high == UINT64_MAX ? " up" : " to " + std::to_string(within.high)),
                *given);
  return read.value;
}

std::optional<bool> call::flag(std::string_view name) const {
  const auto given = text(name);
  if (!given)
    return std::nullopt;
  const auto read = given->empty() ? std::optional{true} : parse_boolean(*given);
  if (!read)
    throw wants(name, "true or false", *given);
  return read;
}

std::optional<milliseconds> call::span(std::string_view name) const {
  const auto given = text(name);
  if (!given)
    return std::nullopt;
  const auto read = parse_span(*given);
  if (read.how != amount_is::fine)
    throw wants(name, "a duration such as 30 (seconds), 500ms, 5m or 1h30m", *given);
  return std::chrono::ceil<milliseconds>(read.value);
}

std::optional<std::uint64_t> call::size(std::string_view name) const {
  const auto given = text(name);
  if (!given)
    return std::nullopt;
  const auto read = parse_size(*given);
  if (read.how != amount_is::fine)
    throw wants(name, "a size such as 4096, 64KiB or 10GB", *given);
  return read.value;
}

std::string_view call::either(std::string_view name, std::string_view older_name) const {
  const auto is_given = [this](std::string_view each) {
    return field(each) != nullptr ||
           std::ranges::count(query_, each, &parameters::value_type::first) > 0;
  };
  if (!is_given(older_name))
    return name;
  if (is_given(name) && texts(name) != texts(older_name))
    throw bad_argument("`" + std::string{older_name} + "` is the older name of `" +
                       std::string{name} + "`, and their values differ: give only one of them");
  return older_name;
}

std::size_t call::limit() const { return number("limit", {1, page_max}).value_or(page_usual); }

std::string call::link_with(const parameters& changed) const {
  auto all = query_;
  std::erase_if(all, [&changed](const auto& each) {
    return std::ranges::count(changed, each.first, &parameters::value_type::first) > 0;
  });
  all.insert(all.end(), changed.begin(), changed.end());
  auto link = request_.path;
  char mark = '?';
  for (const auto& [name, value] : all)
    link += std::exchange(mark, '&') + name + "=" + url_encoded(value);
  return link;
}

void call::confirm(const std::string& name) const {
  if (text("confirm") != name)
    throw bad_argument("this cannot be undone: repeat it with confirm=" + name);
}

} // namespace waybill::api
