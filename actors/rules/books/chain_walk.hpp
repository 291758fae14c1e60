// An audit's walk along the chain of one partition's log, and the faults that the audit finds. The
// walk sorts entries into present, dropped and missing. Pure. Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"
#include "storage/model/tally.hpp"
#include "storage/model/types.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// `message 3`, `messages 3 to 7`, `no messages`.
[[nodiscard]] std::string to_text(const offset_range& r);

/// Further faults are only counted: a broken log can have one for each entry.
inline constexpr std::size_t faults_named_max = 1'000;

/// How exactly a fault names the messages concerned. The most exact fault is reported.
enum class fault_names : std::uint8_t { none, messages, group_and_messages };

class fault_list {
public:
  explicit fault_list(std::string prefix) : prefix_{std::move(prefix) + ": "} {}
  void add(const std::string& what, fault_names concerns = fault_names::none) {
    if (++count_ <= faults_named_max)
      faults_.push_back(prefix_ + what);
    if (concerns > telling_most_) {
      telling_most_ = concerns;
      most_telling_ = what;
    }
  }
  /// Empty: no fault names messages.
  [[nodiscard]] const std::string& most_telling() const { return most_telling_; }
  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] std::vector<std::string> take() {
    if (count_ > faults_named_max)
      faults_.push_back(prefix_ + std::to_string(count_ - faults_named_max) + " further faults");
    return std::move(faults_);
  }

private:
  std::string prefix_;
  std::size_t count_ = 0;
  std::vector<std::string> faults_;
  fault_names telling_most_ = fault_names::none;
  std::string most_telling_;
};

/// Follows one partition's log from its first entry to `end`, over dropped ranges.
class chain_walk {
public:
  chain_walk(partition_id partition, log_position end, message_offset end_offset,
             dropped_books dropped, fault_list& faults)
      : partition_{partition}, end_{end},
        end_offset_{end_offset}, dropped_{std::move(dropped)}, faults_{faults} {
    check_dropped();
  }
  void entry(const waybill::entry& e);
  void finish();

  std::uint64_t entries = 0;
  tally live;
  tally dropped;
  offset_ranges present;  ///< messages that were read
  offset_ranges prepared; ///< of `present`: in prepared entries

private:
  void check_dropped();
  void go_on_to(log_index index, message_offset first_offset);
  void over(const dropped_range& range);
  void over_missing(log_index next_there, message_offset first_there);
  void check_link(const waybill::entry& e);
  void check_content(const waybill::entry& e);
  void take_messages(const waybill::entry& e);
  [[nodiscard]] const dropped_range* next_dropped() const {
    return next_range_ < dropped_.ranges.size() ? &dropped_.ranges[next_range_] : nullptr;
  }

  partition_id partition_;
  log_position end_;
  message_offset end_offset_;
  dropped_books dropped_;
  fault_list& faults_;
  std::size_t next_range_ = 0;
  // The values that the next entry must have.
  log_index index_{1};
  std::optional<hash128> previous_ = hash128{}; ///< none: the entry before is missing
  message_offset offset_{0};
  epoch written_;
  wall_time stamped_{};
};

} // namespace waybill
