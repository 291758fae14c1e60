// Gathers a leader's events into history records of bounded size.
#include "actors/rules/books/history.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {

namespace {

/// Times in a record are 32 bits of milliseconds. A record waits this long only if the cluster
/// cannot commit, or the clock was set.
constexpr std::chrono::hours span_max{24};

} // namespace

history::history(std::string self, log_index last) : self_{std::move(self)}, last_messages_{last} {
  places_[self_] = places_[std::string{}] = {last};
}

void history::appended(const entry& e) {
  at_ = std::max(at_, e.stamped);
  if (e.message_count > 0)
    last_messages_ = e.index;
}

/// A node that begins again further back causes no events for entries that it had before.
void history::begins(const std::string& node, log_index last) {
  auto& place = places_[node];
  place.last = std::max(place.last, last);
}

void history::stored(const std::string& node, log_index last, const moment& now) {
  reach(node, last, now);
}

void history::committed(log_index last, const moment& now) { reach({}, last, now); }

void history::reach(const std::string& node, log_index last, const moment& now) {
  const auto [known, is_new] = places_.try_emplace(node, place{last});
  auto& place = known->second;
  if (is_new || last <= place.last)
    return;
  const auto before = std::exchange(place.last, last);
  if (before >= last_messages_ || !enter(now))
    return;
  if (!place.steps) {
    place.steps = record_.reached.size();
    record_.reached.push_back({node, before, {}});
  }
  auto& steps = record_.reached[*place.steps].steps;
  if (!steps.empty() && steps.back().at == at_)
    steps.back().last = last;
  else
    steps.push_back({last, at_}), ++size_;
}

void history::joined(consumer_id who, const std::string& group, const std::string& name) {
  consumers_[who] = {{group, name}};
}

void history::left(consumer_id who) { consumers_.erase(who); }

void history::delivered(std::span<const delivery_order> orders, const moment& now) {
  for (auto first = orders.begin(); first != orders.end();) {
    const auto goes_on = [](const delivery_order& a, const delivery_order& b) {
      return b.consumer == a.consumer && b.attempt == a.attempt && b.offset == after(a.offset);
    };
    auto last = first;
    while (std::next(last) != orders.end() && goes_on(*last, *std::next(last)))
      ++last;
    hand(handed_range::way::delivered, {first->offset, after(last->offset)},
         consumers_.at(first->consumer), first->attempt, now);
    first = std::next(last);
  }
}

void history::given_back(consumer_id who, std::span<const offset_range> ranges, const moment& now) {
  for (const auto& each : ranges)
    hand(handed_range::way::given_back, each, consumers_.at(who), 0, now);
}

void history::fetched(const std::string& client, std::span<const offset_range> ranges,
                      const moment& now) {
  auto& to = fetchers_.try_emplace(client, consumer{{{}, client}}).first->second;
  for (const auto& each : ranges)
    hand(handed_range::way::delivered, each, to, 1, now);
  if (!to.number)
    fetchers_.erase(client);
}

void history::hand(handed_range::way what, offset_range offsets, consumer& to,
                   std::uint32_t attempt, const moment& now) {
  if (!enter(now))
    return;
  if (!to.number) {
    to.number = static_cast<std::uint32_t>(record_.consumers.size());
    record_.consumers.push_back(to.who);
  }
  const handed_range next{what, offsets, *to.number, attempt, at_};
  if (!record_.handed.empty()) {
    auto& last = record_.handed.back();
    if (last.offsets.end == offsets.first &&
        last == handed_range{what, last.offsets, *to.number, attempt, at_}) {
      last.offsets.end = offsets.end;
      return;
    }
  }
  record_.handed.push_back(next);
  ++size_;
}

bool history::enter(const moment& now) {
  at_ = std::max(at_, now.wall);
  if (!begun_)
    begun_ = {now.steady, at_};
  if (size_ < most && at_ - begun_->wall < span_max)
    return true;
  if (record_.left_out++ == 0)
    record_.left_out_since = std::min(at_, begun_->wall + span_max);
  return false;
}

std::optional<milliseconds> history::due() const {
  if (!begun_ || taken_)
    return std::nullopt;
  if (size_ >= most / 2)
    return begun_->steady;
  return begun_->steady + (size_ >= much ? soon : patience);
}

const history_record& history::take() {
  WAYBILL_ASSERT(due());
  for (auto& [node, place] : places_)
    place.steps.reset();
  for (auto& [id, consumer] : consumers_)
    consumer.number.reset();
  fetchers_.clear();
  begun_.reset();
  size_ = 0;
  return taken_.emplace(std::exchange(record_, {}));
}

std::vector<history_record> history::unwritten() const {
  std::vector<history_record> all;
  if (taken_)
    all.push_back(*taken_);
  if (begun_)
    all.push_back(record_);
  return all;
}

} // namespace waybill
