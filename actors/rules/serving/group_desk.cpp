// The entries that change a group, and their answers.
#include "actors/rules/serving/group_desk.hpp"

#include "actors/rules/cluster_version.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "actors/rules/filter/expression.hpp"
#include "storage/model/group_settings.hpp"
#include "storage/model/stream_groups.hpp"

#include <algorithm>

namespace waybill {

namespace {

group_policy default_policy(const delivery_limits& limits) {
  return {.lease = limits.lease,
          .attempts_max = static_cast<std::uint32_t>(limits.attempts_max),
          .delay = limits.delay,
          .factor = limits.factor,
          .delay_max = limits.delay_max,
          .jitter = limits.jitter};
}

group_policy changed_policy(const group_policy& before, const policy_update& change) {
  auto p = with_group_settings(before, change);
  for (auto* const limit : {&p.max_length, &p.max_bytes})
    if (*limit >= no_length_limit)
      limit->reset();
  return p;
}

failure has_other_filter(const leader& lead, const std::string& group, const std::string& its,
                         const std::string& wanted) {
  return {ec::bad_argument,
          "group \"" + group + "\" of " + lead.subject() + " has " +
              (its.empty() ? "no filter" : "the filter `" + its + "`") +
              ", and the consumer names `" + wanted +
              "`: name none, use another group, or change it for all consumers with `waybill "
              "group set " +
              lead.terms().topic + " " + group + " --filter EXPRESSION`"};
}

/// False for a group that a consumer has created by joining it.
bool has_own_policy(const desk_context& context, const std::string& group) {
  const auto existing = context.groups().policy_of(group);
  if (!existing)
    return false;
  auto usual = default_policy(context.bounds().delivery);
  usual.kind = existing->kind;
  return *existing != usual;
}

/// Why a group of the kind `leases` cannot turn to the kind `offsets` now.
std::optional<failure> objection_to_offsets(const desk_context& context, const std::string& group,
                                            const policy_update& change) {
  const auto subject = "group \"" + group + "\" of " + context.lead().subject();
  if (context.leases().fill_of(group)->consumers > 0 || awaits_redriven(context.groups(), group))
    return failure{ec::bad_argument,
                   subject +
                       " has consumers of another protocol, or redriven messages that only "
                       "those can get: let them finish, or give Kafka's consumers another group"};
  if (const auto ahead = change.keep_filter ? settled_ahead(context.groups(), group) : 0; ahead > 0)
    return failure{
        ec::bad_argument,
        subject + " has acknowledged " + std::to_string(ahead) +
            " messages behind an unsettled one, which Kafka's consumers would get again: "
            "let its consumers finish, or accept that with `waybill group set " +
            context.lead().terms().topic + " " + group + " --kind offsets`"};
  return std::nullopt;
}

} // namespace

// ---- Creating, updating and removing ------------------------------------------------------------

void group_desk::set(const std::string& group, const policy_update& change,
                     answer_to<void> answer) {
  // Without a position, a Kafka group goes with its last member. A declared one must stay.
  const bool is_declared = change.kind == group_kind::offsets && !change.keep_filter;
  create_or_update(
      group, change, message_offset{},
      [this, group, is_declared, answer = std::move(answer)](const result<bool>& done) {
        if (!done || !is_declared || position_of(context_.groups(), group).offset ||
            context_.groups().policy_of(group).value_or(group_policy{}).kind != group_kind::offsets)
          return answer(done ? result<void>{} : done.error());
        if (const auto why = context_.refusal_for(group))
          return answer(*why);
        const group_record first{
            group_action::commit, group, {}, context_.groups().first_unsettled(group, {})};
        context_.append(entry_kind::group, first, answering(answer));
      });
}

void group_desk::ensure(const join_request& request, answer_to<bool> answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  // An update concerns only a consumer that names a filter, unless it changes the kind.
  const auto pending = changes_.find(request.group);
  if (request.filter.empty() && context_.groups().has_group(request.group) &&
      (pending == changes_.end() || (pending->second.action == group_action::update &&
                                     pending->second.kind == group_kind::leases)))
    return answer(false);
  policy_update change;
  change.filter = request.filter;
  change.expires = request.expires;
  change.routed_by = request.routed_by;
  change.keep_filter = true;
  auto& lead = context_.lead();
  const bool is_missing = pending == changes_.end() && !context_.groups().has_group(request.group);
  if (is_missing && request.needs_group)
    return answer(*context_.no_group(request.group));
  if (!request.starts_at_end || request.start_ago <= milliseconds{0})
    return create_or_update(request.group, change,
                            message_offset{request.starts_at_end ? UINT64_MAX : 0}, answer);
  const auto found = [=, this, group = request.group](const result<message_offset>& start) {
    if (start)
      return create_or_update(group, change, *start, answer);
    answer(start.error());
    context_.lead().cannot_read(start.error());
  };
  messages_.find(lead.stamp() - request.start_ago, lead.time().on_answer(found));
}

void group_desk::inherit(const std::string& group, const group_policy& policy) {
  const group_record record{group_action::create, group, policy, {}};
  if (!context_.lead().refusal() && !context_.closed() && !is_changing(group) &&
      context_.groups().check_create(record, changes_.size()) &&
      context_.lead().rollbacks().load_from(record.start))
    append_change(record, [](const result<void>&) {});
}

void group_desk::create_or_update(const std::string& group, const policy_update& change,
                                  message_offset start, const answer_to<bool>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (const auto pending = changes_.find(group); pending != changes_.end())
    return wait_for(pending->second, [=, this](const result<void>& earlier) {
      if (earlier)
        create_or_update(group, change, start, answer);
      else
        answer(earlier.error());
    });
  // Even if nothing changes here: the group may have been inherited after the children's birth.
  if (const auto why = change.keep_filter ? std::nullopt : context_.outdated(change.routed_by))
    return answer(*why);
  if (change.only_if_default && has_own_policy(context_, group))
    return answer(false);
  const auto record = record_for(group, change, start);
  if (!record)
    return answer(record.error());
  if (record->policy == context_.groups().policy_of(group))
    return answer(false);
  if (const auto why = context_.outdated(change.routed_by)) // the children would lack the change
    return answer(*why);
  const bool creates = record->action == group_action::create;
  if (creates)
    if (const auto loaded = context_.lead().rollbacks().load_from(record->start); !loaded)
      return answer(loaded.error());
  append_change(*record, [answer, creates](const result<void>& done) {
    answer(done ? result<bool>{creates} : done.error());
  });
}

result<group_record> group_desk::record_for(const std::string& group, const policy_update& change,
                                            message_offset start) const {
  const auto& bounds = context_.bounds().delivery;
  const auto existing = context_.groups().policy_of(group);
  group_record record{existing ? group_action::update : group_action::create,
                      group,
                      changed_policy(existing.value_or(default_policy(bounds)), change),
                      {}};
  auto& policy = record.policy;
  if (!policy.filter.empty() && (!existing || policy.filter != existing->filter))
    if (const auto parsed = filter_expression::parse(policy.filter); !parsed)
      return parsed.error();
  if (existing && change.keep_filter) {
    if (!policy.filter.empty() && policy.filter != existing->filter)
      return has_other_filter(context_.lead(), group, existing->filter, policy.filter);
    policy.filter = existing->filter;
    policy.expires = existing->expires;
  } else if (change.filter) {
    policy.has_strict_filter = !policy.filter.empty();
  }
  if (existing && existing->kind == group_kind::offsets && policy.expires == existing->expires)
    policy.expires = {}; // any use of a Kafka group ends its grace period
  if (policy == existing)
    return record;
  if (policy.claims_nothing && !context_.has_version_0_4())
    return needs_version(cluster_version_0_4, "a group that claims nothing");
  if (const auto fine = groups_state::check_policy(policy, bounds); !fine)
    return fine.error();
  if (existing && existing->kind != policy.kind && context_.leases().has_holds(group))
    return context_.held_by_transaction(group);
  if (existing && existing->kind == group_kind::leases && policy.kind == group_kind::offsets)
    if (auto why = objection_to_offsets(context_, group, change))
      return *std::move(why);
  if (existing)
    return record;
  if (const auto why = context_.closed()) // the group would get what the topic keeps
    return *why;
  const auto creating = std::ranges::count_if(changes_, [&policy](const auto& each) {
    return each.second.action == group_action::create && each.second.kind == policy.kind;
  });
  if (const auto room = context_.groups().check_create(record, static_cast<std::size_t>(creating));
      !room)
    return room.error();
  record.start = std::min(start, end_for_new_group());
  if (record.start > message_offset{})
    record.discard = context_.discarding(discard_cause::start_at_end, {});
  return record;
}

/// The group must get every message that is committed after its creation, also one that was
/// prepared before.
message_offset group_desk::end_for_new_group() const {
  if (const auto& undecided = context_.groups().transactions().undecided_offsets();
      !undecided.empty())
    return undecided.first();
  const auto& log = context_.lead().log();
  const auto uncommitted = log.kept_from(log_index{});
  const auto prepared = std::ranges::find(uncommitted, entry_kind::prepared, &entry::kind);
  return prepared == uncommitted.end() ? log.next_offset() : prepared->first_offset;
}

void group_desk::discard(const std::string& group, const discard_options& options,
                         answer_to<void> answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (const auto pending = changes_.find(group); pending != changes_.end())
    return wait_for(pending->second, [this, group, options, answer](const result<void>& earlier) {
      if (earlier)
        discard(group, options, answer);
      else
        answer(earlier);
    });
  context_.tell(&partition_observer::removing, group);
  if (const auto why = context_.no_group(group))
    return answer(*why);
  group_record record{group_action::remove, group, {}, {}};
  record.discard = context_.discarding(discard_cause::group_deleted, options);
  if (options.cause == discard_cause::none && !amqp::is_stream_group(group))
    record.scope = context_.recorded(purge_scope::group);
  append_change(record, std::move(answer));
}

void group_desk::expire(const std::string& group) {
  group_record record{group_action::remove, group, *context_.groups().policy_of(group), {}};
  record.discard =
      context_.discarding(discard_cause::group_expired,
                          {.cause = discard_cause::group_expired,
                           .setting = "expires " + to_string(limit_value{record.policy.expires})});
  // Another partition may have a backlog for it, and then it must be able to return here too.
  if (context_.has_siblings() && !amqp::is_stream_group(group))
    record.scope = context_.recorded(purge_scope::group);
  append_change(record, [](const result<void>&) {});
}

void group_desk::begin_grace(const std::string& group, milliseconds duration,
                             answer_to<void> answer) {
  group_record record{group_action::update, group, *context_.groups().policy_of(group), {}};
  if (std::exchange(record.policy.expires, duration) != milliseconds{0})
    return answer({});
  append_change(record, std::move(answer));
}

group_record group_desk::restored_as(const std::string& group) const {
  group_record record{group_action::restore, group, default_policy(context_.bounds().delivery),
                      end_for_new_group()};
  if (const auto* const removed = context_.groups().trash().removal_of(group)) {
    record.policy = removed->policy.value_or(record.policy);
    record.start = removed->log_end;
  }
  record.policy = context_.groups().policy_of(group).value_or(record.policy);
  return record;
}

/// Kafka's groups have no settings but their grace period.
std::optional<group_policy> group_desk::replaced_policy(const trash_label& label) const {
  const auto present = context_.groups().policy_of(label.group);
  const auto* const removed = context_.groups().trash().removal_of(label.group);
  if (!present || removed == nullptr || removed->id != label.id || present == label.policy ||
      (present->kind == group_kind::offsets && label.policy->kind == group_kind::offsets))
    return std::nullopt;
  return label.policy;
}

bool group_desk::takes_policy(const std::string& group, const group_policy& former) const {
  return !has_own_policy(context_, group) && former.kind == group_kind::leases &&
         context_.groups().policy_of(group).value_or(former).kind == group_kind::leases;
}

bool group_desk::restores_policy(const trash_label& label) const {
  const auto former = replaced_policy(label);
  return former && takes_policy(label.group, *former);
}

std::vector<std::string> group_desk::settings_not_restored(const trash_label& label) const {
  std::vector<std::string> names;
  if (const auto former = replaced_policy(label); former && !takes_policy(label.group, *former))
    for_each_group_setting([&, present = restored_as(label.group).policy](const auto& setting) {
      if (setting.in(present) != setting.in(*former))
        names.emplace_back(setting.row.name);
    });
  return names;
}

/// A consumer may have created the group again, with default settings.
void group_desk::restore(const trash_label& label, const std::string& user,
                         const answer_to<void>& answer) {
  if (!restores_policy(label))
    return append_restore(label.group, label.id, user, answer);
  auto change = with_group_settings(policy_update{}, label.policy.value_or(group_policy{}));
  change.only_if_default = true;
  set(label.group, change,
      [this, group = label.group, id = label.id, user, answer](const result<void>& done) {
        if (done && context_.groups().trash().find(id) != nullptr)
          append_restore(group, id, user, answer);
        else
          answer(done);
      });
}

void group_desk::append_restore(const std::string& group, std::uint64_t item,
                                const std::string& user, const answer_to<void>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (is_changing(group))
    return answer(failure{ec::overloaded, "group \"" + group + "\" is being changed; try again"});
  auto record = restored_as(group);
  if (const auto room = context_.groups().check_create(record, changes_.size()); !room)
    return answer(room);
  record.items = {item};
  const auto whole = context_.groups().trash().find(item)->snapshot();
  auto offsets = entry_of(whole).offsets;
  if (const auto& later = whole.label.passed_over; !later.empty())
    offsets = {offsets.first < offsets.end ? offsets.first : later.front().first, later.back().end};
  record.purged = to_set({offsets});
  record.discard = {.authority = user, .at = context_.lead().stamp()};
  if (const auto loaded =
          context_.lead().rollbacks().load_from(std::min(record.start, offsets.first));
      !loaded)
    return answer(loaded.error());
  append_change(record, answer);
  context_.leases().appended(record);
}

void group_desk::append_change(group_record record, answer_to<void> answer) {
  if (record.action == group_action::create &&
      context_.groups().trash().removal_of(record.group) != nullptr)
    record.scope = context_.recorded(purge_scope::group); // the item notes what it passes over
  changes_[record.group].action = record.action;
  changes_[record.group].kind = record.policy.kind;
  if (record.action == group_action::remove)
    created_.erase(record.group);
  else if (!context_.groups().has_group(record.group))
    created_[record.group] = context_.lead().time().wall();
  context_.append(
      entry_kind::group, record,
      answering([this, group = record.group, answer = std::move(answer)](const result<void>& done) {
        const auto change = changes_.extract(group);
        waiting_ -= change.mapped().waiting.size();
        answer(done);
        for (const auto& each : change.mapped().waiting)
          each(done);
      }));
}

void group_desk::wait_for(pending_change& change, answer_to<void> then) {
  if (waiting_ >= context_.bounds().partitions.waiting_max)
    return then(context_.too_many_waiting());
  ++waiting_;
  change.waiting.push_back(std::move(then));
}

void group_desk::saw_dropped(const std::string& group, answer_to<void> answer) {
  if (const auto why = context_.refusal_for(group))
    return answer(*why);
  const auto counts = *context_.groups().counts_of(group);
  if (counts.dropped_seen == counts.dropped_unread.count)
    return answer({});
  group_record record{group_action::seen, group, {}, {}};
  record.seen = counts.dropped_unread.count;
  context_.append(entry_kind::group, record, answering(std::move(answer)));
}

// ---- Seeks --------------------------------------------------------------------------------------

void group_desk::seek(const std::string& group, const seek_target& target,
                      answer_to<seek_result> answer) {
  auto& lead = context_.lead();
  if (const auto why = context_.refusal_of_change(group))
    return answer(*why);
  const auto end = lead.state().next_offset();
  switch (target.where) {
  case seek_target::kind::earliest:
    return append_seek(group, {}, target, answer);
  case seek_target::kind::latest:
    return append_seek(group, end, target, answer);
  case seek_target::kind::offset:
    if (target.offset <= end)
      return append_seek(group, target.offset, target, answer);
    return answer(failure{ec::bad_argument, lead.subject() + " has messages up to offset " +
                                                std::to_string(end.value) + ", not to " +
                                                std::to_string(target.offset.value)});
  case seek_target::kind::time:
    break;
  }
  const auto found = [this, &lead, group, target, answer](const result<message_offset>& place) {
    if (!place) {
      answer(place.error());
      return lead.cannot_read(place.error());
    }
    if (const auto why = lead.refusal())
      return answer(*why);
    append_seek(group, *place, target, answer);
  };
  messages_.find(target.at, lead.time().on_answer(found));
}

void group_desk::append_seek(const std::string& group, message_offset place,
                             const seek_target& target, const answer_to<seek_result>& answer) {
  const auto& bounds = context_.bounds().delivery;
  if (const auto why = context_.closed())
    return answer(*why);
  if (context_.leases().has_holds(group))
    return answer(context_.held_by_transaction(group));
  group_record record{group_action::seek, group, {}, place};
  if (!target.for_good)
    record.kept_until = skipped_until(context_.lead().stamp(), bounds.skipped_kept);
  else
    record.scope = context_.recorded(purge_scope::group);
  record.discard = context_.discarding(discard_cause::seek, {target.user});
  record.discard.until = record.kept_until; // a seek keeps its own promise
  const auto unloaded =
      context_.lead().rollbacks().unloaded_in({place, context_.lead().state().next_offset()});
  if (!unloaded)
    return answer(unloaded.error());
  const auto effect = context_.groups().effect_of(record, *unloaded);
  if (!effect)
    return answer(*context_.no_group(group));
  if (!target.for_good && effect->skipped > 0 && effect->skipped_ranges > bounds.skipped_ranges_max)
    return answer(failure{
        ec::limit_reached,
        "group \"" + group + "\" would have skipped messages in " +
            std::to_string(effect->skipped_ranges) + " separate ranges of " +
            context_.lead().subject() + ", and delivery.skipped-ranges-max allows " +
            std::to_string(bounds.skipped_ranges_max) +
            ": seek back to some of them, or skip permanently (`waybill group seek --permanent`)"});
  if (target.only_look)
    return answer(seek_result{place, effect->skipped, effect->reopened,
                              effect->skipped > 0 ? record.kept_until : wall_time{}});
  if (const auto loaded = context_.lead().rollbacks().load_from(place); !loaded)
    return answer(loaded.error());
  context_.append(
      entry_kind::group, record, [this, group, answer](const result<applied_entry>& outcome) {
        if (!outcome)
          answer(outcome.error());
        else if (const auto done = effect_of(*outcome))
          answer(*done);
        else
          answer(failure{ec::unknown_group, "group \"" + group + "\" has been deleted"});
      });
  context_.leases().appended(record);
}

/// Of the seek or purge that was just applied. None: its group was removed before.
std::optional<seek_result> group_desk::effect_of(const applied_entry& seek) const {
  if (!seek.before_seek)
    return std::nullopt;
  const auto& record = std::get<group_record>(seek.record);
  const auto after = *context_.groups().counts_of(record.group);
  const auto skipped = (after.skipped - seek.before_seek->skipped).count;
  return seek_result{record.start, skipped, (after.reopened - seek.before_seek->reopened).count,
                     skipped > 0 ? record.kept_until : wall_time{}};
}

} // namespace waybill
