// The homes' topic is created by the first transaction.
#include "net/frontend/home_client.hpp"

#include "actors/admin/protocol_requests.hpp"
#include "net/model/calls.hpp"
#include "storage/model/assert.hpp"

namespace waybill::frontend {

namespace {

constexpr milliseconds home_call_timeout{10'000}, homes_valid_for{250};

} // namespace

home_client::home_client(loop& on) : loop_{on}, admin_{on, {home_call_timeout}} {}

pending<result<resolved_ptr>> home_client::resolve() {
  pending<result<resolved_ptr>> found{loop_};
  admin_.ask(model::resolve_topic_request{std::string{transactions_topic}}, found.callback());
  return found;
}

task<result<resolved_ptr>> home_client::topic(if_missing then) {
  if (recent_ && loop_.now() < recent_until_)
    co_return recent_;
  auto found = co_await resolve();
  if (!found && found.error().code == ec::unknown_topic && then == if_missing::create) {
    const std::string name{transactions_topic};
    const pending<model::any_answer> answer{loop_};
    admin_.ask(model::erased(model::create_topic_request{name, transaction_homes, {}, {}}),
               answer.callback());
    const auto created = co_await answer;
    if (!created && created.error().code != ec::topic_exists)
      co_return failure{created.error().code,
                        "transactions need the topic " + name +
                            ", which cannot be created: " + created.error().detail};
    found = co_await resolve();
    if (!found && found.error().code == ec::unknown_topic)
      co_return failure{ec::partition_offline,
                        "the topic " + name + " is being created; try again"};
  }
  if (found && (*found)->partitions.empty())
    co_return failure{ec::partition_offline, "the homes of transactions are starting; try again"};
  if (found) {
    recent_ = *found;
    recent_until_ = loop_.now() + homes_valid_for;
  }
  co_return found;
}

partition_id home_client::choose(const resolved_topic& homes, std::string_view name) {
  const auto count = static_cast<std::uint32_t>(homes.partitions.size());
  WAYBILL_ASSERT(count > 0);
  if (!name.empty())
    return {homes.id, partition_of_key(name, count)};
  for (const auto suits :
       {&resolved_topic::partition::is_led_here, &resolved_topic::partition::has_leader})
    for (std::uint32_t tried = 0; tried < count; ++tried)
      if (homes.partitions[++turn_ % count].*suits)
        return {homes.id, turn_ % count};
  return {homes.id, ++turn_ % count};
}

pending<result<transaction_response>> home_client::call(partition_id to,
                                                        transaction_request request) {
  pending<result<transaction_response>> told{loop_};
  const auto bytes = sizeof request + std::span{request.parts}.size_bytes();
  admin_.send({model::erased(model::transaction_call{to, std::move(request)}), {}, {}, bytes},
              [this, told](session_answer&& answer) {
                const auto* const why = failure_in(answer);
                auto outcome =
                    why != nullptr
                        ? result<transaction_response>{*why}
                        : model::typed<transaction_response>(std::get<admin_answer>(answer).value);
                if (outcome && outcome->is_deleted)
                  outcome = failure{ec::unknown_topic, "a topic of the transaction was deleted"};
                if (!outcome)
                  recent_.reset();
                told.give(std::move(outcome));
              });
  return told;
}

task<result<transaction_response>> home_client::call_home(transaction_request request) {
  const auto homes = co_await topic(if_missing::create);
  if (!homes)
    co_return homes.error();
  const auto to = choose(**homes, request.name);
  const auto answer = call(to, std::move(request));
  co_return co_await answer;
}

} // namespace waybill::frontend
