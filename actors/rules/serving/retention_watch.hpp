// A leader's watch over its topic's retention: people are warned first, and then an entry drops the
// messages. It also moves the history on, and lets go of what seeks have skipped.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/desk_context.hpp"

#include <optional>

namespace waybill {

class retention_watch {
public:
  retention_watch(desk_context& context, const retention_settings& settings) : context_{context} {
    context.set_retention(settings);
  }

  [[nodiscard]] const retention_settings& settings() const noexcept { return context_.retention(); }
  void set(const retention_settings& settings);
  /// A step of each turn. @param may_lack_groups as `sibling_groups::must_keep`
  void look(bool may_lack_groups);
  /// @pre the leader has begun
  [[nodiscard]] history_view describe_history() const;

private:
  friend struct planted_mistakes; // of the simulation

  [[nodiscard]] retention_settings in_effect() const;
  void look_at_retention();
  void add_history(std::optional<retention_record>& change) const;
  void let_go_of_skipped();
  void discard_expired();

  desk_context& context_;
  std::optional<milliseconds> looked_at_; ///< under these settings
  bool was_keeping_ = false; ///< the log was, when this leader began with settings in doubt
  bool has_led_ = false;
  milliseconds history_{}; ///< at the last turn
  milliseconds expired_look_at_{};
  bool is_dropping_ = false, is_letting_go_ = false; ///< an entry for it is not committed yet
};

} // namespace waybill
