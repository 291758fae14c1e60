// A time counts as reached when a complete round that began then is in a synced file, and the
// user's command has taken that file.
#include "apps/waybill/backup/backup_run.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "apps/waybill/backup/archive_reader.hpp"
#include "apps/waybill/backup/archive_upkeep.hpp"
#include "apps/waybill/backup/base_copier.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"

#include <poll.h>

namespace waybill::cli {

namespace {

using namespace std::chrono_literals;
using backup_clock = std::chrono::steady_clock;

constexpr milliseconds default_file_interval = 10s;
/// Shorter than a file's interval, so that a busy node deletes nothing before it is read.
constexpr milliseconds round_interval = 1s;
/// An idle cluster gets an empty file this often, which proves the time reached.
constexpr milliseconds idle_file_interval = 1min;
constexpr std::size_t problems_shown_max = 20;

wall_time backup_time() {
  return std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
}

void must_succeed(const result<void>& outcome) {
  if (!outcome)
    throw client_error{outcome.error()};
}

bool is_from_before_evidence(base_reader& base) {
  const auto& catalogs = base.index().catalogs;
  auto catalog = catalogs.empty() ? failure{} : base.read_catalog(catalogs.back());
  const auto record =
      catalog ? parse_version_record((*catalog)[std::string{version_key}]) : failure{};
  return record && record->version < cluster_version_0_3;
}

class backup_runner {
public:
  backup_runner(context& c, const backup_options& options)
      : c_{c}, options_{options}, archive_{options.directory},
        cluster_{options.follow ? c.connect_later() : c.connect()}, source_{cluster_} {}

  status run() {
    auto lock = lock_archive(archive_);
    if (!lock)
      throw client_error{lock.error()};
    lock_ = *std::move(lock);
    name_ = options_.name.empty()
                ? default_backup_name(options_.directory, first_host(lock_, this_host()))
                : options_.name;
    resume_or_begin();
    send_note(); // so that a first backup that never ends is noticed too
    {
      const progress shown{c_.err, [this] { return progress_line(); }};
      if (options_.follow)
        follow();
      else
        copy_once();
      commit();
    }
    const bool is_complete = problems_.empty() && !stop_signal::requested();
    answer(c_, summary_json(), summary_text());
    if (!is_complete && !options_.follow)
      throw client_error{{stop_signal::requested() ? ec::stopping : ec::partition_offline,
                          "The backup is incomplete; run the command again to continue it. " +
                              sentence(problems_.empty() ? "it was interrupted" : problems_[0])}};
    return status::done;
  }

private:
  // ---- Bases ------------------------------------------------------------------------------------

  void resume_or_begin() {
    auto bases = list_bases(archive_);
    if (!bases)
      throw client_error{bases.error()};
    for (; !bases->empty(); bases->pop_back()) {
      base_reader reader{bases->back()};
      const auto loaded = reader.load();
      const auto& index = reader.index();
      if (loaded && index.last.number == 0) { // it was killed before its first file
        must_succeed(remove_base(bases->back()));
        continue;
      }
      if (!loaded) {
        c_.err.note(sentence(loaded.error().detail) + " Starting a new base.");
        compare_damaged(bases->back());
      }
      if (!loaded || (options_.new_base && index.reached == wall_time{}) ||
          read_marker(bases->back(), diverged_marker) > 0)
        return begin_base(index.last, bases->back().filename());
      open_base(bases->back(), index);
      if (is_from_before_evidence(reader))
        copier_->set_began_before_evidence();
      is_last_round_ = options_.new_base;
      return;
    }
    begin_base({}, {});
  }

  /// Names sort by age even if the clock was set back.
  void begin_base(const file_link& follows, const std::string& newest_name) {
    auto time = backup_time();
    for (milliseconds step{1}; base_name_at(time) <= newest_name && step < 24h * 365 * 100;
         step *= 2)
      time += step;
    base_index index;
    index.follows = follows;
    index.started = backup_time();
    open_base(archive_ / base_name_at(time), index);
  }

  void open_base(const std::filesystem::path& folder, const base_index& index) {
    copier_.reset();
    copier_.emplace(source_, folder, index);
    base_started_ = index.started;
    copied_ = in_base_ = index.reached;
    has_removed_old_ = is_last_round_ = is_cut_ = false;
    missing_.clear();
    uploaded_file_ = copier_->writer().last();
    copier_->writer().after_section = [this](const archive_section& section) {
      return after_section(section);
    };
  }

  /// @pre the last file of the current base is finished
  void next_base() {
    const auto& writer = copier_->writer();
    const auto last = writer.last();
    begin_base(last, writer.folder().filename());
  }

  // ---- Rounds -----------------------------------------------------------------------------------

  /// An election or a first checkpoint takes a moment, so an incomplete round is repeated.
  void copy_once() {
    leave_if_damaged();
    copy_round();
    const auto deadline = backup_clock::now() + c_.timeout.value_or(30s);
    while (!problems_.empty() && missing_.empty() && backup_clock::now() < deadline &&
           pause(500ms)) {
      copier_->expire_catalog();
      copy_round();
    }
  }

  void follow() {
    const auto every = options_.every.value_or(default_file_interval);
    auto next_commit = backup_clock::now();
    do {
      const bool is_due = backup_clock::now() >= next_commit;
      if (is_due) {
        copier_->expire_catalog();
        leave_if_damaged();
      }
      copy_round();
      if (!is_due || stop_signal::requested())
        continue;
      next_commit = backup_clock::now() +
                    (problems_.empty() ? every : std::min(every, default_file_interval));
      const auto before = summary_json();
      const bool was_complete = reached_ != wall_time{};
      commit();
      if (c_.json_wanted ? summary_json() != before : !was_complete && reached_ != wall_time{})
        answer(c_, summary_json(), summary_text());
    } while (pause(std::min(every, round_interval)));
  }

  /// False: a stop was requested.
  static bool pause(milliseconds duration) {
    pollfd stop{stop_signal::descriptor(), POLLIN, 0};
    ::poll(&stop, 1, static_cast<int>(duration.count()));
    return !stop_signal::requested();
  }

  /// A base is brought up to date before the next begins, so that no time lies between them.
  void copy_round() {
    const bool is_complete = copy_into_base();
    const bool is_old = in_base_ != wall_time{} &&
                        backup_time() - base_started_ >= options_.base_every.value_or(7 * 24h);
    if (stop_signal::requested() || !(is_last_round_ || (is_complete && is_old)))
      return;
    if (missing_.empty()) {
      finish_file();
      next_base();
    } else {
      leave_diverged_base(std::string{missing_});
    }
    copy_into_base();
  }

  void leave_if_damaged() {
    const auto& writer = copier_->writer();
    const auto folder = writer.folder();
    if (writer.last().base != folder.filename() || !is_known_damaged(folder, writer.last().number))
      return;
    c_.err.note("`" + folder.string() + "` is damaged. Starting a new base.");
    note_damage(folder, 1);
    compare_damaged(folder);
    reached_ = {};
    next_base();
  }

  /// The next base knows nothing of this one, so it would not notice that the cluster is empty.
  void compare_damaged(const std::filesystem::path& base) {
    const auto diverged = check_divergence(base, {}, source_);
    if (!diverged || diverged->empty())
      return;
    diverged_ = *diverged;
    c_.err.note(sentence(diverged_) + " `" + base.string() +
                "` may hold messages that the cluster has lost, so --keep will not remove it.");
  }

  /// @returns whether the round was complete
  bool copy_into_base() {
    if (stop_signal::requested())
      return false;
    is_cut_ = false;
    auto outcome = copier_->copy_round(backup_time(), progress_);
    if (!outcome && outcome.error().code == ec::stopping)
      return false;
    if (!outcome)
      throw client_error{outcome.error()};
    for (const auto& event : outcome->events)
      c_.err.note(sentence(event));
    is_cut_ = outcome->is_cut && outcome->diverged.empty();
    missing_ = outcome->missing;
    if (!missing_.empty())
      diverged_ = missing_;
    if (!outcome->diverged.empty()) {
      leave_diverged_base(outcome->diverged);
      outcome->problems = {"the new base is not complete yet"};
    }
    const bool is_complete = outcome->reached != wall_time{};
    if (is_complete)
      copied_ = outcome->reached;
    problems_ = std::move(outcome->problems);
    return is_complete;
  }

  void leave_diverged_base(const std::string& why) {
    finish_file();
    const auto& writer = copier_->writer();
    must_succeed(mark_diverged(writer.folder(), writer.last().number));
    c_.err.note(sentence(why) + " Starting a new base. `" + writer.folder().string() +
                "` may hold messages that the cluster has lost, so --keep will not remove it.");
    diverged_ = why;
    send_note();
    next_base();
  }

  result<void> after_section(const archive_section& section) {
    bytes_ += section.bytes;
    progress_.done += section.run.count();
    if (stop_signal::requested())
      return failure{ec::stopping, {}};
    // A long round ends many files. After a failure, the command waits for the end of the round.
    if (upload_problem_.empty() && uploaded_file_ != copier_->writer().last())
      upload();
    return {};
  }

  // ---- Files ------------------------------------------------------------------------------------

  void finish_file() {
    must_succeed(copier_->writer().finish_file(is_cut_ ? copied_ : wall_time{}));
    if (is_cut_)
      in_base_ = copied_;
  }

  void upload() {
    uploaded_file_ = copier_->writer().last();
    if (options_.after_each.empty())
      return;
    // Standard output may be JSON.
    const auto ran = run_after_each(
        archive_, {"exec >&2; " + options_.after_each, options_.after_each_timeout.value_or(1h)});
    upload_problem_ = ran ? std::string{} : ran.error().detail;
  }

  /// Makes the rounds so far count.
  void commit() {
    const auto idle_max = options_.follow && !stop_signal::requested() ? idle_file_interval : 0ms;
    if (copier_->writer().has_unfinished_file() || (is_cut_ && copied_ - in_base_ > idle_max))
      finish_file();
    upload();
    if (upload_problem_.empty())
      reached_ = std::max(reached_, is_cut_ ? copied_ : in_base_);
    else if (!contains(problems_, upload_problem_))
      problems_.push_back(upload_problem_);
    if (problems_.empty() && in_base_ != wall_time{} && !std::exchange(has_removed_old_, true))
      remove_old();
    if (std::exchange(shown_problems_, problems_) != problems_)
      show_problems();
    send_note();
  }

  void remove_old() {
    if (options_.keep == 0)
      return;
    const auto bases = expired_bases(archive_, options_.keep);
    if (!bases)
      throw client_error{bases.error()};
    bool is_verified = false;
    // A leader that was forced while a newer base was being written has left no trace in that base.
    for (const auto& base : bases->expired) {
      const auto diverged = check_divergence(base, bases->deleted, source_);
      if (diverged && diverged->empty()) {
        if (!std::exchange(is_verified, true) && !verify(bases->newest))
          return;
        must_succeed(remove_base(base));
        c_.err.note("Removed the old base `" + base.string() + "`.");
        continue;
      }
      c_.err.note("The old base `" + base.string() +
                  "` stays, because it may hold messages that the cluster has lost. " +
                  sentence(diverged ? *diverged : diverged.error().detail));
      if (diverged)
        diverged_ = *diverged;
    }
  }

  bool verify(const std::filesystem::path& base) {
    const auto fault = first_fault(base);
    if (fault && !fault->empty())
      problems_.push_back("no old base was removed, because the newest is damaged: " + *fault);
    return fault && fault->empty();
  }

  // ---- Reports ----------------------------------------------------------------------------------

  /// The backup is good without the note; the nodes raise an alarm if it stays away.
  void send_note() {
    if (stop_signal::requested() && !is_noted_) // it would only wait for the cluster again
      return;
    const auto noted = source_.note(
        {.name = name_,
         .lag = reached_ == wall_time{} ? -1ms : std::max(0ms, backup_time() - reached_),
         .late_after = options_.late_after.value_or(
             options_.follow ? 5min + options_.every.value_or(0ms) : milliseconds{26h}),
         .location = location_of(archive_ / last_file()),
         .diverged = diverged_});
    if (noted)
      diverged_.clear();
    else if (const auto code = noted.error().code;
             code == ec::version_unsupported || code == ec::not_allowed || code == ec::bad_argument)
      throw client_error{noted.error()};
    if (std::exchange(is_noted_, static_cast<bool>(noted)) && !noted)
      c_.err.note(sentence("the cluster has not recorded this backup: " + noted.error().detail));
  }

  void show_problems() {
    if (problems_.empty())
      c_.err.note("The backup is complete again.");
    for (std::size_t i = 0; i < std::min(problems_.size(), problems_shown_max); ++i)
      c_.err.note("Incomplete: " + printable(problems_[i], 600));
    if (problems_.size() > problems_shown_max)
      c_.err.note("Incomplete: " + counted(problems_.size() - problems_shown_max, "more problem"));
  }

  /// Below the archive's directory; empty: there is none yet.
  [[nodiscard]] std::string last_file() {
    const auto& last = copier_->writer().last();
    return last.number == 0 ? std::string{} : last.base + "/" + archive_file_name(last.number);
  }

  json summary_json() {
    return {{"file", last_file()},
            {"bytes", bytes_.load()},
            {"reached", reached_ == wall_time{} ? json{} : json(iso_time(reached_))},
            {"problems", problems_}};
  }

  std::string summary_text() {
    const auto written = "Wrote " + human_bytes(static_cast<double>(bytes_)) + " to `" +
                         copier_->writer().folder().string() + "`.";
    if (reached_ == wall_time{})
      return written + "\n";
    return written + " The backup has every message confirmed before " + iso_time(reached_) + ".\n";
  }

  [[nodiscard]] std::string progress_line() const {
    const auto seconds = std::chrono::duration<double>(backup_clock::now() - started_).count();
    const auto bytes = static_cast<double>(bytes_);
    const auto line = human_bytes(bytes) + " written, " + human_bytes(bytes / seconds) + "/s";
    const std::uint64_t done = progress_.done, total = progress_.total;
    return done >= total ? line : line + ", " + grouped(done * 100 / total) + " % of the entries";
  }

  context& c_;
  const backup_options& options_;
  const std::filesystem::path archive_;
  const backup_clock::time_point started_ = backup_clock::now();
  client cluster_;
  cluster_source source_;
  descriptor lock_; ///< outlives the copier, whose end removes its unfinished file
  std::optional<base_copier> copier_;
  wall_time base_started_{};
  wall_time copied_{};  ///< when the base's last complete round began
  wall_time in_base_{}; ///< the newest such time that a file of the base states
  wall_time reached_{};
  file_link uploaded_file_;
  bool has_removed_old_ = false;
  bool is_last_round_ = false; ///< of this base, because of --new-base
  bool is_noted_ = true;
  std::string diverged_; ///< until the cluster has recorded it
  std::string name_, upload_problem_;
  std::string missing_; ///< as of the last round that could tell
  bool is_cut_ = false; ///< the base ends at one
  std::vector<std::string> problems_, shown_problems_;
  round_progress progress_;
  std::atomic<std::uint64_t> bytes_ = 0;
};

} // namespace

status run_backup(context& c, const backup_options& options) {
  return backup_runner{c, options}.run();
}

} // namespace waybill::cli
