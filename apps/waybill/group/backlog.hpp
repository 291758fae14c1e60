// The backlog of groups, over all partitions: a line for each group, the worst first.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "net/admin/topics.hpp"

#include <string>

namespace waybill::cli {

struct context;
enum class status : int;

/// `12s`, `4m`, `5h`, `3d`: a whole number of the largest unit; `-` for no time.
[[nodiscard]] std::string age_text(wall_time since, wall_time now);
/// The age at this moment.
[[nodiscard]] std::string age_text(wall_time since);
/// `1,200`; `at most 1,200` if the group's filter has not seen all of them yet.
[[nodiscard]] std::string lag_text(const group_backlog& group);
/// Warns on standard error if partitions without a leader are missing from a group's counts.
void warn_if_incomplete(context& c, const topic_info& topic);
/// `waybill group list` without a topic.
[[nodiscard]] status list_backlog(context& c);

} // namespace waybill::cli
