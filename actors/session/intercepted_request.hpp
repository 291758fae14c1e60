// Passes a batch that the node itself moves into another topic through that topic's interceptor, as
// a producer session does with a client's.
#pragma once

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "actors/session/interceptor_failures.hpp"
#include "actors/session/producer_checks.hpp"

namespace waybill {

/// The request with the interceptor's changes, or with its refusal.
[[nodiscard]] inline publish_request with_verdict(publish_request request,
                                                  const interception& answer,
                                                  const extension_slot& interceptor,
                                                  const std::string& topic, const limits& bounds) {
  if (answer.what == interception::verdict::reject)
    request.refused = rejected_by(interceptor, topic,
                                  cut_reason(answer.reason, bounds.delivery.reason_bytes_max));
  if (answer.what != interception::verdict::change)
    return request;
  auto body = decode_publish_body(request.body.view());
  WAYBILL_ASSERT(body);
  auto allowed = bounds.net; // the node's own headers do not count
  allowed.message_bytes_max += redrive_headers_bytes_max + death_headers_bytes_max;
  allowed.batch_bytes_max += redrive_headers_bytes_max + death_headers_bytes_max;
  const auto changed = changed_batch(body->batch, answer, batch_kind::plain, allowed);
  if (!changed) {
    request.refused = bad_change(interceptor, topic, changed.error());
    return request;
  }
  body->batch = *changed;
  body->sent = request.hash;
  request.body = encode_publish_body(*body);
  return request;
}

/// Calls `then`, perhaps at once, with the request that the partition's leader is to get. A refused
/// one goes there too, because it may repeat a batch that was taken before.
/// @pre the batch is valid and not compressed; `node` outlives `self`
template <class Self>
void intercept(Self* self, const node_context& node, const std::string& topic,
               std::uint32_t partition, const publish_request& request,
               const std::function<void(publish_request)>& then) {
  auto* const interceptor = node.extensions.interceptor_of(topic);
  if (interceptor == nullptr)
    return then(request);
  const auto refuse = [request, then](failure why) {
    auto refused = request;
    refused.refused = std::move(why);
    then(std::move(refused));
  };
  const auto body = decode_publish_body(request.body.view());
  WAYBILL_ASSERT(body);
  const auto batch = request.body.slice(body->batch);
  auto messages = read_batch(batch.view());
  WAYBILL_ASSERT(messages);
  const auto weight = parsed_weight(*messages) + batch.size();
  const auto offered = interceptor->in_hand.hold(
      std::make_shared<const offered_batch>(topic, partition, request.producer, batch,
                                            *std::move(messages)),
      weight);
  if (!offered)
    return refuse(interceptor_is_full(*interceptor, topic));
  const auto judge = interceptor->find<interceptor_actor>();
  if (!judge)
    return refuse(unjudged(*interceptor, topic, "is restarting"));
  self->request(judge, node.bounds.extensions.interceptor_timeout, atom::intercept_v, offered)
      .then(
          [self, &node, interceptor, topic, request, then](const interception& answer) {
            tell_late(*self, *interceptor, node.bounds, timeliness::in_time);
            then(with_verdict(request, answer, *interceptor, topic, node.bounds));
          },
          [self, &node, interceptor, topic, refuse](const caf::error& why) {
            if (why == caf::sec::request_timeout)
              tell_late(*self, *interceptor, node.bounds, timeliness::late);
            refuse(
                unjudged(*interceptor, topic, "did not answer (" + to_failure(why).detail + ")"));
          });
}

} // namespace waybill
