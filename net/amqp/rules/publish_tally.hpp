// The AMQP gateway's side of the edge counts, for one published message. The other side, `stored`,
// is counted from the partitions' answers, so a message that is lost between the two shows.
#pragma once

#include "storage/model/edge_counts.hpp"

namespace waybill::amqp {

class publish_tally {
public:
  /// `totals` must be there whenever a method is called.
  explicit publish_tally(gateway_counts& totals) : totals_{&totals} {}

  void routed(std::size_t queues) { queues_ = queues; }
  /// The gateway takes the message for stored in one of its queues.
  void stored() {
    ++stored_;
    ++totals_->unconfirmed;
  }
  void queue_deleted() { ++deleted_; }
  /// The message goes back to its publisher.
  void returned() { is_returned_ = true; }

  /// The publisher is told that the message is safe, or hears of no error.
  void confirmed() const {
    ++totals_->confirmed;
    totals_->unconfirmed -= stored_;
    if (is_returned_ && queues_ == deleted_) {
      ++totals_->returned;
    } else if (queues_ == 0) {
      ++totals_->unroutable;
    } else {
      totals_->fanout += queues_ - 1;
      totals_->queue_deleted += deleted_;
    }
  }

private:
  gateway_counts* totals_;
  std::uint64_t queues_ = 0, stored_ = 0, deleted_ = 0;
  bool is_returned_ = false;
};

} // namespace waybill::amqp
