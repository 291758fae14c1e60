// `consume_once`: transactions over the messages that `client::consume_together` hands out.
#include "net/ends/inbox.hpp"

#include "net/ends/parts.hpp"
#include "net/ends/put.hpp"
#include "net/ends/tables.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace waybill {
namespace {

constexpr milliseconds once_ack_linger{20};

constexpr std::uint32_t together_max = 1'000;
constexpr std::uint32_t outage_tries = 2;

/// What all threads of one `consume_once` share.
struct once_call {
  const database& db;
  const std::function<void(const message&, any_step&)>& work;
  const once_options& options;
  once_counts& counts;
  log_sink put_log;
};

/// A message in hand, and what becomes of it: no exception means that it is acknowledged.
struct once_item {
  const message* delivered;
  inbox_record record;
  std::exception_ptr* thrown;
};
using once_items = std::vector<const once_item*>;

std::vector<const inbox_record*> records_of(const once_items& items) {
  std::vector<const inbox_record*> records;
  records.reserve(items.size());
  for (const auto* each : items)
    records.push_back(&each->record);
  return records;
}

/// Why a transaction did not commit.
struct setback {
  enum class stage : std::uint8_t { recording, working, committing };
  stage at = stage::recording;
  std::size_t index = 0; ///< of the message that was worked on
  std::exception_ptr thrown{};
  std::optional<sql_error> sql{}; ///< none: the handler's own exception
};

/// One connection, and the transactions on it. Savepoints would cost a round trip for each
/// message; so a transaction that fails is rolled back whole, and done again in parts.
class once_worker {
public:
  once_worker(const once_call& call, std::unique_ptr<session> db)
      : call_{call}, db_{std::move(db)} {}

  /// On return each item is committed, or has its exception.
  void settle(once_items items) {
    bool had_outage = false;
    for (std::uint32_t tried = 1; !items.empty(); ++tried) {
      const auto failed = attempt(items);
      if (!failed)
        return;
      const auto& sql = failed->sql;
      if (sql && sql->code() == ec::storage_failed)
        throw *sql;
      if (!sql || sql->why != sql_error::kind::again)
        return settle_apart(items, *failed);
      if (sql->code() == ec::unreachable)
        db_.reset(); // a commit of unknown outcome shows in the next try, by its records
      // A try at a silent database takes a whole timeout, while another consumer could do the work.
      had_outage = had_outage || sql->is_outage;
      if (had_outage && tried >= std::min(outage_tries, call_.options.tries))
        return give_back(items, *sql);
      if (tried >= call_.options.tries)
        return give_up(items, *failed);
      ++call_.counts.tried_again;
      std::this_thread::sleep_for(call_.options.try_interval);
    }
  }

private:
  /// One transaction. Takes what was done before out of `items`.
  std::optional<setback> attempt(once_items& items) {
    setback now;
    try {
      if (!db_)
        db_ = call_.db();
      db_->use_timeout(sql_timeout::routine);
      if (!begin(items))
        return std::nullopt;
      db_->use_timeout(sql_timeout::work);
      for (now.at = setback::stage::working; now.index < items.size(); ++now.index) {
        any_step step{*db_, items[now.index]->record, call_.put_log};
        call_.work(*items[now.index]->delivered, step);
      }
      now.at = setback::stage::committing;
      db_->commit();
      call_.counts.done += items.size();
      return std::nullopt;
    } catch (const sql_error& e) {
      now.thrown = std::current_exception();
      now.sql = e;
    } catch (...) {
      now.thrown = std::current_exception();
      now.sql = db_ ? db_->caught() : std::nullopt;
    }
    if (db_)
      db_->rollback();
    return now;
  }

  /// @returns false: all were done before, and no transaction is open
  bool begin(once_items& items) {
    // Repeats come in runs, and an insert that fails costs more than a look.
    if (expects_repeats_)
      drop_done(items);
    while (!items.empty()) {
      try {
        ends::begin_with_records(*db_, records_of(items));
        return true;
      } catch (const sql_error& e) {
        if (e.why != sql_error::kind::exists)
          throw;
        db_->rollback();
        if (!drop_done(items)) // a message and its own redrive are both in hand
          throw;
      }
    }
    return false;
  }

  /// @returns whether any was done
  bool drop_done(once_items& items) {
    const auto done = ends::which_are_done(*db_, records_of(items));
    once_items left;
    for (std::size_t i = 0; i < items.size(); ++i)
      if (!done[i])
        left.push_back(items[i]);
    const auto repeats = items.size() - left.size();
    call_.counts.repeats += repeats;
    expects_repeats_ = left.empty();
    items = std::move(left);
    return repeats > 0;
  }

  /// After an error that the same transaction would meet again.
  void settle_apart(const once_items& items, const setback& failed) {
    if (failed.at == setback::stage::working) {
      const auto culprit = items.begin() + static_cast<std::ptrdiff_t>(failed.index);
      settle({items.begin(), culprit});
      // The database's refusal may be for what an earlier handler did.
      if (failed.sql && failed.index > 0 && failed.sql->why != sql_error::kind::again)
        settle({*culprit});
      else
        *(*culprit)->thrown = failed.thrown;
      return settle_halves({culprit + 1, items.end()});
    }
    const bool is_known_record = failed.sql && failed.sql->why == sql_error::kind::exists;
    if (failed.at == setback::stage::recording && !is_known_record)
      std::rethrow_exception(failed.thrown); // no message is to blame
    if (items.size() > 1)
      return settle_halves(items);
    *items[0]->thrown = failed.thrown;
  }

  /// Halves keep the cost low when most handlers throw.
  void settle_halves(const once_items& items) {
    const auto middle = items.begin() + static_cast<std::ptrdiff_t>(items.size() / 2);
    settle({items.begin(), middle});
    settle({middle, items.end()});
  }

  /// After the last try.
  void give_up(const once_items& items, const setback& failed) {
    if (failed.at == setback::stage::working)
      return settle_apart(items, failed);
    if (failed.sql->code() == ec::unreachable && failed.at == setback::stage::recording)
      return give_back(items, *failed.sql);
    for (const auto* each : items)
      *each->thrown = failed.thrown;
  }

  /// A database that is away or full must not turn a whole topic into dead letters.
  void give_back(const once_items& items, const sql_error& why) {
    write_line(call_.options.log, std::string{why.what()} + "; messages are waiting for it");
    for (const auto* each : items)
      *each->thrown = std::make_exception_ptr(not_worked_on{why.what()});
    std::this_thread::sleep_for(call_.options.try_interval);
  }

  const once_call& call_;
  std::unique_ptr<session> db_;
  bool expects_repeats_ = false;
};

bool is_failure(const std::exception_ptr& thrown) {
  try {
    if (thrown)
      std::rethrow_exception(thrown);
    return false;
  } catch (const not_worked_on&) {
    return false;
  } catch (...) {
    return true;
  }
}

/// Workers that no thread is using.
class once_workers {
public:
  once_workers(const once_call& call, std::unique_ptr<session> first) : call_{call} {
    idle_.push_back(std::make_unique<once_worker>(call, std::move(first)));
  }

  std::vector<std::exception_ptr> settle(const std::string& group, std::span<const message> all) {
    std::vector<std::exception_ptr> thrown(all.size());
    std::vector<once_item> items;
    items.reserve(all.size());
    once_items order;
    for (const auto& each : all)
      order.push_back(&items.emplace_back(&each, record_of(group, each), &thrown[items.size()]));
    auto worker = take();
    worker->settle(std::move(order));
    call_.counts.failed += static_cast<std::uint64_t>(std::ranges::count_if(thrown, is_failure));
    const std::lock_guard lock{mutex_};
    idle_.push_back(std::move(worker));
    return thrown;
  }

private:
  std::unique_ptr<once_worker> take() {
    const std::lock_guard lock{mutex_};
    if (idle_.empty())
      return std::make_unique<once_worker>(call_, nullptr);
    auto worker = std::move(idle_.back());
    idle_.pop_back();
    return worker;
  }

  const once_call& call_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<once_worker>> idle_;
};

/// An alarm stays at the desk for a few of its repeats.
milliseconds alarm_stay(milliseconds period) { return 3 * std::max(period, inbox_merge_after); }

/// Merges now, and then again and again until `stop`. Its connection lasts for one round.
void keep_merging(const std::stop_token& stop, client& depot, const std::string& source,
                  const once_call& call) {
  const auto& options = call.options;
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock{mutex};
  bool was_raised = false;
  do {
    try {
      const auto db = call.db();
      const auto alarm =
          inbox_holes(*db, merge_inbox(*db, options.merge_after), {options.ranges_max});
      if (alarm.raised != was_raised)
        write_line(options.log,
                   alarm.name + (alarm.raised ? ": " : " has cleared: ") + alarm.detail);
      if (alarm.raised || was_raised)
        depot.tell_alarms(source, {alarm}, alarm_stay(options.merge_after));
      was_raised = alarm.raised;
    } catch (const std::exception& e) {
      write_line(options.log, std::string{e.what()} + "; the inbox will be merged later");
    }
    never.wait_for(lock, stop, options.merge_after, [] { return false; });
  } while (!stop.stop_requested());
}

void check_options(const once_options& options) {
  if (options.together < 1 || options.together > together_max)
    throw client_error{{ec::bad_argument, "`together` is " + std::to_string(options.together) +
                                              ": choose from 1 to " +
                                              std::to_string(together_max)}};
  if (options.tries < 1 || options.merge_after < milliseconds{1})
    throw client_error{{ec::bad_argument, "`tries` and `merge_after` must be at least 1"}};
}

} // namespace

void any_step::send(const std::string& topic, const outgoing_message& m) const {
  put(db_, topic, m, log_);
}

std::uint64_t ends::consume_in_steps(client& depot, const std::string& topic,
                                     const std::string& group, const database& db,
                                     const std::function<void(const message&, any_step&)>& work,
                                     const once_options& options) {
  check_options(options);
  const auto routine = with_routine_timeout(db);
  auto first = routine();
  make_tables(*first);
  // Instances of a broadcast may share a database, and each does its own work.
  const auto own_group =
      options.consume.broadcast ? broadcast_group(group, options.consume.instance) : group;
  const auto source = ("inbox of " + own_group).substr(0, 128);
  once_counts own_counts;
  const once_call call{routine, work, options, options.counts ? *options.counts : own_counts,
                       [&](const std::string& line) {
                         write_line(options.log, line);
                         const auto colon = line.find(": ");
                         depot.tell_alarms(source,
                                           {{line.substr(0, colon), line.substr(colon + 2)}},
                                           alarm_stay(inbox_merge_after));
                       }};
  once_workers workers{call, std::move(first)};
  const std::jthread merging{
      [&](const std::stop_token& stop) { keep_merging(stop, depot, source, call); }};
  // A repeat costs no work here. The node's syncs would compete with the database's.
  auto consuming = options.consume;
  consuming.ack_linger = std::max(consuming.ack_linger, once_ack_linger);
  return depot.consume_together(
      topic, group, options.together,
      [&](std::span<const message> all) { return workers.settle(own_group, all); }, consuming);
}

} // namespace waybill
