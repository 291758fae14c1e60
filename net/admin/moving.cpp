// Asks for moves of partitions, and waits until they are done.
#include "net/admin/moving.hpp"

#include "net/admin/duration.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <map>

namespace waybill::admin {

namespace {

using steady = std::chrono::steady_clock;

constexpr std::size_t under_way_max = 32; ///< partitions that move at a time
constexpr milliseconds look_interval{200};
constexpr milliseconds ask_again{1'000}; ///< a node that missed the request hears it then

struct asked_move {
  const partition_move* what = nullptr;
  steady::time_point asked;
  std::string missing{}; ///< why the move is not done
};

class moving {
public:
  moving(admin_api& depot, const std::vector<partition_move>& moves) : depot_{depot} {
    for (auto each = moves.rbegin(); each != moves.rend(); ++each)
      waiting_.push_back(&*each);
  }

  /// @returns whether all are done
  bool step() {
    while (!waiting_.empty() && under_way_.size() < under_way_max) {
      under_way_.push_back({waiting_.back(), steady::now()});
      waiting_.pop_back();
      ask(*under_way_.back().what);
    }
    look();
    done_ += static_cast<std::size_t>(
        std::erase_if(under_way_, [](const asked_move& each) { return each.missing.empty(); }));
    for (auto& each : under_way_)
      if (steady::now() - each.asked > ask_again) {
        each.asked = steady::now();
        ask(*each.what);
      }
    return waiting_.empty() && under_way_.empty();
  }

  [[nodiscard]] std::size_t done() const { return done_; }
  /// Why one of the unfinished moves is not done.
  [[nodiscard]] std::string trouble() const {
    if (under_way_.empty())
      return "the remaining moves were not started";
    const auto& first = under_way_.front();
    return partition_text(first.what->topic, first.what->partition) + ": " + first.missing;
  }

private:
  /// A topic that is deleted meanwhile needs nothing any more.
  template <class Call>
  static bool is_there(Call call) {
    try {
      call();
      return true;
    } catch (const client_error& e) {
      if (e.code() != ec::unknown_topic)
        throw;
      return false;
    }
  }

  void ask(const partition_move& move) {
    is_there([&] { depot_.move_partition(move.topic, move.partition, move.nodes); });
  }

  void look() {
    const auto live = live_nodes(depot_.list_nodes());
    std::map<std::string, std::vector<partition_info>> topics;
    for (auto& each : under_way_) {
      const auto& name = each.what->topic;
      const auto [found, is_new] = topics.try_emplace(name);
      auto& now = found->second;
      if (is_new)
        is_there([&] { now = depot_.describe_topic(name).partitions; });
      const auto number = each.what->partition;
      each.missing = number < now.size() ? missing(*each.what, now[number], live) : "";
    }
  }

  admin_api& depot_;
  std::vector<const partition_move*> waiting_; ///< the next one last
  std::vector<asked_move> under_way_;
  std::size_t done_ = 0;
};

} // namespace

std::string missing(const partition_move& move, const partition_info& now,
                    const std::set<std::string>& live) {
  if (now.state != "leading")
    return "it has no leader at this moment";
  for (const auto& node : move.nodes)
    if (live.contains(node) && !contains(now.in_sync, node))
      return "the replica on node " + node + " is not in sync yet";
  const auto& first = move.nodes.front();
  if (now.leader != first && (live.contains(first) || !contains(move.nodes, now.leader)))
    return "node " + now.leader + " still leads";
  for (const auto& node : now.in_sync)
    if (!contains(move.nodes, node))
      return "node " + node + " still has a replica in sync";
  return {};
}

std::set<std::string> live_nodes(const std::vector<node_info>& nodes) {
  std::set<std::string> live;
  for (const auto& each : nodes)
    if (each.reachable && !each.clients.empty())
      live.insert(each.name);
  return live;
}

void carry_out(admin_api& depot, const std::vector<partition_move>& moves,
               std::optional<milliseconds> within, const moving_hooks& hooks) {
  moving all{depot, moves};
  const auto begun = steady::now();
  while (!all.step()) {
    const bool is_late = within && steady::now() - begun > *within;
    if (is_late || hooks.is_stopped())
      throw client_error{{ec::timed_out, grouped(all.done()) + " of " +
                                             counted(moves.size(), "partition") + " are in place" +
                                             (is_late ? " after " + to_string(*within) : "") +
                                             "; moves in progress continue. " + all.trouble()}};
    hooks.tell({all.done(), moves.size()});
    pause(look_interval, hooks.is_stopped);
  }
  hooks.tell({all.done(), moves.size()});
}

std::size_t carry_out_all(admin_api& depot,
                          const std::function<std::vector<partition_move>()>& plan,
                          std::optional<milliseconds> within, const moving_hooks& hooks) {
  const auto begun = steady::now();
  std::set<std::string> moved;
  for (auto moves = plan(); !moves.empty(); moves = plan()) {
    for (const auto& each : moves)
      moved.insert(partition_text(each.topic, each.partition));
    auto left = within;
    if (left)
      *left -= std::min(*left, std::chrono::duration_cast<milliseconds>(steady::now() - begun));
    try {
      carry_out(depot, moves, left, hooks);
    } catch (const client_error& e) {
      if (e.code() != ec::not_found || hooks.is_stopped())
        throw;
      pause(look_interval, hooks.is_stopped); // a node has gone meanwhile
    }
  }
  return moved.size();
}

} // namespace waybill::admin
