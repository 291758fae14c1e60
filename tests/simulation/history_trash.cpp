// How people discard and keep a history's messages, and how its nodes make space.
#include "history.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/space_planner.hpp"
#include "actors/rules/delivery/trash_list.hpp"

#include <iterator>

namespace waybill::simulation {

namespace {

/// The planner knows what is worth freeing on a real disk, so it sees every size magnified.
constexpr std::uint64_t magnified = 1U << 16U;

disk_space space_of(const host& at) {
  const auto room = at.disk->small_bytes > 0 ? at.disk->small_bytes : 1'000'000;
  const auto free_min = std::min<std::uint64_t>(room / 4, 3'000);
  const auto size = room + free_min;
  const auto free = std::min(size - std::min(size, at.disk->used_bytes()),
                             at.is_full ? free_min / 2 : UINT64_MAX);
  return {size * magnified, free * magnified, free_min * magnified};
}

std::vector<generation_usage> journal_of(const host& at) {
  auto journal = at.disk->usage();
  for (auto& generation : journal) {
    generation.bytes *= magnified;
    for (auto& each : generation.shares)
      for (auto* const bytes : {&each.firm_bytes, &each.history_bytes, &each.trash_bytes})
        *bytes *= magnified;
  }
  return journal;
}

/// Nothing goes without a need, and nothing that would free no space on this node.
void check_plan(const space_plan& plan, const partition_snapshot& state, const limits& bounds,
                const disk_space& disk) {
  for (const auto& [partition, end] : plan.cuts) {
    demand(is_short(disk) || bounds.storage.history_bytes != automatic_bytes ||
               disk.size - disk.free > history_bytes_max(bounds.storage, disk),
           "history is cut on a roomy disk");
    demand(!common(state.space.history, {{{}, end}}).empty(), "a cut frees no space");
  }
  std::uint64_t trash_bytes = 0;
  for (const auto& each : state.trash.items)
    trash_bytes += each.pinned_bytes * magnified;
  const bool is_too_large = trash_bytes > trash_bytes_max(bounds.trash, disk);
  for (const auto& [of, offsets] : plan.evictions) {
    const bool is_precious =
        !is_routine(of.item.cause) && of.item.cause != discard_cause::retention;
    demand(is_too_large || (is_precious ? disk.free < disk.free_min / 4 * 5 : is_short(disk)),
           "an item is evicted from a roomy disk");
    const auto item = std::ranges::find(state.trash.items, of.item.id,
                                        [](const trash_item& each) { return each.label.id; });
    demand(!common(item->messages, state.space.trash).empty(), "an eviction frees no space");
  }
}

} // namespace

discard_options history::draw_discard() {
  if (s.time.chance(100))
    return {.user = final_user, .is_permanent = true};
  return {.user = careful_user};
}

void history::seek(hosted_leader& at, const std::string& group) {
  auto& groups = at.served().groups(at.now());
  const auto end = at.rules().state().next_offset();
  if (s.time.chance(200)) {
    s.seen.saw("purge");
    return groups.purge({s.time.chance(500) ? group : std::string{}, end, false, draw_discard()},
                        [](const auto&) {});
  }
  s.seen.saw("seek");
  const bool is_permanent = s.time.chance(4);
  groups.seek(group,
              {.where = s.time.chance(200) ? seek_target::kind::time : seek_target::kind::offset,
               .offset = message_offset{s.time.below(end.value + 1)},
               .at = at.now().wall - milliseconds{s.time.below(500)},
               .for_good = is_permanent,
               .user = is_permanent ? final_user : careful_user},
              [](const auto&) {});
}

/// A restore in place would move the Kafka group back, which its reader takes for a lost commit.
void history::use_trash(hosted_leader& at) {
  const auto& state = at.rules().state();
  const auto& items = state.groups().trash().items();
  if (items.empty() || s.time.chance(100))
    return at.served().fetches(at.now()).discard(
        message_offset{s.time.below(state.next_offset().value + 1)}, draw_discard(),
        [](const auto&) {});
  const auto& label =
      std::next(items.begin(), static_cast<std::ptrdiff_t>(s.time.below(items.size())))
          ->second.label;
  if (s.time.chance(150))
    return at.served().trash(at.now()).handle(
        {.what = trash_request::kind::empty, .item = label.id, .user = final_user},
        [](const auto&) {});
  if (label.group != kafka_reader::group || !is_restored_in_place(label))
    restore(at, label.id);
}

void history::restore(hosted_leader& at, std::uint64_t item) {
  const auto& disk = *s.node(number_of(at.rules().terms().node)).disk;
  const auto& groups = at.rules().state().groups();
  const auto* const before = groups.trash().find(item);
  const bool is_in_place = before != nullptr && is_restored_in_place(before->label) &&
                           before->messages.inside({{}, groups.reopenable_from()}).empty();
  at.served().trash(at.now()).handle(
      {.what = trash_request::kind::restore, .item = item, .user = careful_user},
      [this, &disk, &groups, item, is_in_place](const result<trash_result>& done) {
        if (done) {
          const auto& ended = groups.trash().ended();
          const auto own = std::ranges::find(ended, item, &ended_item::id);
          demand(own == ended.end() || own->why == trash_exit::restored || !is_in_place,
                 "a restore succeeds although its item has gone");
        }
        demand(done || done.error().code != ec::damaged || disk.is_damaged(s.partition),
               "an item cannot be restored from a whole disk");
        s.seen.saw("restore refused by a limit", !done && done.error().code == ec::limit_reached);
        if (done && done->remaining > 0)
          s.time.after(milliseconds{1}, [this, item] {
            if (auto* const leads = who_leads(); leads != nullptr && !s.is_calm)
              restore(*leads, item);
          });
      });
}

/// Its consumers soon make the group anew, so a person who wants it back must be quick.
void history::remove_group(hosted_leader& at, const std::string& group) {
  s.seen.saw("group deleted");
  const auto undo = [this, group] {
    auto* const leads = who_leads();
    if (leads == nullptr || s.is_calm)
      return;
    const auto& trash = leads->rules().state().groups().trash();
    if (const auto* const last = trash.find(trash.last_id());
        last != nullptr && last->label.group == group)
      restore(*leads, last->label.id);
  };
  at.served().groups(at.now()).discard(group, draw_discard(), [this, undo](const auto&) {
    if (s.how.checks_trash() && s.time.chance(400))
      s.time.after(milliseconds{s.time.below(4)}, undo);
  });
}

void history::change_retention(hosted_leader& at) {
  if (s.retention.is_in_doubt)
    return;
  if (s.how.checks_trash() && s.time.chance(200))
    return doubt_retention();
  s.retention = {};
  if (s.time.chance(500))
    s.retention = {.keep = milliseconds{s.time.below(400)},
                   .age = {},
                   .bytes = s.time.chance(300) ? 2'000U : 0U};
  if (s.how.history > milliseconds{0} && s.time.chance(850))
    s.retention.history = milliseconds{1 + s.time.below(800)};
  at.set_retention(s.retention);
}

/// For a while the nodes have an older record, by which everything would go at once.
void history::doubt_retention() {
  const auto tell_leaders = [this](const retention_settings& settings) {
    s.retention = settings;
    for (auto& each : s.hosts)
      each.run(each.id, [this, &each] {
        if (auto* const leads = each.process->leads())
          leads->set_retention(s.retention);
      });
  };
  s.seen.saw("settings in doubt");
  s.time.after(milliseconds{20 + s.time.below(300)},
               [tell_leaders, current = s.retention] { tell_leaders(current); });
  tell_leaders({.bytes = 1,
                .trash = milliseconds{1},
                .is_in_doubt = true,
                .history = milliseconds{s.time.below(2)}});
}

/// As a node does once a second, whether it leads or follows.
void history::make_space(const host& at) {
  if (s.makes(mistake::trash_fills_disk) ||
      (at.disk->small_bytes == 0 && !at.is_full && s.how.history_bytes == 0))
    return;
  const auto newest = at.disk->newest_checkpoint(s.partition);
  if (!newest || !*newest)
    return;
  std::vector<trash_usage> trash;
  for (const auto& each : (*newest)->state.trash.items)
    trash.emplace_back(trash_usage{s.partition, entry_of(each)}).item.bytes *= magnified;
  const auto disk = space_of(at);
  limits bounds;
  bounds.trash.bytes_max = disk.size / 2;
  if (s.how.history_bytes > 0)
    bounds.storage.history_bytes = s.how.history_bytes * magnified;
  const auto plan = plan_space(journal_of(at), trash, bounds, disk);
  check_plan(plan, (*newest)->state, bounds, disk);
  for (const auto& [partition, end] : plan.cuts) {
    s.eyes.keeping().planned_cut(end);
    ask_leader(at, {.what = trash_request::kind::cut_history, .offsets = {{}, end}});
  }
  for (const auto& [of, offsets] : plan.evictions) {
    s.eyes.trash().planned_eviction(of.item.id);
    ask_leader(at, {.what = trash_request::kind::evict, .item = of.item.id, .offsets = offsets});
  }
}

void history::ask_leader(const host& from, const trash_request& request) {
  s.send(from.number, s.record.leader.node, [this, request, to = s.record.leader.node] {
    auto* const leads = s.node(to).process->leads();
    if (leads == nullptr)
      return;
    auto& desk = leads->served().trash(leads->now());
    const auto& context = leads->served().context();
    if (s.makes(mistake::planner_takes_owed) && request.what == trash_request::kind::cut_history &&
        !leads->rules().refusal())
      context.append(entry_kind::retention, context.dropping(request.offsets.end, {}));
    desk.handle(request, [](const auto&) {});
  });
}

} // namespace waybill::simulation
