// The two headers of a stored message, and the properties that mean something to the broker.
#include "net/amqp/rules/envelope.hpp"

#include "storage/amqp/field_table.hpp"
#include "storage/amqp/message_fields.hpp"
#include "storage/model/compaction.hpp"
#include "storage/model/kafka_header.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace waybill::amqp {

namespace {

constexpr std::size_t copy_keys_max = 100; ///< each is routed by itself, on the loop of all clients
constexpr std::string_view log_header = "waybill-log", place_header = "waybill-place";
constexpr std::string_view properties_header = message_fields::properties_name;
constexpr std::string_view address_header = message_fields::address_name;
constexpr std::string_view count_header = "x-delivery-count";
constexpr std::string_view delay_header = "x-delay";
constexpr std::array<std::string_view, 2> copy_headers{"CC", "BCC"};
constexpr milliseconds span_longest = std::chrono::days{3'650};
/// A time to live of 0 means "only for a consumer that waits". The commit takes its time first.
constexpr milliseconds at_once{50};

/// None: the text is no whole number of milliseconds.
std::optional<milliseconds> expiration_of(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc{} || end != text.end() ||
      number > static_cast<std::uint64_t>(span_longest.count()))
    return std::nullopt;
  return milliseconds{number};
}

/// The broker's own headers are not a client's to set.
bool is_own_header(std::string_view name) {
  return name == properties_header || name == address_header || name.starts_with("waybill-");
}

bool is_routing_key(const field& item) {
  return item.text() && item.value.size() <= short_text_max;
}

std::optional<std::string_view> header_of(const message_view& message, std::string_view name) {
  for (const auto& [each, value] : message.headers)
    if (each == name)
      return value;
  return std::nullopt;
}

/// None: the value is neither a whole number nor a boolean.
std::optional<std::string> number_or_boolean_text(const field& header) {
  if (header.type == 't')
    return header.as_boolean().value_or(false) ? "true" : "false";
  const auto number = header.integer();
  return number ? std::optional{std::to_string(*number)} : std::nullopt;
}

std::string table_of(const message_view& native) {
  table_builder headers;
  if (!native.key.empty())
    headers.text(key_header, native.key);
  const auto record = kafka::find_header(native);
  if (record && record->fields.has_null_value && !native.key.empty())
    headers.text(tombstone_header, "true");
  for (std::size_t i = 0; i < native.headers.size(); ++i)
    if (const auto& [name, value] = native.headers[i]; !record || i != record->position)
      headers.add({name, record && record->is_null(i) ? 'V' : 'S', value});
  return headers.bytes();
}

} // namespace

envelope::envelope(std::string_view exchange, std::string_view routing_key) {
  wire_writer{address_}.short_text(exchange).bytes(routing_key);
}

std::size_t envelope::overhead() const {
  return properties_header.size() + address_header.size() + address_.size();
}

std::string_view envelope::exchange() const { return wire_reader{address_}.short_text(); }

std::string_view envelope::routing_key() const {
  return std::string_view{address_}.substr(1 + exchange().size());
}

std::string_view envelope::key() const {
  return exchange() == topics_exchange ? key_of_header() : std::string_view{};
}

std::string_view envelope::key_of_header() const {
  const auto found = find_field(amqp::properties::read(properties)->headers(), key_header);
  if (!found || found->text())
    return found ? found->value : std::string_view{};
  if (const auto number = found->as_integer(); number && key_digits_.empty())
    key_digits_ = std::to_string(*number);
  return key_digits_;
}

message_view envelope::stored() const {
  message_view view{key(), {{properties_header, properties}, {address_header, address_}}, body};
  if (exchange() == topics_exchange)
    add_text_headers(view);
  return view;
}

message_view envelope::stored_by_binding() const {
  auto view = stored();
  view.key = key_of_header();
  if (view.key.empty())
    view.key = routing_key();
  add_text_headers(view);
  return view;
}

void envelope::add_text_headers(message_view& view) const {
  for (const auto& each : fields_of(amqp::properties::read(properties)->headers())) {
    if (is_own_header(each.name))
      continue;
    if (each.text())
      view.headers.emplace_back(each.name, each.value);
    else if (auto text = number_or_boolean_text(each))
      view.headers.emplace_back(each.name, *header_texts_.insert(*std::move(text)).first);
  }
}

std::vector<std::string_view> routing_keys(std::string_view key, std::string_view headers) {
  std::vector<std::string_view> keys{key};
  for (const auto name : copy_headers)
    if (const auto found = find_field(headers, name); found && found->type == 'A')
      for (const auto& each : items_of(found->value))
        if (is_routing_key(each))
          keys.push_back(each.value);
  return keys;
}

verdict check_properties(const properties& given, std::string_view user) {
  if (const auto& text = given[property::expiration]; text && !expiration_of(*text))
    return refusal{reply::precondition_failed,
                   "invalid expiration '" + escaped(*text) +
                       "': give a whole number of milliseconds, ten years at most"};
  if (const auto& claimed = given[property::user_id]; claimed && *claimed != user)
    return refusal{reply::precondition_failed, "user_id property set to '" + escaped(*claimed) +
                                                   "' but authenticated user was '" +
                                                   escaped(user) + "'"};
  for (const auto name : copy_headers)
    if (const auto found = find_field(given.headers(), name);
        found &&
        (found->type != 'A' || !std::ranges::all_of(items_of(found->value), is_routing_key)))
      return refusal{
          reply::precondition_failed,
          "invalid message: the header " + std::string{name} +
              " must be an array of routing keys, which are strings of at most 255 bytes"};
  if (!given.headers().empty() && routing_keys({}, given.headers()).size() > 1 + copy_keys_max)
    return refusal{reply::precondition_failed, "the headers CC and BCC have more than " +
                                                   std::to_string(copy_keys_max) + " routing keys"};
  return std::nullopt;
}

verdict check_key(const properties& given) {
  const auto found = find_field(given.headers(), key_header);
  if (!found || found->type == 'V' || found->text() || found->as_integer())
    return std::nullopt;
  return refusal{reply::precondition_failed, "invalid header waybill-key (" + found->shown() +
                                                 "): give a string or a whole number"};
}

verdict check_delay(const properties& given) {
  const auto found = find_field(given.headers(), delay_header);
  if (!found || found->type == 'V' || found->as_number())
    return std::nullopt;
  return refusal{reply::precondition_failed, "invalid header x-delay: give a number of " +
                                                 std::string{"milliseconds, not '"} +
                                                 escaped(found->shown()) + "'"};
}

/// A fraction is rounded up, so that no message comes early.
milliseconds delay_of(const properties& given) {
  const auto found = find_field(given.headers(), delay_header);
  const auto asked = found ? found->as_number().value_or(0) : 0;
  const auto longest = static_cast<double>((span_longest / 2).count());
  return milliseconds{static_cast<std::int64_t>(std::ceil(std::clamp(asked, 0.0, longest)))};
}

message_spans spans_of(const properties& given, const queue_terms& in, milliseconds delay) {
  auto life = in.message_ttl;
  if (const auto& text = given[property::expiration])
    if (const auto own = expiration_of(*text))
      life = std::min(*own, life.value_or(*own));
  const auto time_to_live = [&](std::optional<milliseconds> of) -> milliseconds {
    if (!of || in.is_stream)
      return {};
    return std::min(delay + (*of == milliseconds{0} ? at_once : *of), span_longest);
  };
  message_spans spans{0, delay, time_to_live(life)};
  spans.is_in_order = delay == milliseconds{0} && in.message_ttl &&
                      spans.time_to_live == time_to_live(in.message_ttl);
  return spans;
}

opened_message::opened_message(const message_view& stored, std::string_view topic,
                               std::uint32_t attempt, const message_place* place)
    : exchange{topics_exchange}, routing_key{topic}, body{stored.body} {
  // Any producer may have set these two headers, so neither is trusted.
  const auto given = header_of(stored, properties_header);
  auto found = given ? amqp::properties::read(*given) : std::nullopt;
  wire_reader address{header_of(stored, address_header).value_or("")};
  if (const auto name = address.short_text(); found && address.good()) {
    exchange = name;
    routing_key = address.rest();
  }
  if (found && attempt <= 1 && !place) {
    properties = *given;
    return;
  }
  table_builder headers{found ? without_field(found->headers(), count_header) : table_of(stored)};
  if (place)
    headers = table_builder{without_field(without_field(headers.bytes(), log_header), place_header)}
                  .text(log_header, place->log)
                  .integer(place_header, static_cast<std::int64_t>(place->offset.value));
  if (attempt > 1)
    headers.integer(count_header, attempt - 1);
  if (!found)
    found.emplace()[property::delivery_mode] = "\2"; // persistent
  if (!headers.bytes().empty())
    (*found)[property::headers] = headers.bytes();
  properties = rewritten_ = found->write();
}

} // namespace waybill::amqp
