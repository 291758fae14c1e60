// The producers and the administrator of a `topic_world`. They repeat each call until it is
// answered.
#pragma once

#include "tests/simulation/topic_world.hpp"

namespace waybill::simulation {

class topic_clients {
public:
  explicit topic_clients(topic_world& in) : world_{in}, cluster_{in.cluster} {}

  /// Sends a few messages, as the library does or as an HTTP request with a key.
  void publish();
  /// In all partitions of that count, and of each later one that a partition reports.
  void create_group(const std::string& group, policy_update policy, std::uint32_t count);
  [[nodiscard]] bool is_idle() const { return open_calls_ == 0; }

private:
  struct request {
    std::size_t key = 0;
    std::vector<std::size_t> messages{};
    std::uint32_t count = 0;
    bool is_prepared = false;
  };

  void route(const request& whole);
  void send(std::uint32_t partition, const request& part);
  void answered(std::uint32_t partition, request part, const result<publish_outcome>& told);
  void serve(transaction_leader& leader, const request& part,
             const answer_to<publish_outcome>& back);
  [[nodiscard]] std::string batch_of(const request& part) const;
  void decide(std::uint32_t partition, const transaction_decision& decision);
  void later(std::uint64_t steps_max, const std::function<void()>& what);

  topic_world& world_;
  transaction_cluster& cluster_;
  std::size_t open_calls_ = 0;
};

} // namespace waybill::simulation
