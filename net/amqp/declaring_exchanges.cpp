// Exchanges and bindings. Whoever lets messages flow somewhere needs the grant to publish there,
// and whoever binds needs the grant to read the source.
#include "net/amqp/declaring.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

refusal not_for_default() {
  return {reply::access_refused, "operation not permitted on the default exchange"};
}

} // namespace

/// A call of another protocol may declare much, and waits for the other nodes once, at its end.
task<verdict> declaring::propagate() {
  result<void> held;
  if (client_.socket != nullptr)
    held = co_await all_.at_home(all_.records.propagate());
  co_return verdict_of(held);
}

// ---- Exchanges ----------------------------------------------------------------------------------

task<verdict> declaring::create(exchange_record wish) {
  if (is_reserved(wish.name))
    co_return refusal{reply::access_refused, "exchange name '" + escaped(wish.name) +
                                                 "' contains reserved prefix '" +
                                                 wish.name.substr(0, wish.name.find('.')) + ".*'"};
  auto why = co_await client_.permit(need_of(need::kind::manage, wish.name));
  if (!why && wish.alternate && wish.alternate->empty())
    why = not_for_default();
  if (!why && wish.alternate == topics_exchange)
    why = refusal{reply::precondition_failed, "the exchange " + std::string{topics_exchange} +
                                                  " cannot be an alternate exchange"};
  if (!why && wish.alternate)
    why = co_await client_.permit(need_of(need::kind::publish, *wish.alternate));
  if (!why) {
    const auto made = co_await all_.at_home(all_.exchanges.create(wish));
    why = made ? difference(**made, wish) : refusal_of(made.error());
  }
  if (!why)
    why = co_await propagate();
  client_.note("exchange declare " + escaped(wish.name), why);
  co_return why;
}

task<verdict> declaring::serve(exchange_declare what) {
  if (what.name.empty())
    co_return not_for_default();
  exchange_record wish{std::string{what.name},     {},
                       std::string{what.type},     what.durable,
                       what.auto_delete,           what.internal,
                       std::string{what.arguments}};
  wish.vhost = client_.vhost;
  auto why = what.passive ? verdict{} : read_terms(wish);
  if (why)
    co_return why;
  const auto known = co_await all_.catch_up();
  auto found = all_.view()->find_exchange(scope_.client.vhost, what.name);
  if (found && !what.passive && known == freshness::fresh && !difference(*found, wish))
    found = co_await all_.at_home(all_.exchanges.redeclare(found));
  if (what.passive && !found)
    why = missing(named("exchange", what.name, scope_.client.vhost), known);
  else if (!found)
    why = co_await create(wish);
  else if (!what.passive && difference(*found, wish)) {
    // The difference names the exchange's type or arguments.
    why = co_await client_.permit(need_of(need::kind::know, what.name));
    if (!why)
      why = difference(*found, wish);
  }
  if (!why && !what.no_wait)
    scope_.answer(id::exchange_declare_ok);
  co_return why;
}

task<verdict> declaring::serve(exchange_delete what) {
  if (what.name.empty())
    co_return not_for_default();
  if (is_reserved(what.name))
    co_return refusal{reply::access_refused, "deletion of system " +
                                                 named("exchange", what.name, scope_.client.vhost) +
                                                 " not allowed"};
  auto why = co_await client_.permit(need_of(need::kind::manage, what.name));
  const auto known = co_await all_.catch_up();
  const auto found = all_.view()->find_exchange(scope_.client.vhost, what.name);
  if (!why && !found && known != freshness::fresh)
    why = missing(named("exchange", what.name, scope_.client.vhost), known);
  if (!why && found && what.if_unused && !all_.view()->bindings_from(found->id).empty())
    why = refusal{reply::precondition_failed,
                  named("exchange", what.name, scope_.client.vhost) + " in use"};
  if (!why && found) {
    const auto removed = co_await all_.at_home(all_.exchanges.remove(found));
    why = verdict_of(removed);
  }
  if (!why)
    why = co_await propagate();
  client_.note("exchange delete " + escaped(what.name), why);
  if (!why && !what.no_wait)
    scope_.answer(id::exchange_delete_ok);
  co_return why;
}

// ---- Bindings -----------------------------------------------------------------------------------

task<verdict> declaring::check_bound_topic(binding_change what) {
  const auto name = find_text(what.arguments, topic_argument).value_or("");
  const auto topic = plain_topic_of(client_.vhost, name);
  if (name.empty() || !is_valid_name(topic))
    co_return refusal{reply::precondition_failed,
                      "a binding to waybill.topics needs a topic's name in the argument " +
                          std::string{topic_argument}};
  const need needed{need::kind::publish, topic};
  auto why = co_await client_.permit(needed);
  if (why || !what.binds)
    co_return why;
  if (const auto queue = all_.view()->queue_of_topic(topic))
    co_return refusal{reply::precondition_failed,
                      "the topic " + topic + " holds " + named(*queue) + ": bind the queue"};
  const auto found = co_await all_.out.look_up(topic);
  if (!found && found.error().code == ec::unknown_topic)
    co_return refusal{reply::not_found,
                      "no topic " + topic + ": create it with `waybill topic create`"};
  co_return verdict_of(found);
}

task<verdict> declaring::find_destination(binding_change what, std::optional<entity_id>& into) {
  if (!what.is_to_queue) {
    verdict why;
    if (what.destination == topics_exchange)
      why = co_await check_bound_topic(what);
    else
      why = co_await client_.permit(need_of(need::kind::publish, what.destination));
    if (const auto found = all_.view()->find_exchange(scope_.client.vhost, what.destination))
      into = found->id;
    else if (!why)
      why = refusal{reply::not_found,
                    "no " + named("exchange", what.destination, scope_.client.vhost)};
    co_return why;
  }
  const auto found = co_await find(what.destination, need::kind::manage);
  if (found.why)
    co_return found.why;
  if (!found.queue->is_declared())
    co_return refusal{reply::access_refused,
                      named(*found.queue) + " is a group of a topic, and cannot be " +
                          "bound: bind the exchange waybill.topics with the argument " +
                          std::string{topic_argument}};
  result<void> recorded;
  if (found.queue->in_memory && what.binds)
    recorded = co_await all_.at_home(all_.queues.ensure_record(found.queue));
  if (!recorded)
    co_return refusal_of(recorded.error());
  into = found.queue->id;
  co_return co_await client_.permit(need_of(need::kind::publish, found.queue->name));
}

task<verdict> declaring::change(binding_change what) {
  const auto far_end = what.is_to_queue ? what.source : what.destination;
  if (what.source.empty() || far_end.empty())
    co_return not_for_default();
  if (what.source == topics_exchange)
    co_return refusal{reply::access_refused,
                      "the exchange " + std::string{topics_exchange} +
                          " cannot be the source of a binding: consume 'TOPIC/GROUP'"};
  // An old view could have a binding that is gone, or lack one that is there.
  const auto known = co_await all_.catch_up();
  if (known != freshness::fresh)
    co_return refusal{
        reply::connection_forced,
        "this node cannot reach the coordinator, which stores the bindings; try again"};
  verdict why;
  if (!client_.user().may(need_of(need::kind::manage, what.source)))
    why = co_await client_.permit(need_of(need::kind::read, what.source));
  std::optional<entity_id> destination;
  if (!why)
    why = co_await find_destination(what, destination);
  const auto source = all_.view()->find_exchange(scope_.client.vhost, what.source);
  if (!why && !source)
    why = refusal{reply::not_found, "no " + named("exchange", what.source, scope_.client.vhost)};
  if (why) // what is not there is not bound either
    co_return !what.binds && why->code == reply::not_found ? verdict{} : why;
  const bool means_last = what.destination.empty() && what.routing_key.empty();
  const binding_record binding{source->id, *destination,
                               means_last ? scope_.last_queue : std::string{what.routing_key},
                               std::string{what.arguments}};
  result<void> changed;
  if (!what.binds)
    changed = co_await all_.at_home(all_.exchanges.unbind(binding));
  else if (why = check_binding(*source, what.arguments, what.routing_key); !why)
    changed = co_await all_.at_home(all_.exchanges.bind(binding));
  co_return why ? why : verdict_of(changed);
}

task<verdict> declaring::serve(binding_change what) {
  auto why = co_await change(what);
  if (!why) // also if nothing has changed: whoever made the change may not have its answer yet
    why = co_await propagate();
  client_.note((what.binds ? "bind " : "unbind ") + escaped(what.source) + " to " +
                   escaped(what.destination) + " by " + escaped(what.routing_key),
               why);
  const auto of_queue = what.binds ? id::queue_bind_ok : id::queue_unbind_ok;
  const auto of_exchange = what.binds ? id::exchange_bind_ok : id::exchange_unbind_ok;
  if (!why && !what.no_wait)
    scope_.answer(what.is_to_queue ? of_queue : of_exchange);
  co_return why;
}

} // namespace waybill::amqp
