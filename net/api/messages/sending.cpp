// Each try opens a session for the parts that are left, since leaders may have changed.
#include "net/api/messages/sending.hpp"

#include <algorithm>
#include <thread>

namespace waybill::api {

namespace {

constexpr milliseconds try_again_first{2}, try_again_max{200};

bool is_change_of_leader(ec code) {
  return code == ec::not_leader || code == ec::partition_offline || code == ec::stopping;
}

/// Somebody else has opened the name, or sent under it, since this try's opening.
bool is_change_of_holder(ec code) {
  return code == ec::unknown_producer || code == ec::fenced || code == ec::out_of_order;
}

std::optional<failure> await_receipt(session_line& line, call_id call, request_part& part,
                                     due_time until) {
  const auto told = line.await<publish_outcome>(call, until);
  const auto& why = told ? told->why : told.error();
  if (why.code == ec::none) {
    part.confirmed = *told;
    return std::nullopt;
  }
  // A session that ends answers for calls that it has passed on, too.
  part.may_be_taken |=
      !is_surely_not_taken(why.code) || (!told && why.code == ec::unknown_producer);
  return why;
}

std::optional<failure> try_once(const node_parts& node, request_sender from,
                                std::span<request_part*> parts, due_time until) {
  for (const auto* const each : parts)
    from.producer.partitions.push_back(each->partition);
  session_line line{node};
  const auto opened = line.open(std::move(from.producer), until);
  if (!opened)
    return opened.error();
  std::optional<failure> trouble;
  std::vector<std::pair<call_id, request_part*>> sent;
  for (auto* const each : parts) {
    const auto& there = opened->partitions[each->partition];
    if (there.why.code != ec::none) {
      trouble = there.why;
    } else if (each->places.empty()) {
      each->confirmed.emplace(); // the opening has claimed the key
    } else {
      const auto previous = std::min(there.last.number, batch_number{from.number.value - 1});
      sent.emplace_back(
          line.send(atom::publish_v, each->partition, from.number, previous, each->batch), each);
    }
  }
  for (const auto& [call, part] : sent)
    if (auto why = await_receipt(line, call, *part, until);
        why && (!trouble || !is_change_of_leader(why->code)))
      trouble = std::move(why);
  return trouble;
}

} // namespace

std::optional<failure> send_parts(const node_parts& node, request_sender from,
                                  std::span<request_part> parts, due_time until,
                                  const std::atomic<bool>& is_stopping) {
  using enum request_sender::kind;
  for (auto pause = try_again_first;;) {
    std::vector<request_part*> left;
    for (auto& each : parts)
      if (!each.confirmed && left.size() < node.node->bounds.net.in_flight_max)
        left.push_back(&each);
    if (left.empty())
      return std::nullopt;
    auto why = try_once(node, from, left, until);
    if (!why)
      continue;
    const bool opens_anew = from.by == numbered && is_change_of_holder(why->code);
    if ((!opens_anew && !is_change_of_leader(why->code)) || is_stopping ||
        from_now(pause) >= until ||
        (from.by == plain && std::ranges::any_of(left, &request_part::may_be_taken)))
      return why;
    if (from.by == numbered) // all nodes are one holder, which fences only a client of the contract
      from.producer.take_over = opens_anew && why->code != ec::out_of_order;
    std::this_thread::sleep_for(pause);
    pause = std::min(pause * 2, try_again_max);
  }
}

} // namespace waybill::api
