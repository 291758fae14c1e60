// What the trash keeps of a queue, and how it comes back: first its topic, then its record. If the
// node stops in between, a declaration of the queue takes the topic over with its messages.
#include "net/amqp/queue_restore.hpp"

#include "net/amqp/scope.hpp"
#include "storage/amqp/saved_queue.hpp"

namespace waybill::amqp {

namespace {

using sentences = std::vector<std::string>;

std::string unbound_text(const saved_queue& saved, const binding_record& binding,
                         std::string_view why) {
  const auto source = saved.exchanges.find(binding.source);
  return "The binding to " +
         (source == saved.exchanges.end() ? "an exchange"
                                          : named("exchange", source->second, saved.queue->vhost)) +
         " with the key '" + escaped(binding.routing_key) + "'" +
         (binding.arguments.empty() ? "" : " and arguments") + " is missing: " + std::string{why} +
         ".";
}

/// Points each binding to the exchange that has its source's name now. Under another name or
/// without its owner, bindings would only fill the queue with messages that nobody expects there.
/// @returns what cannot come back
sentences choose_bindings(saved_queue& saved, const topology& view,
                          const model::undelete_topic_request& request) {
  const auto& queue = *saved.queue;
  std::string_view why_none;
  if (!request.to.empty() && request.to != queue.name)
    why_none = "the queue has another name";
  else if (queue.owner)
    why_none = "the queue was exclusive";
  sentences missing;
  for (auto& each : std::exchange(saved.bindings, {})) {
    if (const auto same = view.find_exchange(each.source))
      saved.exchanges[same->id] = same->name;
    const auto name = saved.exchanges.find(each.source);
    const bool is_named = name != saved.exchanges.end();
    const auto source = is_named ? view.find_exchange(queue.vhost, name->second) : nullptr;
    if (!why_none.empty()) {
      missing.push_back(unbound_text(saved, each, why_none));
    } else if (source) {
      each.source = source->id;
      saved.exchanges[source->id] = source->name;
      saved.bindings.push_back(std::move(each));
    } else if (!request.dry_run || !is_named || !is_reserved(name->second)) {
      // A dry run has not created the virtual host, which brings the predeclared exchanges.
      missing.push_back(unbound_text(saved, each, "that exchange has been deleted"));
    }
  }
  if (auto text = omitted_text(saved); !text.empty())
    missing.push_back(std::move(text));
  return missing;
}

/// The queue comes back without its connection, and as if it had had no consumer yet.
queue_record returning(queue_record queue, const model::undelete_topic_request& request) {
  if (!request.to.empty()) {
    queue.name = request.to;
    queue.topic = topic_of(queue.vhost, queue.name);
  }
  queue.id = catalog::draw_id();
  queue.topic_number = request.id;
  queue.stage = queue_stage::ready;
  queue.owner.reset();
  queue.was_consumed = queue.is_abandoned = false;
  queue.restored = wall_now();
  return queue;
}

template <class Request>
pending<model::response<Request>> ask_as(frontend::client_context& client, const Request& request) {
  pending<model::response<Request>> answer{client.on()};
  client.ask(request, answer.callback());
  return answer;
}

/// The virtual host may have been deleted with its queues.
task<result<void>> check_queue(broker& all, frontend::client_context& client, queue_record queue) {
  if (is_reserved(queue.name) && !queue.name.starts_with("amq.gen-"))
    co_return failure{ec::bad_name, named(queue) + " has a reserved name: give it another name"};
  auto is_free = co_await all.at_home(all.queues.check_free(queue.vhost, queue.name));
  const need administering;
  if (is_free && all.view()->find_vhost(queue.vhost) == entity_id{} && !client.may(administering))
    co_return no_vhost(queue.vhost);
  co_return is_free;
}

/// @param queue as it is to be @returns what is missing
task<result<sentences>> restore_queue(broker& all, saved_queue saved, queue_record queue,
                                      model::undelete_topic_request request) {
  if (!request.dry_run && queue.vhost != default_vhost) {
    const std::string same_type;
    const auto created = co_await all.at_home(all.vhosts.create(queue.vhost, same_type));
    if (!created)
      co_return created.error();
  }
  auto missing = choose_bindings(saved, *all.view(), request);
  if (request.dry_run)
    co_return missing;
  const auto unbound = co_await all.at_home(all.queues.restore(queue, saved.bindings));
  if (!unbound)
    co_return unbound.error();
  for (const auto& each : *unbound)
    missing.push_back(unbound_text(saved, each, "the exchange or the queue has just been deleted"));
  co_return missing;
}

} // namespace

void save_queue(const queue_record& queue, const topology& view, topic_deletion& to) {
  saved_queue saved{queue, view.bindings_to(queue.id), {}};
  for (const auto& each : saved.bindings)
    if (const auto source = view.find_exchange(each.source))
      saved.exchanges[source->id] = source->name;
  to.queue = queue.name;
  to.vhost = queue.vhost;
  to.definitions = saved_text(saved);
}

task<result<void>> queue_desk::check_free(std::string vhost, std::string name) {
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return catalog::out_of_step();
  auto queue = records_.view().find_queue(vhost, name);
  if (queue && queue->stage == queue_stage::deleting)
    (void)co_await destroy(queue);
  else if (queue && queue->stage == queue_stage::ready)
    (void)co_await is_gone(queue); // a record outlives a topic that was deleted by itself
  queue = records_.view().find_queue(vhost, name);
  if (queue)
    co_return failure{ec::topic_exists,
                      named(*queue) + " already exists: give the deleted one another name"};
  co_return result<void>{};
}

task<result<std::vector<binding_record>>>
queue_desk::restore(queue_record queue, std::vector<binding_record> bindings) {
  // A client that declares the queue just now takes the topic over.
  while (!records_.view().find_queue(queue.vhost, queue.name)) {
    const auto written =
        co_await records_.write(queue_key(queue.vhost, queue.name), to_text(queue));
    if (!written)
      co_return written.error();
  }
  std::vector<binding_record> unbound;
  for (auto& each : bindings) {
    const auto holder = records_.view().queue_of_topic(queue.topic);
    if (!holder || holder->stage == queue_stage::deleting) {
      unbound.push_back(each);
      continue;
    }
    each.destination = holder->id;
    const auto bound = co_await exchanges_.bind(each);
    if (!bound && bound.error().code != ec::not_found)
      co_return bound.error();
    if (!bound)
      unbound.push_back(each);
  }
  co_return unbound;
}

task<result<restored_item>> restore_topic(broker& all, frontend::client_context& client,
                                          model::undelete_topic_request request) {
  const model::list_deleted_topics_request listing{request.topic};
  const auto listed = co_await ask_as(client, listing);
  if (!listed)
    co_return listed.error();
  saved_queue saved;
  for (const auto& each : *listed)
    if (each->id == request.id)
      saved = parse_saved(each->deletion->definitions);
  auto of_topic = request;
  queue_record queue;
  if (saved.queue) {
    queue = returning(*saved.queue, request);
    of_topic.to = queue.topic;
    const auto is_free = co_await check_queue(all, client, queue);
    if (!is_free)
      co_return is_free.error();
  }
  const auto response = co_await ask_as(client, of_topic);
  if (!response)
    co_return response.error();
  const auto& held = *(*response)->deletion;
  restored_item done{of_topic.to.empty() ? request.topic : of_topic.to, held.messages,
                     held.dead_letters};
  if (!saved.queue)
    co_return done;
  auto missing = co_await restore_queue(all, saved, queue, request);
  if (!missing) // the code is one that no client repeats: the trash no longer has the topic
    co_return failure{ec::in_doubt, "the messages are back in topic " + done.topic +
                                        ", but the queue is not: declare it and its bindings (" +
                                        missing.error().detail + ")"};
  done.missing = *std::move(missing);
  co_return done;
}

} // namespace waybill::amqp
