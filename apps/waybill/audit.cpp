// `waybill audit`: the books of every partition and group, checked, and the verdict.
#include "apps/waybill/command.hpp"
#include "apps/waybill/ends.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/signals.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "config/wrap.hpp"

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

Reads all that the log of each partition holds, checks the chain of hashes, counts, and compares, how
many messages and which (a sum of hashes of their offsets):
  a partition   confirmed = live + dropped
  a group       arrived = acked + ready + leased + delayed + dead + redriven + purged + for others,
                with what seeks skipped and what retention dropped unread on the right, and what
                seeks opened again on the left
A partition that is offline, cannot be read or does not answer in time was NOT AUDITED: nothing was
compared, so nothing is said of its books; the others are told. An audit takes as long as its log is
long; --timeout is for each sign of life.
That is done on the leader's node. With --deep every replica is read, each on its own node, and compared
with its leader: the log, and the books of every group, under traffic as of the last ten seconds' mark.
Where there is none yet, it says that they were not compared.
Copies that no node serves, since ZooKeeper has lost its records of them, are in nobody's books: they are
named, and `waybill cluster adopt` takes them in again.
--with FILE compares the ends as well: FILE was kept by a client (`waybill publish` and `consume` with
--ledger, or the library). What producers hold receipts for must be with the broker, in the epoch that
confirmed it, and what consumers have acknowledged must be known to it; who has more is named, and where.
That the broker has more is no fault: there may be clients that keep no ledger.
With --json a partition has "ends" then, and always "node", "audited", and "balances" is null where nothing was compared.
Exit status: 0 the books balance; 1 they do not, not all of them could be audited, or copies are not served.)";

constexpr milliseconds ask_audit_again{100};

/// Counts, or sums of hashes.
template <class Terms>
bool fits(const Terms& t) {
  return t.arrived + t.reopened == t.acked + t.ready + t.leased + t.delayed + t.dead + t.redriven +
                                       t.purged + t.for_others + t.skipped + t.dropped_unread;
}
/// Checked again in the client: the node's word alone is no proof.
bool adds_up(const group_books& g) { return fits(g) && fits(g.sums); }
bool adds_up(const partition_books& p) {
  return p.confirmed == p.live + p.dropped && p.confirmed_sum == p.live_sum + p.dropped_sum;
}

json group_json(const group_books& g) {
  return {{"group", g.group},
          {"arrived", g.arrived},
          {"acked", g.acked},
          {"ready", g.ready},
          {"leased", g.leased},
          {"delayed", g.delayed},
          {"dead", g.dead},
          {"redriven", g.redriven},
          {"purged", g.purged},
          {"for_others", g.for_others},
          {"expired", g.expired},
          {"skipped", g.skipped},
          {"reopened", g.reopened},
          {"dropped_unread", g.dropped_unread},
          {"balances", g.balances && adds_up(g)}};
}

enum class depth : std::uint8_t { leaders, every_replica };

struct verdicts {
  std::uint64_t partitions = 0, groups = 0, confirmed = 0, entries = 0, wrong = 0, unread = 0;
};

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
  add(g.dead, "dead");
  add(g.redriven, "redriven");
  add(g.purged, "purged");
  add(g.for_others, "for others");
  add(g.skipped, "skipped");
  add(g.dropped_unread, "dropped unread");
  add(g.reopened, "opened again");
  if (g.expired > 0)
    text += " (" + grouped(g.expired) + " had expired)";
  return text.empty() ? "-" : text;
}

/// The nodes whose replicas are read, the leader first.
std::vector<std::string> nodes_of(const partition_info& p, depth how) {
  std::vector<std::string> nodes{p.leader};
  for (const auto& each : p.replicas)
    if (how == depth::every_replica && each != p.leader)
      nodes.push_back(each);
  return nodes;
}

class audit_run {
public:
  /// @param files ledgers of clients
  audit_run(context& c, depth how, const std::vector<std::string>& files) : c_{c}, how_{how} {
    for (const auto& file : files) {
      const auto sums = own_sums::read(file);
      if (!sums)
        throw client_error{sums.error()};
      ends_.add(*sums);
    }
  }

  status run(const std::string& topic) {
    client depot = c_.connect();
    std::vector<topic_info> topics;
    if (topic.empty())
      topics = depot.list_topics();
    else
      topics.push_back(depot.describe_topic(topic));
    if (topic.empty())
      expect_topics_of_ends(topics);
    for (const auto& each : topics)
      for (const auto& p : each.partitions)
        expected_ += nodes_of(p, how_).size();
    {
      const progress shown{c_.err, [this] { return under_way(); }};
      for (const auto& each : topics)
        for (const auto& p : each.partitions)
          for (const auto& node : nodes_of(p, how_)) {
            begin({each.name, p.number, node, node == p.leader});
            take_one(depot);
            ++audited_;
          }
    }
    look_for_strays(depot, topic);
    return tell();
  }

private:
  /// One replica; the node is empty where nobody leads.
  struct place {
    std::string topic;
    std::uint32_t partition = 0;
    std::string node;
    bool leads = false;
  };

  /// Copies that no node serves: nobody has books of them.
  void look_for_strays(client& depot, const std::string& topic) {
    adoption_wish looks{.dry_run = true};
    if (!topic.empty())
      looks.topics = {topic};
    try {
      for (const auto& each : depot.adopt_copies(looks).topics)
        for (const auto& p : each.partitions) {
          const auto name = each.was.empty() ? "id " + std::to_string(each.id) : each.was;
          strays_.push_back({{"topic", each.was},
                             {"id", each.id},
                             {"id_text", std::to_string(each.id)},
                             {"partition", p.partition}});
          faults_ += "Not served: " + partition_text(name, p.partition) +
                     ", of which the cluster has no record: `waybill cluster adopt` takes it in "
                     "again.\n";
        }
    } catch (const client_error& e) {
      if (e.code() == ec::version_unsupported)
        return; // a node of the previous version cannot tell
      ++all_.unread;
      ++all_.partitions;
      faults_ +=
          "Not known: whether there are copies that are not served: " + printable(e.what(), 2'000) +
          "\n";
    }
  }

  /// If a topic is gone, the clients' ledgers of it have nothing to be compared with.
  void expect_topics_of_ends(const std::vector<topic_info>& topics) const {
    for (const auto& [where, sum] : ends_.all)
      if (std::ranges::find(topics, where.topic, &topic_info::name) == topics.end())
        throw client_error{{ec::unknown_topic, "A ledger has messages of topic \"" + where.topic +
                                                   "\", which does not exist here; name a topic to "
                                                   "compare that one alone."}};
  }

  void begin(place next) {
    const std::lock_guard lock{guard_};
    now_ = std::move(next);
    read_ = {};
  }
  void is_at(const audit_progress& read) {
    const std::lock_guard lock{guard_};
    read_ = read;
  }
  /// For the thread that shows the progress.
  std::string under_way() {
    const std::lock_guard lock{guard_};
    return grouped(audited_) + " of " +
           counted(expected_, how_ == depth::leaders ? "partition" : "replica") +
           (now_.topic.empty() ? "" : ", reading " + name_of(now_)) +
           (read_.last == log_index{}
                ? ""
                : ", entry " + grouped(std::min(read_.next, read_.last).value) + " of " +
                      grouped(read_.last.value));
  }
  [[nodiscard]] std::string name_of(const place& p) const {
    return partition_text(p.topic, p.partition) +
           (how_ == depth::leaders || p.node.empty() ? "" : " on node " + p.node);
  }

  void take_one(client& depot) {
    if (node_gone_)
      return take_unread("No node answers any more.");
    try {
      take(ask(depot));
    } catch (const client_error& e) {
      node_gone_ = e.code() == ec::unreachable;
      take_unread(e.what());
    }
  }

  /// A library call cannot be broken off, and this one may take hours. So after a stop signal the
  /// command does not wait for the answer. Nothing is lost, since all output is written at once.
  partition_books ask(client& depot) {
    const auto node = how_ == depth::leaders ? std::string{} : now_.node;
    auto answer = std::async(std::launch::async, [&] {
      return depot.audit(now_.topic, now_.partition, node,
                         [this](const audit_progress& read) { is_at(read); });
    });
    while (answer.wait_for(ask_audit_again) != std::future_status::ready)
      if (stop_signal::requested()) {
        c_.err.clear();
        report_error(c_, to_string(ec::stopping), "Stopped by a signal: the audit is not complete.",
                     true);
        std::_Exit(static_cast<int>(status::failed));
      }
    return answer.get();
  }

  void take_unread(const std::string& why) {
    const auto name = name_of(now_);
    ++all_.partitions;
    ++all_.unread;
    partitions_.add({name, "?", "?", "?", "?", "?", "NOT AUDITED"});
    faults_ += "Not audited: " + name + ": " + printable(why, 2'000) + "\n";
    if (c_.json_wanted)
      print(json_line({{"topic", now_.topic},
                       {"partition", now_.partition},
                       {"node", now_.node},
                       {"audited", false},
                       {"faults", json::array({why})},
                       {"groups", json::array()},
                       {"balances", nullptr}}));
  }

  /// Compares the clients' ledgers with the leader's books. A follower's books end where it has
  /// applied the log, so clients may rightly know of more.
  /// @returns whether nothing is wrong
  bool take_ends(const partition_books& p, json& ends) {
    const auto name = name_of(now_);
    bool is_right = true;
    for (const auto& end : compare_ends(ends_, now_.topic, p)) {
      is_right = is_right && end.faults.empty();
      ends.push_back({{"who", end.who},
                      {"theirs", end.theirs},
                      {"brokers", end.brokers},
                      {"faults", end.faults}});
      ends_text_ += "Ends of " + name + ": " + end.who + " " + grouped(end.theirs) + ", broker " +
                    grouped(end.brokers) +
                    (!end.faults.empty()         ? "\n"
                     : end.theirs == end.brokers ? ": the same\n"
                                                 : ": the broker has all of them\n");
      for (const auto& fault : end.faults)
        faults_ += "Fault between the ends of " + name + ": " + fault + "\n";
    }
    return is_right;
  }

  void take(const partition_books& p) {
    const auto name = name_of(now_);
    bool balances = p.balances && adds_up(p) && p.faults.empty();
    ++all_.partitions;
    all_.confirmed += now_.leads ? p.confirmed : 0; // the same messages on every replica
    all_.entries += p.entries;
    json groups = json::array();
    for (const auto& g : p.groups) {
      const bool is_right = g.balances && adds_up(g);
      balances = balances && is_right;
      ++all_.groups;
      groups.push_back(group_json(g));
      groups_.add({name, g.group, grouped(g.arrived), grouped(g.acked), is_right ? "yes" : "NO",
                   rest_of(g)});
    }
    json ends = json::array();
    if (now_.leads)
      balances = take_ends(p, ends) && balances;
    all_.wrong += balances ? 0 : 1;
    partitions_.add({name, grouped(p.confirmed), grouped(p.live), grouped(p.dropped),
                     grouped(p.entries), grouped(p.at.index.value), balances ? "yes" : "NO"});
    if (!p.not_compared.empty())
      faults_ += "Groups not compared with the leader's: " + name + ": " +
                 printable(p.not_compared, 2'000) + "\n";
    for (const auto& fault : p.faults)
      faults_ += "Fault in " + name + ": " + printable(fault, 2'000) + "\n";
    if (c_.json_wanted)
      print(json_line({{"topic", now_.topic},
                       {"partition", p.partition},
                       {"node", now_.node},
                       {"audited", true},
                       {"confirmed", p.confirmed},
                       {"live", p.live},
                       {"dropped", p.dropped},
                       {"entries", p.entries},
                       {"at", position_json(p.at)},
                       {"faults", p.faults},
                       {"groups", std::move(groups)},
                       {"ends", std::move(ends)},
                       {"not_compared", p.not_compared},
                       {"balances", balances}}));
  }

  status tell() {
    const bool proved = all_.wrong == 0 && all_.unread == 0 && strays_.empty();
    if (c_.json_wanted) {
      json balances = all_.wrong == 0;
      if (all_.wrong == 0 && !proved)
        balances = nullptr;
      print(json_line({{"partitions", all_.partitions},
                       {"groups", all_.groups},
                       {"confirmed", all_.confirmed},
                       {"entries", all_.entries},
                       {"not_balanced", all_.wrong},
                       {"not_audited", all_.unread},
                       {"not_served", strays_},
                       {"balances", std::move(balances)}}));
      return proved ? status::done : status::failed;
    }
    partitions_.drop_idle();
    groups_.drop_idle();
    std::string text = partitions_.empty() ? "No topics.\n\n" : partitions_.text() + "\n";
    if (!groups_.empty())
      text += groups_.text() + "\n";
    text += ends_text_ + faults_;
    const char* const audited = how_ == depth::leaders ? "partition" : "replica";
    if (all_.unread > 0)
      text += counted(all_.unread, audited) + " NOT AUDITED, for the reasons above.\n";
    if (!strays_.empty())
      text += counted(strays_.size(), "partition") + " NOT SERVED, as named above.\n";
    std::string verdict;
    if (all_.wrong > 0)
      verdict = "THE BOOKS DO NOT BALANCE in " + counted(all_.wrong, audited) + ": ";
    else if (proved)
      verdict = "The books balance: ";
    else if (all_.unread < all_.partitions)
      verdict = "The books of the others balance: ";
    else
      verdict = "No books were compared: ";
    verdict += counted(all_.partitions - all_.unread, audited) + " and " +
               counted(all_.groups, "set") + " of group books, " +
               counted(all_.confirmed, "message") + " confirmed, " + grouped(all_.entries) +
               " entries read.";
    print(text + paragraph(verdict));
    return proved ? status::done : status::failed;
  }

  context& c_;
  const depth how_;
  own_sums ends_; ///< of all clients' ledgers together
  std::string ends_text_;
  std::mutex guard_; ///< guards `now_`, which only this thread changes, and `read_`
  place now_;
  audit_progress read_; ///< of the replica `now_`
  table partitions_{{{"PARTITION"},
                     {"CONFIRMED", align::right},
                     {"LIVE", align::right},
                     {"DROPPED", align::right},
                     {"ENTRIES", align::right},
                     {"AT", align::right},
                     {"BALANCES"}}};
  table groups_{{{"PARTITION"},
                 {"GROUP"},
                 {"ARRIVED", align::right},
                 {"ACKED", align::right},
                 {"BALANCES"},
                 {"THE REST"}}};
  std::string faults_;
  json strays_ = json::array(); ///< partitions that are not served
  verdicts all_;
  bool node_gone_ = false; ///< then nothing more is asked
  std::uint64_t expected_ = 0;
  std::atomic<std::uint64_t> audited_ = 0; // read by the progress thread
};

} // namespace

void add_audit_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("audit", "Show the books, and prove that they balance");
  auto topic = std::make_shared<std::string>();
  command->add_option("TOPIC", *topic, "This one only; otherwise all")->check(name_of_something());
  auto deep = std::make_shared<bool>(false);
  command->add_flag("--deep", *deep, "Read every replica, each on its own node");
  auto files = std::make_shared<std::vector<std::string>>();
  command->add_option("--with", *files, "Compare with what this client has kept by --ledger")
      ->type_name("FILE")
      ->allow_extra_args(false);
  command->footer(audit_explanation);
  command->callback([topic, deep, files, &c] {
    c.run = [topic, deep, files, &c] {
      return audit_run{c, *deep ? depth::every_replica : depth::leaders, *files}.run(*topic);
    };
  });
}

} // namespace waybill::cli
