# The contract between Waybill's nodes and their clients: Cap'n Proto RPC, level 1, over one TCP
# connection (7411 by default), with TLS unless both ends are on one machine. The bootstrap capability is `Depot`.
#
# Rules that hold for every call:
# - What a caller must act on is data: each outcome is a union of `ok` and `error`. An RPC exception
#   means a fault of the peer or of the connection alone.
# - Whatever a peer can send has a bound; beyond it comes an error that names the bound, and nothing
#   else happens.
# - A call that got no answer may or may not have taken effect. Repeating it is safe: publishing is
#   de-duplicated by number, the others say what they found.
# - Capabilities are given out by `login` and by its session only, none by a callback. `close` is
#   explicit; dropping a capability or the connection works too, and counts as vanishing.
# - A call that the user has no grant for is `notAllowed`, and names the grant (docs/users.md). What stands on
#   a grant ends with it: a producer's next batch is `notAllowed`, and a receiver hears `ended`.
# - Times are milliseconds since 1970 UTC; spans are milliseconds; sizes are bytes.
@0xb1d5e3a97c20f486;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("waybill::wire");

const protocolVersion :UInt32 = 1;

enum ErrorCode {
  none @0;
  notLeader @1;
  overloaded @2;
  storageFailed @3;
  stopping @4;
  timedOut @5;
  diskFull @6;
  partitionOffline @7;
  unknownTopic @8;
  topicExists @9;
  unknownGroup @10;
  unknownPartition @11;
  badName @12;
  badArgument @13;
  messageTooLarge @14;
  batchTooLarge @15;
  malformedBatch @16;
  limitReached @17;
  fenced @18;
  numberReused @19;
  outOfOrder @20;
  tooOldToKnow @21;
  unknownProducer @22;
  leaseLost @23;
  notAllowed @24;
  damaged @25;
  directoryHeld @26;
  notFound @27;
  versionUnsupported @28;
  unreachable @29;
  internal @30;
  rejected @31;
  extensionFailed @32;
  underWay @33;       # the dead letter is on its way to another partition
  inDoubt @34;        # likewise, and nobody knows whether it arrived: a person decides
  alreadyDecided @35; # the transaction has the opposite outcome
  queueFull @36;      # a group has reached its length limit
  partitionsChanged @37;   # the topic has grown: look it up, and route the request anew
}

enum Effect {
  # What a failed call has done. An earlier attempt at the same call may have done more.
  unstated @0;        # no node sends it; treat it as `unknown`
  unknown @1;         # it may have taken effect, in whole or in part, or may still do so
  notApplied @2;      # it has changed nothing, and never will
}

enum Remedy {
  # What the caller should do next.
  unstated @0;        # as for `Effect`
  giveUp @1;          # the same call would fail again
  retry @2;           # after a pause, a limited number of times
  wait @3;            # others have to make room: retry for as long as the call is of use
  findLeader @4;      # look the partition's leader up, and retry there
  reconnect @5;       # retry at another node
  reopen @6;          # open the producer again, and continue after the last batch that it reports
  split @7;           # send fewer messages at a time
}

struct Error {
  code @0 :ErrorCode;
  retry @1 :Bool;     # whether the same call, later, may succeed
  detail @2 :Text;    # one sentence for people: what is wrong, where, what to do
  effect @3 :Effect;
  remedy @4 :Remedy;
}

struct Done {
  # The outcome of a call that has nothing to tell but whether it took effect.
  union {
    ok @0 :Void;
    error @1 :Error;
  }
}

struct Range {
  first @0 :UInt64;   # offsets [first, end)
  end @1 :UInt64;
}

struct Position {
  index @0 :UInt64;
  epoch @1 :UInt64;
  hashHigh @2 :UInt64;
  hashLow @3 :UInt64;
}

interface Depot {
  login @0 (user :Text, secret :Text, client :Text, version :UInt32) -> (outcome :LoginOutcome);
  # `secret`: a password, or a token; with a token or a certificate `user` may be empty. Without both the node goes
  # by the system user on its own machine, or takes the client for `anonymous`, if there is such a user.
  # `notAllowed` is final; `overloaded`: too many wrong ones, or too many passwords wait.
  # `client`: a name for logs, 128 bytes at most. `version`: protocolVersion.
  # `versionUnsupported` says which versions the node speaks. Until a login has succeeded no message may
  # be larger than 16 KiB. What is sent behind it, without waiting for its answer, may be.
}

struct LoginOutcome {
  union {
    ok :group {
      session @0 :Session;
      node @1 :Text;              # the node's name
      limits @2 :Limits;
      development @4 :Bool;       # a single node without a coordinator
      user @5 :Text;              # whom the node takes the client for
    }
    error @3 :Error;
  }
  tlsOnly @6 :Bool;               # with `error`: the same login may succeed over TLS
}

struct Limits {
  # What this node takes; beyond it, it refuses.
  messageBytesMax @0 :UInt32;     # key, headers and body of one message
  batchBytesMax @1 :UInt32;       # a serialised Batch; of a compressed one, also what it becomes
  batchMessagesMax @2 :UInt32;
  inFlightMax @3 :UInt32;         # publish calls of one producer without an answer; further: overloaded
  rememberedBatches @4 :UInt32;   # per producer and partition: older repeats get tooOldToKnow
  connectionBytesMax @5 :UInt64;  # calls of one connection without an answer; beyond it nothing more is
                                  # read from it, not even a ping, until some have theirs
}

interface Session {
  # All that a logged-in client can do. Closing the connection closes everything opened here.

  openProducer @0 (topic :Text, name :Text, instance :UInt64, takeOver :Bool, topicId :UInt64 = 0,
                   partitions :List(UInt32), naming :Naming) -> (outcome :OpenProducerOutcome);
  # Opens the producer `name` on every partition of the topic and fences older holders of the name.
  # `instance`: random, one per client process and producer. `takeOver` true: become the holder;
  # false (a reconnect): only if `instance` is still the holder, else `fenced`.
  # For who publishes to each leader directly (findLeaders): `partitions`: only these are opened, and
  # of the others `last` says nothing. `topicId`: else `unknownTopic`, and nothing is opened: the
  # address led to another cluster. `naming`: where there are too many producers (`producers.producers-max`),
  # those are forgotten first whose names nobody opens again.
  openProducerWithin @39 (topic :Text, name :Text, instance :UInt64, takeOver :Bool, topicId :UInt64,
                          partitions :List(UInt32), naming :Naming, waitMs :UInt32, knowsGrowth :Bool)
      -> (outcome :OpenProducerOutcome);
  # As `openProducer`. Once `waitMs` have passed (3 s at the most) and a partition is open, the answer waits
  # for no other: those are `outOfService`, with `notLeader`.

  subscribe @1 (topic :Text, group :Text, consumer :Text, creditMessages :UInt32,
                creditBytes :UInt64, receiver :Receiver, acceptsCompressed :Bool = false,
                onRequest :Bool = false, exclusive :Bool = false, streamTarget :UInt64 = 0)
      -> (outcome :SubscribeOutcome);
  # Joins a group, which is created (starting at the earliest message) if it does not exist. Partitions
  # without a leader are taken in when they have one.
  # `consumer`: a name for people. Credit: the most messages, and bytes of messages, that this
  # consumer holds unsettled at once; one message is sent whatever its size when none is held.
  # `acceptsCompressed`: chunks may carry batches as their producers compressed them. Else the node
  # decompresses them. Credit counts the bytes of messages as they are when decompressed, either way.
  # `onRequest`: messages come only by `take`, until `setCredit` is called. `exclusive`: no other consumer of the
  # group gets credit meanwhile; `notAllowed` for whichever of two comes later. Not both: `badArgument`.
  # `streamTarget`: `receiver` in a StreamFrame; 0: the client takes no frames. A node may ignore it, and call `deliver`.
  subscribeWith @50 (topic :Text, group :Text, consumer :Text, creditMessages :UInt32,
                     creditBytes :UInt64, receiver :Receiver, acceptsCompressed :Bool,
                     onRequest :Bool, exclusive :Bool, filter :Text, broadcast :Bool, expiresMs :UInt64,
                     priority :Int32, streamTarget :UInt64 = 0)
      -> (outcome :SubscribeOutcome);
  # As `subscribe`. Answers when the group exists in every partition that has a leader.
  # `filter`: a new group gets it; `badArgument` if the group has another, or none. Empty: whichever the group has.
  # `broadcast`: a new group starts behind the last message. The client names it GROUP.INSTANCE.
  # `expiresMs`: of a new group, as in `Policy`.
  # `priority`: the consumer gets messages only while no consumer of a higher priority has credit left.

  transact @76 (transaction :Transaction) -> (outcome :TransactOutcome);
  # Publishes all of the batches or none. Needs the grant `publish` on each topic.
  decide @51 (topic :Text, partition :UInt32, decisions :List(Decision)) -> (outcome :DecideOutcome);
  # Commits or rolls back prepared messages, 1,000 at most, and answers when that is committed. The first decision
  # about a message wins, and repeating it succeeds. This call and the next need the grant `publish`, and concern the
  # caller's own transactions unless it has `manage`.
  listUndecided @52 (topic :Text, partition :UInt32, group :Text, olderMs :UInt64, from :UInt64, most :UInt32)
      -> (outcome :UndecidedOutcome);
  # The undecided messages that were prepared at least `olderMs` ago, from offset `from` on, `most` (1,000 at most).
  # `group`: of producers; empty: all.

  createTopic @2 (name :Text, partitions :UInt32, retention :Retention, replicas :UInt32 = 0,
                  minInSync :UInt32 = 0, local :Bool = false, allowSingleReplica :Bool = false)
      -> (outcome :Done);
  # `replicas`, `minInSync`: 0: as the cluster does (3 and 2). Nodes that are away count, if they are to have
  # replicas of other topics: they fill theirs when they are back. `local`: messages are confirmed when they are
  # on the leader's disk, before its followers have them: a failover can lose the last moments.
  # `allowSingleReplica`: else one replica is refused in a cluster.
  createTopicWith @56 (name :Text, partitions :UInt32, retention :Retention, replicas :UInt32,
                       minInSync :UInt32, local :Bool, allowSingleReplica :Bool, kafka :KafkaOptions)
      -> (outcome :Done);
  # As `createTopic`, with `KafkaOptions`.
  listTopics @3 () -> (outcome :TopicsOutcome);
  describeTopic @4 (name :Text) -> (outcome :TopicOutcome);
  deleteTopic @5 (name :Text) -> (outcome :Done);

  listGroups @6 (topic :Text) -> (outcome :GroupsOutcome);
  # With their state, per partition.
  setGroup @7 (topic :Text, group :Text, policy :Policy) -> (outcome :Done);
  # Creates the group if it does not exist.
  configureGroup @53 (topic :Text, group :Text, policy :Policy, keepFilter :Bool, onlyIfDefault :Bool)
      -> (outcome :Done);
  # As `setGroup`, for a policy with `filter` or a later field. A new group has them from its
  # start. `keepFilter`: as in `subscribeWith`, an existing group with another filter is `badArgument`.
  # `onlyIfDefault`: a group whose policy somebody has set stays as it is.
  setGroupSettings @80 (topic :Text, group :Text, policy :Policy, keepFilter :Bool, onlyIfDefault :Bool)
      -> (outcome :Done);
  # As `configureGroup`, for a policy with `further` settings, which release 0.3.0 would ignore.
  deleteGroup @8 (topic :Text, group :Text) -> (outcome :Done);

  listDeadLetters @9 (topic :Text, group :Text, partition :UInt32, from :UInt64, most :UInt32,
                      withBodies :Bool) -> (outcome :DeadLettersOutcome);
  # Of one partition, from offset `from` on, `most` (1,000 at most) and 4 MiB at most; `next` of the
  # answer goes on, `more` false ends it.
  redriveDeadLetters @10 (topic :Text, group :Text, partition :UInt32, offsets :List(UInt64))
      -> (outcome :RedriveOutcome);
  # Sends these (1,000 and 4 MiB at most a call) back to their group under new offsets, with headers
  # `waybill-original-id` and `waybill-redrives`. One entry: never in neither place, never in both.
  # Offsets that are no dead letters (any more) are passed over; those on their way to another partition
  # are left, with `underWay` or `inDoubt`.
  purgeDeadLetters @11 (topic :Text, group :Text, partition :UInt32, offsets :List(UInt64))
      -> (outcome :RedriveOutcome);

  audit @12 (topic :Text, partition :UInt32, node :Text, number :UInt64 = 0, allTerms :Bool = false,
             compactedTerm :Bool = false)
      -> (outcome :AuditOutcome);
  # Without `allTerms`, a group's filtered and rolled-back messages count as `forOthers`, and undecided ones as
  # `delayed`, so that the equation holds for a client that lacks those terms. Without `compactedTerm`,
  # compacted messages count as `forOthers` too.
  # Reads all that the partition's log holds, checks the chain, and compares with the books. `node`: whose
  # replica; empty: the leader's. Another one's is compared with the leader's as well.
  # A long one answers within a second with `underWay`: the same call with that `number` asks on. When
  # nobody has asked for 30 s it ends. `notLeader`: it has ended, and 0 begins another one.
  auditEdges @42 () -> (outcome :EdgesOutcome);
  # For each node of the cluster, since it started: what each protocol confirmed against what the partitions
  # stored, and the messages that were dropped by rule or on request. Empty without the grant `look *`.
  verify @13 (topic :Text, partition :UInt32, offset :UInt64, entry :Position)
      -> (outcome :VerifyOutcome);

  transferDeadLetters @19 (topic :Text, group :Text, partition :UInt32, offsets :List(UInt64),
                           toTopic :Text, toPartition :Int64 = -1) -> (outcome :RedriveOutcome);
  # Sends these (1,000 and 4 MiB at most a call) to another topic or partition, as messages for all of its
  # groups, and then removes them. `toPartition` negative: each by its message's key, as a publish does. They
  # have the headers of a redrive, and `waybill-redriven-from`. Answers when it is known what became of each:
  # moved, or left with the reason. Whatever happens in between, none is lost and none arrives twice; one of
  # which nobody knows whether it arrived is left as `inDoubt`. A call that got no answer goes on all the
  # same: listDeadLetters tells of those that are under way.
  releaseDeadLetters @20 (topic :Text, group :Text, partition :UInt32, offsets :List(UInt64))
      -> (outcome :RedriveOutcome);
  # Gives up the transfers that these are in, under way or in doubt: all dead letters of those transfers (they
  # are `removed` in the answer) are ordinary ones again, whether or not they arrived.

  findLeaders @21 (topic :Text) -> (outcome :LeadersOutcome);
  # Which nodes lead the topic's partitions now, and where they have clients connect. Whoever goes there saves
  # a hop. Nobody has to: every node answers for every partition.

  close @14 () -> ();

  seekGroup @16 (topic :Text, group :Text, partition :UInt32, target :SeekTarget, forGood :Bool = false)
      -> (outcome :SeekOutcome);
  # From `target` on the group reads (again). What lies before it and is not settled is skipped, and what it
  # had settled behind it is open again, but for: what every group had settled (it may be gone), what was
  # redriven for another group, and dead letters that are held. Leases on what is skipped end.
  # What is skipped comes back when the group seeks back, for `delivery.skipped-kept` at the least, unless the
  # topic's retention takes it. `forGood`: never, nor what was skipped there before.
  sawDropped @28 (topic :Text, group :Text) -> (outcome :Done);
  # A person knows what the topic's retention has dropped unread of this group: the alarm `unread-dropped` is
  # over, until more is.
  alarms @17 (started :Int64, after :UInt64, waitMs :UInt64) -> (outcome :AlarmsOutcome);
  # The alarms that stand, and the news with higher numbers than `after`: each alarm that was raised or is
  # over. `started` and `after` are an earlier answer's `started` and `last`: then the answer comes with the
  # next news, or after `waitMs` (one minute at the most) without any. Zeros, or the numbers of another
  # process: at once, and with all that is remembered. Who follows asks again and again, one call at a time,
  # and simply ceases to. `overloaded`: too many wait.
  peerAlarms @74 (node :Text) -> (outcome :AlarmsOutcome);
  # Another node's alarms, with the changes that this one remembers, for a client that has no login there.
  # `unreachable`: that node does not respond.
  canStop @75 (reserve :Bool) -> (outcome :StopOutcome);
  # Whether every partition keeps confirming without this node. `reserve`, for administrators: if so, other nodes
  # that reserve are told to wait until this one has stopped, or for two minutes.
  tellAlarms @38 (source :Text, alarms :List(Alarm), staysMs :UInt64) -> (outcome :Done);
  # A client's own alarms, for this node's desk: `producer-gave-up`, `inbox-holes`, and those that begin with `outbox-`.
  # Of each, `name`, `detail` and `raised` count. Their subject is `source` (128 bytes at most), with the user's name.
  # One that is not told again within `staysMs` (a day at the most) is over. 32 a call; `limitReached`: 100 of
  # this user stand, or 1,000 of all.
  setTopic @18 (name :Text, retention :Retention, replicas :UInt32 = 0, allowSingleReplica :Bool = false,
                ifKeepMs :Int64) -> (outcome :Done);
  # Changes what is given; every partition goes by it at its next look. `replicas`: how many each partition
  # should have, `minInSync` of the topic at the least; 0: as it is. Answers when it is recorded, and which nodes
  # are to have them: those catch up and join, or go, as after `movePartition`. `ifKeepMs`: unless 0, nothing
  # changes if the topic has another `keepMs`.
  setKafkaOptions @57 (name :Text, fetchIgnoresTimes :Int8 = -1, configs :List(KafkaConfig)) -> (outcome :Done);
  # Changes a topic's `KafkaOptions`. `fetchIgnoresTimes` negative: as it is. A config with an
  # empty value is removed, and those that are not named stay.
  createTopicWithSettings @78 (name :Text, partitions :UInt32, retention :Retention, replicas :UInt32,
                               minInSync :UInt32, local :Bool, allowSingleReplica :Bool, kafka :KafkaOptions)
      -> (outcome :Done);
  setTopicSettings @79 (name :Text, fetchIgnoresTimes :Int8 = -1, configs :List(KafkaConfig)) -> (outcome :Done);
  # As `createTopicWith` and `setKafkaOptions`, for configs that release 0.3.0 would store and not obey: those of
  # retention, `cleanup.policy`, and all that begin with `waybill.`, such as `waybill.history.ms`.
  listNodes @22 () -> (outcome :NodesOutcome);
  # Of the cluster, as this node sees them.
  findNodes @40 () -> (outcome :NodesOutcome);
  # Where else a client can connect. Needs no grant, and tells only `name`, `clients` and `started`.
  finalizeCluster @41 (dryRun :Bool) -> (outcome :Done);
  # Raises the cluster's version to the newest that this release knows, for good. Every node first changes its data
  # directory to a format that the previous release refuses. `versionUnsupported`: a node runs an older release.
  # `notAllowed`: a node with replicas is not running. `dryRun`: only these checks. For administrators.
  setMembership @70 (node :Text, state :Text) -> (outcome :Done);
  # Records a node as "active", "draining" or "removed", and moves nothing. Only an active node gets new replicas and
  # counts for majorities. "removed" is refused with `notAllowed` while the node has replicas.
  movePartition @23 (topic :Text, partition :UInt32, nodes :List(Text)) -> (outcome :Done);
  # From now on these nodes are to have the replicas; the first is the preferred leader. Answers when that is
  # recorded. Then replicas catch up and join, the others go after them, and the leader hands over if it should:
  # `describeTopic` shows how far that is. The same call again hurries whoever has not heard of it.
  forceLeader @24 (topic :Text, partition :UInt32, node :Text) -> (outcome :ForceLeaderOutcome);
  # Makes a replica the leader that is not in sync, when no member of the in-sync set comes back. What was
  # confirmed and is not in its log is lost. `notAllowed`: a leader is there, or the replica is in sync.
  adoptCopies @29 (dryRun :Bool, topics :List(Text), names :List(NewName), replicas :UInt32 = 0,
                   shown :UInt64 = 0) -> (outcome :AdoptOutcome);
  # Copies that no node serves, since the coordinator has no record of them, or an older one, get records again,
  # so that the copy with the most leads. `dryRun`: tells what would be done. `topics`: these alone, by name or
  # id in decimal; none: all. `names`: other names for them. `replicas`: of each partition; 0: as many as it had.
  # `shown`: the `plan` that a person has agreed to; if there is another one by now, it is told, and nothing is done.
  # 0: whichever there is.
  ping @25 () -> ();
  # Answered at once: the node is there. For whoever waits for something else.
  traceMessage @26 (topic :Text, partition :UInt32, offset :UInt64) -> (outcome :TraceOutcome);
  # What happened to a message, as far as its partition's log still tells it. `notFound`: there is none yet
  # with that offset.
  findMessages @27 (topic :Text, partition :UInt32, key :Data, most :UInt32, before :UInt64 = 0)
      -> (outcome :FindMessagesOutcome);
  # The newest messages with this key that the partition's log still has, 1,000 at most. `before`: only what lies
  # before this entry, to go on where an answer had to end (its `reached`); 0: from the newest on.
  browseMessages @30 (topic :Text, partition :UInt32, what :BrowseWish) -> (outcome :BrowseOutcome);
  # Messages as the partition's log has them, whether or not groups have settled them. No group is made for it,
  # nothing is leased, and nothing stays behind. One look takes a bounded piece of the log: ask again from where
  # it ended.
  browseFiltered @54 (topic :Text, partition :UInt32, what :BrowseWish, filter :Text) -> (outcome :BrowseOutcome);
  # As `browseMessages`, but shows only messages that match the filter (docs/filters.md).
  purgeTopic @31 (topic :Text, partition :UInt32, group :Text, before :UInt64, dryRun :Bool = false)
      -> (outcome :PurgeOutcome);
  # Settles what lies before `before` and no consumer has in hand, for good: of this group, or of all (""). What
  # is in hand can still be acknowledged, and dead letters stay. Without a group the partition drops all that lies
  # before. `dryRun`: nothing changes, and the answer says what would. Whoever asks again, since no answer came,
  # gives the same `before`: so nothing goes that came meanwhile.
  explainGroup @32 (topic :Text, group :Text) -> (outcome :ExplainOutcome);
  # Why the group does not settle its messages: of each partition the first reason that fits.
  closeIfEmpty @36 (topic :Text, partition :UInt32) -> (outcome :CloseOutcome);
  # If every group has settled all of its messages, the partition takes no more, for good: publishing and
  # subscribing are `unknownTopic`. So `deleteTopic` after it takes no message that was confirmed meanwhile. Dead
  # letters count as settled.
  describeAmqp @37 () -> (outcome :AmqpOutcome);
  # The exchanges and queues that AMQP clients have declared, as this node knows them.
  readLog @43 (topic :Text, topicId :UInt64, partition :UInt32, after :Position, understands :UInt32)
      -> (outcome :LogOutcome);
  # For backups and standbys: about 2 MiB of the committed entries after that position, without those that
  # were dropped. This call and the next three need the grant `backup`. `understands` is the highest cluster
  # version that the caller knows; from version 12 on, one that knows less gets `versionUnsupported`.
  readState @44 (topic :Text, topicId :UInt64, partition :UInt32, after :Position, newerThan :UInt64,
                 snapshot :UInt64, checkpointFrom :UInt64, lettersFrom :UInt64, understands :UInt32)
      -> (outcome :StateOutcome);
  # The newest checkpoint and its dead letters, in slices, if it is after entry `newerThan` and the log
  # contains `after`. `snapshot` 0 begins; later calls name it, and say how much they have. It expires after
  # 30 s without a call.
  readCatalog @45 (understands :UInt32) -> (outcome :CatalogOutcome);
  # The coordinator's records of the cluster's version, topics, users and AMQP definitions.
  noteBackup @46 (name :Text, standby :Bool, lagMs :Int64, lateAfterMs :UInt64, location :Text,
                  diverged :Text, forget :Bool) -> (outcome :Done);
  # Records that a backup or a standby has all that was committed `lagMs` ago; negative: it is not complete.
  # The nodes raise an alarm when that time is older than `lateAfterMs`. `forget` removes the record.
  listBackups @47 () -> (outcome :BackupsOutcome);

  listAmqpDefinitions @48 (onlyGranted :Bool) -> (outcome :AmqpDefinitionsOutcome);
  # Everything that was declared on any node before this call, with the predeclared exchanges. `overloaded` while the
  # node cannot tell. `onlyGranted`: only what the user has a grant on; it then needs no `monitor *`.
  declareAmqp @49 (definitions :AmqpDefinitions) -> (outcome :Done);
  # Declares virtual hosts, policies, exchanges, queues and bindings, in that order, with the grants and the rules of AMQP's
  # own methods; at most 1,000 of each, but one policy, which replaces the one of its name. Stops at the first refusal. It may be repeated.
  declareAmqpWith @69 (definitions :AmqpDefinitions) -> (outcome :Done);
  # The same, for `Vhost.defaultQueueType` and `Policy.converts`.
  deleteAmqp @55 (definitions :AmqpDefinitions, ifEmpty :Bool, ifUnused :Bool) -> (outcome :Done);
  # Deletes them in the opposite order, by host and name, and passes over what does not exist. A virtual host goes with all
  # that is in it; with `ifEmpty` only if it has no queue.

  listTrash @58 (topic :Text) -> (outcome :TrashOutcome);
  # The trash (docs/trash.md) of one topic, with deleted topics of that name, or of all (""), as far as the caller
  # may know them.
  restoreTopic @59 (topic :Text, topicId :UInt64, to :Text, dryRun :Bool) -> (outcome :RestoreOutcome);
  # Brings a deleted topic or queue back, under its name or as `to`. `topicId`: the item's `number`. `topicExists`:
  # the name is taken. `notFound`: the detail says when it left the trash, and why.
  restoreItem @60 (topic :Text, group :Text, partition :UInt32, number :UInt64, from :UInt64, to :Text, dryRun :Bool)
      -> (outcome :RestoreOutcome);
  # Gives an item's messages back to their group, or publishes them to the topic `to`, at least once. A call
  # does a part: while the answer has `more`, call again with its `next` as `from`. `notFound`: as above.
  emptyTrash @61 (topic :Text) -> (outcome :EmptyTrashOutcome);
  # Deletes the topic's items for good, and the deleted topics of that name.
  listTopicsWithTrash @62 () -> (outcome :TopicsOutcome);
  # For backups and moves: as `listTopics`, with the deleted topics under the names that they have in the trash.
  createTopicWithTrash @63 (name :Text, partitions :UInt32, retention :Retention, replicas :UInt32,
                            minInSync :UInt32, local :Bool, allowSingleReplica :Bool, kafka :KafkaOptions)
      -> (outcome :Done);
  setTopicWithTrash @64 (name :Text, retention :Retention, replicas :UInt32, allowSingleReplica :Bool,
                         ifKeepMs :Int64) -> (outcome :Done);
  # As `createTopicWith` and `setTopic`, for a retention with `trashMs`.
  deleteTopicPermanently @65 (name :Text) -> (outcome :Done);
  deleteGroupPermanently @66 (topic :Text, group :Text) -> (outcome :Done);
  purgeTopicPermanently @67 (topic :Text, partition :UInt32, group :Text, before :UInt64, dryRun :Bool)
      -> (outcome :PurgeOutcome);
  purgeDeadLettersPermanently @68 (topic :Text, group :Text, partition :UInt32, offsets :List(UInt64))
      -> (outcome :RedriveOutcome);
  # As the calls without `Permanently`, but nothing goes to the trash.

  listConnections @71 (node :Text, match :Text) -> (outcome :ConnectionsOutcome);
  # For administrators: those of one node, or of all (""). `match`: a pattern with `*` for the client, its name,
  # address, user or protocol; "": all.
  closeConnection @72 (node :Text, id :UInt64, reason :Text) -> (outcome :Done);
  # For administrators. The connection may outlast the answer by a moment. An AMQP client is told the reason.
  listGroupMembers @73 (topic :Text, group :Text) -> (outcome :GroupMembersOutcome);
  # Those members of one of Kafka's groups that read the topic.
  listKafkaIds @83 (topic :Text, groups :List(Text)) -> (outcome :KafkaIdsOutcome);
  # For each of at most 1,000 groups of the topic, the group id that Kafka's clients use; "": it is the
  # group's name, is not known, or the caller may not see the group.

  listUsers @33 () -> (outcome :UsersOutcome);
  # All of them for an administrator; for anybody else that user alone.
  changeUser @34 (change :UserChange) -> (outcome :ChangeUserOutcome);
  # Answers when the coordinator has it; other nodes go by it within a second. For administrators. Besides, who has
  # logged in with a password may change it, and make itself a token of 12 hours at the most; and anybody may revoke
  # the token that it has logged in with.
  checkPassword @81 (user :Text, password :Text) -> (outcome :CheckPasswordOutcome);
  # Whether the user exists and has this password. For administrators.
  banNode @35 (node :Text, banned :Bool) -> (outcome :Done);
  # No node keeps or makes a link with one that has this name, or a certificate with it.
  nodeStats @15 (resetMemoryPeak :Bool) -> (outcome :NodeStatsOutcome);
  # What the node's process has used and done since it started: two answers with the same `started`
  # tell what lies between them. `resetMemoryPeak`: for whoever asks later, `memoryPeakBytes` counts
  # from this answer on, where the node's system allows that.
  growTopic @77 (name :Text, partitions :UInt32, breakOrder :Bool, graceMs :UInt64 = 30000, dryRun :Bool) -> (outcome :Done);
  # Raises the partition count, and answers when the new partitions have leaders. With an ordered group it must
  # be a multiple of the present count, unless `breakOrder`. Such a group waits `graceMs` for Kafka's producers.
  releaseProducer @82 (topic :Text, producer :Text) -> (outcome :Done);
  # Every partition forgets the producer's name, its owner and its batches. `notFound`: none knew it.
}

# ---- Users --------------------------------------------------------------------------------------

struct Token {
  id @0 :Text;                # the eight letters behind `wb_`
  name @1 :Text;
  made @2 :Int64;
  ends @3 :Int64;             # 0: never
  seen @4 :Int64;             # when somebody logged in with it, to an hour; 0: never
  from @5 :List(Text);        # networks, such as 10.0.0.0/8; none: any
}

struct UserLimit {
  name @0 :Text;              # connections, partitions, publish-bytes, deliver-bytes (a second)
  union {
    asTheNode @1 :Void;       # `users.NAME-max` of each node
    value @2 :UInt64;         # 0: no limit
  }
}

struct Visit {
  # Connections of one user to the node that answers, alike in all of this.
  address @0 :Text;           # empty: the Unix socket
  client @1 :Text;
  by @2 :Text;                # token NAME, password, certificate, system-user, nothing
  tls @3 :Bool;
  open @4 :UInt32;            # now
  last @5 :Int64;             # when one logged in
  topics @6 :List(Text);      # that they have published to or consumed; the first ten
}

struct User {
  name @0 :Text;
  grants @1 :List(Text);      # publish TOPIC, consume TOPIC/GROUP, look TOPIC, manage TOPIC, backup, administer
  local @2 :Bool;             # the system user of this name needs no secret on a node's machine
  hasPassword @3 :Bool;
  certificates @4 :List(Text);
  tokens @5 :List(Token);
  limits @6 :List(UserLimit); # those of its own
  visits @7 :List(Visit);
}

struct UsersOutcome {
  union {
    ok :group {
      users @0 :List(User);
      authority @1 :Text;     # `sha256:…` of the CA that this node shows clients; empty: it has no certificate
      banned @3 :List(Text);  # nodes
    }
    error @2 :Error;
  }
}

struct UserChange {
  # All of it, or nothing. Lists have 200 items at the most, texts 256 bytes.
  name @0 :Text;
  kind @1 :Kind;
  enum Kind { set @0; add @1; remove @2; }
  grant @2 :List(Text);
  withdraw @3 :List(Text);
  certify @4 :List(Text);     # a DNS name, e-mail address or URI of a certificate that is this user
  uncertify @5 :List(Text);
  local :union { same @6 :Void; value @7 :Bool; }
  password :union { same @8 :Void; value @9 :Text; }   # 15 characters at least; empty: none from now on
  token :union {
    none @10 :Void;
    make :group {
      name @11 :Text;         # empty: its id
      lastsMs @12 :UInt64;    # 0: for ever
      from @13 :List(Text);
    }
  }
  revoke @14 :Text;           # a token, by name or id
  limits @15 :List(UserLimit);
  endConnections @16 :Bool;   # all that it has now
}

struct CheckPasswordOutcome {
  union {
    ok :group {
      matches @0 :Bool;
    }
    error @1 :Error;
  }
}

struct ChangeUserOutcome {
  union {
    ok :group {
      user @0 :User;
      token @1 :Text;         # the one that was made. It is told this once: the node keeps its hash
    }
    error @2 :Error;
  }
}

# ---- Producers ----------------------------------------------------------------------------------

enum Naming {
  # Where a producer's name comes from.
  untold @0;
  chosen @1;                      # it may be opened again, to go on or to repeat
  drawn @2;                       # at random, for this producer alone: nobody opens it again
}

struct OpenProducerOutcome {
  union {
    ok :group {
      producer @0 :Producer;
      last @1 :List(UInt64);      # per partition: the highest batch number taken; 0: none
      lastMessages @3 :List(UInt32); # of those batches: how many messages; 0: not known
      outOfService @4 :List(OutOfService);
      # Partitions that are not served: publishing to them is refused, and of them `last` says nothing.
      # The others are open. With the error `notLeader` there is no leader at this moment: open the
      # producer there (`partitions`) as soon as there is one. Else somebody has to act first.
      since @5 :List(UInt64);     # per partition: changes when the name is forgotten, and only then; 0: not known
      # With the same `since` as when a batch was sent, a number above `last` was never taken. With another
      # one, nobody knows.
      topicId @6 :UInt64;
      streamTarget @7 :UInt64;    # `producer` in a StreamFrame
      partitioner @8 :UInt8;      # as in KafkaOptions
      pinned @9 :UInt32;          # the partition count at the name's first opening; 0: not known. A client that
                                  # repeats old input routes by it. Without `knowsGrowth` the lists end there
      firstCount @10 :UInt32;     # the topic's first partition count
    }
    error @2 :Error;
  }
}

struct OutOfService {
  partition @0 :UInt32;
  error @1 :Error;
}

interface Producer {
  publish @0 (partition :UInt32, number :UInt64, previous :UInt64, batch :Data, routedBy :UInt32)
      -> (outcome :PublishOutcome);
  # `batch`: a serialised Batch of storage/format.capnp, as one flat array; or that compressed: one frame
  # of zstd (it begins with 28 b5 2f fd, which no flat array does), with its content size in its header,
  # without a dictionary, and nothing behind it. It is stored, delivered and compared with repeats as
  # the bytes that came. `number` grows with every batch
  # of this producer to this partition, gaps allowed; `previous`: the number sent to this partition
  # before, or what `last` told. A repeat with the same number and bytes gets the first one's receipt.
  # The answer comes when the batch is committed.
  close @1 () -> ();
  prepare @2 (partition :UInt32, number :UInt64, previous :UInt64, batch :Data, routedBy :UInt32) -> (outcome :PublishOutcome);
  # As `publish`, and numbered in the same sequence. The batch has one item of `transactions`
  # for each message, and no times. No message is delivered before `Session.decide` has committed it.
}

enum TransactionState {
  committed @0;                   # or published without a transaction
  undecided @1;
  rolledBack @2;
  unknown @3;                     # the outcome is not remembered any more
}

struct Decision {
  offset @0 :UInt64;              # of the message's receipt,
  entry @1 :Position;             # and its entry
  commit @2 :Bool;                # else it is rolled back
}

struct DecideOutcome {
  union {
    ok :group {
      refused @0 :List(RefusedDecision);  # all others hold
    }
    error @1 :Error;
  }
}

struct RefusedDecision {
  index @0 :UInt32;               # in `decisions`
  error @1 :Error;                # `alreadyDecided`: the opposite holds. `tooOldToKnow`: the outcome is forgotten
}

struct UndecidedOutcome {
  union {
    ok :group {
      transactions @0 :List(Undecided);   # ascending
      next @1 :UInt64;            # `from` of the next call
      more @2 :Bool;
    }
    error @3 :Error;
  }
}

struct Undecided {
  offset @0 :UInt64;
  entry @1 :Position;
  group @2 :Text;                 # of producers
  id @3 :Data;
  user @4 :Text;                  # who opened the producer
  prepared @5 :Int64;
  ageMs @6 :UInt64;               # by the leader's clock
  isPart @7 :Bool;                # of a transaction across partitions, whose receipt is `id`
  inDoubt @8 :Bool;               # such a transaction, or its part, awaits an operator's decision
  producerId @9 :UInt64;          # of Kafka's producer; 0: none
}

struct TransactionTotals {
  # Of a partition's messages, ever.
  prepared @0 :UInt64;            # = undecided + committed + rolledBack + expired
  undecided @1 :UInt64;
  committed @2 :UInt64;
  rolledBack @3 :UInt64;          # by a decision
  expired @4 :UInt64;             # rolled back by the topic's retention
}

struct Transaction {
  batches @0 :List(TransactionBatch);  # 2,000 at most, and `batchBytesMax` in all. Those of a partition keep their order
  key @1 :Text;                   # random, for one request at a time, and used again for the next; empty: a repeat may
                                  # commit a second time
  number @2 :UInt64;              # rises with each request under the key. A repeat of a commit gets its receipts
  attempt @3 :UInt64;             # from 1, and rises with each repeat: earlier attempts cannot commit any more
  digest @4 :UInt64;              # optional, of the content: a repeat with another one is `numberReused`
  outputsFirst @5 :Bool;          # the leases are used only once the batches are stored, and the answer waits a moment
                                  # for the messages to become visible: five commits instead of three
}

struct TransactionBatch {
  topic @0 :Text;
  topicId @1 :UInt64;             # else `unknownTopic`; 0: whichever has the name
  partition @2 :UInt32;
  batch @3 :Data;                 # as in `Producer.publish`
  routedBy @4 :UInt32;            # as in StreamedBatch
}

struct TransactionAck {
  partition @0 :UInt32;
  ranges @1 :List(Range);
}

struct TransactOutcome {
  # Not a union of `ok` and `error`, because `unknown` is neither: repeat the call with the next `attempt`.
  state @0 :TransactionState = unknown;  # never `undecided`
  error @1 :Error;                # the reason, unless it is committed
  anchor @2 :Text;                # the transaction's own receipt; empty: it has not begun
  receipts @3 :List(BatchReceipt);  # of a commit: one for each batch
  repeated @4 :Bool;              # an earlier attempt has committed it
  usedLeases @5 :Bool;            # by this attempt, so that a rollback counts as a failed delivery. Otherwise they go on
}

struct BatchReceipt {
  firstOffset @0 :UInt64;         # as in PublishOutcome
  entry @1 :Position;
}

struct PublishOutcome {
  union {
    ok :group {
      firstOffset @0 :UInt64;     # the i-th message of the batch has offset firstOffset + i
      entry @1 :Position;
      repeated @2 :Bool;          # it was committed by an earlier send
      elsewhere @4 :Bool;         # another node than this one leads the partition: see findLeaders
    }
    error @3 :Error;
  }
}

struct LeadersOutcome {
  union {
    ok :group {
      topicId @0 :UInt64;
      nodes @1 :List(LeadingNode);  # partitions that are in none of them have no leader now
    }
    error @2 :Error;
  }
}

struct LeadingNode {
  name @0 :Text;                  # as its `login` tells it
  address @1 :Text;               # HOST:PORT, as the nodes see it; empty: not known
  partitions @2 :List(UInt32);
}

# ---- Consumers ----------------------------------------------------------------------------------

struct SubscribeOutcome {
  union {
    ok :group {
      subscription @0 :Subscription;
      leaseMs @1 :UInt64;
      partitions @2 :UInt32;
      topicId @4 :UInt64;
      created @5 :List(UInt32);   # of `subscribeWith`: the partitions in which it has created the group
      streamTarget @6 :UInt64;    # `subscription` in a StreamFrame
      history @7 :UInt64;         # where this call has created the group: earlier messages that a seek would bring
    }
    error @3 :Error;
  }
}

interface Receiver {
  # What a consumer gives to `subscribe`.
  deliver @0 (chunks :List(Chunk)) -> ();
  # Answer at once; the work is settled by the subscription's calls. While 8 of these calls have no
  # answer no further one comes. Without chunks the node only asks whether the consumer is there: one
  # that let a lease run out, and has answered and called nothing since, gets no messages.
  ended @1 (error :Error) -> ();
  # The node ended the subscription (it stops, or the topic was deleted).
  leasesEnded @2 (partition :UInt32) -> ();
  # This partition's leader has ended, and with it every lease that the subscription had there. What
  # was delivered of it and not acknowledged comes again, here or elsewhere: do not begin to work on it.
  # The subscription goes on. A receiver without this method may work on such messages in vain.
  groupCreated @3 (partition :UInt32) -> ();
  # After the answer of `subscribeWith`: the subscription had to create the group in this partition too.
}

struct Chunk {
  partition @0 :UInt32;
  batch @1 :Data;                 # a serialised Batch; compressed (see `publish`) only for who accepts it
  published @2 :Int64;
  deliveries @3 :List(Delivery);
  epoch @4 :UInt64;               # that wrote the batch
  redriven @5 :Bool;              # a node made the batch of dead letters: only then do its headers `waybill-original-…` count
  topicId @6 :UInt64;             # as in SubscribeOutcome, which may come later
  epochMark @7 :UInt64;           # tells apart epochs with one number, before and after a restore; 0: none
  # Topic id, partition, epoch, mark and offset name a message for good (docs/internals/delivery.md). 0 in a browse.
}

struct Delivery {
  # One message of the chunk that is now leased to this consumer. Others in the batch are not.
  offset @0 :UInt64;
  position @1 :UInt32;            # its place in `batch`
  attempt @2 :UInt32;             # 1: no delivery of it has failed
  first @3 :Bool;                 # no consumer of the group can have had it. False with attempt 1: it was given back,
                                  # a seek opened it again, or an earlier leader may have sent it. A leader that is deposed and
                                  # does not know it yet may set it after its successor has sent the message
}

interface Subscription {
  ack @0 (partition :UInt32, ranges :List(Range)) -> (outcome :SettleOutcome);
  # The work is done. The answer comes when that is committed: these are never delivered to the group
  # again. 10,000 ranges at most.
  nack @1 (partition :UInt32, offset :UInt64, delayMs :Int64, reason :Text, bury :Bool = false)
      -> (outcome :SettleOutcome);
  # The work failed: counts an attempt; delayMs < 0: as the group's policy says. `bury`: it will never work, so
  # the message is a dead letter at once, whatever attempts are left.
  extend @2 (partition :UInt32, ranges :List(Range), leaseMs :UInt64) -> (outcome :SettleOutcome);
  # The lease runs for so long from now on; 0: the group's lease again. As with the delay of a nack,
  # longer than `delivery.lease-max`: badArgument.
  giveBack @3 (partition :UInt32, ranges :List(Range), attempt :UInt32 = 0) -> (outcome :SettleOutcome);
  # Not worked on: deliver to somebody else, no attempt is counted. `attempt`: that of the deliveries, so that a
  # call that crosses a redelivery does not end the new lease; 0: any.
  setCredit @4 (messages :UInt32, bytes :UInt64) -> ();
  # From now on so much, as in `subscribe`. More than the node gives: an exception, and it stays as it
  # was.
  close @5 () -> ();
  # Gives back all that is held, uncounted; answers when done.
  take @6 () -> (outcome :TakeOutcome);
  # One ready message, whatever the credit, or the word that no partition has one. The message goes to the receiver
  # like any other, perhaps after this answer. One call at a time.
  transact @7 (transaction :Transaction, acks :List(TransactionAck)) -> (outcome :TransactOutcome);
  # As `Session.transact`, and acknowledges these messages exactly if it commits. 10,000 ranges at most, in all. A
  # repeat may go to a later subscription.
}

struct TakeOutcome {
  union {
    ok :group {
      partition @0 :UInt32;
      offset @1 :UInt64;
      ready @2 :UInt64;           # messages that are left in this partition
    }
    none @3 :Void;
    error @4 :Error;
  }
}

struct CloseOutcome {
  union {
    closed @0 :Void;              # now, or before
    notEmpty @1 :Void;
    error @2 :Error;
  }
}

struct AmqpOutcome {
  union {
    ok :group {
      exchanges @0 :List(AmqpExchange);
      queues @1 :List(AmqpQueue);
    }
    error @2 :Error;
  }
}

struct AmqpDefinitionsOutcome {
  union { ok @0 :AmqpDefinitions; error @1 :Error; }
}

struct AmqpDefinitions {
  # Names have at most 255 bytes. `arguments` is an AMQP field table without its length.
  struct Exchange {
    name @0 :Data;
    type @1 :Text;
    durable @2 :Bool;
    autoDelete @3 :Bool;
    internal @4 :Bool;
    arguments @5 :Data;
    vhost @6 :Text = "/";
    policy @7 :Text;              # only in lists: the one that applies
    unroutable @8 :UInt64;        # only in lists: as of `AmqpExchange`
  }
  struct Queue {
    name @0 :Data;
    durable @1 :Bool;
    autoDelete @2 :Bool;
    exclusive @3 :Bool;           # only in lists
    arguments @4 :Data;
    vhost @5 :Text = "/";
    policy @6 :Text;              # only in lists
    topic @7 :Text;               # only in lists
  }
  struct Binding {
    source @0 :Data;
    destination @1 :Data;
    toExchange @2 :Bool;          # else the destination is a queue
    routingKey @3 :Data;
    arguments @4 :Data;
    vhost @5 :Text = "/";
  }
  struct Vhost {
    name @0 :Text;
    defaultQueueType @1 :Text;    # classic, quorum or stream; empty: it stays as it is
  }
  struct Policy {
    name @0 :Text;
    pattern @1 :Text;             # a regular expression
    applyTo @2 :Text = "all";     # or queues, exchanges, classic_queues, quorum_queues, streams
    priority @3 :Int32;
    definition @4 :Data;          # a field table, like `arguments`
    vhost @5 :Text = "/";
    hasRabbitmqRules @6 :Bool;    # only in lists; otherwise it has the rules of 0.2.0
    converts @7 :Bool;            # it must be stored just so, and gets RabbitMQ's rules
    ifNew @8 :Bool;               # refused if a different one has its name; 0.3.0 ignores this
  }
  exchanges @0 :List(Exchange);
  queues @1 :List(Queue);
  bindings @2 :List(Binding);
  vhosts @3 :List(Vhost);
  policies @4 :List(Policy);
  givesRabbitmqRules @5 :Bool;    # only in lists: to the policies that are set now
}

struct AmqpExchange {
  name @0 :Data;                  # empty: the default exchange
  type @1 :Text;
  bindings @2 :UInt32;            # that begin here
  unroutable @3 :UInt64;          # messages that this node has dropped since it started: no queue, and not mandatory
  vhost @4 :Text = "/";
}

struct AmqpQueue {
  name @0 :Data;
  topic @1 :Text;                 # that holds its messages, for the group `queue`
  bindings @2 :UInt32;            # that lead here
  exclusive @3 :Bool;
  autoDelete @4 :Bool;
  arguments @5 :Text;             # for people
  vhost @6 :Text = "/";
  policy @7 :Text;                # the one that applies
}

struct SettleOutcome {
  union {
    ok :group {
      lost @0 :List(Range);       # held by another consumer by now, or unknown: nothing was done
    }
    error @1 :Error;
  }
}

# ---- Streamed calls -----------------------------------------------------------------------------

const streamMarker :UInt16 = 0x5742;

struct StreamFrame {
  # An optional, cheaper form of the four calls that every message needs, with their meaning and their limits. A frame
  # is a message of its own on the RPC connection, between those of rpc.capnp, and takes effect in that order. Each call
  # gets one answer, and nothing follows that. A frame with an unknown target or call closes the connection.
  marker @0 :UInt16;              # streamMarker, where rpc.capnp's Message has its kind
  call @1 :UInt64;                # chosen by the caller, and repeated by the answer
  target @2 :UInt64;              # a `streamTarget`, valid while the caller holds that capability; 0: this is an answer
  union {
    failed @3 :Void;              # an answer in place of an RPC exception: the outcome is unknown
    publish @4 :StreamedBatch;    # to a Producer
    prepare @5 :StreamedBatch;
    confirm @6 :PublishOutcome;   # the answer to both
    deliver @7 :List(Chunk);      # to a Receiver
    delivered @8 :Void;           # its answer
    ack @9 :StreamedAck;          # to a Subscription
    settled @10 :SettleOutcome;   # its answer
  }
}

struct StreamedBatch {
  partition @0 :UInt32;
  number @1 :UInt64;
  previous @2 :UInt64;
  batch @3 :Data;
  routedBy @4 :UInt32;            # the partition count; `partitionsChanged` if the topic has more. 0: not checked
}

struct StreamedAck {
  partition @0 :UInt32;
  ranges @1 :List(Range);
}

# ---- Administration -----------------------------------------------------------------------------

struct TopicInfo {
  name @0 :Text;
  id @1 :UInt64;
  created @2 :Int64;
  partitions @3 :List(PartitionInfo);
  retention @4 :Retention;
  local @5 :Bool;                 # confirmed when the leader alone has it: a failover can lose the last moments
  replicas @6 :UInt32;            # that each partition should have. Fewer in PartitionInfo.replicas: no node was
                                  # there for the others. 0: not known, the topic is older than this field
  backlog @7 :List(GroupBacklog); # of each group, by name
  queue @8 :Data;                 # the AMQP queue that it holds, if that has another name; otherwise empty
  vhost @9 :Data;                 # of that queue
  kafka @10 :KafkaOptions;
  formerName @11 :Text;           # of a deleted topic in the trash; otherwise empty
  earlierCounts @12 :List(UInt32);   # of its partitions, ascending; empty: it has never grown
  historyMs @13 :Int64;           # in effect; 0: it has no history
}

struct KafkaOptions {
  partitioner @0 :UInt8;          # a key's partition is its hash modulo the partitions. 0: FNV-1a, 64 bit;
                                  # 1: the low 31 bits of MurmurHash2 with the seed 0x9747b28c. It never changes
  fetchIgnoresTimes @1 :Bool;     # Kafka's consumers get delayed and expired messages like any others
  configs @2 :List(KafkaConfig);  # all other settings, by Kafka's names. An unknown or invalid one is refused
  form @3 :UInt8;                 # only in answers. 0: as release 0.3.0 has stored them; 1: since cluster version 12
}

struct KafkaConfig {
  name @0 :Text;
  value @1 :Text;
}

struct GroupBacklog {
  # What a group has before it, in all partitions that are led now.
  group @0 :Text;
  waiting @1 :UInt64;             # messages that are ready, and with nobody
  oldest @2 :Int64;               # about when the oldest message was published that is due and not settled; 0: none
  withConsumers @3 :UInt64;
  delayed @4 :UInt64;             # until a time of their own, or their next attempt
  dead @5 :UInt64;                # dead letters held
  consumers @6 :UInt32;
  undecided @7 :UInt64;           # prepared messages
  unexamined @8 :UInt64;          # of `waiting`: the filter has not seen them yet
}

struct Retention {
  # How long messages stay, beside "until every group has settled them". 0: off, as for a new topic;
  # negative: leave as it is.
  keepMs @0 :Int64 = -1;          # so long they stay although every group has settled them
  ageMs @1 :Int64 = -1;           # after so long they go, read or not
  bytes @2 :Int64 = -1;           # with so much published behind them, in a partition, they go, read or not
  trashMs @3 :Int64 = -1;         # so long the trash keeps what is discarded. The largest number, or negative in an
                                  # answer: as the nodes' `trash.keep` says
}

struct CompactionInfo {
  horizon @0 :UInt64;       # earlier offsets are compacted
  carried @1 :UInt64;       # messages that remain below the horizon
  bytes @2 :UInt64;         # of those
  removed @3 :UInt64;       # ever
  waitsFor @4 :Text;        # what keeps it from the log's end; empty: nothing
}

struct CompactionBooks {
  covered @0 :UInt64;       # the sum of the others
  carried @1 :UInt64;
  superseded @2 :UInt64;
  tombstones @3 :UInt64;    # whose time was over
  invisible @4 :UInt64;     # rolled back, redriven to one group, or released before
  released @5 :UInt64;      # were carried until retention took them
}

struct PartitionInfo {
  number @0 :UInt32;
  state @1 :Text;                 # "leading", "recovering", "offline"
  detail @2 :Text;                # offline, or `waiting`: why, and what to do
  leader @3 :Text;                # the node's name
  epoch @4 :UInt64;
  firstOffset @5 :UInt64;         # the oldest message that is held
  nextOffset @6 :UInt64;
  commit @7 :Position;
  groups @8 :UInt32;
  heldMessages @9 :UInt64;
  inSync @10 :List(Text);         # nodes whose replicas have all that is committed
  replicas @11 :List(Text);       # nodes that should have one, the preferred leader first
  minInSync @12 :UInt32;          # with fewer in sync nothing is confirmed
  longestWaitMs @13 :UInt64;      # so old a message will be when the time comes that it waits for, the most of
                                  # those that wait: a shorter `ageMs` takes it before
  waiting @14 :Bool;              # it is led, and confirms nothing now: `detail` says which nodes it waits for, since
                                  # when, and what to do
  transactions @15 :TransactionTotals;
  compaction @16 :CompactionInfo;
  history @17 :HistoryInfo;
}

struct HistoryInfo {
  # Settled messages that only a seek or a Kafka fetch brings.
  messages @0 :UInt64;
  bytes @1 :UInt64;
  since @2 :Int64;                # about when the oldest was published; 0: there is none
  cut @3 :Bool;                   # it would reach further if the disks had more space
}

struct TopicsOutcome {
  union {
    ok @0 :List(TopicInfo);
    error @1 :Error;
  }
}
struct TopicOutcome {
  union {
    ok @0 :TopicInfo;
    error @1 :Error;
  }
}

struct Policy {
  # Zero (for spans and counts) or negative (for factor and jitter): leave as it is.
  leaseMs @0 :UInt64;
  attemptsMax @1 :UInt32;
  delayMs @2 :Int64 = -1;         # negative: leave as it is
  factor @3 :Float64 = -1;
  delayMaxMs @4 :Int64 = -1;
  jitter @5 :Float64 = -1;
  ordered @6 :Int8 = -1;          # 1: one message of each key at a time, in order, and a key's messages to one
                                  # consumer; 0: not; negative: leave as it is
  hasFilter @7 :Bool;             # false: leave it as it is. Set this and all below with `configureGroup`
  filter @8 :Text;                # only messages that match are delivered (docs/filters.md); empty: all
  expiresMs @9 :Int64 = -1;       # the group is deleted after so long without a consumer; 0: never
  maxLength @10 :Int64 = -1;      # of the messages that wait in a partition; 2^63 - 1: none. In answers, negative: none
  maxBytes @11 :Int64 = -1;       # of their bodies; likewise
  overflow @12 :Int8 = -1;        # 0: refuse; 1: the oldest become dead letters; 2: refuse, and AMQP's become dead letters
  priorities @13 :Int32 = -1;     # the highest priority that counts, at most 255; 0: none
  singleActive @14 :Int8 = -1;    # 1: only one consumer at a time gets messages
  failForMs @15 :Int64 = -1;      # after `attemptsMax`, a message is retried each second until it has failed so long
  kind @16 :Int8 = -1;            # 0: consumers settle leases; 1: they commit offsets, over Kafka's protocol
  further @17 :List(KafkaConfig); # later settings by name, such as `claims_nothing`: "true". Set them with `setGroupSettings`
}

struct GroupInfo {
  name @0 :Text;
  policy @1 :Policy;
  partitions @2 :List(GroupPartitionInfo);
}

struct GroupPartitionInfo {
  partition @0 :UInt32;
  start @1 :UInt64;
  floor @2 :UInt64;
  ready @3 :UInt64;
  leased @4 :UInt64;
  delayed @5 :UInt64;
  acked @6 :UInt64;
  dead @7 :UInt64;                # dead letters held
  consumers @8 :UInt32;
  settledRanges @9 :UInt32;
  behind @10 :UInt64;             # of `ready`: behind another of their key (an ordered group)
  droppedUnread @11 :UInt64;      # by the topic's retention, ever
  droppedSeen @12 :UInt64;        # of them: those that a person knows of (sawDropped)
  skipped @13 :UInt64;            # by seeks, unread, and back when the group seeks back
  skippedUntil @14 :Int64;        # the first of them no more from then on; 0: none
  filtered @15 :UInt64;           # settled because they did not match the filter, ever
  undecided @16 :UInt64;          # prepared messages: neither ready, leased nor delayed
  rolledBack @17 :UInt64;         # ever
  unexamined @18 :UInt64;         # of `ready`: the filter has not seen them yet
  committed @19 :Int64 = -1;      # the offset at which Kafka's consumers continue; negative: none
  skippedEver @20 :UInt64;        # by seeks and purges, also those that have come back
  reopened @21 :UInt64;           # no longer settled after seeks backwards, ever
}

struct GroupsOutcome {
  union {
    ok @0 :List(GroupInfo);
    error @1 :Error;
  }
}

struct SeekTarget {
  union {
    earliest @0 :Void;
    latest @1 :Void;              # behind the last message that is committed
    offset @2 :UInt64;
    time @3 :Int64;               # the first message that the node took at this time or later
    onlyLook @4 :SeekTarget;      # nothing changes: the answer says what a seek there would do. A node that
                                  # does not know this refuses it
  }
}

struct SeekOutcome {
  union {
    ok :group {
      offset @0 :UInt64;          # where that is
      skipped @1 :UInt64;         # messages
      reopened @2 :UInt64;
      backUntil @4 :Int64;        # what was skipped comes back when the group seeks back until then; 0: never
    }
    error @3 :Error;
  }
}

struct ExplainOutcome {
  union {
    ok @0 :List(Finding);         # by partition
    error @1 :Error;
  }
}

struct Finding {
  partition @0 :UInt32;
  cause @1 :Text;                 # "nothing" (is stuck), "no-leader", "waits-for-replicas", "no-consumer",
                                  # "consumers-hold" (and settle nothing), "fails" (with one reason, again and again),
                                  # "behind-key", "waits-for-time", "held-back" (by a limit), "slow",
                                  # "waits-for-transaction" (of the message `first`)
  says @2 :Text;                  # sentences for people, with names and reasons as clients gave them
  command @3 :Text;               # of `waybill`, that helps or tells more; empty: none
  messages @4 :UInt64;            # that it is about
  hasFirst @5 :Bool;
  first @6 :UInt64;               # the offset of the first of them
  since @7 :Int64;                # 0: not known
  consumers @8 :List(HoldingConsumer);  # that it is about, 10 at most
}

struct HoldingConsumer {
  name @0 :Text;
  held @1 :UInt64;                # messages in hand; without any the next three are 0
  first @2 :UInt64;               # the offset of the first of them
  since @3 :Int64;                # when it got the one that it has had longest
  until @4 :Int64;                # when the first of its leases ends
  settled @5 :Int64;              # when it last settled something; 0: never
  silent @6 :Bool;                # a lease of it ran out, and it has answered nothing since
}

struct PurgeOutcome {
  union {
    ok :group {
      before @0 :UInt64;          # as it was asked for, or the end of the partition's log
      groups @1 :List(PurgedGroup);
    }
    error @2 :Error;
  }
}

struct PurgedGroup {
  group @0 :Text;                 # "": the partition has none, and they were nobody's
  messages @1 :UInt64;            # that it had not settled, and that went
  skipped @2 :UInt64;             # that seeks had skipped, and that do not come back any more
  inHand @3 :UInt64;              # that stay, with consumers
}

struct DeadLetterInfo {
  partition @0 :UInt32;
  offset @1 :UInt64;
  attempts @2 :UInt32;
  why @3 :Text;                   # "nack", "lease-expired", "disconnected", "leader-changed", "expired", "filter",
                                  # "overflow"
  reason @4 :Text;
  consumer @5 :Text;
  firstDelivered @6 :Int64;
  published @7 :Int64;
  died @8 :Int64;
  message @9 :Data;               # a serialised Message; empty unless asked for
  bytes @10 :UInt32;              # of that message
  transfer @11 :Text;             # "" (none), "under-way" or "in-doubt"
  transferTo @12 :Text;           # "topic/partition"
  transferWhy @13 :Text;          # in doubt: why
  key @14 :Data;                  # of that message, where its bytes were not asked for
}

struct DeadLettersOutcome {
  union {
    ok :group {
      letters @0 :List(DeadLetterInfo);
      next @1 :UInt64;
      more @2 :Bool;
    }
    error @3 :Error;
  }
}

struct LeftLetter {
  offset @0 :UInt64;
  error @1 :Error;
}

struct RedriveOutcome {
  union {
    ok :group {
      removed @0 :List(UInt64);   # the dead letters that were redriven or purged
      offsets @1 :List(UInt64);   # redriven: the new offsets, in the same order
      partitions @3 :List(UInt32);  # transferred: the target's partitions that these are in
      left @4 :List(LeftLetter);  # those that stay, and why
    }
    error @2 :Error;
  }
}

struct AuditOutcome {
  union {
    ok @0 :PartitionBooks;
    error @1 :Error;
    underWay :group {
      number @2 :UInt64;
      next @3 :UInt64;            # the entry that is read next
      last @4 :UInt64;            # the last one to be read; 0: not known yet
    }
  }
}

struct PartitionBooks {
  partition @0 :UInt32;
  confirmed @1 :UInt64;           # counted when committed
  live @2 :UInt64;                # counted in the store, by reading it
  dropped @3 :UInt64;             # counted when dropped
  balances @4 :Bool;              # confirmed = live + dropped, no fault, and all groups balance
  faults @5 :List(Text);          # entries missing or damaged, each by name
  groups @6 :List(GroupBooks);
  entries @7 :UInt64;             # read and checked
  at @8 :Position;                # where the log stood
  confirmedSum @9 :UInt64;        # = liveSum + droppedSum, modulo 2^64: see GroupSums
  liveSum @10 :UInt64;
  droppedSum @11 :UInt64;
  nextOffset @12 :UInt64;
  epochs @13 :List(WrittenEpoch); # whose leaders have written messages, ascending; the newest 1,000 at most
  notCompared @14 :Text;          # of a follower's: why its groups' books were not held against its leader's
  transactions @15 :TransactionTotals;
  transactionSums @16 :TransactionTotals;  # as in GroupSums
  compaction @17 :CompactionBooks;
}

struct EdgesOutcome {
  union {
    ok @0 :List(NodeEdges);
    error @1 :Error;
  }
}

struct NodeEdges {
  node @0 :Text;
  whyUnknown @1 :Text;            # not empty: the node gave no counts
  since @2 :Int64;                # its start
  gateways @3 :List(GatewayCounts);
  dropped @4 :List(DropCount);
  restored @5 :List(DropCount);   # from the trash through this node, whichever node had dropped them
}

struct GatewayCounts {
  protocol @0 :Text;              # native, amqp, http
  confirmed @1 :UInt64;           # + fanout + unconfirmed = stored + unroutable + returned + queueDeleted;
                                  # what the right side lacks is missing
  fanout @2 :UInt64;              # for each queue beyond the first that a confirmed message went to
  unconfirmed @3 :UInt64;         # taken for stored, with no confirm to a client
  stored @4 :UInt64;              # in the batches that partitions reported as committed
  unroutable @5 :UInt64;
  returned @6 :UInt64;            # unroutable, and sent back to the publisher
  queueDeleted @7 :UInt64;        # while the message was on its way
}

struct DropCount {
  reason @0 :Text;                # unroutable, returned, expired, retention, skipped, purged, dead-letters-purged,
                                  # group-deleted, queue-deleted, topic-deleted
  messages @1 :UInt64;
}

struct WrittenEpoch {
  epoch @0 :UInt64;
  firstOffset @1 :UInt64;         # its messages lie from here to the next one's first
}

struct GroupBooks {
  group @0 :Text;
  arrived @1 :UInt64;             # + reopened = acked + ready + leased + delayed + dead + redriven + purged
                                  # + forOthers + skipped + droppedUnread + filtered + undecided + rolledBack
  acked @2 :UInt64;
  ready @3 :UInt64;               # counted from the store
  leased @4 :UInt64;
  delayed @5 :UInt64;
  dead @6 :UInt64;                # counted from the dead-letter store
  redriven @7 :UInt64;
  purged @8 :UInt64;
  forOthers @9 :UInt64;
  balances @10 :Bool;
  expired @11 :UInt64;            # of all that ever became dead letters: those whose time ran out
  skipped @12 :UInt64;            # settled by seeks forwards
  reopened @13 :UInt64;           # no longer settled after seeks backwards
  droppedUnread @14 :UInt64;      # settled because the topic's retention took them
  sums @15 :GroupSums;            # they add up as the counts do
  filtered @16 :UInt64;
  undecided @17 :UInt64;
  rolledBack @18 :UInt64;
  overflowed @19 :UInt64;         # of all that ever became dead letters: those beyond the length limit
  held @20 :UInt64;               # of `leased` and `ready`: a transaction holds their acks
  compacted @21 :UInt64;
}

struct GroupSums {
  # Which messages a term counts, as a sum of hashes of their offsets, modulo 2^64: so the books say that
  # they are the same messages, and not only as many. All 0 in a partition that is older than sums are.
  arrived @0 :UInt64;
  acked @1 :UInt64;
  ready @2 :UInt64;
  leased @3 :UInt64;
  delayed @4 :UInt64;
  dead @5 :UInt64;
  redriven @6 :UInt64;
  purged @7 :UInt64;
  forOthers @8 :UInt64;
  skipped @9 :UInt64;
  reopened @10 :UInt64;
  droppedUnread @11 :UInt64;
  filtered @12 :UInt64;
  undecided @13 :UInt64;
  rolledBack @14 :UInt64;
  compacted @15 :UInt64;
}

struct VerifyOutcome {
  union {
    inLog @0 :Void;               # exactly this message is in the log
    dropped @1 :Void;             # its place was dropped after every group had settled it, or
                                  # retention had taken it unread
    different @2 :Text;           # another entry is there: the receipt is not of this log
    unknown @3 :Text;             # never seen here, or not known any more
    lost @6 :Text;                # it was in the log, and its entry cannot be read any more
    error @4 :Error;
  }
  replicas @5 :List(ReplicaVerdict);  # what each of them says, the leader's first. A receipt is in the log,
                                  # or was dropped, only if none contradicts it
  transaction @7 :TransactionState;
  compaction @8 :UInt8;     # 0 it has not reached the message, 1 carried, 2 superseded
}

struct ReplicaVerdict {
  node @0 :Text;
  verdict @1 :Verdict;
  detail @2 :Text;
  enum Verdict {
    unreachable @0;               # it did not answer
    inLog @1;
    dropped @2;
    different @3;
    unknown @4;                   # nobody remembers, or can tell
    behind @5;                    # it has not got so far yet
    lost @6;                      # it had the message, and cannot read it any more
  }
}

struct NodeStats {
  process @0 :UInt64;             # the id that the node's system gave the process
  machine @1 :Text;               # the random id of this boot of the node's system, where it has one
                                  # (Linux: boot_id): the caller's own means that both share a machine
  started @2 :Int64;
  cpuUserUs @3 :UInt64;           # processor time of all threads, in microseconds
  cpuSystemUs @4 :UInt64;
  memoryBytes @5 :UInt64;         # resident now; 0: not known
  memoryPeakBytes @6 :UInt64;     # the most since the start, or since a call that reset it
  syncs @7 :UInt64;               # calls of fdatasync and fsync by the store: journal, small store,
                                  # tables, directories
}

struct Alarm {
  name @0 :Text;                  # stable: "disk-full", "limit-near", …
  subject @1 :Text;               # what it is about: a partition, a group, a limit's key
  level @2 :Text;                 # "notice", "warning", "critical"
  detail @3 :Text;                # a sentence for people: what is so, or why it is over
  advice @4 :Text;                # a sentence for people: what to do
  since @5 :Int64;                # when it was raised
  at @6 :Int64;                   # when this was told
  raised @7 :Bool;                # false: it is over
  number @8 :UInt64;              # of this news
}

struct AlarmsOutcome {
  union {
    ok :group {
      started @0 :Int64;          # the node's process, whose numbers these are
      last @1 :UInt64;            # the number of its last news
      raised @2 :List(Alarm);     # all that stand, the longest first
      unlisted @3 :UInt64;        # that stand beyond 2,000
      changes @4 :List(Alarm);    # the news since, in order
      missed @5 :UInt64;          # news that are not remembered any more
    }
    error @6 :Error;
  }
}

struct StopOutcome {
  union {
    ok :group {
      canStop @0 :Bool;
      text @1 :Text;              # lines for people
      isFinal @2 :Bool;           # it cannot, and waiting does not help
    }
    error @3 :Error;
  }
}

struct NodeInfo {
  name @0 :Text;
  clients @1 :Text;               # HOST:PORT, where clients connect; "": the coordinator does not know the node now
  actors @2 :Text;                # HOST:PORT, where other nodes connect
  rack @3 :Text;
  started @4 :Int64;
  reachable @5 :Bool;             # from the node that answers
  release @6 :Text;               # such as "0.3.0"; "": not known
  clusterVersion @7 :UInt32;      # as far as that node knows; 0: not known
  format @8 :UInt32;              # of its data directory; 0: not known
  clusterVersionMax @9 :UInt32;   # the highest that its release can run; 0: not known
  membership @10 :Text;           # "active", "draining" or "removed"
}

struct NodesOutcome {
  union {
    ok @0 :List(NodeInfo);
    error @1 :Error;
  }
}

struct ForceLeaderOutcome {
  union {
    ok :group {
      epoch @0 :UInt64;           # that it leads
      lastIndex @1 :UInt64;       # where its log ended: all behind it is gone
      committed @2 :Position;     # the least that was committed before
      hasCommitted @3 :Bool;      # its log has that entry, and so all up to it
      nextOffset @5 :UInt64;      # behind its last message: what was confirmed from there on is gone
    }
    error @4 :Error;
  }
}

struct NewName {
  topic @0 :Text;                 # its name until now, or its id in decimal
  name @1 :Text;
}

struct AdoptOutcome {
  union {
    ok :group {
      topics @0 :List(AdoptedTopic);
      silent @1 :List(Text);      # nodes that did not say which copies they have
      plan @3 :UInt64;            # a number for all of this
      isOther @4 :Bool;           # than the one that was shown: nothing was done
    }
    error @2 :Error;
  }
}

struct AdoptedTopic {
  id @0 :UInt64;
  was @1 :Text;                   # its name until now; empty: nobody knows it
  name @2 :Text;
  hindrance @3 :Text;             # why it is not taken in; empty: it is, or would be
  partitions @4 :List(AdoptedPartition);
  wasDeleted @5 :Bool;            # as some node remembers: what is left of it ends
}

struct AdoptedPartition {
  number @0 :UInt32;
  leader @1 :Text;                # the node; empty: none has a sound copy
  replicas @2 :List(Text);        # nodes, the leader's first
  nextOffset @3 :UInt64;          # behind the last message of that copy
  found @4 :UInt32;               # sound copies
  mayLack @5 :Bool;               # the copies that were not found may have more that was confirmed
}

struct NodeStatsOutcome {
  union {
    ok @0 :NodeStats;
    error @1 :Error;
  }
}

struct MessageStory {
  offset @0 :UInt64;
  isThere @1 :Bool;               # else its entry was dropped, and of what follows only the steps since
                                  # `toldFrom`, and the groups, say something
  entry @2 :Position;
  producer @3 :Text;              # empty: it came by a redrive
  number @4 :UInt64;              # the producer's, of the batch that it came in
  place @5 :UInt32;               # in that batch, of
  messages @6 :UInt32;            # so many
  bytes @7 :UInt32;               # of key, headers and body
  key @8 :Data;
  cameFrom @9 :Text;              # the dead letter that it was before, "topic/partition/offset"
  steps @10 :List(StoryStep);     # by time
  groups @11 :List(Standing);     # now
  toldFrom @12 :Int64;            # the log tells nothing from before; 0: it tells all
  toldUntil @13 :Int64;           # there was no time to read on; 0: all was read
  transaction @14 :TransactionState;
  transactionGroup @15 :Text;     # empty: it was not prepared, or its entry was dropped
  transactionId @16 :Data;
}

struct StoryStep {
  # Something that happened to a message. What is not told is empty or 0.
  at @0 :Int64;
  what @1 :Text;                  # "received" (from the producer `who`), "came-back" (redriven: the dead letter
                                  # `id`), "stored" (on the disk of the node `who`), "committed",
                                  # "leader-changed" (to `epoch`: what the leader before had not written is not
                                  # told), "group-created", "left-out" (until `until` not everything is told),
                                  # "begun" (a delivery of which no more is told), "delivered", "given-back",
                                  # "failed" (not delivered again before `until`), "acked", "skipped" (by a seek;
                                  # with the reason "purged" by a purge),
                                  # "dropped-unread" (by retention), "dead", "went-back" (the group, by a seek),
                                  # "redriven" (as `id`), "purged", "transfer-begun" (to the partition `id`),
                                  # "transferred" (as `id`), "transfer-ended" (it did not go), "transfer-doubted",
                                  # "group-removed", "filtered", "prepared", "released" (its transaction was
                                  # committed), "rolled-back" (with the reason "retention", or by a decision)
  group @2 :Text;                 # empty: it concerns the message as such
  who @3 :Text;                   # the producer, the node or the consumer
  attempt @4 :UInt32;
  why @5 :Text;                   # "failed" and "dead": as in DeadLetterInfo
  reason @6 :Text;
  until @7 :Int64;
  id @8 :Text;
  entry @9 :UInt64;               # the index of the entry that tells it; 0: it is not written yet
  epoch @10 :UInt64;              # of that entry
}

struct Standing {
  group @0 :Text;
  now @1 :Text;                   # "ready", "out" (with a consumer), "delayed", "dead-letter", "settled"
}

struct TraceOutcome {
  union {
    ok @0 :MessageStory;
    error @1 :Error;
  }
}

struct FindMessagesOutcome {
  union {
    ok :group {
      offsets @0 :List(UInt64);   # descending
      others @1 :UInt64;          # older ones
      reached @4 :UInt64;         # there was no time to look at entries before it; 0: all were looked at
      toldFrom @2 :Int64;         # when that one was written
    }
    error @3 :Error;
  }
}

struct BrowseWish {
  # Where a look at a partition begins, and what it shows.
  from :union {
    offset @0 :UInt64;            # this message, and those behind it
    time @1 :Int64;               # from the first one that the node took then or later
    before @2 :UInt64;            # backwards, from the last one before this offset
  }
  only :union {
    all @3 :Void;
    key @4 :Data;                 # messages with exactly this key
  }
  messagesMax @5 :UInt32 = 1000;  # that are shown; 1,000 at the most
  bytesMax @6 :UInt32 = 1048576;  # that are looked at; 1 MiB at the most, but a whole message always
  onlyPlaces @7 :Bool;            # where they lie and when they were published: chunks without batches
  acceptsCompressed @8 :Bool;     # as in `subscribe`
  withGroups @9 :Bool;            # also how each group stands to the first message that is shown
  acceptsUncommitted @10 :Bool;   # else rolled-back messages are omitted, and `end` is the first undecided one
}

struct BrowseOutcome {
  union {
    ok :group {
      chunks @0 :List(Chunk);     # ascending. Nothing was delivered: `attempt` is 0
      first @1 :UInt64;           # what lies in [first, next) was looked at, and nothing else: go on at `next`,
      next @2 :UInt64;            # or backwards before `first`
      end @3 :UInt64;             # behind the last message that is committed
      gone @4 :List(Range);       # of what was looked at: no longer in the log
      maybeUnread @5 :Bool;       # there is no group, or a retention, so that messages may have gone that a group
                                  # had not settled; else every group had settled what is gone
      settled @6 :List(Range);    # of what was looked at: settled by every group
      groups @7 :List(Standing);  # if asked for
      undecided @9 :List(Range);  # of what was looked at: prepared, and not decided yet
      rolledBack @10 :List(Range);
      unknown @11 :List(Range);   # prepared, and the outcome is not remembered any more
      filterErrors @12 :List(FilterError);  # ascending
      entries @13 :List(Position);  # the entry of each chunk
      discarded @14 :List(Discarded);  # of what was looked at
    }
    error @8 :Error;
  }
}

struct Discarded {
  # Messages that a group has lost unacknowledged, as far as the leader remembers.
  group @0 :Text;                 # empty: no group had them
  cause @1 :Text;                 # as in TrashItem, or dead-letter
  messages @2 :List(Range);
}

struct FilterError {
  # A message that is shown because the filter cannot be evaluated for it.
  offset @0 :UInt64;
  reason @1 :Text;
}

struct LogOutcome {
  union {
    ok @0 :LogSlice;
    error @1 :Error;
  }
}

struct LogSlice {
  entries @0 :Data;           # each as on disk, after its length (docs/internals/archive.md)
  count @1 :UInt32;
  end @2 :Position;           # the last entry; the commit, if all up to it were dropped; index 0: nothing new
  nextOffset @3 :UInt64;      # at `end`
  stamped @4 :Int64;          # likewise
  commit @5 :UInt64;          # the leader's commit index
  diverged @6 :Text;          # not empty: the log does not contain `after`
}

struct StateOutcome {
  union {
    ok @0 :StateSlice;
    error @1 :Error;
  }
}

struct StateSlice {
  snapshot @0 :UInt64;        # names the checkpoint in further calls
  checkpointBytes @1 :UInt64; # of the whole checkpoint; 0: there is no newer one
  checkpoint @2 :Data;        # its next part
  letters @3 :Data;           # dead letters, with or after the checkpoint's last part
  letterCount @4 :UInt32;
  last @5 :Bool;
}

struct CatalogOutcome {
  union {
    ok @0 :Data;
    error @1 :Error;
  }
}

struct BackupsOutcome {
  union {
    ok @0 :List(Backup);
    error @1 :Error;
  }
}

struct Backup {
  name @0 :Text;
  standby @1 :Bool;
  since @2 :Int64;            # its first note
  noted @3 :Int64;            # its newest note
  reached @4 :Int64;          # it has all that was committed before; 0: it has never been complete
  lateAfterMs @5 :UInt64;
  late @6 :Bool;
  location @7 :Text;
  diverged @8 :Text;
  divergedAt @9 :Int64;
}

# ---- Clients ------------------------------------------------------------------------------------

struct ConnectionsOutcome {
  union {
    ok :group {
      connections @0 :List(Connection);
      missing @1 :List(Text);     # nodes that have not answered
      truncated @2 :Bool;         # a node has more than 2,000
    }
    error @3 :Error;
  }
}

struct Connection {
  node @0 :Text;
  id @1 :UInt64;                  # unique on its node until that restarts
  protocol @2 :Text;
  user @3 :Text;
  login @4 :Text;
  address @5 :Text;               # "": a Unix socket
  client @6 :Text;
  tls @7 :Bool;
  opened @8 :Int64;
  consumers @9 :UInt64;
  port @10 :UInt32;
  name @11 :Text;                 # AMQP's connection_name
  vhost @12 :Text;
  channels @13 :UInt32;
  blocked @14 :Bool;
  closable @15 :Bool;
  hasTraffic @16 :Bool;           # false: it is not counted
  traffic @17 :ConnectionTraffic;
}

struct ConnectionTraffic {
  receivedBytes @0 :UInt64;
  sentBytes @1 :UInt64;
  receiveRate @2 :Float64;        # bytes a second
  sendRate @3 :Float64;
}

struct GroupMembersOutcome {
  union {
    ok :group {
      state @0 :Text;             # Kafka's word; "": no node lists a member
      members @1 :List(GroupMember);
    }
    error @2 :Error;
  }
}

struct KafkaIdsOutcome {
  union {
    ok :group {
      ids @0 :List(Text);
    }
    error @1 :Error;
  }
}

struct GroupMember {
  id @0 :Text;
  clientId @1 :Text;
  user @2 :Text;                  # only for administrators
  address @3 :Text;               # likewise
  partitions @4 :List(UInt32);
}

# ---- The trash ----------------------------------------------------------------------------------

struct TrashOutcome {
  union {
    ok :group {
      items @0 :List(TrashItem);            # the newest first
      missing @1 :List(UnlistedPartition);  # whose items are not known now
      cut @2 :Bool;                         # only the newest 10,000 are listed
      unclaimed @3 :List(UnclaimedBacklog);
      outlook @5 :TrashOutlook;
    }
    error @4 :Error;
  }
}

struct TrashOutlook {
  # What the trash would do with a topic, or with a part of it, that was discarded now.
  known @0 :Bool;                 # false: there is no such topic, or the list is of all topics
  keepMs @1 :Int64;               # in effect; 0: the topic has no trash
  keepsEmptyGroups @2 :Bool;      # false until an upgrade from release 0.3.0 is finalized
  counted @3 :Bool;               # every leader has answered; else what follows is a part
  messages @4 :UInt64;            # that the deleted topic would be listed with
  deadLetters @5 :UInt64;
  empty @6 :Bool;                 # it has neither, no trash and no history
  tooLarge @7 :Bool;              # the whole topic exceeds trash.bytes-max
  shortNode @8 :Text;             # a leader's node that is short of disk space
}

struct TrashItem {
  kind @0 :Text;                  # topic, queue, group, messages or dead-letters
  topic @1 :Text;                 # of a deleted topic: the name that it had
  number @2 :UInt64;              # of a deleted topic: its id
  partition @3 :Int64 = -1;       # negative: it is a deleted topic or queue
  group @4 :Text;
  queue @5 :Text;                 # of a deleted queue, for people
  vhost @6 :Text;
  cause @7 :Text;
  by @8 :Text;                    # the user or the setting
  messages @9 :UInt64;
  deadLetters @10 :UInt64;
  bytes @11 :UInt64;              # an estimate
  discarded @12 :Int64;
  keptUntil @13 :Int64;           # it goes sooner if disk space is short
}

struct UnclaimedBacklog {
  # Messages that every group has started behind. They are not discarded, and wait for a group.
  topic @0 :Text;
  partition @1 :UInt32;
  messages @2 :UInt64;
}

struct UnlistedPartition {
  topic @0 :Text;
  partition @1 :UInt32;
  detail @2 :Text;
}

struct RestoreOutcome {
  union {
    ok :group {
      topic @0 :Text;             # that has the messages now
      messages @1 :UInt64;
      deadLetters @2 :UInt64;
      mayRepeat @3 :Bool;         # some of the messages may have been acknowledged before
      forAllGroups @4 :Bool;      # they return as new messages, which every group gets
      more @5 :Bool;
      next @6 :UInt64;
      missing @8 :List(Text);     # what has not come back, and why: a sentence each
    }
    error @7 :Error;
  }
}

struct EmptyTrashOutcome {
  union {
    ok :group {
      items @0 :UInt64;
      messages @1 :UInt64;        # with dead letters
    }
    error @2 :Error;
  }
}
