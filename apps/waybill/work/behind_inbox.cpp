// `--inbox` around a command, a worker or a server: what is done is not done again.
#include "apps/waybill/work/idle_ones.hpp"
#include "apps/waybill/work/work.hpp"
#include "net/ends/inbox_table.hpp"
#include "net/ends/tables.hpp"

#include <atomic>
#include <set>

namespace waybill::cli {

namespace {

class inbox_work : public message_work {
public:
  inbox_work(context& c, client& depot, const consume_settings& s,
             std::unique_ptr<message_work> inner)
      : c_{c}, depot_{depot}, s_{s}, inner_{std::move(inner)},
        where_{with_routine_timeout(database_from(s.inbox, missing_file::make, s.db_options))} {
    auto db = where_();
    make_tables(*db);
    idle_.keep(std::move(db));
  }

  std::optional<work_failure> on(const message& m) override {
    const auto record = record_of(s_.group, m);
    try {
      auto db = idle_.take();
      if (!db)
        db = where_();
      merge_if_due(*db);
      auto failed = once(*db, m, record);
      idle_.keep(std::move(db));
      return failed;
    } catch (const sql_error& e) {
      if (e.why == sql_error::kind::again)
        throw not_there{"the inbox does not answer: " + std::string{e.what()}};
      throw cannot_work{"the inbox cannot be used: " + std::string{e.what()}};
    }
  }

  [[nodiscard]] std::uint64_t repeats() const override { return repeats_; }

private:
  using clock = std::chrono::steady_clock;

  std::optional<work_failure> once(session& db, const message& m, const inbox_record& record) {
    if (!is_unrecorded(record)) {
      if (is_done(db, record)) {
        ++repeats_;
        return std::nullopt;
      }
      if (auto failed = inner_->on(m))
        return failed;
      const std::lock_guard lock{mutex_};
      unrecorded_.insert(record.id());
    }
    // If the work has written the record itself, this call makes sure that it is on the disk.
    if (run_once(db, record) && !was_told_.exchange(true))
      c_.err.note(
          m.id() +
          " was processed without a record in waybill_inbox, so the record is written afterwards: "
          "a crash in between would process it twice. See `waybill help inbox`.");
    const std::lock_guard lock{mutex_};
    unrecorded_.erase(record.id());
    return std::nullopt;
  }

  bool is_unrecorded(const inbox_record& record) {
    const std::lock_guard lock{mutex_};
    return unrecorded_.contains(record.id());
  }

  void merge_if_due(session& db) {
    {
      const std::lock_guard lock{mutex_};
      if (clock::now() < next_merge_)
        return;
      next_merge_ = clock::now() + inbox_merge_after;
    }
    const auto holes = inbox_holes(db, merge_inbox(db));
    if (holes.raised)
      c_.err.note("Alarm " + holes.name + ": " + holes.detail);
    if (holes.raised || had_holes_)
      depot_.tell_alarms(db.name().substr(0, source_bytes_max), {holes}, alarm_stays);
    had_holes_ = holes.raised;
  }

  static constexpr std::size_t source_bytes_max = 128;
  static constexpr milliseconds alarm_stays = 5 * inbox_merge_after;

  context& c_;
  client& depot_;
  const consume_settings& s_;
  const std::unique_ptr<message_work> inner_;
  const database where_;
  idle_ones<session> idle_;
  std::atomic<std::uint64_t> repeats_ = 0;
  std::atomic<bool> was_told_ = false, had_holes_ = false;
  std::mutex mutex_; // guards the next two
  /// Work that has succeeded while its record could not be written yet. No more work begins until
  /// the inbox answers again, so there are about as many as jobs.
  std::set<std::string> unrecorded_;
  clock::time_point next_merge_ = clock::now();
};

} // namespace

std::unique_ptr<message_work> work_behind_inbox(context& c, client& depot,
                                                const consume_settings& s,
                                                std::unique_ptr<message_work> inner) {
  return std::make_unique<inbox_work>(c, depot, s, std::move(inner));
}

} // namespace waybill::cli
