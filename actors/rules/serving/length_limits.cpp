// What fits a group, what is dropped from it, and when operators hear of that.
#include "actors/rules/serving/length_limits.hpp"

#include "storage/model/compression.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Sizes read in one turn, so that a long backlog does not hold up receipts and deliveries.
constexpr std::size_t measured_max = 20'000;
constexpr std::uint64_t sweep_interval_least = 4'096;
constexpr milliseconds length_report_interval{1'000};
/// A group counts as full for at least so long after a message did not fit.
constexpr milliseconds full_for_least{10'000};

result<std::vector<std::uint32_t>> body_sizes_of(const shared_bytes& batch) {
  const auto plain = plain_batch(batch);
  if (!plain)
    return plain.error();
  const auto messages = read_batch(plain->view());
  if (!messages)
    return messages.error();
  std::vector<std::uint32_t> sizes;
  sizes.reserve(messages->size());
  for (const auto& each : *messages)
    sizes.push_back(static_cast<std::uint32_t>(each.body.size()));
  return sizes;
}

/// Each message must fit by itself, also one that a consumer can take at once, as in RabbitMQ.
/// @param sizes empty without a limit in bytes
std::vector<std::uint32_t> excess_of(group_length has, const group_policy& policy,
                                     const std::vector<std::uint32_t>& sizes,
                                     std::uint32_t messages) {
  std::vector<std::uint32_t> excess;
  for (std::uint32_t position = 0; position < messages; ++position) {
    const auto size = sizes.empty() ? 0 : sizes[position];
    if (has.messages >= policy.max_length.value_or(UINT64_MAX) ||
        has.bytes + size > policy.max_bytes.value_or(UINT64_MAX)) {
      excess.push_back(position);
    } else if (has.credit > 0) {
      --has.credit;
    } else {
      ++has.messages;
      has.bytes += size;
    }
  }
  return excess;
}

std::string fill_text(const group_length& has, const group_policy& policy) {
  const auto part = [](std::uint64_t now, std::uint64_t most, const char* unit) {
    return std::to_string(now) + " of at most " + std::to_string(most) + unit;
  };
  auto text = policy.max_length ? part(has.messages, *policy.max_length, " messages") : "";
  if (policy.max_bytes)
    text += (text.empty() ? "" : " and ") + part(has.bytes, *policy.max_bytes, " bytes");
  return text;
}

bool reaches_four_fifths(std::uint64_t now, const std::optional<std::uint64_t>& most) {
  return most && now > 0 && now >= *most - *most / 5;
}

} // namespace

// ---- Groups and sizes ---------------------------------------------------------------------------

bool length_limits::is_in_use() {
  if (std::exchange(is_stale_, false))
    find_groups();
  return !groups_.empty();
}

void length_limits::find_groups() {
  auto before = std::exchange(groups_, {});
  needs_sizes_ = false;
  for (const auto& name : context_.leases().active_groups()) {
    const auto policy = *context_.groups().policy_of(name);
    auto known = before.extract(name);
    if (!policy.max_length && !policy.max_bytes) {
      if (known)
        context_.tell(&partition_observer::length_changed, name, length_state::below);
      continue;
    }
    auto& each = groups_[name];
    if (known)
      each = std::move(known.mapped());
    each.policy = policy;
    needs_sizes_ = needs_sizes_ || policy.max_bytes.has_value();
  }
  for (const auto& [name, each] : before) // removed, or handed to Kafka's clients
    if (context_.groups().has_group(name))
      context_.tell(&partition_observer::length_changed, name, length_state::below);
  if (!needs_sizes_)
    sizes_ = {};
}

void length_limits::applied(const entry& e, const applied_entry& changes) {
  if (e.message_count > 0)
    for (auto& [name, each] : groups_)
      for (const auto& range : each.excess.inside(offsets_of(e))) {
        each.excess.remove(range);
        context_.leases().overflow(name, range);
      }
  const auto* const record = std::get_if<group_record>(&changes.record);
  if (!record)
    return;
  is_stale_ = true;
  if (record->action == group_action::remove)
    groups_.erase(record->group);
  // The group may need sizes that were skipped or forgotten.
  const auto known = groups_.find(record->group);
  const bool had_sizes = known != groups_.end() && known->second.policy.max_bytes.has_value();
  if (had_sizes ? record->action == group_action::seek || record->action == group_action::restore
                : record->policy.max_bytes.has_value()) {
    sizes_ = {};
    sweeps_at_ = 0;
  }
}

/// The first message from `from` on that a group with a limit in bytes has not settled.
message_offset length_limits::first_needed(message_offset from) const {
  message_offset first{UINT64_MAX};
  for (const auto& [name, each] : groups_)
    if (each.policy.max_bytes)
      first = std::min(first, context_.groups().first_unsettled(name, from));
  return first;
}

/// Learns the sizes of committed messages. @returns one that must be read first
std::optional<message_offset> length_limits::measure() {
  if (!needs_sizes_)
    return std::nullopt;
  auto& lead = context_.lead();
  if (sizes_.count() >= std::min(sweeps_at_, sizes_max)) {
    const auto next = lead.state().next_offset();
    sizes_.forget([&](offset_range page) {
      return page.end <= next && first_needed(page.first) >= page.end;
    });
    sweeps_at_ = 2 * sizes_.count() + sweep_interval_least;
  }
  for (std::size_t measured = 0; sizes_.count() < sizes_max; ++measured) {
    const auto next = lead.state().next_offset();
    sizes_.skip_to(std::min(next, first_needed(sizes_.end())));
    if (sizes_.end() >= next)
      break;
    if (measured == measured_max) {
      lead.wake_at(context_.time().steady);
      break;
    }
    if (const auto stored = messages_.gap_end(sizes_.end()); stored && *stored > sizes_.end()) {
      sizes_.skip_to(*stored);
      continue;
    }
    const auto* const message = messages_.view_of(sizes_.end());
    if (!message)
      return sizes_.end();
    sizes_.add(static_cast<std::uint32_t>(message->body.size()));
  }
  return std::nullopt;
}

// ---- What comes ---------------------------------------------------------------------------------

/// As it will be once all that is appended is committed, and consumers have used their credit.
group_length length_limits::backlog_of(const std::string& name, const limited_group& of) const {
  const auto& lead = context_.lead();
  auto has = context_.leases().backlog_of(name, sizes_);
  for (auto range : of.excess.outside({lead.state().next_offset(), lead.log().next_offset()})) {
    const auto taken = std::min(has.credit, range.end.value - range.first.value);
    has.credit -= taken;
    range.first.value += taken;
    has.messages += range.end.value - range.first.value;
    has.bytes += sizes_.bytes(range);
  }
  return has;
}

length_verdict length_limits::judge(const std::string& name, const limited_group& of,
                                    const length_request& request,
                                    const std::vector<std::uint32_t>& sizes) const {
  const auto& policy = of.policy;
  const auto& lead = context_.lead();
  const auto whose = [&] { return "group \"" + name + "\" of " + lead.subject(); };
  if (policy.max_bytes && sizes_.count() >= sizes_max)
    return {failure{ec::queue_full, whose() + " holds " + std::to_string(sizes_max) +
                                        " messages, the most that a limit in bytes allows: consume "
                                        "some, or limit its length instead"}};
  if (policy.overflow == overflow_mode::dead_letter)
    return {};
  if (policy.max_bytes && sizes_.end() != lead.log().next_offset())
    return {failure{ec::overloaded, "the size of " + whose() + " is being measured; try again"}};
  const auto has = backlog_of(name, of);
  auto excess = excess_of(has, policy, sizes, request.messages);
  if (excess.empty() ||
      (policy.overflow == overflow_mode::refuse_and_dead_letter && request.may_be_buried))
    return {std::nullopt, std::move(excess)};
  if (!request.is_divisible && has.messages == 0 && policy.max_length.value_or(1) > 0 &&
      policy.max_bytes.value_or(1) > 0)
    return {};
  failure why{ec::queue_full, whose() + " is full: it holds " + fill_text(has, policy) +
                                  ", and has room for " +
                                  std::to_string(request.messages - excess.size()) + " of these " +
                                  std::to_string(request.messages) +
                                  "; try again when consumers have caught up, or raise the limit"};
  return {std::move(why), std::move(excess)};
}

length_verdict length_limits::admit(const length_request& request) {
  if (!is_in_use())
    return {};
  std::vector<std::uint32_t> sizes;
  if (needs_sizes_) {
    if (measure())
      context_.lead().wake_at(context_.time().steady); // the turn reads it
    auto found = body_sizes_of(request.batch);
    if (!found)
      return {found.error()};
    sizes = *std::move(found);
  }
  std::map<std::string, std::vector<std::uint32_t>> buried;
  for (const auto& [name, each] : groups_) {
    if (!request.group.empty() && request.group != name)
      continue;
    auto verdict = judge(name, each, request, sizes);
    if (verdict.refusal && verdict.refusal->code == ec::queue_full) {
      const bool is_partial = request.is_divisible && !verdict.excess.empty();
      const std::uint64_t refused = is_partial ? verdict.excess.size() : request.messages;
      context_.tell(&partition_observer::refused, name, refused);
      note_overflow(name);
    }
    if (verdict.refusal)
      return verdict;
    if (!verdict.excess.empty())
      buried.emplace(name, std::move(verdict.excess));
  }
  const auto first = context_.lead().log().next_offset();
  if (sizes_.end() == first)
    for (const auto each : sizes)
      sizes_.add(each);
  length_verdict taken;
  for (const auto& [name, positions] : buried) {
    for (const auto each : positions)
      groups_.at(name).excess.add(just(message_offset{first.value + each}));
    taken.excess.insert(taken.excess.end(), positions.begin(), positions.end());
    note_overflow(name);
  }
  std::ranges::sort(taken.excess);
  return taken;
}

// ---- What goes ----------------------------------------------------------------------------------

std::optional<message_offset> length_limits::enforce() {
  if (!is_in_use())
    return std::nullopt;
  const auto wanted = measure();
  for (const auto& [name, each] : groups_)
    if (context_.leases().drop_oldest(name, sizes_) > 0)
      note_overflow(name);
  if (context_.time().steady >= reports_at_)
    report();
  else
    context_.lead().wake_at(reports_at_);
  return wanted;
}

void length_limits::note_overflow(const std::string& name) {
  auto& of = groups_.at(name);
  of.overflowed_at = context_.time().steady;
  context_.lead().wake_at(*of.overflowed_at + full_for_least);
  if (std::exchange(of.told, length_state::full) != length_state::full)
    context_.tell(&partition_observer::length_changed, name, of.told);
}

void length_limits::report() {
  const auto now = context_.time().steady;
  reports_at_ = now + length_report_interval;
  for (auto& [name, each] : groups_) {
    if (each.overflowed_at && now < *each.overflowed_at + full_for_least) {
      context_.lead().wake_at(*each.overflowed_at + full_for_least);
      continue;
    }
    const auto has = context_.leases().backlog_of(name, sizes_);
    const bool is_near = reaches_four_fifths(has.messages, each.policy.max_length) ||
                         reaches_four_fifths(has.bytes, each.policy.max_bytes);
    const auto state = is_near ? std::max(each.told, length_state::near) : length_state::below;
    if (std::exchange(each.told, state) != state)
      context_.tell(&partition_observer::length_changed, name, state);
  }
}

} // namespace waybill
