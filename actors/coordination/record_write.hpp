// The steps of one compare-and-set of a record in ZooKeeper, when answers can get lost. The caller
// carries them out.
#pragma once

#include "actors/coordination/zookeeper_session.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace waybill {

/// A write whose answer was lost may have happened, may still arrive, or may never. So the record
/// is read. At another version the write is settled, and the record is the answer. At the same
/// version the write is repeated. That does no harm: only one of two writes over a version
/// succeeds.
class record_write {
public:
  enum class step : std::uint8_t { read, write, answer };

  /// @param expected the version to write over; 0: there is no record
  /// @param value empty: removes
  record_write(std::uint64_t expected, std::string value)
      : expected_{expected}, value_{std::move(value)} {}

  /// The first step, and the first one after an answer was lost.
  [[nodiscard]] step begin() const noexcept {
    // Versions begin anew when a record is removed and made again. So a removal first reads which
    // record it means, and its repeat never removes the next one.
    return written_ || removes() ? step::read : step::write;
  }
  /// The record is about to be written.
  void writing() noexcept { written_ = true; }
  [[nodiscard]] step on_written(const zookeeper_answer& told);
  /// @param found none: there is no record
  [[nodiscard]] step on_read(const std::optional<zookeeper_node>& found);

  [[nodiscard]] bool removes() const noexcept { return value_.empty(); }
  [[nodiscard]] std::uint64_t expected() const noexcept { return expected_; }
  [[nodiscard]] const std::string& value() const noexcept { return value_; }
  /// The record after the write; none: there is no record. @pre the last step was `answer`
  [[nodiscard]] const std::optional<zookeeper_node>& record() const noexcept { return record_; }

private:
  std::uint64_t expected_;
  std::string value_;
  bool written_ = false;
  std::int64_t created_ = 0; ///< of the record to write over, once it was read
  std::optional<zookeeper_node> record_;
};

} // namespace waybill
