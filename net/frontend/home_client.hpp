// Finds the homes of transactions, and makes their requests in the node's name. On the loop.
#pragma once

#include "actors/admin/topic_requests.hpp"
#include "actors/rules/serving/transaction_requests.hpp"
#include "net/frontend/session.hpp"

namespace waybill::frontend {

class home_client {
public:
  explicit home_client(loop& on);

  enum class if_missing : std::uint8_t { create, fail };
  /// The topic of the homes, as of a moment ago.
  /// @errors with `fail`, `unknown_topic`; those of a creation
  [[nodiscard]] task<result<resolved_ptr>> topic(if_missing then);
  /// Without a name, any home with a leader will do, and those of this node come first.
  [[nodiscard]] partition_id choose(const resolved_topic& homes, std::string_view name);

  /// Asks a home, or a part's partition, once. The answer comes within ten seconds.
  [[nodiscard]] pending<result<transaction_response>> call(partition_id to,
                                                           transaction_request request);
  /// Likewise the home of the request's name, which is created if necessary.
  [[nodiscard]] task<result<transaction_response>> call_home(transaction_request request);

private:
  [[nodiscard]] pending<result<resolved_ptr>> resolve();

  loop& loop_;
  admin_client admin_;
  resolved_ptr recent_;
  milliseconds recent_until_{};
  std::uint32_t turn_ = 0;
};

} // namespace waybill::frontend
