// Metadata, DescribeCluster, and the requests about topics and their settings.
#include "net/kafka/handlers.hpp"
#include "net/kafka/rules/group_coordinator.hpp"
#include "net/model/calls.hpp"

namespace waybill::kafka {

namespace {

/// By one request. The client is told to ask again for the others.
constexpr std::size_t auto_created_topics_max = 64;

struct replica_counts {
  std::uint32_t replicas, min_in_sync;
};

/// A client may ask for more, and gets no fewer.
replica_counts default_replicas(const exchange& call) {
  const auto& node = call.client.node();
  const bool is_alone = node.is_single_node() && call.gateway.brokers.node_count() == 1;
  return node.is_clustered() && !is_alone ? replica_counts{3, 2} : replica_counts{1, 1};
}

settings_form newest_form(const exchange& call) {
  return call.client.node().has_version(cluster_version_0_4) ? settings_form::current
                                                             : settings_form::of_0_3;
}

topic_traits traits_of(const exchange& call, const resolved_topic& topic) {
  return {topic.may_have_history, call.client.node().bounds().trash.keep.count() > 0,
          topic.min_in_sync};
}

bool is_open_topic(const resource& which) {
  return which.type == resource_type::topic && which.outcome.is_ok();
}

/// No call here is about one partition, so none tells the client to find another leader.
status admin_status(const failure& why) {
  if (why.code == ec::bad_argument)
    return {error::invalid_config, why.detail};
  return retry_can_help(why.code) ? status{error::request_timed_out, why.detail} : status_of(why);
}

status growth_status(const result<model::none>& answer) {
  if (answer)
    return {};
  const auto& why = answer.error();
  if (why.code == ec::bad_argument)
    return {error::invalid_partitions, why.detail};
  if (why.code == ec::rejected || why.code == ec::limit_reached ||
      why.code == ec::version_unsupported)
    return {error::policy_violation, why.detail};
  return admin_status(why);
}

auto status_receiver(resource& into) {
  return [&into](const result<model::none>& answer) {
    into.outcome = answer ? status{} : admin_status(answer.error());
  };
}

frontend::task<> refuse_ungranted(exchange& call, admin_message& message, need::kind what) {
  std::vector<need> needs;
  for (const auto& each : message.resources)
    if (is_open_topic(each))
      needs.push_back({what, each.name});
  co_await refresh_grants(call.client, needs);
  for (auto& each : message.resources)
    if (const need needed{what, each.name}; is_open_topic(each) && !call.client.may(needed))
      each.outcome = status_of(not_granted(call.client.who().user, needed));
}

frontend::task<> resolve_topic_ids(exchange& call, admin_message& message) {
  if (std::ranges::none_of(message.resources, &resource::has_only_id))
    co_return;
  call_batch calls{call.client};
  calls.add(model::resolve_topics_request{}, [&](const result<resolved_list>& answer) {
    names_by_id names;
    if (answer)
      for (const auto& each : *answer)
        if (is_visible(call.client.node(), each->name))
          names[each->id] = each->name;
    for (auto& each : message.resources) {
      if (!each.has_only_id())
        continue;
      if (const auto found = names.find(topic_id_of(each.id)); found != names.end())
        each.name = found->second;
      else
        each.outcome = answer ? status{error::unknown_topic_id} : admin_status(answer.error());
    }
  });
  co_await calls.run();
}

/// @param views gets one for each resource; null: it has failed, or is no topic
frontend::task<> look_up_topics(exchange& call, admin_message& message, resolved_list& views) {
  views.resize(message.resources.size());
  call_batch calls{call.client};
  for (std::size_t i = 0; i < views.size(); ++i)
    if (auto& each = message.resources[i]; is_open_topic(each) && !views[i])
      calls.add(model::resolve_topic_request{each.name},
                [&each, &view = views[i]](const result<resolved_ptr>& answer) {
                  each.outcome = answer ? status{} : admin_status(answer.error());
                  if (each.outcome.is_ok()) {
                    view = *answer;
                    each.id = uuid_of(view->id);
                  }
                });
  co_await calls.run();
}

cluster_metadata cluster_seen_by(const exchange& call) {
  cluster_metadata cluster{call.gateway.brokers.cluster_id(), call.gateway.brokers.live(),
                           operations::describe | operations::idempotent_write |
                               (call.client.administers() ? operations::manage_cluster : 0)};
  for (auto& each : cluster.brokers)
    if (each.host.empty())
      each.host = call.asked.dialled_host;
  return cluster;
}

std::int32_t topic_operations(const frontend::client_context& client, const std::string& topic) {
  return operations::describe | (client.may(need{need::kind::read, topic}) ? operations::read : 0) |
         (client.may(need{need::kind::publish, topic}) ? operations::write : 0) |
         (client.may(need{need::kind::manage, topic}) ? operations::manage_topic : 0);
}

// ---- Creating -----------------------------------------------------------------------------------

status check_name(const resource& topic) {
  if (!is_internal_in_kafka(topic.name))
    return {};
  return {error::invalid_request,
          topic.name + " is one of Kafka's internal topics, which Waybill does not have: read "
                       "committed offsets with OffsetFetch"};
}

status check_counts(const exchange& call, const resource& topic) {
  const auto most = call.client.node().bounds().partitions.partitions_max;
  if (topic.partition_count != -1 &&
      (topic.partition_count < 1 || std::cmp_greater(topic.partition_count, most)))
    return {error::invalid_partitions,
            "a topic has 1 to " + std::to_string(most) + " partitions (partitions.partitions-max)"};
  const auto nodes =
      std::max<std::size_t>(call.gateway.brokers.node_count(), default_replicas(call).replicas);
  if (topic.replica_count != -1 &&
      (topic.replica_count < 1 || std::cmp_greater(topic.replica_count, nodes)))
    return {error::invalid_replication_factor,
            "the replication factor must be -1, or from 1 to the number of nodes (" +
                std::to_string(nodes) + ")"};
  return {};
}

/// Gives `topic` its outcome, and the counts and settings that it would have.
model::create_topic_with_request plan_topic(const exchange& call, resource& topic) {
  const auto& bounds = call.client.node().bounds();
  for (const auto& each : {check_name(topic), check_counts(call, topic)})
    if (topic.outcome.is_ok() || topic.outcome.code == error::unknown_topic_or_partition)
      topic.outcome = each;
  auto plan = plan_creation(topic.changes, newest_form(call), bounds);
  if (topic.outcome.is_ok())
    topic.outcome = plan.outcome;
  if (!topic.outcome.is_ok())
    return {};
  const auto least = default_replicas(call);
  if (topic.partition_count == -1)
    topic.partition_count = static_cast<std::int32_t>(bounds.kafka.partitions);
  topic.replica_count = std::max(topic.replica_count, static_cast<std::int16_t>(least.replicas));
  const auto min_in_sync =
      std::max(static_cast<std::uint32_t>(
                   number_of_setting(plan.settings.kafka, topic_keys::min_in_sync).value_or(1)),
               least.min_in_sync);
  if (std::cmp_greater(min_in_sync, topic.replica_count))
    topic.outcome = {error::invalid_config, "min.insync.replicas exceeds the replication factor"};
  else
    topic.configs = describe_topic_configs(
        plan.settings,
        traits_of(call,
                  {.name = topic.name, .id = {}, .retention = {}, .min_in_sync = min_in_sync}),
        bounds);
  // A cluster that has lost a node for good gives its default as far as it can.
  const auto replicas = static_cast<std::uint32_t>(topic.replica_count);
  return {{topic.name,
           static_cast<std::uint32_t>(topic.partition_count),
           {},
           {replicas == least.replicas && replicas > 1 ? 0 : replicas, min_in_sync}},
          {.configs = std::move(plan.change.texts)}};
}

void log_invalid_names(const exchange& call, const admin_message& message) {
  const auto first = std::ranges::find(message.resources, error::invalid_topic,
                                       [](const resource& each) { return each.outcome.code; });
  if (first != message.resources.end())
    call.client.node().log_refusal(call.client.address(), first->outcome.message);
}

frontend::task<> auto_create_topics(exchange& call, admin_message& message) {
  auto& client = call.client;
  call_batch calls{client};
  std::size_t created = 0;
  for (auto& each : message.resources) {
    if (each.outcome.code != error::unknown_topic_or_partition ||
        !client.may(need{need::kind::manage, each.name}))
      continue;
    if (const auto name = check_name(each); !name.is_ok()) {
      client.node().log_refusal(client.address(), name.message);
      continue;
    }
    // An empty topic would take the name of a lost one.
    const bool may_be_lost = call.gateway.brokers.awaits_adoption();
    if (may_be_lost)
      client.node().log_refusal(client.address(),
                                "topic \"" + each.name +
                                    "\" is not created yet: a node is starting, or has replicas "
                                    "that await `waybill cluster adopt`");
    // Waiting for the coordinator would hold up the connection's other requests.
    if (may_be_lost || !client.node().is_coordinator_up() || ++created > auto_created_topics_max) {
      each.outcome.code = error::leader_not_available;
      continue;
    }
    calls.add(plan_topic(call, each), [&each, &client](const result<model::none>& answer) {
      const auto* const why = answer ? nullptr : &answer.error();
      if (why && (why->code == ec::topic_exists || retry_can_help(why->code)))
        each.outcome.code = error::leader_not_available;
      else if (why)
        client.node().log_refusal(client.address(),
                                  "topic \"" + each.name + "\" cannot be created: " + why->detail);
    });
  }
  co_await calls.run();
}

// ---- Settings -----------------------------------------------------------------------------------

void describe_node_configs(const exchange& call, resource& into) {
  if (into.name.empty()) // the cluster's dynamic defaults: there are none
    return;
  const auto brokers = cluster_seen_by(call).brokers;
  const auto broker = std::ranges::find(brokers, into.name,
                                        [](const auto& each) { return std::to_string(each.id); });
  if (broker == brokers.end()) {
    into.outcome = {error::invalid_request, "no live broker has this id"};
    return;
  }
  using enum config_type;
  const auto& bounds = call.client.node().bounds();
  const auto add = [&into](std::string_view name, config_type type, std::string value) {
    into.configs.push_back(
        {std::string{name}, std::move(value), described_config::origin::node, type});
  };
  const auto least = default_replicas(call);
  const auto usual = plan_creation({}, newest_form(call), bounds).settings;
  const topic_traits traits{true, bounds.trash.keep.count() > 0, least.min_in_sync};
  for (const auto& each : describe_topic_configs(usual, traits, bounds))
    if (!each.fallback_name.empty())
      add(each.fallback_name, each.type, each.value);
  const bool is_ipv6 = broker->host.find(':') != std::string::npos;
  const auto listener = "PLAINTEXT://" + (is_ipv6 ? "[" + broker->host + "]" : broker->host) + ":" +
                        std::to_string(broker->port);
  add("advertised.listeners", text, listener);
  add("listeners", text, listener);
  add("auto.create.topics.enable", boolean, call.gateway.options.auto_create ? "true" : "false");
  add("broker.id", int32, into.name);
  add("node.id", int32, into.name);
  add("broker.rack", text, broker->rack);
  add("default.replication.factor", int32, std::to_string(least.replicas));
  add("offsets.topic.replication.factor", int16, std::to_string(least.replicas));
  add("delete.topic.enable", boolean, "true");
  add("fetch.max.bytes", int32, std::to_string(bounds.kafka.fetch_bytes_max));
  add("socket.request.max.bytes", int32, std::to_string(bounds.kafka.request_bytes_max));
  add("group.initial.rebalance.delay.ms", int32,
      std::to_string(bounds.kafka.rebalance_delay.count()));
  add("group.max.size", int32, std::to_string(bounds.kafka.members_max));
  add("group.min.session.timeout.ms", int32, std::to_string(session_timeout_min.count()));
  add("group.max.session.timeout.ms", int32, std::to_string(session_timeout_max.count()));
  add("offset.metadata.max.bytes", int32, std::to_string(commit_metadata_bytes_max));
  const auto expiry = std::chrono::ceil<std::chrono::minutes>(bounds.kafka.group_expiry).count();
  add("offsets.retention.minutes", int32, std::to_string(expiry > 0 ? expiry : INT32_MAX));
  const milliseconds keep{described_retention(usual, traits)};
  add("log.retention.hours", int32,
      std::to_string(std::chrono::ceil<std::chrono::hours>(keep).count()));
  add("log.dirs", text, log_directory_for(call.client));
  add("transaction.max.timeout.ms", int32,
      std::to_string(bounds.kafka.transaction_timeout_max.count()));
  add("num.partitions", int32, std::to_string(bounds.kafka.partitions));
  std::ranges::sort(into.configs, {}, &described_config::name);
}

} // namespace

frontend::task<> handle_metadata(exchange& call) {
  auto message = read_metadata(call.in);
  if (!call.in.good())
    co_return;
  log_invalid_names(call, message);
  co_await await_registration(call);
  resolved_list views;
  if (message.wants_all) {
    call_batch calls{call.client};
    calls.add(model::resolve_topics_request{},
              [&call, &views](const result<resolved_list>& answer) {
                if (answer)
                  views = *answer;
                else
                  call.unanswerable = answer.error().detail; // no topics would mean all are deleted
              });
    co_await calls.run();
    std::erase_if(views,
                  [&](const auto& each) { return !is_visible(call.client.node(), each->name); });
    for (const auto& each : views)
      message.resources.push_back({.name = each->name, .id = uuid_of(each->id)});
  } else {
    co_await resolve_topic_ids(call, message);
    co_await refuse_ungranted(call, message, need::kind::know);
    co_await look_up_topics(call, message, views);
    if (message.allows_creation && call.gateway.options.auto_create) {
      co_await auto_create_topics(call, message);
      co_await look_up_topics(call, message, views);
    }
  }
  if (!call.gateway.brokers.is_registered())
    call.unanswerable = "the node has not reached the coordinator since it started";
  const auto cluster = cluster_seen_by(call);
  if (cluster.brokers.empty())
    call.unanswerable = "the node knows no live broker";
  for (std::size_t i = 0; i < views.size(); ++i) {
    auto& each = message.resources[i];
    if (each.outcome.code == error::request_timed_out)
      each.outcome.code = error::leader_not_available;
    if (views[i])
      each.partitions = call.gateway.brokers.partitions_of(*views[i], cluster.brokers);
    if (views[i] && message.wants_topic_operations)
      each.allowed = topic_operations(call.client, each.name);
  }
  write_metadata(call.out, cluster, message);
}

frontend::task<> handle_describe_cluster(exchange& call) {
  co_await await_registration(call);
  answer_describe_cluster(call.in, call.out, cluster_seen_by(call));
}

frontend::task<> handle_create_topics(exchange& call) {
  auto message = read_create_topics(call.in);
  if (!call.in.good())
    co_return;
  log_invalid_names(call, message);
  if (message.only_validates) // else the call refuses, and writes to the access log
    co_await refuse_ungranted(call, message, need::kind::manage);
  call_batch creations{call.client}, lookups{call.client};
  for (auto& each : message.resources) {
    auto creation =
        each.outcome.is_ok() ? plan_topic(call, each) : model::create_topic_with_request{};
    if (each.outcome.is_ok() && !message.only_validates)
      creations.add(std::move(creation), status_receiver(each));
  }
  co_await creations.run();
  for (auto& each : message.resources)
    if (each.outcome.is_ok())
      lookups.add(model::resolve_topic_request{each.name},
                  [&each, &message](const result<resolved_ptr>& answer) {
                    if (answer && message.only_validates)
                      each.outcome = {error::topic_already_exists,
                                      "topic \"" + each.name + "\" already exists"};
                    else if (answer)
                      each.id = uuid_of((*answer)->id);
                  });
  co_await lookups.run();
  write_create_topics(call.out, message);
}

frontend::task<> handle_create_partitions(exchange& call) {
  auto message = read_create_partitions(call.in);
  if (!call.in.good())
    co_return;
  resolved_list views;
  co_await look_up_topics(call, message, views);
  call_batch calls{call.client};
  for (std::size_t i = 0; i < views.size(); ++i) {
    auto& each = message.resources[i];
    if (!views[i])
      continue;
    const auto count = static_cast<std::uint32_t>(std::max(each.partition_count, 0));
    calls.add(
        model::grow_topic_request{each.name,
                                  {.partitions = count, .dry_run = message.only_validates}},
        [&each, is_same = count == views[i]->counts.back()](const result<model::none>& answer) {
          each.outcome = answer && is_same
                             ? status{error::invalid_partitions,
                                      "the topic already has " +
                                          std::to_string(each.partition_count) + " partitions"}
                             : growth_status(answer);
        });
  }
  co_await calls.run();
  write_create_partitions(call.out, message);
}

frontend::task<> handle_delete_topics(exchange& call) {
  auto message = read_delete_topics(call.in);
  if (!call.in.good())
    co_return;
  co_await resolve_topic_ids(call, message);
  call_batch calls{call.client};
  for (auto& each : message.resources)
    if (each.outcome.is_ok())
      calls.add(model::remove_topic_request{each.name, topic_id_of(each.id)},
                status_receiver(each));
  co_await calls.run();
  write_delete_topics(call.out, message);
}

frontend::task<> handle_describe_configs(exchange& call) {
  auto message = read_describe_configs(call.in);
  if (!call.in.good())
    co_return;
  resolved_list views;
  co_await refuse_ungranted(call, message, need::kind::know);
  co_await look_up_topics(call, message, views);
  for (std::size_t i = 0; i < views.size(); ++i) {
    auto& each = message.resources[i];
    if (const auto& view = views[i])
      each.configs = describe_topic_configs({view->retention, view->kafka}, traits_of(call, *view),
                                            call.client.node().bounds());
    else if (each.outcome.is_ok())
      describe_node_configs(call, each);
  }
  write_describe_configs(call.out, message);
}

frontend::task<> handle_alter_configs(exchange& call, alteration how) {
  auto message = read_alter_configs(call.in, how);
  if (!call.in.good())
    co_return;
  if (message.only_validates)
    co_await refuse_ungranted(call, message, need::kind::manage);
  resolved_list views;
  co_await look_up_topics(call, message, views);
  call_batch calls{call.client};
  for (std::size_t i = 0; i < views.size(); ++i) {
    if (!views[i])
      continue;
    auto& each = message.resources[i];
    const auto& now = *views[i];
    auto plan =
        plan_alteration({now.retention, now.kafka}, traits_of(call, now), how, each.changes);
    each.outcome = std::move(plan.outcome);
    if (each.outcome.is_ok() && !message.only_validates)
      calls.add(model::alter_topic_request{each.name, std::move(plan.change)},
                status_receiver(each));
  }
  co_await calls.run();
  write_alter_configs(call.out, message);
}

} // namespace waybill::kafka
