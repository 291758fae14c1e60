// Keeps prepared messages within their two bounds.
#include "net/client/kept_messages.hpp"

#include "net/client/batch.hpp"

namespace waybill::client_parts {

void kept_messages::keep(const receipt& prepared, outgoing_message m) {
  const place at{prepared.partition, prepared.offset, prepared.entry};
  const auto bytes = bytes_of(m);
  const std::lock_guard lock{mutex_};
  if (!messages_.try_emplace(at, std::move(m)).second)
    return;
  bytes_ += bytes;
  order_.push_back(at);
  while (order_.size() > messages_max || bytes_ > bytes_max_) {
    remove(order_.front());
    order_.pop_front();
  }
}

std::optional<outgoing_message> kept_messages::take(const receipt& prepared) {
  const std::lock_guard lock{mutex_};
  return remove({prepared.partition, prepared.offset, prepared.entry});
}

std::optional<outgoing_message> kept_messages::remove(const place& at) {
  auto found = messages_.extract(at);
  if (found.empty())
    return std::nullopt;
  bytes_ -= bytes_of(found.mapped());
  return std::move(found.mapped());
}

} // namespace waybill::client_parts
