// What the witness demands of filters. It reads the committed log, and never the product's state or
// its verdicts.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "filter_cases.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill::simulation {

struct sightings;

class filter_oracle {
public:
  explicit filter_oracle(sightings& seen) : seen_{&seen} {}

  // ---- The committed log, in order
  void read(const entry& e, const std::vector<message_view>& messages);
  void read(const entry& e, const group_record& record);
  void read(const group_changes& changes);

  /// @param applied the last entry that the delivering leader has applied
  void delivers(const std::string& name, message_offset offset, log_index applied);

private:
  struct message {
    filter_input input;
    log_index entry;
    bool is_redriven = false;
  };
  struct period {
    const filter_case* filter;
    log_index from, until{UINT64_MAX};
  };
  struct group {
    std::vector<period> filters; ///< the first one begins with the group
    offset_set handed_out;
  };
  /// Whether a filter that the group has had since the message arrived gives this verdict.
  [[nodiscard]] bool may_be(filter_outcome verdict, const group& g, message_offset offset) const;

  sightings* seen_;
  std::vector<message> messages_; ///< by offset
  std::map<std::string, group> groups_;
};

} // namespace waybill::simulation
