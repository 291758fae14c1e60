#include "history.hpp"

#include "journal_store.hpp"

#include <algorithm>
#include <numeric>

namespace waybill::simulation {

namespace {

constexpr milliseconds recovery_max{30'000};
constexpr std::uint64_t dropped_per_mille = 30; ///< of a node's turns

/// Whether the members are the nodes that shall have the replicas.
bool is_placed(const facts& record) {
  return std::ranges::is_permutation(record.in_sync, record.replicas, {}, &replica_name::node);
}

/// A target's leaders change, and its answers are lost or late.
plan plan_of_target(const plan& of_source) {
  auto p = of_source;
  p.nodes = p.replicas = 2;
  p.min_in_sync = 1;
  p.between = 2 * p.between;
  p.weights = {};
  for (const auto each : {trouble::crash, trouble::pause, trouble::slow_disk, trouble::hand_over})
    p.weights[static_cast<std::size_t>(each)] = 1;
  return p;
}

/// What becomes of a person's call shows in the log.
constexpr auto unheard = [](const auto&) {};

} // namespace

history::history(scene& source) : s{plan_of_target(source.how), source.time, source.seen, &source} {
  source.target = &s;
}

history::history(const plan& p, world::telling telling, sightings& seen)
    : time_{std::in_place, p.seed, telling}, s{p, *time_, seen} {
  if (p.weights[static_cast<std::size_t>(trouble::transfer)] > 0)
    target_ = std::make_unique<history>(s);
  for (std::uint32_t i = 0; i < p.producers; ++i)
    producers_.emplace_back(s, "p" + std::to_string(i), 101 + i, decider_);
  add_consumers();
}

void history::use_journal() {
  uses_journal_ = true;
  for (auto& each : s.hosts) {
    each.make_disk = [seed = s.how.seed](std::uint64_t number) {
      return std::make_unique<journal_store>(number, seed);
    };
    each.disk = each.make_disk(each.number);
  }
}

void history::run() {
  begin();
  trouble_soon();
  if (target_)
    target_->trouble_soon();
  s.time.pass(s.how.troubled, [] { return false; });
  if (s.how.closes)
    close_amid_troubles();
  if (s.how.deletes)
    delete_amid_troubles();
  end_well();
  check_restored();
}

void history::begin() {
  for (auto& each : s.hosts)
    each.start();
  if (target_)
    target_->begin();
  if (!s.source)
    tick_clients();
}

void history::tick_clients() {
  if (is_over_)
    return;
  for (auto& each : producers_)
    each.tick();
  if (s.how.kafka)
    kafka_sender_.tick();
  tick_groups();
  if (s.is_ebbing)
    ask_to_close();
  drop_some();
  if (s.is_calm)
    look_at_deliveries();
  s.time.after(milliseconds{3 + s.time.below(8)}, [this] { tick_clients(); });
}

/// What nobody needs goes at any time; generations end somewhere. On a full disk all of it goes.
void history::drop_some() {
  for (auto& each : s.hosts) {
    if (each.is_awake() && s.time.chance(each.disk->small_bytes > 0 ? 200 : 50))
      make_space(each);
    if (each.process && s.time.chance(dropped_per_mille))
      s.eyes.trash().check_stored(each);
    if (each.process && each.disk->is_short_of_room()) {
      each.disk->drop_below(s.partition, log_index{UINT64_MAX});
      s.seen.saw(each.disk->is_short_of_room() ? "small disk full" : "small disk with room again");
    } else if (each.process && s.time.chance(dropped_per_mille)) {
      each.disk->drop_below(s.partition,
                            log_index{s.time.below(s.eyes.log().committed().value + 1)});
    }
  }
}

bool history::work_until(const std::function<bool()>& it_is_so, milliseconds at_most) {
  if (s.time.now() == milliseconds{} && !s.hosts.front().process)
    begin();
  s.time.pass(s.time.now() + at_most, it_is_so);
  return it_is_so();
}

void history::work_for(milliseconds span) {
  (void)work_until([] { return false; }, span);
}

hosted_leader* history::who_leads() const {
  for (const auto& each : s.hosts)
    if (auto* l = each.is_awake() ? each.process->leads() : nullptr;
        l && l->rules().is_leading() && l->rules().leading() == s.record.current)
      return l;
  return nullptr;
}

// ---- Troubles -----------------------------------------------------------------------------------

void history::trouble_soon() {
  const auto between = static_cast<std::uint64_t>(s.how.between.count());
  s.time.after(milliseconds{1 + s.time.below(2 * between)}, [this] {
    if (s.is_calm)
      return;
    const auto all = std::accumulate(s.how.weights.begin(), s.how.weights.end(), 0u);
    if (all > 0) {
      auto drawn = s.time.below(all);
      std::size_t kind = 0;
      for (; drawn >= s.how.weights[kind]; ++kind)
        drawn -= s.how.weights[kind];
      suffer(static_cast<trouble>(kind));
    }
    trouble_soon();
  });
}

/// Whether another member of the set has all that is committed, whole, whatever the coordinator is
/// about to write: the last one must not be taken away.
bool history::can_lose(const host& some) const {
  const auto has_other = [&](const facts& record) {
    return record.in_sync.empty() ||
           std::ranges::any_of(record.in_sync, [&](const replica_name& each) {
             return each.node != some.number &&
                    s.hosts.at(each.node - 1).disk->has_whole(s.partition, each.copy);
           });
  };
  return has_other(s.record) &&
         std::ranges::all_of(s.written, [&](const auto& each) { return has_other(each.second); });
}

void history::tell(const host& at, const char* what) {
  s.time.tell([&] { return at.title() + " " + what; });
}

void history::suffer(trouble what) {
  auto& some = s.hosts[s.time.below(s.hosts.size())];
  const auto back_soon = [this](host& at) {
    s.time.after(milliseconds{s.time.below(250)}, [&at] { at.start(); });
  };
  const milliseconds while_it_lasts{20 + s.time.below(300)};
  switch (what) {
  case trouble::crash:
    some.crash();
    return back_soon(some);
  case trouble::power_cut:
    for (auto& each : s.hosts) {
      each.crash();
      back_soon(each);
    }
    return s.seen.saw("power cut everywhere");
  case trouble::pause:
    return some.pause(while_it_lasts);
  case trouble::cut:
    return cut(some, while_it_lasts);
  case trouble::wipe:
    if (!can_lose(some))
      return;
    some.wipe();
    return back_soon(some);
  case trouble::damage:
    if (!can_lose(some) || s.eyes.log().committed() == log_index{})
      return;
    return damage(some);
  case trouble::failing_sync:
    some.fails_sync = true;
    return s.time.after(milliseconds{100}, [&some] {
      some.fails_sync = false;
      some.start();
    });
  case trouble::slow_disk:
    some.slow_until = s.time.now() + while_it_lasts;
    return tell(some, "has a slow disk");
  case trouble::full_disk:
    return fill_disk(some, while_it_lasts);
  case trouble::coordinator_away:
    s.coordinator_back = s.time.now() + while_it_lasts;
    s.time.tell([&] {
      return "nobody reaches the coordinator for " + std::to_string(while_it_lasts.count()) + " ms";
    });
    return s.seen.saw("coordinator away");
  case trouble::wrong_news:
    (s.time.chance(600) ? some.seen_gone_until : some.seen_alive_until) =
        s.time.now() + while_it_lasts;
    return tell(some, some.seen_gone_until > s.time.now() ? "is taken for gone"
                                                          : "would be taken for alive if it ended");
  case trouble::clock_jump:
    some.clock_ahead +=
        milliseconds{static_cast<std::int64_t>(s.time.below(7'200'000)) - 3'600'000};
    tell(some, "has another time of day");
    return s.seen.saw("clock jump");
  case trouble::move:
    return move_replicas();
  case trouble::force:
    return force_leader(some);
  default:
    if (auto* l = who_leads())
      do_as_people(what, *l);
  }
}

/// There is still room for all but new messages; or not even that.
void history::fill_disk(host& some, milliseconds while_it_lasts) {
  some.is_full = s.was_disk_full = true;
  some.disk->is_full = s.time.chance(500);
  s.seen.saw("disk full");
  tell(some, some.disk->is_full ? "has no room at all on its disk" : "has a full disk");
  s.time.after(while_it_lasts, [&some] { some.is_full = some.disk->is_full = false; });
}

/// From a node to another one, to the coordinator or to a client.
void history::cut(const host& some, milliseconds while_it_lasts) {
  auto other = 1 + (some.number + s.time.below(s.hosts.size() - 1)) % s.hosts.size();
  if (s.time.chance(150))
    other = coordinator;
  else if (s.time.chance(150))
    other = 101 + s.time.below(s.how.producers);
  else if (s.time.chance(150))
    other = 201 + s.time.below(s.how.groups) * 10 + s.time.below(s.how.consumers);
  const bool is_whole = s.time.chance(600), is_back = s.time.chance(500);
  const auto one = std::pair{some.number, other}, back = std::pair{other, some.number};
  if (is_whole || !is_back)
    s.cuts.insert(one);
  if (is_whole || is_back)
    s.cuts.insert(back);
  s.seen.saw("link cut");
  s.seen.saw("link cut one way", is_whole ? 0 : 1);
  s.seen.saw("coordinator out of one node's reach", other == coordinator ? 1 : 0);
  s.time.tell([&] {
    return "the link between node " + std::to_string(some.number) + " and " +
           (other == coordinator ? "the coordinator" : "place " + std::to_string(other)) +
           " is cut" +
           (is_whole  ? ""
            : is_back ? ", towards the node"
                      : ", from the node on");
  });
  s.time.after(while_it_lasts, [this, one, back] {
    s.cuts.erase(one);
    s.cuts.erase(back);
  });
}

/// Something that was synced is not what it was. A process finds that when it reads there; if it
/// never does, the next one finds it.
void history::damage(host& some) {
  // Where one disk is enough to confirm, nobody waits for another that stays away: not promised.
  // Nor is it that two disks may lose synced entries unnoticed: they would vouch for each other.
  const auto is_other_cut = [&](const host& each) {
    return &each != &some && each.disk->is_cut_short(s.partition);
  };
  if (!uses_journal_ && s.how.min_in_sync > 1 && s.time.chance(300) &&
      std::ranges::none_of(s.hosts, is_other_cut))
    return cut_log_short(some);
  const bool is_found_later = some.process && !uses_journal_ && s.time.chance(400);
  if (!is_found_later)
    some.crash();
  if (const auto* what =
          some.disk->harm(s.partition, s.eyes.log().committed(), s.time.draw_number())) {
    s.seen.saw(what);
    tell(some, what);
  }
  if (is_found_later)
    return;
  some.disk->lose_power();
  s.time.after(milliseconds{s.time.below(250)}, [&some] { some.start(); });
}

/// Nobody notices: the next process finds a log that looks whole.
void history::cut_log_short(host& some) {
  some.crash();
  if (some.disk->cut_short(s.partition)) {
    s.seen.saw("log cut short");
    tell(some, "has lost the end of its log");
  }
  some.disk->lose_power();
  s.time.after(milliseconds{s.time.below(250)}, [&some] { some.start(); });
}

/// Others shall have the replicas; anyone may write that.
void history::move_replicas() {
  auto next = s.record;
  ++next.version;
  std::vector<std::uint64_t> nodes(s.hosts.size());
  std::iota(nodes.begin(), nodes.end(), 1);
  next.replicas.clear();
  while (next.replicas.size() < s.how.replicas) {
    const auto drawn = nodes.begin() + static_cast<std::ptrdiff_t>(s.time.below(nodes.size()));
    next.replicas.push_back(*drawn);
    nodes.erase(drawn);
  }
  s.record = next;
  s.seen.saw("replicas moved");
  s.time.tell([&] {
    std::string text = "replicas are to be on nodes";
    for (const auto each : next.replicas)
      text += " " + std::to_string(each);
    return text;
  });
  if (!std::exchange(is_moving_, true))
    tell_of_move();
}

/// As the command does: it tells the nodes again and again, until the move is over.
void history::tell_of_move() {
  for (auto& each : s.hosts)
    s.send(101, each.number, [&each] {
      if (auto* l = each.process->leads())
        l->rules().record_changed(each.now());
      each.process->keeper().record_changed(each.now());
    });
  s.time.after(milliseconds{150}, [this] {
    is_moving_ = !is_placed(s.record);
    if (is_moving_)
      tell_of_move();
  });
}

/// The node falls behind, and then all others are down for so long that a person gives them up.
/// They do come back, with what they had.
void history::force_leader(host& some) {
  if (std::exchange(has_forced_, true))
    return;
  const auto keep_others_down = [this, &some](milliseconds span) {
    for (auto& each : s.hosts)
      if (&each != &some) {
        each.crash();
        each.kept_down_until = s.time.now() + span;
        each.start();
      }
  };
  some.crash();
  s.time.after(milliseconds{s.time.below(200)}, [this, &some, keep_others_down] {
    some.start();
    if (s.is_calm)
      return;
    keep_others_down(milliseconds{250});
    s.time.after(milliseconds{100}, [this, &some] {
      if (!s.is_calm && some.is_awake() && !some.process->keeper().is_given_up())
        some.process->keeper().force(unheard, some.now());
    });
  });
}

void history::do_as_people(trouble what, hosted_leader& at) {
  const auto number = static_cast<std::uint32_t>(s.time.below(s.how.groups));
  const auto group = group_name(number);
  auto& served = at.served();
  switch (what) {
  case trouble::hand_over:
    return s.node(s.record.leader.node).process->stop();
  case trouble::seek:
    return seek(at, group);
  case trouble::group_churn:
    return remove_group(at, group);
  case trouble::redrive:
    if (s.time.chance(700))
      return served.letters(at.now()).redrive(group, some_letters(group), unheard);
    return served.letters(at.now()).discard(group, some_letters(group), draw_discard(), unheard);
  case trouble::transfer:
    return transfer(at, group);
  case trouble::retention:
    return change_retention(at);
  case trouble::policy:
    return set_group(at, number);
  case trouble::filter:
    return set_filter(at, number);
  case trouble::trash:
    return use_trash(at);
  default:
    return;
  }
}

/// As a listing shows them. Some may be in another call's hand, or gone by now.
std::vector<message_offset> history::some_letters(const std::string& group) {
  const auto listed = s.node(s.record.leader.node)
                          .disk->dead_letters(s.partition, group, {}, 1 + s.time.below(5), 1 << 20);
  return listed ? offsets_of(*listed) : std::vector<message_offset>{};
}

void history::transfer(hosted_leader& at, const std::string& group) {
  // An opening of a deposed leader may arrive at any time, and fences the transfer under way.
  if (s.time.chance(300))
    s.time.after(milliseconds{s.time.below(80)}, [this] {
      if (auto* const there = target_->who_leads())
        there->open({transfer_producer(s.partition), ++s.names, true, naming::chosen}, unheard);
    });
  auto& desk = at.served().transfers(at.now());
  if (s.time.chance(200))
    desk.release(group, some_letters(group), unheard);
  else
    desk.transfer(group, some_letters(group), {target_->s.topic, std::nullopt}, unheard);
}

/// In calm, nobody waits longer for a message than its group's policy says.
void history::look_at_deliveries() {
  auto* l = who_leads();
  if (!l)
    return;
  if (led_since_.first != l->rules().leading())
    led_since_ = {l->rules().leading(), s.time.now()};
  for (const auto& each : l->rules().state().groups().group_names())
    s.eyes.waits(each, *l->rules().state().groups().policy_of(each),
                 std::max(calm_since_, led_since_.second));
}

// ---- The end ------------------------------------------------------------------------------------

/// Everything that was sent is confirmed, every group is done, all replicas are in sync and alike.
/// A closed partition confirms nothing new, and gets no deleted group back.
bool history::is_settled() {
  auto* l = who_leads();
  s.is_quiet = s.eyes.receipts() > receipts_when_calm_ || s.eyes.is_closed();
  if (l == nullptr || s.is_in_trash() || !s.is_quiet ||
      !std::ranges::all_of(producers_, &producer::is_done) || !kafka_sender_.is_done() ||
      !is_placed(s.record))
    return false;
  return are_groups_done(*l);
}

std::string history::what_is_left() const {
  std::string text;
  for (const auto& each : producers_)
    text += std::to_string(each.unconfirmed()) + " batches without a receipt, ";
  if (auto* l = who_leads())
    for (const auto& each : l->rules().leases().views())
      text += each.group + " has " + std::to_string(each.ready) + " ready, " +
              std::to_string(each.leased) + " out, " + std::to_string(each.delayed) + " waiting, " +
              std::to_string(each.undecided) + " undecided and " + std::to_string(each.consumers) +
              " consumers, ";
  return text + std::to_string(s.record.in_sync.size()) + " replicas are in sync";
}

void history::calm_down() {
  s.is_calm = true;
  calm_since_ = s.time.now();
  s.cuts.clear();
  s.coordinator_back = {};
  receipts_when_calm_ = s.eyes.receipts();
  for (auto& each : s.hosts) {
    each.is_full = each.disk->is_full = each.fails_sync = false;
    each.seen_gone_until = each.seen_alive_until = {};
    if (each.disk->is_damaged(s.partition))
      each.crash(); // its next process finds it
    each.start();
  }
  if (target_)
    target_->calm_down();
}

void history::end_well() {
  calm_down();
  const auto recovers = [this] {
    return work_until([this] { return is_settled(); }, recovery_max);
  };
  const bool is_well = recovers() || (make_room_by_hand() && recovers());
  s.time.tell(
      [&] { return is_well ? "all is settled" : "it does not come to rest: " + what_is_left(); });
  demand(who_leads(), "nobody leads after the troubles");
  demand(s.eyes.receipts() > receipts_when_calm_ || s.eyes.is_closed(),
         "nothing is confirmed after the troubles");
  demand(is_well, "groups or replicas do not come to rest after the troubles");
  is_over_ = true; // what is under way arrives, and all of them stand still at the same place
  work_for(milliseconds{200});
  for (int i = 0; i < 20; ++i) {
    if (work_until([this] { return is_at_rest(); }, milliseconds{500}))
      return audit_replicas();
    // Who was not even when the last entry was committed hears of it with the next one.
    if (auto* l = who_leads(); l && s.eyes.is_closed())
      l->open({"latecomer", ++s.names, true, naming::chosen}, unheard);
    else if (l)
      set_group(*l, 0);
  }
  for (const auto& each : s.hosts)
    if (const auto* f = each.process ? each.process->follows() : nullptr; f && f->rules().state())
      tell(each,
           ("has applied entry " + std::to_string(f->rules().state()->at().index.value)).c_str());
  throw broken{"the replicas do not come to rest at the same place"};
}
/// All members have applied what the leader has, and all of it is on their disks.
bool history::is_at_rest() const {
  auto* l = who_leads();
  return l && std::ranges::all_of(s.record.in_sync, [&](const replica_name& member) {
           const auto& at = s.hosts.at(member.node - 1);
           const auto* f = at.process ? at.process->follows() : nullptr;
           const bool leads = at.process && at.process->leads() == l;
           return !at.is_writing() &&
                  (leads ||
                   (f && f->rules().terms().self.copy == member.copy && f->rules().state() &&
                    f->rules().state()->at() == l->rules().state().at()));
         });
}

void history::audit_replicas() {
  const auto state = who_leads()->rules().state().snapshot();
  s.eyes.judge(who_leads()->rules().state());
  for (const auto& member : s.record.in_sync) {
    const auto& at = s.node(member.node);
    const auto* f = at.process->follows();
    const auto books = audit(at, f ? f->rules().state()->snapshot() : state);
    if (const auto found = differences(state, books); !found.empty())
      throw broken{"the books of node " + std::to_string(member.node) +
                   " are not its leader's: " + found.front()};
  }
}

/// The books of a replica, against what its disk holds.
audited_partition history::audit(const host& at, const partition_snapshot& state) const {
  const auto dropped = at.disk->dropped(s.partition);
  const auto log = at.disk->read(s.partition, log_index{1}, SIZE_MAX / 2);
  demand(dropped && log, "a log cannot be read");
  auditor books{{s.topic, s.partition, state, {}}, *dropped};
  for (const auto& e : *log)
    books.entry(e);
  for (const auto& group : state.groups) {
    const auto letters = at.disk->dead_letters(s.partition, group.group, {}, SIZE_MAX, SIZE_MAX);
    demand(bool{letters}, "dead letters cannot be read");
    for (const auto& each : *letters)
      books.dead_letter(group.group, each.offset);
  }
  auto found = books.close();
  if (!found.balances)
    throw broken{"the books of node " + std::to_string(at.number) + " do not balance: " +
                 (found.faults.empty() ? "the sums differ" : found.faults.front())};
  return found;
}

} // namespace waybill::simulation
