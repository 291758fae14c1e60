// The shell of a replica that follows: as actors/partition/replica_follower.cpp, around the same
// rules.
#pragma once

#include "actors/rules/replication/follower_log.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "actors/rules/replication/stored_log.hpp"
#include "actors/rules/replication/sure_copy.hpp"
#include "lifetime.hpp"
#include "messages.hpp"

#include <functional>
#include <optional>

namespace waybill::simulation {

struct scene;
class host;

class follower : public lifetime {
public:
  follower(scene& s, host& at, replica_name self) : scene_{s}, at_{at}, self_{self} {}

  void follow(epoch leading, std::function<void(const following&)> answer);
  void replicate(const replication& what, std::function<void(const replica_answer&)> answer);
  /// Another copy takes the place of this one, which ends.
  void install(epoch leading, const whole_copy& what);
  /// What its log amounts to, as far as it is applied; none: nobody was followed yet.
  [[nodiscard]] std::optional<partition_snapshot> applied() const;
  [[nodiscard]] const replicated_state* state() const { return state_ ? &*state_ : nullptr; }
  [[nodiscard]] const replica_name& name() const { return self_; }
  /// Whether its disk has its leader's log up to there.
  [[nodiscard]] bool has(log_index committed) const {
    return has_all(stored_.at(), log_.promised(), committed);
  }
  void tick();

private:
  void begin(epoch leading, const recovered_partition& found);
  [[nodiscard]] follower_log::verdict judge(const replication& what) const;
  void take(const replication& from, const follower_log::verdict& how,
            std::function<void(const replica_answer&)> answer);
  [[nodiscard]] entry_reader disk() const;
  [[nodiscard]] replica_answer answer_to(const replication& to,
                                         const follower_log::verdict& how) const;
  void apply();
  void apply_one(const entry& e);
  void failed(const failure& why);

  scene& scene_;
  host& at_;
  replica_name self_;
  std::size_t promising_ = 0;
  std::optional<replicated_state> state_;
  follower_log log_;
  stored_log stored_;
  bool checkpointing_ = false, installing_ = false;
};

} // namespace waybill::simulation
