// Batches of messages as clients serialise them: checked on arrival, cut, taken apart and joined.
//
// All readers here walk the same fields (messages; key, headers with name and value, body), each
// once and under the same bound. So every reader can read a batch that passed `check_batch`.
#include "storage/model/records_codec.hpp"

#include "storage/format.capnp.h"
#include "storage/model/assert.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/flat_message.hpp"
#include "storage/model/records_leaves.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>

namespace waybill {
namespace {

using detail::bad_content;
using detail::data_of;
using detail::flat_message;
using detail::flatten;
using detail::read_flat;

constexpr const char* batch_name = "the batch";
constexpr const char* message_name = "the message";

message_view view_of(const flat_message& in, format::Message::Reader m) {
  message_view view;
  in.read(m, view);
  return view;
}

/// Without a view: it runs for every message.
std::size_t bytes_beside_body(format::Message::Reader m) {
  std::size_t bytes = m.hasKey() ? m.getKey().size() : 0;
  if (!m.hasHeaders())
    return bytes;
  for (const auto header : m.getHeaders())
    bytes += header.getName().size() + header.getValue().size();
  return bytes;
}

/// Words that `m` takes at most, so that its builder gets by with one segment.
std::size_t words_of(const message_view& m) {
  constexpr std::size_t words_of_struct = 3; // its pointers
  constexpr std::size_t words_of_round = 3;  // what rounding up costs, and the tag of the headers
  const auto words = [](std::string_view bytes) { return bytes.size() / sizeof(capnp::word) + 1; };
  auto sum = words_of_struct + words_of_round + words(m.key) + words(m.body);
  for (const auto& [name, value] : m.headers)
    sum += 2 + words(name) + words(value); // two pointers; a name ends with a zero, still within
  return sum;
}

void fill(format::Message::Builder out, const message_view& m) {
  if (!m.key.empty())
    out.setKey(data_of(m.key));
  if (!m.headers.empty()) {
    auto headers = out.initHeaders(static_cast<unsigned>(m.headers.size()));
    for (unsigned i = 0; i < headers.size(); ++i) {
      const auto& [name, value] = m.headers[i];
      // Copied into place: a Text reader would have to end with a zero, which a view need not.
      auto to = headers[i].initName(static_cast<unsigned>(name.size()));
      std::copy(name.begin(), name.end(), to.begin());
      headers[i].setValue(data_of(value));
    }
  }
  if (!m.body.empty())
    out.setBody(data_of(m.body));
}

/// The times of the message that now stands at `position`.
struct kept_times {
  std::uint32_t position = 0;
  format::MessageTimes::Reader times;
};

void fill(format::MessageTimes::Builder out, const kept_times& from) {
  out.setPosition(from.position);
  out.setDeliverAt(from.times.getDeliverAt());
  out.setDelayMs(from.times.getDelayMs());
  out.setExpires(from.times.getExpires());
  out.setTtlMs(from.times.getTtlMs());
  out.setInOrder(from.times.getInOrder());
}

void fill(format::MessageTimes::Builder out, const message_spans& from) {
  out.setPosition(from.position);
  out.setDelayMs(static_cast<std::uint64_t>(from.delay.count()));
  out.setTtlMs(static_cast<std::uint64_t>(from.time_to_live.count()));
  out.setDeliverAt(from.deliver_at.time_since_epoch().count());
  out.setExpires(from.expires.time_since_epoch().count());
  out.setInOrder(from.is_in_order);
}

template <class Times = kept_times>
std::string batch_of(const std::vector<message_view>& messages,
                     const std::vector<Times>& times = {},
                     const std::vector<transaction_name>& names = {}) {
  std::size_t words = 16 + 5 * times.size(); // the root and its pointers, the lists' tags; a time
  for (const auto& each : messages)
    words += words_of(each);
  for (const auto& each : names)
    words += 4 + (each.group.size() + each.id.size()) / sizeof(capnp::word);
  capnp::MallocMessageBuilder builder{static_cast<unsigned>(words)};
  if (!names.empty())
    builder.initRoot<format::PreparedBatch>();
  auto root = builder.getRoot<format::Batch>();
  auto list = root.initMessages(static_cast<unsigned>(messages.size()));
  for (unsigned i = 0; i < list.size(); ++i)
    fill(list[i], messages[i]);
  if (!times.empty()) {
    auto out = root.initTimes(static_cast<unsigned>(times.size()));
    for (unsigned i = 0; i < out.size(); ++i)
      fill(out[i], times[i]);
  }
  if (!names.empty()) {
    auto out = builder.getRoot<format::PreparedBatch>().initTransactions(
        static_cast<unsigned>(names.size()));
    for (unsigned i = 0; i < out.size(); ++i) {
      out[i].setGroup(detail::text_of(names[i].group));
      out[i].setId(detail::text_of(names[i].id));
    }
  }
  return flatten(builder);
}

transaction_name name_in(format::TransactionName::Reader in) {
  return {detail::string_of(in.getGroup()), detail::string_of(in.getId())};
}

std::string no_such_message(std::uint32_t position, std::uint32_t count) {
  return "it has " + std::to_string(count) + " messages, and none at position " +
         std::to_string(position);
}

} // namespace

result<checked_batch> check_batch(std::string_view batch, const batch_limits& limits) {
  const auto read = [&](flat_message& in) -> result<checked_batch> {
    const auto root = in.root<format::Batch>();
    const auto messages = root.getMessages();
    const auto count = [&messages] { return std::to_string(messages.size()); };
    if (messages.size() == 0)
      return failure{ec::malformed_batch, "the batch holds no message: send at least one"};
    if (messages.size() > limits.messages_max)
      return failure{ec::limit_reached,
                     "the batch holds " + count() + " messages, and net.batch-messages-max is " +
                         std::to_string(limits.messages_max) + ": send smaller batches"};
    std::uint32_t place = 0;
    for (const auto message : messages) {
      ++place;
      const auto body = message.getBody().size(); // once: each look counts as traversed
      const auto bytes = bytes_beside_body(message) + body;
      if (bytes > limits.message_bytes_max)
        return failure{ec::message_too_large,
                       "message " + std::to_string(place) + " of the batch's " + count() + " has " +
                           std::to_string(bytes) +
                           " bytes of key, headers and body, and net.message-bytes-max is " +
                           std::to_string(limits.message_bytes_max)};
      if (body > message_body_bytes_max)
        return failure{ec::message_too_large,
                       "message " + std::to_string(place) + " of the batch's " + count() +
                           " has a body above 16 MiB, the most that net.message-bytes-max allows"};
    }
    if (!root.hasTimes())
      return checked_batch{place, 0};
    const auto timed = detail::check_times(root, place);
    if (!timed)
      return timed.error();
    return checked_batch{place, *timed};
  };
  return read_flat<checked_batch>(batch, ec::malformed_batch, batch_name, read);
}

std::optional<std::uint32_t> messages_in_batch(std::string_view batch) {
  if (is_compressed(batch))
    return std::nullopt;
  const auto read = [](flat_message& in) -> result<std::uint32_t> {
    return in.root<format::Batch>().getMessages().size();
  };
  const auto count = read_flat<std::uint32_t>(batch, ec::malformed_batch, batch_name, read);
  return count ? std::optional{*count} : std::nullopt;
}

result<std::vector<message_view>> read_batch(std::string_view batch) {
  const auto read = [](flat_message& in) -> result<std::vector<message_view>> {
    const auto messages = in.root<format::Batch>().getMessages();
    std::vector<message_view> views;
    views.reserve(messages.size());
    for (const auto message : messages)
      views.push_back(view_of(in, message));
    return views;
  };
  return read_flat<std::vector<message_view>>(batch, ec::damaged, batch_name, read);
}

result<message_view> read_message(std::string_view message) {
  const auto read = [](flat_message& in) -> result<message_view> {
    return view_of(in, in.root<format::Message>());
  };
  return read_flat<message_view>(message, ec::damaged, message_name, read);
}

std::string batch_of_bodies(const std::vector<std::string_view>& bodies) {
  std::vector<message_view> messages;
  for (const auto each : bodies)
    messages.push_back({{}, {}, each});
  return batch_of(messages);
}

std::string batch_of_messages(const std::vector<message_view>& messages,
                              const std::vector<message_spans>& spans) {
  return batch_of(messages, spans);
}

std::string batch_of_prepared(const std::vector<message_view>& messages,
                              const std::vector<transaction_name>& names) {
  WAYBILL_ASSERT(messages.size() == names.size());
  return batch_of<kept_times>(messages, {}, names);
}

std::optional<std::string> objection_to(const transaction_name& name) {
  for (const auto& [what, text] : {std::pair{"group", &name.group}, std::pair{"id", &name.id}}) {
    if (text->empty() || text->size() > transaction_name_bytes_max)
      return std::string{"a transaction's "} + what + " must have 1 to " +
             std::to_string(transaction_name_bytes_max) + " bytes, not " +
             std::to_string(text->size());
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (std::ranges::any_of(*text, is_control) || !is_utf8(*text))
      return std::string{"a transaction's "} + what + " must be UTF-8 without control characters";
  }
  if (name.group.find('/') != std::string::npos)
    return "a transaction's group must not contain a slash";
  return std::nullopt;
}

result<void> check_prepared(std::string_view batch) {
  const auto read = [](flat_message& in) -> result<std::uint32_t> {
    const auto root = in.root<format::PreparedBatch>();
    const auto names = root.getTransactions();
    if (names.size() != root.getMessages().size())
      return failure{ec::malformed_batch,
                     "a prepared batch needs one transaction name for each of its messages"};
    if (root.getTimes().size() > 0)
      return failure{ec::bad_argument,
                     "a prepared message cannot have a delivery time or an expiry: leave it out"};
    for (const auto each : names)
      if (const auto why = objection_to(name_in(each)))
        return failure{ec::bad_argument, *why};
    return names.size();
  };
  if (const auto count = read_flat<std::uint32_t>(batch, ec::malformed_batch, batch_name, read);
      !count)
    return count.error();
  return {};
}

result<std::vector<transaction_name>> transactions_of(std::string_view batch) {
  const auto read = [](flat_message& in) -> result<std::vector<transaction_name>> {
    const auto list = in.root<format::PreparedBatch>().getTransactions();
    std::vector<transaction_name> names;
    names.reserve(list.size());
    for (const auto each : list)
      names.push_back(name_in(each));
    return names;
  };
  return read_flat<std::vector<transaction_name>>(batch, ec::damaged, batch_name, read);
}

result<std::string> cut_batch(std::string_view batch, const std::vector<std::uint32_t>& positions) {
  const auto not_ascending = std::ranges::adjacent_find(positions, std::ranges::greater_equal{});
  WAYBILL_ASSERT(not_ascending == positions.end());
  const auto read = [&](flat_message& in) -> result<std::string> {
    const auto root = in.root<format::Batch>();
    const auto messages = root.getMessages();
    std::vector<message_view> wanted;
    wanted.reserve(positions.size());
    for (const auto position : positions) {
      if (position >= messages.size())
        throw bad_content{no_such_message(position, messages.size())};
      wanted.push_back(view_of(in, messages[position]));
    }
    std::vector<kept_times> times;
    for (const auto each : root.getTimes()) {
      const auto place = std::ranges::lower_bound(positions, each.getPosition());
      if (place != positions.end() && *place == each.getPosition())
        times.push_back({static_cast<std::uint32_t>(place - positions.begin()), each});
    }
    return batch_of(wanted, times);
  };
  return read_flat<std::string>(batch, ec::damaged, batch_name, read);
}

result<std::string> extract_message(std::string_view batch, std::uint32_t position) {
  const auto read = [&](flat_message& in) -> result<std::string> {
    const auto messages = in.root<format::Batch>().getMessages();
    if (position >= messages.size())
      throw bad_content{no_such_message(position, messages.size())};
    const auto view = view_of(in, messages[position]);
    capnp::MallocMessageBuilder builder{static_cast<unsigned>(8 + words_of(view))};
    fill(builder.initRoot<format::Message>(), view);
    return flatten(builder);
  };
  return read_flat<std::string>(batch, ec::damaged, batch_name, read);
}

result<std::string>
join_messages(const std::vector<std::string>& messages,
              const std::vector<std::vector<std::pair<std::string, std::string>>>& added) {
  WAYBILL_ASSERT(messages.size() == added.size());
  std::vector<message_view> views;
  views.reserve(messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i) {
    auto view = read_message(messages[i]);
    if (!view)
      return view.error();
    const auto is_replaced = [&](const auto& header) {
      return std::ranges::any_of(added[i], [&](const auto& a) { return a.first == header.first; });
    };
    std::erase_if(view->headers, is_replaced);
    view->headers.insert(view->headers.end(), added[i].begin(), added[i].end());
    views.push_back(std::move(*view));
  }
  return batch_of(views);
}

result<std::string>
with_headers(std::string_view batch,
             const std::map<std::uint32_t, std::vector<std::pair<std::string, std::string>>>& to) {
  const auto read = [&](flat_message& in) -> result<std::string> {
    const auto root = in.root<format::PreparedBatch>();
    const auto messages = root.getMessages();
    if (!to.empty() && to.rbegin()->first >= messages.size())
      return failure{ec::bad_argument, no_such_message(to.rbegin()->first, messages.size())};
    std::vector<message_view> views;
    views.reserve(messages.size());
    for (const auto message : messages)
      views.push_back(view_of(in, message));
    const auto times = root.getTimes();
    std::size_t words = 16 + 5 * times.size(); // a time's struct, with room
    for (const auto& [place, headers] : to)
      views[place].headers.assign(headers.begin(), headers.end());
    for (const auto& each : views)
      words += words_of(each);
    capnp::MallocMessageBuilder builder{static_cast<unsigned>(words)};
    if (root.hasTransactions())
      builder.initRoot<format::PreparedBatch>().setTransactions(root.getTransactions());
    auto out = builder.getRoot<format::Batch>();
    auto list = out.initMessages(static_cast<unsigned>(views.size()));
    for (unsigned i = 0; i < list.size(); ++i)
      fill(list[i], views[i]);
    if (times.size() > 0)
      out.setTimes(times);
    return flatten(builder);
  };
  return read_flat<std::string>(batch, ec::damaged, batch_name, read);
}

result<std::vector<std::uint64_t>> message_keys(std::string_view batch) {
  const auto read = [](flat_message& in) -> result<std::vector<std::uint64_t>> {
    const auto messages = in.root<format::Batch>().getMessages();
    std::vector<std::uint64_t> keys;
    keys.reserve(messages.size());
    for (const auto message : messages) {
      const auto key = in.in_place(message.getKey());
      keys.push_back(key.empty() ? 0 : std::max<std::uint64_t>(1, hash_of(key).low));
    }
    return keys;
  };
  return read_flat<std::vector<std::uint64_t>>(batch, ec::damaged, batch_name, read);
}

result<std::vector<std::uint32_t>> message_sizes(std::string_view batch) {
  const auto read = [](flat_message& in) -> result<std::vector<std::uint32_t>> {
    const auto messages = in.root<format::Batch>().getMessages();
    std::vector<std::uint32_t> sizes;
    sizes.reserve(messages.size());
    for (const auto each : messages)
      sizes.push_back(static_cast<std::uint32_t>(bytes_beside_body(each) + each.getBody().size()));
    return sizes;
  };
  return read_flat<std::vector<std::uint32_t>>(batch, ec::damaged, batch_name, read);
}

} // namespace waybill
