// What a producer session refuses of a batch before it asks a leader.
#pragma once

#include "actors/context.hpp"
#include "actors/messages.hpp"
#include "actors/session/user_id_check.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

enum class batch_kind : std::uint8_t { plain, prepared };

/// The batch of a transaction's part looks like a plain one.
[[nodiscard]] batch_kind kind_of(const publish_request& request);

/// A compressed batch must meet the same limits as a plain one. The decompressed copy is dropped
/// when this returns. @param user as for `check_user_ids`
[[nodiscard]] inline result<checked_batch> check_sent(std::string_view batch, batch_kind kind,
                                                      const net_limits& limits,
                                                      std::string_view user) {
  const auto check = [&](std::string_view plain) -> result<checked_batch> {
    auto checked = check_batch(plain, {limits.batch_messages_max, limits.message_bytes_max});
    if (checked && kind == batch_kind::prepared)
      if (const auto named = check_prepared(plain); !named)
        return named.error();
    if (auto why = checked ? check_user_ids(plain, user) : std::nullopt)
      return *std::move(why);
    return checked;
  };
  if (!is_compressed(batch))
    return check(batch);
  const auto plain = decompress_batch(batch, limits.batch_bytes_max);
  return plain ? check(*plain) : plain.error();
}

[[nodiscard]] net_limits limits_of_session(const limits& all, std::string_view producer);
/// Checks the batch, and fills in what the request says of it, except its body.
[[nodiscard]] result<void> complete_request(publish_request& request, const shared_bytes& batch,
                                            const net_limits& limits,
                                            const open_producer_call& producer);
/// Likewise for a batch of Kafka's, which is replaced by its conversion. `request.previous` comes
/// with its append time, or 0. @param user as for `check_user_ids`
[[nodiscard]] result<void> convert_records(publish_request& request, shared_bytes& batch,
                                           const net_limits& limits, std::string_view user);
/// The batch with an interceptor's changes, which must meet the same limits.
[[nodiscard]] result<std::string> changed_batch(std::string_view plain, const interception& answer,
                                                batch_kind kind, const net_limits& limits);
/// The body of the request's entry. @param sent as in `publish_body`
[[nodiscard]] shared_bytes body_of(const open_producer_call& producer, const publish_request& r,
                                   shared_bytes batch, std::optional<hash128> sent);

/// Why a partition of a producer is not open.
[[nodiscard]] failure without_leader(const std::string& topic, std::uint32_t partition);
[[nodiscard]] failure without_answer(const std::string& topic, std::uint32_t partition);

/// Why no such producer can be opened; none: it can.
[[nodiscard]] std::optional<failure> bad_opening(const open_producer_call& request);

/// Why the topic takes no prepared batch; none: it does.
[[nodiscard]] inline std::optional<failure> bad_prepare(const std::string& topic,
                                                        durability confirms) {
  if (confirms == durability::local)
    return failure{ec::bad_argument,
                   "topic \"" + topic +
                       "\" confirms locally, so a failover could undo a decision: prepare messages "
                       "in a topic with replicated confirms"};
  return std::nullopt;
}

/// The memory that parsing adds to a batch. Even an empty batch takes room in a mailbox.
[[nodiscard]] inline std::uint64_t parsed_weight(const std::vector<message_view>& messages) {
  std::uint64_t weight = sizeof(offered_batch) + 256;
  for (const auto& each : messages)
    weight += sizeof each + each.headers.size() * sizeof each.headers.front();
  return weight;
}

/// @param unanswered the producer's earlier batches
[[nodiscard]] std::optional<failure>
beyond_limits(const shared_bytes& batch, std::size_t unanswered, const net_limits& limits);

[[nodiscard]] std::uint32_t first_count_of(const topic_view& topic);
/// Sets `pinned`, so that a caller who numbers its batches repeats them in the same partitions.
/// @returns why the opening has to be repeated
[[nodiscard]] std::optional<failure> pin_count(producer_info& answer,
                                               const open_producer_call& request);

} // namespace waybill
