// The administrative calls of `Session` in net/waybill.capnp, which documents them. Each request
// names its answer type. How to add one: docs/internals/calls.md.
#pragma once

#include "net/model/audits.hpp"
#include "net/model/browsing.hpp"
#include "net/model/cluster.hpp"
#include "net/model/dead_letters.hpp"
#include "net/model/groups.hpp"
#include "net/model/request.hpp"
#include "net/model/topics.hpp"
#include "net/model/transactions.hpp"
#include "net/model/trash.hpp"
#include "net/model/users.hpp"

namespace waybill::model {

// ---- Topics -------------------------------------------------------------------------------------

struct create_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  std::uint32_t partitions = 0;
  retention_change retention;
  replication_choice replication;
};
struct set_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  retention_change retention;
  std::uint32_t replicas = 0; ///< 0: unchanged
  bool allow_single_replica = false;
  milliseconds if_keep{}; ///< unless 0, nothing changes if the topic has another `keep`
};
struct create_topic_with_request {
  WAYBILL_ANSWERED_BY(none);
  create_topic_request topic;
  kafka_topic_options kafka;
};
struct grow_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  growth_options growth;
};

struct set_kafka_options_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  kafka_topic_change change;
};
// These two have settings that a node of release 0.3.0 would store, and not obey.
struct create_topic_with_settings_request {
  WAYBILL_ANSWERED_BY(none);
  create_topic_with_request plain;
};
struct set_topic_settings_request {
  WAYBILL_ANSWERED_BY(none);
  set_kafka_options_request plain;
};
struct list_topics_request {
  WAYBILL_ANSWERED_BY(std::vector<topic_info>);
};
struct describe_topic_request {
  WAYBILL_ANSWERED_BY(topic_info);
  std::string name;
};
struct delete_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
};
struct purge_topic_request {
  WAYBILL_ANSWERED_BY(purged);
  std::string topic;
  std::uint32_t partition = 0;
  std::string group;
  message_offset before;
  bool dry_run = false;
};
struct close_outcome {
  enum class state : std::uint8_t { closed, not_empty };
  state now = state::not_empty;
};
struct close_if_empty_request {
  WAYBILL_ANSWERED_BY(close_outcome);
  std::string topic;
  std::uint32_t partition = 0;
};
struct release_producer_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, producer;
};
struct leading_node {
  std::string name, address;
  std::vector<std::uint32_t> partitions;
};
struct leader_list {
  topic_id topic;
  std::vector<leading_node> nodes;
};
struct find_leaders_request {
  WAYBILL_ANSWERED_BY(leader_list);
  std::string topic;
};

// ---- Groups -------------------------------------------------------------------------------------

struct list_groups_request {
  WAYBILL_ANSWERED_BY(std::vector<group_info>);
  std::string topic;
};
struct set_group_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, group;
  policy_change policy;
};
struct configure_group_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, group;
  policy_change policy;
  bool keep_filter = false;     ///< an existing group with another filter is refused, not changed
  bool only_if_default = false; ///< a group whose policy somebody has set stays as it is
};
struct set_group_settings_request {
  WAYBILL_ANSWERED_BY(none);
  configure_group_request plain;
};
struct delete_group_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, group;
};
struct saw_dropped_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, group;
};
struct seek_group_request {
  WAYBILL_ANSWERED_BY(sought);
  std::string topic, group;
  std::uint32_t partition = 0;
  /// One of the two is set; none, if the client has sent a kind of target that is not known here.
  std::optional<seek_to> target, dry_run_target;
  bool for_good = false;
};
struct explain_group_request {
  WAYBILL_ANSWERED_BY(std::vector<group_finding>);
  std::string topic, group;
};

// ---- Transactions -------------------------------------------------------------------------------

struct message_decision {
  message_offset offset;
  log_position entry;
  bool commit = false; ///< else it is rolled back
};
struct refused_decision {
  std::uint32_t index = 0; ///< in the request
  failure why;
};
struct decide_answer {
  std::vector<refused_decision> refused; ///< all other decisions hold
};
struct decide_request {
  WAYBILL_ANSWERED_BY(decide_answer);
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<message_decision> decisions;
};
struct undecided_message {
  message_offset offset;
  log_position entry;
  std::string group, id, user;
  wall_time prepared{};
  milliseconds age{};
  bool is_part = false, is_in_doubt = false;
  std::uint64_t producer_id = 0;
};
struct undecided_messages {
  std::vector<undecided_message> transactions;
  message_offset next;
  bool more = false;
};
struct list_undecided_request {
  WAYBILL_ANSWERED_BY(undecided_messages);
  std::string topic;
  std::uint32_t partition = 0;
  std::string group; ///< empty: all
  milliseconds older{};
  message_offset from;
  std::uint32_t most = 0;
};

// ---- Dead letters -------------------------------------------------------------------------------

struct stored_dead_letter {
  dead_letter_info info; ///< without headers and body
  std::string message;   ///< serialised; empty unless bodies were asked for
};
struct dead_letter_page {
  std::vector<stored_dead_letter> letters;
  message_offset next;
  bool more = false;
};
struct list_dead_letters_request {
  WAYBILL_ANSWERED_BY(dead_letter_page);
  std::string topic, group;
  std::uint32_t partition = 0;
  message_offset from;
  std::uint32_t most = 0;
  bool with_bodies = false;
};
struct dead_letter_selection {
  std::string topic, group;
  std::uint32_t partition = 0;
  std::vector<message_offset> offsets;
};
/// The first three lists are in the same order.
struct moved_dead_letters {
  std::vector<message_offset> removed, offsets;
  std::vector<std::uint32_t> partitions;
  std::vector<letter_left> left;
};
struct redrive_dead_letters_request {
  WAYBILL_ANSWERED_BY(moved_dead_letters);
  dead_letter_selection letters;
};
struct purge_dead_letters_request {
  WAYBILL_ANSWERED_BY(moved_dead_letters);
  dead_letter_selection letters;
};
struct release_dead_letters_request {
  WAYBILL_ANSWERED_BY(moved_dead_letters);
  dead_letter_selection letters;
};
struct transfer_dead_letters_request {
  WAYBILL_ANSWERED_BY(moved_dead_letters);
  dead_letter_selection letters;
  std::string to_topic;
  std::optional<std::uint32_t> to_partition;
};

// ---- Audits, traces and browsing ----------------------------------------------------------------

struct running_audit {
  std::uint64_t number = 0;
  audit_progress read;
};
/// One of the two is set.
struct audit_state {
  std::optional<partition_books> books;
  std::optional<running_audit> running;
};
struct audit_request {
  WAYBILL_ANSWERED_BY(audit_state);
  std::string topic;
  std::uint32_t partition = 0;
  std::string node;
  std::uint64_t number = 0;
  bool all_terms = true; ///< false from a client that knows no filters and transactions
  bool has_compacted_term = true;

  /// An audit ends with its leader, so the repeat begins another.
  void refused(ec code) { number = code == ec::not_leader ? 0 : number; }
};
struct gateway_report {
  std::string protocol;
  gateway_counts counts;
};
/// `node_edges`, with protocols and reasons by name.
struct edge_report {
  std::string node, why_unknown;
  wall_time since{};
  std::vector<gateway_report> gateways;
  std::vector<std::pair<std::string, std::uint64_t>> dropped;
  std::vector<std::pair<std::string, std::uint64_t>> restored{};
};
[[nodiscard]] edge_report report_of(const node_edges& edges);
/// Protocols and reasons that only a newer node knows are left out.
[[nodiscard]] node_edges edges_of(const edge_report& report);
struct audit_edges_request {
  WAYBILL_ANSWERED_BY(std::vector<edge_report>);
};
struct verify_request {
  WAYBILL_ANSWERED_BY(verification);
  receipt of;
};
struct trace_request {
  WAYBILL_ANSWERED_BY(message_trace);
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
};
struct find_messages_request {
  WAYBILL_ANSWERED_BY(key_search);
  std::string topic;
  std::uint32_t partition = 0;
  std::string key;
  std::uint32_t most = 0;
  log_index before;
};
struct batch_entry {
  message_offset offset;
  std::uint32_t position = 0; ///< in the batch
};
struct browsed_batch {
  std::uint32_t partition = 0;
  std::string batch; ///< as it is stored; empty if only positions were asked for
  wall_time published{};
  std::vector<batch_entry> messages;
  epoch written;
  bool is_redriven = false;
  topic_id topic;
  std::uint64_t epoch_mark = 0;
};
struct browse_filter_error {
  message_offset offset;
  std::string reason;
};
/// Messages with the same `message_discard`.
struct browsed_discard {
  std::string group, cause;
  std::vector<offset_range> messages;
};
struct browsed_batches {
  std::vector<browsed_batch> batches;
  message_offset first, next, end;
  std::vector<offset_range> gone, settled;
  bool maybe_unread = false;
  std::vector<group_standing> groups;
  std::vector<offset_range> undecided{}, rolled_back{}, unknown{}; ///< of prepared messages
  std::vector<browse_filter_error> filter_errors{};
  std::vector<log_position> entries{};
  std::vector<browsed_discard> discarded{};
};
struct browse_request {
  WAYBILL_ANSWERED_BY(browsed_batches);
  std::string topic;
  std::uint32_t partition = 0;
  browse_question question;
  bool accepts_compressed = false;
  bool accepts_uncommitted = true; ///< false from a client that knows no transactions
};
struct browse_filtered_request {
  WAYBILL_ANSWERED_BY(browsed_batches);
  browse_request browse; ///< its question's `filter` is not sent
  std::string filter;
};

// ---- The cluster --------------------------------------------------------------------------------

struct list_nodes_request {
  WAYBILL_ANSWERED_BY(std::vector<node_info>);
};
struct find_nodes_request {
  WAYBILL_ANSWERED_BY(std::vector<node_info>);
};
struct node_stats_request {
  WAYBILL_ANSWERED_BY(node_stats);
  bool reset_memory_peak = false;
};
struct finalize_request {
  WAYBILL_ANSWERED_BY(none);
  bool dry_run = false;
};
struct set_membership_request {
  WAYBILL_ANSWERED_BY(none);
  std::string node;
  std::string state; ///< as `node_info::membership`
};
struct move_partition_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<std::string> nodes;
};
struct force_leader_request {
  WAYBILL_ANSWERED_BY(forced_info);
  std::string topic;
  std::uint32_t partition = 0;
  std::string node;
};
struct adopt_request {
  WAYBILL_ANSWERED_BY(adoption_info);
  adoption_wish options;
};
struct describe_amqp_request {
  WAYBILL_ANSWERED_BY(amqp_info);
};
struct alarms_request {
  WAYBILL_ANSWERED_BY(alarm_list);
  wall_time started{};
  std::uint64_t after = 0;
  milliseconds wait{};
};
struct tell_alarms_request {
  WAYBILL_ANSWERED_BY(none);
  std::string source;
  std::vector<alarm_info> alarms;
  milliseconds stays{};
};

// ---- Users --------------------------------------------------------------------------------------

struct list_users_request {
  WAYBILL_ANSWERED_BY(user_list);
};
struct change_user_request {
  WAYBILL_ANSWERED_BY(updated_user);
  enum class action : std::uint8_t { set, add, remove };
  std::string name;
  action what = action::set;
  user_update update;
};
struct password_verdict {
  bool matches = false;
};
struct check_password_request {
  WAYBILL_ANSWERED_BY(password_verdict);
  std::string user, password;
};
struct ban_node_request {
  WAYBILL_ANSWERED_BY(none);
  std::string node;
  bool banned = false;
};

// ---- The trash ----------------------------------------------------------------------------------

struct list_trash_request {
  WAYBILL_ANSWERED_BY(trash_listing);
  std::string topic; ///< empty: all
};
struct restore_step {
  restored_item done;
  bool has_more = false;
  message_offset next{};
};
struct restore_topic_request {
  WAYBILL_ANSWERED_BY(restore_step);
  std::string topic;
  topic_id id;
  restore_choice how;
};
struct restore_item_request {
  WAYBILL_ANSWERED_BY(restore_step);
  std::string topic, group;
  std::uint32_t partition = 0;
  std::uint64_t number = 0;
  message_offset from;
  restore_choice how;
};
struct empty_trash_request {
  WAYBILL_ANSWERED_BY(emptied_trash);
  std::string topic;
};
struct list_all_topics_request {
  WAYBILL_ANSWERED_BY(std::vector<topic_info>);
};
// Each of the following extends a plain request, and has a method of its own.
struct create_topic_with_trash_request {
  WAYBILL_ANSWERED_BY(create_topic_with_request::answer);
  create_topic_with_request plain;
};
struct set_topic_with_trash_request {
  WAYBILL_ANSWERED_BY(set_topic_request::answer);
  set_topic_request plain;
};
struct delete_topic_permanently_request {
  WAYBILL_ANSWERED_BY(delete_topic_request::answer);
  delete_topic_request plain;
};
struct delete_group_permanently_request {
  WAYBILL_ANSWERED_BY(delete_group_request::answer);
  delete_group_request plain;
};
struct purge_topic_permanently_request {
  WAYBILL_ANSWERED_BY(purge_topic_request::answer);
  purge_topic_request plain;
};
struct purge_dead_letters_permanently_request {
  WAYBILL_ANSWERED_BY(purge_dead_letters_request::answer);
  purge_dead_letters_request plain;
};

} // namespace waybill::model
