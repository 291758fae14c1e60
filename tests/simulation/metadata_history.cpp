// Draws the events. A disk is lost, and a node joins or leaves, only when every node has all that
// was confirmed: what no disk has any more, no rule can bring back.
#include "metadata_history.hpp"

#include "actors/access/user_records.hpp"
#include "lease_history.hpp"
#include "metadata_clients.hpp"

#include <algorithm>
#include <ostream>

namespace waybill::simulation {

namespace {

using std::chrono::milliseconds;
using enum metadata_mistake;

constexpr std::size_t nodes_max = 7;
constexpr milliseconds skew_max{5'000};

metadata::record_facts facts_without_rank(std::string_view key, std::string_view text) {
  auto facts = metadata::facts_of(key, text);
  facts.rank.revision = 0;
  return facts;
}

metadata::record_facts facts_never_final(std::string_view key, std::string_view text) {
  auto facts = metadata::facts_of(key, text);
  facts.is_final = false;
  return facts;
}

std::vector<metadata::row> rows_with(metadata_mistake planted) {
  std::vector<metadata::row> rows{metadata::all_rows().begin(), metadata::all_rows().end()};
  for (auto& each : rows) {
    if (each.prefix == topic_prefix && planted == coordinator_always_wins)
      each.facts = facts_without_rank;
    if (each.prefix == topic_prefix &&
        (planted == coordinator_always_wins || planted == tie_takes_the_coordinators))
      each.merge = nullptr;
    if (each.prefix == security_prefix && planted == revocations_not_merged)
      each.merge = nullptr;
    if (each.prefix == metadata::member_prefix && planted == removed_nodes_count)
      each.facts = facts_never_final;
  }
  return rows;
}

class metadata_history {
public:
  metadata_history(std::uint64_t seed, metadata_mistake planted, std::ostream* trace)
      : random_{seed}, trace_{trace}, has_trash_{seed % 4 == 1}, rows_{rows_with(planted)},
        world_{rows_}, clients_{
                           world_,
                           random_,
                           {.has_revisions = seed % 4 != 0,
                            .stamps_by_clock = planted == revision_by_clock_alone && seed % 4 != 0,
                            .answers_early = planted == answer_before_stored,
                            .has_trash = has_trash_,
                            .evicts_in_doubt = planted == evicts_on_outdated_record}} {
    world_.on_decided = [this, planted](std::size_t node) {
      const auto status = world_.at(node).status();
      if (status.is_confirmed || (planted == discards_do_not_pause && status.is_in_step))
        clients_.check_discards(node, active_);
    };
    if (planted == no_evidence_of_deletions)
      world_.is_stored = [](const std::string& name) {
        return name.find(metadata::evidence_prefix) == std::string::npos;
      };
  }

  void run() {
    for (auto count = 3 + draw(4) / 3; count > 0; --count)
      add_node();
    settle();
    for (auto events = 20 + draw(40); events > 0; --events) {
      event();
      for (auto steps = draw(4) == 0 ? draw(60) : draw(6); steps > 0; --steps)
        work();
    }
    settle();
    clients_.check_outcome(active_);
  }

  std::map<std::string, std::uint64_t> sightings;

private:
  std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  std::size_t any_node() { return active_[draw(active_.size())]; }

  void saw(const std::string& what, std::size_t node) {
    if (what.empty())
      return;
    ++sightings[what];
    if (!trace_)
      return;
    *trace_ << what << " (node " << node << ")\n";
    for (const auto& [key, record] : world_.coordinator())
      if (shown_[key] != record.text)
        *trace_ << "    " << key << " = " << (shown_[key] = record.text) << "\n";
    std::erase_if(shown_, [this](const auto& each) {
      const bool is_gone = world_.recorded(each.first).empty();
      if (is_gone)
        *trace_ << "    " << each.first << " is gone\n";
      return is_gone;
    });
  }

  void add_node() {
    const auto ahead = milliseconds{draw(3) == 0 ? draw(skew_max.count()) : 0};
    world_.start(active_.emplace_back(world_.add_node(ahead)));
  }

  void work() {
    const auto node = any_node();
    if (!world_.is_connected(node))
      return;
    if (draw(4) == 0)
      world_.deliver(node, draw(rows_.size()));
    else
      world_.advance(node);
    // Seldom while the node is sure of its records, or little would be left to restore.
    if (has_trash_ && world_.is_repaired(node) &&
        draw(world_.at(node).status().is_confirmed ? 60 : 2) == 0)
      saw(clients_.make_space(node), node);
  }

  void bring_back(std::size_t node) {
    if (world_.runs(node))
      world_.connect(node);
    else
      world_.start(node);
  }

  void settle() {
    for (const auto node : active_)
      bring_back(node);
    const auto is_ready = [this](std::size_t node) {
      return world_.at(node).status().is_confirmed;
    };
    bool is_quiet = world_.run();
    for (int waits = 0; waits < 3 && !std::ranges::all_of(active_, is_ready); ++waits) {
      world_.pass(metadata_world::round_timeout);
      is_quiet = world_.run();
    }
    saw("all nodes have time", 0);
    if (!is_quiet || !std::ranges::all_of(active_, is_ready))
      throw broken_metadata_promise{"the nodes do not get in step"};
  }

  /// A restore takes longer than the clocks differ. Most nodes reconnect at once.
  void lose_records() {
    const bool is_emptied = backups_.empty() || draw(3) == 0;
    world_.restore(is_emptied ? metadata_world::records{} : backups_[draw(backups_.size())]);
    world_.pass(3 * skew_max);
    clients_.forget_unstored_restores(active_);
    saw(is_emptied ? "ZooKeeper is emptied" : "ZooKeeper is rolled back", 0);
    for (const auto node : active_)
      if (draw(5) == 0)
        world_.stop(node);
      else if (world_.runs(node) && draw(5) > 0)
        world_.connect(node);
  }

  void change_nodes() {
    settle();
    const auto node = any_node();
    if (draw(3) == 0) {
      world_.wipe(node);
      clients_.forget_unwitnessed(active_);
      return saw("a node is wiped", node);
    }
    if (world_.size() == nodes_max)
      return;
    add_node();
    settle();
    saw("a node is added", active_.back());
    if (draw(4) == 0)
      return;
    world_.stop(node);
    std::erase(active_, node);
    clients_.forget_unwitnessed(active_);
    clients_.set_membership(any_node(), node, membership::removed);
    saw("a node is removed", node);
    settle();
  }

  void event() {
    const auto node = any_node();
    const auto what = draw(100);
    if (what < 52) {
      if (world_.is_repaired(node))
        saw(clients_.change(node), node);
    } else if (what < 62) {
      backups_.push_back(world_.coordinator());
      saw("ZooKeeper is backed up", 0);
    } else if (what < 69) {
      lose_records();
    } else if (what < 74) {
      world_.stop(node);
      saw("a node is killed", node);
    } else if (what < 78) {
      world_.disconnect(node);
      saw("a node loses its session", node);
    } else if (what < 93) {
      bring_back(node);
      saw("a node is back", node);
    } else if (what < 97) {
      world_.pass(metadata_world::round_timeout);
      world_.run();
      saw("time passes", 0);
    } else {
      change_nodes();
    }
  }

  std::mt19937_64 random_;
  std::ostream* const trace_;
  const bool has_trash_;
  const std::vector<metadata::row> rows_;
  metadata_world world_;
  metadata_clients clients_;
  std::vector<std::size_t> active_;
  std::vector<metadata_world::records> backups_;
  std::map<std::string, std::string> shown_; ///< in the trace
};

} // namespace

history_outcome run_metadata_history(std::uint64_t seed, metadata_mistake planted,
                                     std::ostream* trace) {
  history_outcome outcome;
  const bool is_of_leases = planted >= answer_before_propagated;
  if (planted == none || is_of_leases)
    outcome = run_lease_history(seed, planted, trace);
  if (outcome.broken || is_of_leases)
    return outcome;
  metadata_history history{seed, planted, trace};
  try {
    history.run();
  } catch (const broken_metadata_promise& e) {
    outcome.broken = e.what();
  }
  outcome.sightings.merge(history.sightings);
  return outcome;
}

} // namespace waybill::simulation
