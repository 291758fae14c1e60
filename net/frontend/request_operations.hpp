// The steps of the requests that `request_dispatcher` runs. On the loop.
#pragma once

#include "actors/admin/topic_requests.hpp"
#include "net/frontend/client_context.hpp"
#include "net/frontend/requests.hpp"

namespace waybill::frontend {

struct recent_topic;

/// What the requests on one loop share.
struct request_scope {
  loop& on;
  client_options options;
  const std::atomic<bool>& is_stopping;
  std::uint32_t next_partition = 0; ///< for messages that may go to any
  /// By login and topic. A timer of the loop owns each, and removes it.
  std::map<std::string, std::weak_ptr<recent_topic>> recent_topics{};
};

/// The first from `turn` on, round the topic; any, if none has a leader.
[[nodiscard]] std::uint32_t partition_with_leader(const resolved_topic& topic, std::uint32_t turn);

// `scope` outlives the tasks.
task<publish_report> run_publish(request_scope& scope, client_login login,
                                 request_to_publish request);
task<result<take_report>> run_take(request_scope& scope, client_login login,
                                   request_to_take request);
task<transact_report> run_transact(request_scope& scope, client_login login,
                                   request_to_transact request);

} // namespace waybill::frontend
