// `waybill transaction check`: asks a command for the outcome of each undecided message.
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/stop_watch.hpp"
#include "apps/waybill/transaction/transaction.hpp"
#include "apps/waybill/work/init_process.hpp"
#include "apps/waybill/work/shell_command.hpp"

namespace waybill::cli {

namespace {

constexpr milliseconds check_timeout{30'000};
/// Of a command's output. Anything longer is no clear answer.
constexpr std::size_t check_output_bytes_max = 256;

struct check_settings {
  std::string topic, group, exec;
  std::optional<milliseconds> older, interval, exec_timeout;
  bool once = false;
};

/// @throws std::runtime_error: there is no clear answer
transaction_outcome ask_command(const check_settings& s, const undecided& transaction) {
  const environment settings{{"WAYBILL_TRANSACTION_ID", transaction.id},
                             {"WAYBILL_TRANSACTION_GROUP", transaction.group},
                             {"WAYBILL_TRANSACTION_TOPIC", s.topic},
                             {"WAYBILL_TRANSACTION_USER", transaction.user},
                             {"WAYBILL_TRANSACTION_RECEIPT", to_string(transaction.receipt)}};
  std::string said;
  const auto keep = [&said](std::string_view bytes) {
    said += bytes.substr(0, check_output_bytes_max - said.size());
  };
  const shell_command command{s.exec, s.exec_timeout.value_or(check_timeout)};
  if (const auto failed = run(command, transaction.id + "\n", settings, {}, {}, keep))
    throw std::runtime_error{"the command failed: " + failed->words};
  if (said.size() < check_output_bytes_max)
    said.erase(said.find_last_not_of(" \t\r\n") + 1);
  if (said == "commit" || said == "rollback")
    return said == "commit" ? transaction_outcome::commit : transaction_outcome::rollback;
  if (said != "unknown")
    throw std::runtime_error{"the command printed `" + printable(said, 80) +
                             "` instead of commit, rollback or unknown"};
  return transaction_outcome::unknown;
}

class check_run {
public:
  check_run(context& c, const check_settings& s) : c_{c}, s_{s} {
    options_.interval = s.interval.value_or(options_.interval);
    options_.older = s.older.value_or(options_.older);
    options_.once = s.once;
    options_.checked = std::bind_front(&check_run::report, this);
  }

  status run() {
    client depot = c_.connect();
    {
      const stop_watch watch{depot};
      depot.check_back(
          s_.topic, s_.group, [this](const undecided& each) { return ask_command(s_, each); },
          options_);
    }
    auto summary = json_of(counts_);
    summary["undecided"] = undecided_;
    answer(c_, summary,
           counted(counts_.committed, "message") + " committed, " + grouped(counts_.rolled_back) +
               " rolled back, " + grouped(undecided_) +
               (s_.once ? " still undecided" : " checks without a decision") +
               (counts_.failed > 0 ? ", " + grouped(counts_.failed) + " failed.\n" : ".\n"));
    if (!s_.once)
      return status::done;
    if (!c_.json_wanted && options_.older > milliseconds{0})
      c_.err.note("Messages prepared within the last " + to_string(options_.older) +
                  " were not checked: --older 0 includes them.");
    if (counts_.failed > 0 || stop_signal::requested())
      return status::failed;
    return undecided_ > 0 ? status::given_up : status::done;
  }

private:
  void report(const undecided& transaction, transaction_outcome outcome, const result<void>& done) {
    if (outcome == transaction_outcome::unknown) {
      ++undecided_;
      if (!done)
        report_unclear(transaction, done.error());
      return;
    }
    const auto one = decided_as(to_string(transaction.receipt),
                                outcome == transaction_outcome::commit ? decision_kind::commit
                                                                       : decision_kind::rollback,
                                done);
    counts_.add(one);
    if (done || c_.json_wanted)
      answer(c_, json_of(one), one.outcome + " " + one.receipt + "\n");
    else
      c_.err.note(one.receipt + ": " + sentence(one.detail));
  }

  /// A broken command fails for every message, so one report in an interval is enough.
  void report_unclear(const undecided& transaction, const failure& why) {
    const auto now = std::chrono::steady_clock::now();
    if (reported_ && now - *reported_ < options_.interval)
      return;
    reported_ = now;
    report_error(c_, to_string(why.code),
                 sentence("Transaction `" + printable(transaction.id, 128) +
                          "` stays undecided: " + why.detail),
                 true);
  }

  context& c_;
  const check_settings& s_;
  check_back_options options_;
  decision_counts counts_;
  std::uint64_t undecided_ = 0;
  std::optional<std::chrono::steady_clock::time_point> reported_;
};

constexpr const char* check_explanation =
    R"(Runs `/bin/sh -c CMD` for each undecided message of the producer group. The transaction's id is a
line on standard input, and is in WAYBILL_TRANSACTION_ID; it is never part of the command's text.
The environment also has WAYBILL_TRANSACTION_GROUP, WAYBILL_TRANSACTION_TOPIC,
WAYBILL_TRANSACTION_USER and WAYBILL_TRANSACTION_RECEIPT.

A message is decided only if the command exits with 0 and has printed exactly `commit` or
`rollback`. After `unknown`, any other output, a failure or a timeout, the message stays undecided
and is checked again in the next round. Several checkers may run at once.

The command must not answer `rollback` merely because it finds no row: the producer's database
transaction may still commit. Have both sides insert the id into a table with a unique key, and
answer with the row that won.

Without --once, it runs until SIGINT or SIGTERM. Exit status with --once: 0 every checked message
was decided; 3 some are still undecided; 1 a decision failed, or a partition did not answer.
Example: waybill transaction check orders --group shop --exec ./look-up)";

} // namespace

void add_transaction_check_command(command_spec& transaction, context& c) {
  auto s = std::make_shared<check_settings>();
  auto* command = transaction.add_subcommand(
      "check", "Decide undecided messages by asking a command for their outcome");
  command->add_option("TOPIC", s->topic, "The topic")->required()->check(name_of_something());
  command->add_option("-g,--group", s->group, "The producer group, as given to --prepare")
      ->type_name("GROUP")
      ->required();
  command->add_option("--exec", s->exec, "The shell command that answers")
      ->type_name("CMD")
      ->required();
  add_duration(*command, "--older", s->older, "Only those prepared at least this long ago (10s)");
  auto* interval = add_argument(
      *command,
      argument{"interval", value_type::duration, "Pause between rounds (5s)", &s->interval}.within(
          {10, UINT64_MAX}));
  add_argument(*command, argument{"exec_timeout", value_type::duration,
                                  "Kill a command that takes longer (30s)", &s->exec_timeout}
                             .within({1, 86'400'000}));
  command->add_flag("--once", s->once, "Exit after one round")->excludes(interval);
  command->footer(check_explanation);
  command->callback([s, &c] {
    c.run = [s, &c] {
      fork_if_init_process();
      return check_run{c, *s}.run();
    };
  });
}

} // namespace waybill::cli
