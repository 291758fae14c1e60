// Opens a producer for each lane, sends its batches, and opens it anew after any trouble.
#include "net/amqp/publisher.hpp"

#include "storage/model/assert.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds writer_idle_max{60'000};
constexpr milliseconds reopen_first{2}, reopen_max{200};

} // namespace

class publisher::writer final : private session_listener {
public:
  writer(publisher& of, queue_ptr queue, std::uint32_t partition)
      : owner_{of}, bridge_{of.bridge_}, queue_{std::move(queue)}, partition_{partition},
        lane_{bridge_.node().bounds.net}, memory_{memory_account{
                                              bridge_.node().figures->memory->batches}} {}
  ~writer() { drop_session(); }
  writer(const writer&) = delete;
  writer& operator=(const writer&) = delete;

  void add(lane_message what) {
    used_at_ = bridge_.on().now();
    lane_.add(std::move(what));
    flush_soon();
  }

  void flush() {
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
      WAYBILL_ASSERT(session_); // a lane is open only while its session is
      const auto call = bridge_.expect(std::bind_front(&writer::answered, this, next->number),
                                       session_.address(), milliseconds::max());
      calls_[next->number] = call;
      caf::anon_send(session_, atom::publish_v, call, partition_, next->number, next->previous,
                     next->batch);
    }
    is_starved_ = is_denied && memory_.bytes() == 0; // else its next answer brings it here again
    if (is_starved_ && !std::exchange(is_in_line_, true))
      owner_.starved_.emplace_back(queue_->topic_number, partition_);
  }

  /// For the first of the writers that wait for memory. @returns false: it has to wait on
  bool take_turn() {
    flush();
    is_in_line_ = is_starved_;
    return !is_starved_;
  }

  /// @returns false: the writer is not needed any more
  bool tick(milliseconds now) {
    if (lane_.is_idle())
      return opening_.is_running() || (lane_.is_open() && now - used_at_ < writer_idle_max);
    lane_.expire(now, {ec::timed_out,
                       queue_->topic + " did not accept the message within amqp.confirm-timeout" +
                           trouble_});
    if (!lane_.is_open() && session_)
      broke();
    return true;
  }

private:
  void flush_soon() {
    if (!std::exchange(is_due_, true))
      owner_.flush_soon({queue_->topic_number, partition_});
  }

  void drop_session() {
    for (const auto& [number, call] : std::exchange(calls_, {}))
      bridge_.forget(call);
    lane_.close();
    memory_.resize(0);
    if (const auto gone = std::exchange(session_, producer_session_actor{})) {
      bridge_.unwatch(gone.address());
      caf::anon_send(gone, atom::vanished_v);
    }
  }

  void broke() {
    drop_session();
    flush_soon();
  }

  void note_trouble(const failure& why) {
    trouble_ = ": " + why.detail;
    lacks_topic_ = why.code == ec::unknown_topic;
    // A batch that the partition has refused is halved, and its halves need not wait.
    if ((retry_can_help(why.code) && !is_timed_limit(why)) || lacks_topic_ || calls_.contains({}))
      pause_ = std::clamp(pause_ * 2, reopen_first, reopen_max);
  }

  void ended(const failure& why) override {
    note_trouble(why);
    broke();
  }

  void answered(batch_number number, const client_answer& what) {
    calls_.erase(number);
    const auto& why = failure_in(what) ? *failure_in(what) : std::get<publish_outcome>(what).why;
    if (why.code == ec::none)
      bridge_.counts().stored += std::get<publish_outcome>(what).messages;
    lane_.answered(number, why);
    memory_.resize(lane_.serialised_bytes());
    if (why.code != ec::none)
      return ended(why);
    pause_ = {};
    trouble_.clear();
    flush_soon();
  }

  /// The session is watched before anything else that it says is heard.
  void opened(const pending<bool>& then, const client_answer& what) {
    then.give(true);
    const auto* const found = std::get_if<opened_producer>(&what);
    if (!found)
      return note_trouble(*failure_in(what));
    session_ = found->session;
    bridge_.watch(session_.address(), *this);
    const auto& there = found->partitions[partition_];
    if (there.why.code != ec::none)
      return ended(there.why);
    calls_.clear();
    lane_.opened(there.last.number);
    flush_soon();
  }

  task<> open() {
    const open_producer_call call{.topic = queue_->topic,
                                  .name = owner_.name_,
                                  .instance = bridge_.node().process.value | 1,
                                  .take_over = true,
                                  .id = queue_->topic_number,
                                  .partitions = {partition_},
                                  .named = naming::chosen};
    while (!lane_.is_open() && !lane_.is_idle()) {
      bool has_gone = false;
      const bool lacked_topic = std::exchange(lacks_topic_, false);
      if (lacked_topic)
        has_gone = co_await owner_.queues_.is_gone(queue_);
      if (has_gone) {
        owner_.abandon(queue_, lane_.take_all());
        co_return;
      }
      result<void> is_there;
      if (lacked_topic)
        is_there = co_await owner_.queues_.check_not_lost(queue_);
      if (!is_there && is_there.error().code == ec::partition_offline) {
        lane_.expire(milliseconds::max(), is_there.error());
        co_return;
      }
      if (pause_.count() > 0)
        co_await bridge_.sleep(pause_);
      const pending<bool> answer{bridge_.on()};
      calls_[{}] = bridge_.ask_supervisor(std::bind_front(&writer::opened, this, answer),
                                          atom::open_v, call);
      co_await answer;
    }
  }

  publisher& owner_;
  bridge& bridge_;
  const queue_ptr queue_;
  const std::uint32_t partition_;
  publish_lane lane_;
  memory_reservation memory_; ///< for the batches of `lane_`
  producer_session_actor session_;
  std::map<batch_number, call_id> calls_; ///< without an answer; number 0: the opening
  std::string trouble_;                   ///< the last one, for people
  bool lacks_topic_ = false, is_due_ = false;
  bool is_starved_ = false, is_in_line_ = false;
  milliseconds pause_{}, used_at_{};
  task<> opening_;
};

publisher::publisher(bridge& over, catalog& records, queue_desk& queues)
    : bridge_{over}, records_{records}, queues_{queues}, name_{producer_of(over.node().node)} {}

publisher::~publisher() = default;

void publisher::send(const queue_ptr& to, std::uint32_t partition, lane_message what) {
  auto& found = writers_[{to->topic_number, partition}];
  if (!found)
    found = std::make_unique<writer>(*this, to, partition);
  what.deadline = bridge_.deadline();
  found->add(std::move(what));
}

void publisher::flush_soon(const place& which) {
  if (due_.empty())
    bridge_.on().later([this] { flush(); });
  due_.push_back(which);
}

void publisher::feed_starved() {
  for (; !starved_.empty(); starved_.pop_front())
    if (const auto found = writers_.find(starved_.front());
        found != writers_.end() && !found->second->take_turn())
      return;
}

void publisher::flush() {
  feed_starved();
  for (const auto& which : std::exchange(due_, {}))
    if (const auto found = writers_.find(which); found != writers_.end())
      found->second->flush();
}

void publisher::tick() {
  const auto now = bridge_.on().now();
  std::erase_if(writers_, [now](const auto& each) { return !each.second->tick(now); });
  feed_starved();
}

/// This node may have routed by an old view while the queue was declared anew elsewhere. The new
/// queue then gets the messages, since their publisher may have seen it declared.
void publisher::abandon(const queue_ptr& queue, std::vector<lane_message> messages) {
  const auto next = records_.view().queue_of_topic(queue->topic);
  const bool has_successor =
      next && next->stage == queue_stage::ready && next->topic_number != queue->topic_number;
  topics_.erase(queue->topic);
  for (auto& each : messages)
    if (has_successor)
      send(next, 0, std::move(each));
    else if (queue->is_declared())
      each.waiter->queue_gone();
    else
      each.waiter->failed({ec::unknown_topic, "the topic " + queue->topic + " was deleted"});
}

const plain_topic* publisher::known_topic(std::string_view name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

task<result<void>> publisher::look_up(std::string topic) {
  queue_record found{.name = topic, .topic = topic, .stage = queue_stage::ready};
  const auto asked = std::make_shared<const queue_record>(found);
  const admin_call call = find_leaders_call{topic};
  const auto told = co_await queues_.ask(asked, call);
  if (const auto* const why = failure_in(told))
    co_return *why;
  const auto& view = *std::get<topic_ptr>(told);
  found.topic_number = view.id;
  if (topics_.size() >= bridge_.node().bounds.partitions.topics_max)
    topics_.clear(); // most have been deleted
  topics_[topic] = {std::make_shared<const queue_record>(std::move(found)),
                    static_cast<std::uint32_t>(view.partitions.size())};
  co_return result<void>{};
}

} // namespace waybill::amqp
