// The table of alarms. Every new alarm needs a line here.
#include "actors/rules/alarms/alarms.hpp"

#include <algorithm>
#include <array>

namespace waybill {

namespace {

using enum alarm_kind::lasts;

constexpr std::array kinds{
    alarm_kind{"limit-near",
               "Something of the node is beyond four fifths of its limit (a least amount: below "
               "five quarters), until it is below seven tenths again.",
               "Make room, or raise the limit in the configuration, before it is reached."},
    alarm_kind{
        "disk-full",
        "Less than storage.disk-free-min is free, or the store has found no room: publishing "
        "is refused, and no dead letters are made, until there is more.",
        "Let groups acknowledge what they hold, or use `waybill topic purge`, `waybill dlq "
        "purge` or `waybill topic delete`: the space comes back within a minute, except for "
        "what a topic's --keep holds (`waybill topic list` shows which topics hold most). Or "
        "free other space on the disk of node.data-dir."},
    alarm_kind{
        "data-in-memory",
        "The data directory lies on tmpfs or ramfs, where a sync keeps nothing: a restart of "
        "the machine loses confirmed messages.",
        "Nothing, for a trial or a test. Otherwise stop the node, and move node.data-dir to "
        "a disk."},
    alarm_kind{"memory-full",
               "Messages that wait for their receipts fill their share of memory.bytes-max: "
               "publishers are held back, until none has been for three seconds.",
               "Look for a partition that waits for replicas (`waybill cluster status`) or for a "
               "slow disk; if there is none, raise memory.bytes-max."},
    alarm_kind{"storage-failed", "The store failed, and the node stops.",
               "Look after the disk, and start the node again: it begins with what is really on "
               "it."},
    alarm_kind{"actor-restarted", "A part of the node ended and was started again.",
               "Nothing, if it was once: the reason stands in the node's log.", event},
    alarm_kind{"leader-restarted", "A partition's leader ended, and another one began.",
               "Nothing, if it was once: the reason stands in the node's log.", event},
    alarm_kind{"extension-restarted", "An extension ended and was started again.",
               "Look for the reason in the node's log, and repair the extension.", event},
    alarm_kind{"restarts-often",
               "One part of the node was started again more often than supervision.restarts-alarm "
               "within supervision.restarts-within, until so many do not lie within it any more.",
               "Look for the reason in the node's log: beyond supervision.restarts-max its parent "
               "ends as well, and in the end the node."},
    alarm_kind{"partition-offline",
               "A partition cannot be served, or in a cluster has had no leader for twice "
               "coordinator.session-timeout, until its leader begins.",
               "Do what its words say; `waybill topic describe` shows how it stands."},
    alarm_kind{
        "partition-waits",
        "A partition confirms nothing, for too few of its replicas answer, until it confirms "
        "again.",
        "Bring the nodes back that it names; if they cannot come, `waybill partition move` gives "
        "the partition replicas on others."},
    alarm_kind{
        "under-replicated",
        "A partition has had fewer replicas in sync than it should have, or was asked for, for "
        "the time that a replica may lag, until all are again.",
        "Look which node is away (`waybill cluster status`), and start it; if it does not come "
        "back, move its replicas. Where a partition has fewer than were asked for, `waybill "
        "rebalance` brings the others."},
    alarm_kind{
        "set-at-minimum",
        "A partition has no more replicas in sync than it takes to confirm anything, until "
        "there are more.",
        "Bring a further replica back before one more node fails: the partition would wait."},
    alarm_kind{"replica-differs",
               "A replica knows an entry as committed that its leader has not got.",
               "Keep both data directories as they are: one of the two has lost messages."},
    alarm_kind{"copy-renewed",
               "A node's copy of a partition was damaged or had lost entries, and is begun anew "
               "from its leader.",
               "Look after that node's disk.", event},
    alarm_kind{
        "clock-skew", "The clocks of two nodes differ by more than two seconds.",
        "Let both follow a time server: a new leader's clock decides about messages' times."},
    alarm_kind{
        "peer-refused",
        "Two nodes speak versions that do not go together, one does not take the other's "
        "certificate or has it banned, or another node answers where one was looked for, until "
        "they understand each other.",
        "Run versions of Waybill on all nodes that go together, and give each node a node.id, a "
        "node.actor-listen and a certificate of its own."},
    alarm_kind{"link-refused",
               "A connection between nodes was closed, or has to wait: what came was no node's, "
               "went beyond a limit of the group `links`, or needs more files than the process "
               "may open.",
               "Look at what the words name; keep all but the cluster's nodes away from "
               "node.actor-listen.",
               event},
    alarm_kind{"leader-forced",
               "A person has made a replica the leader that was not in sync: what was confirmed "
               "without it is lost.",
               "Run `waybill verify` with the receipts that matter, and have lost messages sent "
               "again.",
               event},
    alarm_kind{
        "messages-lost",
        "A copy gave up messages that the partition's log has not got any more, after a "
        "change of leader (of a topic that is `local`), a leader that was forced, or damage; "
        "or the only copy of a partition lacks messages. It stands until a person removes the "
        "list of them.",
        "Have those sent again that matter: the file that is named has their receipts, or "
        "says of which offsets there are none. Then remove that file, or move it away: this "
        "alarm stands as long as it is there."},
    alarm_kind{"coordinator-damaged", "A record of the cluster's facts cannot be read.",
               "Bring the data directory back from a copy; its topic is not served meanwhile."},
    alarm_kind{
        "coordinator-lost",
        "None of the ZooKeeper servers has answered for coordinator.session-timeout, or they "
        "refuse access, until they answer again.",
        "Look after the ZooKeeper servers and the way to them, and compare the node's "
        "coordinator settings with those of the others: what leads goes on meanwhile, but "
        "nobody is elected and no topic is made."},
    alarm_kind{
        "unknown-copy", "The store has a copy of a topic that the coordinator lacks.",
        "Put ZooKeeper's data back if they were lost, or start all nodes and take the copies in "
        "again with `waybill cluster adopt`: nothing of them is deleted."},
    alarm_kind{"message-missing", "A message that is not settled is not in the store.",
               "Run `waybill audit` of its topic, and keep the data directory as it is."},
    alarm_kind{
        "unread-dropped",
        "A topic's retention drops what a group has not read, or what no group was there to read, "
        "soon, until that is read or nothing goes; or it has dropped what a group had not read, "
        "until a person says that it is known.",
        "Let the group's consumers catch up, or raise the topic's limits with `waybill topic set`. "
        "What was dropped is gone: `waybill group seen TOPIC GROUP` says that you know, and ends "
        "the alarm."},
    alarm_kind{"group-held-back", "A group gets no new messages, until less of it is stuck.",
               "Find out why its messages fail (`waybill group why`), or go past them with "
               "`waybill group seek`."},
    alarm_kind{"redrive-in-doubt",
               "Dead letters were sent to another partition, and nobody knows whether they "
               "arrived, until a person has decided.",
               "Look for them in the target (`waybill dlq list` names it), then decide with "
               "`waybill dlq redrive` and --again or --give-up."},
    alarm_kind{"group-stuck",
               "Nothing of a group was settled for delivery.stuck-after although messages are "
               "ready or with consumers, until something is.",
               "Look whether its consumers live and work (`waybill group why`); a group "
               "that nobody needs any more is deleted with `waybill group delete`."},
    alarm_kind{"consumer-silent",
               "A consumer let a lease run out and has answered nothing for five seconds since, "
               "until it says something or is gone. It gets no messages meanwhile; others do.",
               "Look whether its process hangs or its machine can be reached, and end it: what it "
               "still has in hand is free then."},
    alarm_kind{"dead-letters-growing",
               "A group has delivery.dead-letters-alarm more dead letters in a partition than "
               "when somebody looked last, until somebody looks or most of them are gone.",
               "Look at them with `waybill dlq list`, repair the cause, and send them back with "
               "`waybill dlq redrive`."},
    alarm_kind{"books-unbalanced",
               "An audit found a difference, until an audit of the same partition finds none.",
               "Keep the data directory as it is, and run `waybill audit` of the topic: it names "
               "the difference."},
    alarm_kind{"confirmed-not-stored",
               "A gateway has confirmed messages that were neither stored nor dropped by rule, "
               "until the node is restarted.",
               "Keep the output of `waybill audit` and report it as a bug. Move publishers to "
               "another node, and have them send again what their consumers lack."},
    alarm_kind{"books-unread",
               "A replica's books could not be audited three times in a row, until they can.",
               "Look at the reason that is told, and run `waybill audit --deep` of the topic."},
    alarm_kind{"books-differ",
               "A replica does not agree with its leader about the log or about a group, until it "
               "does at a later place.",
               "Keep both data directories as they are, and run `waybill audit --deep` of the "
               "topic: it names what differs."},
    alarm_kind{"extension-failing",
               "An extension fails more often than supervision.restarts-max within "
               "supervision.restarts-within, until it has held out for twice that span.",
               "Repair the extension, or take it out of the configuration: what it is asked about "
               "is refused meanwhile."},
    alarm_kind{"interceptor-late",
               "An interceptor did not answer within extensions.interceptor-timeout, and its "
               "batches are refused, until it answers in time again.",
               "Look for what delays it, or raise extensions.interceptor-timeout."},
    alarm_kind{"policy-late",
               "A redelivery policy did not answer within extensions.redelivery-timeout, and its "
               "groups' own policies count, until it answers in time again.",
               "Look for what delays it, or raise extensions.redelivery-timeout."},
    alarm_kind{
        "http-silent",
        "What serves health and metrics over HTTP has not answered for half a minute, until it "
        "does. Clients notice nothing of it.",
        "Start the node again when it suits you, and keep its log: this is a defect."},
    alarm_kind{"plain-allowed",
               "Other machines may connect without TLS, as long as the configuration says so.",
               "Give the node certificates and clients TLS, then take net.allow-insecure and "
               "net.tls = allowed out of the configuration (docs/security.md)."},
    alarm_kind{
        "link-plain",
        "With net.allow-insecure, the link that this node has made to another one has no TLS, "
        "until both have certificates of one CA.",
        "Make certificates with `waybill certs new`, and copy them to both nodes."},
    alarm_kind{"anonymous-allowed", "There is a user anonymous, until it is removed.",
               "`waybill user show anonymous` lists who comes without a name: give them users, "
               "then `waybill user remove anonymous`."},
    alarm_kind{"certificate-unusable",
               "What lies in tls.directory cannot be used, or peers would refuse it, until that is "
               "fixed. The node goes on with what it had.",
               "Put the files right: they are looked at again within ten seconds."},
    alarm_kind{"certificate-expires",
               "A certificate of the node, of a CA above it or of a user has ended, or ends within "
               "60 days and a quarter of its lifetime (critical: 14 days and an eighth), until "
               "another one takes its place.",
               "Renew it; for nodes: `waybill certs renew DIRECTORY`, and copy their folders."},
    alarm_kind{"logins-refused",
               "A hundred logins or more were refused within a minute, until it is fewer.",
               "The node's log says from where, and why: mend that client, or shut its address "
               "out."},
    alarm_kind{"access-log-behind",
               "The topic waybill.access does not take this node's lines, until it does.",
               "Do what its words say; the lines stand in the node's log as well."},
    alarm_kind{"amqp-unroutable",
               "An exchange has dropped a message for the first time: no queue was bound for it, "
               "and its publisher did not set mandatory.",
               "Bind a queue, or give the exchange an alternate-exchange; `waybill amqp exchanges` "
               "counts such messages.",
               event},
    alarm_kind{"amqp-letters-waiting",
               "A queue has dead letters that cannot go on to its dead-letter exchange, until none "
               "is left.",
               "Remove the cause that the alarm names, or bind a queue to that exchange; `waybill "
               "dlq list` shows the letters, and `waybill dlq purge` removes them."},
    alarm_kind{"amqp-routes-lost",
               "ZooKeeper has lost AMQP exchanges, queues or bindings: messages to exchanges are "
               "refused until the nodes have written them back.",
               "Start the nodes that the alarm names. Without most of them it takes ten minutes, "
               "and routes that only they know are missing."},
    alarm_kind{"producer-gave-up",
               "A producer has given up messages after its last try, for a quarter of an hour "
               "after it could tell so.",
               "Look in that program's log for what it did with them: they may or may not be "
               "stored. An outbox never gives up (docs/outbox.md).",
               while_told},
    alarm_kind{
        "outbox-late",
        "The oldest message of a client's outbox has waited longer than it should, until none has.",
        "Do what its words say: the messages are safe in the client's database, and `waybill "
        "outbox status` shows them.",
        while_told},
    alarm_kind{
        "outbox-near-full",
        "A client's outbox is beyond four fifths of its bytes, until it is below seven tenths.",
        "Find out with `waybill outbox status` why its messages wait.", while_told},
    alarm_kind{"outbox-full",
               "A client's outbox is full and refuses messages, until it has room again.",
               "Find out with `waybill outbox status` why its messages wait, or give it more room.",
               while_told},
    alarm_kind{"outbox-held", "Messages of a client's outbox need a person, until none does.",
               "See why with `waybill outbox list`, then `waybill outbox resend` or `waybill "
               "outbox drop` them.",
               while_told},
    alarm_kind{"outbox-restored",
               "A client's database was put back from a backup, and its outbox sends nothing, "
               "until a person has said so.",
               "Run `waybill outbox restored` on that database.", while_told},
    alarm_kind{
        "outbox-copied",
        "A client's outbox is in another database than the one it was made in, and sends nothing.",
        "Leave a copy as it is. If the database has moved, or pg_upgrade has replaced its server, "
        "run `waybill outbox moved` on it.",
        while_told},
    alarm_kind{"outbox-unproved",
               "The broker lacks batches that it had confirmed to a client's outbox, until a "
               "person has seen that.",
               "List what was lost with `waybill lost`, have it sent again, and run the command "
               "that its words name.",
               while_told},
    alarm_kind{"outbox-without-relay",
               "Messages are put into a client's outbox, and no relay has worked on it for a "
               "minute, until one does.",
               "Start `waybill relay` on that database.", while_told},
    alarm_kind{"inbox-holes",
               "A client's inbox has very many gaps between the messages that it has done, until "
               "they are fewer.",
               "Look whether consumers of that group use different databases: each knows only its "
               "own work.",
               while_told},
    alarm_kind{"sink-behind",
               "A listener was not told of everything, since it is too slow or fails, until it has "
               "caught up.",
               "Look for what delays the listener; what it has missed stands in the node's log or "
               "with `waybill alarms` and `waybill dlq list`."},
};

} // namespace

std::string_view to_string(alarm_level level) noexcept {
  switch (level) {
  case alarm_level::notice:
    return "notice";
  case alarm_level::warning:
    return "warning";
  case alarm_level::critical:
    return "critical";
  }
  return "unknown";
}

std::span<const alarm_kind> alarm_kinds() { return kinds; }

const alarm_kind* find_alarm_kind(std::string_view name) {
  const auto* const found = std::ranges::find(kinds, name, &alarm_kind::name);
  return found == kinds.end() ? nullptr : found;
}

} // namespace waybill
