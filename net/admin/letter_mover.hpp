// Moves a group's named or chosen dead letters away, in pages and within a rate.
#pragma once

#include "net/admin/disposal.hpp"
#include "net/admin/letters.hpp"

#include <atomic>

namespace waybill::admin {

enum class letter_action : std::uint8_t { redrive, release, purge };

/// What became of one dead letter, or would.
struct letter_move {
  std::string from, to{};        ///< ids; `to` is empty if there is no new message
  std::optional<failure> left{}; ///< why the letter stays
};
[[nodiscard]] json move_json(const letter_move& move);

struct move_hooks {
  stop_check is_stopped;
  std::function<void(const std::vector<letter_move>&)> tell; ///< a page at a time
  /// For so long a step is repeated whose failure may pass, as when a leader has died.
  milliseconds patience{0};
  std::function<void()> has_looked = [] {}; ///< at one more letter, chosen or not
};

class letter_mover {
public:
  /// `depot` and `s` outlive the object. @throws usage_error
  letter_mover(admin_api& depot, const letter_wish& s, letter_action what, move_hooks hooks)
      : depot_{depot}, s_{s}, what_{what}, hooks_{std::move(hooks)} {}
  /// Messages that die meanwhile are left for the next run. Otherwise a message that kills every
  /// consumer would keep this run going for ever. @throws client_error, usage_error
  void run();

  [[nodiscard]] std::uint64_t moved() const { return moved_; } ///< any thread
  [[nodiscard]] std::uint64_t left() const { return left_; }
  [[nodiscard]] std::uint64_t not_found() const { return missing_; }
  /// Set when a purge has run.
  [[nodiscard]] const std::optional<disposal_report>& report() const { return report_; }
  [[nodiscard]] json summary() const;

private:
  using clock = std::chrono::steady_clock;

  template <class Step>
  auto patiently(Step step);
  void move_named();
  void move_all();
  message_offset end_of(const partition_info& p);
  std::vector<message_offset> next_page(std::uint32_t partition, offset_range within);
  void pace(std::size_t more);
  std::size_t move_page(std::uint32_t partition, std::span<const message_offset> page);

  admin_api& depot_;
  const letter_wish& s_;
  const letter_action what_;
  const move_hooks hooks_;
  const std::set<letter_id> excepted_ = excepted_ids(s_);
  const wall_time began_ = this_moment();
  const clock::time_point start_ = clock::now();
  std::uint64_t paced_ = 0;
  std::atomic<std::uint64_t> moved_ = 0;
  std::uint64_t missing_ = 0, left_ = 0;
  std::optional<disposal_report> report_;
};

} // namespace waybill::admin
