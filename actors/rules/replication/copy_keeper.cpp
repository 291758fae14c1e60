// A copy's beginning, its roles, and its ends.
#include "actors/rules/replication/copy_keeper.hpp"

#include "actors/rules/books/receipts.hpp"
#include "actors/rules/replication/follow_call.hpp"
#include "actors/rules/replication/lost_record.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

failure not_yet(std::string why) { return {ec::partition_offline, std::move(why) + "; repeat"}; }

} // namespace

std::string copy_keeper::subject() const {
  return partition_text(terms_.topic, terms_.partition.number);
}

result<recovered_partition> copy_keeper::on_disk() const {
  return disk_.data().current(terms_.partition);
}

bool copy_keeper::is_stray() const {
  return !claimant_ ||
         (!leads_ && !claimant_->is_claiming() && !is_given_up_ &&
          is_outdated(claimant_->recorded(), disk_.data().promised(terms_.partition)));
}

bool copy_keeper::looks_first() const {
  if (!claimant_)
    return false;
  auto others = claimant_->record().replicas;
  std::erase(others, claimant_->record().leader.node);
  // Fibonacci hashing: a node leads every n-th partition, which must not favour one replica.
  const auto mixed =
      (terms_.partition.topic.value + terms_.partition.number) * 0x9e37'79b9'7f4a'7c15 >> 32;
  return !others.empty() && others[mixed % others.size()] == view_.node();
}

// ---- The beginning ------------------------------------------------------------------------------

void copy_keeper::begin(const seen_record& found, const moment& now) {
  time_.set(now);
  if (claimant_)
    return;
  if (found.unreadable)
    return host_.tell(copy_trouble::out_of_service, *found.unreadable);
  if (view_.is_clustered() && !has_replica(found.value, view_.node()))
    return delete_copy(found);
  claimant_.emplace(*this, found);
  host_.keeps(&found.value);
  ask_for_copy();
}

void copy_keeper::ask_for_copy() {
  disk_.begin_copy(time_.on_answer([this](const result<copy_id>& name) {
    if (!name)
      return host_.tell(copy_trouble::out_of_service, name.error());
    if (!claimant_ || is_ending_ || host_.is_wound_up())
      return;
    WAYBILL_ASSERT(*name != copy_id{});
    name_ = *name;
    begin_follower();
    claimant_->stops_asking();
    claimant_->ask_what_is_committed();
    look_for_leader();
  }));
}

void copy_keeper::begin_follower() {
  if (!view_.is_clustered() || follows_ || leads_ || claimant_->is_claiming() || is_given_up_ ||
      host_.is_wound_up())
    return;
  follows_ = true;
  host_.begin_follower({node_number(view_.node()), name_});
}

// ---- Who leads ----------------------------------------------------------------------------------

void copy_keeper::look(const moment& now) {
  time_.set(now);
  look_for_leader();
  leader_known(now);
}

void copy_keeper::look_for_leader(const std::string& node, const moment& now) {
  time_.set(now);
  if (claimant_ && (node.empty() || claimant_->record().leader.node == node))
    look_for_leader();
}

void copy_keeper::look_for_leader() {
  if (!claimant_ || leads_ || host_.is_wound_up())
    return;
  if (!is_ending_ && std::exchange(lacks_room_, false))
    return ask_for_copy();
  if (name_ == copy_id{} && !is_given_up_)
    return;
  begin_follower();
  claimant_->look();
}

void copy_keeper::leader_known(const moment& now) {
  time_.set(now);
  if (claimant_)
    claimant_->ask_what_is_committed();
}

void copy_keeper::session_begun(const moment& now) {
  look_for_leader({}, now);
  if (claimant_)
    claimant_->forget_ends();
  leader_known(now);
}

void copy_keeper::has_caught_up(copy_id copy, std::uint64_t session) {
  if (claimant_)
    claimant_->has_caught_up(copy, session);
}

void copy_keeper::claim(epoch in, answer_to<void> answer, const moment& now) {
  time_.set(now);
  if (!claimant_ || name_ == copy_id{} || leads_ || host_.is_wound_up() ||
      claimant_->record().current > in)
    return answer(failure{ec::not_leader, "this node cannot lead the partition now"});
  claimant_->claim_soon(in, std::move(answer));
  look_for_leader();
}

void copy_keeper::force(answer_to<forced_leader> answer, const moment& now) {
  time_.set(now);
  const auto node = "node " + view_.node();
  const auto here = on_disk();
  // After a restore a sound copy may lack the end of what was committed. It leads with what it has.
  const bool is_short = is_given_up_ && here && !here->damage &&
                        here->last.index < claimant_->record().committed.index;
  if (is_given_up_ && !is_short) {
    if (!follows_) { // no leader will ask for this copy any more
      list_lost({});
      replace_given_up();
    }
    // The code is one that no client repeats: a person must decide.
    return answer(failure{ec::not_allowed,
                          node + "'s replica of " + subject() +
                              " is damaged: its messages were listed as lost, and it was reset to "
                              "empty; repeat the command to make the empty replica the leader"});
  }
  if (!claimant_ || (name_ == copy_id{} && !is_short))
    return answer(failure{ec::not_found, node + " has no replica of " + subject()});
  if (leads_ || claimant_->is_claiming() || claimant_->is_forced() || host_.is_wound_up())
    return answer(failure{ec::overloaded,
                          node + " already leads " + subject() + ", or is trying to; check again"});
  claimant_->force(std::move(answer));
}

result<replica_end> copy_keeper::end_of_log() const {
  const replica_end counts_not{{node_number(view_.node()), {}}, {}};
  if (is_given_up_) { // a sound log that is only too short still tells a person which is longest
    const auto kept = on_disk();
    const bool is_short =
        kept && !kept->damage && kept->last.index < claimant_->record().committed.index;
    return replica_end{counts_not.who, is_short ? kept->last : log_position{}};
  }
  if (name_ == copy_id{})
    return not_yet("this node has no replica of the partition yet");
  const auto here = on_disk();
  const bool is_being_filled = !here && here.error().code == ec::unknown_partition;
  if (!here && !is_being_filled)
    return here.error();
  if (is_being_filled || here->damage)
    return counts_not;
  return replica_end{{node_number(view_.node()), name_}, here->last};
}

// ---- A leader's call ----------------------------------------------------------------------------

void copy_keeper::follows(const std::string& leader, epoch leading) {
  if (claimant_)
    claimant_->follows(leader, leading);
}

result<void> copy_keeper::called(const follow_wish& wish, const moment& now) {
  time_.set(now);
  if (!claimant_) {
    record_changed(now); // the node may be wanted by now
    return not_yet("this node has no replica of the partition");
  }
  const auto current = claimant_->record().current;
  switch (judge_call({.is_there = name_ != copy_id{},
                      .is_given_up = is_given_up_,
                      .leads = leads_,
                      .claims = claimant_->is_claiming(),
                      .current = current},
                     wish.leading, wish.begin_anew)) {
  case follow_call::follows:
    break;
  case follow_call::is_absent:
    return not_yet("this node has no replica of the partition yet");
  case follow_call::is_damaged:
    return failure{ec::damaged,
                   "this node's replica of " + subject() + " has lost data, and must be rebuilt"};
  case follow_call::begins_anew:
    begin_anew(wish);
    return not_yet("its replica is being rebuilt");
  case follow_call::is_outdated:
    return failure{ec::not_leader,
                   "epoch " + std::to_string(current.value) + " of " + subject() + " has begun"};
  case follow_call::leads_itself:
    host_.end_leader({ec::not_leader, "a higher epoch has begun"});
    return not_yet("its former leader is stopping");
  case follow_call::claims_itself:
    return not_yet("this node is itself a candidate for leader");
  }
  begin_follower();
  return follows_ ? result<void>{} : not_yet("the node is stopping");
}

// ---- A leader or a follower has ended -----------------------------------------------------------

void copy_keeper::leader_ended(const failure& why, const moment& now) {
  time_.set(now);
  WAYBILL_ASSERT(leads_);
  leads_ = false;
  if (host_.is_wound_up() || why.code == ec::storage_failed) // the node ends with its writer
    return;
  if (why.code == ec::damaged)
    return leader_damaged(why); // a new start would find the same
  if (view_.is_clustered() && why.code == ec::not_leader)
    return look_for_leader(); // another node leads, or none could be reached
  host_.tell(copy_trouble::failed, why);
}

/// The leader may have changed the set since its claim. The last member keeps its copy.
void copy_keeper::leader_damaged(const failure& why) {
  if (!view_.is_clustered())
    return host_.tell(copy_trouble::out_of_service, why);
  claimant_->read_alone([this, why](const result<void>& read) {
    if (read)
      give_up(why);
    else
      host_.tell(copy_trouble::failed, read.error());
  });
}

void copy_keeper::follower_ended(const failure& why, const moment& now) {
  time_.set(now);
  WAYBILL_ASSERT(follows_);
  follows_ = false;
  if (host_.is_wound_up() || why.code == ec::storage_failed)
    return;
  if (is_ending_)
    return end_copy();
  if (is_given_up_)
    return;
  if (why.code == ec::damaged)
    return give_up(why);
  // A leader's checkpoint may have given the copy another name. Until that is known, the copy
  // neither follows nor claims.
  if (!claimant_->is_claiming())
    name_ = {};
  if (why.code != ec::disk_full)
    return ask_for_copy();
  lacks_room_ = true;
  host_.wake_after(view_.pace().try_again);
}

// ---- A copy that has lost something -------------------------------------------------------------

/// The copy's name ends with it: the next copy is a stranger, and catches up. But this one may hold
/// what no other has, so only a leader's call ends it. The last member has nobody to catch up from.
void copy_keeper::give_up(const failure& why) {
  const auto is_other = [this](const member_record& each) { return each.node != view_.node(); };
  // A follower reads the record rarely, so its set may be an old one. It does know its leader.
  const auto& record = claimant_->record();
  const bool has_other = std::ranges::any_of(record.in_sync, is_other) ||
                         (record.current != epoch{} && is_other(record.leader));
  if (!view_.is_clustered() || !has_other)
    return host_.tell(copy_trouble::out_of_service, why);
  if (std::exchange(is_given_up_, true))
    return;
  host_.tell(copy_trouble::given_up, why);
  name_ = {};
  if (follows_)
    host_.end_follower();
  look_for_leader(); // the others may think that this node still leads: one is asked to claim
}

void copy_keeper::take_back(copy_id name) {
  if (std::exchange(is_given_up_, false))
    name_ = name;
}

/// The copy has lost something, or it holds what a leader by force did without.
void copy_keeper::begin_anew(const follow_wish& wish) {
  if (is_given_up_) {
    if (follows_)
      return; // no write of the follower may come after the end; the leader calls again
    if (may_hold_confirmed(wish))
      list_lost(wish.written);
    return replace_given_up();
  }
  coordinator_.read(time_.on_answer(
      [this, meant = name_, leading = wish.leading](const result<seen_record>& found) {
        // A late answer says nothing of the copy that has taken this one's place meanwhile.
        if (!found || !claimant_ || name_ == copy_id{} || name_ != meant || leads_ ||
            claimant_->is_claiming())
          return; // the leader calls again
        claimant_->take(*found);
        if (claimant_->record().forced != epoch{} && claimant_->record().current <= leading)
          give_up({ec::damaged,
                   "another node was made the leader by force, and lacks what this replica has"});
      }));
}

/// Whether a producer may have a receipt for an entry that is here and not in the leader's log. An
/// elected leader has all that was committed: what it lacks of a former leader's tail is no loss.
bool copy_keeper::may_hold_confirmed(const follow_wish& request) const {
  const auto here = on_disk();
  return !here || terms_.confirms == durability::local || here->last.written < request.forced ||
         (here->checkpointed && !is_in_log(request.written, here->checkpointed->at));
}

/// @param written the epochs of the new log: messages that are not in it are listed as lost. Empty:
/// the new log has nothing
void copy_keeper::list_lost(const std::vector<epoch_begin>& written) {
  disk_.list_lost({terms_.partition, terms_.topic, log_index{1}, written});
}

/// @pre no follower lives
void copy_keeper::replace_given_up() {
  is_given_up_ = false;
  disk_.end_copy(time_.on_answer([this](const result<void>& ended) {
    if (ended && claimant_)
      ask_for_copy();
  }));
}

// ---- Moves --------------------------------------------------------------------------------------

/// After a failure nothing is repeated here: the node or person that wants the change does.
void copy_keeper::record_changed(const moment& now) {
  time_.set(now);
  if (host_.is_wound_up())
    return;
  coordinator_.read(time_.on_answer([this](const result<seen_record>& found) {
    if (found && found->version != 0 && !found->unreadable && !host_.is_wound_up())
      take_changed(*found);
  }));
}

void copy_keeper::take_changed(const seen_record& found) {
  if (!claimant_)
    return begin(found, time_.get());
  claimant_->set_replicas(found.value.replicas);
  host_.keeps(&found.value);
  if (leads_ || claimant_->is_claiming() || is_ending_)
    return;
  if (has_replica(found.value, view_.node()))
    look_for_leader(); // the copy may have had no record
  else
    end_copy();
}

/// The follower ends first, so that none of its writes comes later. Then the record is read once
/// more, and decides what happens to the copy.
void copy_keeper::end_copy() {
  is_ending_ = true;
  name_ = {};
  claimant_->refuse({ec::not_leader, "this node's replica of " + subject() + " is being removed"});
  if (follows_)
    return host_.end_follower();
  claimant_.reset();
  is_ending_ = lacks_room_ = is_given_up_ = false;
  host_.keeps(nullptr);
  record_changed(time_.get());
}

/// A coordinator of several servers may have answered an old record. So the record is written over
/// as it is, which succeeds only for the newest one.
/// @param found has this node in neither list
void copy_keeper::delete_copy(const seen_record& found) {
  const auto here = on_disk();
  // A record from before this copy's last leader does not say who has the replicas now.
  if (!here || is_outdated(found.value.current, disk_.data().promised(terms_.partition)))
    return;
  if (here->last.written < found.value.forced)
    return host_.tell(
        copy_trouble::kept,
        {ec::not_allowed,
         "node " + view_.node() + " keeps its replica of " + subject() +
             " from before an operator forced the leader: it may have messages that the leader "
             "lacks. `waybill partition move` with this node among the targets lists them"});
  const auto written = [this, found](const result<seen_record>& after) {
    if (!after)
      return; // the copy stays until the next start
    if (after->version != found.version + 1 || after->value != found.value)
      record_changed(time_.get());
    else if (!claimant_)
      disk_.end_copy([](const result<void>&, const moment&) {});
  };
  coordinator_.write(found.version, found.value, time_.on_answer(written));
}

} // namespace waybill
