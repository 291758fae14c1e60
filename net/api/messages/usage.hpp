// What the RPC server does for its clients, for requests that go past it: grants, the access log,
// and a user's bytes a second.
#pragma once

#include "net/api/call.hpp"

#include <set>

namespace waybill::api {

/// Any thread.
class usage {
public:
  /// Each topic or group that a user with a name uses from an address has a line in the access
  /// log, every ten minutes; so has a refusal. @throws problem `not_allowed`
  void admit(const call& c, const need& what);

private:
  [[nodiscard]] bool is_news(const std::string& line);

  std::mutex guard_;
  std::set<std::string> noted_;
  std::chrono::steady_clock::time_point noted_since_;
};

/// @returns how long the receipts have to wait
[[nodiscard]] milliseconds charge_published(const call& c, std::uint64_t bytes);
/// @returns how long the user's next delivery has to wait
milliseconds charge_delivered(const call& c, std::uint64_t bytes);

} // namespace waybill::api
