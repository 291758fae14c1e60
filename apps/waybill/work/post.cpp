// The work of `--post`: a message as a request, and what a server's answer means for it.
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/work/http_line.hpp"
#include "apps/waybill/work/idle_ones.hpp"
#include "apps/waybill/work/last_line.hpp"
#include "apps/waybill/work/work.hpp"
#include "storage/model/encodings.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>
#include <strings.h>

namespace waybill::cli {

namespace {

constexpr milliseconds request_at_most{60'000}; // unless told otherwise
/// Of key and headers as they are encoded, and of the file of --post-headers. Few servers take
/// more.
constexpr std::size_t field_bytes_max = 64 * 1024;
/// Some servers close the connection at OPTIONS. After this time they get a message all the same.
constexpr std::chrono::seconds doubt_at_most{30};

bool begins_in_any_case(const std::string& text, std::string_view beginning) {
  return ::strncasecmp(text.c_str(), beginning.data(), beginning.size()) == 0;
}

bool is_own_field(const std::string& line) {
  const auto colon =
      line.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
  const auto is_control = [](unsigned char each) { return each < 0x20 && each != '\t'; };
  return colon != 0 && colon != line.npos && line[colon] == ':' &&
         std::ranges::none_of(line, is_control) && !begins_in_any_case(line, "Waybill-") &&
         !begins_in_any_case(line, "Content-Length:") &&
         !begins_in_any_case(line, "Transfer-Encoding:");
}

/// An error does not show the line, which may hold a secret.
std::vector<std::string> fields_in(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  std::string text(field_bytes_max + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad())
    throw client_error{{ec::not_found, "`" + path + "` cannot be read: " + std::strerror(errno)}};
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() > field_bytes_max)
    throw usage_error{"`" + path + "` exceeds the 64 KiB limit of --post-headers"};
  std::vector<std::string> fields;
  std::istringstream lines{text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text};
  std::uint64_t number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    if (line.ends_with('\r'))
      line.pop_back();
    if (line.empty())
      continue;
    if (!is_own_field(line))
      throw usage_error{"Line " + grouped(number) + " of `" + path +
                        "` must be `Name: value`, and not Content-Length, Transfer-Encoding or a "
                        "name that begins with Waybill-"};
    fields.push_back(line);
  }
  return fields;
}

/// The server refuses the request for its own sake.
bool is_busy(const http_reply& reply) { return reply.status == 429 || reply.status == 503; }
/// The server may have been gone already, or the message may have brought it down.
bool is_unclear(const http_reply& reply) {
  return reply.status == 0 || reply.status == 502 || reply.status == 504;
}

std::string clause_of(const http_reply& reply) {
  return reply.status == 0 ? "the server gave no answer"
                           : "the server answered " + std::to_string(reply.status);
}

std::string words_in(const http_reply& reply) {
  last_line first;
  first.add(reply.status == 0 ? reply.trouble : reply.body.substr(0, reply.body.find('\n')));
  return first.text();
}

class server_work : public message_work {
public:
  explicit server_work(const consume_settings& s) : s_{s}, is_json_{s.format == "json"} {
    if (const auto why = objection_to_url(s.post); !why.empty())
      throw usage_error{"--post " + why};
    if (!s.post_headers.empty())
      own_fields_ = fields_in(s.post_headers);
    if (std::ranges::none_of(own_fields_, [](const auto& each) {
          return begins_in_any_case(each, "Content-Type:");
        }))
      own_fields_.emplace_back(is_json_ ? "Content-Type: application/json"
                                        : "Content-Type: application/octet-stream");
  }

  std::optional<work_failure> on(const message& m) override {
    auto fields = fields_of(m);
    add_trace_context(m, fields);
    if (!is_json_ && !add_envelope(m, fields))
      return work_failure{"key and headers do not fit into a request", "too long",
                          "use --format json",
                          "key and headers are too long for HTTP headers: use --format json"};
    auto line = idle_.take();
    if (!line)
      line = std::make_unique<http_line>(s_.post, s_.exec_timeout.value_or(request_at_most));
    expect_server(*line);
    const auto reply = line->post(fields, is_json_ ? work_line(m, s_.group) : m.body());
    idle_.keep(std::move(line));
    if (reply.status >= 200 && reply.status < 300)
      return std::nullopt;
    if (is_busy(reply) || (reply.status == 0 && !reply.was_sent))
      throw_for_absence(reply);
    if (is_unclear(reply))
      set_doubt(clock::now());
    const auto kind = reply.status == 0 ? "no answer" : "HTTP " + std::to_string(reply.status);
    const auto said = words_in(reply);
    return work_failure{clause_of(reply), kind, said, said.empty() ? kind : kind + ": " + said,
                        s_.never_again == reply.status};
  }

private:
  using clock = std::chrono::steady_clock;

  /// These values are the broker's, or names that it has checked.
  [[nodiscard]] std::vector<std::string> fields_of(const message& m) const {
    auto fields = own_fields_;
    fields.insert(fields.end(),
                  {"Waybill-Group: " + s_.group, "Waybill-Log: " + m.log(),
                   "Waybill-Place: " + std::to_string(m.place().value), "Waybill-Id: " + m.id(),
                   "Waybill-Attempt: " + std::to_string(m.attempt())});
    return fields;
  }

  /// The message's trace replaces one from --post-headers: a request has one parent.
  static void add_trace_context(const message& m, std::vector<std::string>& fields) {
    const auto trace = trace_context_of(m);
    if (trace.parent.empty())
      return;
    std::erase_if(fields, [](const std::string& each) {
      return begins_in_any_case(each, "traceparent:") || begins_in_any_case(each, "tracestate:");
    });
    fields.push_back("traceparent: " + trace.parent);
    if (!trace.state.empty())
      fields.push_back("tracestate: " + trace.state);
  }

  /// All else that a producer wrote is in these two values, and encoded. So it can neither end a
  /// field nor name one. @returns whether it fits
  static bool add_envelope(const message& m, std::vector<std::string>& fields) {
    const auto key = percent_encoded(m.key());
    std::string all;
    for (const auto& [name, value] : m.headers())
      all += (all.empty() ? "" : "&") + percent_encoded(name) + "=" + percent_encoded(value);
    if (!key.empty())
      fields.push_back("Waybill-Key: " + key);
    if (!all.empty())
      fields.push_back("Waybill-Headers: " + all);
    return key.size() + all.size() <= field_bytes_max;
  }

  /// After an unclear failure no message is risked until the server answers again. So an outage
  /// costs an attempt for each job, and a message that kills the server still becomes a dead
  /// letter.
  void expect_server(http_line& line) {
    const auto since = doubt();
    if (!since)
      return;
    const auto reply = line.probe(own_fields_);
    const bool may_dislike_probe =
        reply.status == 0 && reply.was_sent && clock::now() - *since > doubt_at_most;
    if ((is_busy(reply) || is_unclear(reply)) && !may_dislike_probe)
      throw_for_absence(reply);
    set_doubt(std::nullopt);
  }

  [[noreturn]] static void throw_for_absence(const http_reply& reply) {
    throw not_there{clause_of(reply) + (reply.status == 0 ? ": " + words_in(reply) : "")};
  }

  std::optional<clock::time_point> doubt() {
    const std::lock_guard lock{mutex_};
    return in_doubt_since_;
  }
  void set_doubt(std::optional<clock::time_point> since) {
    const std::lock_guard lock{mutex_};
    in_doubt_since_ = since;
  }

  const consume_settings& s_;
  const bool is_json_;
  std::vector<std::string> own_fields_;
  idle_ones<http_line> idle_;
  std::mutex mutex_; // guards the next
  std::optional<clock::time_point> in_doubt_since_;
};

} // namespace

std::unique_ptr<message_work> work_by_server(const consume_settings& s) {
  return std::make_unique<server_work>(s);
}

} // namespace waybill::cli
