// How people discard a history's messages, and what they and the nodes do with its trash.
#include "history.hpp"

#include "actors/rules/delivery/trash_eviction.hpp"
#include "actors/rules/delivery/trash_list.hpp"

#include <iterator>

namespace waybill::simulation {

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

/// As a node does once a second, whether it leads or follows.
void history::evict_from(const host& at) {
  const auto& disk = *at.disk;
  const auto newest = disk.newest_checkpoint(s.partition);
  if (!newest || !*newest || s.makes(mistake::trash_fills_disk))
    return;
  std::vector<trash_usage> usage;
  for (const auto& each : (*newest)->state.trash.items)
    usage.push_back({s.partition, entry_of(each)});
  const auto free_min = disk.small_bytes / 4;
  const auto size = disk.small_bytes + free_min;
  const disk_space space{size, size - std::min(size, disk.used_bytes()), free_min};
  for (const auto& each : plan_evictions(usage, {.bytes_max = size / 2}, space))
    s.send(at.number, s.record.leader.node, [this, each, to = s.record.leader.node] {
      if (auto* const leads = s.node(to).process->leads())
        leads->served()
            .trash(leads->now())
            .handle({.what = trash_request::kind::evict,
                     .item = each.of.item.id,
                     .offsets = each.offsets},
                    [](const auto&) {});
    });
}

} // namespace waybill::simulation
