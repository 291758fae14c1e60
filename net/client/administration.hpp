// The administrative calls. `client` has them all; their arguments and answers are in net/model.
#pragma once

#include "net/model/audits.hpp"
#include "net/model/browsing.hpp"
#include "net/model/cluster.hpp"
#include "net/model/dead_letters.hpp"
#include "net/model/groups.hpp"
#include "net/model/topics.hpp"
#include "net/model/transactions.hpp"
#include "net/model/trash.hpp"
#include "net/model/users.hpp"

#include <functional>
#include <memory>
#include <span>
#include <stdexcept>

namespace waybill {

namespace model {
struct any_request;
struct call_outcome;
} // namespace model

/// The exception that every call of the library throws.
class client_error : public std::runtime_error {
public:
  explicit client_error(failure why)
      : std::runtime_error{why.detail}, code_{why.code}, effect_{why.effect}, remedy_{why.remedy} {}
  /// The kind of error, for programs. `retry_can_help(code())` says whether a retry may succeed.
  /// For a log, `to_string(code())` or writing the code to a stream gives a word.
  [[nodiscard]] ec code() const noexcept { return code_; }
  /// Of the whole call, with the library's repeats.
  [[nodiscard]] request_effect effect() const noexcept { return effect_; }
  [[nodiscard]] failure_remedy remedy() const noexcept { return remedy_; }
  [[nodiscard]] failure as_failure() const { return {code_, what(), effect_, remedy_}; }

private:
  ec code_;
  request_effect effect_;
  failure_remedy remedy_;
};

/// Every call blocks, may be made from any thread, and throws `client_error`.
class admin_api {
public:
  virtual ~admin_api() = default;

  void create_topic(const std::string& name, std::uint32_t partitions,
                    const retention_change& retention = {}, const replication_choice& kept = {},
                    const kafka_topic_options& kafka = {});
  void set_topic(const std::string& name, const retention_change& change);
  void set_kafka_options(const std::string& name, const kafka_topic_change& change);
  /// Adds partitions, and returns when they have leaders. The present count changes nothing.
  /// @throws client_error `bad_argument`: it is lower; `rejected`: it would break a group's order
  void grow_topic(const std::string& name, const growth_options& growth);
  /// Sets how many replicas each partition should have. Returns when the count and the chosen nodes
  /// are recorded; `describe_topic` shows the progress.
  /// @param allow_single else one replica is refused in a cluster
  void set_replicas(const std::string& name, std::uint32_t replicas, bool allow_single = false);
  /// Forgets a producer's name, so that its repeats are stored again. It makes room for another.
  /// @throws client_error `not_found`
  void release_producer(const std::string& topic, const std::string& producer);
  std::vector<topic_info> list_topics();
  topic_info describe_topic(const std::string& name);
  void delete_topic(const std::string& name);
  void delete_topic(const std::string& name, disposal how);
  /// Closes a partition for good if every group has settled all of its messages; dead letters count
  /// as settled. Publishing and subscribing then end with `unknown_topic`. So a `delete_topic`
  /// after all partitions are closed takes no message that was confirmed meanwhile.
  /// @returns whether the partition is closed, by this call or an earlier one
  [[nodiscard]] bool close_if_empty(const std::string& topic, std::uint32_t partition);
  std::vector<group_info> list_groups(const std::string& topic);
  void set_group(const std::string& topic, const std::string& group, const policy_change& change);
  /// As `set_group`, but never replaces the filter of a group that exists.
  /// @throws client_error `bad_argument`: `change` names a filter, and the group has another or
  /// none
  void ensure_group(const std::string& topic, const std::string& group,
                    const policy_change& change);
  void delete_group(const std::string& topic, const std::string& group);
  void delete_group(const std::string& topic, const std::string& group, disposal how);
  /// Records that a person has seen which of the group's messages retention dropped unread.
  void saw_dropped(const std::string& topic, const std::string& group);
  /// Makes the group read one partition (again) from `target` on. Messages that every group had
  /// settled may be gone, and do not come again. Messages that the seek skips unread come back if
  /// the group seeks back, for at least a day. A call without an answer is repeated, and seeks
  /// again.
  sought seek_group(const std::string& topic, const std::string& group, std::uint32_t partition,
                    const seek_to& target);
  /// Why the group is stuck: for each partition, the first reason that fits.
  std::vector<group_finding> explain_group(const std::string& topic, const std::string& group);
  /// Settles one partition's waiting messages, except those that a consumer holds, and
  /// dead letters.
  purged purge_topic(const std::string& topic, std::uint32_t partition, const purge_choice& what);
  /// Lists one partition's dead letters from `from` on, in pages; `page` returns false to end
  /// early.
  void list_dead_letters(const std::string& topic, const std::string& group,
                         std::uint32_t partition, message_offset from, bool with_bodies,
                         const std::function<bool(const dead_letter_info&)>& page);
  redriven redrive_dead_letters(const std::string& topic, const std::string& group,
                                std::uint32_t partition, std::span<const message_offset> offsets);
  redriven purge_dead_letters(const std::string& topic, const std::string& group,
                              std::uint32_t partition, std::span<const message_offset> offsets);
  redriven purge_dead_letters(const std::string& topic, const std::string& group,
                              std::uint32_t partition, std::span<const message_offset> offsets,
                              disposal how);
  /// Moves dead letters to `to_topic`, as messages for all of its groups. Without `to_partition`,
  /// each goes by its key. Returns when every letter's outcome is known. No letter is lost, and
  /// none arrives twice. A call without an answer still runs, and is repeated. The repeat skips
  /// letters that were moved already, so only the messages' headers tell where those went.
  transferred transfer_dead_letters(const std::string& topic, const std::string& group,
                                    std::uint32_t partition,
                                    std::span<const message_offset> offsets,
                                    const std::string& to_topic,
                                    std::optional<std::uint32_t> to_partition = {});
  /// Gives up the transfers that contain these offsets. All dead letters of those transfers become
  /// ordinary dead letters again, whether or not they arrived. @returns their offsets
  std::vector<message_offset> release_dead_letters(const std::string& topic,
                                                   const std::string& group,
                                                   std::uint32_t partition,
                                                   std::span<const message_offset> offsets);
  /// What deletions, purges, retention and filters have discarded, and can still be restored.
  /// @param topic also deleted topics that had this name; empty: all
  trash_listing list_trash(const std::string& topic = {});
  /// Brings an item of that list back. Its `topic`, `partition`, `number` and `group` name it.
  /// @throws client_error `not_found`: it has left the trash, and the text says when and why;
  ///   `topic_exists`: the name of a deleted topic is taken
  restored_item restore(const trash_item_info& item, const restore_choice& how = {});
  /// Deletes the topic's items for good, and the deleted topics that had its name.
  emptied_trash empty_trash(const std::string& topic);
  /// For backups and moves: with deleted topics, under the names that they have in the trash.
  std::vector<topic_info> list_topics_with_trash();
  /// Commits or rolls back prepared messages, of any topics. The first decision about a message
  /// wins, and repeating it succeeds. A receipt with the outcome `unknown` is left as it is.
  /// @returns a result for each, in their order: refusals are not thrown. `already_decided`: the
  /// opposite holds. `too_old_to_know`: the outcome is forgotten. If `retry_can_help`, the decision
  /// may or may not hold: repeat it
  [[nodiscard]] std::vector<result<void>> decide(std::span<const receipt_decision> decisions);
  /// As `decide`, for one message. @throws client_error
  void commit(const receipt& prepared);
  void rollback(const receipt& prepared);
  /// The undecided messages of a topic, by partition and offset. Only the caller's own, unless it
  /// has the grant `manage`.
  std::vector<waybill::undecided> undecided(const std::string& topic,
                                            const undecided_options& which = {});
  /// Up to `most` of them (1,000 at most), of one partition, from the offset `from` on.
  /// `which.partition` is ignored.
  undecided_page list_undecided(const std::string& topic, std::uint32_t partition,
                                const undecided_options& which, message_offset from = {},
                                std::uint32_t most = 1'000);
  /// `node`: whose replica is read; empty: the leader's. An audit may take any time: the call
  /// time-out applies to each sign of life, when `told` hears the progress.
  partition_books audit(const std::string& topic, std::uint32_t partition,
                        const std::string& node = {},
                        const std::function<void(const audit_progress&)>& told = {});
  verification verify(const receipt& r);
  /// Verifies many receipts, in their order. Absent: the node could not tell, or refused; `verify`
  /// says why.
  std::vector<std::optional<verification>> verify_all(std::span<const receipt> all);
  /// A message's history, as far as its partition's log still has it.
  /// @throws client_error `not_found`: no message has that offset yet
  message_trace trace(const std::string& topic, std::uint32_t partition, message_offset offset);
  /// Messages with this key that a partition's log still has, 1,000 at most. `partition_of_key`
  /// gives a key's partition. To continue an answer that had to end, pass its `reached` as
  /// `before`.
  key_search find_messages(const std::string& topic, std::uint32_t partition,
                           const std::string& key, std::uint32_t most, log_index before = {});
  /// One bounded look at one partition, for callers that combine pages themselves.
  browsed_page browse_page(const std::string& topic, std::uint32_t partition,
                           const browse_question& what);
  /// The exchanges and queues that AMQP clients have declared, as the answering node knows them.
  amqp_info describe_amqp();
  std::vector<node_info> list_nodes();
  /// Ends a rolling upgrade: turns the new features on, after which no node can go back.
  /// @throws client_error `version_unsupported`: a node runs an older release; `not_allowed`: a
  ///   node with replicas is not running
  void finalize();
  /// Throws what would stop `finalize` now, and changes nothing.
  void check_finalize();
  /// Assigns the partition's replicas to these nodes, the preferred leader first. Returns when that
  /// is recorded; `describe_topic` shows the progress. Repeating the call hurries nodes that have
  /// not heard of the move.
  void move_partition(const std::string& topic, std::uint32_t partition,
                      const std::vector<std::string>& nodes);
  /// Makes an out-of-sync replica the leader. Confirmed messages that its log lacks are lost.
  /// @throws client_error `not_allowed`: the partition has a leader, or the replica is in sync
  forced_info force_leader(const std::string& topic, std::uint32_t partition,
                           const std::string& node);
  /// Adopts copies that no node serves because the coordinator has lost their records. Returns when
  /// the coordinator has records again; the copies lead soon after. It does not wait for nodes that
  /// do not answer: check `silent` and `may_lack` in a dry run, and pass its `plan` as `shown`.
  adoption_info adopt_copies(const adoption_wish& wish);
  /// An administrator gets all users; any other user gets only itself.
  user_list list_users();
  /// These three calls return when the coordinator has the change; all nodes apply it within a
  /// second.
  /// @throws client_error `not_allowed`: the caller is no administrator, or none would be left
  updated_user add_user(const std::string& name, const user_update& with);
  updated_user set_user(const std::string& name, const user_update& change);
  void remove_user(const std::string& name);
  /// No node keeps or makes a link with a banned node, or with a peer whose certificate has that
  /// name.
  void set_node_standing(const std::string& node, node_standing how);
  alarm_list alarms();
  /// What each node has confirmed, stored and dropped since it started. Empty without the grant
  /// `look *`.
  std::vector<node_edges> audit_edges();
  /// `reset`: later answers count the peak from this answer on.
  node_stats stats(memory_peak peak = memory_peak::keep);

  // The calls above are written against these two, which are not meant for programs.

  /// Makes one call. Repeats it until the call time-out, while a repeat may help.
  virtual model::call_outcome send(const model::any_request& request) = 0;
  /// Makes the calls at once, and repeats none that was refused.
  /// @returns their answers; null for one that was refused, or took more than a few seconds
  virtual std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) = 0;

protected:
  admin_api() = default;
  admin_api(admin_api&&) = default;
};

} // namespace waybill
