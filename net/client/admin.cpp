// The administrative calls: each asks, and copies the answer into plain values.
#include "net/client/admin_call.hpp"
#include "net/client/batch.hpp"
#include "net/client/client_impl.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <variant>

namespace waybill {

using client_parts::admin_answer;
using client_parts::asked;
using client_parts::call;
using client_parts::refusal;
using client_parts::strange;
using client_parts::to_position;
using client_parts::to_text;
using client_parts::to_time;

namespace {

admin_answer<void> read_done(wire::Done::Reader done) {
  switch (done.which()) {
  case wire::Done::OK:
    return {result<void>{}, false};
  case wire::Done::ERROR:
    return refusal<void>(done.getError());
  default:
    return strange<void>();
  }
}

/// Turns `code` into success if an earlier attempt, whose answer was lost, has taken effect.
admin_answer<void> forgive(admin_answer<void> a, bool was_asked, ec code) {
  if (was_asked && !a.value && a.value.error().code == code)
    return {result<void>{}, false};
  return a;
}

milliseconds span_of(std::uint64_t ms) {
  return milliseconds{static_cast<std::int64_t>(std::min<std::uint64_t>(ms, 1ull << 53))};
}

topic_info to_topic(wire::TopicInfo::Reader from) {
  topic_info t;
  t.name = to_text(from.getName());
  t.id = from.getId();
  t.created = to_time(from.getCreated());
  t.local = from.getLocal();
  t.replicas = from.getReplicas();
  const auto retention = from.getRetention();
  t.retention = {milliseconds{retention.getKeepMs()}, milliseconds{retention.getAgeMs()},
                 static_cast<std::uint64_t>(retention.getBytes())};
  for (const auto each : from.getPartitions()) {
    partition_info p;
    p.number = each.getNumber();
    p.state = to_text(each.getState());
    p.detail = to_text(each.getDetail());
    p.leader = to_text(each.getLeader());
    p.epoch = each.getEpoch();
    p.first_offset = message_offset{each.getFirstOffset()};
    p.next_offset = message_offset{each.getNextOffset()};
    p.commit = to_position(each.getCommit());
    p.groups = each.getGroups();
    p.held_messages = each.getHeldMessages();
    for (const auto node : each.getInSync())
      p.in_sync.push_back(to_text(node));
    for (const auto node : each.getReplicas())
      p.replicas.push_back(to_text(node));
    p.min_in_sync = each.getMinInSync();
    p.longest_wait = span_of(each.getLongestWaitMs());
    p.waiting = each.getWaiting();
    t.partitions.push_back(std::move(p));
  }
  for (const auto each : from.getBacklog())
    t.backlog.push_back({to_text(each.getGroup()), each.getWaiting(),
                         wall_time{milliseconds{each.getOldest()}}, each.getWithConsumers(),
                         each.getDelayed(), each.getDead(), each.getConsumers()});
  return t;
}

group_info to_group(wire::GroupInfo::Reader from) {
  group_info g;
  g.name = to_text(from.getName());
  const auto policy = from.getPolicy();
  g.policy.lease = span_of(policy.getLeaseMs());
  g.policy.attempts_max = policy.getAttemptsMax();
  g.policy.delay = milliseconds{policy.getDelayMs()};
  g.policy.factor = policy.getFactor();
  g.policy.delay_max = milliseconds{policy.getDelayMaxMs()};
  g.policy.jitter = policy.getJitter();
  g.policy.ordered = policy.getOrdered() > 0;
  for (const auto each : from.getPartitions()) {
    group_partition_info p;
    p.partition = each.getPartition();
    p.start = message_offset{each.getStart()};
    p.floor = message_offset{each.getFloor()};
    p.ready = each.getReady();
    p.leased = each.getLeased();
    p.delayed = each.getDelayed();
    p.acked = each.getAcked();
    p.dead = each.getDead();
    p.consumers = each.getConsumers();
    p.settled_ranges = each.getSettledRanges();
    p.behind = each.getBehind();
    p.dropped_unread = each.getDroppedUnread();
    p.dropped_seen = each.getDroppedSeen();
    p.skipped = each.getSkipped();
    p.skipped_until = wall_time{milliseconds{each.getSkippedUntil()}};
    g.partitions.push_back(p);
  }
  return g;
}

void write_policy(wire::Policy::Builder to, const policy_change& from) {
  if (from.lease)
    to.setLeaseMs(static_cast<std::uint64_t>(std::max<std::int64_t>(from.lease->count(), 0)));
  if (from.attempts_max)
    to.setAttemptsMax(*from.attempts_max);
  to.setDelayMs(from.delay ? from.delay->count() : -1);
  to.setFactor(from.factor.value_or(-1));
  to.setDelayMaxMs(from.delay_max ? from.delay_max->count() : -1);
  to.setJitter(from.jitter.value_or(-1));
  if (from.ordered)
    to.setOrdered(*from.ordered ? 1 : 0);
}

/// The contract reads zero and negative values as "unchanged", so such a mistake would pass in
/// silence.
void check_policy(const policy_change& change) {
  const auto refuse = [](const char* why) { throw client_error{{ec::bad_argument, why}}; };
  if (change.lease && change.lease->count() <= 0)
    refuse("a lease must be longer than 0 ms");
  if (change.attempts_max && *change.attempts_max == 0)
    refuse("there must be at least 1 attempt");
  if ((change.delay && change.delay->count() < 0) ||
      (change.delay_max && change.delay_max->count() < 0))
    refuse("a delay must not be negative");
  if (change.factor && !(*change.factor >= 1))
    refuse("the backoff factor must be 1 or more");
  if (change.jitter && !(*change.jitter >= 0 && *change.jitter <= 1))
    refuse("the jitter must be a fraction from 0 to 1");
}

group_sums to_sums(wire::GroupSums::Reader from) {
  return {from.getArrived(),   from.getAcked(),   from.getReady(),    from.getLeased(),
          from.getDelayed(),   from.getDead(),    from.getRedriven(), from.getPurged(),
          from.getForOthers(), from.getSkipped(), from.getReopened(), from.getDroppedUnread()};
}

partition_books to_books(wire::PartitionBooks::Reader from) {
  partition_books b;
  b.partition = from.getPartition();
  b.confirmed = from.getConfirmed();
  b.live = from.getLive();
  b.dropped = from.getDropped();
  b.entries = from.getEntries();
  b.balances = from.getBalances();
  b.at = to_position(from.getAt());
  b.confirmed_sum = from.getConfirmedSum();
  b.live_sum = from.getLiveSum();
  b.dropped_sum = from.getDroppedSum();
  b.next_offset = message_offset{from.getNextOffset()};
  b.not_compared = to_text(from.getNotCompared());
  for (const auto each : from.getEpochs())
    b.epochs.emplace_back(each.getEpoch(), message_offset{each.getFirstOffset()});
  for (const auto each : from.getFaults())
    b.faults.push_back(to_text(each));
  for (const auto each : from.getGroups())
    b.groups.push_back({to_text(each.getGroup()), each.getArrived(), each.getAcked(),
                        each.getReady(), each.getLeased(), each.getDelayed(), each.getDead(),
                        each.getRedriven(), each.getPurged(), each.getForOthers(),
                        each.getExpired(), each.getSkipped(), each.getReopened(),
                        each.getDroppedUnread(), each.getBalances(), to_sums(each.getSums())});
  return b;
}

} // namespace

// ---- topics -----------------------------------------------------------------------------------

namespace {

/// The contract reads negative values as "unchanged", so such a mistake would pass in silence.
void check_retention(const retention_change& change) {
  if ((change.keep && change.keep->count() < 0) || (change.age && change.age->count() < 0) ||
      (change.bytes && *change.bytes > INT64_MAX))
    throw client_error{
        {ec::bad_argument,
         "a topic's keep, age and bytes must be 0 (off) or more, and fit in 63 bits"}};
}

void write_retention(wire::Retention::Builder to, const retention_change& from) {
  to.setKeepMs(from.keep ? from.keep->count() : -1);
  to.setAgeMs(from.age ? from.age->count() : -1);
  to.setBytes(from.bytes ? static_cast<std::int64_t>(*from.bytes) : -1);
}

} // namespace

void client::create_topic(const std::string& name, std::uint32_t partitions,
                          const retention_change& retention, const replication_choice& kept) {
  check_retention(retention);
  bool is_ours = true; // an answer of an earlier attempt may be lost
  try {
    call<void>(impl_->core, "create_topic",
               [&is_ours, name, partitions, retention, kept](wire::Session::Client session,
                                                             bool was_asked) {
                 is_ours = was_asked;
                 auto request = session.createTopicRequest();
                 request.setName(name);
                 request.setPartitions(partitions);
                 write_retention(request.initRetention(), retention);
                 request.setReplicas(kept.replicas);
                 request.setMinInSync(kept.min_in_sync);
                 request.setLocal(kept.local);
                 request.setAllowSingleReplica(kept.allow_single_replica);
                 return asked<void>(std::move(request), read_done);
               });
  } catch (const client_error& e) {
    if (e.code() != ec::topic_exists || !is_ours)
      throw;
    if (describe_topic(name).partitions.size() != partitions)
      throw; // another client created the topic
  }
}

void client::set_topic(const std::string& name, const retention_change& change) {
  check_retention(change);
  call<void>(impl_->core, "set_topic", [name, change](wire::Session::Client session, bool) {
    auto request = session.setTopicRequest();
    request.setName(name);
    write_retention(request.initRetention(), change);
    return asked<void>(std::move(request), read_done);
  });
}

void client::set_replicas(const std::string& name, std::uint32_t replicas, bool allow_single) {
  if (replicas == 0) // the contract reads that as "leave it as it is"
    throw client_error{{ec::bad_argument, "a partition must have at least one replica"}};
  call<void>(impl_->core, "set_topic",
             [name, replicas, allow_single](wire::Session::Client session, bool) {
               auto request = session.setTopicRequest();
               request.setName(name);
               write_retention(request.initRetention(), {});
               request.setReplicas(replicas);
               request.setAllowSingleReplica(allow_single);
               return asked<void>(std::move(request), read_done);
             });
}

std::vector<topic_info> client::list_topics() {
  using topics = std::vector<topic_info>;
  return call<topics>(impl_->core, "list_topics", [](wire::Session::Client session, bool) {
    return asked<topics>(session.listTopicsRequest(),
                         [](wire::TopicsOutcome::Reader outcome) -> admin_answer<topics> {
                           if (outcome.which() == wire::TopicsOutcome::ERROR)
                             return refusal<topics>(outcome.getError());
                           if (outcome.which() != wire::TopicsOutcome::OK)
                             return strange<topics>();
                           topics all;
                           for (const auto each : outcome.getOk())
                             all.push_back(to_topic(each));
                           return {std::move(all), false};
                         });
  });
}

topic_info client::describe_topic(const std::string& name) {
  return call<topic_info>(
      impl_->core, "describe_topic", [name](wire::Session::Client session, bool) {
        auto request = session.describeTopicRequest();
        request.setName(name);
        return asked<topic_info>(
            std::move(request), [](wire::TopicOutcome::Reader outcome) -> admin_answer<topic_info> {
              if (outcome.which() == wire::TopicOutcome::ERROR)
                return refusal<topic_info>(outcome.getError());
              if (outcome.which() != wire::TopicOutcome::OK)
                return strange<topic_info>();
              return {to_topic(outcome.getOk()), false};
            });
      });
}

void client::delete_topic(const std::string& name) {
  call<void>(impl_->core, "delete_topic", [name](wire::Session::Client session, bool was_asked) {
    auto request = session.deleteTopicRequest();
    request.setName(name);
    return asked<void>(std::move(request), [was_asked](wire::Done::Reader done) {
      return forgive(read_done(done), was_asked, ec::unknown_topic);
    });
  });
}

// ---- groups -----------------------------------------------------------------------------------

std::vector<group_info> client::list_groups(const std::string& topic) {
  using groups = std::vector<group_info>;
  return call<groups>(impl_->core, "list_groups", [topic](wire::Session::Client session, bool) {
    auto request = session.listGroupsRequest();
    request.setTopic(topic);
    return asked<groups>(std::move(request),
                         [](wire::GroupsOutcome::Reader outcome) -> admin_answer<groups> {
                           if (outcome.which() == wire::GroupsOutcome::ERROR)
                             return refusal<groups>(outcome.getError());
                           if (outcome.which() != wire::GroupsOutcome::OK)
                             return strange<groups>();
                           groups all;
                           for (const auto each : outcome.getOk())
                             all.push_back(to_group(each));
                           return {std::move(all), false};
                         });
  });
}

void client::set_group(const std::string& topic, const std::string& group,
                       const policy_change& change) {
  check_policy(change);
  call<void>(impl_->core, "set_group", [topic, group, change](wire::Session::Client session, bool) {
    auto request = session.setGroupRequest();
    request.setTopic(topic);
    request.setGroup(group);
    write_policy(request.initPolicy(), change);
    return asked<void>(std::move(request), read_done);
  });
}

void client::saw_dropped(const std::string& topic, const std::string& group) {
  call<void>(impl_->core, "saw_dropped", [topic, group](wire::Session::Client session, bool) {
    auto request = session.sawDroppedRequest();
    request.setTopic(topic);
    request.setGroup(group);
    return asked<void>(std::move(request), read_done);
  });
}

void client::delete_group(const std::string& topic, const std::string& group) {
  call<void>(impl_->core, "delete_group",
             [topic, group](wire::Session::Client session, bool was_asked) {
               auto request = session.deleteGroupRequest();
               request.setTopic(topic);
               request.setGroup(group);
               return asked<void>(std::move(request), [was_asked](wire::Done::Reader done) {
                 return forgive(read_done(done), was_asked, ec::unknown_group);
               });
             });
}

// ---- proof ------------------------------------------------------------------------------------

namespace {

/// Restarts within one call. An audit that is broken off this often would be broken off again.
constexpr int audits_begun_max = 5;

struct audit_under_way {
  std::uint64_t number;
  audit_progress read;
};
using audit_news = std::variant<partition_books, audit_under_way>;

/// @param number becomes the number for the next question; 0: begin anew
admin_answer<audit_news> read_audit(wire::AuditOutcome::Reader outcome, std::uint64_t& number) {
  switch (outcome.which()) {
  case wire::AuditOutcome::OK:
    return {audit_news{to_books(outcome.getOk())}, false};
  case wire::AuditOutcome::UNDER_WAY: {
    const auto news = outcome.getUnderWay();
    number = news.getNumber();
    return {
        audit_news{audit_under_way{number, {log_index{news.getNext()}, log_index{news.getLast()}}}},
        false};
  }
  case wire::AuditOutcome::ERROR:
    if (outcome.getError().getCode() == wire::ErrorCode::NOT_LEADER)
      number = 0; // the audit's progress is lost
    return refusal<audit_news>(outcome.getError());
  }
  return strange<audit_news>();
}

} // namespace

partition_books client::audit(const std::string& topic, std::uint32_t partition,
                              const std::string& node,
                              const std::function<void(const audit_progress&)>& told) {
  const auto number = std::make_shared<std::uint64_t>(0); // the loop's while a call is under way
  std::uint64_t last = 0;
  for (int begun = 0; begun <= audits_begun_max;) {
    auto news =
        call<audit_news>(impl_->core, "audit",
                         [topic, partition, node, number](wire::Session::Client session, bool) {
                           auto request = session.auditRequest();
                           request.setTopic(topic);
                           request.setPartition(partition);
                           request.setNode(node);
                           request.setNumber(*number);
                           return asked<audit_news>(std::move(request),
                                                    [number](wire::AuditOutcome::Reader outcome) {
                                                      return read_audit(outcome, *number);
                                                    });
                         });
    if (auto* books = std::get_if<partition_books>(&news))
      return std::move(*books);
    const auto& now = std::get<audit_under_way>(news);
    begun += std::exchange(last, now.number) == now.number ? 0 : 1;
    if (told)
      told(now.read);
  }
  throw client_error{
      {ec::timed_out, "the audit of partition " + std::to_string(partition) + " of topic \"" +
                          topic + "\" was interrupted " + std::to_string(audits_begun_max) +
                          " times: its leader keeps changing, or a disk does not respond"}};
}

} // namespace waybill
