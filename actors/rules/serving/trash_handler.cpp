// From a request about the trash to its entries and its answer.
#include "actors/rules/serving/trash_handler.hpp"

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr const char* restore_elsewhere = ", or restore the messages to another topic";

} // namespace

void trash_handler::handle(const trash_request& request, const answer_to<trash_result>& answer) {
  using kind = trash_request::kind;
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (request.what == kind::list)
    return answer(describe(request));
  if (request.what == kind::reopen)
    return reopen(answer);
  if (request.what == kind::cut_history)
    return cut_history(request.offsets.end, answer);
  const auto* const found = context_.groups().trash().find(request.item);
  if (found == nullptr && request.what == kind::evict)
    return answer(trash_result{}); // another node was quicker
  if (found == nullptr && (request.what != kind::empty || request.item != 0))
    return answer(reader_.missing(request.item));
  if (request.what == kind::restore)
    return restore(request, *found, answer);
  if (request.what == kind::read)
    return read(request, answer);
  release(request, answer);
}

// ---- Listing and reading ------------------------------------------------------------------------

/// A shorter setting also holds for older items, but not for a seek's, nor while it may be
/// outdated.
wall_time trash_handler::expiry_of(const trash_label& label) const {
  if (label.terms.cause == discard_cause::seek || context_.retention().is_in_doubt)
    return label.terms.until;
  return std::min(label.terms.until, skipped_until(label.terms.at, context_.trash_keep()));
}

trash_result trash_handler::describe(const trash_request& request) const {
  auto& state = context_.lead().state();
  const auto& trash = state.groups().trash();
  trash_result found;
  for (const auto& [id, each] : trash.items()) {
    if ((request.item != 0 && id != request.item) ||
        (!request.group.empty() && request.group != each.label.group))
      continue;
    const auto whole = each.snapshot();
    auto& entry = found.items.emplace_back(entry_of(whole));
    entry.bytes = state.keeper().bytes_of(whole.messages) +
                  entry.dead_letters * state.keeper().message_bytes_mean();
    entry.until = expiry_of(each.label);
  }
  if (request.what == trash_request::kind::list) {
    found.ended = trash.ended();
    found.unclaimed = state.groups().unclaimed_below(state.next_offset());
  }
  return found;
}

void trash_handler::read(const trash_request& request, const answer_to<trash_result>& answer) {
  reader_.read(
      request.item, request.offsets.first,
      [this, id = request.item, answer](const result<trash_page>& page) {
        if (!page)
          return answer(page.error());
        const auto* const of = context_.groups().trash().find(id);
        answer(trash_result{.remaining = of != nullptr ? reader_.readable(*of, page->next) : 0,
                            .messages = page->messages,
                            .next = page->next});
      });
}

// ---- Restoring ----------------------------------------------------------------------------------

bool trash_handler::has_part_in_place(const item& of) const {
  return is_restored_in_place(of.label) &&
         (of.is_empty() || !of.dead_letters.empty() ||
          of.messages.end() > context_.groups().reopenable_from());
}

/// A Fetch does not show what is addressed to one group.
bool trash_handler::is_for_all_groups(const item& of) const {
  if (is_restored_in_place(of.label) &&
      (of.messages.empty() || of.messages.first() >= context_.groups().reopenable_from()))
    return false;
  return of.label.group.empty() ||
         groups_.restored_as(of.label.group).policy.kind == group_kind::offsets;
}

std::optional<failure> trash_handler::objection_to_restore(const item& of) const {
  if (auto why = context_.closed())
    return why;
  auto& state = context_.lead().state();
  const auto& group = of.label.group;
  // A group with default settings and no consumer would keep every later message.
  if (!group.empty() && !state.groups().has_group(group) &&
      state.groups().trash().removal_of(group) == nullptr)
    return failure{ec::unknown_group, "group \"" + group + "\" of " + context_.lead().subject() +
                                          " no longer exists: create it with `waybill group set`" +
                                          restore_elsewhere};
  const auto entry = describe({.item = of.label.id}).items.front();
  const bool is_in_place = has_part_in_place(of);
  const auto count = entry.messages + (is_in_place ? 0 : entry.dead_letters);
  const auto subject =
      "these " + std::to_string(count) + " messages of " + context_.lead().subject();
  if (context_.is_compacted() && !is_in_place && is_for_all_groups(of))
    return failure{ec::rejected, subject +
                                     " would replace newer values of their keys, because the "
                                     "topic is compacted: turn that off" +
                                     restore_elsewhere};
  if (const auto most = context_.retention().bytes;
      most > 0 && !is_in_place &&
      entry.bytes + state.keeper().bytes_from(first_unread(state.groups())) > most)
    return failure{ec::limit_reached, "retain-bytes would discard messages again at once if " +
                                          subject + " came back: raise it" + restore_elsewhere};
  const auto policy = groups_.restored_as(group).policy;
  if (group.empty() || count == 0 || policy.overflow != overflow_mode::dead_letter)
    return std::nullopt;
  const auto waiting = context_.leases().count_of(group).value_or(group_count{}).ready;
  if (waiting + count > policy.max_length.value_or(UINT64_MAX) ||
      entry.bytes + waiting * state.keeper().message_bytes_mean() >
          policy.max_bytes.value_or(UINT64_MAX))
    return failure{ec::limit_reached, "the length limit of group \"" + group +
                                          "\" would discard messages again at once if " + subject +
                                          " came back: raise it" + restore_elsewhere};
  return std::nullopt;
}

std::uint64_t trash_handler::remaining_of(std::uint64_t id) const {
  const auto* const of = context_.groups().trash().find(id);
  return of != nullptr ? reader_.readable(*of, {}) : 0;
}

/// An entry that was under way may have released the item just before its restore.
bool trash_handler::has_gone_unrestored(std::uint64_t id) const {
  const auto& ended = context_.groups().trash().ended();
  const auto found = std::ranges::find(ended, id, &ended_item::id);
  return found != ended.end() && found->why != trash_exit::restored;
}

std::uint64_t trash_handler::missing_since_removal(const trash_label& label) const {
  const auto& groups = context_.groups();
  if (!label.group.empty() && !groups.has_group(label.group))
    return tally_of(released_from(groups, groups_.restored_as(label.group).start)).count;
  if (label.passed_over.empty())
    return 0;
  return tally_of(common(released_from(groups, label.log_end), label.passed_over)).count;
}

void trash_handler::restore(const trash_request& request, const item& of,
                            const answer_to<trash_result>& answer) {
  if (const auto why = objection_to_restore(of))
    return answer(*why);
  auto found = describe({.what = request.what, .item = request.item});
  found.is_for_all_groups = is_for_all_groups(of);
  found.missing = missing_since_removal(of.label);
  found.missing_settings = groups_.settings_not_restored(of.label);
  if (request.is_dry_run) {
    found.restored = found.items.front().messages + found.items.front().dead_letters;
    return answer(found);
  }
  if (const auto why = context_.no_room())
    return answer(*why);
  if (!restoring_.insert(request.item).second)
    return answer(failure{ec::under_way, "another request is restoring this item; try again"});
  const answer_to<std::uint64_t> finish = [this, found, id = request.item,
                                           answer](const result<std::uint64_t>& restored) {
    restoring_.erase(id);
    if (!restored)
      return answer(restored.error());
    auto done = found;
    done.restored = *restored;
    done.remaining = remaining_of(id);
    answer(done);
  };
  const auto& group = of.label.group;
  if (has_part_in_place(of) || groups_.restores_policy(of.label) ||
      (!group.empty() && !context_.groups().has_group(group)))
    return groups_.restore(of.label, request.user,
                           [this, id = request.item, before = remaining_of(request.item),
                            finish](const result<void>& done) {
                             if (done && has_gone_unrestored(id))
                               return finish(reader_.missing(id));
                             const auto restored = before - std::min(before, remaining_of(id));
                             finish(done ? result<std::uint64_t>{restored} : done.error());
                           });
  reader_.read(request.item, {}, [this, request, finish](const result<trash_page>& page) {
    if (page)
      append_again(request, *page, finish);
    else
      finish(page.error());
  });
}

/// The messages leave the item behind the batch that brings them back, so a change of leader in
/// between can only repeat them.
void trash_handler::append_again(const trash_request& request, const trash_page& page,
                                 const answer_to<std::uint64_t>& answer) {
  auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  const auto& trash = context_.groups().trash();
  const auto* const of = trash.find(request.item);
  if (const auto why = of == nullptr ? reader_.missing(request.item) : context_.closed())
    return answer(*why);
  if (page.covered.empty())
    return answer(nothing_to_restore());
  if (page.messages.empty()) // compaction has removed them all
    return release({.what = trash_request::kind::release,
                    .item = request.item,
                    .user = request.user,
                    .passed = {page.covered.front().first, page.next}},
                   [answer](const result<trash_result>& done) {
                     answer(done ? result<std::uint64_t>{std::uint64_t{0}} : done.error());
                   });
  const auto group = is_for_all_groups(*of) ? std::string{} : of->label.group;
  if (!group.empty() && (groups_.is_changing(group) || !context_.groups().has_group(group)))
    return answer(failure{ec::overloaded, "group \"" + group + "\" is being changed; try again"});
  const auto& terms = lead.terms();
  const auto batch =
      redriven_batch(terms.topic, terms.partition.number, page.messages, terms.partition.topic);
  if (!batch)
    return answer(batch.error());
  const auto count = static_cast<std::uint32_t>(page.messages.size());
  if (auto verdict = lengths_.admit({.messages = count,
                                     .batch = shared_bytes{std::string{*batch}},
                                     .group = group,
                                     .may_be_buried = false});
      verdict.refusal) {
    verdict.refusal->detail += verdict.refusal->code == ec::queue_full ? restore_elsewhere : "";
    return answer(*verdict.refusal);
  }
  auto record = release_record(trash_exit::restored, request.user);
  record.purged = page.covered;
  const auto gets_them = [this](const std::string& name) {
    return name.empty() || (context_.groups().has_group(name) && !groups_.is_changing(name));
  };
  for (const auto& [id, each] : trash.items()) // no group needs them twice
    if (id == request.item ||
        (group.empty() && !is_restored_in_place(each.label) && gets_them(each.label.group)))
      record.items.push_back(id);
  if (group.empty())
    move_positions_into_log();
  lead.append_together([&] {
    if (group.empty())
      lead.append(entry_kind::messages, count,
                  encode_publish_body({std::string{request_producer}, {}, {}, {}, *batch}));
    else
      lead.append(entry_kind::redrive, count,
                  shared_bytes{encode(redrive_record{group, {}, *batch})});
    context_.append(entry_kind::group, record, [answer, count](const result<applied_entry>& done) {
      answer(done ? result<std::uint64_t>{std::uint64_t{count}} : done.error());
    });
  });
}

/// A Kafka group whose position was deleted would reset it, by default to the end of the log, and
/// so pass over the restored messages.
void trash_handler::move_positions_into_log() {
  const auto first = context_.lead().state().dropped_below();
  for (const auto& name : context_.groups().group_names()) {
    const auto position = position_of(context_.groups(), name);
    if (context_.groups().policy_of(name)->kind != group_kind::offsets ||
        position.offset.value_or(first) >= first || groups_.is_changing(name))
      continue;
    group_record record{group_action::commit, name, {}, first};
    record.metadata = position.metadata;
    record.fence = position.fence;
    context_.append(entry_kind::group, record, [](const result<applied_entry>&) {});
  }
}

// ---- Releasing ----------------------------------------------------------------------------------

group_record trash_handler::release_record(trash_exit why, const std::string& user) const {
  group_record record{group_action::release, {}, {}, {}};
  record.discard = {.authority = user, .at = context_.lead().stamp()};
  record.exit = why;
  return record;
}

/// This entry makes room, so it is written on a full disk too.
void trash_handler::release(const trash_request& request, const answer_to<trash_result>& answer) {
  using kind = trash_request::kind;
  const auto found = describe(request);
  auto record = release_record(request.what == kind::release ? trash_exit::restored
                               : request.what == kind::evict ? trash_exit::evicted
                                                             : trash_exit::emptied,
                               request.user);
  for (const auto& each : found.items)
    if (request.what != kind::evict || each.cause != discard_cause::seek)
      record.items.push_back(each.id);
  record.purged =
      common(to_set({request.passed}), offsets_in_pieces(context_.groups().compaction()));
  if (request.what == kind::evict)
    record.purged = to_set({request.offsets});
  for (const auto offset : request.published)
    record.purged.push_back(just(offset));
  record.purged = to_set(std::move(record.purged));
  if (request.is_dry_run || record.items.empty() ||
      (request.what != kind::empty && record.purged.empty()))
    return answer(found);
  if (context_.lead().log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return answer(context_.too_many_waiting());
  context_.append(entry_kind::group, record, [found, answer](const result<applied_entry>& done) {
    answer(done ? result<trash_result>{found} : done.error());
  });
}

void trash_handler::look() {
  auto& lead = context_.lead();
  if (is_releasing_ || !lead.is_leading() || context_.groups().trash().items().empty())
    return;
  const auto& trash = context_.groups().trash();
  const auto now = context_.time().wall;
  const bool is_in_doubt = context_.retention().is_in_doubt;
  if (now < due_ && last_id_ == trash.last_id() && keep_ == context_.trash_keep() &&
      was_in_doubt_ == is_in_doubt)
    return lead.wake_at(context_.time().steady + (due_ - now));
  last_id_ = trash.last_id();
  keep_ = context_.trash_keep();
  was_in_doubt_ = is_in_doubt;
  due_ = wall_time::max();
  auto record = release_record(trash_exit::expired, {});
  for (const auto& [id, each] : trash.items()) {
    const auto expires = expiry_of(each.label);
    if (expires <= now)
      record.items.push_back(id);
    else
      due_ = std::min(due_, expires);
  }
  if (record.items.empty())
    return lead.wake_at(context_.time().steady + (due_ - now));
  is_releasing_ = true;
  context_.append(entry_kind::group, record, [this](const result<applied_entry>&) {
    is_releasing_ = false;
    due_ = {};
  });
}

/// This entry makes room, so it is written on a full disk too.
void trash_handler::cut_history(message_offset end, const answer_to<trash_result>& answer) {
  auto& state = context_.lead().state();
  end = std::min(end, state.next_offset());
  if (end <= state.groups().history().from().value_or(end) || end <= cutting_)
    return answer(trash_result{});
  if (context_.lead().log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return answer(context_.too_many_waiting());
  const auto now = context_.time().wall;
  const auto reach = std::max(state.keeper().age_at(now, message_offset{end.value - 1}), {});
  retention_record record{{}, std::nullopt};
  record.history = history_action::cut;
  record.history_from = cutting_ = end;
  record.cut_before = now - reach;
  trash_result done;
  done.history_reach = reach < context_.history() ? reach : milliseconds::max();
  context_.append(entry_kind::retention, record,
                  [this, done, answer](const result<applied_entry>& outcome) {
                    cutting_ = {};
                    answer(outcome ? result<trash_result>{done} : outcome.error());
                  });
}

void trash_handler::reopen(const answer_to<trash_result>& answer) {
  if (!context_.groups().is_closed() && !context_.leases().is_closing())
    return answer(trash_result{});
  const group_record record{group_action::reopen, {}, {}, {}};
  context_.leases().appended(record);
  context_.append(entry_kind::group, record, [answer](const result<applied_entry>& done) {
    answer(done ? result<trash_result>{trash_result{}} : done.error());
  });
}

} // namespace waybill
