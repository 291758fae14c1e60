// The calls of an admin session that backups and standbys make. Reads and notes need cluster
// version 10, because a leader of release 0.1.0 does not know them.
#pragma once

#include "actors/session/admin_calls.hpp"

namespace waybill {

void serve_backup_call(admin_calls& session, call_id call, const backup_call& request);

} // namespace waybill
