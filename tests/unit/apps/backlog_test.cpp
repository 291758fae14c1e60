// All groups at a glance: which come first, and how old is told.
#include "apps/waybill/group/backlog.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::cli;
using namespace std::chrono_literals;

namespace {

constexpr wall_time noon{1'767'268'800'000ms};

backlog_line line(const std::string& topic, const std::string& group, std::uint64_t waiting,
                  wall_time oldest = {}) {
  group_backlog g;
  g.group = group;
  g.waiting = waiting;
  g.oldest = oldest;
  return {topic, g};
}

} // namespace

TEST_CASE("the group whose oldest message has waited longest comes first") {
  std::vector<backlog_line> all{line("a", "done", 0), line("a", "busy", 90'000, noon - 2s),
                                line("b", "stuck", 3, noon - 72h), line("a", "old-node", 5)};
  sort_backlog(all);
  std::vector<std::string> groups;
  for (const auto& each : all)
    groups.push_back(each.group.group);
  CHECK(groups == std::vector<std::string>{"stuck", "busy", "old-node", "done"});
}

TEST_CASE("an age is told in whole ones of its largest unit") {
  CHECK(age_text({}, noon) == "-");
  CHECK(age_text(noon + 1s, noon) == "0s"); // another clock's
  CHECK(age_text(noon - 59'999ms, noon) == "59s");
  CHECK(age_text(noon - 60s, noon) == "1m");
  CHECK(age_text(noon - 47h - 59min, noon) == "47h");
  CHECK(age_text(noon - 72h, noon) == "3d");
}
