// `waybill restore --from-cluster`: the pace of a standby's rounds, and what it says about them.
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/restore/commands.hpp"
#include "apps/waybill/restore/report.hpp"
#include "apps/waybill/restore/standby.hpp"

#include <atomic>
#include <poll.h>

namespace waybill::cli::restoring {

namespace {

using namespace std::chrono_literals;

constexpr milliseconds round_interval = 250ms, catalog_interval = 1s;
/// A failover is over by then, and needs no line in the log.
constexpr milliseconds problem_noted_after = 5s, problem_repeated_after = 60s;
constexpr milliseconds late_after_default = 60s;
/// Without --follow: how long the source may go on changing, and the default of --timeout.
constexpr milliseconds settling_max = 10s, stalled_max = 30s;

class standby_run {
public:
  standby_run(context& c, const restore_options& options) : c_{c}, options_{options} {}

  status run() {
    c_.servers = options_.cluster;
    client cluster = options_.follows ? c_.connect_later() : c_.connect();
    cluster_source source{cluster};
    source_ = &source;
    {
      const progress shown{c_.err, [this] { return progress_line(); }};
      while (!stop_signal::requested() && next_round()) {
      }
    }
    into_.tidy(replica_builder::which::changed);
    auto said = describe(into_, standby_.catalog(), reached_, transfers_);
    said.object["caught_up"] = is_caught_up_;
    answer(c_, said.object, said.text + (is_caught_up_ ? caught_up_text() + "\n" : ""));
    if (is_caught_up_ || options_.follows)
      return status::done;
    report_error(c_, "incomplete",
                 !problem_.empty()          ? sentence(problem_)
                 : stop_signal::requested() ? "Interrupted before the standby had caught up."
                                            : "The source is still changing: stop its clients, and "
                                              "run the command again.",
                 true);
    return status::failed;
  }

private:
  /// @returns whether to go on
  bool next_round() {
    const auto began = steady_now();
    const auto began_at = this_moment();
    const bool reads_catalog = !options_.follows || began >= catalog_due_;
    standby_round round;
    try {
      round = standby_.follow(*source_, reads_catalog ? standby::catalog_read::always
                                                      : standby::catalog_read::if_topics_differ);
    } catch (const client_error& e) {
      is_caught_up_ = false;
      if (e.code() == ec::stopping && stop_signal::requested())
        return false;
      throw;
    }
    if (round.refusal && !first_complete_) // later it may be an operator's passing mistake
      throw client_error{*round.refusal};
    if (reads_catalog)
      catalog_due_ = began + catalog_interval;
    if (round.problems.empty()) {
      reached_ = began_at;
      complete_at_ = began.count();
      first_complete_ = first_complete_.value_or(began);
    }
    if (reads_catalog || !round.stale_catalog.empty())
      stale_catalog_ = round.stale_catalog;
    is_caught_up_ = round.problems.empty() && stale_catalog_.empty() && !round.has_changed;
    if (round.has_changed)
      changed_at_ = steady_now();
    transfers_.missing(into_.builder());
    tell(round);
    send_note();
    if (!options_.follows && (is_caught_up_ || gives_up()))
      return false;
    if (options_.follows || !round.has_changed)
      pause(began + round_interval - steady_now());
    return true;
  }

  [[nodiscard]] bool gives_up() const {
    return steady_now() - changed_at_ > c_.timeout.value_or(stalled_max) ||
           (first_complete_ && steady_now() - *first_complete_ > settling_max);
  }

  static void pause(milliseconds duration) {
    pollfd stop{stop_signal::descriptor(), POLLIN, 0};
    ::poll(&stop, 1, static_cast<int>(std::max(duration, 0ms).count()));
  }

  [[nodiscard]] std::string caught_up_text() const {
    const auto& catalog = standby_.catalog();
    return "Caught up: " + counted(catalog.topics.size() - catalog.deleted.size(), "topic") +
           "; the standby has everything that the source had at " + iso_time(reached_) + ".";
  }

  void tell(const standby_round& round) {
    const auto now = steady_now();
    if (problem_.empty())
      problem_due_ = now + problem_noted_after;
    problem_ = round.problems.empty() ? stale_catalog_ : round.problems.front();
    if (round.problems.size() > 1)
      problem_ += " (and " + counted(round.problems.size() - 1, "more problem") + ")";
    owes_caught_up_ = owes_caught_up_ || round.has_changed_topics;
    if (!problem_.empty() && now >= problem_due_) {
      c_.err.note("The standby is falling behind: " + sentence(problem_));
      problem_due_ = now + problem_repeated_after;
      owes_caught_up_ = true;
    }
    // Under steady traffic no round is idle, so a complete one counts. A new topic's log is read
    // by the round after its record at the latest.
    if (options_.follows && problem_.empty() && !round.has_changed_topics &&
        std::exchange(owes_caught_up_, false))
      c_.err.note(caught_up_text());
  }

  [[nodiscard]] milliseconds lag() const {
    return complete_at_ == 0 ? -1ms : steady_now() - milliseconds{complete_at_};
  }

  /// A run without --follow ends soon, and would only leave a record that raises an alarm.
  void send_note() {
    const bool is_first_complete = noted_lag_ < 0ms && lag() >= 0ms;
    if (!options_.follows || (steady_now() < note_due_ && !is_first_complete))
      return;
    noted_lag_ = lag();
    const auto noted =
        source_->note({options_.name.empty() ? default_backup_name(options_.into) : options_.name,
                       true, noted_lag_, options_.late_after.value_or(late_after_default),
                       location_of(options_.into), diverged_});
    if (noted)
      diverged_.clear();
    note_due_ = steady_now() + cluster_source::note_interval;
  }

  result<void> advanced(std::size_t bytes) {
    read_ += bytes;
    changed_at_ = steady_now();
    send_note();
    if (stop_signal::requested())
      return failure{ec::stopping, "interrupted"};
    return {};
  }

  [[nodiscard]] std::string progress_line() const {
    const std::chrono::duration<double> behind = lag();
    return human_bytes(static_cast<double>(read_)) + " read, " +
           (behind.count() < 0 ? "first pass" : fixed(behind.count(), 1) + " s behind");
  }

  context& c_;
  const restore_options& options_;
  transfer_watch transfers_;
  target into_{options_.into, target::writer::standby, options_.bounds, transfers_.observer()};
  standby standby_{into_,
                   {[this](const std::string& text) { c_.err.note(text); },
                    [this](const std::string& text) { c_.err.note(diverged_ = text); },
                    [this](std::size_t bytes) { return advanced(bytes); }}};
  cluster_source* source_ = nullptr; ///< while `run` runs

  wall_time reached_{}; ///< when the last complete round began
  std::optional<milliseconds> first_complete_;
  milliseconds changed_at_ = steady_now();
  milliseconds catalog_due_{}, note_due_{}, problem_due_{}, noted_lag_ = -1ms;
  std::string problem_, stale_catalog_, diverged_;
  bool is_caught_up_ = false, owes_caught_up_ = true;
  // Read by the progress thread:
  std::atomic<milliseconds::rep> complete_at_ = 0;
  std::atomic<std::uint64_t> read_ = 0;
};

} // namespace

status run_standby(context& c, const restore_options& options) {
  return standby_run{c, options}.run();
}

} // namespace waybill::cli::restoring
