// Plays changes through on a topology of its own, and compares the terms that result.
#include "net/admin/definitions/policy_preview.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/names.hpp"

#include <algorithm>

namespace waybill::admin {

amqp::exchange_record record_of(const model::exchange_definition& from) {
  amqp::exchange_record record{
      from.name, {}, from.type, from.durable, from.auto_delete, from.internal, from.arguments};
  record.vhost = from.vhost;
  return record;
}

amqp::queue_record record_of(const model::queue_definition& from) {
  return {.name = from.name,
          .topic = from.topic,
          .durable = from.durable,
          .auto_delete = from.auto_delete,
          .owner = from.exclusive ? std::optional{amqp::queue_owner{}} : std::nullopt,
          .arguments = from.arguments,
          .vhost = from.vhost};
}

amqp::policy_record record_of(const model::amqp_policy_definition& from) {
  const auto& names = amqp::policy_target_names;
  return {.name = from.name,
          .vhost = from.vhost,
          .pattern = from.pattern,
          .target = static_cast<amqp::policy_target>(std::ranges::find(names, from.apply_to) -
                                                     names.begin()),
          .priority = from.priority,
          .definition = from.definition,
          .rules = from.has_rabbitmq_rules ? amqp::policy_rules::rabbitmq
                                           : amqp::policy_rules::release_0_2};
}

amqp::policy_record record_to_set(const model::amqp_policy_definition& wanted) {
  auto policy = record_of(wanted);
  policy.rules = amqp::policy_rules::rabbitmq;
  return policy;
}

bool can_drop_messages(const amqp::queue_terms& before, const amqp::queue_terms& after) {
  using terms = amqp::queue_terms;
  const auto tightens = [&](auto limit) {
    return after.*limit && (!(before.*limit) || *(after.*limit) < *(before.*limit));
  };
  // The other overflow modes refuse new messages, and keep those that wait.
  const auto drops_head = [](const terms& of) {
    return (of.max_length || of.max_bytes) && of.overflow == overflow_mode::dead_letter;
  };
  if (drops_head(after) &&
      (!drops_head(before) || tightens(&terms::max_length) || tightens(&terms::max_bytes)))
    return true;
  // Without a dead-letter exchange, a message that expires or overflows is removed.
  return (before.dead_letter_exchange && !after.dead_letter_exchange) ||
         tightens(&terms::message_ttl) || tightens(&terms::expires) ||
         tightens(&terms::stream_age) || tightens(&terms::stream_bytes);
}

std::set<std::string> put_at_risk(const policy_state& before, const policy_state& after) {
  std::set<std::string> names;
  for (std::size_t i = 0; i < before.queues.size(); ++i)
    if (can_drop_messages(before.queues[i]->terms, after.queues[i]->terms))
      names.insert("queue '" + amqp::escaped(before.queues[i]->name) + "'");
  for (std::size_t i = 0; i < before.exchanges.size(); ++i)
    if (before.exchanges[i]->alternate && !after.exchanges[i]->alternate)
      names.insert("exchange '" + amqp::escaped(before.exchanges[i]->name) + "'");
  return names;
}

std::optional<std::string> at_risk_between(const policy_state& first, const policy_state& between,
                                           const policy_state& last) {
  for (std::size_t i = 0; i < between.queues.size(); ++i)
    if (const auto& queue = *between.queues[i];
        can_drop_messages(first.queues[i]->terms, queue.terms) &&
        can_drop_messages(last.queues[i]->terms, queue.terms))
      return amqp::named(queue);
  for (std::size_t i = 0; i < between.exchanges.size(); ++i)
    if (const auto& exchange = *between.exchanges[i];
        !exchange.alternate && first.exchanges[i]->alternate && last.exchanges[i]->alternate)
      return amqp::named(exchange);
  return std::nullopt;
}

bool reroutes(const policy_state& before, const policy_state& after) {
  for (std::size_t i = 0; i < before.queues.size(); ++i)
    if (const auto& from = before.queues[i]->terms, &to = after.queues[i]->terms;
        from.dead_letter_exchange && to.dead_letter_exchange &&
        (from.dead_letter_exchange != to.dead_letter_exchange ||
         from.dead_letter_routing_key != to.dead_letter_routing_key))
      return true;
  for (std::size_t i = 0; i < before.exchanges.size(); ++i)
    if (const auto& from = before.exchanges[i]->alternate, &to = after.exchanges[i]->alternate;
        from && to && from != to)
      return true;
  return false;
}

template <class Record>
void policy_preview::add(const std::string& key, Record record) {
  record.id = amqp::entity_id{++last_id_};
  view_.take(key, 1, amqp::to_text(record));
}

policy_preview::policy_preview(const model::amqp_definitions& now, std::string vhost)
    : vhost_{std::move(vhost)} {
  for (const auto& each : now.policies)
    if (each.vhost == vhost_)
      add(amqp::policy_key(vhost_, each.name), record_of(each));
  for (const auto& each : now.exchanges)
    if (each.vhost == vhost_)
      add(amqp::exchange_key(vhost_, each.name), record_of(each));
  for (const auto& each : now.queues)
    if (each.vhost == vhost_)
      add(amqp::queue_key(vhost_, each.name), record_of(each));
}

amqp::policy_ptr policy_preview::replace(const std::string& name,
                                         const amqp::policy_record* policy) {
  const auto there = view_.policies().find(amqp::scoped_name{vhost_, name});
  auto replaced = there == view_.policies().end() ? nullptr : there->second.policy();
  if (policy)
    add(amqp::policy_key(vhost_, name), *policy);
  else
    view_.take(amqp::policy_key(vhost_, name), 0, {});
  return replaced;
}

void policy_preview::create(const amqp::exchange_record& exchange) {
  add(amqp::exchange_key(vhost_, exchange.name), exchange);
}

void policy_preview::create(const amqp::queue_record& queue) {
  add(amqp::queue_key(vhost_, queue.name), queue);
}

policy_state policy_preview::state() const {
  policy_state now;
  for (const auto& [name, queue] : view_.queues())
    now.queues.push_back(queue);
  for (const auto& [name, exchange] : view_.exchanges())
    now.exchanges.push_back(exchange);
  return now;
}

amqp::queue_terms policy_preview::terms_of(amqp::queue_record queue) const {
  queue.policy = view_.policy_for(queue);
  static_cast<void>(amqp::read_terms(queue));
  return queue.terms;
}

} // namespace waybill::admin
