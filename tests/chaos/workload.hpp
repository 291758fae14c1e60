// What a chaos run's load is made of: producers, consumers in three groups, and somebody who looks
// who leads. Each of these is a thread's work; all of them write down what they did and saw.
#pragma once

#include "net/client/client.hpp"
#include "tests/chaos/tally.hpp"

#include <atomic>
#include <cstdio>

namespace waybill::chaos {

struct load_options {
  std::vector<std::string> servers;
  std::string topic;
  std::uint32_t producers = 4;
  std::uint32_t rate = 1'700;          ///< messages a second, of all producers
  std::uint64_t unsettled_max = 5'000; ///< confirmed; beyond it producers wait for consumers
};

struct group_of_consumers {
  std::string_view name;
  std::uint32_t consumers;
  std::uint32_t attempts_max;
  milliseconds lease;
  bool is_ordered = false;
  /// Of a producer's numbers, every so many are refused at each attempt, or left lying at the first
  /// one until their lease runs out; 0: none.
  std::uint64_t refused_each = 0, left_each = 0;
  /// So often the second consumer is closed, and another one opened; 0: never.
  milliseconds reopened_each{0};
};
/// One in which leases run out and consumers come and go, but faults are no reason to give a
/// message up; one in which they are soon; and one that wants each key's messages in order.
constexpr std::array<group_of_consumers, groups> all_groups{{
    {.name = "billing",
     .consumers = 2,
     .attempts_max = 1'000,
     .lease = milliseconds{5'000},
     .left_each = 500,
     .reopened_each = milliseconds{12'000}},
    {.name = "shipping",
     .consumers = 1,
     .attempts_max = 6,
     .lease = milliseconds{30'000},
     .refused_each = 1'000},
    {.name = "tracking",
     .consumers = 2,
     .attempts_max = 1'000,
     .lease = milliseconds{15'000},
     .is_ordered = true,
     .reopened_each = milliseconds{20'000}},
}};
constexpr milliseconds redelivery_delay{200}, redelivery_delay_max{2'000};

/// What messages say: their own number, and a line of a file.
class bodies {
public:
  /// @param lines not empty
  explicit bodies(std::vector<std::string> lines) : lines_{std::move(lines)} {}
  /// No two are alike.
  [[nodiscard]] std::string of(const own_number& own) const;
  /// Nothing if nobody sent this.
  [[nodiscard]] std::optional<own_number> read(const std::string& body) const;

private:
  const std::vector<std::string> lines_;
};

struct workload {
  const load_options options;
  const bodies texts;
  history_writer& story;
  tally& counts;
  std::FILE* receipts; ///< gets a line for each confirmed message
  std::atomic<bool> producers_over{false}, consumers_over{false};
};

/// A client that begins at another server than the others do.
[[nodiscard]] client depot_of(const load_options& o, const std::string& name, std::size_t first);

/// Until `producers_over`, and everything is confirmed or given up.
void produce(workload& work, std::uint32_t who);
/// Until `consumers_over`.
void consume(workload& work, std::uint32_t group, std::uint32_t who);
/// Until `consumers_over`: what all nodes say of the topic's leaders.
void watch_leaders(workload& work);

} // namespace waybill::chaos
