// `waybill transaction`: list, commit, rollback; `check` has a file of its own.
#include "apps/waybill/transaction/transaction.hpp"

#include "apps/waybill/audit/receipts_input.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "net/admin/requests.hpp"
#include "storage/model/transaction_records.hpp"

#include <set>
#include <unistd.h>

namespace waybill::cli {

namespace {

/// A table is printed whole, so it needs a bound. Receipts and JSON are streamed.
constexpr std::uint64_t transaction_rows_max = 1'000;
constexpr std::size_t decisions_at_once = 5'000;
/// How long a receipt from a slow pipe waits for others.
constexpr milliseconds decision_linger{200};
constexpr std::uint64_t failed_decisions_shown = 20;

struct transaction_list_settings : transactions_request {
  std::optional<std::uint64_t> max{};
  bool only_receipts = false;
};

status list_undecided(context& c, const transaction_list_settings& s) {
  client depot = c.connect();
  const bool is_table = !c.json_wanted && !s.only_receipts;
  const auto most = s.max.value_or(is_table ? transaction_rows_max : UINT64_MAX);
  table t{{{"RECEIPT", align::left, overlong::stays_whole},
           {"GROUP", align::left, overlong::stays_whole},
           {"ID", align::left, overlong::stays_whole},
           {"AGE", align::right}}};
  std::uint64_t count = 0;
  bool is_complete = true;
  transaction_finder finder{depot};
  std::set<std::string> in_table; // a transaction has one row for all its parts
  const auto show = [&](const undecided& each) {
    if (++count > most)
      return false;
    if (!is_table && !c.json_wanted) {
      print(to_string(each.receipt) + "\n");
      return true;
    }
    const auto whole = finder.of(each);
    if (c.json_wanted)
      print(json_line(transaction_json(each, whole)));
    else if (in_table.insert(whole.receipt).second)
      t.add({whole.receipt, printable(whole.producer.empty() ? "-" : whole.producer, 128),
             printable(whole.id.empty() ? "-" : whole.id, 512),
             age_text(whole.begun, whole.begun + whole.age)});
    return true;
  };
  const auto missing = [&](std::uint32_t partition, const failure& why) {
    is_complete = false;
    report_error(c, to_string(why.code),
                 sentence("The transactions of " + partition_text(s.topic, partition) +
                          " cannot be listed: " + why.detail),
                 retry_can_help(why.code));
  };
  try {
    list_transactions(depot, s, show, missing);
  } catch (const client_error& error) { // the first transaction creates that topic
    if (s.topic != transactions_topic || error.code() != ec::unknown_topic)
      throw;
  }
  if (is_table && (!t.empty() || is_complete))
    print(!t.empty() ? t.text()
          : s.topic == transactions_topic
              ? "No running transactions. For prepared messages, name their topic.\n"
              : "No undecided transactions.\n");
  if (is_table && count > most)
    c.err.note("Only the first " + grouped(most) + " are shown: --max shows more.");
  return is_complete ? status::done : status::failed;
}

/// Decides receipts in batches, as they come.
class decision_run {
public:
  decision_run(context& c, decision_kind kind) : c_{c}, depot_{c.connect()}, kind_{kind} {}

  status run(const std::vector<std::string>& receipts) {
    if (receipts.empty())
      read_receipts(
          "-", [this](std::string_view text) { add(text); }, [this] { send(); });
    for (const auto& each : receipts)
      add(each);
    send();
    if (!has_input_)
      throw client_error{{ec::bad_argument, "Standard input contains no receipt, so nothing was "
                                            "decided: did the job that writes it fail?"}};
    const bool commits = kind_ == decision_kind::commit;
    answer(c_, json_of(counts_),
           counted(commits ? counts_.committed : counts_.rolled_back, "message") +
               (commits ? " committed" : " rolled back") +
               (counts_.failed > 0 ? ", " + grouped(counts_.failed) + " failed.\n" : ".\n"));
    return counts_.failed == 0 ? status::done : status::failed;
  }

private:
  void add(std::string_view text) {
    const auto now = std::chrono::steady_clock::now();
    if (waiting_.empty())
      waiting_since_ = now;
    waiting_.emplace_back(text);
    has_input_ = true;
    if (waiting_.size() >= decisions_at_once || now - waiting_since_ >= decision_linger)
      send();
  }

  void send() {
    std::string lines;
    for (const auto& each : decide_transactions(depot_, std::exchange(waiting_, {}), kind_)) {
      counts_.add(each);
      if (c_.json_wanted)
        lines += json_line(json_of(each));
      else if (!each.code.empty() && counts_.failed <= failed_decisions_shown)
        c_.err.note(printable(each.receipt, 300) + ": " + sentence(each.detail));
      else if (!each.code.empty() && counts_.failed == failed_decisions_shown + 1)
        c_.err.note("Further failures are only counted: --json lists them all.");
    }
    print(lines);
  }

  context& c_;
  client depot_;
  const decision_kind kind_;
  std::vector<std::string> waiting_;
  std::chrono::steady_clock::time_point waiting_since_;
  decision_counts counts_;
  bool has_input_ = false;
};

status decide_receipts(context& c, const std::vector<std::string>& receipts, decision_kind kind) {
  if (receipts.empty() && ::isatty(STDIN_FILENO) == 1)
    throw usage_error{"Give the receipts as arguments, or on standard input."};
  for (const auto& each : receipts)
    if (!parse_receipt(each))
      throw usage_error{"`" + printable(each, 200) +
                        "` is not a receipt, so nothing was decided: `waybill transaction list` "
                        "shows the receipt of each id."};
  return decision_run{c, kind}.run(receipts);
}

void add_transaction_list_command(command_spec& transaction, context& c) {
  auto s = std::make_shared<transaction_list_settings>();
  auto* command = transaction.add_subcommand("list", "List undecided messages with their age");
  s->topic = transactions_topic;
  command
      ->add_option("TOPIC", s->topic,
                   "The topic; omit it for the running transactions across partitions")
      ->check(name_of_something());
  add_arguments(*command, list_transactions_arguments(*s));
  command->add_option("-n,--max", s->max, "List at most N (1,000 in a table, otherwise all)")
      ->type_name("N")
      ->check(whole_number(1, UINT64_MAX));
  command->add_flag("--receipts", s->only_receipts, "Print only the receipts, one per line");
  command->footer("You see your own transactions, or all with the grant `monitor`. If a partition "
                  "cannot answer, the others are listed, and the exit status is 1.\n"
                  "Example: waybill transaction list orders --group shop --older 5m");
  command->callback([s, &c] { c.run = [s, &c] { return list_undecided(c, *s); }; });
}

constexpr const char* decision_explanation =
    "The first decision about a message is final. Repeating it succeeds, so it is safe to run the "
    "command again after a failure; the opposite decision fails with `already_decided`.\n\n"
    "Exit status: 0 every message was decided as asked; 1 some were not, or there is no receipt at "
    "all.\n";

void add_decision_command(command_spec& transaction, context& c, decision_kind kind) {
  const bool commits = kind == decision_kind::commit;
  auto receipts = std::make_shared<std::vector<std::string>>();
  auto* command =
      commits ? transaction.add_subcommand("commit", "Release prepared messages to consumers")
              : transaction.add_subcommand("rollback", "Discard prepared messages permanently");
  command->add_option("RECEIPT", *receipts, "The receipts; omit them to read standard input");
  command->footer(std::string{decision_explanation} + "Example: waybill transaction " +
                  (commits ? "commit" : "rollback") + " < receipts.txt");
  command->callback([receipts, kind, &c] {
    c.run = [receipts, kind, &c] { return decide_receipts(c, *receipts, kind); };
  });
}

} // namespace

void add_transaction_commands(command_spec& app, context& c) {
  auto* transaction =
      app.add_subcommand("transaction", "List, commit and roll back transactional messages");
  transaction->require_subcommand(1);
  transaction->footer("`waybill publish --prepare` stores a message that no consumer gets until it "
                      "is committed. No timeout decides it.\n"
                      "Example: waybill transaction list orders");
  add_transaction_list_command(*transaction, c);
  add_decision_command(*transaction, c, decision_kind::commit);
  add_decision_command(*transaction, c, decision_kind::rollback);
  add_transaction_check_command(*transaction, c);
}

} // namespace waybill::cli
