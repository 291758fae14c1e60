// Requests about topics that only the node's own protocols make. Plain values.
#pragma once

#include "net/model/request.hpp"
#include "storage/model/topic_settings.hpp"

namespace waybill {

/// A `topic_view` without its actors.
struct resolved_topic {
  struct partition {
    bool has_leader = false;
    bool is_led_here = false;
    bool out_of_service = false; ///< until a person has acted
    std::string node{};          ///< the leader's
    epoch leading{};
  };
  std::string name;
  topic_id id;
  retention_settings retention;
  std::uint32_t min_in_sync = 1;
  kafka_topic_options kafka{};
  std::shared_ptr<const topic_deletion> deletion{}; ///< null: it is not in the trash
  std::vector<partition> partitions{};
  count_history counts{};
  bool may_have_history = true;
};
using resolved_ptr = std::shared_ptr<const resolved_topic>;
using resolved_list = std::vector<resolved_ptr>;

} // namespace waybill

namespace waybill::model {

struct resolve_topic_request {
  WAYBILL_ANSWERED_BY(resolved_ptr);
  std::string topic;
  /// Not 0: this topic, under any name. `unknown_topic` then proves it deleted for good.
  topic_id id{};
};
/// All topics that the user may know. It asks no leader.
struct resolve_topics_request {
  WAYBILL_ANSWERED_BY(resolved_list);
};

} // namespace waybill::model
