// Entries come from outside, so everything that the store and the state assert is checked first.
#include "actors/rules/backup/replica_builder.hpp"

#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t rebuild_piece_bytes = 4u << 20;
constexpr int trash_format = 4, history_format = 5;

/// The source's catalog, which tells its version, can lag behind its entries and checkpoints.
template <class T>
result<void> raise_format_for(store& data, const T& stored) {
  if (data.format_version() < history_format && needs_format_5(stored))
    return data.raise_format_to(history_format);
  if (data.format_version() < trash_format && needs_format_4(stored))
    return data.raise_format_to(trash_format);
  return {};
}

} // namespace

replica_builder::replica_builder(store& data, const limits& bounds,
                                 std::function<copy_id()> draw_id, apply_observer observer)
    : data_{data}, bounds_{bounds}, draw_id_{std::move(draw_id)}, observer_{std::move(observer)} {}

const replicated_state* replica_builder::state(partition_id partition) const {
  const auto found = states_.find(partition);
  return found == states_.end() ? nullptr : &found->second;
}

result<void> replica_builder::open(partition_id partition, milliseconds now) {
  close(partition);
  auto found = data_.current(partition);
  if (!found && found.error().code == ec::unknown_partition) {
    if (auto begun = data_.begin_copy(partition, draw_id_()); !begun)
      return begun;
    found = data_.current(partition);
  }
  if (!found)
    return found.error();
  if (found->damage)
    return *found->damage;
  data_.rewind_dead_letters(partition);
  const auto& built =
      states_
          .try_emplace(partition, bounds_, found->checkpointed.value_or(partition_snapshot{}), now)
          .first->second;
  while (built.at().index < found->last.index) {
    const auto piece =
        data_.read(partition, log_index{built.at().index.value + 1}, rebuild_piece_bytes);
    auto applied = piece ? check_continuity(*piece) : result<void>{piece.error()};
    if (applied && piece->empty())
      applied = failure{ec::damaged, "a replica ends before its last entry"};
    if (applied)
      applied = apply(*piece);
    if (!applied) {
      close(partition);
      return applied;
    }
  }
  return {};
}

result<void> replica_builder::check_continuity(std::span<const entry> entries) const {
  struct log_end {
    log_position last;
    message_offset next_offset;
    wall_time stamped;
  };
  std::map<partition_id, log_end> ends;
  for (const auto& e : entries) {
    const auto& built = states_.at(e.partition);
    auto& end =
        ends.try_emplace(e.partition, log_end{built.at(), built.next_offset(), built.last_stamp()})
            .first->second;
    if (e.index.value != end.last.index.value + 1 || e.previous != end.last.hash ||
        e.written < end.last.written || e.first_offset != end.next_offset ||
        e.stamped < end.stamped)
      return failure{ec::damaged, "entry " + std::to_string(e.index.value) +
                                      " does not continue the log, which ends at entry " +
                                      std::to_string(end.last.index.value)};
    end = {position_of(e), offsets_of(e).end, e.stamped};
  }
  return {};
}

result<void> replica_builder::apply(std::span<const entry> entries) {
  for (const auto& e : entries) {
    const auto changes = states_.at(e.partition).apply(e, {}, nullptr);
    if (observer_)
      observer_(e, changes);
    for (const auto* const each : {&changes.letters, &changes.pages})
      if (!each->empty())
        if (auto written = data_.write_dead_letters(*each); !written)
          return written;
  }
  return {};
}

result<void> replica_builder::append(std::vector<entry> entries) {
  if (auto fits = check_continuity(entries); !fits || entries.empty())
    return fits;
  for (const auto& e : entries)
    if (auto raised = raise_format_for(data_, e); !raised)
      return raised;
  write_set together;
  std::map<partition_id, epoch> newest;
  for (const auto& e : entries)
    newest[e.partition] = e.written;
  for (const auto& [partition, written] : newest)
    if (written > data_.promised(partition))
      together.promises.emplace_back(partition, written);
  together.entries = std::move(entries);
  if (auto written = data_.write(together); !written)
    return written;
  return apply(together.entries);
}

result<void> replica_builder::begin_filling(partition_id partition, checkpoint up_to,
                                            dropped_books dropped) {
  if (auto raised = raise_format_for(data_, up_to.state); !raised)
    return raised;
  if (const auto written = up_to.state.at.written; written > data_.promised(partition))
    if (auto promised = data_.write({{}, {}, {{partition, written}}}); !promised)
      return promised;
  auto begun = data_.begin_filling(partition, draw_id_(), std::move(up_to), std::move(dropped));
  if (begun)
    close(partition);
  return begun;
}

result<void> replica_builder::write_checkpoints(which of, milliseconds now) {
  std::vector<std::pair<partition_id, checkpoint>> all;
  for (auto& [partition, built] : states_)
    if (const auto due = built.next_checkpoint(); due && (of == which::changed || *due <= now))
      all.emplace_back(partition, built.make_checkpoint(now));
  auto written = all.empty() ? result<void>{} : data_.write_checkpoints(all);
  if (!written)
    for (const auto& [partition, refused] : all)
      states_.at(partition).checkpoint_refused();
  return written;
}

} // namespace waybill
