// What a leader does when the coordinator has lost the partition's record, or has an older one. The
// leader goes on, and writes the record back once no other leader can have confirmed anything. The
// write begins the next epoch, which fences a leader that the lost record had elected.
// A part of `leader`. Source: docs/internals/replication.md ("When the coordinator has lost its
// records").
#pragma once

#include "actors/rules/replication/follower_streams.hpp"
#include "actors/rules/replication/in_sync_set.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

class record_recovery {
public:
  explicit record_recovery(leader& of) : leader_{of} {}

  /// @returns whether the record is lost or superseded: then this class has dealt with it
  [[nodiscard]] bool takes(const recorded_set::record& found);
  /// The leader calls this node to follow.
  void calls(const std::string& node);
  /// A follower has answered a call. @returns false: the call is older than the loss, so the answer
  /// proves nothing, and the follower must be called again
  [[nodiscard]] bool counts_answer(const follower_place& f);
  [[nodiscard]] bool is_lost() const noexcept { return lost_.has_value(); }

private:
  struct loss {
    std::uint64_t version = 0;        ///< of the record that is there now; 0: none is
    std::vector<replica_name> follow; ///< have answered since, and the leader itself
    std::set<std::string> called{};
    bool is_calling = false, is_writing = false;
  };
  void call_followers();
  void write_back();

  leader& leader_;
  std::optional<loss> lost_;
};

} // namespace waybill
