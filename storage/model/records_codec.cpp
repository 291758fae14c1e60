// The records and the checkpoint of a partition, field by field, to Cap'n Proto and back. What was
// read is checked for what its type promises: an enum's number, a range's order, a span's size.
#include "storage/model/records_codec.hpp"

#include "storage/model/layout_codec.hpp"
#include "storage/model/policy_codec.hpp"
#include "storage/model/records_leaves.hpp"
#include "storage/model/retention_codec.hpp"
#include "storage/model/transaction_codec.hpp"
#include "storage/model/transfer_codec.hpp"
#include "storage/model/trash_codec.hpp"

namespace waybill {
namespace {

using detail::action_of;
using detail::bad_content;
using detail::bytes_of;
using detail::data_of;
using detail::flat_message;
using detail::flatten;
using detail::milliseconds_of;
using detail::name_of;
using detail::put;
using detail::put_discard;
using detail::put_offsets;
using detail::read_flat;
using detail::span_of;
using detail::stamp_of;
using detail::string_of;
using detail::take;
using detail::take_offsets;
using detail::text_of;
using detail::time_of;

// ---- Leaves -------------------------------------------------------------------------------------

failed_because why_of(std::uint8_t number) {
  if (number < 1 || number > 7)
    throw bad_content{"reason code " + std::to_string(number) + " is not known here"};
  return static_cast<failed_because>(number);
}

naming naming_of(std::uint8_t number) {
  if (number > 2)
    throw bad_content{"naming code " + std::to_string(number) + " is not known here"};
  return static_cast<naming>(number);
}

// ---- Lists --------------------------------------------------------------------------------------

// List elements, declared here because a template finds only earlier declarations.
using attempts_item = std::pair<const message_offset, attempts_state>;
using held_item = std::pair<const message_offset, wall_time>;
using timed_item = timed_messages::value_type;
using skipped_item = std::pair<const wall_time, std::vector<offset_range>>;
void put(format::AttemptStarted::Builder out, const attempt_started& a);
void put(format::AttemptFailed::Builder out, const attempt_failed& a);
void put(format::DeadLetter::Builder out, const dead_letter& d);
void put(format::GroupChanges::Builder out, const group_changes& g);
void put(format::ProducerState::Builder out, const producer_snapshot& p);
void put(format::AttemptsState::Builder out, const attempts_item& item);
void put(format::DeadLetterHeld::Builder out, const held_item& item);
void put(format::Skipped::Builder out, const skipped_item& item);
void put(format::GroupState::Builder out, const group_snapshot& g);
void put(format::TimedMessage::Builder out, const timed_item& item);
attempt_started take(format::AttemptStarted::Reader in);
attempt_failed take(format::AttemptFailed::Reader in);
dead_letter take(format::DeadLetter::Reader in);
group_changes take(format::GroupChanges::Reader in);
producer_snapshot take(format::ProducerState::Reader in);
attempts_item take(format::AttemptsState::Reader in);
held_item take(format::DeadLetterHeld::Reader in);
skipped_item take(format::Skipped::Reader in);
group_snapshot take(format::GroupState::Reader in);
timed_item take(format::TimedMessage::Reader in);

/// Puts each element into a list that `init(size)` makes.
template <class Init, class Items>
void put_list(Init init, const Items& items) {
  if (items.empty())
    return;
  auto list = init(static_cast<unsigned>(items.size()));
  unsigned i = 0;
  for (const auto& item : items)
    put(list[i++], item);
}

template <class T, class List>
std::vector<T> take_list(List list) {
  std::vector<T> items;
  items.reserve(list.size());
  for (const auto item : list)
    items.push_back(take(item));
  return items;
}

// ---- Changes of delivery state ------------------------------------------------------------------

void put(format::AttemptStarted::Builder out, const attempt_started& a) {
  out.setOffset(a.offset.value);
  out.setAttempt(a.attempt);
}
attempt_started take(format::AttemptStarted::Reader in) {
  return {message_offset{in.getOffset()}, in.getAttempt()};
}

void put(format::AttemptFailed::Builder out, const attempt_failed& a) {
  out.setOffset(a.offset.value);
  out.setAttempt(a.attempt);
  out.setWhy(static_cast<std::uint8_t>(a.why));
  out.setReason(text_of(a.reason));
  out.setConsumer(text_of(a.consumer));
  out.setFirstDelivered(stamp_of(a.first_delivered));
  out.setNotBefore(stamp_of(a.not_before));
}
attempt_failed take(format::AttemptFailed::Reader in) {
  return {.offset = message_offset{in.getOffset()},
          .attempt = in.getAttempt(),
          .why = why_of(in.getWhy()),
          .reason = string_of(in.getReason()),
          .consumer = string_of(in.getConsumer()),
          .first_delivered = time_of(in.getFirstDelivered()),
          .not_before = time_of(in.getNotBefore())};
}

void put(format::DeadLetter::Builder out, const dead_letter& d) {
  out.setOffset(d.offset.value);
  out.setAttempts(d.attempts);
  out.setWhy(static_cast<std::uint8_t>(d.why));
  out.setReason(text_of(d.reason));
  out.setConsumer(text_of(d.consumer));
  out.setFirstDelivered(stamp_of(d.first_delivered));
  out.setPublished(stamp_of(d.published));
  out.setDied(stamp_of(d.died));
  out.setMessage(data_of(d.message));
  out.setEpoch(d.origin.written.value);
  out.setMark(d.origin.mark);
  out.setRedriven(d.origin.is_redriven);
}
dead_letter take(format::DeadLetter::Reader in) {
  return {.offset = message_offset{in.getOffset()},
          .attempts = in.getAttempts(),
          .why = why_of(in.getWhy()),
          .reason = string_of(in.getReason()),
          .consumer = string_of(in.getConsumer()),
          .first_delivered = time_of(in.getFirstDelivered()),
          .published = time_of(in.getPublished()),
          .died = time_of(in.getDied()),
          .message = bytes_of(in.getMessage()),
          .origin = {epoch{in.getEpoch()}, in.getMark(), in.getRedriven()}};
}

void put(format::GroupChanges::Builder out, const group_changes& g) {
  out.setGroup(text_of(g.group));
  put_list([&](unsigned n) { return out.initAcked(n); }, g.acked);
  put_list([&](unsigned n) { return out.initStarted(n); }, g.started);
  put_list([&](unsigned n) { return out.initFailed(n); }, g.failed);
  put_list([&](unsigned n) { return out.initDead(n); }, g.dead);
  put_list([&](unsigned n) { return out.initFiltered(n); }, g.filtered);
  put_list([&](unsigned n) { return out.initCompacted(n); }, g.compacted);
}
group_changes take(format::GroupChanges::Reader in) {
  return {.group = name_of(in.getGroup()),
          .acked = take_list<offset_range>(in.getAcked()),
          .started = take_list<attempt_started>(in.getStarted()),
          .failed = take_list<attempt_failed>(in.getFailed()),
          .dead = take_list<dead_letter>(in.getDead()),
          .filtered = take_list<offset_range>(in.getFiltered()),
          .compacted = take_list<offset_range>(in.getCompacted())};
}

// ---- The checkpoint -----------------------------------------------------------------------------

void put(format::ProducerState::Builder out, const producer_snapshot& p) {
  out.setProducer(text_of(p.producer));
  out.setOpened(p.opened.value);
  out.setInstance(p.instance);
  out.setLastUsed(stamp_of(p.last_used));
  out.setLast(p.last.value);
  put_list([&](unsigned n) { return out.initBatches(n); }, p.batches);
  out.setNaming(static_cast<std::uint8_t>(p.named));
  if (!p.user.empty())
    out.setUser(text_of(p.user));
  out.setSince(p.since);
  out.setPartitions(p.partitions);
}
producer_snapshot take(format::ProducerState::Reader in) {
  return {.producer = name_of(in.getProducer()),
          .opened = producer_epoch{in.getOpened()},
          .instance = in.getInstance(),
          .last_used = time_of(in.getLastUsed()),
          .last = batch_number{in.getLast()},
          .batches = take_list<remembered_batch>(in.getBatches()),
          .named = naming_of(in.getNaming()),
          .user = in.hasUser() ? name_of(in.getUser()) : "",
          .since = in.getSince(),
          .partitions = in.getPartitions()};
}

void put(format::AttemptsState::Builder out, const attempts_item& item) {
  const auto& [offset, a] = item;
  out.setOffset(offset.value);
  out.setFailed(a.failed);
  out.setStarted(a.started);
  out.setWhy(static_cast<std::uint8_t>(a.why));
  out.setReason(text_of(a.reason));
  out.setConsumer(text_of(a.consumer));
  out.setFirstDelivered(stamp_of(a.first_delivered));
  out.setNotBefore(stamp_of(a.not_before));
  out.setFailingMs(span_of(a.failing_for));
}
attempts_item take(format::AttemptsState::Reader in) {
  return {message_offset{in.getOffset()},
          {.failed = in.getFailed(),
           .started = in.getStarted(),
           .why = why_of(in.getWhy()),
           .reason = string_of(in.getReason()),
           .consumer = string_of(in.getConsumer()),
           .first_delivered = time_of(in.getFirstDelivered()),
           .not_before = time_of(in.getNotBefore()),
           .failing_for = milliseconds_of(in.getFailingMs())}};
}

void put(format::DeadLetterHeld::Builder out, const held_item& item) {
  out.setOffset(item.first.value);
  out.setDied(stamp_of(item.second));
}
held_item take(format::DeadLetterHeld::Reader in) {
  return {message_offset{in.getOffset()}, time_of(in.getDied())};
}

/// A map from a list that is in the order of its keys, each once.
template <class Map, class List>
Map take_map(List list) {
  Map items;
  for (const auto element : list) {
    auto item = take(element);
    if (!items.empty() && !(items.rbegin()->first < item.first))
      throw bad_content{"offsets or times in it do not ascend"};
    items.emplace_hint(items.end(), std::move(item));
  }
  return items;
}

void put(format::Skipped::Builder out, const skipped_item& item) {
  out.setUntil(stamp_of(item.first));
  put_list([&](unsigned n) { return out.initRanges(n); }, item.second);
}
skipped_item take(format::Skipped::Reader in) {
  return {time_of(in.getUntil()), take_list<offset_range>(in.getRanges())};
}

void put(format::GroupState::Builder out, const group_snapshot& g) {
  out.setGroup(text_of(g.group));
  put(out.initPolicy(), g.policy);
  out.setStart(g.start.value);
  out.setFloor(g.floor.value);
  put_list([&](unsigned n) { return out.initSettled(n); }, g.settled);
  put_list([&](unsigned n) { return out.initAttempts(n); }, g.attempts);
  put_list([&](unsigned n) { return out.initDeadLetters(n); }, g.dead_letters);
  put(out.initCounts(), g.counts);
  put_list([&](unsigned n) { return out.initTransfers(n); }, g.transfers);
  put_list([&](unsigned n) { return out.initSkipped(n); }, g.skipped);
  if (g.position.offset)
    put(out.initPosition(), g.position);
  put_list([&](unsigned n) { return out.initPurged(n); }, g.purged);
}
group_snapshot take(format::GroupState::Reader in) {
  return {.group = name_of(in.getGroup()),
          .policy = take(in.getPolicy()),
          .start = message_offset{in.getStart()},
          .floor = message_offset{in.getFloor()},
          .settled = take_list<offset_range>(in.getSettled()),
          .attempts = take_map<std::map<message_offset, attempts_state>>(in.getAttempts()),
          .dead_letters = take_map<std::map<message_offset, wall_time>>(in.getDeadLetters()),
          .counts = take(in.getCounts()),
          .transfers = take_map<std::map<log_index, transfer_state>>(in.getTransfers()),
          .skipped = take_map<std::map<wall_time, std::vector<offset_range>>>(in.getSkipped()),
          .position = in.hasPosition() ? take(in.getPosition()) : group_position{},
          .purged = take_list<offset_range>(in.getPurged())};
}

void put(format::TimedMessage::Builder out, const timed_item& item) {
  out.setOffset(item.first.value);
  out.setNotBefore(stamp_of(item.second.not_before));
  out.setExpires(stamp_of(item.second.expires));
  out.setDelayMs(item.second.delay.count());
  out.setTtlMs(item.second.time_to_live.count());
}
timed_item take(format::TimedMessage::Reader in) {
  return {message_offset{in.getOffset()},
          {.not_before = time_of(in.getNotBefore()),
           .expires = time_of(in.getExpires()),
           .delay = milliseconds{in.getDelayMs()},
           .time_to_live = milliseconds{in.getTtlMs()}}};
}

// ---- Roots --------------------------------------------------------------------------------------

void put(format::DeliveryRecord::Builder out, const delivery_record& r) {
  put_list([&](unsigned n) { return out.initGroups(n); }, r.groups);
  put_discard(out, r.discard);
}
delivery_record take(format::DeliveryRecord::Reader in) {
  return {take_list<group_changes>(in.getGroups()), take(in.getDiscard())};
}

void put(format::GroupRecord::Builder out, const group_record& r) {
  out.setAction(static_cast<std::uint8_t>(r.action));
  out.setGroup(text_of(r.group));
  put(out.initPolicy(), r.policy);
  out.setStart(r.start.value);
  out.setKeptUntil(stamp_of(r.kept_until));
  out.setSeen(r.seen);
  if (!r.purged.empty())
    put_list([&](unsigned n) { return out.initPurged(n); }, r.purged);
  if (!r.metadata.empty())
    out.setMetadata(data_of(r.metadata));
  out.setFence(r.fence);
  out.setLeaderEpoch(r.leader_epoch);
  if (r.discard != discard_terms{})
    put(out.initDiscard(), r.discard);
  put_list([&](unsigned n) { return out.initUnfetched(n); }, r.unfetched);
  if (!r.items.empty())
    out.setItems({r.items.data(), r.items.size()});
  out.setExit(static_cast<std::uint8_t>(r.exit));
  out.setScope(static_cast<std::uint8_t>(r.scope));
}
group_record take(format::GroupRecord::Reader in) {
  const auto action = action_of(in.getAction());
  const bool has_group = action != group_action::close && action < group_action::release;
  const auto items = in.getItems();
  group_record record{.action = action,
                      .group = has_group ? name_of(in.getGroup()) : std::string{},
                      .policy = take(in.getPolicy()),
                      .start = message_offset{in.getStart()},
                      .kept_until = time_of(in.getKeptUntil()),
                      .seen = in.getSeen(),
                      .purged = take_list<offset_range>(in.getPurged()),
                      .metadata = bytes_of(in.getMetadata()),
                      .fence = in.getFence(),
                      .discard = take(in.getDiscard()),
                      .unfetched = take_list<offset_range>(in.getUnfetched()),
                      .exit = detail::trash_exit_of(in.getExit()),
                      .leader_epoch = in.getLeaderEpoch(),
                      .scope = detail::purge_scope_of(in.getScope())};
  for (const auto id : items)
    record.items.push_back(id);
  return record;
}

void put(format::ProducerRecord::Builder out, const producer_record& r) {
  out.setProducer(text_of(r.producer));
  out.setOpened(r.opened.value);
  out.setInstance(r.instance);
  out.setNaming(static_cast<std::uint8_t>(r.named));
  if (!r.user.empty())
    out.setUser(text_of(r.user));
  out.setAction(static_cast<std::uint8_t>(r.action));
}
producer_record take(format::ProducerRecord::Reader in) {
  if (in.getAction() > static_cast<std::uint8_t>(producer_action::release))
    throw bad_content{"producer action " + std::to_string(in.getAction()) + " is not known here"};
  return {.producer = name_of(in.getProducer()),
          .opened = producer_epoch{in.getOpened()},
          .instance = in.getInstance(),
          .named = naming_of(in.getNaming()),
          .user = in.hasUser() ? name_of(in.getUser()) : "",
          .action = static_cast<producer_action>(in.getAction())};
}

void put(format::RedriveRecord::Builder out, const redrive_record& r) {
  out.setGroup(text_of(r.group));
  put_offsets(out.initDeadLetters(static_cast<unsigned>(r.dead_letters.size())), r.dead_letters);
  out.setBatch(data_of(r.batch));
  put_discard(out, r.discard);
}
redrive_record take(format::RedriveRecord::Reader in) {
  return {.group = name_of(in.getGroup()),
          .dead_letters = take_offsets(in.getDeadLetters()),
          .batch = bytes_of(in.getBatch()),
          .discard = take(in.getDiscard())};
}

void put(format::PartitionState::Builder out, const partition_snapshot& s) {
  put(out.initAt(), s.at);
  out.setNextOffset(s.next_offset.value);
  out.setLastStamp(stamp_of(s.last_stamp));
  out.setConfirmed(s.confirmed.count);
  put_list([&](unsigned n) { return out.initProducers(n); }, s.producers);
  put_list([&](unsigned n) { return out.initGroups(n); }, s.groups);
  put_list([&](unsigned n) { return out.initAddressed(n); }, s.addressed);
  put_list([&](unsigned n) { return out.initSettledByAll(n); }, s.settled_by_all);
  put_list([&](unsigned n) { return out.initTimed(n); }, s.timed);
  detail::put_kept(out, s.kept_from);
  put(out.initPublished(), s.published);
  put_list([&](unsigned n) { return out.initMarks(n); }, s.marks);
  put_list([&](unsigned n) { return out.initEpochs(n); }, s.epochs);
  out.setConfirmedSum(s.confirmed.sum);
  out.setHasSums(s.has_sums);
  out.setClosed(s.is_closed);
  put_list([&](unsigned n) { return out.initRequests(n); }, s.requests);
  put_list([&](unsigned n) { return out.initExpiries(n); }, s.expiries);
  put_list([&](unsigned n) { return out.initSequences(n); }, s.sequences);
  out.setForgottenIdsEnd(s.forgotten_ids_end);
  out.setDroppedBelow(s.dropped_below.value);
  if (s.transactions != transactions_snapshot{})
    put(out.initTransactions(), s.transactions);
  if (s.trash != trash_snapshot{})
    put(out.initTrash(), s.trash);
  put_list([&](unsigned n) { return out.initUnclaimed(n); }, s.unclaimed);
  put_list([&](unsigned n) { return out.initUnkept(n); }, s.unkept);
  detail::put_layout(out, s);
  detail::put_history(out, s);
}
partition_snapshot take(format::PartitionState::Reader in) {
  return {.at = take(in.getAt()),
          .next_offset = message_offset{in.getNextOffset()},
          .last_stamp = time_of(in.getLastStamp()),
          .confirmed = {in.getConfirmed(), in.getConfirmedSum()},
          .producers = take_list<producer_snapshot>(in.getProducers()),
          .groups = take_list<group_snapshot>(in.getGroups()),
          .addressed = take_list<addressed_range>(in.getAddressed()),
          .settled_by_all = take_list<offset_range>(in.getSettledByAll()),
          .timed = take_map<timed_messages>(in.getTimed()),
          .kept_from = detail::take_kept(in),
          .published = take(in.getPublished()),
          .marks = take_list<retention_mark>(in.getMarks()),
          .epochs = take_list<epoch_begin>(in.getEpochs()),
          .has_sums = in.getHasSums(),
          .is_closed = in.getClosed(),
          .requests = take_list<remembered_request>(in.getRequests()),
          .transactions = take(in.getTransactions()),
          .expiries = take_list<expiry_run>(in.getExpiries()),
          .sequences = take_list<producer_snapshot>(in.getSequences()),
          .forgotten_ids_end = in.getForgottenIdsEnd(),
          .dropped_below = message_offset{in.getDroppedBelow()},
          .trash = take(in.getTrash()),
          .unclaimed = take_list<offset_range>(in.getUnclaimed()),
          .unkept = take_list<offset_range>(in.getUnkept()),
          .growth = detail::take_growth(in.getGrowth()),
          .compaction = detail::take_compaction(in.getCompaction()),
          .history = detail::take_history(in.getHistory()),
          .space = detail::take_space(in.getSpace())};
}

template <class Schema, class T>
std::string encode_as(const T& value) {
  capnp::MallocMessageBuilder builder;
  put(builder.initRoot<Schema>(), value);
  return flatten(builder);
}

template <class T, class Schema>
result<T> decode_as(std::string_view bytes, const char* what) {
  const auto read = [](flat_message& in) -> result<T> { return take(in.root<Schema>()); };
  return read_flat<T>(bytes, ec::damaged, what, read, detail::written_by::node);
}

} // namespace

std::string encode(const delivery_record& r) { return encode_as<format::DeliveryRecord>(r); }
std::string encode(const group_record& r) { return encode_as<format::GroupRecord>(r); }
std::string encode(const producer_record& r) { return encode_as<format::ProducerRecord>(r); }
std::string encode(const redrive_record& r) { return encode_as<format::RedriveRecord>(r); }
std::string encode(const retention_record& r) { return encode_as<format::RetentionRecord>(r); }
std::string encode(const partition_snapshot& r) { return encode_as<format::PartitionState>(r); }
std::string encode(const dead_letter& r) { return encode_as<format::DeadLetter>(r); }

result<delivery_record> decode_delivery_record(std::string_view bytes) {
  return decode_as<delivery_record, format::DeliveryRecord>(bytes, "the delivery record");
}
result<group_record> decode_group_record(std::string_view bytes) {
  return decode_as<group_record, format::GroupRecord>(bytes, "the group record");
}
result<producer_record> decode_producer_record(std::string_view bytes) {
  return decode_as<producer_record, format::ProducerRecord>(bytes, "the producer record");
}
result<redrive_record> decode_redrive_record(std::string_view bytes) {
  return decode_as<redrive_record, format::RedriveRecord>(bytes, "the redrive record");
}
result<retention_record> decode_retention_record(std::string_view bytes) {
  return decode_as<retention_record, format::RetentionRecord>(bytes, "the retention record");
}
result<partition_snapshot> decode_partition_snapshot(std::string_view bytes) {
  return decode_as<partition_snapshot, format::PartitionState>(bytes, "the checkpoint");
}
result<dead_letter> decode_dead_letter(std::string_view bytes) {
  return decode_as<dead_letter, format::DeadLetter>(bytes, "the dead letter");
}

} // namespace waybill
