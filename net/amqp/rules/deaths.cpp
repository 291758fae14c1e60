// `x-death` has one table for each queue and reason, the newest first.
#include "net/amqp/rules/deaths.hpp"

#include "storage/amqp/field_table.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>

namespace waybill::amqp {

namespace {

constexpr std::string_view deaths_header = "x-death";
/// Beyond it the older entries lose their routing keys, which `CC` can make long.
constexpr std::size_t deaths_bytes_usual = 64u << 10;

struct death {
  std::string_view queue, reason;
  const opened_message& message;
  const properties& given;
  wall_time at;
};

std::vector<std::string> deaths_in(std::string_view headers) {
  std::vector<std::string> all;
  if (const auto found = find_field(headers, deaths_header); found && found->type == 'A')
    for (const auto& each : items_of(found->value))
      if (each.type == 'F')
        all.emplace_back(each.value);
  return all;
}

std::string first_entry(const death& what) {
  const auto keys = routing_keys(what.message.routing_key, what.given.headers());
  const auto seconds = std::chrono::floor<std::chrono::seconds>(what.at.time_since_epoch());
  table_builder entry;
  entry.integer("count", 1)
      .text("reason", what.reason)
      .text("queue", what.queue)
      .timestamp("time", static_cast<std::uint64_t>(seconds.count()))
      .text("exchange", what.message.exchange)
      .array("routing-keys", 'S', {keys.begin(), keys.end()});
  if (const auto& expiration = what.given[property::expiration])
    entry.text("original-expiration", *expiration);
  return entry.bytes();
}

/// A client may publish several entries for one queue and reason. The first stands for all, and
/// counts them unless it has a count.
std::vector<std::string> merged_deaths(const std::vector<std::string>& all) {
  using cause = std::pair<std::optional<std::string_view>, std::optional<std::string_view>>;
  const auto cause_of = [](const std::string& entry) {
    return cause{find_text(entry, "queue"), find_text(entry, "reason")};
  };
  std::map<cause, std::int64_t> counts;
  for (const auto& each : all)
    ++counts[cause_of(each)];
  std::vector<std::string> merged;
  for (const auto& each : all)
    if (const auto count = std::exchange(counts[cause_of(each)], 0); count > 0)
      merged.push_back(find_field(each, "count")
                           ? each
                           : table_builder{}.integer("count", count).bytes() + each);
  return merged;
}

std::vector<std::string> deaths_with(const death& what) {
  auto all = merged_deaths(deaths_in(what.given.headers()));
  auto entry = first_entry(what);
  std::erase_if(all, [&](const std::string& each) {
    if (find_text(each, "queue") != what.queue || find_text(each, "reason") != what.reason)
      return false;
    const auto counted = find_field(each, "count"); // a client that republishes may change its type
    const auto count = counted ? counted->as_integer().value_or(0) : 0;
    entry = table_builder{}.integer("count", count < INT64_MAX ? count + 1 : count).bytes() +
            without_field(each, "count");
    return true;
  });
  all.insert(all.begin(), std::move(entry));
  for (std::size_t bytes = 0; auto& each : all)
    if ((bytes += each.size()) > deaths_bytes_usual)
      each = without_field(each, "routing-keys");
  return all;
}

std::string headers_with(const death& what) {
  auto rest = without_field(what.given.headers(), deaths_header);
  for (const auto* const name : {"exchange", "queue", "reason"})
    rest = without_field(rest, std::string{"x-last-death-"} + name);
  const bool is_first = !find_field(rest, "x-first-death-queue");
  table_builder headers{std::move(rest)};
  headers.array(deaths_header, 'F', deaths_with(what));
  for (const std::string prefix : {"x-first-death-", "x-last-death-"})
    if (is_first || prefix == "x-last-death-")
      headers.text(prefix + "exchange", what.message.exchange)
          .text(prefix + "queue", what.queue)
          .text(prefix + "reason", what.reason);
  return headers.bytes();
}

} // namespace

std::string_view reason_of(const dead_letter& letter, const queue_terms& in) {
  if (letter.why == failed_because::expired)
    return "expired";
  if (letter.why == failed_because::filter)
    return "filter";
  if (letter.why == failed_because::overflow)
    return "maxlen";
  return letter.reason == rejected_reason || letter.reason == kept_rejected_reason ||
                 letter.attempts < in.attempts
             ? "rejected"
             : "delivery_limit";
}

bool predates_exchange(const dead_letter& letter, const queue_record& in) {
  return std::ranges::any_of(in.before_exchanges, [&letter](const without_exchange& then) {
    const bool may_have_been_owed =
        letter.offset < then.owed_below ||
        (letter.why == failed_because::expired && then.owed_below != message_offset{});
    return letter.died <= then.at && !may_have_been_owed;
  });
}

void note_before_exchange(queue_record& queue, wall_time now) {
  constexpr std::size_t noted_max = 16;
  auto& all = queue.before_exchanges;
  if (!all.empty() && all.back().owed_below == queue.owed_below)
    all.pop_back();
  if (all.size() >= noted_max)
    all.erase(all.begin() + 1); // the first has the dead letters from before any policy
  all.push_back({now, queue.owed_below});
}

bool is_owed(const dead_letter& letter, const queue_record& in) {
  if (predates_exchange(letter, in))
    return false;
  if (in.terms.dead_letter_exchange || letter.offset < in.owed_below ||
      (in.policy && in.policy->is_undecided))
    return true;
  if (in.owed_below == message_offset{} || letter.why != failed_because::expired)
    return false;
  // A message that was on its way during the change still has the old policy's time to live.
  if (in.terms.message_ttl && letter.died - letter.published >= *in.terms.message_ttl)
    return false;
  const auto stored = read_message(letter.message);
  if (!stored)
    return true;
  const opened_message message{*stored, in.topic, 1};
  return !(*properties::read(message.properties))[property::expiration];
}

envelope dead_lettered(const dead_letter& letter, const message_view& stored,
                       const queue_record& from) {
  const opened_message message{stored, from.topic, 1};
  auto given = *properties::read(message.properties);
  auto headers =
      headers_with({from.name, reason_of(letter, from.terms), message, given, letter.died});
  const auto& key = from.terms.dead_letter_routing_key;
  headers = without_field(headers, "BCC"); // only a native producer can have stored one
  if (key)
    headers = without_field(headers, "CC");
  given[property::headers] = headers;
  given[property::expiration].reset(); // it would expire again in every further queue
  envelope made{*from.terms.dead_letter_exchange,
                key ? std::string_view{*key} : message.routing_key};
  made.properties = given.write();
  made.body = message.body;
  return made;
}

std::size_t deaths_of_round(const dead_letter& letter, const message_view& stored,
                            const queue_record& from) {
  std::size_t before = 0;
  for (const auto& [name, value] : stored.headers)
    if (name == round_header)
      std::from_chars(value.data(), value.data() + value.size(), before);
  if (before == 0)
    return 1;
  const opened_message message{stored, from.topic, 1};
  auto all = deaths_in(properties::read(message.properties)->headers());
  all.resize(std::min(before, all.size()));
  std::erase_if(all, [&](const std::string& each) { // this death takes the place of its like
    return find_text(each, "queue") == from.name &&
           find_text(each, "reason") == reason_of(letter, from.terms);
  });
  return all.size() + 1;
}

bool is_cycle(std::string_view headers, std::string_view queue, std::size_t of_round) {
  auto all = deaths_in(headers);
  all.resize(std::min(of_round, all.size()));
  for (const auto& each : all) {
    if (find_text(each, "reason") == "rejected")
      return false;
    if (find_text(each, "queue") == queue)
      return true;
  }
  return false;
}

std::optional<std::string> without_own_headers(std::string_view given, std::size_t bytes_max) {
  constexpr std::array<std::string_view, 10> expendable{
      "x-last-death-exchange", "x-last-death-queue",
      "x-last-death-reason",   "x-first-death-exchange",
      "x-first-death-queue",   "x-first-death-reason",
      deaths_header,           "x-delivery-count",
      "waybill-log",           "waybill-place"};
  auto rest = properties::read(given);
  if (!rest)
    return std::nullopt;
  std::string headers{rest->headers()};
  const auto with = [&rest](std::string_view table) {
    (*rest)[property::headers] = table.empty() ? std::nullopt : std::optional{table};
    return rest->write();
  };
  for (const auto name : expendable) {
    auto deaths = name == deaths_header ? deaths_in(headers) : std::vector<std::string>{};
    headers = without_field(headers, name);
    while (deaths.size() > 1) { // the newest may still fit
      deaths.resize(deaths.size() / 2);
      if (auto made = with(table_builder{headers}.array(name, 'F', deaths).bytes());
          made.size() <= bytes_max)
        return made;
    }
    if (auto made = with(headers); made.size() <= bytes_max)
      return made;
  }
  return std::nullopt;
}

} // namespace waybill::amqp
