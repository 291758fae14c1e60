// One topic in a `transaction_cluster`: its record, what its partitions have committed and dropped,
// and what is demanded of them.
#pragma once

#include "tests/simulation/topic_history.hpp"
#include "tests/simulation/transaction_cluster.hpp"

namespace waybill::simulation {

/// The first exists from the start, and never seeks. The second comes and goes.
inline const std::string ordered_group = "ordered", replay_group = "replay";

/// Its number is in its first header.
struct topic_message {
  std::string key;
  bool is_tombstone = false, is_delayed = false;
  milliseconds sent{};
  std::optional<milliseconds> confirmed{};
};

class topic_world {
public:
  static constexpr topic_id topic{5};
  using place = std::pair<std::uint32_t, message_offset>;

  topic_world(const transaction_plan& plan, const world& chance, history_outcome& outcome,
              std::deque<topic_message>& all);

  /// Adds the partitions that `layout` has gained, without leaders.
  void add_partitions();
  /// The partition's node hears of a record after a while.
  void tell_layout(std::uint32_t partition, const topic_layout& told);
  [[nodiscard]] simulated_partition& at(std::uint32_t partition) {
    return cluster.partitions.at(partition);
  }
  [[nodiscard]] bool makes(topic_mistake which) const { return planted == which; }

  // ---- The store, which drops at once what a checkpoint does not need
  void drop(std::uint32_t partition, const checkpoint& by);
  [[nodiscard]] result<std::optional<entry>> entry_at(std::uint32_t partition, log_index index);
  [[nodiscard]] std::vector<entry> read_from(std::uint32_t partition, message_offset from,
                                             std::uint64_t bytes_max);

  // ---- Demands
  void check_order(place of);
  /// @returns the entry's offsets, whose messages are those that were committed there
  offset_range check_content(const entry& e);
  /// These offsets are all that a reader from the start gets.
  void check_table(std::uint32_t partition, const offset_set& read);

  transaction_cluster cluster;
  std::deque<topic_message>& messages;
  topic_mistake planted = topic_mistake::none;
  topic_layout layout;
  compaction_sizes sizes;
  std::set<std::string> groups; ///< whose creation was confirmed
  std::map<std::pair<std::string, std::uint32_t>, offset_set> delivered;
  std::map<std::size_t, place> places; ///< of the committed messages

private:
  void committed(simulated_partition& of, const entry& e, const applied_entry& changes);
  void check_piece(simulated_partition& of, const entry& e);

  std::map<place, std::size_t> numbers_;
  std::map<place, wall_time> covered_; ///< when a piece first had the offset
  std::set<std::pair<std::uint32_t, log_index>> dropped_;
};

} // namespace waybill::simulation
