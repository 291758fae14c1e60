// The calls that reach a group's coordinator, its timers, and the limits on groups.
#include "net/kafka/group_host.hpp"

namespace waybill::kafka {

namespace {

constexpr milliseconds group_tick{100}, too_large_duration{60'000};
/// Of the groups that one node coordinates.
constexpr std::size_t owned_bytes_max = 128u << 20;

} // namespace

group_host::group_host(frontend::loop& home, const broker_list& brokers)
    : home_{home}, node_{home.node()}, brokers_{brokers}, metadata_{home},
      groups_gauge_{home.node().alarms(),
                    "kafka.groups-max",
                    {},
                    near_limit{node_.bounds().kafka.groups_max}},
      members_gauge_{home.node().alarms(),
                     "kafka.members-max",
                     {},
                     near_limit{node_.bounds().kafka.members_max}},
      too_large_{home.node().alarms(), "limit-near", "the size of Kafka's groups",
                 alarm_level::warning},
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
  if (brokers_.is_cut_off())
    return error::not_coordinator;
  // A rebalance could not be recorded, and would stop the members that still work.
  if (!node_.is_coordinator_up() && (call.what == join || call.what == leave))
    return error::coordinator_not_available;
  const auto& from = call.member.from;
  const bool commits = call.what == commit || call.what == hold;
  const bool creates = (call.what == join && from.id.empty()) || (commits && from.generation < 0) ||
                       call.what == remove || call.what == expire;
  const auto key = group_key_of(call.group);
  if (!owned_.contains(key) && !coordinates(call.group))
    return error::not_coordinator;
  const auto record = known_.find(key);
  const auto most = node_.bounds().kafka.groups_max;
  if (!owned_.contains(key) && record == known_.end()) {
    if (!creates)
      return commits ? error::illegal_generation : error::group_id_not_found;
    if (std::max(known_.size(), owned_.size()) >= most + most / 2 + jobs_max)
      return error::coordinator_load_in_progress; // idle groups are giving up their records
  }
  if (call.what == join && (record == known_.end() || record->second.phase == group_phase::empty) &&
      known_.size() >= most && groups_with_members() >= most) {
    home_.node().log_refusal(call.member.joining.address,
                             "as many Kafka groups have members as kafka.groups-max allows: stop "
                             "some consumers, or raise the limit");
    return error::policy_violation;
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

error group_host::admit_commit(owned_group& group, group_call& call) const {
  const auto now = home_.now();
  const auto& from = call.member.from;
  const bool holds = call.what == group_call::kind::hold;
  if (const auto code =
          holds ? group.rules->admit_hold(from, now) : group.rules->admit_commit(from, now);
      code != error::none)
    return code;
  if (!group.connections.admit(call.producer, call.connection, now))
    return error::network_exception;
  group.used_at = now;
  call.fence = group.fence;
  call.counter = holds ? ++group.holds : 0;
  for (const auto& each : call.topics) {
    if (!group.topics.contains(each) && add_topic(group, each))
      group.topics[each].retry_at = now + group_record_timeout; // after the commit has arrived
    call.logs[each] = log_read_by(group.rules->state(), each, *logs_);
  }
  return error::none;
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
  case kind::hold:
    co_return admit_commit(*group, call);
  case kind::raise_fence:
    group->fence_min = std::max(group->fence_min, call.fence);
    co_return co_await await_stored(group);
  case kind::describe:
    call.state = rules.state();
    call.topics = rules.topics_in_use();
    break;
  case kind::release:
    for (const auto& each : call.topics)
      if (add_topic(*group, each))
        group->topics[each].is_done = false;
    break;
  case kind::remove: {
    const discard_options discard{call.user};
    co_return co_await remove(group, call.topics, discard);
  }
  case kind::expire:
    co_await expire(group, call.topics);
    break;
  }
  co_return error::none;
}

frontend::task<error> group_host::join_or_sync(group_ptr group, group_call& call) {
  const bool joins = call.what == group_call::kind::join;
  if (joins && call.member.from.id.empty() && owned_bytes_ > owned_bytes_max) {
    report_full(*group, call);
    co_return error::group_max_size_reached;
  }
  if (!call.member.assignments.empty())
    co_await withhold_leaderless(group, call.member);
  if (group->ended != error::none)
    co_return group->ended;
  const frontend::pending<member_response> answer{home_};
  group->used_at = home_.now();
  if (joins)
    group->rules->join(call.member, home_.now(), answer.callback());
  else
    group->rules->sync(call.member, home_.now(), answer.callback());
  // The coordinator has them now, and a thousand members may wait here.
  call.member.assignments.clear();
  if (call.member.joining.protocols.size() > 1)
    call.member.joining.protocols.resize(1);
  const auto bytes = group->rules->state().bytes();
  owned_bytes_ += bytes - std::exchange(group->bytes, bytes);
  save(group);
  call.response = co_await answer;
  if (call.response.code == error::group_max_size_reached)
    report_full(*group, call);
  if (call.response.code != error::none)
    co_return call.response.code;
  co_return co_await await_stored(group);
}

// ---- Limits and timers --------------------------------------------------------------------------

std::size_t group_host::groups_with_members() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      known_, [](const auto& each) { return each.second.phase != group_phase::empty; }));
}

/// Most clients retry this refusal without a word.
void group_host::report_full(const owned_group& group, const group_call& call) {
  const auto& state = group.rules->state();
  const auto subject = "the Kafka group " + group_name_of(group.id);
  if (call.what == group_call::kind::join && owned_bytes_ <= owned_bytes_max &&
      state.bytes() + node_.bounds().kafka.request_bytes_max <= group_bytes_max)
    return home_.node().log_refusal(call.member.joining.address,
                                    subject + " has as many members as kafka.members-max allows");
  const auto why = subject + " refuses members, because subscriptions and assignments have reached "
                             "96 MiB in the group or 128 MiB on its node, or the names of its "
                             "topics 512 KiB: split the group";
  home_.node().log_refusal(call.member.joining.address, why);
  too_large_at_ = home_.now();
  if (!too_large_.is_raised())
    too_large_.raise(why);
}

void group_host::check_limits() {
  groups_gauge_.look(groups_with_members());
  std::size_t members = 0;
  for (const auto& [key, group] : owned_)
    if (group->rules)
      members = std::max(members, group->rules->state().members.size());
  members_gauge_.look(members);
  if (too_large_.is_raised() && home_.now() - too_large_at_ > too_large_duration)
    too_large_.take_back("no Kafka group has refused a member for its size for a minute");
}

void group_host::tick() {
  timer_ = home_.start_timer(group_tick, [this] { tick(); });
  const auto now = home_.now();
  const auto logs = brokers_.logs();
  const bool scans = std::exchange(logs_, logs) != logs || now >= next_scan_;
  if (scans) {
    next_scan_ = now + (is_crowded() ? group_tick : retry_interval);
    check_limits();
  }
  while (brokers_.is_cut_off() && !owned_.empty())
    resign(group_ptr{owned_.begin()->second}, error::not_coordinator);
  if (!node_.is_coordinator_up() || brokers_.is_cut_off())
    return dormant_.clear(); // other nodes may see them used
  for (const auto& [key, group] : owned_) {
    if (group->fence == 0 || (!scans && group->rules->state().phase != group_phase::preparing))
      continue;
    check_logs(group);
    if (!group->is_storing) // members may be waiting for the write
      group->rules->tick(now);
    tend(group);
    if (stores_ < jobs_max && now >= group->retry_at)
      save(group);
  }
  if (!scans)
    return;
  if (node_.bounds().kafka.group_expiry.count() > 0 && is_loaded_ && now >= next_dormant_scan_)
    home_.spawn(expire_dormant());
  const auto live = brokers_.live();
  for (const auto& [key, state] : known_)
    if (stores_ < jobs_max && !owned_.contains(key) && is_here(choose(live, key, state.owner)))
      claim(state.id);
}

} // namespace waybill::kafka
