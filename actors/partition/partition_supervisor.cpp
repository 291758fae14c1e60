// The table of a partition supervisor's messages, and those that concern several of its parts.
#include "actors/partition/partition_supervisor.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/metadata/metadata_client.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/partition/receipt_survey.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"

namespace waybill {

void partition_supervisor_state::look_for_leaders(const std::string& node) {
  topics.read_unread();
  // The rest is taken from its end, so this node meets the one that looks first at it only once.
  std::vector<own_copy*> rest;
  topics.for_each_copy([&](own_copy& each) {
    if (each.keeper().looks_first())
      each.look_for_leader(node);
    else
      rest.push_back(&each);
  });
  for (; !rest.empty(); rest.pop_back())
    rest.back()->look_for_leader(node);
}

namespace {

using supervisor = partition_supervisor_state;

void tell_leaders_of(supervisor& all, const std::string& node) {
  const auto& news = all.peers.pass_on(node);
  all.topics.for_each_copy([&](const own_copy& each) {
    if (each.leader())
      all.scope.self->send(each.leader(), atom::peer_v, news);
  });
}

void hear_peer(supervisor& all, const peer_news& news) {
  all.peers.hear(news);
  all.topics.forget_views(); // they tell whether clients are to ask another node
  // Partitions without a leader go before replicas that come back.
  if (news.now == peer_state::up)
    all.scope.elections().when_free([&all, node = news.node] { tell_leaders_of(all, node); });
  else
    tell_leaders_of(all, news.node);
  all.leaders.hear(news);
  // A node that is back may be the one that a claim has waited for.
  all.look_for_leaders(news.now == peer_state::up ? std::string{} : news.node);
}

void follow_metadata(const supervisor& all) {
  all.scope.follow(doubt_prefix);
  if (all.scope.is_clustered())
    all.scope.follow(metadata::member_prefix);
  all.scope.follow(queue_records_prefix);
  all.scope.follow(topic_prefix);
  if (all.scope.is_clustered())
    all.scope.follow(node_prefix);
}

void take_records(supervisor& all, const std::string& prefix, versioned_list records) {
  if (prefix == topic_prefix)
    return all.topics.take(std::move(records));
  if (prefix == queue_records_prefix)
    return all.topics.take_queues(records);
  if (prefix == doubt_prefix)
    return all.topics.take_doubt(records);
  if (prefix == metadata::member_prefix)
    return all.peers.take_states(records);
  const bool is_first = all.peers.listed().empty();
  const auto gone = all.peers.take(records);
  all.topics.forget_views(); // they tell where clients find the leaders' nodes
  for (const auto& node : gone)
    all.look_for_leaders(node);
  if (is_first)
    all.look_for_leaders({});
}

void take_session(supervisor& all, coordinator_session now) {
  auto& node = *all.scope.node;
  const bool is_up = now == coordinator_session::up;
  node.figures->coordinator_up = node.coordinator_up = is_up;
  all.scope.elections().set_answering(is_up);
  if (!is_up)
    return;
  all.peers.begin_session();
  all.topics.read_unread();
  all.topics.for_each_copy(
      [at = all.scope.now()](own_copy& each) { each.keeper().session_begun(at); });
  all.desk.replicate_nodes_topics();
}

void lose_actor(supervisor& all, const caf::down_msg& down) {
  const auto id = all.scope.forget(down.source);
  if (auto* const copy = id ? all.topics.copy_of(*id) : nullptr) {
    copy->child_ended(down);
    all.topics.child_ended(*all.topics.find(id->topic));
  }
}

/// News for a partition that this node does not know is dropped.
template <class Visit>
void with_copy(supervisor& all, partition_id id, Visit visit) {
  if (auto* const copy = all.topics.copy_of(id))
    visit(*copy);
}

void look_at_partition(supervisor& all, partition_id id) {
  with_copy(all, id, [](own_copy& copy) { copy.look(); });
  all.stored.check_gone(id.topic);
}

caf::result<following> follow_here(supervisor& all, const follow_request& call) {
  if (auto* const copy = all.topics.copy_of(call.partition))
    return copy->follow(call);
  return to_error({ec::partition_offline, "this node has no replica of the partition; repeat"});
}

caf::result<done> claim_here(supervisor& all, partition_id id, epoch in) {
  auto* const copy = all.topics.copy_of(id);
  if (!copy)
    return to_error({ec::not_leader, "this node cannot lead the partition now"});
  return answer_later<void>(all.scope.self, [&](answer_to<void> answer) {
    copy->keeper().claim(in, std::move(answer), all.scope.now());
  });
}

caf::result<replica_end> end_of_log(supervisor& all, partition_id id) {
  const auto* const copy = all.topics.copy_of(id);
  if (!copy)
    return to_error(
        {ec::partition_offline, "this node has no replica of the partition yet; repeat"});
  const auto end = copy->keeper().end_of_log();
  if (!end)
    return to_error(end.error());
  return *end;
}

caf::result<verify_result> verify_here(supervisor& all, partition_id id, message_offset offset,
                                       const log_position& at) {
  const auto self = all.scope.self;
  const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
  return answer_surely<verify_result>(self, [&](answer_to<verify_result> answer) {
    when_answered<verify_result>(
        self->request(reader, all.scope.patience(), atom::verify_v, id, offset, at), answer);
  });
}

/// While nobody leads, the stores of all nodes that answer are asked about a receipt.
caf::result<verify_result> verify_everywhere(supervisor& all, const std::string& topic,
                                             std::uint32_t number, message_offset offset,
                                             const log_position& at) {
  const auto t = all.topics.all().find(topic);
  if (t == all.topics.all().end())
    return to_error(all.topics.unknown(topic));
  const auto self = all.scope.self;
  auto stores = all.peers.reached();
  stores.insert(stores.begin(),
                {all.scope.node->node,
                 {},
                 peer_state::up,
                 caf::actor_cast<peer_actor>(caf::actor_cast<caf::strong_actor_ptr>(self))});
  const auto promise = self->make_response_promise<verify_result>();
  const auto survey = std::make_shared<receipt_survey>(
      receipt_survey{kept_promise<verify_result>{promise}, judge_leaderless, {}, stores.size()});
  for (const auto& each : stores) {
    when_answered<verify_result>(
        self->request(each.partitions, all.scope.node->cluster.session_timeout, atom::verify_v,
                      partition_id{t->second.record.id, number}, offset, at),
        [survey, who = survey->all.size()](const result<verify_result>& found) {
          survey->take(who, found);
        });
    survey->all.push_back({each.node, false, verify_finding::unknown, {}});
  }
  return promise;
}

caf::result<done> stop_leaders(supervisor& all) {
  all.scope.stop();
  std::vector<partition_leader_actor> leaders;
  all.topics.for_each_copy([&](const own_copy& each) {
    if (each.leader())
      leaders.push_back(each.leader());
  });
  return answer_later<void>(all.scope.self, [&](answer_to<void> answer) {
    // A leader that has failed to stop is gone all the same.
    const auto one_stopped =
        after_all(leaders.size() + 1, [answer](const result<void>&) { answer({}); });
    for (const auto& each : leaders)
      when_answered<void>(all.scope.self->request(each, all.scope.patience(), atom::stop_v),
                          one_stopped);
    one_stopped({});
  });
}

/// Answers the message at hand by a desk's call, whose last argument gets the answer.
template <class T, class Desk, class Call, class... With>
caf::result<answer_message<T>> by_desk(supervisor& all, Desk& desk, Call call,
                                       const With&... with) {
  return answer_later<T>(all.scope.self,
                         [&](answer_to<T> answer) { (desk.*call)(with..., std::move(answer)); });
}

/// The desk has a thread of its own, so figures cost this actor two messages.
template <class Answer, class Question>
caf::result<Answer> ask_figures_desk(supervisor& all, const Question& what) {
  const auto self = all.scope.self;
  const auto desk = find_role<figures_source_actor>(self->system(), role::figures_desk);
  return answer_surely<Answer>(self, [&](answer_to<Answer> answer) {
    when_answered<Answer>(self->request(desk, all.scope.patience(), atom::describe_v, what),
                          answer);
  });
}

using text = const std::string&;

auto messages_of_peers(supervisor& all) {
  return handler_part(
      [&all](atom::describe, const summary_cursor_ptr& at) {
        return ask_figures_desk<summary_ptr>(all, at);
      },
      [&all](atom::describe, const group_wish_ptr& of) {
        return ask_figures_desk<group_part_ptr>(all, of);
      },
      [&all](atom::leads, text from, const std::vector<led_partition>& partitions) {
        all.leaders.hear(from, partitions);
      },
      [&all](atom::peer, text unlisted, std::uint64_t process) {
        all.peers.hear_of_unlisted(unlisted, process_id{process});
      },
      [&all](atom::follow, const follow_request& call) { return follow_here(all, call); },
      [&all](atom::claim, partition_id id, epoch in) { return claim_here(all, id, in); },
      [&all](atom::log_end, partition_id id) { return end_of_log(all, id); },
      [&all](atom::changed, partition_id id) {
        with_copy(all, id, [&](own_copy& copy) { copy.keeper().record_changed(all.scope.now()); });
      },
      [&all](atom::force, partition_id id) {
        return by_desk<forced_leader>(all, all.moves, &move_desk::force_here, id);
      },
      [&all](atom::adopt) { return all.adoptions.strays(); },
      [&all](atom::verify, partition_id id, message_offset offset, const log_position& at) {
        return verify_here(all, id, offset, at);
      },
      [&all](atom::peer, const peer_news& news) { hear_peer(all, news); });
}

auto messages_of_trash(supervisor& all) {
  return handler_part(
      [&all](atom::remove, text name, const topic_removal& how) {
        return by_desk<void>(all, all.trash, &topic_trash::remove, name, how);
      },
      [&all](atom::list, atom::trash) { return all.trash.list(); },
      [&all](atom::trash, const deleted_topic_request& request) {
        return by_desk<topic_ptr>(all, all.trash, &topic_trash::handle, request);
      },
      [&all](atom::resolve, exact_topic which) {
        return by_desk<topic_ptr>(all, all.stored, &stored_topics::resolve, which.id);
      },
      [&all](atom::tidy) {
        all.topics.look_at_version();
        all.trash.look();
      });
}

auto messages_of_own_node(supervisor& all) {
  return handler_part(
      // The metadata replica.
      [&all](atom::changed, text prefix, versioned_list& records) {
        take_records(all, prefix, std::move(records));
        all.desk.replicate_nodes_topics();
      },
      [&all](atom::session, coordinator_session now) { take_session(all, now); },
      // Sessions.
      [&all](atom::resolve, text name) { return all.topics.resolve(name); },
      [&all](atom::list) { return all.topics.list(); },
      [&all](atom::nodes) { return all.peers.list(); },
      [&all](atom::nodes, text node, text state) {
        return by_desk<void>(all, all.members, &membership_handler::set, node, state);
      },
      [&all](atom::create, text name, const topic_wish& wish) {
        return by_desk<void>(all, all.desk, &topic_desk::create, name, wish);
      },
      [&all](atom::create, const topic_growth& request) {
        return by_desk<void>(all, all.desk, &topic_desk::grow, request);
      },
      [&all](atom::retain, text name, const topic_update& change) {
        return by_desk<void>(all, all.desk, &topic_desk::set, name, change);
      },
      [&all](atom::remove, text name) {
        return by_desk<void>(all, all.desk, &topic_desk::remove, name);
      },
      [&all](atom::remove, text name, exact_topic which) {
        return by_desk<void>(all, all.desk, &topic_desk::remove_exactly, name, which);
      },
      [&all](atom::move, const move_wish& wish) {
        return by_desk<void>(all, all.moves, &move_desk::move, wish);
      },
      [&all](atom::force, text name, std::uint32_t number, text on) {
        return by_desk<forced_leader>(all, all.moves, &move_desk::force, name, number, on);
      },
      [&all](atom::adopt, const adopt_wish& wish) {
        return by_desk<adoption_ptr>(all, all.adoptions, &adoption_desk::adopt, wish);
      },
      [&all](atom::verify, text name, std::uint32_t number, message_offset offset,
             const log_position& at) { return verify_everywhere(all, name, number, offset, at); },
      // Leaders and followers of this node.
      [&all](atom::stored, partition_id id, epoch since) {
        with_copy(all, id, [&](own_copy& copy) { copy.leads(since); });
      },
      [&all](atom::stored, partition_id id, copy_id name, std::uint64_t session) {
        with_copy(all, id, [&](own_copy& copy) { copy.keeper().has_caught_up(name, session); });
      },
      [&all](atom::announce, partition_id id, text why) {
        with_copy(all, id, [&](own_copy& copy) { copy.leader_waits(why); });
      },
      // Timers, and the node supervisor.
      [&all](atom::open, partition_id id) { look_at_partition(all, id); },
      [&all](atom::tick) { follow_metadata(all); }, [&all](atom::audit) { all.audits.look(); },
      [&all](atom::open) { return by_desk<void>(all, all.desk, &topic_desk::await_start); },
      [&all](atom::stop) { return stop_leaders(all); });
}

partition_supervisor_actor::behavior_type
partition_supervisor(partition_supervisor_actor::stateful_pointer<state_holder<supervisor>> self,
                     context_ptr node) {
  auto& all = self->state.held.emplace(self, std::move(node));
  self->set_down_handler([&all](const caf::down_msg& down) { lose_actor(all, down); });
  self->send(self, atom::tick_v);
  return behavior_of<partition_supervisor_actor::behavior_type>(
      messages_of_peers(all), messages_of_own_node(all), messages_of_trash(all));
}

} // namespace

partition_supervisor_actor spawn_partition_supervisor(caf::actor_system& system, context_ptr node) {
  return system.spawn(partition_supervisor, std::move(node));
}

} // namespace waybill
