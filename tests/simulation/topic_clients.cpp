// A batch goes to the next count only when its partition has refused it for good.
#include "tests/simulation/topic_clients.hpp"

#include "storage/model/request_names.hpp"

namespace waybill::simulation {

void topic_clients::later(std::uint64_t steps_max, const std::function<void()>& what) {
  ++open_calls_;
  cluster_.time.after(cluster_.steps_up_to(steps_max), [this, what] {
    --open_calls_;
    what();
  });
}

void topic_clients::publish() {
  auto& time = cluster_.time;
  const auto& counts = world_.layout.counts;
  const bool is_http = time.chance(250);
  request whole{.key = world_.messages.size(),
                .count = counts.at(time.below(counts.size())),
                .is_prepared = time.chance(150)};
  for (auto left = 1 + time.below(3); left > 0; --left) {
    whole.messages.push_back(world_.messages.size());
    const auto key = time.chance(80) ? std::string{} : "key-" + std::to_string(time.below(6));
    world_.messages.push_back(
        {key, !key.empty() && time.chance(250), !whole.is_prepared && time.chance(30), time.now()});
  }
  if (!is_http)
    return route(whole);
  const auto attempt = [this, whole, &counts]() mutable {
    whole.count = world_.makes(topic_mistake::unpinned_key) ? counts.back() : counts.front();
    route(whole);
  };
  later(1, attempt);
  later(80, attempt);
}

void topic_clients::route(const request& whole) {
  std::map<std::uint32_t, std::vector<std::size_t>> parts;
  for (const auto each : whole.messages)
    parts[partition_of_key(world_.messages[each].key, whole.count)].push_back(each);
  for (auto& [partition, messages] : parts)
    send(partition, {whole.key, std::move(messages), whole.count, whole.is_prepared});
}

std::string topic_clients::batch_of(const request& part) const {
  std::deque<std::string> numbers;
  std::vector<message_view> views;
  std::vector<message_spans> delays;
  for (const auto number : part.messages) {
    const auto& each = world_.messages[number];
    if (each.is_delayed)
      delays.push_back({static_cast<std::uint32_t>(views.size()), cluster_.steps(30)});
    views.push_back({each.key,
                     {{each.is_tombstone ? tombstone_header : "number",
                       numbers.emplace_back(std::to_string(number))}},
                     each.is_tombstone || number % 5 == 0 ? "" : "value"});
  }
  return part.is_prepared ? batch_of_prepared(
                                views, std::vector<transaction_name>(views.size(), {"group", "id"}))
                          : batch_of_messages(views, delays);
}

void topic_clients::serve(transaction_leader& leader, const request& part,
                          const answer_to<publish_outcome>& back) {
  const auto name = request_producer_of({part.key, part.count});
  auto sent = request_for({name, {}, {1}, {}, batch_of(part)});
  sent.is_prepared = part.is_prepared;
  sent.routed_by = part.count;
  if (world_.makes(topic_mistake::lower_count) &&
      part.count >= cluster_.at(leader.rules().terms().partition).layout.counts.back())
    sent.routed_by = 0;
  if (world_.makes(topic_mistake::count_before_duplicate) && leader.rules().is_leading())
    if (const auto why = leader.served().context().outdated(part.count))
      return back(*why);
  leader.served().producers(cluster_.now()).publish(sent, [back](const publish_outcome& told) {
    back(told.why.code == ec::none ? result<publish_outcome>{told} : told.why);
  });
}

void topic_clients::send(std::uint32_t partition, const request& part) {
  ++open_calls_;
  cluster_.ask<publish_outcome>(
      {topic_world::topic, partition},
      [this, part](transaction_leader& leader, const auto& back) { serve(leader, part, back); },
      std::bind_front(&topic_clients::answered, this, partition, part));
}

void topic_clients::answered(std::uint32_t partition, request part,
                             const result<publish_outcome>& told) {
  --open_calls_;
  const auto& counts = world_.layout.counts;
  if (told) {
    for (auto offset = told->first; const auto number : part.messages) {
      demand(world_.places.at(number) == topic_world::place{partition, offset},
             "a receipt is wrong");
      auto& confirmed = world_.messages[number].confirmed;
      confirmed = confirmed.value_or(cluster_.time.now());
      if (part.is_prepared)
        decide(partition, {offset, told->entry, number % 2 == 0});
      offset = after(offset);
    }
  } else if (told.error().code == ec::partitions_changed ||
             (world_.makes(topic_mistake::reroute_after_timeout) && part.count < counts.back())) {
    cluster_.saw("batches routed anew");
    part.count = *std::ranges::upper_bound(counts, part.count);
    route(part);
  } else {
    later(12, [this, partition, part] { send(partition, part); });
  }
}

void topic_clients::decide(std::uint32_t partition, const transaction_decision& decision) {
  later(40, [this, partition, decision] {
    ++open_calls_;
    cluster_.ask<decide_result>(
        {topic_world::topic, partition},
        [this, decision](transaction_leader& leader, const auto& back) {
          leader.served().transactions(cluster_.now()).decide({{}, {decision}}, back);
        },
        [this, partition, decision](const result<decide_result>&) {
          --open_calls_;
          if (world_.at(partition).table().undecided_offsets().contains(decision.offset))
            decide(partition, decision);
        });
  });
}

void topic_clients::create_group(const std::string& group, policy_update policy,
                                 std::uint32_t count) {
  policy.routed_by = world_.makes(topic_mistake::group_without_count) ? 0 : count;
  const auto codes = std::make_shared<std::multiset<ec>>();
  ++open_calls_;
  for (std::uint32_t partition = 0; partition < count; ++partition)
    cluster_.ask<void>(
        {topic_world::topic, partition},
        [this, group, policy](transaction_leader& leader, const auto& back) {
          leader.served().groups(cluster_.now()).set(group, policy, back);
        },
        [=, this](const result<void>& told) {
          codes->insert(told ? ec::none : told.error().code);
          if (codes->size() < count)
            return;
          --open_calls_;
          const auto next =
              codes->contains(ec::partitions_changed) ? world_.layout.counts.back() : count;
          if (codes->count(ec::none) == count)
            world_.groups.insert(group);
          else
            later(12, [=, this] { create_group(group, policy, next); });
        });
}

} // namespace waybill::simulation
