// `waybill consume --exec`: a command per message, acknowledged when it has succeeded.
#include "apps/waybill/consume.hpp"
#include "apps/waybill/last_line.hpp"
#include "apps/waybill/message_text.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/shell_command.hpp"
#include "apps/waybill/signals.hpp"
#include "apps/waybill/text.hpp"

#include <atomic>
#include <limits>
#include <map>
#include <mutex>
#include <poll.h>
#include <thread>
#include <unistd.h>

namespace waybill::cli {

namespace {

/// Why a command failed, as the library passes it on to the node.
struct command_failed : std::runtime_error {
  using runtime_error::runtime_error;
};

/// A group's policy may be changed while its commands run.
constexpr std::chrono::seconds policy_known_for{10};

/// The command's last words. If the command was ended from outside, the reason says that too.
std::string reason_of(const command_failure& why, const std::string& said) {
  if (said.empty())
    return why.words;
  return why.status >= 0 ? said : why.words + ": " + said;
}

/// Ends a client's `consume` at the first signal. Running commands are waited for.
class stop_watch {
public:
  explicit stop_watch(client& depot)
      : thread_{[&depot](const std::stop_token& done) {
          while (!done.stop_requested()) {
            pollfd asked{stop_signal::descriptor(), POLLIN, 0};
            if (::poll(&asked, 1, 100) > 0)
              return depot.stop();
          }
        }} {}

private:
  std::jthread thread_;
};

class exec_run {
public:
  exec_run(context& c, const consume_settings& s) : c_{c}, s_{s}, command_{s.exec, s.exec_timeout} {
    if (!s_.ids.empty())
      ids_.emplace(s_.ids, output_file::opening::anew);
  }

  status run() {
    client depot = c_.connect();
    depot_ = &depot;
    consume_options options;
    options.name = s_.name;
    options.threads = s_.jobs;
    // A small credit: a message that waits here for a free job could go to another consumer.
    options.credit_messages = s_.credit.value_or(2 * s_.jobs);
    options.idle_exit = s_.idle_exit;
    options.messages_max = s_.max;
    is_new_group_ = begin_group(c_, depot, s_.topic, s_.group, s_.from);
    start_ = clock::now();
    try {
      const progress shown{c_.err, [this] { return progress_line(); }, STDOUT_FILENO};
      const stop_watch watch{depot};
      acknowledged_ = depot.consume(
          s_.topic, s_.group, [this](const message& m) { work_on(m); }, options);
    } catch (const client_error&) {
      c_.err.note("Before that " + counted(succeeded_, "command") + " succeeded, " +
                  grouped(failed_) + " failed.");
      throw;
    }
    if (trouble_.empty())
      trouble_ = ledger_trouble(depot);
    return summary();
  }

private:
  using clock = std::chrono::steady_clock;

  void work_on(const message& m) {
    const auto input = s_.as_json(c_) ? json_text(m) : m.body();
    last_line said;
    if (const auto why = result_of(m, input, said)) {
      ++failed_;
      const auto reason = reason_of(*why, said.text());
      tell(m, *why, said.text());
      if (s_.never_again == why->status) {
        tell_death(m, why->words + ": " + reason);
        throw never_again{reason};
      }
      if (m.attempt() >= attempts_max())
        tell_death(m, counted(m.attempt(), "attempt") + ": " + reason);
      throw command_failed{reason};
    }
    ++succeeded_;
    write_id(m);
  }

  /// A command that the system cannot start is no failure of the work. The next message's command
  /// would not start either.
  std::optional<command_failure> result_of(const message& m, const std::string& input,
                                           last_line& said) {
    try {
      return waybill::cli::run(command_, input, environment_of(m),
                               attached_file{"WAYBILL_ENVELOPE", envelope_text(m)},
                               [this, &said](std::string_view bytes) {
                                 said.add(bytes);
                                 c_.err.pass(bytes);
                               });
    } catch (const not_started& e) {
      {
        const std::lock_guard lock{mutex_};
        trouble_ = m.id() + " is given back, for the command cannot be started: " + e.what() + ".";
      }
      depot_->stop();
      throw not_worked_on{e.what()};
    }
  }

  /// The work is done even if the file cannot be written, so the message is still acknowledged.
  void write_id(const message& m) {
    const std::lock_guard lock{mutex_};
    if (!ids_)
      return;
    try {
      ids_->write(m.id() + "\n");
    } catch (const output_error& e) {
      ids_.reset();
      trouble_ = e.what();
    }
  }

  [[nodiscard]] environment environment_of(const message& m) const {
    auto all_headers = json_line(headers_json(m.headers()));
    all_headers.pop_back();
    return {{"WAYBILL_SERVERS", c_.servers},
            {"WAYBILL_TOPIC", m.topic()},
            {"WAYBILL_GROUP", s_.group},
            {"WAYBILL_ID", m.id()},
            {"WAYBILL_PARTITION", std::to_string(m.partition())},
            {"WAYBILL_OFFSET", std::to_string(m.offset().value)},
            {"WAYBILL_KEY", m.key()},
            {"WAYBILL_ATTEMPT", std::to_string(m.attempt())},
            {"WAYBILL_PUBLISHED", iso_time(m.published())},
            {"WAYBILL_HEADERS", std::move(all_headers)}};
  }

  /// Reports the first failure of each kind; the summary counts all.
  void tell(const message& m, const command_failure& why, const std::string& said) {
    const std::lock_guard lock{mutex_};
    if (++troubles_[why.words] == 1)
      c_.err.note(m.id() + ", attempt " + std::to_string(m.attempt()) + ": the command " +
                  (why.status >= 0 ? "ended with " : "") + why.words +
                  (said.empty() ? "" : ": " + said) + ".");
  }

  void tell_death(const message& m, const std::string& after) {
    ++dead_;
    c_.err.note(m.id() + " is a dead letter now, after " + after + ".");
  }

  /// The group's limit of attempts, if the node has told it; else a number that is never reached.
  std::uint32_t attempts_max() {
    const std::lock_guard lock{policy_mutex_};
    if (const auto now = clock::now(); !asked_policy_ || now - *asked_policy_ > policy_known_for) {
      asked_policy_ = now;
      try {
        attempts_max_ = find_group(*depot_, s_.topic, s_.group).policy.attempts_max;
      } catch (const client_error&) {
        // The last known limit holds until a node answers.
      }
    }
    return attempts_max_.value_or(std::numeric_limits<std::uint32_t>::max());
  }

  [[nodiscard]] std::string progress_line() const {
    const auto handled = succeeded_ + failed_;
    const double fraction =
        s_.max && *s_.max > 0 ? static_cast<double>(handled) / static_cast<double>(*s_.max) : -1;
    auto text = progress_text({handled, "message", seconds(), fraction});
    return failed_ == 0 ? text : text + ", " + grouped(failed_) + " failed";
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(clock::now() - start_).count();
  }

  status summary() {
    const auto late = succeeded_ - std::min(acknowledged_, succeeded_.load());
    if (c_.json_wanted) {
      std::string line = json_line({{"topic", s_.topic},
                                    {"group", s_.group},
                                    {"new_group", is_new_group_},
                                    {"succeeded", succeeded_.load()},
                                    {"failed", failed_.load()},
                                    {"dead_letters", dead_.load()},
                                    {"acknowledged", acknowledged_},
                                    {"too_late", late},
                                    {"reasons", troubles_},
                                    {"seconds", seconds()}});
      line.pop_back();
      c_.err.line(line);
    } else {
      std::string text = counted(acknowledged_, "message") + " done and acknowledged, " +
                         grouped(failed_) + " failed" +
                         (dead_ > 0 ? " (" + counted(dead_, "dead letter") + ")" : "");
      if (late > 0)
        text += "; " + counted(late, "acknowledgement") + " came too late: those come again";
      c_.err.note(text + "; " + fixed(seconds(), 1) + " s.");
    }
    if (trouble_.empty() && s_.max && succeeded_ + failed_ < *s_.max && !s_.idle_exit)
      trouble_ = "Stopped by a signal before " + grouped(*s_.max) + " messages had come.";
    if (!trouble_.empty()) {
      report_error(c_, "stopped", trouble_, true);
      return status::failed;
    }
    return failed_ == 0 ? status::done : status::given_up;
  }

  context& c_;
  const consume_settings& s_;
  const shell_command command_;
  client* depot_ = nullptr; ///< set while consuming
  std::mutex mutex_;        // guards the next three
  std::optional<output_file> ids_;
  std::string trouble_;
  std::map<std::string, std::uint64_t> troubles_;
  std::mutex policy_mutex_; // guards the next two
  std::optional<clock::time_point> asked_policy_;
  std::optional<std::uint32_t> attempts_max_;
  bool is_new_group_ = false;
  clock::time_point start_;
  std::atomic<std::uint64_t> succeeded_ = 0, failed_ = 0, dead_ = 0; // read by the progress thread
  std::uint64_t acknowledged_ = 0;
};

} // namespace

status consume_by_command(context& c, const consume_settings& s) { return exec_run{c, s}.run(); }

} // namespace waybill::cli
