// Grants, membership, and the administration of groups.
#include "net/kafka/group_service.hpp"

#include "net/kafka/group_handler.hpp"
#include "net/kafka/topic_names.hpp"
#include "net/kafka/transaction_calls.hpp"

namespace waybill::kafka {

struct group_service::impl : group_host {
  using group_host::group_host;
};

group_service::group_service(frontend::loop& home, const broker_list& brokers)
    : impl_{std::make_unique<impl>(home, brokers)} {}

group_service::~group_service() = default;

frontend::task<response> group_service::handle(request asked) {
  const auto key = static_cast<api>(asked.api_key);
  reader in{asked.body.view(), asked.format, topics_of(asked.client->node())};
  group_handler handler{*impl_, asked, read_group_request(key, in)};
  if (!in.good())
    co_return std::nullopt;
  co_return co_await handler.respond(key);
}

frontend::task<response> group_handler::respond(api key) {
  auto& groups = parsed_.groups;
  switch (key) {
  case api::find_coordinator:
    co_await find_coordinators();
    break;
  case api::join_group:
  case api::sync_group:
    co_await join_or_sync(key);
    break;
  case api::heartbeat:
  case api::leave_group:
    co_await heartbeat_or_leave(key);
    break;
  case api::offset_commit:
    co_await commit_offsets(groups.front());
    write_offset_commit(out_, groups.front());
    break;
  case api::txn_offset_commit:
    co_await hold_offsets(groups.front());
    if (groups.front().code != error::network_exception)
      write_txn_offset_commit(out_, groups.front());
    break;
  case api::offset_fetch:
    for (auto& each : groups)
      co_await fetch_offsets(each);
    write_offset_fetch(out_, groups);
    break;
  case api::offset_delete:
    co_await delete_offsets(groups.front());
    write_offset_delete(out_, groups.front());
    break;
  case api::describe_groups:
    co_await describe_groups();
    break;
  case api::list_groups:
    co_await list_groups();
    break;
  case api::delete_groups:
    for (auto& each : groups)
      each.code = co_await delete_group(each.id);
    write_delete_groups(out_, groups);
    break;
  default:
    co_return std::nullopt;
  }
  co_return out_.take();
}

bool group_handler::may_somewhere(need::kind what, const std::string& name) const {
  const auto& users = *client_.node().access.users;
  const auto table = users.table();
  const auto* const record = standing_of(*table, users.how(), client_.who(), tls::time_now());
  return record && std::ranges::any_of(record->grants, [&](const grant& each) {
           return allows({&each, 1}, {what, each.topic, name}); // a pattern matches itself
         });
}

bool group_handler::may_see(const group_state& group) const {
  const auto name = group_name_of(group.id);
  if (group.topics.empty())
    return may_somewhere(need::kind::see_group, name);
  return std::ranges::any_of(group.topics, [&](const std::string& topic) {
    return client_.may(need{need::kind::see_group, topic, name});
  });
}

frontend::task<bool> group_handler::is_granted(need what) {
  const auto holds = [&] {
    return what.topic.empty() ? may_somewhere(what.what, what.group) : client_.may(what);
  };
  if (holds())
    co_return true;
  if (!std::exchange(has_refused_, true)) {
    const frontend::pending<bool> confirmed{client_.on()};
    client_.authorize({what}, [confirmed](const result<void>&) { confirmed.give(true); });
    co_await confirmed;
  }
  co_return holds();
}

frontend::task<> group_handler::find_coordinators() {
  std::vector<found_coordinator> all;
  for (const auto& each : parsed_.groups) {
    auto& found = all.emplace_back(found_coordinator{each.id});
    if (parsed_.key_type == 1) {
      auto lookup = find_home(client_, host_.brokers(), each.id);
      found = co_await lookup;
    } else if (parsed_.key_type != 0) {
      found.outcome = {error::invalid_request,
                       "only consumer groups and transactions have coordinators"};
    } else if (const auto node = host_.coordinator_of(each.id)) {
      found.node = *node;
    } else {
      found.outcome = {error::coordinator_not_available, "the node is starting; try again"};
    }
    if (found.outcome.is_ok() && found.node.host.empty())
      found.node.host = asked_.dialled_host;
  }
  write_find_coordinator(out_, all);
}

frontend::task<error> group_handler::call_as_member(group_call& call) {
  call.group = parsed_.groups.front().id;
  call.member = std::move(parsed_.member);
  call.member.joining.client_id = asked_.client_id;
  call.member.joining.address = client_.address();
  call.member.joining.user = client_.who().user;
  const need membership{need::kind::consume, {}, group_name_of(call.group)};
  const bool is_allowed = co_await is_granted(membership);
  if (!is_allowed)
    co_return error::group_authorization_failed;
  const auto code = co_await host_.run(client_.on(), call);
  co_return code == error::group_id_not_found ? error::unknown_member_id : code;
}

frontend::task<> group_handler::join_or_sync(api key) {
  group_call call{key == api::join_group ? group_call::kind::join : group_call::kind::sync};
  auto code = co_await call_as_member(call);
  auto& member = call.member;
  if (!call.response.member_id.empty())
    member.from.id = call.response.member_id;
  // Already at the join, because clients report only that request's errors to the application.
  if (code == error::none && call.response.protocol_type == consumer_protocol) {
    member.joining.assignment = call.response.assignment;
    for (const auto& name : member.joining.topics())
      if (const auto topic = client_.node().topic_for_kafka(name);
          is_valid_name(topic) &&
          client_.may(need{need::kind::consume, topic, group_name_of(call.group)}))
        call.topics.insert(topic);
    call.what = group_call::kind::attach;
    code = co_await host_.run(client_.on(), call);
  }
  if (code != error::none)
    call.response = {code, member.from.id};
  (key == api::join_group ? write_join_group : write_sync_group)(out_, call.response);
}

frontend::task<> group_handler::heartbeat_or_leave(api key) {
  group_call call{key == api::heartbeat ? group_call::kind::heartbeat : group_call::kind::leave};
  call.leaving = std::move(parsed_.leaving);
  const auto code = co_await call_as_member(call);
  if (key == api::heartbeat)
    co_return write_heartbeat(out_, code);
  if (code != error::none)
    for (auto& each : call.leaving)
      each.code = code;
  write_leave_group(out_, code == error::unknown_member_id ? error::none : code, call.leaving);
}

frontend::task<bool> group_handler::survey() {
  if (!survey_)
    survey_ = co_await host_.surveys().fresh(client_.on());
  co_return survey_->has_answer;
}

group_state group_handler::surveyed_state(const std::string& id) const {
  const auto& found = survey_->groups.at(group_name_of(id));
  return {.id = id,
          .protocol_type = std::string{consumer_protocol},
          .topics = found.topics,
          .phase = found.has_native_consumers ? group_phase::stable : group_phase::empty};
}

frontend::task<error> group_handler::look_up(group_call& call) {
  const need sight{need::kind::see_group, {}, group_name_of(call.group)};
  const bool is_allowed = co_await is_granted(sight);
  if (!is_allowed)
    co_return error::group_authorization_failed;
  const auto code = co_await host_.run(client_.on(), call);
  if (code == error::group_id_not_found) {
    const bool is_surveyed = co_await survey();
    if (!is_surveyed)
      co_return error::coordinator_load_in_progress;
    if (!survey_->groups.contains(sight.group))
      co_return code;
    call.state = surveyed_state(call.group);
  } else if (code != error::none) {
    co_return code;
  }
  co_return may_see(call.state) ? error::none : error::group_authorization_failed;
}

frontend::task<> group_handler::describe_groups() {
  std::vector<described_group> all;
  for (const auto& each : parsed_.groups) {
    group_call call{.group = each.id};
    auto code = error::invalid_request;
    if (response_bytes_left_ > 0)
      code = co_await look_up(call);
    response_bytes_left_ -= static_cast<std::int64_t>(call.state.bytes());
    auto& described = all.emplace_back();
    if (code == error::none)
      described = {std::move(call.state), true};
    else if (code != error::group_id_not_found)
      described.code = code;
    described.state.id = each.id;
  }
  write_describe_groups(out_, parsed_, all);
}

/// Clients ask every broker, so each lists only the groups that it coordinates.
frontend::task<> group_handler::list_groups() {
  const bool is_surveyed = co_await survey();
  if (!is_surveyed || !host_.coordinator_of({}))
    co_return write_list_groups(out_, error::coordinator_load_in_progress, {});
  auto all = host_.all_recorded();
  for (const auto& [name, each] : survey_->groups)
    if (!host_.recorded(name))
      all.push_back(surveyed_state(name));
  std::erase_if(all, [this](const group_state& each) {
    return !parsed_.lists(each.phase) || !host_.coordinates(each.id) || !may_see(each);
  });
  write_list_groups(out_, error::none, all);
}

frontend::task<error> group_handler::delete_group(std::string id) {
  const auto name = group_name_of(id);
  group_call call{.group = id};
  auto code = co_await look_up(call);
  if (code != error::none)
    co_return code;
  const bool is_surveyed = co_await survey();
  if (!is_surveyed)
    co_return error::coordinator_load_in_progress;
  const bool has_record = host_.recorded(id).has_value();
  call.topics = has_record ? call.state.topics : topic_names{};
  if (const auto found = survey_->groups.find(name); found != survey_->groups.end())
    call.topics.merge(topic_names{found->second.kafka_topics});
  if (!has_record && call.topics.empty()) // a native group
    co_return error::inconsistent_group_protocol;
  const auto line = client_.begin_line("group delete " + name);
  auto managed = call.topics;
  managed.emplace();
  for (const auto& topic : managed) {
    const need management{need::kind::manage, topic};
    const bool is_allowed = co_await is_granted(management);
    if (!is_allowed) {
      const auto why = not_granted(client_.who().user, management);
      line->answered(&why);
      co_return error::group_authorization_failed;
    }
  }
  call.what = group_call::kind::remove;
  call.user = client_.asker_name();
  code = co_await host_.run(client_.on(), call);
  const failure why{ec::bad_argument, code == error::non_empty_group
                                          ? "the group has members"
                                          : "the group's coordinator or a leader is unavailable"};
  line->answered(code == error::none ? nullptr : &why);
  co_return code;
}

} // namespace waybill::kafka
