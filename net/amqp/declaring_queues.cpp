// Queues: declared ones, and `TOPIC/GROUP`.
#include "net/amqp/declaring.hpp"

#include "net/model/calls.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "tls/authority.hpp"

namespace waybill::amqp {

namespace {

constexpr std::size_t drawn_letters = 22;
constexpr int declarations_max = 3; ///< of a queue that is deleted again and again meanwhile

std::uint32_t shown_count(std::uint64_t count) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(count, UINT32_MAX));
}

/// Dead letters keep their routing key unless the queue names one. Through the default exchange and
/// `waybill.topics` they could then reach anything.
need need_for_letters(const queue_record& queue) {
  const auto& exchange = *queue.terms.dead_letter_exchange;
  const auto& key = queue.terms.dead_letter_routing_key;
  if (!exchange.empty() && exchange != topics_exchange)
    return {need::kind::publish, topic_of(queue.vhost, exchange)};
  if (!key && queue.vhost != default_vhost)
    return {need::kind::publish, plain_topic_of(queue.vhost, "*")};
  if (!key)
    return {need::kind::publish, exchange.empty() ? "*" : "waybill.*"};
  return {need::kind::publish,
          exchange.empty() ? topic_of(queue.vhost, *key) : plain_topic_of(queue.vhost, *key)};
}

/// A group has none of a queue's terms. Passing over them would break what their owner relies on.
verdict objection_to_group(const queue_record& wish) {
  queue_record plain{.name = wish.name, .durable = wish.durable, .vhost = wish.vhost};
  if (find_text(wish.arguments, "x-queue-type") == "quorum")
    plain.arguments = table_builder{}.text("x-queue-type", "quorum").bytes();
  if (!difference(plain, wish))
    return std::nullopt;
  return refusal{reply::precondition_failed,
                 named(wish) + " is a group of a topic: declare it without " +
                     "arguments, exclusive and auto-delete, or choose another name"};
}

/// The record of a queue in another node's memory may outlast the queue, so that node is asked.
task<bool> retire_if_closed(broker& all, queue_ptr queue) {
  if (!queue || !queue->in_memory || !queue->is_declared() ||
      !all.sessions.node().peers().find(queue->owner->node).is_up())
    co_return false;
  const auto exists = co_await all.out.exists(queue);
  if (!exists || *exists)
    co_return false;
  const close_wish anyway{.if_empty = false};
  const auto removed =
      co_await all.at_home(all.queues.retire(queue, anyway, removal_cause::no_owner));
  co_return static_cast<bool>(removed);
}

} // namespace

// ---- Finding ------------------------------------------------------------------------------------

task<std::optional<result<queue_ptr>>> declaring::find_in_memory(std::string name) {
  using answer = result<queue_ptr>;
  auto& memory = all_.queues.memory();
  const auto listed = all_.view()->find_queue(client_.vhost, name);
  if (listed && listed->in_memory && listed->owner == client_.owner && memory.find(*listed))
    co_return answer{listed};
  const auto located = listed ? nullptr : memory.locate(client_.vhost, name);
  if (!located)
    co_return std::nullopt;
  const auto exists = co_await all_.out.exists(located);
  if (!exists)
    co_return answer{exists.error()};
  co_return answer{*exists ? located : nullptr};
}

task<found_queue> declaring::find(std::string_view name, need::kind to, if_abandoned counts) {
  const std::string meant{name.empty() ? scope_.last_queue : name};
  if (meant.empty())
    co_return found_queue{nullptr, refusal{reply::not_found, "no previously declared queue"}};
  auto known = freshness::fresh;
  auto looked_up = co_await find_in_memory(meant);
  if (!looked_up) {
    known = co_await all_.catch_up();
    looked_up = co_await all_.at_home(all_.queues.find(scope_.client.vhost, meant));
  }
  const auto& found = *looked_up;
  if (!found)
    co_return found_queue{nullptr, refusal_of(found.error())};
  const bool is_closed = co_await retire_if_closed(all_, *found);
  const bool is_abandoned = *found && (*found)->is_abandoned;
  const bool is_gone = is_closed || (is_abandoned && counts == if_abandoned::missing);
  const auto queue = is_gone ? nullptr : *found;
  const auto needed = queue ? need{to, queue->topic, queue->group} : need_of(to, meant);
  auto why = co_await client_.permit(needed);
  if (!why && !queue)
    why = missing(named("queue", meant, scope_.client.vhost), known);
  if (!why && !is_abandoned && queue->owner && queue->owner != scope_.client.owner)
    why = locked(*queue);
  co_return found_queue{why ? nullptr : queue, why};
}

// ---- Declaring ----------------------------------------------------------------------------------

/// Dead letters, and the counting of attempts that leads to them, need a topic.
bool declaring::belongs_in_memory(queue_record wish) const {
  if (!wish.owner || !all_.settings.exclusive_in_memory)
    return false;
  if (wish.name.starts_with(reply_prefix)) // no policy applies to it
    return true;
  wish.policy = all_.view()->policy_for(wish);
  if (wish.policy && read_terms(wish))
    return false;
  const auto& terms = wish.terms;
  return !terms.dead_letter_exchange && !terms.fail_for && terms.retry_delay.count() == 0 &&
         !(all_.settings.keep_expired && terms.message_ttl);
}

void declaring::generate_name(queue_record& wish, std::string_view prefix,
                              std::string_view suffix) const {
  const auto letters = tls::random_text(drawn_letters);
  wish.name = std::string{prefix}.append(letters).append(suffix);
  wish.in_memory = belongs_in_memory(wish);
  if (const auto tag = node_tag(client_.owner.node); wish.in_memory)
    wish.name.replace(prefix.size(), tag.size(), tag);
}

verdict declaring::complete(queue_record& wish, const queue_record* existing) const {
  wish.in_memory = belongs_in_memory(wish);
  return add_default_type(wish, all_.view()->default_queue_type(wish.vhost), existing);
}

task<found_queue> declaring::create(queue_record wish) {
  auto why = co_await client_.permit(need_of(need::kind::manage, wish.name));
  if (why && wish.name.starts_with("amq."))
    why->words =
        "the node generates this queue's name, so this user needs `manage` and `consume` on '" +
        plain_topic_of(wish.vhost, wish.name.starts_with(reply_queue) ? reply_queue : "amq.gen-") +
        "*'";
  if (!why && wish.terms.dead_letter_exchange)
    why = co_await client_.permit(need_for_letters(wish));
  if (why)
    co_return found_queue{nullptr, why};
  if (wish.in_memory && wish.name.starts_with(reply_prefix)) { // its consumer opens it
    wish.topic = topic_of(wish.vhost, wish.name);
    co_return found_queue{std::make_shared<const queue_record>(std::move(wish)), {}};
  }
  if (wish.owner)
    scope_.client.exclusive_queues.insert(wish.name); // first, for the connection may end meanwhile
  const auto maker = client_.topic_maker();
  const auto made = co_await all_.at_home(all_.queues.create(wish, maker));
  why = verdict_of(made);
  if (!why && !(wish.in_memory && !node_tag_in(wish.name).empty())) // such a name tells its node
    why = co_await propagate();
  co_return found_queue{why ? nullptr : *made, why};
}

/// Declaring a group makes it, so that it gets what is published from now on.
task<verdict> declaring::join(queue_ptr group, std::string arguments) {
  const need needed{need::kind::consume, group->topic, group->group};
  auto why = co_await client_.permit(needed);
  std::string filter;
  if (!why)
    why = read_filter(arguments, named(*group), filter);
  if (why)
    co_return why;
  model::configure_group_request request{group->topic, group->group, {}};
  request.keep_filter = !filter.empty(); // `consume` must not change the filter of a group
  if (request.keep_filter)
    request.policy.filter = filter;
  const auto set = co_await all_.at_home(all_.queues.ask(group, request));
  co_return set ? verdict{} : refusal_of(set.error());
}

task<verdict> declaring::permit_declaring(std::string name) {
  auto enough = need_of(need::kind::manage, name);
  if (client_.user().may(need_of(need::kind::know, name)))
    co_return std::nullopt;
  co_await all_.catch_up();
  const auto found = co_await all_.at_home(all_.queues.find(scope_.client.vhost, name));
  if (found && *found && !(*found)->is_declared())
    enough = {need::kind::consume, (*found)->topic, (*found)->group};
  const need least{need::kind::know, enough.topic, enough.group};
  verdict why;
  if (found && !client_.user().may(least))
    why = co_await client_.permit(enough);
  co_return client_.user().may(least) ? verdict{} : why;
}

task<found_queue> declaring::find_or_create(queue_record wish) {
  auto refused = co_await permit_declaring(wish.name);
  if (refused)
    co_return found_queue{nullptr, refused};
  auto found = co_await find(wish.name, need::kind::know);
  if (found.queue && !found.queue->is_declared()) {
    found.why = objection_to_group(wish);
    if (!found.why)
      found.why = co_await join(found.queue, wish.arguments);
    co_return found;
  }
  if (auto unsuited = complete(wish, found.queue.get()))
    co_return found_queue{nullptr, unsuited};
  bool has_gone = false;
  if (found.queue && difference(*found.queue, wish)) // a record may have outlived its topic
    has_gone = co_await all_.at_home(all_.queues.is_gone(found.queue));
  if (has_gone || (!found.queue && found.why->code == reply::not_found)) {
    if (wish.name.starts_with("amq."))
      found.why = refusal{reply::access_refused, "queue name '" + escaped(wish.name) +
                                                     "' contains reserved prefix 'amq.*'"};
    else
      found = co_await create(wish);
  }
  if (!found.why)
    found.why = difference(*found.queue, wish);
  co_return found;
}

/// A responder asks whether its reply still has a reader. That queue is another connection's.
task<verdict> declaring::look_for_asker(queue_declare what) {
  const auto found = co_await find(what.name, need::kind::know);
  if (found.why && found.why->code != reply::resource_locked)
    co_return found.why;
  if (!what.no_wait)
    scope_.write(id::queue_declare_ok).short_text(what.name).u32(0).u32(1);
  co_return std::nullopt;
}

task<verdict> declaring::serve(queue_declare what) {
  if (what.name == reply_queue) { // some clients declare every queue that they consume
    scope_.write(id::queue_declare_ok).short_text(what.name).u32(0).u32(1);
    co_return std::nullopt;
  }
  if (what.passive && what.name.starts_with(reply_queue))
    co_return co_await look_for_asker(what);
  queue_record wish{.name = std::string{what.name},
                    .durable = what.durable && !what.exclusive,
                    .auto_delete = what.auto_delete,
                    .arguments = std::string{what.arguments},
                    .vhost = client_.vhost};
  if (what.exclusive)
    wish.owner = scope_.client.owner;
  if (auto why = what.passive ? verdict{} : read_terms(wish))
    co_return why;
  const count_wish use{.group = {}, .is_use = true};
  for (int tries = 1;; ++tries) {
    found_queue found;
    if (what.passive) {
      found = co_await find(what.name, need::kind::know);
    } else if (what.name.empty()) {
      generate_name(wish, generated_prefix, {});
      found = co_await create(wish);
    } else {
      found = co_await find_or_create(wish);
    }
    if (found.why)
      co_return found.why;
    if (!what.passive)
      co_await all_.at_home(all_.queues.note_declaration(found.queue));
    const auto counted = co_await all_.at_home(all_.queues.count(found.queue, use));
    const auto now = all_.view()->find_queue(client_.vhost, found.queue->name);
    const bool has_gone =
        counted ? now && now->is_abandoned : counted.error().code == ec::unknown_topic;
    if (has_gone && tries < declarations_max)
      continue;
    if (!counted)
      co_return refusal_of(counted.error());
    scope_.last_queue = found.queue->name;
    if (!what.no_wait)
      scope_.write(id::queue_declare_ok)
          .short_text(found.queue->name)
          .u32(shown_count(counted->ready))
          .u32(counted->receiving);
    co_return std::nullopt;
  }
}

task<found_queue> declaring::make_reply_queue(basic_consume what) {
  if (!what.no_ack || !scope_.reply_to.empty())
    co_return found_queue{nullptr, refusal{reply::precondition_failed,
                                           what.no_ack ? "reply consumer already set"
                                                       : "reply consumer cannot acknowledge"}};
  queue_record wish{.name = {},
                    .durable = false,
                    .auto_delete = true,
                    .owner = scope_.client.owner,
                    .vhost = client_.vhost};
  generate_name(wish, reply_prefix, "==");
  auto made = co_await create(wish);
  if (!made.why)
    made.why = co_await client_.permit(need_of(need::kind::consume, wish.name));
  if (!made.why)
    scope_.reply_to = wish.name;
  co_return made;
}

// ---- Purging and deleting -----------------------------------------------------------------------

/// The end of each partition is fixed first. So a purge that is repeated takes nothing newer.
task<verdict> declaring::purge_topic(queue_ptr queue, std::uint64_t& purged) {
  model::purge_topic_request purge{queue->topic, 0, queue->group, {}, false};
  const auto user = client_.user().asker_name();
  for (;;) {
    const bool is_dry_run = purge.dry_run = !purge.dry_run;
    if (is_dry_run)
      purge.before = message_offset{UINT64_MAX};
    const auto found = co_await all_.at_home(all_.queues.ask(queue, purge, user));
    if (!found &&
        (found.error().code == ec::unknown_partition || found.error().code == ec::unknown_group))
      break;
    if (!found)
      co_return refusal_of(found.error());
    purge.before = found->before;
    if (!is_dry_run && !found->groups.empty())
      purged += found->groups.front().messages;
    purge.partition += is_dry_run ? 0 : 1;
  }
  co_return std::nullopt;
}

task<verdict> declaring::serve(queue_purge what) {
  const auto found = co_await find(what.name, need::kind::manage);
  if (found.why)
    co_return found.why;
  if (found.queue->terms.is_stream)
    co_return refusal{reply::not_implemented,
                      "queue.purge not supported by stream queues " + named(*found.queue)};
  std::uint64_t purged = 0;
  if (!found.queue->in_memory) {
    auto why = co_await purge_topic(found.queue, purged);
    if (why)
      co_return why;
  } else if (const auto held = all_.queues.memory().find(*found.queue)) {
    purged = held->purge();
  }
  client_.note("queue purge " + escaped(found.queue->name), {});
  if (!what.no_wait)
    scope_.write(id::queue_purge_ok).u32(shown_count(purged));
  co_return std::nullopt;
}

/// Other groups may need a topic, so no leader can close it for one of them. Such a group is
/// deleted without conditions or not at all.
task<verdict> declaring::remove(queue_ptr queue, queue_delete what) {
  const auto whose = named(*queue);
  if (!queue->is_declared() && (what.if_empty || what.if_unused))
    co_return refusal{reply::precondition_failed,
                      whose + " is a group of a topic: delete it without if-empty and if-unused"};
  if (!queue->is_declared()) {
    const model::delete_group_request request{queue->topic, queue->group};
    const auto user = client_.user().asker_name();
    const auto deleted = co_await all_.at_home(all_.queues.ask(queue, request, user));
    co_return !deleted && deleted.error().code != ec::unknown_group ? refusal_of(deleted.error())
                                                                    : verdict{};
  }
  close_wish wish{.if_empty = what.if_empty, .if_no_letters = what.if_empty};
  if (what.if_unused)
    wish.if_unused_for = milliseconds{0};
  // An administrative call holds no messages, and those of a stream belong to no consumer.
  if (what.if_empty && scope_.client.socket && !queue->terms.is_stream)
    wish.own_consumers = scope_.client.consumer_prefix();
  const topic_deletion deletion{"queue-deleted", client_.user().asker_name()};
  auto removal = what.if_empty ? all_.queues.remove_if_empty(queue, wish, deletion)
                               : all_.queues.remove(queue, wish, deletion);
  const auto removed = co_await all_.at_home(std::move(removal));
  if (!removed)
    co_return refusal_of(removed.error());
  if (*removed != close_verdict::closed)
    co_return refusal{reply::precondition_failed,
                      whose + (*removed == close_verdict::in_use ? " in use" : " not empty")};
  scope_.client.exclusive_queues.erase(queue->name);
  co_return std::nullopt;
}

task<verdict> declaring::serve(queue_delete what) {
  const auto found = co_await find(what.name, need::kind::manage, if_abandoned::found);
  if (found.why && found.why->code != reply::not_found)
    co_return found.why;
  std::uint64_t ready = 0;
  if (found.queue) {
    const count_wish looking;
    const auto counted = co_await all_.at_home(all_.queues.count(found.queue, looking));
    ready = counted ? counted->ready : 0;
    auto why = co_await remove(found.queue, what);
    if (!why && !found.queue->in_memory && found.queue->is_declared())
      why = co_await propagate();
    client_.note("queue delete " + escaped(found.queue->name), why);
    if (why)
      co_return why;
  }
  if (!what.no_wait)
    scope_.write(id::queue_delete_ok).u32(shown_count(ready));
  co_return std::nullopt;
}

task<> declaring::consumer_left(queue_ptr queue, milliseconds left_at) {
  if (!queue || !queue->auto_delete || !queue->is_declared() || all_.is_stopping)
    co_return;
  const bool is_gone = co_await all_.at_home(all_.queues.retire_if_abandoned(queue, left_at));
  if (is_gone)
    scope_.client.exclusive_queues.erase(queue->name);
}

} // namespace waybill::amqp
