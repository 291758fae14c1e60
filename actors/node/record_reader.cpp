// Records' timestamps are in no order, so a search scans the stretches that can hold a match.
#include "actors/node/record_reader.hpp"

#include "actors/node/browse_reader.hpp"
#include "actors/node/offset_log.hpp"
#include "actors/rules/delivery/sequence_table.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/kafka_header.hpp"

namespace waybill {

namespace {

struct time_scan {
  enum class goal : std::uint8_t { first, highest };

  const store& data;
  partition_id partition;
  std::chrono::steady_clock::time_point deadline;
  goal wanted;
  wall_time at_least;
  found_offset found{};

  [[nodiscard]] bool is_done() const { return found.offset && wanted == goal::first; }

  result<void> scan(const entry& e, const offset_range& within) {
    const auto body = decode_publish_body(e.body.view());
    if (!body)
      return body.error();
    if (highest_time_of(*body).value_or(e.stamped) < at_least)
      return {};
    const auto plain = plain_batch(e.body.slice(body->batch));
    const auto messages = plain ? read_batch(plain->view()) : plain.error();
    if (!messages)
      return messages.error();
    for (auto offset = e.first_offset; const auto& each : *messages) {
      const auto timestamp = kafka::timestamp_of(each, e.stamped);
      if (const wall_time time{milliseconds{timestamp}}; !is_done() && offset >= within.first &&
                                                         offset < within.end && time >= at_least &&
                                                         timestamp > found.timestamp) {
        found = {offset, timestamp};
        at_least = time;
      }
      offset = after(offset);
    }
    return {};
  }

  result<void> scan(const time_search::stretch& stretch) {
    constexpr std::uint64_t step_bytes = 256U << 10U;
    const auto first = first_since(data, partition, at_least - stretch.ahead_max);
    if (!first)
      return first.error();
    offset_range rest{std::max(*first, stretch.offsets.first), stretch.offsets.end};
    offset_log log{data, partition};
    while (rest.first < rest.end && !is_done()) {
      if (std::chrono::steady_clock::now() > deadline)
        return failure{ec::timed_out, "the search by time takes longer than "
                                      "storage.request-timeout allows; try again"};
      const auto read = log.read(rest.first, step_bytes);
      if (!read || read->empty())
        return read ? result<void>{} : read.error();
      for (const auto& e : *read)
        if (auto fine = is_publish(e.kind) && !is_done() ? scan(e, rest) : result<void>{}; !fine)
          return fine;
      rest.first = offsets_of(read->back()).end;
    }
    return {};
  }

  result<found_offset> run(const time_search& search) {
    for (const auto& each : search.stretches)
      if (!is_done() && each.highest_time >= at_least)
        if (const auto fine = scan(each); !fine)
          return fine.error();
    return found;
  }
};

} // namespace

result<std::vector<entry>> read_from(const store& data, partition_id partition, message_offset from,
                                     std::uint64_t bytes_max) {
  auto first = data.glance_at(partition, from);
  if (first && !*first) {
    const auto pin = data.pin();
    const auto later = data.first_message(partition, from);
    if (!later)
      return later.error();
    first = data.glance_at(partition, later->value_or(from));
  }
  if (!first)
    return first.error();
  auto& found = *first;
  if (!found)
    return std::vector<entry>{};
  if (found->body.size() >= bytes_max)
    return std::vector{*std::move(found)};
  auto all =
      data.read(partition, log_index{found->index.value + 1}, bytes_max - found->body.size());
  if (all)
    all->insert(all->begin(), *std::move(found));
  return all;
}

result<found_offset> find_record(const store& data, partition_id partition,
                                 const time_search& search,
                                 std::chrono::steady_clock::time_point deadline) {
  using enum time_scan::goal;
  if (search.query.what == offset_query::kind::time) {
    const wall_time time{milliseconds{std::max<std::int64_t>(search.query.timestamp, 0)}};
    return time_scan{data, partition, deadline, first, time}.run(search);
  }
  wall_time bound{};
  for (const auto& each : search.stretches)
    bound = std::max(bound, each.highest_time);
  auto found = time_scan{data, partition, deadline, first, bound}.run(search);
  if (!found || found->offset)
    return found;
  return time_scan{data, partition, deadline, highest, {}}.run(search); // that record is deleted
}

} // namespace waybill
