// A simulated leader's lines to the second partition, and its couriers.
#pragma once

#include "actors/rules/serving/courier.hpp"
#include "actors/rules/serving/served_partition.hpp"
#include "node_hosts.hpp"

#include <map>
#include <memory>

namespace waybill::simulation {

class transfer_lines final : public transfer_host {
public:
  /// @param served need not be made yet
  transfer_lines(scene& s, host& at, const lifetime& owner, served_partition& served);
  ~transfer_lines();

private:
  class hosted_courier;

  void find_topic(const std::string& name, host_answer<target_topic> then) override;
  void open(const std::string& topic, partition_id target, const std::string& producer,
            host_answer<opened_here> then) override;
  void begin_courier(courier_order order) override;
  void end_courier(log_index begun) override;

  scene& scene_;
  host& at_;
  const lifetime& owner_;
  served_partition& served_;
  std::map<log_index, std::unique_ptr<hosted_courier>> couriers_; ///< also those that have ended
};

} // namespace waybill::simulation
