// The records of queues that live in memory. A name that a client has chosen needs its record at
// once, to be unique. A generated name tells its node, so its record is written only before the
// first binding, or once the queue has lasted: most such queues never reach the coordinator.
#include "net/amqp/queue_desk.hpp"

#include "storage/amqp/arguments.hpp"

namespace waybill::amqp {

namespace {

/// From then on the other nodes list a queue with a generated name.
constexpr milliseconds recorded_after{1'000};
/// Changes of records that are under way for queues in memory, or for one connection's queues.
constexpr std::size_t changes_at_once = 64;

/// Keeps an id in the set until its task ends, or is cancelled.
class busy_mark {
public:
  busy_mark(std::set<entity_id>& all, entity_id queue, signal& ended)
      : all_{all}, queue_{queue}, ended_{ended} {
    all_.insert(queue_);
  }
  ~busy_mark() {
    all_.erase(queue_);
    ended_.notify();
  }
  busy_mark(const busy_mark&) = delete;
  busy_mark& operator=(const busy_mark&) = delete;

private:
  std::set<entity_id>& all_;
  const entity_id queue_;
  signal& ended_;
};

} // namespace

// ---- Creating -----------------------------------------------------------------------------------

task<result<queue_ptr>> queue_desk::create_generated(queue_record wish) {
  if (records_.view().find_vhost(wish.vhost) == entity_id{})
    co_return no_vhost(wish.vhost);
  if (auto why = refusal_in_memory())
    co_return *why;
  wish.stage = queue_stage::ready;
  records_.set_unrecorded(queue_key(wish.vhost, wish.name), to_text(wish));
  const auto queue = current(wish);
  memory_.open(queue);
  co_return queue;
}

/// The queue exists before its record, since another node may publish as soon as it has that. If
/// the write fails, `tick` closes it.
task<result<bool>> queue_desk::write_in_memory(queue_record wish) {
  while (memory_.find(wish.topic) && changing_.contains(memory_.find(wish.topic)->record()->id))
    co_await changed_.next(); // another client of this node declares the same name
  if (records_.view().find_queue(wish.vhost, wish.name))
    co_return false;
  if (auto why = refusal_in_memory())
    co_return *why;
  const busy_mark creating{changing_, wish.id, changed_};
  wish.stage = queue_stage::ready;
  wish.policy = records_.view().policy_for(wish);
  (void)read_terms(wish); // arguments and policy were each checked
  memory_.open(std::make_shared<const queue_record>(wish));
  auto written =
      co_await records_.write(queue_key(wish.vhost, wish.name), to_text(wish), write_wait::view);
  if (written && !*written)
    memory_.close(wish);
  co_return written;
}

std::optional<failure> queue_desk::refusal_in_memory() const {
  const auto most = bridge_.node().bounds().partitions.topics_max;
  if (memory_.declared_count() < most)
    return std::nullopt;
  return failure{ec::limit_reached, "this node has as many exclusive queues in memory as "
                                    "partitions.topics-max (" +
                                        std::to_string(most) + ") allows: delete some"};
}

task<result<void>> queue_desk::ensure_record(queue_ptr queue) {
  const auto key = queue_key(queue->vhost, queue->name);
  while (changing_.contains(queue->id))
    co_await changed_.next();
  const busy_mark recording{changing_, queue->id, changed_};
  for (const auto until = bridge_.deadline(); records_.is_unrecorded(key);) {
    if (bridge_.on().now() >= until)
      co_return catalog::out_of_step();
    const auto written = co_await records_.write(key, to_text(*queue), write_wait::view);
    if (!written)
      co_return written.error();
  }
  co_return result<void>{};
}

// ---- Life and end -------------------------------------------------------------------------------

task<queue_desk::life> queue_desk::life_of_queue(queue_ptr queue) {
  const auto& owner = *queue->owner;
  if (queue->in_memory && owner.process == bridge_.node().process() && !memory_.find(*queue))
    co_return life::dead;
  if (const auto peer = bridge_.node().peers().find(owner.node);
      queue->in_memory && peer.process == owner.process && (peer.has_ended || peer.is_up()))
    co_return peer.has_ended ? life::dead : life::alive;
  co_return co_await life_of(owner);
}

/// On another node only the record goes, and that node's `tick` follows it.
task<result<close_verdict>> queue_desk::remove_from_memory(queue_ptr queue, close_wish wish) {
  const bool is_here = queue->owner->process == bridge_.node().process();
  if (!is_here && (wish.if_empty || wish.if_unused_for))
    co_return close_verdict::in_use;
  if (const auto outcome = memory_.close(*queue, wish); outcome != close_verdict::closed)
    co_return outcome;
  while (changing_.contains(queue->id))
    co_await changed_.next();
  const auto key = queue_key(queue->vhost, queue->name);
  if (records_.is_unrecorded(key))
    records_.set_unrecorded(key, {});
  const auto forgotten = co_await forget(queue);
  if (!forgotten)
    co_return forgotten.error();
  co_return close_verdict::closed;
}

task<> queue_desk::retire_each(std::vector<queue_ptr>& left, std::vector<std::string>& gone,
                               signal& ended) {
  const close_wish anyway{.if_empty = false};
  while (!left.empty()) {
    const auto queue = left.back();
    left.pop_back();
    const auto removed = co_await retire(queue, anyway, removal_cause::no_owner);
    if (removed && *removed == close_verdict::closed)
      gone.push_back(queue->name);
  }
  ended.notify();
}

/// A queue in memory is gone once it is closed, so a client does not wait for many records.
task<std::vector<std::string>> queue_desk::retire_all(std::vector<queue_ptr> queues) {
  std::vector<std::string> gone;
  if (const auto unstored = std::ranges::stable_partition(
          queues, [](const queue_ptr& each) { return !each->in_memory; });
      unstored.size() > changes_at_once) {
    for (const auto& each : unstored) {
      memory_.close(*each);
      gone.push_back(each->name);
    }
    chores_.emplace_back(remove_records({unstored.begin(), unstored.end()})).start();
    queues.erase(unstored.begin(), unstored.end());
  }
  co_await retire_together(std::move(queues), gone);
  co_return gone;
}

/// The keeper finds those that are left.
task<> queue_desk::remove_records(std::vector<queue_ptr> closed) {
  std::vector<std::string> gone;
  co_await retire_together(std::move(closed), gone);
}

task<> queue_desk::retire_together(std::vector<queue_ptr> queues, std::vector<std::string>& gone) {
  signal ended{bridge_.on()};
  std::vector<task<>> workers;
  while (!queues.empty() && workers.size() < changes_at_once)
    workers.emplace_back(retire_each(queues, gone, ended)).start();
  while (std::ranges::any_of(workers, &task<>::is_running))
    co_await ended.next();
}

task<> queue_desk::record_later(queue_ptr queue) {
  (void)co_await ensure_record(queue); // the next tick tries again
}

void queue_desk::tick() {
  std::erase_if(chores_, [](const task<>& each) { return !each.is_running(); });
  std::uint64_t largest = 0;
  for (const auto& each : memory_.all()) {
    largest = std::max(largest, each->bytes());
    const auto before = each->record();
    const auto queue = before->is_declared() ? current(*before) : before;
    const bool is_changing = changing_.contains(before->id);
    if (queue)
      each->update(queue);
    else if (!is_changing)
      memory_.close(*before);
    if (!queue || !queue->is_declared() || is_changing || chores_.size() >= changes_at_once)
      continue;
    if (each->age() >= recorded_after &&
        records_.is_unrecorded(queue_key(queue->vhost, queue->name)))
      chores_.emplace_back(record_later(queue)).start();
  }
  memory_gauge_.look(memory_.used_bytes() + largest); // as `memory_queue::add` counts
}

} // namespace waybill::amqp
