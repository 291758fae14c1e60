// Who leads, and who is in sync, as every node of a chaos run sees it; see workload.hpp. A node
// that was cut off may believe for a while that it still leads: of two leaders the later epoch
// counts.
#include "tests/chaos/workload.hpp"

#include <thread>

namespace waybill::chaos {

namespace {

using namespace std::chrono_literals;

constexpr milliseconds look_interval = 250ms;
constexpr milliseconds look_timeout = 1s;
constexpr milliseconds gap_max = 1s; ///< unseen for longer, it may not have led

/// Writes down each leadership when it begins, for a history may break off; and once more, whole,
/// when it is over.
class leaders_seen {
public:
  explicit leaders_seen(history_writer& story) : story_{story} {}
  ~leaders_seen() {
    for (const auto& [partition, last] : last_)
      story_.add(last);
  }

  void see(const partition_info& found) {
    if (found.state != "leading")
      return;
    const auto now = story_.now();
    leadership seen{.partition = found.number,
                    .epoch = found.epoch,
                    .first = now,
                    .last = now,
                    .leader = found.leader,
                    .in_sync = {}};
    for (const auto& each : found.in_sync)
      seen.in_sync += (seen.in_sync.empty() ? "" : ",") + each;
    const std::lock_guard lock{guard_};
    const auto [at, is_first] = last_.try_emplace(found.number, seen);
    auto& last = at->second;
    if (is_first)
      story_.add(seen);
    if (seen.epoch < last.epoch)
      return;
    if (seen.epoch == last.epoch && seen.leader == last.leader && seen.in_sync == last.in_sync &&
        now - last.last < gap_max) {
      last.last = now;
      return;
    }
    story_.add(last);
    story_.add(seen);
    last = std::move(seen);
  }

private:
  history_writer& story_;
  std::mutex guard_;
  std::map<std::uint32_t, leadership> last_; ///< by partition
};

} // namespace

void watch_leaders(workload& work) {
  leaders_seen seen{work.story};
  std::vector<std::thread> watchers;
  for (const auto& server : work.options.servers)
    watchers.emplace_back([&work, &seen, server] {
      // Each stays with its node. Otherwise all could move to one node, which is then cut off.
      client depot{server,
                   {.name = "watch",
                    .call_timeout = look_timeout,
                    .log = [](const auto&) {},
                    .learns_nodes = false}};
      while (!work.consumers_over) {
        try {
          for (const auto& each : depot.describe_topic(work.options.topic).partitions)
            seen.see(each);
        } catch (const client_error&) {
          // That node says nothing now; the others may.
        }
        std::this_thread::sleep_for(look_interval);
      }
    });
  for (auto& each : watchers)
    each.join();
}

} // namespace waybill::chaos
