// What a copy asks the source about single messages, and about what an earlier run has sent.
#pragma once

#include "apps/waybill/copy/job.hpp"
#include "apps/waybill/copy/routing.hpp"

namespace waybill::cli::copying {

/// Questions about one source partition, each of which makes calls. @throws client_error
class source_log {
public:
  source_log(const job& j, std::uint32_t partition);

  /// As the partition's producer has it, which keeps its count when the target grows.
  void set_target_count(std::uint32_t count) { counts_.target = count; }
  /// Whether the source has grown to the target's count, and may have grown further.
  [[nodiscard]] bool has_grown_to_target() const;
  /// Routes by that count instead of the first one. @pre `has_grown_to_target`
  void use_grown_count() {
    counts_.source = counts_.target;
    counts_.has_grown = true;
  }

  /// The partition of the target for this message.
  [[nodiscard]] std::uint32_t target_of(const browsed_message& m) const;
  [[nodiscard]] bool has(message_offset offset) const;
  [[nodiscard]] bool is_settled_for_group(message_offset offset) const;
  [[nodiscard]] group_partition_info group() const;

  /// The log does not say which messages the group had settled before they were read.
  enum class batch_members : std::uint8_t { all, unsettled };
  struct rebuilt_batch {
    numbered_batch batch;
    message_offset first; ///< of its messages
  };
  /// @param to the target's partition
  /// @returns none: the log has no such batch
  [[nodiscard]] std::optional<rebuilt_batch> rebuild(const last_batch& last, std::uint32_t to,
                                                     batch_members members) const;

private:
  /// As in `group_standing`; empty: the message is gone, or was redriven for another group.
  [[nodiscard]] std::string standing_of(message_offset offset) const;

  const job& job_;
  std::uint32_t partition_;
  partition_counts counts_;
};

/// A redrive for one group is a new message in the log, which all other groups have settled.
[[nodiscard]] bool may_be_redriven(const browsed_message& m);

} // namespace waybill::cli::copying
