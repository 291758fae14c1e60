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

batch_verdict sequence_table::admit(const sequence_claim& claim, epoch leading) {
  auto verdict = judge(claim);
  const auto known = committed_.find(claim.producer);
  const auto* const last = known == committed_.end() ? nullptr : &known->second.batches.back();
  if (pending_.contains(claim.producer) || (last && last->entry.written >= leading))
    return verdict;
  const auto* const why = std::get_if<failure>(&verdict);
  const bool is_ahead =
      !last || claim.epoch > known->second.opened ||
      (claim.first.value - last->number.value - last->message_count) % sequence_modulus <
          sequence_modulus / 2;
  if (why ? why->code != ec::out_of_order || !is_ahead : !std::holds_alternative<take_it>(verdict))
    return verdict;
  if (first_offers_.size() >= limits_.producers_max && !first_offers_.contains(claim.producer))
    first_offers_.erase(first_offers_.begin());
  const std::pair offer{claim.epoch, claim.first};
  const auto [entry, is_new] = first_offers_.try_emplace(claim.producer, offer);
  auto& lowest = entry->second;
  if (!is_new && offer == lowest)
    return take_it{};
  if (claim.epoch == lowest.first && claim.first > lowest.second)
    return wrong_sequence(claim, lowest.second.value);
  lowest = offer;
  if (!why)
    return verdict;
  return failure{ec::overloaded, "the partition lacks the batches of producer " +
                                     std::to_string(claim.producer) + " before sequence " +
                                     std::to_string(claim.first.value) +
                                     ": send the unconfirmed batches again, in order"};
}

void sequence_table::appended(const sequence_claim& claim, log_index entry) {
  first_offers_.erase(claim.producer);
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
