// Administrative calls: their limits, grants and quotas, and their lines in the access log.
#include "net/frontend/client_context.hpp"

#include "actors/figures/edge_counters.hpp"
#include "net/frontend/needs.hpp"

namespace waybill::frontend {

namespace {

constexpr std::size_t asked_letters_max = 1'000;
constexpr std::size_t asked_replicas_max = 100; ///< of a partition
constexpr std::size_t adopted_topics_max = 1'000;
constexpr milliseconds alarms_wait_max{60'000};

std::uint64_t partitions_managed(const client_answer& listed, std::span<const grant> grants) {
  std::uint64_t count = 0;
  for (const auto& each : std::get<std::vector<topic_details>>(listed))
    if (allows(grants, {need::kind::manage, each.name}))
      count += each.partitions.size();
  return count;
}

/// What a fetch or a backup's read counts against `deliver-bytes`; 0 for any other answer.
std::uint64_t shipped_bytes(const client_answer& answer) {
  if (const auto* const log = std::get_if<log_slice>(&answer))
    return log->entries.size();
  if (const auto* const fetched = std::get_if<std::vector<fetched_partition>>(&answer)) {
    std::uint64_t bytes = 0;
    for (const auto& part : *fetched)
      for (const auto& each : part.batches)
        bytes += each.size();
    return bytes;
  }
  const auto* const state = std::get_if<state_slice>(&answer);
  return state ? state->checkpoint.size() + state->letters.size() : 0;
}

/// Where a call that discards or restores messages names who asks; null: it does neither.
struct asker_field {
  std::string* operator()(delete_topic_call& c) const { return &c.why.by; }
  std::string* operator()(delete_group_call& c) const { return &c.discard.user; }
  std::string* operator()(purge_topic_call& c) const { return &c.wish.discard.user; }
  std::string* operator()(seek_group_call& c) const { return &c.target.user; }
  std::string* operator()(redrive_call& c) const { return &c.discard.user; }
  std::string* operator()(delete_records_call& c) const { return &c.discard.user; }
  std::string* operator()(group_offset_call& c) const { return &c.request.discard.user; }
  std::string* operator()(empty_trash_call& c) const { return &c.user; }
  std::string* operator()(restore_item_call& c) const { return &c.user; }
  std::string* operator()(auto& /*other*/) const { return nullptr; }
};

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

/// Fills in what no client may choose. @returns why the call is refused
std::optional<failure> client_context::prepare(admin_call& request) const {
  if (const auto* const redrive = std::get_if<redrive_call>(&request);
      redrive && redrive->offsets.size() > asked_letters_max)
    return too_many("dead letters", asked_letters_max);
  if (const auto* const decide = std::get_if<decide_call>(&request);
      decide && decide->request.decisions.size() > decisions_per_request_max)
    return too_many("decisions", decisions_per_request_max);
  if (const auto* const move = std::get_if<move_partition_call>(&request);
      move && move->wish.nodes.size() > asked_replicas_max)
    return too_many("nodes", asked_replicas_max);
  if (const auto* const adopt = std::get_if<adopt_call>(&request);
      adopt && std::max(adopt->wish.topics.size(), adopt->wish.names.size()) > adopted_topics_max)
    return too_many("topics", adopted_topics_max);
  if (auto* const listing = std::get_if<list_alarms_call>(&request))
    listing->patience = std::min(listing->patience, alarms_wait_max);
  if (auto* const asker = std::visit(asker_field{}, request))
    *asker = asker_name();
  if (auto* const deletion = std::get_if<delete_topic_call>(&request))
    node().save_queue(deletion->name, deletion->why);
  if (auto* const restore = std::get_if<restore_item_call>(&request))
    restore->is_by_consumer = restore->to.empty() && !restore->group.empty() &&
                              !may(need{need::kind::manage, restore->topic}) &&
                              may(need{need::kind::consume, restore->topic, restore->group});
  if (auto* const told = std::get_if<tell_alarms_call>(&request)) {
    if (grants_in(*users().table()).empty())
      return failure{ec::not_allowed,
                     "only a user with a grant may raise alarms: give the user one"};
    told->what.user = asker_name();
  }
  return std::nullopt;
}

void client_context::ask(admin_call request, callback<client_answer> then) {
  if (auto why = prepare(request))
    return defer([then = std::move(then), why = *std::move(why)] { then(why); });
  auto terms = terms_of(request);
  callback<const failure&> refused = [this, then, logged = terms.logged](const failure& why) {
    if (!logged.empty())
      begin_line(logged)->answered(&why);
    then(why);
  };
  if_granted(
      std::move(terms.needs),
      [this, request = std::move(request), then = std::move(then)]() mutable {
        ask_granted(std::move(request), std::move(then));
      },
      std::move(refused));
}

std::string client_context::transaction_owner(const std::string& topic) const {
  return may(need{need::kind::manage, topic}) ? std::string{} : who().user;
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

void client_context::list_in_turn(admin_call request, callback<client_answer> then,
                                  milliseconds deadline) {
  constexpr milliseconds retry_interval{10};
  auto memory = reserve_listing();
  if (!memory && loop_.now() < deadline)
    return loop_.after(retry_interval, [weak = weak_from_this(), request = std::move(request),
                                        then = std::move(then), deadline] {
      if (const auto self = weak.lock(); self && !self->is_closed_)
        self->list_in_turn(request, then, deadline);
    });
  ask_now(std::move(request),
          [held = std::make_shared<std::optional<memory_reservation>>(std::move(memory)),
           then = std::move(then)](client_answer&& answer) {
            then(std::move(answer));
            held->reset();
          });
}

void client_context::ask_granted(admin_call request, callback<client_answer> then) {
  if (std::holds_alternative<list_topics_call>(request) ||
      std::holds_alternative<list_groups_call>(request))
    list_in_turn(std::move(request), std::move(then), loop_.now() + listing_wait_max);
  else
    ask_now(std::move(request), std::move(then));
}

void client_context::ask_now(admin_call request, callback<client_answer> then) {
  if (auto* const listing = std::get_if<list_undecided_call>(&request))
    listing->request.user = transaction_owner(listing->topic);
  if (auto* const decide = std::get_if<decide_call>(&request)) {
    decide->request.user = transaction_owner(decide->topic);
    if (has_name() && std::exchange(decided_, decide->topic) != decide->topic)
      node().log_access_once(event_of("transaction decide " + decide->topic));
  }
  if (const auto* const browse = std::get_if<browse_call>(&request);
      browse && std::exchange(browsed_, browse->topic) != browse->topic)
    log_use("browse " + browse->topic);
  if (const auto* const backup = std::get_if<backup_call>(&request);
      backup && backup->what == backup_call::kind::read_catalog &&
      !std::exchange(has_backed_up_, true))
    log_use("backup");
  const auto terms = terms_of(request);
  if (has_name() && std::holds_alternative<fetch_call>(request))
    for (const auto& each : terms.needs)
      node().log_access_once(event_of("fetch " + each.topic));
  const auto* const redrive = std::get_if<redrive_call>(&request);
  const bool purges = redrive && redrive->what == letters_action::purge;
  ask_within_quota(
      std::move(request), [weak = weak_from_this(), figures = node().context->figures, purges,
                           topic = terms.needs.empty() ? std::string{} : terms.needs.front().topic,
                           line = terms.logged.empty() ? nullptr : begin_line(terms.logged),
                           then = std::move(then)](client_answer&& answer) {
        if (line)
          line->answered(failure_in(answer));
        // Not counted by the leader, where the removal of a forwarded dead letter looks the same.
        if (const auto* const done = std::get_if<redrive_result>(&answer); done && purges)
          figures->edges->count_dropped(drop_reason::dead_letters_purged, done->removed.size());
        const auto self = weak.lock();
        if (!self || self->is_closed_)
          return;
        const auto table = self->users().table();
        leave_out_unseen(answer, self->grants_in(*table), topic);
        self->answer_within_rate(std::move(answer), then);
      });
}

void client_context::answer_within_rate(client_answer&& answer,
                                        const callback<client_answer>& then) {
  const auto bytes = shipped_bytes(answer);
  if (bytes > 0)
    charge_delivered(bytes);
  if (bytes == 0 || delivery_wait().count() == 0)
    return then(std::move(answer));
  loop_.after(delivery_wait(),
              [weak = weak_from_this(), answer = std::move(answer), then]() mutable {
                if (const auto self = weak.lock(); self && !self->is_closed_)
                  then(std::move(answer));
              });
}

/// A topic has no owner, so a user's limit counts the topics that the user manages.
void client_context::ask_within_quota(admin_call request, session::reply then) {
  const auto* const creating = std::get_if<create_topic_call>(&request);
  const auto table = creating ? users().table() : nullptr;
  const auto* const record = table ? record_in(*table) : nullptr;
  const auto most = record ? limit_of(*record, user_limit::partitions, node().bounds().users) : 0;
  auto* const admin = options_.admin.get(); // it drops its callbacks when it ends
  if (most == 0)
    return admin->ask(std::move(request), std::move(then));
  const auto coming =
      std::make_shared<pending_partitions>(node().accounts, who().user, creating->wish.partitions);
  admin->ask(list_topics_call{}, [admin, table, record, most, coming, request = std::move(request),
                                  then = std::move(then)](client_answer&& listed) {
    if (failure_in(listed))
      return then(std::move(listed));
    const auto count = partitions_managed(listed, record->grants) + coming->total();
    if (count <= most)
      return admin->ask(request,
                        [coming, then](client_answer&& answer) { then(std::move(answer)); });
    then(failure{ec::limit_reached, "the topics of " + record->name + " would have " +
                                        std::to_string(count) + " partitions, and the limit is " +
                                        std::to_string(most) +
                                        " (users.partitions-max, or `waybill user set " +
                                        record->name + " --limit partitions=N`)"});
  });
}

void client_context::describe_amqp(callback<result<amqp_info>> then) {
  authorize({{need::kind::oversee}}, [this, then = std::move(then)](const result<void>& granted) {
    then(granted ? result<amqp_info>{node().describe_amqp()} : granted.error());
  });
}

} // namespace waybill::frontend
