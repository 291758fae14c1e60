// The answers of net/api/overview. A row is the command line's object, with more behind it.
#pragma once

#include "net/admin/cluster.hpp"
#include "net/admin/edges.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/topics.hpp"
#include "net/api/answers/answers.hpp"

namespace waybill::api::shown {

// ---- Parts of every page ------------------------------------------------------------------------

struct missing_node {
  std::string_view node;
  wall_time since{};
};
struct dated {
  wall_time as_of{};
  std::vector<missing_node> missing;
};
WAYBILL_HAS_TABLE(dated);
struct total {
  std::uint64_t rows = 0;
};
WAYBILL_HAS_TABLE(total);
struct staleness {
  bool stale = false;
  wall_time as_of{};
};
struct rates {
  double in = 0, out = 0;
};

// ---- Rows ---------------------------------------------------------------------------------------

struct topic_row {
  topic_info topic;
  std::uint64_t ready = 0;
  wall_time oldest{};
  std::uint64_t dead = 0;
  shown::rates rates;
  std::uint64_t offline = 0, not_confirming = 0, under_replicated = 0;
  staleness late;
  std::optional<std::uint64_t> held_bytes;
  std::uint64_t unexamined = 0, undecided = 0;
};
WAYBILL_HAS_TABLE(topic_row);
struct group_row {
  std::string topic;
  group_backlog backlog;
  shown::rates rates;
  double dead_per_s = 0;
  std::optional<std::int64_t> empty_in_s;
  bool held_back = false;
  staleness late;
  std::uint64_t filtered = 0, rolled_back = 0;
  std::string queue{}, vhost{}; ///< as in `topic_info`
  std::string kafka_id{};
};
WAYBILL_HAS_TABLE(group_row);
struct partition_backlog {
  group_backlog group;
  double out_per_s = 0;
};
struct partition_row {
  std::string_view topic;
  partition_info partition;
  double in_per_s = 0;
  std::vector<partition_backlog> backlog;
  staleness late;
  std::optional<std::uint64_t> held_bytes;
};
WAYBILL_HAS_TABLE(partition_row);
struct books_row {
  std::string_view topic;
  std::uint32_t partition = 0;
  std::string_view verdict;
  wall_time checked{};
  std::optional<std::string_view> node{};
  std::optional<partition_books> books{};
  std::vector<std::string> faults{};
  std::vector<group_books> groups{};
  staleness late{};
};
WAYBILL_HAS_TABLE(books_row);
struct books_sum {
  std::uint64_t differ = 0, unread = 0, unchecked = 0, balance = 0;
  wall_time oldest_check{};
};
WAYBILL_HAS_TABLE(books_sum);
struct alarm_row {
  admin::node_alarm alarm;
  bool stale = false;
  std::string queue{}, vhost{}; ///< as in `topic_info`
  std::string kafka_id{};
};
WAYBILL_HAS_TABLE(alarm_row);
struct disk_space {
  std::uint64_t bytes = 0, free_bytes = 0, free_min_bytes = 0;
  std::optional<std::int64_t> full_in_s{};
};
struct process_usage {
  std::uint64_t memory_bytes = 0;
  double cpu_percent = 0;
  std::uint64_t connections = 0;
};
struct stop_verdict {
  bool can_stop = false;
  std::string says;
};
struct node_row {
  admin::node_load load;
  std::string_view version, http_address;
  std::optional<disk_space> disk;
  wall_time silent_since{};
  stop_verdict stop;
  staleness late;
  std::optional<process_usage> usage;
  bool awaits_finalize = false;
  std::uint32_t cluster_version_max = 0;
};
WAYBILL_HAS_TABLE(node_row);
struct reason_row {
  std::string_view why;
  std::optional<std::string> shape;
  std::string_view example;
  std::uint64_t letters = 0;
  wall_time first{}, last{};
};
WAYBILL_HAS_TABLE(reason_row);
struct consumer_row {
  std::string_view topic, group, consumer;
  std::uint64_t subscriptions = 0, prefetch = 0, unacked = 0;
  wall_time unacked_since{};
  bool silent = false;
  std::optional<std::string_view> node{}, protocol{}, user{}, address{};
  std::string queue{}, vhost{}; ///< as in `topic_info`
  std::string kafka_id{}, member{};
};
WAYBILL_HAS_TABLE(consumer_row);

// ---- Series -------------------------------------------------------------------------------------

struct flow_point {
  wall_time at{};
  shown::rates rates;
  std::optional<double> confirm_p99_ms;
};
struct series_point {
  wall_time at{};
  std::uint64_t ready = 0;
  std::int64_t oldest_s = 0;
  shown::rates rates;
  std::uint64_t dead = 0;
  bool whole = false;
};
WAYBILL_HAS_TABLE(series_point);
struct node_point {
  wall_time at{};
  std::uint64_t ready = 0;
  shown::rates rates;
  std::optional<double> confirm_p99_ms;
  std::uint64_t disk_free_bytes = 0;
  process_usage usage;
  bool whole = false;
};
WAYBILL_HAS_TABLE(node_point);

// ---- What single lists add to their pages -------------------------------------------------------

struct series_step {
  std::int64_t step_s = 0;
};
WAYBILL_HAS_TABLE(series_step);
struct series_kept {
  bool kept = false;
};
WAYBILL_HAS_TABLE(series_kept);
struct truncation {
  bool truncated = false;
};
WAYBILL_HAS_TABLE(truncation);
struct letter_total {
  std::uint64_t letters = 0;
};
WAYBILL_HAS_TABLE(letter_total);
struct count_progress {
  std::uint64_t read = 0, of = 0;
};
struct reason_counts {
  std::uint64_t letters = 0;
  wall_time counted{};
  std::optional<count_progress> counting{};
};
WAYBILL_HAS_TABLE(reason_counts);
struct unlisted_alarms {
  std::uint64_t unlisted = 0;
};
WAYBILL_HAS_TABLE(unlisted_alarms);
struct books_total {
  books_sum sum;
};
WAYBILL_HAS_TABLE(books_total);

// ---- The overview -------------------------------------------------------------------------------

struct alarm_counts {
  std::uint64_t critical = 0, warning = 0, notice = 0;
  raw_json worst;
};
struct overview {
  std::uint64_t topics = 0, partitions = 0, offline = 0, groups = 0, dead_letters = 0;
  shown::rates rates{};
  std::optional<double> confirm_p99_ms{};
  std::optional<std::vector<flow_point>> flow{};
  std::optional<alarm_counts> alarms{};
  books_sum books{};
  std::optional<admin::edge_summary> edges{};
  raw_json nodes{}, behind{};
};
WAYBILL_HAS_TABLE(overview);

} // namespace waybill::api::shown

namespace waybill::api {

void add_overview_schemas(admin::schema_set& to);

} // namespace waybill::api
