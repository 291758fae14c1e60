// `waybill verify`: is exactly this message in the log?
#include "apps/waybill/audit/receipts_input.hpp"
#include "apps/waybill/audit/record_verifier.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/browsing.hpp"
#include "net/admin/verifying.hpp"

#include <atomic>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* verify_explanation =
    R"(Example:
  waybill verify orders/0/17@1.9.00112233445566778899aabbccddeeff
  waybill verify --file receipts.txt --quiet
  waybill verify --records delivered.txt

Prints a verdict for each receipt. In a --file, empty lines, comments (#), and white space or quotes
around a receipt are ignored. The file may have been saved by Windows or a spreadsheet, also as
UTF-16.
  in-log       exactly this message was found in the log
  dropped      it was in the log, and was deleted after every group had settled
               it, or unread by the topic's retention (the audit counts those)
  carried      compaction has kept it
  superseded   compaction has removed it, because a later message has its key; also said of
               an expired tombstone, and of a rolled-back message
  different    another entry is at its position: the receipt is from another log
  lost         it was in the log, but its position can no longer be read
  unknown      it was never seen here, or no record of it remains
  no-receipt   the text is not a complete receipt
  not-asked    its partition did not answer in time, so it was not checked

The line of a prepared message that is not committed adds "transaction undecided", "transaction
rolled back" or "transaction outcome unknown". Its receipt is valid all the same.

Kafka's producers get no receipts. For --records, write a line from each delivery report:
TOPIC/PARTITION/OFFSET, then a space, comma, semicolon or tab, and then the SHA-256 of the key's
length in bytes, a colon, the key and the value. Null counts as empty. For the key "id7" and the
value "paid" that is `printf 3:id7paid | sha256sum`. A record is "different" if its hash is. The hash
of a dropped record cannot be compared, and a record's partition must be online.

With receipts, offline partitions are checked too, including damaged ones. A message that is in-log
there is delivered when the partition is back online.

In a cluster, every reachable replica is checked, and the line shows how many of them have or had
the message. A receipt fails if any replica has a different message at its position, or has lost it.
Once a partition has failed to answer, its remaining receipts are also reported as not-asked.
Exit status: 0 every receipt is in-log, dropped, carried or superseded; 1 otherwise, or if there is no receipt at
all.)";

/// Receipts of one entry that are asked about together cost as much as one or two.
constexpr std::size_t asked_at_once = 10'000;

struct verify_settings {
  std::vector<std::string> receipts;
  std::string file, records;
  bool quiet = false;
};

/// `on 2 of 3 replicas (node 3: unreachable)`; empty if there is only one copy.
std::string replicas_text(const std::vector<replica_verdict>& replicas) {
  if (replicas.size() < 2)
    return {};
  std::size_t have = 0;
  std::string others;
  for (const auto& each : replicas) {
    const bool has_it = each.says == "in-log" || each.says == "dropped";
    have += has_it ? 1 : 0;
    if (!has_it)
      others += (others.empty() ? "" : ", ") + ("node " + each.node + ": " + each.says);
  }
  return "on " + std::to_string(have) + " of " + std::to_string(replicas.size()) + " replicas" +
         (others.empty() ? "" : " (" + others + ")");
}

class verify_run {
public:
  verify_run(context& c, const verify_settings& s) : c_{c}, s_{s} {}

  status run() {
    client depot = c_.connect();
    {
      const progress shown{c_.err, [this] { return progress_line(); }};
      for (const auto& text : s_.receipts)
        add(depot, text);
      if (!file_.empty())
        read_receipts(
            file_, [&](std::string_view text) { add(depot, text); }, [&] { verify_waiting(depot); },
            [this](double fraction) { fraction_ = fraction; });
      verify_waiting(depot);
      print(pending_);
    }
    const auto good = verifier_.proved(), asked = verifier_.asked(), unasked = verifier_.unasked();
    std::string sum = counted(good, noun_) + " verified, " + grouped(asked - good) + " not";
    sum += unasked == 0 ? "." : "; of these, " + grouped(unasked) + " could not be checked.";
    if (c_.json_wanted)
      print(json_line(verifier_.summary()));
    else
      c_.err.note(sum);
    if (asked == 0)
      throw client_error{
          {ec::bad_argument, "`" + file_ + "` contains no " + noun_ +
                                 ", so nothing was verified: did the job that writes it fail?"}};
    return good == asked ? status::done : status::failed;
  }

private:
  void add(client& depot, std::string_view text) {
    if (!s_.records.empty() && is_records_heading(text))
      return;
    waiting_.emplace_back(bare_line(text));
    if (waiting_.size() >= asked_at_once)
      verify_waiting(depot);
  }

  void verify_records(client& depot) {
    const auto lines = std::exchange(waiting_, {});
    const auto verdicts = records_.verify(depot, lines);
    for (std::size_t i = 0; i < lines.size(); ++i) {
      verifier_.count(verdicts[i]);
      tell(lines[i], verdicts[i]);
    }
  }

  void verify_waiting(client& depot) {
    if (!s_.records.empty())
      return verify_records(depot);
    verifier_.verify(
        depot, std::exchange(waiting_, {}),
        [this](const std::string& text, const receipt_verdict& found) {
          if (stop_signal::requested())
            throw client_error{{ec::stopping, "Interrupted: not every receipt was verified."}};
          tell(text, found);
        });
  }

  void tell(const std::string& text, const receipt_verdict& found) {
    if (s_.quiet && found.good)
      return;
    if (c_.json_wanted)
      pending_ += json_line(verdict_json(text, found));
    else
      pending_ += found.verdict + std::string(12 - found.verdict.size(), ' ') +
                  printable(text, 400) + in_words(found) + "\n";
    if (pending_.size() > 64 * 1024 || is_on_terminal_)
      print(std::exchange(pending_, {}));
  }

  static std::string in_words(const receipt_verdict& found) {
    const auto where = replicas_text(found.replicas);
    const bool is_committed = found.transaction == transaction_state::committed;
    return (is_committed ? "" : "  transaction " + admin::transaction_text(found.transaction)) +
           (where.empty() ? "" : "  " + where) +
           (found.good || found.detail.empty() ? "" : "  " + printable(found.detail, 400));
  }

  std::string progress_line() const {
    const double took =
        std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
    return progress_text({verifier_.asked(), noun_, took, fraction_});
  }

  context& c_;
  const verify_settings& s_;
  const std::string& file_ = s_.records.empty() ? s_.file : s_.records;
  const char* const noun_ = s_.records.empty() ? "receipt" : "record";
  const bool is_on_terminal_ = ::isatty(STDOUT_FILENO) == 1;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  std::atomic<double> fraction_ = -1; // read by the progress thread
  std::vector<std::string> waiting_;
  std::string pending_;
  verifier verifier_;
  record_verifier records_;
};

} // namespace

void add_verify_command(command_spec& app, context& c) {
  auto* command =
      app.add_subcommand("verify", "Check that the messages of receipts are in the log");
  auto s = std::make_shared<verify_settings>();
  command->add_option("RECEIPT", s->receipts, "TOPIC/PARTITION/OFFSET@EPOCH.INDEX.HASH");
  command->add_option("--file", s->file, "File with one receipt per line; - for standard input")
      ->type_name("FILE");
  command
      ->add_option(
          "--records", s->records,
          "File with the position and hash of one Kafka record per line; - for standard input")
      ->type_name("FILE");
  command->add_flag("--quiet", s->quiet, "Print only the receipts that fail");
  command->footer(verify_explanation);
  command->callback([s, &c] {
    c.run = [s, &c] {
      const bool has_receipts = !s->receipts.empty() || !s->file.empty();
      if (has_receipts && !s->records.empty())
        throw usage_error{"Verify receipts and --records in separate commands."};
      if (!has_receipts && s->records.empty())
        throw usage_error{"Specify receipts, or a --file that contains them."};
      return verify_run{c, *s}.run();
    };
  });
}

} // namespace waybill::cli
