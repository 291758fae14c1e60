// The native load of tests/peers/transactions, with messages of 1 KiB. It prints a row as
// `waybill bench --json` does.
// Usage: waybill-transaction-driver SERVERS SECONDS OUTPUT [INPUT]
// With INPUT: one `ack_and_publish` at a time. Otherwise four threads publish transactions of 1,000
// messages over four partitions.
#include "net/client/client.hpp"

#include <algorithm>
#include <atomic>
#include <iostream>
#include <random>
#include <thread>

namespace {

using steady = std::chrono::steady_clock;
using seconds = std::chrono::duration<double>;
using messages = std::vector<waybill::topic_message>;
constexpr std::uint32_t transaction_messages = 1'000, partitions = 4, in_flight = 4;

void check(const waybill::transaction_result& outcome) {
  if (!outcome.is_committed())
    throw waybill::client_error{outcome.why};
}

messages messages_for(const std::string& topic, std::size_t count) {
  messages all(count, {topic, {.body = std::string(1'024, ' ')}});
  std::minstd_rand random{std::random_device{}()};
  for (auto& each : all)
    std::ranges::generate(each.message.body, [&random] { return static_cast<char>(random()); });
  return all;
}

double messages_a_second(waybill::client& client, seconds duration, messages outputs) {
  for (std::uint32_t at = 0; at < outputs.size(); ++at)
    outputs[at].message.partition = at % partitions;
  check(client.publish_atomically(outputs));
  std::atomic<std::size_t> count = 0;
  const auto began = steady::now();
  std::vector<std::jthread> threads(in_flight);
  for (auto& each : threads)
    each = std::jthread{[&client, &outputs, &count, until = began + duration] {
      for (; steady::now() < until; count += outputs.size())
        check(client.publish_atomically(outputs));
    }};
  threads.clear();
  return static_cast<double>(count) / seconds{steady::now() - began}.count();
}

seconds median_latency(waybill::client& client, seconds duration, const messages& output,
                       const std::string& input) {
  const auto supply = messages_for(input, transaction_messages);
  auto from = client.subscribe(input, "driver");
  std::vector<seconds> latencies;
  for (const auto until = steady::now() + duration; latencies.empty() || steady::now() < until;) {
    if (latencies.size() % supply.size() == 0)
      check(client.publish_atomically(supply));
    const auto m = from.next(std::chrono::minutes{1}).value();
    const auto began = steady::now();
    check(from.ack_and_publish(m, output));
    latencies.emplace_back(steady::now() - began);
  }
  std::ranges::sort(latencies);
  return latencies[latencies.size() / 2];
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  waybill::client client{words.at(0)};
  const seconds duration{std::stod(words.at(1))};
  if (words.size() > 3)
    std::cout << R"({"p50_ms": )"
              << 1e3 *
                     median_latency(client, duration, messages_for(words[2], 1), words[3]).count();
  else
    std::cout << R"({"msgs_per_s": )"
              << messages_a_second(client, duration,
                                   messages_for(words.at(2), transaction_messages));
  std::cout << "}\n";
}
