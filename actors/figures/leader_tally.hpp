// The counts that a partition's leader keeps beside its state: plain additions, a whole batch at a
// time where possible. Pure: the caller passes the time.
#pragma once

#include "actors/figures/partition_figures.hpp"
#include "actors/figures/publish_times.hpp"

#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>

namespace waybill {

class leader_tally {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// @param next the next entry that is appended
  /// @param times of the messages in the log
  leader_tally(log_index next, publish_times times) : next_{next}, times_{std::move(times)} {}

  // ---- Entries, from the first one on that this leader appends ----------------------------------
  void appended(instant now) { waiting_.push_back(now); }
  /// The leader's disk has the entries up to `up_to`.
  void stored(log_index up_to, instant now);
  void committed(log_index up_to, instant now);

  // ---- Producers --------------------------------------------------------------------------------
  /// Messages were committed. `is_batch`: they came from a producer.
  void published(const entry& e, bool is_batch);
  void repeated() noexcept { ++counted_.repeated; }
  /// @param effect only messages that were undecided
  void decided(const decision_record& effect);
  void transactions_expired(std::uint64_t messages) noexcept { counted_.expired += messages; }
  void commit_lost() noexcept { ++counted_.conflicts; }

  // ---- Groups -----------------------------------------------------------------------------------
  /// The group's counts in the state when this leadership begins.
  void begins_with(const std::string& group, const group_counts& counts) {
    before_[group] = counts;
  }
  /// Also forgets the group's counters: instances come and go under ever new names.
  void group_expired(const std::string& group);
  void joined(consumer_id who, const std::string& group) { groups_of_[who] = group; }
  void left(consumer_id who) { groups_of_.erase(who); }
  /// A consumer got messages that were published together: `first` for the first time, `again`
  /// repeated.
  void delivered(consumer_id who, wall_time published, std::uint64_t first, std::uint64_t again,
                 wall_time now);
  void settled(std::span<const offset_range> acknowledged, wall_time now);
  void failed(const std::string& group, failed_because why) {
    ++groups_[group].failed[place_of(why)];
  }
  void refused(const std::string& group, std::uint64_t messages) {
    groups_[group].refused += messages;
  }
  void buried(const std::string& group, failed_because why) {
    ++groups_[group].dead[place_of(why)];
  }

  [[nodiscard]] const topic_counters& counted() const noexcept { return counted_; }
  [[nodiscard]] const leader_durations& took() const noexcept { return took_; }
  /// A group's counters since this leadership began. `counts`: as the state has them now.
  [[nodiscard]] group_counters of(const std::string& group, const group_counts& counts) const;
  [[nodiscard]] const publish_times& times() const noexcept { return times_; }

private:
  log_index next_;              ///< the first of `waiting_`
  std::deque<instant> waiting_; ///< when each uncommitted entry was appended
  std::size_t stored_ = 0;      ///< how many of those are on the disk
  topic_counters counted_;
  leader_durations took_;
  std::map<std::string, group_counters> groups_;
  std::map<std::string, group_counts> before_;
  std::map<consumer_id, std::string> groups_of_;
  publish_times times_;
};

} // namespace waybill
