// A simulated leader's lines to the other replicas and to the coordinator.
#pragma once

#include "actors/rules/serving/served_partition.hpp"
#include "hosted_follower.hpp"

#include <map>
#include <string>

namespace waybill::simulation {

class leader_lines final : public leader_host, public record_line {
public:
  /// @param owner ends with the leader; `served` need not be made yet
  leader_lines(scene& s, host& at, lifetime& owner, disk_host& disk, served_partition& served)
      : record_line{s, at, owner}, scene_{s}, at_{at}, owner_{owner}, disk_{disk}, served_{served} {
  }

  /// Finds the connections that have broken, and the followers that have ended.
  void watch();

private:
  void call(const std::string& node, follow_wish wish, host_answer<replica_stand> then) override;
  void send(const std::string& node, replication message) override;
  bool read_for(const std::string& node, log_index from, urgency how,
                host_answer<entry_list> then) override;
  bool send_checkpoint(const std::string& node) override;
  void tell_record_changed(const std::string& node) override;
  void ask_to_claim(const std::string& node, host_answer<void> then) override;
  bool offer_leadership(const std::string& node, host_answer<void> then) override;
  void wake_at(milliseconds when) override;
  void end(const failure& why) override;

  void read(host_answer<seen_record> then) override;
  void write(std::uint64_t version, const partition_record& next,
             host_answer<seen_record> then) override;

  void answered(const replica_answer& answer, const log_position& end_of_log);
  [[nodiscard]] result<whole_copy> newest_copy() const;
  [[nodiscard]] host_answer<seen_record> with_mistakes(host_answer<seen_record> then);
  void tell_witness(const partition_record& next) const;
  [[nodiscard]] leader& lead() const { return served_.lead(); }

  scene& scene_;
  host& at_;
  lifetime& owner_;
  disk_host& disk_;
  served_partition& served_;
  std::map<std::uint64_t, std::uint64_t> followers_; ///< `hosted_follower::id`, by node
};

} // namespace waybill::simulation
