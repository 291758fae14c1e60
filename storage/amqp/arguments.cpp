// The known arguments of queues, exchanges and bindings.
#include "storage/amqp/arguments.hpp"

#include "storage/amqp/field_table.hpp"
#include "storage/amqp/policies.hpp"
#include "storage/amqp/streams.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace waybill::amqp {

namespace {

constexpr std::int64_t span_ms_max = milliseconds{std::chrono::days{3'650}}.count();
constexpr std::int64_t attempts_most = 1'000'000; ///< the most that a group may have
constexpr std::int64_t replicas_most = 100;
constexpr int hashes_max = 8; ///< each multiplies the work of routing, on the loop of all clients
constexpr std::int64_t retry_delay_ms_max = 3'600'000;

constexpr std::array<std::string_view, 5> type_names{"direct", "fanout", "topic", "headers",
                                                     "x-consistent-hash"};
constexpr std::array<std::string_view, 11> not_for_streams{"x-message-ttl",
                                                           "x-expires",
                                                           "x-dead-letter-exchange",
                                                           "x-dead-letter-routing-key",
                                                           "x-delivery-limit",
                                                           "x-max-length",
                                                           "x-overflow",
                                                           "x-max-priority",
                                                           "x-single-active-consumer",
                                                           "x-waybill-delay",
                                                           "x-waybill-fail-for"};
constexpr std::array<std::string_view, 13> compared_arguments{
    "x-message-ttl",           "x-expires",
    "x-dead-letter-exchange",  "x-dead-letter-routing-key",
    "x-delivery-limit",        "x-consumer-timeout",
    "x-waybill-delay",         "x-max-length",
    "x-max-length-bytes",      "x-overflow",
    "x-waybill-fail-for",      "x-max-priority",
    "x-single-active-consumer"};

/// Reads arguments, and keeps the first objection.
class argument_list {
public:
  argument_list(std::string_view table, std::string whose)
      : table_{table}, whose_{std::move(whose)} {
    if (table.size() > arguments_bytes_max)
      why_ = {reply::precondition_failed, "the arguments for " + whose_ + " have more than " +
                                              std::to_string(arguments_bytes_max) + " bytes"};
  }

  void object(std::string_view name, const std::string& words) {
    if (!why_)
      why_ = {reply::precondition_failed,
              "invalid arg '" + std::string{name} + "' for " + whose_ + ": " + words};
  }
  std::optional<std::int64_t> integer(std::string_view name,
                                      std::pair<std::int64_t, std::int64_t> range) {
    const auto value = find_integer(table_, name);
    if (value && *value >= range.first && *value <= range.second)
      return value;
    if (find_field(table_, name))
      object(name, "give a whole number from " + std::to_string(range.first) + " to " +
                       std::to_string(range.second));
    return std::nullopt;
  }
  std::optional<milliseconds> span(std::string_view name, std::int64_t least) {
    const auto value = integer(name, {least, span_ms_max});
    return value ? std::optional{milliseconds{*value}} : std::nullopt;
  }
  std::optional<std::string> text(std::string_view name) {
    const auto value = find_text(table_, name);
    if (value && value->size() <= short_text_max)
      return std::string{*value};
    if (find_field(table_, name))
      object(name, "give a string of at most 255 bytes");
    return std::nullopt;
  }
  bool flag(std::string_view name) {
    const auto found = find_field(table_, name);
    if (found && !found->as_boolean())
      object(name, "give true or false");
    return found && found->as_boolean().value_or(false);
  }
  [[nodiscard]] const verdict& objection() const { return why_; }

private:
  std::string_view table_;
  std::string whose_;
  verdict why_;
};

refusal inequivalent(std::string_view name, const std::string& whose, const std::string& received,
                     const std::string& current) {
  return {reply::precondition_failed, "inequivalent arg '" + std::string{name} + "' for " + whose +
                                          ": received " + received + " but current is " + current};
}

struct flag_pair {
  std::string_view name;
  bool current = false, received = false;
};

verdict flags_differ(const std::string& whose, std::initializer_list<flag_pair> flags) {
  const auto word = [](bool value) { return value ? "'true'" : "'false'"; };
  for (const auto& each : flags)
    if (each.current != each.received)
      return inequivalent(each.name, whose, word(each.received), word(each.current));
  return std::nullopt;
}

template <class Record>
verdict argument_differs(std::string_view name, const std::string& whose, const Record& current,
                         const Record& received) {
  const auto there = find_field(current.arguments, name);
  const auto asked = find_field(received.arguments, name);
  if (there && asked ? there->canonical() == asked->canonical() : !there && !asked)
    return std::nullopt;
  const auto word = [](const auto& value) { return value ? "'" + value->shown() + "'" : "none"; };
  return inequivalent(name, whose, word(asked), word(there));
}

std::optional<exchange_type> type_named(std::string_view name) {
  const auto* const found = std::ranges::find(type_names, name);
  if (found == type_names.end())
    return std::nullopt;
  return static_cast<exchange_type>(found - type_names.begin());
}

/// @pre the dead-letter exchange is read
void read_limits(queue_terms& terms, argument_list& given) {
  if (const auto most = given.integer("x-max-length", {0, INT64_MAX}))
    terms.max_length = static_cast<std::uint64_t>(*most);
  if (const auto most = given.integer("x-max-length-bytes", {0, INT64_MAX}))
    terms.max_bytes = static_cast<std::uint64_t>(*most);
  const auto overflow = given.text("x-overflow").value_or("drop-head");
  if (overflow == "reject-publish-dlx" && terms.dead_letter_exchange)
    terms.overflow = overflow_mode::refuse_and_dead_letter;
  else if (overflow == "reject-publish" || overflow == "reject-publish-dlx")
    terms.overflow = overflow_mode::refuse;
  else if (overflow != "drop-head")
    given.object("x-overflow", "give drop-head, reject-publish or reject-publish-dlx");
  terms.fail_for = given.span("x-waybill-fail-for", 0);
  if (!terms.fail_for && given.integer("x-delivery-limit", {-1, INT64_MAX}).value_or(-1) >= 0)
    terms.fail_for = milliseconds{0};
}

/// Other keys, which a policy of release 0.2.0 may bring, do not apply to a stream.
verdict read_stream_terms(queue_record& of, argument_list& given) {
  auto& terms = of.terms;
  terms.is_stream = true;
  terms.consumer_timeout = given.span("x-consumer-timeout", 1);
  terms.replicas = static_cast<std::uint32_t>(
      given.integer("x-initial-cluster-size", {1, replicas_most}).value_or(0));
  if (const auto bytes = given.integer("x-max-length-bytes", {0, INT64_MAX}))
    terms.stream_bytes = static_cast<std::uint64_t>(*bytes);
  const auto age = given.text("x-max-age");
  if (age)
    terms.stream_age = stream_interval_of(*age);
  if (age && !terms.stream_age)
    given.object("x-max-age", "give a number and one of the units Y, M, D, h, m and s");
  for (const auto name : not_for_streams)
    if (find_field(of.arguments, name))
      given.object(name, "a stream does not take it");
  if (!of.durable || of.auto_delete || of.owner)
    given.object("x-queue-type", "a stream must be durable, and neither exclusive nor auto-delete");
  return given.objection();
}

void read_hash_terms(exchange_record& of, argument_list& given) {
  of.hash_header = given.text("hash-header");
  const auto& name = of.hash_property = given.text("hash-property");
  if (name && of.hash_header)
    given.object("hash-property", "hash-header and hash-property are mutually exclusive");
  if (name && name != "message_id" && name != "correlation_id" && name != "timestamp")
    given.object("hash-property", "give message_id, correlation_id or timestamp");
}

} // namespace

verdict read_terms(queue_record& of) {
  const auto arguments = effective_arguments(of);
  argument_list given{arguments, named(of)};
  auto& terms = of.terms = {};
  if (find_text(arguments, "x-queue-type") == "stream")
    return read_stream_terms(of, given);
  terms.message_ttl = given.span("x-message-ttl", 0);
  terms.expires = given.span("x-expires", 1);
  terms.consumer_timeout = given.span("x-consumer-timeout", 1);
  terms.dead_letter_exchange = given.text("x-dead-letter-exchange");
  terms.dead_letter_routing_key = given.text("x-dead-letter-routing-key");
  if (terms.dead_letter_routing_key && !terms.dead_letter_exchange)
    given.object("x-dead-letter-routing-key", "routing_key_but_no_dlx_defined");
  // RabbitMQ's limit counts redeliveries, and a group's counts deliveries.
  if (const auto limit = given.integer("x-delivery-limit", {-1, INT64_MAX}))
    terms.attempts = static_cast<std::uint32_t>(
        *limit < 0 ? attempts_most : std::min(*limit, attempts_most - 1) + 1);
  terms.retry_delay =
      milliseconds{given.integer("x-waybill-delay", {0, retry_delay_ms_max}).value_or(0)};
  read_limits(terms, given);
  terms.replicas = static_cast<std::uint32_t>(
      given.integer("x-quorum-initial-group-size", {1, replicas_most}).value_or(0));
  terms.priorities =
      static_cast<std::uint8_t>(given.integer("x-max-priority", {0, priority_max}).value_or(0));
  terms.single_active = given.flag("x-single-active-consumer");
  const auto type = given.text("x-queue-type").value_or("classic");
  if (type != "classic" && type != "quorum")
    given.object("x-queue-type", "give classic, quorum or stream");
  if (type == "quorum" && of.owner)
    given.object("x-queue-type", "a quorum queue cannot have the property 'exclusive-owner'");
  return given.objection();
}

verdict read_terms(exchange_record& of) {
  const auto arguments = effective_arguments(of);
  argument_list given{arguments, named(of)};
  of.alternate = given.text("alternate-exchange");
  const bool is_delayed = of.type == delayed_type;
  const auto routes = type_named(is_delayed ? given.text("x-delayed-type").value_or("") : of.type);
  if (routes)
    of.routes = *routes;
  else if (is_delayed)
    given.object("x-delayed-type", "give direct, fanout, topic or headers");
  else
    return refusal{reply::command_invalid, "unknown exchange type '" + escaped(of.type) + "'"};
  if (of.routes == exchange_type::consistent_hash)
    read_hash_terms(of, given);
  return given.objection();
}

verdict check_binding(const exchange_record& source, std::string_view arguments,
                      std::string_view key) {
  if (source.routes == exchange_type::topic && std::ranges::count(key, '#') > hashes_max)
    return refusal{reply::precondition_failed,
                   "a binding key contains '#' more than " + std::to_string(hashes_max) + " times"};
  if (source.routes == exchange_type::consistent_hash && weight_of(key) == 0)
    return refusal{reply::precondition_failed,
                   "The binding key must be an integer greater than 0: '" + escaped(key) +
                       "' is no weight for " + named(source)};
  argument_list given{arguments, "a binding of " + named(source)};
  if (source.routes == exchange_type::headers)
    if (const auto how = given.text("x-match").value_or("all");
        how != "all" && how != "any" && how != "all-with-x" && how != "any-with-x")
      given.object("x-match", "give all, any, all-with-x or any-with-x");
  return given.objection();
}

verdict read_filter(std::string_view arguments, const std::string& whose, std::string& into) {
  const auto found = find_field(arguments, "x-waybill-filter");
  if (!found || found->type == 'V')
    return std::nullopt;
  if (!found->text())
    return refusal{reply::precondition_failed,
                   "invalid arg 'x-waybill-filter' for " + whose + ": give a string"};
  into = found->value;
  return std::nullopt;
}

verdict read_consumer_priority(std::string_view arguments, std::int32_t& into) {
  const auto value = find_integer(arguments, "x-priority");
  if (!value && find_field(arguments, "x-priority"))
    return refusal{reply::precondition_failed,
                   "invalid arg 'x-priority' for a consumer: give a whole number"};
  into =
      static_cast<std::int32_t>(std::clamp<std::int64_t>(value.value_or(0), INT32_MIN, INT32_MAX));
  return std::nullopt;
}

refusal locked(const queue_record& queue) {
  return {reply::resource_locked,
          "cannot obtain exclusive access to locked " + named(queue) +
              ". It could be originally declared on another connection or the exclusive property "
              "value does not match that of the original declaration."};
}

std::string_view queue_type_of(const queue_record& queue) {
  return find_text(queue.arguments, "x-queue-type").value_or("classic");
}

bool is_queue_type(std::string_view name) {
  return name == "classic" || name == "quorum" || name == "stream";
}

verdict add_default_type(queue_record& declared, std::string_view type,
                         const queue_record* existing) {
  if (type == "classic" || find_field(declared.arguments, "x-queue-type") || !declared.durable ||
      declared.auto_delete || declared.owner || (existing && queue_type_of(*existing) != type))
    return std::nullopt;
  declared.arguments = table_builder{declared.arguments}.text("x-queue-type", type).bytes();
  return read_terms(declared);
}

verdict difference(const queue_record& current, const queue_record& received) {
  if (current.owner != received.owner)
    return locked(current);
  const auto whose = named(current);
  auto why = flags_differ(whose, {{"durable", current.durable, received.durable},
                                  {"auto_delete", current.auto_delete, received.auto_delete}});
  if (!why && queue_type_of(current) != queue_type_of(received))
    why = argument_differs("x-queue-type", whose, current, received);
  if (!why && current.terms.is_stream)
    why = argument_differs("x-max-age", whose, current, received);
  for (const auto name : compared_arguments)
    if (!why)
      why = argument_differs(name, whose, current, received);
  return why;
}

verdict difference(const exchange_record& current, const exchange_record& received) {
  const auto whose = named(current);
  if (current.type != received.type)
    return inequivalent("type", whose, "'" + received.type + "'", "'" + current.type + "'");
  auto why = flags_differ(whose, {{"durable", current.durable, received.durable},
                                  {"auto_delete", current.auto_delete, received.auto_delete},
                                  {"internal", current.internal, received.internal}});
  for (const auto* const name : {"alternate-exchange", "x-delayed-type"})
    if (!why)
      why = argument_differs(name, whose, current, received);
  return why;
}

std::string shown_arguments(std::string_view table) {
  std::string text;
  for (const auto& each : fields_of(table))
    text += (text.empty() ? "" : " ") + escaped(each.name) + "=" + escaped(each.shown());
  return text;
}

std::uint32_t weight_of(std::string_view key) {
  std::uint32_t weight = 0;
  const auto [end, error] = std::from_chars(key.begin(), key.end(), weight);
  return error == std::errc{} && end == key.end() ? weight : 0;
}

} // namespace waybill::amqp
