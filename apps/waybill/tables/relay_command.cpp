// `waybill relay`: sends what other programs write into their outboxes, until a signal comes.
#include "apps/waybill/output.hpp"
#include "apps/waybill/signals.hpp"
#include "apps/waybill/tables/parts.hpp"
#include "apps/waybill/text.hpp"
#include "net/ends/open_database.hpp"

#include <poll.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* relay_explanation =
    R"(Example:
  waybill relay shop.db postgresql:service=shop

A program sends a message by inserting a row into the table waybill_outbox, in the transaction of its own
change. The relay sends each committed row once, in order per key, and deletes it when it is confirmed.
It makes missing tables, but no missing file: `waybill outbox create` does that.

Of several relays on one database one works, and the others stand by. A relay may be killed at any time. It
waits for a node or a database that is away, and goes on until SIGINT or SIGTERM.

A password is never an argument: libpq reads ~/.pgpass, PGPASSFILE or a service file.

Alarms go to standard error and to the broker, where `waybill alarms` shows them. With --json each is also a
line on standard output, with database, alarm, raised and detail.

Exit status: 0 ended by a signal; 1 a database cannot be used, or has failed to sync.)";

constexpr int tending_every_ms = 1'000;
/// In rounds of tending. Asking a relay for its state counts all of its rows.
constexpr std::uint64_t asking_every = 30;

struct relay_settings {
  std::vector<std::string> databases;
  std::optional<std::uint64_t> bytes_max;
  std::optional<milliseconds> late_after, look_every, lease;
};

struct relayed_database {
  std::string typed;
  database where;
  std::unique_ptr<outbox> box{}; ///< null: the database has not answered yet
  bool was_told = false;         ///< that it does not answer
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
    throw usage_error{"--lease wants 100ms at least"};
  if (s.look_every == milliseconds{0} || s.late_after == milliseconds{0} || s.bytes_max == 0u)
    throw usage_error{"--look-every, --late-after and --bytes-max want more than 0"};
}

/// A database that is away must not keep the others from being served.
void begin_relay(context& c, client& depot, const relay_settings& s, relayed_database& one) {
  try {
    one.box = std::make_unique<outbox>(depot, one.where, relay_options(c, s, one.typed));
    c.err.note("Relaying for " + printable(one.typed, 200) + ".");
  } catch (const sql_error& e) {
    if (e.why != sql_error::kind::again)
      throw;
    if (!std::exchange(one.was_told, true))
      c.err.note(sentence(e.what()) + " It is tried again every second.");
  }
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

status relay_all(context& c, const relay_settings& s) {
  check_relay_settings(s);
  client depot = c.connect_later();
  std::vector<relayed_database> all;
  for (const auto& each : s.databases)
    all.push_back({each, open_database(each, missing_file::refuse)});
  for (std::uint64_t round = 0; !stop_signal::requested(); ++round) {
    for (auto& each : all)
      if (!each.box)
        begin_relay(c, depot, s, each);
      else if (round % asking_every == 0)
        expect_relay(*each.box);
    pollfd asked{stop_signal::descriptor(), POLLIN, 0};
    ::poll(&asked, 1, tending_every_ms);
  }
  return status::done;
}

} // namespace

void add_relay_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("relay", "Send what programs write into their outboxes");
  auto s = std::make_shared<relay_settings>();
  command->add_option("DB", s->databases, "An SQLite file, or `postgresql:` and what libpq takes")
      ->required();
  add_size(*command, "--bytes-max", s->bytes_max, "An outbox is full with so much in it (1GiB)");
  add_duration(*command, "--late-after", s->late_after,
               "A row that has waited so long raises outbox-late (30s)");
  add_duration(*command, "--look-every", s->look_every,
               "Between two looks for new rows (50ms); ten times that while idle");
  add_duration(*command, "--lease", s->lease,
               "Another relay takes over when this one is silent for so long (5s)");
  command->footer(relay_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return relay_all(c, *s); }; });
}

} // namespace waybill::cli
