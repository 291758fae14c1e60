// Finding and making queues, and calls to their leaders. Deleting is in queue_removal.cpp.
#include "net/amqp/queue_desk.hpp"

#include "actors/admin/protocol_requests.hpp"
#include "actors/coordination/cluster_records.hpp"
#include "net/amqp/queue_settings.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/model/namesakes.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds topic_awaited{10};

template <class Answer>
bool is_refused_with(const result<Answer>& answer, ec code) {
  return !answer && answer.error().code == code;
}

/// Only `policy_call` makes such a policy without being asked.
bool was_queue(const group_policy& of) { return of.factor == 1.0 && of.jitter == 0.0; }

bool discards_backlog(const queue_record& queue, const group_view& of) {
  if (was_queue(of.policy) && of.ready + of.leased + of.delayed + of.undecided + of.dead_held == 0)
    return false;
  const auto& terms = queue.terms;
  const bool has_limits_already =
      was_queue(of.policy) && of.policy.overflow == terms.overflow &&
      of.policy.max_length == terms.max_length.value_or(no_length_limit) &&
      of.policy.max_bytes == terms.max_bytes.value_or(no_length_limit);
  return queue.owner || queue.auto_delete || terms.expires ||
         ((terms.max_length || terms.max_bytes) && terms.overflow == overflow_mode::dead_letter &&
          !has_limits_already);
}

} // namespace

/// A stored mark without the `+` is that of a group which still lacks `fail_for`.
std::string applied_mark(const queue_record& queue) { return policy_digest(queue) + "+"; }

// ---- Owners -------------------------------------------------------------------------------------

queue_owner queue_desk::enters() {
  const std::lock_guard lock{connections_guard_};
  connections_.insert(++last_connection_);
  return {bridge_.node().name(), bridge_.node().process(), last_connection_};
}

void queue_desk::leaves(const queue_owner& who) {
  const std::lock_guard lock{connections_guard_};
  connections_.erase(who.connection);
}

bool queue_desk::is_connected(std::uint64_t connection) {
  const std::lock_guard lock{connections_guard_};
  return connections_.contains(connection);
}

task<queue_desk::life> queue_desk::life_of(queue_owner who) {
  const auto& here = bridge_.node();
  if (who.node == here.name() || !here.is_clustered())
    co_return who.process == here.process() && is_connected(who.connection) ? life::alive
                                                                            : life::dead;
  const auto found = co_await records_.get(node_key(who.node));
  if (!found || !records_.is_in_step()) // a backup names processes that have long ended
    co_return life::alive;
  if (found->version == 0)
    co_return life::absent;
  const auto record = parse_node_record(found->value);
  co_return record && record->process != who.process ? life::dead : life::alive;
}

// ---- Finding ------------------------------------------------------------------------------------

queue_ptr queue_desk::current(const queue_record& queue) const {
  auto found = records_.view().find_queue(queue.vhost, queue.name);
  return found && found->id == queue.id ? found : nullptr;
}

task<result<queue_ptr>> queue_desk::find(std::string vhost, std::string name) {
  for (;;) {
    const auto queue = records_.view().find_queue(vhost, name);
    if (!queue)
      co_return co_await find_group(vhost, name);
    result<void> went_on;
    if (queue->stage != queue_stage::ready) {
      went_on = co_await finish(queue);
    } else {
      auto owner = life::alive;
      if (queue->owner && !queue->is_abandoned)
        owner = co_await life_of_queue(queue);
      if (owner == life::alive)
        co_return queue;
      const close_wish anyway{.if_empty = false};
      const auto removed = co_await retire(queue, anyway, removal_cause::no_owner);
      if (!removed)
        co_return removed.error();
      if (const auto left = current(*queue); left && *removed != close_verdict::closed)
        co_return left;
    }
    if (!went_on)
      co_return went_on.error();
  }
}

/// Programs for RabbitMQ have queues such as `orders` and `orders/retry`. The second is no group.
task<result<queue_ptr>> queue_desk::find_group(std::string vhost, std::string name) {
  auto parts = split_group(name);
  if (parts)
    parts->topic = plain_topic_of(vhost, parts->topic);
  if (!parts || !is_valid_name(parts->topic) || records_.view().queue_of_topic(parts->topic))
    co_return queue_ptr{};
  const auto record = co_await records_.get(topic_key(parts->topic));
  if (record && record->version == 0)
    co_return queue_ptr{};
  if (!record) { // without the coordinator this node's knowledge counts
    const model::resolve_topic_request request{parts->topic};
    const auto known = co_await bridge_.persist(request);
    if (!known)
      co_return record.error();
  }
  co_return std::make_shared<const queue_record>(queue_record{.name = name,
                                                              .topic = parts->topic,
                                                              .group = parts->group,
                                                              .stage = queue_stage::ready,
                                                              .vhost = vhost});
}

// ---- Making -------------------------------------------------------------------------------------

model::any_request queue_desk::policy_call(const queue_record& queue) const {
  if (!queue.is_declared())
    return model::erased(model::configure_group_request{queue.topic, queue.group, {}});
  if (queue.terms.is_stream)
    return model::erased(model::set_topic_request{queue.topic, stream_retention_of(queue.terms)});
  const auto change = group_update_of(queue.terms, bridge_.node().bounds());
  return model::erased(model::configure_group_request{queue.topic, queue.group, change});
}

/// The record says first that it knows nothing, in case the policy is changed back after a crash.
task<result<void>> queue_desk::apply_policy(queue_ptr queue) {
  const failure changed{ec::timed_out, named(*queue) + " has changed meanwhile; try again"};
  const auto wanted = applied_mark(*queue);
  const bool ends_owing =
      queue->owed_below == queue_record::all_owed && !queue->terms.dead_letter_exchange;
  if ((queue->applied == wanted && !ends_owing) || queue->in_memory)
    co_return result<void>{};
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh || !records_.is_confirmed() || current(*queue) != queue)
    co_return changed;
  const auto key = queue_key(queue->vhost, queue->name);
  auto next = *queue;
  next.applied = "changing";
  if (queue->begins_owing())
    next.owed_below = queue_record::all_owed;
  result<bool> begun = true;
  if (queue->applied != next.applied || queue->begins_owing())
    begun = co_await records_.write(key, to_text(next), write_wait::view);
  if (!begun || !*begun)
    co_return changed;
  if (queue->terms.expires) { // the time before the policy does not count as idle
    const count_wish use{.group = {}, .is_use = true};
    const auto counted = co_await count(queue, use);
    if (!counted)
      co_return counted.error();
  }
  auto call = policy_call(*queue);
  if (!queue->terms.is_stream &&
      queue->applied == policy_digest(*queue)) // an operator's settings stay
    call = model::erased(model::configure_group_request{
        queue->topic, queue->group, fail_for_update_of(queue->terms, bridge_.node().bounds())});
  const auto set = co_await persist(call);
  if (!set)
    co_return set.error();
  result<sought> end = sought{};
  if (ends_owing)
    end = co_await bridge_.persist(end_query_of(*queue));
  if (!end)
    co_return end.error();
  const auto now = current(*queue);
  if (!now)
    co_return changed;
  next = *now;
  next.applied = wanted;
  if (ends_owing && !now->terms.dead_letter_exchange)
    next.owed_below = end->offset;
  const auto written = co_await records_.write(key, to_text(next), write_wait::view);
  if (!written || !*written)
    co_return changed;
  co_return result<void>{};
}

/// A queue's topic outlives its record if the coordinator forgets. Such a topic is taken over with
/// its messages. Any other one is not: deleting the queue would take the messages of its groups.
/// A person's topic with just the group `queue` is taken over too. Neither goes to a queue whose
/// arguments or policy would discard its messages.
/// @errors `unknown_topic`, `topic_exists`; `rejected`: the queue needs its second topic
task<result<topic_id>> queue_desk::fitting_topic(queue_record wish) {
  const auto& topic = wish.topic;
  const model::inspect_topic_request request{topic};
  const auto described = co_await bridge_.persist(request);
  if (!described)
    co_return described.error();
  const auto& found = *described;
  const auto& first = found.partitions.front();
  if (first.state != "leading")
    co_return failure{ec::not_leader, "the topic " + topic + " has no leader now; try again"};
  wish.policy = records_.view().policy_for(wish);
  (void)read_terms(wish); // arguments and policy were each checked
  if (!wish.terms.is_stream && found.partitions.size() == 1 && first.groups.size() == 1 &&
      first.groups.front().group == queue_group && !discards_backlog(wish, first.groups.front()))
    co_return found.id;
  if (const auto second = second_topic_of(wish.vhost, wish.name);
      wish.needs_sharing && topic != second && is_valid_name(second) &&
      std::ranges::count(first.groups, queue_group, &group_view::group) == 0)
    co_return failure{ec::rejected, "the topic " + topic + " is not a queue"};
  co_return failure{ec::topic_exists,
                    "the topic " + topic + " exists and is not a queue: consume '" + topic +
                        "/GROUP' and publish through the exchange " + std::string{topics_exchange} +
                        ", or choose another name"};
}

task<result<queue_ptr>> queue_desk::create(queue_record wish, topic_maker maker) {
  wish.id = catalog::draw_id();
  wish.topic = topic_of(wish.vhost, wish.name);
  if (requested_name_of(wish.topic) != wish.topic) // it could take over another queue's topic
    co_return failure{ec::bad_name, "the end of the name of " + named(wish) + " is reserved"};
  wish.needs_sharing = bridge_.node().has_version(cluster_version_0_4);
  if (wish.in_memory && !node_tag_in(wish.name).empty())
    co_return co_await create_generated(wish);
  for (const auto until = bridge_.deadline();;) {
    auto queue = records_.view().find_queue(wish.vhost, wish.name);
    if (queue && queue->stage == queue_stage::ready && !queue->is_abandoned)
      co_return queue;
    if (bridge_.on().now() >= until)
      break;
    if (queue) {
      auto step = queue->stage == queue_stage::ready ? replace_abandoned(queue, wish)
                                                     : finish(queue, maker);
      const auto finished = co_await step;
      if (!finished)
        co_return finished.error();
      continue;
    }
    const auto there = co_await fitting_topic(wish);
    if (!there && there.error().code != ec::unknown_topic)
      co_await records_.catch_up(); // another client may be making this very queue
    if (records_.view().find_queue(wish.vhost, wish.name))
      continue;
    if (is_refused_with(there, ec::rejected)) {
      wish.topic = second_topic_of(wish.vhost, wish.name);
      continue;
    }
    if (!there && retry_can_help(there.error().code)) {
      co_await bridge_.sleep(topic_awaited);
      continue;
    }
    if (!there && there.error().code != ec::unknown_topic)
      co_return there.error();
    wish.in_memory = wish.in_memory && !there; // a topic is taken over with its messages
    if (there) // a lost record may have owed their dead letters to an exchange
      wish.owed_below = queue_record::all_owed;
    result<void> is_free;
    if (!there)
      is_free = co_await check_not_lost(wish.topic);
    if (!is_free)
      co_return is_free.error();
    if (records_.view().find_queue(wish.vhost, wish.name))
      continue;
    if (records_.view().find_vhost(wish.vhost) == entity_id{})
      co_return no_vhost(wish.vhost);
    auto writing = wish.in_memory ? write_in_memory(wish)
                                  : records_.write(queue_key(wish.vhost, wish.name), to_text(wish),
                                                   write_wait::view);
    const auto written = co_await writing;
    if (!written)
      co_return written.error();
  }
  co_return failure{ec::timed_out, named(wish) + " could not be created in time; try again"};
}

task<result<void>> queue_desk::finish(queue_ptr queue, topic_maker maker) {
  if (queue->stage == queue_stage::creating)
    co_return co_await finish_creating(queue, std::move(maker));
  co_return co_await destroy(queue);
}

/// The number of replicas is a wish, as in RabbitMQ: a smaller cluster gives what it can. A wish
/// for one gets the cluster's default, since one replica does not survive the loss of its node.
task<result<topic_id>> queue_desk::make_topic(queue_ptr queue, topic_maker maker) {
  if (!maker)
    maker = [this](model::any_request request) {
      pending<model::any_answer> answer{bridge_.on()};
      bridge_.admin()->ask(std::move(request), answer.callback());
      return answer;
    };
  model::create_topic_request request{queue->topic, 1, {}, {}};
  auto& replicas = request.replication.replicas;
  if (bridge_.node().is_clustered() && queue->terms.replicas > 1)
    replicas = queue->terms.replicas;
  const model::resolve_topic_request finding{queue->topic};
  for (const auto until = bridge_.deadline();;) {
    const auto making = model::erased(request);
    const auto made = co_await maker(making);
    if (is_refused_with(made, ec::limit_reached) && std::exchange(replicas, 0) > 0)
      continue;
    if (!made && made.error().code != ec::topic_exists && !retry_can_help(made.error().code))
      co_return made.error();
    const auto topic = co_await bridge_.ask(finding);
    if (topic) {
      // This node may still see the topic of an earlier queue, which another node has deleted.
      auto with_topic = std::make_shared<queue_record>(*queue);
      with_topic->topic_number = (*topic)->id;
      const auto exists = co_await has_topic(with_topic);
      if (exists && *exists)
        co_return with_topic->topic_number;
    }
    if (bridge_.on().now() >= until || !current(*queue))
      co_return failure{ec::timed_out, "the topic " + queue->topic + " was not created; try again"};
    co_await bridge_.sleep(topic_awaited);
  }
}

task<result<void>> queue_desk::finish_creating(queue_ptr queue, topic_maker maker) {
  const auto made = co_await make_topic(queue, std::move(maker));
  const auto is_still_creating = [this, &queue] {
    const auto now = current(*queue);
    return now && now->stage == queue_stage::creating;
  };
  if (!made && !retry_can_help(made.error().code) && is_still_creating())
    (void)co_await forget(queue); // a refusal leaves nothing behind
  if (!made)
    co_return made.error();
  const auto mark = applied_mark(*queue);
  const auto grouped = co_await persist(policy_call(*queue));
  if (!is_still_creating())
    co_return result<void>{};
  if (!grouped)
    co_return grouped.error();
  auto ready = *queue;
  ready.stage = queue_stage::ready;
  ready.topic_number = *made;
  ready.applied = mark;
  if (ready.begins_owing())
    ready.owed_below = queue_record::all_owed;
  const auto written = co_await records_.write(queue_key(ready.vhost, ready.name), to_text(ready));
  co_return written ? result<void>{} : written.error();
}

task<result<void>> queue_desk::note_consumer(queue_ptr queue) {
  for (auto now = current(*queue); now && now->auto_delete && !now->was_consumed;
       now = current(*queue)) {
    auto next = *now;
    next.was_consumed = true;
    const auto written =
        co_await records_.write(queue_key(next.vhost, next.name), to_text(next), write_wait::view);
    if (!written)
      co_return written.error();
  }
  if (const auto now = current(*queue); now && now->is_abandoned)
    co_return failure{ec::unknown_topic, "no " + named(*queue)};
  co_return result<void>{};
}

// ---- Calls to the leader ------------------------------------------------------------------------

task<model::any_answer> queue_desk::send(queue_ptr queue, model::any_request request,
                                         std::string user) {
  if (queue->in_memory)
    co_return failure{ec::bad_argument, named(*queue) + " is exclusive, and has no topic"};
  for (const auto until = bridge_.deadline();;) {
    auto told = co_await bridge_.persist(request, user);
    const bool lacks_group =
        is_refused_with(told, ec::unknown_group) && queue->is_declared() && !queue->terms.is_stream;
    if (!lacks_group && !is_refused_with(told, ec::unknown_topic))
      co_return told;
    const bool has_gone = co_await is_gone(queue);
    if (has_gone)
      co_return failure{ec::unknown_topic, "no " + named(*queue)};
    result<void> is_there;
    if (!lacks_group)
      is_there = co_await check_not_lost(queue);
    if (!is_there && is_there.error().code == ec::partition_offline)
      co_return is_there.error();
    if (bridge_.on().now() >= until)
      co_return failure{ec::timed_out, named(*queue) + " cannot be reached; try again"};
    if (lacks_group) // somebody has deleted the group alone
      (void)co_await persist(policy_call(*queue));
    co_await bridge_.sleep(topic_awaited);
  }
}

task<result<group_count>> queue_desk::count(queue_ptr queue, count_wish wish) {
  if (const auto held = queue->in_memory ? memory_.find(*queue) : nullptr)
    co_return held->count(wish);
  if (queue->in_memory && queue->owner->process == bridge_.node().process())
    co_return failure{ec::unknown_topic, "no " + named(*queue)};
  if (queue->in_memory)
    co_return group_count{}; // only its own node knows
  wish.group = queue->group;
  const model::count_group_request request{queue->topic, wish};
  const auto told = co_await ask(queue, request);
  if (is_refused_with(told, ec::unknown_group))
    co_return group_count{}; // its first consumer makes it
  if (!told || !told->is_closed || !queue->is_declared())
    co_return told;
  const auto destroyed = co_await destroy(queue); // whoever closed it has not come to its end
  if (!destroyed)
    co_return destroyed.error();
  co_return failure{ec::unknown_topic, "no " + named(*queue)};
}

} // namespace waybill::amqp
