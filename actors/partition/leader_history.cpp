// What a leader has seen of its messages' lives, written into the log for `waybill trace`; and
// traces.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

/// None: there is nothing to tell now, or nobody to write it. What is not written is in memory, and
/// is told all the same as long as this leader lives.
std::optional<milliseconds> partition_leader_state::next_history() const {
  if (!seen || wrote_last_history || handing_over || args.node->disk_full)
    return std::nullopt;
  return seen->due();
}

/// One that stops writes what it has, and no more after that: a replica that catches up would
/// always give it something to tell.
void partition_leader_state::write_history() {
  const auto due = next_history();
  if (!due || (*due > now_of(*self).steady && now_is != phase::stopping))
    return;
  wrote_last_history = now_is == phase::stopping;
  waiting who;
  who.then = [this](const failure* why) {
    if (!why)
      seen->written();
  };
  append(entry_kind::history, 0, shared_bytes{encode(seen->take())}, std::move(who));
}

void partition_leader_state::saw_given_back(consumer_id who, std::span<const offset_range> asked,
                                            std::span<const offset_range> lost) {
  if (!seen)
    return;
  offset_set given;
  for (const auto& each : asked)
    given.add(each);
  for (const auto& each : lost)
    given.remove(each);
  seen->given_back(who, given.ranges(), now_of(*self));
}

caf::result<story_ptr> partition_leader_state::trace(message_offset offset) {
  if (auto why = refusal())
    return to_error(*why);
  if (offset >= state->next_offset())
    return to_error({ec::not_found, subject() + " has messages up to offset " +
                                        std::to_string(state->next_offset().value) +
                                        ": there is none yet with offset " +
                                        std::to_string(offset.value)});
  return ask_reader(role::auditor, self->make_response_promise<story_ptr>(), atom::trace_v,
                    std::make_shared<const story_question>(
                        story_question{args.partition, args.topic, offset, state->at().index,
                                       state->groups().standings_of(offset),
                                       seen ? seen->unwritten() : std::vector<history_record>{}}));
}

caf::result<found_messages> partition_leader_state::trace(const std::string& key, log_index before,
                                                          std::uint32_t most) {
  if (auto why = refusal())
    return to_error(*why);
  auto last = state->at().index;
  if (before != log_index{})
    last = std::min(last, log_index{before.value - 1});
  return ask_reader(role::auditor, self->make_response_promise<found_messages>(), atom::trace_v,
                    args.partition, last, key, most);
}

} // namespace waybill
