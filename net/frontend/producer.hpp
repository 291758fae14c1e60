// An open producer of one client, whose batches the caller numbers. On the loop.
#pragma once

#include "net/frontend/client_session.hpp"

namespace waybill::frontend {

struct producer_options {
  call_timeout timeout{};
  /// The protocol has chosen the name, not the client. It may be a reserved one, and no user owns
  /// it.
  bool has_node_name = false;
  /// The protocol holds the batches' bytes in `node_memory::publishes` already.
  bool is_memory_reserved = false;
};

struct numbered_batch {
  std::uint32_t partition = 0;
  batch_number number, previous;
  shared_bytes bytes;          ///< `batch_with_room` saves a copy
  bool is_prepared = false;    ///< it names a transaction for each message
  std::uint32_t routed_by = 0; ///< as in `publish_request`
  bool is_probe = false; ///< its count is outdated, so it only looks for a duplicate, free of quota
};

/// Destroying it drops the pending callbacks. Their batches may still be committed.
class producer final : public client_session {
public:
  /// For `client_context::open_producer`.
  producer(std::shared_ptr<client_context> client, open_producer_call request,
           producer_options options, callback<result<producer_info>> then);
  ~producer();

  /// A user beyond its quota gets the answer later. The protocol adds its confirms to the edge
  /// counts, because only it knows what its client has sent.
  /// @param then gets the leader's verdict in `publish_outcome::why`, or else a failure of the
  /// node: `overloaded` at the memory bound, the session's refusal, or its end
  void publish(numbered_batch batch, callback<result<publish_outcome>> then);
  /// Earlier batches are answered first.
  void close(std::function<void()> then);

private:
  void ended(const failure& /*why*/) override { release(); }
  /// @param not_before for the quota, by the loop's clock
  [[nodiscard]] session::reply reply_to(callback<result<publish_outcome>>&& then,
                                        milliseconds not_before);

  const bool is_memory_reserved_, is_kafka_;
  /// The callbacks that wait for the quota end with it.
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

} // namespace waybill::frontend
