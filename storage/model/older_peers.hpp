// Failures to and from other releases. Nodes and clients before 0.3.0 know only a code and a
// sentence. This is the only place that reads a sentence. Those peers do the same, so nodes must
// keep these words.
#pragma once

#include "storage/model/error.hpp"

namespace waybill {

/// The numbers of a `request_effect` and a `failure_remedy`, as a peer has sent them.
struct failure_numbers {
  std::uint32_t effect, remedy;
};
/// A newer peer's effect counts as `unknown`, and its remedy as the code's default.
[[nodiscard]] failure from_peer(ec code, std::string detail, failure_numbers sent);
/// For a peer that has sent neither.
[[nodiscard]] failure from_older_peer(ec code, std::string detail);
/// The failure of a batch, with a code from which no client concludes that it was not stored,
/// unless that is so.
[[nodiscard]] failure for_older_peers(failure why);
/// Release 0.1.0 takes the dry run of a seek for an offset that no log has, and refuses that.
[[nodiscard]] bool is_refused_dry_run(std::string_view detail);

/// Release 0.2.0 writes and reads these in the description of a partition without a leader.
inline constexpr std::string_view older_than_record_words = " is older than ZooKeeper's record";
inline constexpr std::string_view advised_leader_words = "The longest log is on node ";
[[nodiscard]] bool says_older_than_record(std::string_view reason);
/// The node that a reason of `older_than_record` advises to force; empty: it advises none.
[[nodiscard]] std::string advised_leader(std::string_view reason);

} // namespace waybill
