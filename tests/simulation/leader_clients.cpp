// What clients and people ask of a leader: producers, groups, consumers, dead letters.
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "leader.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <array>

namespace waybill::simulation {

namespace {

constexpr std::size_t proposals_max = 2, deliver_most = 100;
constexpr std::size_t read_most = 64; ///< entries kept

} // namespace

// ---- Producers
// -----------------------------------------------------------------------------------

void leader::publish(const publish_call& what, reply<publish_answer> answer) {
  if (const auto why = refusal())
    return answer({*why, {}, {}});
  const auto verdict = state_->senders().judge(what.claim);
  if (const auto* why = std::get_if<failure>(&verdict))
    return answer({why->code, {}, {}});
  if (const auto* found = std::get_if<already_committed>(&verdict)) {
    const bool is_forgotten =
        scene_.makes(mistake::forgets_producers) && found->as.entry.index < start_;
    scene_.seen.saw("repeat recognised");
    if (!is_forgotten)
      return answer({ec::none, found->as.first_offset, found->as.entry});
  }
  if (const auto* found = std::get_if<already_appended>(&verdict)) {
    scene_.seen.saw("repeat of what is under way");
    waits_.at(found->entry).publishers.push_back(std::move(answer));
    return;
  }
  if (at_.is_full)
    return answer({ec::disk_full, {}, {}});
  waiting who;
  who.known = {{}, what.claim.hash, 0};
  who.publishers.push_back(std::move(answer));
  const auto index = append(entry_kind::messages, what.messages, what.body, std::move(who));
  scene_.time.tell([&] {
    return "entry " + std::to_string(index.value) + " holds batch " +
           std::to_string(what.claim.number.value) + " of " + std::string{what.claim.producer};
  });
  if (std::holds_alternative<take_it>(verdict))
    state_->senders().appended(what.claim, index);
}

void leader::open(const std::string& producer, std::uint64_t instance, bool take_over,
                  reply<opening_answer> answer) {
  if (const auto why = refusal())
    return answer({*why, {}, {}});
  const auto verdict = state_->senders().judge_opening(producer, instance, take_over);
  if (const auto* why = std::get_if<failure>(&verdict))
    return answer({why->code, {}, {}});
  if (const auto* holder = std::get_if<still_holder>(&verdict))
    return answer({ec::none, holder->opened, state_->senders().last(producer)});
  const auto& record = std::get<append_opening>(verdict).record;
  waiting who;
  who.then = [this, answer, record](ec why) {
    if (why != ec::none)
      answer({why, {}, {}});
    else
      answer({ec::none, record.opened, state_->senders().last(record.producer)});
  };
  append(entry_kind::producer, 0, shared_bytes{encode(record)}, std::move(who));
  state_->senders().appended(record);
}

// ---- Groups
// --------------------------------------------------------------------------------------

void leader::join(const std::string& group, consumer_id who, std::uint32_t credit, receiver to,
                  std::function<bool()> is_there, reply<ec> answer) {
  if (const auto why = refusal())
    return answer(*why);
  if (!state_->groups().has_group(group))
    return answer(ec::unknown_group);
  const auto joined = state_->groups().join(group, who, "consumer", credit, 1 << 20);
  if (!joined)
    return answer(joined.error().code);
  consumers_[who] = {group, std::move(to), std::move(is_there)};
  lives_->joined(who, group, "consumer");
  answer(ec::none);
  turn();
}

void leader::leave(consumer_id who, leaving how) {
  const auto found = consumers_.find(who);
  if (!is_ready_ || found == consumers_.end())
    return;
  scene_.eyes.gives_back(found->second.group, who);
  scene_.time.tell([&] {
    return found->second.group + ": consumer " + std::to_string(who.value) +
           (how == leaving::closed ? " leaves" : " vanishes");
  });
  consumers_.erase(found);
  lives_->left(who);
  state_->groups().leave(who, how, at_.now(), scene_.time.draw());
  turn();
}

void leader::settle(consumer_id who, settling_kind kind, offset_range what,
                    reply<settle_answer> answer) {
  if (const auto why = refusal(); why || !consumers_.contains(who))
    return answer({.why = ec::not_leader, .lost = {}, .leading = leading_});
  const auto& group = consumers_.at(who).group;
  auto& groups = state_->groups();
  settling result;
  switch (kind) {
  case settling_kind::ack:
    result = groups.ack(who, {&what, 1});
    if (result.lost.empty())
      scene_.eyes.consumer_acks(group, what);
    break;
  case settling_kind::nack:
    result = groups.nack(who, what.first, std::nullopt, "it did not work", at_.now(),
                         scene_.time.draw());
    break;
  case settling_kind::bury:
    result = groups.nack(who, what.first, std::nullopt, "it never will", at_.now(),
                         scene_.time.draw(), after_failure::bury);
    break;
  case settling_kind::extend:
    result = groups.extend(who, {&what, 1}, {}, at_.now());
    break;
  case settling_kind::give_back:
    scene_.eyes.gives_back(group, who, what);
    result = groups.give_back(who, {&what, 1});
    if (result.lost.empty())
      lives_->given_back(who, {&what, 1}, at_.now());
    break;
  }
  scene_.time.tell([&] {
    static constexpr std::array<const char*, 5> words{"acknowledges", "fails at", "extends",
                                                      "gives back", "buries"};
    return group + ": consumer " + std::to_string(who.value) + " " + words[std::size_t(kind)] +
           " message " + std::to_string(what.first.value) +
           (result.lost.empty() ? "" : ", and has lost it");
  });
  settle_answer outcome{.lost = std::move(result.lost),
                        .leading = leading_,
                        .group_since = scene_.eyes.group_since(group)};
  if (result.answered_by == proposal_number{} || scene_.makes(mistake::acks_before_commit))
    answer(outcome);
  else
    settles_.emplace(result.answered_by, std::pair{std::move(answer), std::move(outcome)});
  turn();
}

void leader::propose() {
  while (proposals_ < proposals_max && state_->groups().may_propose()) {
    auto next = state_->groups().propose(at_.now(), scene_.time.draw());
    if (!next)
      return;
    fill_letters(next->record);
    if (has_ended())
      return;
    delivery_record apart;
    if (scene_.makes(mistake::buries_apart))
      for (auto& changes : next->record.groups) {
        for (const auto& dead : changes.dead)
          changes.acked.push_back(just(dead.offset));
        if (!changes.dead.empty())
          apart.groups.push_back({changes.group, {}, {}, {}, std::exchange(changes.dead, {})});
      }
    waiting who;
    who.known.proposal = next->number;
    ++proposals_;
    const auto index =
        append(entry_kind::delivery, 0, shared_bytes{encode(next->record)}, std::move(who));
    if (!apart.groups.empty())
      append(entry_kind::delivery, 0, shared_bytes{encode(apart)}, {});
    scene_.time.tell([&] {
      std::string groups;
      for (const auto& each : next->record.groups)
        groups += " " + each.group;
      return "entry " + std::to_string(index.value) + " tells what became of messages of" + groups;
    });
  }
}

/// A dead letter carries its message.
void leader::fill_letters(delivery_record& record) {
  for (auto& changes : record.groups)
    for (auto& dead : changes.dead) {
      const auto source = entry_with(dead.offset);
      if (!source)
        return;
      const auto cached = make_cached_entry(*source);
      demand(bool{cached}, "a message cannot be read");
      dead.message = *extract_message(
          (*cached)->batch.view(),
          static_cast<std::uint32_t>(dead.offset.value - source->first_offset.value));
      dead.published = source->stamped;
      scene_.seen.saw("dead letter");
    }
}

/// None: it is damaged, and this leader has ended.
std::optional<entry> leader::entry_with(message_offset offset) {
  if (auto after = read_.upper_bound(offset); after != read_.begin())
    if (const auto& e = std::prev(after)->second; offset < offsets_of(e).end)
      return e;
  const auto found = at_.disk->entry_with(scene_.partition, offset);
  if (!found) {
    step_down(found.error());
    return std::nullopt;
  }
  demand(found->has_value(), "a message that is not settled is not in the store");
  if (read_.size() >= read_most)
    read_.erase(read_.begin());
  read_.insert_or_assign((*found)->first_offset, **found);
  return **found;
}

void leader::deliver() {
  if (has_ended())
    return;
  const auto look = [this](message_offset offset,
                           delivery::wants_key) -> std::optional<delivery::message_facts> {
    return delivery::message_facts{10, scene_.eyes.key_of(offset)};
  };
  for (;;) {
    const auto orders = state_->groups().deliver(at_.now(), look, deliver_most);
    if (orders.empty())
      return;
    lives_->delivered(orders, at_.now());
    std::map<consumer_id, std::vector<delivered>> parcels;
    for (const auto& each : orders) {
      if (!entry_with(each.offset))
        return;
      const auto& group = consumers_.at(each.consumer).group;
      scene_.time.tell([&] {
        return group + ": message " + std::to_string(each.offset.value) + " goes to consumer " +
               std::to_string(each.consumer.value) + ", attempt " + std::to_string(each.attempt) +
               ", key " + std::to_string(scene_.eyes.key_of(each.offset));
      });
      scene_.eyes.delivers(leading_, *state_->groups().policy_of(group), group, each);
      parcels[each.consumer].push_back({each.offset, each.attempt});
    }
    for (const auto& [who, what] : parcels)
      consumers_.at(who).to(what);
  }
}

// ---- People
// --------------------------------------------------------------------------------------

void leader::set_group(const std::string& group, const group_policy& policy) {
  if (!is_ready_)
    return;
  const auto action =
      state_->groups().has_group(group) ? group_action::update : group_action::create;
  append(entry_kind::group, 0, shared_bytes{encode(group_record{action, group, policy, {}})}, {});
}

void leader::remove_group(const std::string& group) {
  if (!is_ready_ || !state_->groups().has_group(group))
    return;
  scene_.seen.saw("group deleted");
  waiting who;
  who.then = [this](ec why) {
    if (why == ec::none)
      for (const auto ended : state_->groups().take_ended())
        if (const auto found = consumers_.extract(ended)) {
          lives_->left(ended);
          found.mapped().to({});
        }
  };
  append(entry_kind::group, 0,
         shared_bytes{encode(group_record{group_action::remove, group, {}, {}})}, std::move(who));
}

void leader::seek(const std::string& group, message_offset to) {
  if (!is_ready_ || !state_->groups().has_group(group))
    return;
  scene_.seen.saw("seek");
  const auto until = skipped_until(at_.now().wall, scene_.bounds.delivery.skipped_kept);
  const group_record record{group_action::seek,
                            group,
                            {},
                            std::min(to, state_->next_offset()),
                            scene_.time.chance(4) ? wall_time{} : until};
  append(entry_kind::group, 0, shared_bytes{encode(record)}, {});
  state_->groups().appended(record);
}

void leader::purge(const std::string& group) {
  const auto effect =
      is_ready_ ? state_->groups().purge_of(group, state_->next_offset()) : std::nullopt;
  if (!effect)
    return;
  scene_.seen.saw("purge");
  append(entry_kind::group, 0, shared_bytes{encode(effect->record)}, {});
  state_->groups().appended(effect->record);
}

/// Those that the group holds and nobody moves: one that leaves twice would come twice.
std::vector<dead_letter> leader::letters_of(const std::string& group) const {
  const auto stored = at_.disk->dead_letters(scene_.partition, group, {}, 5, 1 << 20);
  const auto now = state_->snapshot();
  const auto held = std::ranges::find(now.groups, group, &group_snapshot::group);
  const bool is_moving =
      std::ranges::any_of(waits_, [](const auto& each) { return each.second.then != nullptr; });
  if (!stored || held == now.groups.end() || is_moving)
    return {};
  auto free = *stored;
  std::erase_if(free, [&](const auto& each) { return !held->dead_letters.contains(each.offset); });
  return free;
}

void leader::redrive(const std::string& group, letters_go where) {
  if (!is_ready_)
    return;
  const auto letters = letters_of(group);
  if (letters.empty())
    return;
  redrive_record record{group, {}, {}};
  for (const auto& each : letters)
    record.dead_letters.push_back(each.offset);
  std::uint32_t messages = 0;
  if (where == letters_go::back) {
    record.batch = *redriven_batch("orders", 0, letters);
    messages = static_cast<std::uint32_t>(letters.size());
    scene_.seen.saw("dead letter sent back", messages);
  }
  scene_.time.tell([&] {
    return group + ": " + std::to_string(letters.size()) + " dead letters from message " +
           std::to_string(letters.front().offset.value) + " on " +
           (messages > 0 ? "are sent back" : "are purged");
  });
  waiting who;
  who.then = [](ec) {};
  append(entry_kind::redrive, messages, shared_bytes{encode(record)}, std::move(who));
}

void leader::retain(const retention_settings& settings) {
  scene_.retention = settings;
  if (state_)
    state_->keeper().forget_warning();
}

} // namespace waybill::simulation
