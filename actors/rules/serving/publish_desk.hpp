// A leader's desk for producers: openings, batches, and receipts. Source:
// docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/consumer_desk.hpp"
#include "actors/rules/serving/desk_context.hpp"
#include "actors/rules/serving/growth_handler.hpp"
#include "actors/rules/serving/part_handler.hpp"
#include "actors/rules/serving/retention_watch.hpp"
#include "storage/model/spare_node.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// A producer's wish to be opened at one partition.
struct opening_request {
  std::string producer;
  std::uint64_t instance = 0;
  bool take_over = false;
  naming named = naming::untold;
  std::string user{}; ///< owns the name; empty: an administrator asks
};

/// What follows if a Kafka producer's earlier batches may be in a log that is gone.
enum class lost_batches : std::uint8_t {
  reported, ///< as `unknown_producer`
  skipped   ///< the producer is known to have none of them left to send
};

class publish_desk final : public partition_observer {
public:
  publish_desk(const desk_context& context, const retention_watch& retention,
               consumer_desk& consumers, const part_handler& parts, growth_handler& growth,
               client_host& clients)
      : context_{context}, retention_{retention},
        consumers_{consumers}, parts_{parts}, growth_{growth}, clients_{clients} {}

  /// Answers once the opening is committed. A request over HTTP needs none; with `take_over` it
  /// claims its key. @errors as `producers::judge_opening`, `request_keys::judge_claim`
  void open(const opening_request& request, answer_to<opened_here> answer);
  /// Forgets a producer's name. @errors `not_found`
  void release(const std::string& producer, const answer_to<void>& answer);
  /// Answers once the batch is committed; for a `local` topic, once the leader's disk has it,
  /// unless it is a Kafka client's or a transaction's.
  void publish(const publish_request& request, receipt_to answer,
               lost_batches lost = lost_batches::reported);
  /// Has all replicas forget the older half of Kafka's producers, if there are many.
  void forget_old_producers();

private:
  struct publisher {
    std::uint64_t question = 0;
    receipt_to answer;
    std::vector<std::uint32_t> excess{}; ///< as in `publish_outcome`
  };

  /// By the entry that holds their batch. The first one has sent it, and the others repeat it.
  using publishers = std::multimap<log_index, publisher>;

  void stored(log_index up_to) override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void ends(const failure& told) override;

  void open_request(const opening_request& request, answer_to<opened_here> answer);
  [[nodiscard]] batch_verdict judge(const publish_request& request) const;
  void note_appended(const publish_request& request, log_index entry);
  /// @returns how many of the messages count against `delivery.timed-max`, here and below
  [[nodiscard]] result<std::uint32_t> check(const publish_request& request) const;
  [[nodiscard]] result<std::uint32_t> check_times(const publish_request& request) const;
  [[nodiscard]] length_verdict admit(const publish_request& request);
  [[nodiscard]] std::optional<failure> no_room_for_timed(std::uint32_t more) const;
  [[nodiscard]] std::optional<failure> objection_to_prepare(std::uint32_t more) const;
  [[nodiscard]] std::optional<failure> objection_to_part() const;
  [[nodiscard]] std::optional<failure> no_room_for_rollbacks() const;
  /// @returns whether a Kafka producer's transactional batch is refused for lack of an open part
  bool refuse_without_part(const publish_request& request, const publisher& from);
  [[nodiscard]] on_commit count_prepared(const publish_request& request);
  void confirm(const entry& e, publishers& waiting);
  void confirm_again(const publisher& to, message_offset first, const log_position& entry);

  const desk_context& context_;
  const retention_watch& retention_;
  consumer_desk& consumers_;
  const part_handler& parts_;
  growth_handler& growth_;
  client_host& clients_;
  publishers waiting_, waiting_for_disk_; ///< for the commit; for the leader's own disk
  spare_node<publishers> spare_;
  log_index confirmed_locally_;    ///< producers of a `local` topic have their receipts up to here
  std::size_t timed_appended_ = 0; ///< messages with a time that are not committed yet
  std::size_t prepared_appended_ = 0; ///< likewise, prepared messages
  std::size_t parts_appended_ = 0;    ///< likewise, the batches of parts
  bool is_forgetting_ = false;
};

} // namespace waybill
