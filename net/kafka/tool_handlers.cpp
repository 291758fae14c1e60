// DescribeLogDirs, DescribeProducers, and the requests about ACLs.
#include "net/kafka/handlers.hpp"
#include "net/kafka/rules/apis.hpp"
#include "net/kafka/rules/tool_messages.hpp"
#include "storage/store.hpp"

#include <filesystem>

namespace waybill::kafka {

namespace {

/// Of one response. A request may name a partition many times.
constexpr std::size_t described_producers_max = 200'000;
constexpr milliseconds no_delay{0};

model::find_offset_request usage_call(const std::string& topic, std::int32_t partition) {
  return {topic, static_cast<std::uint32_t>(partition), {offset_query::kind::usage}};
}

/// By its last checkpoint; none: this node has no replica.
std::optional<std::int64_t> replica_bytes(const store& data, partition_id partition) {
  const auto replica = data.current(partition);
  if (!replica)
    return std::nullopt;
  const auto& state = replica->checkpointed;
  if (!state || state->marks.empty())
    return 0;
  return state->published.bytes_before - state->marks.front().bytes_before;
}

std::set<std::pair<std::string, std::int32_t>> set_of(const described_topics& topics) {
  std::set<std::pair<std::string, std::int32_t>> all;
  for (const auto& topic : topics)
    for (const auto& each : topic.partitions)
      all.emplace(topic.name, each.index);
  return all;
}

log_directory directory_for(const frontend::client_context& client) {
  const auto path = log_directory_for(client);
  if (path == "/")
    return {path};
  std::error_code why;
  const auto space = std::filesystem::space(path, why); // -1 after a failure, as in the protocol
  return {path, static_cast<std::int64_t>(space.capacity),
          static_cast<std::int64_t>(space.available)};
}

bool has_users(const frontend::client_context& client) {
  const auto table = client.node().access.users->table();
  return std::ranges::any_of(
      table->all(), [](const user* each) { return !each->is_removed && !each->is_inherited; });
}

void add_acls(const std::string& user, const grant& granted, std::set<acl>& to) {
  using enum acl_operation;
  const auto add = [&](acl_resource resource, const std::string& pattern,
                       std::initializer_list<acl_operation> operations) {
    for (const auto each : operations)
      to.insert(acl_of(user, each, resource, pattern));
  };
  switch (granted.what) {
  case verb::publish:
    return add(acl_resource::topic, granted.topic, {write});
  case verb::consume:
    add(acl_resource::group, granted.group, {read});
    return add(acl_resource::topic, granted.topic, {read});
  case verb::look:
    return add(acl_resource::topic, granted.topic, {describe, describe_configs});
  case verb::manage:
    return add(acl_resource::topic, granted.topic, {create, remove, alter, alter_configs});
  case verb::backup:
    return add(acl_resource::cluster, "kafka-cluster", {cluster_action});
  case verb::administer:
    add(acl_resource::topic, "*", {all});
    add(acl_resource::group, "*", {all});
    return add(acl_resource::cluster, "kafka-cluster", {all});
  }
}

} // namespace

std::string log_directory_for(const frontend::client_context& client) {
  std::error_code why;
  return client.may(need{need::kind::oversee})
             ? std::filesystem::absolute(client.node().data_dir(), why).string()
             : "/";
}

frontend::task<> handle_describe_log_dirs(exchange& call) {
  const auto named = read_named_partitions(call.in);
  if (!call.in.good())
    co_return;
  const auto wanted = set_of(named.value_or(described_topics{}));
  resolved_list views;
  call_batch calls{call.client};
  calls.add(model::resolve_topics_request{}, [&call, &views](const result<resolved_list>& answer) {
    if (answer)
      views = *answer;
    else
      call.unanswerable = answer.error().detail;
  });
  co_await calls.run();
  const auto& node = call.client.node();
  std::erase_if(views, [&node](const auto& each) { return !is_visible(node, each->name); });
  auto directory = directory_for(call.client);
  for (const auto& view : views) {
    described_topic topic{view->name};
    for (std::uint32_t number = 0; number < view->partitions.size(); ++number) {
      const auto index = static_cast<std::int32_t>(number);
      if (named && !wanted.contains({view->name, index}))
        continue;
      if (view->partitions[number].node == node.name()) {
        calls.add(usage_call(view->name, index),
                  [&topic, index](const result<found_offset>& found) {
                    if (found)
                      topic.partitions.push_back(
                          {index, error::none, static_cast<std::int64_t>(found->bytes)});
                  });
      } else if (const auto bytes = replica_bytes(node.data(), {view->id, number})) {
        topic.partitions.push_back({index, error::none, *bytes});
        co_await call.client.on().sleep(no_delay); // the loop serves others between reads
      }
    }
    co_await calls.run();
    std::ranges::sort(topic.partitions, {}, &described_partition::index);
    if (!topic.partitions.empty())
      directory.topics.push_back(std::move(topic));
  }
  write_log_dirs(call.out, directory);
}

frontend::task<> handle_describe_producers(exchange& call) {
  auto topics = read_named_partitions(call.in).value_or(described_topics{});
  if (!call.in.good())
    co_return;
  call_batch calls{call.client};
  std::size_t count = 0;
  for (auto& topic : topics)
    for (auto& each : topic.partitions)
      calls.add(usage_call(topic.name, each.index),
                [&each, &count](const result<found_offset>& answer) {
                  if (!answer) {
                    each.code = read_error_of(answer.error().code);
                    return;
                  }
                  const auto& found = answer->producers;
                  count += found.size();
                  if (count > described_producers_max) {
                    each.code = error::invalid_request;
                    return;
                  }
                  for (const auto& producer : found)
                    each.producers.push_back({static_cast<std::int64_t>(producer.id),
                                              static_cast<std::int32_t>(producer.epoch.value),
                                              static_cast<std::int32_t>(producer.last_sequence),
                                              producer.last_used.time_since_epoch().count()});
                });
  co_await calls.run();
  write_producers(call.out, topics);
}

/// Others than administrators see only their own grants.
frontend::task<> handle_describe_acls(exchange& call) {
  const frontend::pending<result<frontend::user_list>> listed{call.client.on()};
  call.client.list_users(listed.callback());
  const auto found = co_await listed;
  status outcome;
  std::set<acl> all;
  if (!found)
    outcome = status_of(found.error());
  else if (!has_users(call.client))
    outcome = {error::security_disabled, "there are no users: add one with `waybill user add`"};
  else
    for (const auto& each : found->users)
      for (const auto& granted : each.record.grants)
        add_acls(each.record.name, granted, all);
  answer_describe_acls(call.in, call.out, outcome, all);
}

frontend::task<> handle_change_acls(exchange& call) {
  const status refusal{has_users(call.client) ? error::policy_violation : error::security_disabled,
                       "Waybill has grants instead of ACLs: change them with `waybill user set`"};
  if (api{call.asked.api_key} == api::create_acls)
    answer_create_acls(call.in, call.out, refusal);
  else
    answer_delete_acls(call.in, call.out, refusal);
  co_return;
}

} // namespace waybill::kafka
