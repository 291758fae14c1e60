// Carries the requests of the growth and compaction handlers.
#include "actors/partition/leading/layout_host.hpp"

namespace waybill {
namespace {

constexpr milliseconds parent_timeout{2'000}; ///< a leader whose node is gone never answers
constexpr milliseconds birth_expected_within{5'000};

} // namespace

void layout_host::leads() {
  const auto& lead = served_.lead();
  unborn_since_ = lead.awaited_parent() ? std::optional{lead.time().steady()} : std::nullopt;
  if (!unborn_since_)
    scope_.self->send(scope_.parent, atom::stored_v, scope_.partition, lead.leading());
}

void layout_host::ends(const failure& /*told*/) {
  pass_ended({ec::none, {}});
  lacks_groups({});
  compaction_held({});
}

void layout_host::compaction_held(const std::string& text) {
  set_alarm(held_alarm_, text, "has no idle Kafka group on this node any more");
}

void layout_host::lacks_groups(const std::string& text) {
  set_alarm(groups_alarm_, text, "no longer waits for groups on this node");
}

/// An empty `text` clears the alarm.
void layout_host::set_alarm(standing_alarm& alarm, const std::string& text,
                            const char* when_cleared) const {
  if (!text.empty())
    alarm.raise(served_.lead().subject() + " " + text);
  else if (alarm.is_raised())
    alarm.take_back(served_.lead().subject() + " " + when_cleared);
}

void layout_host::ask_parent(std::uint32_t parent, const parent_request& request,
                             host_answer<parent_response> then) {
  if (const auto why = served_.lead().refusal();
      why && unborn_since_ && *unborn_since_ + birth_expected_within <= scope_.now().steady) {
    unborn_since_.reset();
    scope_.self->send(scope_.parent, atom::announce_v, scope_.partition, why->detail);
  }
  const answer_to<parent_response> answer = scope_.gate(std::move(then));
  when_answered<topic_ptr>(
      scope_.self->request(scope_.parent, parent_timeout, atom::resolve_v,
                           exact_topic{scope_.partition.topic}),
      [self = scope_.self, parent, request, answer](const result<topic_ptr>& found) {
        if (!found || parent >= (*found)->partitions.size() || !(*found)->partitions[parent].leader)
          return answer(failure{ec::partition_offline, "the parent has no leader now; try again"});
        when_answered<parent_response>(self->request((*found)->partitions[parent].leader,
                                                     parent_timeout, atom::create_v, request),
                                       answer);
      });
}

void layout_host::raise_counts(const count_history& counts) {
  caf::anon_send(scope_.parent, atom::create_v,
                 topic_growth{scope_.partition.topic, counts, {}, topic_growth::kind::repair});
}

compaction_pass_ptr layout_host::begin_pass(compaction_plan plan) {
  constexpr std::uint64_t share_of_memory = 16, map_bytes_max = 256U << 20U;
  if (scope_.node->is_compacting.exchange(true))
    return nullptr;
  if (const auto bound = scope_.node->bounds.memory.bytes_max; bound > 0)
    plan.sizes.map_bytes = std::min(map_bytes_max, bound / share_of_memory);
  return {new compaction_pass{std::move(plan)}, [node = scope_.node](compaction_pass* pass) {
            delete pass;
            node->is_compacting = false;
          }};
}

void layout_host::run(compaction_pass_ptr pass, wall_time now, host_answer<compaction_step> then) {
  when_answered<compaction_step>(
      scope_.self->request(scope_.reader(role::compactor), scope_.patience(), atom::tidy_v,
                           compaction_job{scope_.partition, std::move(pass), now}),
      scope_.gate(std::move(then)));
}

void layout_host::pass_ended(const failure& why) {
  const bool has_failed = why.code != ec::none;
  if (!std::exchange(has_compaction_alarm_, has_failed) && !has_failed)
    return;
  const auto subject = "compaction of " + served_.lead().subject();
  raise_alarm(
      *scope_.self,
      {"compaction-failed", partition_name(scope_.topic, scope_.partition.number),
       alarm_level::warning,
       subject + (has_failed ? " has stopped: " + why.detail : " no longer fails on this node"),
       has_failed});
}

} // namespace waybill
