// Failures as they pass between processes, which may run different releases.
#pragma once

#include "storage/model/error.hpp"

namespace waybill {

/// The numbers of a `request_effect` and a `failure_remedy`, as a peer has sent them.
struct failure_numbers {
  std::uint32_t effect, remedy;
};
/// An effect that this release does not know counts as `unknown`, and such a remedy as the code's
/// default.
[[nodiscard]] failure from_peer(ec code, std::string detail, failure_numbers sent);

/// The failure of a batch, for those who go by its code alone: docs/errors.md promises that a batch
/// with `unknown_producer` was not stored, and Kafka's errors carry no effect.
[[nodiscard]] failure with_truthful_code(failure why);

} // namespace waybill
