// Producers and their messages; see workload.hpp.
#include "tests/chaos/workload.hpp"

#include "storage/model/error.hpp"

#include <charconv>
#include <iostream>
#include <thread>

namespace waybill::chaos {

namespace {

using namespace std::chrono_literals;

/// Longer than faults last: nothing is given up. Shorter than the patience of whoever started this,
/// who is to be told what was not confirmed.
constexpr milliseconds delivery_timeout = 2min;

producer_options patient(const std::string& name) {
  return {.name = name,
          .retry = {.retries = 100'000, .interval = 100ms, .delivery_timeout = delivery_timeout},
          .batch_messages_max = 50};
}

} // namespace

std::string bodies::of(const own_number& own) const {
  return std::to_string(own.producer) + ":" + std::to_string(own.number) + " " +
         lines_[own.number % lines_.size()];
}

std::optional<own_number> bodies::read(const std::string& body) const {
  own_number own;
  const auto* end = body.data() + body.size();
  const auto colon = std::from_chars(body.data(), end, own.producer).ptr;
  if (colon != end)
    std::from_chars(colon + 1, end, own.number);
  return body == of(own) ? std::optional{own} : std::nullopt;
}

client depot_of(const load_options& o, const std::string& name, std::size_t first) {
  std::string servers;
  for (std::size_t i = 0; i < o.servers.size(); ++i)
    servers += (i == 0 ? "" : ",") + o.servers[(first + i) % o.servers.size()];
  return client{servers, {.name = name, .call_timeout = 60s, .log = [name](const auto& line) {
                            const auto now = std::chrono::steady_clock::now().time_since_epoch();
                            std::cerr << std::chrono::duration_cast<milliseconds>(now).count()
                                      << ' ' + name + ": " + line + "\n";
                          }}};
}

void produce(workload& work, std::uint32_t who) {
  const auto& o = work.options;
  const auto name = "producer-" + std::to_string(who);
  auto depot = depot_of(o, name, who);
  auto producer = depot.producer(o.topic, patient(name));
  const auto between = std::chrono::microseconds{1'000'000ull * o.producers / o.rate};
  auto due = std::chrono::steady_clock::now();
  for (own_number own{who, 0}; !work.producers_over; ++own.number) {
    const auto key = key_of(own);
    producer.send_async(
        {.key = key ? "key-" + std::to_string(*key) : "", .body = work.texts.of(own)},
        [&work, own, sent = work.story.now()](const auto& got, const auto&) {
          const auto answered = work.story.now();
          if (!got)
            return work.story.add(
                refusal{own, sent, answered, std::string{to_string(got.error().code)}});
          const place where{got->partition, got->offset.value};
          work.story.add(confirmation{own, sent, answered, where, got->entry.written.value,
                                      got->entry.index.value});
          work.counts.confirmed(where);
          std::fputs((to_string(*got) + "\n").c_str(), work.receipts);
        });
    due = std::max(due + between, std::chrono::steady_clock::now() - 100ms);
    std::this_thread::sleep_until(due);
    while (!work.producers_over && work.counts.unsettled() > o.unsettled_max)
      std::this_thread::sleep_for(5ms);
  }
  producer.flush();
}

} // namespace waybill::chaos
