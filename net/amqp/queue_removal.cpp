// The queue desk deletes a queue: its record says so, then topic, bindings and record go. The topic
// is deleted by its id, so a slow deleter never takes a later queue of the same name.
#include "net/amqp/queue_desk.hpp"

#include "actors/admin/protocol_requests.hpp"
#include "actors/coordination/cluster_records.hpp"
#include "actors/coordination/known_topics.hpp"
#include "net/amqp/rules/deaths.hpp"
#include "storage/model/trash.hpp"
#include "storage/store.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds removal_pause{5};
constexpr milliseconds settlement_timeout{250};
constexpr std::uint32_t letters_listed_at_once = 1'000;
/// Dead letters that do not become fewer for so long have no way on.
constexpr milliseconds letters_patience{1'000};

std::string_view cause_text(removal_cause cause) {
  switch (cause) {
  case removal_cause::unused:
    return "it has been unused for its x-expires, or since a failover";
  case removal_cause::no_consumer:
    return "it is auto-delete, and its last consumer has left";
  case removal_cause::no_owner:
    break;
  }
  return "it is exclusive, and its connection was closed";
}

topic_deletion deletion_for(removal_cause cause) {
  return {cause == removal_cause::unused        ? "queue-expired"
          : cause == removal_cause::no_consumer ? "auto-delete"
                                                : "connection-closed"};
}

unbinding unbinding_for(const queue_record& queue) {
  return queue.auto_delete || queue.owner || queue.terms.expires ? unbinding::cleanup
                                                                 : unbinding::requested;
}

/// Keeps a queue in the set until the task ends, or is dropped with its connection.
class retirement {
public:
  retirement(std::multiset<entity_id>& all, entity_id queue) : all_{all}, own_{all.insert(queue)} {}
  ~retirement() { all_.erase(own_); }
  retirement(const retirement&) = delete;
  retirement& operator=(const retirement&) = delete;

private:
  std::multiset<entity_id>& all_;
  std::multiset<entity_id>::iterator own_;
};

} // namespace

// ---- Deleted, or lost by the coordinator --------------------------------------------------------

std::vector<topic_id> queue_desk::stored_topics(const std::string& name) {
  const auto& data = bridge_.node().data();
  if (!stored_) {
    stored_.emplace();
    for (const auto& [id, known] : known_topics(data))
      if (const auto first = data.recovered().lower_bound({id, 0});
          first != data.recovered().end() && first->first.topic == id && !known.record.deleted)
        stored_->emplace(known.name, first->first);
  }
  std::vector<topic_id> found;
  for (auto [each, end] = stored_->equal_range(name); each != end; ++each)
    if (data.current(each->second))
      found.push_back(each->second.topic);
  return found;
}

/// A deletion leaves its own record before the topic's goes, so they are read in the other order.
task<result<void>> queue_desk::check_deleted(std::string topic, topic_id id) {
  const auto found = co_await records_.get(topic_key(topic));
  if (!found)
    co_return found.error();
  if (const auto record = parse_topic_record(found->value); record && record->id == id)
    co_return result<void>{};
  const auto in_trash = co_await records_.get(topic_key(trash_topic_name(id)));
  if (!in_trash)
    co_return in_trash.error();
  const model::resolve_topic_request finding{topic, id};
  const auto renamed = co_await bridge_.ask(finding);
  if (in_trash->version != 0 || (renamed && (*renamed)->name != topic))
    co_return result<void>{};
  const auto deleted = co_await records_.get(deleted_key(id));
  if (!deleted)
    co_return deleted.error();
  if (deleted->version != 0)
    co_return result<void>{};
  co_return failure{ec::partition_offline,
                    "the coordinator has lost the topic " + topic +
                        ": restore it with `waybill cluster adopt`, then try again"};
}

task<result<void>> queue_desk::check_not_lost(std::string topic) {
  const auto stored = stored_topics(topic);
  for (const auto id : stored) {
    auto checked = co_await check_deleted(topic, id);
    if (!checked)
      co_return checked;
  }
  co_return result<void>{};
}

/// A single node keeps no record of a deletion, but has every topic in its own store.
task<result<void>> queue_desk::check_not_lost(queue_ptr queue) {
  if (bridge_.node().is_clustered() && queue->is_declared() && queue->topic_number != topic_id())
    co_return co_await check_deleted(queue->topic, queue->topic_number);
  co_return co_await check_not_lost(queue->topic);
}

/// Asks the coordinator, which knows before any node does.
task<result<bool>> queue_desk::has_topic(queue_ptr queue) {
  const auto found = co_await records_.get(topic_key(queue->topic));
  if (!found)
    co_return found.error();
  if (found->version == 0)
    co_return false;
  const auto record = parse_topic_record(found->value);
  if (!record)
    co_return record.error();
  co_return !record->deleted &&
      (queue->topic_number == topic_id{} || record->id == queue->topic_number);
}

task<bool> queue_desk::is_gone(queue_ptr queue) {
  if (queue->in_memory)
    co_return !memory_.find(*queue) &&
        (queue->owner->node == bridge_.node().name() || !current(*queue));
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return false;
  if (const auto now = current(*queue); now && now->stage == queue_stage::deleting)
    co_return true;
  const auto exists = co_await has_topic(queue);
  if (exists && !*exists) {
    const auto was_deleted = co_await check_not_lost(queue);
    if (!was_deleted)
      co_return false;
    (void)co_await forget(queue);
    co_return true;
  }
  const model::count_group_request request{queue->topic, {queue->group}};
  const auto counted = co_await bridge_.ask(request);
  if (!counted || !counted->is_closed)
    co_return false;
  if (queue->is_declared())
    (void)co_await destroy(queue);
  co_return true;
}

// ---- Deleting -----------------------------------------------------------------------------------

/// A client that rejects a message and deletes the queue expects the message at its dead-letter
/// exchange. The leader's node is sending it there, or is removing what has expired.
task<> queue_desk::await_letters(queue_ptr queue, std::uint64_t staying) {
  const model::count_group_request request{queue->topic, {queue->group}};
  const auto until = bridge_.deadline();
  auto fewer_at = bridge_.on().now();
  for (auto held = UINT64_MAX;;) {
    const auto counted = co_await bridge_.ask(request);
    const auto now = bridge_.on().now();
    if (counted && counted->dead_held < std::exchange(held, counted->dead_held))
      fewer_at = now;
    if (!counted || held <= staying || now - fewer_at >= letters_patience || now >= until)
      co_return;
    co_await bridge_.sleep(removal_pause);
  }
}

task<result<close_verdict>> queue_desk::remove(queue_ptr queue, close_wish wish,
                                               topic_deletion deletion) {
  if (queue->in_memory)
    co_return co_await remove_from_memory(queue, wish);
  if (queue->terms.dead_letter_exchange || wish.if_no_letters)
    co_await await_letters(queue, wish.own_letters);
  if (queue->is_abandoned)
    co_await records_.catch_up();
  if (const auto now = records_.view().queue_of_topic(queue->topic); now && now->id != queue->id)
    co_return close_verdict::closed; // a new queue has taken its place, and its topic
  if (wish.if_empty || wish.if_unused_for || wish.if_no_letters) {
    const model::close_queue_request request{queue->topic, wish, queue->topic_number};
    const auto closed = co_await ask(queue, request);
    if (!closed && closed.error().code != ec::unknown_topic)
      co_return closed.error();
    if (closed && closed->verdict != close_verdict::closed)
      co_return closed->verdict;
  }
  const auto destroyed = co_await destroy(queue, deletion);
  if (!destroyed)
    co_return destroyed.error();
  co_return close_verdict::closed;
}

/// The dead letters that these consumers have rejected, up to the first one of another consumer.
task<std::uint64_t> queue_desk::count_rejected(queue_ptr queue, std::string consumers) {
  std::uint64_t own = 0;
  model::read_dead_letters_request listing{queue->topic, queue->group, {}, letters_listed_at_once};
  for (const auto until = bridge_.deadline(); bridge_.on().now() < until;) {
    const auto listed = co_await bridge_.ask(listing);
    if (!listed || !listed->more)
      break;
    for (const auto& each : *listed->letters) {
      if (each.why != failed_because::nack)
        continue;
      if (!each.consumer.starts_with(consumers) || is_owed(each, *queue))
        co_return own;
      ++own;
    }
    listing.from = listed->next;
  }
  co_return own;
}

task<bool> queue_desk::holds_owed_letters(queue_ptr queue) {
  model::read_dead_letters_request listing{queue->topic, queue->group, {}, letters_listed_at_once};
  for (const auto until = bridge_.deadline(); bridge_.on().now() < until;) {
    const auto listed = co_await bridge_.ask(listing);
    if (!listed || !listed->more)
      co_return !listed;
    for (const auto& each : *listed->letters)
      if (is_owed(each, *queue))
        co_return true;
    listing.from = listed->next;
  }
  co_return true;
}

/// A settlement on another channel of the connection may not be committed yet.
task<result<close_verdict>> queue_desk::remove_if_empty(queue_ptr queue, close_wish wish,
                                                        topic_deletion why) {
  if (queue->in_memory)
    co_return co_await remove_from_memory(queue, wish);
  const count_wish looking;
  for (const auto until = bridge_.on().now() + settlement_timeout;;) {
    if (!queue->terms.dead_letter_exchange && !wish.own_consumers.empty())
      wish.own_letters = co_await count_rejected(queue, wish.own_consumers);
    auto removed = co_await remove(queue, wish, why);
    if (!removed || *removed != close_verdict::not_empty || bridge_.on().now() >= until)
      co_return removed;
    const auto counted = co_await count(queue, looking);
    if (!counted || counted->ready > 0)
      co_return removed;
    co_await bridge_.sleep(settlement_timeout / 10);
  }
}

/// A rejection or an expiry that is not committed yet delays the closing for a moment.
task<result<close_verdict>> queue_desk::retire(queue_ptr queue, close_wish wish,
                                               removal_cause cause) {
  const auto before = current(*queue);
  if (before)
    queue = before; // a consumer has the record from when it began
  wish.if_no_letters = queue->may_owe_letters();
  const auto until = bridge_.on().now() + letters_patience;
  auto why = deletion_for(cause);
  if (cause == removal_cause::unused && queue->policy && queue->policy->revision > 0)
    why.by =
        "policy " + queue->policy->name + ", revision " + std::to_string(queue->policy->revision);
  auto removed = co_await remove(queue, wish, why);
  while (removed && *removed == close_verdict::not_empty && bridge_.on().now() < until) {
    co_await bridge_.sleep(removal_pause);
    removed = co_await remove(queue, wish, why);
  }
  if (removed && *removed == close_verdict::not_empty &&
      (!queue->terms.dead_letter_exchange || !queue->before_exchanges.empty())) {
    wish.if_no_letters = co_await holds_owed_letters(queue);
    if (!wish.if_no_letters && current(*queue) == queue)
      removed = co_await remove(queue, wish, why);
  }
  if (!removed)
    co_return removed;
  if (*removed == close_verdict::closed && before && before->stage == queue_stage::ready)
    bridge_.log("the queue '" + escaped(queue->name) + "'" +
                (queue->vhost == default_vhost ? "" : " in " + escaped(queue->vhost)) +
                " is deleted: " + std::string{cause_text(cause)});
  if (*removed == close_verdict::not_empty)
    co_return co_await abandon(queue, wish);
  co_return removed;
}

task<bool> queue_desk::retire_if_abandoned(queue_ptr queue, milliseconds left_at) {
  if (const auto found = declared_at_.find(queue->id);
      found != declared_at_.end() && found->second > left_at)
    co_return false;
  const retirement under_way{retiring_, queue->id};
  const close_wish unused{
      .if_empty = false, .if_unused_for = milliseconds{0}, .if_one_group = true};
  const auto removed = co_await retire(queue, unused, removal_cause::no_consumer);
  const bool is_gone = removed && *removed == close_verdict::closed;
  co_return is_gone;
}

task<> queue_desk::note_declaration(queue_ptr queue) {
  if (!queue->auto_delete)
    co_return;
  const auto now = bridge_.on().now();
  if (now - pruned_at_ >= bridge_.node().bounds().amqp.confirm_timeout) {
    std::erase_if(declared_at_, [this](const auto& each) { return each.second < pruned_at_; });
    pruned_at_ = now;
  }
  declared_at_[queue->id] = now;
  const auto until = bridge_.deadline();
  while (retiring_.contains(queue->id) && bridge_.on().now() < until)
    co_await bridge_.sleep(removal_pause);
}

/// The partition is closed before the record has the cause. In between, the cause is presumed.
task<result<void>> queue_desk::destroy(queue_ptr queue) {
  const auto now = current(*queue);
  const bool deletes_itself = now && now->auto_delete && now->was_consumed;
  return destroy(std::move(queue), deletes_itself ? deletion_for(removal_cause::no_consumer)
                                                  : topic_deletion{"queue-deleted"});
}

task<result<void>> queue_desk::destroy(queue_ptr queue, topic_deletion deletion) {
  auto now = current(*queue);
  for (; now && now->stage != queue_stage::deleting; now = current(*queue)) {
    auto next = *now;
    next.stage = queue_stage::deleting;
    next.deletion_cause = deletion.cause;
    next.deleted_by = deletion.by;
    const auto written =
        co_await records_.write(queue_key(next.vhost, next.name), to_text(next), write_wait::view);
    if (!written)
      co_return written.error();
  }
  if (!now)
    co_return result<void>{};
  if (!now->deletion_cause.empty())
    deletion = {now->deletion_cause, now->deleted_by};
  save_queue(*now, records_.view(), deletion);
  const model::remove_topic_request request{now->topic, now->topic_number, deletion};
  for (const auto until = bridge_.deadline();;) {
    const auto removed = co_await bridge_.persist(request);
    if (removed)
      break;
    if (removed.error().code != ec::unknown_topic)
      co_return removed.error();
    const auto exists = co_await has_topic(now);
    if (exists && !*exists) {
      auto was_deleted = co_await check_not_lost(now->topic); // an adoption would bring it back
      if (!was_deleted)
        co_return was_deleted;
      break;
    }
    if (bridge_.on().now() >= until)
      co_return failure{ec::timed_out, named(*now) + " is not deleted yet; try again"};
    co_await bridge_.sleep(removal_pause);
  }
  co_return co_await forget(now);
}

/// Removes the queue's bindings and its record, and leaves any topic alone.
task<result<void>> queue_desk::forget(queue_ptr queue) {
  auto unbound = co_await exchanges_.unbind_all(queue->id, unbinding_for(*queue));
  if (!unbound)
    co_return unbound;
  const std::string nothing;
  // A record without its queue in memory is void, and is removed again if it ever comes back.
  const auto wait = queue->in_memory ? write_wait::view : write_wait::replica;
  while (current(*queue)) {
    const auto written =
        co_await records_.write(queue_key(queue->vhost, queue->name), nothing, wait);
    if (!written)
      co_return written.error();
  }
  co_return result<void>{};
}

} // namespace waybill::amqp
