// How filters, decisions and seeks settle and reopen a group's messages, as the witness sees it.
#include "scene.hpp"
#include "storage/model/records_codec.hpp"
#include "witness.hpp"

namespace waybill::simulation {

void witness::group::settle_unseen(offset_range range, count_bounds& counted) {
  counted.least += may_be_settled.add(range);
  counted.most += range.end.value - range.first.value;
  out.erase(out.lower_bound(range.first), out.lower_bound(range.end));
}

void witness::read_group(const entry& e) {
  const auto record = decode_group_record(e.body.view());
  if (record->action != group_action::restore || trash_.has_item(record->items.front()))
    filters_.read(e, *record);
  if (record->action == group_action::close)
    read_closing(e);
  if (record->action == group_action::reopen && is_closed())
    closings_.push_back(e.index);
  if (record->action == group_action::create)
    demand(record->start <= e.first_offset, "a group misses messages that follow its creation");
}

void witness::read_decision(const entry& e) {
  const auto record = decode_decision_record(e.body.view());
  auto before = transactions_.rolled_back();
  transactions_.read(e, *record);
  for (const auto& named : record->rolled_back)
    for (const auto& won : transactions_.rolled_back().inside(named))
      for (const auto& range : before.outside(won))
        for (auto& [name, g] : groups_) {
          g.settle_unseen(range, g.rolled_back);
          for (auto& [until, some] : g.comes_back)
            some.remove(range);
        }
}

/// What nobody had settled when a seek skipped it is open again when the group goes back.
void witness::sought(const group_record& what, const group_snapshot& now, group& g) {
  offset_set settled{now.settled};
  settled.add({{}, now.floor});
  for (auto& [until, some] : g.comes_back) {
    for (const auto& range : some.ranges())
      for (const auto& again :
           offset_set{{range}}.inside({what.start, message_offset{UINT64_MAX}})) {
        scene_.seen.saw("skipped messages come back");
        demand(settled.inside(again).empty(), "a message that a seek skipped does not come back");
        some.remove(again);
      }
    if (what.kept_until == wall_time{})
      some.remove({{}, what.start});
  }
  if (what.kept_until != wall_time{})
    for (const auto& unread : g.may_be_settled.outside({{}, what.start}))
      g.comes_back[what.kept_until].add(unread);
}

void witness::opened_again(group& g, message_offset from, log_index at, message_offset end) {
  g.seeks.emplace_back(at, from);
  std::erase_if(g.answered,
                [&](const auto& each) { return each.first >= from && each.second.by < at; });
  g.seen.clear();
  g.out.clear();
  g.failed.clear();
  g.open_again = std::max(g.open_again, end);
}

/// What a seek has skipped ends with its item. The record does not say whose the item is.
void witness::released(const group_record& what) {
  for (auto& [name, g] : groups_)
    g.comes_back.erase(g.comes_back.begin(), what.exit == trash_exit::emptied
                                                 ? g.comes_back.end()
                                                 : g.comes_back.upper_bound(what.discard.at));
}

void witness::releases(log_index applied, const std::string& group, message_offset what) {
  transactions_.check_released(what, applied);
  filters_.delivers(group, what, applied);
}

void witness::check_unseen(const group_snapshot& end, const offset_set& settled) const {
  const auto& g = groups_.at(end.group);
  demand(g.filtered.hold(end.counts.filtered), "a group miscounts its filtered messages");
  demand(g.rolled_back.hold(end.counts.rolled_back), "a group miscounts its rolled-back messages");
  for (const auto& range : transactions_.rolled_back().ranges())
    demand(settled.outside(range).empty(), "a rolled-back message is unsettled in a group");
}

} // namespace waybill::simulation
