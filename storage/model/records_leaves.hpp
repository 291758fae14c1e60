// The leaves of encoded records: text, times, names, ranges, positions, counts, each checked for
// what its type promises. For the codecs of records alone.
#pragma once

#include "storage/model/flat_message.hpp"
#include "storage/model/records.hpp"

#include <string>

namespace waybill::detail {

inline kj::StringPtr text_of(const std::string& s) { return {s.c_str(), s.size()}; }
inline std::string string_of(capnp::Text::Reader t) { return {t.begin(), t.size()}; }
inline std::string bytes_of(capnp::Data::Reader d) {
  return {reinterpret_cast<const char*>(d.begin()), d.size()};
}

inline std::int64_t stamp_of(wall_time t) { return t.time_since_epoch().count(); }
inline wall_time time_of(std::int64_t stamp) { return wall_time{milliseconds{stamp}}; }

inline std::string name_of(capnp::Text::Reader t) {
  auto name = string_of(t);
  if (!is_valid_name(name))
    throw bad_content{"it contains an invalid name"};
  return name;
}

inline group_action action_of(std::uint8_t number) {
  if (number < 1 || number > static_cast<std::uint8_t>(group_action::reopen))
    throw bad_content{"group action number " + std::to_string(number) + " is not known here"};
  return static_cast<group_action>(number);
}

inline void put(format::OffsetRange::Builder out, const offset_range& r) {
  out.setFirst(r.first.value);
  out.setEnd(r.end.value);
}
inline offset_range take(format::OffsetRange::Reader in) {
  const offset_range r{message_offset{in.getFirst()}, message_offset{in.getEnd()}};
  if (r.end < r.first)
    throw bad_content{"a range of offsets ends before it begins"};
  return r;
}

template <class List>
unsigned size_of(const List& list) {
  return static_cast<unsigned>(list.size());
}
inline void put_ranges(capnp::List<format::OffsetRange>::Builder out,
                       const std::vector<offset_range>& ranges) {
  for (unsigned i = 0; i < out.size(); ++i)
    put(out[i], ranges[i]);
}
inline std::vector<offset_range> take_ranges(capnp::List<format::OffsetRange>::Reader in) {
  std::vector<offset_range> ranges;
  ranges.reserve(in.size());
  for (const auto each : in)
    ranges.push_back(take(each));
  return ranges;
}

inline void put_tally(format::Tally::Builder out, const tally& from) {
  out.setCount(from.count);
  out.setSum(from.sum);
}
inline tally take_tally(format::Tally::Reader in) { return {in.getCount(), in.getSum()}; }

inline void put(format::Position::Builder out, const log_position& p) {
  out.setIndex(p.index.value);
  out.setEpoch(p.written.value);
  out.setHashHigh(p.hash.high);
  out.setHashLow(p.hash.low);
}
inline log_position take(format::Position::Reader in) {
  return {log_index{in.getIndex()}, epoch{in.getEpoch()}, {in.getHashHigh(), in.getHashLow()}};
}

inline void put(format::RememberedBatch::Builder out, const remembered_batch& b) {
  out.setNumber(b.number.value);
  out.setHashHigh(b.hash.high);
  out.setHashLow(b.hash.low);
  put(out.initEntry(), b.entry);
  out.setFirstOffset(b.first_offset.value);
  out.setMessageCount(b.message_count);
}
inline remembered_batch take(format::RememberedBatch::Reader in) {
  return {.number = batch_number{in.getNumber()},
          .hash = {in.getHashHigh(), in.getHashLow()},
          .entry = take(in.getEntry()),
          .first_offset = message_offset{in.getFirstOffset()},
          .message_count = in.getMessageCount()};
}

inline void put(format::RememberedRequest::Builder out, const remembered_request& r) {
  out.setKeyHigh(r.key.high);
  out.setKeyLow(r.key.low);
  out.setDigest(r.digest);
  out.setStamped(stamp_of(r.stamped));
  out.setFirstOffset(r.first_offset.value);
  if (r.entry.index != log_index{})
    put(out.initEntry(), r.entry);
}
inline remembered_request take(format::RememberedRequest::Reader in) {
  return {{in.getKeyHigh(), in.getKeyLow()},
          in.getDigest(),
          time_of(in.getStamped()),
          take(in.getEntry()),
          message_offset{in.getFirstOffset()}};
}

inline void put(format::Mark::Builder out, const retention_mark& m) {
  out.setOffset(m.offset.value);
  out.setBytesBefore(m.bytes_before);
  out.setStampedBefore(stamp_of(m.stamped_before));
  out.setHighestTime(stamp_of(m.highest_time));
  out.setAheadMs(static_cast<std::uint64_t>(m.ahead_max.count()));
}
inline retention_mark take(format::Mark::Reader in) {
  return {message_offset{in.getOffset()}, in.getBytesBefore(), time_of(in.getStampedBefore()),
          time_of(in.getHighestTime()),
          milliseconds{static_cast<milliseconds::rep>(in.getAheadMs())}};
}

inline void put(format::GroupPosition::Builder out, const group_position& p) {
  out.setOffset(p.offset.value_or(message_offset{}).value);
  out.setMetadata(data_of(p.metadata));
  out.setFence(p.fence);
  out.setLeaderEpoch(p.leader_epoch);
}
inline group_position take(format::GroupPosition::Reader in) {
  return {message_offset{in.getOffset()}, bytes_of(in.getMetadata()), in.getFence(),
          in.getLeaderEpoch()};
}

inline void put(format::ExpiryRun::Builder out, const expiry_run& r) {
  put(out.initOffsets(), r.offsets);
  out.setExpires(stamp_of(r.expires));
  out.setTtlMs(r.time_to_live.count());
}
inline expiry_run take(format::ExpiryRun::Reader in) {
  return {take(in.getOffsets()), time_of(in.getExpires()), milliseconds{in.getTtlMs()}};
}

inline void put(format::EpochBegin::Builder out, const epoch_begin& e) {
  out.setEpoch(e.written.value);
  out.setIndex(e.first.value);
  out.setOffset(e.first_offset.value);
  out.setMark(e.mark);
}
inline epoch_begin take(format::EpochBegin::Reader in) {
  return {epoch{in.getEpoch()}, log_index{in.getIndex()}, message_offset{in.getOffset()},
          in.getMark()};
}

inline void put(format::GroupCounts::Builder out, const group_counts& c) {
  out.setArrived(c.arrived.count);
  out.setAcked(c.acked.count);
  out.setDead(c.dead.count);
  out.setRedriven(c.redriven.count);
  out.setPurged(c.purged.count);
  out.setForOthers(c.for_others.count);
  out.setExpired(c.expired);
  out.setSkipped(c.skipped.count);
  out.setReopened(c.reopened.count);
  out.setDroppedUnread(c.dropped_unread.count);
  out.setDroppedSeen(c.dropped_seen);
  out.setFiltered(c.filtered.count);
  out.setRolledBack(c.rolled_back.count);
  out.setOverflowed(c.overflowed);
  auto sums = out.initSums();
  sums.setArrived(c.arrived.sum);
  sums.setAcked(c.acked.sum);
  sums.setDead(c.dead.sum);
  sums.setRedriven(c.redriven.sum);
  sums.setPurged(c.purged.sum);
  sums.setForOthers(c.for_others.sum);
  sums.setSkipped(c.skipped.sum);
  sums.setReopened(c.reopened.sum);
  sums.setDroppedUnread(c.dropped_unread.sum);
  sums.setFiltered(c.filtered.sum);
  sums.setRolledBack(c.rolled_back.sum);
  if (c.compacted.count > 0)
    put_tally(out.initCompacted(), c.compacted);
}
inline group_counts take(format::GroupCounts::Reader in) {
  const auto sums = in.getSums();
  return {.arrived = {in.getArrived(), sums.getArrived()},
          .acked = {in.getAcked(), sums.getAcked()},
          .dead = {in.getDead(), sums.getDead()},
          .redriven = {in.getRedriven(), sums.getRedriven()},
          .purged = {in.getPurged(), sums.getPurged()},
          .for_others = {in.getForOthers(), sums.getForOthers()},
          .expired = in.getExpired(),
          .skipped = {in.getSkipped(), sums.getSkipped()},
          .reopened = {in.getReopened(), sums.getReopened()},
          .dropped_unread = {in.getDroppedUnread(), sums.getDroppedUnread()},
          .dropped_seen = in.getDroppedSeen(),
          .filtered = {in.getFiltered(), sums.getFiltered()},
          .rolled_back = {in.getRolledBack(), sums.getRolledBack()},
          .overflowed = in.getOverflowed(),
          .compacted = take_tally(in.getCompacted())};
}

inline void put(format::AddressedRange::Builder out, const addressed_range& a) {
  put(out.initOffsets(), a.offsets);
  out.setGroup(text_of(a.group));
}
inline addressed_range take(format::AddressedRange::Reader in) {
  return {take(in.getOffsets()), name_of(in.getGroup())};
}

} // namespace waybill::detail
