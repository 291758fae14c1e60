// The cluster as a standby sees it. A standby matters most while its source fails, so it reads logs
// while the coordinator is silent, and stops at once while all nodes are.
#pragma once

#include "apps/waybill/backup/cluster_source.hpp"

#include <functional>
#include <optional>

namespace waybill::cli::restoring {

/// Makes the calls of `cluster_source` on other threads. Once a stop is requested, they fail with
/// `stopping`, and may be left running. One thread.
class standby_source final : public shipping_source {
public:
  /// @param cluster outlives this
  explicit standby_source(client& cluster) : cluster_{cluster} {}

  [[nodiscard]] result<source_listing> topics();
  result<log_slice> read_log(const partition_ref& partition, const log_position& after) override;
  result<state_slice> read_state(const partition_ref& partition,
                                 const state_request& request) override;

  /// Waits only briefly. @errors also `timed_out`: a later call gets the answer to this one
  [[nodiscard]] result<catalog_records> read_catalog();
  [[nodiscard]] bool is_reading_catalog() const { return catalog_call_.valid(); }
  /// Of the last catalog that was read.
  struct catalog_call {
    wall_time began{};
    milliseconds duration{};
    recorded_epochs epochs{};
  };
  [[nodiscard]] const catalog_call& last_catalog() const { return last_catalog_; }

  /// Never waits. @pre the answer to the previous note was taken
  void begin_note(backup_note note);
  [[nodiscard]] bool is_noting() const { return note_call_.valid(); }
  /// Nothing: there is no new answer.
  [[nodiscard]] std::optional<result<void>> take_note_answer();

  /// Whether the destructor would wait for a call, for up to the client's call timeout.
  [[nodiscard]] bool is_busy() const;

private:
  /// @returns false if a stop was requested
  [[nodiscard]] bool call(std::function<void()> request);

  cluster_source cluster_;
  catalog_call last_catalog_;
  // Each answer belongs to its call's thread until that call has ended.
  std::optional<result<source_listing>> topics_;
  std::optional<result<log_slice>> log_;
  std::optional<result<state_slice>> state_;
  std::optional<result<catalog_records>> catalog_;
  catalog_call next_catalog_;
  result<void> noted_;
  std::future<void> call_, catalog_call_, note_call_; ///< last, so that they end first
};

} // namespace waybill::cli::restoring
