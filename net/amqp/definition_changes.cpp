// Checks what AMQP's parser would have checked, and turns refusals into failures.
#include "net/amqp/definition_changes.hpp"

#include "net/amqp/declaring.hpp"
#include "net/amqp/vhost_handler.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::size_t changed_at_once_max = 1'000;

enum class change_kind : std::uint8_t { declare, remove };

failure failure_of(const refusal& why) {
  switch (why.code) {
  case reply::connection_forced:
    return {ec::overloaded, why.words};
  case reply::access_refused:
    return {ec::not_allowed, why.words};
  case reply::not_found:
    return {ec::not_found, why.words};
  case reply::internal_error:
    return {ec::internal, why.words};
  default:
    return {ec::bad_argument, why.words};
  }
}

result<void> check_definitions(const model::amqp_definitions& all, change_kind how) {
  // Each takes effect at once, so a wrong order could drop messages that the whole set keeps.
  if (all.policies.size() > 1)
    return failure{ec::bad_argument, "a call can change only one policy; `waybill apply` sets "
                                     "several in a safe order"};
  if (std::max({all.exchanges.size(), all.queues.size(), all.bindings.size(), all.vhosts.size()}) >
      changed_at_once_max)
    return too_many("definitions of one kind", changed_at_once_max);
  // An empty name would mean the channel's last queue, or one that the node names.
  const auto is_name = [](const std::string& name) {
    return !name.empty() && name.size() <= short_text_max;
  };
  const bool removes = how == change_kind::remove;
  bool is_valid = true;
  for (const auto& each : all.exchanges)
    is_valid = is_valid && is_name(each.name) &&
               (removes || (is_name(each.type) && is_table(each.arguments)));
  for (const auto& each : all.queues)
    is_valid = is_valid && is_name(each.name) &&
               (removes || (!each.exclusive && is_table(each.arguments)));
  for (const auto& each : all.bindings)
    is_valid = is_valid && is_name(each.source) && is_name(each.destination) &&
               each.routing_key.size() <= short_text_max && is_table(each.arguments);
  if (is_valid)
    return {};
  return failure{ec::bad_argument,
                 "a name must have 1 to 255 bytes, a routing key at most 255, and "
                 "arguments must be a field table; a queue cannot be exclusive"};
}

/// A policy reaches every queue of its host, and may send their messages to any exchange there.
std::vector<need> needs_for_policy(const model::amqp_policy_definition& what, change_kind how) {
  const auto everything = plain_topic_of(what.vhost, "*");
  std::vector<need> all{{need::kind::manage, everything}};
  if (how == change_kind::declare && (find_field(what.definition, "dead-letter-exchange") ||
                                      find_field(what.definition, "dead-letter-routing-key") ||
                                      find_field(what.definition, "alternate-exchange")))
    all.push_back({need::kind::publish, everything});
  if (how == change_kind::declare &&
      find_text(what.definition, "dead-letter-exchange") == topics_exchange &&
      what.vhost == default_vhost) // it reaches the topics of other hosts too
    all.push_back({need::kind::publish, "waybill.*"});
  return all;
}

class definition_changer {
public:
  definition_changer(broker& all, frontend::client_context& client, change_kind how)
      : all_{all}, client_{client}, how_{how} {}

  /// Of deletions.
  bool if_empty = false, if_unused = false;

  template <class Definition>
  [[nodiscard]] task<result<void>> change_each(const std::vector<Definition>& definitions) {
    for (const auto& each : definitions) {
      auto changed = co_await change(each);
      if (!changed)
        co_return changed;
    }
    co_return result<void>{};
  }

private:
  [[nodiscard]] bool declares() const { return how_ == change_kind::declare; }
  [[nodiscard]] std::string words(const char* kind, const std::string& name) const {
    return kind + std::string{declares() ? " declare " : " delete "} + escaped(name);
  }
  [[nodiscard]] std::shared_ptr<frontend::access_line> begin_line(const std::string& what,
                                                                  std::string_view vhost) const {
    return client_.begin_line("amqp " + what +
                              (vhost == default_vhost ? "" : " in " + escaped(vhost)));
  }

  [[nodiscard]] task<result<void>> permit(std::vector<need> needs) {
    const pending<result<void>> answer{all_.on()};
    client_.authorize(std::move(needs), answer.callback());
    co_return co_await answer;
  }

  /// AMQP logs only the changes of named users, but administrative changes are all logged.
  template <class Method>
  [[nodiscard]] task<result<void>> serve(std::string vhost, Method method, std::string logged) {
    if (all_.view()->find_vhost(vhost) == entity_id{}) {
      const auto known = co_await all_.catch_up();
      if (known != freshness::fresh)
        co_return catalog::out_of_step();
      if (all_.view()->find_vhost(vhost) == entity_id{})
        co_return no_vhost(vhost);
    }
    client_scope scope{all_, client_};
    scope.vhost = vhost;
    channel_scope channel{scope, channel_number{1}};
    declaring methods{channel};
    const auto why = co_await methods.serve(method);
    const auto outcome = why ? result<void>{failure_of(*why)} : result<void>{};
    if (!client_.has_name() && !logged.empty())
      begin_line(logged, vhost)->answered(outcome ? nullptr : &outcome.error());
    co_return outcome;
  }

  [[nodiscard]] task<result<void>> change(const model::exchange_definition& what) {
    const auto logged = words("exchange", what.name);
    if (!declares())
      return serve(what.vhost,
                   exchange_delete{.name = what.name, .if_unused = if_unused, .no_wait = true},
                   logged);
    return serve(what.vhost,
                 exchange_declare{what.name, what.type, false, what.durable, what.auto_delete,
                                  what.internal, true, what.arguments},
                 logged);
  }

  [[nodiscard]] task<result<void>> change(const model::queue_definition& what) {
    if (!declares())
      return serve(
          what.vhost,
          queue_delete{
              .name = what.name, .if_unused = if_unused, .if_empty = if_empty, .no_wait = true},
          words("queue", what.name));
    return serve(what.vhost, // the creation of its topic is logged
                 queue_declare{what.name, false, what.durable, false, what.auto_delete, true,
                               what.arguments},
                 {});
  }

  [[nodiscard]] task<result<void>> change(const model::binding_definition& what) {
    return serve(what.vhost,
                 binding_change{declares(), !what.to_exchange, what.destination, what.source,
                                what.routing_key, true, what.arguments},
                 (declares() ? "bind " : "unbind ") + escaped(what.source) + " to " +
                     escaped(what.destination) + " by " + escaped(what.routing_key));
  }

  [[nodiscard]] task<result<void>> change(const model::vhost_definition& what) {
    if (declares() && what.name == default_vhost && what.default_queue_type.empty())
      co_return result<void>{};
    const std::vector<need> needs(1);
    auto outcome = co_await permit(needs);
    if (!outcome)
      co_return outcome;
    const auto line = begin_line(words("vhost", what.name), default_vhost);
    const auto how = if_empty ? vhost_removal::if_empty : vhost_removal::with_queues;
    if (declares())
      outcome = co_await all_.at_home(all_.vhosts.create(what.name, what.default_queue_type));
    else
      outcome = co_await all_.at_home(all_.vhosts.remove(what.name, how, client_.asker_name()));
    line->answered(outcome ? nullptr : &outcome.error());
    co_return outcome;
  }

  [[nodiscard]] task<result<void>> change(const model::amqp_policy_definition& what) {
    const auto* const target = std::ranges::find(policy_target_names, what.apply_to);
    if (declares() && target == policy_target_names.end())
      co_return failure{ec::bad_argument, "a policy must apply to all, queues, exchanges, "
                                          "classic_queues, quorum_queues or streams"};
    auto outcome = co_await permit(needs_for_policy(what, how_));
    if (!outcome)
      co_return outcome;
    const auto line = begin_line(words("policy", what.name), what.vhost);
    const policy_record record{.name = what.name,
                               .vhost = what.vhost,
                               .pattern = what.pattern,
                               .target =
                                   static_cast<policy_target>(target - policy_target_names.begin()),
                               .priority = what.priority,
                               .definition = what.definition};
    const auto expected = what.converts ? stored_policy::same
                          : what.if_new ? stored_policy::same_or_none
                                        : stored_policy::any;
    if (declares())
      outcome = co_await all_.at_home(all_.vhosts.set_policy(record, expected));
    else
      outcome = co_await all_.at_home(all_.vhosts.remove_policy(what.vhost, what.name));
    line->answered(outcome ? nullptr : &outcome.error());
    co_return outcome;
  }

  broker& all_;
  frontend::client_context& client_;
  const change_kind how_;
};

} // namespace

task<result<void>> declare_all(broker& all, frontend::client_context& client,
                               const model::amqp_definitions& definitions) {
  definition_changer changer{all, client, change_kind::declare};
  auto outcome = check_definitions(definitions, change_kind::declare);
  if (outcome)
    outcome = co_await changer.change_each(definitions.vhosts);
  if (outcome)
    outcome = co_await changer.change_each(definitions.policies);
  if (outcome)
    outcome = co_await changer.change_each(definitions.exchanges);
  if (outcome)
    outcome = co_await changer.change_each(definitions.queues);
  if (outcome)
    outcome = co_await changer.change_each(definitions.bindings);
  co_return outcome;
}

task<result<void>> delete_all(broker& all, frontend::client_context& client,
                              const model::delete_amqp_request& request) {
  const auto& definitions = request.definitions;
  definition_changer changer{all, client, change_kind::remove};
  changer.if_empty = request.if_empty;
  changer.if_unused = request.if_unused;
  auto outcome = check_definitions(definitions, change_kind::remove);
  if (outcome)
    outcome = co_await changer.change_each(definitions.bindings);
  if (outcome)
    outcome = co_await changer.change_each(definitions.queues);
  if (outcome)
    outcome = co_await changer.change_each(definitions.exchanges);
  if (outcome)
    outcome = co_await changer.change_each(definitions.policies);
  if (outcome)
    outcome = co_await changer.change_each(definitions.vhosts);
  co_return outcome;
}

} // namespace waybill::amqp
