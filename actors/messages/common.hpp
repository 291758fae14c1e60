// What all interfaces between actors share: failures, the empty answer, and alarms.
#pragma once

#include "actors/messages/atoms.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/serving/requests.hpp"
#include "storage/model/error.hpp"

#include <memory>

namespace waybill {

/// A failure as CAF carries it, and back. Errors of CAF's own: nobody answered, in time or before
/// they ended, is `timed_out`; nobody was there to be asked (an empty handle) is `stopping`; both
/// may be repeated. All others are `internal`, with CAF's words.
[[nodiscard]] caf::error to_error(const failure& why);
[[nodiscard]] failure to_failure(const caf::error& why);

/// A SINK OF ALARMS: told of each when it is raised and when it is over, one after the other; the
/// next one comes when it has answered.
using alarm_sink_actor = caf::typed_actor<caf::replies_to<atom::alarm, alarm_report>::with<done>>;
using alarm_news_ptr = std::shared_ptr<const alarm_news>;

} // namespace waybill
