// Receives the group's messages, and acknowledges them behind the copy.
#include "apps/waybill/copy/acknowledger.hpp"

#include <thread>

namespace waybill::cli::copying {

namespace {

constexpr milliseconds receive_wait{20};
/// Acks wait for the source's disk, and fall behind the copy with less than this under way.
constexpr std::uint32_t held_messages_max = 10'000;
/// A held message loses an attempt with each lost connection. So nothing is held while the target
/// is down.
constexpr milliseconds held_without_progress{10'000};

std::uint64_t sum_of(std::span<const copied_mark> marks) {
  std::uint64_t sum = 0;
  for (const auto& each : marks)
    sum += each.next.value;
  return sum;
}

} // namespace

acknowledger::acknowledger(const job& j) : job_{j} { subscribe(); }

void acknowledger::subscribe() {
  consumer_ =
      job_.source.subscribe(job_.from.name, job_.group, {.credit_messages = held_messages_max});
  paused_at_.reset();
  moved_at_ = clock::now();
}

void acknowledger::receive(std::span<const copied_mark> marks) {
  for (std::size_t count = 0; count < held_messages_max; ++count) {
    auto next = consumer_->next(count == 0 ? receive_wait : milliseconds{0});
    if (!next)
      return;
    if (next->partition() >= marks.size())
      throw source_changed(job_);
    if (held_.empty())
      moved_at_ = clock::now();
    if (next->offset() >= marks[next->partition()].next)
      consumer_->keep(*next);
    auto& its = held_[next->partition()];
    const auto offset = next->offset();
    its.insert_or_assign(offset, *std::move(next));
  }
}

std::map<std::uint32_t, message_offset> acknowledger::step(std::span<const copied_mark> marks) {
  std::map<std::uint32_t, message_offset> lowest;
  if (paused_at_ == sum_of(marks)) {
    std::this_thread::sleep_for(receive_wait);
    return lowest;
  }
  if (!consumer_)
    subscribe();
  receive(marks);
  std::optional<std::vector<group_partition_info>> group; // as it is after the deliveries
  for (auto& [partition, its] : held_) {
    const auto& mark = marks[partition];
    if (mark.published == wall_time{} || its.empty() || its.begin()->first >= mark.next)
      continue; // nothing of it was read yet
    if (!group)
      group = group_partitions(job_);
    const auto here = std::ranges::find(*group, partition, &group_partition_info::partition);
    if (here == group->end())
      continue;
    if (may_have_reopened_holes(*here, mark.holes))
      throw went_back(job_, partition);
    for (; !its.empty() && its.begin()->first < mark.next; its.erase(its.begin())) {
      const auto& [offset, m] = *its.begin();
      if (m.published() > mark.published)
        throw diverged(job_, partition);
      consumer_->ack(m);
      lowest.try_emplace(partition, offset);
    }
  }
  std::erase_if(held_, [](const auto& each) { return each.second.empty(); });
  if (!lowest.empty())
    moved_at_ = clock::now();
  if (!held_.empty() && clock::now() - moved_at_ > held_without_progress) {
    paused_at_ = sum_of(marks);
    close();
  }
  return lowest;
}

void acknowledger::close() {
  held_.clear();
  if (auto ending = std::exchange(consumer_, std::nullopt))
    ending->close();
}

} // namespace waybill::cli::copying
