// Reads the messages and acks of a transaction, and reports its outcome.
#include "actors/rules/serving/transaction_requests.hpp"
#include "net/api/answers/answers.hpp"
#include "net/api/messages/operations.hpp"
#include "net/api/messages/outgoing.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/transaction_entries.hpp"

#include <set>

namespace waybill::api {

namespace {

/// What the answer needs of the request.
struct transaction_summary {
  std::map<std::string, std::vector<std::size_t>> positions{}; ///< of each topic's messages
  std::size_t messages = 0;
  bool has_key = false;
};

/// Its constructor throws `problem` or `client_error`.
class transaction_reader {
public:
  explicit transaction_reader(const call& c) {
    auto body = parse_body(c.request().body);
    auto messages = extract_list(body, "messages");
    const auto acks = extract_list(body, "acks");
    if (!body.is_object() || !body.empty())
      throw bad_argument(R"(the body must be {"messages":[…],"acks":[…]}, without other fields)");
    read_messages(c, std::move(messages));
    read_acks(acks);
    summary.has_key = c.request().headers.contains("idempotency-key");
    if (summary.has_key)
      request.key = to_string(scoped_key(c));
    request.digest = hash_of(content_).low;
  }

  frontend::request_to_transact request;
  transaction_summary summary;

private:
  static json extract_list(json& body, const std::string& name) {
    auto found = extract_fields(body, {name.c_str()});
    auto list = found.empty() ? json::array() : std::move(found.front());
    if (!list.is_array())
      throw bad_argument("`" + name + "` must be a list");
    return list;
  }

  void read_messages(const call& c, json records) {
    std::string topic;
    std::optional<std::uint32_t> partition;
    const argument_list fields{
        argument{"topic", value_type::name, {}, &topic}.required(),
        argument{"partition", value_type::count, {}, &partition}.within({0, UINT32_MAX})};
    std::vector<std::optional<std::uint32_t>> partitions;
    for (auto& each : records) {
      admin::read_request(extract_fields(each, {"topic", "partition", "prepare"}), fields,
                          "messages." + std::to_string(summary.messages));
      summary.positions[topic].push_back(summary.messages++);
      partitions.push_back(std::exchange(partition, std::nullopt));
      digest_.text(topic);
    }
    auto messages = messages_in(c, std::move(records));
    for (std::size_t at = 0; at < partitions.size(); ++at)
      messages.all[at].partition = partitions[at];
    digest_.u64(request_digest(messages));
    const auto& limits = c.node().bounds.net;
    auto trace = trace_context_of(c.request());
    if (!has_room_for(trace, messages, limits))
      trace.clear();
    for (const auto& [name, positions] : summary.positions) {
      parsed_messages some{name, {}, trace, limits};
      for (const auto at : positions)
        some.content.all.push_back(std::move(messages.all[at]));
      request.messages[name] = std::bind_front(split_messages, std::move(some));
    }
  }

  void read_acks(const json& acks) {
    std::string topic, group;
    std::vector<std::string> leases;
    const argument_list fields{
        argument{"topic", value_type::name, {}, &topic}.required(),
        argument{"group", value_type::name, {}, &group}.required(),
        argument{"leases", value_type::text, {}, &leases}.list(leases_max).required().not_empty()};
    std::set<std::array<std::string, 3>> all;
    for (std::size_t at = 0; at < acks.size(); ++at) {
      admin::read_request(acks[at], fields, "acks." + std::to_string(at));
      for (const auto& each : std::exchange(leases, {}))
        all.insert({topic, group, each});
      if (all.size() > leases_max)
        throw bad_argument("a transaction can have at most " + std::to_string(leases_max) +
                           " leases: split it");
    }
    for (const auto& each : all) {
      request.acks[{each[0], each[1]}].push_back(read_lease(each[2]));
      for (const auto& word : each)
        digest_.text(word);
    }
  }

  std::string content_; ///< its digest is kept in logs, so its form must never change
  byte_writer digest_{content_};
};

std::vector<std::string> receipts_in(const transaction_summary& request,
                                     const frontend::transact_report& report) {
  std::vector<std::string> receipts(request.messages);
  for (std::size_t index = 0; index < report.batches.size(); ++index) {
    const auto& [topic, batch] = report.batches[index];
    const auto& stored = report.outcome.receipts.at(index);
    const auto& positions = request.positions.at(topic);
    for (std::size_t at = 0; at < batch.positions.size(); ++at)
      receipts[positions[batch.positions[at]]] = to_string(
          receipt{topic, batch.partition, message_offset{stored.first.value + at}, stored.entry});
  }
  return receipts;
}

json rollback_fields(const frontend::transaction_report& report) {
  return json_of(problem_progress{.outcome = "rolled-back",
                                  .transaction = report.id ? to_string(*report.id) : "",
                                  .leases_used = report.has_used_leases});
}

reply format_transaction(const transaction_summary& request,
                         const frontend::transact_report& report) {
  const auto& outcome = report.outcome;
  // The home has not been asked whether an earlier request with this key has committed.
  if (outcome.state == transaction_state::rolled_back && request.has_key && !outcome.id &&
      outcome.why.code != ec::number_reused)
    throw problem{outcome.why}.with_effect(request_effect::unknown);
  if (outcome.state == transaction_state::rolled_back)
    throw problem{outcome.why, rollback_fields(outcome)}.with_effect(request_effect::not_applied);
  const auto id = outcome.id ? to_string(*outcome.id) : "";
  if (outcome.state == transaction_state::committed)
    return json_of(
        transaction_answer{"committed", id, receipts_in(request, report), outcome.is_repeated});
  const std::string advice =
      request.has_key ? "repeat the request with the same Idempotency-Key to learn the outcome"
                      : "without an Idempotency-Key, a repeat may publish the messages twice";
  return {json_of(transaction_answer{.outcome = "unknown",
                                     .transaction = id,
                                     .detail = "the transaction may or may not commit (" +
                                               outcome.why.detail + "): " + advice}),
          202};
}

transaction_reader read_transaction(const call& c) {
  try {
    return transaction_reader{c};
  } catch (const std::exception&) {
    auto refusal = current_problem();
    refusal.add(rollback_fields({}));
    throw problem{std::move(refusal)};
  }
}

} // namespace

void run_transaction(request_limit& limit, const call& c, responder respond) {
  auto read = read_transaction(c);
  c.node().requests->transact(
      c.by()->login(), std::move(read.request),
      [summary = std::move(read.summary),
       respond = limit.admit(std::move(respond))](frontend::transact_report report) {
        respond(summary.messages * receipt_bytes, [summary, report = std::move(report)] {
          return format_transaction(summary, report);
        });
      });
}

} // namespace waybill::api
