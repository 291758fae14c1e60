// Up to where a follower's disk has its leader's log. Pure.
#pragma once

#include "storage/model/types.hpp"

namespace waybill {

/// A leader's messages may come twice, or be overtaken: an older message takes nothing back.
class stored_log {
public:
  /// The disk has the log of this epoch's leader up to `at`.
  void covers(epoch leading, const log_position& at) noexcept {
    if (leading < leading_ || (leading == leading_ && at.index <= at_.index))
      return;
    leading_ = leading;
    at_ = at;
  }
  [[nodiscard]] const log_position& at() const noexcept { return at_; }

private:
  epoch leading_;
  log_position at_;
};

} // namespace waybill
