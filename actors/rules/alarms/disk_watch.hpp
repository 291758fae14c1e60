// Decides when a node's disk counts as full, and when it has room again. Pure.
// Source: docs/internals/storage.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace waybill {

class disk_watch {
public:
  /// Free space that stays just above the minimum for so long ends a full disk too: a small disk
  /// may never have a tenth more.
  static constexpr std::chrono::milliseconds steady_for{10'000};
  /// A refused write keeps the disk full for so long, whatever is free: a quota does not show
  /// there.
  static constexpr std::chrono::milliseconds refusal_for{2'000};

  explicit disk_watch(std::uint64_t free_bytes_min) : minimum_{free_bytes_min} {}

  void look(std::uint64_t free_bytes, std::chrono::milliseconds now) {
    if (free_bytes < minimum_) {
      is_full_ = true;
      enough_since_.reset();
      return;
    }
    const auto since = enough_since_.value_or(now);
    enough_since_ = since;
    if (now >= refused_until_ &&
        (free_bytes - minimum_ >= minimum_ / 10 || now - since >= steady_for))
      is_full_ = false;
  }
  /// The store has found no room for a write.
  void refused(std::chrono::milliseconds now) {
    is_full_ = true;
    enough_since_.reset();
    refused_until_ = now + refusal_for;
  }

  [[nodiscard]] bool is_full() const noexcept { return is_full_; }
  [[nodiscard]] std::uint64_t minimum() const noexcept { return minimum_; }

private:
  std::uint64_t minimum_;
  bool is_full_ = false;
  std::optional<std::chrono::milliseconds> enough_since_;
  std::chrono::milliseconds refused_until_ = std::chrono::milliseconds::min();
};

} // namespace waybill
