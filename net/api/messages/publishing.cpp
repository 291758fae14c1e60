// Who sends a request, where its messages go, and its receipts.
#include "actors/access/reserved_producers.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "net/api/messages/operations.hpp"
#include "net/api/messages/outgoing.hpp"

#include "net/api/answers/answers.hpp"
#include "storage/model/request_names.hpp"

namespace waybill::api {

namespace {

using frontend::deduplication;

/// Without its `split`.
frontend::request_to_publish sender_of(const call& c, const request_messages& messages) {
  auto topic = c.name("topic");
  const auto number = c.number("number");
  const bool has_key = c.request().headers.contains("idempotency-key");
  if (number.has_value() != c.text("producer").has_value())
    throw bad_argument("`producer` and `number` go together: give both");
  if (number && has_key)
    throw bad_argument(
        "a request takes an Idempotency-Key, or a producer and a number, but not both");
  if (has_key)
    return {std::move(topic), deduplication::by_key, request_producer_of(scoped_key(c)),
            batch_number{request_digest(messages)}};
  if (!number)
    return {std::move(topic), deduplication::none, std::string{request_producer}};
  auto name = c.name("producer");
  if (const auto why = reserved_producer(name))
    throw problem{*why};
  return {std::move(topic), deduplication::by_number, std::move(name), batch_number{*number}};
}

/// Editors leave a blank line at the end of a file, and few people mean it as a message.
std::string note_on(const call& c, const std::vector<outgoing_message>& all) {
  const auto count = std::ranges::count_if(all, [](const auto& m) { return m.body.empty(); });
  if (count == 0 || c.text("as") != "lines")
    return {};
  return count == 1 ? "1 blank line was sent as an empty message"
                    : std::to_string(count) + " blank lines were sent as empty messages";
}

/// What the answer needs of the request.
struct publish_summary {
  std::string topic;
  std::size_t messages = 0;
  std::string note; ///< for the sender; empty: there is none
};

/// An answer without an error confirms all messages, and one with an error those with a receipt.
edge_counters::answered_request confirms_of(const publish_summary& request,
                                            const frontend::publish_report& report) {
  edge_counters::answered_request counts;
  for (const auto& each : report.batches)
    if (each.confirmed) {
      counts.confirmed += each.positions.size();
      counts.stored += each.confirmed->messages;
    }
  if (!report.error)
    counts.confirmed = request.messages;
  return counts;
}

reply format_receipts(const publish_summary& request, const frontend::publish_report& report) {
  if (report.batches.empty())
    throw problem{*report.error, json_of(problem_progress{"not-taken"})}.with_effect(
        request_effect::not_applied);
  std::vector<std::optional<std::string>> receipts(request.messages);
  bool is_repeat = true, is_unknown = false, is_confirmed_in_part = false;
  for (const auto& each : report.batches) {
    for (std::size_t at = 0; each.confirmed && at < each.positions.size(); ++at)
      receipts[each.positions[at]] = to_string(
          receipt{request.topic, each.partition, message_offset{each.confirmed->first.value + at},
                  each.confirmed->entry});
    is_repeat &= each.positions.empty() ||
                 (each.confirmed && each.confirmed->repeated && !each.may_be_stored);
    is_unknown |= !each.confirmed && each.may_be_stored;
    is_confirmed_in_part |= each.confirmed && !each.positions.empty();
  }
  if (report.error)
    throw problem{*report.error, json_of(problem_progress{is_unknown ? "unknown" : "not-taken",
                                                          std::move(receipts)})}
        .with_effect(is_unknown || is_confirmed_in_part ? request_effect::unknown
                                                        : request_effect::not_applied);
  published_messages answer{{}, is_repeat, request.note};
  answer.receipts.reserve(receipts.size());
  for (auto& each : receipts)
    answer.receipts.push_back(std::move(each).value());
  return json_of(answer);
}

void start_publishing(request_limit& limit, const call& c, responder respond) {
  c.by()->require({need::kind::publish, c.name("topic")});
  auto messages = messages_in(c);
  auto request = sender_of(c, messages);
  request.is_prepared = !messages.transactions.empty();
  publish_summary summary{request.topic, messages.all.size(), note_on(c, messages.all)};
  // A numbered repeat is known by its batch's bytes, and a retry has another span.
  auto trace =
      request.repeats == deduplication::by_number ? trace_context{} : trace_context_of(c.request());
  request.split =
      std::bind_front(split_messages, parsed_messages{request.topic, std::move(messages),
                                                      std::move(trace), c.node().bounds.net});
  c.node().requests->publish(
      c.by()->login(), std::move(request),
      [&edges = *c.node().metrics.edges, summary = std::move(summary),
       respond = limit.admit(std::move(respond))](frontend::publish_report report) {
        edges.count(edge_protocol::http, confirms_of(summary, report));
        respond(summary.messages * receipt_bytes,
                [summary, report = std::move(report)] { return format_receipts(summary, report); });
      });
}

} // namespace

void publish_messages(request_limit& limit, const call& c, responder respond) {
  try {
    start_publishing(limit, c, std::move(respond));
  } catch (const std::exception&) {
    auto refusal = current_problem();
    refusal.add({{"outcome", "not-taken"}});
    throw problem{std::move(refusal)};
  }
}

} // namespace waybill::api
