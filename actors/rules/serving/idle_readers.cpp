// A group that is passed keeps its position, and so still gets the last value of each key.
#include "actors/rules/serving/idle_readers.hpp"

#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

/// In retention intervals: ten minutes by default.
constexpr int held_alarm_after = 10;

} // namespace

void idle_readers::clear() {
  readers_.clear();
  report({});
}

void idle_readers::note_floors() {
  const auto& groups = context_.groups();
  auto known = std::exchange(readers_, {});
  for (const auto& name : groups.group_names()) {
    if (groups.policy_of(name).value_or(group_policy{}).kind != group_kind::offsets)
      continue;
    const auto floor = groups.first_unsettled(name, {});
    const auto before = known.find(name);
    if (before != known.end() && before->second.floor == floor)
      readers_.insert(known.extract(before));
    else if (floor < context_.lead().state().next_offset())
      readers_.emplace(name, reader{floor, context_.time().steady});
  }
}

void idle_readers::look(milliseconds lag_max) {
  if (is_passing_)
    return;
  note_floors();
  const auto now = context_.time().steady;
  const bool may_pass = lag_max != milliseconds::max() && context_.has_version_0_4();
  const auto idle = may_pass ? std::max(lag_max, idle_min)
                             : held_alarm_after * context_.bounds().partitions.retention_interval;
  std::string text;
  bool is_due = false;
  for (const auto& [name, each] : readers_) {
    if (now - each.since < idle)
      continue;
    is_due = is_due || each.floor < context_.lead().state().next_offset();
    if (each.passed > 0)
      text = "is compacted past the Kafka group \"" + name +
             "\", which has not committed for longer than max.compaction.lag.ms";
    else if (!may_pass && each.floor == compactable_end(context_.groups()).end)
      text = "cannot be compacted, because the Kafka group \"" + name + "\" does not commit";
  }
  report(std::move(text));
  if (!may_pass || !is_due)
    return;
  is_passing_ = true;
  auto& lead = context_.lead();
  messages_.find(context_.time().wall - lag_max,
                 lead.time().on_answer([this, idle, held = lead.held_for(lag_max)](
                                           const result<message_offset>& end) {
                   is_passing_ = false;
                   if (end && !context_.lead().refusal() && !context_.retention().is_in_doubt)
                     pass(std::max(*end, held), idle);
                 }));
}

void idle_readers::pass(message_offset end, milliseconds idle) {
  const auto& groups = context_.groups();
  end = std::min({end, context_.lead().state().next_offset(),
                  groups.transactions().undecided_offsets().first_inside({}).value_or(end)});
  delivery_record record;
  for (auto& [name, each] : readers_) {
    if (context_.time().steady - each.since < idle || each.floor >= end ||
        groups.policy_of(name).value_or(group_policy{}).kind != group_kind::offsets ||
        groups.first_unsettled(name, {}) != each.floor || groups_.is_changing(name) ||
        context_.leases().has_holds(name))
      continue;
    auto& changes = record.groups.emplace_back(group_changes{name, {}, {}, {}, {}});
    changes.compacted = unsettled_in(groups, name, {{each.floor, end}});
    each.passed += tally_of(changes.compacted).count;
    each.floor = groups.first_unsettled(name, end);
  }
  if (record.groups.empty())
    return;
  is_passing_ = true;
  context_.append(entry_kind::delivery, record,
                  [this](const result<applied_entry>&) { is_passing_ = false; });
}

void idle_readers::report(std::string text) {
  if (std::exchange(reported_, std::move(text)) != reported_)
    context_.tell(&partition_observer::compaction_held, reported_);
}

} // namespace waybill
