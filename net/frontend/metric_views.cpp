// A picture's topics and nodes are converted as those of an administrative call.
#include "net/frontend/metric_views.hpp"

#include "net/frontend/views.hpp"

namespace waybill::frontend {

topic_info to_model(const topic_label& from) {
  return to_model(topic_details{from.name,
                                from.id,
                                from.created,
                                from.retention,
                                from.confirms,
                                {},
                                from.replicas,
                                from.kafka});
}

node_info to_model(const node_status& from) {
  return to_model(node_view{from.name, from.record, from.reachable, {}, from.state});
}

} // namespace waybill::frontend
