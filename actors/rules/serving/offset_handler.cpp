// From a request about a position to its entry and its answer.
#include "actors/rules/serving/offset_handler.hpp"

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/transaction_entries.hpp"

namespace waybill {

namespace {

policy_update change_to_offsets(std::uint32_t routed_by = 0) {
  policy_update change;
  change.routed_by = routed_by;
  change.kind = group_kind::offsets;
  change.keep_filter = true; // as at a join
  return change;
}

/// For an offset beyond the end. A tool that sets one before the records are copied means it.
bool may_be_of_lost_log(const desk_context& context, const offset_request& commit) {
  const auto& terms = context.lead().terms();
  const auto position = position_of(context.groups(), commit.group);
  return commit.log != 0 || commit.leader_epoch >= 0 || commit.fence == fence_of_transaction ||
         terms.restored.at != wall_time{} ||
         (terms.is_clustered && terms.record.forced != epoch{}) || position.leader_epoch < -1;
}

} // namespace

void offset_handler::handle(const offset_request& request, const answer_to<offset_result>& answer) {
  using kind = offset_request::kind;
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (!is_valid_name(request.group))
    return answer(failure{ec::bad_name, "\"" + request.group + "\" is not a valid group name"});
  if (request.metadata.size() > commit_metadata_bytes_max)
    return answer(failure{ec::limit_reached, "a commit's metadata may have at most " +
                                                 std::to_string(commit_metadata_bytes_max) +
                                                 " bytes"});
  if (const auto same = check_log(request.log); !same)
    return answer(same.error());
  const answer_to<void> report = [this, group = request.group, what = request.what,
                                  answer](const result<void>& done) {
    if (!done)
      return answer(done.error());
    answer(what == kind::read ? resume_position(context_.groups(), group, context_.time().wall)
                              : position_of(context_.groups(), group));
  };
  if (request.what == kind::read && request.is_stable)
    return read_stable(request, report);
  // A replaced leader may not know the first commit, and its answer would reset the position.
  if (request.what == kind::read)
    return context_.confirm_leadership(report);
  if (request.what != kind::ensure)
    without_members_.erase(request.group);
  if (request.what == kind::detach || request.what == kind::remove)
    return remove(request, report);
  const bool is_new = request.what != kind::commit && !context_.groups().has_group(request.group);
  if (request.what == kind::ensure && groups_.is_changing(request.group))
    return report(check_not_native(request.group));
  if (request.what == kind::ensure && !is_new)
    return record_start(request.group, report);
  groups_.set(request.group, change_to_offsets(request.routed_by),
              [this, request, is_new, report](const result<void>& done) {
                if (done && is_new)
                  fetches_.note_new_group(request.group);
                if (done && request.what == kind::ensure)
                  without_members_.insert(request.group);
                if (done && request.what == kind::commit)
                  commit(request, report);
                else
                  report(done);
              });
}

/// The group's coordinator hears of a new log later than this leader serves it. Until it has
/// removed the members, their offsets would skip the new records.
result<void> offset_handler::check_log(std::uint64_t log) const {
  const auto& terms = context_.lead().terms();
  const auto forced = terms.is_clustered ? terms.record.forced : epoch{};
  if (log == 0 || log == terms.partition.topic.value + forced.value)
    return {};
  return failure{ec::overloaded, "the offset is from before " + context_.lead().subject() +
                                     " was replaced, or got its leader by force; try again"};
}

result<void> offset_handler::check_not_native(const std::string& group) const {
  if (const auto policy = context_.groups().policy_of(group);
      policy && policy->kind == group_kind::leases)
    return failure{ec::bad_argument, "group \"" + group + "\" of " + context_.lead().subject() +
                                         " is for consumers of another protocol"};
  return {};
}

/// The group has committed elsewhere, and its members have left. Without a position they would
/// return at the end, past what arrives meanwhile. They began at the log's start or at its end, so
/// in doubt they get all that they may have asked for.
void offset_handler::record_start(const std::string& group, const answer_to<void>& answer) {
  const auto& groups = context_.groups();
  if (position_of(groups, group).offset || commits_appended_.contains(group) ||
      without_members_.contains(group) || context_.leases().has_holds(group))
    return answer(check_not_native(group));
  const auto floor =
      std::min(groups.first_unsettled(group, {}), context_.lead().state().next_offset());
  const auto first = std::min(log_start_of(groups), floor);
  commit({offset_request::kind::commit, group,
          fetches_.has_passed_over(group, {first, floor}) ? floor : first},
         answer);
}

/// A former member's hold could otherwise arrive after its successor has read the position.
void offset_handler::read_stable(const offset_request& request, const answer_to<void>& answer) {
  const auto& parts = context_.groups().transactions().parts();
  const answer_to<void> check = [this, &parts, group = request.group,
                                 answer](const result<void>& done) {
    answer(done && parts.holds_position(group) ? context_.held_by_transaction(group) : done);
  };
  if (request.fence <= parts.fence_of(request.group))
    return context_.confirm_leadership(check);
  if (context_.lead().log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return answer(context_.too_many_waiting());
  const transaction_step step{.action = transaction_action::fence,
                              .position = {.group = request.group, .number = {request.fence}}};
  context_.append(entry_kind::decision, decision_record{.steps = {step}}, answering(check));
}

void offset_handler::prepare_hold(const held_position& position, const answer_to<void>& answer) {
  groups_.set(position.group, change_to_offsets(),
              [this, offset = position.offset, answer](const result<void>& done) {
                auto why = done ? context_.lead().refusal() : done.error();
                if (!why)
                  why = context_.closed();
                answer(why ? result<void>{*why} : context_.lead().rollbacks().load_from(offset));
              });
}

void offset_handler::commit_held(const held_position& position, const std::string& user) {
  if (std::ranges::any_of(superseding_, [&position](const held_position& later) {
        return supersedes(later, position);
      }))
    return;
  append_commit({offset_request::kind::commit,
                 position.group,
                 position.offset,
                 position.metadata,
                 fence_of_transaction,
                 {user},
                 position.leader_epoch},
                [](const result<void>&) {});
  if (const auto held = supersedable(position.group);
      !held.empty() && held.front() < position.number)
    supersede({.group = position.group, .number = position.number}, [](const result<void>&) {});
}

std::vector<position_number> offset_handler::supersedable(const std::string& group) const {
  return context_.has_version_0_4()
             ? context_.groups().transactions().parts().numbers_held_for(group)
             : std::vector<position_number>{};
}

/// It follows the commit, so that no failover drops a held position without its replacement.
void offset_handler::supersede(const held_position& later, const answer_to<void>& answer) {
  const transaction_step step{.action = transaction_action::supersede, .position = later};
  const auto own = superseding_.insert(superseding_.end(), later);
  context_.append(entry_kind::decision, decision_record{.steps = {step}},
                  answering([this, own, answer](const result<void>& done) {
                    superseding_.erase(own);
                    answer(done);
                  }));
}

result<void> offset_handler::check_commit(const std::string& group, std::uint64_t fence) const {
  if (fence >= position_of(context_.groups(), group).fence)
    return {};
  return failure{ec::fenced, "group \"" + group + "\" of " + context_.lead().subject() +
                                 " has a commit from a later coordinator: join the group again"};
}

/// No change of the group is pending, so it still has its kind when the entry is applied. A full
/// disk is no obstacle: commits make room.
void offset_handler::commit(const offset_request& request, const answer_to<void>& answer) {
  const auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  if (const auto why = context_.closed()) // a commit may reopen messages
    return answer(*why);
  if (lead.log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return answer(context_.too_many_waiting());
  if (const auto allowed = check_commit(request.group, request.fence); !allowed)
    return answer(allowed);
  if (const auto loaded = context_.lead().rollbacks().load_from(request.offset); !loaded)
    return answer(loaded.error());
  auto held = supersedable(request.group);
  if (held.empty())
    return append_commit(request, answer);
  append_commit(request, [](const result<void>&) {});
  ++held.back().counter;
  supersede({.group = request.group, .number = held.back()},
            [this, group = request.group, fence = request.fence, answer](const result<void>& done) {
              answer(done ? check_commit(group, fence) : done);
            });
}

void offset_handler::append_commit(const offset_request& request, const answer_to<void>& answer) {
  const auto& lead = context_.lead();
  group_record record{group_action::commit, request.group, {}, request.offset};
  if (!is_negative(request.offset))
    record.purged = acknowledged_by_commit(context_.groups(), request.group, request.offset,
                                           context_.time().wall);
  auto& pending = commits_appended_[request.group];
  if (auto doubt = fetches_.check_commit(request.group, record.purged,
                                         pending.empty() ? request.offset : *pending.begin());
      doubt.cause != discard_cause::none) {
    record.discard = context_.discarding(doubt.cause, request.discard);
    record.unfetched = std::move(doubt.messages);
  }
  record.metadata = request.metadata;
  record.fence = request.fence;
  record.leader_epoch = std::max(request.leader_epoch, -1);
  if (!is_negative(request.offset) && request.offset > lead.log().next_offset() &&
      may_be_of_lost_log(context_, request))
    record.leader_epoch = beyond_the_end(record.leader_epoch);
  const auto own = pending.insert(request.offset);
  context_.append(entry_kind::group, record,
                  [this, group = request.group, fence = request.fence, own,
                   answer](const result<applied_entry>& outcome) {
                    commits_appended_.at(group).erase(own);
                    if (commits_appended_.at(group).empty())
                      commits_appended_.erase(group);
                    answer(outcome ? check_commit(group, fence) : outcome.error());
                  });
}

void offset_handler::remove(const offset_request& request, const answer_to<void>& answer) {
  const auto& group = request.group;
  if (groups_.is_changing(group))
    return answer(failure{ec::overloaded, "group \"" + group + "\" is being changed; try again"});
  const auto policy = context_.groups().policy_of(group);
  if (!policy)
    return answer({});
  if (request.what == offset_request::kind::detach &&
      (position_of(context_.groups(), group).offset || commits_appended_.contains(group) ||
       context_.leases().has_holds(group) || context_.leases().has_letters(group)))
    return answer({});
  if (policy->kind != group_kind::offsets)
    return answer(failure{ec::bad_argument, "group \"" + group + "\" of " +
                                                context_.lead().subject() +
                                                " is not Kafka's: use `waybill group delete`"});
  if (context_.leases().has_letters(group))
    return answer(
        failure{ec::limit_reached, "group \"" + group + "\" of " + context_.lead().subject() +
                                       " is not deleted, because it has dead letters: see `waybill "
                                       "dlq list`, then purge them or use `waybill group delete`"});
  if (request.what == offset_request::kind::detach)
    return detach(group, answer);
  groups_.discard(group, request.discard, answer);
}

/// The members may only be restarting, so the group stays for a while. One-time groups must not use
/// up the partition's limit that way.
void offset_handler::detach(const std::string& group, const answer_to<void>& answer) {
  const auto& bounds = context_.bounds();
  if (bounds.kafka.group_grace == milliseconds{0} ||
      context_.groups().group_count() > all_groups_max(bounds.delivery) / 2)
    return groups_.discard(
        group, {.cause = discard_cause::group_expired, .setting = "kafka.group-grace"}, answer);
  groups_.begin_grace(group, bounds.kafka.group_grace, answer);
}

} // namespace waybill
