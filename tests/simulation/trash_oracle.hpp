// Accounts for every message that a committed entry takes from a group, or from the trash. It
// applies the log to a state of its own, and compares that state before and after each entry.
#pragma once

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "keeping_oracle.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill::simulation {

struct scene;
class host;

/// The user of every request in a history with a trash. Only the second one deletes for good.
inline const std::string careful_user = "operator", final_user = "shredder";

class trash_oracle {
public:
  explicit trash_oracle(scene& s) : scene_{s} {}

  /// The committed log, in order. @param texts the bodies of its messages so far
  void read(const entry& e, const std::map<message_offset, std::string>& texts);
  /// Before the entry that is being read. A restore may come just after its item has gone.
  [[nodiscard]] bool has_item(std::uint64_t id) const;
  /// After a leader by force, before the log is read again.
  void forget_log() {
    state_.reset();
    keeping_.forget_log();
  }
  void fetched(offset_range offsets) { fetched_.add(offsets); }
  void planned_eviction(std::uint64_t item) { may_evict_.insert(item); }
  [[nodiscard]] keeping_oracle& keeping() { return keeping_; }
  /// Everything that the node's newest checkpoint has in the trash is on its disk.
  void check_stored(const host& at) const;

private:
  struct holdings {
    offset_ranges messages, dead_letters;
  };
  struct picture {
    std::map<std::string, holdings> groups; ///< unsettled, and held
    std::map<std::string, holdings> trash;  ///< by group
    std::map<std::uint64_t, trash_label> labels;
    offset_ranges needed; ///< by some group, or by a later one
  };

  [[nodiscard]] picture look() const;
  void check_groups(const entry& e, const applied_entry& changes, const picture& before,
                    const picture& after) const;
  void check_commit(const entry& e, const group_record& record, const picture& before) const;
  void check_trash(const applied_entry& changes, const picture& before, const picture& after) const;
  void check_release(const group_record& record, const picture& before,
                     const std::map<message_offset, std::string>& texts) const;

  scene& scene_;
  std::optional<replicated_state> state_;
  offset_set fetched_;
  offset_range last_batch_{}; ///< the messages of the entry before
  std::set<std::uint64_t> may_evict_;
  message_offset led_from_; ///< the log's end when its last leader began
  keeping_oracle keeping_{scene_};
};

} // namespace waybill::simulation
