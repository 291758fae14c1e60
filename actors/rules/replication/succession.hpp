// Hand-overs: a leader gives its partition to a follower when it stops, when it shall have no
// replica any more, and when the preferred leader is back. A part of `leader`.
// Source: docs/internals/replication.md ("Moving").
#pragma once

#include "actors/rules/replication/hosts.hpp"

#include <optional>
#include <string>
#include <utility>

namespace waybill {

class leader;

class succession {
public:
  explicit succession(leader& of) : leader_{of} {}

  /// Offers the partition to a better leader, if there is one and it is time.
  void look();
  /// Somebody wants the recorded order soon: the preferred leader need not wait.
  void urge() noexcept { is_urged_ = true; }
  /// For a leader that stops. The first call asks a follower to claim.
  /// @returns whether that is over, well or not
  [[nodiscard]] bool has_handed_over();
  /// A leader that stops has begun to hand over.
  [[nodiscard]] bool is_handing_over() const noexcept { return is_handing_over_; }

private:
  void hand_over();
  void offer(const std::string& to);

  leader& leader_;
  /// The node that should lead instead, and since when it could.
  std::optional<std::pair<std::string, milliseconds>> successor_;
  bool is_urged_ = false, is_offering_ = false;
  bool is_handing_over_ = false, has_handed_over_ = false;
};

} // namespace waybill
