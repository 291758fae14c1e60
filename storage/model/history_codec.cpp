// The bodies of history entries. They are written all the time, so they are small: a step takes 8
// bytes, a delivery 24.
#include "storage/model/assert.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/records_leaves.hpp"

#include <algorithm>
#include <limits>

namespace waybill {
namespace detail {
namespace {

/// @pre the number fits and is not negative: the leader closes a history record in time
std::uint32_t small(std::int64_t number) {
  WAYBILL_ASSERT(number >= 0 && number <= std::numeric_limits<std::uint32_t>::max());
  return static_cast<std::uint32_t>(number);
}

/// The earliest time in the record.
wall_time since_of(const history_record& r) {
  auto since = r.left_out > 0 ? r.left_out_since : wall_time::max();
  for (const auto& each : r.reached)
    if (!each.steps.empty())
      since = std::min(since, each.steps.front().at);
  if (!r.handed.empty())
    since = std::min(since, r.handed.front().at);
  return since == wall_time::max() ? wall_time{} : since;
}

void put(format::LogSteps::Builder out, const log_steps& from, wall_time since) {
  out.setNode(text_of(from.node));
  out.setAfter(from.after.value);
  auto steps = out.initSteps(static_cast<unsigned>(from.steps.size()));
  auto before = from.after;
  for (unsigned i = 0; i < steps.size(); ++i) {
    const auto& [last, at] = from.steps[i];
    steps[i].setEntries(small(static_cast<std::int64_t>(last.value - before.value)));
    steps[i].setAt(small((at - since).count()));
    before = last;
  }
}

log_steps take(format::LogSteps::Reader in, wall_time since) {
  log_steps to{string_of(in.getNode()), log_index{in.getAfter()}, {}};
  to.steps.reserve(in.getSteps().size());
  auto last = to.after;
  for (const auto each : in.getSteps()) {
    last.value += each.getEntries();
    to.steps.push_back({last, since + milliseconds{each.getAt()}});
  }
  return to;
}

void put(format::HandedRange::Builder out, const handed_range& from, wall_time since) {
  WAYBILL_ASSERT(from.consumer <= std::numeric_limits<std::uint16_t>::max());
  out.setFirst(from.offsets.first.value);
  out.setMessages(
      small(static_cast<std::int64_t>(from.offsets.end.value - from.offsets.first.value)));
  out.setAt(small((from.at - since).count()));
  out.setAttempt(from.attempt);
  out.setConsumer(static_cast<std::uint16_t>(from.consumer));
  out.setWay(static_cast<std::uint8_t>(from.what));
}

handed_range take(format::HandedRange::Reader in, wall_time since, std::size_t consumers) {
  if (in.getWay() < 1 || in.getWay() > 2)
    throw bad_content{"delivery kind " + std::to_string(in.getWay()) + " is not known here"};
  if (in.getConsumer() >= consumers)
    throw bad_content{"it names a consumer that is not in it"};
  const message_offset first{in.getFirst()}, end{in.getFirst() + in.getMessages()};
  if (end < first)
    throw bad_content{"a range of offsets ends before it begins"};
  return {static_cast<handed_range::way>(in.getWay()),
          {first, end},
          in.getConsumer(),
          in.getAttempt(),
          since + milliseconds{in.getAt()}};
}

history_record read(format::HistoryRecord::Reader in) {
  if (in.getSince() > std::numeric_limits<std::int64_t>::max() / 2)
    throw bad_content{"its timestamp is out of range"};
  const auto since = time_of(in.getSince());
  history_record r;
  for (const auto each : in.getReached())
    r.reached.push_back(take(each, since));
  for (const auto each : in.getConsumers())
    r.consumers.push_back({string_of(each.getGroup()), string_of(each.getName())});
  r.handed.reserve(in.getHanded().size());
  for (const auto each : in.getHanded())
    r.handed.push_back(take(each, since, r.consumers.size()));
  r.left_out = in.getLeftOut();
  if (r.left_out > 0)
    r.left_out_since = since + milliseconds{in.getLeftOutSince()};
  return r;
}

} // namespace
} // namespace detail

std::string encode(const history_record& r) {
  using namespace detail;
  const auto since = since_of(r);
  capnp::MallocMessageBuilder builder;
  auto out = builder.initRoot<format::HistoryRecord>();
  out.setSince(stamp_of(since));
  auto reached = out.initReached(static_cast<unsigned>(r.reached.size()));
  for (unsigned i = 0; i < reached.size(); ++i)
    put(reached[i], r.reached[i], since);
  auto consumers = out.initConsumers(static_cast<unsigned>(r.consumers.size()));
  for (unsigned i = 0; i < consumers.size(); ++i) {
    consumers[i].setGroup(text_of(r.consumers[i].group));
    consumers[i].setName(text_of(r.consumers[i].name));
  }
  auto handed = out.initHanded(static_cast<unsigned>(r.handed.size()));
  for (unsigned i = 0; i < handed.size(); ++i)
    put(handed[i], r.handed[i], since);
  out.setLeftOut(r.left_out);
  if (r.left_out > 0)
    out.setLeftOutSince(small((r.left_out_since - since).count()));
  return flatten(builder);
}

result<history_record> decode_history_record(std::string_view bytes) {
  return detail::read_flat<history_record>(
      bytes, ec::damaged, "the history record", [](detail::flat_message& in) {
        return result<history_record>{detail::read(in.root<format::HistoryRecord>())};
      });
}

} // namespace waybill
