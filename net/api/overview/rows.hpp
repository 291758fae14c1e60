// The items of the lists. Each is the command line's object, by the same writer, with more behind.
#pragma once

#include "net/api/answers/overview.hpp"
#include "net/api/overview/glance.hpp"

namespace waybill::api {

/// To a hundredth.
[[nodiscard]] double shown_rate(double each_second);

[[nodiscard]] shown::process_usage usage_of(const node_usage& usage);

/// What a caller sees of a topic.
struct topic_totals {
  topic_totals(const glance& by, const pictured_topic& topic);

  std::uint64_t groups = 0;
  std::uint64_t ready = 0;      ///< of the group that has most
  std::uint64_t unexamined = 0; ///< of that group
  std::uint64_t dead = 0, held = 0, undecided = 0;
  std::optional<std::uint64_t> held_bytes = 0; ///< none: not known of some partition
  wall_time oldest{};
  double out = 0;
  std::uint64_t offline = 0, not_confirming = 0, under_replicated = 0; ///< partitions
};

/// The worst first.
enum class books_verdict : std::uint8_t { differ, unread, unchecked, balance };
inline constexpr std::array<const char*, 4> books_verdicts{"differ", "unread", "unchecked",
                                                           "balance"};

/// The words of each standing alarm `books-differ`, by its partition's name. A leader compares its
/// replicas' books as they go, so it may know of a difference that no audit has seen.
using disputes = std::multimap<std::string, std::string>;
[[nodiscard]] disputes disputes_in(const cluster_picture& picture);

/// The audit that speaks for a partition: of its worst replica, or else the newest.
struct last_audit {
  last_audit(const disputes& standing, const pictured_topic& topic, const partition_report& of);

  books_verdict verdict = books_verdict::unchecked;
  const books_check* check = nullptr; ///< null: it is unchecked
  std::vector<std::string> disputed;  ///< the partition's share of `standing`
};

[[nodiscard]] json topic_row(const glance& by, const pictured_topic& topic);
[[nodiscard]] json group_row(const glance& by, const pictured_topic& topic,
                             const pictured_group& group);
[[nodiscard]] json partition_row(const glance& by, const pictured_topic& topic,
                                 const pictured_partition& partition);
[[nodiscard]] json books_row(const disputes& standing, const pictured_topic& topic,
                             const pictured_partition& partition);
[[nodiscard]] json alarm_row(const glance& by, const pictured_node& node,
                             const alarm_report& alarm);
/// In the order of the picture's nodes. Takes a walk over all partitions for each node.
[[nodiscard]] json node_rows(const cluster_picture& picture);

} // namespace waybill::api
