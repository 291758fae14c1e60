// Every verdict considers the committed batches and the leader's uncommitted ones.
#include "actors/rules/delivery/sequence_table.hpp"

#include "storage/model/request_names.hpp"

namespace waybill {

namespace {

constexpr std::uint64_t sequence_modulus = 1U << 31U;

failure wrong_sequence(const sequence_claim& claim, std::uint64_t expected) {
  return {ec::out_of_order, "producer " + std::to_string(claim.producer) + " sent sequence " +
                                std::to_string(claim.first.value) + ", but the next one is " +
                                std::to_string(expected) + ": send the batches again in order"};
}

} // namespace

sequence_table::sequence_table(const producer_limits& limits, const partition_snapshot& from)
    : limits_{limits}, forgotten_ids_end_{from.forgotten_ids_end} {
  for (const auto& each : from.sequences)
    if (!each.batches.empty() && committed_.emplace(each.instance, each).second)
      by_last_entry_.emplace(each.batches.back().entry.index, each.instance);
}

void sequence_table::forget_oldest() {
  const auto id = by_last_entry_.extract(by_last_entry_.begin()).mapped();
  committed_.erase(id);
  forgotten_ids_end_ = std::max(forgotten_ids_end_, id + 1);
}

void sequence_table::pass_time(wall_time stamped) {
  while (!by_last_entry_.empty() &&
         committed_.at(by_last_entry_.begin()->second).last_used + limits_.age_max < stamped)
    forget_oldest();
}

void sequence_table::apply(const sequence_claim& claim, const entry& e) {
  if (const auto own = pending_.find(claim.producer); own != pending_.end()) {
    own->second.pop_front();
    if (own->second.empty())
      pending_.erase(own);
  }
  auto& known = committed_[claim.producer];
  if (known.batches.empty()) {
    known.producer = kafka_producer;
    known.instance = claim.producer;
  } else {
    by_last_entry_.erase(known.batches.back().entry.index);
  }
  if (std::exchange(known.opened, claim.epoch) != claim.epoch)
    known.batches.clear();
  if (known.batches.size() >= batches_remembered)
    known.batches.erase(known.batches.begin());
  known.batches.push_back(
      {claim.first, claim.content, position_of(e), e.first_offset, claim.records});
  known.last_used = e.stamped;
  by_last_entry_.emplace(e.index, claim.producer);
  keep_newest(limits_.producers_max);
}

void sequence_table::keep_newest(std::uint64_t producers) {
  while (by_last_entry_.size() > producers)
    forget_oldest();
}

void sequence_table::snapshot(partition_snapshot& into) const {
  into.sequences.clear();
  for (const auto& [id, each] : committed_)
    into.sequences.push_back(each);
  into.forgotten_ids_end = forgotten_ids_end_;
}

batch_verdict sequence_table::judge(const sequence_claim& claim) const {
  std::optional<sequence_claim> last;
  if (const auto known = committed_.find(claim.producer); known != committed_.end())
    for (const auto& each : known->second.batches) {
      last = {claim.producer, known->second.opened, each.number, each.message_count, each.hash};
      if (last == claim)
        return already_committed{each};
    }
  if (const auto own = pending_.find(claim.producer); own != pending_.end())
    for (const auto& [each, index] : own->second) {
      if (each == claim)
        return already_appended{index};
      last = each;
    }
  if (!last && claim.producer < forgotten_ids_end_)
    return take_it{}; // a refusal would end a producer that has only been idle
  if (last && claim.epoch < last->epoch)
    return failure{ec::fenced, "producer " + std::to_string(claim.producer) +
                                   " has sent batches with a later epoch than " +
                                   std::to_string(claim.epoch.value) + ": create a new producer"};
  // After a failure, kafkajs may give the same sequence to other records. These are no retry.
  if (last && claim.epoch == last->epoch && claim.first == last->first &&
      claim.records == last->records)
    return take_it{};
  const auto expected = last && claim.epoch == last->epoch
                            ? (last->first.value + last->records) % sequence_modulus
                            : 0;
  if (claim.first.value != expected)
    return wrong_sequence(claim, expected);
  return take_it{};
}

bool sequence_table::may_lack_earlier(const sequence_claim& claim, epoch leading) const {
  if (pending_.contains(claim.producer))
    return false;
  const auto known = committed_.find(claim.producer);
  if (known == committed_.end())
    return true;
  const auto& last = known->second.batches.back();
  const auto gap = (claim.first.value - last.number.value - last.message_count) % sequence_modulus;
  return last.entry.written < leading &&
         (claim.epoch > known->second.opened || gap < sequence_modulus / 2);
}

void sequence_table::appended(const sequence_claim& claim, log_index entry) {
  pending_[claim.producer].emplace_back(claim, entry);
}

std::optional<wall_time> highest_time_of(const publish_body& body) {
  if (!is_kafka_producer(body.producer))
    return std::nullopt;
  return wall_time{milliseconds{static_cast<milliseconds::rep>(body.previous.value)}};
}

std::string sequence_text(const publish_body& body, std::uint64_t position) {
  return "producer epoch " + std::to_string(body.opened.value) + ", sequence " +
         std::to_string((body.number.value + position) % sequence_modulus);
}

} // namespace waybill
