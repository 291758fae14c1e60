// The board where the parts of a node leave their figures, so that readers need not ask any actor.
// A leader leaves its figures once a second, and only if something has happened. So a scrape costs
// the same whether or not the node is at work. Source: docs/monitoring.md.
//
// Counters belong to a node. A leadership's counts stay in the sums when it ends. A falling sum
// would look like a restarted node, and spoil the rates made of it.
#pragma once

#include "actors/figures/partition_figures.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "storage/model/error.hpp"
#include "storage/model/shipping.hpp"
#include "storage/store.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

// Only declared, because this header is installed and theirs are not.
struct amqp_metrics;
struct kafka_metrics;
class connection_registry;
class edge_counters;
struct node_memory;

/// The storage writer's figures, reported once a second.
struct disk_figures {
  store_statistics store;
  std::uint64_t free_bytes = 0;
  std::uint64_t pending_bytes = 0; ///< that wait to be written
};

/// The trash and the history of this node's replicas, as of their newest checkpoints.
struct trash_metrics {
  std::map<std::string, std::uint64_t> messages{}; ///< with dead letters, by cause
  std::uint64_t bytes = 0;
  std::uint64_t topics = 0; ///< deleted ones, with or without a replica here
  std::uint64_t evictions = 0;
  std::uint64_t history_bytes = 0, history_cuts = 0;
};

struct peer_figures {
  bool is_reachable = false;
  std::optional<milliseconds> clock_ahead{}; ///< ahead of this node's clock; none: not known
  wall_time lost{}; ///< when it ceased to be reachable; the clock's epoch: it has not
};

/// A message that serves as the example of its bucket in a histogram.
struct slow_example {
  std::string message; ///< its id
  microseconds took{};
  wall_time at{};
};
/// By bucket; a histogram with fewer buckets leaves the last ones empty.
using slow_examples = std::array<std::optional<slow_example>, quick_histogram::size>;
static_assert(slow_histogram::size <= quick_histogram::size);

/// The durations whose buckets name a message: until it was confirmed, delivered, settled.
enum class stage : std::uint8_t { confirm, delivery, settle };
template <class Each>
using by_stage = std::array<Each, 3>;

enum class audit_verdict : std::uint8_t { balance, differ, unread };
inline constexpr std::array<std::string_view, 3> verdict_names{"balance", "differ", "unread"};

/// The counts of one topic's ended leaderships on this node.
struct past_topic {
  topic_counters counted;
  std::map<std::string, group_counters, std::less<>> groups;
};

/// Everything at one moment.
struct board_view {
  struct led {
    partition_id partition;
    std::shared_ptr<const partition_figures> figures;
    wall_time checked{}; ///< the last audit of its books, or else the start of its leadership
    std::shared_ptr<const books_checks> books{}; ///< null: none in this leadership
  };
  std::vector<led> partitions; ///< by topic
  std::map<topic_id, std::shared_ptr<const past_topic>> past;
  leader_durations took;         ///< with ended leaderships, of deleted topics too
  std::uint64_t leaderships = 0; ///< that have begun
  std::map<std::pair<std::string, alarm_level>, std::uint64_t> alarms; ///< that stand, by name
  std::map<std::string, peer_figures> peers;
  std::optional<disk_figures> disk; ///< none: the store is being opened
  std::map<std::pair<std::string, unsigned>, std::uint64_t> http_requests; ///< by route and status
  by_stage<slow_examples> examples;
  std::vector<backup_status> backups;
  trash_metrics trash;
};

/// Any thread; no call waits for another actor.
class figures_board {
public:
  figures_board();

  const wall_time started =
      std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());

  // ---- Counted as it happens --------------------------------------------------------------------
  shared_histogram syncs;                    ///< synced writes of the journal
  shared_histogram http_answers;             ///< from a request until its answer was there
  std::atomic<std::uint64_t> lost{0};        ///< messages that the lists of losses name
  std::atomic<std::uint64_t> connections{0}; ///< of clients
  std::atomic<std::uint64_t> http_connections{0};
  std::atomic<std::uint64_t> producers{0}, consumers{0}; ///< sessions
  /// Partitions with a copy here: those led by another node, and those without a leader as far as
  /// this node knows.
  std::atomic<std::uint64_t> following{0}, offline{0};
  std::atomic<std::uint64_t> topics{0}, partitions{0}; ///< that this node knows
  std::atomic<bool> coordinator_up{true};
  std::atomic<std::int64_t> page_took{0}; ///< the last writing of the metrics, in microseconds
  std::array<std::atomic<std::uint64_t>, verdict_names.size()> audits{};
  std::array<std::atomic<std::uint64_t>, 256> refused{}; ///< requests of producers, by `ec`
  const std::shared_ptr<node_memory> memory;
  const std::shared_ptr<edge_counters> edges;
  const std::shared_ptr<connection_registry> clients;
  const std::shared_ptr<amqp_metrics> amqp;
  const std::shared_ptr<kafka_metrics> kafka;

  /// A batch was confirmed to its producer, `took` after it came. `first`: its first message.
  void confirmed(std::string_view topic, std::uint32_t partition, message_offset first,
                 microseconds took);
  /// Offers a message as the example of its bucket. Each bucket keeps one in ten seconds; any other
  /// costs only a comparison.
  void example(stage until, std::string_view topic, std::uint32_t partition, message_offset which,
               microseconds took, wall_time at);
  [[nodiscard]] quick_histogram confirms() const noexcept { return confirms_.read(); }

  // ---- Told now and then ------------------------------------------------------------------------
  void tell(const alarm_report& what);
  void tell(const disk_figures& now);
  void tell(trash_metrics now);
  void tell_peer(const std::string& node, bool is_reachable);
  /// The node has been removed from the cluster.
  void forget_peer(const std::string& node);
  void tell_clock(const std::string& node, milliseconds ahead);
  void set_backups(std::vector<backup_status> all);
  /// A request over HTTP was answered. `route`: out of a fixed list.
  void answered(const std::string& route, unsigned status);
  /// The books of a partition that is led here were audited.
  void checked(partition_id partition);
  /// The outcome of an audit, whoever asked for it. It replaces that of the same replica.
  void audited(partition_id partition, books_check found);
  /// The topic is deleted.
  void forget(topic_id topic);

  [[nodiscard]] board_view view() const;
  /// Partitions that this node leads, and of how many topics.
  struct led_count {
    std::uint64_t partitions = 0, topics = 0;
  };
  [[nodiscard]] led_count led() const;

private:
  friend class leader_place;
  using place_key = std::pair<partition_id, std::uint64_t>; ///< with the leadership's number
  struct place {
    std::shared_ptr<const partition_figures> figures;
    wall_time checked{};
    std::shared_ptr<const books_checks> books{};
  };
  [[nodiscard]] place_key begin(partition_id partition, std::string topic);
  void put(const place_key& where, partition_figures now);
  void end(const place_key& where);

  shared_histogram confirms_;
  /// When each bucket got its example, in milliseconds.
  by_stage<std::array<std::atomic<std::int64_t>, quick_histogram::size>> exampled_{};
  mutable std::mutex guard_; ///< guards the rest; held only while copying
  std::map<place_key, place> led_;
  std::map<std::pair<std::string, std::string>, alarm_level> alarms_; ///< by name and subject
  board_view others_;                                                 ///< all but `partitions`
};

/// A leader's place on the board, as long as it leads.
class leader_place {
public:
  leader_place(std::shared_ptr<figures_board> on, partition_id partition, std::string topic)
      : on_{std::move(on)}, key_{on_->begin(partition, std::move(topic))} {}
  ~leader_place() { on_->end(key_); }
  leader_place(const leader_place&) = delete;
  leader_place& operator=(const leader_place&) = delete;
  void put(partition_figures now) const { on_->put(key_, std::move(now)); }

private:
  std::shared_ptr<figures_board> on_;
  figures_board::place_key key_;
};

} // namespace waybill
