// Where a subscription's messages come from: a consumer session, or a queue in this node's memory.
// The methods are those of `frontend::subscription`. On the loop.
#pragma once

#include "net/amqp/scope.hpp"

namespace waybill::amqp {

class message_source {
public:
  using done_callback = frontend::callback<result<void>>;

  virtual ~message_source() = default;
  [[nodiscard]] virtual bool is_open() const = 0;
  [[nodiscard]] virtual frontend::delivery_buffer& buffer() = 0;
  virtual void pop(const frontend::delivery_buffer::message_writer& write) = 0;
  virtual void settle(std::uint32_t partition, settle_request request,
                      frontend::callback<result<settle_outcome>> then) = 0;
  virtual void set_credit(std::uint32_t messages, std::uint64_t bytes, done_callback then) = 0;
  virtual void pause(done_callback then) = 0;
  virtual void take(frontend::callback<result<taken_message>> then) = 0;
  virtual void close(leaving how, done_callback then) = 0;
};

/// As `client_context::subscribe`. A queue of direct reply-to in memory begins and ends with its
/// source.
[[nodiscard]] std::unique_ptr<message_source>
open_source(client_scope& client, const queue_ptr& queue, subscribe_call request,
            frontend::subscription_options options, frontend::subscription_listener& listener,
            frontend::callback<result<subscription_info>> then);

} // namespace waybill::amqp
