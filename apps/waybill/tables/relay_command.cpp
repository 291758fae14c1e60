// `waybill relay`: sends what other programs write into their outboxes, until a signal comes.
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/tables/parts.hpp"
#include "net/ends/relay_rules_alarms.hpp"

#include <future>
#include <list>
#include <poll.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* relay_explanation =
    R"(Example:
  waybill relay shop.db postgresql:service=shop

An application sends a message by inserting a row into the table waybill_outbox, in the same
transaction as its own change. The relay publishes each committed row exactly once, in order per
key, and deletes it when it is confirmed. It creates missing tables, but not a missing file: use
`waybill outbox create` for that.

If several relays run on one database, one is active and the others are on standby. A relay can be
killed safely at any time. It waits for an unavailable node or database, and runs until SIGINT or
SIGTERM.

If PostgreSQL does not answer a call within --db-timeout, the relay abandons the call and
reconnects.

A password cannot be an argument: libpq reads it from ~/.pgpass, PGPASSFILE or a service file.

Alarms are written to standard error and sent to the broker, where `waybill alarms` shows them. With
--json, each is also a line on standard output, with database, alarm, raised and detail.

Exit status: 0 stopped by a signal; 1 a database is unusable, or has failed to sync.)";

constexpr int tending_every_ms = 100;
constexpr std::chrono::seconds opening_interval{1}, alarm_interval{15}, alarm_expires_after{60};
/// Asking a relay for its state counts all of its rows.
constexpr std::chrono::seconds asking_interval{30};
constexpr std::size_t alarm_source_bytes_max = 120;

struct relay_settings {
  std::vector<std::string> databases;
  std::optional<std::uint64_t> bytes_max;
  std::optional<milliseconds> late_after, look_every, lease;
  database_options db_options;
};

outbox_options relay_options(context& c, const relay_settings& s, const std::string& typed) {
  auto options = noting_options(c);
  options.bytes_max = s.bytes_max.value_or(options.bytes_max);
  options.late_after = s.late_after.value_or(options.late_after);
  options.look_every = s.look_every.value_or(options.look_every);
  options.lease = s.lease.value_or(options.lease);
  if (c.json_wanted)
    options.alarm = [typed](const outbox_alarm& a) {
      // The relay goes on when the reader has left.
      (void)write_out(
          STDOUT_FILENO,
          json_line(
              {{"database", typed}, {"alarm", a.name}, {"raised", a.raised}, {"detail", a.detail}}),
          stop_signal::descriptor());
    };
  return options;
}

void check_relay_settings(const relay_settings& s) {
  if (s.lease && *s.lease < milliseconds{100})
    throw usage_error{"--lease must be at least 100ms"};
  if (s.look_every == milliseconds{0} || s.late_after == milliseconds{0} || s.bytes_max == 0u)
    throw usage_error{"--poll-interval, --late-after and --bytes-max must be greater than 0"};
}

/// A relay tries again after every failure but that of a sync. Then this process has to end, so
/// that a service manager notices.
void expect_relay(const outbox& box) {
  try {
    (void)box.state();
  } catch (const sql_error& e) {
    if (e.code() == ec::storage_failed)
      throw;
  }
}

/// One database of the command. Its calls run on a thread of their own, so a database that hangs
/// holds up neither the others nor its own alarm.
class relayed_database {
public:
  relayed_database(context& c, client& depot, const relay_settings& s, const std::string& typed)
      : c_{c}, depot_{depot}, name_{printable(typed, 200)},
        source_{relaying::printable(typed, typed.size()).substr(0, alarm_source_bytes_max)},
        where_{database_from(typed, missing_file::refuse, s.db_options)}, options_{relay_options(
                                                                              c, s, typed)} {}

  /// Does not block. @throws client_error the database cannot be used
  void tend() {
    const auto now = clock::now();
    if (call_.valid() && call_.wait_for(milliseconds{0}) == std::future_status::ready) {
      take_outcome();
      call_at_ = now + (is_open_ ? asking_interval : opening_interval);
    }
    if (!call_.valid() && now >= call_at_)
      call_ = std::async(std::launch::async, [this] {
        if (box_)
          expect_relay(*box_);
        else
          box_.emplace(depot_, where_, options_);
      });
    const auto waited = std::chrono::duration_cast<milliseconds>(now - began_);
    if (!is_open_ && waited >= std::max<milliseconds>(options_.late_after, opening_interval) &&
        now >= alarm_at_) {
      alarm_at_ = now + alarm_interval;
      report_lateness();
    }
  }

private:
  using clock = std::chrono::steady_clock;

  void take_outcome() {
    try {
      call_.get();
    } catch (const sql_error& e) {
      if (e.why != sql_error::kind::again)
        throw;
      if (std::exchange(failure_, e.what()).empty())
        c_.err.note(sentence(e.what()) + " Retrying every second.");
      return;
    }
    if (std::exchange(is_open_, true))
      return;
    c_.err.note("Relaying for " + name_ + ".");
    if (is_late_)
      report_lateness();
  }

  /// Until the database has been opened there is no relay to raise `outbox-late`.
  void report_lateness() {
    const std::string alarm = "outbox-late";
    const auto detail = relaying::cannot_work_text(
        name_, failure_.empty() ? "the database does not answer" : failure_);
    depot_.tell_alarms(source_, {{alarm, detail, !is_open_}}, alarm_expires_after);
    if (std::exchange(is_late_, !is_open_) == !is_open_)
      return;
    c_.err.note(is_late_ ? alarm + ": " + detail : alarm + " has cleared in " + name_);
    if (options_.alarm)
      options_.alarm({alarm, detail, is_late_});
  }

  context& c_;
  client& depot_;
  const std::string name_, source_;
  const database where_;
  const outbox_options options_;
  const clock::time_point began_ = clock::now();
  clock::time_point call_at_, alarm_at_;
  bool is_open_ = false, is_late_ = false;
  std::string failure_;       ///< of the last try to open it
  std::optional<outbox> box_; ///< only `call_` uses it
  std::future<void> call_;    ///< the last member: its end waits for the call
};

status relay_all(context& c, const relay_settings& s) {
  check_relay_settings(s);
  client depot = c.connect_later();
  std::list<relayed_database> all;
  for (const auto& each : s.databases)
    all.emplace_back(c, depot, s, each);
  while (!stop_signal::requested()) {
    for (auto& each : all)
      each.tend();
    pollfd asked{stop_signal::descriptor(), POLLIN, 0};
    ::poll(&asked, 1, tending_every_ms);
  }
  // All at once, so that the timeouts of silent databases do not add up.
  std::vector<std::jthread> closing;
  while (!all.empty()) {
    std::list<relayed_database> one;
    one.splice(one.end(), all, all.begin());
    closing.emplace_back([one = std::move(one)]() mutable { one.clear(); });
  }
  return status::done;
}

} // namespace

void add_relay_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand(
      "relay", "Publish the rows that applications write to their outbox tables");
  auto s = std::make_shared<relay_settings>();
  command
      ->add_option("DB", s->databases,
                   "An SQLite file, or `postgresql:` and a libpq connection string")
      ->required();
  add_size(*command, "--bytes-max", s->bytes_max, "Maximum size of an outbox (1GiB)");
  add_duration(*command, "--late-after", s->late_after,
               "Raise outbox-late when a row has waited this long (30s)");
  add_duration(*command, "--poll-interval,--look-every", s->look_every,
               "How often to poll for new rows (50ms; ten times longer while idle)");
  add_duration(*command, "--lease", s->lease,
               "Another relay takes over if this one is unresponsive for this long (5s)");
  add_database_options(*command, s->db_options);
  command->footer(relay_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return relay_all(c, *s); }; });
}

} // namespace waybill::cli
