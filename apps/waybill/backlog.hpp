// The backlog of groups, over all partitions: a line for each group, the worst first.
#pragma once

#include "apps/waybill/json.hpp"
#include "net/client/client.hpp"

#include <string>
#include <vector>

namespace waybill::cli {

struct context;
enum class status : int;

struct backlog_line {
  std::string topic;
  group_backlog group;
};

/// The group whose oldest message has waited longest comes first.
void sort_backlog(std::vector<backlog_line>& lines);
/// `12s`, `4m`, `5h`, `3d`: a whole number of the largest unit; `-` for no time.
[[nodiscard]] std::string age_text(wall_time since, wall_time now);
/// The age at this moment.
[[nodiscard]] std::string age_text(wall_time since);
[[nodiscard]] json backlog_json(const group_backlog& group);
/// `waybill group list` without a topic.
[[nodiscard]] status list_backlog(context& c);

} // namespace waybill::cli
