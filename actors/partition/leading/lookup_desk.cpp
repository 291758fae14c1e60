// What a leader answers from its state, and what it adds to its readers' answers.
#include "actors/partition/leading/lookup_desk.hpp"

#include "actors/figures/connection_registry.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/figures/log_extent.hpp"
#include "actors/node/backup_service.hpp"
#include "actors/node/browse_outcomes.hpp"
#include "actors/partition/leading/replica_alarms.hpp"
#include "actors/rules/backup/log_serving.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "actors/rules/serving/known_discards.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {

/// The asker hears of a failed read before the leader steps down for it.
template <class T>
answer_to<T> lookup_desk::minding_damage(answer_to<T> answer) const {
  return [this, answer](const result<T>& found) {
    answer(found);
    if (!found)
      leader_.cannot_read(found.error());
  };
}

template <class T, class... Question>
caf::result<T> lookup_desk::ask_auditor(Question... question) const {
  return answer_surely<T>(scope_.self, [&](answer_to<T> answer) {
    when_answered<T>(
        scope_.self->request(scope_.reader(role::auditor), scope_.patience(), question...),
        minding_damage(std::move(answer)));
  });
}

template <class T, class... Question>
caf::result<T> lookup_desk::ask_backup_service(Question... question) const {
  const auto service = find_role<backup_service_actor>(scope_.self->system(), role::backup_service);
  if (!service)
    return to_error({ec::overloaded, "the node's backup service is restarting; try again"});
  return answer_surely<T>(scope_.self, [&](answer_to<T> answer) {
    when_answered<T>(scope_.self->request(service, scope_.patience(), question...),
                     minding_damage(std::move(answer)));
  });
}

// ---- The state ----------------------------------------------------------------------------------

static compaction_view compaction_view_of(const compaction_state& state) {
  compaction_view view{.horizon = state.horizon,
                       .carried = carried_by(state.pieces).count,
                       .removed = state.removed.all().count};
  for (const auto& each : state.pieces)
    view.bytes += each.stored_bytes;
  return view;
}

partition_view view_without_store(const leader_scope& scope, leader& lead,
                                  std::span<const std::string> groups) {
  const auto& record = lead.in_sync().record();
  partition_view view;
  view.number = scope.partition.number;
  view.leading = lead.leading();
  view.state = lead.is_recovering() ? "recovering" : "leading";
  view.leader = scope.node->node;
  view.min_in_sync = lead.terms().min_in_sync;
  view.replicas = record.replicas;
  for (const auto& each : record.in_sync)
    view.in_sync.push_back(each.node);
  view.detail = what_holds_up(lead);
  if (!lead.has_begun())
    return view;
  auto& state = lead.state();
  const auto now = scope.now().wall;
  view.commit = state.at();
  view.first = view.next = state.next_offset();
  view.held = state.confirmed();
  view.longest_wait = state.longest_wait();
  const auto& table = state.groups().transactions();
  const auto& counts = table.counts();
  view.compaction = compaction_view_of(lead.state().groups().compaction());
  view.transactions = {counts.prepared.count, table.undecided_offsets().count(),
                       counts.committed.count, counts.rolled_back.count, counts.expired.count};
  if (const auto first = table.next_undecided({}))
    view.transactions.oldest = first->second.prepared;
  for (const auto& [id, part] : table.parts().all()) {
    view.transactions.held += part.positions.size();
    for (const auto& each : part.acks)
      view.transactions.held += tally_of(each.messages).count;
  }
  view.groups = lead.leases().views(groups);
  for (auto& each : view.groups) {
    if (each.policy.kind == group_kind::offsets)
      each.consumers = scope.node->figures->clients->member_count(scope.topic, each.group);
    if (const auto due = state.groups().first_due(each.group, now))
      each.oldest = now - state.keeper().age_at(now, *due);
  }
  return view;
}

partition_view lookup_desk::describe() const {
  if (!leader_.has_begun())
    return view_without_store(scope_, leader_, {});
  auto view = view_without_store(scope_, leader_, leader_.state().groups().group_names());
  log_extent::read(*scope_.node->data, scope_.partition).add_to(view);
  view.compaction.waits_for = served_.compaction().holder();
  view.history = served_.retention().describe_history();
  return view;
}

/// Kafka's consumers stop at the first one. Which of several transactions has an ordered group's
/// key is not known, and a person might roll back the wrong one.
static std::optional<std::pair<message_offset, undecided_message>>
blocking_undecided(const transaction_table& table, group_kind kind) {
  const auto parts = std::ranges::count_if(
      table.parts().all(), [](const auto& each) { return !each.second.ranges.empty(); });
  if (kind != group_kind::offsets && std::ssize(table.undecided()) + parts > 1)
    return std::nullopt;
  return table.next_undecided({});
}

caf::result<finding> lookup_desk::explain(const std::string& group) const {
  if (const auto why = served_.context().refusal_for(group))
    return to_error(*why);
  const auto now = scope_.now();
  const auto& groups = leader_.state().groups();
  const auto& leases = leader_.leases();
  auto views = view_without_store(scope_, leader_, {&group, 1}).groups;
  group_facts facts;
  facts.topic = scope_.topic;
  facts.partition = scope_.partition.number;
  facts.state = std::move(*std::ranges::find(views, group, &group_view::group));
  facts.now = now.wall;
  facts.waits_for = leader_.in_sync().held_up();
  facts.first = groups.first_due(group, now.wall);
  facts.consumers = leases.consumers_of(group, now);
  facts.failures = failures_by_reason(*groups.attempts_of(group));
  if (const auto next = leases.next_delayed(group, now))
    std::tie(facts.next_delayed, facts.delayed_until) = *next;
  facts.passed = leases.passed_limits(group);
  const auto fill = leases.fill_of(group);
  facts.pace = gauges_.of(group).pace.at(fill->settled, fill->unsettled, now.steady);
  facts.without_settling = gauges_.of(group).settling.waited(fill->settled, now.steady);
  if (const auto first = blocking_undecided(groups.transactions(), facts.state.policy.kind)) {
    facts.first_undecided = first->first;
    facts.undecided_since = first->second.prepared;
  }
  if (facts.state.policy.kind == group_kind::offsets)
    if (const auto end = served_.fetches(now).high_watermark();
        end < leader_.state().next_offset() && facts.state.committed <= end)
      facts.fetch_stops_at = end;
  if (const auto gate = served_.growth().gate_of(group)) {
    facts.gate_partition = gate->partition;
    facts.gate_message = gate->message;
  }
  auto found = diagnose(facts);
  if (found.why == finding::cause::waits_for_transaction && !served_.context().has_version_0_4())
    found.why = finding::cause::waits_for_time; // a node of 0.3.0 could not read the answer
  return found;
}

// ---- The store ----------------------------------------------------------------------------------

caf::result<letter_list> lookup_desk::letters(const std::string& group, message_offset from,
                                              std::uint32_t most) const {
  return answer_surely<letter_list>(scope_.self, [&](answer_to<letter_list> answer) {
    read_letters_behind_writer(scope_.self, *scope_.node, minding_damage(std::move(answer)),
                               atom::letters_v, scope_.partition, group, from, most);
  });
}

caf::result<browsed_ptr> lookup_desk::browse(const browse_wish& wish) const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  const auto& state = leader_.state();
  const auto end = visible_end(state.groups().transactions(), wish, state.next_offset());
  // `browse --follow` asks this often.
  if (wish.from == browse_wish::start::offset && wish.offset >= end)
    return std::make_shared<const browsed_messages>(
        browsed_messages{.first = wish.offset, .next = wish.offset, .end = end});
  return answer_surely<browsed_ptr>(scope_.self, [&](answer_to<browsed_ptr> answer) {
    when_answered<browsed_ptr>(
        scope_.self->request(scope_.reader(role::onlooker), scope_.patience(), atom::read_v,
                             scope_.partition, end, wish),
        minding_damage<browsed_ptr>([this, wish, answer](const result<browsed_ptr>& found) {
          answer(found ? with_groups(**found, wish) : found);
        }));
  });
}

/// Adds what only the leader knows of the messages.
result<browsed_ptr> lookup_desk::with_groups(browsed_messages found,
                                             const browse_wish& wish) const {
  const auto& groups = leader_.state().groups();
  if (const auto added = add_outcomes(found, leader_.rollbacks(), wish); !added)
    return added.error();
  const offset_range seen{found.first, std::max(found.first, found.next)};
  if (const auto removed = remove_deleted(found, groups.deleted_in(seen)); !removed)
    return removed.error();
  found.settled = groups.settled_by_every_group(seen);
  if (!found.found.empty())
    found.discarded = known_discards(groups, seen);
  const auto names = groups.group_names();
  found.may_be_unread = !served_.retention().settings().is_off() || names.empty() ||
                        std::ranges::any_of(names, [&groups](const std::string& each) {
                          return groups.counts_of(each)->dropped_unread.count > 0;
                        });
  if (wish.wants_groups && !found.found.empty())
    found.groups = leader_.leases().standings_of(found.found.front().messages.front().offset);
  if (!found.only_for.empty())
    std::erase_if(found.groups, [&](const standing& each) { return each.group != found.only_for; });
  return std::make_shared<const browsed_messages>(std::move(found));
}

caf::result<log_slice> lookup_desk::read_log(const log_position& after) const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  const auto& state = leader_.state();
  const auto known = answer_without_store(state.at(), state.epochs(), after);
  if (!known)
    return ask_backup_service<log_slice>(
        atom::replay_v, scope_.partition, after,
        log_point{state.at(), state.next_offset(), state.last_stamp()});
  if (!*known)
    return to_error(known->error());
  return **known;
}

caf::result<state_slice> lookup_desk::read_state(const state_request& request) const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  const auto& state = leader_.state();
  if (const auto why = refusal_of_state(state.at(), state.epochs(), request.after))
    return to_error(*why);
  return ask_backup_service<state_slice>(atom::checkpoint_v, scope_.partition, request);
}

caf::result<story_ptr> lookup_desk::trace(message_offset offset) const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  const auto& state = leader_.state();
  if (offset >= state.next_offset())
    return to_error({ec::not_found, leader_.subject() + " has messages up to offset " +
                                        std::to_string(state.next_offset().value) + ": offset " +
                                        std::to_string(offset.value) + " does not exist yet"});
  return ask_auditor<story_ptr>(
      atom::trace_v, std::make_shared<const story_question>(story_question{
                         scope_.partition, scope_.topic, offset, state.at().index,
                         leader_.leases().standings_of(offset), served_.history().unwritten(),
                         outcome_of(leader_.rollbacks().state_of(offset), message_outcome::unknown),
                         state.groups().trash().items_with(offset),
                         !state.groups().deleted_in(just(offset)).empty()}));
}

caf::result<found_messages> lookup_desk::trace(const std::string& key, log_index before,
                                               std::uint32_t most) const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  auto last = leader_.state().at().index;
  if (before != log_index{})
    last = std::min(last, log_index{before.value - 1});
  return answer_surely<found_messages>(scope_.self, [&](answer_to<found_messages> answer) {
    when_answered<found_messages>(
        scope_.self->request(scope_.reader(role::auditor), scope_.patience(), atom::trace_v,
                             scope_.partition, last, key, most),
        minding_damage<found_messages>([this, answer](result<found_messages> found) {
          if (found)
            std::erase_if(found->newest, [this](message_offset each) {
              return !leader_.state().groups().deleted_in(just(each)).empty();
            });
          answer(found);
        }));
  });
}

} // namespace waybill
