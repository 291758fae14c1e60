// A copy's actors, its messages to other nodes, and its words for people.
#include "actors/partition/supervising/own_copy.hpp"

#include "actors/partition/partition_leader.hpp"
#include "actors/partition/replica_follower.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/books/lost_list.hpp"
#include "actors/rules/replication/offline_reason.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

failure offline_for_good(const std::string& subject, const failure& why,
                         const std::string& missing) {
  std::string words = subject + " is offline: " + why.detail;
  if (!missing.empty())
    words += "; missing: " + missing;
  if (why.code == ec::damaged)
    words += "; other partitions are not affected: restore the data directory from a backup, or "
             "delete the topic";
  return {ec::partition_offline, std::move(words)};
}

} // namespace

own_copy::own_copy(partition_supervisor_state& all, known_topic_state& topic, std::uint32_t number)
    : all_{all}, scope_{all.scope}, topic_{topic}, id_{topic.record.id, number},
      gate_{*scope_.self}, disk_(scope_.self, *scope_.node, id_, scope_.writer),
      record_(scope_.self, *scope_.node, id_, &scope_.elections()),
      keeper_({id_, topic.name, topic.record.min_in_sync}, all.peers.view(),
              {disk_, record_, *this}) {}

own_copy::~own_copy() {
  if (leader_)
    caf::anon_send_exit(leader_, caf::exit_reason::user_shutdown);
  if (follower_)
    caf::anon_send_exit(follower_, caf::exit_reason::user_shutdown);
}

std::string own_copy::name() const { return partition_name(topic_.name, id_.number); }

bool own_copy::is_wound_up() const { return scope_.is_stopping() || topic_.record.deleted; }

bool own_copy::knows_leader() const { return all_.leaders.find(id_) != nullptr; }

void own_copy::begin(const versioned_record& found) {
  keeper_.begin(seen_record_of(found), scope_.now());
  has_begun_ = has_begun_ || !keeper_.record();
}

void own_copy::keeps(const partition_record* record) {
  if (record)
    all_.recall.remember(topic_, record->replicas);
  count();
}

void own_copy::wake_after(milliseconds span) {
  scope_.self->delayed_send(scope_.self, span, atom::open_v, id_);
}

void own_copy::look() {
  is_woken_ = true;
  look_in_turn();
}

void own_copy::look_for_leader(const std::string& node) {
  sought_on_.insert(node);
  look_in_turn();
}

void own_copy::look_in_turn() {
  if (!std::exchange(is_in_line_, true))
    scope_.elections().when_free([&all = all_, id = id_] {
      if (auto* const copy = all.topics.copy_of(id))
        copy->look_now();
    });
}

void own_copy::look_now() {
  is_in_line_ = false;
  for (const auto& node : std::exchange(sought_on_, {}))
    keeper_.look_for_leader(node, scope_.now());
  if (!std::exchange(is_woken_, false))
    return;
  keeper_.look(scope_.now());
  look_at_leaderless();
  look_at_replicas();
}

// ---- The follower -------------------------------------------------------------------------------

void own_copy::begin_follower(const replica_name& self) {
  WAYBILL_ASSERT(!has_child()); // a copy has one role
  follower_ = spawn_replica_follower(scope_.self->system(), {scope_.node, id_, topic_.name, self,
                                                             topic_.record.confirms, scope_.self});
  scope_.watch(follower_.address(), id_);
}

caf::result<following> own_copy::follow(const follow_request& call) {
  if (topic_.is_being_read && !keeper_.record()) // else each call would read its record once more
    return to_error({ec::partition_offline, "this node is reading the topic's records; repeat"});
  const auto accepted =
      keeper_.called({call.leading, call.forced, call.begin_anew, call.written}, scope_.now());
  if (!accepted)
    return to_error(accepted.error());
  const auto note = gate_(host_answer<following>{[this, node = call.node, leading = call.leading](
                                                     const result<following>& how, const moment&) {
    if (how)
      keeper_.follows(node, leading);
  }});
  // The leader has its answer even if this copy is gone by then.
  return answer_later<following>(scope_.self, [&](answer_to<following> answer) {
    when_answered<following>(
        scope_.self->request(follower_, scope_.patience(), atom::follow_v, call),
        [note, answer](const result<following>& how) {
          note(how);
          answer(how);
        });
  });
}

void own_copy::await(log_index committed, std::uint64_t session) {
  scope_.self->send(follower_, atom::stored_v, committed, session);
}

void own_copy::end_follower() {
  scope_.self->send_exit(follower_, caf::exit_reason::user_shutdown);
}

void own_copy::stop_follower(host_answer<snapshot_ptr> then) {
  const auto former = std::exchange(follower_, {});
  scope_.forget(former.address());
  when_answered<snapshot_ptr>(scope_.self->request(former, scope_.patience(), atom::stop_v),
                              gate_(std::move(then)));
}

// ---- The leader ---------------------------------------------------------------------------------

void own_copy::begin_leader(won_claim won) {
  WAYBILL_ASSERT(!has_child() && won.record.leader.node == scope_.node->node);
  partition_leader_args args{.node = scope_.node,
                             .parent = scope_.self,
                             .partition = id_,
                             .topic = topic_.name,
                             .leading = won.record.current,
                             .self = won.self,
                             .retention = topic_.record.retention,
                             .committed = won.committed,
                             .record = won.record,
                             .version = won.version,
                             .min_in_sync = topic_.record.min_in_sync,
                             .confirms = topic_.record.confirms,
                             .replicas = topic_.record.replicas,
                             .peers = {},
                             .applied = std::move(won.applied),
                             .partitions = topic_.record.partitions};
  for (const auto& [node, each] : all_.peers.news_for_leaders())
    args.peers.push_back(each);
  leader_ = spawn_partition_leader(scope_.self->system(), std::move(args));
  scope_.watch(leader_.address(), id_);
  all_.leaders.lose(id_, {ec::partition_offline, keeper_.subject() + " is recovering; repeat"});
}

void own_copy::leads(epoch since) {
  if (!leader_)
    return;
  all_.audits.begin(id_);
  all_.leaders.set(id_, {scope_.node->node, since, leader_});
  all_.leaders.announce({id_, since, caf::actor_cast<caf::strong_actor_ptr>(leader_)});
}

void own_copy::leader_waits(const std::string& why) {
  if (leader_ && !knows_leader())
    change_reason({ec::partition_offline, why});
}

void own_copy::end_leader(const failure& why) { scope_.self->send_exit(leader_, to_error(why)); }

void own_copy::end_children(const failure& why) {
  if (leader_)
    end_leader(why);
  if (follower_)
    end_follower();
}

void own_copy::renamed(const failure& why) {
  keeper_.rename_topic(topic_.name);
  offline_.reset();
  count();
  is_renamed_ = static_cast<bool>(leader_);
  end_children(why);
  if (is_out_of_service_)
    tell_offline();
}

void own_copy::child_ended(const caf::down_msg& down) {
  if (leader_ && leader_.address() == down.source) {
    leader_ended(to_failure(down.reason));
  } else if (follower_ && follower_.address() == down.source) {
    follower_ = replica_follower_actor{};
    keeper_.follower_ended(to_failure(down.reason), scope_.now());
  }
}

void own_copy::leader_ended(const failure& why) {
  leader_ = partition_leader_actor{};
  all_.audits.end(id_);
  if (const auto* const known = all_.leaders.find(id_);
      !known || known->node == scope_.node->node) {
    all_.leaders.lose(id_, {ec::partition_offline,
                            "the leader of " + keeper_.subject() + " has stopped; repeat"});
    all_.leaders.announce({id_, keeper_.record()->current, nullptr});
  }
  keeper_.leader_ended(why, scope_.now());
  is_renamed_ = false;
}

// ---- Other replicas -----------------------------------------------------------------------------

void own_copy::ask_committed(host_answer<log_index> then) {
  const auto led =
      leader_ ? partition_led{scope_.node->node, {}, leader_} : *all_.leaders.find(id_);
  auto& window = scope_.questions_to(led.node);
  const auto answered = [&window, answer = gate_(std::move(then))](const result<log_index>& told) {
    answer(told);
    window.set_answering(told || told.error().code != ec::timed_out);
    window.answered();
  };
  window.when_free([&scope = scope_, &window, whom = led.leader, answered] {
    window.asked();
    when_answered<log_index>(
        scope.self->request(whom, scope.node->cluster.session_timeout, atom::session_v), answered);
  });
}

void own_copy::ask_log_end(const std::string& node, host_answer<replica_end> then) {
  when_answered<replica_end>(scope_.self->request(all_.peers.reach(node),
                                                  scope_.node->cluster.session_timeout,
                                                  atom::log_end_v, id_),
                             gate_(std::move(then)));
}

void own_copy::ask_to_claim(const std::string& node, epoch in) {
  when_answered<void>(scope_.self->request(all_.peers.reach(node),
                                           scope_.node->cluster.session_timeout, atom::claim_v, id_,
                                           in),
                      [](const result<void>&) {}); // the next look asks again
}

// ---- Whether the partition has a leader ---------------------------------------------------------

topic_view::place own_copy::place() const {
  if (const auto* const led = all_.leaders.find(id_))
    return {led->leader,
            {ec::none, {}},
            is_out_of_service_,
            led->node,
            all_.peers.clients_of(led->node)};
  if (is_out_of_service_ || !all_.peers.is_cut_off())
    return {partition_leader_actor{}, why_, is_out_of_service_};
  return {partition_leader_actor{},
          {ec::unreachable, "node " + scope_.node->node +
                                " cannot reach any other node of its cluster; try another node"}};
}

void own_copy::has_leader(const std::string& node) {
  count();
  has_begun_ = true;
  is_out_of_service_ = false;
  why_ = {ec::none, {}};
  leaderless_since_.reset();
  given_up_because_.clear();
  if (offline_)
    offline_->take_back("node " + node + " leads " + offline_->subject());
  offline_.reset();
  topic_.view.reset();
  keeper_.leader_known(scope_.now());
  all_.desk.partition_begun(topic_);
}

void own_copy::lacks_leader(const failure& why) {
  count();
  why_ = why;
  topic_.view.reset();
  await_leader();
}

void own_copy::count() {
  const auto* const led = all_.leaders.find(id_);
  auto& board = *scope_.node->figures;
  if (!keeper_.record() || topic_.record.deleted || topic_.is_in_trash() ||
      (led && led->node == scope_.node->node))
    counted_.reset();
  else
    counted_.emplace(led ? board.following : board.offline);
}

void own_copy::await_leader() {
  if (const auto* const led = all_.leaders.find(id_)) // announced before the topic was known here
    return has_leader(led->node);
  if (!scope_.is_clustered() || leaderless_since_)
    return;
  leaderless_since_ = scope_.now().steady;
  wake_after(2 * scope_.node->cluster.session_timeout);
}

/// The first living node raises the alarm. So does each node whose copy has lost something.
void own_copy::look_at_leaderless() {
  const auto patience = 2 * scope_.node->cluster.session_timeout;
  if (is_wound_up() || !leaderless_since_ || offline_ ||
      scope_.now().steady - *leaderless_since_ < patience)
    return;
  if (keeper_.is_given_up())
    return tell_offline();
  const auto& nodes = all_.peers.listed();
  if (!nodes.empty() && nodes.begin()->first != scope_.node->node)
    return wake_after(patience); // that node may go as well
  record_.read([this](const result<seen_record>& found, const moment&) {
    tell_leaderless(found ? *found : seen_record{});
  });
}

/// The record says who could lead. Without one, the alarm tells what is known already.
void own_copy::tell_leaderless(const seen_record& found) {
  if (is_wound_up() || !leaderless_since_ || offline_)
    return;
  const auto& members = found.value.in_sync;
  const auto is_here = [this](const member_record& each) {
    return each.node == scope_.node->node || all_.peers.view().is_up(each.node);
  };
  if (!members.empty() && std::ranges::none_of(members, is_here)) {
    std::string missing;
    for (const auto& each : members)
      missing += (missing.empty() ? "node " : " or node ") + each.node;
    all_.leaders.lose(
        id_, {ec::partition_offline,
              keeper_.subject() +
                  " has no leader, because no node with a complete replica can be reached: start " +
                  missing});
  }
  tell_offline();
}

/// Every node asks, because every node explains the partition to its clients. It asks again, since
/// the replicas find out one by one what they lack.
void own_copy::look_at_replicas() {
  const auto timeout = scope_.node->cluster.session_timeout;
  const auto now = scope_.now().steady;
  if (is_wound_up() || is_out_of_service_ || !leaderless_since_ ||
      now < std::max(*leaderless_since_ + 2 * timeout, asks_replicas_at_))
    return;
  asks_replicas_at_ = now + timeout;
  wake_after(2 * timeout);
  record_.read([this](const result<seen_record>& found, const moment&) {
    if (found && found->version != 0 && !found->unreadable)
      ask_replicas(found->value);
  });
}

void own_copy::ask_replicas(const partition_record& record) {
  const auto& here = scope_.node->node;
  std::set<std::string> others(record.replicas.begin(), record.replicas.end());
  for (const auto& each : record.in_sync) {
    if (each.node != here && !all_.peers.view().is_up(each.node))
      return; // that member may have everything
    others.insert(each.node);
  }
  const auto ends = std::make_shared<std::map<std::string, replica_end>>();
  if (others.erase(here) > 0)
    if (const auto own = keeper_.end_of_log())
      ends->emplace(here, *own);
  std::erase_if(others, [this](const auto& each) { return !all_.peers.view().is_up(each); });
  const auto missing = std::make_shared<std::size_t>(others.size() + 1);
  const auto one_less = [this, record, ends, missing] {
    if (--*missing > 0 || is_wound_up() || is_out_of_service_ || !leaderless_since_)
      return;
    auto why = older_than_record(topic_.name, id_.number, record, *ends);
    if (why && !given_up_because_.empty())
      *why += ". This node's replica was discarded: " + given_up_because_;
    if (why && *why != why_.detail)
      change_reason({ec::partition_offline, *why});
  };
  for (const auto& node : others)
    ask_log_end(node, [node, ends, one_less](const result<replica_end>& end, const moment&) {
      if (end)
        ends->emplace(node, *end);
      one_less();
    });
  one_less();
}

void own_copy::tell_offline() {
  if (!offline_)
    offline_.emplace(alarms_of(*scope_.self), "partition-offline", name(), alarm_level::critical);
  offline_->raise(why_.detail);
}

void own_copy::change_reason(const failure& why) {
  all_.leaders.lose(id_, why);
  if (offline_)
    tell_offline();
}

// ---- Troubles -----------------------------------------------------------------------------------

void own_copy::tell(copy_trouble trouble, const failure& why) {
  switch (trouble) {
  case copy_trouble::out_of_service:
    return go_offline(why);
  case copy_trouble::failed:
    if (is_renamed_)
      return wake_after(milliseconds{0});
    tell_event(*scope_.self, {"leader-restarted", name(), alarm_level::warning,
                              "the leader of " + keeper_.subject() +
                                  " stopped and is being restarted: " + why.detail});
    if (why.code ==
        ec::disk_full) { // the node must serve meanwhile, so that a person can make room
      has_begun_ = true;
      all_.desk.partition_begun(topic_);
    }
    return scope_.restart(id_, why);
  case copy_trouble::given_up:
    return tell_given_up(why);
  case copy_trouble::lacks_a_word:
  case copy_trouble::lacks_a_record:
    if (why_.detail == why.detail)
      return; // the copy judges again and again
    all_.leaders.lose(id_, why);
    if (trouble == copy_trouble::lacks_a_word)
      tell_offline();
    return;
  case copy_trouble::kept:
    return raise_alarm(*scope_.self,
                       {"unknown-copy", name(), alarm_level::critical, why.detail, true});
  }
}

void own_copy::go_offline(const failure& why) {
  has_begun_ = is_out_of_service_ = true;
  all_.leaders.lose(id_, offline_for_good(keeper_.subject(), why, {}));
  tell_offline();
  all_.desk.partition_begun(topic_);
  if (why.code != ec::damaged)
    return;
  // No leader can tell which messages are gone, so the log is read for it. After a failure a start
  // or an audit asks again.
  const auto auditor = find_role<storage_reader_actor>(scope_.self->system(), role::auditor);
  when_answered<std::string>(
      scope_.self->request(auditor, caf::infinite, atom::lost_v, id_, topic_.name),
      gate_(
          host_answer<std::string>{[this, why](const result<std::string>& missing, const moment&) {
            if (missing && !missing->empty() && is_out_of_service_)
              all_.leaders.lose(id_, offline_for_good(keeper_.subject(), why, *missing));
          }}));
}

void own_copy::tell_given_up(const failure& why) {
  given_up_because_ = why.detail;
  tell_event(*scope_.self,
             {"copy-renewed", name(), alarm_level::warning,
              "this node's replica of " + keeper_.subject() +
                  " was discarded, and is being rebuilt from its leader: " + why.detail});
  if (!knows_leader())
    change_reason({ec::partition_offline, keeper_.subject() + " has no leader, and node " +
                                              scope_.node->node +
                                              "'s replica was discarded: " + why.detail});
}

/// After a restore no other copy may know what is gone, so it is listed here. A person waits for
/// this command, so the supervisor may wait for the disk. The reader of the lists raises the alarm.
void own_copy::forced(const forced_leader& how) {
  const auto& node = scope_.node->node;
  tell_event(
      *scope_.self,
      {"leader-forced", name(), alarm_level::critical,
       "node " + node + " was made the leader of " + keeper_.subject() + " by force, in epoch " +
           std::to_string(how.leading.value) +
           ": messages that were confirmed without it are lost, as is everything from offset " +
           std::to_string(how.next_offset.value) + " on"});
  if (how.has_committed)
    return;
  lost_list list{topic_.name, id_.number, lost_list::kind::forced};
  const bool is_other_log = how.last >= how.committed.index;
  const auto line = list.add_beyond(how.next_offset, is_other_log, how.committed.index);
  if (!scope_.node->data->append_lost(list.file_name(), line))
    raise_alarm(*scope_.self, list.alarm(node, {}));
}

} // namespace waybill
