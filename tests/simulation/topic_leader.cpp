// A leader's parent, compactor, reader and consumers, and the mistakes that a host can make.
#include "tests/simulation/topic_leader.hpp"

namespace waybill::simulation {

// ---- Growth -------------------------------------------------------------------------------------

result<parent_response> topic_leader::tampered(std::uint32_t parent, const parent_request& request,
                                               result<parent_response> told) {
  using enum topic_mistake;
  if (!told && world_.makes(request.gated.empty() ? born_before_split : gate_on_silence)) {
    told = parent_response{};
    const auto& groups = world_.at(parent).follower.groups();
    for (const auto& each : groups.group_names())
      told->groups.push_back({each, groups.policy_of(each).value_or(group_policy{})});
  }
  if (!told)
    return told;
  if (world_.makes(groups_not_copied))
    std::erase_if(told->groups, [](const auto& each) { return each.name != ordered_group; });
  std::erase_if(told->closed, [&](const closed_gate& each) {
    world_.cluster.saw(each.partition == parent ? "closed gates" : "gates closed by a grandparent");
    return (world_.makes(gate_without_grandparent) && each.partition != parent) ||
           (world_.makes(gate_on_delivery) && each.message &&
            world_.delivered[{each.group, each.partition}].contains(*each.message));
  });
  return told;
}

void topic_leader::ask_parent(std::uint32_t parent, const parent_request& request,
                              host_answer<parent_response> then) {
  auto& cluster = world_.cluster;
  cluster.ask<parent_response>(
      {topic_world::topic, parent},
      [&cluster, request](transaction_leader& other, const auto& back) {
        other.served().growth(cluster.now()).answer_child(request, back);
      },
      if_alive([this, parent, request, then](const result<parent_response>& told) {
        then(tampered(parent, request, told), world_.cluster.now());
      }));
}

void topic_leader::raise_counts(const count_history& counts) {
  demand(counts.back() <= world_.layout.counts.back(),
         "a log has a count that nobody has asked for");
  world_.cluster.saw("counts raised by a log");
  world_.tell_layout(number_, world_.layout);
}

// ---- Compaction ---------------------------------------------------------------------------------

compaction_pass_ptr topic_leader::begin_pass(compaction_plan plan) {
  using enum topic_mistake;
  const auto& table = rules().state().groups().transactions();
  const bool is_whole = plan.dirty.first < plan.dirty.end;
  plan.sizes = world_.sizes;
  if (world_.makes(undecided_supersedes) && is_whole) {
    plan.dirty.end = table.undecided_offsets().first_outside(plan.dirty.end);
    plan.visible.unite(table.undecided_offsets());
  }
  if (world_.makes(rolled_back_supersedes))
    plan.visible.unite(table.rolled_back());
  if (world_.makes(early_tombstone))
    plan.tombstone_keep = {};
  if (world_.makes(newest_pieces_first) && is_whole && world_.cluster.time.chance(300))
    plan.pieces.clear(); // the leader ends before it comes to the older ones
  return std::make_shared<compaction_pass>(std::move(plan));
}

void topic_leader::run(compaction_pass_ptr pass, wall_time now, host_answer<compaction_step> then) {
  soon([this, pass, now, then](const moment& later) {
    auto step = pass->step({std::bind_front(&topic_world::read_from, &world_, number_),
                            std::bind_front(&topic_world::entry_at, &world_, number_)},
                           now);
    if (step && !step->is_last && world_.makes(topic_mistake::piece_after_void) &&
        world_.cluster.time.chance(200))
      step->piece = {};
    then(step, later);
  });
}

void topic_leader::pass_ended(const failure& why) {
  demand(why.code == ec::none, "a pass fails");
  world_.cluster.saw("passes");
}

void topic_leader::write_checkpoint(checkpoint made, host_answer<void> then) {
  if (is_current())
    world_.drop(number_, made);
  transaction_leader::write_checkpoint(std::move(made), std::move(then));
}

// ---- Reads --------------------------------------------------------------------------------------

const piece_summary* topic_leader::piece_at(message_offset offset) {
  return piece_with(rules().state().groups().compaction().pieces, offset);
}

result<std::vector<entry>> topic_leader::read_stored(const std::optional<piece_summary>& piece,
                                                     message_offset from, std::uint64_t bytes_max) {
  if (!piece)
    return world_.read_from(number_, from, bytes_max);
  auto runs = unpack_piece(world_.entry_at(number_, piece->entry));
  return runs ? entries_from(*std::move(runs), from, bytes_max) : runs;
}

void topic_leader::read_later(message_offset from, std::uint64_t bytes_max,
                              const host_answer<entry_list>& then) {
  const auto* const listed = piece_at(from);
  soon([=, this,
        piece = listed != nullptr ? std::optional{*listed} : std::nullopt](const moment& now) {
    auto found = read_stored(piece, from, bytes_max);
    then(found ? result<entry_list>{std::make_shared<const entries>(*std::move(found))}
               : found.error(),
         now);
  });
}

void topic_leader::read_message(message_offset offset, const host_answer<bool>& then) {
  const auto index_at = [this, offset] {
    return piece_at(offset) != nullptr ? piece_at(offset)->entry : log_index{};
  };
  const auto piece = index_at();
  read_later(piece == log_index{} ? offset : piece_at(offset)->offsets.first, UINT32_MAX,
             [=, this](const result<entry_list>& found, const moment& now) {
               if (!found || piece != index_at())
                 return then(piece != index_at(), now);
               auto& carried = pieces_[piece];
               for (const auto& e : *reads_.emplace_back(*found)) {
                 carried.add(offsets_of(e));
                 const auto all = read_batch(decode_publish_body(e.body.view())->batch);
                 for (std::size_t at = 0; at < all->size(); ++at)
                   loaded_[{e.first_offset.value + at}] = (*all)[at];
               }
               then(piece != log_index{} || loaded_.contains(offset), now);
             });
}

std::optional<message_offset> topic_leader::gap_end(message_offset offset) {
  const auto* const piece = piece_at(offset);
  if (piece == nullptr)
    return offset;
  if (!pieces_.contains(piece->entry))
    return std::nullopt;
  return pieces_[piece->entry].first_inside(offset).value_or(piece->offsets.end);
}

const message_view* topic_leader::view_of(message_offset offset) {
  return loaded_.contains(offset) && gap_end(offset) == offset ? &loaded_[offset] : nullptr;
}

std::optional<message_facts> topic_leader::facts_of(message_offset offset, wants_key key) {
  const auto* const message = view_of(offset);
  if (message == nullptr)
    return std::nullopt;
  return message_facts{1, key == wants_key::no || message->key.empty() ? 0
                                                                       : hash_of(message->key).low};
}

void topic_leader::find(wall_time stamp, host_answer<message_offset> then) {
  soon([this, stamp, then](const moment& now) {
    const auto& log = world_.at(number_).log;
    const auto found = std::ranges::lower_bound(log, stamp, {}, &entry::stamped);
    then(found == log.end() ? offsets_of(log.back()).end : found->first_offset, now);
  });
}

// ---- Readers ------------------------------------------------------------------------------------

void topic_leader::consume(const std::string& group) {
  auto& known = groups_of_consumers_;
  if (std::ranges::count(known, group) == 0)
    known.push_back(group);
  const consumer_id who{
      static_cast<std::uint64_t>(std::ranges::find(known, group) - known.begin()) + 1};
  if (auto& desk = served().consumers(world_.cluster.now()); !desk.has_joined(who))
    desk.join({.group = group,
               .consumer = who,
               .name = "reader",
               .credit_messages = 6,
               .credit_bytes = 100,
               .needs_group = true},
              [](const auto&) {});
}

void topic_leader::hand_out(const std::vector<delivery_order>& orders) {
  auto& cluster = world_.cluster;
  for (const auto& each : orders) {
    const auto& group = groups_of_consumers_.at(each.consumer.value - 1);
    world_.delivered[{group, number_}].add(just(each.offset));
    if (group == ordered_group)
      world_.check_order({number_, each.offset});
    const auto kind =
        cluster.time.chance(cluster.plan.lost * 3) ? settle_kind::nack : settle_kind::ack;
    cluster.time.after(
        cluster.steps_up_to(cluster.time.chance(cluster.plan.late) ? 55 : 2),
        if_alive([this, each, kind] {
          if (auto& desk = served().consumers(world_.cluster.now()); desk.has_joined(each.consumer))
            desk.settle({.consumer = each.consumer, .kind = kind, .ranges = {just(each.offset)}},
                        [](const settle_outcome&) {});
        }));
  }
}

void topic_leader::fetch_all(message_offset from, const offset_set& so_far,
                             const answer_to<offset_set>& answer) {
  served()
      .fetches(world_.cluster.now())
      .fetch({from, 600}, std::bind_front(&topic_leader::read_later, this),
             [this, so_far, answer](const result<fetch_result>& found) {
               if (!found || found->is_out_of_range)
                 return answer(failure{ec::not_leader, {}});
               auto read = so_far;
               for (const auto& e : found->entries)
                 read.unite(offset_set{common(found->visible, {world_.check_content(e)})});
               if (found->next >= found->high_watermark)
                 return answer(read);
               fetch_all(found->next, read, answer);
             });
}

} // namespace waybill::simulation
