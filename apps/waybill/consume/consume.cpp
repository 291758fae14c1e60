// `waybill consume`: bodies to standard output, each acknowledged only after it was written out.
#include "apps/waybill/consume/consume.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/consume/joining.hpp"
#include "apps/waybill/consume/watched_pipe.hpp"
#include "net/admin/message_json.hpp"

#include <algorithm>
#include <atomic>
#include <deque>
#include <unistd.h>

namespace waybill::cli {

namespace {

// A signal does not end a wait of the library, so the wait must be too short to be felt.
constexpr milliseconds wait_at_once{100};
constexpr std::size_t written_bytes_at_once = 1 << 20;
constexpr std::size_t written_messages_at_once = 10'000;
// While a pipe's reader has taken little, it gets this fraction of that amount more at once.
constexpr std::uint64_t part_at_once = 100;
// A message that has lain in a pipe this long may stay there longer than its lease.
constexpr milliseconds soon_taken{200};
// After this time a user at a terminal is told that nothing comes.
constexpr milliseconds soon_told{2'000};
// The wait for a slow reader after a signal. The reader may go on reading after our end.
constexpr milliseconds last_patience{1'000};
// The lease is 30 s unless told otherwise: a look must be over long before.
constexpr milliseconds look_at_most{10'000};

constexpr std::uint32_t credit_messages = 1'000; // unless told otherwise

/// Messages taken together, and the text that they make: written once, then acknowledged.
struct taken_messages {
  std::vector<message> messages;
  std::vector<std::size_t> ends; ///< of each message's text in `text`
  std::string text;
};

/// A message that is written into a pipe, or waits to be written.
struct handed_message {
  message content;
  std::uint64_t end; ///< where its text ends, among all bytes for the pipe
  std::chrono::steady_clock::time_point since;
  bool is_kept; ///< the message's lease is being kept
};

class consume_run {
public:
  consume_run(context& c, consume_settings s) : c_{c}, s_{std::move(s)}, as_json_{s_.as_json(c)} {
    if (!s_.ids.empty())
      ids_.emplace(s_.ids, output_file::opening::anew);
  }

  status run() {
    client depot = c_.connect();
    consume_options options;
    options.name = s_.name;
    options.credit_messages = s_.credit.value_or(credit_messages);
    if (s_.max)
      options.credit_messages = static_cast<std::uint32_t>(
          std::min<std::uint64_t>(s_.no_ack ? 100'000 : options.credit_messages, *s_.max));
    if (s_.max == 0u)
      return status::done;
    joining_.begin(c_, depot, s_, options);
    consumer from = depot.subscribe(s_.topic, s_.named_group, options);
    start_ = heard_ = clock::now();
    if (s_.no_ack)
      look(from, options.credit_messages);
    else
      work(from);
    if (trouble_.empty())
      trouble_ = ledger_trouble(depot);
    if (trouble_.empty())
      joining_.count_filtered(depot, s_);
    return summary();
  }

private:
  using clock = std::chrono::steady_clock;

  void work(consumer& from) {
    {
      const progress shown{c_.err, [this] { return progress_line(); }, STDOUT_FILENO};
      if (watched_pipe::is_one(STDOUT_FILENO))
        hand_over(from);
      else
        write_out_all(from);
    }
    try {
      late_ = from.flush();
      from.close(); // gives back messages that came and were not taken
    } catch (const client_error& e) {
      if (trouble_.empty())
        throw;
      trouble_ += " " + sentence(e.what());
    }
  }

  void write_out_all(consumer& from) {
    while (!finished(from)) {
      auto taken = take(from, most_at_once());
      if (!taken.messages.empty())
        write_and_settle(from, taken);
      else
        tell_that_it_waits();
    }
  }

  /// Tells a user who sees nothing come, once, that the command waits.
  void tell_that_it_waits() {
    if (told_that_it_waits_ || s_.idle_exit || clock::now() - heard_ < soon_told ||
        ::isatty(STDOUT_FILENO) != 1 || !c_.err.shows_progress())
      return;
    told_that_it_waits_ = true;
    c_.err.note("No messages right now. Waiting for more; Ctrl-C stops.");
  }

  [[nodiscard]] bool finished(consumer& from) {
    if (!trouble_.empty())
      return true;
    if (s_.max && written_ >= *s_.max)
      return true;
    if (stop_signal::requested()) {
      if (s_.max)
        trouble_ = "Interrupted before " + grouped(*s_.max) + " messages had arrived.";
      return true;
    }
    return s_.idle_exit && handed_.empty() && is_idle(from);
  }

  [[nodiscard]] bool is_idle(consumer& from) {
    try {
      return from.is_idle(*s_.idle_exit) && clock::now() - heard_ >= *s_.idle_exit;
    } catch (const client_error& e) {
      trouble_code_ = to_string(e.code());
      trouble_ = sentence(e.what());
      return true;
    }
  }

  /// How many messages may be written now, by --max.
  [[nodiscard]] std::uint64_t most_at_once() const {
    const auto room = s_.max ? *s_.max - written_ - handed_.size() : written_messages_at_once;
    return std::min<std::uint64_t>(room, written_messages_at_once);
  }

  /// Takes the messages that have arrived, at most as many as are written at once. Waits a moment
  /// for the first, unless a pipe's reader needs attention.
  taken_messages take(consumer& from, std::uint64_t most) {
    taken_messages taken;
    if (most == 0)
      return taken;
    auto next = from.next(handed_.empty() ? wait_at_once : milliseconds{0});
    while (next) {
      taken.text += for_stdout(as_json_ ? json_text(*next) : next->body() + "\n");
      taken.ends.push_back(taken.text.size());
      taken.messages.push_back(std::move(*next));
      if (taken.messages.size() >= most || taken.text.size() >= written_bytes_at_once)
        break;
      next = from.next(milliseconds{0});
    }
    if (!taken.messages.empty())
      heard_ = clock::now();
    return taken;
  }

  void write_and_settle(consumer& from, const taken_messages& taken) {
    const auto outcome = write_durably(STDOUT_FILENO, taken.text, stop_signal::descriptor());
    const auto whole = static_cast<std::size_t>(
        std::upper_bound(taken.ends.begin(), taken.ends.end(), outcome.bytes) - taken.ends.begin());
    if (ids_) {
      std::string ids;
      for (std::size_t i = 0; i < whole; ++i)
        ids += taken.messages[i].id() + "\n";
      ids_->write(ids);
    }
    for (std::size_t i = 0; i < taken.messages.size(); ++i) {
      if (i < whole)
        from.ack(taken.messages[i]);
      else
        from.give_back(taken.messages[i]);
    }
    written_ += whole;
    given_back_ += taken.messages.size() - whole;
    heard_ = clock::now(); // time in which the output was blocked is not silence
    if (outcome.end == write_end::reader_gone)
      trouble_ = "The output was closed by its reader; unwritten messages were requeued.";
    else if (outcome.end == write_end::failed)
      trouble_ = "Standard output cannot be written: " + outcome.reason +
                 "; unwritten messages were requeued.";
    else if (outcome.end == write_end::stopped && s_.max)
      trouble_ = "Interrupted while the output was blocked.";
  }

  // ---- Into a pipe ------------------------------------------------------------------------------

  void hand_over(consumer& from) {
    using turn = watched_pipe::turn;
    using until = watched_pipe::until;
    watched_pipe pipe{STDOUT_FILENO};
    auto now_is = turn::done;
    while (!finished(from)) {
      const auto before = added_;
      if (now_is == turn::done)
        hand(pipe,
             take(from, pipe.is_small() ? std::min(most_at_once(), 1 + written_ / part_at_once)
                                        : most_at_once()));
      const bool is_to_be_empty = pipe.is_small() || added_ == before;
      now_is = pipe.go_on(is_to_be_empty ? until::taken : until::written, wait_at_once,
                          stop_signal::descriptor());
      settle_taken(from, pipe);
      // While the command waits for a silence to end it, a missing reader is no fault.
      const bool is_alone = handed_.empty() && !s_.idle_exit && !pipe.has_reader();
      if ((now_is == turn::reader_gone || is_alone) && !(s_.max && written_ >= *s_.max))
        trouble_ = "The output was closed by its reader: the messages it had read were "
                   "acknowledged, and the rest requeued.";
      else if (now_is == turn::failed)
        trouble_ = "Standard output cannot be written: " + pipe.reason() +
                   "; unread messages were requeued.";
    }
    if (stop_signal::requested())
      hand_the_last(from, pipe);
    for (const auto& each : handed_)
      from.give_back(each.content);
    given_back_ += handed_.size();
  }

  void hand(watched_pipe& pipe, taken_messages taken) {
    const auto now = clock::now();
    for (std::size_t i = 0; i < taken.messages.size(); ++i)
      handed_.push_back({std::move(taken.messages[i]), added_ + taken.ends[i], now, false});
    added_ += taken.text.size();
    pipe.add(taken.text);
  }

  /// Acknowledges the messages that the reader has taken out, and keeps the others.
  void settle_taken(consumer& from, watched_pipe& pipe) {
    const auto now = clock::now();
    if (!handed_.empty())
      heard_ = now; // time in which the output was blocked is not silence
    const auto bytes = pipe.taken();
    const auto end = std::ranges::find_if(
        handed_, [bytes](const handed_message& each) { return each.end > bytes; });
    if (ids_ && end != handed_.begin()) {
      std::string ids;
      for (auto each = handed_.begin(); each != end; ++each)
        ids += each->content.id() + "\n";
      ids_->write(ids);
    }
    for (auto each = handed_.begin(); each != end; ++each) {
      from.ack(each->content);
      settled_ = each->end;
      ++written_;
    }
    handed_.erase(handed_.begin(), end);
    for (auto& each : handed_) {
      if (now - each.since < soon_taken)
        break;
      if (!std::exchange(each.is_kept, true))
        from.keep(each.content);
    }
  }

  /// After a signal: finishes the line that was begun, if the reader allows.
  void hand_the_last(consumer& from, watched_pipe& pipe) {
    auto end = settled_;
    for (const auto& each : handed_)
      if (end < pipe.written())
        end = each.end;
    pipe.leave_out_behind(end);
    (void)pipe.go_on(watched_pipe::until::taken, last_patience, -1);
    settle_taken(from, pipe);
  }

  void look(consumer& from, std::uint64_t most) {
    const auto patience = s_.idle_exit.value_or(milliseconds{1'000});
    std::string text;
    while (given_back_ < most && !stop_signal::requested() && clock::now() - heard_ < patience &&
           clock::now() - start_ < look_at_most) {
      const auto next = from.next(wait_at_once);
      if (!next)
        continue;
      text += for_stdout(as_json_ ? json_text(*next) : next->body() + "\n");
      ++given_back_;
      heard_ = clock::now();
    }
    from.close();
    const auto outcome = write_out(STDOUT_FILENO, text, stop_signal::descriptor());
    if (outcome.end == write_end::failed || outcome.end == write_end::reader_gone)
      trouble_ = "Standard output cannot be written: " + outcome.reason + ".";
  }

  std::string progress_line() const {
    const std::uint64_t count = written_;
    const double fraction = s_.max ? static_cast<double>(count) / static_cast<double>(*s_.max) : -1;
    return progress_text({count, "message", seconds(), fraction});
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(clock::now() - start_).count();
  }

  status summary() {
    const std::uint64_t written = written_;
    if (!trouble_.empty())
      report_error(c_, trouble_code_, trouble_, true);
    if (c_.json_wanted) {
      std::string line =
          json_line({{"topic", s_.topic},
                     {"group", s_.group},
                     {"new_group", joining_.is_new_group()},
                     {"filtered", joining_.filtered()},
                     {"written", written},
                     {"acknowledged", s_.no_ack ? 0 : written - std::min(late_, written)},
                     {"too_late", late_},
                     {"given_back", given_back_},
                     {"seconds", seconds()}});
      line.pop_back();
      c_.err.line(line);
    } else {
      std::string text = s_.no_ack ? counted(given_back_, "message") + " shown and requeued"
                                   : counted(written, "message") +
                                         (late_ > 0 ? " printed" : " printed and acknowledged");
      if (late_ > 0)
        text += "; " + counted(late_, "acknowledgement") +
                " came too late: those messages will be redelivered";
      c_.err.note(text + "; " + fixed(seconds(), 1) + " s." + joining_.filtered_text(s_));
    }
    return trouble_.empty() ? status::done : status::failed;
  }

  context& c_;
  consume_settings s_;
  bool as_json_;
  std::optional<output_file> ids_;
  clock::time_point start_, heard_;
  std::atomic<std::uint64_t> written_ = 0; // read by the progress thread
  std::uint64_t given_back_ = 0, late_ = 0;
  std::deque<handed_message> handed_;
  std::uint64_t added_ = 0, settled_ = 0; ///< bytes for the pipe: all, and of settled messages
  group_joining joining_;
  bool told_that_it_waits_ = false;
  std::string trouble_;
  std::string_view trouble_code_ = "stopped";
};

} // namespace

status consume_to_output(context& c, const consume_settings& s) { return consume_run{c, s}.run(); }

} // namespace waybill::cli
