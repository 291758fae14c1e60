// Sorts the prepared messages of a lost part of a log by the decisions in that part, so that
// `waybill import` never gets a message that was not committed.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/entry.hpp"

#include <string>
#include <string_view>

namespace waybill::cli {

/// Lines for `waybill import`, and their number.
struct import_text {
  std::string lines{};
  std::uint64_t messages = 0;
};

struct sorted_lines {
  import_text committed{}, undecided{};
  std::uint64_t rolled_back = 0;
};

/// The decisions of one partition. The first decision about a message wins.
class logged_decisions {
public:
  /// Takes entries in the order of the log. Ignores all but readable decisions.
  void read(const entry& e);
  /// @param lines one for each message of a prepared entry, whose first offset is `first`
  [[nodiscard]] sorted_lines sort(std::string_view lines, message_offset first) const;

private:
  offset_set committed_, rolled_back_;
};

} // namespace waybill::cli
