// From a look at the record to a won epoch.
#include "actors/rules/replication/claimant.hpp"

#include "actors/rules/books/receipts.hpp"
#include "actors/rules/replication/copy_keeper.hpp"
#include "actors/rules/replication/lost_record.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

namespace waybill {

template <class F>
auto claimant::on_answer(F then) {
  return copy_.time_.on_answer([life = std::weak_ptr{life_}, then](const auto& answer) {
    if (!life.expired())
      then(answer);
  });
}

claimant::claimant(copy_keeper& of, const seen_record& found)
    : copy_{of}, record_{found.value}, version_{found.version}, recorded_{found.value.current} {}

milliseconds claimant::steady() const { return copy_.time_.steady(); }

member_record claimant::self() const {
  return {copy_.view_.node(), copy_.name_, copy_.view_.process()};
}

// ---- Who leads ----------------------------------------------------------------------------------

void claimant::look() {
  if (is_reading_ || is_claiming_)
    return;
  const auto [sight, silent_for] = copy_.view_.sight_of(record_.leader, steady());
  const bool is_led = asked_.empty() && !open_claim_ && record_.current != epoch{};
  // A node that answers is not proof of a leader: a claim may have won that nobody has heard of.
  if (is_led && copy_.host_.knows_leader() && sight == leader_sight::heard) {
    turn_.reset();
    return asking_.reset();
  }
  // A node that starts has just read all records, and has not met their leaders' nodes yet.
  if (const auto left = copy_.view_.pace().session_timeout - silent_for;
      is_new_ && is_led && sight == leader_sight::silent && left > milliseconds{})
    return copy_.host_.wake_after(left);
  is_new_ = false;
  is_reading_ = true;
  copy_.coordinator_.read(on_answer([this](const result<seen_record>& found) {
    is_reading_ = false;
    if (!found) {
      refuse(found.error());
      return copy_.host_.wake_after(copy_.view_.pace().read_again);
    }
    take(*found);
    judge();
  }));
}

void claimant::take(const seen_record& found) {
  if (found.unreadable)
    return copy_.host_.tell(copy_trouble::out_of_service, *found.unreadable);
  if (open_claim_ == found.version)
    read_again_later();
  else
    open_claim_.reset();
  version_ = found.version;
  recorded_ = found.value.current;
  // A newer leader may have called since the record was read.
  if (found.version == 0 || found.value.current >= record_.current)
    record_ = found.value;
}

/// A claim may win as long as the record keeps its version. Nobody else would take over then: the
/// record names a process that answers.
void claimant::read_again_later() {
  if (reads_again_at_ > steady())
    return;
  const auto again = copy_.view_.pace().try_again;
  reads_again_at_ = steady() + again;
  copy_.host_.wake_after(again + milliseconds{1});
}

void claimant::read_alone(std::function<void(const result<void>&)> then) {
  is_claiming_ = true;
  copy_.coordinator_.read(on_answer([this, then](const result<seen_record>& found) {
    is_claiming_ = false;
    if (!found)
      return then(found.error());
    take(*found);
    then({});
  }));
}

void claimant::follows(const std::string& leader, epoch leading) {
  is_new_ = false;
  record_.current = leading;
  record_.leader = {leader, {}, copy_.view_.process_of(leader)};
  turn_.reset();
}

void claimant::claim_soon(epoch in, answer_to<void> answer) {
  asked_in_ = in;
  asked_.push_back(std::move(answer));
}

/// The copy's turn is counted from the first look that found the epoch without a leader.
void claimant::judge() {
  auto& host = copy_.host_;
  if (host.is_out_of_service() || host.is_wound_up())
    return;
  if (!copy_.view_.is_clustered())
    return claim();
  if (is_claiming_ || copy_.leads_)
    return; // another look was faster
  if (is_outdated(recorded_, copy_.disk_.data().promised(copy_.terms_.partition)))
    return await_record();
  if (version_ == 0)
    return; // the topic is being made, or deleted
  auto c = as_candidate();
  if (must_ask(c)) {
    ask_for_ends();
    c = as_candidate(); // a member may have been asked for the first time
  }
  if (const auto other = whom_to_ask(c))
    host.ask_to_claim(std::ranges::find(record_.in_sync, *other, name_of)->node, record_.current);
  const auto delay = claim_delay(c);
  if (!delay) {
    turn_.reset();
    if (lacks_a_word(c))
      tell_lacking_word(c);
    return refuse({ec::not_leader, "this replica of " + copy_.subject() +
                                       " is not in sync, or another replica's log is longer"});
  }
  if (!turn_ || turn_->first != record_.current)
    turn_ = {record_.current, steady() + *delay};
  const auto left = std::min(turn_->second - steady(), *delay);
  if (left <= milliseconds{0})
    claim();
  else
    host.wake_after(left);
}

/// A living leader writes the record back. Without one, a person decides which copy goes on.
void claimant::await_record() {
  turn_.reset();
  const failure why{
      ec::partition_offline,
      copy_.subject() + " has no leader, and the coordinator " +
          (version_ == 0 ? "has no record of it"
                         : "has a record of it that is older than its replica here") +
          ", as after a restore: `waybill cluster adopt` makes the safest replica the leader"};
  refuse(why);
  if (copy_.host_.knows_leader())
    return;
  copy_.host_.tell(copy_trouble::lacks_a_record, why);
  if (asks_again_at_ && *asks_again_at_ > steady())
    return;
  asks_again_at_ = steady() + copy_.view_.pace().try_again;
  copy_.host_.wake_after(copy_.view_.pace().try_again + milliseconds{1});
}

candidate claimant::as_candidate() const {
  const auto& view = copy_.view_;
  candidate c{.self = name_of(self()),
              .current = record_.current,
              .in_sync = names_of(record_.in_sync),
              .leader = name_of(record_.leader),
              .session_timeout = view.pace().session_timeout,
              .min_in_sync = copy_.terms_.min_in_sync,
              .was_asked = !asked_.empty() && record_.current <= asked_in_,
              .is_sure = sure_.is_sure(copy_.name_, view.session()),
              .is_whole = sure_.is_whole(copy_.name_)};
  std::tie(c.sight, c.silent_for) = view.sight_of(record_.leader, steady());
  std::set<std::string> keepers(record_.replicas.begin(), record_.replicas.end());
  for (const auto& each : record_.in_sync) {
    keepers.insert(each.node);
    if (each.node != view.node() && view.is_gone(each.node))
      c.gone.push_back(name_of(each));
  }
  c.keepers = keepers.size();
  c.reachable = static_cast<std::size_t>(std::ranges::count_if(
      keepers, [&](const auto& each) { return each == view.node() || view.is_up(each); }));
  c.place_in_replicas = static_cast<std::size_t>(
      std::count_if(record_.replicas.begin(), std::ranges::find(record_.replicas, view.node()),
                    [&](const auto& each) { return view.is_listed(each); }));
  if (!must_ask(c))
    return c;
  if (const auto here = copy_.on_disk(); here && !here->damage)
    c.last = here->last;
  if (asking_ && asking_->current() == record_.current)
    asking_->tell(c, steady());
  return c;
}

// ---- Whether this copy has all that was committed -----------------------------------------------

void claimant::ask_what_is_committed() {
  auto& host = copy_.host_;
  const auto session = copy_.view_.session();
  if (!copy_.view_.is_clustered() || host.is_wound_up() ||
      (!copy_.leads_ && !host.knows_leader()) || !sure_.asks(copy_.name_, session))
    return;
  host.ask_committed(on_answer([this, session](const result<log_index>& committed) {
    told_committed(session, committed ? *committed : log_index{});
    if (!committed)
      copy_.host_.wake_after(copy_.view_.pace().try_again);
  }));
}

/// @param committed 0: the leader does not know
void claimant::told_committed(std::uint64_t session, log_index committed) {
  const bool is_known = committed != log_index{};
  if (is_known && copy_.leads_)
    sure_.has_caught_up(copy_.name_, session);
  else if (is_known && copy_.follows_)
    copy_.host_.await(committed, session);
  else if (sure_.knows_nothing(session))
    ask_what_is_committed();
}

/// Each answer makes the copy judge again. So does time, for nodes that are not ready yet.
void claimant::ask_for_ends() {
  const auto again = copy_.view_.pace().try_again;
  if (!asking_ || asking_->current() != record_.current)
    asking_.emplace(record_.current, steady(), again / 2);
  if (!asks_again_at_ || *asks_again_at_ <= steady()) {
    asks_again_at_ = steady() + again / 2;
    copy_.host_.wake_after(again);
  }
  // A whole copy learns from the logs of replicas that are no members as well.
  auto whom = sure_.is_whole(copy_.name_) ? record_.replicas : std::vector<std::string>{};
  for (const auto& each : record_.in_sync)
    whom.push_back(each.node);
  std::map<std::uint64_t, std::string> reachable;
  for (const auto& each : whom)
    if (copy_.view_.is_up(each))
      reachable.emplace(node_number(each), each);
  const auto numbers = std::views::keys(reachable);
  const auto next = asking_->ask(steady(), {numbers.begin(), numbers.end()});
  if (next.has_first)
    turn_.reset();
  for (const auto number : next.whom)
    copy_.host_.ask_log_end(reachable.at(number), on_answer([this, number, in = record_.current](
                                                                const result<replica_end>& end) {
                              if (!end || !asking_)
                                return;
                              asking_->hear(in, number, *end);
                              judge();
                            }));
}

void claimant::tell_lacking_word(const candidate& c) {
  if (c.asking_for < c.session_timeout)
    return;
  const auto& node = copy_.view_.node();
  std::string others;
  for (const auto& each : record_.in_sync)
    if (each.node != node)
      others += (others.empty() ? "" : ", ") + each.node;
  copy_.host_.tell(
      copy_trouble::lacks_a_word,
      {ec::partition_offline,
       copy_.subject() + " has no leader: node " + node +
           (c.is_whole ? " was disconnected from the coordinator for a while" : " was restarted") +
           ", and only another member of the in-sync set can verify that its log has every "
           "confirmed message. Start node " +
           others +
           ". If it is running, ZooKeeper may have lost data: run `waybill cluster adopt`. If it "
           "never comes back, `waybill partition force-leader` makes node " +
           node + " the leader with the log that it has"});
}

// ---- A claim ------------------------------------------------------------------------------------

/// A copy that lacks what is committed has lost it, and does not claim.
void claimant::claim() {
  const auto here = copy_.on_disk();
  if (!here && here.error().code == ec::damaged)
    return copy_.give_up(here.error());
  if (!here)
    return copy_.host_.tell(here.error().code == ec::overloaded ? copy_trouble::failed
                                                                : copy_trouble::out_of_service,
                            here.error());
  if (here->damage)
    return copy_.give_up(*here->damage);
  const bool is_clustered = copy_.view_.is_clustered();
  if (is_clustered && here->last.index < record_.committed.index)
    return copy_.give_up({ec::damaged, "the replica has lost at least entries " +
                                           std::to_string(here->last.index.value + 1) + " to " +
                                           std::to_string(record_.committed.index.value) +
                                           ", which were committed: messages from offset " +
                                           std::to_string(here->next_offset.value) + " on"});
  auto next = record_;
  // A restored directory has no record yet, and its epochs may be ahead of this machine's clock.
  next.current = epoch_after(std::max(next.current, here->promised), copy_.time_.wall());
  next.leader = self();
  next.in_sync.clear();
  for (const auto& name : is_clustered ? claimed_set(as_candidate()) : std::vector{name_of(self())})
    next.in_sync.push_back(
        name == name_of(self()) ? self() : *std::ranges::find(record_.in_sync, name, name_of));
  if (!is_clustered)
    next.replicas = {copy_.view_.node()};
  if (here->checkpointed)
    next.committed = std::max(next.committed, here->checkpointed->at);
  is_claiming_ = true;
  write_claim(version_, next);
}

void claimant::force(answer_to<forced_leader> answer) {
  forcing_.emplace(std::move(answer), forced_leader{});
  read_alone([this](const result<void>& read) {
    if (!read)
      refuse(read.error());
    else if (forcing_) // else a look has refused meanwhile
      claim_by_force();
  });
}

/// This copy's log is the partition's from here on. What it lacks is gone, and the record must not
/// ask for it.
void claimant::claim_by_force() {
  const auto& node = copy_.view_.node();
  const auto here = copy_.on_disk();
  if (version_ == 0 || !here || here->damage)
    return refuse({ec::damaged, "node " + node + " has no intact replica of " + copy_.subject()});
  if (contains(names_of(record_.in_sync), name_of(self())) && !lacks_a_word(as_candidate()))
    return refuse({ec::not_allowed, "node " + node + " is in sync: it becomes the leader of " +
                                        copy_.subject() +
                                        " without force when the current leader is gone"});
  copy_.take_back(here->copy);
  auto next = record_;
  // Kafka's clients count epochs in seconds, and must see this one as new.
  next.forced = next.current = epoch_after(epoch{next.current.value + 1'000}, copy_.time_.wall());
  next.leader = self();
  next.in_sync = {next.leader};
  next.committed = here->checkpointed ? here->checkpointed->at : log_position{};
  if (!has_node(next.replicas, node))
    next.replicas.push_back(node);
  const auto there = copy_.disk_.data().entry_at(copy_.terms_.partition, record_.committed.index);
  forcing_->second = {.leading = next.current,
                      .last = here->last.index,
                      .committed = record_.committed,
                      .has_committed =
                          is_in_log(there ? *there : std::nullopt, *here, record_.committed),
                      .next_offset = here->next_offset};
  record_.committed = next.committed;
  is_claiming_ = true;
  copy_.host_.forced(forcing_->second);
  write_claim(version_, next);
}

/// @param over the version that the claim was made from. A read may bring a newer one meanwhile,
/// in which this copy is no member any more.
void claimant::write_claim(std::uint64_t over, const partition_record& next) {
  WAYBILL_ASSERT(is_claiming_);
  const auto read = [this, over, next](const result<seen_record>& found) {
    if (found)
      return claim_answered(over, next, *found);
    is_claiming_ = false;
    open_claim_ = over;
    refuse(found.error());
    copy_.host_.tell(copy_trouble::failed, found.error());
  };
  const auto written = [this, read](const result<seen_record>& found) {
    if (found)
      read(found);
    else // the write may have arrived, or may still arrive: only the record tells
      copy_.coordinator_.read(on_answer(read));
  };
  copy_.coordinator_.write(over, next, on_answer(written));
}

void claimant::claim_answered(std::uint64_t over, const partition_record& next,
                              const seen_record& found) {
  if (found.value == next)
    return win(next, found.version);
  if (found.version == over)
    return write_claim(over, next); // the same version again settles nothing
  is_claiming_ = false;
  take(found);
  judge(); // another node was faster
}

/// The follower ends first: nothing is answered for earlier epochs from here on.
void claimant::win(const partition_record& next, std::uint64_t version) {
  // A late read may have brought the old record back, whose commit a leader by force gives up.
  const auto committed = next.forced == next.current ? next.committed : record_.committed;
  const won_claim won{name_of(next.leader), next, version, committed, nullptr};
  record_ = next;
  version_ = version;
  open_claim_.reset();
  turn_.reset();
  sure_.stops_asking();
  if (!std::exchange(copy_.follows_, false))
    return lead(won, nullptr);
  copy_.host_.stop_follower(on_answer([this, won](const result<snapshot_ptr>& applied) {
    lead(won, applied ? *applied : nullptr);
  }));
}

void claimant::lead(won_claim won, snapshot_ptr applied) {
  is_claiming_ = false;
  if (copy_.host_.is_wound_up())
    return refuse({ec::stopping, "the node is stopping"});
  if (copy_.name_ != won.self.copy) { // the copy was given up or replaced during the claim
    refuse({ec::not_leader, "this node's replica of " + copy_.subject() + " has been replaced"});
    return copy_.look_for_leader();
  }
  WAYBILL_ASSERT(!copy_.leads_ && !copy_.follows_); // a copy has one role
  copy_.leads_ = true;
  won.applied = std::move(applied);
  copy_.host_.begin_leader(std::move(won));
  answer_all({});
}

void claimant::refuse(const failure& why) { answer_all(why); }

void claimant::answer_all(const result<void>& outcome) {
  if (const auto forced = std::exchange(forcing_, std::nullopt))
    forced->first(outcome ? result<forced_leader>{forced->second} : outcome.error());
  for (const auto& each : std::exchange(asked_, {}))
    each(outcome);
}

} // namespace waybill
