// Begins walks over dead letters, paces them, and adds up their counts.
#include "actors/figures/desk/letter_walks.hpp"

namespace waybill {

namespace {

constexpr milliseconds first_count_within{200};
constexpr std::uint32_t counted_piece = 2'000;          ///< dead letters
constexpr std::uint64_t counted_bytes_each_ms = 20'000; ///< of messages and reasons
constexpr std::size_t kept_shapes_max = 20'000; ///< beyond it, idle counts are forgotten early
constexpr std::chrono::hours unasked_count_stays{1};
constexpr std::chrono::seconds unasked_count_stays_min{10};

} // namespace

void letter_walks::each_partition(
    const group_wish& wish, const std::function<void(const key&, const group_view*)>& visit) const {
  for (std::uint32_t number = 0; number < wish.leaders.size(); ++number) {
    const partition_id id{wish.topic, number};
    const auto report = wish.leaders[number] == scope_.node->node ? reports_.find(id) : nullptr;
    if (!report)
      continue;
    const auto& groups = report->view.groups;
    const auto found = std::ranges::find(groups, wish.group, &group_view::group);
    visit({id, wish.group}, found != groups.end() && found->dead_held > 0 ? &*found : nullptr);
  }
}

void letter_walks::tell_reasons(const group_wish_ptr& wish, answer_to<group_part_ptr> answer) {
  forget_old();
  const auto awaited = scope_.wait_for(first_count_within, [this, wish, answer] {
    answer(std::make_shared<const group_part>(part_for(*wish)));
  });
  std::vector<key> begun;
  each_partition(*wish, [&, now = scope_.now()](const key& which, const group_view* group) {
    if (!group)
      return;
    auto& each = counts_[which];
    each.asked = now.steady;
    if (each.count.begin(*group, now)) {
      each.awaited = awaited;
      begun.push_back(which);
    }
  });
  if (begun.empty())
    return;
  // The newest dead letters may still wait in the writer's mailbox.
  const auto written = [this, begun](const result<void>&) {
    const bool is_idle = turns_.empty();
    turns_.insert(turns_.end(), begun.begin(), begun.end());
    if (is_idle)
      read_on();
  };
  scope_.ask<void>(scope_.find<storage_writer_actor>(role::storage_writer), written, atom::record_v,
                   record_list{});
}

void letter_walks::read_on() {
  const auto& [partition, group] = turns_.front();
  scope_.ask<letter_list>(
      scope_.find<storage_reader_actor>(role::onlooker),
      [this](const result<letter_list>& piece) { take(piece); }, atom::letters_v, partition, group,
      counts_.at(turns_.front()).count.next(), counted_piece);
}

void letter_walks::take(const result<letter_list>& piece) {
  const auto which = turns_.front();
  turns_.pop_front();
  auto& each = counts_.at(which);
  std::uint64_t bytes = 0;
  if (piece) {
    each.count.take(**piece, scope_.now());
    for (const auto& letter : **piece)
      bytes += letter.message.size() + letter.reason.size();
  } else {
    each.count.give_up(scope_.now());
  }
  if (each.count.is_walking())
    turns_.push_back(which);
  else
    each.awaited.reset();
  if (!turns_.empty())
    scope_.after(milliseconds{bytes / counted_bytes_each_ms}, [this] { read_on(); });
}

group_part letter_walks::part_for(const group_wish& wish) const {
  group_part made;
  reason_table all{reasons_told_max};
  each_partition(wish, [&](const key& which, const group_view* group) {
    const auto found = counts_.find(which);
    if (!group || found == counts_.end()) {
      made.counted += group ? 0 : 1;
      made.is_counting = made.is_counting || group;
      return;
    }
    const auto& count = found->second.count;
    made.read += count.read();
    made.is_counting = made.is_counting || !count.is_current(*group);
    if (!count.counted())
      return;
    ++made.counted;
    made.counted_at = earlier_of({made.counted_at, count.counted_at()});
    for (const auto& row : count.counted()->rows())
      all.add(row);
  });
  made.reasons = all.rows();
  return made;
}

void letter_walks::forget_old() {
  std::size_t shapes = 0;
  for (const auto& [which, each] : counts_)
    shapes += each.count.counted() ? each.count.counted()->size() : 1;
  const milliseconds stays =
      shapes > kept_shapes_max ? unasked_count_stays_min : unasked_count_stays;
  std::erase_if(counts_, [&, now = scope_.now().steady](const auto& each) {
    return !each.second.count.is_walking() && now - each.second.asked > stays;
  });
}

} // namespace waybill
