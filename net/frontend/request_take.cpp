// A take: a subscription of its own fetches messages, detaches their leases, and ends. It is not
// kept for the next take, because it would count as a consumer of the group.
#include "net/frontend/request_operations.hpp"

#include "actors/rules/delivery/offset_set.hpp"
#include "tls/authority.hpp"
#include "tls/certificate.hpp"

namespace waybill::frontend {

namespace {

/// How often a waiting take checks that its client and its node are still there.
constexpr milliseconds take_check_interval{500};
/// A take that has a message asks for further ones for so long, and waits as long for its closing.
constexpr milliseconds gather_duration{250};

class take_operation final : private subscription_listener {
public:
  take_operation(request_scope& scope, client_context::pointer client, request_to_take request)
      : scope_{scope}, on_{scope.on}, bounds_{on_.node().bounds()}, client_{std::move(client)},
        request_{std::move(request)}, wait_ends_{on_.now() + request_.wait}, changed_{on_} {}

  task<result<take_report>> run() {
    for (const auto allowed = on_.now() + client_->delivery_wait();
         on_.now() < allowed && !is_interrupted();)
      co_await on_.sleep(std::min(allowed - on_.now(), take_check_interval));
    const auto joined = co_await subscribe();
    if (!joined)
      co_return joined.error();
    const auto error = co_await gather();
    if (error && is_empty() && (on_.now() >= wait_ends_ || !retry_can_help(error->code))) {
      subscription_->close(leaving::closed);
      co_return *error;
    }
    if (is_empty() && on_.now() < wait_ends_)
      co_await await_message(joined->partitions);
    if (const auto why = refusal()) {
      subscription_->close(leaving::closed);
      co_return *why;
    }
    // The leases begin after this moment.
    const auto expires = tls::time_now() + request_.lease.value_or(joined->lease);
    auto messages = choose_messages();
    const auto lendings = start_lending(messages);
    const pending<result<void>> closed{on_};
    subscription_->close(leaving::closed, closed.callback());
    const auto lent = co_await finish_lending(lendings, messages);
    if (!error) { // what is left over is free before the client can ask again
      const auto timer = on_.start_timer(gather_duration, [closed] { closed.give({}); });
      static_cast<void>(co_await closed);
    }
    if (!lent)
      co_return lent.error();
    take_report report{std::move(messages), expires, joined->created};
    co_return report;
  }

private:
  using lending_answers = std::map<std::uint32_t, pending<result<settle_outcome>>>;

  void delivered(std::size_t new_chunks) override {
    const auto& entries = subscription_->buffer().entries();
    for (auto at = entries.size() - new_chunks; at < entries.size(); ++at)
      for (const auto& each : entries[at].what.messages)
        delivered_bytes_ += each.bytes;
    changed_.give(true);
  }
  void ended(const failure& why) override {
    ended_ = why;
    changed_.give(true);
  }

  [[nodiscard]] bool is_empty() const { return subscription_->buffer().empty(); }
  [[nodiscard]] bool is_interrupted() const { return scope_.is_stopping || request_.has_gone(); }

  [[nodiscard]] std::optional<failure> refusal() const {
    if (scope_.is_stopping)
      return failure{ec::stopping, "the node is stopping; try another node, or try again later"};
    // The loop may not have reviewed its clients since the grant was revoked.
    if (const need grant{need::kind::consume, request_.topic, request_.group}; !client_->may(grant))
      return not_granted(client_->who().user, grant);
    return ended_;
  }

  pending<result<subscription_info>> subscribe() {
    pending<result<subscription_info>> joined{on_};
    subscription_ =
        client_->subscribe({.subscription = {},
                            .topic = request_.topic,
                            .group = request_.group,
                            .consumer = request_.consumer,
                            .credit_messages = 1,
                            .credit_bytes = 1,
                            .is_paused = true,
                            .first_asked = static_cast<std::uint32_t>(borrower_.value >> 33),
                            .settings = {request_.filter, request_.expires, request_.is_broadcast}},
                           {.timeout = {request_timeout}, .prefetch = request_.messages_max}, *this,
                           joined.callback());
    return joined;
  }

  /// Of one answer, beyond which no message is added. Hundreds of requests may hold that much.
  [[nodiscard]] std::uint64_t bytes_max() const {
    return std::min<std::uint64_t>(bounds_.net.batch_bytes_max, 4u << 20);
  }

  /// Asks the leaders for what is ready now. @returns why one could not say
  task<std::optional<failure>> gather() {
    std::optional<milliseconds> deadline;
    for (std::uint64_t count = 0; count < request_.messages_max && delivered_bytes_ < bytes_max();
         ++count) {
      if (deadline && on_.now() >= *deadline)
        break;
      const pending<result<taken_message>> answer{on_};
      subscription_->take(answer.callback());
      std::shared_ptr<void> timer;
      if (deadline)
        timer = on_.start_timer(*deadline - on_.now(), [answer] {
          answer.give(failure{ec::timed_out, call_timeout{}.detail});
        });
      const auto taken = co_await answer;
      if (!taken)
        co_return taken.error();
      if (!taken->offset)
        break;
      deadline = deadline.value_or(on_.now() + gather_duration);
    }
    co_return std::nullopt;
  }

  /// Every partition gets credit, so that the first message comes at once, wherever it arrives.
  task<> await_message(std::uint32_t partitions) {
    client_->list_as("waiting take");
    const auto credit = std::min(std::max<std::uint64_t>(request_.messages_max, partitions),
                                 bounds_.delivery.credit_messages_max);
    subscription_->set_credit(static_cast<std::uint32_t>(credit),
                              std::min(bytes_max(), bounds_.delivery.credit_bytes_max), {});
    while (is_empty() && !ended_ && on_.now() < wait_ends_ && !is_interrupted()) {
      changed_ = pending<bool>{on_};
      const auto timer = on_.start_timer(std::min(wait_ends_ - on_.now(), take_check_interval),
                                         [this] { changed_.give(true); });
      co_await changed_;
    }
  }

  /// As many of the delivered messages as the client wants.
  std::vector<leased_message> choose_messages() {
    if (is_empty() || request_.has_gone())
      return {};
    // A later delivery of a message replaces the earlier one.
    std::map<std::pair<std::uint32_t, message_offset>, leased_message> all;
    for (const auto& part : subscription_->buffer().take())
      for (const auto& each : part.messages)
        all[{part.partition, each.offset}] = {{part.partition, each.offset, borrower_},
                                              part.batch,
                                              each.position,
                                              each.attempt,
                                              each.bytes,
                                              part.published};
    std::vector<leased_message> chosen;
    std::uint64_t bytes = 0;
    for (auto& [position, each] : all) {
      if (chosen.size() == request_.messages_max || bytes >= bytes_max())
        break;
      bytes += each.bytes;
      chosen.push_back(std::move(each));
    }
    return chosen;
  }

  lending_answers start_lending(const std::vector<leased_message>& messages) {
    std::map<std::uint32_t, offset_set> offsets;
    for (const auto& each : messages)
      offsets[each.lease.partition].add(just(each.lease.offset));
    lending_answers answers;
    for (const auto& [partition, some] : offsets)
      subscription_->settle(
          partition, {0, {}, settle_kind::lend, some.ranges(), request_.lease, {}, borrower_},
          answers.try_emplace(partition, on_).first->second.callback());
    return answers;
  }

  /// Keeps the messages that the borrower holds now. Fails only if every partition has failed.
  task<result<void>> finish_lending(const lending_answers& answers,
                                    std::vector<leased_message>& messages) {
    std::size_t failures = 0;
    for (const auto& each : answers) {
      const auto outcome = co_await each.second;
      const auto& why = outcome ? outcome->why : outcome.error();
      const bool has_failed = why.code != ec::none;
      if (has_failed && ++failures == answers.size())
        co_return why;
      const auto lost = has_failed ? offset_set{} : offset_set{outcome->lost};
      std::erase_if(messages, [&](const leased_message& message) {
        return message.lease.partition == each.first &&
               (has_failed || lost.contains(message.lease.offset));
      });
    }
    std::uint64_t bytes = 0;
    for (const auto& each : messages)
      bytes += each.bytes;
    client_->charge_delivered(bytes);
    co_return result<void>{};
  }

  request_scope& scope_;
  loop& on_;
  const limits& bounds_;
  const client_context::pointer client_;
  const request_to_take request_;
  const milliseconds wait_ends_;
  /// `random_text` has almost six bits a letter.
  const consumer_id borrower_{hash_of(tls::random_text(22)).low};
  pending<bool> changed_;
  std::optional<failure> ended_;
  std::uint64_t delivered_bytes_ = 0;
  std::unique_ptr<subscription> subscription_;
};

} // namespace

task<result<take_report>> run_take(request_scope& scope, client_login login,
                                   request_to_take request) {
  auto client = client_context::open(scope.on, std::move(login), scope.options);
  if (!client)
    co_return client.error();
  take_operation operation{scope, *std::move(client), std::move(request)};
  co_return co_await operation.run();
}

} // namespace waybill::frontend
