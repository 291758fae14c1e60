// The messages of many clients on their way into one partition: batches, their
// numbers, and repeats. Pure. Source: docs/amqp.md, docs/internals/delivery.md.
//
// Every trouble ends the same way: the producer is opened anew. That fences all earlier sends, and
// tells the last number that the partition has taken. Batches up to that number are sent again as
// they were, and get their first receipt. Later ones have not arrived, and are numbered anew. So no
// repeat inside the node doubles a message or changes the order.
//
// The disk keeps a batch until its last message is settled. So a batch ends where messages that are
// due soon meet messages that are due much later. Only a transaction may mix them.
#pragma once

#include "config/limits.hpp"
#include "storage/model/records_codec.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <span>

namespace waybill {

/// Hears once for each queue what became of a message, and owns its bytes. It must not call the
/// lane.
class publish_waiter {
public:
  virtual ~publish_waiter() = default;
  virtual void stored() = 0;
  /// The queue was deleted before it took the message, or with it.
  virtual void queue_gone() = 0;
  /// The message may or may not be in the queue.
  virtual void failed(const failure& why) = 0;
  /// The queue was full, and has stored the message as a dead letter.
  virtual void overflowed() { stored(); }
};

struct lane_message {
  std::shared_ptr<publish_waiter> waiter;
  message_view content;
  message_spans spans{};
  /// Messages of one transaction stay in one batch, as far as that can hold them. 0: of none.
  std::uint64_t transaction = 0;
  milliseconds deadline{}; ///< on the steady clock
};

/// At least the bytes that the message takes in a batch.
[[nodiscard]] std::uint64_t weight_in_batch(const message_view& message);
[[nodiscard]] bool is_timed(const lane_message& what);

/// The partition holds `delivery.timed-max` messages with a time. Unlike every other `overloaded`,
/// that does not pass by itself.
[[nodiscard]] bool is_timed_limit(const failure& why);

class publish_lane {
public:
  /// @param bounds outlive the lane
  explicit publish_lane(const net_limits& bounds) : bounds_{bounds} {}

  void add(lane_message what) { waiting_.push_back(std::move(what)); }
  [[nodiscard]] bool is_idle() const { return waiting_.empty() && batches_.empty(); }
  /// The producer is open, and nothing has gone wrong since.
  [[nodiscard]] bool is_open() const { return is_open_; }

  /// The producer was opened anew. @param last the highest number that the partition has of it
  void opened(batch_number last);
  /// The session is gone. No answer to an earlier send may be given to this lane afterwards.
  void close();
  /// About what the serialised batches take that the lane holds. A closed lane holds none.
  [[nodiscard]] std::uint64_t serialised_bytes() const;

  struct sending {
    batch_number number, previous;
    shared_bytes batch;
  };
  /// Whether `serialised_bytes` may grow to this.
  using room_check = std::function<bool(std::uint64_t)>;
  /// The next batch to send now; none: the lane is closed, empty, has enough under way, or no room.
  [[nodiscard]] std::optional<sending> next(const room_check& has_room = {});
  /// Any failure closes the lane. A batch that is refused for good is halved until the messages at
  /// fault stand alone, so that they fail no others. Messages beyond `delivery.timed-max` fail at
  /// once, and the others go on.
  /// @param excess as in `publish_outcome`: with `queue_full`, only these messages fail
  void answered(batch_number number, const failure& why,
                std::span<const std::uint32_t> excess = {});

  /// Fails what is past its deadline. Giving up a batch that was sent closes the lane.
  void expire(milliseconds now, const failure& why);
  /// Empties the lane, in order.
  [[nodiscard]] std::vector<lane_message> take_all();

private:
  struct batch {
    std::vector<lane_message> messages;
    shared_bytes bytes{};
    batch_number number{}; ///< 0: it has none under this opening
    bool is_under_way = false;
    bool is_cut_short = false; ///< by a message with another delay
    std::uint64_t weight = 0;  ///< at least the size of `bytes`, once it has them
  };
  [[nodiscard]] batch cut_waiting();
  /// @returns false: the batch is one message, or one transaction
  bool halve(std::deque<batch>::iterator which);
  void refuse_timed(std::deque<batch>::iterator which, const failure& why);
  void refuse_excess(std::deque<batch>::iterator which, const failure& why,
                     std::span<const std::uint32_t> excess);
  [[nodiscard]] bool may_send(std::deque<batch>::const_iterator next) const;

  const net_limits& bounds_;
  std::deque<lane_message> waiting_;
  std::deque<batch> batches_;
  batch_number last_;
  bool is_open_ = false;
  /// Messages with a time in one batch. Refusals lower it, to find how many the partition takes.
  std::uint64_t timed_most_ = bounds_.batch_messages_max;
};

} // namespace waybill
