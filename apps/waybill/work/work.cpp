// The work of `--exec`, and what the kinds of work share.
#include "apps/waybill/work/work.hpp"

#include "apps/waybill/common/text.hpp"
#include "apps/waybill/work/last_line.hpp"
#include "net/admin/message_json.hpp"

#include <algorithm>
#include <cstdlib>
#include <strings.h>

namespace waybill::cli {

namespace {

/// Many servers refuse a request with a much longer header.
constexpr std::size_t trace_header_bytes_max = 4'096;

bool is_header_named(const std::string& name, std::string_view wanted) {
  return name.size() == wanted.size() &&
         ::strncasecmp(name.data(), wanted.data(), wanted.size()) == 0;
}

/// A producer wrote the value, and must not be able to end an HTTP field with it.
bool can_be_sent_on(const std::string& value) {
  return value.size() <= trace_header_bytes_max && value.find_first_not_of(' ') != value.npos &&
         std::ranges::all_of(value, [](char each) { return each >= ' ' && each <= '~'; });
}

class command_work : public message_work {
public:
  command_work(context& c, const consume_settings& s)
      : c_{c}, s_{s}, command_{s.exec, s.exec_timeout} {}

  std::optional<work_failure> on(const message& m) override { return run_with(m, {}); }

  std::optional<work_failure> run_with(const message& m, const stream_reader& output) {
    last_line said;
    const stream_reader errors = [this, &said](std::string_view bytes) {
      said.add(bytes);
      c_.err.pass(bytes);
    };
    try {
      const auto how = run(command_, s_.as_json(c_) ? json_text(m) : m.body(), environment_of(m),
                           attached_file{"WAYBILL_ENVELOPE", envelope_text(m)}, errors, output);
      if (!how)
        return std::nullopt;
      return failure_of_process("the command", *how, said.text(), s_);
    } catch (const not_started& e) {
      // The next message's command would not start either.
      throw cannot_work{"the command cannot be started: " + std::string{e.what()}};
    }
  }

private:
  [[nodiscard]] environment environment_of(const message& m) const {
    auto all_headers = json_line(json_of(header_views(m.headers())));
    all_headers.pop_back();
    environment all{{"WAYBILL_SERVERS", c_.servers},
                    {"WAYBILL_TOPIC", m.topic()},
                    {"WAYBILL_GROUP", s_.group},
                    {"WAYBILL_ID", m.id()},
                    {"WAYBILL_PARTITION", std::to_string(m.partition())},
                    {"WAYBILL_OFFSET", std::to_string(m.offset().value)},
                    {"WAYBILL_KEY", m.key()},
                    {"WAYBILL_ATTEMPT", std::to_string(m.attempt())},
                    {"WAYBILL_PUBLISHED", iso_time(m.published())},
                    {"WAYBILL_HEADERS", std::move(all_headers)}};
    if (!m.log().empty()) {
      all.emplace_back("WAYBILL_LOG", m.log());
      all.emplace_back("WAYBILL_PLACE", std::to_string(m.place().value));
    }
    if (const auto trace = trace_context_of(m); !trace.parent.empty()) {
      all.emplace_back("TRACEPARENT", trace.parent);
      // A state that this process has inherited belongs to another trace.
      if (!trace.state.empty() || std::getenv("TRACESTATE"))
        all.emplace_back("TRACESTATE", trace.state);
    }
    return all;
  }

  context& c_;
  const consume_settings& s_;
  const shell_command command_;
};

} // namespace

std::unique_ptr<message_work> work_by_command(context& c, const consume_settings& s) {
  return std::make_unique<command_work>(c, s);
}

std::optional<work_failure> run_exec(context& c, const consume_settings& s, const message& m,
                                     const stream_reader& output) {
  return command_work{c, s}.run_with(m, output);
}

trace_context trace_context_of(const message& m) {
  trace_context found;
  for (const auto& [name, value] : m.headers()) {
    if (is_header_named(name, "traceparent") && found.parent.empty())
      found.parent = value;
    else if (is_header_named(name, "tracestate") && !value.empty())
      found.state += (found.state.empty() ? "" : ",") + value;
  }
  if (!can_be_sent_on(found.parent))
    return {};
  if (!can_be_sent_on(found.state))
    found.state.clear();
  return found;
}

work_failure failure_of_process(const std::string& who, const command_failure& how,
                                const std::string& said, const consume_settings& s) {
  const bool has_status = how.status >= 0;
  // If the process was ended from outside, the reason says that too.
  const auto reason = said.empty() ? how.words : has_status ? said : how.words + ": " + said;
  return {who + (has_status ? " ended with " : " ") + how.words, how.words, said, reason,
          s.never_again == how.status};
}

std::string work_line(const message& m, const std::string& group) {
  json object{{"topic", m.topic()}, {"group", group}, {"log", m.log()}, {"place", m.place().value}};
  object.update(delivered_json(m));
  // ASCII is read alike in every locale, and has no line end that only some readers know.
  return object.dump(-1, ' ', true, json::error_handler_t::replace) + "\n";
}

} // namespace waybill::cli
