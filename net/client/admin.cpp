// The administrative calls that are one request, or nearly.
#include "net/client/ask.hpp"

#include "storage/model/group_settings.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

/// Restarts within one call. An audit that is broken off this often would be broken off again.
constexpr int audits_begun_max = 5;

/// `setGroup` would pass over these.
bool needs_configure_group(const policy_change& change) {
  bool is_needed = !change.further.empty();
  for_each_group_setting([&](const auto& setting) {
    is_needed = is_needed || (!setting.terms.is_basic && setting.in(change).has_value());
  });
  return is_needed;
}

/// The contract reads negative values as "unchanged", so such a mistake would pass in silence.
void check_retention(const retention_change& change) {
  if ((change.keep && change.keep->count() < 0) || (change.age && change.age->count() < 0) ||
      (change.bytes && *change.bytes > INT64_MAX) || (change.trash && change.trash->count() < 0))
    throw client_error{
        {ec::bad_argument,
         "a topic's keep, age, bytes and trash must be 0 (off) or more, and fit in 63 bits"}};
}

/// Whether a node of release 0.3.0 would store one of them, and not obey it.
bool has_newer_setting(const std::map<std::string, std::string>& configs) {
  return std::ranges::any_of(configs, [](const auto& each) {
    const auto& key = each.first;
    return key.starts_with("waybill.") || key.starts_with("retention.") || key == "cleanup.policy";
  });
}

/// @param gone counts as success if an earlier attempt, whose answer was lost, may have caused it
void send_deletion(admin_api& api, const model::any_request& request, ec gone) {
  const auto [answer, was_repeated] = api.send(request);
  if (!answer && !(was_repeated && answer.error().code == gone))
    throw client_error{answer.error()};
}

updated_user change_user(admin_api& api, model::change_user_request request) {
  // A negative duration must not turn into "for ever".
  if (auto& token = request.update.token; token && token->lasts < milliseconds{0})
    token->lasts = milliseconds{1};
  const auto [answer, was_repeated] = api.send(model::erased(std::move(request)));
  if (answer)
    return answer_as<updated_user>(*answer);
  auto why = answer.error();
  if (was_repeated && !retry_can_help(why.code))
    why.detail += " (an earlier attempt, whose response was lost, may have succeeded)";
  throw client_error{why};
}

/// An item of a routine cause may grow meanwhile, so this ends with as many as were listed.
restored_item restore_in_steps(admin_api& api, model::restore_item_request request,
                               const trash_item_info& listed) {
  const auto count = listed.messages + listed.dead_letters;
  auto step = ask(api, request);
  auto all = step.done;
  while (step.has_more &&
         (count == 0 || all.may_repeat || all.messages + all.dead_letters < count)) {
    request.from = step.next;
    step = ask_further(api, request);
    all.messages += step.done.messages;
    all.dead_letters += step.done.dead_letters;
  }
  return all;
}

} // namespace

void check_policy(const policy_change& change) {
  const auto refuse = [](const char* why) { throw client_error{{ec::bad_argument, why}}; };
  if (change.lease && change.lease->count() <= 0)
    refuse("a lease must be longer than 0 ms");
  if (change.attempts_max && *change.attempts_max == 0)
    refuse("there must be at least 1 attempt");
  if ((change.delay && change.delay->count() < 0) ||
      (change.delay_max && change.delay_max->count() < 0))
    refuse("a delay must not be negative");
  if (change.factor && !(*change.factor >= 1))
    refuse("the backoff factor must be 1 or more");
  if (change.jitter && !(*change.jitter >= 0 && *change.jitter <= 1))
    refuse("the jitter must be a fraction from 0 to 1");
  if (change.expires && change.expires->count() < 0)
    refuse("a group's expiry must be 0 (never) or more");
  if (change.max_length > no_length_limit || change.max_bytes > no_length_limit)
    refuse("a length limit must fit in 63 bits");
  if (change.priorities > priority_max)
    refuse("the highest priority must be from 0 (none) to 255");
  if (change.fail_for && change.fail_for->count() < 0)
    refuse("a group's fail-for must not be negative");
  if (const auto why = bad_further_setting(change))
    throw client_error{*why};
}

void configure_group(admin_api& api, const model::configure_group_request& request) {
  check_policy(request.policy);
  if (!newer_group_setting(request.policy).empty())
    ask(api, model::set_group_settings_request{request});
  else
    ask(api, request);
}

std::shared_ptr<void> answer_or_throw(model::any_answer answer) {
  if (!answer)
    throw client_error{answer.error()};
  return *std::move(answer);
}

// ---- Topics -------------------------------------------------------------------------------------

void admin_api::create_topic(const std::string& name, std::uint32_t partitions,
                             const retention_change& retention, const replication_choice& kept,
                             const kafka_topic_options& kafka) {
  check_retention(retention);
  const model::create_topic_request request{name, partitions, retention, kept};
  const auto [answer, was_repeated] = send(
      has_newer_setting(kafka.configs)
          ? model::erased(model::create_topic_with_settings_request{{request, kafka}})
      : retention.trash ? model::erased(model::create_topic_with_trash_request{{request, kafka}})
      : kafka == kafka_topic_options{}
          ? model::erased(request)
          : model::erased(model::create_topic_with_request{request, kafka}));
  if (answer)
    return;
  // An earlier attempt, whose answer was lost, may have created it.
  if (answer.error().code != ec::topic_exists || !was_repeated ||
      describe_topic(name).partitions.size() != partitions)
    throw client_error{answer.error()};
}

void admin_api::set_topic(const std::string& name, const retention_change& change) {
  check_retention(change);
  if (change.trash)
    ask(*this, model::set_topic_with_trash_request{{name, change}});
  else
    ask(*this, model::set_topic_request{name, change});
}

void admin_api::grow_topic(const std::string& name, const growth_options& growth) {
  ask(*this, model::grow_topic_request{name, growth});
}

void admin_api::release_producer(const std::string& topic, const std::string& producer) {
  const auto [answer, was_repeated] =
      send(model::erased(model::release_producer_request{topic, producer}));
  // An earlier attempt, whose answer was lost, may have released it.
  if (!answer && (answer.error().code != ec::not_found || !was_repeated))
    throw client_error{answer.error()};
}

void admin_api::set_kafka_options(const std::string& name, const kafka_topic_change& change) {
  if (has_newer_setting(change.configs))
    ask(*this, model::set_topic_settings_request{{name, change}});
  else
    ask(*this, model::set_kafka_options_request{name, change});
}

void admin_api::set_replicas(const std::string& name, std::uint32_t replicas, bool allow_single) {
  if (replicas == 0) // the contract reads that as "leave it as it is"
    throw client_error{{ec::bad_argument, "a partition must have at least one replica"}};
  ask(*this, model::set_topic_request{name, {}, replicas, allow_single});
}

std::vector<topic_info> admin_api::list_topics() {
  return ask(*this, model::list_topics_request{});
}

topic_info admin_api::describe_topic(const std::string& name) {
  return ask(*this, model::describe_topic_request{name});
}

void admin_api::delete_topic(const std::string& name) {
  send_deletion(*this, model::erased(model::delete_topic_request{name}), ec::unknown_topic);
}

void admin_api::delete_topic(const std::string& name, disposal how) {
  if (how == disposal::to_trash)
    return delete_topic(name);
  send_deletion(*this, model::erased(model::delete_topic_permanently_request{{name}}),
                ec::unknown_topic);
}

bool admin_api::close_if_empty(const std::string& topic, std::uint32_t partition) {
  return ask(*this, model::close_if_empty_request{topic, partition}).now ==
         model::close_outcome::state::closed;
}

purged admin_api::purge_topic(const std::string& topic, std::uint32_t partition,
                              const purge_choice& what) {
  auto before = what.before;
  if (!before && !what.only_look) // the call may be repeated, and more may come meanwhile
    before = purge_topic(topic, partition, {what.group, {}, true}).before;
  const model::purge_topic_request request{
      topic, partition, what.group, before.value_or(message_offset{UINT64_MAX}), what.only_look};
  return what.how == disposal::permanent
             ? ask(*this, model::purge_topic_permanently_request{request})
             : ask(*this, request);
}

// ---- Groups -------------------------------------------------------------------------------------

std::vector<group_info> admin_api::list_groups(const std::string& topic) {
  return ask(*this, model::list_groups_request{topic});
}

void admin_api::set_group(const std::string& topic, const std::string& group,
                          const policy_change& change) {
  if (needs_configure_group(change))
    return configure_group(*this, {topic, group, change});
  check_policy(change);
  ask(*this, model::set_group_request{topic, group, change});
}

void admin_api::ensure_group(const std::string& topic, const std::string& group,
                             const policy_change& change) {
  if (!change.filter)
    return set_group(topic, group, change);
  configure_group(*this, {.topic = topic, .group = group, .policy = change, .keep_filter = true});
}

void admin_api::saw_dropped(const std::string& topic, const std::string& group) {
  ask(*this, model::saw_dropped_request{topic, group});
}

void admin_api::delete_group(const std::string& topic, const std::string& group) {
  send_deletion(*this, model::erased(model::delete_group_request{topic, group}), ec::unknown_group);
}

void admin_api::delete_group(const std::string& topic, const std::string& group, disposal how) {
  if (how == disposal::to_trash)
    return delete_group(topic, group);
  send_deletion(*this, model::erased(model::delete_group_permanently_request{{topic, group}}),
                ec::unknown_group);
}

sought admin_api::seek_group(const std::string& topic, const std::string& group,
                             std::uint32_t partition, const seek_to& target) {
  model::seek_group_request request{topic, group, partition, {}, {}, target.for_good};
  (target.only_look ? request.dry_run_target : request.target) = target;
  return ask(*this, std::move(request));
}

std::vector<group_finding> admin_api::explain_group(const std::string& topic,
                                                    const std::string& group) {
  return ask(*this, model::explain_group_request{topic, group});
}

// ---- The trash ----------------------------------------------------------------------------------

trash_listing admin_api::list_trash(const std::string& topic) {
  return ask(*this, model::list_trash_request{topic});
}

restored_item admin_api::restore(const trash_item_info& item, const restore_choice& how) {
  if (item.partition)
    return restore_in_steps(*this, {item.topic, item.group, *item.partition, item.number, {}, how},
                            item);
  const auto [answer, was_repeated] =
      send(model::erased(model::restore_topic_request{item.topic, topic_id{item.number}, how}));
  if (answer)
    return answer_as<model::restore_step>(*answer).done;
  // An earlier attempt, whose answer was lost, may have restored it.
  if (was_repeated && answer.error().code == ec::not_found)
    for (const auto& each : list_topics())
      if (each.id == item.number) {
        restored_item back{each.name, item.messages, item.dead_letters};
        if (item.kind == "queue")
          back.missing.emplace_back("The node's answer was lost, so it is unknown whether all of "
                                    "the queue's bindings have come back: check them.");
        return back;
      }
  throw client_error{answer.error()};
}

emptied_trash admin_api::empty_trash(const std::string& topic) {
  return ask(*this, model::empty_trash_request{topic});
}

std::vector<topic_info> admin_api::list_topics_with_trash() {
  return ask(*this, model::list_all_topics_request{});
}

// ---- Audits and traces --------------------------------------------------------------------------

partition_books admin_api::audit(const std::string& topic, std::uint32_t partition,
                                 const std::string& node,
                                 const std::function<void(const audit_progress&)>& told) {
  std::uint64_t number = 0;
  for (int begun = 0; begun <= audits_begun_max;) {
    auto state = ask(*this, model::audit_request{topic, partition, node, number});
    if (state.books)
      return *std::move(state.books);
    if (!state.running)
      throw client_error{
          {ec::internal, "the node sent a type of response that this library does not know"}};
    begun += std::exchange(number, state.running->number) == state.running->number ? 0 : 1;
    if (told)
      told(state.running->read);
  }
  throw client_error{
      {ec::timed_out, "the audit of partition " + std::to_string(partition) + " of topic \"" +
                          topic + "\" was interrupted " + std::to_string(audits_begun_max) +
                          " times: its leader keeps changing, or a disk does not respond"}};
}

std::vector<node_edges> admin_api::audit_edges() {
  std::vector<node_edges> all;
  for (const auto& each : ask(*this, model::audit_edges_request{}))
    all.push_back(model::edges_of(each));
  return all;
}

message_trace admin_api::trace(const std::string& topic, std::uint32_t partition,
                               message_offset offset) {
  return ask(*this, model::trace_request{topic, partition, offset});
}

key_search admin_api::find_messages(const std::string& topic, std::uint32_t partition,
                                    const std::string& key, std::uint32_t most, log_index before) {
  return ask(*this, model::find_messages_request{topic, partition, key, most, before});
}

// ---- The cluster --------------------------------------------------------------------------------

std::vector<node_info> admin_api::list_nodes() { return ask(*this, model::list_nodes_request{}); }

node_stats admin_api::stats(memory_peak peak) {
  return ask(*this, model::node_stats_request{peak == memory_peak::reset});
}

alarm_list admin_api::alarms() { return ask(*this, model::alarms_request{}); }

amqp_info admin_api::describe_amqp() { return ask(*this, model::describe_amqp_request{}); }

void admin_api::finalize() { ask(*this, model::finalize_request{.dry_run = false}); }

void admin_api::check_finalize() { ask(*this, model::finalize_request{.dry_run = true}); }

void admin_api::move_partition(const std::string& topic, std::uint32_t partition,
                               const std::vector<std::string>& nodes) {
  ask(*this, model::move_partition_request{topic, partition, nodes});
}

forced_info admin_api::force_leader(const std::string& topic, std::uint32_t partition,
                                    const std::string& node) {
  return ask(*this, model::force_leader_request{topic, partition, node});
}

adoption_info admin_api::adopt_copies(const adoption_wish& wish) {
  return ask(*this, model::adopt_request{wish});
}

// ---- Users --------------------------------------------------------------------------------------

user_list admin_api::list_users() { return ask(*this, model::list_users_request{}); }

updated_user admin_api::add_user(const std::string& name, const user_update& with) {
  return change_user(*this, {name, model::change_user_request::action::add, with});
}

updated_user admin_api::set_user(const std::string& name, const user_update& change) {
  return change_user(*this, {name, model::change_user_request::action::set, change});
}

void admin_api::remove_user(const std::string& name) {
  change_user(*this, {name, model::change_user_request::action::remove, {}});
}

void admin_api::set_node_standing(const std::string& node, node_standing how) {
  ask(*this, model::ban_node_request{node, how == node_standing::banned});
}

} // namespace waybill
