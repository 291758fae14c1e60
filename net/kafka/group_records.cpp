// Who coordinates a group, and its record.
#include "actors/figures/connection_registry.hpp"
#include "actors/figures/kafka_metrics.hpp"
#include "net/kafka/group_host.hpp"

namespace waybill::kafka {

namespace {

constexpr std::size_t listed_members_max = 1'000; ///< of a group, times their topics
constexpr std::size_t member_id_bytes_shown = 255;

std::vector<std::uint32_t> partitions_in(const partition_names& all, const std::string& topic) {
  std::vector<std::uint32_t> found;
  for (auto each = all.lower_bound({topic, 0}); each != all.end() && each->first == topic; ++each)
    found.push_back(static_cast<std::uint32_t>(each->second));
  return found;
}

group_members members_to_show(const group_state& state, std::size_t listed_max) {
  group_members shown{state.member_counts, {}, phase_name(state.phase)};
  for (const auto& [id, member] : state.members) {
    if (shown.counts.empty() || shown.listed.size() >= listed_max)
      break;
    const auto assigned = assigned_partitions(member.assignment);
    for (const auto& name : member.topics())
      if (const auto topic = state.topic_called(name); topic && shown.listed.size() < listed_max)
        shown.listed.push_back(
            {.topic = *topic,
             .group = group_name_of(state.id),
             .name = group_name_of(id),
             .subscriptions = 1,
             .connection = {"kafka", member.user, {}, member.address, member.client_id},
             .partitions = partitions_in(assigned, name),
             .member_id = id.substr(0, member_id_bytes_shown)});
  }
  return shown;
}

} // namespace

/// The recorded owner while it lives, and otherwise by rendezvous hashing.
std::optional<broker_info> group_host::choose(const std::vector<broker_info>& live,
                                              const std::string& key, std::string_view owner) {
  if (live.empty())
    return std::nullopt;
  if (const auto found = std::ranges::find(live, owner, &broker_info::node); found != live.end())
    return *found;
  return std::ranges::max(live, {},
                          [&](const broker_info& each) { return hash_of(key + each.node).low; });
}

bool group_host::is_here(const std::optional<broker_info>& node) const {
  return node && node->node == node_.name();
}

std::optional<broker_info> group_host::coordinator_of(const std::string& id) const {
  if (!is_loaded_)
    return std::nullopt;
  const auto state = recorded(id);
  return choose(brokers_.live(), group_key_of(id), state ? state->owner : "");
}

bool group_host::coordinates(const std::string& id) const { return is_here(coordinator_of(id)); }

std::optional<group_state> group_host::recorded(const std::string& id) const {
  const std::lock_guard lock{guard_};
  const auto found = known_.find(group_key_of(id));
  return found == known_.end() ? std::nullopt : std::optional{found->second};
}

std::vector<group_state> group_host::all_recorded() const {
  const std::lock_guard lock{guard_};
  std::vector<group_state> all;
  all.reserve(known_.size());
  for (const auto& [key, each] : known_)
    all.push_back(each);
  return all;
}

bool group_host::may_lack_topics() const {
  return !node_.is_development() && (!is_confirmed_ || brokers_.awaits_adoption());
}

void group_host::publish(const std::string& key, const group_state* state) {
  auto& registry = *node_.clients();
  const std::lock_guard lock{guard_};
  if (state) {
    known_[key] = {state->id,    state->protocol_type, state->topics,
                   state->owner, state->fence,         state->phase};
    if (!is_valid_name(state->id))
      node_.kafka().group_ids.set(group_name_of(state->id), state->id);
    registry.set_members(
        group_name_of(state->id),
        members_to_show(*state, state->owner == node_.name() ? listed_members_max : 0));
  } else if (const auto gone = known_.extract(key)) {
    registry.set_members(group_name_of(gone.mapped().id), {});
    node_.kafka().group_ids.erase(group_name_of(gone.mapped().id));
    surveys_.forget(); // only a later one has all the topics that the record had
  }
}

void group_host::take_news(const metadata_news& news) {
  is_confirmed_ = news.status.is_confirmed;
  for (const auto& [key, record] : news.records) {
    const auto& value = record.value;
    if (!value.empty())
      dormant_.erase(key);
    const auto own = owned_.find(key);
    if (own == owned_.end() || own->second->fence == 0) {
      const auto state = decode_group_head(value);
      publish(key, state && group_key_of(state->id) == key ? &*state : nullptr);
    }
    // News may be older than this node's last write, so only a read tells who owns the group.
    if (own != owned_.end() && value != own->second->stored.value) {
      own->second->must_read = true;
      save(own->second);
    }
  }
  is_loaded_ = news.is_listed;
}

group_host::group_ptr group_host::claim(const std::string& id) {
  const auto key = group_key_of(id);
  auto& group = owned_[key];
  if (!group) {
    dormant_.erase(key);
    group = std::make_shared<owned_group>(owned_group{key, id, frontend::signal{home_}});
    group->used_at = home_.now();
    save(group);
  }
  return group;
}

void group_host::resign(const group_ptr& group, error why) {
  if (group->ended != error::none)
    return;
  group->ended = why;
  if (group->rules)
    group->rules->refuse_waiting(why, home_.now());
  group->changed.notify();
  owned_bytes_ -= group->bytes;
  owned_.erase(group->key);
}

bool group_host::owned_group::is_stored() const {
  return !must_read && !must_write && fence >= fence_min && stored_revision == rules->revision();
}

void group_host::save(const group_ptr& group) {
  if (group->ended != error::none)
    return;
  if (group->fence > 0) { // ListGroups also shows the phases that are not recorded
    const std::lock_guard lock{guard_};
    const auto phase = group->rules->state().phase;
    if (std::exchange(known_.at(group->key).phase, phase) != phase)
      node_.clients()->set_group_state(group_name_of(group->id), phase_name(phase));
  }
  if (!group->is_storing && !group->is_stored())
    home_.spawn(store(group));
}

frontend::pending<result<versioned_record>> group_host::put(const std::string& key,
                                                            versioned_record over) {
  return metadata_.ask({metadata_request::kind::put, key, std::move(over), group_record_timeout});
}

void group_host::take_record(const group_ptr& group, versioned_record found) {
  const auto state = group->rules ? decode_group_head(found.value) : decode_group(found.value);
  const auto owner = state ? state->owner : "";
  // An owner writes back a record that ZooKeeper has lost, and yields to any other node's.
  const bool is_taken = group->rules ? !owner.empty() && owner != node_.name()
                                     : !is_here(choose(brokers_.live(), group->key, owner));
  if (is_taken || (!state && !group->rules && !group->may_create)) {
    publish(group->key, state ? &*state : nullptr);
    return resign(group, error::not_coordinator);
  }
  if (state)
    group->fence_min = std::max(group->fence_min, state->fence);
  if (!group->rules) {
    if (!owner.empty() && owner != node_.name())
      group->connections.begin_term(home_.now());
    const auto& limits = node_.bounds().kafka;
    const auto seed = node_.name() + "/" + std::to_string(node_.process().value) + "/" +
                      std::to_string(home_.now().count()) + group->key;
    group->rules.emplace(state.value_or(group_state{group->id}),
                         coordinator_options{limits.members_max, limits.rebalance_delay, seed},
                         home_.now());
  }
  group->must_write |= found.value != group->stored.value;
  group->stored = std::move(found);
}

frontend::task<> group_host::store(group_ptr group) {
  group->is_storing = true;
  ++stores_;
  while (group->ended == error::none && !group->is_stored()) {
    const bool reads = std::exchange(group->must_read, false);
    const auto revision = reads ? 0 : group->rules->revision();
    auto state = reads ? group_state{} : group->rules->state();
    state.owner = node_.name();
    // The clock only saves a refused commit after the record was lost: see `raise_fence`.
    state.fence = std::max(group->fence_min + 1,
                           static_cast<std::uint64_t>(tls::time_now().time_since_epoch().count()));
    state.member_counts = count_members(state);
    if (state.phase == group_phase::stable && !group->withheld.empty())
      state.phase = group_phase::preparing; // the next coordinator does not know what is withheld
    const auto value = encode_group(state);
    const auto asked = reads ? metadata_.ask({.key = group->key, .timeout = group_record_timeout})
                             : put(group->key, {group->stored.version, value});
    auto answer = co_await asked;
    if (!answer) {
      group->must_read = true;
      group->retry_at = home_.now() + retry_interval;
      ++group->failures;
      if (group->fence == 0)
        resign(group, error::coordinator_not_available);
      break;
    }
    if (reads || answer->value != value) {
      take_record(group, *std::move(answer));
      continue;
    }
    group->stored = *std::move(answer);
    group->stored_revision = revision;
    group->must_write = false;
    group->fence = state.fence;
    group->fence_min = std::max(group->fence_min, state.fence);
    if (group->ended != error::none)
      break;
    owned_bytes_ += state.bytes() - std::exchange(group->bytes, state.bytes());
    if (!group->withheld.empty())
      state.phase = group->rules->state().phase;
    publish(group->key, &state);
    group->changed.notify();
  }
  --stores_;
  group->is_storing = false;
  group->changed.notify();
}

frontend::task<error> group_host::await_stored(group_ptr group) {
  const auto revision = group->rules->revision();
  const auto fence = group->fence_min, failures = group->failures;
  save(group);
  while (group->ended == error::none &&
         (group->stored_revision < revision || group->fence < fence)) {
    if (group->failures > failures)
      co_return error::coordinator_not_available;
    co_await group->changed.next();
  }
  co_return group->ended;
}

/// @pre `is_removing` @returns whether the record is gone, and the group given up
frontend::task<bool> group_host::delete_record(group_ptr group) {
  while (group->is_storing)
    co_await group->changed.next();
  if (group->ended != error::none)
    co_return false;
  group->is_storing = true;
  const auto asked = put(group->key, {group->stored.version, {}});
  const auto answer = co_await asked;
  group->is_storing = false;
  group->must_read = true;
  if (!answer || !answer->value.empty())
    co_return false;
  publish(group->key, nullptr);
  resign(group, error::not_coordinator);
  co_return true;
}

} // namespace waybill::kafka
