// A simulated leader's sessions, reads, and reports to the witness.
#include "hosted_leader.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"

#include "length_oracle.hpp"
#include "node.hpp"
#include "order_oracle.hpp"
#include "planted_mistakes.hpp"
#include "storage/model/entry_cache.hpp"

#include <algorithm>
#include <array>

namespace waybill::simulation {

namespace {

constexpr std::size_t entries_in_memory = 12;

/// One attempt at publishing a batch.
struct attempt {
  bool is_in_log = false; ///< it has appended the batch, or waits for an earlier attempt's entry
  bool is_answered = false;
  bool is_denied = false; ///< the answer said "not applied"

  void check() const { demand(!is_denied || !is_in_log, "an appended batch is \"not applied\""); }
};

leader_terms terms_of(const scene& s, const host& at, won_claim won,
                      std::vector<peer_sight> peers) {
  if (s.makes(mistake::forgets_attempts))
    won.applied = nullptr; // the disk's checkpoint is read, which forgets them
  return {.partition = s.partition,
          .topic = at.process->topic_name(),
          .node = node_name(at.number),
          .self = won.self,
          .record = std::move(won.record),
          .version = won.version,
          .committed = won.committed,
          .applied = won.applied,
          .min_in_sync = s.makes(mistake::commits_with_small_set) ? 1 : s.how.min_in_sync,
          .is_clustered = true,
          .peers = std::move(peers),
          .pace = small_pace(),
          .broadcast_grace = milliseconds{s.how.broadcast ? 150 : 0}};
}

retention_settings as_told(const scene& s, retention_settings settings) {
  settings.is_in_doubt = settings.is_in_doubt && !s.makes(mistake::trusts_outdated_settings);
  return settings;
}

std::string words_for(const group_record& record) {
  static constexpr std::array<const char*, 14> words{"",
                                                     "begins",
                                                     "has another policy",
                                                     "ends",
                                                     "goes on from ",
                                                     "lets go of what it skipped",
                                                     "knows what was dropped",
                                                     "is purged",
                                                     "the partition is closed",
                                                     "commits ",
                                                     "gets an item back",
                                                     "items leave the trash",
                                                     "the backlog is purged",
                                                     "the partition is reopened"};
  return record.group + " " + words.at(std::size_t(record.action)) +
         (record.action == group_action::seek || record.action == group_action::commit
              ? std::to_string(record.start.value)
              : "") +
         (record.policy.filter.empty() ? "" : ", filter " + record.policy.filter);
}

} // namespace

hosted_leader::hosted_leader(scene& s, host& at, won_claim won, std::vector<peer_sight> peers)
    : scene_{s}, at_{at}, replicas_(s, at, *this, disk_, served_),
      served_(terms_of(s, at, std::move(won), std::move(peers)), as_told(s, s.retention), s.bounds,
              {{disk_, replicas_, replicas_}, *this, *this, *this, transfers_, *this}) {
  served_.observe(*this);
  if (s.makes(mistake::trash_fills_disk))
    planted_mistakes::never_release(served_);
}

void hosted_leader::watch() {
  replicas_.watch();
  std::vector<consumer_id> gone;
  for (const auto& [who, each] : sessions_)
    if (!each.is_there() && scene_.time.chance(200))
      gone.push_back(who);
  for (const auto who : gone)
    leave(who, leaving::vanished);
}

void hosted_leader::set_retention(const retention_settings& settings) {
  served_.retention(now()).set(as_told(scene_, settings));
}

// ---- Sessions -----------------------------------------------------------------------------------

void hosted_leader::open(const opening_request& request, answer_to<opened_here> answer) {
  served_.producers(now()).open(request, std::move(answer));
}

void hosted_leader::publish(const publish_request& request, receipt_to answer) {
  auto& desk = served_.producers(now());
  if (rules().is_leading()) {
    const auto verdict = rules().state().senders().judge(
        {request.producer, request.opened, request.number, request.previous, request.hash});
    const auto* const repeat = std::get_if<already_committed>(&verdict);
    scene_.seen.saw("repeat recognised", repeat != nullptr);
    scene_.seen.saw("repeat of what is under way",
                    std::holds_alternative<already_appended>(verdict));
    if (repeat && scene_.makes(mistake::forgets_producers) &&
        repeat->as.entry.index < rules().commits().start())
      rules().append(entry_kind::messages, request.messages, request.body);
  }
  const auto tried = std::make_shared<attempt>();
  const auto checked = [this, tried, answer = std::move(answer)](publish_outcome outcome) {
    if (scene_.makes(mistake::denies_pending_batches))
      outcome.why = not_applied(outcome.why);
    tried->is_answered = true;
    tried->is_denied =
        outcome.why.code != ec::none && outcome.why.effect == request_effect::not_applied;
    tried->check();
    scene_.seen.saw("batch not applied", tried->is_denied);
    scene_.seen.saw("appended batch without a receipt",
                    tried->is_in_log && outcome.why.code != ec::none);
    answer(std::move(outcome));
  };
  if (!rules().is_leading())
    return desk.publish(request, checked);
  const auto end = rules().log().next_offset();
  desk.publish(request, checked);
  tried->is_in_log = rules().log().next_offset() > end || !tried->is_answered;
  tried->check();
  check_length(scene_, rules(), end);
  if (is_trash_topic_name(rules().terms().topic)) {
    demand(rules().log().next_offset() == end, "a deleted topic takes a batch");
    scene_.seen.saw("batch for a deleted topic");
  }
}

void hosted_leader::join(consumer_id who, std::uint32_t credit, const session& line,
                         answer_to<void> answer, const group_options& options) {
  const auto joined = [this, who, credit, line, answer,
                       filter = options.filter](const result<milliseconds>& lease) {
    scene_.seen.saw("consumer with another filter refused",
                    !lease && lease.error().code == ec::bad_argument);
    demand(!lease || filter.empty() ||
               rules().state().groups().policy_of(line.group)->filter == filter,
           "a consumer joins a group with another filter than it names");
    if (lease)
      sessions_.emplace(who, line).first->second.is_on_request = credit == 0;
    answer(lease ? result<void>{} : lease.error());
  };
  served_.consumers(now()).join(
      {.group = line.group,
       .consumer = who,
       .name = "consumer",
       .credit_messages = credit,
       .credit_bytes = credit > 0 ? 1u << 20 : 0u,
       .filter = options.filter,
       .expires = options.is_broadcast ? broadcast_expiry : milliseconds{},
       .starts_at_end = options.is_broadcast,
       .priority = scene_.how.priorities && who.value % 3 == 0 ? 1 : 0},
      joined);
}

void hosted_leader::decide(const decide_request& request, answer_to<decide_result> answer) {
  for (const auto& each : request.decisions) {
    scene_.time.tell([&] {
      return at_.title() + (each.commits ? " is to commit" : " is to roll back") + " message " +
             std::to_string(each.offset.value);
    });
    if (scene_.makes(mistake::last_decision_wins) && rules().is_leading())
      planted_mistakes::overrule(rules().state(), each);
  }
  served_.transactions(now()).decide(request, std::move(answer));
}

void hosted_leader::list_undecided(const undecided_request& request,
                                   const answer_to<undecided_list>& answer) {
  served_.transactions(now()).list(request, [this, answer](const result<undecided_list>& page) {
    if (page)
      for (const auto& each : page->transactions)
        scene_.eyes.transactions().listed({each.id, each.offset, each.entry},
                                          rules().state().at().index);
    answer(page);
  });
}

void hosted_leader::take(consumer_id who, const answer_to<taken_message>& answer) {
  if (!knows(who) || sessions_.at(who).is_taking) // the desk refuses both
    return served_.consumers(now()).take(who, [answer](const result<taken_message>& told) {
      demand(!told, "a take is served beside another one, or for nobody");
      answer(told);
    });
  sessions_.at(who).is_taking = true;
  sessions_.at(who).taken.reset();
  scene_.time.tell([&] { return "consumer " + std::to_string(who.value) + " takes"; });
  served_.consumers(now()).take(who, [this, who, answer](const result<taken_message>& told) {
    if (const auto found = sessions_.find(who); found != sessions_.end()) {
      found->second.is_taking = false;
      if (told)
        check_taken(found->second, *told);
    }
    answer(told);
  });
  if (scene_.makes(mistake::takes_by_credit))
    served_.consumers(now()).set_credit(who, 1, 1 << 20);
}

void hosted_leader::check_taken(session& by, const taken_message& told) {
  demand(told.offset == by.taken, "a take names another message than it delivers");
  scene_.seen.saw(told.offset ? "message taken" : "take that found nothing");
}

void hosted_leader::close_if_empty(const answer_to<close_result>& answer) {
  auto& desk = served_.closing(now());
  const auto& context = served_.context();
  if (scene_.makes(mistake::closes_by_count) && !rules().refusal() && !context.closed() &&
      context.groups().is_empty()) {
    const group_record record{group_action::close, {}, {}, {}};
    context.leases().appended(record);
    context.append(entry_kind::group, record);
  }
  desk.close({}, answer);
}

void hosted_leader::leave(consumer_id who, leaving how) {
  if (!knows(who) || !rules().is_serving())
    return;
  const auto& group = sessions_.at(who).group;
  scene_.eyes.gives_back(group, who);
  scene_.time.tell([&] {
    return group + ": consumer " + std::to_string(who.value) +
           (how == leaving::closed ? " leaves" : " vanishes");
  });
  served_.consumers(now()).leave(who, how);
}

void hosted_leader::settle(consumer_id who, settle_kind kind, offset_range messages,
                           const std::function<void(const settle_answer&)>& answer) {
  if (!knows(who))
    return answer({.why = ec::not_leader});
  const auto group = sessions_.at(who).group;
  const bool is_held = rules().leases().held(who, messages.first).has_value();
  if (kind == settle_kind::ack && is_held)
    scene_.eyes.consumer_acks(group, messages);
  if (kind == settle_kind::give_back)
    scene_.eyes.gives_back(group, who, messages);
  scene_.time.tell([&] {
    static constexpr std::array<const char*, 5> words{"acknowledges", "fails at", "extends",
                                                      "gives back", "buries"};
    return group + ": consumer " + std::to_string(who.value) + " " + words.at(std::size_t(kind)) +
           " message " + std::to_string(messages.first.value) +
           (is_held ? "" : ", and has lost it");
  });
  const auto told = [this, answer, since = scene_.eyes.group_since(group)](settle_outcome outcome) {
    answer({outcome.why.code, std::move(outcome.lost), rules().leading(),
            rules().state().at().index, since});
  };
  if (scene_.makes(mistake::acks_before_commit) && is_held)
    told({});
  served_.consumers(now()).settle({0, who, kind, {messages}, {}, "it did not work"}, told);
}

// ---- Messages -----------------------------------------------------------------------------------

const entry* hosted_leader::in_memory(message_offset offset) const {
  for (const auto* const some : {&tail_, &read_})
    if (const auto behind = some->upper_bound(offset); behind != some->begin())
      if (const auto& e = std::prev(behind)->second; offset < offsets_of(e).end)
        return &e;
  return nullptr;
}

std::optional<message_facts> hosted_leader::facts_of(message_offset offset, wants_key key) {
  if (!in_memory(offset))
    return std::nullopt;
  return message_facts{10, key == wants_key::yes ? scene_.eyes.key_of(offset) : 0};
}

std::optional<whole_message> hosted_leader::message_at(message_offset offset) {
  const auto* const source = in_memory(offset);
  if (!source)
    return std::nullopt;
  const auto cached = make_cached_entry(*source);
  demand(bool{cached}, "a message cannot be read");
  scene_.seen.saw("dead letter");
  if (scene_.makes(mistake::buries_apart))
    planted_mistakes::settle_apart(served_, offset);
  const auto position = static_cast<std::uint32_t>(offset.value - source->first_offset.value);
  return whole_message{*extract_message((*cached)->batch.view(), position), source->stamped,
                       origin_of(*source, served_.lead().state().epochs())};
}

const message_view* hosted_leader::view_of(message_offset offset) {
  const auto* const source = in_memory(offset);
  if (!source)
    return nullptr;
  if (!viewed_ || viewed_->content.index != source->index) {
    const auto cached = make_cached_entry(*source);
    demand(bool{cached}, "a message cannot be read");
    viewed_ = *cached;
    views_ = *read_batch(viewed_->batch.view());
  }
  return &views_.at(offset.value - source->first_offset.value);
}

void hosted_leader::read(message_offset offset, host_answer<bool> then) {
  at_.soon(milliseconds{scene_.time.below(2)}, if_alive([this, offset, then] {
             const auto found = at_.disk->entry_with(scene_.partition, offset);
             if (!found)
               return then(found.error(), now());
             if (read_.size() > 4 * entries_in_memory)
               read_.clear();
             if (*found)
               read_.insert_or_assign((*found)->first_offset, **found);
             then(found->has_value(), now());
           }));
}

void hosted_leader::missing(message_offset) {
  throw broken{"a message that is not settled is not in the store"};
}

void hosted_leader::hand_out(const std::vector<delivery_order>& orders) {
  std::map<consumer_id, std::vector<simulation::delivered>> parcels;
  for (auto each : orders) {
    auto& to = sessions_.at(each.consumer);
    const auto& group = to.group;
    if (scene_.makes(mistake::flags_first_attempts))
      each.is_first = each.attempt == 1;
    scene_.time.tell([&] {
      return group + ": message " + std::to_string(each.offset.value) + " goes to consumer " +
             std::to_string(each.consumer.value) + ", attempt " + std::to_string(each.attempt) +
             ", key " + std::to_string(scene_.eyes.key_of(each.offset));
    });
    scene_.eyes.delivers(rules().leading(), *rules().state().groups().policy_of(group), group,
                         each);
    scene_.eyes.releases(rules().state().at().index, group, each.offset);
    scene_.eyes.flags(rules().leading(), rules().state().at().index, group, each);
    check_order(scene_, rules(), group, each);
    demand(!to.is_on_request || (to.is_taking && !to.taken),
           "a consumer on request gets more than one message for a take");
    to.taken = each.offset;
    scene_.seen.saw("redelivery taken", to.is_on_request && each.attempt > 1);
    parcels[each.consumer].push_back({each.offset, each.attempt});
  }
  for (const auto& [who, messages] : parcels)
    sessions_.at(who).deliver(messages);
}

void hosted_leader::find(wall_time stamp, host_answer<message_offset> then) {
  const auto search = [this, stamp, then](const result<entry_list>& log, const moment& at) {
    if (!log)
      return then(log.error(), at);
    const auto end = rules().state().next_offset();
    const auto first =
        std::ranges::find_if(**log, [&](const entry& e) { return e.stamped >= stamp; });
    then(first == (*log)->end() ? end : std::min(first->first_offset, end), at);
  };
  disk_.read(log_index{1}, SIZE_MAX / 2, search);
}

void hosted_leader::read_letters(const std::string& group,
                                 const std::vector<message_offset>& offsets,
                                 host_answer<letter_list> then) {
  disk_.read_letters(group, offsets, timed(*this, at_, std::move(then)));
}

void hosted_leader::read_trashed_letters(const std::string& group,
                                         const std::vector<message_offset>& offsets,
                                         host_answer<letter_list> then) {
  const auto read = [this, group, offsets, then = std::move(then)](const result<void>&) {
    auto found = at_.disk->trashed_letters(scene_.partition, group, offsets, SIZE_MAX);
    if (!found)
      return then(found.error(), now());
    then(std::make_shared<const std::vector<dead_letter>>(*std::move(found)), now());
  };
  at_.write([](model_store&) { return result<void>{}; }, if_alive(read));
}

// ---- For the witness ----------------------------------------------------------------------------

void hosted_leader::left(consumer_id who) {
  if (const auto gone = sessions_.extract(who))
    left_at_[gone.mapped().group] = scene_.time.now();
}

/// No person removes a group that expires, so the leader has.
void hosted_leader::check_expiry(const group_record& record) const {
  const auto policy = served_.lead().state().groups().policy_of(record.group);
  if (record.action != group_action::remove || !policy || policy->expires == milliseconds{})
    return;
  scene_.seen.saw("group expired");
  demand(std::ranges::none_of(sessions_,
                              [&](const auto& each) { return each.second.group == record.group; }),
         "a group expires that has a consumer");
  const auto left = left_at_.find(record.group);
  const auto unused_since = left == left_at_.end() ? began_at_ : left->second;
  demand(scene_.time.now() - unused_since >= policy->expires, "a group expires before its time");
}

void hosted_leader::leads() {
  if (scene_.makes(mistake::forgets_settlement_times))
    planted_mistakes::backdate_settlements(rules().state());
  scene_.time.tell([&] {
    return at_.title() + " leads epoch " + std::to_string(rules().leading().value) +
           " from entry " + std::to_string(rules().commits().start().value);
  });
}

void hosted_leader::turned() {
  if (scene_.makes(mistake::keeps_leased_ready))
    planted_mistakes::keep_leased_ready(rules().leases());
  if (scene_.makes(mistake::forgets_delayed))
    planted_mistakes::forget_delayed(rules().leases());
  demand_invariants(rules().leases());
  if (scene_.makes(mistake::history_from_publish) && rules().is_leading())
    planted_mistakes::backdate_settlements(rules().state());
  if (!scene_.makes(mistake::counts_held_as_waiting) || !rules().is_leading() ||
      std::exchange(has_turned_, true))
    return;
  for (const auto& each : rules().leases().views())
    if (const auto most = each.policy.max_length.value_or(UINT64_MAX);
        each.policy.overflow == overflow_mode::dead_letter && each.ready > most)
      rules().leases().overflow(each.group,
                                {each.floor, message_offset{each.floor.value + each.ready - most}});
}

void hosted_leader::appended(const entry& e) {
  scene_.eyes.keeping().appended(at_, e, served_.context().retention());
  if (e.kind == entry_kind::group)
    check_expiry(*decode_group_record(e.body.view()));
  scene_.seen.saw("lives of messages written down", e.kind == entry_kind::history);
  scene_.seen.saw("dead letter sent back", e.kind == entry_kind::redrive ? e.message_count : 0);
  scene_.time.tell([&] {
    return at_.title() + " appends entry " + std::to_string(e.index.value) + " of kind " +
           std::to_string(static_cast<int>(e.kind)) + " with " + std::to_string(e.message_count) +
           " messages in " + std::to_string(e.body.size()) + " bytes";
  });
}

void hosted_leader::applied(const entry& e, const applied_entry& changes, const own_entry&) {
  const auto& state = rules().state();
  scene_.eyes.leader_applies(at_, rules().leading(), e);
  demand_invariants(rules().leases());
  if (scene_.makes(mistake::seek_reopens_rollback))
    planted_mistakes::reopen_rollbacks(state, e, rules().leases().listener(now()));
  scene_.eyes.keeps_books(state);
  if (e.message_count > 0)
    tail_.emplace_hint(tail_.end(), e.first_offset, e);
  if (tail_.size() > entries_in_memory)
    tail_.erase(tail_.begin());
  if (const auto* const record = std::get_if<group_record>(&changes.record)) {
    scene_.time.tell(
        [&] { return "entry " + std::to_string(e.index.value) + ": " + words_for(*record); });
    scene_.seen.saw("skipped messages let go", record->action == group_action::let_go);
    scene_.eyes.group_changed(*record, state, e.index);
  }
}

} // namespace waybill::simulation
