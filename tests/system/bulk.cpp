// Makes what is large between nodes, for slow_line_test.py: one entry, or a partition's state.
#include "net/client/client.hpp"

#include <CLI/CLI.hpp>

#include <iostream>

namespace {

using namespace std::chrono_literals;

constexpr std::size_t mebibyte = 1u << 20;
constexpr std::size_t framing_bytes = 1'024; ///< of a message in its batch, and more
constexpr std::size_t reason_bytes = 4'000;

/// One batch of so many MiB.
void publish_entry(waybill::client& depot, const std::string& topic, std::uint32_t mebibytes) {
  auto to = depot.producer(topic, {.retry = {.attempt_timeout = 4min, .delivery_timeout = 4min},
                                   .linger = 1h,
                                   .batch_bytes_max = mebibytes * mebibyte});
  std::vector<std::future<waybill::receipt>> receipts;
  for (std::uint32_t i = 0; i < mebibytes; ++i)
    receipts.push_back(to.send_async({.body = std::string(mebibyte - framing_bytes, 'x')}));
  to.flush();
  const auto first = receipts.front().get();
  if (receipts.size() > 1 && receipts.back().get().entry != first.entry)
    throw std::runtime_error{"the messages are not in one entry"};
}

/// A partition remembers why each message has failed that waits for its next attempt.
void fail_messages(waybill::client& depot, const std::string& topic, std::uint32_t megabytes) {
  const auto count = megabytes * std::size_t{1'000'000} / reason_bytes;
  auto to = depot.producer(topic);
  for (std::size_t i = 0; i < count; ++i)
    to.send_async({.body = "small"}, [](auto&&...) {});
  to.flush();
  auto from = depot.subscribe(topic, "failing");
  for (std::size_t i = 0; i < count; ++i)
    from.nack(from.next(2min).value(), std::string(reason_bytes, 'r'), 1h);
  from.close();
}

} // namespace

int main(int argc, char** argv) try {
  CLI::App app{
      "Makes a large entry or a large state.\nExample: waybill-bulk 127.0.0.1 big --entry 32"};
  std::string server, topic;
  std::uint32_t entry = 0, state = 0;
  app.add_option("SERVER", server)->required();
  app.add_option("TOPIC", topic)->required();
  app.add_option("--state", state, "MB that the partition is to remember");
  app.add_option("--entry", entry, "MiB of one entry, published after that");
  CLI11_PARSE(app, argc, argv);
  waybill::client depot{server};
  if (state > 0)
    fail_messages(depot, topic, state);
  if (entry > 0)
    publish_entry(depot, topic, entry);
  return 0;
} catch (const std::exception& e) {
  std::cerr << e.what() << '\n';
  return 1;
}
