// Other nodes: what they lead, which of them live, and what their leaders ask of this node's
// copies.
#include "actors/links/far_actors.hpp"
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/partition/receipt_survey.hpp"
#include "actors/rules/replication/follow_call.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

void partition_supervisor_state::nodes_changed(const versioned_list& records, bool is_all) {
  if (is_all || !nodes)
    nodes.emplace();
  for (const auto& [key, stored] : records) {
    const auto node_name = key.substr(node_prefix.size());
    const auto record = parse_node_record(stored.value);
    if (stored.version != 0 && record)
      nodes->insert_or_assign(node_name, *record);
    else if (nodes->erase(node_name) > 0)
      look_for_leaders(node_name);
  }
  for (auto& [topic_name, t] : topics)
    t.view.reset(); // it tells where clients find the leaders' nodes
  if (is_all)
    look_for_leaders({});
}

void partition_supervisor_state::peer(const peer_news& news) {
  peers.insert_or_assign(news.node, news);
  node->figures->tell_peer(news.node, news.now == peer_news::state::up);
  for (auto& [topic_name, t] : topics) {
    t.view.reset(); // it tells whether another node is to be asked
    for (auto& s : t.slots)
      if (s.own && s.own->leader)
        self->send(s.own->leader, atom::peer_v, news);
  }
  if (news.now != peer_news::state::up) {
    // A silent connection is given up in half of the session's time-out (config/node_config).
    silent_since.try_emplace(news.node, now_of(*self).steady - node->cluster.session_timeout / 2);
    auto& led_there = lost_leaders[news.node];
    for (const auto& [id, each] : leading)
      if (each.node == news.node)
        led_there.insert_or_assign(id, each);
    for (const auto& [id, each] : led_there)
      if (const auto known = leading.find(id);
          known != leading.end() && known->second.node == news.node)
        no_leader(id, {ec::partition_offline, "node " + news.node + ", which led " +
                                                  subject_of(id) + ", cannot be reached; repeat"});
    return look_for_leaders(news.node);
  }
  silent_since.erase(news.node);
  for (const auto& [id, each] : std::exchange(lost_leaders[news.node], {}))
    if (!leading.contains(id) && is_reached(caf::actor_cast<caf::strong_actor_ptr>(each.leader)))
      set_leader(id, each);
  std::vector<led_partition> ours;
  for (const auto& [id, each] : leading)
    if (each.node == node->node)
      ours.push_back({id, each.leading, caf::actor_cast<caf::strong_actor_ptr>(each.leader)});
  self->send(news.partitions, atom::leads_v, node->node, std::move(ours));
  look_for_leaders({}); // perhaps it was this one that was missing
}

void partition_supervisor_state::leads(const std::string& from,
                                       const std::vector<led_partition>& what) {
  for (const auto& each : what) {
    lost_leaders[from].erase(each.partition);
    const auto known = leading.find(each.partition);
    if (known != leading.end() && known->second.leading > each.leading)
      continue; // news that was overtaken
    if (each.leader)
      set_leader(each.partition,
                 {from, each.leading, caf::actor_cast<partition_leader_actor>(each.leader)});
    else if (known != leading.end() && known->second.node == from)
      no_leader(each.partition,
                {ec::partition_offline,
                 "the leader of " + subject_of(each.partition) + " has ended; repeat"});
  }
}

/// Also of a topic that this node has not heard of yet.
void partition_supervisor_state::set_leader(partition_id id, const partition_led& now) {
  leading.insert_or_assign(id, now);
  count_copy(id);
  auto* t = topic_of(id);
  if (!t || id.number >= t->slots.size())
    return;
  auto& s = t->slots[id.number];
  s.settled = true;
  s.out_of_service = false;
  s.why = {ec::none, {}};
  s.leaderless_since.reset();
  if (const auto told = std::exchange(s.offline, nullptr))
    told->take_back("node " + now.node + " leads " + told->subject());
  t->view.reset();
  ask_what_is_committed(id);
  answer_creators(*t);
}

void partition_supervisor_state::no_leader(partition_id id, const failure& why) {
  leading.erase(id);
  count_copy(id);
  auto* t = topic_of(id);
  if (!t || id.number >= t->slots.size())
    return;
  t->slots[id.number].why = why;
  t->view.reset();
  await_leader(id);
}

void partition_supervisor_state::count_copy(partition_id id) {
  auto* own = own_of(id);
  if (!own)
    return;
  const auto led = leading.find(id);
  if (topic_of(id)->record.deleted || (led != leading.end() && led->second.node == node->node))
    own->counted.reset();
  else
    own->counted.emplace(led == leading.end() ? node->figures->offline : node->figures->following);
}

void partition_supervisor_state::await_leader(partition_id id) {
  auto& s = topic_of(id)->slots[id.number];
  if (!is_clustered() || s.leaderless_since)
    return;
  s.leaderless_since = now_of(*self).steady;
  self->delayed_send(self, 2 * node->cluster.session_timeout, atom::open_v, id);
}

/// One node tells, the first that lives; and those whose copies have lost something tell that.
void partition_supervisor_state::look_at_leaderless(partition_id id) {
  const auto* t = topic_of(id);
  if (!t || id.number >= t->slots.size() || t->record.deleted || stopping)
    return;
  const auto& s = t->slots[id.number];
  const auto patience_with_it = 2 * node->cluster.session_timeout;
  if (!s.leaderless_since || s.offline ||
      now_of(*self).steady - *s.leaderless_since < patience_with_it)
    return;
  if (s.own && s.own->is_given_up)
    return tell_offline(id);
  if (nodes && !nodes->empty() && nodes->begin()->first != node->node) {
    self->delayed_send(self, patience_with_it, atom::open_v, id); // that node may go as well
    return;
  }
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then([this, id](const versioned_record& found) { tell_leaderless(id, found); },
            [this, id](const caf::error&) { tell_leaderless(id, {}); });
}

void partition_supervisor_state::tell_leaderless(partition_id id, const versioned_record& found) {
  const auto* t = topic_of(id);
  if (!t || id.number >= t->slots.size() || t->record.deleted || stopping)
    return;
  const auto& s = t->slots[id.number];
  if (!s.leaderless_since || s.offline) // it has a leader by now, or people were told
    return;
  const auto is_here = [this](const member_record& each) {
    const auto peer = peers.find(each.node);
    return each.node == node->node ||
           (peer != peers.end() && peer->second.now == peer_news::state::up);
  };
  const auto record = parse_partition_record(found.value);
  if (record && !record->in_sync.empty() && std::ranges::none_of(record->in_sync, is_here)) {
    std::string missing;
    for (const auto& each : record->in_sync)
      missing += (missing.empty() ? "node " : " or node ") + each.node;
    no_leader(id, {ec::partition_offline, subject_of(id) +
                                              " has no leader, for no node can be reached that has "
                                              "all of it: start " +
                                              missing});
  }
  tell_offline(id);
}

void partition_supervisor_state::tell_offline(partition_id id) {
  auto& s = topic_of(id)->slots[id.number];
  if (!s.offline)
    s.offline = std::make_unique<standing_alarm>(alarms_of(*self), "partition-offline",
                                                 name_for_alarms(id), alarm_level::critical);
  s.offline->raise(s.why.detail);
}

void partition_supervisor_state::leader_waits(partition_id id, const std::string& why) {
  const auto* own = own_of(id);
  if (!own || !own->leader || leading.contains(id))
    return;
  no_leader(id, {ec::partition_offline, why});
  if (topic_of(id)->slots[id.number].offline) // people were told something else
    tell_offline(id);
}

void partition_supervisor_state::announce(const led_partition& what) {
  for (const auto& [peer_name, each] : peers)
    if (each.now == peer_news::state::up)
      self->send(each.partitions, atom::leads_v, node->node, std::vector<led_partition>{what});
}

void partition_supervisor_state::look_for_leaders(const std::string& lost_node) {
  for (auto& [topic_name, t] : topics) {
    if (std::exchange(t.is_unread, false))
      begin_topic(t);
    for (std::uint32_t number = 0; number < t.slots.size(); ++number) {
      const partition_id id{t.record.id, number};
      const auto& own = t.slots[number].own;
      if (own && !own->leader && (lost_node.empty() || own->record.leader.node == lost_node))
        look(id);
    }
  }
}

caf::result<following> partition_supervisor_state::follow(const follow_request& what) {
  const auto not_yet = [](std::string why) {
    return to_error({ec::partition_offline, std::move(why) + "; repeat"});
  };
  auto* own = own_of(what.partition);
  if (!own) {
    record_changed(what.partition); // perhaps it shall have one by now
    return not_yet("this node has no copy of the partition");
  }
  switch (judge_call({.is_there = own->copy != copy_id{},
                      .is_given_up = own->is_given_up,
                      .leads = bool{own->leader},
                      .claims = own->claiming,
                      .current = own->record.current},
                     what.leading, what.begin_anew)) {
  case follow_call::follows:
    break;
  case follow_call::is_absent:
    return not_yet("this node has no copy of the partition yet");
  case follow_call::is_damaged:
    return to_error({ec::damaged, "this node's copy of " + subject_of(what.partition) +
                                      " has lost something; it is to begin anew"});
  case follow_call::begins_anew:
    begin_anew(what.partition, what.written);
    return not_yet("its copy is begun anew");
  case follow_call::is_outdated:
    return to_error({ec::not_leader, "epoch " + std::to_string(own->record.current.value) + " of " +
                                         subject_of(what.partition) + " has begun"});
  case follow_call::leads_itself:
    self->send_exit(own->leader, to_error({ec::not_leader, "a higher epoch has begun"}));
    return not_yet("its former leader is ending");
  case follow_call::claims_itself:
    return not_yet("this node claims the partition itself");
  }
  begin_follower(what.partition);
  if (!own->follower)
    return not_yet("the node is stopping");
  auto answer = self->make_response_promise<following>();
  self->request(own->follower, patience(), atom::follow_v, what)
      .then(
          [this, what, answer](const following& how) mutable {
            if (auto* copy = own_of(what.partition)) {
              const auto found = peers.find(what.node);
              copy->record.current = what.leading;
              copy->record.leader = {
                  what.node, {}, found == peers.end() ? process_id{} : found->second.process};
              copy->turn.reset();
            }
            answer.deliver(how);
          },
          [answer](const caf::error& why) mutable { answer.deliver(why); });
  return answer;
}

caf::result<done> partition_supervisor_state::claim_asked(partition_id id, epoch now) {
  auto* own = own_of(id);
  if (!own || own->copy == copy_id{} || own->leader || stopping || own->record.current > now)
    return to_error({ec::not_leader, "this node cannot lead the partition now"});
  auto answer = self->make_response_promise<done>();
  own->asked_in = now;
  own->asked.push_back(answer);
  look(id); // if it is busy, it judges with that in mind
  return answer;
}

// ---- Receipts, while nobody leads
// ---------------------------------------------------------------------------------------------

caf::result<verify_result> partition_supervisor_state::verify_here(partition_id id,
                                                                   message_offset offset,
                                                                   const log_position& at) {
  const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
  return pass_on(self->make_response_promise<verify_result>(),
                 self->request(reader, patience(), atom::verify_v, id, offset, at));
}

caf::result<verify_result> partition_supervisor_state::verify(const std::string& topic_name,
                                                              std::uint32_t number,
                                                              message_offset offset,
                                                              const log_position& at) {
  const auto t = topics.find(topic_name);
  if (t == topics.end())
    return to_error(unknown(topic_name));
  const partition_id id{t->second.record.id, number};
  const auto promise = self->make_response_promise<verify_result>();
  const auto asked = std::make_shared<receipt_survey>(
      receipt_survey{kept_promise<verify_result>{promise}, judge_leaderless});
  std::vector<peer_actor> stores{
      caf::actor_cast<peer_actor>(caf::actor_cast<caf::strong_actor_ptr>(self))};
  asked->all.push_back({node->node, false, verify_finding::unknown, {}});
  for (const auto& [name_of_peer, each] : peers)
    if (each.now == peer_news::state::up) {
      stores.push_back(each.partitions);
      asked->all.push_back({name_of_peer, false, verify_finding::unknown, {}});
    }
  asked->left = stores.size();
  for (std::size_t who = 0; who < stores.size(); ++who)
    self->request(stores[who], node->cluster.session_timeout, atom::verify_v, id, offset, at)
        .then([asked, who](const verify_result& what) { asked->answered(who, what); },
              [asked, who](const caf::error& why) { asked->failed(who, why); });
  return promise;
}

} // namespace waybill
