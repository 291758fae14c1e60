// Creates a group in the partitions of its topics, leaves it dormant there, and removes it.
#include "net/kafka/group_host.hpp"

#include "net/kafka/topic_names.hpp"

namespace waybill::kafka {

namespace {

constexpr milliseconds attach_wait_max{2'000};
/// How long the record of a group without members stays: usually, and among very many.
constexpr milliseconds unused_record_duration{600'000}, crowded_record_duration{1'000};

frontend::task<offset_results> ask_unless_queue(frontend::loop& on, std::string topic,
                                                offset_request request) {
  if (const auto why = refusal_of_queue_group(on, topic, request.group))
    co_return offset_results(1, *why);
  co_return co_await ask_topic(on, std::move(topic), std::move(request));
}

/// False for a group that `waybill group set` has declared, and that waits for its first member.
frontend::task<bool> has_commit(frontend::loop& on, std::string group, topic_names topics) {
  const offset_request request{offset_request::kind::read, std::move(group)};
  for (const auto& topic : topics) {
    const auto results = co_await ask_topic(on, topic, request);
    if (std::ranges::any_of(results, [](const auto& each) { return each && each->fence > 0; }))
      co_return true;
  }
  co_return false;
}

bool has_offset(const result<offset_result>& each) { return each && each->offset; }

/// A native group has offsets too, so a partition that has the group must agree first.
frontend::task<offset_results> ensure_everywhere(frontend::loop& on, std::string topic,
                                                 std::string group, std::uint32_t holder) {
  const offset_request request{offset_request::kind::ensure, std::move(group)};
  std::vector<model::group_offset_request> first{{topic, holder, request}};
  auto results = co_await ask_partitions(on, nullptr, std::move(first));
  if (results.front())
    results = co_await ask_topic(on, std::move(topic), request);
  co_return results;
}

/// A group that has a position in some partition gets one in the others.
frontend::task<> record_starts(frontend::loop& on, std::string topic, std::string group) {
  const offset_request request{offset_request::kind::read, group};
  const auto results = co_await ask_unless_queue(on, topic, request);
  const auto holder = std::ranges::find_if(results, has_offset);
  if (holder == results.end() || std::ranges::all_of(results, has_offset))
    co_return;
  const auto number = static_cast<std::uint32_t>(holder - results.begin());
  co_await ensure_everywhere(on, std::move(topic), std::move(group), number);
}

} // namespace

frontend::task<error> group_host::attach(group_ptr group, group_call& call) {
  auto& rules = *group->rules;
  const auto member = rules.state().members.find(call.member.from.id);
  if (member == rules.state().members.end())
    co_return error::unknown_member_id;
  // The member sends no heartbeats meanwhile. `tend` continues with what is late.
  const auto wait = std::min(attach_wait_max, member->second.session_timeout / 3);
  const auto deadline = home_.now() + wait;
  const auto timer =
      home_.start_timer(wait + milliseconds{1}, [group] { group->changed.notify(); });
  const auto generation = rules.state().generation;
  auto refusal = error::none;
  for (;;) {
    bool must_wait = false;
    for (const auto& name : call.topics) {
      if (!add_topic(*group, name)) {
        report_full(*group, call);
        refusal = error::group_max_size_reached;
        break;
      }
      const auto& topic = group->topics[name];
      // Members of an earlier generation may have read without committing in every partition.
      const auto what =
          topic.generation > 0 ? offset_request::kind::ensure : offset_request::kind::attach;
      if (!topic.is_running && topic.generation < generation)
        home_.spawn(update_topic(group, name, what));
      must_wait |= topic.is_running;
      if (!topic.is_running && topic.refusal) {
        refusal = group_error_of(topic.refusal->code);
        home_.node().log_refusal(call.member.joining.address, topic.refusal->detail);
      }
    }
    if (!must_wait || home_.now() >= deadline)
      break;
    while (group->running > 0 && group->ended == error::none && home_.now() < deadline)
      co_await group->changed.next();
    if (group->ended != error::none || group->is_removing)
      co_return error::not_coordinator;
  }
  if (refusal != error::none)
    rules.leave(call.member.from, home_.now());
  co_return refusal;
}

void group_host::tend(const group_ptr& group) {
  const auto& state = group->rules->state();
  const auto now = home_.now();
  if (!state.members.empty())
    group->used_at = now;
  if (group->is_removing || (!state.members.empty() && state.phase != group_phase::stable))
    return;
  if (state.members.empty())
    group->withheld.clear();
  else if ((group->must_review || !group->withheld.empty()) && !group->is_reviewing)
    home_.spawn(review(group));
  const auto expiry = node_.bounds().kafka.group_expiry, idle = now - group->used_at;
  if ((expiry.count() > 0 && idle >= expiry) ||
      (state.topics.empty() && idle >= unused_record_duration)) {
    if (jobs_ < jobs_max)
      home_.spawn(expire(group, state.topics));
    return;
  }
  if (jobs_ < jobs_max && may_lie_dormant(*group))
    return home_.spawn(make_dormant(group));
  std::optional<topic_names> in_use;
  for (const auto& name : state.topics) {
    const auto& topic = group->topics[name];
    if (jobs_ >= jobs_max || topic.is_running || now < topic.retry_at)
      continue;
    // The queue may have become known after the group was attached.
    if (topic.is_done && topic.generation == state.generation &&
        (topic.refusal || !refusal_of_queue_group(home_, name, group->id)))
      continue;
    if (!in_use)
      in_use = group->rules->topics_in_use();
    using kind = offset_request::kind;
    const bool is_used =
        is_visible(node_, name) && in_use->contains(std::string{kafka_name_of(name)});
    home_.spawn(update_topic(group, name, is_used ? kind::attach : kind::detach));
  }
}

frontend::task<> group_host::update_topic(group_ptr group, std::string topic,
                                          offset_request::kind what) {
  using kind = offset_request::kind;
  auto& progress = group->topics[topic];
  progress = {.generation = group->rules->state().generation, .is_running = true, .is_done = true};
  ++jobs_;
  ++group->running;
  if (what == kind::ensure) {
    co_await record_starts(home_, topic, group_name_of(group->id));
    what = kind::attach;
  }
  offset_request request{what == kind::attach ? what : kind::read, group_name_of(group->id)};
  auto results = co_await ask_unless_queue(home_, topic, request);
  const auto is_unused = [this](const result<offset_result>& each) {
    return each ? !each->offset : each.error().code == ec::unknown_topic && !may_lack_topics();
  };
  // One position keeps the group in all partitions: the others may just have been empty so far.
  const bool detaches = what == kind::detach && group->ended == error::none &&
                        progress.generation == group->rules->state().generation &&
                        std::ranges::all_of(results, is_unused);
  if (detaches) {
    request.what = kind::detach;
    results = co_await ask_topic(home_, topic, request);
  }
  const bool has_position = std::ranges::any_of(results, has_offset);
  // The members may have left before a partition had a leader again.
  const bool ensures = what == kind::detach && has_position && group->ended == error::none &&
                       group->rules->state().protocol_type == consumer_protocol &&
                       !std::ranges::all_of(results, has_offset);
  if (ensures) {
    const auto holder = std::ranges::find_if(results, has_offset) - results.begin();
    results =
        co_await ensure_everywhere(home_, topic, request.group, static_cast<std::uint32_t>(holder));
  }
  for (const auto& each : results) {
    if (each) {
      group->fence_min = std::max(group->fence_min, each->fence);
    } else if (each.error().code == ec::bad_argument || each.error().code == ec::limit_reached) {
      progress.refusal = each.error();
    } else if (what == kind::attach || ensures || !has_position) {
      progress.is_done = false;
      progress.retry_at = home_.now() + retry_interval;
    }
  }
  // Native consumers keep the group in one partition, so they must not lose it in the others.
  const bool is_queue = refusal_of_queue_group(home_, topic, request.group).has_value();
  if ((what == kind::attach || is_queue) && progress.refusal &&
      progress.refusal->code == ec::bad_argument) {
    progress.is_done = co_await hand_back(home_, topic, request.group);
    progress.retry_at = home_.now() + retry_interval;
  }
  --jobs_;
  progress.is_running = false;
  const bool has_left_queue =
      is_queue && what == kind::detach && progress.refusal && progress.is_done;
  if (progress.generation == group->rules->state().generation &&
      (has_left_queue || (detaches && std::ranges::all_of(results, is_unused)))) {
    group->rules->remove_topic(topic);
    group->topics.erase(topic);
  }
  if (--group->running == 0)
    group->changed.notify();
  save(group);
}

frontend::task<error> group_host::remove(group_ptr group, topic_names topics,
                                         discard_options discard) {
  if (node_.is_coordinator_up() &&
      !group->is_storing) // a session may have expired since the last scan
    group->rules->tick(home_.now());
  if (!group->rules->state().members.empty())
    co_return error::non_empty_group;
  group->is_removing = true;
  while (group->running > 0 && group->ended == error::none) // it could create the group again
    co_await group->changed.next();
  // A write proves that no other node has taken the group, and given it members.
  group->fence_min = std::max(group->fence_min, group->fence + 1);
  auto code = co_await await_stored(group);
  offset_request request{offset_request::kind::remove, group_name_of(group->id)};
  request.discard = discard;
  for (auto topic = topics.begin(); topic != topics.end() && code == error::none; ++topic) {
    const auto results = co_await ask_unless_queue(home_, *topic, request);
    code = group->ended;
    for (const auto& each : results) {
      // A group that was handed back to native consumers stays.
      if (each || each.error().code == ec::bad_argument || each.error().code == ec::unknown_topic)
        continue;
      code = error::coordinator_load_in_progress;
      if (each.error().code == ec::limit_reached) {
        code = error::policy_violation;
        group->used_at = home_.now(); // its expiry begins again
        home_.node().log(each.error().detail);
        break;
      }
    }
  }
  if (code == error::none) {
    const bool is_deleted = co_await delete_record(group);
    if (is_deleted)
      co_return error::none;
  }
  group->is_removing = false;
  co_return code == error::none ? error::coordinator_not_available : code;
}

frontend::task<> group_host::expire(group_ptr group, topic_names topics) {
  ++jobs_;
  const discard_options expiry{.cause = discard_cause::group_expired,
                               .setting = "kafka.group-expiry"};
  const auto code = co_await remove(group, topics, expiry);
  --jobs_;
  if (code == error::none && !topics.empty())
    home_.node().log("deleted the Kafka group " + group_name_of(group->id) +
                     ", which has had no members or commits for kafka.group-expiry");
}

// ---- Dormant groups -----------------------------------------------------------------------------

bool group_host::is_crowded() const { return known_.size() > node_.bounds().kafka.groups_max / 2; }

/// The partitions have its positions. Only the record has its type, an id that is no valid name,
/// and tells exactly when it expires, so such a group keeps its record while there is room.
bool group_host::may_lie_dormant(const owned_group& group) const {
  const auto& state = group.rules->state();
  const auto idle = home_.now() - group.used_at;
  if (!state.members.empty() || idle < crowded_record_duration || !group.is_stored())
    return false;
  if (!is_crowded() && (idle < unused_record_duration ||
                        node_.bounds().kafka.group_expiry.count() > 0 || !is_valid_name(group.id) ||
                        (!state.protocol_type.empty() && state.protocol_type != consumer_protocol)))
    return false;
  return group.running == 0 && std::ranges::all_of(state.topics, [&](const std::string& name) {
           const auto topic = group.topics.find(name);
           return topic != group.topics.end() && topic->second.is_done &&
                  topic->second.generation == state.generation;
         });
}

frontend::task<> group_host::make_dormant(group_ptr group) {
  group->is_removing = true;
  ++jobs_;
  co_await delete_record(group);
  --jobs_;
  group->is_removing = false;
  group->changed.notify();
}

/// Any use of a group gives it a record, which takes it out of `dormant_`.
frontend::task<> group_host::expire_dormant() {
  constexpr milliseconds interval_min{1'000}, interval_max{600'000};
  const auto expiry = node_.bounds().kafka.group_expiry;
  next_dormant_scan_ = milliseconds::max();
  auto asked = surveys_.fresh(home_);
  const auto survey = co_await asked;
  const auto live = brokers_.live();
  const auto before = std::exchange(dormant_, {});
  std::vector<std::string> due;
  for (const auto& [name, each] : survey->groups) {
    const auto key = group_key_of(name);
    if (each.kafka_topics.empty() || known_.contains(key) || owned_.contains(key) ||
        !is_here(choose(live, key, {})))
      continue;
    const auto found = before.find(key);
    const auto since = dormant_[key] = found == before.end() ? home_.now() : found->second;
    if (home_.now() - since >= expiry)
      due.push_back(name);
  }
  for (const auto& name : due) {
    const auto call =
        std::make_shared<group_call>(group_call{.what = group_call::kind::expire,
                                                .group = name,
                                                .topics = survey->groups.at(name).kafka_topics});
    const bool has_committed = co_await has_commit(home_, name, call->topics);
    if (dormant_.erase(group_key_of(name)) == 0 || !has_committed)
      continue;
    auto removal = serve(call, [](error) {});
    co_await removal;
  }
  next_dormant_scan_ = home_.now() + std::clamp(expiry / 4, interval_min, interval_max);
}

} // namespace waybill::kafka
