// Measures the disk, asks the planner, and passes its plan to the leaders.
#include "actors/partition/supervising/space_manager.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/node/disk_monitor.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"

#include <algorithm>
#include <filesystem>

namespace waybill {

namespace {

/// A leader answers after one commit. One that has not by then has ended, perhaps with its node.
constexpr milliseconds space_request_timeout{3'000};
/// Requests under way; the next look asks for the rest.
constexpr std::size_t asking_max = 4'096;
/// From a plan until its space is free: a commit, a checkpoint and a step of tidying.
constexpr milliseconds plan_latency{4'000};
/// A plan walks the whole journal, so it is rare while nothing presses.
constexpr milliseconds plan_interval{5'000};
constexpr milliseconds history_reach_min = std::chrono::days{1};

} // namespace

space_manager::space_manager(partition_supervisor_state& all)
    : all_{all}, history_short_{alarms_of(*all.scope.self), "history-short", all.scope.node->node,
                                alarm_level::warning} {}

/// A disk that cannot be measured limits nothing. The rate of writing is forgotten slowly.
disk_space space_manager::measure_disk() {
  const auto& node = *all_.scope.node;
  const auto now = all_.scope.now().steady;
  const auto written = node.data->counters().bytes_written;
  if (const auto elapsed = now - looked_at_; elapsed >= milliseconds{400}) {
    const auto rate = (written - bytes_written_) / static_cast<std::uint64_t>(elapsed.count());
    incoming_ = std::max(incoming_ / 8 * 7, rate * plan_latency.count());
    looked_at_ = now;
    bytes_written_ = written;
  }
  std::error_code unknown;
  const auto free = node.data->disk_free();
  disk_space disk{.size = std::filesystem::space(node.label.data_dir, unknown).capacity,
                  .free = free ? *free : UINT64_MAX,
                  .free_min = free_bytes_min_of(node),
                  .incoming = incoming_};
  disk.is_needed = !is_short(disk) || is_needed_for_publishes();
  return disk;
}

/// Any other replica whose disk is full just leaves the in-sync set.
bool space_manager::is_needed_for_publishes() const {
  const auto& node = all_.scope.node->node;
  for (auto& [name, topic] : all_.topics.all())
    for (const auto& replica : topic.partitions)
      if (const auto* const record = replica.keeper().record();
          record != nullptr && !topic.is_in_trash() &&
          (record->leader.node == node ||
           (record->in_sync.size() <= topic.record.min_in_sync &&
            std::ranges::count(record->in_sync, node, &member_record::node) > 0)))
        return true;
  return !all_.scope.is_clustered();
}

bool space_manager::is_plan_due(const disk_space& disk, const std::vector<trash_usage>& trash) {
  const auto& node = *all_.scope.node;
  const auto counters = node.data->counters();
  const auto made = counters.generations + counters.generations_destroyed;
  return std::exchange(generations_made_, made) != made || is_short(disk) ||
         all_.scope.now().steady >= next_plan_at_ ||
         excess_of(trash, node.bounds.trash, disk) != trash_excess{};
}

void space_manager::look() {
  const auto& node = *all_.scope.node;
  const auto topics = all_.trash.staying();
  auto trash = node.data->trash();
  std::erase_if(trash, [this](const trash_usage& each) { // these count with their topic
    return all_.topics.in_trash().contains(each.partition.topic);
  });
  report(trash, topics);
  const auto disk = measure_disk();
  const auto now = all_.scope.now();
  if (history_short_.is_raised() && now.steady >= history_short_until_)
    history_short_.take_back("history reaches back a day again, or as far as its topics ask");
  const deleted_topic_limits most{node.bounds.partitions.partitions_total_max,
                                  trash_bytes_max(node.bounds.trash, disk),
                                  !node.coordinator_up || all_.topics.is_in_doubt()};
  auto leaving = plan_departures(topics, most, now.wall);
  std::ranges::copy(evictable_topics(topics, most, leaving), std::back_inserter(trash));
  for (const auto& each : node.data->refused_history())
    cut_history(each.partition, each.history_end);
  if (is_plan_due(disk, trash)) {
    auto journal = node.data->usage();
    history_bytes_ = 0;
    for (const auto& generation : journal)
      for (const auto& each : generation.shares)
        history_bytes_ += each.history_bytes;
    keep_unreachable(journal, trash);
    const auto plan = plan_space(journal, trash, node.bounds, disk);
    next_plan_at_ = now.steady + (plan.empty() ? plan_interval : milliseconds{0});
    for (const auto& [partition, end] : plan.cuts)
      cut_history(partition, end);
    evict(plan.evictions, disk, leaving);
  }
  for (const auto& each : all_.trash.let_go(std::move(leaving)))
    if (each.cause != departure_cause::expired)
      count_eviction(
          "the deleted topic " + each.name,
          as_trash_item(*std::ranges::find(topics, each.id, &deleted_topic::id)).item.cause);
}

/// Only a leader can let go, so the plan must find its space elsewhere.
void space_manager::keep_unreachable(std::vector<generation_usage>& journal,
                                     std::vector<trash_usage>& trash) {
  std::erase_if(failed_at_, [now = all_.scope.now().steady](const auto& each) {
    return each.second + plan_interval <= now;
  });
  const auto is_unreachable = [this](partition_id partition) {
    return all_.leaders.find(partition) == nullptr || failed_at_.contains(partition);
  };
  for (auto& generation : journal)
    for (auto& each : generation.shares)
      if (is_unreachable(each.partition))
        each.firm_bytes +=
            std::exchange(each.history_bytes, 0) + std::exchange(each.trash_bytes, 0);
  std::erase_if(trash, [&](const trash_usage& each) {
    return each.item.id != 0 && is_unreachable(each.partition);
  });
}

void space_manager::cut_history(partition_id partition, message_offset end) {
  ask(partition, {.what = trash_request::kind::cut_history, .offsets = {{}, end}},
      [this, partition](const trash_result& done) {
        if (done.history_reach)
          note_reach(partition, *done.history_reach);
      });
}

void space_manager::note_reach(partition_id partition, milliseconds reach) {
  ++cuts_;
  if (reach >= history_reach_min)
    return;
  history_short_until_ =
      std::max(history_short_until_, all_.scope.now().steady + history_reach_min - reach);
  if (!history_short_.is_raised())
    history_short_.raise(
        "the history of " + all_.topics.subject_of(partition) + " was shortened to " +
        to_string(limit_value{milliseconds{std::chrono::ceil<std::chrono::seconds>(reach)}}) +
        ", because this node is short of disk space or has reached storage.history-bytes");
}

void space_manager::evict(const std::vector<trash_eviction>& evictions, const disk_space& disk,
                          std::vector<departure>& leaving) {
  const auto asked_before = std::exchange(asked_, {});
  const auto cause =
      disk.free / 2 < disk.free_min ? departure_cause::disk_short : departure_cause::too_large;
  for (const auto& [of, offsets] : evictions) {
    if (const auto id = of.partition.topic; of.item.id == 0) {
      const auto& deletion = all_.topics.find(id)->record.deletion;
      leaving.push_back(
          {id, deletion.value_or(topic_deletion{}).name, all_.scope.now().wall, cause});
      continue;
    }
    asked_.emplace(of.partition, of.item.id);
    if (!asked_before.contains({of.partition, of.item.id})) // it is planned until a checkpoint
      count_eviction(all_.topics.subject_of(of.partition), of.item.cause);
    ask(of.partition, {.what = trash_request::kind::evict, .item = of.item.id, .offsets = offsets},
        [](const trash_result&) {});
  }
}

void space_manager::count_eviction(const std::string& subject, discard_cause cause) {
  ++evictions_;
  if (!is_routine(cause))
    tell_event(*all_.scope.self, {"trash-evicted", all_.scope.node->node, alarm_level::notice,
                                  "messages of " + subject +
                                      " leave the trash early: it has reached its limits, or "
                                      "the disk is short of space"});
}

void space_manager::ask(partition_id partition, const trash_request& request,
                        const std::function<void(const trash_result&)>& then) {
  const auto* const led = all_.leaders.find(partition);
  if (led == nullptr || asking_ >= asking_max)
    return;
  ++asking_;
  when_answered<trash_result>(
      all_.scope.self->request(led->leader, space_request_timeout, atom::trash_v, request),
      [this, partition, then](const result<trash_result>& done) {
        --asking_;
        if (done)
          then(*done);
        else
          failed_at_[partition] = all_.scope.now().steady;
      });
}

void space_manager::report(const std::vector<trash_usage>& items,
                           const std::vector<deleted_topic>& topics) const {
  trash_metrics sums{.topics = topics.size(),
                     .evictions = evictions_,
                     .history_bytes = history_bytes_,
                     .history_cuts = cuts_};
  for (const auto& each : items) {
    sums.messages[std::string{cause_name(each.item.cause)}] +=
        each.item.messages + each.item.dead_letters;
    sums.bytes += each.item.bytes;
  }
  for (const auto& each : topics)
    if (const auto& why = all_.topics.find(each.id)->record.deletion; why && each.bytes_here > 0) {
      sums.messages[why->cause] += why->messages + why->dead_letters;
      sums.bytes += each.bytes_here;
    }
  all_.scope.node->figures->tell(std::move(sums));
}

} // namespace waybill
