// What the desks of a served partition ask of their host, and what they tell those who watch.
#pragma once

#include "actors/rules/replication/leader_host.hpp"
#include "actors/rules/serving/requests.hpp"
#include "actors/rules/serving/transaction_requests.hpp"
#include "storage/model/records_codec.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// The node that a leader runs on.
class node_host {
public:
  /// Free space is below `storage.disk-free-min`.
  [[nodiscard]] virtual bool is_disk_full() const = 0;
  /// The cluster has reached `cluster_version_0_4`.
  [[nodiscard]] virtual bool has_version_0_4() const { return true; }
  [[nodiscard]] virtual bool is_removed_user(const std::string& /*name*/) const { return false; }
  /// Of entries of all partitions that wait for the disk.
  [[nodiscard]] virtual std::uint64_t pending_bytes() const = 0;
  [[nodiscard]] virtual std::uint64_t draw() = 0;

protected:
  ~node_host() = default;
};

/// Gets the answer to a batch, or to a settling call. A host may gather answers until the desk asks
/// it to send them.
using receipt_to = std::function<void(publish_outcome)>;
using settlement_to = std::function<void(settle_outcome)>;

/// The sessions of producers and consumers.
class client_host {
public:
  virtual void send_receipts() = 0;
  virtual void send_settlements() = 0;
  /// Tells the consumer, among the settlements, that these leases ran out.
  virtual void tell_lapsed(const lapsed_leases& leases) = 0;
  virtual void end_subscription(consumer_id who, const failure& why) = 0;

protected:
  ~client_host() = default;
};

/// A message as a dead letter carries it.
struct whole_message {
  std::string bytes; ///< of a `Message`
  wall_time published{};
  entry_origin origin{};
};

/// The partition's messages and dead letters, in memory and on the disk.
class message_host {
public:
  /// None, here and below: the message must be read first.
  [[nodiscard]] virtual std::optional<message_facts> facts_of(message_offset offset,
                                                              wants_key key) = 0;
  [[nodiscard]] virtual std::optional<whole_message> message_at(message_offset offset) = 0;
  /// Key and headers, for filters; null: it must be read. Valid until the host's next call.
  [[nodiscard]] virtual const message_view* view_of(message_offset offset) = 0;
  /// As `gap_lookup`. The calls above answer only for offsets that have a message.
  [[nodiscard]] virtual std::optional<message_offset> gap_end(message_offset offset) {
    return offset;
  }
  /// Brings a message and some behind it into memory. Answers whether the log has it.
  virtual void read(message_offset offset, host_answer<bool> then) = 0;
  /// Sends messages to their consumers. @pre `facts_of` has answered for each
  virtual void hand_out(const std::vector<delivery_order>& orders) = 0;
  /// Answers the first message that was stamped then or later, or else the next offset.
  virtual void find(wall_time stamp, host_answer<message_offset> then) = 0;
  /// Answers those of the dead letters that the group holds, as many as fit one call. Letters that
  /// were handed to the disk before are found.
  virtual void read_letters(const std::string& group, const std::vector<message_offset>& offsets,
                            host_answer<letter_list> then) = 0;
  /// Likewise, of those in the trash.
  virtual void read_trashed_letters(const std::string& group,
                                    const std::vector<message_offset>& offsets,
                                    host_answer<letter_list> then) = 0;

protected:
  ~message_host() = default;
};

/// The topic that dead letters are to go to.
struct target_topic {
  topic_id id;
  std::string name;
  std::uint32_t partitions = 0;
  key_partitioner partitioner = key_partitioner::fnv1a;
};

/// One transfer, for its courier.
struct courier_order {
  partition_id source;
  std::string topic; ///< the source's name
  std::string group;
  log_index begun; ///< the entry that began the transfer
  transfer_state what;
  std::string batch; ///< empty: an earlier leader began the transfer, and may have sent the batch
};

/// Other partitions, as the targets of transfers.
class transfer_host {
public:
  virtual void find_topic(const std::string& name, host_answer<target_topic> then) = 0;
  /// Opens a producer at the target's leader, and takes its name over.
  /// @errors `unknown_topic`: the name is another topic's by now; those of the leader
  virtual void open(const std::string& topic, partition_id target, const std::string& producer,
                    host_answer<opened_here> then) = 0;
  /// The courier's last word comes by `transfer_desk::carried_out`.
  virtual void begin_courier(courier_order order) = 0;
  virtual void end_courier(log_index begun) = 0;

protected:
  ~transfer_host() = default;
};

/// Other partitions, as the homes and parts of transactions.
class peer_host {
public:
  /// Asks the partition's leader once. Answers later, and within a few seconds.
  virtual void call(partition_id to, const transaction_request& request,
                    host_answer<transaction_response> then) = 0;

protected:
  ~peer_host() = default;
};

/// Hears what happens in a leader, and at its desks.
class partition_observer : public leader_observer {
public:
  /// A producer gets the receipt of a batch that it has sent before.
  virtual void repeated() {}
  virtual void joined(const join_request&) {}
  virtual void left(consumer_id) {}
  /// The group is to be removed. This partition may not have it.
  virtual void removing(const std::string& /*group*/) {}
  /// What the partition does about groups that it may lack, if people should know; else empty.
  virtual void lacks_groups(const std::string& /*text*/) {}
  /// Likewise about a Kafka group that holds compaction back, or has been passed by it.
  virtual void compaction_held(const std::string& /*text*/) {}
  /// A consumer takes a message, or changes its credit.
  virtual void used() {}
  /// Messages come back without a counted attempt.
  virtual void given_back(consumer_id, std::span<const offset_range>) {}
  virtual void delivered(std::span<const delivery_order>) {}
  virtual void fetched(const fetch_report&) {}
  virtual void lapsed(const lapsed_leases&) {}
  /// A message that a group still needs is not in the log.
  virtual void missing(message_offset) {}
  /// Retention drops the messages before this offset soon; 0: none.
  virtual void endangered(message_offset) {}
  /// A commit was refused, because the message was rolled back.
  virtual void commit_lost(message_offset) {}
  /// So many parts wait for an operator, because their homes have lost their transactions.
  virtual void orphans_changed(std::size_t /*parts*/) {}
  /// A group's length limit has refused so many messages.
  virtual void refused(const std::string& /*group*/, std::uint64_t /*messages*/) {}
  virtual void length_changed(const std::string& /*group*/, length_state) {}
  /// A turn is over, but for its checkpoint.
  virtual void turned() {}

protected:
  ~partition_observer() = default;
};

/// An observer that plain batches do not concern, and that a confirm therefore need not visit.
class control_observer : public partition_observer {
protected:
  ~control_observer() = default;

private:
  [[nodiscard]] bool hears_batches() const final { return false; }
  void appended(const entry& /*e*/) final {}
  void stored(log_index /*up_to*/) final {}
  void committed(log_index /*up_to*/) final {}
};

} // namespace waybill
