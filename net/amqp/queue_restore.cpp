// What the trash keeps of a queue, and how it comes back: first its topic, then its record. If the
// node stops in between, a declaration of the queue takes the topic over with its messages.
#include "net/amqp/queue_restore.hpp"

#include "net/amqp/scope.hpp"
#include "storage/amqp/saved_queue.hpp"

namespace waybill::amqp {

namespace {

/// The queue comes back without its connection, and as if it had had no consumer yet. Under another
/// name or without its owner, bindings would only fill it with messages that nobody expects there.
void prepare_return(saved_queue& saved, const model::undelete_topic_request& request) {
  auto& queue = *saved.queue;
  const bool renames = !request.to.empty() && request.to != queue.name;
  if (renames || queue.owner)
    saved.bindings.clear();
  if (renames)
    queue.name = request.to;
  queue.id = catalog::draw_id();
  queue.topic = topic_of(queue.vhost, queue.name);
  queue.topic_number = request.id;
  queue.stage = queue_stage::ready;
  queue.owner.reset();
  queue.was_consumed = queue.is_abandoned = false;
  queue.restored = wall_now();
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
    co_return failure{ec::bad_name, named(queue) + " has a reserved name: choose one with --to"};
  auto is_free = co_await all.at_home(all.queues.check_free(queue.vhost, queue.name));
  const need administering;
  if (is_free && all.view()->find_vhost(queue.vhost) == entity_id{} && !client.may(administering))
    co_return no_vhost(queue.vhost);
  co_return is_free;
}

} // namespace

void save_queue(const queue_record& queue, const std::vector<binding_record>& bindings,
                topic_deletion& to) {
  to.queue = queue.name;
  to.vhost = queue.vhost;
  to.definitions = saved_text(queue, bindings);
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
    co_return failure{ec::topic_exists, named(*queue) +
                                            " already exists: give the deleted one another name "
                                            "with --to"};
  co_return result<void>{};
}

task<result<void>> queue_desk::restore(queue_record queue, std::vector<binding_record> bindings) {
  // A client that declares the queue just now takes the topic over.
  while (!records_.view().find_queue(queue.vhost, queue.name)) {
    const auto written =
        co_await records_.write(queue_key(queue.vhost, queue.name), to_text(queue));
    if (!written)
      co_return written.error();
  }
  for (auto& each : bindings) {
    if (!current(queue) || !records_.view().find_exchange(each.source))
      continue;
    each.destination = queue.id;
    auto bound = co_await exchanges_.bind(each);
    if (!bound && bound.error().code != ec::not_found)
      co_return bound;
  }
  co_return result<void>{};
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
  result<void> outcome;
  if (saved.queue) {
    prepare_return(saved, request);
    request.to = saved.queue->topic;
    outcome = co_await check_queue(all, client, *saved.queue);
  }
  if (!outcome)
    co_return outcome.error();
  const auto response = co_await ask_as(client, request);
  if (!response)
    co_return response.error();
  const auto topic = request.to.empty() ? request.topic : request.to;
  if (saved.queue && !request.dry_run) {
    const std::string same_type;
    if (saved.queue->vhost != default_vhost)
      outcome = co_await all.at_home(all.vhosts.create(saved.queue->vhost, same_type));
    if (outcome)
      outcome = co_await all.at_home(all.queues.restore(*saved.queue, saved.bindings));
  }
  if (!outcome) // the code is one that no client repeats: the trash no longer has the topic
    co_return failure{ec::in_doubt, "the messages are back in topic " + topic +
                                        ", but the queue is not: declare it and its bindings (" +
                                        outcome.error().detail + ")"};
  const auto& held = *(*response)->deletion;
  co_return restored_item{topic, held.messages, held.dead_letters};
}

} // namespace waybill::amqp
