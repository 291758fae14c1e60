// Opens a producer for each lane, sends its batches, and opens it anew after any failure.
#include "net/frontend/appender.hpp"

#include "actors/figures/edge_counters.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/backoff.hpp"

namespace waybill::frontend {

namespace {

constexpr milliseconds writer_idle_max{60'000};
constexpr milliseconds retry_delay_first{2};

} // namespace

// ---- One partition ------------------------------------------------------------------------------

partition_writer::partition_writer(appender& owner, partition_id where, std::string topic,
                                   missing_topic_handler on_missing_topic)
    : owner_{owner}, where_{where}, topic_{std::move(topic)},
      on_missing_topic_{std::move(on_missing_topic)}, lane_{owner.loop_.node().bounds().net},
      memory_{memory_account{owner.loop_.node().memory().batches}} {}

partition_writer::~partition_writer() { drop_session(); }

void partition_writer::append(lane_message message) {
  used_at_ = owner_.loop_.now();
  const auto timeout = owner_.options_.message_timeout;
  message.deadline = timeout == milliseconds::max() ? timeout : used_at_ + timeout;
  lane_.add(std::move(message));
  flush_soon();
}

void partition_writer::flush_soon() {
  if (std::exchange(is_due_, true))
    return;
  if (owner_.due_.empty())
    owner_.loop_.later([&owner = owner_] { owner.flush(); });
  owner_.due_.push_back(where_);
}

void partition_writer::flush() {
  is_due_ = false;
  if (!lane_.is_open() && !lane_.is_idle() && !opening_.is_running()) {
    opening_ = open();
    opening_.start();
  }
  bool is_denied = false;
  const publish_lane::room_check has_room = [this, &is_denied](std::uint64_t bytes) {
    is_denied = !memory_.try_resize(bytes);
    return !is_denied;
  };
  while (const auto next = lane_.next(has_room)) {
    WAYBILL_ASSERT(session_->is_open()); // a lane is open only while its session is
    const lent_thread here{next->batch.size()};
    session_->publish(
        {where_.number, next->number, next->previous, next->batch},
        [this, number = next->number](session_answer&& answer) { answered(number, answer); });
  }
  is_starved_ = is_denied && memory_.bytes() == 0; // else its next answer brings it here again
  if (is_starved_ && !std::exchange(is_queued_, true))
    owner_.starved_.push_back(where_);
}

bool partition_writer::tick(milliseconds now) {
  if (lane_.is_idle())
    return opening_.is_running() || (lane_.is_open() && now - used_at_ < writer_idle_max);
  lane_.expire(now, {ec::timed_out, topic_ + " did not accept the message within " +
                                        owner_.options_.timeout_name +
                                        (last_error_.empty() ? "" : ": " + last_error_)});
  if (!lane_.is_open() && session_ && session_->is_open()) {
    drop_session();
    flush_soon();
  }
  return true;
}

void partition_writer::drop_session() {
  is_opening_ = false;
  lane_.close();
  memory_.resize(0);
  if (const auto gone = std::exchange(session_, nullptr))
    gone->abandon();
}

void partition_writer::note_error(const failure& why) {
  last_error_ = why.detail;
  lacks_topic_ = why.code == ec::unknown_topic;
  // A batch that the partition has refused is halved, and its halves need not wait.
  const bool is_limit = is_timed_limit(why) || why.code == ec::queue_full;
  if ((retry_can_help(why.code) && !is_limit) || lacks_topic_ || is_opening_)
    retry_delay_ = backoff{retry_delay_first, owner_.options_.retry_delay_max}.after(retry_delay_);
}

void partition_writer::ended(const failure& why) {
  note_error(why);
  drop_session();
  flush_soon();
}

void partition_writer::answered(batch_number number, const session_answer& answer) {
  const auto* const outcome = std::get_if<publish_outcome>(&answer);
  const auto& why = outcome ? outcome->why : std::get<failure>(answer);
  if (outcome && why.code == ec::none)
    owner_.counts_.stored += outcome->messages;
  lane_.answered(number, why,
                 outcome ? std::span{outcome->excess} : std::span<const std::uint32_t>{});
  memory_.resize(lane_.serialised_bytes());
  if (why.code != ec::none)
    return ended(why);
  retry_delay_ = {};
  last_error_.clear();
  flush_soon();
}

void partition_writer::opened(const session_answer& answer) {
  const auto* const found = std::get_if<producer_info>(&answer);
  if (!found)
    return note_error(std::get<failure>(answer));
  const auto& partition = found->partitions[where_.number];
  if (partition.why.code != ec::none)
    return ended(partition.why);
  is_opening_ = false;
  lane_.opened(partition.last.number);
  flush_soon();
}

task<> partition_writer::open() {
  auto& on = owner_.loop_;
  const open_producer_call request{.topic = topic_,
                                   .name = owner_.options_.producer,
                                   .instance = on.node().process().value | 1,
                                   .take_over = true,
                                   .id = where_.topic,
                                   .partitions = {where_.number},
                                   .named = owner_.options_.named};
  while (!lane_.is_open() && !lane_.is_idle()) {
    if (std::exchange(lacks_topic_, false))
      co_await on_missing_topic_(lane_);
    if (lane_.is_idle())
      co_return;
    if (retry_delay_.count() > 0)
      co_await on.sleep(retry_delay_);
    const pending<bool> finished{on};
    drop_session();
    is_opening_ = true;
    session_ = std::make_shared<session>(on, owner_.options_.calls,
                                         static_cast<session::listener&>(*this));
    session_->begin([this, finished](session_answer&& answer) {
      finished.give(true);
      opened(answer);
    });
    session_->open(request);
    co_await finished;
  }
}

// ---- All partitions -----------------------------------------------------------------------------

partition_writer* appender::find(partition_id where) const {
  const auto found = writers_.find(where);
  return found == writers_.end() ? nullptr : found->second.get();
}

partition_writer& appender::add(partition_id where, std::string topic,
                                partition_writer::missing_topic_handler on_missing_topic) {
  auto& made = writers_[where];
  WAYBILL_ASSERT(!made);
  made = std::make_unique<partition_writer>(*this, where, std::move(topic),
                                            std::move(on_missing_topic));
  return *made;
}

void appender::feed_starved() {
  for (; !starved_.empty(); starved_.pop_front())
    if (auto* const first = find(starved_.front())) {
      first->flush();
      first->is_queued_ = first->is_starved_;
      if (first->is_starved_)
        return;
    }
}

void appender::flush() {
  feed_starved();
  for (const auto& where : std::exchange(due_, {}))
    if (auto* const writer = find(where))
      writer->flush();
}

void appender::tick() {
  const auto now = loop_.now();
  std::erase_if(writers_, [now](const auto& each) { return !each.second->tick(now); });
  feed_starved();
}

void appender::report_counts(edge_protocol protocol) {
  if (counts_ != reported_)
    loop_.node().edges()->advance(protocol, std::exchange(reported_, counts_), counts_);
}

} // namespace waybill::frontend
