// The demands are made from the full history, and without the rules of compaction or growth.
#include "tests/simulation/topic_world.hpp"

#include "tests/simulation/topic_leader.hpp"

namespace waybill::simulation {
namespace {

std::vector<message_view> messages_in(const entry& e) {
  return *read_batch(decode_publish_body(e.body.view())->batch);
}

std::size_t number_in(const message_view& message) {
  return std::stoul(std::string{message.headers.front().second});
}

} // namespace

topic_world::topic_world(const transaction_plan& plan, const world& chance,
                         history_outcome& outcome, std::deque<topic_message>& all)
    : cluster{plan, chance, outcome}, messages{all} {
  cluster.partitions.clear();
  cluster.bounds.delivery.filter_ahead_max = 3;
  cluster.bounds.trash.keep = cluster.bounds.delivery.skipped_kept = cluster.steps(50);
  cluster.on_commit = std::bind_front(&topic_world::committed, this);
  cluster.make_leader = [this](simulated_partition& of) {
    return std::make_shared<topic_leader>(*this, of);
  };
}

void topic_world::add_partitions() {
  for (auto number = static_cast<std::uint32_t>(cluster.partitions.size());
       number < layout.counts.back(); ++number) {
    cluster.partitions.push_back({{topic, number}, replicated_state{cluster.bounds, {}, {}}});
    at(number).retention.keep = std::chrono::hours{1};
    at(number).retention.history = cluster.steps(100);
    at(number).layout = layout;
  }
}

void topic_world::tell_layout(std::uint32_t partition, const topic_layout& told) {
  cluster.time.after(cluster.steps_up_to(30), [this, &of = at(partition), told] {
    if (of.id.number >= told.counts.back())
      return;
    of.layout = told;
    if (of.leader != nullptr)
      of.leader->served().set_layout(told, cluster.now());
  });
}

// ---- The store ----------------------------------------------------------------------------------

void topic_world::drop(std::uint32_t partition, const checkpoint& by) {
  const piece_entries pieces{makes(topic_mistake::dropped_by_offsets) ? compaction_state{}
                                                                      : by.state.compaction};
  for (const auto& e : std::span{at(partition).log}.first(by.state.at.index.value))
    if ((e.kind == entry_kind::piece && pieces.count_in({e.index, e.index}) == 0) ||
        (e.message_count > 0 && common(by.needed, {offsets_of(e)}).empty()))
      dropped_.emplace(partition, e.index);
}

result<std::optional<entry>> topic_world::entry_at(std::uint32_t partition, log_index index) {
  return dropped_.contains({partition, index})
             ? std::nullopt
             : std::optional{at(partition).log.at(index.value - 1)};
}

std::vector<entry> topic_world::read_from(std::uint32_t partition, message_offset from,
                                          std::uint64_t bytes_max) {
  std::vector<entry> found;
  std::uint64_t bytes = 0;
  for (const auto& e : at(partition).log)
    if (bytes <= bytes_max && e.message_count > 0 && offsets_of(e).end > from &&
        !dropped_.contains({partition, e.index}))
      bytes += found.emplace_back(e).body.size();
  return found;
}

// ---- Demands ------------------------------------------------------------------------------------

void topic_world::committed(simulated_partition& of, const entry& e, const applied_entry& changes) {
  if (e.kind == entry_kind::growth)
    cluster.saw(decode_growth_record(e.body.view())->parent ? "births" : "splits");
  if (e.kind == entry_kind::piece)
    cluster.saw(changes.has_compacted ? "pieces" : "void pieces");
  if (changes.has_compacted)
    check_piece(of, e);
  if (!is_publish(e.kind))
    return;
  for (const auto& each : groups)
    demand(of.follower.groups().has_group(each), "a group does not get a new partition's messages");
  for (place at{of.id.number, e.first_offset}; const auto& each : messages_in(e)) {
    demand(places.emplace(number_in(each), at).second, "a message is stored twice");
    numbers_[at] = number_in(each);
    at.second = after(at.second);
  }
}

void topic_world::check_order(place of) {
  const auto& later = messages.at(numbers_.at(of));
  for (const auto& [number, where] : places) {
    const auto& earlier = messages[number];
    if (later.key.empty() || earlier.key != later.key || earlier.is_delayed ||
        earlier.confirmed.value_or(later.sent) >= later.sent)
      continue;
    if (where.first != of.first)
      cluster.saw("pairs in order across partitions");
    demand(at(where.first).follower.groups().first_unsettled(ordered_group, where.second) !=
               where.second,
           "a key is out of order");
  }
}

offset_range topic_world::check_content(const entry& e) {
  const auto& original = at(e.partition.number).log.at(e.index.value - 1);
  demand(position_of(original) == position_of(e) && original.stamped == e.stamped,
         "a message has another identity than before");
  for (place at{e.partition.number, e.first_offset}; const auto& each : messages_in(e)) {
    demand(numbers_.at(at) == number_in(each) && messages.at(number_in(each)).key == each.key,
           "an offset has another message than before");
    at.second = after(at.second);
  }
  return offsets_of(e);
}

void topic_world::check_table(std::uint32_t partition, const offset_set& read) {
  const auto& of = at(partition);
  std::map<std::string, message_offset> whole, seen;
  for (auto offset = of.follower.dropped_below(); offset < of.follower.next_offset();
       offset = after(offset)) {
    const auto& message = messages.at(numbers_.at({partition, offset}));
    if (of.table().state_of(offset) != transaction_state::committed) {
      demand(!read.contains(offset), "an uncommitted message is read");
      continue;
    }
    demand(!message.key.empty() || read.contains(offset), "a message without a key is removed");
    whole[message.key] = offset;
    if (read.contains(offset))
      seen[message.key] = offset;
  }
  // A piece's entry is stamped when its step is over.
  const auto keep =
      layout.compaction.value_or(compaction_settings{}).tombstone_keep - cluster.steps(3);
  for (const auto& [key, last] : whole) {
    if (seen.contains(key)) {
      demand(seen[key] == last, "a key has an outdated value");
      continue;
    }
    demand(messages.at(numbers_.at({partition, last})).is_tombstone, "a key has lost its value");
    const auto covered = covered_.find({partition, last});
    demand(covered != covered_.end() && of.follower.last_stamp() - covered->second >= keep,
           "a tombstone goes early");
    cluster.saw("tables without a tombstone");
  }
}

void topic_world::check_piece(simulated_partition& of, const entry& e) {
  const auto& state = of.follower.groups();
  const auto offsets = decode_piece_header(e.body.view())->summary.offsets;
  for (const auto& each : state.group_names())
    demand(state.first_unsettled(each, offsets.first) >= offsets.end,
           "an unread message is compacted");
  for (auto offset = offsets.first; offset < offsets.end; offset = after(offset))
    covered_.try_emplace({of.id.number, offset}, e.stamped);
  offset_set read;
  for (const auto& piece : state.compaction().pieces) {
    const auto runs = unpack_piece(entry_at(of.id.number, piece.entry));
    demand(bool{runs}, "a needed piece was dropped");
    for (const auto& each : *runs)
      read.add(check_content(each));
  }
  for (const auto& each :
       of.table().rolled_back().outside({state.compaction().horizon, of.follower.next_offset()}))
    read.unite(offset_set{of.table().undecided_offsets().outside(each)});
  check_table(of.id.number, read);
}

} // namespace waybill::simulation
