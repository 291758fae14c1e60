// Reserves a batch's memory, converts it, and corrects the reservation.
#include "actors/session/kafka_intake.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/session/producer_checks.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/request_names.hpp"

namespace waybill {

namespace {

constexpr milliseconds room_retry_min{1}, room_retry_max{20};

} // namespace

void kafka_intake::add(batch next) {
  auto& at = partitions_[next.partition];
  if (!at.load)
    at.load = node_.loads->of({topic_, next.partition}, *node_.figures->memory);
  auto& queue = waiting_[next.partition];
  queue.push_back(std::move(next));
}

auto kafka_intake::take(milliseconds now) -> std::optional<admitted> {
  for (auto at = waiting_.begin(); at != waiting_.end(); ++at)
    if (auto next = try_admit(at->second.front(), now)) {
      at->second.pop_front();
      if (at->second.empty())
        waiting_.erase(at);
      return next;
    }
  return std::nullopt;
}

std::optional<milliseconds> kafka_intake::retry_delay(milliseconds now) const {
  std::optional<milliseconds> least;
  for (const auto& [partition, queue] : waiting_)
    least = std::min(least.value_or(room_retry_max),
                     std::max((now - queue.front().arrived) / 64, room_retry_min));
  return least;
}

/// Half of the leader's requests are left for commits and acks.
ticket_ptr kafka_intake::reserve(const partition_state& at, const batch& next, milliseconds now,
                                 memory_reservation& scratch) const {
  const auto must_wait = [&](longest_waiter& waiter, const auto& lacks_room) {
    if (!waiter.goes_before(next.arrived, now) && !lacks_room())
      return false;
    waiter.enter(next.arrived, now);
    at.load->waiter.enter(next.arrived, now);
    return true;
  };
  memory_reservation memory{at.load->memory};
  const auto is_partition_full = [&] {
    return 2 * at.load->tickets >= node_.bounds.partitions.waiting_max ||
           !memory.try_resize(next.bytes.size());
  };
  const auto is_storage_full = [this] {
    return node_.pending_bytes >= node_.bounds.storage.pending_bytes_max;
  };
  // Its size is known only afterwards. The records and their conversion exist side by side.
  const auto is_unpacking_full = [&] {
    scratch.resize(2 * node_.bounds.net.batch_bytes_max);
    return unpacking_.pool().used - scratch.bytes() >= unpacking_.pool().limit;
  };
  auto& shared = *node_.loads;
  if (must_wait(at.load->waiter, is_partition_full) ||
      must_wait(shared.storage_waiter, is_storage_full) ||
      (kafka::has_compression(next.bytes.view()) &&
       must_wait(shared.unpacking_waiter, is_unpacking_full)))
    return nullptr;
  for (auto* const each : {&at.load->waiter, &shared.storage_waiter, &shared.unpacking_waiter})
    each->leave(next.arrived);
  return std::make_shared<batch_ticket>(at.load, std::move(memory));
}

auto kafka_intake::try_admit(const batch& next, milliseconds now) -> std::optional<admitted> {
  const auto& at = partitions_.at(next.partition);
  const bool is_numbered = kafka::has_producer_id(next.bytes.view());
  if (!is_numbered && *at.is_halted)
    return admitted{next, behind_refused_batch()};
  const auto limits = limits_of_session(node_.bounds, kafka_producer);
  memory_reservation scratch{unpacking_};
  auto ticket = reserve(at, next, now, scratch);
  if (!ticket) {
    if (now - next.arrived < next.options.wait_max)
      return std::nullopt;
    if (!is_numbered)
      *at.is_halted = true;
    return admitted{next,
                    failure{ec::overloaded, "the batch has waited too long for earlier ones to be "
                                            "committed (memory.bytes-max, partitions.waiting-max, "
                                            "storage.pending-bytes-max); try again later"}};
  }
  admitted made{next, std::nullopt, {}, std::move(ticket)};
  made.request.producer = kafka_producer;
  made.request.number = next.options.number();
  made.request.previous = next.options.previous();
  made.ticket->is_lowest = next.options.is_lowest;
  if (const auto fine = convert_records(made.request, made.what.bytes, limits, sender_); !fine)
    return admitted{next, fine.error()};
  made.ticket->memory.resize(made.what.bytes.size());
  if (!is_numbered)
    made.ticket->is_halted = at.is_halted;
  return made;
}

} // namespace waybill
