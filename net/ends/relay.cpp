// The relay's thread, the one that watches it, and the one that merges the inbox.
#include "net/ends/relay.hpp"

#include "net/ends/inbox_table.hpp"

#include <algorithm>
#include <random>
#include <unistd.h>

namespace waybill::relaying {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr milliseconds tell_every = 15s, alarm_stays = 60s, watch_interval = 250ms;
constexpr instant retry_pause_min = 10ms, retry_pause_max = 1s;
/// A step takes longer only while it waits for the database.
constexpr milliseconds step_patience = 1s;
constexpr std::size_t host_bytes_max = 40;

instant time_now() {
  return std::chrono::duration_cast<instant>(steady_clock::now().time_since_epoch());
}

std::string host_name() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  return printable(host, host_bytes_max);
}

/// A file's name means something only with its machine.
std::string source_of(const std::string& name) {
  return name.starts_with("postgresql:") ? name : host_name() + ':' + name;
}

relay_settings settings_of(const std::string& name, const outbox_options& options) {
  return {.holder = host_name() + ':' + std::to_string(::getpid()) + '#' +
                    std::to_string(std::random_device{}() % 1'000'000),
          .lease = options.lease,
          .look_every = options.look_every,
          .alarms = {name, options.bytes_max, options.late_after}};
}

} // namespace

relay::relay(client& depot, database where, std::string name, outbox_options options,
             turns& writers)
    : depot_{depot}, where_{std::move(where)}, name_{std::move(name)}, source_{source_of(name_)},
      options_{std::move(options)}, tables_{where_, writers},
      producers_{depot, tables_,
                 [mail = mail_](errand what) {
                   const std::lock_guard lock{mail->mutex};
                   if (mail->is_stopping)
                     return;
                   mail->errands.push_back(std::move(what));
                   mail->arrived.notify_one();
                 }},
      rules_{settings_of(name_, options_), tables_, producers_},
      merger_{[this](const std::stop_token& stop) { merge_now_and_then(stop); }},
      watcher_{[this](const std::stop_token& stop) { watch_steps(stop); }}, thread_{[this] {
        run();
      }} {}

relay::~relay() {
  {
    const std::lock_guard lock{mail_->mutex};
    mail_->is_stopping = true;
    mail_->arrived.notify_one();
  }
  thread_.join();
}

void relay::wake() {
  std::unique_lock lock{mail_->mutex};
  if (std::exchange(mail_->is_woken, true))
    return;
  lock.unlock();
  mail_->arrived.notify_one();
}

void relay::describe(outbox_state& into) const {
  std::unique_lock lock{told_mutex_};
  // The caller may have seen the commit of a step that has not ended yet.
  stepped_.wait_for(lock, step_patience,
                    [&, seen = steps_] { return !is_stepping_ || steps_ != seen; });
  if (broken_)
    throw sql_error{*broken_};
  into.sent = told_.sent;
  into.batches_again = told_.batches_again;
  into.is_relaying = told_.is_relaying;
  into.alarms = told_.alarms;
}

// ---- the relay's thread -----------------------------------------------------------------------

void relay::run() {
  for (instant next{0}; wait(next);) {
    {
      const std::lock_guard lock{told_mutex_};
      is_stepping_ = true;
      step_began_ = time_now();
      waits_since_ = fails_since_.value_or(step_began_);
    }
    next = step();
    publish();
    if (const auto news = rules_.alarms().take_news(); !news.empty()) {
      const std::lock_guard lock{telling_mutex_};
      tell(news);
    }
  }
  try {
    rules_.leave();
  } catch (const std::exception& e) {
    log("the relay of " + name_ + " could not release its lease, which will expire: " + e.what());
  }
}

/// Hands the rules what has come. @returns false: the relay shall end
bool relay::wait(instant until) {
  std::unique_lock lock{mail_->mutex};
  while (mail_->errands.empty() && !mail_->is_stopping) {
    // A wake stays in the mailbox during the rest, so that further ones do not disturb it.
    const auto due = mail_->is_woken ? std::min(until, rules_.rests_until()) : until;
    if (due <= time_now())
      break;
    mail_->arrived.wait_until(lock, steady_clock::time_point{due});
  }
  const auto now = time_now();
  if (now >= rules_.rests_until() && std::exchange(mail_->is_woken, false))
    rules_.wake();
  const auto errands = std::exchange(mail_->errands, {});
  const bool goes_on = !mail_->is_stopping;
  lock.unlock();
  for (const auto& each : errands)
    each(rules_, now);
  return goes_on;
}

instant relay::step() {
  const auto now = time_now();
  if (broken_)
    return now + tell_every;
  if (now < try_at_)
    return try_at_;
  try {
    const auto next = rules_.step(now);
    if (next > now && std::exchange(fails_since_, std::nullopt)) {
      log("the relay of " + name_ + " works again");
      last_failure_.clear();
    }
    return next;
  } catch (const std::exception& e) {
    const auto failed_at = time_now();
    if (!fails_since_) {
      fails_since_ = now;
      first_failed_at_ = failed_at;
    }
    return try_at_ = fail(e, failed_at);
  }
}

/// Nobody knows whether the last transaction took effect, so all begins anew.
instant relay::fail(const std::exception& why, instant now) {
  rules_.end_term();
  tables_.disconnect();
  const auto* const failed = dynamic_cast<const sql_error*>(&why);
  if (failed && failed->code() == ec::storage_failed) {
    rules_.alarms().cannot_work(std::string{why.what()} + ", then start the program again");
    const std::lock_guard lock{told_mutex_};
    broken_ = *failed;
    return now;
  }
  if (std::exchange(last_failure_, why.what()) != why.what())
    log("the relay of " + name_ + " will try again: " + why.what());
  if (now - *fails_since_ >= options_.late_after)
    rules_.alarms().cannot_work(why.what());
  return now + std::clamp(now - first_failed_at_, retry_pause_min, retry_pause_max);
}

void relay::publish() {
  const std::lock_guard lock{told_mutex_};
  if (!stall_.empty() && !broken_) // the rules take the alarm over, and end it at their next count
    rules_.alarms().cannot_work(stall_);
  stall_.clear();
  told_.sent = rules_.counts().sent;
  told_.batches_again = rules_.counts().batches_again;
  told_.is_relaying = rules_.has_lease();
  told_.alarms.clear();
  for (const auto& [name, detail] : rules_.alarms().standing())
    told_.alarms.push_back({name, detail});
  is_stepping_ = false;
  ++steps_;
  stepped_.notify_all();
}

// ---- alarms -----------------------------------------------------------------------------------

/// Also repeats the active alarms, which the broker would otherwise let expire.
void relay::watch_steps(const std::stop_token& stop) {
  std::condition_variable_any never;
  std::unique_lock telling{telling_mutex_};
  instant repeat_at = time_now() + tell_every;
  while (!never.wait_for(telling, stop, watch_interval, [&] { return stop.stop_requested(); })) {
    const auto now = time_now();
    tell(note_stall(now));
    if (now < repeat_at)
      continue;
    repeat_at = now + tell_every;
    std::vector<told_alarm> active;
    const std::lock_guard lock{told_mutex_};
    for (const auto& each : told_.alarms)
      active.push_back({each.name, each.detail});
    if (!active.empty())
      depot_.tell_alarms(source_, active, alarm_stays);
  }
}

/// @returns `outbox-late`, if the database has just kept the relay waiting for too long
std::vector<alarm_word> relay::note_stall(instant now) {
  const std::lock_guard lock{told_mutex_};
  if (!is_stepping_ || now - step_began_ < step_patience ||
      now - waits_since_ < options_.late_after ||
      std::ranges::count(told_.alarms, "outbox-late", &outbox_alarm::name) > 0)
    return {};
  stall_ = "the database does not answer; check its server, its locks, and the network";
  const auto detail = cannot_work_text(name_, stall_);
  told_.alarms.push_back({"outbox-late", detail});
  return {{"outbox-late", detail}};
}

/// @pre `telling_mutex_` is held
void relay::tell(const std::vector<alarm_word>& news) {
  std::vector<told_alarm> words;
  for (const auto& each : news) {
    if (!each.raised)
      raised_.erase(each.name);
    else if (!raised_.insert(each.name).second)
      continue; // the watcher was first
    log(each.raised ? each.name + ": " + each.detail : each.name + " has cleared in " + name_);
    words.push_back({each.name, each.detail, each.raised});
    try {
      if (options_.alarm)
        options_.alarm({each.name, each.detail, each.raised});
    } catch (const std::exception& e) {
      log(std::string{"a callback of the program threw: "} + e.what());
    }
  }
  if (!words.empty())
    depot_.tell_alarms(source_, words, alarm_stays);
}

// ---- the inbox --------------------------------------------------------------------------------

/// Consumers in other languages only insert. Merging may take longer than a lease, hence a thread.
void relay::merge_now_and_then(const std::stop_token& stop) {
  std::condition_variable_any never;
  for (bool was_raised = false;;) {
    {
      std::unique_lock lock{told_mutex_};
      if (never.wait_for(lock, stop, options_.merge_after, [&] { return stop.stop_requested(); }))
        return;
      if (!told_.is_relaying)
        continue;
    }
    try {
      const auto db = where_();
      const auto holes = inbox_holes(*db, merge_inbox(*db, options_.merge_after));
      const bool is_news = std::exchange(was_raised, holes.raised) != holes.raised;
      if (is_news)
        log(holes.raised ? holes.name + ": " + holes.detail
                         : holes.name + " has cleared in " + name_);
      if (is_news || holes.raised)
        depot_.tell_alarms(source_, {holes}, 3 * options_.merge_after);
    } catch (const std::exception& e) {
      log("the inbox in " + name_ + " will be merged later: " + e.what());
    }
  }
}

void relay::log(const std::string& line) const { write_line(options_.log, line); }

} // namespace waybill::relaying
