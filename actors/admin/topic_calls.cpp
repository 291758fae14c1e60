// The calls that create, change, list, purge and delete topics.
#include "actors/admin/descriptions.hpp"

#include "actors/rules/serving/growth_checks.hpp"

namespace waybill {

namespace {

// ---- Creating and changing ----------------------------------------------------------------------

retention_update update_of(const retention_change& from) {
  retention_update update{.keep = from.keep, .age = from.age, .bytes = from.bytes};
  if (from.trash)
    update.trash.emplace(from.trash == default_trash ? std::nullopt : from.trash);
  return update;
}

call_terms terms(const model::create_topic_request& request, const admin_caller& /*caller*/) {
  auto made = managing(request.name, "topic create");
  made.new_partitions = request.partitions;
  return made;
}
call_terms terms(const model::create_topic_with_request& request, const admin_caller& caller) {
  return terms(request.topic, caller);
}
call_terms terms(const model::create_topic_with_trash_request& request,
                 const admin_caller& caller) {
  return terms(request.plain, caller);
}
call_terms terms(const model::create_topic_with_settings_request& request,
                 const admin_caller& caller) {
  return terms(request.plain, caller);
}

void create_topic(const model::create_topic_request& request, const kafka_topic_options& kafka,
                  const plain_reply& reply) {
  const auto& replication = request.replication;
  reply.relay<done>(reply.change(
      atom::create_v, request.name,
      topic_wish{.partitions = request.partitions,
                 .replicas = replication.replicas,
                 .min_in_sync = replication.min_in_sync,
                 .confirms = replication.local ? durability::local : durability::replicated,
                 .allow_single_replica = replication.allow_single_replica,
                 .retention = update_of(request.retention),
                 .kafka = kafka}));
}
void serve(const model::create_topic_request& request, const plain_reply& reply) {
  create_topic(request, {}, reply);
}
void serve(const model::create_topic_with_request& request, const plain_reply& reply) {
  create_topic(request.topic, request.kafka, reply);
}
void serve(const model::create_topic_with_trash_request& request, const plain_reply& reply) {
  serve(request.plain, reply);
}
void serve(const model::create_topic_with_settings_request& request, const plain_reply& reply) {
  serve(request.plain, reply);
}

template <class Request>
call_terms setting_topic(const Request& request, const admin_caller& /*caller*/) {
  return managing(request.name, "topic set");
}
call_terms terms(const model::set_topic_with_trash_request& request, const admin_caller& caller) {
  return setting_topic(request.plain, caller);
}
call_terms terms(const model::set_topic_settings_request& request, const admin_caller& caller) {
  return setting_topic(request.plain, caller);
}

void update_topic(const std::string& name, const topic_update& update, const plain_reply& reply) {
  reply.relay<done>(reply.change(atom::retain_v, name, update));
}
void serve(const model::set_topic_request& request, const plain_reply& reply) {
  update_topic(request.name,
               {.retention = update_of(request.retention),
                .replicas = request.replicas,
                .allow_single_replica = request.allow_single_replica,
                .if_keep = request.if_keep},
               reply);
}
void serve(const model::set_topic_with_trash_request& request, const plain_reply& reply) {
  serve(request.plain, reply);
}
void serve(const model::set_kafka_options_request& request, const plain_reply& reply) {
  const auto& configs = request.change.configs;
  update_topic(request.name,
               {.fetch_ignores_times = request.change.fetch_ignores_times,
                .kafka_configs = {configs.begin(), configs.end()}},
               reply);
}
void serve(const model::set_topic_settings_request& request, const plain_reply& reply) {
  serve(request.plain, reply);
}
void serve(const model::alter_topic_request& request, const plain_reply& reply) {
  const auto& [texts, from] = request.change;
  update_topic(request.name, {.kafka_configs = {texts.begin(), texts.end()}, .from = from}, reply);
}

// ---- Growing ------------------------------------------------------------------------------------

call_terms terms(const model::grow_topic_request& request, const admin_caller& /*caller*/) {
  auto made = managing(request.name, "topic set",
                       "partitions " + std::to_string(request.growth.partitions));
  made.new_partitions = request.growth.partitions;
  made.grows_topic = true;
  return request.growth.dry_run ? unlogged(made) : made;
}

/// Every partition needs a leader: its groups decide, and the last growth has to be complete.
void grow_topic(const topic_details& topic, const growth_options& options,
                const plain_reply& reply) {
  growth_question asked{topic.name, topic.earlier_counts, options.partitions};
  asked.counts.push_back(static_cast<std::uint32_t>(topic.partitions.size()));
  for (const auto& partition : topic.partitions) {
    if (partition.state != "leading")
      return reply.refuse(
          {ec::partition_offline, partition_text(topic.name, partition.number) +
                                      " has no leader, so the topic cannot grow now; try again"});
    asked.has_compacted_messages |= is_compacted(topic.kafka) && partition.next > partition.first;
    for (const auto& each : partition.groups)
      if (each.policy.ordered && !options.break_order)
        asked.ordered_group = each.group;
  }
  if (const auto valid = check_count(asked); !valid)
    return reply.refuse(valid.error());
  asked.counts.push_back(options.partitions);
  using enum topic_growth::kind;
  reply.relay<done>(
      reply.change(atom::create_v, topic_growth{topic.id, asked.counts, options.grace,
                                                options.dry_run ? dry_run : request}));
}

void serve(const model::grow_topic_request& request, const plain_reply& reply) {
  if (request.growth.grace < milliseconds{0} || request.growth.grace > std::chrono::hours{1})
    return reply.refuse({ec::bad_argument, "the grace period must be from 0 to 1 hour"});
  if (reply.deletion() != nullptr && !reply.deletion()->queue.empty())
    return reply.refuse(
        {ec::rejected,
         "topic \"" + request.name + "\" holds an AMQP queue, which has exactly one partition"});
  describe_topic(reply, request.name,
                 [options = request.growth, reply](const topic_details& found) {
                   grow_topic(found, options, reply);
                 });
}

// ---- Listing ------------------------------------------------------------------------------------

/// Continues with the topics that the caller may know.
template <class Response>
void with_known_topics(const admin_exchange& exchange, Response listing,
                       const std::function<void(std::span<const topic_view* const>)>& then) {
  exchange.await<topic_list>(std::move(listing), [exchange, then](const topic_list& all) {
    std::vector<const topic_view*> known;
    for (const auto& each : all)
      if (exchange.caller().may({need::kind::know, each->name}))
        known.push_back(each.get());
    then(known);
  });
}

auto live_topics(const admin_exchange& exchange) {
  return exchange.request(exchange.session().partitions(), atom::list_v);
}

template <class Request>
call_terms listing_topics(const Request& /*request*/, const admin_caller& /*caller*/) {
  return {.is_listing = true};
}

template <class Response>
void list_topics(Response listing, const reply_to<model::list_topics_request>& reply) {
  with_known_topics(reply, std::move(listing), [reply](std::span<const topic_view* const> topics) {
    describe_topics(reply, topics,
                    [reply](const std::vector<topic_details>& all) { reply.send(to_model(all)); });
  });
}
void serve(const model::list_topics_request& /*request*/,
           const reply_to<model::list_topics_request>& reply) {
  list_topics(live_topics(reply), reply);
}
void serve(const model::list_all_topics_request& /*request*/,
           const reply_to<model::list_all_topics_request>& reply) {
  list_topics(reply.request(reply.session().partitions(), atom::list_v, atom::trash_v), reply);
}
void serve(const model::inspect_topics_request& /*request*/,
           const reply_to<model::inspect_topics_request>& reply) {
  with_known_topics(reply, live_topics(reply), [reply](std::span<const topic_view* const> topics) {
    describe_topics(reply, topics,
                    [reply](std::vector<topic_details> all) { reply.send(std::move(all)); });
  });
}
void serve(const model::resolve_topics_request& /*request*/,
           const admin_reply<resolved_list>& reply) {
  with_known_topics(reply, live_topics(reply), [reply](std::span<const topic_view* const> topics) {
    resolved_list all;
    for (const auto* const each : topics)
      all.push_back(resolved(*each, reply.session().self->node()));
    reply.send(std::move(all));
  });
}

call_terms terms(const model::describe_topic_request& request, const admin_caller& /*caller*/) {
  return {{{need::kind::know, request.name}}};
}
void serve(const model::describe_topic_request& request, const admin_reply<topic_info>& reply) {
  describe_topic(reply, request.name,
                 [reply](const topic_details& found) { reply.send(to_model(found)); });
}
void serve(const model::inspect_topic_request& request, const admin_reply<topic_details>& reply) {
  describe_topic(reply, request.topic,
                 [reply](topic_details found) { reply.send(std::move(found)); });
}

void serve(const model::find_leaders_request& request,
           const admin_reply<model::leader_list>& reply) {
  reply.with_topic(request.topic,
                   [reply](const topic_view& found) { reply.send(leaders_of(found)); });
}
void serve(const model::resolve_topic_request& request, const admin_reply<resolved_ptr>& reply) {
  const auto send = [reply](const topic_view& found) {
    reply.send(resolved(found, reply.session().self->node()));
  };
  if (request.id == topic_id{})
    return reply.with_topic(request.topic, send);
  reply.await<topic_ptr>(
      reply.request(reply.session().partitions(), atom::resolve_v, exact_topic{request.id}),
      [send](const topic_ptr& found) { send(*found); });
}

// ---- Purging, closing and deleting --------------------------------------------------------------

call_terms purging(const model::purge_topic_request& request, disposal how) {
  const auto made = managing(request.topic, "topic purge",
                             request.group + in_partition(request.partition) + permanence(how));
  return request.dry_run ? unlogged(made) : made;
}
call_terms terms(const model::purge_topic_request& request, const admin_caller& /*caller*/) {
  return purging(request, disposal::to_trash);
}
call_terms terms(const model::purge_topic_permanently_request& request,
                 const admin_caller& /*caller*/) {
  return purging(request.plain, disposal::permanent);
}

void purge_topic(const model::purge_topic_request& request, disposal how,
                 const admin_reply<purged>& reply) {
  const purge_wish purge{request.group, request.before, request.dry_run,
                         discarded_by(reply.caller(), how)};
  reply.with_leader(request.topic, request.partition,
                    [purge, reply](const partition_leader_actor& leader) {
                      reply.relay<purge_result>(reply.request(leader, atom::purge_v, purge));
                    });
}
void serve(const model::purge_topic_request& request, const admin_reply<purged>& reply) {
  purge_topic(request, disposal::to_trash, reply);
}
void serve(const model::purge_topic_permanently_request& request,
           const admin_reply<purged>& reply) {
  purge_topic(request.plain, disposal::permanent, reply);
}

call_terms terms(const model::close_if_empty_request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "topic close", "if empty" + in_partition(request.partition));
}
void serve(const model::close_if_empty_request& request,
           const admin_reply<model::close_outcome>& reply) {
  reply.with_leader(request.topic, request.partition,
                    [reply](const partition_leader_actor& leader) {
                      reply.relay<close_result>(reply.request(leader, atom::close_v, close_wish{}));
                    });
}
void serve(const model::close_queue_request& request, const admin_reply<close_result>& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    reply.with_leader(found, 0, [&](const partition_leader_actor& leader) {
      if (request.id != topic_id{} && request.id != found.id)
        return reply.refuse({ec::unknown_topic,
                             "the topic \"" + request.topic + "\" was deleted and created again"});
      reply.relay<close_result>(reply.request(leader, atom::close_v, request.conditions));
    });
  });
}

call_terms deleting(const std::string& topic, disposal how) {
  auto made = managing(topic, "topic delete", how == disposal::permanent ? "permanently" : "");
  made.deletes_topic = true;
  return made;
}
template <class Request>
call_terms deleting_topic(const Request& request, const admin_caller& /*caller*/) {
  return deleting(request.name, disposal::to_trash);
}
call_terms terms(const model::delete_topic_permanently_request& request,
                 const admin_caller& /*caller*/) {
  return deleting(request.plain.name, disposal::permanent);
}

void remove_topic(const std::string& name, topic_removal removal, const plain_reply& reply) {
  if (reply.deletion() != nullptr)
    removal.why = *reply.deletion();
  reply.relay<done>(reply.change(atom::remove_v, name, removal));
}
void serve(const model::delete_topic_request& request, const plain_reply& reply) {
  remove_topic(request.name, {}, reply);
}
void serve(const model::delete_topic_permanently_request& request, const plain_reply& reply) {
  remove_topic(request.plain.name, {.is_permanent = true}, reply);
}
void serve(const model::remove_topic_request& request, const plain_reply& reply) {
  remove_topic(request.name, {request.id, request.why}, reply);
}

} // namespace

std::span<const call_row> topic_rows() {
  static constexpr std::array rows{
      row<model::resolve_topic_request, on_topic<need::kind::know>, serve>,
      row<model::resolve_topics_request, open_to_all, serve>,
      row<model::find_leaders_request, on_topic<need::kind::know>, serve>,
      row<model::create_topic_request, terms, serve>,
      row<model::create_topic_with_request, terms, serve>,
      row<model::create_topic_with_trash_request, terms, serve>,
      row<model::set_topic_request, setting_topic, serve>,
      row<model::set_topic_with_trash_request, terms, serve>,
      row<model::set_kafka_options_request, setting_topic, serve>,
      row<model::create_topic_with_settings_request, terms, serve>,
      row<model::set_topic_settings_request, terms, serve>,
      row<model::alter_topic_request, setting_topic, serve>,
      row<model::grow_topic_request, terms, serve>,
      row<model::list_topics_request, listing_topics, serve>,
      row<model::list_all_topics_request, listing_topics, serve>,
      row<model::describe_topic_request, terms, serve>,
      row<model::inspect_topic_request, node_only, serve>,
      row<model::inspect_topics_request, node_only, serve>,
      row<model::purge_topic_request, terms, serve>,
      row<model::purge_topic_permanently_request, terms, serve>,
      row<model::close_if_empty_request, terms, serve>,
      row<model::close_queue_request, node_only, serve>,
      row<model::delete_topic_request, deleting_topic, serve>,
      row<model::delete_topic_permanently_request, terms, serve>,
      row<model::remove_topic_request, deleting_topic, serve>,
  };
  return rows;
}

} // namespace waybill
