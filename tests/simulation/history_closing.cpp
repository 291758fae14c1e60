// What a person does at the end of a history: making room, and closing the partition if it is
// empty, or deleting the topic and restoring it. These come after the usual troubles, and amid
// further ones.
#include "history.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr milliseconds ebb_max{2'000};
constexpr milliseconds troubled_when_closed{400}; ///< enough for another leader
constexpr milliseconds restore_interval{20};

/// Whether it is outside the set with a full disk, and holds fewer than twice so many messages.
bool is_too_full_for(const scene& s, const host& at, std::uint64_t messages) {
  const auto own = at.disk->newest_checkpoint(s.partition);
  return at.is_disk_full() && own && *own && held_by(**own) / 2 < messages &&
         std::ranges::count(s.record.replicas, at.number) > 0 &&
         std::ranges::count(s.record.in_sync, at.number, &replica_name::node) == 0;
}

} // namespace

/// Only where the manual says that no rule helps. @returns whether there was anything to do
bool history::make_room_by_hand() { return enlarge_replaced_disks() || empty_trash_for_refill(); }

/// What a person has deleted gives way only to publishes (docs/retention.md), and on small disks
/// the trash does not expire.
bool history::empty_trash_for_refill() {
  auto* const leads = who_leads();
  if (leads == nullptr)
    return false;
  const auto newest = s.node(s.record.leader.node).disk->newest_checkpoint(s.partition);
  if (!newest || !*newest)
    return false;
  std::vector<std::uint64_t> items;
  std::vector<offset_range> deleted;
  for (const auto& each : (*newest)->state.trash.items)
    if (const auto cause = each.label.terms.cause;
        !is_routine(cause) && cause != discard_cause::retention) {
      items.push_back(each.label.id);
      deleted.insert(deleted.end(), each.messages.begin(), each.messages.end());
    }
  const auto kept = tally_of(common(to_set(deleted), (*newest)->state.space.trash)).count;
  if (std::ranges::none_of(s.hosts, [&](const host& at) { return is_too_full_for(s, at, kept); }))
    return false;
  s.seen.saw("trash emptied for a refill");
  for (const auto id : items)
    leads->served()
        .trash(leads->now())
        .handle({.what = trash_request::kind::empty, .item = id, .user = final_user},
                [](const auto&) {});
  return true;
}

/// No rule can fill a new disk that is smaller than the log which its leader still needs, so a
/// person adds space. @returns whether there was such a disk
bool history::enlarge_replaced_disks() {
  bool was_any = false;
  for (auto& source : s.hosts) {
    if (!source.process || !source.process->leads())
      continue;
    source.disk->drop_below(s.partition, log_index{UINT64_MAX});
    for (auto& each : s.hosts)
      if (&each != &source && each.disk->is_too_small_to_fill_from(*source.disk)) {
        each.disk->small_bytes = 0;
        s.seen.saw("new disk too small for the log");
        was_any = true;
      }
  }
  return was_any;
}

/// The history ends open if the partition is never found empty.
void history::close_amid_troubles() {
  s.is_ebbing = true;
  const bool is_closed = work_until([this] { return s.eyes.is_closed(); }, ebb_max);
  s.is_ebbing = false;
  if (!is_closed)
    return;
  const auto closed_in = s.record.current;
  work_for(troubled_when_closed);
  s.seen.saw("leader after a closing", s.record.current > closed_in);
}

/// At any node that believes that it leads. Often a batch races the call to an empty partition.
void history::ask_to_close() {
  auto& at = s.hosts[s.time.below(s.hosts.size())];
  auto* const here = at.process ? at.process->leads() : nullptr;
  if (here && here->rules().is_leading() && here->rules().state().groups().is_empty() &&
      s.time.chance(600))
    producers_[s.time.below(producers_.size())].send_one();
  const auto told = [this](const result<close_result>& answer) {
    if (answer && answer->verdict == close_verdict::closed)
      s.time.after({}, [this] { s.eyes.told_closed(); }); // the witness hears of the entry last
    else if (answer)
      s.seen.saw("closing refused");
  };
  s.send(101, at.number, [this, &at, told] {
    // A deletion is recorded only after its calls have ended.
    if (auto* l = at.process->leads(); l != nullptr && !s.was_deleted)
      l->close_if_empty(told);
  });
}

/// As `topic_trash::remove`: an empty partition is closed, and then the topic gets its name in the
/// trash. The oracles are not told, so they go on demanding what a twin without a deletion owes.
void history::delete_amid_troubles() {
  s.is_ebbing = true;
  work_until([this] { return s.eyes.is_closed(); },
             s.time.chance(400) ? ebb_max / 2 : milliseconds{10});
  s.is_ebbing = false;
  s.was_deleted = true;
  s.recorded_name = trash_topic_name(s.partition.topic);
  s.time.tell([] { return "the topic goes to the trash"; });
  work_for(milliseconds{s.time.below(300)});
  restore_topic();
  work_for(troubled_when_closed);
}

/// As `topic_trash::restore`: the leader reopens the partition, and then the topic gets its name
/// back. The person tries until that succeeds.
void history::restore_topic() {
  if (!s.is_in_trash())
    return;
  s.time.after(restore_interval, [this] { restore_topic(); });
  auto* const leads = who_leads();
  if (leads == nullptr)
    return;
  const auto rename = [this, was_closed = s.eyes.is_closed(),
                       has_backlog = !leads->rules().state().groups().is_empty()](
                          const result<trash_result>& reopened) {
    if (!reopened || !s.is_in_trash())
      return;
    s.recorded_name = s.topic;
    s.time.tell([] { return "the topic is restored"; });
    s.seen.saw("topic restored after a closing", was_closed ? 1 : 0);
    s.seen.saw("topic restored with a backlog", has_backlog ? 1 : 0);
  };
  if (s.makes(mistake::restores_closed))
    return rename(trash_result{});
  leads->served().trash(leads->now()).handle({.what = trash_request::kind::reopen}, rename);
}

/// The oracles excuse a closed partition, but the twin is open. A leader by force may lack the
/// reopening.
void history::check_restored() const {
  demand(!s.was_deleted || !s.eyes.is_closed() || s.record.forced != epoch{},
         "a restored topic stays closed");
}

} // namespace waybill::simulation
