// The lease, and the pace of a relay's work.
#include "net/ends/relay_rules.hpp"

#include <algorithm>

namespace waybill::relaying {

namespace {

using namespace std::chrono_literals;

// The program's own transactions come first. So rounds take a tenth of the time unless there is a
// backlog, and counting takes a twentieth. The burst lets a rare message go at once.
constexpr int round_share = 10, count_share = 20, standby_count_share = 100;
constexpr instant burst = 50ms, rest_max = 250ms;
constexpr std::size_t round_pages_max = 16;
constexpr int looks_for_count = 5, looks_while_idle = 10, looks_until_idle = 100;
constexpr instant renew_pause_max = 10s;
/// A lease that is not renewed for so long is over, even if the database's clock was put back.
constexpr instant silence_max = 60s;
constexpr instant all_again_pause = 60s;

} // namespace

relay_rules::relay_rules(relay_settings settings, tables_port& tables, broker_port& broker)
    : settings_{std::move(settings)}, tables_{tables}, broker_{broker}, alarms_{settings_.alarms} {}

instant relay_rules::step(instant now) {
  const bool has_renewed = last_ == deed::renewing;
  charge(now);
  last_began_ = now;
  // Otherwise a slow read or count could use up the time between all renewals. But a new hold is
  // written first: until then, later rows of its key would pass it.
  last_ = has_renewed && !is_stopped_ && !work_->is_urgent() ? work(now) : deed::none;
  if (last_ == deed::none)
    last_ = act(now);
  if (last_ != deed::none)
    return now;
  const auto next = std::min(read_at_, count_at_);
  if (!work_)
    return next;
  if (is_stopped_)
    return std::min(next, renew_at_);
  return std::min({next, renew_at_, std::max(look_at_, rest_until_)});
}

/// Books the time of the last deed.
void relay_rules::charge(instant now) {
  const auto took = now - last_began_;
  const auto done = std::exchange(last_, deed::none);
  if (done == deed::counting) {
    count_cost_ += took;
    const auto share = work_ ? count_share : standby_count_share;
    const instant pause_min = settings_.look_every * looks_for_count;
    count_at_ =
        now + (counted_to_ != 0 ? took // rounds go on between the pages
                                : std::max(pause_min, std::exchange(count_cost_, {}) * share));
  } else if (done == deed::reading && work_) { // slow reads must leave time for rounds
    read_at_ = std::max(read_at_, now + std::min(took * round_share, renew_pause_max));
  } else if (done == deed::looking) {
    round_cost_ += took;
  } else if (done == deed::writing || done == deed::renewing) {
    round_cost_ += took;
    // Renewals of a short lease would prolong the rest for ever, so the next round pays for them.
    if (done == deed::writing)
      rest(now);
    if (has_backlog_) // other writers also get in while the relay reads
      rest_until_ = std::min(rest_until_, now + took / 8);
    // A database that is slow to write must leave time for reading.
    renew_at_ = std::max(renew_at_, now + std::min(took, renew_pause()));
  }
}

void relay_rules::rest(instant now) {
  const auto cost = std::exchange(round_cost_, {});
  const auto paced = std::max(rest_until_, now - cost - burst) + cost * round_share;
  rest_until_ = std::min(paced, now + rest_max);
}

instant relay_rules::renew_pause() const {
  return std::min<instant>(settings_.lease / 3, renew_pause_max);
}

relay_rules::deed relay_rules::act(instant now) {
  // Before all else: a relay that has slept learns here that its term is over.
  if (work_ && (now >= renew_at_ || work_->is_urgent() || is_full_ != was_full_))
    return write(now) == deed::writing ? deed::renewing : deed::other;
  if (now >= read_at_)
    return read_relay(now);
  if (now >= count_at_)
    return count(now);
  return work_ && !is_stopped_ ? work(now) : deed::none;
}

// ---- the lease --------------------------------------------------------------------------------

relay_rules::deed relay_rules::read_relay(instant now) {
  const auto row = tables_.read_relay();
  alarms_.judge(row);
  if (row.lease != claim_) {
    end_term();
    claim_ = row.lease;
    claim_seen_ = now;
  }
  read_at_ = now + std::min(settings_.look_every * looks_for_count, settings_.lease / 3);
  const bool is_free = row.holder.empty() || row.holder == settings_.holder ||
                       row.lease.leased_until <= row.clock || now - claim_seen_ >= silence_max;
  if (!work_ && is_free && row.home == row.here)
    take_lease(row, now);
  return deed::reading;
}

void relay_rules::take_lease(const relay_row& row, instant now) {
  is_full_ = was_full_ = row.is_full;
  auto taking = claim_changes();
  ++taking.term;
  const auto taken = tables_.write(taking);
  if (!taken)
    return;
  claim_ = *taken;
  // Read only now: no earlier relay can write any more.
  work_.emplace(settings_.limits, relay_names{row.name, settings_.holder}, tables_.read_notes(),
                broker_, tickets_);
  is_stopped_ = !row.restored.empty();
  renew_at_ = now + renew_pause();
  count_at_ = look_at_ = writers_at_ = busy_at_ = now;
  all_again_at_ = now + all_again_pause;
}

changes relay_rules::claim_changes() const {
  return {.expected = claim_,
          .term = claim_.term,
          .holder = settings_.holder,
          .lease = settings_.lease,
          .waiting = tally_.waiting,
          .bytes = tally_.bytes,
          .is_full = is_full_};
}

void relay_rules::end_term() {
  if (work_)
    work_->close_all();
  work_.reset();
  is_in_round_ = false;
  last_ = deed::none;
  read_at_ = instant{0};
}

void relay_rules::leave() {
  if (!work_)
    return;
  auto last = claim_changes();
  last.holder.clear();
  last.lease = milliseconds{0};
  work_->settle(last);
  end_term();
  if (tables_.write(last))
    counts_.sent += last.confirmed.size();
}

// ---- rounds -----------------------------------------------------------------------------------

relay_rules::deed relay_rules::work(instant now) {
  auto& unread = work_->unread();
  const bool is_news = work_->tend(now);
  const bool can_read = work_->has_room() && unread.next();
  if (is_in_round_) {
    if (can_read && pages_ < round_pages_max)
      return look(now);
    is_in_round_ = false;
    if (!work_->is_idle())
      busy_at_ = now;
    if (work_->has_changes(now))
      return write(now);
    if (!can_read)
      rest(now);
  }
  if (is_news || can_read || work_->can_send(now))
    wake();
  if (now < std::max(look_at_, rest_until_))
    return deed::none;
  is_in_round_ = true;
  pages_ = 0;
  look_at_ = now + look_pause(now);
  if (!unread.next())
    unread.begin_pass(tables_.highest_id(unread.highest()));
  return deed::looking;
}

milliseconds relay_rules::look_pause(instant now) const {
  const bool is_idle = now - busy_at_ >= settings_.look_every * looks_until_idle;
  return settings_.look_every * (is_idle ? looks_while_idle : 1);
}

relay_rules::deed relay_rules::look(instant now) {
  auto& unread = work_->unread();
  if (unread.has_gaps() && now >= writers_at_) {
    unread.saw_writers(tables_.open_writers());
    writers_at_ = now + settings_.look_every * looks_for_count;
  }
  const auto range = *unread.next();
  const auto page = tables_.read_heads(range, settings_.limits.page_rows_max);
  unread.read(range, page);
  work_->take(page.rows, now);
  pages_ += page.reached < range.last;
  if (!page.rows.empty()) {
    busy_at_ = now;
    look_at_ = std::min(look_at_, now + settings_.look_every);
  }
  return deed::looking;
}

relay_rules::deed relay_rules::write(instant now) {
  auto all = claim_changes();
  work_->settle(all);
  work_->make_notes(all, now);
  const auto renewed = tables_.write(all);
  if (!renewed) {
    end_term();
    return deed::other;
  }
  claim_ = *renewed;
  was_full_ = is_full_;
  renew_at_ = now + renew_pause();
  counts_.sent += all.confirmed.size();
  is_stopped_ = is_stopped_ || !all.restored.empty();
  if (!all.restored.empty() || !all.unproved.empty())
    read_at_ = now;
  counts_.batches_again += work_->send(now);
  has_backlog_ = work_->has_queued() || work_->unread().next() || pages_ > 0;
  return deed::writing;
}

relay_rules::deed relay_rules::count(instant now) {
  const auto page = tables_.count(counted_to_);
  counting_.add(page.sum);
  counted_to_ = page.goes_on_after.value_or(0);
  if (page.goes_on_after)
    return deed::counting;
  tally_ = std::exchange(counting_, {});
  is_full_ = tally_.bytes >= settings_.alarms.bytes_max;
  alarms_.judge(tally_, work_ ? printable(work_->trouble(), reason_bytes_max) : std::string{});
  // Somebody may have written a low id, or freed a row, by hand.
  if (work_ && tally_.oldest >= settings_.alarms.late_after && now >= all_again_at_) {
    work_->read_all_again();
    all_again_at_ = now + all_again_pause;
  }
  return deed::counting;
}

void relay_rules::opened(ticket opening, const result<opened_topic>& outcome, instant now) {
  if (work_)
    work_->opened(opening, outcome, now);
}

void relay_rules::answered(const sent_batch& batch, const result<void>& outcome, instant now) {
  if (work_)
    work_->answered(batch, outcome, now);
}

} // namespace waybill::relaying
