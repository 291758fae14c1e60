// Nodes with their metadata replicas, and a coordinator that loses its data. The rules and the rows
// are those of the product. News comes late, and in any order between two rows, as ZooKeeper's
// does.
#pragma once

#include "actors/metadata/rows.hpp"
#include "actors/rules/metadata/sync.hpp"

#include <deque>
#include <functional>
#include <stdexcept>

namespace waybill::simulation {

struct broken_metadata_promise : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Checks a replica's invariants after each of its steps, and throws `broken_metadata_promise`.
class metadata_world {
public:
  using records = std::map<std::string, metadata::coordinator_record>;
  static constexpr std::chrono::milliseconds round_timeout{12'000};

  /// @param rows outlive this
  explicit metadata_world(metadata::row_table rows) : rows_{rows} {}
  metadata_world(const metadata_world&) = delete;
  metadata_world& operator=(const metadata_world&) = delete;

  // ---- Nodes, numbered from 0
  /// @returns the new node, which does not run yet
  std::size_t add_node(std::chrono::milliseconds clock_ahead = {});
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  void start(std::size_t node);
  void stop(std::size_t node);
  void wipe(std::size_t node);
  void disconnect(std::size_t node);
  void connect(std::size_t node);
  [[nodiscard]] bool runs(std::size_t node) const { return nodes_.at(node).rules.has_value(); }
  [[nodiscard]] bool is_connected(std::size_t node) const { return nodes_.at(node).is_connected; }
  /// Whether the node carries out requests.
  [[nodiscard]] bool is_repaired(std::size_t node) const { return nodes_.at(node).is_repaired; }
  [[nodiscard]] metadata::sync& at(std::size_t node) { return nodes_.at(node).rules.value(); }
  /// What the node's subscribers have been sent. Empty: no such record.
  [[nodiscard]] std::string seen_by(std::size_t node, const std::string& key) const;
  [[nodiscard]] const std::map<std::string, std::string>& disk_of(std::size_t node) const {
    return nodes_.at(node).disk;
  }
  void put_on_disk(std::size_t node, const metadata::stored_lines::value_type& line) {
    nodes_.at(node).disk.insert(line);
  }
  [[nodiscard]] wall_time clock_of(std::size_t node) const;

  // ---- The coordinator
  [[nodiscard]] const records& coordinator() const { return records_; }
  /// Empty: no such record.
  [[nodiscard]] std::string recorded(const std::string& key) const;
  /// Every session ends.
  void restore(records from);
  /// An empty text removes the record.
  void put(const std::string& key, const std::string& text);
  /// As the metadata actor does after its own `put`, before it answers.
  void take_written(std::size_t node, const std::string& key, const std::string& text);

  // ---- Time
  void deliver(std::size_t node, std::size_t row);
  void flush(std::size_t node);
  /// The next part of a step: its beginning, its decision, one request, or its end.
  /// @returns whether a step has ended with the replica stored
  bool advance(std::size_t node);
  /// Finishes the step that is under way, or makes one. @returns as `advance`
  bool step(std::size_t node);
  /// Lets all connected nodes work until nothing changes. @returns false: it goes on changing
  bool run();
  void pass(std::chrono::milliseconds duration) { now_ += duration; }

  /// Called when a node has decided, and so has all news.
  std::function<void(std::size_t node)> on_decided = [](std::size_t) {};
  /// What the node's subscribers are sent.
  std::function<metadata::record_news(std::size_t node)> take_news = [this](std::size_t node) {
    return at(node).records().take_news();
  };
  /// For planted mistakes: whether a line reaches the disk.
  std::function<bool(const std::string& name)> is_stored = [](const std::string&) { return true; };

private:
  enum class phase : std::uint8_t { idle, flushing, requesting };
  struct node_state {
    std::chrono::milliseconds clock_ahead{};
    std::map<std::string, std::string> disk{}, view{};
    std::optional<metadata::sync> rules{};
    bool is_connected = false, is_repaired = false;
    std::set<std::string> unsent{}; ///< keys whose watch has fired
    phase now = phase::idle;
    std::deque<std::string> reads{};
    std::deque<metadata::record_change> writes{};
    bool has_failed = false; ///< a write of this step
  };

  void check(std::size_t node);
  void publish(std::size_t node);
  void store(node_state& of, const metadata::stored_lines& lines) const;
  void decide(std::size_t node);
  void note_running();

  metadata::row_table rows_;
  std::deque<node_state> nodes_;
  records records_;
  std::uint64_t writes_ = 0;
  std::chrono::milliseconds now_ = std::chrono::days{20'000};
};

} // namespace waybill::simulation
