// From the parts of a `cluster_picture` to the public structs of net/model, for protocols, which
// know no actors. Any thread.
#pragma once

#include "actors/figures/cluster_picture.hpp"
#include "net/model/calls.hpp"

namespace waybill {

/// Without partitions and groups.
[[nodiscard]] topic_info to_model(const topic_label& from);
[[nodiscard]] partition_info to_model(const partition_view& from);
[[nodiscard]] partition_books to_model(const audited_partition& from);
[[nodiscard]] node_info to_model(const node_status& from);
[[nodiscard]] alarm_info to_model(const alarm_report& from);

} // namespace waybill
