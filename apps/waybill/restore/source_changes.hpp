// How a standby's topics, users and AMQP records follow those of its source. No I/O.
#pragma once

#include "apps/waybill/backup/cluster_source.hpp"
#include "apps/waybill/restore/definitions.hpp"

#include <functional>

namespace waybill::cli::restoring {

/// A topic that the source has neither in use nor in its trash may stay so long, under another
/// name.
inline constexpr std::chrono::hours deleted_topic_retention{24};

/// Raises the source's partition counts to the standby's, because its ZooKeeper may have been set
/// back. A lower count stands only if its nodes serve just as many, as after a restore.
void keep_partition_counts(const definitions& own, const std::vector<source_topic>& listed,
                           definitions& source);

/// The standby's definitions after it has read the source's. Topics that are no longer in the
/// result are to be deleted.
/// @param source with the deleted topics of its trash among `topics`
/// @param is_worth_keeping asked about a topic that the source no longer has
/// @errors `not_allowed`: the source looks like another cluster, or one that has lost everything
[[nodiscard]] result<definitions>
follow_source(const definitions& own, definitions source, wall_time now,
              const std::function<bool(const known_topic&)>& is_worth_keeping);

} // namespace waybill::cli::restoring
