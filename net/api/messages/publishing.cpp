// Who sends a request, where its messages go, and its receipts.
#include "actors/access/reserved_producers.hpp"
#include "actors/access/secrets.hpp"
#include "actors/figures/edge_counters.hpp"
#include "net/api/messages/operations.hpp"
#include "net/api/messages/outgoing.hpp"
#include "net/api/messages/sending.hpp"

namespace waybill::api {

namespace {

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

request_sender sender_of(const call& c, const std::vector<outgoing_message>& all) {
  using enum request_sender::kind;
  const auto topic = c.name("topic");
  const auto number = c.number("number");
  const bool has_key = c.request().headers.contains("idempotency-key");
  if (number.has_value() != c.text("producer").has_value())
    throw bad_argument("`producer` and `number` go together: give both");
  if (number && has_key)
    throw bad_argument(
        "a request takes an Idempotency-Key, or a producer and a number, but not both");
  if (has_key) {
    const auto digest = request_digest(all);
    return {keyed, {topic, request_producer_of(scoped_key(c)), digest}, batch_number{digest}};
  }
  if (!number)
    return {plain, {topic, std::string{request_producer}}, batch_number{1}};
  const auto name = c.name("producer");
  if (const auto why = reserved_producer(name))
    throw problem{*why};
  return {numbered,
          {.topic = topic,
           .name = name,
           .instance = hash_of(name).low | 1,
           .named = naming::chosen,
           .user = allows(c.by()->grants(), need{}) ? "" : c.by()->who().user},
          batch_number{*number}};
}

/// The partition of messages that name none and have no key. A repeat finds the same one.
std::uint32_t home_of(message_desk& desk, const request_sender& from, const topic_view& topic) {
  const auto count = static_cast<std::uint32_t>(topic.partitions.size());
  if (from.by != request_sender::kind::plain)
    return partition_of_key(from.producer.name, count);
  auto next = desk.turn++ % count;
  for (std::uint32_t tried = 0; tried < count && !topic.partitions[next].leader; ++tried)
    next = (next + 1) % count;
  return next;
}

/// The part for `home` comes first, even if it has no messages.
std::vector<request_part> split(const call& c, const std::vector<outgoing_message>& all,
                                const topic_view& topic, std::uint32_t home,
                                const trace_context& trace) {
  const auto count = static_cast<std::uint32_t>(topic.partitions.size());
  std::vector<request_part> parts{{home}};
  std::map<std::uint32_t, std::size_t> found{{home, 0}};
  for (std::size_t place = 0; place < all.size(); ++place) {
    const auto& m = all[place];
    const auto partition =
        m.partition.value_or(m.key.empty() ? home : partition_of_key(m.key, count));
    if (partition >= count)
      throw problem{{ec::unknown_partition, "topic \"" + topic.name + "\" has partitions 0 to " +
                                                std::to_string(count - 1) + ", not " +
                                                std::to_string(partition)}};
    const auto [at, is_new] = found.emplace(partition, parts.size());
    if (is_new)
      parts.push_back({partition});
    parts[at->second].places.push_back(place);
  }
  for (auto& each : parts) {
    if (!each.places.empty())
      each.batch = shared_bytes{batch_at(all, each.places, trace, c.node().node->bounds.net)};
    if (each.batch.size() > c.node().node->bounds.net.batch_bytes_max)
      throw problem{{ec::batch_too_large,
                     "as a batch the messages have " + std::to_string(each.batch.size()) +
                         " bytes, more than net.batch-bytes-max allows: send them in parts"}};
  }
  return parts;
}

/// A key is bound to its messages in its home partition, before any other partition gets them. So
/// other messages under the same key are refused, wherever they would go.
std::optional<failure> send_request(message_desk& desk, const call& c, const request_sender& from,
                                    std::span<request_part> parts) {
  const auto until = from_now(commit_patience);
  const bool is_claim = parts.front().places.empty();
  if (from.by != request_sender::kind::keyed)
    return send_parts(c.node(), from, parts.subspan(is_claim ? 1 : 0), until, desk.is_stopping);
  auto at_home = from;
  at_home.producer.take_over = is_claim;
  if (auto why = send_parts(c.node(), at_home, parts.first(1), until, desk.is_stopping))
    return why;
  return send_parts(c.node(), from, parts.subspan(1), until, desk.is_stopping);
}

/// Null where a message has none.
json receipts_of(const std::string& topic, std::span<const request_part> parts,
                 std::size_t messages) {
  json receipts(messages, nullptr);
  for (const auto& each : parts)
    for (std::size_t at = 0; each.confirmed && at < each.places.size(); ++at)
      receipts[each.places[at]] =
          to_string(receipt{topic, each.partition, message_offset{each.confirmed->first.value + at},
                            each.confirmed->entry});
  return receipts;
}

/// An answer without an error confirms all messages, and one with an error those with a receipt.
void count_confirms(const call& c, std::span<const request_part> parts, std::uint64_t confirmed) {
  std::uint64_t stored = 0;
  for (const auto& each : parts)
    stored += each.confirmed ? each.confirmed->messages : 0;
  c.node().node->figures->edges->count(edge_protocol::http, {confirmed, stored});
}

struct prepared_request {
  request_sender from;
  std::vector<request_part> parts;
  std::size_t messages = 0;
  std::string note; ///< for the sender; empty: there is none
};

/// Editors leave a blank line at the end of a file, and few people mean it as a message.
std::string note_on(const call& c, const std::vector<outgoing_message>& all) {
  const auto count = std::ranges::count_if(all, [](const auto& m) { return m.body.empty(); });
  if (count == 0 || c.text("as") != "lines")
    return {};
  return count == 1 ? "1 blank line was sent as an empty message"
                    : std::to_string(count) + " blank lines were sent as empty messages";
}

prepared_request prepare(message_desk& desk, const call& c) {
  try {
    desk.usage.admit(c, {need::kind::publish, c.name("topic")});
    const auto all = messages_in(c);
    auto from = sender_of(c, all);
    const auto topic = find_topic(c.node(), from.producer.topic);
    if (!topic)
      throw problem{topic.error()};
    from.producer.id = (*topic)->id;
    // A numbered repeat is known by its batch's bytes, and a retry has another span.
    const auto trace =
        from.by == request_sender::kind::numbered ? trace_context{} : trace_context_of(c.request());
    auto parts = split(c, all, **topic, home_of(desk, from, **topic), trace);
    return {std::move(from), std::move(parts), all.size(), note_on(c, all)};
  } catch (const std::exception&) {
    auto refusal = current_problem();
    refusal.add({{"outcome", "not-taken"}});
    throw problem{refusal};
  }
}

} // namespace

reply publish_messages(message_desk& desk, const call& c) {
  auto [from, parts, messages, note] = prepare(desk, c);
  const auto why = send_request(desk, c, from, parts);
  std::uint64_t bytes = 0, with_receipt = 0;
  bool is_repeat = true, is_unknown = false;
  for (const auto& each : parts) {
    bytes += each.confirmed ? each.batch.size() : 0;
    with_receipt += each.confirmed ? each.places.size() : 0;
    is_repeat &=
        each.places.empty() || (each.confirmed && each.confirmed->repeated && !each.may_be_taken);
    is_unknown |= !each.confirmed && each.may_be_taken;
  }
  count_confirms(c, parts, why ? with_receipt : messages);
  const auto wait = charge_published(c, bytes);
  auto receipts = receipts_of(from.producer.topic, parts, messages);
  if (why)
    throw problem{
        *why,
        {{"outcome", is_unknown ? "unknown" : "not-taken"}, {"receipts", std::move(receipts)}}};
  reply told{json{{"receipts", std::move(receipts)}, {"repeated", is_repeat}}};
  if (!note.empty())
    told.object["note"] = note;
  told.delay = wait;
  return told;
}

} // namespace waybill::api
