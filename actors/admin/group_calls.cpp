// The calls that list, configure, move, explain and delete groups.
#include "actors/access/reserved_producers.hpp"
#include "actors/admin/descriptions.hpp"
#include "actors/figures/connection_registry.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/cluster_version.hpp"
#include "actors/session/filter_checks.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/group_settings.hpp"

namespace waybill {

namespace {

/// Sends the same request to each partition, and answers when all have, or with the first failure.
/// `unknown_group` and `not_found` count only if no partition has the group or the producer.
void at_every_leader(
    const std::string& topic, const plain_reply& reply,
    const std::function<void(const partition_leader_actor&, std::uint32_t, answer_to<void>)>& ask) {
  struct progress {
    std::size_t left, with_group;
    std::optional<failure> failed{};
  };
  reply.with_topic(topic, [reply, ask](const topic_view& found) {
    for (const auto& each : found.partitions)
      if (!each.leader)
        return reply.refuse(each.why);
    const auto count = found.partitions.size();
    const auto all = std::make_shared<progress>(progress{count, count});
    const auto count_one = [reply, all, count](const result<void>& one) {
      const bool is_unknown =
          !one && (one.error().code == ec::unknown_group || one.error().code == ec::not_found);
      if (!one && !all->failed && (!is_unknown || --all->with_group == 0))
        all->failed = count > 1 && one.error().code != ec::not_found ? perhaps_applied(one.error())
                                                                     : one.error();
      if (--all->left > 0)
        return;
      if (all->failed)
        reply.fail(*all->failed);
      else
        reply.send({});
    };
    for (const auto& each : found.partitions)
      ask(each.leader, static_cast<std::uint32_t>(count), count_one);
  });
}

// ---- Settings -----------------------------------------------------------------------------------

std::optional<failure> bad_update(const policy_update& change) {
  if (change.overflow > overflow_mode::refuse_and_dead_letter)
    return failure{ec::bad_argument, "the overflow mode is not known here: use refuse, "
                                     "dead-letter or refuse-and-dead-letter"};
  if (change.kind > group_kind::offsets)
    return failure{ec::bad_argument, "the group's kind is not known here: use leases or offsets"};
  return bad_filter(change.filter.value_or(""));
}

template <class Request>
call_terms setting_group(const Request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "group set", request.group);
}

void serve(const model::configure_group_request& request, const plain_reply& reply) {
  if (!is_valid_name(request.group))
    return reply.refuse({ec::bad_name, "\"" + request.group +
                                           "\" is not a valid group name: use 1 to 128 characters "
                                           "of a-z A-Z 0-9 . _ -, not beginning with a dot"});
  if (const auto why = bad_further_setting(request.policy))
    return reply.refuse(*why);
  auto update = with_group_settings(policy_update{}, request.policy);
  update.keep_filter = request.keep_filter;
  update.only_if_default = request.only_if_default;
  if (const auto why = bad_update(update))
    return reply.refuse(*why);
  // A leader of release 0.3.0 would not see it.
  if (const auto name = newer_group_setting(update);
      !name.empty() && !reply.node().has_version(cluster_version_0_4))
    return reply.refuse(needs_version(cluster_version_0_4, "the group setting " + name));
  if (const auto given = request.policy.further.find("claims_nothing");
      request.group == amqp::queue_group && given != request.policy.further.end() &&
      given->second == "true")
    return reply.refuse({ec::bad_argument, "a queue's own group cannot claim nothing: its "
                                           "acknowledged messages would stay for ever"});
  at_every_leader(
      request.topic, reply,
      [group = request.group, update, reply](const partition_leader_actor& leader,
                                             std::uint32_t count, answer_to<void> then) {
        auto routed = update;
        routed.routed_by = count;
        when_answered<void>(reply.request(leader, atom::group_v, group, routed), std::move(then));
      });
}

/// A consumer may make its own group claim nothing, as `waybill copy` does: that deletes nothing.
call_terms terms(const model::set_group_settings_request& request, const admin_caller& caller) {
  const auto& plain = request.plain;
  auto made = setting_group(plain, caller);
  policy_change passive{};
  passive.further["claims_nothing"] = "true";
  if (plain.policy == passive && !caller.may({need::kind::manage, plain.topic}))
    made.needs = {{need::kind::consume, plain.topic, plain.group}};
  return made;
}

void serve(const model::set_group_settings_request& request, const plain_reply& reply) {
  serve(request.plain, reply);
}

/// `setGroup` has only the settings of release 0.1.0.
void serve(const model::set_group_request& request, const plain_reply& reply) {
  const auto& all = request.policy;
  serve(model::configure_group_request{request.topic,
                                       request.group,
                                       {all.lease, all.delay, all.delay_max, all.attempts_max,
                                        all.factor, all.jitter, all.ordered}},
        reply);
}

// ---- Listing ------------------------------------------------------------------------------------

call_terms terms(const model::list_groups_request& request, const admin_caller& /*caller*/) {
  return {.needs = {{need::kind::know, request.topic}}, .is_listing = true};
}

void serve(const model::list_groups_request& request,
           const reply_to<model::list_groups_request>& reply) {
  describe_topic(reply, request.topic, [reply](const topic_details& topic) {
    std::map<std::string_view, group_info> by_name;
    for (const auto& partition : topic.partitions)
      for (const auto& view : partition.groups) {
        auto& group = by_name[view.group];
        group.name = view.group;
        group.policy = with_group_settings(policy_change{}, view.policy);
        group.partitions.push_back(to_model(view, partition.number));
      }
    std::vector<group_info> all;
    all.reserve(by_name.size());
    for (auto& [name, group] : by_name)
      all.push_back(std::move(group));
    reply.send(std::move(all));
  });
}

call_terms terms(const model::explain_group_request& request, const admin_caller& /*caller*/) {
  return {{{need::kind::see_group, request.topic, request.group}}};
}

struct explanation {
  reply_to<model::explain_group_request> reply;
  std::vector<finding> all;
  std::size_t left = all.size(), without_group = 0; ///< partitions
  failure unknown{ec::none, {}};

  void add(std::uint32_t partition, finding one) {
    all[partition] = std::move(one);
    if (--left > 0)
      return;
    if (without_group == all.size())
      reply.refuse(unknown);
    else
      reply.send(to_model(all));
  }
};

/// A partition without a leader gets its finding here.
void serve(const model::explain_group_request& request,
           const reply_to<model::explain_group_request>& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    auto& session = reply.session();
    const auto work = std::make_shared<explanation>(
        explanation{reply, std::vector<finding>(found.partitions.size())});
    for (std::uint32_t at = 0; at < found.partitions.size(); ++at) {
      const auto take = [work, at, topic = found.name](const result<finding>& one) {
        if (one)
          return work->add(at, *one);
        if (one.error().code != ec::unknown_group)
          return work->add(at, diagnose_leaderless(topic, at, one.error().detail));
        ++work->without_group;
        work->unknown = one.error();
        work->add(at, {finding::cause::nothing,
                       "Nothing is stuck: the group has not started in this partition."});
      };
      if (const auto& partition = found.partitions[at]; partition.leader)
        when_answered<finding>(session.self->request(partition.leader, session.short_timeout(),
                                                     atom::explain_v, request.group),
                               take);
      else
        take(partition.why);
    }
  });
}

void add_count(group_count& sum, const group_count& one) {
  sum.ready += one.ready;
  sum.unsettled += one.unsettled;
  sum.dead_held += one.dead_held;
  sum.receiving = std::max(sum.receiving, one.receiving); // each joins every partition
  sum.unused_for = std::min(sum.unused_for, one.unused_for);
  sum.is_closed = sum.is_closed || one.is_closed;
}

void serve(const model::count_group_request& request, const admin_reply<group_count>& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    for (const auto& each : found.partitions)
      if (!each.leader)
        return reply.refuse(each.why);
    const auto sum = std::make_shared<group_count>();
    sum->unused_for = milliseconds::max();
    const auto count_one =
        after_all(found.partitions.size(), [reply, sum](const result<void>& all) {
          if (all)
            reply.send(*sum);
          else
            reply.fail(all.error());
        });
    auto& session = reply.session();
    for (const auto& each : found.partitions)
      when_answered<group_count>(
          session.self->request(each.leader, session.short_timeout(), atom::count_v, request.what),
          [sum, count_one](const result<group_count>& one) {
            if (one)
              add_count(*sum, *one);
            count_one(one ? result<void>{} : one.error());
          });
  });
}

// ---- Seeking and deleting -----------------------------------------------------------------------

call_terms terms(const model::seek_group_request& request, const admin_caller& /*caller*/) {
  const auto made =
      managing(request.topic, "group seek", request.group + in_partition(request.partition));
  return request.dry_run_target ? unlogged(made) : made;
}

/// A target of a later release becomes an offset that no log has.
void serve(const model::seek_group_request& request, const admin_reply<sought>& reply) {
  using enum seek_target::kind;
  constexpr std::array kinds{earliest, latest, offset, time};
  const auto to = request.target.value_or(
      request.dry_run_target.value_or(seek_to{seek_to::kind::offset, message_offset{UINT64_MAX}}));
  const seek_target target{
      kinds.at(static_cast<std::size_t>(to.where)), to.offset,        to.at,
      request.dry_run_target.has_value(),           request.for_good, reply.caller().name};
  if (reply.node().figures->clients->member_count(request.topic, request.group) > 0)
    return reply.refuse(
        {ec::bad_argument,
         "group \"" + request.group +
             "\" has Kafka consumers, whose next commit would undo a seek: stop them first"});
  reply.with_leader(request.topic, request.partition,
                    [&request, target, reply](const partition_leader_actor& leader) {
                      reply.relay<seek_result>(
                          reply.request(leader, atom::seek_v, request.group, target));
                    });
}

call_terms terms(const model::saw_dropped_request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "group seen", request.group);
}

void serve(const model::saw_dropped_request& request, const plain_reply& reply) {
  at_every_leader(request.topic, reply,
                  [&request, reply](const partition_leader_actor& leader, std::uint32_t /*count*/,
                                    answer_to<void> then) {
                    when_answered<void>(reply.request(leader, atom::alarm_v, request.group),
                                        std::move(then));
                  });
}

call_terms terms(const model::release_producer_request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "topic release-producer", request.producer);
}

void serve(const model::release_producer_request& request, const plain_reply& reply) {
  if (!reply.node().has_version(cluster_version_0_4))
    return reply.refuse(needs_version(cluster_version_0_4, "releasing a producer's name"));
  if (!is_valid_name(request.producer))
    return reply.refuse({ec::bad_name, "a producer's name has 1 to 128 of a-z A-Z 0-9 . _ -"});
  if (const auto why = reserved_producer(request.producer))
    return reply.refuse(*why);
  at_every_leader(request.topic, reply,
                  [&request, reply](const partition_leader_actor& leader, std::uint32_t /*count*/,
                                    answer_to<void> then) {
                    when_answered<void>(reply.request(leader, atom::release_v, request.producer),
                                        std::move(then));
                  });
}

call_terms terms(const model::delete_group_request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "group delete", request.group);
}
call_terms terms(const model::delete_group_permanently_request& request,
                 const admin_caller& /*caller*/) {
  return managing(request.plain.topic, "group delete",
                  request.plain.group + permanence(disposal::permanent));
}

void delete_group(const model::delete_group_request& request, disposal how,
                  const plain_reply& reply) {
  at_every_leader(request.topic, reply,
                  [&request, how, reply](const partition_leader_actor& leader,
                                         std::uint32_t /*count*/, answer_to<void> then) {
                    when_answered<void>(reply.request(leader, atom::remove_v, request.group,
                                                      discarded_by(reply.caller(), how)),
                                        std::move(then));
                  });
}
void serve(const model::delete_group_request& request, const plain_reply& reply) {
  delete_group(request, disposal::to_trash, reply);
}
void serve(const model::delete_group_permanently_request& request, const plain_reply& reply) {
  delete_group(request.plain, disposal::permanent, reply);
}

// ---- Kafka's offsets ----------------------------------------------------------------------------

call_terms terms(const model::group_offset_request& request, const admin_caller& /*caller*/) {
  const auto& [topic, partition, asked] = request;
  if (asked.what == offset_request::kind::remove)
    return managing(topic, "group delete", asked.group + in_partition(partition));
  const bool only_reads = asked.what == offset_request::kind::read;
  return {{{only_reads ? need::kind::see_group : need::kind::consume, topic, asked.group}}};
}

void serve(const model::group_offset_request& request, const admin_reply<offset_result>& reply) {
  reply.with_leader(
      request.topic, request.partition, [&request, reply](const partition_leader_actor& leader) {
        auto asked = request.request;
        if (!reply.caller().is_node())
          asked.discard.user = reply.caller().name;
        reply.relay_watched<offset_result>(leader, reply.request(leader, atom::group_v, asked));
      });
}

} // namespace

std::span<const call_row> group_rows() {
  static constexpr std::array rows{
      row<model::group_offset_request, terms, serve>,
      row<model::set_group_request, setting_group, serve>,
      row<model::configure_group_request, setting_group, serve>,
      row<model::set_group_settings_request, terms, serve>,
      row<model::list_groups_request, terms, serve>,
      row<model::explain_group_request, terms, serve>,
      row<model::count_group_request, node_only, serve>,
      row<model::seek_group_request, terms, serve>,
      row<model::saw_dropped_request, terms, serve>,
      row<model::release_producer_request, terms, serve>,
      row<model::delete_group_request, terms, serve>,
      row<model::delete_group_permanently_request, terms, serve>,
  };
  return rows;
}

} // namespace waybill
