// Writes publishes, deliveries and settles by hand, because they run for every message.
#include "net/rpc/convert.hpp"

#include "storage/model/transaction_entries.hpp"

namespace waybill::rpc {

namespace {

void put(wire::Range::Builder to, const offset_range& from) {
  to.setFirst(from.first.value);
  to.setEnd(from.end.value);
}

void put(wire::Position::Builder to, const log_position& from) {
  to.setIndex(from.index.value);
  to.setEpoch(from.written.value);
  to.setHashHigh(from.hash.high);
  to.setHashLow(from.hash.low);
}

} // namespace

void write(wire::PublishOutcome::Builder to, const result<publish_outcome>& from) {
  if (!from)
    return write(to.initError(), from.error());
  if (from->why.code != ec::none)
    return write(to.initError(), from->why);
  auto ok = to.initOk();
  ok.setFirstOffset(from->first.value);
  put(ok.initEntry(), from->entry);
  ok.setRepeated(from->repeated);
  ok.setElsewhere(from->elsewhere);
}

void write(wire::SettleOutcome::Builder to, const result<settle_outcome>& from) {
  if (!from)
    return write(to.initError(), from.error());
  if (from->why.code != ec::none)
    return write(to.initError(), from->why);
  auto lost = to.initOk().initLost(static_cast<kj::uint>(from->lost.size()));
  for (kj::uint i = 0; i < lost.size(); ++i)
    put(lost[i], from->lost[i]);
}

void write(wire::TakeOutcome::Builder to, const result<taken_message>& from) {
  if (!from)
    return write(to.initError(), from.error());
  if (!from->offset)
    return to.setNone();
  auto ok = to.initOk();
  ok.setPartition(from->partition);
  ok.setOffset(from->offset->value);
  ok.setReady(from->ready);
}

void write(wire::TransactOutcome::Builder to, const frontend::transaction_report& from) {
  to.setState(static_cast<wire::TransactionState>(from.state));
  if (from.state != transaction_state::committed)
    write(to.initError(), from.why);
  if (from.id)
    to.setAnchor(to_string(*from.id));
  auto receipts = to.initReceipts(static_cast<kj::uint>(from.receipts.size()));
  for (kj::uint i = 0; i < receipts.size(); ++i) {
    receipts[i].setFirstOffset(from.receipts[i].first.value);
    put(receipts[i].initEntry(), from.receipts[i].entry);
  }
  to.setRepeated(from.is_repeated);
  to.setUsedLeases(from.has_used_leases);
}

void write(capnp::List<wire::Chunk>::Builder to, const chunk* first) {
  for (kj::uint i = 0; i < to.size(); ++i) {
    const auto& from = first[i];
    to[i].setPartition(from.partition);
    to[i].setBatch(kj::arrayPtr(from.batch.view().data(), from.batch.size()).asBytes());
    to[i].setPublished(from.published.time_since_epoch().count());
    to[i].setTopicId(from.topic.value);
    to[i].setEpoch(from.origin.written.value);
    to[i].setEpochMark(from.origin.mark);
    to[i].setRedriven(from.origin.is_redriven);
    auto deliveries = to[i].initDeliveries(static_cast<kj::uint>(from.messages.size()));
    for (kj::uint k = 0; k < deliveries.size(); ++k) {
      deliveries[k].setOffset(from.messages[k].offset.value);
      deliveries[k].setPosition(from.messages[k].position);
      deliveries[k].setAttempt(from.messages[k].attempt);
      deliveries[k].setFirst(from.messages[k].is_first);
    }
  }
}

std::vector<offset_range> read(capnp::List<wire::Range>::Reader from) {
  std::vector<offset_range> result;
  result.reserve(from.size());
  for (const auto each : from)
    result.push_back({message_offset{each.getFirst()}, message_offset{each.getEnd()}});
  return result;
}

naming read(wire::Naming from) {
  switch (from) {
  case wire::Naming::UNTOLD:
    break;
  case wire::Naming::CHOSEN:
    return naming::chosen;
  case wire::Naming::DRAWN:
    return naming::drawn;
  }
  return naming::untold;
}

} // namespace waybill::rpc
