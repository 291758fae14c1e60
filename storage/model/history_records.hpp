// The contents of `history` entries, as plain values.
#pragma once

#include "storage/model/types.hpp"

#include <vector>

namespace waybill {

/// An index that a replica or the commit had reached, and since when.
struct log_step {
  log_index last;
  wall_time at{};
  friend bool operator==(const log_step&, const log_step&) = default;
};

/// When the entries after `after` arrived: each at the first step that reaches its index.
struct log_steps {
  std::string node; ///< the node whose disk had the entries; empty: the steps are commits
  log_index after;
  std::vector<log_step> steps; ///< ascending
  friend bool operator==(const log_steps&, const log_steps&) = default;
};

/// A consumer that messages went to.
struct history_consumer {
  std::string group;
  std::string name;
  friend bool operator==(const history_consumer&, const history_consumer&) = default;
};

/// Messages that went to a consumer together, or that it gave back.
struct handed_range {
  enum class way : std::uint8_t { delivered = 1, given_back = 2 };
  way what = way::delivered;
  offset_range offsets;
  std::uint32_t consumer = 0; ///< its place in `history_record::consumers`
  std::uint32_t attempt = 0;  ///< which delivery it was; given back: 0
  wall_time at{};
  friend bool operator==(const handed_range&, const handed_range&) = default;
};

/// Body of a `history` entry: events since the last history entry that the leader saw and the log
/// does not otherwise show. See actors/rules/books/history.hpp.
struct history_record {
  std::vector<log_steps> reached;
  std::vector<history_consumer> consumers;
  std::vector<handed_range> handed; ///< in the order in which it happened
  std::uint64_t left_out = 0;       ///< steps and ranges for which there was no room
  wall_time left_out_since{};       ///< when the first was left out
  friend bool operator==(const history_record&, const history_record&) = default;
};

} // namespace waybill
