// Reads frames as a connection does, and checks that what was read can be written again.
#include "tests/amqp/fuzz/frame_trial.hpp"

#include "actors/rules/amqp/field_table.hpp"
#include "actors/rules/amqp/methods.hpp"
#include "actors/rules/amqp/properties.hpp"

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
    if constexpr (requires { what.arguments; })
      take_table(what.arguments);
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
    if (!found)
      return;
    demand(found->write() == header->properties, "properties are written as they were read");
    take_table(found->headers());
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
