// A client's transaction: its limits, grants, memory and quota.
#include "actors/figures/edge_counters.hpp"
#include "net/frontend/client_context.hpp"
#include "net/frontend/transaction_runner.hpp"
#include "storage/model/records_codec.hpp"

#include <set>

namespace waybill::frontend {

namespace {

std::optional<failure> objection_to_plan(const transaction_plan& plan) {
  if (plan.outputs.empty() && plan.inputs.empty())
    return failure{ec::bad_argument, "the transaction is empty: give it a message or an ack"};
  if (plan.outputs.size() > transaction_batches_max)
    return too_many("batches", transaction_batches_max);
  for (const auto& each : plan.outputs)
    if (auto why = check_name_lengths({each.topic.size()}))
      return why;
  return std::nullopt;
}

std::vector<need> needs_of(const transaction_plan& plan) {
  std::set<std::pair<std::string, std::string>> uses;
  for (const auto& each : plan.outputs)
    uses.emplace(each.topic, "");
  for (const auto& each : plan.inputs)
    uses.emplace(each.topic, each.group);
  std::vector<need> all;
  all.reserve(uses.size());
  for (const auto& [topic, group] : uses)
    all.push_back({group.empty() ? need::kind::publish : need::kind::consume, topic, group});
  return all;
}

/// None: a batch is compressed, so only its session has counted it.
std::optional<std::uint64_t> declared_messages(const transaction_plan& plan) {
  std::uint64_t sum = 0;
  for (const auto& each : plan.outputs) {
    const auto count = messages_in_batch(each.batch.view());
    if (!count)
      return std::nullopt;
    sum += *count;
  }
  return sum;
}

} // namespace

transaction_report refusal_of(const transaction_plan& plan, const failure& why) {
  const auto attempt = plan.request.attempt;
  const bool may_pass = retry_can_help(why.code) || why.code == ec::in_doubt;
  if (attempt > 1 || (attempt == 0 && !plan.key.empty() && may_pass))
    return {transaction_state::unknown, perhaps_applied(why)};
  return {transaction_state::rolled_back, not_applied(why)};
}

void client_context::transact(transaction_plan plan, callback<transaction_report> then) {
  const auto shared = std::make_shared<transaction_plan>(std::move(plan));
  if (const auto why = objection_to_plan(*shared))
    return defer([then, report = refusal_of(*shared, *why)] { then(report); });
  const auto needs = needs_of(*shared);
  if_granted(
      needs,
      [this, needs, shared, then] {
        for (const auto& each : has_name() ? needs : std::vector<need>{}) {
          node().accounts.note_topic(visit_, each.topic);
          node().log_access_once(event_of(to_string(least_grant(each))));
        }
        run_transaction(std::move(*shared), then);
      },
      [shared, then](const failure& why) { then(refusal_of(*shared, why)); });
}

void client_context::run_transaction(transaction_plan plan,
                                     const callback<transaction_report>& then) {
  std::uint64_t bytes = 0;
  for (const auto& each : plan.outputs)
    bytes += each.batch.size();
  const auto memory = std::make_shared<memory_reservation>(publishes_);
  if (options_.kind == client_kind::connection && !memory->try_resize(bytes)) {
    const failure why{ec::overloaded, "the messages waiting in this node's memory have reached "
                                      "what memory.bytes-max allows; try again later"};
    return defer([then, report = refusal_of(plan, why)] { then(report); });
  }
  plan.user = who().user;
  plan.sender = administers() ? "" : who().user;
  if (!plan.key.empty()) // each user has keys of its own
    plan.key = to_string(hash_of(who().user + '\n' + plan.key));
  const auto answer = [weak = weak_from_this(), then](const transaction_report& report) {
    if (const auto self = weak.lock(); self && !self->is_closed_)
      then(report);
  };
  auto ended =
      [&on = loop_, memory, answer, protocol = plan.protocol, sent = declared_messages(plan),
       answer_at = loop_.now() + charge_published(bytes)](const transaction_report& report) {
        memory->resize(0);
        if (report.state == transaction_state::committed && !report.is_repeated)
          on.node().edges()->count(
              protocol, {.confirmed = sent.value_or(report.stored), .stored = report.stored});
        if (answer_at <= on.now())
          answer(report);
        else
          on.after(answer_at - on.now(), [answer, report] { answer(report); });
      };
  loop_.transactions().run(std::move(plan), std::move(ended));
}

} // namespace waybill::frontend
