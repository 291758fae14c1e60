// The calls that Kafka's groups make to partitions, with a deadline. On any loop.
#pragma once

#include "actors/admin/protocol_requests.hpp"
#include "net/kafka/request.hpp"
#include "storage/kafka/group_state.hpp"

namespace waybill::kafka {

using offset_results = std::vector<result<offset_result>>;

/// Sends all calls before it waits, in their order.
/// @param client null: the node itself asks, and needs no grants
[[nodiscard]] frontend::task<offset_results>
ask_partitions(frontend::loop& on, frontend::client_context* client,
               std::vector<model::group_offset_request> calls);
/// The node makes the request of each partition. If the topic is not found, that is the one result.
[[nodiscard]] frontend::task<offset_results> ask_topic(frontend::loop& on, std::string topic,
                                                       offset_request request);

/// Makes the group a native one in all partitions of the topic. @returns whether it did
[[nodiscard]] frontend::task<bool> hand_back(frontend::loop& on, std::string topic,
                                             std::string group);

/// The group of an AMQP queue is not for Kafka's clients, who would lock the queue's consumers out.
/// None: it is another group.
[[nodiscard]] std::optional<failure>
refusal_of_queue_group(frontend::loop& on, const std::string& topic, const std::string& group);

/// The groups of all protocols, as the leaders report them, regardless of grants.
struct group_survey {
  struct group {
    topic_names topics{}, kafka_topics{};
    bool has_native_consumers = false;
  };
  bool has_answer = false;
  std::map<std::string, group> groups{};
  std::map<std::string, std::size_t> partitions{}; ///< of each topic
};
using survey_ptr = std::shared_ptr<const group_survey>;

/// A survey describes every partition, so a node runs one at a time, for all who wait. Lives on the
/// first loop. Its public functions are for any loop.
class shared_surveys {
public:
  explicit shared_surveys(frontend::loop& home) : home_{home} {}

  /// One that begins after this call.
  [[nodiscard]] frontend::task<survey_ptr> fresh(frontend::loop& from);
  /// One of the last few seconds; null: there is none, or `forget` was called since it began.
  [[nodiscard]] survey_ptr recent() const { return recent_.load(); }
  /// On the first loop.
  void forget();

private:
  frontend::task<> run();

  frontend::loop& home_;
  std::vector<frontend::callback<survey_ptr>> waiting_;
  bool is_running_ = false, is_forgotten_ = false;
  std::atomic<survey_ptr> recent_;
  std::shared_ptr<void> expiry_;
};

/// None: the node cannot tell.
[[nodiscard]] frontend::task<std::optional<partition_names>> find_leaderless(frontend::loop& on);

/// For a partition's failure. Whatever may pass is `coordinator_load_in_progress`.
[[nodiscard]] error group_error_of(ec code);

} // namespace waybill::kafka
