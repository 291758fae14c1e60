// One random history of leases: clients bind, unbind and revoke while nodes hang, end, join, and
// lose their peers or the coordinator. No node may serve without a change that was answered.
#pragma once

#include "metadata_history.hpp"

namespace waybill::simulation {

/// @param trace gets a line for each event; may be null
[[nodiscard]] history_outcome run_lease_history(std::uint64_t seed, metadata_mistake planted,
                                                std::ostream* trace = nullptr);

} // namespace waybill::simulation
