// The acks of one channel that may have had no effect, because their leases had ended or no leader
// answered. `close-ok` must not follow while their messages can come again. On the loop.
#pragma once

#include "net/amqp/bridge.hpp"
#include "storage/amqp/records.hpp"
#include "storage/amqp/refusal.hpp"

namespace waybill {
struct topic_details;
}

namespace waybill::amqp {

class ignored_acks {
public:
  /// @param end above the offsets of the acks
  void note(const queue_record& queue, std::uint32_t partition, message_offset end);
  /// Asks the leaders whether the messages have been settled since, by any consumer.
  /// @pre no ack is under way
  [[nodiscard]] task<verdict> check(bridge& over) const;

private:
  struct place {
    std::string topic, group;
    topic_id id{}; ///< 0: whichever has the name
    std::uint32_t partition = 0;
    friend auto operator<=>(const place&, const place&) = default;
  };
  [[nodiscard]] static bool is_settled(const place& where, message_offset end,
                                       const result<topic_details>& described);

  std::map<place, message_offset> ends_;
};

} // namespace waybill::amqp
