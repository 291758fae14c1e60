// `waybill alarms`: the standing alarms of all nodes, and alarms as they are raised and cleared.
#include "apps/waybill/alarms/node_alarms.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/cluster.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <thread>

namespace waybill::cli {

namespace {

using steady_clock = std::chrono::steady_clock;

constexpr const char* alarms_explanation =
    R"(Example:
  waybill alarms
  waybill alarms --follow --json

Lists the active alarms (alerts) of all nodes: start time, severity, node, name, subject, what
happened and what to do. A node that does not answer within three seconds is reported, and does not
delay the others.

With --follow, the command then prints each alarm when it is raised and when it clears, until it is
interrupted. Nodes that restart or join later are discovered, and their active alarms are printed.

With --json, each alarm is one object per line, with "alarm", "subject", "level", "raised", "since",
"at", "detail", "advice" and "node".
Exit status: 0 no alarm is active; 4 at least one is active; 1 some nodes did not answer, and the
others have no alarm. With --follow: 0 stopped by a signal; 1 no node answers any more.)";

/// A signal is noticed after so long at the latest.
constexpr milliseconds ask_alarms_again{500};
constexpr milliseconds look_for_nodes{5'000};
constexpr std::size_t detail_max = 1'000, named_queues_max = 10'000;

struct alarms_settings {
  bool follow = false;
};

/// `node`: empty if there is only one node. `advice`: the advice shown last, which is not repeated.
std::string alarm_text(const alarm_info& a, const std::string& node, std::string& advice,
                       const std::string& queue) {
  const auto words = [](const std::string& text) { return printable(text, detail_max); };
  const auto head = iso_time(a.raised ? a.since : a.at) + "  " +
                    (a.raised ? words(a.level) : "over") + "  " +
                    (node.empty() ? "" : words(node) + "  ");
  const auto details = a.subject.substr(std::min(a.subject.find(','), a.subject.size()));
  const auto subject =
      queue.empty() ? words(subject_text(a.subject))
                    : words(a.subject.substr(0, a.subject.find(topic_in_subject(a.subject)))) +
                          "queue " + queue + (details == ", group queue" ? "" : words(details));
  auto text = words(a.name) + " (" + subject + ")";
  if (a.raised)
    text += ": " + words(sentence(a.detail)) + (a.advice == advice ? "" : " " + words(a.advice));
  else if (!a.detail.empty())
    text += ": " + words(a.detail);
  advice = a.raised ? a.advice : "";
  return head + wrapped(text, columns_of(head), 4) + "\n";
}

/// Prints the alarms of all nodes. Any thread.
class alarm_printer {
public:
  alarm_printer(context& c, client& cluster, bool is_cluster)
      : c_{c}, cluster_{cluster}, is_cluster_{is_cluster} {}

  void show(const node_info& node, const std::vector<alarm_info>& alarms) {
    const std::lock_guard lock{mutex_};
    std::string text;
    for (const auto& each : alarms)
      text += c_.json_wanted ? json_line(alarm_json(each, node.name))
                             : alarm_text(each, is_cluster_ ? node.name : std::string{}, advice_,
                                          queue_of(each));
    if (!text.empty())
      print(text);
  }
  void tell_gaps(const node_info& node, const alarm_list& list) {
    if (list.unlisted > 0)
      note(node, counted(list.unlisted, "further alarm") + " active but not listed.");
    if (list.missed > 0)
      note(node, "The node no longer remembers " + grouped(list.missed) + " changes.");
  }
  void note(const node_info& node, const std::string& text) {
    const std::lock_guard lock{mutex_};
    c_.err.note((is_cluster_ ? "Node " + printable(node.name, 128) + ": " : "") + text);
  }

private:
  /// Empty: the alarm is not about a queue whose topic has another name.
  const std::string& queue_of(const alarm_info& alarm) {
    if (queues_.size() >= named_queues_max)
      queues_.clear();
    const auto [found, is_new] = queues_.try_emplace(topic_in_subject(alarm.subject));
    if (is_new)
      found->second = queue_text(cluster_, found->first);
    return found->second;
  }

  context& c_;
  client& cluster_;
  bool is_cluster_;
  std::map<std::string, std::string> queues_; ///< by topic
  std::string advice_;                        ///< of the alarm that was shown last
  std::mutex mutex_;
};

/// `--follow`: a thread for each node, since one that hangs must not delay the news of others.
class alarm_watch {
public:
  alarm_watch(context& c, alarm_printer& to) : c_{c}, to_{to} {}
  ~alarm_watch() { is_ended_ = true; } // the threads are joined then
  alarm_watch(const alarm_watch&) = delete;
  alarm_watch& operator=(const alarm_watch&) = delete;

  /// Does nothing for a node that is followed already, or is absent now.
  void follow(const node_info& node, const std::string& address, alarm_list known) {
    if (!address.empty() && followed_.insert(address).second)
      threads_.emplace_back([this, node, address, known = std::move(known)]() mutable {
        run(node, address, std::move(known));
      });
  }
  /// Waits for a signal. @throws client_error when no node has answered for a call's time-out
  void wait() {
    auto depot = c_.as.open(c_.servers, impatient_options());
    const auto patience = c_.timeout.value_or(client_options{}.call_timeout);
    auto looked = steady_clock::now();
    while (!is_over()) {
      std::this_thread::sleep_for(ask_alarms_again / 5);
      const auto now = steady_clock::now();
      if (now - heard_.load() > patience)
        end({ec::unreachable, "No node has answered for " + to_string(patience) + "."});
      if (now - looked < look_for_nodes)
        continue;
      looked = now;
      look_for_others(depot);
    }
    threads_.clear(); // joins them
    if (trouble_)
      std::rethrow_exception(trouble_);
  }

private:
  [[nodiscard]] bool is_over() const { return is_ended_ || stop_signal::requested(); }
  void end(failure why) { end(std::make_exception_ptr(client_error{std::move(why)})); }
  void end(std::exception_ptr why) {
    const std::lock_guard lock{mutex_};
    if (!is_ended_.exchange(true))
      trouble_ = std::move(why);
  }

  void look_for_others(client& depot) {
    try {
      const auto nodes = depot.list_nodes();
      for (const auto& each : nodes)
        follow(each, address_of(each, nodes.size(), c_.servers), {});
    } catch (const client_error&) {
      // The thread that follows a node reports that the node does not answer.
    }
  }

  void run(const node_info& node, const std::string& address, alarm_list known) {
    try {
      alarm_reader reader{c_, node, address};
      for (bool answers = true; !is_over();) {
        try {
          auto news = reader.next(known, ask_alarms_again);
          heard_ = steady_clock::now();
          answers = true;
          tell(node, known, news);
          known = std::move(news);
        } catch (const client_error& e) {
          if (std::exchange(answers, false))
            to_.note(node, std::string{"it does not answer: "} + e.what());
          std::this_thread::sleep_for(ask_alarms_again);
        }
      }
    } catch (...) { // the reader of the output has left
      end(std::current_exception());
    }
  }

  void tell(const node_info& node, const alarm_list& known, alarm_list& news) {
    if (news.started != known.started) {
      if (known.started != wall_time{})
        to_.note(node, "The node has restarted. Its active alarms:");
      news.changes = news.raised;
      news.missed = 0;
    }
    to_.show(node, news.changes);
    to_.tell_gaps(node, news);
  }

  context& c_;
  alarm_printer& to_;
  std::set<std::string> followed_; ///< addresses
  std::atomic<steady_clock::time_point> heard_{steady_clock::now()};
  std::atomic<bool> is_ended_{false};
  std::mutex mutex_;
  std::exception_ptr trouble_;
  std::vector<std::jthread> threads_;
};

status alarms(context& c, const alarms_settings& s) {
  client depot = c.connect();
  const auto nodes = depot.list_nodes();
  c.as.learn_from(depot);
  auto for_names = c.as.open(c.servers, impatient_options());
  alarm_printer to{c, for_names, nodes.size() > 1};
  bool any = false, all_answered = true;
  auto told = ask_for_alarms(nodes, c);
  for (auto& each : told) {
    if (!each.why.empty() && each.node.is_leaving())
      continue; // its replicas, if any, have alarms on the other nodes
    if (!each.why.empty()) {
      all_answered = false;
      to.note(each.node, "its alarms are unknown: " + each.why);
      continue;
    }
    any = any || !each.list.raised.empty();
    to.show(each.node, each.list.raised);
    each.list.missed = 0; // earlier alarms were not asked for
    to.tell_gaps(each.node, each.list);
  }
  if (!any && all_answered && !c.json_wanted)
    print("No alarms.\n");
  if (!s.follow)
    return any ? status::alarmed : all_answered ? status::done : status::failed;
  alarm_watch watch{c, to};
  for (auto& each : told)
    watch.follow(each.node, address_of(each.node, nodes.size(), c.servers), std::move(each.list));
  watch.wait();
  return status::done;
}

} // namespace

void add_alarms_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("alarms", "List the active alarms (alerts) of all nodes");
  auto s = std::make_shared<alarms_settings>();
  command->add_flag("-f,--follow", s->follow,
                    "Keep printing alarms as they are raised and cleared");
  command->footer(alarms_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return alarms(c, *s); }; });
}

} // namespace waybill::cli
