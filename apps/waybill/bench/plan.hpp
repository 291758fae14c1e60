// The plan of a measurement: the workloads W1 to W4 of tests/peers, and their settings.
#pragma once

#include "apps/waybill/common/text.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace waybill::cli::bench {

enum class workload : std::uint8_t {
  publish,    ///< W1: one producer, a window of messages under way
  latency,    ///< W2: one message at a time
  end_to_end, ///< W3: W1 with a consumer that acknowledges beside it
  paced,      ///< W3 at a fixed rate
  fan_in,     ///< W4: several producers, a topic and a connection each
  filter      ///< a group with a tag filter passes over a backlog
};

/// The content of bodies.
enum class bodies : std::uint8_t {
  random, ///< bytes that no layer below can make smaller
  text    ///< lines as a log has them, no two bodies alike
};

struct plan {
  workload what = workload::publish;
  std::size_t size = 1'024;     ///< of a body, in bytes
  std::uint32_t window = 1'000; ///< messages of one producer without a confirm, at most
  std::uint32_t batch = 1'000;  ///< messages of one batch, at most
  std::uint32_t in_flight = 8;  ///< batches of one producer and partition without a confirm
  bodies made_of = bodies::random;
  int compress_level = 0;                  ///< of batches, with zstd; 0: not at all
  std::uint32_t partitions = 1;            ///< of each topic
  std::uint32_t producers = 1;             ///< each with a topic
  std::uint32_t idle = 0;                  ///< idle producer sessions that are kept open
  std::uint32_t prefetch = 1'000;          ///< messages that the consumer holds, at most
  std::uint32_t rate = 0;                  ///< messages a second; 0: as fast as it goes
  milliseconds linger{2};                  ///< how long a batch waits for more messages
  milliseconds warm_up{0};                 ///< uncounted publishing before the measurement
  milliseconds span{8'000};                ///< of publishing; messages under way are awaited
  std::uint64_t messages_min = 0;          ///< go on until so many were sent, 30 s at most
  std::optional<std::uint64_t> messages{}; ///< send so many instead, however long it takes
  bool is_transactional = false;           ///< a message is prepared, and counts when committed
};

/// In the workload `filter`, one message in so many has the tag that the group wants.
constexpr std::uint64_t matching_one_in = 100;
constexpr const char* matching_tag = "rare";

/// A workload's default plan: the one that tests/peers runs against other brokers.
[[nodiscard]] plan usual_plan(workload what);
[[nodiscard]] bool has_consumer(workload what) noexcept;
/// The name of the plan's rows: `W1-publish-1KiB`. Unusual settings are added: `…-window-4000`.
[[nodiscard]] std::string row_name(const plan& p);

/// How long a run goes on.
struct extent {
  milliseconds span{};
  std::uint64_t messages_min = 0;
  std::optional<std::uint64_t> messages{};
};
/// Whether to send another message, after `sent` messages in the time `passed`. With `messages`,
/// exactly so many are sent. Otherwise sending lasts for the span, and then until `messages_min` is
/// reached, for 30 s at most.
[[nodiscard]] bool goes_on(const extent& e, std::uint64_t sent, std::chrono::nanoseconds passed);
/// When a message is due at `rate` messages a second. The first one is due at once.
[[nodiscard]] std::chrono::nanoseconds due_after(std::uint64_t number, std::uint32_t rate);

/// A body begins with a number and a time if a reader will look for them.
constexpr std::size_t stamp_bytes = 16;

} // namespace waybill::cli::bench
