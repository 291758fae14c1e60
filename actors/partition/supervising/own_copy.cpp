// The actors of this node's replica of a partition, and its messages to other nodes.
#include "actors/partition/supervising/own_copy.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/partition_leader.hpp"
#include "actors/partition/replica_follower.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

own_copy::own_copy(partition_supervisor_state& all, known_topic_state& topic, std::uint32_t number)
    : all_{all}, scope_{all.scope}, topic_{topic}, id_{topic.record.id, number},
      gate_{*scope_.self}, disk_(scope_.self, *scope_.node, id_, scope_.writer),
      record_(scope_.self, *scope_.node, id_, &scope_.elections()),
      keeper_({id_, topic.name, topic.record.min_in_sync, topic.record.confirms}, all.peers.view(),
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
    all_.stored.remember(topic_, record->replicas);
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
                             .retention = all_.topics.leaders_retention(topic_),
                             .committed = won.committed,
                             .record = won.record,
                             .version = won.version,
                             .min_in_sync = topic_.record.min_in_sync,
                             .confirms = topic_.record.confirms,
                             .replicas = topic_.record.replicas,
                             .peers = {},
                             .applied = std::move(won.applied),
                             .layout = layout_of(topic_.record),
                             .topic_created = topic_.record.created};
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
  if (!leader_ || knows_leader())
    return;
  change_reason({ec::partition_offline, why});
  // A single node's start must not wait for the child of a damaged partition.
  if (!scope_.is_clustered() && !std::exchange(has_begun_, true))
    all_.desk.partition_begun(topic_);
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
            all_.peers.clients_of(led->node),
            led->leading};
  if (is_out_of_service_ || !all_.peers.is_cut_off())
    return {.leader = {},
            .why = why_,
            .out_of_service = is_out_of_service_,
            .leader_lost_at = has_had_leader_ ? leaderless_since_ : std::nullopt};
  return {partition_leader_actor{},
          {ec::unreachable, "node " + scope_.node->node +
                                " cannot reach most nodes of its cluster; try another node"}};
}

void own_copy::has_leader(const std::string& node) {
  count();
  has_begun_ = has_had_leader_ = true;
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

void own_copy::lack_record() {
  const auto detail = keeper_.subject() +
                      " has no leader, and ZooKeeper has lost its record: `waybill cluster adopt` "
                      "makes the safest replica the leader";
  if (!knows_leader() && !is_out_of_service_ && !is_wound_up() && why_.detail != detail)
    change_reason({ec::partition_offline, detail});
}

} // namespace waybill
