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
  /// A client waits at the end of the log.
  void note_wait() { ++seen_.waits; }
  /// A client without a position has asked for the log's end, or for an earlier place.
  void note_start_at_end() { ++seen_.starts_at_end; }
  void note_earlier_start() { ++seen_.earlier_starts; }
  /// The group's members have read nothing so far: only later fetches count for its first commit.
  void note_new_group(const std::string& group) {
    since_creation_.try_emplace(group, new_group{{}, seen_});
  }
  /// Whether, since a group without a commit was created, clients have started only at the end of
  /// the log, have waited there, and have read none of these messages.
  [[nodiscard]] bool has_passed_over(const std::string& group, offset_range messages) const;

  /// The messages that a commit skips, because nobody has fetched them.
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

  struct request_counts {
    std::uint64_t waits = 0, starts_at_end = 0, earlier_starts = 0;
  };
  struct new_group {
    offset_set fetched;
    request_counts before;
  };

  const desk_context& context_;
  offset_set fetched_;
  offset_set unknown_; ///< an earlier leader may have sent these, or this one long ago
  request_counts seen_;
  std::map<std::string, new_group> since_creation_; ///< for groups without a commit
};

} // namespace waybill
