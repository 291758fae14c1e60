// Enforces the length limits of a partition's groups. A group's length is worked out from its state
// for each batch, so a failover leaves nothing behind. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/body_sizes.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/serving/desk_context.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Messages that are about to be appended.
struct length_request {
  std::uint32_t messages = 0;
  shared_bytes batch{}; ///< plain or compressed
  std::string group{};  ///< a redrive's; empty: the messages are for all groups
  /// The sender can leave single messages out. Other senders' batches may be larger than a limit,
  /// so an empty group takes one whole.
  bool is_divisible = false;
  bool may_be_buried = true; ///< else `refuse_and_dead_letter` refuses them plainly
};

struct length_verdict {
  std::optional<failure> refusal{}; ///< none: the messages must be appended now
  /// The positions of the messages that do not fit, ascending. Without a refusal they become dead
  /// letters on arrival.
  std::vector<std::uint32_t> excess{};
};

class length_limits {
public:
  /// Sizes that a leader holds in memory. Beyond it, groups with a limit in bytes are full.
  static constexpr std::uint64_t sizes_max = 50'000'000;

  length_limits(const desk_context& context, message_host& messages)
      : context_{context}, messages_{messages} {}

  /// Whether any group has a limit.
  [[nodiscard]] bool is_in_use();
  /// Must be the last check before the append.
  /// @errors in the verdict: `queue_full`; `overloaded` while the sizes of a backlog are being read
  [[nodiscard]] length_verdict admit(const length_request& request);
  /// Follows the deliveries of a turn, and takes out what exceeds a limit.
  /// @returns a message that must be read for its size
  [[nodiscard]] std::optional<message_offset> enforce();
  void applied(const entry& e, const applied_entry& changes);

private:
  struct limited_group {
    group_policy policy;
    offset_set excess{}; ///< appended, not committed, and beyond the limit
    length_state told = length_state::below;
    std::optional<milliseconds> overflowed_at{};
  };

  void find_groups();
  [[nodiscard]] message_offset first_needed(message_offset from) const;
  [[nodiscard]] std::optional<message_offset> measure();
  [[nodiscard]] group_length backlog_of(const std::string& name, const limited_group& of) const;
  [[nodiscard]] length_verdict judge(const std::string& name, const limited_group& of,
                                     const length_request& request,
                                     const std::vector<std::uint32_t>& sizes) const;
  void note_overflow(const std::string& name);
  void report();

  const desk_context& context_;
  message_host& messages_;
  std::map<std::string, limited_group> groups_;
  bool is_stale_ = true;        ///< `groups_` must be found again
  bool needs_sizes_ = false;    ///< a group has a limit in bytes
  body_sizes sizes_;            ///< of what those groups have not settled
  std::uint64_t sweeps_at_ = 0; ///< settled sizes are freed when there are so many
  milliseconds reports_at_{};
};

} // namespace waybill
