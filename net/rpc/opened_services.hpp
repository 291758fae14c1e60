// The producers and subscriptions that a session opens for its client. Each needs a grant that was
// checked before, and ends with that grant. On the loop.
#pragma once

#include "net/rpc/connection.hpp"

namespace waybill::rpc {

[[nodiscard]] wire::Producer::Client serve_producer(std::shared_ptr<connection> over,
                                                    producer_session_actor session, const need& on);
[[nodiscard]] wire::Subscription::Client serve_subscription(std::shared_ptr<connection> over,
                                                            consumer_session_actor session,
                                                            subscription_id id, const need& on,
                                                            consumer_info consumer);

[[nodiscard]] inline failure too_many(const char* what, std::size_t most) {
  return {ec::bad_argument, "more than " + std::to_string(most) + " " + what + " in one call"};
}

} // namespace waybill::rpc
