// Released types that the node does not use, for programs that were written against 0.1.0 or 0.2.0.
// The installed actors/messages.hpp includes this, and no source of the product does.
// Source: docs/upgrading.md.
#pragma once

#include "actors/messages.hpp"
#include "actors/process_figures.hpp"
#include "actors/rules/alarms/told_alarms.hpp"
#include "storage/model/edge_counts.hpp"
#include "storage/model/shipping.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace waybill {

struct group_details {
  std::string name;
  group_policy policy;
  struct part {
    std::uint32_t partition = 0;
    group_view view;
  };
  std::vector<part> partitions;
};
using findings = std::vector<finding>; ///< by partition
/// What the node's process has used since it started, and what its store has done.
struct node_figures {
  process_figures used;
  wall_time started{};
  std::uint64_t syncs = 0; ///< `fdatasync` and `fsync`, of all files and directories
};
struct alarms_answer {
  wall_time started{}; ///< the node's process: numbers of news are its
  alarm_news_ptr news;
};
using figures_ptr = std::shared_ptr<const node_figures>; ///< large, and rarely asked for

// Each call names the alternative of `client_answer` that answers it, unless it fails.
struct create_topic_call {
  using answer = done;
  std::string name;
  topic_wish wish;
};
struct set_topic_call {
  using answer = done;
  std::string name;
  topic_update change;
};
struct list_topics_call {
  using answer = std::vector<topic_details>;
  bool with_trash = false;
};
struct describe_topic_call {
  using answer = std::vector<topic_details>;
  std::string name;
};
struct delete_topic_call {
  using answer = done;
  std::string name;
  topic_id id{}; ///< the topic must have it; 0: whichever has the name
  topic_deletion why{};
  bool is_permanent = false;
};
/// Answered with the sum over all partitions.
struct count_group_call {
  using answer = group_count;
  std::string topic;
  count_wish wish;
};
struct close_partition_call {
  using answer = close_result;
  std::string topic;
  std::uint32_t partition = 0;
  close_wish wish{};
  topic_id id{}; ///< as in `delete_topic_call`
};
struct find_leaders_call {
  using answer = topic_ptr;
  std::string topic;
  /// Not 0: this topic, under any name. `unknown_topic` then proves it deleted for good.
  topic_id id{};
};
struct list_groups_call {
  using answer = std::vector<group_details>;
  std::string topic;
};
struct set_group_call {
  using answer = done;
  std::string topic, group;
  policy_update change;
};
struct delete_group_call {
  using answer = done;
  std::string topic, group;
  discard_options discard{};
};
struct seek_group_call {
  using answer = seek_result;
  std::string topic, group;
  std::uint32_t partition = 0;
  seek_target target;
};
struct explain_group_call {
  using answer = findings;
  std::string topic, group;
};
struct purge_topic_call {
  using answer = purge_result;
  std::string topic;
  std::uint32_t partition = 0;
  purge_wish wish;
};
/// A person knows what retention has dropped unread.
struct saw_dropped_call {
  using answer = done;
  std::string topic, group;
};
struct list_letters_call {
  using answer = letters_page;
  std::string topic, group;
  std::uint32_t partition = 0;
  message_offset from;
  std::uint32_t most = 0;
  bool is_by_person = true; ///< then the alarm of growing dead letters is over
};
enum class letters_action : std::uint8_t { redrive, purge, transfer, release };
struct redrive_call {
  using answer = redrive_result;
  std::string topic, group;
  std::uint32_t partition = 0;
  std::vector<message_offset> offsets;
  letters_action what = letters_action::redrive;
  transfer_wish to{};        ///< for a transfer
  discard_options discard{}; ///< for a purge
};
struct audit_call {
  using answer = audit_answer;
  std::string topic;
  std::uint32_t partition = 0;
  std::string node{};       ///< whose replica; empty: the leader's
  std::uint64_t number = 0; ///< of an audit that was begun; 0: begin one
};
struct audit_edges_call {
  using answer = std::vector<node_edges>;
};
struct verify_call {
  using answer = verify_result;
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
  log_position entry;
};
struct list_alarms_call {
  using answer = alarms_answer;
  wall_time started{};     ///< of the process that `after` is a number of
  std::uint64_t after = 0; ///< known already
  milliseconds patience{}; ///< for news; none: all at once
};
struct tell_alarms_call {
  using answer = done;
  told_alarms what;
};
struct node_stats_call {
  using answer = figures_ptr;
  bool reset_memory_peak = false; ///< once the answer is made
};
struct list_nodes_call {
  using answer = node_list;
  bool only_addresses = false; ///< what every client may know
};
struct finalize_call {
  using answer = done;
  bool dry_run = false;
};
struct set_membership_call {
  using answer = done;
  std::string node;
  std::string state; ///< `active`, `draining` or `removed`
};
struct move_partition_call {
  using answer = done;
  move_wish wish;
};
struct force_leader_call {
  using answer = forced_leader;
  std::string topic;
  std::uint32_t partition = 0;
  std::string node;
};
struct adopt_call {
  using answer = adoption_ptr;
  adopt_wish wish;
};
struct trace_call {
  using answer = story_ptr;
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
};
struct find_messages_call {
  using answer = found_messages;
  std::string topic, key;
  std::uint32_t partition = 0;
  std::uint32_t most = 0;
  log_index before; ///< 0: from the newest on
};
struct browse_call {
  using answer = browsed_ptr;
  std::string topic;
  std::uint32_t partition = 0;
  browse_wish wish;
};
/// The frontend sets `request.user`, here and in `list_undecided_call`.
struct decide_call {
  using answer = decide_result;
  std::string topic;
  std::uint32_t partition = 0;
  decide_request request{};
};
struct list_undecided_call {
  using answer = undecided_list;
  std::string topic;
  std::uint32_t partition = 0;
  undecided_request request{};
};
/// Answered, in the order of its kinds: `log_slice`, `state_slice`, the encoded catalog, `done`,
/// and all `backup_status`.
struct backup_call {
  enum class kind : std::uint8_t { read_log, read_state, read_catalog, note, list };
  kind what = kind::list;
  partition_ref partition{};
  state_request read{}; ///< a read of the log uses only `after`
  backup_note note{};
};
/// As `find_leaders_call`, for all topics that the user may know. It asks no leader.
struct list_leaders_call {
  using answer = topic_list;
};
/// Reaches the leader on any node. Calls of one session to one partition keep their order.
struct group_offset_call {
  using answer = offset_result;
  std::string topic;
  std::uint32_t partition = 0;
  offset_request request{};
};
/// The next three calls are answered `not_leader` for a partition that another node leads. If they
/// name an earlier leader epoch than the partition has, `fenced`; if a later one, `out_of_order`.
struct find_offset_call {
  using answer = found_offset;
  std::string topic;
  std::uint32_t partition = 0;
  offset_query query{};
  std::int32_t leader_epoch = -1;
};
/// Answered with the new log start. @errors `bad_argument`: beyond the log's end
struct delete_records_call {
  using answer = found_offset;
  std::string topic;
  std::uint32_t partition = 0;
  std::optional<message_offset> before{}; ///< none: the high watermark
  discard_options discard{};
};
/// Waits until there are `bytes_min` or a partition has failed, for `wait` at most. The session
/// applies the limits `kafka.fetch-*`. A session has one fetch at a time.
struct fetch_call {
  using answer = std::vector<fetched_partition>; ///< in the order of `parts`
  struct part {
    std::string topic;
    std::uint32_t partition = 0;
    message_offset from{};
    std::uint64_t bytes_max = 0;
    topic_id id{}; ///< as in `delete_topic_call`
    std::int32_t leader_epoch = -1;
  };
  std::vector<part> parts{};
  std::uint64_t bytes_min = 0, bytes_max = 0;
  milliseconds wait{};
  std::string client{};              ///< for traces
  bool accepts_empty_batches = true; ///< which cover a gap at the end
  bool accepts_zstd = true;
  bool accepts_control_batches = false; ///< which cover that gap instead
};
/// The trash of topics and of their partitions.
struct trash_view {
  struct part {
    std::string topic;
    std::uint32_t partition = 0;
    std::vector<trash_entry> items{};
    failure why{ec::none, {}};   ///< else its items are not known
    std::uint64_t unclaimed = 0; ///< as in `trash_result`
  };
  topic_list deleted{};
  std::vector<part> parts{}; ///< without those that have nothing to tell
};
struct list_trash_call {
  using answer = trash_view;
  std::string topic; ///< with the deleted topics that had this name; empty: all
  bool only_deleted = false;
};
/// Answered with what was deleted.
struct empty_trash_call {
  using answer = trash_view;
  std::string topic;
  std::string user{};
};
/// Answered with the topic as it was in the trash.
struct restore_topic_call {
  using answer = topic_ptr;
  deleted_topic_request request;
};
struct restored_part {
  std::uint64_t messages = 0, dead_letters = 0;
  bool may_repeat = false, is_for_all_groups = false;
  bool has_more = false;
  message_offset next{};
};
/// Restores a part of an item.
struct restore_item_call {
  using answer = restored_part;
  std::string topic, group;
  std::uint32_t partition = 0;
  std::uint64_t item = 0;
  message_offset from{}; ///< the last answer's `next`
  std::string to{};      ///< the topic to which the messages are published; empty: none
  bool dry_run = false;
  // The frontend sets these two.
  std::string user{};
  bool is_by_consumer = false; ///< of `group`: it may restore only what it may purge, dead letters
};
using admin_call = std::variant<
    create_topic_call, set_topic_call, list_topics_call, describe_topic_call, delete_topic_call,
    find_leaders_call, list_groups_call, set_group_call, delete_group_call, seek_group_call,
    purge_topic_call, explain_group_call, saw_dropped_call, list_letters_call, redrive_call,
    audit_call, audit_edges_call, verify_call, list_alarms_call, node_stats_call, list_nodes_call,
    move_partition_call, force_leader_call, adopt_call, trace_call, find_messages_call, browse_call,
    count_group_call, close_partition_call, tell_alarms_call, finalize_call, backup_call,
    decide_call, list_undecided_call, list_leaders_call, group_offset_call, find_offset_call,
    delete_records_call, fetch_call, list_trash_call, empty_trash_call, restore_topic_call,
    restore_item_call, set_membership_call>;

/// ADMIN SESSION: what one connection asks beside publishing and consuming.
using admin_session_actor = caf::typed_actor<
    caf::reacts_to<atom::admin, call_id, admin_call>, caf::reacts_to<atom::vanished>,
    // That part of a fetch has news; a fetch has waited long enough.
    caf::reacts_to<atom::changed, call_id, std::uint32_t>, caf::reacts_to<atom::tick>>;

struct opened_producer {
  producer_session_actor session;
  struct place {
    last_batch last;
    failure why{ec::none, {}}; ///< else: out of service, and `last` is not known
    std::uint64_t since = 0;
  };
  std::vector<place> partitions;
  topic_id topic{};
  key_partitioner partitioner = key_partitioner::fnv1a;
};
struct subscribed {
  consumer_session_actor session;
  milliseconds lease{};
  std::uint32_t partitions = 0;
  topic_id topic{};
  /// The partitions in which this call created the group. Known only if it has group settings.
  std::vector<std::uint32_t> created{};
};
struct logged_in {
  admin_session_actor session;
};
using client_answer = std::variant<
    failure, done, logged_in, opened_producer, publish_outcome, subscribed, settle_outcome,
    std::vector<topic_details>, std::vector<group_details>, letters_page, redrive_result,
    seek_result, purge_result, findings, audit_answer, std::vector<node_edges>, verify_result,
    alarms_answer, figures_ptr, node_list, forced_leader, adoption_ptr, topic_ptr, story_ptr,
    found_messages, browsed_ptr, taken_message, group_count, close_result, log_slice, state_slice,
    shared_bytes, std::vector<backup_status>, decide_result, undecided_list, topic_list,
    offset_result, found_offset, std::vector<fetched_partition>, trash_view, restored_part>;

/// A connection as a released program implements it. Producers and subscriptions work through it.
/// Its admin session refuses every call: use the client library for those.
class client_port : public session_port {
public:
  virtual void answer(call_id call, client_answer what) = 0;

  void respond(call_id call, session_answer what) final {
    std::visit(
        [this, call]<class Answer>(Answer& each) {
          if constexpr (std::is_constructible_v<client_answer, Answer>)
            answer(call, std::move(each));
        },
        what);
  }

  void opened(call_id call, caf::actor session, session_answer what) final {
    if (const auto* const joined = std::get_if<subscription_info>(&what))
      return answer(call,
                    subscribed{caf::actor_cast<consumer_session_actor>(session), joined->lease,
                               joined->partitions, joined->topic, joined->created});
    const auto* const producer = std::get_if<producer_info>(&what);
    if (producer == nullptr)
      return answer(call, logged_in{session->home_system().spawn(refuse_calls, session)});
    opened_producer made{caf::actor_cast<producer_session_actor>(session),
                         {},
                         producer->topic,
                         producer->partitioner};
    for (const auto& each : producer->partitions)
      made.partitions.push_back({each.last, each.why, each.since});
    answer(call, std::move(made));
  }

private:
  static admin_session_actor::behavior_type refuse_calls(admin_session_actor::pointer self,
                                                         caf::actor session) {
    self->monitor(session);
    self->set_down_handler([self](const caf::down_msg& /*down*/) { self->quit(); });
    return {[session](atom::admin, call_id call, const admin_call& /*what*/) {
              caf::anon_send(session, atom::admin_v, call);
            },
            [session](atom::vanished) { caf::anon_send(session, atom::vanished_v); },
            [](atom::changed, call_id, std::uint32_t) {}, [](atom::tick) {}};
  }
};
using port_ptr = std::shared_ptr<client_port>;

} // namespace waybill

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::admin_call)

/// So a `port_ptr` can be sent to the session supervisor.
template <>
struct caf::detail::implicit_conversions<waybill::port_ptr> {
  using type = waybill::session_port_ptr;
};
