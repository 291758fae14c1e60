// What producers and operators are told when a topic's interceptor does not let a batch pass.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// The batch is not even shown: an interceptor that hangs keeps the batches that it was asked
/// about.
[[nodiscard]] inline failure interceptor_is_full(const extension_slot& interceptor,
                                                 const std::string& topic) {
  return {ec::overloaded,
          "the " + interceptor.title() + " of topic \"" + topic + "\" has reached its limit of " +
              std::to_string(extension_bytes_max >> 20) +
              " MiB of pending batches, so the batch was not accepted; try again later"};
}

/// No batch passes unjudged: it is refused, and may come again.
[[nodiscard]] inline failure unjudged(const extension_slot& interceptor, const std::string& topic,
                                      const std::string& why) {
  return {ec::extension_failed, "the " + interceptor.title() + " of topic \"" + topic + "\" " +
                                    why + ", so the batch was not accepted; try again"};
}

[[nodiscard]] inline failure rejected_by(const extension_slot& interceptor,
                                         const std::string& topic, const std::string& reason) {
  return {ec::rejected, "the " + interceptor.title() + " of topic \"" + topic +
                            "\" rejects the batch: " + reason};
}

/// The change gave an invalid batch. That is the interceptor's fault, and a repeat would fail too.
[[nodiscard]] inline failure bad_change(const extension_slot& interceptor, const std::string& topic,
                                        const failure& why) {
  return {ec::rejected, "the batch that the " + interceptor.title() + " of topic \"" + topic +
                            "\" returned cannot be accepted: " + why.detail};
}

enum class timeliness : std::uint8_t { in_time, late };

/// Every session of the topic sees the delay; people are told once.
inline void tell_late(caf::local_actor& self, extension_slot& interceptor, const limits& bounds,
                      timeliness answer) {
  const bool late = answer == timeliness::late;
  if (interceptor.late.load(std::memory_order_relaxed) == late ||
      interceptor.late.exchange(late) == late)
    return;
  raise_alarm(self, {"interceptor-late", interceptor.title(), alarm_level::critical,
                     late ? "the " + interceptor.title() + " did not answer within " +
                                to_string(limit_value{bounds.extensions.interceptor_timeout}) +
                                ": its batches are refused"
                          : "the " + interceptor.title() + " answers in time again",
                     late});
}

} // namespace waybill
