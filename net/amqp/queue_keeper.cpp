// When each queue is looked at, and what a look does.
#include "net/amqp/queue_keeper.hpp"

#include "actors/admin/protocol_requests.hpp"
#include "actors/admin/topic_requests.hpp"
#include "actors/name_set.hpp"
#include "actors/partition_bell.hpp"
#include "storage/model/backoff.hpp"
#include "storage/model/namesakes.hpp"
#include "storage/model/topic_settings.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

/// The client that began a record's steps has so long to finish them.
constexpr milliseconds unfinished_for{10'000};
/// After a failover consumers and owners have so long to come back.
constexpr milliseconds return_awaited{30'000};
/// A queue that is back from the trash has so long to find its consumers, whatever its expiry.
constexpr milliseconds restored_kept_for{3'600'000};
constexpr milliseconds letters_again{5'000};
/// A full queue that has just taken dead letters is being consumed. The pause doubles from here.
constexpr milliseconds letters_again_least{20};
constexpr milliseconds again_soon{1'000};
/// A queue that is in use is looked at after each `expires`, but no more often than this.
constexpr milliseconds use_checked_every{20};

template <class T>
std::optional<T> earlier(std::optional<T> a, std::optional<T> b) {
  return a && b ? std::min(a, b) : a ? a : b;
}

} // namespace

queue_keeper::queue_keeper(bridge& over, catalog& records, queue_desk& queues,
                           letter_forwarder& letters)
    : bridge_{over}, records_{records}, queues_{queues}, letters_{letters} {
  over.node().bell().listen(
      [this, post = over.on().make_poster()](const std::string& topic, message_offset from) {
        post([this, topic, from] { rung(topic, from); });
      });
}

queue_keeper::~queue_keeper() { bridge_.node().bell().listen({}); }

// ---- When ---------------------------------------------------------------------------------------

void queue_keeper::look_at(const std::string& topic, milliseconds when) {
  auto& of = charges_[topic];
  of.due = earlier<milliseconds>(of.due, when);
}

/// The partition supervisor takes the topic out when the queue's record has gone.
void queue_keeper::note_forwarding(const queue_record& queue) const {
  if (auto& forwarding = bridge_.node().forwarding_queues(); queue.terms.dead_letter_exchange)
    forwarding.insert(queue.topic);
  else
    forwarding.erase(queue.topic);
}

void queue_keeper::changed(const queue_ptr& queue) {
  if (const auto held = queue->in_memory ? queues_.memory().find(*queue) : nullptr)
    held->update(queue); // a policy holds once the view has it
  if (queue->stage != queue_stage::deleting)
    note_forwarding(*queue);
  auto& of = charges_[queue->topic];
  const bool is_ready = queue->stage == queue_stage::ready;
  of.due = bridge_.on().now() + (is_ready ? milliseconds{0} : unfinished_for);
  of.new_letters = message_offset{}; // the bell may have rung before the record came
  if (is_ready && queue->terms.expires)
    begin_after(queue->topic, of, {});
}

void queue_keeper::orphaned(const std::string& topic) {
  for (const auto& each : {topic, topic + std::string{second_queue_suffix}})
    look_at(each, bridge_.on().now());
}

void queue_keeper::rung(const std::string& topic, message_offset from) {
  const auto queue = records_.view().queue_of_topic(topic);
  if (!queue || queue->stage != queue_stage::ready)
    return;
  auto& of = charges_[queue->topic];
  of.due = bridge_.on().now();
  of.new_letters = earlier<message_offset>(of.new_letters, from);
  begin(queue->topic, of);
}

void queue_keeper::begin(const std::string& topic, charge& of) {
  if (of.looking.is_running())
    return;
  of.looking = look_while_due(topic, of);
  of.looking.start();
}

void queue_keeper::begin_after(const std::string& topic, charge& of, milliseconds wait) {
  of.timer = bridge_.on().start_timer(wait, [this, topic, &of] { begin(topic, of); });
}

void queue_keeper::tick() {
  const auto now = bridge_.on().now();
  if (bridge_.node().has_version(cluster_version_0_4) && !std::exchange(knows_sharing_, true))
    for (const auto& [name, each] : records_.view().queues())
      if (!each->needs_sharing)
        look_at(each->topic, now);
  std::erase_if(charges_, [](const auto& each) {
    return !each.second.due && !each.second.looking.is_running();
  });
  for (auto& [topic, each] : charges_)
    if (each.due && *each.due <= now)
      begin(topic, each);
}

task<> queue_keeper::look_while_due(std::string topic, charge& of) {
  while (of.due && *of.due <= bridge_.on().now()) {
    of.due.reset();
    const auto queue = records_.view().queue_of_topic(topic);
    if (!queue)
      co_return;
    const auto again = co_await look(queue, of);
    if (!again)
      continue;
    const auto wait = std::max(*again, milliseconds{1});
    look_at(topic, bridge_.on().now() + wait);
    if (of.waiting_letters || queue->terms.expires)
      begin_after(topic, of, *of.due - bridge_.on().now());
  }
}

// ---- What ---------------------------------------------------------------------------------------

/// It has no leader, so any node removes its record once it has gone.
task<std::optional<milliseconds>> queue_keeper::look_in_memory(queue_ptr queue) {
  const auto found = co_await queues_.find(queue->vhost, queue->name);
  const auto held = queues_.memory().find(*queue);
  const auto expires = queue->terms.expires;
  if (!held || !expires)
    co_return found ? return_awaited : again_soon;
  if (const auto left = *expires - held->count({}).unused_for; left.count() > 0)
    co_return std::max(left, use_checked_every);
  const close_wish unused{.if_empty = false, .if_unused_for = expires};
  const auto removed = co_await queues_.retire(queue, unused, removal_cause::unused);
  co_return removed ? use_checked_every : again_soon;
}

task<std::optional<milliseconds>> queue_keeper::look(queue_ptr queue, charge& of) {
  if (queue->in_memory)
    co_return co_await look_in_memory(queue);
  const bool is_owned_here = queue->owner && queue->owner->node == bridge_.node().name();
  if (queue->stage != queue_stage::ready || is_owned_here) {
    const auto found = co_await queues_.find(queue->vhost, queue->name);
    if (!found)
      co_return again_soon;
    if (!*found)
      co_return std::nullopt;
    queue = *found;
  }
  auto again = co_await look_as_leader(queue, of);
  auto owner = queue_desk::life::alive;
  if (is_owned_here && queue->owner && !queue->is_abandoned)
    owner = co_await queues_.life_of(*queue->owner);
  // Until its record says so, only this node knows that the queue's connection has ended.
  if (owner == queue_desk::life::dead)
    again = earlier<milliseconds>(again, again_soon);
  co_return again;
}

/// Before cluster version 12 every queue was shared. One that Kafka's groups read stays so.
task<result<void>> queue_keeper::decide_sharing(queue_ptr queue) {
  const failure later{ec::timed_out, "the queue is being changed"};
  const model::inspect_topic_request inspection{queue->topic};
  const auto found = co_await bridge_.ask(inspection);
  if (!found || found->partitions.front().state != "leading" || !records_.is_confirmed())
    co_return later;
  const auto is_kafkas = [](const group_view& each) {
    return each.policy.kind == group_kind::offsets;
  };
  const setting_texts shared{{topic_keys::shared, "true"}};
  const model::alter_topic_request sharing{queue->topic, {shared}};
  result<model::none> set = model::none{};
  if (!found->kafka.configs.contains(topic_keys::shared) &&
      std::ranges::any_of(found->partitions.front().groups, is_kafkas))
    set = co_await bridge_.persist(sharing);
  const auto now = records_.view().queue_of_topic(queue->topic);
  if (!set || !now || now->id != queue->id || now->stage != queue_stage::ready)
    co_return later;
  auto next = *now;
  next.needs_sharing = true;
  const auto written =
      co_await records_.write(queue_key(next.vhost, next.name), to_text(next), write_wait::view);
  if (!written || !*written)
    co_return later;
  co_return result<void>{};
}

task<std::optional<milliseconds>> queue_keeper::look_as_leader(queue_ptr queue, charge& of) {
  const model::resolve_topic_request request{queue->topic};
  const auto topic = co_await bridge_.ask(request);
  if (!topic)
    co_return retry_can_help(topic.error().code) ? std::optional{again_soon} : std::nullopt;
  const auto& place = (*topic)->partitions.front();
  if (!place.has_leader && !place.out_of_service)
    co_return again_soon; // the bell rings before the supervisor knows the leader
  if (!place.is_led_here)
    co_return std::nullopt;
  note_forwarding(*queue);
  auto applied = co_await queues_.apply_policy(queue);
  if (applied && !queue->needs_sharing && knows_sharing_)
    applied = co_await decide_sharing(queue);
  const auto for_policy = applied ? std::nullopt : std::optional{again_soon};
  if (queue->terms.is_stream)
    co_return for_policy;
  if (records_.view().queue_of_topic(queue->topic) != queue)
    co_return again_soon; // `changed` asks for the next look
  const auto for_letters = co_await look_at_letters(queue, of);
  if (for_letters && queue->is_abandoned && records_.view().bindings_to(queue->id).empty())
    co_return earlier(for_policy, for_letters); // the queue stays while they wait
  const auto for_use = co_await look_at_use(queue);
  co_return earlier(for_policy, earlier(for_letters, for_use));
}

task<std::optional<milliseconds>> queue_keeper::look_at_letters(queue_ptr queue, charge& of) {
  auto from = std::exchange(of.new_letters, std::nullopt);
  const auto began = bridge_.on().now();
  if (began >= of.retries_at)
    from = earlier(from, std::exchange(of.waiting_letters, std::nullopt));
  auto reason = of.reason;
  if (from) {
    const auto left = co_await letters_.forward(queue, *from, of.reached);
    if (left && !of.waiting_letters) {
      const auto now = bridge_.on().now();
      constexpr backoff pauses{letters_again_least, letters_again};
      const auto last = left->has_progress ? (now - began) / 2 : of.retry_pause;
      of.retry_pause = left->meets_full_queue ? pauses.after(last) : letters_again;
      of.retries_at = now + of.retry_pause;
      reason = left->reason;
    }
    if (left)
      of.waiting_letters = earlier<message_offset>(of.waiting_letters, left->first);
  }
  if (!of.waiting_letters && of.alarm) {
    of.alarm->take_back("the dead letters of " + queue->topic + " have been forwarded");
    of.alarm.reset();
  }
  if (of.waiting_letters && queue->may_owe_letters() && (!of.alarm || reason != of.reason)) {
    if (!of.alarm)
      of.alarm.emplace(bridge_.alarms(), "amqp-letters-waiting", queue->topic, alarm_level::notice);
    of.alarm->raise("dead letters of " + queue->topic + " cannot be forwarded: " + reason);
  }
  of.reason = reason;
  if (!of.waiting_letters) {
    of.reached->clear();
    of.retry_pause = {};
    co_return std::nullopt;
  }
  co_return of.retries_at - bridge_.on().now();
}

task<std::optional<milliseconds>> queue_keeper::look_at_use(queue_ptr queue) {
  if (const auto left = queue->restored + restored_kept_for - wall_now(); left.count() > 0)
    co_return std::min(left, restored_kept_for);
  auto owner = queue_desk::life::alive;
  if (queue->owner && queue->is_abandoned)
    owner = queue_desk::life::dead;
  else if (queue->owner)
    owner = co_await queues_.life_of(*queue->owner);
  // A policy's `expires` counts from when `apply_policy` has restarted the idle time.
  const bool is_applied = !queue->policy || queue->applied == applied_mark(*queue);
  auto span = is_applied ? queue->terms.expires : std::nullopt;
  if ((queue->auto_delete && queue->was_consumed) || owner == queue_desk::life::absent)
    span = earlier<milliseconds>(span, return_awaited);
  const auto for_owner = queue->owner ? std::optional{return_awaited} : std::nullopt;
  close_wish wish{.if_empty = false};
  if (owner != queue_desk::life::dead) {
    if (!span)
      co_return for_owner;
    if (!records_.may_discard())
      co_return again_soon;
    const count_wish looking;
    const auto counted = co_await queues_.count(queue, looking);
    if (!counted)
      co_return again_soon;
    // Clients that were refused during a recovery could not use the queue.
    const auto unused_for = std::min(counted->unused_for, records_.recovered_for());
    if (unused_for < *span)
      co_return earlier<milliseconds>(for_owner, std::max(*span - unused_for, use_checked_every));
    wish.if_unused_for = span;
    wish.if_one_group = true;
  }
  if (records_.view().queue_of_topic(queue->topic) != queue) // its policy may ask for more now
    co_return again_soon;
  const auto cause =
      owner == queue_desk::life::dead ? removal_cause::no_owner : removal_cause::unused;
  const auto removed = co_await queues_.retire(queue, wish, cause);
  const bool is_in_use = span && removed && *removed == close_verdict::in_use;
  co_return is_in_use ? std::max(*span, again_soon) : again_soon;
}

} // namespace waybill::amqp
