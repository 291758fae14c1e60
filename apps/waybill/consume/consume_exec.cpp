// `waybill consume` with work for each message, which is acknowledged when that has succeeded.
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/stop_watch.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/consume/consume.hpp"
#include "apps/waybill/consume/joining.hpp"
#include "apps/waybill/work/init_process.hpp"
#include "apps/waybill/work/sql_work.hpp"
#include "apps/waybill/work/work.hpp"
#include "net/admin/groups.hpp"
#include "storage/model/backoff.hpp"
#include "storage/model/records_codec.hpp"

#include <atomic>
#include <limits>
#include <map>
#include <mutex>
#include <poll.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

/// Why the work failed, as the library passes it on to the node.
struct command_failed : std::runtime_error {
  using runtime_error::runtime_error;
};

/// A group's policy may be changed while its commands run.
constexpr std::chrono::seconds policy_known_for{10};

/// The pauses between tries while nobody is there to work.
constexpr backoff work_pauses{milliseconds{50}, milliseconds{2'000}};
/// How long one message waits for that, unless --timeout says otherwise.
constexpr milliseconds usual_holding{30'000};

class exec_run {
public:
  exec_run(context& c, const consume_settings& s) : c_{c}, s_{s} {
    if (!s_.ids.empty())
      ids_.emplace(s_.ids, output_file::opening::anew);
  }

  status run() {
    prepare_work();
    client depot = c_.connect();
    depot_ = &depot;
    if (!s_.output_to.empty()) // a missing topic is reported before any command runs
      static_cast<void>(depot.describe_topic(s_.output_to));
    if (work_ && !s_.inbox.empty())
      work_ = work_behind_inbox(c_, depot, s_, std::move(work_));
    consume_options options;
    options.name = s_.name;
    options.threads = s_.jobs;
    const auto at_once = std::min(2 * s_.jobs * s_.together.value_or(1), 100'000u);
    // A message that waits here for a free job could go to another consumer. So commands get a
    // small credit. For quicker work the library finds out how much is needed.
    options.credit_messages =
        s_.credit.value_or(s_.exec.empty() ? std::max(options.credit_messages, at_once) : at_once);
    options.idle_exit = s_.idle_exit;
    options.messages_max = s_.max;
    joining_.begin(c_, depot, s_, options);
    start_ = clock::now();
    try {
      const progress shown{c_.err, [this] { return progress_line(); }, STDOUT_FILENO};
      const stop_watch watch{depot};
      acknowledged_ = consume(depot, options);
    } catch (const client_error&) {
      c_.err.note("Before that " + counted(succeeded(), s_.exec.empty() ? "message" : "command") +
                  " succeeded, " + grouped(failed()) + " failed.");
      throw;
    }
    repeats_ = sql_ ? sql_->counts().repeats.load() : work_->repeats();
    work_.reset(); // the last words of workers stand before the summary
    if (trouble_.empty())
      trouble_ = ledger_trouble(depot);
    if (trouble_.empty())
      joining_.count_filtered(depot, s_);
    return summary();
  }

private:
  using clock = std::chrono::steady_clock;

  void prepare_work() {
    if (!s_.sql.empty())
      sql_.emplace(c_, s_);
    else if (!s_.post.empty())
      work_ = work_by_server(s_);
    else
      work_ = s_.worker.empty() ? work_by_command(c_, s_) : work_by_worker(c_, s_);
  }

  std::uint64_t consume(client& depot, const consume_options& options) {
    if (sql_)
      return sql_->consume(depot, options,
                           [this](const message& m, const work_failure& why) { fail(m, why); });
    if (!s_.output_to.empty())
      return depot.consume_manually(
          s_.topic, s_.named_group,
          [this](const message& m, consumer& from) { work_and_publish(m, from); }, options);
    if (s_.together)
      return depot.consume_together(
          s_.topic, s_.named_group, *s_.together,
          [this](std::span<const message> all) { return work_on_all(all); }, options);
    return depot.consume(
        s_.topic, s_.named_group, [this](const message& m) { work_on(m); }, options);
  }

  void work_on(const message& m) {
    if (const auto why = result_of(m, [this, &m] { return work_->on(m); }))
      fail(m, *why);
    ++succeeded_;
    write_id(m);
  }

  void work_and_publish(const message& m, consumer& from) {
    std::string body;
    const stream_reader keep = [&body](std::string_view bytes) {
      body += bytes.substr(0, message_body_bytes_max + 1 - body.size());
    };
    if (const auto why = result_of(m, [this, &m, &keep] { return run_exec(c_, s_, m, keep); }))
      fail(m, *why);
    if (body.size() > message_body_bytes_max)
      fail(m, refused_output("it is larger than 16 MiB"));
    std::vector<topic_message> outputs;
    if (!body.empty())
      outputs.push_back({s_.output_to, {.key = m.key(), .body = std::move(body)}});
    if (const auto why =
            result_of(m, [this, &m, &from, &outputs] { return publish(m, from, outputs); }))
      fail(m, *why);
    ++succeeded_;
    write_id(m);
  }

  static work_failure refused_output(const std::string& why) {
    return {"the command's output was refused", "output refused", why, "output refused: " + why};
  }

  /// A rollback that has ended the lease counts like an ack that came too late.
  /// @throws not_there, cannot_work
  std::optional<work_failure> publish(const message& m, consumer& from,
                                      const std::vector<topic_message>& outputs) {
    const auto outcome = from.ack_and_publish(m, outputs, {.outputs_first = true});
    const auto& why = outcome.why;
    published_ += outcome.receipts.size();
    if (outcome.state == transaction_state::unknown) {
      ++unknown_;
      c_.err.note(
          "The outcome for " + m.id() + " is unknown (" + why.detail +
          "): either it is acknowledged and its output published, or it will be redelivered.");
    }
    if (!outcome.holds_inputs)
      return std::nullopt;
    if (why.code == ec::message_too_large || why.code == ec::batch_too_large ||
        why.code == ec::rejected)
      return refused_output(why.detail);
    const auto clause = "the output cannot be published: " + why.detail;
    if (retry_can_help(why.code))
      throw not_there{clause};
    throw cannot_work{clause};
  }

  /// Only a message that has failed alone uses up an attempt. @returns what each one's work threw
  std::vector<std::exception_ptr> work_on_all(std::span<const message> all) {
    std::vector<std::exception_ptr> thrown(all.size());
    if (all.size() > 1 && work_->on_all(all)) {
      succeeded_ += all.size();
      for (const auto& each : all)
        write_id(each);
      return thrown;
    }
    for (std::size_t i = 0; i < all.size(); ++i) {
      try {
        work_on(all[i]);
      } catch (const not_worked_on&) {
        std::ranges::fill(std::span{thrown}.subspan(i), std::current_exception());
        break;
      } catch (const std::exception&) {
        thrown[i] = std::current_exception();
      }
    }
    return thrown;
  }

  [[noreturn]] void fail(const message& m, const work_failure& why) {
    ++failed_;
    tell(m, why);
    if (why.is_for_good) {
      tell_death(m, why.kind + ": " + why.reason);
      throw never_again{why.reason};
    }
    if (m.attempt() >= attempts_max())
      tell_death(m, counted(m.attempt(), "attempt") + ": " + why.reason);
    throw command_failed{why.reason};
  }

  /// Work that cannot begin is no failure of the message, and costs no attempt.
  std::optional<work_failure> result_of(const message& m,
                                        const std::function<std::optional<work_failure>()>& step) {
    const auto began = clock::now();
    for (auto pause = work_pauses.first;; pause = work_pauses.after(pause)) {
      try {
        auto result = step();
        if (is_waiting_.exchange(false))
          c_.err.note("Processing has resumed.");
        return result;
      } catch (const not_there& e) {
        if (!is_waiting_.exchange(true))
          c_.err.note("Processing is paused, and no attempt is counted, because " +
                      std::string{e.what()} + ".");
        pollfd asked{stop_signal::descriptor(), POLLIN, 0};
        ::poll(&asked, 1, static_cast<int>(pause.count()));
        const bool is_long = clock::now() - began >= c_.timeout.value_or(usual_holding);
        if (is_long && (s_.max || s_.idle_exit))
          end_at(m, e.what());
        // Another consumer of the group may be better off.
        if (is_long || stop_signal::requested())
          throw not_worked_on{e.what()};
      } catch (const cannot_work& e) {
        end_at(m, e.what());
      }
    }
  }

  [[noreturn]] void end_at(const message& m, const std::string& why) {
    {
      const std::lock_guard lock{mutex_};
      trouble_ = sentence(m.id() + " was requeued, because " + why);
    }
    depot_->stop();
    throw not_worked_on{why};
  }

  /// Messages that were found in the inbox are among them.
  [[nodiscard]] std::uint64_t succeeded() const {
    return sql_ ? sql_->counts().done + sql_->counts().repeats : succeeded_.load();
  }

  [[nodiscard]] std::uint64_t failed() const {
    return sql_ ? sql_->counts().failed.load() : failed_.load();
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

  /// Reports the first failure of each kind; the summary counts all.
  void tell(const message& m, const work_failure& why) {
    const std::lock_guard lock{mutex_};
    if (++troubles_[why.kind] == 1)
      c_.err.note(m.id() + ", attempt " + std::to_string(m.attempt()) + ": " + why.told +
                  (why.said.empty() ? "" : ": " + why.said) + ".");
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
    const auto handled = succeeded() + failed();
    const double fraction =
        s_.max && *s_.max > 0 ? static_cast<double>(handled) / static_cast<double>(*s_.max) : -1;
    auto text = progress_text({handled, "message", seconds(), fraction});
    return failed() == 0 ? text : text + ", " + grouped(failed()) + " failed";
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(clock::now() - start_).count();
  }

  status summary() {
    const auto late = succeeded() - std::min(acknowledged_ + unknown_, succeeded());
    if (c_.json_wanted) {
      std::string line = json_line({{"topic", s_.topic},
                                    {"group", s_.group},
                                    {"new_group", joining_.is_new_group()},
                                    {"filtered", joining_.filtered()},
                                    {"succeeded", succeeded()},
                                    {"done_before", repeats_},
                                    {"failed", failed()},
                                    {"dead_letters", dead_.load()},
                                    {"acknowledged", acknowledged_},
                                    {"too_late", late},
                                    {"published", published_.load()},
                                    {"unknown", unknown_.load()},
                                    {"reasons", troubles_},
                                    {"seconds", seconds()}});
      line.pop_back();
      c_.err.line(line);
    } else {
      std::string text = counted(acknowledged_, "message") + " done and acknowledged" +
                         (repeats_ > 0 ? " (" + grouped(repeats_) + " done before), " : ", ") +
                         grouped(failed()) + " failed" +
                         (dead_ > 0 ? " (" + counted(dead_, "dead letter") + ")" : "");
      if (!s_.output_to.empty())
        text += "; " + grouped(published_) + " published to " + s_.output_to;
      if (unknown_ > 0)
        text += "; " + grouped(unknown_) + " with an unknown outcome";
      if (late > 0)
        text += "; " + counted(late, "acknowledgement") +
                " came too late: those messages will be redelivered";
      c_.err.note(text + "; " + fixed(seconds(), 1) + " s." + joining_.filtered_text(s_));
    }
    if (trouble_.empty() && s_.max && succeeded() + failed() < *s_.max && !s_.idle_exit)
      trouble_ = "Interrupted before " + grouped(*s_.max) + " messages had arrived.";
    if (!trouble_.empty()) {
      report_error(c_, "stopped", trouble_, true);
      return status::failed;
    }
    return failed() == 0 ? status::done : status::given_up;
  }

  context& c_;
  const consume_settings& s_;
  std::unique_ptr<message_work> work_; ///< null with --sql
  std::optional<sql_work> sql_;
  std::atomic<bool> is_waiting_ = false; ///< for somebody to do the work
  client* depot_ = nullptr;              ///< set while consuming
  std::mutex mutex_;                     // guards the next three
  std::optional<output_file> ids_;
  std::string trouble_;
  std::map<std::string, std::uint64_t> troubles_;
  std::mutex policy_mutex_; // guards the next two
  std::optional<clock::time_point> asked_policy_;
  std::optional<std::uint32_t> attempts_max_;
  group_joining joining_;
  clock::time_point start_;
  std::atomic<std::uint64_t> succeeded_ = 0, failed_ = 0, dead_ = 0; // read by the progress thread
  std::atomic<std::uint64_t> published_ = 0, unknown_ = 0;           // of --output-to
  std::uint64_t acknowledged_ = 0, repeats_ = 0;
};

} // namespace

status consume_by_work(context& c, const consume_settings& s) {
  if (!s.exec.empty() || !s.worker.empty())
    fork_if_init_process();
  return exec_run{c, s}.run();
}

} // namespace waybill::cli
