// Keeps the figures of leaders, alarms, peers and the disk, and copies them out for readers.
#include "actors/figures/figures_board.hpp"

#include "actors/figures/amqp_metrics.hpp"
#include "actors/figures/connection_registry.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/kafka_metrics.hpp"
#include "actors/rules/books/ledger.hpp"
#include "storage/model/memory_pool.hpp"
#include "storage/model/trash.hpp"

namespace waybill {

namespace {

constexpr milliseconds example_again{10'000};  ///< of one bucket
constexpr std::size_t example_bytes_max = 120; ///< of OpenMetrics' 128 characters for name and text
constexpr std::size_t faults_kept_max = 10;    ///< of one audit

wall_time now() {
  return std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
}

} // namespace

figures_board::figures_board()
    : memory{std::make_shared<node_memory>()}, edges{std::make_shared<edge_counters>()},
      clients{std::make_shared<connection_registry>()}, amqp{std::make_shared<amqp_metrics>()},
      kafka{std::make_shared<kafka_metrics>()} {}

void figures_board::confirmed(std::string_view topic, std::uint32_t partition, message_offset first,
                              microseconds took) {
  confirms_.add(took);
  example(stage::confirm, topic, partition, first, took, now());
}

void figures_board::example(stage until, std::string_view topic, std::uint32_t partition,
                            message_offset which, microseconds took, wall_time at) {
  took = std::max(took, microseconds{0});
  const auto kind = static_cast<std::size_t>(until);
  const auto bucket =
      until == stage::confirm ? bucket_of<quick_ends>(took) : bucket_of<slow_ends>(took);
  auto& last = exampled_[kind][bucket];
  if (at.time_since_epoch() - milliseconds{last.load(std::memory_order_relaxed)} < example_again)
    return;
  last.store(at.time_since_epoch().count(), std::memory_order_relaxed);
  auto id = message_id(topic, partition, which);
  if (id.size() > example_bytes_max)
    return;
  const std::lock_guard lock{guard_};
  others_.examples[kind][bucket] = slow_example{std::move(id), took, at};
}

/// An alarm that is raised again still counts once.
void figures_board::tell(const alarm_report& what) {
  const std::lock_guard lock{guard_};
  const auto standing = std::pair{what.name, what.subject};
  if (const auto known = alarms_.extract(standing)) {
    const auto found = others_.alarms.find({what.name, known.mapped()});
    if (--found->second == 0)
      others_.alarms.erase(found);
  }
  if (!what.raised)
    return;
  alarms_.emplace(standing, what.level);
  ++others_.alarms[{what.name, what.level}];
}

void figures_board::tell(const disk_figures& now) {
  const std::lock_guard lock{guard_};
  others_.disk = now;
}

void figures_board::tell(trash_metrics now) {
  const std::lock_guard lock{guard_};
  others_.trash = std::move(now);
}

void figures_board::tell_peer(const std::string& node, bool is_reachable) {
  const std::lock_guard lock{guard_};
  auto& peer = others_.peers[node];
  if (std::exchange(peer.is_reachable, is_reachable) != is_reachable)
    peer.lost = is_reachable ? wall_time{} : now();
}

void figures_board::forget_peer(const std::string& node) {
  const std::lock_guard lock{guard_};
  others_.peers.erase(node);
}

void figures_board::tell_clock(const std::string& node, milliseconds ahead) {
  const std::lock_guard lock{guard_};
  if (const auto peer = others_.peers.find(node); peer != others_.peers.end())
    peer->second.clock_ahead = ahead;
}

void figures_board::set_backups(std::vector<backup_status> all) {
  const std::lock_guard lock{guard_};
  others_.backups = std::move(all);
}

void figures_board::answered(const std::string& route, unsigned status) {
  const std::lock_guard lock{guard_};
  ++others_.http_requests[{route, status}];
}

void figures_board::checked(partition_id partition) {
  const std::lock_guard lock{guard_};
  for (auto found = led_.lower_bound({partition, 0});
       found != led_.end() && found->first.first == partition; ++found)
    found->second.checked = now();
}

void figures_board::audited(partition_id partition, books_check found) {
  if (found.books) {
    auto brief = std::make_shared<audited_partition>(*found.books);
    brief->faults.resize(std::min(brief->faults.size(), faults_kept_max));
    brief->epochs = std::vector<epoch_begin>{};
    brief->mark = {};
    found.books = std::move(brief);
  }
  const std::lock_guard lock{guard_};
  for (auto led = led_.lower_bound({partition, 0});
       led != led_.end() && led->first.first == partition; ++led) {
    auto all = led->second.books ? *led->second.books : books_checks{};
    std::erase_if(all, [&](const books_check& each) { return each.node == found.node; });
    all.push_back(found);
    led->second.books = std::make_shared<const books_checks>(std::move(all));
  }
}

void figures_board::forget(topic_id topic) {
  const std::lock_guard lock{guard_};
  others_.past.erase(topic);
}

board_view figures_board::view() const {
  const std::lock_guard lock{guard_};
  auto all = others_;
  all.partitions.reserve(led_.size());
  for (const auto& [key, each] : led_)
    if (!is_trash_topic_name(each.figures->topic))
      all.partitions.push_back({key.first, each.figures, each.checked, each.books});
  return all;
}

figures_board::led_count figures_board::led() const {
  const std::lock_guard lock{guard_};
  led_count count;
  const topic_id* last = nullptr;
  for (const auto& [key, each] : led_) {
    if (is_trash_topic_name(each.figures->topic))
      continue;
    ++count.partitions;
    if (const auto& topic = key.first.topic; !last || *last != topic) {
      ++count.topics;
      last = &topic;
    }
  }
  return count;
}

figures_board::place_key figures_board::begin(partition_id partition, std::string topic) {
  auto first = std::make_shared<partition_figures>();
  first->topic = std::move(topic);
  const std::lock_guard lock{guard_};
  const place_key key{partition, ++others_.leaderships};
  led_.emplace(key, place{std::move(first), now()});
  return key;
}

void figures_board::put(const place_key& where, partition_figures now) {
  auto next = std::make_shared<const partition_figures>(std::move(now));
  const std::lock_guard lock{guard_};
  led_.at(where).figures.swap(next); // the old figures are freed after the lock
}

/// Counts since the leader's last report are lost: at most a second's worth.
void figures_board::end(const place_key& where) {
  const std::lock_guard lock{guard_};
  const auto last = led_.extract(where).mapped().figures;
  others_.took += last->took;
  auto& known = others_.past[where.first.topic];
  auto next = known ? std::make_shared<past_topic>(*known) : std::make_shared<past_topic>();
  next->counted += last->counted;
  for (const auto& [group, each] : last->groups)
    next->groups[group] += each.counted;
  known = std::move(next);
}

} // namespace waybill
