// Asks the partition supervisor about deleted topics, and the leaders about all other items.
#include "actors/session/trash_calls.hpp"

#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/access/grants.hpp"
#include "actors/session/trash_publisher.hpp"

#include <array>

namespace waybill {

namespace {

/// A leader lists its trash from memory. One that has not by then has ended, perhaps with its node.
constexpr milliseconds trash_list_timeout{3'000};

/// A copy of it goes with each request that is under way.
struct trash_caller {
  admin_calls& session;
  call_id call;

  /// Goes on with the topics that have or had that name; empty: with all.
  void with_topics(const std::string& name,
                   const std::function<void(const topic_list&)>& then) const {
    when_answered<topic_list>(session.self->request(session.partitions(), session.patience(),
                                                    atom::list_v, atom::trash_v),
                              [*this, name, then](const result<topic_list>& all) {
                                if (!all)
                                  return session.answer(call, all.error());
                                topic_list named;
                                for (const auto& each : *all)
                                  if (name.empty() ||
                                      name == (each->deletion ? each->deletion->name : each->name))
                                    named.push_back(each);
                                then(named);
                              });
  }

  /// Sends the request to the leaders of all topics that are not deleted, and gathers their items.
  void ask_leaders(const topic_list& topics, const trash_request& request, milliseconds timeout,
                   const std::function<void(trash_view)>& then) const {
    const auto view = std::make_shared<trash_view>();
    std::size_t count = 1;
    for (const auto& each : topics)
      count += each->deletion ? 0 : each->partitions.size();
    const auto count_one = after_all(count, [view, then](const result<void>&) { then(*view); });
    for (const auto& topic : topics) {
      if (topic->deletion) {
        view->deleted.push_back(topic);
        continue;
      }
      for (std::uint32_t number = 0; number < topic->partitions.size(); ++number) {
        const auto add = [view, topic, number, count_one](const result<trash_result>& response) {
          if (!response)
            view->parts.push_back({topic->name, number, {}, response.error()});
          else if (!response->items.empty() || response->unclaimed > 0)
            view->parts.push_back(
                {topic->name, number, response->items, {ec::none, {}}, response->unclaimed});
          count_one({});
        };
        if (const auto& place = topic->partitions[number]; place.leader)
          when_answered<trash_result>(
              session.self->request(place.leader, timeout, atom::trash_v, request), add);
        else
          add(place.why);
      }
    }
    count_one({});
  }

  void list(const list_trash_call& request) const {
    with_topics(request.topic, [*this, request](topic_list topics) {
      if (request.only_deleted)
        std::erase_if(topics, [](const topic_ptr& each) { return !each->deletion; });
      ask_leaders(topics, {}, trash_list_timeout,
                  [*this](trash_view view) { session.answer(call, std::move(view)); });
    });
  }

  void empty(const empty_trash_call& request) const {
    with_topics(request.topic, [*this, request](const topic_list& topics) {
      if (topics.empty() || request.topic.empty())
        return session.answer(
            call, failure{ec::unknown_topic, "there is no topic \"" + request.topic +
                                                 "\", and the trash has none that had this name"});
      ask_leaders(topics, {.what = trash_request::kind::empty, .user = request.user},
                  session.patience(), [*this](const trash_view& view) { delete_for_good(view); });
    });
  }

  void delete_for_good(const trash_view& view) const {
    const auto one_gone =
        after_all(view.deleted.size() + view.parts.size() + 1, [*this, view](const auto& all) {
          session.answer(call, all ? client_answer{view} : client_answer{all.error()});
        });
    for (const auto& each : view.deleted)
      when_answered<topic_ptr>(
          session.self->request(session.partitions(), session.patience() * 4, atom::trash_v,
                                deleted_topic_request{deleted_topic_request::kind::empty,
                                                      each->deletion->name, each->id}),
          [one_gone](const result<topic_ptr>& gone) {
            one_gone(gone || gone.error().code == ec::not_found ? result<void>{} : gone.error());
          });
    for (const auto& each : view.parts)
      one_gone(each.why.code == ec::none ? result<void>{} : each.why);
    one_gone({});
  }

  void ask(const partition_leader_actor& leader, const trash_request& request,
           const std::function<void(const trash_result&)>& then) const {
    when_answered<trash_result>(
        session.self->request(leader, session.patience(), atom::trash_v, request),
        [*this, then](const result<trash_result>& response) {
          if (response)
            then(*response);
          else
            session.answer(call, response.error());
        });
  }

  /// The item is looked at first, because the caller's grants depend on what it is.
  void restore(const restore_item_call& request) const {
    session.with_leader(
        call, request.topic, request.partition,
        [*this, request](partition_id source, const partition_leader_actor& leader) {
          const auto group = request.is_by_consumer ? request.group : std::string{};
          ask(leader, {.group = group}, [*this, request, source, leader](const trash_result& all) {
            const auto item = std::ranges::find(all.items, request.item, &trash_entry::id);
            if (item == all.items.end())
              return session.answer(call, why_gone(request, all));
            if (request.is_by_consumer && item->cause != discard_cause::dead_letter_purge)
              return session.answer(call,
                                    not_granted(request.user, {need::kind::manage, request.topic}));
            if (request.to.empty())
              give_back(request, *item, leader);
            else
              publish(request, *item, {source, leader});
          });
        });
  }

  [[nodiscard]] static failure why_gone(const restore_item_call& request, const trash_result& all) {
    const auto item = "item " + std::to_string(request.partition) + "-" +
                      std::to_string(request.item) + " of topic \"" + request.topic + "\"";
    const auto ended = std::ranges::find(all.ended, request.item, &ended_item::id);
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

  void give_back(const restore_item_call& request, const trash_entry& item,
                 const partition_leader_actor& leader) const {
    const trash_request restoring{.what = trash_request::kind::restore,
                                  .group = item.group,
                                  .item = item.id,
                                  .is_dry_run = request.dry_run,
                                  .user = request.user};
    ask(leader, restoring, [*this, item, is_dry = request.dry_run](const trash_result& done) {
      const bool has_more = !is_dry && done.remaining > 0;
      // The leader reports only their sum, so the split is exact only if one step does it all.
      const bool are_appended =
          item.cause == discard_cause::time_to_live || item.cause == discard_cause::length_limit;
      const auto dead_letters = are_appended ? 0 : std::min(item.dead_letters, done.restored);
      session.answer(call, restored_part{done.restored - dead_letters, dead_letters, !item.is_exact,
                                         done.is_for_all_groups, has_more});
    });
  }

  void publish(const restore_item_call& request, const trash_entry& item,
               const trash_source& source) const {
    session.with_topic(call, request.to, [*this, request, item, source](const topic_view& target) {
      if (request.dry_run)
        return session.answer(call,
                              restored_part{item.messages + item.dead_letters, 0, !item.is_exact});
      publish_from_trash(session.self->system(), {session.args.node, session.args.port, call,
                                                  request, item, source, target});
    });
  }
};

} // namespace

void serve(admin_calls& session, call_id call, const list_trash_call& request) {
  if (!session.has_trash())
    return session.answer(call, trash_view{});
  trash_caller{session, call}.list(request);
}

void serve(admin_calls& session, call_id call, const empty_trash_call& request) {
  if (!session.has_trash())
    return session.answer(call, needs_version(cluster_version_0_3, "the trash"));
  trash_caller{session, call}.empty(request);
}

void serve(admin_calls& session, call_id call, const restore_item_call& request) {
  if (!session.has_trash())
    return session.answer(call, needs_version(cluster_version_0_3, "the trash"));
  trash_caller{session, call}.restore(request);
}

void serve(admin_calls& session, call_id call, const restore_topic_call& request) {
  session.forward(call, request,
                  session.self->request(session.partitions(), session.patience() * 4, atom::trash_v,
                                        request.request));
}

} // namespace waybill
