// A node's process, as the host of a `copy_keeper`. It stands for the links to other nodes and for
// the session with the coordinator, which tell it what has changed.
#pragma once

#include "actors/rules/replication/copy_keeper.hpp"
#include "hosted_follower.hpp"
#include "hosted_leader.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace waybill::simulation {

class node final : public lifetime, copy_host, record_line {
public:
  node(scene& s, host& at);
  ~node();
  /// Reads the record, and from then on watches the cluster.
  void start();
  /// As a person stops a node: its leader hands over, and then the process ends.
  void stop();

  [[nodiscard]] copy_keeper& keeper() { return keeper_; }
  /// As far as this node has heard.
  [[nodiscard]] const std::string& topic_name() const { return topic_name_; }
  /// Null, for these three: there is none, or it has ended.
  [[nodiscard]] hosted_leader* leads() const;
  [[nodiscard]] hosted_follower* follows() const;
  [[nodiscard]] hosted_follower* follower_by(std::uint64_t id) const;

  /// A leader's call. Answers with the `hosted_follower::id`.
  void follow(const follow_wish& wish, std::uint64_t leader, const way_to_leader& back,
              const answer_to<std::pair<replica_stand, std::uint64_t>>& answer);
  void follower_ended(std::uint64_t id, const failure& why);
  void leader_ended(const failure& why);

private:
  [[nodiscard]] bool is_wound_up() const override { return is_stopping_; }
  [[nodiscard]] bool is_out_of_service() const override { return is_out_of_service_; }
  [[nodiscard]] bool knows_leader() const override { return known_leader_.first != 0; }
  void begin_follower(const replica_name& self) override;
  void await(log_index committed, std::uint64_t session) override;
  void end_follower() override;
  void stop_follower(host_answer<snapshot_ptr> then) override;
  void begin_leader(won_claim won) override;
  void end_leader(const failure& why) override;
  void ask_committed(host_answer<log_index> then) override;
  void ask_log_end(const std::string& node, host_answer<replica_end> then) override;
  void ask_to_claim(const std::string& node, epoch in) override;
  void wake_after(milliseconds span) override;
  void keeps(const partition_record*) override {}
  void tell(copy_trouble trouble, const failure& why) override;
  void forced(const forced_leader& how) override;
  void write(std::uint64_t version, const partition_record& next,
             host_answer<seen_record> then) override;

  void begin_copy();
  void watch();
  void watch_session();
  void watch_name();
  void watch_peer(const host& other);
  void watch_leaders();
  void end_process();

  scene& scene_;
  host& at_;
  std::string topic_name_ = scene_.recorded_name;
  cluster_view view_;
  node_disk disk_{scene_, at_, *this};
  copy_keeper keeper_;
  std::unique_ptr<hosted_follower> follower_;
  std::unique_ptr<hosted_leader> leader_;

  bool has_session_ = true, is_stopping_ = false, is_out_of_service_ = false;
  std::vector<std::optional<std::pair<process_id, peer_state>>> peers_; ///< as last told, by node
  std::vector<bool> listed_;                                            ///< likewise
  std::pair<std::uint64_t, epoch> known_leader_;                        ///< node 0: none
  std::optional<seen_record> resumed_; ///< by a planted mistake, in place of a claim
};

} // namespace waybill::simulation
