// Log shipping: brings one partition of a backup or a standby up to its leader's commit position.
// Decides what to read next, when a state is needed, and when it is valid. It blocks only in the
// source and the sink. Pure. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/shipped_log.hpp"

#include <span>
#include <string>

namespace waybill {

/// A cluster, as `serve_log` and `state_snapshots` answer for its leaders.
class shipping_source {
public:
  virtual ~shipping_source() = default;
  /// @errors `unknown_topic`: it was deleted; any other: it may be asked again later
  [[nodiscard]] virtual result<log_slice> read_log(const partition_ref& partition,
                                                   const log_position& after) = 0;
  /// @errors likewise
  [[nodiscard]] virtual result<state_slice> read_state(const partition_ref& partition,
                                                       const state_request& request) = 0;
};

/// Takes what was read. An error ends the shipping, and the `shipped_log` has only what was taken.
class shipping_sink {
public:
  virtual ~shipping_sink() = default;
  /// The next run. It follows a gap if it begins after `shipped_log::end()`, which has not moved
  /// yet. Hashes and the chain are checked.
  /// @param bytes the entries as `encode_entries` writes them
  [[nodiscard]] virtual result<void> put_run(partition_id partition, const log_run& run,
                                             std::span<const entry> entries,
                                             const shared_bytes& bytes) = 0;
  /// Begins a state, which replaces one that was begun and not finished.
  /// @param bytes `state` as `encode_checkpoint` writes it
  [[nodiscard]] virtual result<void> begin_state(partition_id partition, const checkpoint& state,
                                                 const shared_bytes& bytes) = 0;
  /// Dead letters of that state, as `encode_letters` writes them.
  [[nodiscard]] virtual result<void> put_letters(partition_id partition,
                                                 const shared_bytes& bytes) = 0;
  /// The state is valid: the sink has its dead letters, the log up to it, and every message that it
  /// needs.
  [[nodiscard]] virtual result<void> finish_state(partition_id partition, const log_point& at) = 0;
};

struct shipping_goal {
  partition_ref partition;
  log_position commit; ///< as the leader has just described it
  /// Take a state also if no gap requires one. It shortens a restore.
  bool wants_state = false;
  /// Take no entry after `commit`, unless a gap or a state requires it.
  bool is_cut = false;
};

struct shipping_outcome {
  enum class kind : std::uint8_t {
    complete,   ///< a restore reaches the goal
    incomplete, ///< not now; call again later
    diverged,   ///< the source's log is no continuation of this one: start from an empty log
    deleted     ///< the source no longer has the topic
  };
  kind what = kind::complete;
  std::string detail{}; ///< why it is not complete
};

/// Reads the entries up to the goal; then a state, if one is needed or wanted; then the entries up
/// to that state. Asks nothing if the log is at the goal already.
/// @errors those of the sink
[[nodiscard]] result<shipping_outcome> ship(const shipping_goal& goal, shipping_source& source,
                                            shipping_sink& sink, shipped_log& log);

} // namespace waybill
