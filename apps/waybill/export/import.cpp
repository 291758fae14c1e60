// `waybill import`: a file of messages, as `export` and `consume --format json` write it, into a
// topic.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/export/json_array.hpp"
#include "apps/waybill/publish/line_reader.hpp"
#include "apps/waybill/publish/line_sender.hpp"
#include "net/admin/message_record.hpp"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* import_explanation =
    R"(Example:
  waybill import orders orders.jsonl --producer restore-2026-01
  echo '{"key":"order-17","body":"two boxes"}' | waybill import orders

Each message is a line of JSON, as written by `waybill export` and `consume --format json`. It has
"body", and optionally "key", "headers" (a list of names and values, or an object), "deliver_at" and
"expires". Binary data goes in "body_base64", "key_base64" and "value_base64". The input may also be
one JSON array of such messages. Messages with the same key keep their order. The field "amqp" is
not read: an AMQP message is restored from its "headers".

To move messages from one topic to another, use `waybill copy`, which acknowledges a message only
after the target has confirmed it.

Imported messages are new messages with new ids. The original publish time is stored in the header
waybill-published. A message that has already expired immediately becomes a dead letter of each
group. --as-new omits that header and all times.

A file is validated before anything is sent, and an invalid line is reported with its number.

--producer NAME makes the import resumable, as with `publish`: after a crash, the same command on
the same file continues without duplicates. Without it, a second run sends everything again.

Exit status: 0 every message was confirmed; 3 all messages were read, but some were not confirmed; 1
any other failure, so not every message was read.)";

/// 17 MiB, the most that any node takes, each byte as \u00XX.
constexpr std::size_t record_bytes_max = 106u << 20;

struct import_settings {
  std::string topic, file = "-", producer, unconfirmed;
  bool as_new = false;
};

bool is_blank(std::string_view line) {
  return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

class import_run {
public:
  import_run(context& c, import_settings s)
      : c_{c}, s_{std::move(s)}, how_{s_.as_new ? import_as::new_message : import_as::it_was} {
    if (s_.file != "-")
      fd_ = ::open(s_.file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd_ < 0)
      throw client_error{
          {ec::not_found, "`" + s_.file + "` cannot be opened: " + std::strerror(errno) + "."}};
  }
  ~import_run() {
    if (fd_ != STDIN_FILENO)
      ::close(fd_);
  }
  import_run(const import_run&) = delete;
  import_run& operator=(const import_run&) = delete;

  status run() {
    const bool is_file = check_file();
    client depot = c_.connect();
    producer_options options;
    options.name = s_.producer;
    const numbered_sender::target to{depot, s_.topic, options};
    producer opened = to.open(0);
    state_ = std::make_shared<send_state>(
        outcome_log::files{{}, output_file::opening::anew, s_.unconfirmed});
    envelope how;
    how.read = [as = how_](std::string_view line) { return *parse_message(line, as); };
    numbered_sender sender{to, std::move(opened), std::move(how), state_, 0, sent_as::lines};
    if (is_file)
      sender.pass_blocked_partitions();
    start_ = std::chrono::steady_clock::now();
    if (c_.err.shows_progress() && ::isatty(fd_) == 1)
      c_.err.note("Type one JSON message per line; Ctrl-D ends the input.");
    {
      const auto so_far = [this] {
        const auto t = state_->log.so_far();
        return progress_text({t.confirmed + t.earlier, "message", seconds()});
      };
      const progress shown{c_.err, so_far, fd_};
      const bool has_ended = read_all(
          [&](line_reader::item&& line) {
            state_->log.begin(++messages_);
            sender.send({messages_, std::move(line.bytes), line.newline, {}, wait_});
            return !state_->stopped() && !state_->log.failure();
          },
          [&] { sender.idle(); });
      sender.finish();
      if (has_ended)
        sender.ended();
      state_->log.wait_all();
    }
    return summary();
  }

private:
  /// Calls `take` for each line that is a message. @returns whether the input has come to its end
  bool read_all(const std::function<bool(line_reader::item&&)>& take,
                const std::function<void()>& idle) {
    line_reader reader{{.fd = fd_,
                        .stop_fd = stop_signal::descriptor(),
                        .line_bytes_max = record_bytes_max,
                        .text = unmarked_utf16::read}};
    std::optional<json_array_splitter> array;
    bool has_begun = false;
    elements_ = 0;
    for (std::uint64_t number = 1;;) {
      auto item = reader.next(milliseconds{200});
      const bool has_text = item.what == line_reader::kind::line ||
                            item.what == line_reader::kind::piece ||
                            item.what == line_reader::kind::last_piece;
      if (has_text && !is_blank(item.bytes) && !std::exchange(has_begun, true) &&
          json_array_splitter::begins_array(item.bytes))
        array.emplace(record_bytes_max);
      if (has_text && array) {
        if (!take_elements(*array, std::move(item), take))
          return false;
        continue;
      }
      switch (item.what) {
      case line_reader::kind::line:
        if (!is_blank(item.bytes) &&
            (!is_message(item.bytes, "Line", number) || !take(std::move(item))))
          return false;
        ++number;
        break;
      case line_reader::kind::piece:
      case line_reader::kind::last_piece:
        trouble_ = "Line " + grouped(number) + " exceeds the maximum message size.";
        return false;
      case line_reader::kind::idle:
        idle();
        break;
      case line_reader::kind::end:
        if (!array || array->is_closed())
          return true;
        trouble_ = "The input is a JSON array without its closing bracket: was it truncated?";
        return false;
      case line_reader::kind::stopped:
        trouble_ = "Interrupted: not all of the input was read.";
        return false;
      case line_reader::kind::failed:
      case line_reader::kind::no_text:
        trouble_ = "The input cannot be read" +
                   (number == 1 ? "" : " after line " + grouped(number - 1)) + ": " + item.bytes +
                   ".";
        return false;
      }
    }
  }

  bool take_elements(json_array_splitter& array, line_reader::item text,
                     const std::function<bool(line_reader::item&&)>& take) {
    if (text.newline)
      text.bytes += '\n';
    std::vector<std::string> elements;
    const auto added = array.add(text.bytes, elements);
    for (auto& each : elements)
      if (!is_message(each, "Element", ++elements_) ||
          !take({line_reader::kind::line, std::move(each), true}))
        return false;
    if (!added)
      trouble_ = "The input is a JSON array that cannot be read after " +
                 counted(elements_, "element") + ": " + added.error().detail + ".";
    return bool{added};
  }

  bool is_message(std::string_view line, const char* noun, std::uint64_t number) {
    const auto message = parse_message(line, how_);
    if (!message) {
      trouble_ = noun + (" " + grouped(number)) +
                 " is not a valid message: " + message.error().detail + ".";
      return false;
    }
    const auto now = std::chrono::system_clock::now();
    expired_ += message->expires && *message->expires <= now;
    wait_ = wait_of(message->deliver_at, message->delay);
    return true;
  }

  /// An input that can be read twice is checked first, so nothing of a faulty file is sent.
  /// @returns whether it is such an input
  bool check_file() {
    struct stat about {};
    const auto beginning = ::lseek(fd_, 0, SEEK_CUR);
    if (::fstat(fd_, &about) != 0 || !S_ISREG(about.st_mode) || beginning < 0)
      return false;
    if (!read_all([](line_reader::item&&) { return true; }, [] {}))
      throw client_error{{ec::bad_argument, trouble_ + " Nothing was sent."}};
    ::lseek(fd_, beginning, SEEK_SET);
    expired_ = 0;
    return true;
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

  status summary() {
    const auto t = state_->log.so_far();
    if (const auto failed = state_->log.failure())
      trouble_ = *failed;
    if (const auto stopped = state_->stopped())
      trouble_ = sentence(stopped->detail) + " Messages after number " + grouped(messages_) +
                 " were not read.";
    if (!trouble_.empty())
      trouble_ += s_.producer.empty() ? " Without --producer, a second run sends everything again."
                                      : " Run the same command again to resume.";
    for (const auto& some : state_->failures())
      report_unconfirmed(c_,
                         counted(some.count, "message") + " not confirmed, starting with number " +
                             grouped(some.line),
                         some.why);
    tell(t);
    if (!trouble_.empty())
      return status::failed;
    return t.given_up > 0 ? status::given_up : status::done;
  }

  void tell(const outcome_log::totals& t) {
    if (!trouble_.empty())
      c_.err.note(trouble_);
    if (expired_ > 0)
      c_.err.note(counted(expired_, "message") +
                  " had expired and became dead letters of each group. --as-new omits the times.");
    if (c_.json_wanted) {
      print(json_line({{"topic", s_.topic},
                       {"messages", messages_},
                       {"confirmed", t.confirmed},
                       {"confirmed_earlier", t.earlier},
                       {"given_up", t.given_up},
                       {"expired", expired_},
                       {"seconds", seconds()},
                       {"trouble", trouble_.empty() ? json() : json(trouble_)}}));
      return;
    }
    std::string text = counted(t.confirmed, "message") + " confirmed";
    if (t.earlier > 0)
      text += ", " + grouped(t.earlier) + " by an earlier run";
    if (t.given_up > 0)
      text += ", " + grouped(t.given_up) + " not confirmed";
    c_.err.note(text + "; " + fixed(seconds(), 1) + " s.");
  }

  context& c_;
  import_settings s_;
  const import_as how_;
  int fd_ = STDIN_FILENO;
  std::shared_ptr<send_state> state_;
  std::uint64_t messages_ = 0, expired_ = 0;
  std::uint64_t elements_ = 0; ///< of an input that is an array
  milliseconds wait_{};        ///< of the message that was read last
  std::string trouble_;
  std::chrono::steady_clock::time_point start_;
};

} // namespace

void add_import_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("import", "Publish the messages of a file written by export");
  auto s = std::make_shared<import_settings>();
  command->add_option("TOPIC", s->topic, "The topic to publish to")
      ->required()
      ->check(name_of_something());
  command->add_option("FILE", s->file, "The input file; - or omitted for standard input");
  command
      ->add_option("--producer", s->producer,
                   "Producer name, which makes the import resumable; see below")
      ->type_name("NAME");
  command->add_flag("--as-new", s->as_new, "Omit the original publish time and all other times");
  command
      ->add_option("--unconfirmed", s->unconfirmed,
                   "Write unconfirmed lines to this file, unchanged")
      ->type_name("FILE");
  command->footer(import_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return import_run{c, *s}.run(); }; });
}

} // namespace waybill::cli
