// The duty of a container's first process, which inherits every orphan in the container.
#pragma once

namespace waybill::cli {

/// Does nothing unless this is process 1. Otherwise it forks, and returns only in the child. The
/// parent reaps orphans, forwards SIGINT and SIGTERM, and exits as the child does. A reaper within
/// one process would take the statuses that its other threads wait for.
/// @pre this process has no other thread
void fork_if_init_process();

} // namespace waybill::cli
