// A simulated node as the host of a `follower`.
#pragma once

#include "actors/rules/replication/follower.hpp"
#include "node_hosts.hpp"

#include <functional>
#include <vector>

namespace waybill::simulation {

/// A leader's checkpoint with all that belongs to it, in one message.
struct whole_copy {
  checkpoint up_to;
  dropped_books dropped;
  std::vector<entry> entries;
  std::vector<letter_change> letters;
};

/// The way back to a leader. The position is where the follower's log ends.
using way_to_leader = std::function<void(const replica_answer&, const log_position&)>;

class hosted_follower final : public lifetime, follower_host {
public:
  hosted_follower(scene& s, host& at, const replica_name& self);

  /// Tells this follower from others that the node has had.
  const std::uint64_t id;

  [[nodiscard]] follower& rules() { return rules_; }
  [[nodiscard]] const follower& rules() const { return rules_; }
  void follow(const follow_wish& wish, way_to_leader leader, answer_to<replica_stand> answer);
  void replicate(replication message);
  void install(epoch leading, const whole_copy& copy, const answer_to<void>& answer);
  void end(const failure& why) override;

private:
  void answer(const replica_answer& answer) override;
  void applied(const entry& e, const applied_entry& changes) override;
  void has_caught_up(std::uint64_t number) override;
  void wake_after(milliseconds span) override;
  void plant_mistakes(replication& message);

  scene& scene_;
  host& at_;
  node_disk disk_;
  follower rules_;
  way_to_leader leader_;
};

} // namespace waybill::simulation
