// The Produce requests of one connection: a producer for each topic, to which batches go in the
// order of their arrival. It never repeats a batch. On the loop.
#pragma once

#include "net/frontend/client_context.hpp"
#include "net/kafka/rules/log_messages.hpp"
#include "net/kafka/rules/topic_configs.hpp"

namespace waybill::kafka {

struct pending_produce {
  shared_bytes frame; ///< `message` points into it
  produce_message message;
  memory_reservation memory;
  /// Is called once, possibly at once, when every batch has its outcome or the time is over.
  std::function<void(const pending_produce&)> then;
  std::size_t unanswered = 0;
  /// A batch without sequence numbers got a retriable error. Those that its client has sent behind
  /// it would overtake it, and only the end of the connection tells them from its repetition.
  bool ends_connection = false;
  milliseconds room_deadline{}; ///< a batch that still waits then is refused
  std::shared_ptr<void> timer{};
};

/// Destroying it drops the pending callbacks.
class produce_handler {
public:
  /// It outlives this.
  explicit produce_handler(frontend::client_context& client) : client_{client} {}
  void handle(const std::shared_ptr<pending_produce>& produce);

private:
  struct queued_batch {
    std::shared_ptr<pending_produce> of;
    log_partition* partition;
    std::string_view topic;
  };
  struct topic_producer {
    std::unique_ptr<frontend::producer> producer;
    std::deque<queued_batch> waiting;
    std::size_t in_flight = 0;
    bool is_opening = false; ///< or reading the settings
    bool is_stale = false;   ///< its topic is gone, and another may have the name
    batch_rules rules{};
    milliseconds settings_expire{};
    topic_id id{};
    std::uint32_t partitions = 0; ///< when the producer was opened
    bool has_grown = false;       ///< and the client may not know it
  };
  /// A client retries from its lowest batch, and a connection loses none. So if a partition lacks
  /// the batches before this one, and it comes again, they have gone to a log that no longer
  /// exists.
  struct refused_batch {
    batch_sequence sequence;
    bool is_unknown = false; ///< the leader has said that it lacks them
  };
  using stream_key = std::pair<std::uint64_t, std::int64_t>; ///< a partition's hash, and a producer
  using topic_map = std::map<std::string, topic_producer, std::less<>>;

  [[nodiscard]] topic_map::iterator find_or_add(std::string_view topic);
  /// May erase the topic.
  void send_waiting(topic_map::iterator topic);
  void send(topic_map::iterator topic, const queued_batch& batch);
  void read_settings(topic_map::iterator topic);
  void open(topic_map::iterator topic);
  void confirm(const queued_batch& batch, const publish_outcome& outcome);
  [[nodiscard]] static stream_key key_of(const queued_batch& batch);
  /// Null: none of the batch's producer and partition awaits its retry.
  [[nodiscard]] refused_batch* lowest_refused(const queued_batch& batch);
  void note_outcome(const queued_batch& batch, error code);
  void settle(const queued_batch& batch, status outcome);
  void finish(pending_produce& produce);

  frontend::client_context& client_;
  topic_map topics_;
  milliseconds gaps_expected_until_{}; ///< after a refusal that the client will retry
  std::map<stream_key, refused_batch> refused_;
  /// A batch that waits for its quota keeps its request, and that its timer.
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

} // namespace waybill::kafka
