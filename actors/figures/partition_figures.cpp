// Figures of several partitions together.
#include "actors/figures/partition_figures.hpp"

#include <algorithm>

namespace waybill {

namespace {

void add(counts_by_reason& to, const counts_by_reason& what) {
  for (std::size_t i = 0; i < to.size(); ++i)
    to[i] += what[i];
}

} // namespace

topic_counters& topic_counters::operator+=(const topic_counters& other) noexcept {
  messages += other.messages;
  bytes += other.bytes;
  batches += other.batches;
  repeated += other.repeated;
  prepared += other.prepared;
  committed += other.committed;
  rolled_back += other.rolled_back;
  expired += other.expired;
  conflicts += other.conflicts;
  groups_expired += other.groups_expired;
  return *this;
}

leader_durations& leader_durations::operator+=(const leader_durations& other) noexcept {
  own_disk += other.own_disk;
  committed += other.committed;
  delivered += other.delivered;
  settled += other.settled;
  return *this;
}

group_counters& group_counters::operator+=(const group_counters& other) noexcept {
  first += other.first;
  again += other.again;
  acknowledged += other.acknowledged;
  redriven += other.redriven;
  purged += other.purged;
  filtered += other.filtered;
  refused += other.refused;
  add(failed, other.failed);
  add(dead, other.dead);
  return *this;
}

group_figures& group_figures::operator+=(const group_figures& other) noexcept {
  counted += other.counted;
  ready += other.ready;
  leased += other.leased;
  delayed += other.delayed;
  dead_held += other.dead_held;
  on_their_way += other.on_their_way;
  in_doubt += other.in_doubt;
  consumers = std::max(consumers, other.consumers); // each consumer is in every partition
  held_back += other.held_back;
  if (oldest == wall_time{} || (other.oldest != wall_time{} && other.oldest < oldest))
    oldest = other.oldest;
  return *this;
}

std::uint64_t partition_figures::bytes_of_newest(std::uint64_t messages) const noexcept {
  std::uint64_t bytes = 0;
  for (const auto& each : {marked, unmarked}) {
    if (messages < each.messages)
      return bytes + static_cast<std::uint64_t>(static_cast<double>(each.bytes) /
                                                static_cast<double>(each.messages) *
                                                static_cast<double>(messages));
    messages -= each.messages;
    bytes += each.bytes;
  }
  return bytes;
}

} // namespace waybill
