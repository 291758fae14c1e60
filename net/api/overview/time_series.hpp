// The history of a group, a topic, a node and the cluster. Source: docs/console.md.
#pragma once

#include "net/api/endpoint.hpp"

namespace waybill::api {

[[nodiscard]] reply series_of_group(call& c);
[[nodiscard]] reply series_of_topic(call& c);
/// Of the node that the path names, or else summed over all nodes.
[[nodiscard]] reply series_of_nodes(call& c);

} // namespace waybill::api
