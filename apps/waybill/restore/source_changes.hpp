// How a standby's topics, users and AMQP records follow those of its source. No I/O.
#pragma once

#include "apps/waybill/restore/definitions.hpp"

#include <functional>

namespace waybill::cli::restoring {

/// A topic that the source has deleted stays so long, under another name, if it holds anything.
inline constexpr std::chrono::hours deleted_topic_retention{24};

/// The standby's definitions after it has read the source's. Topics that are no longer in the
/// result are to be deleted.
/// @param holds_messages whether the standby has unsettled messages or dead letters of a topic
/// @errors `not_allowed`: the source looks like another cluster, or one that has lost everything
[[nodiscard]] result<definitions>
follow_source(const definitions& own, definitions source, wall_time now,
              const std::function<bool(const known_topic&)>& holds_messages);

} // namespace waybill::cli::restoring
