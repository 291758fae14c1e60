// Pages through undecided messages, and turns the texts of receipts into decisions.
#include "net/admin/transactions.hpp"

#include "net/admin/shown_failure.hpp"
#include "net/admin/text.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill::admin {

namespace {

struct listed_transaction {
  std::string receipt, message;
  std::uint32_t partition = 0;
  message_offset offset;
  std::string_view group, id, user;
  wall_time prepared{};
  milliseconds age{};
  const open_transaction* whole = nullptr;
};
WAYBILL_TABLE(
    listed_transaction, "Transaction", "A prepared message that is not decided yet",
    {
        WAYBILL_JSON(
            receipt, "receipt",
            "Commits or rolls back the message, unless it is a part of a larger transaction"),
        WAYBILL_JSON(message, "message", "The message's id"),
        WAYBILL_JSON(partition, "partition"),
        WAYBILL_JSON(offset, "offset"),
        WAYBILL_JSON(group, "group", "The producer group"),
        WAYBILL_JSON(id, "id", "The transaction's id").as_bytes(model::if_binary::base64_beside),
        WAYBILL_JSON(user, "user", "Who prepared it"),
        WAYBILL_JSON(prepared, "prepared"),
        WAYBILL_JSON(age, "age_ms"),
        WAYBILL_JSON(whole, "transaction", "The transaction that the message belongs to"),
    });

struct decided_receipts {
  decision_counts counts;
  std::vector<decided_receipt> items;
};
WAYBILL_TABLE(decided_receipts, "TransactionsDecided", "",
              {WAYBILL_JSON(counts, "*"), WAYBILL_JSON(items, "items", "One for each receipt")});

/// @returns whether `seen` wants more
bool list_partition(admin_api& depot, const transactions_request& request, std::uint32_t partition,
                    const std::function<bool(const undecided&)>& seen) {
  const undecided_options which{request.group, request.older.value_or(milliseconds{0})};
  undecided_page page{{}, partition == request.from_partition ? request.from : message_offset{}};
  do {
    page = depot.list_undecided(request.topic, partition, which, page.next);
    for (const auto& each : page.transactions)
      if (!seen(each))
        return false;
  } while (page.more);
  return true;
}

void mark_failed(decided_receipt& one, const failure& why) {
  one.outcome = "failed";
  one.code = to_string(why.code);
  one.detail = why.detail;
  one.retry = retry_can_help(why.code);
  one.effect = to_string(why.effect);
  one.remedy = to_string(why.remedy);
}

} // namespace

WAYBILL_TABLE(decided_receipt, "TransactionDecision", "",
              {
                  WAYBILL_JSON(receipt, "receipt"),
                  WAYBILL_JSON(outcome, "outcome").one_of("committed rolled-back failed"),
                  WAYBILL_JSON(code, "code", "Of a failure, such as already_decided").or_null(),
                  WAYBILL_JSON(detail, "detail").or_null(),
                  WAYBILL_JSON(retry, "retry", "The decision may or may not hold: repeat it"),
                  WAYBILL_JSON(effect, "effect", "Of a failure").or_absent().one_of(effect_words),
                  WAYBILL_JSON(remedy, "remedy", "Likewise").or_absent().one_of(remedy_words),
              });

WAYBILL_TABLE(decision_counts, "", "",
              {
                  WAYBILL_JSON(committed, "committed"),
                  WAYBILL_JSON(rolled_back, "rolled_back"),
                  WAYBILL_JSON(failed, "failed"),
              });

void add_transaction_schemas(schema_set& to) {
  to.add<listed_transaction, decided_receipt, decided_receipts>();
}

std::optional<transaction_name> parse_transaction_name(std::string_view text) {
  const auto slash = text.find('/');
  if (slash == text.npos)
    return std::nullopt;
  transaction_name name{std::string{text.substr(0, slash)}, std::string{text.substr(slash + 1)}};
  return waybill::objection_to(name) ? std::nullopt : std::optional{std::move(name)};
}

void list_transactions(admin_api& depot, const transactions_request& request,
                       const std::function<bool(const undecided&)>& seen,
                       const std::function<void(std::uint32_t, const failure&)>& absent) {
  const auto partitions = depot.describe_topic(request.topic).partitions;
  if (request.partition >= partitions.size())
    throw client_error{{ec::unknown_partition, "Topic " + request.topic + " has no partition " +
                                                   std::to_string(*request.partition) + "."}};
  for (const auto& p : partitions) {
    if (p.number < request.from_partition || request.partition.value_or(p.number) != p.number)
      continue;
    if (absent && p.state == "offline") { // asking would take the whole timeout
      absent(p.number, {ec::partition_offline, p.detail.empty() ? "it is offline" : p.detail});
      continue;
    }
    try {
      if (!list_partition(depot, request, p.number, seen))
        return;
    } catch (const client_error& e) {
      const bool is_of_partition = e.code() == ec::partition_offline ||
                                   (retry_can_help(e.code()) && e.code() != ec::unreachable);
      if (!absent || !is_of_partition)
        throw;
      absent(p.number, e.as_failure());
    }
  }
}

json transaction_json(const undecided& t, const open_transaction& whole) {
  const auto& r = t.receipt;
  return json_of(listed_transaction{to_string(r), message_id(r.topic, r.partition, r.offset),
                                    r.partition, r.offset, t.group, t.id, t.user, t.prepared, t.age,
                                    &whole});
}

std::string skipped_undecided_text(std::uint64_t count) {
  return "They include up to " + counted(count, "undecided transactional message") +
         ", which a commit will not deliver.";
}

void decision_counts::add(const decided_receipt& one) {
  ++(!one.code.empty() ? failed : one.outcome == "committed" ? committed : rolled_back);
}

decided_receipt decided_as(std::string receipt, decision_kind kind, const result<void>& done) {
  decided_receipt one{std::move(receipt),
                      kind == decision_kind::commit ? "committed" : "rolled-back"};
  if (!done)
    mark_failed(one, done.error());
  return one;
}

std::vector<decided_receipt> decide_transactions(admin_api& depot,
                                                 const std::vector<std::string>& receipts,
                                                 decision_kind kind, const std::string& topic) {
  const auto outcome =
      kind == decision_kind::commit ? transaction_outcome::commit : transaction_outcome::rollback;
  std::vector<decided_receipt> all;
  std::vector<receipt_decision> decisions;
  std::vector<std::size_t> positions; // of the decisions in `all`
  for (const auto& text : receipts) {
    auto& one = all.emplace_back(decided_as(text, kind, {}));
    auto parsed = parse_receipt(text);
    if (!parsed) {
      mark_failed(one, {ec::bad_argument,
                        "this is not a receipt, which is TOPIC/PARTITION/OFFSET@EPOCH.INDEX.HASH"});
    } else if (!topic.empty() && parsed->topic != topic) {
      mark_failed(one, {ec::bad_argument, "this is not a receipt of topic " + topic});
    } else {
      decisions.push_back({*std::move(parsed), outcome});
      positions.push_back(all.size() - 1);
    }
  }
  const auto results = depot.decide(decisions);
  for (std::size_t i = 0; i < results.size(); ++i)
    if (!results[i])
      mark_failed(all[positions[i]], results[i].error());
  return all;
}

json decided_json(const std::vector<decided_receipt>& results) {
  decided_receipts all{{}, results};
  for (const auto& each : results)
    all.counts.add(each);
  return json_of(all);
}

} // namespace waybill::admin
