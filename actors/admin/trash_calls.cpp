// The calls that list, restore and empty the trash. The partition supervisor knows the deleted
// topics, and the leaders know all other items.
#include "actors/admin/descriptions.hpp"
#include "actors/admin/exchange.hpp"
#include "actors/admin/trash_publisher.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "storage/amqp/names.hpp"

namespace waybill {

namespace {

/// Continues with the topics that have or had that name; empty: with all that the caller may know.
void with_topics_named(const admin_exchange& exchange, const std::string& name,
                       const std::function<void(const topic_list&)>& then) {
  exchange.await<topic_list>(
      exchange.request(exchange.session().partitions(), atom::list_v, atom::trash_v),
      [exchange, name, then](const topic_list& all) {
        topic_list named;
        for (const auto& each : all) {
          const auto& own = each->deletion ? each->deletion->name : each->name;
          if (name.empty() ? exchange.caller().may({need::kind::know, own}) : name == own)
            named.push_back(each);
        }
        then(named);
      });
}

/// Sends the request to the leaders of all topics that are not deleted, and gathers their items.
void gather_trash(const admin_exchange& exchange, const topic_list& topics,
                  const trash_request& request, milliseconds timeout,
                  const std::function<void(trash_contents)>& then) {
  const auto all = std::make_shared<trash_contents>();
  std::size_t count = 1;
  for (const auto& each : topics)
    count += each->deletion ? 0 : each->partitions.size();
  const auto count_one = after_all(count, [all, then](const result<void>&) { then(*all); });
  for (const auto& topic : topics) {
    if (topic->deletion) {
      all->deleted.push_back(topic);
      continue;
    }
    for (std::uint32_t number = 0; number < topic->partitions.size(); ++number) {
      const auto add = [exchange, all, topic, number,
                        count_one](const result<trash_result>& found) {
        if (!found) {
          all->parts.push_back({topic->name, number, {}, found.error()});
        } else if (!found->items.empty() || found->unclaimed > 0) {
          all->parts.push_back(
              {topic->name, number, found->items, {ec::none, {}}, found->unclaimed});
          std::erase_if(all->parts.back().items, [&](const trash_entry& each) {
            return !each.group.empty() &&
                   !exchange.caller().may({need::kind::see_group, topic->name, each.group});
          });
        }
        if (found && found->prospect)
          all->prospects.emplace_back(topic->partitions[number].node, *found->prospect);
        count_one({});
      };
      if (const auto& partition = topic->partitions[number]; partition.leader)
        when_answered<trash_result>(
            exchange.session().self->request(partition.leader, timeout, atom::trash_v, request),
            add);
      else
        add(partition.why);
    }
  }
  count_one({});
}

// ---- Listing ------------------------------------------------------------------------------------

template <class Request>
call_terms listing_trash(const Request& request, const admin_caller& /*caller*/) {
  if (request.topic.empty())
    return {};
  return {{{need::kind::know, request.topic}}};
}

void serve(const model::list_trash_request& request, const admin_reply<trash_listing>& reply) {
  with_topics_named(reply, request.topic, [&request, reply](const topic_list& topics) {
    topic_ptr present;
    for (const auto& each : topics)
      if (!each->deletion && each->name == request.topic)
        present = each;
    gather_trash(reply, topics, {.wants_prospect = present != nullptr}, memory_answer_timeout,
                 [reply, present](const trash_contents& all) {
                   auto listing = to_model(all);
                   if (present)
                     listing.outlook = outlook_of(*present, all, reply.node());
                   reply.send(std::move(listing));
                 });
  });
}

void serve(const model::list_deleted_topics_request& request,
           const admin_reply<resolved_list>& reply) {
  with_topics_named(reply, request.topic, [reply](const topic_list& topics) {
    resolved_list deleted;
    for (const auto& each : topics)
      if (each->deletion)
        deleted.push_back(resolved(*each, reply.session().self->node()));
    reply.send(std::move(deleted));
  });
}

// ---- Emptying -----------------------------------------------------------------------------------

void delete_for_good(const trash_contents& all, const admin_reply<emptied_trash>& reply) {
  const auto count_one = after_all(all.deleted.size() + all.parts.size() + 1,
                                   [reply, sums = sums_of(all)](const result<void>& gone) {
                                     if (gone)
                                       reply.send(sums);
                                     else
                                       reply.fail(perhaps_applied(gone.error()));
                                   });
  for (const auto& each : all.deleted)
    when_answered<topic_ptr>(
        reply.change(atom::trash_v, deleted_topic_request{deleted_topic_request::kind::empty,
                                                          each->deletion->name, each->id}),
        [count_one](const result<topic_ptr>& gone) {
          count_one(gone || gone.error().code == ec::not_found ? result<void>{} : gone.error());
        });
  for (const auto& each : all.parts)
    count_one(each.why.code == ec::none ? result<void>{} : each.why);
  count_one({});
}

call_terms terms(const model::empty_trash_request& request, const admin_caller& /*caller*/) {
  return managing(request.topic, "trash empty");
}

void serve(const model::empty_trash_request& request, const admin_reply<emptied_trash>& reply) {
  with_topics_named(reply, request.topic, [&request, reply](const topic_list& topics) {
    if (topics.empty() || request.topic.empty())
      return reply.refuse({ec::unknown_topic, "there is no topic \"" + request.topic +
                                                  "\", and the trash has none that had this name"});
    gather_trash(reply, topics, {.what = trash_request::kind::empty, .user = reply.caller().name},
                 reply.session().timeout(),
                 [reply](const trash_contents& all) { delete_for_good(all, reply); });
  });
}

// ---- Restoring a topic --------------------------------------------------------------------------

/// Under another name other grants apply, so that takes the right to read the messages.
call_terms terms(const model::undelete_topic_request& request, const admin_caller& /*caller*/) {
  const bool renames = !request.to.empty() && request.to != request.topic;
  auto made =
      managing(request.topic, "trash restore",
               "topic-" + std::to_string(request.id.value) + (renames ? " as " + request.to : ""));
  if (renames)
    made.needs.insert(made.needs.end(),
                      {{need::kind::read, request.topic}, {need::kind::manage, request.to}});
  return request.dry_run ? unlogged(made) : made;
}

/// As `drop_counter` has counted its deletion: a message once for each group that needs it.
void count_restored_topic(const node_context& node, const topic_deletion& deletion,
                          const topic_details& topic) {
  std::uint64_t messages = 0;
  bool has_groups = false, is_queue = false;
  for (const auto& partition : topic.partitions)
    for (const auto& each : partition.groups) {
      messages += each.ready + each.leased + each.delayed + each.undecided + each.dead_held;
      has_groups = true;
      is_queue = is_queue || each.group == amqp::queue_group;
    }
  node.figures->edges->count_restored(is_queue ? drop_reason::queue_deleted
                                               : drop_reason::topic_deleted,
                                      deletion.at, has_groups ? messages : deletion.messages);
}

/// @param before the topic as it is in the trash; empty: nothing is to be counted
void undelete(const model::undelete_topic_request& request, const admin_reply<resolved_ptr>& reply,
              std::vector<topic_details> before) {
  reply.await<topic_ptr>(
      reply.change(atom::trash_v,
                   deleted_topic_request{deleted_topic_request::kind::restore, request.topic,
                                         request.id, request.to, request.dry_run}),
      [reply, before = std::move(before)](const topic_ptr& found) {
        if (!before.empty() && found->deletion)
          count_restored_topic(reply.node(), *found->deletion, before.front());
        reply.send(resolved(*found, reply.session().self->node()));
      });
}

/// Its groups are counted first, because afterwards its leaders are restarting.
void serve(const model::undelete_topic_request& request, const admin_reply<resolved_ptr>& reply) {
  if (request.dry_run)
    return undelete(request, reply, {});
  with_topics_named(reply, request.topic, [&request, reply](const topic_list& topics) {
    std::vector<const topic_view*> meant;
    for (const auto& each : topics)
      if (each->deletion && each->id == request.id)
        meant.push_back(each.get());
    describe_topics(reply, meant, [&request, reply](std::vector<topic_details> before) {
      undelete(request, reply, std::move(before));
    });
  });
}

// ---- Restoring an item --------------------------------------------------------------------------

using restore_reply = admin_reply<model::restore_step>;

/// A consumer of the group may restore only what it may purge: dead letters.
bool is_by_consumer(const model::restore_item_request& request, const admin_caller& caller) {
  return request.how.to.empty() && !request.group.empty() &&
         !caller.may({need::kind::manage, request.topic}) &&
         caller.may({need::kind::consume, request.topic, request.group});
}

call_terms terms(const model::restore_item_request& request, const admin_caller& caller) {
  const auto& to = request.how.to;
  auto made = managing(request.topic, "trash restore",
                       std::to_string(request.partition) + "-" + std::to_string(request.number) +
                           (to.empty() ? "" : " to " + to));
  if (is_by_consumer(request, caller))
    made.needs = {{need::kind::consume, request.topic, request.group}};
  if (!to.empty())
    made.needs.insert(made.needs.end(),
                      {{need::kind::read, request.topic}, {need::kind::publish, to}});
  return request.how.dry_run ? unlogged(made) : made;
}

failure why_gone(const model::restore_item_request& request, const trash_result& all) {
  const auto item = "item " + std::to_string(request.partition) + "-" +
                    std::to_string(request.number) + " of topic \"" + request.topic + "\"";
  const auto ended = std::ranges::find(all.ended, request.number, &ended_item::id);
  if (ended == all.ended.end())
    return {ec::not_found, "the trash has no " + item +
                               ": it never had, or that is too long ago to be remembered; "
                               "`waybill trash list " +
                               request.topic + "` shows what is there"};
  constexpr std::array reasons{"it expired (trash.keep, or the topic's --trash)",
                               "it was restored",
                               "the trash was emptied",
                               "it was evicted: a node needed the disk space",
                               "the partition's trash had reached its limit of items",
                               "a later item took its messages over"};
  return {ec::not_found, item + " left the trash at " + iso_time(ended->at) + ", because " +
                             reasons.at(static_cast<std::size_t>(ended->why)) +
                             (ended->user.empty() ? "" : " by " + ended->user)};
}

void restore_in_place(const model::restore_item_request& request, const trash_entry& item,
                      const partition_leader_actor& leader, const restore_reply& reply) {
  const trash_request restoring{.what = trash_request::kind::restore,
                                .group = item.group,
                                .item = item.id,
                                .is_dry_run = request.how.dry_run,
                                .user = reply.caller().name};
  reply.await<trash_result>(
      reply.request(leader, atom::trash_v, restoring),
      [&request, item, reply](const trash_result& step) {
        if (!request.how.dry_run)
          count_restored(reply.node(), item, step.restored);
        // The leader reports only their sum, so the split is exact only if one step does it all.
        const bool are_appended = item.cause == discard_cause::time_to_live ||
                                  item.cause == discard_cause::length_limit ||
                                  item.cause == discard_cause::rejected;
        const auto dead_letters = are_appended ? 0 : std::min(item.dead_letters, step.restored);
        restored_item back{request.topic, step.restored - dead_letters, dead_letters,
                           !item.is_exact, step.is_for_all_groups};
        if (step.missing > 0)
          back.missing.push_back("Group " + item.group + " cannot get " +
                                 std::to_string(step.missing) + " of the messages that partition " +
                                 std::to_string(request.partition) +
                                 " took after the group's removal: the topic no longer has them.");
        for (const auto& name : step.missing_settings)
          back.missing.push_back("Group " + item.group +
                                 " was created again, and keeps its new setting " + name +
                                 ": `waybill group set` changes it.");
        reply.send({std::move(back), !request.how.dry_run && step.remaining > 0});
      });
}

void restore_elsewhere(const model::restore_item_request& request, const trash_entry& item,
                       const trash_source& source, const restore_reply& reply) {
  reply.with_topic(request.how.to, [&request, item, source, reply](const topic_view& target) {
    if (request.how.dry_run)
      return reply.send({{request.how.to, item.messages + item.dead_letters, 0, !item.is_exact}});
    const auto& session = reply.session();
    publish_from_trash(session.self->system(),
                       {session.args.node, session.args.port, reply.call(), request,
                        reply.caller().name, item, source, target});
  });
}

/// The item is read first, because the caller's grants depend on what it is.
void restore_item(const model::restore_item_request& request, const trash_source& source,
                  const restore_reply& reply) {
  const need manage{need::kind::manage, request.topic};
  const bool may_manage = reply.caller().may(manage);
  if (!may_manage && !is_by_consumer(request, reply.caller())) // its grant has just been revoked
    return reply.refuse(not_granted(reply.caller().name, manage));
  reply.await<trash_result>(
      reply.request(source.leader, atom::trash_v,
                    trash_request{.group = may_manage ? "" : request.group}),
      [&request, source, reply, manage, may_manage](const trash_result& all) {
        const auto item = std::ranges::find(all.items, request.number, &trash_entry::id);
        if (item == all.items.end())
          reply.refuse(why_gone(request, all));
        else if (!may_manage && item->cause != discard_cause::dead_letter_purge)
          reply.refuse(not_granted(reply.caller().name, manage));
        else if (request.how.to.empty())
          restore_in_place(request, *item, source.leader, reply);
        else
          restore_elsewhere(request, *item, source, reply);
      });
}

void serve(const model::restore_item_request& request, const restore_reply& reply) {
  reply.with_topic(request.topic, [&request, reply](const topic_view& found) {
    reply.with_leader(found, request.partition, [&](const partition_leader_actor& leader) {
      restore_item(request, {{found.id, request.partition}, leader}, reply);
    });
  });
}

} // namespace

std::span<const call_row> trash_rows() {
  static constexpr std::array rows{
      row<model::list_trash_request, listing_trash, serve>,
      row<model::list_deleted_topics_request, listing_trash, serve>,
      row<model::empty_trash_request, terms, serve>,
      row<model::undelete_topic_request, terms, serve>,
      row<model::restore_item_request, terms, serve>,
  };
  return rows;
}

} // namespace waybill
