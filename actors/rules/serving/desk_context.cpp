// The refusals that desks share.
#include "actors/rules/serving/desk_context.hpp"

#include "actors/rules/delivery/group.hpp"

namespace waybill {

void desk_context::observe(partition_observer& observer) {
  observers_.push_back(&observer);
  leader_.observe(observer);
}

double desk_context::draw() const {
  constexpr std::uint64_t steps = 1u << 20;
  return static_cast<double>(node_.draw() % (steps + 1)) / steps;
}

bool desk_context::is_disk_full() const {
  return node_.is_disk_full() || leader_.followers().needed_with_full_disk() != nullptr;
}

discard_terms desk_context::discarding(discard_cause cause, const discard_options& options) const {
  const bool is_by_setting = options.cause != discard_cause::none;
  discard_terms terms{is_by_setting ? options.cause : cause,
                      is_by_setting ? options.setting : options.user, leader_.stamp()};
  if (!options.is_permanent && trash_keep() > milliseconds{0})
    terms.until = skipped_until(terms.at, trash_keep());
  // What a person may want to undo is an item of its own.
  terms.joins = terms.cause != discard_cause::seek && terms.cause != discard_cause::purge &&
                terms.cause != discard_cause::group_deleted &&
                terms.cause != discard_cause::group_expired;
  terms.is_automatic = has_version_0_4() && (terms.cause == discard_cause::retention ||
                                             terms.cause == discard_cause::start_at_end ||
                                             terms.cause == discard_cause::unfetched_commit);
  return terms;
}

/// The entry that begins keeping may not be committed yet.
retention_record desk_context::dropping(message_offset end, const discard_terms& terms) const {
  const bool is_keeping = groups().kept_from().has_value();
  if (!is_keeping && !may_lack_groups_ && retention_.keep == milliseconds{0})
    return {end, std::nullopt, terms};
  return {end, end, terms, !is_keeping};
}

std::optional<failure> desk_context::no_disk_space() const {
  if (node_.is_disk_full())
    return failure{ec::disk_full, "the node's disk is nearly full (storage.disk-free-min): free "
                                  "some space, and the same batch will be accepted"};
  if (const auto* const replica = leader_.followers().needed_with_full_disk())
    return failure{
        ec::disk_full,
        "the disk of node " + replica->node + " is nearly full (storage.disk-free-min), and " +
            leader_.subject() +
            " needs its replica there: free some space, and the same batch will be accepted"};
  return std::nullopt;
}

std::optional<failure> desk_context::no_room() const {
  if (auto why = no_disk_space())
    return why;
  if (leader_.log().uncommitted() >= bounds_.partitions.waiting_max)
    return too_many_waiting();
  if (node_.pending_bytes() >= bounds_.storage.pending_bytes_max)
    return failure{ec::overloaded, "the node's pending disk writes have reached what "
                                   "storage.pending-bytes-max allows; try again later"};
  return std::nullopt;
}

failure desk_context::too_many_waiting() const {
  return {ec::overloaded, leader_.subject() + " has reached the number of pending requests that "
                                              "partitions.waiting-max allows; try again later"};
}

failure desk_context::is_splitting() const {
  return {ec::partition_offline,
          leader_.subject() + " is recording that its topic has grown; try again"};
}

/// Only a committed split makes the refusal final: another leader may never see this one.
std::optional<failure> desk_context::outdated(std::uint32_t count) const {
  if (count == 0 || count >= appended_count())
    return std::nullopt;
  if (count >= leader_.state().growth().count())
    return is_splitting();
  return failure{ec::partitions_changed,
                 "topic \"" + leader_.terms().topic + "\" has grown from " + std::to_string(count) +
                     " to " + std::to_string(appended_count()) + " partitions; try again"};
}

failure desk_context::held_by_transaction(const std::string& group) const {
  return {ec::overloaded, "a transaction holds messages of group \"" + group + "\" of " +
                              leader_.subject() + ": try again when it has ended"};
}

/// Only a committed record makes the refusal final: another leader may never see this one.
std::optional<failure> desk_context::closed() const {
  if (is_trash_topic_name(leader_.terms().topic)) // the client's node has not heard of it yet
    return failure{ec::unknown_topic, "the topic was deleted: see `waybill trash list`"};
  if (groups().is_closed())
    return failure{ec::unknown_topic,
                   leader_.subject() +
                       " was closed for deletion, and accepts no more messages: delete the topic"};
  if (leases().is_closing())
    return failure{ec::partition_offline, leader_.subject() + " is being closed; try again"};
  return std::nullopt;
}

std::optional<failure> desk_context::no_group(const std::string& group) const {
  if (groups().has_group(group))
    return std::nullopt;
  return failure{ec::unknown_group, "there is no group \"" + group + "\" in " + leader_.subject()};
}

std::optional<failure> desk_context::no_leases(const std::string& group) const {
  if (const auto policy = groups().policy_of(group); !policy || policy->kind == group_kind::leases)
    return std::nullopt;
  return failure{
      ec::not_allowed,
      "group \"" + group + "\" of " + leader_.subject() +
          " is used by Kafka's clients: use another group, or stop them and run `waybill "
          "group set " +
          leader_.terms().topic + " " + group + " --kind leases`"};
}

void desk_context::confirm_leadership(answer_to<void> answer) const {
  if (!leader_.terms().is_clustered)
    return answer({});
  if (leader_.log().uncommitted() >= bounds_.partitions.waiting_max)
    return answer(too_many_waiting());
  append(entry_kind::delivery, delivery_record{}, answering(std::move(answer)));
}

std::optional<failure> desk_context::refusal_for(const std::string& group) const {
  if (auto why = leader_.refusal())
    return why;
  return no_group(group);
}

std::optional<failure> desk_context::refusal_of_change(const std::string& group) const {
  if (auto why = leader_.refusal())
    return why;
  if (auto why = no_room())
    return why;
  return no_group(group);
}

on_commit answering(answer_to<void> answer) {
  return [answer = std::move(answer)](const result<applied_entry>& outcome) {
    answer(outcome ? result<void>{} : outcome.error());
  };
}

} // namespace waybill
