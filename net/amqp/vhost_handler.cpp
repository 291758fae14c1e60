// Each host and each policy is one record. A write that meets another's looks at the view again.
#include "net/amqp/vhost_handler.hpp"

#include "net/amqp/rules/deaths.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

/// A queue without a leader gets its policy when it has one again.
constexpr milliseconds policy_awaited{5'000}, policy_checked_every{20};

template <class T>
std::vector<T> values_in_vhost(const topology::by_name<T>& all, const std::string& vhost) {
  std::vector<T> found;
  for (auto each = all.lower_bound(scoped_name{vhost, {}});
       each != all.end() && each->first.first == vhost; ++each)
    found.push_back(each->second);
  return found;
}

failure too_many_in_cluster(const std::string& what, std::size_t most) {
  return {ec::limit_reached,
          "a cluster can have at most " + std::to_string(most) + " " + what + ": delete some"};
}

bool is_vhost_name(std::string_view name) {
  return !name.empty() && name.size() <= short_text_max &&
         std::ranges::none_of(name, [](unsigned char each) { return each < 0x20 || each == 0x7F; });
}

bool says_the_same(const policy_record& one, const policy_record& other) {
  return std::tie(one.pattern, one.target, one.priority, one.definition) ==
         std::tie(other.pattern, other.target, other.priority, other.definition);
}

std::optional<failure> undecided_by(const policy_record& what,
                                    const std::vector<queue_ptr>& queues) {
  const policy_matcher matcher{std::make_shared<const policy_record>(what)};
  for (const auto& each : queues)
    if (const auto applied = matcher.applied_to(*each); applied && applied->is_undecided)
      return failure{ec::bad_argument, "the pattern cannot be matched against " + named(*each) +
                                           " within the match limit: give a simpler one"};
  return std::nullopt;
}

} // namespace

// ---- Virtual hosts ------------------------------------------------------------------------------

task<result<void>> vhost_handler::create(std::string name, std::string default_queue_type) {
  if (!is_vhost_name(name))
    co_return failure{ec::bad_name,
                      "a virtual host's name must have 1 to 255 bytes, and no control characters"};
  if (!default_queue_type.empty() && !is_queue_type(default_queue_type))
    co_return failure{ec::bad_argument, "the default queue type must be classic, quorum or stream"};
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return catalog::out_of_step();
  const auto& view = records_.view();
  for (const auto drawn = catalog::draw_id();;) {
    const bool is_new = view.find_vhost(name) == entity_id{};
    vhost_record wanted{name, is_new ? drawn : view.find_vhost(name)};
    wanted.default_queue_type =
        default_queue_type.empty() ? view.default_queue_type(name) : default_queue_type;
    if (!is_new && wanted.default_queue_type == view.default_queue_type(name))
      co_return result<void>{};
    if (is_new && view.vhosts().size() >= amqp_vhosts_max)
      co_return too_many_in_cluster("virtual hosts", amqp_vhosts_max);
    const auto written = co_await records_.write(vhost_key(name), to_text(wanted));
    if (!written)
      co_return written.error();
  }
}

task<result<void>> vhost_handler::remove_record(std::string key) {
  const std::string nothing;
  while (records_.view().version_of(key) != 0) {
    const auto written = co_await records_.write(key, nothing);
    if (!written)
      co_return written.error();
  }
  co_return result<void>{};
}

/// Exchanges go first, so that publishers get an error and no confirm. Policies go last: until then
/// they may name the dead-letter exchange of a queue.
task<result<void>> vhost_handler::remove_contents(std::string vhost, std::string user) {
  const auto& view = records_.view();
  const auto exchanges = values_in_vhost(view.exchanges(), vhost);
  for (const auto& each : exchanges) {
    result<void> removed;
    if (!each->name.empty() && !is_reserved(each->name))
      removed = co_await exchanges_.remove(each);
    if (!removed)
      co_return removed;
  }
  const close_wish anyway{.if_empty = false};
  const topic_deletion deletion{"vhost-deleted", user};
  const auto queues = values_in_vhost(view.queues(), vhost);
  for (const auto& each : queues) {
    const auto removed = co_await queues_.remove(each, anyway, deletion);
    if (!removed)
      co_return removed.error();
  }
  for (const auto& each :
       exchanges) { // what is left leads from one predeclared exchange to another
    auto unbound = co_await exchanges_.unbind_all(each->id, unbinding::requested);
    if (!unbound)
      co_return unbound;
  }
  const auto policies = values_in_vhost(view.policies(), vhost);
  for (const auto& each : policies) {
    auto removed = co_await remove_record(policy_key(vhost, each.policy()->name));
    if (!removed)
      co_return removed;
  }
  co_return result<void>{};
}

task<result<void>> vhost_handler::remove(std::string name, vhost_removal how, std::string user) {
  if (name == default_vhost)
    co_return failure{ec::bad_argument, "the virtual host / cannot be deleted"};
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return catalog::out_of_step();
  if (const auto queues = values_in_vhost(records_.view().queues(), name);
      how == vhost_removal::if_empty && !queues.empty())
    co_return failure{ec::bad_argument, "the virtual host is not empty: delete " +
                                            named(*queues.front()) + " and any others first"};
  auto removed = co_await remove_contents(name, user);
  if (removed)
    removed = co_await remove_record(vhost_key(name));
  if (removed) // its clients may have declared more meanwhile
    removed = co_await remove_contents(name, user);
  co_return removed;
}

// ---- Policies -----------------------------------------------------------------------------------

/// A leader's node may miss a policy that comes and goes, so what it leaves behind is written
/// first.
task<result<void>> vhost_handler::record_owing(std::string vhost) {
  const auto queues = values_in_vhost(records_.view().queues(), vhost);
  for (const auto& each : queues)
    for (auto now = records_.view().find_queue(vhost, each->name); now && now->begins_owing();
         now = records_.view().find_queue(vhost, each->name)) {
      auto next = *now;
      next.owed_below = queue_record::all_owed;
      const auto written =
          co_await records_.write(queue_key(vhost, next.name), to_text(next), write_wait::view);
      if (!written)
        co_return written.error();
    }
  co_return result<void>{};
}

/// What is noted is true whether or not the change follows, so it may be noted of too many queues.
task<result<void>> vhost_handler::record_before_exchanges(policy_record changed) {
  const auto& view = records_.view();
  const policy_matcher matcher{std::make_shared<const policy_record>(changed)};
  const auto policies = values_in_vhost(view.policies(), changed.vhost);
  const auto may_get_exchange = [&](const queue_record& queue) {
    const auto gives_one = [&queue](const policy_matcher& each) {
      return find_field(each.policy()->definition, "dead-letter-exchange") &&
             each.applied_to(queue);
    };
    if (queue.in_memory || queue.terms.is_stream || queue.terms.dead_letter_exchange ||
        queue.owed_below == queue_record::all_owed || (queue.policy && queue.policy->is_undecided))
      return false;
    return gives_one(matcher) || (queue.policy && queue.policy->name == changed.name &&
                                  std::ranges::any_of(policies, gives_one));
  };
  const auto queues = values_in_vhost(view.queues(), changed.vhost);
  for (const auto& each : queues)
    for (result<bool> written = false; !*written;) {
      const auto now = view.find_queue(each->vhost, each->name);
      if (!now || !may_get_exchange(*now))
        break;
      auto next = *now;
      note_before_exchange(next, wall_now());
      written = co_await records_.write(queue_key(next.vhost, next.name), to_text(next),
                                        write_wait::view);
      if (!written)
        co_return written.error();
    }
  co_return result<void>{};
}

task<> vhost_handler::await_applied(std::string vhost) {
  const auto is_behind = [](const queue_ptr& each) {
    return each->stage == queue_stage::ready && !each->in_memory &&
           each->applied != applied_mark(*each);
  };
  const auto until = bridge_.on().now() + policy_awaited;
  while (bridge_.on().now() < until &&
         std::ranges::any_of(values_in_vhost(records_.view().queues(), vhost), is_behind))
    co_await bridge_.sleep(policy_checked_every);
}

task<result<void>> vhost_handler::set_policy(policy_record what, stored_policy expected) {
  if (const auto why = check_policy(what))
    co_return failure{ec::bad_argument, why->words};
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return catalog::out_of_step();
  const auto& view = records_.view();
  if (const auto why = undecided_by(what, values_in_vhost(view.queues(), what.vhost)))
    co_return *why;
  auto recorded = co_await record_owing(what.vhost);
  if (recorded)
    recorded = co_await record_before_exchanges(what);
  if (!recorded)
    co_return recorded;
  for (;;) {
    if (view.find_vhost(what.vhost) == entity_id{})
      co_return no_vhost(what.vhost);
    const auto found = view.policies().find(scoped_name{what.vhost, what.name});
    const auto there = found == view.policies().end() ? nullptr : found->second.policy();
    const bool is_same = there && says_the_same(what, *there);
    if (expected == stored_policy::same_or_none && there && !is_same)
      co_return failure{ec::bad_argument, "the " + named("policy", what.name, what.vhost) +
                                              " already exists: choose another name"};
    if (expected == stored_policy::same && !is_same)
      co_return failure{ec::bad_argument, named("policy", what.name, what.vhost) +
                                              " has changed meanwhile: run the command again"};
    if (is_same && there->rules == what.rules)
      break;
    if (!there && view.policies().size() >= amqp_policies_max)
      co_return too_many_in_cluster("policies", amqp_policies_max);
    what.id = catalog::draw_id();
    const auto written = co_await records_.write(policy_key(what.vhost, what.name), to_text(what));
    if (!written)
      co_return written.error();
    if (*written)
      break;
  }
  co_await await_applied(what.vhost);
  co_return result<void>{};
}

task<result<void>> vhost_handler::remove_policy(std::string vhost, std::string name) {
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return catalog::out_of_step();
  const policy_record gone{.name = name, .vhost = vhost};
  auto removed = co_await record_owing(vhost);
  if (removed)
    removed = co_await record_before_exchanges(gone);
  if (removed)
    removed = co_await remove_record(policy_key(vhost, name));
  if (removed)
    co_await await_applied(vhost);
  co_return removed;
}

} // namespace waybill::amqp
