// Workers that copy the input to both outputs, with models of the frontend and of a Kafka group's
// owner. They follow net/frontend/transaction_runner.cpp and net/kafka/group_transactions.cpp.
#pragma once

#include "net/frontend/task.hpp"
#include "transaction_cluster.hpp"

namespace waybill::simulation {

inline constexpr std::uint64_t simulated_inputs = 24;

/// What an application takes for one transaction. Its number is the user of its batches.
struct worker_job {
  offset_set inputs;
  bool is_kafka = false;
  transaction_state told = transaction_state::unknown;
};

class transaction_workers final : frontend::scheduler {
public:
  explicit transaction_workers(transaction_cluster& cluster) : cluster_{cluster} {}

  void add_native();
  void add_kafka(const std::string& name);
  /// The former owner's calls go on.
  void change_owner();
  /// All die at once. What they have sent still arrives.
  void stop() { is_stopped_ = true; }
  [[nodiscard]] const std::deque<worker_job>& jobs() const { return jobs_; }

private:
  template <class T = void>
  using task = frontend::task<T>;
  template <class T>
  using answer = frontend::pending<result<T>>;
  using response = result<transaction_response>;

  struct native_attempt {
    consumer_id consumer;
    std::string key;        ///< may be empty
    request_number request; ///< its number is the job's
  };
  struct kafka_client {
    transaction_request common; ///< of all its requests
    bool raises_epoch = false;  ///< as in KIP-890
    client_connection to_home{}, to_owner{};
    std::map<partition_id, batch_number> sequences{};
    std::uint64_t generation = 0;
    message_offset position{};
  };

  void later(std::function<void()> work) override;
  void spawn(task<> work) { tasks_.emplace_back(std::move(work)).start(); }
  frontend::pending<bool> sleep(milliseconds duration);
  /// Now and then it takes long.
  frontend::pending<bool> stall();
  answer<transaction_response> call(partition_id to, const transaction_request& request);
  answer<log_index> write(partition_id to, const publish_body& body);
  [[nodiscard]] milliseconds draw_timeout();

  task<> run_native(native_attempt attempt);
  answer<taken_message> take(consumer_id who);
  answer<transaction_state> send(const native_attempt& attempt);
  task<> run_attempt(native_attempt attempt, answer_to<transaction_state> report);
  answer<log_index> vote(partition_id at, const native_attempt& attempt, const transaction_id& id);
  task<response> call_repeatedly(transaction_request request);

  task<> run_kafka(kafka_client client);
  /// @returns whether the client may go on without initialising again
  task<bool> run_job(kafka_client& client);
  task<ec> produce(kafka_client& client, partition_id to, std::string job);
  /// To the home; a position to the group's owner.
  task<response> ask_coordinator(kafka_client& client, transaction_request request);
  answer<transaction_response> ask_owner(const transaction_request& request,
                                         std::uint64_t generation);
  task<> hold_position(transaction_request request, answer_to<transaction_response> report);
  answer<offset_result> read_position();
  [[nodiscard]] client_connection connect();

  transaction_cluster& cluster_;
  std::deque<worker_job> jobs_;
  std::deque<task<>> tasks_;
  std::uint64_t last_id_ = 0;
  bool is_stopped_ = false;

  // The group's owner.
  std::uint64_t generation_ = 0;
  position_number admitted_;
  connection_order connections_;
};

} // namespace waybill::simulation
