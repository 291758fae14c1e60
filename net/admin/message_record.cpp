// Parses a line of JSON into a message.
#include "net/admin/message_record.hpp"

#include "net/admin/amqp_message.hpp"
#include "net/admin/json.hpp"
#include "net/admin/kafka_message.hpp"
#include "net/admin/text.hpp"
#include "net/admin/when.hpp"

#include <algorithm>
#include <array>

namespace waybill::admin {

namespace {

/// The fault of a line; thrown and caught within this file.
struct bad_record : std::runtime_error {
  using std::runtime_error::runtime_error;
};

constexpr std::array known_fields{
    "id",        "key",         "key_base64",   "headers",           "attempt",
    "published", "deliver_at",  "expires",      "settled",           "groups",
    "body",      "body_base64", "filter_error", "transaction_group", "transaction_id",
    "amqp",      "kafka"};

std::string in_marks(std::string_view name) { return "`" + printable(name, 40) + "`"; }

std::string from_base64(std::string_view text, const std::string& field) {
  const auto letters = text.substr(0, text.find('='));
  const auto padding = text.size() - letters.size();
  if (text.size() % 4 != 0 || padding > 2 ||
      text.find_first_not_of('=', letters.size()) != std::string_view::npos)
    throw bad_record{in_marks(field) + " is not valid base64: it is truncated, or has no padding"};
  if (const auto odd = letters.find_first_not_of(base64_letters); odd != std::string_view::npos)
    throw bad_record{in_marks(field) + " is not valid base64: it contains " +
                     in_marks(letters.substr(odd, 1))};
  return base64_decoded(letters).value_or("");
}

const std::string& text_in(const json& object, const std::string& field) {
  const auto& value = object.at(field);
  if (!value.is_string())
    throw bad_record{in_marks(field) + " is " + value.type_name() + ", but must be a string"};
  return value.get_ref<const std::string&>();
}

/// Reads `name` or `name_base64`. @returns whether one of them exists
bool read_bytes(const json& object, const std::string& name, std::string& into) {
  const auto encoded = name + "_base64";
  if (object.contains(name) && object.contains(encoded))
    throw bad_record{"both " + in_marks(name) + " and " + in_marks(encoded) +
                     " are present: use only one"};
  if (object.contains(encoded))
    into = from_base64(text_in(object, encoded), encoded);
  else if (object.contains(name))
    into = text_in(object, name);
  else
    return false;
  return true;
}

/// Databases and data frames write `null` for what is absent.
json without_nulls(json object) {
  for (auto each = object.begin(); each != object.end();)
    each = each->is_null() ? object.erase(each) : std::next(each);
  return object;
}

/// A list of `{name, value}`, or an object, as people write it.
headers read_headers(const json& from) {
  headers all;
  if (from.is_object())
    for (const auto& [name, value] : from.items())
      all.emplace_back(name, text_in(from, name));
  else if (!from.is_array())
    throw bad_record{"`headers` is " + std::string{from.type_name()} +
                     ", but must be a list of {\"name\", \"value\"}"};
  else
    for (const auto& given : from) {
      const auto each = given.is_object() ? without_nulls(given) : json::object();
      std::string name, value;
      if (!each.contains("name"))
        throw bad_record{"a header has no `name`"};
      name = each.contains("name_base64") ? from_base64(text_in(each, "name_base64"), "name_base64")
                                          : text_in(each, "name");
      if (!read_bytes(each, "value", value))
        throw bad_record{"header " + in_marks(name) + " has no `value`"};
      all.emplace_back(std::move(name), std::move(value));
    }
  return all;
}

std::optional<wall_time> read_time(const json& object, const std::string& field) {
  if (!object.contains(field))
    return std::nullopt;
  const auto& text = text_in(object, field);
  const auto at = parse_time(text);
  if (!at)
    throw bad_record{in_marks(field) +
                     " is not a time such as 2026-01-31T12:00:00Z: " + in_marks(text)};
  return at;
}

json parse_object(std::string_view line) {
  if (!is_utf8(line))
    throw bad_record{"it is not UTF-8: save the file as UTF-8, or convert it, as with `iconv -f "
                     "WINDOWS-1252 -t UTF-8`"};
  json object;
  try {
    object = parse_json(line);
  } catch (const json::parse_error& e) {
    throw bad_record{
        e.byte > line.size()
            ? "its JSON is incomplete: each message must be on one line (use `jq -c .`)"
            : "it is not valid JSON, from character " + std::to_string(e.byte) + " on"};
  }
  if (!object.is_object())
    throw bad_record{"it is " + std::string{object.type_name()} +
                     ", not an object: a message is {\"key\": …, \"body\": …}"};
  const bool names_body = object.contains("body");
  object = without_nulls(std::move(object));
  if (names_body && !object.contains("body") && !object.contains("body_base64"))
    throw bad_record{"`body` is null, which may mean an empty body or a tombstone: write \"\", and "
                     "for a tombstone add the header waybill-tombstone"};
  if (object.contains("transaction"))
    throw bad_record{"its transaction is " + in_marks(text_in(object, "transaction")) +
                     ", and only committed messages may be published: use `waybill export`"};
  for (const auto& [name, value] : object.items())
    if (std::ranges::find(known_fields, name) == known_fields.end())
      throw bad_record{
          in_marks(name) +
          " is not a message field: the fields are key, headers, body, deliver_at and expires"};
  return object;
}

void add_published(headers& to, const std::optional<wall_time>& at) {
  const auto is_it = [](const auto& header) { return header.first == published_header; };
  if (at && std::ranges::none_of(to, is_it))
    to.emplace_back(published_header, iso_time(*at));
}

} // namespace

result<outgoing_message> parse_message(std::string_view line, import_as how) {
  try {
    const auto object = parse_object(line);
    outgoing_message m;
    read_bytes(object, "key", m.key);
    if (!read_bytes(object, "body", m.body))
      throw bad_record{"it has no `body`"};
    if (object.contains("headers"))
      m.headers = read_headers(object.at("headers"));
    if (object.contains("amqp") && !amqp_view_of(m.headers))
      throw bad_record{"its field `amqp` only shows what the header `amqp` holds, and that header "
                       "is missing: keep `headers` as exported, or remove the field"};
    if (object.contains("kafka") && !kafka_view_of(m.key, m.headers, m.body))
      throw bad_record{
          "its field `kafka` only shows what the header `kafka` holds, and that header "
          "is missing: keep `headers` as exported, or remove the field"};
    const auto published = read_time(object, "published");
    const auto deliver_at = read_time(object, "deliver_at"), expires = read_time(object, "expires");
    if (how == import_as::new_message)
      return m;
    add_published(m.headers, published);
    m.deliver_at = deliver_at;
    m.expires = expires;
    return m;
  } catch (const bad_record& e) {
    return failure{ec::bad_argument, e.what()};
  }
}

} // namespace waybill::admin
