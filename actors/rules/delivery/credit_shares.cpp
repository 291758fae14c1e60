// Moves a consumer's credit from idle partitions to busy ones.
#include "actors/rules/delivery/credit_shares.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

credit_shares::credit_shares(std::size_t partitions, std::uint32_t messages, std::uint64_t bytes)
    : messages_{messages}, bytes_{bytes}, parts_(partitions) {
  WAYBILL_ASSERT(partitions >= 1 && messages >= 1);
  for (std::size_t i = 0; i < partitions; ++i) {
    parts_[i].share =
        static_cast<std::uint32_t>(messages / partitions + (i < messages % partitions));
    count(parts_[i], 1);
  }
}

/// Adds a partition to the sums (`by` = 1), or takes it out (`by` = -1).
void credit_shares::count(const part& p, int by) {
  sums_.used += std::int64_t{by} * std::max(p.share, p.out);
  sums_.out += std::int64_t{by} * p.out;
  sums_.starved += p.share == 0 ? by : 0;
  sums_.working += busy(p) ? by : 0;
  sums_.lowered += p.lowered ? by : 0;
}

template <class Change>
void credit_shares::alter(std::size_t partition, Change change) {
  auto& p = parts_[partition];
  count(p, -1);
  change(p);
  count(p, 1);
}

/// Never 0: by that a leader tells a share without messages from a consumer that pauses.
std::uint64_t credit_shares::bytes_of(std::uint32_t messages) const {
  const auto whole = static_cast<unsigned __int128>(bytes_) * messages / messages_;
  return std::max<std::uint64_t>(1, static_cast<std::uint64_t>(whole));
}

credit_share credit_shares::share(std::size_t partition) const {
  const auto& p = parts_[partition];
  const auto messages = p.lowered.value_or(p.share);
  return {messages, bytes_of(messages)};
}

void credit_shares::delivered(std::size_t partition, std::uint32_t messages, std::uint64_t bytes) {
  alter(partition, [=](part& p) {
    p.out += messages;
    p.out_bytes += bytes;
  });
}

void credit_shares::released(std::size_t partition, std::uint32_t messages, std::uint64_t bytes) {
  alter(partition, [=](part& p) {
    p.out -= std::min(p.out, messages);
    p.out_bytes -= std::min(p.out_bytes, bytes);
  });
}

void credit_shares::forgotten(std::size_t partition) {
  alter(partition, [](part& p) {
    p.out = 0;
    p.out_bytes = 0;
    p.share = p.lowered.value_or(p.share);
    p.lowered.reset();
  });
}

/// Judged by messages or by bytes, whichever runs out first.
bool credit_shares::busy(const part& p) const {
  const auto told = p.lowered.value_or(p.share);
  return told > 0 && (std::uint64_t{p.out} * 4 >= std::uint64_t{told} * 3 ||
                      p.out_bytes / 3 >= bytes_of(told) / 4 + 1);
}

/// A share with room for twice the amount that is out.
std::uint32_t credit_shares::twice_out(const part& p) const {
  const auto by_bytes = static_cast<unsigned __int128>(p.out_bytes) * 2 * messages_ / bytes_;
  const auto most = static_cast<std::uint32_t>(std::min<unsigned __int128>(by_bytes, messages_));
  return std::max(2 * p.out, most);
}

bool credit_shares::wanting() const {
  return sums_.used > messages_ || sums_.lowered > 0 || sums_.starved > 0 || sums_.working > 0;
}

void credit_shares::lower(std::size_t partition, std::uint32_t to, std::vector<change>& changes) {
  if (parts_[partition].lowered || parts_[partition].share <= to)
    return;
  alter(partition, [to](part& p) { p.lowered = to; });
  changes.push_back({partition, share(partition)});
}

std::vector<credit_shares::change> credit_shares::rebalance() {
  std::vector<change> changes;
  const auto starved = sums_.starved;
  const auto working = sums_.working;
  const auto fair = std::max(
      1u, messages_ / static_cast<std::uint32_t>(std::max<std::int64_t>(1, working + starved)));
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    const auto& p = parts_[i];
    const bool idle = p.out == 0;
    if (sums_.used > messages_ && p.share > 0)
      lower(i, static_cast<std::uint32_t>(std::uint64_t{messages_} / parts_.size()), changes);
    else if (idle && starved > 0)
      lower(i, 0, changes); // partitions outnumber the credit, so it rotates
    else if (idle && working > 0)
      lower(i, 1, changes);
    else if (!busy(p) && working > 0)
      lower(i, twice_out(p), changes); // its messages take long, and other partitions are busy
    else if (busy(p) && working > 1 && p.share > fair + fair / 2)
      lower(i, fair, changes);
  }
  if (starved > 0)
    make_room(fair, changes);
  give_free(changes);
  return changes;
}

/// Otherwise partitions that always have messages out would keep all credit from those without any.
void credit_shares::make_room(std::uint32_t fair, std::vector<change>& changes) {
  if (sums_.used < messages_ || sums_.lowered > 0)
    return;
  for (std::size_t n = 0; n < parts_.size(); ++n) {
    const auto i = (next_starved_ + n) % parts_.size(); // the first has held its credit longest
    if (const auto share = parts_[i].share; share > 0)
      return lower(i, share > fair ? fair : share - 1, changes);
  }
}

void credit_shares::give_free(std::vector<change>& changes) {
  auto free = static_cast<std::uint64_t>(std::max<std::int64_t>(0, messages_ - sums_.used));
  const auto raise = [&](std::size_t i, std::uint64_t by) {
    alter(i, [by](part& p) { p.share += static_cast<std::uint32_t>(by); });
    free -= by;
    changes.push_back({i, share(i)});
  };
  const auto first = next_starved_;
  for (std::size_t n = 0; n < parts_.size() && free > 0; ++n) {
    const auto i = (first + n) % parts_.size();
    if (parts_[i].share == 0 && !parts_[i].lowered) {
      raise(i, 1);
      next_starved_ = i + 1;
    }
  }
  auto working = static_cast<std::uint64_t>(
      std::ranges::count_if(parts_, [this](const part& p) { return busy(p) && !p.lowered; }));
  for (std::size_t i = 0; i < parts_.size() && free > 0 && working > 0; ++i)
    if (busy(parts_[i]) && !parts_[i].lowered)
      raise(i, std::max<std::uint64_t>(1, free / working--));
}

void credit_shares::confirmed(std::size_t partition) {
  alter(partition, [](part& p) {
    p.share = p.lowered.value_or(p.share);
    p.lowered.reset();
  });
}

void credit_shares::resize(std::uint32_t messages, std::uint64_t bytes) {
  WAYBILL_ASSERT(messages >= 1);
  messages_ = messages;
  bytes_ = bytes;
  if (parts_.size() == 1) { // a single partition has the whole credit
    parts_[0].share = messages;
    parts_[0].lowered.reset();
  }
  sums_ = {}; // the new credit changes which partitions are busy
  for (const auto& each : parts_)
    count(each, 1);
}

} // namespace waybill
