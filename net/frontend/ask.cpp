// Administrative calls: their limits, grants and quotas, and their lines in the access log.
#include "net/frontend/client_context.hpp"

#include "actors/admin/topic_requests.hpp"

namespace waybill::frontend {

namespace {

/// Counts the partitions of a topic for its user while that topic is being created.
class pending_partitions {
public:
  pending_partitions(user_accounts& accounts, std::string user, std::uint32_t count)
      : accounts_{accounts}, user_{std::move(user)}, count_{count},
        total_{accounts.add_pending_partitions(user_, count_)} {}
  ~pending_partitions() { accounts_.add_pending_partitions(user_, -count_); }
  pending_partitions(const pending_partitions&) = delete;
  pending_partitions& operator=(const pending_partitions&) = delete;

  /// With those of the user's other creations.
  [[nodiscard]] std::uint64_t total() const { return total_; }

private:
  user_accounts& accounts_;
  const std::string user_;
  const std::int64_t count_;
  const std::uint64_t total_;
};

} // namespace

/// What a call holds until it is answered.
struct client_context::pending_call {
  model::any_request request;
  call_terms terms;
  model::answer_handler then;
  std::shared_ptr<access_line> line{};
  std::optional<memory_reservation> listing{};
  std::unique_ptr<pending_partitions> partitions{};
};

admin_caller client_context::as_caller() const {
  auto table = users().table();
  const auto grants = grants_in(*table);
  return {asker_name(), who().user, grants, std::move(table)};
}

void client_context::ask(model::any_request request, model::answer_handler then) {
  if (const auto* const handler = loop_.handler_of(*request.call))
    (*handler)(*this, request, std::move(then));
  else
    ask_session(std::move(request), std::move(then));
}

void client_context::ask_session(model::any_request request, model::answer_handler then) {
  auto terms = row_of(*request.call)->terms(request.value.get(), as_caller());
  if (terms.refusal)
    return defer([then = std::move(then), why = not_applied(*terms.refusal)] { then(why); });
  const auto call = std::make_shared<pending_call>(
      pending_call{std::move(request), std::move(terms), std::move(then)});
  if_granted(
      call->terms.needs,
      [this, call] {
        if (call->terms.is_listing)
          list_in_turn(call, loop_.now() + listing_wait_max);
        else
          check_quota(call);
      },
      [this, call](const failure& why) {
        if (!call->terms.logged.empty())
          begin_line(call->terms.logged)->answered(&why);
        call->then(why);
      });
}

std::optional<memory_reservation> client_context::reserve_listing() const {
  constexpr std::uint64_t listing_bytes = 16U << 20U;
  const auto& pool = node().memory().calls;
  if (pool->used >= pool->limit / 2)
    return std::nullopt;
  memory_reservation memory{memory_account{pool}};
  memory.resize(std::min(listing_bytes, pool->limit / 8));
  return memory;
}

void client_context::list_in_turn(const call_ptr& call, milliseconds deadline) {
  constexpr milliseconds retry_interval{10};
  if (auto memory = reserve_listing())
    call->listing.emplace(*std::move(memory));
  if (call->listing || loop_.now() >= deadline)
    return check_quota(call);
  loop_.after(retry_interval, [weak = weak_from_this(), call, deadline] {
    if (const auto self = weak.lock(); self && !self->is_closed_)
      self->list_in_turn(call, deadline);
  });
}

void client_context::log_call(const call_terms& terms) {
  if (terms.use == logged_use::none || terms.needs.empty() || !has_name())
    return;
  const auto& topic = terms.needs.front().topic;
  if (terms.use == logged_use::decide && std::exchange(decided_, topic) != topic)
    node().log_access_once(event_of("transaction decide " + topic));
  if (terms.use == logged_use::browse && std::exchange(browsed_, topic) != topic)
    log_use("browse " + topic);
  if (terms.use == logged_use::backup && !std::exchange(has_backed_up_, true))
    log_use("backup");
  if (terms.use == logged_use::fetch)
    for (const auto& each : terms.needs)
      node().log_access_once(event_of("fetch " + each.topic));
}

/// A topic has no owner, so a user's limit counts the topics that the user manages.
void client_context::check_quota(const call_ptr& call) {
  log_call(call->terms);
  if (!call->terms.logged.empty())
    call->line = begin_line(call->terms.logged);
  const auto table = call->terms.new_partitions > 0 ? users().table() : nullptr;
  const auto* const record = table ? record_in(*table) : nullptr;
  const auto most = record ? limit_of(*record, user_limit::partitions, node().bounds().users) : 0;
  if (most == 0)
    return send(call);
  call->partitions =
      std::make_unique<pending_partitions>(node().accounts, who().user, call->terms.new_partitions);
  const auto counted = [weak = weak_from_this(), call, table, record,
                        most](const result<resolved_list>& topics) {
    const auto self = weak.lock();
    if (!self || self->is_closed_)
      return;
    auto count = call->partitions->total();
    for (const auto& each : topics ? *topics : resolved_list{})
      if (allows(record->grants, {need::kind::manage, each->name}) &&
          !(call->terms.grows_topic && each->name == call->terms.needs.front().topic))
        count += each->partitions.size();
    if (topics && count <= most)
      return self->send(call);
    const auto why =
        !topics ? topics.error()
                : failure{ec::limit_reached,
                          "the topics of " + record->name + " would have " + std::to_string(count) +
                              " partitions, and the limit is " + std::to_string(most) +
                              " (users.partitions-max, or `waybill user set " + record->name +
                              " --limit partitions=N`)"};
    if (call->line)
      call->line->answered(&why);
    call->then(not_applied(why));
  };
  options_.admin->ask(model::resolve_topics_request{}, counted);
}

void client_context::send(const call_ptr& call) {
  admin_request request{call->request, as_caller(), nullptr, call->terms.inline_bytes};
  if (call->terms.deletes_topic || call->terms.grows_topic) {
    topic_deletion deletion{.by = asker_name()};
    node().save_queue(call->terms.needs.front().topic, deletion);
    request.deletion = std::make_shared<const topic_deletion>(std::move(deletion));
  }
  options_.admin->send(std::move(request),
                       [weak = weak_from_this(), call](session_answer&& answer) {
                         const auto* const why = failure_in(answer);
                         if (call->line)
                           call->line->answered(why);
                         const auto self = weak.lock();
                         if (!self || self->is_closed_)
                           return;
                         if (why != nullptr)
                           call->then(*why);
                         else
                           self->answer_within_rate(call, std::get<admin_answer>(answer));
                       });
}

void client_context::answer_within_rate(const call_ptr& call, const admin_answer& answer) {
  if (answer.shipped_bytes > 0)
    charge_delivered(answer.shipped_bytes);
  if (answer.shipped_bytes == 0 || delivery_wait().count() == 0)
    return call->then(answer.value);
  loop_.after(delivery_wait(), [weak = weak_from_this(), call, value = answer.value] {
    if (const auto self = weak.lock(); self && !self->is_closed_)
      call->then(value);
  });
}

} // namespace waybill::frontend
