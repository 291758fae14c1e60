// Checks a document in one pass that builds nothing, and names what JSON's errors come from.
#include "net/admin/definitions/document.hpp"

#include "net/admin/operation.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <set>

namespace waybill::admin {

namespace {

/// The parser recurses, and takes quadratic time in the fields of one object.
constexpr std::size_t document_depth_max = 32, object_fields_max = 1'000;
constexpr std::string_view json_blanks = " \t\r\n";

/// @param at the offset of the byte that the parser has stopped at
std::string syntax_cause(std::string_view text, std::size_t at) {
  if (at >= text.size())
    return "the file ends early: a closing brace, bracket or quote is missing";
  const auto rest = text.substr(at);
  const auto before = at == 0 ? std::string_view::npos : text.find_last_not_of(json_blanks, at - 1);
  if (rest.starts_with('/') || rest.starts_with('#'))
    return "JSON has no comments: remove this one";
  if (const auto first = text.find_first_not_of(json_blanks);
      text[first] != '{' && text[first] != '[')
    return "the definitions must be JSON, which begins with {, and not YAML or Markdown";
  if ((rest.starts_with('}') || rest.starts_with(']')) && before != std::string_view::npos &&
      text[before] == ',')
    return "JSON allows no trailing comma: remove the one before this " + std::string{rest.front()};
  if (rest.starts_with('\'') || rest.starts_with("“") || rest.starts_with("”"))
    return "JSON needs straight double quotes (\")";
  if (rest.starts_with("\u00a0"))
    return "this is a no-break space: replace it with a space";
  return "this is not valid JSON: check the commas and quotes up to here";
}

[[noreturn]] void refuse_syntax(std::string_view text, std::size_t at, const std::string& why) {
  const auto before = text.substr(0, at);
  const auto line_start = before.rfind('\n') + 1;
  throw client_error{{ec::bad_argument,
                      "line " + std::to_string(std::ranges::count(before, '\n') + 1) + ", column " +
                          std::to_string(before.size() - line_start + 1) + ": " + why}};
}

class document_checker final : public json::json_sax_t {
public:
  explicit document_checker(std::string_view text) : text_{text} {}

  bool null() override { return begin_value(); }
  bool boolean(bool) override { return begin_value(); }
  bool number_integer(json::number_integer_t) override { return begin_value(); }
  bool number_unsigned(json::number_unsigned_t) override { return begin_value(); }
  bool number_float(json::number_float_t, const std::string&) override { return begin_value(); }
  bool string(std::string&) override { return begin_value(); }
  bool binary(json::binary_t&) override { return begin_value(); }
  bool start_object(std::size_t) override { return open(); }
  bool start_array(std::size_t) override { return open(); }
  bool end_object() override { return close(); }
  bool end_array() override { return close(); }

  bool key(std::string& name) override {
    auto& object = open_.back();
    object.field = printable(name, 100);
    if (!object.fields.insert(name).second)
      refuse_field(path(), "is given twice");
    if (object.fields.size() > object_fields_max)
      refuse_field(path(),
                   "is in an object of more than " + grouped(object_fields_max) + " fields");
    return true;
  }

  bool parse_error(std::size_t bytes_read, const std::string&, const json::exception&) override {
    const auto at = std::max<std::size_t>(bytes_read, 1) - 1;
    refuse_syntax(text_, at, syntax_cause(text_, at));
  }

private:
  struct container {
    std::set<std::string> fields; ///< none: it is a list
    std::string field;
    std::size_t values = 0;
  };

  bool begin_value() {
    if (!open_.empty())
      ++open_.back().values;
    return true;
  }
  bool open() {
    begin_value();
    if (open_.size() == document_depth_max)
      refuse_field(path(), "is nested deeper than " + grouped(document_depth_max) + " levels");
    open_.emplace_back();
    return true;
  }
  bool close() {
    open_.pop_back();
    return true;
  }
  [[nodiscard]] std::string path() const {
    std::string all;
    for (const auto& each : open_)
      all += each.fields.empty() ? "[" + std::to_string(each.values - 1) + "]"
                                 : (all.empty() ? "" : ".") + each.field;
    return all;
  }

  std::string_view text_;
  std::vector<container> open_;
};

} // namespace

void refuse_field(const std::string& path, const std::string& why) {
  throw client_error{{ec::bad_argument, "`" + path + "` " + why}};
}

bool is_blank_document(std::string_view bytes) {
  const auto decoded = plain_text(bytes);
  return decoded && decoded->find_first_not_of(json_blanks) == std::string::npos;
}

json parse_definitions_document(std::string_view bytes) {
  if (is_blank_document(bytes))
    throw client_error{
        {ec::bad_argument,
         "the definitions are empty, so nothing was compared or applied: did their export fail?"}};
  auto document = parse_document(bytes);
  if (document.is_object() && document.contains("error"))
    throw client_error{{ec::bad_argument, "this is an error response, not definitions: " +
                                              printable(document.dump(), 300) +
                                              "; repeat the export"}};
  return document;
}

void expect_rabbitmq_export(std::string_view bytes) {
  const auto document = parse_definitions_document(bytes);
  for (const auto* list : {"vhosts", "queues", "exchanges", "bindings", "policies", "users",
                           "permissions", "topic_permissions", "parameters", "global_parameters"})
    if (document.contains(list))
      return;
  throw client_error{{ec::bad_argument, "these are not RabbitMQ's definitions: give the file of "
                                        "`rabbitmqadmin export`"}};
}

json parse_document(std::string_view bytes) {
  const auto decoded = plain_text(bytes);
  if (!decoded)
    throw client_error{{ec::bad_argument, "this is not a JSON text: " + decoded.error().detail}};
  const std::string& text = *decoded;
  for (std::size_t at = 0; at < text.size();) {
    const auto length = utf8_length(std::string_view{text}.substr(at));
    if (length == 0 || text[at] == '\0') // the parser would take a null byte for the end
      refuse_syntax(text, at, "this is not UTF-8 text: save the file as UTF-8");
    at += length;
  }
  if (text.find_first_not_of(json_blanks) == std::string::npos)
    return json::object();
  document_checker checker{text};
  json::sax_parse(text, &checker);
  return parse_json(text);
}

} // namespace waybill::admin
