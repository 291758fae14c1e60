// Which messages a leader has sent to Kafka's clients. A Fetch names no group, so the leader cannot
// know what a group has read, but it can know what nobody has. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/serving/desk_context.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill {

class fetch_history final : public control_observer {
public:
  explicit fetch_history(const desk_context& context) : context_{context} {}

  /// An answer has taken a client from the first of these offsets to their end.
  void note_fetch(offset_range offsets);
  /// A client has asked for the end of the log, perhaps to start there.
  void note_end(message_offset end);
  /// The group's members have read nothing so far: only later fetches count for its first commit.
  void note_new_group(const std::string& group) { since_creation_.try_emplace(group); }

  /// The messages that a commit must not acknowledge for good.
  struct doubt {
    discard_cause cause = discard_cause::none;
    std::vector<offset_range> messages{};
  };
  /// @param covered what the commit settles, ascending @pre the group exists
  /// @param lowest_pending an earlier commit that is not applied yet may reopen all from there on
  [[nodiscard]] doubt check_commit(const std::string& group,
                                   const std::vector<offset_range>& covered,
                                   message_offset lowest_pending) const;

private:
  void leads() override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;

  /// What clients were sent during some period.
  struct responses {
    offset_set fetched;
    message_offset end; ///< the highest that was reported
  };

  const desk_context& context_;
  responses since_start_;
  offset_set unknown_; ///< an earlier leader may have sent these, or this one long ago
  std::map<std::string, responses> since_creation_; ///< for groups without a commit
};

} // namespace waybill
