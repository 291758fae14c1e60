// The values of limits: reading and writing them by key, their text, and those that contradict.
#include "config/amounts.hpp"
#include "config/batch_overhead.hpp"
#include "config/limits.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace waybill {

namespace {

constexpr std::uint64_t link_overhead = 2u << 20; ///< bytes that go to a node beside a batch

/// `key` >= `other` + `extra`, in the values as they are.
struct order_rule {
  std::string_view key;
  std::string_view other;
  std::uint64_t extra;
  std::string_view why;
};

constexpr std::array order_rules{
    order_rule{"net.batch-bytes-max", "net.message-bytes-max", batch_overhead,
               "the largest message must fit into a batch"},
    order_rule{"net.connection-bytes-max", "net.batch-bytes-max", 0,
               "the largest batch must fit into a connection's buffer"},
    order_rule{"links.message-bytes-max", "net.batch-bytes-max", link_overhead,
               "the largest batch must fit into a message between nodes, with its overhead"},
    order_rule{"links.gathered-bytes-max", "links.message-bytes-max", 0,
               "the largest message must fit into the receive buffer"},
    order_rule{"links.waiting-bytes-max", "links.message-bytes-max", 0,
               "the largest message must fit into the send buffer"},
    order_rule{"storage.pending-bytes-max", "net.batch-bytes-max", 0,
               "the largest batch must fit into the write queue"},
    order_rule{"delivery.credit-bytes-max", "net.message-bytes-max", 0,
               "the largest message must be deliverable"},
    order_rule{"delivery.lease-max", "delivery.lease", 0, "a new group's lease must be allowed"},
    order_rule{"delivery.delay-max", "delivery.delay", 0,
               "the retry delay grows from the second to the first"},
    order_rule{"producers.remembered-batches", "net.in-flight-max", 0,
               "every unconfirmed batch must be remembered, so that a retry is deduplicated"},
};

} // namespace

limit_value limit_key::read(const limits& from) const {
  limits copy = from; // the accessors hand out references, and `from` is not to be changed
  return std::visit([&copy](auto find) -> limit_value { return find(copy); }, member);
}

void limit_key::write(limits& to, limit_value value) const {
  WAYBILL_ASSERT(value.index() == member.index());
  std::visit(
      [&](auto find) {
        auto& place = find(to);
        place = std::get<std::remove_reference_t<decltype(place)>>(value);
      },
      member);
}

bool limit_key::in_range(const limit_value& value) const {
  if (value == limit_value{automatic_bytes})
    return value == read(limits{});
  return value.index() == low.index() && value >= low && value <= high;
}

std::string_view to_text(limit_alarm what) {
  switch (what) {
  case limit_alarm::near:
    return "limit-near, above 80% of the limit (for a minimum: below 125%).";
  case limit_alarm::each:
    return "actor-restarted or leader-restarted, at each restart.";
  case limit_alarm::answered:
    return "None: the client gets an error.";
  case limit_alarm::memory:
    return "memory-full, as soon as a publisher is blocked.";
  case limit_alarm::none:
    break;
  }
  return "None: nothing is refused.";
}

const limit_key* find_limit(std::string_view key) {
  for (const auto& each : limit_keys())
    if (each.key == key)
      return &each;
  return nullptr;
}

limits with_dependent_sizes(const limits& configured) {
  constexpr std::uint64_t batch_least = 4u << 20, message_least = 1u << 20;
  const auto less = [](std::uint64_t bytes, std::uint64_t by) { return std::max(bytes, by) - by; };
  const limits defaults;
  auto values = configured;
  auto& net = values.net;
  if (net.batch_bytes_max == defaults.net.batch_bytes_max) {
    const auto memory = values.memory.bytes_max == 0 ? UINT64_MAX : values.memory.bytes_max;
    const auto room = std::min({net.connection_bytes_max, values.storage.pending_bytes_max,
                                less(values.links.message_bytes_max, link_overhead),
                                memory / memory_batches_least});
    net.batch_bytes_max = std::clamp(room, batch_least, defaults.net.batch_bytes_max);
  }
  if (net.message_bytes_max == defaults.net.message_bytes_max) {
    const auto room =
        std::min(less(net.batch_bytes_max, batch_overhead), values.delivery.credit_bytes_max);
    net.message_bytes_max = std::clamp(room, message_least, defaults.net.message_bytes_max);
  }
  for (const auto& rule : order_rules) { // each comes after the rules of what it depends on
    const auto& key = *find_limit(rule.key);
    if (key.unit != "bytes" || key.read(configured) != key.read(defaults))
      continue;
    const limit_value least{std::get<std::uint64_t>(find_limit(rule.other)->read(values)) +
                            rule.extra};
    if (key.read(values) < least && key.in_range(least))
      key.write(values, least);
  }
  return values;
}

std::optional<limit_conflict> find_conflict(const limits& values) {
  for (const auto& rule : order_rules) {
    const auto left = find_limit(rule.key)->read(values);
    auto right = find_limit(rule.other)->read(values);
    const auto shown = to_string(right);
    if (auto* count = std::get_if<std::uint64_t>(&right))
      *count += rule.extra;
    if (left >= right)
      continue;
    std::string detail{rule.key};
    detail += " = " + to_string(left) + " and " + std::string{rule.other} + " = " + shown;
    detail += " contradict each other: the first must be at least the second";
    if (rule.extra > 0)
      detail += " + " + std::to_string(rule.extra);
    detail += ", since " + std::string{rule.why} + ".";
    return limit_conflict{rule.key, rule.other, std::move(detail)};
  }
  if (const auto bound = values.memory.bytes_max, batch = values.net.batch_bytes_max;
      bound != 0 && bound < memory_batches_least * batch)
    return limit_conflict{"memory.bytes-max", "net.batch-bytes-max",
                          "memory.bytes-max = " + std::to_string(bound) +
                              " and net.batch-bytes-max = " + std::to_string(batch) +
                              " contradict each other: the first must be 0 or at least " +
                              std::to_string(memory_batches_least) +
                              " times the second, since every buffer must hold the largest batch."};
  return std::nullopt;
}

std::string to_string(const limit_value& value) {
  if (const auto* count = std::get_if<std::uint64_t>(&value))
    return *count == automatic_bytes ? "auto" : std::to_string(*count);
  if (const auto* span = std::get_if<milliseconds>(&value))
    return told_span(*span);
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), std::get<double>(value));
  std::string shown{text.data(), end.ptr};
  if (shown.find_first_of(".e") == std::string::npos)
    shown += ".0";
  return shown;
}

} // namespace waybill
