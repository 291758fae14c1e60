// Reads a page, skips what the target has, sends the rest, and waits for the receipts.
#include "apps/waybill/copy/partition_copier.hpp"

#include "storage/model/entry.hpp"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>

namespace waybill::cli::copying {

namespace {

/// The answers to one page's batches. Shared with the library's thread.
struct page_receipts {
  std::mutex mutex;
  std::condition_variable_any changed;
  std::size_t missing = 0;
  std::optional<failure> failed;

  void settle(const result<std::vector<receipt>>& outcome) {
    const std::lock_guard lock{mutex};
    --missing;
    // A batch that fails ends the producer, and the other batches only hear `stopping`.
    if (!outcome && (!failed || failed->code == ec::stopping))
      failed = outcome.error();
    changed.notify_all();
  }
};

std::uint64_t settled_above_floor(const group_partition_info& group, message_offset end) {
  const auto accounted =
      group.floor.value + group.ready + group.leased + group.delayed + group.undecided;
  return group.settled_ranges == 0 ? 0 : end.value - std::min(end.value, accounted);
}

/// A redrive for one group is a new message in the log, which all other groups have settled.
bool may_be_redriven(const browsed_message& m) {
  return std::ranges::any_of(
      m.headers, [](const auto& header) { return header.first == "waybill-original-id"; });
}

} // namespace

copy_counts& copy_counts::operator+=(const copy_counts& more) {
  copied += more.copied;
  earlier += more.earlier;
  delayed += more.delayed;
  return *this;
}

partition_copier::partition_copier(const job& j, const group_partition_info& group,
                                   message_offset end)
    : job_{j}, partition_{group.partition}, end_at_start_{end}, had_gaps_{group.settled_ranges > 0},
      settled_ahead_{settled_above_floor(group, end)}, mark_{group.floor} {}

bool partition_copier::step() {
  try {
    if (!producer_)
      open();
    return copy_page();
  } catch (const client_error& e) {
    if (auto ended = std::exchange(producer_, std::nullopt))
      (void)ended->close(milliseconds{0}); // the source still has the messages
    if (e.code() != ec::batch_too_large || bounds_.messages == 1)
      throw;
    bounds_ = {bounds_.messages / 2, bounds_.bytes / 2};
    return true;
  }
}

void partition_copier::open() {
  producer_options options;
  options.name = "copy-" + std::to_string(job_.from.id) + "-" + to_string(hash_of(job_.group)) +
                 "-" + std::to_string(partition_);
  options.retry.delivery_timeout = job_.delivery_timeout;
  options.ends_at_failure = true;
  options.stop_opening = job_.stop;
  producer_ = job_.target.producer(job_.to.name, options);
  if (const auto id = producer_->topic_id(); id != 0 && id != job_.to.id)
    throw client_error{{ec::unknown_topic, "The target topic " + job_.to.name +
                                               " was deleted and recreated during the copy."}};
  lanes_.clear();
  last_messages_.clear();
  for (const auto& last : producer_->last_batches()) {
    if (last.number.value > mark_.next.value)
      last_messages_.emplace(message_offset{last.number.value - 1},
                             static_cast<std::uint32_t>(lanes_.size()));
    lanes_.push_back({last});
  }
  target_end_ = last_messages_.empty() ? mark_.next : after(last_messages_.rbegin()->first);
  if (read_.next != mark_.next)
    last_read_.reset();
  read_ = mark_;
  unbroken_from_ = mark_.next;
  unmarked_ = {};
  unmarked_settled_ = 0;
}

bool partition_copier::copy_page() {
  browse_question question{.offset = read_.next};
  if (undecided_)
    question.messages_max = 1; // until it is decided
  auto page = job_.source.browse_page(job_.from.name, partition_, question);
  expect_same_log(page);
  stop_at_undecided(page);
  for (const auto& gap : page.gone) {
    unbroken_from_ = std::max(unbroken_from_, gap.messages.end);
    unmarked_settled_ += gap.messages.end.value - gap.messages.first.value;
  }
  auto reached = copied_mark{std::max(page.next, read_.next), read_.published};
  auto last = last_read_;
  if (!page.messages.empty()) {
    reached.published = page.messages.back().published;
    last = page.messages.back().offset;
  }
  send(route(std::move(page.messages)));
  read_ = reached;
  last_read_ = last;
  // Skipped messages count as copied only when the target's last batches have been compared.
  if (read_.next >= target_end_) {
    mark_ = read_;
    counts_ += std::exchange(unmarked_, {});
    settled_ahead_ -= std::min(settled_ahead_, std::exchange(unmarked_settled_, 0));
  }
  return !undecided_ && read_.next < page.end;
}

/// Batch numbers are offsets, so a message that is committed later could not follow later ones.
void partition_copier::stop_at_undecided(browsed_page& page) {
  const auto first = std::ranges::find_if(page.messages, [this](const browsed_message& m) {
    return m.transaction == transaction_state::undecided && !is_settled_for_group(m.offset);
  });
  undecided_.reset();
  if (first == page.messages.end())
    return;
  undecided_ = page.next = first->offset;
  page.messages.erase(first, page.messages.end());
  std::erase_if(page.gone,
                [&page](const browse_gap& gap) { return gap.messages.first > page.next; });
}

/// A log that has lost its end gives the same offsets to other messages.
void partition_copier::expect_same_log(const browsed_page& page) {
  if (page.end < std::max(read_.next, target_end_))
    throw diverged(job_, partition_);
  if (!last_read_ || page.messages.empty())
    return;
  const auto before = job_.source.browse_page(
      job_.from.name, partition_, {.offset = *last_read_, .messages_max = 1, .only_places = true});
  for (const auto& each : before.messages)
    if (each.offset == *last_read_ && each.published != read_.published)
      throw diverged(job_, partition_);
}

partition_copier::routed partition_copier::route(std::vector<browsed_message> messages) {
  const partition_counts counts{static_cast<std::uint32_t>(job_.from.partitions.size()),
                                static_cast<std::uint32_t>(lanes_.size()),
                                job_.from.kafka.partitioner, job_.to.kafka.partitioner};
  std::map<std::uint32_t, std::vector<browsed_message>> fresh;
  for (auto& each : messages) {
    const auto to = target_partition(each, counts);
    const auto& last = lanes_[to].last;
    if (const auto ends = last_messages_.find(each.offset);
        ends != last_messages_.end() && ends->second != to)
      throw diverged(job_, partition_);
    const bool is_in_target = each.offset.value < last.number.value;
    if (is_settled(each, is_in_target)) {
      unbroken_from_ = std::max(unbroken_from_, after(each.offset));
      ++unmarked_settled_;
      continue;
    }
    if (!last.is_known)
      throw client_error{{ec::partition_offline, "the target's " +
                                                     partition_text(job_.to.name, to) +
                                                     " has no leader, or is not confirming"}};
    unmarked_.delayed += wait_of(each.deliver_at, std::nullopt) > milliseconds{0} ? 1 : 0;
    ++(is_in_target ? unmarked_.earlier : unmarked_.copied);
    if (is_in_target)
      skip(to, std::move(each));
    else
      fresh[to].push_back(std::move(each));
  }
  routed batches;
  for (auto& [to, its] : fresh)
    batches.emplace(to, cut_batches(std::move(its), bounds_));
  return batches;
}

/// The log shows only what every group has settled. To ask about one group costs a call for each
/// message, so that is done only where there is a reason.
bool partition_copier::is_settled(const browsed_message& m, bool is_in_target) {
  if (m.settled || m.transaction == transaction_state::rolled_back ||
      m.transaction == transaction_state::undecided) // see `stop_at_undecided`
    return true;
  // A rollback settles a message for every group, so one that is still needed was committed.
  if (m.transaction == transaction_state::unknown)
    return is_settled_for_group(m.offset);
  const bool may_lie_in_gap =
      !is_in_target && m.offset < end_at_start_ && unmarked_settled_ < settled_ahead_;
  return (may_lie_in_gap || may_be_redriven(m)) && is_settled_for_group(m.offset);
}

bool partition_copier::is_settled_for_group(message_offset offset) {
  const auto page = job_.source.browse_page(
      job_.from.name, partition_, {.offset = offset, .messages_max = 1, .with_groups = true});
  if (page.messages.empty() || page.messages.front().offset != offset)
    return true; // it has left the log
  const auto ours = std::ranges::find(page.groups, job_.group, &group_standing::group);
  // Of a redrive, only the group is listed that it was for.
  return ours == page.groups.end() || ours->now == "settled" || ours->now == "dead-letter";
}

void partition_copier::skip(std::uint32_t to, browsed_message m) {
  auto& l = lanes_[to];
  const bool is_last = m.offset.value + 1 == l.last.number.value;
  ++unmarked_settled_; // most likely; it saves a resumed copy the calls of `is_settled`
  l.tail_bytes += weight_of(m);
  l.tail.push_back(std::move(m));
  while (l.tail.size() > l.last.messages ||
         (l.tail.size() > 1 && l.tail_bytes > batch_bounds{}.bytes)) {
    l.tail_bytes -= weight_of(l.tail.front());
    l.tail.pop_front();
  }
  if (is_last)
    compare_last_batch(to);
}

/// Sends the target's last batch again: the node refuses other bytes under a known number. That is
/// possible only if the group has settled none of the batch's messages.
void partition_copier::compare_last_batch(std::uint32_t to) {
  auto tail = std::exchange(lanes_[to].tail, {});
  const auto& last = lanes_[to].last;
  if (tail.empty() || tail.size() != last.messages || tail.front().offset < unbroken_from_)
    return;
  const auto is_done = [this](const browsed_message& m) { return is_settled_for_group(m.offset); };
  if (had_gaps_ && std::ranges::any_of(tail, is_done))
    return;
  routed again;
  auto& batch = again[to].emplace_back(numbered_batch{last.number, {}});
  for (auto& each : tail)
    batch.messages.push_back(outgoing(std::move(each)));
  send(std::move(again));
}

void partition_copier::send(routed batches) {
  const auto receipts = std::make_shared<page_receipts>();
  for (const auto& [to, its] : batches)
    receipts->missing += its.size();
  for (auto& [to, its] : batches)
    for (auto& each : its)
      producer_->send_numbered(
          to, each.number, std::move(each.messages),
          [receipts](const result<std::vector<receipt>>& outcome) { receipts->settle(outcome); });
  std::unique_lock lock{receipts->mutex};
  if (!receipts->changed.wait(lock, job_.stop, [&receipts] { return receipts->missing == 0; }))
    throw client_error{{ec::stopping, "the copy was stopped"}};
  if (!receipts->failed)
    return;
  const auto& why = *receipts->failed;
  if (why.code == ec::number_reused)
    throw diverged(job_, partition_);
  if (why.code == ec::fenced)
    throw client_error{{why.code, "Another `waybill copy` has taken over, with the same group."}};
  throw client_error{{why.code, "the target has not confirmed the messages from " +
                                    message_id(job_.from.name, partition_, read_.next) +
                                    " on: " + why.detail}};
}

} // namespace waybill::cli::copying
