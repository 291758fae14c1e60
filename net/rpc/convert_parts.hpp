// Helpers for conversions to the contract's structs. For convert*.cpp alone.
#pragma once

#include "net/rpc/convert.hpp"

#include <string>
#include <string_view>

namespace waybill::rpc {

inline kj::StringPtr text(const std::string& from) { return {from.data(), from.size()}; }
/// @pre `from` is a literal
inline kj::StringPtr text(std::string_view from) { return {from.data(), from.size()}; }

inline capnp::Data::Reader data_of(std::string_view from) {
  return {reinterpret_cast<const kj::byte*>(from.data()), from.size()};
}

inline std::int64_t millis(wall_time from) { return from.time_since_epoch().count(); }

constexpr std::string_view name_of(failed_because why) {
  switch (why) {
  case failed_because::nack:
    return "nack";
  case failed_because::lease_expired:
    return "lease-expired";
  case failed_because::disconnected:
    return "disconnected";
  case failed_because::leader_changed:
    return "leader-changed";
  case failed_because::expired:
    return "expired";
  }
  return "unknown";
}

/// convert_groups.cpp
void put_backlog(wire::TopicInfo::Builder to, const topic_details& from);

/// The answer that a call expects, or null after its error was written.
template <class Expected, class Builder>
const Expected* expect(Builder& to, const client_answer& from) {
  if (const auto* found = std::get_if<Expected>(&from))
    return found;
  const auto* why = std::get_if<failure>(&from);
  write(to.initError(),
        why ? *why : failure{ec::internal, "the node's response does not match the request"});
  return nullptr;
}

} // namespace waybill::rpc
