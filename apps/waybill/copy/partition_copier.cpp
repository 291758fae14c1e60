// Reads a page, skips what the target has, sends the rest, and waits for the receipts.
#include "apps/waybill/copy/partition_copier.hpp"

#include "storage/model/compaction.hpp"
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

} // namespace

copy_counts& copy_counts::operator+=(const copy_counts& more) {
  copied += more.copied;
  earlier += more.earlier;
  delayed += more.delayed;
  return *this;
}

partition_copier::partition_copier(const job& j, const group_partition_info& group,
                                   message_offset end, const partition_copier* parent)
    : job_{j}, parent_{parent}, partition_{group.partition},
      end_at_start_{end}, log_{j, group.partition},
      settled_ahead_{settled_above_floor(group, end)}, mark_{group.floor}, holes_{holes_of(group)} {
}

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

void partition_copier::open_producer() {
  producer_options options;
  options.name = "copy-" + std::to_string(job_.from.id) + "-" + to_string(hash_of(job_.group)) +
                 "-" + std::to_string(partition_);
  // The keys go where the parent has put them. Numbers mean something only with their count.
  const auto inherited = parent_ == nullptr ? 0 : parent_->target_count();
  options.name += inherited == 0 ? "" : "-of-" + std::to_string(inherited);
  options.retry.delivery_timeout = job_.delivery_timeout;
  options.ends_at_failure = true;
  options.stop_opening = job_.stop;
  producer_ = job_.target.producer(job_.to.name, options);
  if (!job_.from.earlier_counts.empty() &&
      std::ranges::none_of(producer_->last_batches(), &last_batch::is_known))
    throw client_error{
        {ec::partition_offline, "a partition of the target " + job_.to.name + " has no leader"}};
  target_count_ = inherited == 0 ? producer_->partitions() : inherited;
  log_.set_target_count(target_count_);
  if (log_.has_grown_to_target())
    choose_routing(std::move(options));
  if (const auto id = producer_->topic_id(); id != 0 && id != job_.to.id)
    throw client_error{{ec::unknown_topic, "The target topic " + job_.to.name +
                                               " was deleted and recreated during the copy."}};
}

/// A copy that began before its source grew goes on by the first count. Otherwise partitions are
/// kept, under another name, which tells later runs so.
void partition_copier::choose_routing(producer_options options) {
  const auto last = producer_->last_batches();
  const auto has_batch = [](const last_batch& each) { return each.number != batch_number{}; };
  if (std::ranges::any_of(last, has_batch))
    return;
  if (!std::ranges::all_of(last, &last_batch::is_known))
    throw client_error{
        {ec::partition_offline, "a partition of the target " + job_.to.name + " has no leader"}};
  options.name += "-kept";
  producer_ = job_.target.producer(job_.to.name, options);
  log_.use_grown_count();
}

void partition_copier::open() {
  open_producer();
  lanes_.clear();
  target_end_ = mark_.next;
  for (const auto& last : producer_->last_batches()) {
    if (last.is_known)
      resumed_at_.try_emplace(static_cast<std::uint32_t>(lanes_.size()), end_of(last));
    target_end_ = std::max(target_end_, end_of(last));
    lanes_.push_back({last});
  }
  if (read_.next != mark_.next)
    last_read_.reset();
  read_ = mark_;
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
  has_passed_over_ = !page.gone.empty();
  for (const auto& gap : page.gone) {
    unmarked_settled_ += gap.messages.end.value - gap.messages.first.value;
    holes_.is_flagged = holes_.is_flagged || gap.messages.end > target_end_;
  }
  auto reached = copied_mark{std::max(page.next, read_.next), read_.published};
  auto last = last_read_;
  if (!page.messages.empty()) {
    reached.published = page.messages.back().published;
    last = page.messages.back().offset;
  }
  if (!send(route(std::move(page.messages))))
    throw diverged(job_, partition_);
  reached.holes = holes_;
  read_ = reached;
  last_read_ = last;
  // The next run can compare a batch of several messages only while none of them is acknowledged.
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
    return m.transaction == transaction_state::undecided && !log_.is_settled_for_group(m.offset);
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
  std::map<std::uint32_t, std::vector<browsed_message>> fresh;
  for (auto& each : messages) {
    const auto to = log_.target_of(each);
    const auto& last = lanes_.at(to).last;
    const bool is_in_target = each.offset < end_of(last);
    if (is_settled(each, is_in_target)) {
      const bool may_return = each.transaction != transaction_state::rolled_back;
      has_passed_over_ = has_passed_over_ || may_return;
      holes_.is_flagged =
          holes_.is_flagged || (may_return && !is_in_target && !may_be_redriven(each));
      ++unmarked_settled_;
      continue;
    }
    if (!last.is_known)
      throw client_error{{ec::partition_offline, "the target's " +
                                                     partition_text(job_.to.name, to) +
                                                     " has no leader, or is not confirming"}};
    unmarked_.delayed += wait_of(each.deliver_at, std::nullopt) > milliseconds{0} ? 1 : 0;
    ++(is_in_target ? unmarked_.earlier : unmarked_.copied);
    if (!is_in_target) {
      fresh[to].push_back(std::move(each));
      continue;
    }
    expect_in_target(to, each);
    ++unmarked_settled_; // most likely; it saves a resumed copy the calls of `is_settled`
  }
  if (has_passed_over_ && !holes_.had_discarded)
    holes_.had_discarded = has_discarded(log_.group());
  holes_.is_flagged = holes_.is_flagged || holes_.had_discarded;
  routed batches;
  for (auto& [to, its] : fresh) {
    const auto flag = holes_.is_flagged ? holes_flag : lanes_[to].last.number.value & holes_flag;
    for (auto& each : batches[to] = cut_batches(std::move(its), bounds_))
      each.number.value |= flag;
  }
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
    return log_.is_settled_for_group(m.offset);
  const bool may_lie_in_gap =
      !is_in_target && m.offset < end_at_start_ && unmarked_settled_ < settled_ahead_;
  return (may_lie_in_gap || may_be_redriven(m)) && log_.is_settled_for_group(m.offset);
}

/// Runs before anything new goes to that partition, which would replace the evidence.
void partition_copier::expect_in_target(std::uint32_t to, const browsed_message& m) {
  auto& proved = lanes_[to].proved;
  if (proved == proof::missing) {
    const auto group = log_.group();
    const auto highest =
        std::ranges::max(lanes_, {}, [](const lane& each) { return each.last.number; }).last.number;
    if (m.offset < resumed_at_.at(to)
            ? may_await_earlier_holes(group, highest) && !is_in_last_batch(to, m)
            : may_have_reopened_holes(group, holes_))
      throw went_back(job_, partition_);
    proved = compare_last_batch(to);
  }
  if (proved == proof::impossible && !log_.is_settled_for_group(m.offset))
    throw unproved(job_, partition_, "no longer has the messages that were copied last");
}

/// Then `compare_last_batch` decides about this message and all later ones, whatever holes the
/// target has before them.
bool partition_copier::is_in_last_batch(std::uint32_t to, const browsed_message& m) const {
  const auto& last = lanes_[to].last;
  if (last.messages == 0) // not confirmed yet, so the comparison waits
    return true;
  const auto found = log_.rebuild(last, to, source_log::batch_members::all);
  return found && found->first <= m.offset;
}

/// Sends the target's last batch again. The node refuses other bytes under a known number, so its
/// confirm proves that this log is the one that was copied.
partition_copier::proof partition_copier::compare_last_batch(std::uint32_t to) {
  const auto& last = lanes_[to].last;
  if (last.messages == 0)
    throw client_error{{ec::too_old_to_know, "the target's " + partition_text(job_.to.name, to) +
                                                 " has not confirmed its last batch"}};
  if (!log_.has(message_offset{end_of(last).value - 1})) {
    // The group has settled it. If that was an ack, an earlier run has compared this log.
    const auto group = log_.group();
    return group.rolled_back + group.dead == 0 && !has_discarded(group) ? proof::complete
                                                                        : proof::impossible;
  }
  using enum source_log::batch_members;
  for (const auto members : {all, unsettled}) {
    auto found = log_.rebuild(last, to, members);
    if (!found)
      continue;
    routed again;
    again[to].push_back(std::move(found->batch));
    if (send(std::move(again)))
      return proof::complete;
    (void)producer_->close(milliseconds{0}); // the refusal has ended it
    open_producer();
  }
  if (is_compacted(job_.from.kafka)) // which removes single acknowledged messages
    return proof::impossible;
  throw diverged(job_, partition_);
}

bool partition_copier::send(routed batches) {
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
    return true;
  const auto& why = *receipts->failed;
  if (why.code == ec::number_reused)
    return false;
  if (why.code == ec::fenced)
    throw client_error{{why.code, "Another `waybill copy` has taken over, with the same group."}};
  throw client_error{{why.code, "the target has not confirmed the messages from " +
                                    message_id(job_.from.name, partition_, read_.next) +
                                    " on: " + why.detail}};
}

} // namespace waybill::cli::copying
