// From a body and a query to messages, and from messages to a batch.
#include "net/api/messages/outgoing.hpp"

#include "actors/access/secrets.hpp"
#include "net/admin/message_record.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/when.hpp"
#include "net/api/problem.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/filter_verdict.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

#include <strings.h>

namespace waybill::api {

namespace {

std::optional<wall_time> time_argument(const call& c, const std::string& name) {
  const auto text = c.text(name);
  const auto at = text ? parse_time(*text) : std::nullopt;
  if (text && !at)
    throw bad_argument("`" + name + "` must be a time such as 2026-01-31T12:00:00Z, not `" +
                       http::shown(*text) + "`; in a query, + is written %2B");
  return at;
}

/// What the query, or one message of a JSON list, says beyond the format of `waybill export`.
struct message_options {
  std::string tag{}; ///< empty: none
  std::optional<transaction_name> transaction{};

  [[nodiscard]] admin::argument_list arguments() {
    return {admin::tag_argument(tag), admin::prepare_argument(transaction)};
  }
};

bool has_tag(const headers& all) {
  return std::ranges::any_of(all, [](const auto& each) { return each.first == tag_header; });
}

/// What the query says of every message.
outgoing_message pattern_in(const call& c) {
  outgoing_message m{.key = c.text("key").value_or(""),
                     .deliver_at = time_argument(c, "deliver_at"),
                     .delay = c.span("delay"),
                     .expires = time_argument(c, "expires"),
                     .time_to_live = c.span("ttl")};
  if (const auto partition = c.number("partition"))
    m.partition = static_cast<std::uint32_t>(*partition);
  for (const auto& each : c.texts("header")) {
    const auto equals = each.find('=');
    if (equals == 0 || equals == std::string::npos)
      throw bad_argument("`header` must be NAME=VALUE, not `" + http::shown(each) + "`");
    m.headers.emplace_back(each.substr(0, equals), each.substr(equals + 1));
  }
  return m;
}

template <class Headers>
std::uint64_t bytes_of_headers(const Headers& headers) {
  std::uint64_t bytes = 0;
  for (const auto& [name, value] : headers)
    bytes += name.size() + value.size();
  return bytes;
}

std::uint64_t bytes_of_message(const outgoing_message& m) {
  return m.key.size() + m.body.size() + bytes_of_headers(m.headers);
}

bool has_trace_context(const outgoing_message& m) {
  return std::ranges::any_of(m.headers, [](const auto& each) {
    return ::strcasecmp(each.first.c_str(), "traceparent") == 0 ||
           ::strcasecmp(each.first.c_str(), "tracestate") == 0;
  });
}

/// Checks each message as it comes: the query's part is copied into every one of them.
class message_list {
public:
  explicit message_list(const call& c) : pattern_{pattern_in(c)}, limits_{c.node().bounds.net} {
    c.read(defaults_.arguments());
    if (!defaults_.tag.empty() && has_tag(pattern_.headers))
      throw bad_argument("the query has `tag` and a header of that name: give only one of them");
  }

  void add(outgoing_message m, const message_options& own = {}) {
    if (all_.size() == limits_.batch_messages_max)
      throw problem{
          {ec::batch_too_large, "a request can have at most " + std::to_string(all_.size()) +
                                    " messages (net.batch-messages-max): send it in parts"}};
    if (!own.tag.empty() && (has_tag(m.headers) || has_tag(pattern_.headers)))
      throw bad_argument(next_name() + " has `tag` and a header of that name: give only one");
    complete(m, own.tag.empty() ? defaults_.tag : own.tag);
    add_transaction(m, own.transaction ? own.transaction : defaults_.transaction);
    const auto bytes = bytes_of_message(m);
    if (bytes > limits_.message_bytes_max)
      throw problem{{ec::message_too_large, next_name() + " has " + std::to_string(bytes) +
                                                " bytes, and net.message-bytes-max allows " +
                                                std::to_string(limits_.message_bytes_max)}};
    bytes_ += bytes + m.headers.size() * header_bytes;
    if (bytes_ > limits_.batch_bytes_max)
      throw problem{
          {ec::batch_too_large,
           "the messages are larger than net.batch-bytes-max allows: send them in parts"}};
    if (const auto why =
            objection_to(asked_times{m.deliver_at, m.delay, m.expires, m.time_to_live}))
      throw bad_argument(next_name() + " has " + *why);
    all_.push_back(std::move(m));
  }
  [[nodiscard]] std::string next_name() const {
    return "message " + std::to_string(all_.size() + 1);
  }
  [[nodiscard]] request_messages take() { return {std::move(all_), std::move(transactions_)}; }

private:
  static constexpr std::uint64_t header_bytes = 16; ///< in a batch, beside its name and value

  void add_transaction(const outgoing_message& m, const std::optional<transaction_name>& name) {
    if (!all_.empty() && name.has_value() == transactions_.empty())
      throw bad_argument(next_name() + (name ? " has" : " lacks") +
                         " `prepare`, unlike message 1: send prepared and plain messages in "
                         "separate requests");
    if (!name)
      return;
    if (m.has_times())
      throw bad_argument(next_name() + " is prepared, so it cannot have a delay or an expiry");
    bytes_ += name->group.size() + name->id.size();
    transactions_.push_back(*name);
  }

  void complete(outgoing_message& m, const std::string& tag) const {
    if (m.key.empty())
      m.key = pattern_.key;
    m.headers.insert(m.headers.begin(), pattern_.headers.begin(), pattern_.headers.end());
    if (!tag.empty() && !has_tag(m.headers))
      m.headers.emplace_back(tag_header, tag);
    m.partition = pattern_.partition;
    if (!m.deliver_at)
      std::tie(m.deliver_at, m.delay) = std::tie(pattern_.deliver_at, pattern_.delay);
    if (!m.expires)
      std::tie(m.expires, m.time_to_live) = std::tie(pattern_.expires, pattern_.time_to_live);
  }

  const outgoing_message pattern_;
  const net_limits& limits_;
  message_options defaults_;
  std::vector<outgoing_message> all_;
  std::vector<transaction_name> transactions_;
  std::uint64_t bytes_ = 0;
};

/// As `waybill publish` reads lines.
void add_lines(std::string_view body, message_list& to) {
  std::string text;
  text_decoder decoder{unmarked_utf16::refused};
  for (const auto& step : {decoder.add(body, text), decoder.end(text)})
    if (!step)
      throw bad_argument("the body cannot be read as lines: " + step.error().detail);
  std::string_view rest = text;
  if (rest.find('\n') == std::string_view::npos && rest.find('\r') < rest.size() - 1)
    throw bad_argument("the body's lines end in CR alone: end them with LF, or CR LF");
  while (!rest.empty()) {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (line.starts_with(byte_order_mark))
      line.remove_prefix(byte_order_mark.size());
    if (line.ends_with('\r'))
      line.remove_suffix(1);
    to.add({.body = std::string{line}});
  }
}

/// Takes them out of `record`, which the format of `waybill export` then fits.
message_options extract_options(json& record, const message_list& list) {
  message_options found;
  const auto given = extract_fields(record, {"tag", "prepare"});
  try {
    if (!given.empty())
      admin::read_request(given, found.arguments());
  } catch (const client_error& e) {
    throw bad_argument(list.next_name() + " cannot be read: " + e.what());
  }
  return found;
}

void add_records(json list, message_list& to) {
  if (!list.is_array())
    throw bad_argument(
        R"(with as=json the body must be a list, such as [{"key":"a","body":"b"}]; `jq -s .` makes one from lines)");
  for (auto& each : list) {
    const auto options = extract_options(each, to);
    auto read = admin::parse_message(json_line(each), admin::import_as::it_was);
    if (!read)
      throw bad_argument(to.next_name() + " cannot be read: " + read.error().detail);
    to.add(*std::move(read), options);
  }
}

} // namespace

json extract_fields(json& record, std::initializer_list<const char*> names) {
  auto given = json::object();
  for (const auto* name : names)
    if (const auto field = record.find(name); field != record.end()) {
      given[name] = std::move(*field);
      record.erase(field);
    }
  return given;
}

request_messages messages_in(const call& c) {
  message_list list{c};
  const auto as = c.required("as");
  if (as == "one")
    list.add({.body = c.request().body});
  else if (as == "lines")
    add_lines(c.request().body, list);
  else
    add_records(parse_body(c.request().body), list);
  auto messages = list.take();
  if (messages.all.empty())
    throw bad_argument("the body holds no message: send at least one");
  return messages;
}

request_messages messages_in(const call& c, json records) {
  message_list list{c};
  add_records(std::move(records), list);
  return list.take();
}

/// SHA-256, so that nobody can make a key that meets one of another user.
hash128 scoped_key(const call& c) {
  auto key = c.request().header("idempotency-key");
  if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"')) // as the draft writes it
    key = key.substr(1, key.size() - 2);
  if (key.empty() || key.size() > request_key_bytes_max)
    throw bad_argument("an Idempotency-Key must have 1 to " +
                       std::to_string(request_key_bytes_max) + " bytes, such as a UUID");
  const auto digits = token_hash(secret{c.by()->who().user + "\n" + std::string{key}});
  return {std::stoull(digits.substr(0, 16), nullptr, 16),
          std::stoull(digits.substr(16, 16), nullptr, 16)};
}

std::uint64_t request_digest(const request_messages& messages) {
  std::string bytes;
  byte_writer out{bytes};
  for (const auto& m : messages.all) {
    out.text(m.key);
    out.text(m.body);
    out.u64(m.headers.size());
    for (const auto& [name, value] : m.headers) {
      out.text(name);
      out.text(value);
    }
    out.u64(m.partition ? std::uint64_t{*m.partition} + 1 : 0);
    for (const auto& at : {m.deliver_at, m.expires})
      out.u64(static_cast<std::uint64_t>(at.value_or(wall_time{}).time_since_epoch().count()));
    for (const auto& span : {m.delay, m.time_to_live})
      out.u64(static_cast<std::uint64_t>(span.value_or(milliseconds{}).count()));
  }
  for (const auto& each : messages.transactions) {
    out.text(each.group);
    out.text(each.id);
  }
  return hash_of(bytes).low;
}

trace_context trace_context_of(const http::request& what) {
  trace_context found;
  for (const std::string_view name : {"traceparent", "tracestate"}) {
    if (what.header(name).empty()) // a state without its parent means nothing
      break;
    found.emplace_back(name, what.header(name));
  }
  return found;
}

bool has_room_for(const trace_context& trace, const request_messages& messages,
                  const net_limits& limits) {
  return bytes_of_headers(trace) * messages.all.size() <= limits.batch_bytes_max;
}

std::string batch_at(const request_messages& messages, const std::vector<std::size_t>& places,
                     const trace_context& trace, const net_limits& limits) {
  const auto& all = messages.all;
  const auto trace_bytes = bytes_of_headers(trace);
  const bool is_traced = !trace.empty() && has_room_for(trace, messages, limits);
  std::vector<message_view> views;
  std::vector<message_spans> times;
  std::vector<transaction_name> transactions;
  for (const auto place : places) {
    const auto& m = all[place];
    if (!messages.transactions.empty())
      transactions.push_back(messages.transactions[place]);
    if (m.has_times())
      times.push_back({static_cast<std::uint32_t>(views.size()), m.delay.value_or(milliseconds{}),
                       m.time_to_live.value_or(milliseconds{}), m.deliver_at.value_or(wall_time{}),
                       m.expires.value_or(wall_time{})});
    views.push_back({m.key, {m.headers.begin(), m.headers.end()}, m.body});
    if (is_traced && !has_trace_context(m) &&
        bytes_of_message(m) + trace_bytes <= limits.message_bytes_max)
      views.back().headers.insert(views.back().headers.end(), trace.begin(), trace.end());
  }
  auto batch = transactions.empty() ? batch_of_messages(views, times)
                                    : batch_of_prepared(views, transactions);
  if (is_traced && batch.size() > limits.batch_bytes_max)
    return batch_at(messages, places, {}, limits);
  return batch;
}

result<std::vector<frontend::request_batch>> split_messages(const parsed_messages& messages,
                                                            frontend::request_placement placement) {
  const auto [count, home, partitioner, later_count, stored] = placement;
  std::vector<frontend::request_batch> batches{{home}};
  std::map<std::uint32_t, std::size_t> found{{home, 0}};
  for (std::size_t position = 0; position < messages.content.all.size(); ++position) {
    const auto& m = messages.content.all[position];
    const auto partition =
        m.partition.value_or(m.key.empty() ? home : partition_of_key(m.key, count, partitioner));
    if (partition >= std::max(count, later_count))
      return failure{ec::unknown_partition, "topic \"" + messages.topic +
                                                "\" has partitions 0 to " +
                                                std::to_string(std::max(count, later_count) - 1) +
                                                ", not " + std::to_string(partition)};
    if (partition >= count || (stored != nullptr && stored->contains(position)))
      continue;
    const auto [at, is_new] = found.emplace(partition, batches.size());
    if (is_new)
      batches.push_back({partition});
    batches[at->second].positions.push_back(position);
  }
  for (auto& each : batches) {
    if (!each.positions.empty())
      each.bytes =
          shared_bytes{batch_at(messages.content, each.positions, messages.trace, messages.limits)};
    if (each.bytes.size() > messages.limits.batch_bytes_max)
      return failure{ec::batch_too_large,
                     "as a batch the messages have " + std::to_string(each.bytes.size()) +
                         " bytes, more than net.batch-bytes-max allows: send them in parts"};
  }
  return batches;
}

} // namespace waybill::api
