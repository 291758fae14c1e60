// Group commit into the outbox, and its bound.
#include "net/ends/outbox_writer.hpp"

#include "net/ends/outbox_rows.hpp"
#include "net/ends/parts.hpp"

namespace waybill::relaying {

namespace {

using std::chrono::steady_clock;

constexpr milliseconds ask_every{250}, gather_max{5};
constexpr int count_pause_factor = 4;

const std::string insert_text =
    "INSERT INTO waybill_outbox (topic, part, key, headers, body, deliver_at, delay_ms, expires, "
    "ttl_ms) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) RETURNING id";
constexpr std::size_t headers_column = 3;

} // namespace

std::vector<std::int64_t> outbox_writer::write(const std::string& topic,
                                               std::span<const outgoing_message> messages) {
  if (messages.empty())
    return {};
  request mine;
  for (const auto& m : messages) {
    const auto& row = mine.rows.emplace_back(ends::outbox_values(topic, m));
    mine.bytes += m.key.size() + std::get<std::string>(row[headers_column]).size() + m.body.size();
  }
  if (mine.bytes > bytes_max_)
    throw client_error{{ec::limit_reached, std::to_string(mine.bytes) +
                                               " bytes are more than the whole outbox can hold (" +
                                               std::to_string(bytes_max_) +
                                               "): raise `bytes_max`"}};
  std::unique_lock lock{mutex_};
  waiting_.push_back(&mine);
  if (waiting_.size() == expected_)
    gathered_.notify_one();
  mine.has_turn = !std::exchange(is_writing_, true);
  mine.changed.wait(lock, [&] { return mine.is_done || mine.has_turn; });
  if (!mine.is_done)
    take_turn(lock);
  lock.unlock();
  if (mine.refusal)
    throw client_error{*mine.refusal};
  if (mine.error)
    throw sql_error{*mine.error};
  return std::move(mine.ids);
}

/// Callers of the last commit are likely to come again at once. Without a short wait for them,
/// two halves of the callers would take turns, with twice as many syncs.
void outbox_writer::take_turn(std::unique_lock<std::mutex>& lock) {
  gathered_.wait_until(lock, gather_until_, [this] { return waiting_.size() >= expected_; });
  const auto group = std::exchange(waiting_, {});
  lock.unlock();
  const auto began = steady_clock::now();
  write_group(group);
  const auto ended = steady_clock::now();
  lock.lock();
  expected_ = group.size() + waiting_.size();
  gather_until_ = ended + std::min<steady_clock::duration>((ended - began) / 2, gather_max);
  for (auto* each : group) {
    each->is_done = true;
    each->changed.notify_one();
  }
  is_writing_ = !waiting_.empty();
  if (is_writing_) {
    waiting_.front()->has_turn = true;
    waiting_.front()->changed.notify_one();
  }
}

void outbox_writer::write_group(const std::vector<request*>& group) noexcept {
  auto error = broken_;
  try {
    if (!error)
      return try_group(group);
  } catch (const sql_error& e) {
    error = e;
  } catch (const std::exception& e) {
    error.emplace(sql_error::kind::other, e.what());
  }
  session_.reset();
  if (error->code() == ec::storage_failed)
    broken_ = error;
  for (auto* each : group)
    each->error = error;
}

/// A connection that lay idle may have been lost long ago, so a new one gets a second try. Not
/// after a commit, whose outcome is unknown.
void outbox_writer::try_group(const std::vector<request*>& group) {
  for (bool is_new = false;; session_.reset()) {
    if (!session_) {
      session_ = where_();
      is_new = true;
    }
    is_committing_ = false;
    try {
      admit(group);
      return insert(group);
    } catch (const sql_error& e) {
      if (is_new || is_committing_ || e.code() != ec::unreachable)
        throw;
    }
    for (auto* each : group) {
      each->ids.clear();
      each->refusal.reset();
    }
  }
}

/// Counting takes as long as the outbox is. So it is done only when the estimate reaches the bound.
void outbox_writer::admit(const std::vector<request*>& group) {
  const auto now = steady_clock::now();
  if (bytes_ && now >= ask_at_) { // the relay's count has what other programs wrote
    for (const auto& row : session_->run("SELECT bytes FROM waybill_relay", {}))
      bytes_ = std::max(*bytes_, static_cast<std::uint64_t>(sql_number(row[0])));
    ask_at_ = now + ask_every;
  }
  std::uint64_t admitted = 0;
  bool is_counted = false;
  for (auto* each : group) {
    if (!bytes_ || (*bytes_ + admitted >= bytes_max_ && !is_counted && now >= count_at_)) {
      bytes_ = count_all(*session_).bytes;
      is_counted = true;
      const auto after = steady_clock::now();
      count_at_ = *bytes_ < bytes_max_ ? now : after + count_pause_factor * (after - now);
    }
    if (*bytes_ + admitted < bytes_max_)
      admitted += each->bytes;
    else
      each->refusal = {ec::limit_reached, "the outbox in " + session_->name() + " is full, with " +
                                              std::to_string(*bytes_ + admitted) + " of " +
                                              std::to_string(bytes_max_) +
                                              " bytes: see why they are waiting with `waybill "
                                              "outbox status`, or raise `bytes_max`"};
  }
  *bytes_ += admitted;
}

void outbox_writer::insert(const std::vector<request*>& group) {
  if (group.front()->refusal)
    return; // and so are all after it
  std::unique_lock turn{writers_, std::defer_lock};
  if (session_->dialect() == sql_dialect::sqlite)
    turn.lock();
  in_transaction(*session_, [&] {
    for (auto* each : group)
      if (!each->refusal)
        for (const auto& row : each->rows)
          each->ids.push_back(sql_number(session_->run(insert_text, row).at(0).at(0)));
    is_committing_ = true;
  });
}

} // namespace waybill::relaying
