// The batches of one Kafka connection and topic that wait for room at their leaders. Kafka's
// clients send a refused batch again behind later ones, so these wait instead. The connection
// counts their bytes meanwhile, and stops reading. Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition_loads.hpp"
#include "storage/kafka/batch_options.hpp"

#include <deque>

namespace waybill {

class kafka_intake {
public:
  struct batch {
    call_id call;
    std::uint32_t partition = 0;
    shared_bytes bytes;
    kafka::batch_options options;
    milliseconds arrived{};
  };
  /// A batch whose turn has come. Its bytes are converted, unless it is refused.
  struct admitted {
    batch what;
    std::optional<failure> refusal{};
    publish_request request{}; ///< without its question and body
    ticket_ptr ticket{};
  };

  /// `node` outlives this. @param sender as in `convert_records`
  kafka_intake(node_context& node, topic_id topic, std::string sender)
      : node_{node}, topic_{topic}, sender_{std::move(sender)} {}

  void add(batch next);
  /// The oldest batch of some partition; none: all have to wait.
  [[nodiscard]] std::optional<admitted> take(milliseconds now);
  /// When to call `take` again; none: no batch waits.
  [[nodiscard]] std::optional<milliseconds> retry_delay(milliseconds now) const;

private:
  struct partition_state {
    std::shared_ptr<partition_load> load;
    batch_ticket::flag is_halted = std::make_shared<std::atomic<bool>>(false);
  };

  [[nodiscard]] std::optional<admitted> try_admit(const batch& next, milliseconds now);
  /// Null: the batch has to wait. @param scratch gets the memory for unpacking it
  [[nodiscard]] ticket_ptr reserve(const partition_state& at, const batch& next, milliseconds now,
                                   memory_reservation& scratch) const;

  node_context& node_;
  const topic_id topic_;
  const std::string sender_;
  const memory_account unpacking_{node_.figures->memory->unpacking};
  std::map<std::uint32_t, partition_state> partitions_;
  std::map<std::uint32_t, std::deque<batch>> waiting_; ///< none is empty
};

} // namespace waybill
