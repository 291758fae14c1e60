// Measures the figures. Each checks that as many messages arrived as it has counted.
#include "tests/ends/bench/figures.hpp"

#include "net/ends/inbox.hpp"
#include "net/ends/outbox.hpp"

#include <algorithm>
#include <cmath>
#include <random>
#include <thread>

namespace waybill::ends_bench {

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr std::size_t small_bytes = 100, large_bytes = 1'024;
constexpr double full_table_rows_per_second = 40'000;
constexpr milliseconds patience = 60s;

/// A topic of one partition, and empty tables, for one measurement.
class fresh_topic {
public:
  explicit fresh_topic(const bench& b) : depot_{b.depot} {
    static int made = 0;
    name = "bench-" + std::to_string(++made);
    depot_.create_topic(name, 1);
    b.db.plain->clear();
  }
  /// Deletes the topic. @throws std::runtime_error it had another number of messages
  void end_with(std::int64_t messages) const {
    const auto found = depot_.describe_topic(name).partitions.at(0).next_offset.value;
    if (found != static_cast<std::uint64_t>(messages))
      throw std::runtime_error{"The topic has " + std::to_string(found) + " messages instead of " +
                               std::to_string(messages) + "."};
    depot_.delete_topic(name);
  }
  std::string name;

private:
  client& depot_;
};

outgoing_message numbered(std::int64_t number, std::size_t bytes = small_bytes) {
  return {.key = std::to_string(number), .body = std::string(bytes, 'x')};
}

double rate_since(steady::time_point began, std::int64_t count) {
  return static_cast<double>(count) / seconds{steady::now() - began}.count();
}

using statements = std::function<void(std::int64_t number)>;

/// Commits `together` numbers at a time for the bench's span. @returns how many numbers
std::int64_t keep_committing(const bench& b, std::uint32_t together, const statements& each,
                             const std::function<void()>& after_commit = {}) {
  std::int64_t count = 0;
  for (const auto end = steady::now() + b.span; steady::now() < end;) {
    b.db.plain->begin();
    for (std::uint32_t i = 0; i < together; ++i)
      each(count++);
    b.db.plain->commit();
    if (after_commit)
      after_commit();
  }
  return count;
}

double plain_rate(const bench& b, std::uint32_t together, const statements& each) {
  b.db.plain->clear();
  const auto began = steady::now();
  return rate_since(began, keep_committing(b, together, each));
}

double bare_rate(const bench& b, std::uint32_t together) {
  return plain_rate(b, together, [&](std::int64_t n) { b.db.plain->insert_order(n); });
}

outbox_options quiet() {
  return {.log = [](const std::string&) {}};
}

void drain(outbox& relay) {
  if (const auto left = relay.flush(patience); left.waiting + left.held > 0)
    throw std::runtime_error{"The relay has not sent all rows within a minute."};
}

/// Sends one message, so that the relay has its lease and its producer before the clock starts.
void warm_up(outbox& relay, const fresh_topic& topic) {
  relay.send(topic.name, numbered(-1));
  drain(relay);
}

/// @returns messages a second
double publish(client& depot, const fresh_topic& topic, std::int64_t count, std::size_t bytes) {
  auto sender = depot.producer(topic.name);
  const auto began = steady::now();
  for (std::int64_t n = 0; n < count; ++n)
    sender.send_async(numbered(n, bytes), [](const auto&, const auto&) {});
  sender.flush();
  return rate_since(began, count);
}

} // namespace

double percentile(std::vector<double> values, double share) {
  std::ranges::sort(values);
  const double place = share * static_cast<double>(values.size() - 1);
  const auto below = static_cast<std::size_t>(place);
  return std::lerp(values[below], values[std::min(below + 1, values.size() - 1)],
                   place - std::floor(place));
}

sample through_outbox(const bench& b, waking wakes) {
  auto& plain = *b.db.plain;
  sample found{{"bare", bare_rate(b, 1)}};
  found["own"] = plain_rate(b, 1, [&](std::int64_t n) {
    plain.insert_order(n);
    plain.insert_outbox_row("bench-0", numbered(n));
  });
  const fresh_topic topic{b};
  outbox relay{b.depot, b.db.for_library, quiet()};
  warm_up(relay, topic);
  const auto order_with_message = [&](std::int64_t n) {
    plain.insert_order(n);
    plain.put(topic.name, numbered(n));
  };
  const auto began = steady::now();
  const auto count = keep_committing(b, 1, order_with_message, [&] {
    if (wakes == waking::after_each_commit)
      relay.wake();
  });
  drain(relay);
  found["waybill"] = rate_since(began, count);
  topic.end_with(count + 1);
  return found;
}

sample through_inbox(const bench& b, std::uint32_t together) {
  sample found{{"bare", bare_rate(b, together)}};
  found["own"] = plain_rate(b, together, [&](std::int64_t n) {
    b.db.plain->insert_inbox_row(n);
    b.db.plain->insert_order(n);
  });
  const fresh_topic topic{b};
  const auto count = 1 + static_cast<std::int64_t>(found["own"] * b.span.count());
  publish(b.depot, topic, count, small_bytes);
  const std::string statement = order_statement;
  std::int64_t worked = 0;
  steady::time_point began;
  const auto work = [&](const message&, any_step& step) {
    if (worked == 0)
      began = steady::now();
    step.sql().run(statement, {worked++});
  };
  consume_once(b.depot, topic.name, "bench", b.db.for_library, work,
               {.consume = {.idle_exit = patience, .messages_max = count}, .together = together});
  found["waybill"] = rate_since(began, count);
  topic.end_with(worked);
  return found;
}

sample send_from_threads(const bench& b, std::uint32_t threads) {
  const auto row = [&](std::int64_t n) { b.db.plain->insert_outbox_row("bench-0", numbered(n)); };
  sample found{{"own", plain_rate(b, 1, row)}};
  if (threads > 1)
    found["grouped"] = plain_rate(b, threads, row);
  const fresh_topic topic{b};
  outbox till{b.depot, b.db.for_library, quiet()};
  warm_up(till, topic);
  std::atomic<std::int64_t> count = 0;
  const auto began = steady::now();
  std::vector<std::future<void>> senders;
  senders.reserve(threads);
  for (std::uint32_t i = 0; i < threads; ++i)
    senders.push_back(std::async(std::launch::async, [&] {
      while (steady::now() < began + b.span)
        till.send(topic.name, numbered(count++));
    }));
  for (auto& each : senders)
    each.get();
  found["waybill"] = rate_since(began, count);
  drain(till);
  topic.end_with(count + 1);
  return found;
}

sample relay_full_table(const bench& b) {
  const auto count = static_cast<std::int64_t>(full_table_rows_per_second * b.span.count());
  const fresh_topic direct{b};
  sample found{{"producer", publish(b.depot, direct, count, large_bytes)}};
  direct.end_with(count);
  const fresh_topic topic{b};
  b.db.plain->begin();
  for (std::int64_t n = 0; n < count; ++n)
    b.db.plain->insert_outbox_row(topic.name, numbered(n, large_bytes));
  b.db.plain->commit();
  const auto began = steady::now();
  outbox relay{b.depot, b.db.for_library, quiet()};
  drain(relay);
  found["waybill"] = rate_since(began, count);
  topic.end_with(count);
  return found;
}

sample commit_to_delivery(const bench& b, waking wakes) {
  const auto count = static_cast<std::size_t>(200 * b.span.count());
  const fresh_topic topic{b};
  outbox relay{b.depot, b.db.for_library, quiet()};
  warm_up(relay, topic);
  auto reader = b.depot.subscribe(topic.name, "bench");
  const auto receive = [&reader] {
    const auto m = reader.next(patience);
    if (!m)
      throw std::runtime_error{"A message has not arrived within a minute."};
    const auto now = steady::now();
    reader.ack(*m);
    return std::pair{std::stol(m->key()), now};
  };
  receive(); // the message of the warming up
  std::vector<steady::time_point> committed(count), delivered(count);
  auto receiving = std::async(std::launch::async, [&] {
    for (std::size_t i = 0; i < count; ++i) {
      const auto [number, when] = receive();
      delivered.at(static_cast<std::size_t>(number)) = when;
    }
  });
  std::minstd_rand dice{std::random_device{}()};
  for (std::size_t n = 0; n < count; ++n) {
    std::this_thread::sleep_for(std::chrono::microseconds{dice() % 20'000});
    b.db.plain->begin();
    b.db.plain->put(topic.name, numbered(static_cast<std::int64_t>(n)));
    b.db.plain->commit();
    committed[n] = steady::now();
    if (wakes == waking::after_each_commit)
      relay.wake();
  }
  receiving.get();
  reader.close();
  drain(relay);
  topic.end_with(static_cast<std::int64_t>(count) + 1);
  std::vector<double> spans_ms(count);
  for (std::size_t n = 0; n < count; ++n)
    spans_ms[n] = 1'000 * seconds{delivered[n] - committed[n]}.count();
  return {{"p50_ms", percentile(spans_ms, 0.5)}, {"p99_ms", percentile(spans_ms, 0.99)}};
}

} // namespace waybill::ends_bench
