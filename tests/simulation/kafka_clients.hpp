// An idempotent producer and a consumer that commits offsets, as Kafka's clients behave.
#pragma once

#include "hosted_leader.hpp"

#include <deque>

namespace waybill::simulation {

class kafka_sender {
public:
  explicit kafka_sender(scene& s) : scene_{s} {}
  void tick();
  [[nodiscard]] bool is_done() const { return batches_.empty() || scene_.eyes.is_closed(); }

private:
  struct batch {
    sequence_claim claim;
    std::vector<std::string> messages{};
    milliseconds retry_at{};
    std::optional<message_offset> stored_at{};
  };
  void make_batch();
  void send(batch& b);
  void answered(const sequence_claim& claim, const publish_outcome& outcome);

  scene& scene_;
  sequence_claim next_{1};
  std::deque<batch> batches_;
  message_offset stored_end_;
  std::uint64_t messages_ = 0;
  epoch forced_;
};

/// Each commit has a higher fence, so the position must never come from before an answered one.
class kafka_reader {
public:
  static constexpr const char* group = "kafka-group";

  explicit kafka_reader(scene& s) : scene_{s} {}
  void tick();

private:
  /// Asks a node that believes it leads. `then` hears only successes, unless a later call was made.
  template <class Answer>
  void call(std::function<void(hosted_leader&, answer_to<Answer>)> request,
            std::function<void(const Answer&)> then);
  void ask(const offset_request& request, std::function<void(const offset_result&)> then);
  void read_position();
  void commit(message_offset offset);
  void fetch(message_offset from);

  scene& scene_;
  bool is_attached_ = false;
  std::optional<message_offset> position_, committed_; ///< none: not known
  std::vector<message_offset> sent_{{}};               ///< commits, by fence
  std::uint64_t answered_fence_ = 0, calls_ = 0;
  milliseconds retry_at_{};
  epoch forced_;
};

} // namespace waybill::simulation
