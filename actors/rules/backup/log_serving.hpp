// The node's side of log shipping: slices of a log and of a checkpoint, read from a store. Pure.
// Source: docs/internals/archive.md.
#pragma once

#include "storage/model/shipping.hpp"
#include "storage/store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>

namespace waybill {

/// A slice ends with the first entry or dead letter that takes it past this size.
inline constexpr std::size_t slice_bytes = 2u << 20;

/// What a leader can answer from memory to a read after `after`: nothing new, or diverged.
/// @returns nothing: `serve_log` must read the store
/// @errors `not_leader`: the reader is ahead of this leader, which may have been replaced
[[nodiscard]] std::optional<result<log_slice>>
answer_without_store(const log_position& commit, std::span<const epoch_begin> epochs,
                     const log_position& after);

/// Why this leader's checkpoint may not belong to a log that ends at `after`; nothing: it does.
[[nodiscard]] std::optional<failure> refusal_of_state(const log_position& commit,
                                                      std::span<const epoch_begin> epochs,
                                                      const log_position& after);

/// The entries after `after`, up to `commit`; erased ones count as dropped. Pins nothing. @errors
/// as `store::read`
[[nodiscard]] result<log_slice> serve_log(const store& data, partition_id partition,
                                          const log_position& after, const log_point& commit);

/// `serve_log`, with the next slice read while the last one is sent. It holds one slice at most, so
/// several readers do not displace each other's.
class log_read_ahead {
public:
  explicit log_read_ahead(const store& data) : data_{data} {}

  /// Calls `respond` before it reads ahead.
  void serve(partition_id partition, const log_position& after, const log_point& commit,
             const std::function<void(const result<log_slice>&)>& respond);
  void clear() { next_.reset(); }

private:
  struct next_slice {
    partition_id partition;
    log_position after;
    epoch read_in; ///< within one epoch, a committed log only grows
    log_slice slice;
  };

  const store& data_;
  std::optional<next_slice> next_;
};

/// Checkpoints that are being read in slices. Each pins its log, so that its dead letters stay.
/// Times are of one steady clock.
class state_snapshots {
public:
  static constexpr std::size_t open_max = 4;
  static constexpr milliseconds idle_max{30'000};

  /// @param first_number above the numbers that an earlier process has given out
  /// @param disk_free_min a snapshot ends when less than twice this is free
  state_snapshots(const store& data, std::uint64_t first_number, std::size_t disk_free_min)
      : data_{data}, newest_{first_number}, disk_free_min_{disk_free_min} {}

  /// A slice may be asked for again, except the last. A state that fits into one holds nothing.
  /// @errors `overloaded`: too many are open; `not_found`: the snapshot has expired;
  /// `limit_reached`: the disk is nearly full; `damaged`; `unknown_partition`
  [[nodiscard]] result<state_slice> read(partition_id partition, const state_request& request,
                                         milliseconds now);
  /// Ends the snapshots that nobody has read for `idle_max`.
  void expire(milliseconds now);
  [[nodiscard]] bool empty() const { return open_.empty(); }

private:
  struct snapshot {
    partition_id partition;
    std::shared_ptr<log_pin> pin; ///< if it is revoked, the reader finds a gap later
    checkpoint state;
    shared_bytes encoded;
    milliseconds used{};
    std::size_t slices = 0;
  };
  [[nodiscard]] result<state_slice> next_slice(snapshot& from, const state_request& request) const;

  const store& data_;
  std::uint64_t newest_;
  std::uint64_t disk_free_min_;
  std::map<std::uint64_t, snapshot> open_;
};

} // namespace waybill
