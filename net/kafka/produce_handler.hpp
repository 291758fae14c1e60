// The Produce requests of one connection: a producer for each topic, to which batches go in the
// order of their arrival. It never repeats a batch. On the loop.
#pragma once

#include "actors/rules/kafka/log_messages.hpp"
#include "net/frontend/client_context.hpp"
#include "net/kafka/gateway.hpp"

namespace waybill::kafka {

struct pending_produce {
  shared_bytes frame; ///< `message` points into it
  produce_message message;
  memory_reservation memory;
  /// Is called once, possibly at once, when every batch has its outcome or the time is over.
  std::function<void(const pending_produce&)> then;
  std::size_t unanswered = 0;
  /// A batch without sequence numbers was refused for now. Those that its client has sent behind it
  /// would overtake it, and only the end of the connection tells them from its repetition.
  bool ends_connection = false;
  std::shared_ptr<void> timer{};
};

/// Destroying it drops the pending callbacks.
class produce_handler {
public:
  /// Both outlive this.
  produce_handler(frontend::client_context& client, const gateway_options& options)
      : client_{client}, options_{options} {}
  void handle(const std::shared_ptr<pending_produce>& produce);

private:
  struct queued_batch {
    std::shared_ptr<pending_produce> of;
    log_partition* partition;
  };
  struct topic_producer {
    std::unique_ptr<frontend::producer> producer;
    std::deque<queued_batch> waiting;
    std::size_t in_flight = 0;
    bool is_opening = false; ///< or reading the settings
    bool is_stale = false;   ///< its topic is gone, and another may have the name
    bool has_append_time = false;
    std::uint64_t batch_bytes_max = UINT64_MAX;
    milliseconds settings_expire{};
  };
  using topic_map = std::map<std::string, topic_producer, std::less<>>;

  [[nodiscard]] topic_map::iterator find_or_add(std::string_view topic);
  /// May erase the topic.
  void send_waiting(topic_map::iterator topic);
  void send(topic_map::iterator topic, const queued_batch& batch);
  void read_settings(topic_map::iterator topic);
  void open(topic_map::iterator topic);
  void confirm(const queued_batch& batch, const publish_outcome& outcome);
  void settle(const queued_batch& batch, status outcome);
  void finish(pending_produce& produce);

  frontend::client_context& client_;
  const gateway_options& options_;
  topic_map topics_;
  milliseconds gaps_expected_until_{}; ///< after a refusal that the client will retry
  /// A batch that waits for its quota keeps its request, and that its timer.
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

} // namespace waybill::kafka
