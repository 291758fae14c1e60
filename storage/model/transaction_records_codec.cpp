// Steps, parts and homes of transactions, to Cap'n Proto and back.
#include "storage/model/records_leaves.hpp"
#include "storage/model/transaction_codec.hpp"

namespace waybill::detail {

namespace {

template <class Enum>
Enum enumerator_of(std::uint8_t number, Enum highest) {
  if (number > static_cast<std::uint8_t>(highest))
    throw bad_content{"a transaction has the code " + std::to_string(number) +
                      ", which is not known here"};
  return static_cast<Enum>(number);
}

/// Members of one class, so that the lists find them all.
struct transaction_codec {
  template <class List, class T>
  static void write_all(List out, const std::vector<T>& from) {
    for (unsigned i = 0; i < out.size(); ++i)
      write(out[i], from[i]);
  }
  template <class List>
  static auto read_all(List in) {
    std::vector<decltype(transaction_codec::read(in[0]))> all;
    for (const auto each : in)
      all.push_back(read(each));
    return all;
  }

  static void write(format::TransactionId::Builder out, const transaction_id& from) {
    detail::put(out.initEntry(), from.entry);
    out.setTopicId(from.home.topic.value);
    out.setPartition(from.home.number);
    out.setAnchor(from.anchor.value);
  }
  static transaction_id read(format::TransactionId::Reader in) {
    return {detail::take(in.getEntry()), {{in.getTopicId()}, in.getPartition()}, {in.getAnchor()}};
  }

  static void write(format::TransactionProducer::Builder out, const transaction_producer& from) {
    out.setId(from.id);
    out.setEpoch(from.epoch.value);
  }
  static transaction_producer read(format::TransactionProducer::Reader in) {
    return {in.getId(), {in.getEpoch()}};
  }

  // ---- Parts

  static void write(format::PartRange::Builder out, const part_range& from) {
    detail::put(out.initMessages(), from.messages);
    detail::put(out.initEntry(), from.entry);
    out.setPrepared(stamp_of(from.prepared));
  }
  static part_range read(format::PartRange::Reader in) {
    return {detail::take(in.getMessages()), detail::take(in.getEntry()), time_of(in.getPrepared())};
  }

  static void write(format::HeldAcks::Builder out, const held_acks& from) {
    out.setGroup(text_of(from.group));
    put_ranges(out.initMessages(size_of(from.messages)), from.messages);
  }
  static held_acks read(format::HeldAcks::Reader in) {
    return {string_of(in.getGroup()), take_ranges(in.getMessages())};
  }

  static void write(format::HeldPosition::Builder out, const held_position& from) {
    out.setGroup(text_of(from.group));
    out.setOffset(from.offset.value);
    out.setMetadata(data_of(from.metadata));
    out.setLeaderEpoch(from.leader_epoch);
    out.setFence(from.number.fence);
    out.setCounter(from.number.counter);
  }
  static held_position read(format::HeldPosition::Reader in) {
    return {string_of(in.getGroup()),
            {in.getOffset()},
            bytes_of(in.getMetadata()),
            in.getLeaderEpoch(),
            {in.getFence(), in.getCounter()}};
  }

  static void write(format::TransactionPart::Builder out, const transaction_part& from) {
    write(out.initId(), from.id);
    write(out.initProducer(), from.producer);
    out.setUser(text_of(from.user));
    out.setOpened(stamp_of(from.opened));
    out.setOpenedIn(from.opened_in.value);
    out.setSealed(from.sealed.value);
    out.setLostGroup(from.has_lost_group);
    write_all(out.initRanges(size_of(from.ranges)), from.ranges);
    write_all(out.initAcks(size_of(from.acks)), from.acks);
    write_all(out.initPositions(size_of(from.positions)), from.positions);
  }
  static transaction_part read(format::TransactionPart::Reader in) {
    return {.id = read(in.getId()),
            .producer = read(in.getProducer()),
            .user = string_of(in.getUser()),
            .opened = time_of(in.getOpened()),
            .opened_in = {in.getOpenedIn()},
            .sealed = {in.getSealed()},
            .has_lost_group = in.getLostGroup(),
            .ranges = read_all(in.getRanges()),
            .acks = read_all(in.getAcks()),
            .positions = read_all(in.getPositions())};
  }

  static void write(format::ProducerProgress::Builder out, const producer_progress& from) {
    write(out.initProducer(), from.producer);
    write(out.initHighest(), from.highest);
    out.setGroup(text_of(from.group));
    out.setFence(from.number.fence);
    out.setCounter(from.number.counter);
    out.setUsed(stamp_of(from.used));
  }
  static producer_progress read(format::ProducerProgress::Reader in) {
    return {read(in.getProducer()),
            read(in.getHighest()),
            string_of(in.getGroup()),
            {in.getFence(), in.getCounter()},
            time_of(in.getUsed())};
  }

  static void write(format::ReadFence::Builder out, const read_fence& from) {
    out.setGroup(text_of(from.group));
    out.setFence(from.fence);
    out.setUsed(stamp_of(from.used));
  }
  static read_fence read(format::ReadFence::Reader in) {
    return {string_of(in.getGroup()), in.getFence(), time_of(in.getUsed())};
  }

  // ---- Homes

  static void write(format::ListedPart::Builder out, const listed_part& from) {
    out.setTopicId(from.partition.topic.value);
    out.setPartition(from.partition.number);
    out.setTopic(text_of(from.topic));
  }
  static listed_part read(format::ListedPart::Reader in) {
    return {{{in.getTopicId()}, in.getPartition()}, string_of(in.getTopic())};
  }

  static void write(format::BatchReceipt::Builder out, const batch_receipt& from) {
    out.setFirst(from.first.value);
    out.setRoutedBy(from.routed_by);
    detail::put(out.initEntry(), from.entry);
  }
  static batch_receipt read(format::BatchReceipt::Reader in) {
    return {{in.getFirst()}, detail::take(in.getEntry()), in.getRoutedBy()};
  }

  static void write(format::RegisteredName::Builder out, const registered_name& from) {
    out.setKind(static_cast<std::uint8_t>(from.kind));
    out.setName(data_of(from.name));
    out.setUsed(stamp_of(from.used));
    if (from.last)
      write(out.initLast(), *from.last);
    out.setOutcome(static_cast<std::uint8_t>(from.outcome));
    if (from.kind == name_kind::producer) {
      out.setUser(text_of(from.user));
      write(out.initProducer(), from.producer);
      write(out.initPrevious(), from.previous);
    }
    out.setTimeoutMs(from.timeout.count());
    out.setNumber(from.request.number);
    out.setAttempt(from.request.attempt);
    out.setDigest(from.request.digest);
    write_all(out.initReceipts(size_of(from.receipts)), from.receipts);
  }
  static registered_name read(format::RegisteredName::Reader in) {
    return {.kind = enumerator_of(in.getKind(), name_kind::key),
            .name = bytes_of(in.getName()),
            .used = time_of(in.getUsed()),
            .last = in.hasLast() ? std::optional{read(in.getLast())} : std::nullopt,
            .outcome = enumerator_of(in.getOutcome(), transaction_state::unknown),
            .user = string_of(in.getUser()),
            .producer = read(in.getProducer()),
            .previous = read(in.getPrevious()),
            .timeout = milliseconds{in.getTimeoutMs()},
            .request = {in.getNumber(), in.getAttempt(), in.getDigest()},
            .receipts = read_all(in.getReceipts())};
  }

  static void write(format::HomeTransaction::Builder out, const home_transaction& from) {
    write(out.initId(), from.id);
    out.setNamed(static_cast<std::uint8_t>(from.named));
    out.setName(data_of(from.name));
    out.setUser(text_of(from.user));
    write(out.initProducer(), from.producer);
    out.setBegun(stamp_of(from.begun));
    out.setTimeoutMs(from.timeout.count());
    write_all(out.initParts(size_of(from.parts)), from.parts);
    out.setOutcome(static_cast<std::uint8_t>(from.outcome));
    out.setInDoubt(from.is_in_doubt);
  }
  static home_transaction read(format::HomeTransaction::Reader in) {
    return {.id = read(in.getId()),
            .named = enumerator_of(in.getNamed(), name_kind::key),
            .name = bytes_of(in.getName()),
            .user = string_of(in.getUser()),
            .producer = read(in.getProducer()),
            .begun = time_of(in.getBegun()),
            .timeout = milliseconds{in.getTimeoutMs()},
            .parts = read_all(in.getParts()),
            .outcome = enumerator_of(in.getOutcome(), transaction_state::rolled_back),
            .is_in_doubt = in.getInDoubt()};
  }

  static void write(format::HomeReset::Builder out, const home_reset& from) {
    out.setForced(from.forced.value);
    out.setAt(stamp_of(from.at));
    out.setMayLackDecisions(from.may_lack_decisions);
  }
  static home_reset read(format::HomeReset::Reader in) {
    return {{in.getForced()}, time_of(in.getAt()), in.getMayLackDecisions()};
  }

  // ---- Steps

  static void write(format::NamedEntry::Builder out, const named_entry& from) {
    out.setTopicId(from.partition.topic.value);
    out.setPartition(from.partition.number);
    out.setIndex(from.index.value);
  }
  static named_entry read(format::NamedEntry::Reader in) {
    return {{{in.getTopicId()}, in.getPartition()}, {in.getIndex()}};
  }

  static void write(format::TransactionStep::Builder out, const transaction_step& from) {
    out.setAction(static_cast<std::uint8_t>(from.action));
    write(out.initId(), from.id);
    write(out.initProducer(), from.producer);
    out.setCommits(from.commits);
    out.setCause(static_cast<std::uint8_t>(from.cause));
    out.setUser(text_of(from.user));
    write_all(out.initAfter(size_of(from.after)), from.after);
    if (!from.acks.group.empty())
      write(out.initAcks(), from.acks);
    if (!from.position.group.empty())
      write(out.initPosition(), from.position);
    write_all(out.initParts(size_of(from.parts)), from.parts);
    out.setTimeoutMs(from.timeout.count());
    if (from.name.kind != name_kind::none)
      write(out.initName(), from.name);
    write_all(out.initReceipts(size_of(from.receipts)), from.receipts);
    if (from.action == transaction_action::reset)
      write(out.initReset(), from.reset);
  }
  static transaction_step read(format::TransactionStep::Reader in) {
    if (in.getAction() == 0)
      throw bad_content{"a step of a transaction has no action"};
    return {.action = enumerator_of(in.getAction(), transaction_action::supersede),
            .id = read(in.getId()),
            .producer = read(in.getProducer()),
            .commits = in.getCommits(),
            .cause = enumerator_of(in.getCause(), decision_cause::manual),
            .user = string_of(in.getUser()),
            .after = read_all(in.getAfter()),
            .acks = read(in.getAcks()),
            .position = read(in.getPosition()),
            .parts = read_all(in.getParts()),
            .timeout = milliseconds{in.getTimeoutMs()},
            .name = in.hasName() ? read(in.getName()) : registered_name{},
            .receipts = read_all(in.getReceipts()),
            .reset = read(in.getReset())};
  }
};

} // namespace

void put_steps(format::DecisionRecord::Builder out, const std::vector<transaction_step>& steps) {
  if (!steps.empty())
    transaction_codec::write_all(out.initSteps(size_of(steps)), steps);
}

std::vector<transaction_step> take_steps(format::DecisionRecord::Reader in) {
  return transaction_codec::read_all(in.getSteps());
}

void put(format::TransactionParts::Builder out, const parts_snapshot& from) {
  transaction_codec::write_all(out.initParts(size_of(from.parts)), from.parts);
  transaction_codec::write_all(out.initProducers(size_of(from.producers)), from.producers);
  transaction_codec::write_all(out.initFences(size_of(from.fences)), from.fences);
}

parts_snapshot take(format::TransactionParts::Reader in) {
  return {transaction_codec::read_all(in.getParts()),
          transaction_codec::read_all(in.getProducers()),
          transaction_codec::read_all(in.getFences())};
}

void put(format::TransactionHome::Builder out, const home_snapshot& from) {
  transaction_codec::write_all(out.initTransactions(size_of(from.transactions)), from.transactions);
  transaction_codec::write_all(out.initNames(size_of(from.names)), from.names);
  transaction_codec::write(out.initReset(), from.reset);
}

home_snapshot take(format::TransactionHome::Reader in) {
  return {transaction_codec::read_all(in.getTransactions()),
          transaction_codec::read_all(in.getNames()), transaction_codec::read(in.getReset())};
}

} // namespace waybill::detail
