// How a producer follows a topic that grows. Source: docs/internals/growth.md.
//
// Each lane has the count by which its messages were routed. A key stays in its lane until the
// partition refuses that count. The lane then hands on all its messages at once, so no later
// message of a key can pass an earlier one.
#include "net/client/producer_impl.hpp"

namespace waybill {

/// Under the lock.
std::uint32_t producer::impl::lane_of_key(std::string_view key) const {
  std::uint32_t partition = 0;
  for (const auto count : counts_) {
    partition = partition_of_key(key, count, partitioner_);
    if (lanes_[partition].routed_by <= count)
      break;
  }
  return partition;
}

/// Under the lock.
void producer::impl::add_lanes(std::uint32_t count) {
  const auto before = lanes_.size();
  if (count <= before)
    return;
  lanes_.resize(count);
  counts_.push_back(count);
  for (auto& each : std::span{lanes_}.subspan(before))
    each.routed_by = count;
}

/// Under the lock, at the first opening.
void producer::impl::pin_count(wire::OpenProducerOutcome::Ok::Reader ok) {
  first_count_ = ok.getFirstCount();
  const bool has_grown = first_count_ < counts_.back();
  pinned_count_ = has_grown ? std::min(ok.getPinned(), counts_.back()) : counts_.back();
  if (!has_grown || options_.follows_growth)
    return;
  if (pinned_count_ > 0)
    first_last_.resize(pinned_count_);
  else
    std::ranges::fill(first_last_, last_batch{{}, 0, false});
  first_since_.resize(first_last_.size());
}

/// Only the refusal of a lane's first batch proves that none of its batches is stored.
void producer::impl::follow_growth(const batch_handle& refused, const failure& why) {
  auto& l = lanes_[refused->partition];
  if (refused->is_numbered) {
    fail_all(why);
  } else if (l.queue.front() == refused && l.routed_by < lanes_.size()) {
    reroute(refused->partition);
  } else {
    if (l.routed_by == lanes_.size())
      reopen(l); // its answer has the new count
    rewind(l, 0, client_parts::steady_clock::now() + client_parts::look_again);
  }
}

void producer::impl::reroute(std::uint32_t partition) {
  const std::lock_guard lock{mutex_};
  auto& l = lanes_[partition];
  seal(partition);
  auto batches = std::exchange(l.queue, {});
  std::ranges::move(std::exchange(l.sealed, {}), std::back_inserter(batches));
  l.next = 0;
  l.routed_by = counts_.back();
  for (const auto& each : batches)
    divide(*each);
}

/// Under the lock. The parts keep the batch's deadline, and get new numbers.
void producer::impl::divide(client_parts::outgoing_batch& whole) {
  const bool is_prepared = !whole.transactions.empty();
  whole.is_settled = true;
  waiting_bytes_ -= whole.message_bytes;
  waiting_messages_ -= whole.messages.size();
  lanes_[whole.partition].waiting_messages -= whole.messages.size();
  std::map<std::uint32_t, batch_handle> parts;
  for (std::size_t at = 0; at < whole.messages.size(); ++at) {
    auto& [message, done] = whole.messages[at];
    const auto partition =
        message.partition || message.key.empty() ? whole.partition : lane_of_key(message.key);
    auto& part = parts[partition];
    if (!part) {
      part = std::make_shared<client_parts::outgoing_batch>();
      part->partition = partition;
      part->words =
          client_parts::empty_batch_words + (is_prepared ? client_parts::empty_names_words : 0);
      part->accepted = whole.accepted;
      part->round = whole.round;
    }
    const auto bytes = client_parts::bytes_of(message);
    auto words = client_parts::words_of(message);
    if (is_prepared)
      words += client_parts::words_of(
          part->transactions.emplace_back(std::move(whole.transactions[at])));
    put(part, std::move(message), std::move(done), bytes, words);
  }
  whole.messages.clear();
  unsettled_[whole.round] += parts.size() - 1;
  for (auto& [partition, part] : parts) {
    lanes_[partition].sealed.push_back(std::move(part));
    touched_.push_back(partition);
  }
}

} // namespace waybill
