// Gathers, sorts and prints the backlog of groups.
#include "apps/waybill/group/backlog.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/group_names.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/clients.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

namespace waybill::cli {

std::string age_text(wall_time since, wall_time now) {
  if (since == wall_time{})
    return "-";
  using namespace std::chrono_literals;
  const auto age = std::max(now - since, milliseconds{0});
  static constexpr std::array<std::pair<milliseconds, char>, 3> units{
      {{48h, 'd'}, {60min, 'h'}, {60s, 'm'}}};
  for (const auto& [from, unit] : units)
    if (age >= from)
      return std::to_string(age / (unit == 'd' ? milliseconds{24h} : from)) + unit;
  return std::to_string(age / 1s) + "s";
}

std::string age_text(wall_time since) {
  return age_text(since,
                  std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now()));
}

std::string lag_text(const group_backlog& group) {
  return (group.unexamined > 0 ? "at most " : "") + grouped(group.waiting);
}

void warn_if_incomplete(context& c, const topic_info& topic) {
  const auto missing = static_cast<std::size_t>(std::ranges::count_if(
      topic.partitions, [](const partition_info& each) { return each.state != "leading"; }));
  if (missing > 0)
    c.err.note("The counts of topic " + topic.name + " leave out " + counted(missing, "partition") +
               " without a leader: see `waybill cluster status`.");
}

status list_backlog(context& c) {
  client depot = c.connect();
  std::vector<backlog_line> all;
  std::map<std::string, std::string> queues;
  std::map<std::string, kafka_ids> ids;
  for (const auto& topic : depot.list_topics()) {
    warn_if_incomplete(c, topic);
    queues[topic.name] = queue_text(topic);
    ids.try_emplace(topic.name, depot, topic.name,
                    topic.backlog | std::views::transform(&group_backlog::group) |
                        std::ranges::to<std::vector>());
    for (const auto& group : topic.backlog)
      all.push_back({topic.name, group});
  }
  sort_backlog(all);
  table t{{{"TOPIC"},
           {"GROUP"},
           {"LAG", align::right},
           {"OLDEST", align::right},
           {"UNACKED", align::right},
           {"DEAD", align::right},
           {"UNDECIDED", align::right, overlong::goes_on, true}}};
  std::string lines;
  for (const auto& each : all) {
    const auto& g = each.group;
    const auto id = ids.at(each.topic).of(g.group);
    auto object = backlog_json(each);
    if (!id.empty())
      object["kafka_id"] = id;
    lines += json_line(object);
    const auto& queue = queues[each.topic];
    t.add({queue.empty() ? each.topic : "queue " + queue, group_text(g.group, id), lag_text(g),
           age_text(g.oldest), grouped(g.with_consumers), grouped(g.dead), grouped(g.undecided)});
  }
  print(c.json_wanted ? lines : t.empty() ? "No groups.\n" : t.text());
  return status::done;
}

} // namespace waybill::cli
