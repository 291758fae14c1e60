// Holds the committed log against the rules of history: what stays after it is settled, for how
// long, and who gets it. It dates messages and their settlements by itself.
#pragma once

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/replication/replicated_state.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill::simulation {

struct scene;
class host;

class keeping_oracle {
public:
  explicit keeping_oracle(scene& s) : scene_{s} {}

  /// A leader with these settings has appended the entry, which may never be committed.
  void appended(const host& at, const entry& e, const retention_settings& settings);
  /// Of the leader that has appended this group entry.
  [[nodiscard]] bool has_version_0_4(const entry& e) const;
  void planned_cut(message_offset end) { cut_end_ = std::max(cut_end_, end); }
  /// The committed log, in order. @param state has just applied the entry
  void read(const entry& e, const applied_entry& changes, const replicated_state& state);
  /// After a leader by force, before the log is read again.
  void forget_log() { log_ = {}; }
  /// The replica has the history of one that has applied the whole log.
  void check_replica(const replicated_state& state) const;

private:
  struct author {
    retention_settings settings;
    bool has_version_0_4 = false;
  };
  struct group_picture {
    group_policy policy;
    offset_ranges unsettled;
  };
  struct picture {
    message_offset next;
    offset_ranges owed;   ///< to a group, or to a later one
    offset_ranges firm;   ///< owed or promised
    offset_ranges needed; ///< firm, or history
    offset_ranges stored; ///< needed, or in the trash
    offset_ranges seekable;
    std::map<std::string, group_picture> groups;
    std::map<std::uint64_t, trash_item> removals; ///< the items of removed groups
  };
  /// What follows from the entries so far.
  struct account {
    picture last;
    bool is_on = false;
    message_offset lapsed_end; ///< age, a cut or a maximum has ended the history before it
    offset_set purged;         ///< for all groups
    offset_set spent; ///< no group that claims messages has needed them since they were released
    std::vector<wall_time> published, settled; ///< by offset
    std::vector<history_snapshot> histories;   ///< after each entry
  };

  [[nodiscard]] static picture look(const groups_state& groups);
  void read_retention(const entry& e, const retention_record& record, const picture& now);
  void check_age(const entry& e, const offset_ranges& ended) const;
  void read_group(const entry& e, const group_record& record, const groups_state& groups,
                  const picture& now);
  void check_twin(const group_record& record, const groups_state& groups, const picture& now) const;
  void check_changes(const entry& e, const groups_state& groups, const picture& now);

  scene& scene_;
  std::map<hash128, author> authors_; ///< of group and retention entries
  message_offset cut_end_;
  account log_;
};

} // namespace waybill::simulation
