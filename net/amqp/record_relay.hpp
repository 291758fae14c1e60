// The actor between the coordinator and the gateway's loop: it follows the AMQP records, and
// carries requests. News and answers reach the loop in the order in which the coordinator gave
// them.
#pragma once

#include "actors/context.hpp"

#include <functional>

namespace waybill::amqp {

/// One request to the coordinator, or to the node's store.
struct record_errand {
  enum class kind : std::uint8_t { get, put, flush, store };
  kind what = kind::get;
  std::string key{};
  versioned_record over{}; ///< for `put`: the version to write over, and the value
  milliseconds patience{};
  record_list lines{}; ///< for `store`
  /// Called once, on the relay's thread. `flush` and `store` answer an empty record.
  std::function<void(result<versioned_record>)> then{};
};
using errand_ptr = std::shared_ptr<const record_errand>;

enum class news_kind : std::uint8_t {
  changes,
  everything, ///< records that the news does not name are gone
  interrupted ///< names none: the coordinator is away, and may come back with other records
};
/// Called on the relay's thread.
using record_news = std::function<void(versioned_list, news_kind)>;

/// A `tick` has it find a coordinator that was started again. It ends with an exit message.
using record_relay_actor =
    record_follower_actor::extend<caf::reacts_to<errand_ptr>, caf::reacts_to<atom::tick>>;
[[nodiscard]] record_relay_actor spawn_record_relay(caf::actor_system& system, record_news told);

} // namespace waybill::amqp

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::amqp::errand_ptr)
