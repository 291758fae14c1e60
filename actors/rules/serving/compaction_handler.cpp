// One piece at a time: the next is made only when the last has taken effect.
#include "actors/rules/serving/compaction_handler.hpp"

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "storage/model/pieces.hpp"

#include <utility>

namespace waybill {
namespace {

constexpr milliseconds compaction_interval_max{2'000};
/// A commit may wait for replicas without end, and the node's other partitions need their turn.
constexpr milliseconds step_timeout{30'000};
/// The leader reads so many pages of rollbacks for one pass.
constexpr std::size_t rollback_pages_of_pass = 256;
/// A pass rests so many times as long as it works, to leave the disk and the CPU to the clients.
constexpr int rest_factor = 2;

bool is_a_disk_full(const desk_context& context) {
  return context.is_disk_full() || context.lead().followers().has_full_disk();
}

} // namespace

void compaction_handler::set(const std::optional<compaction_settings>& settings) {
  if (std::exchange(settings_, settings) == settings)
    return;
  pass_.reset();
  next_at_ = {};
  if (settings)
    return;
  host_->pass_ended({ec::none, {}});
  idle_.clear();
}

/// Only compaction may be able to free a full disk, so it may use a quarter of the reserve.
bool compaction_handler::lacks_space() const {
  return is_a_disk_full(context_) &&
         std::cmp_greater(reserve_used_, context_.bounds().storage.disk_free_min / 4);
}

void compaction_handler::charge_reserve(const shared_bytes& piece) {
  const auto header = decode_piece_header(piece.view());
  if (!header || !is_a_disk_full(context_))
    return;
  const auto saved =
      header->removed.all().count * context_.lead().state().keeper().message_bytes_mean();
  reserve_used_ += static_cast<std::int64_t>(piece.size()) - static_cast<std::int64_t>(saved);
}

bool compaction_handler::is_allowed() const {
  return !context_.lead().refusal() && !context_.retention().is_in_doubt && !context_.closed() &&
         !lacks_space();
}

compaction_limit compaction_handler::limit() const {
  const auto& groups = context_.groups();
  auto limit = compactable_end(groups);
  if (const auto first = first_of_removed_groups(groups); first && *first < limit.end)
    limit = {*first, "the trash"};
  const auto& arrivals = context_.leases().arrivals();
  for (auto at = groups.timed().lower_bound(groups.compaction().horizon);
       at != groups.timed().end() && at->first < limit.end; ++at)
    if (arrivals.until_due(at->first, at->second, context_.time()).count() > 0)
      return {at->first, "a delayed message"};
  return limit;
}

std::string compaction_handler::holder() const {
  if (!settings_)
    return {};
  if (context_.retention().is_in_doubt)
    return "the coordinator";
  return lacks_space() ? "free disk space" : limit().holder;
}

void compaction_handler::rest(milliseconds duration) {
  is_waiting_ = false;
  next_at_ = context_.time().steady + duration;
  context_.lead().wake_at(next_at_);
}

void compaction_handler::look() {
  if (!settings_ || !context_.lead().is_leading())
    return;
  if (is_waiting_) {
    if (context_.time().steady >= step_began_ + step_timeout)
      pass_.reset();
    else
      context_.lead().wake_at(step_began_ + step_timeout);
    return;
  }
  if (context_.time().steady < next_at_)
    return context_.lead().wake_at(next_at_);
  // The partitions of a node take turns by chance.
  const auto interval =
      std::min(compaction_interval_max, context_.bounds().partitions.retention_interval);
  const auto lag_min = settings_->lag_min;
  rest(std::chrono::ceil<milliseconds>(interval * (1 + context_.draw()) / 2));
  if (!is_a_disk_full(context_))
    reserve_used_ = 0;
  if (!pass_ && is_allowed())
    idle_.look(settings_->lag_max);
  if (!is_allowed())
    pass_.reset();
  else if (pass_)
    run_step();
  else if (host_->is_busy())
    return;
  else if (lag_min > milliseconds{0})
    find_old_enough(lag_min);
  else
    begin(message_offset{UINT64_MAX});
}

// ---- The plan -----------------------------------------------------------------------------------

void compaction_handler::find_old_enough(milliseconds age) {
  auto& lead = context_.lead();
  const auto now = context_.time().wall;
  if (now - lead.state().last_stamp() >= age)
    return begin(lead.state().next_offset());
  is_waiting_ = true;
  messages_.find(now - age,
                 lead.time().on_answer([this, asked = settings_, held = lead.held_for(age)](
                                           const result<message_offset>& end) {
                   rest(next_at_ - context_.time().steady);
                   if (end && settings_ == asked && is_allowed())
                     begin(std::max(*end, held));
                 }));
}

bool compaction_handler::is_due(const compaction_settings& settings, offset_range dirty) const {
  if (dirty.first >= dirty.end)
    return false;
  const auto& marks = context_.lead().state().keeper();
  auto since = marks.first_mark().stamped_before; // no dirty message is older
  std::uint64_t clean_bytes = 0;
  for (const auto& each : context_.groups().compaction().pieces) {
    since = std::max(since, each.last_stamp);
    clean_bytes += each.plain_bytes;
  }
  const auto has_age = [&](milliseconds age) {
    return context_.time().wall - since >= age || context_.lead().held_for(age) > dirty.first;
  };
  const auto bytes = marks.bytes_of({dirty});
  return has_age(settings.lag_max) ||
         ((bytes >= settings.dirty_bytes_min || has_age(settings.small_lag_max)) &&
          static_cast<double>(bytes) >=
              settings.dirty_ratio_min * static_cast<double>(bytes + clean_bytes));
}

result<void> compaction_handler::find_visible(compaction_plan& plan) const {
  const auto& groups = context_.groups();
  if (const auto pages = groups.transactions().pages_in(plan.dirty);
      pages.size() > rollback_pages_of_pass)
    plan.dirty.end = pages[rollback_pages_of_pass - 1].span.end;
  const auto unloaded = context_.lead().rollbacks().unloaded_in(plan.dirty);
  if (!unloaded)
    return unloaded.error();
  auto kept = groups.needed();
  std::ranges::copy(groups.trash().messages(), std::back_inserter(kept));
  const auto committed =
      without(groups.transactions().rolled_back().outside(plan.dirty), *unloaded);
  plan.visible = offset_set{common(to_set(std::move(kept)), committed)};
  return {};
}

/// A pass over the dirty range rewrites all pieces, so that no key is twice below the horizon.
void compaction_handler::begin(message_offset end) {
  const auto settings = settings_.value_or(compaction_settings{});
  const auto& state = context_.lead().state();
  const auto& compacted = context_.groups().compaction();
  const auto free_end = limit().end;
  log_start_ = log_start_of(context_.groups());
  const auto first = std::max({compacted.horizon, log_start_, context_.groups().reopenable_from()});
  // A pass goes by the stamps, and no tombstone goes early because they are ahead of the clock.
  const auto ahead = context_.lead().stamp() - context_.time().wall;
  compaction_plan plan{.dirty = {first, std::min(end, free_end)},
                       .dropped_below = state.dropped_below(),
                       .log_end = state.next_offset(),
                       .tombstone_keep =
                           std::min(settings.tombstone_keep, milliseconds::max() - ahead) + ahead};
  const bool is_whole = is_due(settings, plan.dirty);
  if (!is_whole)
    plan.dirty.end = first;
  else if (const auto found = find_visible(plan); !found)
    return fail(found.error());
  for (const auto& each : pieces_from(compacted.pieces, plan.dropped_below))
    if (is_whole || (each.offsets.end <= free_end && each.tombstones_since != wall_time{} &&
                     context_.lead().stamp() - each.tombstones_since >= plan.tombstone_keep))
      plan.pieces.push_back(each);
  if (is_whole || !plan.pieces.empty())
    pass_ = host_->begin_pass(std::move(plan));
  if (pass_)
    run_step();
}

// ---- The steps ----------------------------------------------------------------------------------

void compaction_handler::run_step() {
  is_waiting_ = true;
  step_began_ = context_.time().steady;
  auto& lead = context_.lead();
  host_->run(pass_, lead.stamp(),
             lead.time().on_answer([this](const result<compaction_step>& step) { take(step); }));
}

void compaction_handler::take(const result<compaction_step>& step) {
  const auto until_next_look = next_at_ - step_began_;
  if (!pass_ || !is_allowed()) {
    pass_.reset();
    return rest(until_next_look);
  }
  if (!step)
    return fail(step.error());
  rest(rest_factor * (context_.time().steady - step_began_));
  if (step->piece.size() == 0)
    return;
  is_waiting_ = true;
  charge_reserve(step->piece);
  context_.lead().append(
      entry_kind::piece, 0, step->piece,
      [this, until_next_look, is_last = step->is_last](const result<applied_entry>& outcome) {
        is_waiting_ = false;
        const bool has_effect = outcome && outcome->has_compacted;
        if (has_effect && is_a_disk_full(context_))
          context_.lead().state().hurry_checkpoint();
        if (has_effect && !is_last)
          return;
        pass_.reset();
        next_at_ = context_.time().steady + until_next_look;
        if (!has_effect)
          return;
        context_.lead().state().hurry_checkpoint();
        host_->pass_ended({ec::none, {}});
      });
}

void compaction_handler::fail(const failure& why) {
  pass_.reset();
  rest(context_.bounds().partitions.retention_interval);
  const bool is_overtaken =
      why.code == ec::not_found && log_start_of(context_.groups()) > log_start_;
  if (is_overtaken || retry_can_help(why.code))
    return;
  host_->pass_ended(why);
  context_.lead().cannot_read(why);
}

} // namespace waybill
