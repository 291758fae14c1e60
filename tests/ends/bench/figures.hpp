// One round of each figure of the outbox and the inbox.
#pragma once

#include "tests/ends/bench/plain.hpp"

#include <map>

namespace waybill::ends_bench {

using seconds = std::chrono::duration<double>;

/// What a round works with. It leaves no topic behind.
struct bench {
  client& depot;
  subject& db;
  seconds span; ///< of each timed part, roughly
};

/// A round's numbers by their names. Messages a second: `waybill`; `own`, the same statements
/// without library, relay and broker; `bare`, those without the outbox's or the inbox's row;
/// `producer`, a plain producer. And `p50_ms`, `p99_ms`.
using sample = std::map<std::string, double>;

enum class waking : std::uint8_t { never, after_each_commit };

/// A transaction for each order and its message of 100 bytes, until all are confirmed.
sample through_outbox(const bench& b, waking wakes);
/// From the first handler until all acks are committed. The work is one insert.
sample through_inbox(const bench& b, std::uint32_t together);
/// Until the calls have returned, while the relay works. `own` is one thread that commits each row;
/// `grouped` commits as many rows at once as there are threads.
sample send_from_threads(const bench& b, std::uint32_t threads);
/// Messages of 1 KiB, from the relay's start until all are confirmed and their rows deleted.
sample relay_full_table(const bench& b);
/// From a commit's return to the consumer, with commits 0 to 20 ms apart.
sample commit_to_delivery(const bench& b, waking wakes);

/// The value that the given share, 0 to 1, of the values does not exceed. @pre there are values
[[nodiscard]] double percentile(std::vector<double> values, double share);

} // namespace waybill::ends_bench
