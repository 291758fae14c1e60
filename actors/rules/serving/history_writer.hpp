// Feeds a leader's `history` with what happens, and writes it into the log for `waybill trace`.
// Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/books/history.hpp"
#include "actors/rules/serving/desk_context.hpp"

#include <optional>
#include <vector>

namespace waybill {

class history_writer final : public partition_observer {
public:
  explicit history_writer(const desk_context& context) : context_{context} {}

  /// A step of each turn.
  void write_if_due();
  /// What this leader has seen and the log does not tell yet, the oldest first.
  [[nodiscard]] std::vector<history_record> unwritten() const;

private:
  void begun() override;
  void appended(const entry& e) override;
  void stored(log_index up_to) override;
  void committed(log_index up_to) override;
  void replica_begins(const std::string& node, log_index last) override;
  void replica_stored(const std::string& node, log_index last) override;
  void joined(const join_request& who) override;
  void left(consumer_id who) override;
  void given_back(consumer_id who, std::span<const offset_range> ranges) override;
  void delivered(std::span<const delivery_order> orders) override;
  void fetched(const fetch_report& report) override;

  const desk_context& context_;
  std::optional<history> history_; ///< none: the node keeps nothing for traces
  bool has_written_last_ = false;
};

} // namespace waybill
