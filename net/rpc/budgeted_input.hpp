// Makes a native client's large calls wait for memory before they are read. They wait only for
// other calls to be read, never for a commit, so the connection's acks are not held up for long.
#pragma once

#include "storage/model/memory_pool.hpp"

#include <kj/async-io.h>
#include <kj/timer.h>

namespace waybill::rpc {

/// A read fails if its peer stalls in the middle of a large call while others wait for the memory.
/// `socket` and `timer` must outlive the result. On the loop.
[[nodiscard]] kj::Own<kj::AsyncInputStream>
budgeted_input(kj::AsyncInputStream& socket, kj::Timer& timer, std::shared_ptr<memory_pool> pool);

} // namespace waybill::rpc
