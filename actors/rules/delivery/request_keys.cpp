// Committed keys lie in the order of the log. The leader's uncommitted ones lie beside them, and
// every verdict considers both.
#include "actors/rules/delivery/request_keys.hpp"

#include "storage/model/assert.hpp"

namespace waybill {

request_keys::request_keys(const producer_limits& limits, const partition_snapshot& from)
    : keys_max_{limits.request_keys_max}, in_order_(from.requests.begin(), from.requests.end()) {
  WAYBILL_ASSERT(keys_max_ > 0);
  for (std::size_t place = 0; place < in_order_.size(); ++place)
    places_[in_order_[place].key] = place;
}

// ---- Replicated ---------------------------------------------------------------------------------

void request_keys::forget_oldest() {
  places_.erase(in_order_.front().key);
  in_order_.pop_front();
  ++forgotten_;
}

void request_keys::apply(const remembered_request& what) {
  if (const auto own = pending_.find(what.key); own != pending_.end()) {
    --pending_entries_;
    if (--own->second.entries == 0)
      pending_.erase(own);
  }
  const auto [place, is_new] = places_.emplace(what.key, forgotten_ + in_order_.size());
  if (is_new) {
    in_order_.push_back(what);
    // One for one: a limit that was lowered must not take young keys.
    if (in_order_.size() > keys_max_)
      forget_oldest();
    return;
  }
  auto& known = in_order_[place->second - forgotten_];
  if (known.entry.index == log_index{}) {
    known.entry = what.entry;
    known.first_offset = what.first_offset;
  }
}

void request_keys::snapshot(partition_snapshot& into) const {
  into.requests.assign(in_order_.begin(), in_order_.end());
}

// ---- The leader ---------------------------------------------------------------------------------

const remembered_request* request_keys::find(const hash128& key) const {
  const auto place = places_.find(key);
  return place == places_.end() ? nullptr : &in_order_[place->second - forgotten_];
}

std::optional<failure> request_keys::reused(const request_claim& claim) const {
  const auto* const known = find(claim.key);
  const auto own = pending_.find(claim.key);
  if ((known && known->digest != claim.digest) ||
      (own != pending_.end() && own->second.digest != claim.digest))
    return failure{ec::number_reused, "this Idempotency-Key was used for other messages: give a "
                                      "new request a new key"};
  return std::nullopt;
}

/// Each uncommitted entry counts as a new key. This one would push out the key behind theirs.
std::optional<failure> request_keys::no_room(wall_time now) const {
  const auto free = keys_max_ - std::min<std::uint64_t>(keys_max_, in_order_.size());
  if (pending_entries_ < free)
    return std::nullopt;
  if (const auto place = pending_entries_ - free;
      place < in_order_.size() && in_order_[place].stamped + kept_min <= now)
    return std::nullopt;
  return failure{ec::overloaded,
                 "the partition remembers " + std::to_string(keys_max_) +
                     " idempotency keys (producers.request-keys-max), and none is ten minutes old: "
                     "try again later, or send more messages in each request"};
}

batch_verdict request_keys::judge(const request_claim& claim, wall_time now) const {
  if (auto why = reused(claim))
    return *std::move(why);
  if (const auto* const known = find(claim.key); known && known->entry.index != log_index{})
    return already_committed{{batch_number{claim.digest}, {}, known->entry, known->first_offset}};
  if (const auto own = pending_.find(claim.key);
      own != pending_.end() && own->second.batch != log_index{})
    return already_appended{own->second.batch};
  if (auto why = no_room(now))
    return *std::move(why);
  return take_it{};
}

/// A claim that is not committed yet is appended once more, so that its repeat waits for a commit.
result<bool> request_keys::judge_claim(const request_claim& claim, wall_time now) const {
  if (auto why = reused(claim))
    return *std::move(why);
  if (find(claim.key))
    return false;
  if (auto why = no_room(now))
    return *std::move(why);
  return true;
}

void request_keys::appended(const request_claim& claim, log_index batch) {
  auto& own = pending_[claim.key];
  own.digest = claim.digest;
  own.batch = std::max(own.batch, batch);
  ++own.entries;
  ++pending_entries_;
}

} // namespace waybill
