// Carries the messages of many clients into their partitions, with one producer session for each
// partition, so that they share one sync. It batches, numbers, reopens and repeats as
// `publish_lane` decides. It checks no grants. On the loop.
#pragma once

#include "actors/rules/delivery/publish_lane.hpp"
#include "net/frontend/session.hpp"
#include "storage/model/edge_counts.hpp"
#include "storage/model/memory_pool.hpp"

namespace waybill::frontend {

struct appender_options {
  std::string producer; ///< no other appender may use this name
  naming named = naming::chosen;
  call_timeout calls{};
  /// A message that is not committed by then fails with `timed_out`.
  milliseconds message_timeout = milliseconds::max();
  std::string timeout_name{}; ///< for that failure
  milliseconds retry_delay_max{200};
};

class appender;

class partition_writer final : private session::listener {
public:
  /// Decides what becomes of the lane's messages when no leader knows the topic. Those that it
  /// leaves in the lane are tried again.
  using missing_topic_handler = std::function<task<>(publish_lane&)>;

  /// For `appender::add`.
  partition_writer(appender& owner, partition_id where, std::string topic,
                   missing_topic_handler on_missing_topic);
  ~partition_writer();
  partition_writer(const partition_writer&) = delete;
  partition_writer& operator=(const partition_writer&) = delete;

  /// The message goes out with all others of this turn of the loop. Its deadline is set here.
  void append(lane_message message);
  /// Why the last attempt failed; empty: it did not.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }

private:
  friend class appender;
  void flush();
  void flush_soon();
  /// @returns false: the writer is not needed any more
  [[nodiscard]] bool tick(milliseconds now);
  [[nodiscard]] task<> open();
  void opened(const session_answer& answer);
  void answered(batch_number number, const session_answer& answer);
  void ended(const failure& why) override;
  void note_error(const failure& why);
  void drop_session();

  appender& owner_;
  const partition_id where_;
  const std::string topic_;
  const missing_topic_handler on_missing_topic_;
  publish_lane lane_;
  memory_reservation memory_; ///< for the batches of `lane_`
  std::shared_ptr<session> session_;
  std::string last_error_;
  bool is_opening_ = false, lacks_topic_ = false, is_due_ = false;
  bool is_starved_ = false, is_queued_ = false;
  milliseconds retry_delay_{}, used_at_{};
  task<> opening_;
};

class appender {
public:
  appender(loop& on, appender_options options) : loop_{on}, options_{std::move(options)} {}

  /// Null: there is none. A writer lives until a `tick` finds it idle.
  [[nodiscard]] partition_writer* find(partition_id where) const;
  /// @param where the topic's id is 0 for whichever topic has the name @pre `find` gives null
  [[nodiscard]] partition_writer& add(partition_id where, std::string topic,
                                      partition_writer::missing_topic_handler on_missing_topic);
  /// Gives up late messages, and closes idle producers. Call a few times a second.
  void tick();

  /// The appender counts `stored`, and its user the rest.
  [[nodiscard]] gateway_counts& counts() { return counts_; }
  /// Adds what was counted since the last call to the node's edge counts.
  /// @pre no batch is half counted
  void report_counts(edge_protocol protocol);

private:
  friend class partition_writer;
  void flush();
  void feed_starved();

  loop& loop_;
  const appender_options options_;
  gateway_counts counts_, reported_;
  std::vector<partition_id> due_;
  /// Writers that wait for memory for a batch, the longest first. A message to many partitions is
  /// serialised for a few of them at a time.
  std::deque<partition_id> starved_;
  std::map<partition_id, std::unique_ptr<partition_writer>> writers_;
};

} // namespace waybill::frontend
