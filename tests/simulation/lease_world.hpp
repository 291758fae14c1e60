// Nodes that hold leases and propagate changes by the product's rules, over links that break. Their
// subscribers apply news late, and their clocks run at different speeds.
#pragma once

#include "actors/rules/metadata/propagation.hpp"
#include "metadata_world.hpp"

#include <memory>

namespace waybill::simulation {

class lease_world {
public:
  static constexpr std::chrono::milliseconds session_timeout{4'000}, lease_duration{3'000};
  /// A node notices so late that the coordinator is silent.
  static constexpr std::chrono::milliseconds silence_noticed{2'600};

  lease_world();
  [[nodiscard]] metadata_world& records() { return world_; }
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }

  // ---- Faults
  /// @param speed of its clock, in thousandths
  std::size_t add_node(int speed = 1'000);
  void start(std::size_t node);
  void kill(std::size_t node);
  void stop(std::size_t node);
  /// It hangs until `heal`.
  void pause(std::size_t node) { nodes_.at(node).is_paused = true; }
  void cut_coordinator(std::size_t node);
  void cut_link(std::pair<std::size_t, std::size_t> ends);
  void isolate(std::size_t node);
  /// Ends all of the node's faults, and starts it if it is down.
  void heal(std::size_t node);
  void restore_coordinator(metadata_world::records from);

  // ---- Clients
  [[nodiscard]] bool serves(std::size_t node) const;
  /// As its subscribers know: a node that recovers routes nothing.
  [[nodiscard]] bool routes(std::size_t node) const { return nodes_.at(node).routes; }
  /// Whether a change through the node can be written now.
  [[nodiscard]] bool can_write(std::size_t node);
  /// What its subscribers have applied, by key.
  [[nodiscard]] const std::map<std::string, std::string>& view_of(std::size_t node) const {
    return nodes_.at(node).view;
  }
  /// Returns once the node's subscribers have the record. An empty text removes it.
  void write(std::size_t node, const std::string& key, const std::string& text);
  /// @param then gets whether the change holds everywhere; it is dropped if the node ends
  void propagate(std::size_t node, std::function<void(bool)> then);

  // ---- Time
  enum class action : std::uint8_t { work, receive, apply, flush, hear, step };
  static constexpr std::size_t action_count = 6;
  void act(std::size_t node, action what);
  /// Every node does all that it can, without any time passing.
  void run();
  /// Only sessions notice it.
  void pass(std::chrono::milliseconds duration);
  /// Both in turn, in short steps.
  void run_for(std::chrono::milliseconds duration);

  /// After each action.
  std::function<void()> check = [] {};
  // For planted mistakes:
  std::function<void(metadata::peer_message&)> alter = [](metadata::peer_message&) {};
  bool claims_at_once = false;

private:
  struct unapplied {
    metadata::record_news news{};
    std::optional<metadata::refresh> claim{};
    std::optional<bool> routes{};
  };
  struct node_state {
    int speed = 0;
    process_id process{};
    std::unique_ptr<metadata::propagation> rules{};
    std::map<std::string, std::string> view{};
    std::map<std::string, process_id> heard{}; ///< the list of nodes, as its watch has brought it
    std::deque<unapplied> waiting{};
    std::deque<metadata::peer_message> inbox{};
    std::optional<metadata::propagation::flush> flushing{};
    std::map<metadata::change_number, std::function<void(bool)>> changes{};
    /// Since when the coordinator has not heard of it.
    std::optional<std::chrono::milliseconds> silent_since{};
    bool is_paused = false, is_cut = false;
    bool routes = false, was_told_routes = false;
  };

  [[nodiscard]] std::chrono::milliseconds clock_of(std::size_t node) const;
  [[nodiscard]] bool reaches_coordinator(std::size_t node) const;
  [[nodiscard]] metadata::record_news take_news(std::size_t node);
  void connect(std::size_t node);
  void disconnect(std::size_t node);
  void work(std::size_t node);
  void apply(node_state& of);
  void flush(std::size_t node);

  metadata_world world_;
  std::deque<node_state> nodes_;
  std::set<std::pair<std::size_t, std::size_t>> cut_links_;
  std::map<std::string, process_id> listed_;
  std::chrono::milliseconds now_{1'000};
  std::uint64_t processes_ = 0;
};

} // namespace waybill::simulation
