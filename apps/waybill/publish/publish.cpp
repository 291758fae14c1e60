// `waybill publish`: a message per line, each confirmed, given up on by name, or not read.
#include "apps/waybill/publish/publish.hpp"

#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/publish/line_sender.hpp"
#include "apps/waybill/publish/receipts_file.hpp"
#include "apps/waybill/tables/outbox_sender.hpp"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

/// ` shop-7` and `shop-7` look the same to a person, and go to different partitions.
bool has_space_around(std::string_view key) {
  constexpr std::string_view blanks = " \t";
  return !key.empty() &&
         (blanks.find(key.front()) != blanks.npos || blanks.find(key.back()) != blanks.npos);
}

/// Makes a nameless file with these bytes. @returns its descriptor; -1: out of memory
int file_of(const std::string& bytes) {
  const int fd = ::memfd_create("waybill-body", MFD_CLOEXEC);
  if (fd >= 0 && write_out(fd, bytes, -1).end == write_end::whole && ::lseek(fd, 0, SEEK_SET) == 0)
    return fd;
  ::close(fd);
  return -1;
}

class input_file {
public:
  explicit input_file(const publish_settings& s) : fd_{STDIN_FILENO} {
    if (s.body)
      fd_ = file_of(*s.body);
    else if (s.file != "-")
      fd_ = ::open(s.file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd_ < 0)
      throw client_error{
          {ec::not_found,
           "`" + s.file + "` cannot be opened: " + std::strerror(errno) + "." +
               (errno == ENOENT ? " To send this text as a message, use --body." : "")}};
    struct stat about {};
    if (::fstat(fd_, &about) == 0 && S_ISREG(about.st_mode)) {
      bytes_ = static_cast<std::uint64_t>(about.st_size);
      begin_ = ::lseek(fd_, 0, SEEK_CUR);
    }
  }
  ~input_file() {
    if (fd_ != STDIN_FILENO)
      ::close(fd_);
  }
  input_file(const input_file&) = delete;
  input_file& operator=(const input_file&) = delete;
  [[nodiscard]] int fd() const noexcept { return fd_; }
  /// 0: not known.
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }
  /// Goes back to read the input again. @returns whether that worked: only a file allows it
  [[nodiscard]] bool rewind() const { return begin_ >= 0 && ::lseek(fd_, begin_, SEEK_SET) >= 0; }

private:
  int fd_;
  off_t begin_ = -1;
  std::uint64_t bytes_ = 0;
};

headers parse_headers(const publish_settings& s) {
  headers parsed;
  if (!s.tag.empty())
    parsed.emplace_back(tag_header, s.tag);
  if (s.priority)
    parsed.emplace_back(priority_header, std::to_string(*s.priority));
  for (const auto& text : s.headers) {
    if (!s.tag.empty() && text.starts_with("tag="))
      throw usage_error{"--tag sets the header `tag`: omit --header tag=…"};
    if (s.priority && text.starts_with("priority="))
      throw usage_error{"--priority sets the header `priority`: omit --header priority=…"};
    const auto at = text.find('=');
    if (at == std::string::npos || at == 0)
      throw usage_error{"--header must be NAME=VALUE, not `" + text + "`."};
    parsed.emplace_back(text.substr(0, at), text.substr(at + 1));
  }
  return parsed;
}

producer_options options_of(const publish_settings& s) {
  producer_options options;
  options.name = s.producer;
  compress(options, s.compress_level);
  options.retry.retries = s.attempts - 1;
  options.retry.interval = s.retry_interval.value_or(options.retry.interval);
  options.retry.attempt_timeout = s.attempt_timeout.value_or(options.retry.attempt_timeout);
  // The default delivery time-out must not cut short the retries that were asked for.
  const auto all_waits =
      options.retry.interval * options.retry.retries + options.retry.attempt_timeout;
  options.retry.delivery_timeout = s.delivery_timeout.value_or(
      std::max<milliseconds>(options.retry.delivery_timeout, all_waits));
  return options;
}

message_reader::options reader_options(const publish_settings& s, int fd) {
  const bool is_one = s.whole || s.body;
  return {.lines = {.fd = fd,
                    .stop_fd = stop_signal::descriptor(),
                    .split = is_one ? split_at::end_of_input : split_at::newline},
          .form = is_one ? input_form::as_it_is : s.input.form,
          .separator = s.input.separator,
          .key = s.input.key,
          .has_header_line = s.input.has_header_line,
          .is_growing = s.growing};
}

/// A file of records is checked before anything is sent: a mistake in its middle would leave it
/// half published. @throws client_error `bad_argument`: names that mistake
void check_records(const publish_settings& s, const input_file& input) {
  if (!s.input.is_csv() || !input.rewind())
    return;
  message_reader reader{reader_options(s, input.fd())};
  auto item = reader.next(milliseconds{200});
  while (item.what == line_reader::kind::line || item.what == line_reader::kind::idle)
    item = reader.next(milliseconds{200});
  if (item.what == line_reader::kind::failed || item.what == line_reader::kind::no_text)
    throw client_error{{ec::bad_argument,
                        "Nothing was sent, because the input cannot be read: " + item.bytes + "."}};
  if (!input.rewind())
    throw client_error{{ec::internal, "The input cannot be read a second time."}};
}

/// One run: reads, sends, settles, and tells how it went.
class publish_run {
public:
  publish_run(context& c, publish_settings s)
      : c_{c}, s_{std::move(s)}, input_{s_}, reader_{reader_options(s_, input_.fd())} {}

  status run() {
    check(s_.input);
    if (const auto why = objection_to(s_.deliver_at, s_.expires, this_moment()))
      throw usage_error{*why};
    const auto extra = parse_headers(s_);
    check(s_.prepare);
    if (s_.prepare.id_from_key && s_.key.empty() && !s_.input.key)
      throw usage_error{"--id-from-key requires --key or --key-field"};
    check_records(s_, input_);
    client depot = s_.outbox.empty() ? c_.connect() : c_.connect_later();
    std::optional<producer> opened;
    const numbered_sender::target to{depot, s_.topic, options_of(s_)};
    if (s_.outbox.empty())
      opened = s_.producer.empty() || s_.prepare.name ? depot.producer(s_.topic, to.options)
                                                      : to.open(0);
    const auto recorded = keep_earlier_receipts();
    const auto opening =
        s_.producer.empty() ? output_file::opening::anew : output_file::opening::go_on;
    state_ = std::make_shared<send_state>(
        outcome_log::files{s_.receipts, opening, s_.unconfirmed, receipt_printer()});
    envelope_ = {s_.key,
                 is_csv() || !s_.input.key ? 0 : std::get<std::uint32_t>(*s_.input.key),
                 s_.input.separator.value_or('\t'),
                 extra,
                 s_.deliver_at,
                 s_.expires};
    if (!opened)
      sender_ = outbox_sender(c_, s_, envelope_, state_, left_);
    else if (s_.prepare.name)
      sender_ = preparing_sender(std::move(*opened), envelope_, state_, s_.prepare);
    else if (s_.producer.empty())
      sender_ = std::make_unique<plain_sender>(std::move(*opened), envelope_, state_);
    else
      sender_ = resumable_sender(to, std::move(*opened), recorded);
    tell_times();
    start_ = std::chrono::steady_clock::now();
    if (c_.err.shows_progress() && ::isatty(input_.fd()) == 1)
      c_.err.note(s_.whole ? "Type the message; Ctrl-D on a line of its own ends it."
                           : "Type one message per line; Ctrl-D ends the input.");
    {
      const progress shown{c_.err, [this] { return progress_line(); }, input_.fd()};
      const bool has_ended = read_all();
      sender_->finish();
      if (has_ended)
        sender_->ended();
      state_->log.wait_all();
    }
    if (trouble_.empty())
      trouble_ = ledger_trouble(depot);
    if (const auto stopped = state_->stopped(); stopped && stopped->other)
      likely_cause_ = likely_cause(depot, s_.topic, s_.producer, *stopped->other);
    return summary();
  }

private:
  [[nodiscard]] bool is_csv() const { return s_.input.is_csv(); }
  [[nodiscard]] sent_as way() const {
    const bool is_text = s_.input.form == input_form::text && !s_.whole;
    return is_csv() ? sent_as::records : is_text ? sent_as::text : sent_as::lines;
  }

  /// A prepared message is decided by its receipt. The JSON of a single one is in the summary.
  std::function<void(const std::vector<outcome>&)> receipt_printer() {
    if (!s_.prepare.name || !s_.receipts.empty())
      return {};
    return [this](const std::vector<outcome>& some) {
      if (!c_.json_wanted || !(s_.whole || s_.body))
        print_receipts(c_, some);
      else if (some.front().what == fate::confirmed)
        only_receipt_ = some.front().text;
    };
  }

  std::unique_ptr<line_sender> resumable_sender(const numbered_sender::target& to, producer opened,
                                                std::uint64_t recorded) {
    auto made = std::make_unique<numbered_sender>(to, std::move(opened), envelope_, state_,
                                                  recorded, way());
    if (input_.bytes() > 0)
      made->pass_blocked_partitions();
    return made;
  }

  std::uint64_t keep_earlier_receipts() const {
    if (s_.producer.empty() || s_.receipts.empty())
      return 0;
    const auto kept = keep_receipts(s_.receipts, s_.topic);
    if (!kept)
      throw client_error{kept.error()};
    return *kept;
  }

  /// @returns whether the input has come to its end
  bool read_all() {
    while (!state_->stopped() && !state_->log.failure()) {
      auto item = reader_.next(milliseconds{200});
      bytes_read_ = reader_.bytes_read();
      switch (item.what) {
      case line_reader::kind::line:
        if (s_.growing && !item.newline) {
          half_line_bytes_ = item.bytes.size();
          return true; // this is the last line
        }
        take(std::move(item));
        break;
      case line_reader::kind::piece:
      case line_reader::kind::last_piece:
        pass_over(std::move(item));
        break;
      case line_reader::kind::idle:
        sender_->idle();
        break;
      case line_reader::kind::end:
        return true;
      case line_reader::kind::stopped:
        trouble_ = "Interrupted: the input after line " + grouped(lines_) + " was not read.";
        return false;
      case line_reader::kind::no_text:
        item.bytes += ": save it as UTF-8, or send its bytes as they are with --raw";
        [[fallthrough]];
      case line_reader::kind::failed:
        trouble_ = "The input cannot be read" +
                   (lines_ == 0 ? "" : " after " + noun() + " " + grouped(lines_)) + ": " +
                   item.bytes + ".";
        return false;
      }
    }
    return false;
  }

  void take(message_reader::item item) {
    const bool differs = item.had_mark || item.returns > 0 ||
                         reader_.encoding() != text_encoding::as_it_is || is_csv();
    if (differs && !std::exchange(was_told_, true) && !begin_differing(item))
      return;
    numbered_line line{++lines_, is_as_it_stood_ ? item.as_it_stood() : std::move(item.bytes),
                       item.newline, std::move(item.key)};
    state_->log.begin(lines_);
    if (!s_.body && line.body.find_first_not_of(" \t\r") == std::string::npos &&
        blank_lines_++ == 0)
      first_blank_line_ = lines_;
    if (s_.input.key) {
      const auto key = envelope_.key_of(line);
      without_key_ += key.empty();
      quoted_keys_ += s_.input.form == input_form::text && key.starts_with('"');
      odd_keys_ += s_.input.form == input_form::text && !is_utf8(key);
      spaced_keys_ += s_.input.form == input_form::text && has_space_around(key);
    }
    sender_->send(std::move(line));
  }

  /// From here on, messages differ from their lines. @returns whether `first` can be sent
  bool begin_differing(const message_reader::item& first) {
    if (is_csv()) {
      state_->log.set_heading(reader_.header());
    } else if (!sender_->begin_text(lines_ + 1)) {
      if (reader_.encoding() != text_encoding::as_it_is)
        state_->stop({ec::bad_argument,
                      "An earlier run sent this UTF-16 input as raw bytes: use --raw to "
                      "resume it, or another producer name to start over."});
      is_as_it_stood_ = true;
    }
    if (state_->stopped())
      return false;
    c_.err.note(is_as_it_stood_
                    ? "An earlier run sent these lines with their carriage returns or byte-order "
                      "mark, so this run does too; under another producer name they are removed."
                    : reader_.told(first));
    return true;
  }

  /// Shows how the given times were understood.
  void tell_times() {
    if (s_.deliver_at)
      c_.err.note("Not delivered before " + told_when(*s_.deliver_at, this_moment()) +
                  (is_over(*s_.deliver_at, this_moment())
                       ? ", which is in the past: they are delivered immediately."
                       : "."));
    if (s_.expires)
      c_.err.note("Unacknowledged messages become dead letters at " +
                  told_when(*s_.expires, this_moment()) + ".");
  }

  [[nodiscard]] std::string noun() const {
    if (s_.whole || s_.body)
      return "message";
    return is_csv() ? "record" : "line";
  }

  /// Skips a line that no node takes, without holding it in memory.
  void pass_over(message_reader::item item) {
    if (!passing_over_) {
      sender_->finish();
      state_->log.wait_all();
      passing_over_ = true;
    }
    state_->log.write_unconfirmed(item.bytes);
    if (item.what == line_reader::kind::piece)
      return;
    passing_over_ = false;
    if (s_.growing && !item.newline)
      return;
    state_->log.begin(++lines_);
    state_->give_up(
        {lines_, {}, item.newline},
        {ec::message_too_large, "it is longer than 16 MiB, the maximum message size of any node"});
  }

  std::string progress_line() {
    const auto t = state_->log.so_far();
    const auto settled = t.confirmed + t.earlier + t.given_up;
    progress_state shown{settled, noun(), seconds(), -1};
    if (input_.bytes() > 0)
      shown.fraction =
          std::min(1.0, static_cast<double>(bytes_read_) / static_cast<double>(input_.bytes()));
    std::string text = progress_text(shown);
    return t.given_up == 0 ? text : text + ", " + grouped(t.given_up) + " not confirmed";
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

  /// Whether the node has other messages under these batch numbers.
  [[nodiscard]] bool is_other_input() const {
    const auto stopped = state_->stopped();
    return stopped && (stopped->code == ec::number_reused || stopped->code == ec::bad_argument);
  }

  status summary() {
    const auto t = state_->log.so_far();
    const auto stopped = state_->stopped();
    if (const auto failed = state_->log.failure())
      trouble_ = *failed;
    if (stopped && stopped->other && is_as_it_stood_)
      likely_cause_ = "Its lines may have had no carriage returns or byte-order mark then: restore "
                      "that format.";
    if (stopped && stopped->code == ec::bad_argument && half_line_bytes_ > 0)
      likely_cause_ = "A run without --growing may have sent the line that is still incomplete.";
    if (stopped)
      trouble_ = sentence(stopped->detail) + (likely_cause_.empty() ? "" : " ") + likely_cause_ +
                 " Lines after " + grouped(lines_) + " were not read" +
                 (!s_.producer.empty() && retry_can_help(stopped->code)
                      ? "; run the same command again to resume."
                      : ".");
    if (t.receipts_missing > 0 && trouble_.empty())
      trouble_ = counted(t.receipts_missing, "line") +
                 " of an earlier run have no receipt: the node no longer remembers them.";
    tell(t);
    if (!trouble_.empty())
      return status::failed; // also with lines given up on: not every line was read
    return t.given_up > 0 ? status::given_up : status::done;
  }

  void tell(const outcome_log::totals& t) {
    for (const auto& lines : state_->failures()) {
      const auto more = lines.count > 1 ? " (and " + counted(lines.count - 1, "other") + ")" : "";
      report_unconfirmed(c_, "Line " + grouped(lines.line) + more + " not confirmed", lines.why);
    }
    if (!trouble_.empty())
      c_.err.note(trouble_);
    if (half_line_bytes_ > 0)
      c_.err.note("The last line is incomplete: its " + counted(half_line_bytes_, "byte") +
                  " will be sent by the next run.");
    tell_oddities();
    const double took = seconds();
    const double rate = static_cast<double>(t.confirmed) / std::max(took, 1e-6);
    if (c_.json_wanted) {
      print(json_line({{"topic", s_.topic},
                       {"lines", lines_},
                       {"confirmed", t.confirmed},
                       {"confirmed_earlier", is_other_input() ? json() : json(t.earlier)},
                       {"given_up", t.given_up},
                       {"receipts_missing", t.receipts_missing},
                       {"without_key", s_.input.key ? json(without_key_) : json(nullptr)},
                       {"empty_records", is_csv() ? json(reader_.empty_records()) : json(nullptr)},
                       {"blank_lines", blank_lines_},
                       {"bytes_read", bytes_read_.load()},
                       {"half_line_bytes", half_line_bytes_},
                       {"seconds", took},
                       {"messages_per_second", rate},
                       {"outbox", left_ ? left_json(*left_) : json()},
                       {"receipt", only_receipt_.empty() ? json() : json(only_receipt_)},
                       {"trouble", trouble_.empty() ? json() : json(trouble_)}}));
      return;
    }
    const auto* done = s_.prepare.name ? " prepared" : " confirmed";
    std::string text =
        counted(t.confirmed, noun()) + (s_.outbox.empty() ? done : " written to the outbox");
    if (t.earlier > 0 && !is_other_input())
      text += ", " + grouped(t.earlier) + " confirmed by an earlier run";
    text += ", " + grouped(t.given_up) + " not confirmed; " + fixed(took, 1) + " s";
    if (took >= 1) // the rate of a shorter run says nothing
      text += ", " + grouped(static_cast<std::uint64_t>(rate)) + " " + noun() + "s/s";
    c_.err.note(text + ".");
    if (left_)
      c_.err.note(left_text(*left_, s_.outbox));
  }

  void tell_oddities() {
    if (blank_lines_ > 0)
      c_.err.note(s_.whole
                      ? "The input is blank, and is sent as a message anyway."
                      : "Blank lines are messages too: this input has " + grouped(blank_lines_) +
                            ", first at line " + grouped(first_blank_line_) + ".");
    if (reader_.empty_records() > 0)
      c_.err.note(counted(reader_.empty_records(), "empty record") + " skipped.");
    if (without_key_ > 0)
      c_.err.note(counted(without_key_, noun()) +
                  " had a missing or empty key field: sent without a key.");
    if (quoted_keys_ > 0)
      c_.err.note(
          counted(quoted_keys_, "key") + (quoted_keys_ == 1 ? " begins" : " begin") +
          " with a quote, which is treated as an ordinary character: for a CSV file use --csv.");
    if (spaced_keys_ > 0)
      c_.err.note(counted(spaced_keys_, "key") + (spaced_keys_ == 1 ? " has" : " have") +
                  " leading or trailing white space, which is part of the key: --csv removes it.");
    if (odd_keys_ > 0)
      c_.err.note(counted(odd_keys_, "key") + (odd_keys_ == 1 ? " is" : " are") +
                  " not UTF-8: the same word in another encoding is a different key.");
  }

  context& c_;
  publish_settings s_;
  input_file input_;
  message_reader reader_;
  envelope envelope_;
  std::string only_receipt_; ///< written by the thread of `state_`, before `wait_all` returns
  std::shared_ptr<send_state> state_;
  std::optional<outbox_state> left_; ///< what an outbox holds at the end
  std::unique_ptr<line_sender> sender_;
  std::chrono::steady_clock::time_point start_;
  std::uint64_t lines_ = 0, without_key_ = 0, quoted_keys_ = 0, odd_keys_ = 0, spaced_keys_ = 0;
  std::uint64_t blank_lines_ = 0, first_blank_line_ = 0;
  bool was_told_ = false, is_as_it_stood_ = false;
  std::size_t half_line_bytes_ = 0;           ///< bytes that wait for the next run
  std::atomic<std::uint64_t> bytes_read_ = 0; // read by the progress thread
  bool passing_over_ = false;
  std::string trouble_, likely_cause_;
};

} // namespace

status publish_lines(context& c, const publish_settings& s) { return publish_run{c, s}.run(); }

} // namespace waybill::cli
