// `waybill restore --from-cluster`: the pace of a standby's rounds, and what it says about them.
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/restore/commands.hpp"
#include "apps/waybill/restore/report.hpp"
#include "apps/waybill/restore/standby.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <poll.h>

namespace waybill::cli::restoring {

namespace {

using namespace std::chrono_literals;

constexpr milliseconds round_interval = 250ms, save_interval = 10s;
constexpr milliseconds catalog_interval_min = 1s, catalog_interval_max = 10s;
/// A failover is over by then, and needs no line in the log.
constexpr milliseconds problem_noted_after = 5s, problem_repeated_after = 60s;
constexpr milliseconds late_after_default = 60s, note_interval_min = 1s;
/// Without --follow: how long the source may go on changing, and the default of --timeout.
constexpr milliseconds settling_max = 10s, stalled_max = 30s;

client connect_to_source(context& c, const restore_options& options) {
  c.servers = options.cluster;
  return c.connect_later(); // without the source, the directory is still recovered and described
}

class standby_run {
public:
  standby_run(context& c, const restore_options& options) : c_{c}, options_{options} {}

  status run() {
    {
      const progress shown{c_.err, [this] { return progress_line(); }};
      while (!stop_signal::requested() && next_round()) {
      }
    }
    const auto outcome = finish();
    if (source_.is_busy()) // everything is synced, and a silent source must not delay a takeover
      std::_Exit(static_cast<int>(outcome));
    return outcome;
  }

private:
  status finish() {
    into_.tidy(replica_builder::which::changed);
    into_.save_reached(reached_);
    auto said = describe(into_, standby_.catalog(), reached_, transfers_, exceptions());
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

  [[nodiscard]] std::vector<std::string> exceptions() const {
    std::vector<std::string> all;
    const auto& catalog = standby_.catalog();
    all.reserve(catalog.deleted.size());
    for (const auto& [id, expires] : catalog.deleted)
      all.push_back("Topic " + catalog.topics.at(id).name +
                    " was deleted at the source, and ends where the standby last read it.");
    if (const auto folder = diverged_files(into_); !folder.empty())
      all.push_back("Messages that the source has lost are only in `" + folder +
                    "`, for `waybill import`.");
    if (!into_.is_at_cut() && into_.marked() == target::marker::none)
      all.emplace_back(
          "The standby stopped while it was catching up or could not read a partition, so its "
          "partitions end at different times: messages that moved between them since may be "
          "missing.");
    return all;
  }

  /// @returns whether to go on
  bool next_round() {
    const auto began = steady_now();
    const auto began_at = this_moment();
    const bool reads_catalog = !options_.follows || began >= catalog_due_;
    standby_round round;
    try {
      round = standby_.follow(source_, reads_catalog ? standby::catalog_read::always
                                                     : standby::catalog_read::if_topics_differ);
    } catch (const client_error& e) {
      is_caught_up_ = false;
      if (e.code() == ec::stopping && stop_signal::requested())
        return false;
      throw;
    }
    if (stop_signal::requested() && !round.problems.empty()) {
      is_caught_up_ = false;
      return false;
    }
    if (round.refusal && !first_complete_) // later it may be an operator's passing mistake
      throw client_error{*round.refusal};
    const auto& catalog = source_.last_catalog();
    if (reads_catalog && !source_.is_reading_catalog()) // it costs a read for each partition
      catalog_due_ =
          began + std::clamp(20 * catalog.duration, catalog_interval_min, catalog_interval_max);
    if (reads_catalog || !round.stale_catalog.empty())
      stale_catalog_ = round.stale_catalog;
    if (round.problems.empty()) {
      complete_at_ = began.count();
      first_complete_ = first_complete_.value_or(began);
      // Only the coordinator knows that no other leader, and no other topic, has confirmed more.
      if (stale_catalog_.empty())
        reached_ = std::min(began_at, catalog.began);
    }
    is_caught_up_ = round.problems.empty() && stale_catalog_.empty() && !round.has_changed;
    if (round.has_changed)
      changed_at_ = steady_now();
    transfers_.missing(into_.builder());
    tell(round);
    send_note();
    if (began >= save_due_) { // for a standby that restarts when its source is gone
      into_.save_reached(reached_);
      save_due_ = began + save_interval;
    }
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
    return "Caught up: " + counted(standby_.catalog().topics_in_use(), "topic") +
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
    if (const auto noted = source_.take_note_answer()) {
      if (*noted && noted_diverged_ == diverged_)
        diverged_.clear();
      if (std::exchange(is_noted_, static_cast<bool>(*noted)) && !*noted)
        c_.err.note(sentence("the source has not recorded the lag: " + noted->error().detail));
    }
    const bool is_first_complete = noted_lag_ < 0ms && lag() >= 0ms;
    if (!options_.follows || source_.is_noting() ||
        (steady_now() < note_due_ && !is_first_complete))
      return;
    noted_lag_ = lag();
    noted_diverged_ = diverged_;
    const auto late_after = options_.late_after.value_or(late_after_default);
    source_.begin_note(
        {name_, true, noted_lag_, late_after, location_of(options_.into), diverged_});
    // The source raises its alarm between two notes too, so they come well within the limit.
    note_due_ =
        steady_now() + std::clamp(late_after / 4, note_interval_min, cluster_source::note_interval);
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
  client cluster_ = connect_to_source(c_, options_); ///< first: a wrong address creates nothing
  transfer_watch transfers_;
  target into_{options_.into, target::writer::standby, options_.bounds, transfers_.observer()};
  standby standby_{into_,
                   {[this](const std::string& text) { c_.err.note(text); },
                    [this](const std::string& text) { c_.err.note(diverged_ = text); },
                    [this](std::size_t bytes) { return advanced(bytes); }}};
  standby_source source_{cluster_};

  const std::string name_ = options_.name.empty()
                                ? default_backup_name(options_.into, into_.first_host(this_host()))
                                : options_.name;
  wall_time reached_ = into_.saved_reached(); ///< every earlier message is here
  std::optional<milliseconds> first_complete_;
  milliseconds changed_at_ = steady_now();
  milliseconds catalog_due_{}, note_due_{}, problem_due_{}, save_due_{}, noted_lag_ = -1ms;
  std::string problem_, stale_catalog_, diverged_, noted_diverged_;
  bool is_caught_up_ = false, owes_caught_up_ = true, is_noted_ = true;
  // Read by the progress thread:
  std::atomic<milliseconds::rep> complete_at_ = 0;
  std::atomic<std::uint64_t> read_ = 0;
};

} // namespace

status run_standby(context& c, const restore_options& options) {
  return standby_run{c, options}.run();
}

} // namespace waybill::cli::restoring
