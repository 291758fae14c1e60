// De-duplication of requests over HTTP, in one partition: which key is new, which is a repeat, and
// which was used for other bytes. Pure. Source: docs/http.md, docs/internals/format.md.
#pragma once

#include "actors/rules/delivery/producers.hpp"

#include <deque>
#include <map>

namespace waybill {

/// A request travels as a producer whose name holds its key (storage/model/request_names.hpp). Its
/// digest is its batch's number, or the instance of its opening. An opening *claims* the key: it
/// binds the key to the digest in a partition that gets none of the request's messages.
struct request_claim {
  hash128 key;
  std::uint64_t digest = 0;
};

/// Keys have a table of their own, so they push no producer out. A key stays for `kept_max`, or
/// until `request_keys_max` newer ones have come. The leader takes no key that would push out one
/// younger than `kept_min`. Ages go by the entries' stamps, and all replicas need the same limit.
class request_keys {
public:
  static constexpr std::chrono::minutes kept_min{10};
  static constexpr std::chrono::hours kept_max{24};

  /// @pre `request_keys_max` is 1 or more
  request_keys(const producer_limits& limits, const partition_snapshot& from);

  // ---- Replicated: entries in log order, each once
  /// Before every entry, of whatever kind.
  void pass_time(wall_time stamped) {
    while (!in_order_.empty() && in_order_.front().stamped + kept_max < stamped)
      forget_oldest();
  }
  /// A committed batch or claim.
  void apply(const remembered_request& what);
  void snapshot(partition_snapshot& into) const;
  [[nodiscard]] std::size_t count() const noexcept { return in_order_.size(); }

  // ---- The leader. `now` is the stamp of its next entry.
  /// @errors in the verdict: `number_reused`, `overloaded`
  [[nodiscard]] batch_verdict judge(const request_claim& claim, wall_time now) const;
  /// @returns whether the claim has to be appended; false: it is committed. @errors as `judge`
  [[nodiscard]] result<bool> judge_claim(const request_claim& claim, wall_time now) const;
  /// @param batch its entry; index 0: a claim was appended
  void appended(const request_claim& claim, log_index batch = {});

private:
  struct pending {
    std::uint64_t digest = 0;
    log_index batch;
    std::size_t entries = 0;
  };
  void forget_oldest();
  [[nodiscard]] const remembered_request* find(const hash128& key) const;
  [[nodiscard]] std::optional<failure> reused(const request_claim& claim) const;
  [[nodiscard]] std::optional<failure> no_room(wall_time now) const;

  std::uint64_t keys_max_;
  std::deque<remembered_request> in_order_;
  std::map<hash128, std::uint64_t> places_; ///< in `in_order_`, plus `forgotten_`
  std::uint64_t forgotten_ = 0;
  std::map<hash128, pending> pending_; ///< only at the leader: not committed yet
  std::size_t pending_entries_ = 0;
};

} // namespace waybill
