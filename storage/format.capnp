# The bytes of batches, of records and of checkpoints: what clients send is what lies on the disk.
# A field's number is for ever. docs/internals/format.md tells where these stand on the disk.
@0xc3f0f2b8a4d91e67;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("waybill::format");

struct Header {
  name @0 :Text;
  value @1 :Data;
}

struct Message {
  # One message. Key, headers and body together are `net.message-bytes-max` at most.
  key @0 :Data;       # chooses the partition; empty: none
  headers @1 :List(Header);
  body @2 :Data;
}

struct Batch {
  # What a producer sends as one entry of the log: 1 to `net.batch-messages-max` messages. In its place
  # may stand one frame of zstd that holds it.
  messages @0 :List(Message);
  times @1 :List(MessageTimes);   # of those messages that have any; positions ascend
}

struct PreparedBatch {
  # Transactional messages. It can be read as a Batch, which has no such field because repeated batches
  # are recognised by their bytes, also across releases.
  messages @0 :List(Message);
  times @1 :List(MessageTimes);             # must be empty
  transactions @2 :List(TransactionName);   # one for each message
}

struct TransactionName {
  # Each is 1 to 128 bytes of UTF-8, without control characters.
  group @0 :Text;     # the producers that can answer for the transaction; has no slash
  id @1 :Text;
}

struct MessageTimes {
  # When a message may be delivered, and until when. Of each pair one at most is set (0: not set); spans
  # run from the stamp of the message's entry, so that the node's clock decides and not the producer's.
  position @0 :UInt32;   # in `messages`
  deliverAt @1 :Int64;   # not delivered before
  delayMs @2 :UInt64;
  expires @3 :Int64;     # not delivered from here on: then a dead letter, why 5
  ttlMs @4 :UInt64;
  inOrder @5 :Bool;      # with `ttlMs` alone: it is a queue's, and earlier such messages expire first
}

struct OffsetRange {
  first @0 :UInt64;   # half open: [first, end)
  end @1 :UInt64;
}

struct AttemptStarted {
  offset @0 :UInt64;
  attempt @1 :UInt32;
}

struct AttemptFailed {
  offset @0 :UInt64;
  attempt @1 :UInt32;
  why @2 :UInt8;      # 1 nack, 2 lease expired, 3 disconnected, 4 leader changed, 5 expired, 6 filter,
                      # 7 overflow
  reason @3 :Text;
  consumer @4 :Text;
  firstDelivered @5 :Int64;  # milliseconds since 1970 UTC, as every time here
  notBefore @6 :Int64;
}

struct DeadLetter {
  offset @0 :UInt64;
  attempts @1 :UInt32;
  why @2 :UInt8;
  reason @3 :Text;
  consumer @4 :Text;
  firstDelivered @5 :Int64;
  published @6 :Int64;
  died @7 :Int64;
  message @8 :Data;   # a serialised Message
  epoch @9 :UInt64;   # that wrote the message's entry; 0: not known
  mark @10 :UInt64;   # of that epoch
  redriven @11 :Bool; # a node made that entry's batch of dead letters
}

struct GroupChanges {
  group @0 :Text;
  acked @1 :List(OffsetRange);
  started @2 :List(AttemptStarted);
  failed @3 :List(AttemptFailed);
  dead @4 :List(DeadLetter);
  filtered @5 :List(OffsetRange);   # settled because the group's filter does not match them
  compacted @6 :List(OffsetRange);  # settled because compaction had removed them
}

struct Discard {
  # Why a record releases unacknowledged messages, and how long they stay in the trash.
  cause @0 :UInt8;      # see docs/internals/format.md
  authority @1 :Text;   # the user or the setting
  at @2 :Int64;
  until @3 :Int64;      # 0: they do not enter the trash
  joins @4 :Bool;       # they may join an item with the same group, cause, authority and `until`
  automatic @5 :Bool;   # no person has asked for it, so the item gives way first
}

struct DeliveryRecord {
  groups @0 :List(GroupChanges);
  discard @1 :Discard;  # of the filtered messages
}

struct Policy {
  leaseMs @0 :UInt64;
  attemptsMax @1 :UInt32;
  delayMs @2 :UInt64;
  factor @3 :Float64;
  delayMaxMs @4 :UInt64;
  jitter @5 :Float64;
  ordered @6 :Bool;
  filter @7 :Text;      # empty: none
  expiresMs @8 :UInt64; # the group is removed after so long without a consumer; 0: never
  maxLength @9 :Int64 = -1;   # negative: no limit
  maxBytes @10 :Int64 = -1;
  overflow @11 :UInt8;        # 0 refuse, 1 dead letter, 2 both
  priorities @12 :UInt8;      # the highest; 0: none
  singleActive @13 :Bool;
  failForMs @14 :UInt64;
  byOffsets @15 :Bool;        # the group commits positions, and gets no deliveries
  strictFilter @16 :Bool;     # in `filter`, KEYS is the key, and a null header is NULL
  claimsNothing @17 :Bool;    # what the group settles stays for a later group
}

struct GroupRecord {
  action @0 :UInt8;   # 1 create, 2 update, 3 remove, 4 seek, 5 let go, 6 seen, 7 purge, 8 close, 9 commit,
                      # 10 restore, 11 release, 12 purge backlog, 13 reopen
  group @1 :Text;
  policy @2 :Policy;
  start @3 :UInt64;
  keptUntil @4 :Int64;  # for seek: what it skips unread comes back until then; 0: never.
                      # For let go: what was to come back until then, or until earlier, does not
  seen @5 :UInt64;    # for seen: so many messages dropped unread, ever, are known to a person
  purged @6 :List(OffsetRange);   # for purge: these are settled, and nothing of them comes back by `keptUntil`
                      # For commit: these are acknowledged, and `start` is the new position
  metadata @7 :Data;  # for commit
  fence @8 :UInt64;   # for commit: it has no effect after one with a higher fence
  discard @9 :Discard;
  unfetched @10 :List(OffsetRange);   # for commit: the part of `purged` that it discards
  items @11 :List(UInt64);            # of the trash, for restore and release
  exit @12 :UInt8;    # for release: 0 expired, 1 restored, 2 emptied, 3 evicted, 4 limit
  leaderEpoch @13 :Int32 = -1;        # for commit: as in GroupPosition
  scope @14 :UInt8;   # from whom a purge, a permanent seek or a removal hides messages that are kept:
                      # 0 nobody, 1 its group, 2 all readers. A removal with a scope always leaves an item
}

struct ProducerRecord {
  # Under the name of Kafka's producers: only the `instance` most recently used ones are remembered.
  producer @0 :Text;
  opened @1 :UInt64;
  instance @2 :UInt64;
  naming @3 :UInt8;   # 0 not told, 1 chosen, 2 drawn at random: nobody opens that name again
  user @4 :Text;      # who has opened it, and owns the name from then on; none: an administrator
  action @5 :UInt8;   # 0 open, and forget chosen names too; from format 5: 1 open, 2 release the name
}

struct RedriveRecord {
  group @0 :Text;
  deadLetters @1 :List(UInt64);
  batch @2 :Data;     # a serialised Batch; empty: the dead letters are purged
  discard @3 :Discard;
}

struct DecisionRecord {
  # Changes undecided messages only. Commits apply first.
  committed @0 :List(OffsetRange);
  rolledBack @1 :List(OffsetRange);
  steps @2 :List(TransactionStep);   # apply afterwards, in this order
  pages @3 :List(PageChange);        # likewise; from format 4 on
}

struct PageChange {
  action @0 :UInt8;                  # 1 store, 2 unload, 3 load
  end @1 :UInt64;                    # of the page
  rolledBack @2 :List(OffsetRange);  # for load
}

struct RollbackPage {
  # The rolled-back messages of `span`, which the state store has.
  span @0 :OffsetRange;
  ranges @1 :UInt64;
  messages @2 :Tally;
  loaded @3 :Bool;                   # the checkpoint has them too
}

struct RetentionRecord {
  droppedBelow @0 :UInt64;   # what lies before goes, read or not
  keeps @1 :Bool;            # whether from `keptFrom` on settled messages stay
  keptFrom @2 :UInt64;
  discard @3 :Discard;
  keepsUnread @4 :Bool;      # keeping begins at the first message that is still needed
  keepsHistory @5 :Bool;     # with `keepsUnread`: history counts as needed
  history @6 :UInt8;         # 0 unchanged, 1 kept from `historyFrom`, 2 ended, 3 cut: the fields above are void
  historyFrom @7 :UInt64;
  cutBefore @8 :Int64;       # of a cut: when the last message that it takes was published
}

struct Transfer {
  # Dead letters on their way to a partition, of another topic or of their own.
  begun @0 :UInt64;   # the index of the entry that began it; 0 in that entry
  deadLetters @1 :List(UInt64);   # ascending
  topicId @2 :UInt64; # the target
  partition @3 :UInt32;
  topic @4 :Text;
  opened @5 :UInt64;  # the opening of the producer there that may send the batch
  number @6 :UInt64;
  previous @7 :UInt64;
  hashHigh @8 :UInt64;    # of the batch's bytes
  hashLow @9 :UInt64;
  inDoubt @10 :Bool;
  doubt @11 :Text;    # why nobody knows whether it arrived
}

struct TransferRecord {
  action @0 :UInt8;   # 1 begin, 2 done, 3 abandon, 4 doubt
  group @1 :Text;
  begun @2 :UInt64;   # but for begin: the index of that entry
  what @3 :Transfer;  # for begin
  first @4 :UInt64;   # for done: the first message's offset in the target
  entry @5 :Position; # for done: the entry there
  reason @6 :Text;    # for abandon and doubt
}

struct HistoryRecord {
  # What a leader has seen, for `waybill trace` alone: it changes nothing.
  since @0 :Int64;    # the times in it are milliseconds after this one
  reached @1 :List(LogSteps);
  consumers @2 :List(HistoryConsumer);
  handed @3 :List(HandedRange);   # in the order in which it happened
  leftOut @4 :UInt64; # further things of both sorts, for which there was no room,
  leftOutSince @5 :UInt32;        # from then on
}

struct LogSteps {
  node @0 :Text;      # on whose disk the entries were; empty: they were committed
  after @1 :UInt64;   # nothing is told of the entries up to this index
  steps @2 :List(LogStep);
}

struct LogStep {
  entries @0 :UInt32; # behind the step before, or behind `after`
  at @1 :UInt32;
}

struct HistoryConsumer {
  group @0 :Text;
  name @1 :Text;
}

struct HandedRange {
  # Messages that went to a consumer together, or that it gave back.
  first @0 :UInt64;
  messages @1 :UInt32;
  at @2 :UInt32;
  attempt @3 :UInt32; # which delivery it was; given back: 0
  consumer @4 :UInt16;  # its place in `consumers`
  way @5 :UInt8;      # 1 delivered, 2 given back
}

struct Position {
  index @0 :UInt64;
  epoch @1 :UInt64;
  hashHigh @2 :UInt64;
  hashLow @3 :UInt64;
}

struct RememberedBatch {
  number @0 :UInt64;
  hashHigh @1 :UInt64;
  hashLow @2 :UInt64;
  entry @3 :Position;
  firstOffset @4 :UInt64;
  messageCount @5 :UInt32;
}

struct ProducerState {
  producer @0 :Text;
  opened @1 :UInt64;
  instance @2 :UInt64;
  lastUsed @3 :Int64;
  last @4 :UInt64;
  batches @5 :List(RememberedBatch);
  naming @6 :UInt8;   # as in ProducerRecord
  user @7 :Text;      # whose the name is; none: nobody's
  since @8 :UInt64;   # changes when the name is forgotten and comes again; 0: not known
  partitions @9 :UInt32;   # the topic's count when the name came; 0: its first count
}

struct RememberedRequest {
  # A request over HTTP that came with a key.
  keyHigh @0 :UInt64;
  keyLow @1 :UInt64;
  digest @2 :UInt64;
  stamped @3 :Int64;
  firstOffset @4 :UInt64;
  entry @5 :Position;   # of its batch; none: the key is only claimed here
}

struct AttemptsState {
  offset @0 :UInt64;
  failed @1 :UInt32;
  started @2 :UInt32;
  why @3 :UInt8;
  reason @4 :Text;
  consumer @5 :Text;
  firstDelivered @6 :Int64;
  notBefore @7 :Int64;
  failingMs @8 :UInt64;   # counted towards the policy's `failForMs`
}

struct DeadLetterHeld {
  offset @0 :UInt64;
  died @1 :Int64;
}

struct GroupSums {
  # Of the messages that each term counts: the sum of their offsets' hashes, modulo 2^64. docs/internals/format.md
  # tells which hash.
  arrived @0 :UInt64;
  acked @1 :UInt64;
  dead @2 :UInt64;
  redriven @3 :UInt64;
  purged @4 :UInt64;
  forOthers @5 :UInt64;
  skipped @6 :UInt64;
  reopened @7 :UInt64;
  droppedUnread @8 :UInt64;
  filtered @9 :UInt64;
  rolledBack @10 :UInt64;
}

struct GroupCounts {
  arrived @0 :UInt64;
  acked @1 :UInt64;
  dead @2 :UInt64;
  redriven @3 :UInt64;
  purged @4 :UInt64;
  forOthers @5 :UInt64;
  expired @6 :UInt64;   # of `dead`
  skipped @7 :UInt64;
  reopened @8 :UInt64;
  droppedUnread @9 :UInt64;
  sums @10 :GroupSums;
  droppedSeen @11 :UInt64;    # of `droppedUnread`: those that a person knows of
  filtered @12 :UInt64;
  rolledBack @13 :UInt64;
  overflowed @14 :UInt64;     # of `dead`
  compacted @15 :Tally;
}

struct Skipped {
  # Messages that seeks skipped unread. They are settled, and needed: they come back when the group seeks
  # back.
  until @0 :Int64;
  ranges @1 :List(OffsetRange);   # ascending
}

struct GroupPosition {
  offset @0 :UInt64;
  metadata @1 :Data;
  fence @2 :UInt64;
  leaderEpoch @3 :Int32 = -1;   # of the last record that was read, as the client has named it
}

struct GroupState {
  group @0 :Text;
  policy @1 :Policy;
  start @2 :UInt64;
  floor @3 :UInt64;
  settled @4 :List(OffsetRange);
  attempts @5 :List(AttemptsState);
  deadLetters @6 :List(DeadLetterHeld);
  counts @7 :GroupCounts;
  transfers @8 :List(Transfer);   # ascending by `begun`
  skipped @9 :List(Skipped);      # ascending by `until`
  position @10 :GroupPosition;    # with `byOffsets`; none: nothing is committed yet
  purged @11 :List(OffsetRange);  # no seek of this group brings these back
}

struct AddressedRange {
  offsets @0 :OffsetRange;
  group @1 :Text;
}

struct TimedMessage {
  offset @0 :UInt64;
  notBefore @1 :Int64;   # 0: none
  expires @2 :Int64;     # 0: none
  delayMs @3 :Int64;     # from the publish to `notBefore`, if that was given as a duration; else 0
  ttlMs @4 :Int64;       # likewise for `expires`
}

struct ExpiryRun {
  offsets @0 :OffsetRange;   # messages with `inOrder`
  expires @1 :Int64;         # of the last one
  ttlMs @2 :Int64;           # the longest time to live among them; 0: not known
}

struct Mark {
  # How much was published before this offset, as encoded entries, and the stamp of the last of them.
  offset @0 :UInt64;
  bytesBefore @1 :UInt64;
  stampedBefore @2 :Int64;
  highestTime @3 :Int64;  # no record up to the next mark has a later timestamp; 0: none is Kafka's
  aheadMs @4 :UInt64;     # the most by which such a timestamp is later than its entry's stamp
}

struct EpochBegin {
  # An epoch that wrote something: its first entry, and the offset of its first message.
  epoch @0 :UInt64;
  index @1 :UInt64;
  offset @2 :UInt64;
  mark @3 :UInt64;    # the low half of the first entry's hash, if that entry has a body; else 0
}

struct Tally {
  count @0 :UInt64;
  sum @1 :UInt64;     # as in GroupSums
}

struct UndecidedMessage {
  offset @0 :UInt64;
  group @1 :Text;     # as in TransactionName
  id @2 :Text;
  user @3 :Text;      # who prepared it; empty: no login was needed
  entry @4 :Position;
  prepared @5 :Int64;
}

struct Transactions {
  undecided @0 :List(UndecidedMessage);     # offsets ascend
  rolledBackRanges @1 :List(OffsetRange);   # by decisions and by retention; ascending
  knownFrom @2 :UInt64;                     # earlier rollbacks may be forgotten
  prepared @3 :Tally;
  committed @4 :Tally;
  rolledBack @5 :Tally;
  expired @6 :Tally;                        # rolled back by retention
  parts @7 :TransactionParts;               # their messages are undecided too
  home @8 :TransactionHome;
  pages @9 :List(RollbackPage);             # ascending
}

struct TrashItem {
  id @0 :UInt64;
  group @1 :Text;       # empty: no group had the messages
  discard @2 :Discard;
  messages @3 :List(OffsetRange);      # in the log; ascending
  deadLetters @4 :List(OffsetRange);   # in the state store; ascending
  bridged @5 :UInt64;   # about so many of `messages` only fill the gaps between the others
  policy @6 :Policy;    # of a removed group
  logEnd @7 :UInt64;    # when that group was removed
  pinnedBytes @8 :UInt64;   # an estimate of this replica; not replicated
  purged @9 :List(OffsetRange);       # format 5: as `purged` of the removed group
  passedOver @10 :List(OffsetRange);  # format 5: what that group did not get when it was created again
}

struct EndedItem {
  id @0 :UInt64;
  group @1 :Text;
  cause @2 :UInt8;
  why @3 :UInt8;        # as `exit` of GroupRecord
  at @4 :Int64;
  user @5 :Text;
}

struct Trash {
  items @0 :List(TrashItem);   # ids ascend
  ended @1 :List(EndedItem);   # the newest 100
  lastId @2 :UInt64;
  seekableFrom @3 :UInt64;     # no seek and no new group gets earlier messages of the trash
}

struct SettleMark {
  end @0 :UInt64;   # every group had settled the earlier messages
  at @1 :Int64;     # at this time
}

struct History {
  keeps @0 :Bool;                # whether from `from` on settled messages stay as history
  from @1 :UInt64;
  gaps @2 :List(OffsetRange);    # from there on, but released before
  settled @3 :List(SettleMark);  # at most 64, ascending
  purged @4 :List(OffsetRange);  # for all groups
  cutBefore @5 :Int64;           # the latest of all RetentionRecords
}

struct Space {
  # Follows from the rest of the state. The lists ascend, and are disjoint.
  history @0 :List(OffsetRange);   # needed, but only as history
  trash @1 :List(OffsetRange);     # needed, in the trash, and neither owed nor promised
  erased @2 :List(OffsetRange);    # not needed, and deleted permanently from the topic
}

struct PartitionState {
  # A partition's replicated state after the entry `at`: what a checkpoint holds.
  at @0 :Position;
  nextOffset @1 :UInt64;
  lastStamp @2 :Int64;
  confirmed @3 :UInt64;
  producers @4 :List(ProducerState);
  groups @5 :List(GroupState);
  addressed @6 :List(AddressedRange);
  settledByAll @7 :List(OffsetRange);
  timed @8 :List(TimedMessage);   # that some group may still get; offsets ascend
  keeps @9 :Bool;                 # as in RetentionRecord
  keptFrom @10 :UInt64;
  published @11 :Mark;            # as if the log's end were a mark
  marks @12 :List(Mark);          # a few, offsets ascend
  epochs @13 :List(EpochBegin);   # the newest 1,000; indexes ascend
  confirmedSum @14 :UInt64;       # of all messages ever committed, as in GroupSums
  hasSums @15 :Bool;              # false: the partition is older than sums are
  closed @16 :Bool;               # the partition takes no more messages
  requests @17 :List(RememberedRequest);   # the oldest first
  transactions @18 :Transactions;          # none: nothing was ever prepared
  expiries @19 :List(ExpiryRun);           # that some group may still need; ascending
  sequences @20 :List(ProducerState);      # Kafka's idempotent producers; `instance` is the id
  forgottenIdsEnd @21 :UInt64;             # only lower ids may have left `sequences`
  droppedBelow @22 :UInt64;                # the highest of all RetentionRecords
  trash @23 :Trash;                        # none: nothing was ever in it
  unclaimed @24 :List(OffsetRange);        # groups started behind these, and none has received them
  unkept @25 :List(OffsetRange);           # from `keptFrom` on, but released before keeping began
  growth @26 :Growth;
  compaction @27 :Compaction;
  history @28 :History;
  space @29 :Space;
}

# ---- Transactions across partitions (docs/internals/transactions.md), from format 4 on

struct TransactionId {
  # The receipt of its anchor.
  entry @0 :Position;
  topicId @1 :UInt64;
  partition @2 :UInt32;
  anchor @3 :UInt64;
}

struct TransactionProducer {
  id @0 :UInt64;      # 0: none
  epoch @1 :UInt64;
}

struct TransactionStep {
  action @0 :UInt8;   # of a part: 1 open, 2 hold acks, 3 hold position, 4 seal, 5 outcome, 6 end, 7 fence, 14 supersede;
                      # of a home: 8 begin, 9 join, 10 decide, 11 finish, 12 name, 13 reset
  id @1 :TransactionId;
  producer @2 :TransactionProducer;
  commits @3 :Bool;
  cause @4 :UInt8;    # of a decision: 0 client, 1 timeout, 2 replaced, 3 refused, 4 manual
  user @5 :Text;
  after @6 :List(NamedEntry);   # the step is never restored without these
  acks @7 :HeldAcks;
  position @8 :HeldPosition;
  parts @9 :List(ListedPart);
  timeoutMs @10 :Int64;
  name @11 :RegisteredName;
  receipts @12 :List(BatchReceipt);
  reset @13 :HomeReset;
}

struct NamedEntry {
  topicId @0 :UInt64;
  partition @1 :UInt32;
  index @2 :UInt64;
}

struct TransactionParts {
  parts @0 :List(TransactionPart);
  producers @1 :List(ProducerProgress);
  fences @2 :List(ReadFence);
}

struct TransactionPart {
  id @0 :TransactionId;
  producer @1 :TransactionProducer;
  user @2 :Text;
  opened @3 :Int64;
  openedIn @4 :UInt64;    # the leader's epoch
  sealed @5 :UInt64;      # the index of the vote; 0: none
  lostGroup @6 :Bool;     # a group was deleted with its holds
  ranges @7 :List(PartRange);   # undecided
  acks @8 :List(HeldAcks);
  positions @9 :List(HeldPosition);
}

struct PartRange {
  messages @0 :OffsetRange;
  entry @1 :Position;     # of the first message
  prepared @2 :Int64;
}

struct HeldAcks {
  group @0 :Text;
  messages @1 :List(OffsetRange);
}

struct HeldPosition {
  group @0 :Text;
  offset @1 :UInt64;
  metadata @2 :Data;
  leaderEpoch @3 :Int32 = -1;
  fence @4 :UInt64;       # with `counter`: the order in which the group's coordinators admitted it
  counter @5 :UInt64;
}

struct ProducerProgress {
  producer @0 :TransactionProducer;
  highest @1 :TransactionId;
  group @2 :Text;         # of its last held position, like the next two
  fence @3 :UInt64;
  counter @4 :UInt64;
  used @5 :Int64;
}

struct ReadFence {
  group @0 :Text;
  fence @1 :UInt64;
  used @2 :Int64;
}

struct TransactionHome {
  transactions @0 :List(HomeTransaction);   # that are not finished
  names @1 :List(RegisteredName);
  reset @2 :HomeReset;
}

struct HomeTransaction {
  id @0 :TransactionId;
  named @1 :UInt8;        # as RegisteredName.kind; 0: it has no name
  name @2 :Data;
  user @3 :Text;
  producer @4 :TransactionProducer;
  begun @5 :Int64;
  timeoutMs @6 :Int64;
  parts @7 :List(ListedPart);
  outcome @8 :UInt8;      # 0 committed, 1 undecided, 2 rolled back
  inDoubt @9 :Bool;
}

struct ListedPart {
  topicId @0 :UInt64;
  partition @1 :UInt32;
  topic @2 :Text;
}

struct RegisteredName {
  kind @0 :UInt8;         # 1 a transactional id of Kafka's, 2 the key of a request
  name @1 :Data;
  used @2 :Int64;
  last @3 :TransactionId; # absent: none
  outcome @4 :UInt8;      # of `last`, as in HomeTransaction; 3: an operator has committed it
  user @5 :Text;          # of kind 1, like the next three
  producer @6 :TransactionProducer;
  previous @7 :TransactionProducer;
  timeoutMs @8 :Int64;
  number @9 :UInt64;      # of kind 2, like the rest
  attempt @10 :UInt64;
  digest @11 :UInt64;
  receipts @12 :List(BatchReceipt);
}

struct BatchReceipt {
  first @0 :UInt64;
  entry @1 :Position;
  routedBy @2 :UInt32;    # the partition count of its topic; 0: not known
}

struct HomeReset {
  forced @0 :UInt64;      # the last epoch whose leader was forced or adopted
  at @1 :Int64;
  mayLackDecisions @2 :Bool;
}

# ---- Growth and compaction (format 4) -------------------------------------------------------------

struct GrowthRecord {
  # A birth if `bornAt` is not 0, and otherwise a split.
  counts @0 :List(UInt32);    # all partition counts of the topic so far, ascending
  parent @1 :UInt32;
  bornAt @2 :UInt32;          # the first count that included this partition
  graceMs @3 :UInt64;         # of a split
  parentsEntry @4 :UInt64;    # of a birth: the parent's log has its split up to this index
}

struct Split {
  count @0 :UInt32;
  end @1 :UInt64;             # earlier messages come before those of the children
  graceUntil @2 :Int64;       # `end` follows the entries with an earlier timestamp
}

struct Growth {
  counts @0 :List(UInt32);    # as in GrowthRecord, like the next two
  parent @1 :UInt32;
  bornAt @2 :UInt32;
  splits @3 :List(Split);
}

struct PieceSummary {
  offsets @0 :OffsetRange;
  carried @1 :Tally;
  lastStamp @2 :Int64;        # of the last message that the piece was made from
  tombstonesSince @3 :Int64;  # of the oldest tombstone that may go; 0: none
  plainBytes @4 :UInt64;
  entry @5 :UInt64;           # only in a checkpoint, like the next
  storedBytes @6 :UInt64;
}

struct Removals {
  superseded @0 :Tally;
  tombstones @1 :Tally;
  invisible @2 :Tally;        # rolled back, redriven to one group, or released before
}

struct PieceRecord {
  summary @0 :PieceSummary;
  removed @1 :Removals;
  runs @2 :Data;              # a serialised CarriedRuns, plain or as one zstd frame
}

struct CarriedRuns {
  runs @0 :List(CarriedRun);
}

struct CarriedRun {
  # Consecutive messages of one original entry.
  offsets @0 :OffsetRange;
  entry @1 :Position;
  stamped @2 :Int64;
  highestTime @3 :Int64;      # of the original batch; -1: no Kafka client sent it
  carriedSince @4 :Int64;
  batch @5 :Data;             # a plain serialised Batch, whose durations count from `stamped`
  transferred @6 :Bool;       # a transfer has brought the original batch
}

struct Compaction {
  horizon @0 :UInt64;
  pieces @1 :List(PieceSummary);
  covered @2 :Tally;
  removed @3 :Removals;
  released @4 :Tally;         # were carried until retention took their piece
}
