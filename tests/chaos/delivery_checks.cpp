// What a group sees of a message more than once, of a key's messages one after another, and when.
// See checks.hpp.
#include "tests/chaos/check_tools.hpp"

#include <algorithm>
#include <tuple>

namespace waybill::chaos {

namespace {

using namespace std::chrono_literals;

/// A change of leader is seen by somebody who looks now and then, and one who was cut off goes on
/// delivering until its session is over.
constexpr moment change_slack = 10s;
/// From the end of a fault until all who suffered are at work again: to elect, to catch up, and for
/// clients to find the new leader.
constexpr moment recovery_max = 30s;
/// A message that is due waits for a consumer with room, on a machine that has much to do.
constexpr moment delivery_slack = 10s;

/// Which epoch each partition was in, as far as somebody saw it. Receipts count too, because the
/// watcher gets no answers while a node waits for a leader that is cut off.
class epochs_seen {
public:
  explicit epochs_seen(const history& h) {
    for (const auto& each : h.leaders)
      all_[each.partition].emplace_back(each.first, each.epoch);
    for (const auto& each : h.confirmed)
      all_[each.where.partition].emplace_back(each.answered, each.epoch);
    for (auto& [partition, seen] : all_) {
      std::ranges::sort(seen);
      for (std::size_t i = 1; i < seen.size(); ++i) // a receipt may arrive late
        seen[i].second = std::max(seen[i].second, seen[i - 1].second);
    }
  }

  /// How often the leader may have changed from one moment to the other.
  [[nodiscard]] std::uint64_t changes(std::uint32_t partition, moment from, moment to) const {
    const auto found = all_.find(partition);
    if (found == all_.end())
      return 0;
    const auto at = [&seen = found->second](moment when) {
      const auto after =
          std::ranges::upper_bound(seen, when, {}, &std::pair<moment, std::uint64_t>::first);
      return after == seen.begin() ? after->second : std::prev(after)->second;
    };
    const auto before = at(from - change_slack), then = at(to + change_slack);
    return then > before ? then - before : 0;
  }

private:
  std::map<std::uint32_t, std::vector<std::pair<moment, std::uint64_t>>> all_;
};

/// A message that has a key, in an ordered group.
struct turn {
  std::uint32_t group = 0, partition = 0;
  std::uint64_t key = 0, offset = 0;
  moment taken{}, settled{}; ///< for the first time
  std::uint64_t line = 0;
  [[nodiscard]] auto line_of_waiting() const { return std::tuple{group, partition, key}; }
};

std::vector<turn> turns_of(const history& h) {
  std::map<std::uint32_t, bool> is_ordered;
  for (const auto& each : h.groups)
    is_ordered[each.group] = each.is_ordered;
  std::vector<turn> turns;
  const delivery* before = nullptr;
  for (const auto* each : by_place(h)) {
    const auto key = key_of(each->own);
    if (!key || !is_ordered[each->group])
      continue;
    if (before && of_one(before) == of_one(each))
      turns.back().settled = std::min(turns.back().settled, each->settled);
    else
      turns.push_back({each->group, each->where.partition, *key, each->where.offset, each->taken,
                       each->settled, each->line});
    before = each;
  }
  std::ranges::sort(turns, {}, [](const turn& each) {
    return std::pair{each.line_of_waiting(), each.offset};
  });
  return turns;
}

/// Whether anything else was done to the cluster from one moment to the other, or just before.
bool is_disturbed(const history& h, const fault_span& but, moment from, moment to) {
  return std::ranges::any_of(h.faults, [&](const fault_span& each) {
    return each.line != but.line && each.begin <= to && each.end + recovery_max >= from;
  });
}

/// When a message must have come again that was taken then: whatever is done to the cluster
/// meanwhile, it has its time once that is over.
moment due(const std::vector<fault_span>& by_begin, moment taken, moment patience) {
  auto until = taken + patience;
  for (const auto& each : by_begin)
    if (each.begin <= until && each.end + recovery_max >= taken)
      until = std::max(until, each.end + recovery_max + patience);
  return until;
}

} // namespace

/// That holds across epochs as well: the next message of a key goes out when the settling of the
/// one before is committed, and no later leader forgets that.
verdict keys_come_in_order(const history& h) {
  const auto turns = turns_of(h);
  verdict v{.looked_at = turns.size(), .violations = {}};
  for (std::size_t i = 1; i < turns.size(); ++i) {
    const auto &before = turns[i - 1], &each = turns[i];
    if (before.line_of_waiting() == each.line_of_waiting() && each.taken < before.settled)
      tell(v,
           text_of(place{each.partition, each.offset}) + " came to group " +
               std::to_string(each.group) + " at " + text_of(each.taken) + ", before " +
               text_of(place{before.partition, before.offset}) +
               " of the same key was settled at " + text_of(before.settled),
           {before.line, each.line}, each.taken);
  }
  return v;
}

/// Only a first delivery is not written down before it is made. So only that may be forgotten, and
/// only by a change of leader.
verdict nothing_comes_uncounted(const history& h) {
  const epochs_seen epochs{h};
  auto all = by_place(h);
  std::ranges::stable_sort(all, {}, [](const delivery* each) {
    return std::pair{of_one(each), each->attempt};
  });
  verdict v{.looked_at = all.size(), .violations = {}};
  const delivery* first = nullptr; // with this number
  std::uint64_t counted = 0;       // with this number, and not given back
  for (const auto* each : all) {
    if (!first || of_one(first) != of_one(each) || first->attempt != each->attempt) {
      first = each;
      counted = 0;
    }
    const auto changes = counted == 0 || each->attempt > 1
                             ? 0
                             : epochs.changes(each->where.partition, first->taken, each->taken);
    if (counted > changes)
      tell(v,
           text_of(each->where) + " came to group " + std::to_string(each->group) + " " +
               std::to_string(counted + 1) + " times as attempt " + std::to_string(each->attempt) +
               ", with " + std::to_string(changes) + " changes of leader between",
           {first->line, each->line}, each->taken);
    counted += each->how != ending::returned;
  }
  return v;
}

verdict what_is_open_comes_again(const history& h) {
  auto faults = h.faults;
  std::ranges::sort(faults, {}, &fault_span::begin);
  std::map<std::uint32_t, reading_group> groups;
  for (const auto& each : h.groups)
    groups[each.group] = each;
  const auto dead = dead_letters_of(h);
  const auto all = by_place(h);
  verdict v;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto& each = *all[i];
    if (each.how == ending::acked || each.how == ending::unknown)
      continue;
    ++v.looked_at;
    const auto* next =
        i + 1 < all.size() && of_one(all[i + 1]) == of_one(&each) ? all[i + 1] : nullptr;
    if (!next && (dead.contains(of_one(&each)) || h.closed.empty()))
      continue;
    const auto& policy = groups[each.group];
    const auto until = due(faults, each.taken, policy.lease + policy.delay_max + delivery_slack);
    const auto came = next ? next->taken : h.closed.front().at;
    if (came > until)
      tell(v,
           text_of(each.where) + ", which group " + policy.name + " had at " + text_of(each.taken) +
               " and did not acknowledge, " +
               (next ? "came again at " + text_of(came) : "never came again") +
               ", and should have by " + text_of(until),
           {each.line, next ? next->line : h.closed.front().line}, until);
  }
  return v;
}

/// One that got it first shows by the attempt: the first one that anybody saw is a later one then.
verdict nothing_waits_for_who_hangs(const history& h) {
  const auto all = by_place(h);
  verdict v;
  for (const auto& fault : h.faults) {
    const auto group = std::ranges::find(h.groups, fault.whom, &reading_group::name);
    if (fault.fault != "hang-consumer" || group == h.groups.end())
      continue;
    const auto from = fault.begin + 2 * group->lease + change_slack;
    for (const auto& each : h.confirmed) {
      if (each.sent < from || each.answered > fault.end ||
          is_disturbed(h, fault, each.sent, each.answered + group->lease))
        continue;
      const auto first = std::ranges::lower_bound(all, place_of_group{group->group, each.where}, {},
                                                  [](const delivery* one) { return of_one(one); });
      if (first == all.end() || of_one(*first) != place_of_group{group->group, each.where})
        continue;
      ++v.looked_at;
      if ((*first)->attempt > 1)
        tell(v,
             text_of(each.where) + ", sent at " + text_of(each.sent) + ", came to group " +
                 group->name + " as attempt " + std::to_string((*first)->attempt) +
                 ": a consumer had it first that hangs since " + text_of(fault.begin),
             {fault.line, each.line, (*first)->line}, (*first)->taken);
    }
  }
  return v;
}

} // namespace waybill::chaos
