// Who coordinates a group, its record, and the calls that reach its coordinator.
#include "net/kafka/group_host.hpp"

namespace waybill::kafka {

namespace {

constexpr milliseconds group_tick{100}, group_record_timeout{5'000};
/// Of the groups that one node coordinates.
constexpr std::size_t owned_bytes_max = 128u << 20;
constexpr std::size_t listed_members_max = 1'000; ///< of a group, times their topics

group_members members_to_show(const group_state& state, std::size_t listed_max) {
  group_members shown;
  if (state.protocol_type != consumer_protocol)
    return shown;
  for (const auto& [id, member] : state.members)
    for (const auto& topic : member.topics()) {
      if (!state.topics.contains(topic))
        continue;
      ++shown.counts[topic];
      if (shown.listed.size() < listed_max)
        shown.listed.push_back(
            {.topic = topic,
             .group = group_name_of(state.id),
             .name = group_name_of(id),
             .subscriptions = 1,
             .connection = {"kafka", member.user, {}, member.address, member.client_id}});
    }
  return shown;
}

} // namespace

group_host::group_host(frontend::loop& home, const broker_list& brokers)
    : home_{home}, node_{*home.node().context}, brokers_{brokers}, metadata_{home},
      timer_{home.start_timer(group_tick, [this] { tick(); })} {
  metadata_.subscribe(group_prefix, std::bind_front(&group_host::take_news, this));
}

// ---- Calls --------------------------------------------------------------------------------------

frontend::task<error> group_host::run(frontend::loop& from, group_call& call) {
  // The caller may be cancelled while the first loop still works on the call.
  const auto shared = std::make_shared<group_call>(std::move(call));
  const frontend::pending<error> outcome{from};
  home_.post([this, shared, then = from.from_any_thread<error>(outcome.callback())] {
    home_.spawn(serve(shared, then));
  });
  const auto code = co_await outcome;
  call = std::move(*shared);
  co_return code;
}

error group_host::admit(const group_call& call, group_ptr& group) {
  using enum group_call::kind;
  if (call.group.size() > group_id_bytes_max || (call.group.empty() && call.what == join))
    return error::invalid_group_id;
  // A rebalance could not be recorded, and would stop the members that still work.
  if (!node_.has_version(cluster_version_0_2) ||
      (!node_.coordinator_up && (call.what == join || call.what == leave)))
    return error::coordinator_not_available;
  if (call.what == join && call.member.from.id.empty() && owned_bytes_ > owned_bytes_max)
    return error::group_max_size_reached;
  const bool creates = call.what == join || call.what == commit || call.what == remove;
  const auto key = group_key_of(call.group);
  if (!owned_.contains(key)) {
    if (!coordinates(call.group))
      return error::not_coordinator;
    if (!known_.contains(key) && !creates)
      return error::group_id_not_found;
    if (!known_.contains(key) && call.what != remove &&
        std::max(known_.size(), owned_.size()) >= node_.bounds.kafka.groups_max) {
      home_.node().log_refusal(call.member.joining.address,
                               "there are as many Kafka groups as kafka.groups-max allows: delete "
                               "some, or raise the limit");
      return error::policy_violation;
    }
  }
  group = claim(call.group);
  group->may_create |= creates;
  return error::none;
}

frontend::task<> group_host::serve(std::shared_ptr<group_call> call,
                                   frontend::callback<error> then) {
  group_ptr group;
  if (const auto code = admit(*call, group); code != error::none)
    co_return then(code);
  if (group->fence == 0 || group->queued > 0) {
    const auto turn = group->changed.next();
    if (group->fence > 0) // it only lets the earlier calls go first
      group->changed.notify();
    ++group->queued;
    co_await turn;
    --group->queued;
  }
  if (group->ended != error::none)
    co_return then(group->ended);
  if (group->is_removing)
    co_return then(error::coordinator_load_in_progress);
  const auto code = co_await apply(group, *call);
  save(group);
  then(code);
}

frontend::task<error> group_host::apply(group_ptr group, group_call& call) {
  using kind = group_call::kind;
  auto& rules = *group->rules;
  const auto now = home_.now();
  switch (call.what) {
  case kind::join:
  case kind::sync:
    co_return co_await join_or_sync(group, call);
  case kind::heartbeat:
    co_return rules.heartbeat(call.member.from, now);
  case kind::leave:
    for (auto& each : call.leaving)
      each.code = rules.leave(each.who, now);
    break;
  case kind::attach:
    co_return co_await attach(group, call);
  case kind::commit:
    if (const auto code = rules.admit_commit(call.member.from, now); code != error::none)
      co_return code;
    group->used_at = now;
    call.fence = group->fence;
    for (const auto& each : call.topics)
      if (!group->topics.contains(each) && rules.add_topic(each))
        group->topics[each].retry_at = now + group_record_timeout; // after the commit has arrived
    break;
  case kind::raise_fence:
    group->fence_min = std::max(group->fence_min, call.fence);
    co_return co_await await_stored(group);
  case kind::describe:
    call.state = rules.state();
    call.topics = rules.topics_in_use();
    break;
  case kind::release:
    for (const auto& each : call.topics)
      if (rules.add_topic(each))
        group->topics[each].is_done = false;
    break;
  case kind::remove: {
    const discard_options discard{call.user};
    co_return co_await remove(group, call.topics, discard);
  }
  }
  co_return error::none;
}

frontend::task<error> group_host::join_or_sync(group_ptr group, group_call& call) {
  const frontend::pending<member_response> answer{home_};
  group->used_at = home_.now();
  if (call.what == group_call::kind::join)
    group->rules->join(call.member, home_.now(), answer.callback());
  else
    group->rules->sync(call.member, home_.now(), answer.callback());
  const auto bytes = group->rules->state().bytes();
  owned_bytes_ += bytes - std::exchange(group->bytes, bytes);
  save(group);
  call.response = co_await answer;
  if (call.response.code != error::none)
    co_return call.response.code;
  co_return co_await await_stored(group);
}

void group_host::tick() {
  timer_ = home_.start_timer(group_tick, [this] { tick(); });
  const auto now = home_.now();
  const bool scans = now >= next_scan_;
  if (scans)
    next_scan_ = now + retry_interval;
  if (!node_.coordinator_up)
    return;
  for (const auto& [key, group] : owned_) {
    if (group->fence == 0 || (!scans && group->rules->state().phase != group_phase::preparing))
      continue;
    if (!group->is_storing) // members may be waiting for the write
      group->rules->tick(now);
    tend(group);
    if (jobs_ < jobs_max && now >= group->retry_at)
      save(group);
  }
  if (!scans || known_.empty())
    return;
  const auto live = brokers_.live();
  for (const auto& [key, state] : known_)
    if (jobs_ < jobs_max && !owned_.contains(key) && is_here(choose(live, key, state.owner)))
      claim(state.id);
}

// ---- Records ------------------------------------------------------------------------------------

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
  return node && node->node == node_.node;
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
  return !node_.development && (!is_confirmed_ || brokers_.awaits_adoption());
}

void group_host::publish(const std::string& key, const group_state* state) {
  auto& registry = *node_.figures->clients;
  const std::lock_guard lock{guard_};
  if (state) {
    known_[key] = {state->id,    state->protocol_type, state->topics,
                   state->owner, state->fence,         state->phase};
    registry.set_members(
        group_name_of(state->id),
        members_to_show(*state, state->owner == node_.node ? listed_members_max : 0));
  } else if (const auto gone = known_.extract(key)) {
    registry.set_members(group_name_of(gone.mapped().id), {});
  }
}

void group_host::take_news(const metadata_news& news) {
  is_confirmed_ = news.status.is_confirmed;
  for (const auto& [key, record] : news.records) {
    const auto& value = record.value;
    const auto own = owned_.find(key);
    if (own == owned_.end() || own->second->fence == 0) {
      const auto state = decode_group(value);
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
    known_.at(group->key).phase = group->rules->state().phase;
  }
  if (!group->is_storing && !group->is_stored())
    home_.spawn(store(group));
}

frontend::pending<result<versioned_record>> group_host::put(const std::string& key,
                                                            versioned_record over) {
  return metadata_.ask({metadata_request::kind::put, key, std::move(over), group_record_timeout});
}

void group_host::take_record(const group_ptr& group, versioned_record found) {
  const auto state = decode_group(found.value);
  const auto owner = state ? state->owner : "";
  // An owner writes back a record that ZooKeeper has lost, and yields to any other node's.
  const bool is_taken = group->rules ? !owner.empty() && owner != node_.node
                                     : !is_here(choose(brokers_.live(), group->key, owner));
  if (is_taken || (!state && !group->rules && !group->may_create)) {
    publish(group->key, state ? &*state : nullptr);
    return resign(group, error::not_coordinator);
  }
  if (state)
    group->fence_min = std::max(group->fence_min, state->fence);
  if (!group->rules) {
    const auto& limits = node_.bounds.kafka;
    const auto seed = node_.node + "/" + std::to_string(node_.process.value) + "/" +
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
  ++jobs_;
  while (group->ended == error::none && !group->is_stored()) {
    const bool reads = std::exchange(group->must_read, false);
    const auto revision = reads ? 0 : group->rules->revision();
    auto state = reads ? group_state{} : group->rules->state();
    state.owner = node_.node;
    // The clock only saves a refused commit after the record was lost: see `raise_fence`.
    state.fence = std::max(group->fence_min + 1,
                           static_cast<std::uint64_t>(tls::time_now().time_since_epoch().count()));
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
    owned_bytes_ += value.size() - std::exchange(group->bytes, value.size());
    publish(group->key, &state);
    group->changed.notify();
  }
  --jobs_;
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

} // namespace waybill::kafka
