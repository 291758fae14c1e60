// The steps from a lost record to its write-back.
#include "actors/rules/replication/record_recovery.hpp"

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// A leader that the lost record had elected may have taken its epoch from a clock so far ahead.
constexpr std::chrono::minutes clocks_apart_max{10};

} // namespace

bool record_recovery::takes(const recorded_set::record& found) {
  if (!leader_.terms().is_clustered)
    return false;
  switch (judge_record(leader_.in_sync().set().known(), leader_.leading(), found)) {
  case record_finding::stands:
    lost_.reset();
    return false;
  case record_finding::superseded:
    leader_.step_down_for_another();
    return true;
  case record_finding::is_lost:
    break;
  }
  if (lost_) {
    lost_->version = found.version;
    write_back();
    return true;
  }
  lost_.emplace(loss{found.version, {leader_.terms().self}});
  leader_.coordinator_.was_topic_deleted(
      leader_.time().on_answer([this](const result<bool>& was_deleted) {
        if (!was_deleted)
          lost_.reset(); // the next reading of the record begins again
        else if (*was_deleted)
          leader_.step_down(
              {ec::not_leader, "the topic \"" + leader_.terms().topic + "\" was deleted"});
        else
          call_followers();
      }));
  return true;
}

/// Each follower is called anew. One that claims, or has promised a higher epoch, refuses.
void record_recovery::call_followers() {
  if (!lost_ || leader_.has_ended())
    return;
  leader_.followers_.lose_all();
  lost_->is_calling = true;
  leader_.look_soon();
  write_back();
}

void record_recovery::calls(const std::string& node) {
  if (lost_ && lost_->is_calling)
    lost_->called.insert(node);
}

bool record_recovery::counts_answer(const follower_place& f) {
  if (!lost_ || !lost_->is_calling || leader_.has_ended())
    return true;
  if (!lost_->called.contains(f.node))
    return false;
  lost_->follow.push_back(f.name);
  write_back();
  return true;
}

void record_recovery::write_back() {
  if (!lost_ || !lost_->is_calling || lost_->is_writing || leader_.has_ended())
    return;
  auto next = leader_.in_sync().record();
  std::vector<std::uint64_t> replicas;
  replicas.reserve(next.replicas.size());
  for (const auto& each : next.replicas)
    replicas.push_back(node_number(each));
  const auto may = [&](const std::vector<replica_name>& members) {
    return may_write_back(members, replicas, lost_->follow, leader_.terms().min_in_sync);
  };
  const auto& set = leader_.in_sync().set();
  if (!may(set.known().in_sync) || (set.proposed() && !may(*set.proposed())))
    return;
  lost_->is_writing = true;
  next.current = epoch_after(leader_.leading(), leader_.time().wall() + clocks_apart_max);
  next.committed = std::max(next.committed, leader_.state().at());
  leader_.coordinator_.write(
      lost_->version, next,
      leader_.time().on_answer([this, next](const result<seen_record>& found) {
        lost_.reset();
        if (!found)
          return; // the write may have arrived, or may still arrive
        if (found->value != next)
          return leader_.in_sync_.saw(*found);
        leader_.step_down({ec::not_leader, "the coordinator had lost the record of " +
                                               leader_.subject() +
                                               ": it is being restored, and a new epoch begins"});
      }));
}

} // namespace waybill
