// Reads frames as a connection does, and checks that what was read can be written again.
#include "tests/amqp/fuzz/frame_trial.hpp"

#include "net/amqp/rules/deaths.hpp"
#include "net/amqp/rules/methods.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/properties.hpp"
#include "storage/amqp/streams.hpp"

namespace waybill::test {

using namespace amqp;

namespace {

class trial {
public:
  frame_trial run(std::string_view input) {
    while (!told_.is_refused) {
      const auto before = input;
      const auto cut = cut_frame(input, frame_max_least);
      if (const auto* const partial = std::get_if<partial_frame>(&cut)) {
        demand(partial->bytes > input.size() && partial->bytes <= frame_max_least + frame_overhead,
               "a partial frame wants more bytes, and no more than frame-max");
        break;
      }
      if (const auto* const why = std::get_if<refusal>(&cut))
        refuse(*why);
      else
        take(std::get<frame>(cut), before.substr(0, before.size() - input.size()));
    }
    return told_;
  }

private:
  void demand(bool holds, const char* promise) {
    if (!holds)
      told_.broken = promise;
  }

  void refuse(const refusal& why) {
    told_.is_refused = true;
    demand(why.closes_connection() && why.text().size() <= short_text_max,
           "malformed input closes the connection, with a text that fits");
  }

  void take(const frame& what, std::string_view bytes) {
    std::string again;
    frame_writer{again, what.type, what.channel}.bytes(what.payload);
    demand(again == bytes, "a frame is written as it was read");
    if (what.type == frame_type::method)
      std::visit([this](const auto& each) { take_method(each); }, read_method(what.payload));
    if (what.type == frame_type::header)
      take_header(what.payload);
    told_.frames += told_.is_refused ? 0 : 1;
  }

  template <class Method>
  void take_method(const Method& what) {
    if constexpr (std::is_same_v<Method, refusal>)
      refuse(what);
    if constexpr (requires { what.arguments; }) {
      take_table(what.arguments);
      take_arguments(what.arguments);
    }
    if constexpr (std::is_same_v<Method, connection_start_ok>) {
      take_table(what.client_properties);
      if (const auto given = credentials_of(what))
        demand(given->user.size() + given->secret.size() <= what.response.size(),
               "credentials lie within the response");
    }
  }

  void take_header(std::string_view payload) {
    const auto header = read_content_header(payload);
    const auto found = header ? properties::read(header->properties) : std::nullopt;
    told_.is_refused = !found;
    demand(!header || !is_of_other_class(payload), "a content header is of the class basic");
    if (!found)
      return;
    demand(found->write() == header->properties, "properties are written as they were read");
    take_table(found->headers());
    take_properties(header->properties);
  }

  /// As those of a queue, an exchange and a consumer.
  void take_arguments(std::string_view table) {
    queue_record queue{.name = "jobs", .arguments = std::string{table}};
    exchange_record exchange{
        .name = "shop", .id = {}, .type = "x-consistent-hash", .arguments = std::string{table}};
    stream_start start;
    std::int32_t priority = 0;
    for (const auto& why :
         {read_terms(queue), read_terms(exchange), read_consumer_priority(table, priority),
          read_stream_start(table, queue, wall_time{}, start)})
      demand(!why || !why->closes_connection(), "a wrong argument closes only its channel");
    demand(!difference(queue, queue), "a declaration equals itself");
  }

  /// As the node changes them for a stream's consumer, and for a dead letter.
  void take_properties(std::string_view given) {
    demand(properties::read(with_stream_offset(given, message_offset{7})).has_value(),
           "properties stay well-formed with an offset");
    envelope message{"shop", "a.b"};
    message.properties = given;
    queue_record from{.name = "jobs"};
    from.terms.dead_letter_exchange = "failed";
    demand(properties::read(dead_lettered({}, message.stored_by_binding(), from).properties)
               .has_value(),
           "properties stay well-formed with a death");
  }

  void take_table(std::string_view table) {
    table_builder again;
    for (const auto& each : fields_of(table)) {
      again.add(each);
      demand(!each.shown().empty() || each.text().has_value(), "a field can be shown");
    }
    demand(again.bytes() == table, "a table is written as it was read");
    demand(is_table(without_field(table, "a")), "a table stays one without a field");
    demand(canonical_table(table).empty() == table.empty(), "a table has a canonical form");
  }

  frame_trial told_;
};

} // namespace

frame_trial try_frames(std::string_view input) { return trial{}.run(input); }

} // namespace waybill::test
