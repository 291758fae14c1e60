// Draws the events, and checks every serving node after each action of any node.
#include "lease_history.hpp"

#include "lease_world.hpp"
#include "metadata_clients.hpp"
#include "storage/amqp/records.hpp"

#include <algorithm>
#include <ostream>

namespace waybill::simulation {

namespace {

using std::chrono::milliseconds;

constexpr const char* revoking_user = "security/users/ann";

/// What clients were told holds on every node.
struct answered {
  std::uint64_t serial = 0;
  std::set<std::string> bound{}, unbound{};
};

class lease_history {
public:
  lease_history(std::uint64_t seed, metadata_mistake planted, std::ostream* trace)
      : random_{seed}, trace_{trace}, planted_{planted} {
    world_.check = [this] { check(); };
    world_.claims_at_once = planted == metadata_mistake::confirm_before_applied;
    if (planted == metadata_mistake::leases_not_reported)
      world_.alter = [](metadata::peer_message& message) {
        for (auto& [node, report] : message.lease.reports)
          report.granted_for = {};
      };
  }

  void run() {
    constexpr std::array sizes{1U, 2U, 3U, 3U, 3U, 3U, 4U, 5U};
    for (auto count = sizes.at(draw(sizes.size())); count > 0; --count)
      add_node();
    world_.run();
    for (auto events = 10 + draw(25); events > 0; --events) {
      event();
      for (auto actions = draw(25); actions > 0; --actions)
        world_.act(any_node(), static_cast<lease_world::action>(draw(lease_world::action_count)));
      for (auto steps = draw(2) == 0 ? draw(8) : 0; steps > 0; --steps) {
        world_.pass(milliseconds{draw(900)});
        world_.run();
      }
    }
    finish();
  }

  std::map<std::string, std::uint64_t> sightings;

private:
  std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  std::size_t any_node() { return draw(world_.size()); }

  void saw(const std::string& what, std::size_t node) {
    ++sightings[what];
    if (trace_ != nullptr)
      *trace_ << what << " (node " << node << ")\n";
  }

  void add_node() { world_.start(world_.add_node(980 + static_cast<int>(draw(41)))); }

  std::uint64_t serial_at(std::size_t node) {
    const auto found = world_.view_of(node).find(revoking_user);
    if (found == world_.view_of(node).end())
      return 0;
    const auto [known, is_new] = serials_.try_emplace(found->second);
    return is_new ? known->second = metadata::serial_of(found->second) : known->second;
  }

  void check() {
    for (std::size_t node = 0; node < world_.size(); ++node) {
      if (!world_.serves(node))
        continue;
      const auto& view = world_.view_of(node);
      const auto has = [&view](const std::string& key) { return view.contains(key); };
      const bool has_routes =
          std::ranges::all_of(answered_.bound, has) && std::ranges::none_of(answered_.unbound, has);
      if (serial_at(node) < answered_.serial || (!has_routes && world_.routes(node)))
        throw broken_metadata_promise{"node " + std::to_string(node) + " serves without " +
                                      (has_routes ? "a revocation" : "a change of a binding")};
    }
  }

  /// A request that changes nothing is answered by what its node has, like any other.
  void change(std::size_t node) {
    answered told;
    const auto what = draw(8);
    if (what < 2) {
      world_.write(node, revoking_user, R"({"serial":)" + std::to_string(++ids_) + "}");
    } else if (what < 5) {
      const amqp::binding_record binding{
          {1}, {2}, std::to_string(++ids_), {}, amqp::entity_id{ids_}};
      world_.write(node, bindings_.emplace_back(amqp::key_of(binding)), to_text(binding));
    } else if (what < 7 && !bindings_.empty()) {
      const auto key = bindings_.back();
      bindings_.pop_back();
      answered_.bound.erase(key);
      world_.write(node, key, {});
      // As in `amqp::catalog::write`: a recovery that has just begun has frozen the view.
      if (world_.view_of(node).contains(key))
        return saw("a change is not confirmed", node);
      told.unbound.insert(key);
    }
    told.serial = serial_at(node);
    for (const auto& key : bindings_)
      if (world_.view_of(node).contains(key))
        told.bound.insert(key);
    saw("a change is written", node);
    if (planted_ == metadata_mistake::answer_before_propagated)
      return answer(told, node);
    world_.propagate(node, [this, told, node, began_in = losses_](bool holds) {
      if (holds && losses_ == began_in)
        answer(told, node);
      else
        saw("a change is not confirmed", node);
    });
  }

  void answer(const answered& told, std::size_t node) {
    answered_.serial = std::max(answered_.serial, told.serial);
    answered_.unbound.insert(told.unbound.begin(), told.unbound.end());
    for (const auto& key : bindings_)
      if (told.bound.contains(key))
        answered_.bound.insert(key);
    saw("a change is answered", node);
    for (std::size_t other = 0; other < world_.size(); ++other)
      if (world_.records().runs(other) && !world_.records().is_connected(other))
        saw(world_.serves(other) ? "a node without ZooKeeper has a change" : "a node has no lease",
            other);
  }

  /// What survives that is the subject of the other histories.
  void empty_coordinator() {
    ++losses_;
    answered_ = {};
    bindings_.clear();
    world_.restore_coordinator({});
    saw("ZooKeeper is emptied under leases", 0);
  }

  void fault(std::size_t node) {
    const auto what = draw(20);
    if (what < 5) {
      world_.cut_coordinator(node);
      saw("a node loses ZooKeeper", node);
    } else if (what < 8) {
      world_.isolate(node);
      if (draw(2) == 0)
        world_.cut_coordinator(node);
      saw("a node loses its peers", node);
    } else if (what < 12) {
      world_.cut_link({node, any_node()});
      saw("a link breaks", node);
    } else if (what < 14) {
      world_.pause(node);
      saw("a node hangs", node);
    } else if (what < 16) {
      world_.kill(node);
      saw("a node with a lease is killed", node);
    } else if (what < 17) {
      world_.stop(node);
      saw("a node resigns", node);
    } else if (what < 19) {
      for (std::size_t each = 0; each < world_.size(); ++each)
        world_.cut_coordinator(each);
      saw("ZooKeeper is down for all", 0);
    } else if (world_.size() < 5 && losses_ == 0) { // in an emptied ZooKeeper it is a new cluster
      add_node();
      saw("a node joins under leases", world_.size() - 1);
    }
  }

  void event() {
    const auto node = any_node();
    const auto what = draw(100);
    if (what < 45 && world_.can_write(node)) {
      change(node);
    } else if (what < 70) {
      world_.heal(node);
      saw("a node is healed", node);
    } else if (what < 99) {
      fault(node);
    } else {
      empty_coordinator();
    }
  }

  void finish() {
    for (std::size_t node = 0; node < world_.size(); ++node)
      world_.heal(node);
    bool is_answered = false;
    for (int tries = 0; tries < 40 && !is_answered; ++tries) {
      world_.pass(milliseconds{500});
      world_.run();
      bool is_ready = world_.can_write(0);
      for (std::size_t node = 0; node < world_.size(); ++node)
        is_ready = is_ready && world_.serves(node);
      if (!is_ready)
        continue;
      world_.write(0, revoking_user, R"({"serial":)" + std::to_string(++ids_) + "}");
      world_.propagate(0, [&is_answered](bool holds) { is_answered = is_answered || holds; });
      world_.run();
    }
    if (!is_answered)
      throw broken_metadata_promise{"healed nodes do not serve, or answer no change"};
  }

  std::mt19937_64 random_;
  std::ostream* const trace_;
  const metadata_mistake planted_;
  lease_world world_;
  answered answered_;
  std::vector<std::string> bindings_;            ///< that nobody has asked to remove
  std::map<std::string, std::uint64_t> serials_; ///< by the record's text
  std::uint64_t ids_ = 100, losses_ = 0;
};

} // namespace

history_outcome run_lease_history(std::uint64_t seed, metadata_mistake planted,
                                  std::ostream* trace) {
  lease_history history{seed, planted, trace};
  try {
    history.run();
    return {std::nullopt, std::move(history.sightings)};
  } catch (const broken_metadata_promise& e) {
    return {e.what(), std::move(history.sightings)};
  }
}

} // namespace waybill::simulation
