// `waybill audit`: the books of every partition and group, checked, and the verdict.
#include "apps/waybill/audit/discards_text.hpp"
#include "apps/waybill/audit/edges_text.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/auditing.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <future>
#include <mutex>

namespace waybill::cli {

namespace {

constexpr const char* audit_explanation =
    R"(Example:
  waybill audit orders
  waybill audit --deep
  waybill audit orders --with till.ledger --with billing.ledger
  waybill audit --json

Checks that no message is unaccounted for. The audit reads the whole log of each partition, verifies
its hash chain, and compares it with the broker's counters (the books), both by count and by a
checksum of the offsets:
  a partition   confirmed = live + dropped
  a group       arrived = acked + ready + leased + delayed + dead + redriven + purged + for others.
                Messages that are filtered, undecided, rolled back, compacted, skipped by a seek or
                deleted unread by retention are added on the right, and messages that a seek made
                deliverable again on the left
  transactions  prepared = undecided + committed + rolled back + expired, per partition. Expired
                messages were undecided when the topic's retention deleted them
  a gateway     confirmed + fanout + unconfirmed = stored + unroutable + returned + queue deleted,
                per protocol and node, since that node started; needs the grant `monitor *`

CONFIRMED also counts redriven dead letters, which are appended as new messages. IN LOG counts the
messages that are still stored (live). ENTRIES is the number of log entries that were read, and UP
TO the last of them. A gateway is the part of a node that accepts publishes over one protocol.

Messages dropped by a rule or on request are listed by reason, also since each node started, and
apart from those that were restored from the trash. With TOPIC, a gateway is listed only if messages
are missing there, because its counters cover all topics.

Discarded messages balance the books too, so they are listed by group, with their cause while the
trash has them. The last lines say how to bring those back. They do not change the exit status.

A partition that is offline, unreadable or does not answer in time is reported as NOT AUDITED: its
books were not checked. The other partitions are still audited. The time needed grows with the size
of the log; --timeout applies to each progress report.

By default, the audit runs on each partition's leader. With --deep, every replica is read on its own
node and compared with the leader: the log, and the books of every group. Under traffic, the books
are compared at the latest digest, which is written every ten seconds. If there is no digest yet,
the audit reports that they were not compared.

Replicas that no node serves, because ZooKeeper has lost their metadata, cannot be audited. They are
listed, and `waybill cluster adopt` recovers them.

--with FILE also compares the broker with a client's ledger, written by `waybill publish` or
`consume` with --ledger, or by the library. The broker must have every message for which a producer
holds a receipt, in the epoch that confirmed it, and must know of every acknowledgement of a
consumer. Differences are reported with their location. The broker may have more, since some clients
may keep no ledger.

With --json, each partition has "node", "audited" and "balances" (null if nothing was compared), and
with --with also "ends".
Exit status: 0 the books balance; 1 they do not, some partitions could not be audited, or some
replicas are not served.)";

constexpr milliseconds ask_audit_again{100};

/// The messages that are not acknowledged, in words: a column for each kind would not fit a
/// terminal.
std::string rest_of(const group_books& g) {
  std::string text;
  const auto add = [&text](std::uint64_t count, const char* what) {
    if (count > 0)
      text += (text.empty() ? "" : ", ") + grouped(count) + " " + what;
  };
  add(g.ready, "ready");
  add(g.leased, "leased");
  add(g.delayed, "delayed");
  add(g.undecided, "undecided");
  add(g.filtered, "filtered");
  add(g.rolled_back, "rolled back");
  add(g.compacted, "compacted");
  add(g.dead, "dead");
  add(g.redriven, "redriven");
  add(g.purged, "purged");
  add(g.for_others, "redriven for other groups");
  add(g.skipped, "skipped");
  add(g.dropped_unread, "dropped unread");
  add(g.reopened, "reopened");
  if (g.held > 0)
    text += " (" + grouped(g.held) + " held by transactions)";
  if (g.expired > 0)
    text += " (" + grouped(g.expired) + " had expired)";
  if (g.overflowed > 0)
    text += " (" + grouped(g.overflowed) + " had exceeded the length limit)";
  return text.empty() ? "-" : text;
}

class audit_run {
public:
  /// @param files ledgers of clients
  audit_run(context& c, audit_depth how, const std::vector<std::string>& files) : c_{c}, how_{how} {
    for (const auto& file : files) {
      const auto sums = own_sums::read(file);
      if (!sums)
        throw client_error{sums.error()};
      ends_.add(*sums);
    }
  }

  status run(const std::string& topic) {
    client depot = c_.connect();
    const auto plan = plan_audit(depot, {topic, how_, ends_});
    expected_ = plan.places.size();
    return tell(carry_out(depot, plan), topic);
  }

private:
  /// A library call cannot be broken off, and an audit may take hours. So after a stop signal the
  /// command does not wait for the answer. Nothing is lost, since all output is written at once.
  audit_verdict carry_out(client& depot, const audit_plan& plan) {
    const progress shown{c_.err, [this] { return under_way(); }};
    const audit_hooks hooks{
        stop_signal::requested,
        [this](const audit_place& where, const audit_progress& read) { is_at(where, read); },
        [this](const audited& one) { take(one); }};
    auto answer = std::async(std::launch::async, [&] { return run_audit(depot, plan, hooks); });
    for (bool has_ended = false; !has_ended;) {
      has_ended = answer.wait_for(ask_audit_again) == std::future_status::ready;
      if (stop_signal::requested()) {
        c_.err.clear();
        report_error(c_, to_string(ec::stopping), "Interrupted: the audit is incomplete.", true);
        std::_Exit(static_cast<int>(status::failed));
      }
    }
    return answer.get();
  }

  void is_at(const audit_place& where, const audit_progress& read) {
    const std::lock_guard lock{guard_};
    now_ = where;
    read_ = read;
  }
  /// For the thread that shows the progress.
  std::string under_way() {
    const std::lock_guard lock{guard_};
    return grouped(audited_) + " of " +
           counted(expected_, how_ == audit_depth::leaders ? "partition" : "replica") +
           (now_.topic.empty() ? "" : ", reading " + name_of(now_)) +
           (read_.last == log_index{}
                ? ""
                : ", entry " + grouped(std::min(read_.next, read_.last).value) + " of " +
                      grouped(read_.last.value));
  }
  [[nodiscard]] std::string name_of(const audit_place& p) const {
    return partition_text(p.topic, p.partition) +
           (how_ == audit_depth::leaders || p.node.empty() ? "" : " on node " + p.node);
  }

  void take(const audited& one) {
    ++audited_;
    if (c_.json_wanted)
      return print(json_line(audited_json(one)));
    const auto name = name_of(one.place);
    if (!one.books) {
      partitions_.add({name, "?", "?", "?", "?", "?", "NOT AUDITED"});
      faults_ += "Not audited: " + name + ": " + printable(one.why_not, 2'000) + "\n";
      return;
    }
    const auto& p = *one.books;
    for (const auto& g : p.groups)
      groups_.add({name, g.group, grouped(g.arrived), grouped(g.acked), is_right(g) ? "yes" : "NO",
                   rest_of(g)});
    for (const auto& end : one.ends)
      take_end(name, end);
    partitions_.add({name, grouped(p.confirmed), grouped(p.live), grouped(p.dropped),
                     grouped(p.entries), grouped(p.at.index.value), one.balances() ? "yes" : "NO"});
    if (const auto& t = p.compaction; t.covered > 0)
      compaction_.add({name, grouped(t.covered), grouped(t.carried), grouped(t.superseded),
                       grouped(t.tombstones), grouped(t.invisible + t.released)});
    if (const auto& t = p.transactions; t.prepared > 0)
      transactions_.add({name, grouped(t.prepared), grouped(t.undecided), grouped(t.committed),
                         grouped(t.rolled_back), grouped(t.expired),
                         model::adds_up(t) && model::adds_up(p.transaction_sums) ? "yes" : "NO"});
    if (!p.not_compared.empty())
      faults_ += "Groups not compared with the leader's: " + name + ": " +
                 printable(p.not_compared, 2'000) + "\n";
    for (const auto& fault : p.faults)
      faults_ += "Fault in " + name + ": " + printable(fault, 2'000) + "\n";
  }

  void take_end(const std::string& name, const end_view& end) {
    ends_text_ += "Ledgers of " + name + ": " + end.who + " " + grouped(end.theirs) + ", broker " +
                  grouped(end.brokers) +
                  (!end.faults.empty()         ? "\n"
                   : end.theirs == end.brokers ? ": equal\n"
                                               : ": the broker has all of them\n");
    for (const auto& fault : end.faults)
      faults_ += "Ledger mismatch in " + name + ": " + fault + "\n";
  }

  void take_strays(const audit_verdict& all) {
    for (const auto& each : all.strays)
      faults_ += "Not served: " +
                 partition_text(each.topic.empty() ? "id " + std::to_string(each.id) : each.topic,
                                each.partition) +
                 ", of which the cluster has no record: `waybill cluster adopt` recovers it.\n";
    if (!all.strays_unknown.empty())
      faults_ += "Could not check for replicas that are not served: " +
                 printable(all.strays_unknown, 2'000) + "\n";
  }

  status tell(const audit_verdict& all, const std::string& topic) {
    const bool proved = all.is_proved();
    if (c_.json_wanted) {
      print(json_line(verdict_json(all)));
      return proved ? status::done : status::failed;
    }
    take_strays(all);
    partitions_.drop_idle();
    groups_.drop_idle();
    std::string text = partitions_.empty() ? "No topics.\n\n" : partitions_.text() + "\n";
    if (!groups_.empty())
      text += groups_.text() + "\n";
    if (!compaction_.empty())
      text += compaction_.text() + "\n";
    if (!transactions_.empty())
      text += transactions_.text() + "\n";
    if (all.discards)
      text += discards_table(*all.discards);
    if (topic.empty())
      text += edge_tables(all.edges);
    text += ends_text_ + faults_ + edge_faults(all.edges);
    if (!all.edges_unknown.empty())
      text += "The gateways were NOT AUDITED: " + printable(all.edges_unknown, 2'000) + "\n";
    const char* const audited = how_ == audit_depth::leaders ? "partition" : "replica";
    if (all.unread > 0)
      text += counted(all.unread, audited) + " NOT AUDITED, for the reasons above.\n";
    if (!all.strays.empty())
      text += counted(all.strays.size(), "partition") + " NOT SERVED, as listed above.\n";
    std::string verdict;
    if (all.wrong > 0)
      verdict = "THE BOOKS DO NOT BALANCE in " + counted(all.wrong, audited) + ": ";
    else if (all.has_fault())
      verdict = "THE BOOKS DO NOT BALANCE at the gateways, which are missing " +
                counted(missing_at_edges(all.edges), "message") + ": ";
    else if (proved)
      verdict = "The books balance: ";
    else if (all.unread < all.partitions)
      verdict = "The books of the others balance: ";
    else
      verdict = "No books were compared: ";
    verdict += counted(all.partitions - all.unread, audited) + ", " +
               counted(all.groups, "group check") + ", " + counted(all.confirmed, "message") +
               " confirmed, " + grouped(all.entries) + " log entries read.";
    print(text + paragraph(verdict) + (all.discards ? discards_advice(*all.discards) : ""));
    return proved ? status::done : status::failed;
  }

  context& c_;
  const audit_depth how_;
  own_sums ends_; ///< of all clients' ledgers together
  std::string ends_text_;
  std::mutex guard_; ///< guards `now_` and `read_`
  audit_place now_;
  audit_progress read_; ///< of the replica `now_`
  table partitions_{{{"PARTITION", align::left, overlong::stays_whole},
                     {"CONFIRMED", align::right},
                     {"IN LOG", align::right},
                     {"DROPPED", align::right},
                     {"ENTRIES", align::right},
                     {"UP TO", align::right},
                     {"BALANCES"}}};
  table groups_{{{"PARTITION", align::left, overlong::stays_whole},
                 {"GROUP", align::left, overlong::stays_whole},
                 {"ARRIVED", align::right},
                 {"ACKED", align::right},
                 {"BALANCES"},
                 {"OTHER"}}};
  table compaction_{{{"PARTITION", align::left, overlong::stays_whole},
                     {"COMPACTED", align::right},
                     {"CARRIED", align::right},
                     {"SUPERSEDED", align::right},
                     {"TOMBSTONES", align::right},
                     {"OTHER", align::right}}};
  table transactions_{{{"PARTITION", align::left, overlong::stays_whole},
                       {"PREPARED", align::right},
                       {"UNDECIDED", align::right},
                       {"COMMITTED", align::right},
                       {"ROLLED BACK", align::right},
                       {"EXPIRED", align::right},
                       {"BALANCES"}}};
  std::string faults_;
  std::uint64_t expected_ = 0;
  std::atomic<std::uint64_t> audited_ = 0; // read by the progress thread
};

} // namespace

void add_audit_command(command_spec& app, context& c) {
  auto* command =
      app.add_subcommand("audit", "Check that every confirmed message is accounted for");
  auto topic = std::make_shared<std::string>();
  command->add_option("TOPIC", *topic, "Audit only this topic (default: all)")
      ->check(name_of_something());
  auto deep = std::make_shared<bool>(false);
  command->add_flag("--deep", *deep, "Audit every replica, not only the leaders");
  auto files = std::make_shared<std::vector<std::string>>();
  command->add_option("--with", *files, "Compare with a ledger that a client wrote with --ledger")
      ->type_name("FILE");
  command->footer(audit_explanation);
  command->callback([topic, deep, files, &c] {
    c.run = [topic, deep, files, &c] {
      return audit_run{c, *deep ? audit_depth::every_replica : audit_depth::leaders, *files}.run(
          *topic);
    };
  });
}

} // namespace waybill::cli
