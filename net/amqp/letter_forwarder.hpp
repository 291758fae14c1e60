// Sends a queue's dead letters on to its dead-letter exchange, and removes those that have expired
// or were rejected without one. On the first loop. Source: docs/amqp.md.
//
// A letter is removed only after every queue on its way has committed it. So none is lost. If this
// node ends between the two steps, the next leader's node sends it again.
#pragma once

#include "net/amqp/publisher.hpp"

#include <set>

namespace waybill::amqp {

class letter_forwarder {
public:
  /// Expired and rejected ones that no dead-letter exchange is owed.
  enum class unwanted_letters : std::uint8_t { removed, kept };
  letter_forwarder(bridge& over, catalog& records, publisher& out, unwanted_letters unwanted)
      : bridge_{over}, records_{records}, out_{out}, unwanted_{unwanted} {}

  /// The topics that have a letter already, so that a further try passes over them.
  using progress = std::shared_ptr<std::map<message_offset, std::set<std::string>>>;

  /// The first letter that should go on and could not.
  struct held_up {
    message_offset first;
    std::string reason;            ///< for people
    bool meets_full_queue = false; ///< some dead letter was refused by a length limit
    bool has_progress = false;     ///< others have gone on
  };
  /// Works through the letters from that offset on. @returns none: all have gone on
  [[nodiscard]] task<std::optional<held_up>> forward(queue_ptr queue, message_offset from,
                                                     progress reached);

private:
  struct page;
  class forwarded;
  class arrival;
  void send(const queue_record& queue, const dead_letter& letter, const std::shared_ptr<page>& of);
  [[nodiscard]] task<> look_up_topics(queue_ptr queue, letter_list letters);

  bridge& bridge_;
  catalog& records_;
  publisher& out_;
  const unwanted_letters unwanted_;
};

} // namespace waybill::amqp
