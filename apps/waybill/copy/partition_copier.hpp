// Copies one source partition, a page of its log at a time. Why that neither loses nor doubles:
// job.hpp.
#pragma once

#include "apps/waybill/copy/source_log.hpp"

#include <atomic>
#include <map>
#include <optional>

namespace waybill::cli::copying {

struct copy_counts {
  std::uint64_t copied = 0;  ///< confirmed by the target
  std::uint64_t earlier = 0; ///< the target had them already
  std::uint64_t delayed = 0; ///< of both: not due yet, so the source does not deliver them
  copy_counts& operator+=(const copy_counts& more);
};

/// One thread at a time.
class partition_copier {
public:
  /// @param group how the job's group stands in the partition
  /// @param end the partition's next offset, read before `group`
  /// @param parent of an added partition. It has its `target_count` before the first step.
  partition_copier(const job& j, const group_partition_info& group, message_offset end,
                   const partition_copier* parent);

  /// Copies the next page, and returns when the target has confirmed it. After a failure the next
  /// call asks the target anew what it has.
  /// @returns whether more messages wait
  /// @throws client_error
  bool step();
  [[nodiscard]] const copied_mark& mark() const noexcept { return mark_; }
  /// How far the log was read. That is ahead of the mark while messages are being skipped.
  [[nodiscard]] message_offset position() const noexcept { return read_.next; }
  /// The undecided message at which the last step has stopped.
  [[nodiscard]] std::optional<message_offset> undecided() const noexcept { return undecided_; }
  /// The number of partitions that it routes by; 0: not known yet. Any thread may ask.
  [[nodiscard]] std::uint32_t target_count() const noexcept { return target_count_; }
  /// Of the messages before the mark.
  [[nodiscard]] const copy_counts& counts() const noexcept { return counts_; }

private:
  enum class proof : std::uint8_t {
    missing,
    complete,
    /// The last batch has left the source's log. It may never have been acknowledged.
    impossible
  };
  /// What a target partition had when the producer was opened.
  struct lane {
    last_batch last;
    proof proved = proof::missing;
  };
  using routed = std::map<std::uint32_t, std::vector<numbered_batch>>;

  void open();
  void open_producer();
  void choose_routing(producer_options options);
  bool copy_page();
  void stop_at_undecided(browsed_page& page);
  void expect_same_log(const browsed_page& page);
  [[nodiscard]] routed route(std::vector<browsed_message> messages);
  [[nodiscard]] bool is_settled(const browsed_message& m, bool is_in_target);
  void expect_in_target(std::uint32_t to, const browsed_message& m);
  [[nodiscard]] bool is_in_last_batch(std::uint32_t to, const browsed_message& m) const;
  [[nodiscard]] proof compare_last_batch(std::uint32_t to);
  /// @returns false: the target has other bytes under one of the numbers
  [[nodiscard]] bool send(routed batches);

  const job& job_;
  const partition_copier* parent_;
  std::atomic<std::uint32_t> target_count_ = 0;
  const std::uint32_t partition_;
  const message_offset end_at_start_;
  source_log log_;
  std::uint64_t settled_ahead_; ///< by the group behind the mark, as far as is known
  copied_mark mark_;
  copy_counts counts_;
  batch_bounds bounds_;
  std::optional<message_offset> undecided_;
  hole_state holes_;
  /// By target partition: how far earlier runs had come.
  std::map<std::uint32_t, message_offset> resumed_at_;

  // Of the producer's present opening.
  std::optional<producer> producer_;
  std::vector<lane> lanes_;
  message_offset target_end_; ///< the highest end of their last batches
  copied_mark read_;          ///< ahead of the mark until `target_end_`
  std::optional<message_offset> last_read_;
  bool has_passed_over_ = false; ///< in this page: a message that may come back
  copy_counts unmarked_;
  std::uint64_t unmarked_settled_ = 0;
};

} // namespace waybill::cli::copying
