// The table of alarms. Every new alarm needs a line here.
#include "actors/rules/alarms/alarms.hpp"

#include <algorithm>
#include <array>

namespace waybill {

namespace {

using enum alarm_kind::lasts;

constexpr std::array kinds{
    alarm_kind{"limit-near",
               "A resource of the node is above 80 % of its limit, or free disk space is near its "
               "minimum.",
               "Free some of it, or raise the limit. `waybilld --help-all` says what happens when "
               "it is reached."},
    alarm_kind{
        "disk-full",
        "Less than storage.disk-free-min is free, or the store has run out of space: publishing is "
        "refused, and no dead letters are created, until space is freed.",
        "Let groups acknowledge what they hold, or use `waybill topic purge`, `waybill dlq "
        "purge` or `waybill topic delete`: the space comes back within a minute, except for "
        "what a topic's --keep holds (`waybill topic list` shows which topics hold most). Or "
        "free other space on the disk of node.data-dir."},
    alarm_kind{"data-in-memory",
               "The data directory is on tmpfs or ramfs, where a sync does not make data durable: "
               "a restart of the machine loses confirmed messages.",
               "No action is needed for a trial or a test. Otherwise stop the node, and move "
               "node.data-dir to a disk; `df -hT` lists them."},
    alarm_kind{"data-in-container",
               "The data directory is on overlayfs, a container's own file system: removing the "
               "container loses confirmed messages.",
               "No action is needed for a trial or a test. Otherwise stop the node, and mount a "
               "volume at node.data-dir (`docker run -v`)."},
    alarm_kind{
        "memory-full",
        "Unconfirmed messages fill their share of memory.bytes-max, so publishers are blocked.",
        "Check `waybill cluster status` for a partition that waits for replicas, and check for a "
        "slow disk. Otherwise raise memory.bytes-max."},
    alarm_kind{"storage-failed", "A write or sync has failed, and the node is stopping.",
               "Check the disk (`dmesg`, `df`), and start the node again."},
    alarm_kind{
        "unclean-restart",
        "The node has started after a kill, a crash, a failure or a loss of power. The alarm "
        "clears after an hour.",
        "Find the cause in the node's log (`journalctl -u waybilld`) and in the kernel's "
        "(`journalctl -k`), which names a kill for lack of memory. The node recovers by "
        "itself; `waybill audit` checks its messages."},
    alarm_kind{"actor-restarted", "A component of the node failed and was restarted.",
               "Read the reason in the node's log (`journalctl -u waybilld`). A single restart "
               "needs no action.",
               event},
    alarm_kind{"leader-restarted", "A partition's leader failed and was replaced.",
               "Read the reason in the node's log (`journalctl -u waybilld`). A single restart "
               "needs no action.",
               event},
    alarm_kind{
        "extension-restarted", "An extension failed and was restarted.",
        "Read the reason in the node's log (`journalctl -u waybilld`), and fix the extension.",
        event},
    alarm_kind{"restarts-often",
               "A component of the node was restarted more than supervision.restarts-alarm times "
               "within supervision.restarts-within.",
               "Find the reason in the node's log (`journalctl -u waybilld`). Beyond "
               "supervision.restarts-max the whole node can stop."},
    alarm_kind{
        "partition-offline",
        "A partition cannot be served, or has had no leader for twice coordinator.session-timeout.",
        "Run `waybill topic describe` for the reason, and start the nodes that it names."},
    alarm_kind{"partition-waits",
               "A partition cannot confirm messages, because too few of its replicas answer.",
               "Bring the nodes back that the alarm names. If they cannot return, assign other "
               "nodes with `waybill partition move`."},
    alarm_kind{"under-replicated", "A partition has fewer in-sync replicas than configured.",
               "Run `waybill cluster status`, and start the node that is down or move its "
               "replicas. `waybill rebalance` adds replicas that were never assigned."},
    alarm_kind{"set-at-minimum",
               "A partition has only min_in_sync replicas in sync, so one more failure stops it.",
               "Run `waybill cluster status`, and start the node that is down."},
    alarm_kind{
        "set-in-one-rack",
        "All in-sync replicas of a partition are in one rack, so that rack alone holds its "
        "newest confirmed messages.",
        "Run `waybill cluster status`, and start the nodes of the other racks. If no replica "
        "is assigned to another rack, run `waybill rebalance`."},
    alarm_kind{
        "replica-differs",
        "A replica has a committed entry that its leader lacks, so one of them has lost messages.",
        "Keep both data directories unchanged, and run `waybill audit --deep`."},
    alarm_kind{
        "copy-renewed",
        "A replica was damaged or had lost entries, and is being rebuilt from its leader.",
        "Check that node's disk. `waybill cluster status` shows when the replica is in sync again.",
        event},
    alarm_kind{"trash-evicted",
               "Something that was purged or deleted has left the trash before its time, because "
               "a node needed the space.",
               "If you still need it, restore it from a backup. To keep more, free disk space or "
               "raise trash.bytes-max.",
               event},
    alarm_kind{"clock-jumped",
               "A node's clock has jumped by more than five seconds, or is over a minute behind "
               "the log of a partition that the node begins to lead.",
               "Check the clock (`timedatectl`). What a clock that was ahead has expired is among "
               "the dead letters or in the trash.",
               event},
    alarm_kind{"clock-skew", "The clocks of two nodes differ by more than two seconds.",
               "Synchronise both with NTP (`timedatectl` shows its state). The leader's clock "
               "decides about delays and expiry."},
    alarm_kind{"peer-refused",
               "Two nodes cannot connect: their versions are incompatible, a certificate is "
               "refused or banned, or another node answers at the address.",
               "Compare their releases with `waybilld --version`, and give each node its own "
               "node.id, node.actor-listen and certificate."},
    alarm_kind{"backup-late", "A backup has not been complete for longer than its --late-after.",
               "Check that `waybill backup run` is running, and read its errors. For a retired "
               "backup, run `waybill backup forget NAME`."},
    alarm_kind{"standby-late", "A standby lags by more than its --late-after.",
               "Check that `waybill restore --follow` is running, and read its errors. For a "
               "retired standby, run `waybill backup forget NAME`."},
    alarm_kind{"backup-diverged",
               "In the last day, a backup or a standby had entries or topics that the cluster has "
               "lost.",
               "A leader was forced, or the cluster was restored. Keep the backup's previous base: "
               "it may hold confirmed messages that the cluster lacks."},
    alarm_kind{"upgrade-unfinished",
               "A node has run a new release for longer than node.upgrade-alarm-after, and the "
               "cluster is not finalized.",
               "Upgrade the other nodes (`waybill node list`), and run `waybill cluster finalize`. "
               "Or go back to the previous release."},
    alarm_kind{"link-refused",
               "A connection between nodes was closed or delayed: it did not come from a node, "
               "exceeded a `links` limit, or needed more file descriptors.",
               "Fix the cause that the alarm names, and let only the cluster's nodes (`waybill "
               "node list`) reach node.actor-listen.",
               event},
    alarm_kind{
        "leader-forced",
        "An operator has forced a leader that was not in sync, so confirmed messages may be lost.",
        "Run `waybill verify` on the receipts that matter, and have lost messages sent again.",
        event},
    alarm_kind{"messages-lost",
               "Confirmed messages were lost through a failover of a `local` topic, a forced "
               "leader or damage.",
               "The file that the alarm names lists their receipts or offsets. Have them sent "
               "again, and then remove that file (`rm FILE`) to clear the alarm."},
    alarm_kind{"coordinator-damaged",
               "A record of the cluster's metadata cannot be read, and its topic is not served.",
               "Restore it from a backup (docs/backup.md), and check `waybill cluster status`."},
    alarm_kind{"coordinator-lost",
               "ZooKeeper has not answered for coordinator.session-timeout, or refuses access. "
               "Leaders keep serving, but there are no elections and no new topics.",
               "Check the ZooKeeper servers (`journalctl -u waybill-zookeeper -u waybill-tunnel`, "
               "or `zkServer.sh status`) and the network, and compare "
               "the node's coordinator settings with those of the other nodes."},
    alarm_kind{"unknown-copy",
               "The node has a replica of a topic that the coordinator does not know. It is kept, "
               "but not served.",
               "Restore ZooKeeper's data, or start all nodes and run `waybill cluster adopt`."},
    alarm_kind{"message-missing", "A message that is not settled is missing from the store.",
               "Keep the data directory unchanged, and run `waybill audit` on its topic."},
    alarm_kind{"unread-dropped", "Retention will soon remove unread messages, or has removed some.",
               "Let the consumers catch up, or raise the limits with `waybill topic set`. After a "
               "removal, `waybill group seen TOPIC GROUP` clears the alarm."},
    alarm_kind{"topic-growing",
               "Unread messages in topics without a maximum age or size have reached a quarter of "
               "the free disk space.",
               "Consume them, delete abandoned groups, or let them expire with `waybill topic set "
               "TOPIC --retain-age AGE`."},
    alarm_kind{
        "compaction-failed",
        "A partition cannot be compacted, so it grows. Nothing was removed by the failed step.",
        "Run `waybill audit TOPIC`. The leader keeps trying."},
    alarm_kind{"compaction-held",
               "A Kafka group does not commit. It holds compaction back, or has missed values "
               "because of max.compaction.lag.ms.",
               "Delete the group if nobody needs it, or let its consumers commit."},
    alarm_kind{
        "history-short",
        "For lack of space, a partition's history reaches back less than a day. No unread "
        "message is affected.",
        "Add disk space, raise storage.history-bytes, or give busy topics a shorter --history."},
    alarm_kind{"groups-missing",
               "A partition may lack a new group, and keeps settled messages for it.",
               "Bring back the topic's other partitions, or the link between the nodes. Start the "
               "named group's consumer, or delete the group."},
    alarm_kind{"queue-full", "A group or queue has reached its length limit, and refuses messages.",
               "Add consumers, or raise the limit with `waybill group set` or the queue's policy."},
    alarm_kind{"queue-overflowing",
               "A group or queue has reached its length limit, and drops its oldest messages.",
               "If that is not intended, add consumers or raise the limit. `waybill audit` counts "
               "the dropped messages."},
    alarm_kind{"group-held-back",
               "A group gets no new messages, because too many of its messages are stuck.",
               "Run `waybill group why`. Fix the consumers, or skip the messages with `waybill "
               "group seek`."},
    alarm_kind{
        "redrive-in-doubt",
        "Dead letters were sent to another partition, and it is unknown whether they arrived.",
        "Look for them in the target that `waybill dlq list` names, and run `waybill dlq redrive` "
        "with --again or --give-up."},
    alarm_kind{"group-stuck",
               "A group has due messages, but has settled none for delivery.stuck-after.",
               "Run `waybill group why`. Remove a group that is no longer needed with `waybill "
               "group delete`."},
    alarm_kind{
        "group-expired",
        "A group had no consumer for as long as its `expires` allows, and was removed with "
        "its unsettled messages and dead letters.",
        "No action is needed if its instance is gone. Otherwise that instance has missed "
        "messages: reload its state, and raise the limit with `waybill group set --expires`.",
        event},
    alarm_kind{"transaction-undecided",
               "A prepared message has waited for its decision for longer than "
               "delivery.undecided-alarm-after.",
               "Find it with `waybill transaction list`. One across partitions, such as Kafka's, "
               "ends at its timeout, or by a rollback. For a prepared message, start the producer "
               "group's checker, for example `waybill transaction check`. Or "
               "look the outcome up, and run `waybill transaction commit` or `waybill transaction "
               "rollback`."},
    alarm_kind{"transaction-conflict",
               "A commit was refused because its message was rolled back. The alarm clears after "
               "an hour, or with a change of leader.",
               "Find the transaction with `waybill trace`, and publish its message again if the "
               "database has committed. Make the checker race-free (docs/half-messages.md)."},
    alarm_kind{"transaction-in-doubt",
               "A forced leader or a takeover may have lost the decision about a transaction.",
               "Find it with `waybill transaction list`. Commit it if `waybill trace` shows a part "
               "as committed, and otherwise roll it back. Held inputs return either way."},
    alarm_kind{"transaction-expired",
               "Retention will soon roll back undecided messages, or has rolled some back in the "
               "last hour.",
               "Decide them (`waybill transaction list`), or raise the limits with `waybill topic "
               "set`. After a rollback, publish again those whose transactions have committed."},
    alarm_kind{"consumer-silent",
               "A consumer let a lease expire, and has not responded for five seconds since. It "
               "gets no more messages.",
               "Find it with `waybill group why`, and check whether its process hangs or its "
               "machine is unreachable. Stopping it releases its messages."},
    alarm_kind{
        "dead-letters-growing",
        "A group has delivery.dead-letters-alarm more dead letters in a partition than when they "
        "were last listed.",
        "Run `waybill dlq list`, fix the cause, and send them back with `waybill dlq redrive`."},
    alarm_kind{
        "books-unbalanced", "An audit of a partition has found a difference.",
        "Keep the data directory unchanged, and run `waybill audit` on the topic for the details."},
    alarm_kind{"confirmed-not-stored",
               "A gateway has confirmed messages that were neither stored nor dropped by rule. The "
               "alarm stays active until the node is restarted.",
               "Keep the output of `waybill audit` and report it as a bug. Move publishers to "
               "another node, and have them send again what their consumers lack."},
    alarm_kind{"books-unread", "A replica could not be audited three times in a row.",
               "Fix the cause that the alarm names, and run `waybill audit --deep` on the topic."},
    alarm_kind{"books-differ",
               "A replica disagrees with its leader about the log or about a group.",
               "Keep both data directories unchanged, and run `waybill audit --deep` on the topic "
               "for the details."},
    alarm_kind{
        "extension-failing",
        "An extension fails more than supervision.restarts-max times within "
        "supervision.restarts-within.",
        "Read the reason in the node's log (`journalctl -u waybilld`). Fix the extension, or "
        "remove it from the configuration. An interceptor's batches are refused meanwhile."},
    alarm_kind{"interceptor-late",
               "An interceptor did not answer within extensions.interceptor-timeout, so its "
               "batches are refused.",
               "Find out what delays it in the node's log (`journalctl -u waybilld`), or raise "
               "extensions.interceptor-timeout."},
    alarm_kind{"policy-late",
               "A redelivery policy did not answer within extensions.redelivery-timeout, so the "
               "groups' own policies apply.",
               "Find out what delays it in the node's log (`journalctl -u waybilld`), or raise "
               "extensions.redelivery-timeout."},
    alarm_kind{
        "http-silent",
        "The HTTP server has not responded for 30 seconds. Other protocols are not affected.",
        "This is a bug. Keep the node's log (`journalctl -u waybilld`), and restart the node when "
        "convenient."},
    alarm_kind{"plain-allowed", "The configuration lets other machines connect without TLS.",
               "Create certificates with `waybill certs new`, and remove net.allow-insecure and "
               "net.tls = allowed (docs/security.md)."},
    alarm_kind{"link-plain", "A link to another node has no TLS, which net.allow-insecure permits.",
               "Create certificates with `waybill certs new`, and copy them to both nodes."},
    alarm_kind{"anonymous-allowed",
               "The user anonymous exists, so clients can connect without a login.",
               "`waybill user show anonymous` lists who connects without a name. Give them users, "
               "and run `waybill user remove anonymous`."},
    alarm_kind{"certificate-unusable",
               "The files in tls.directory are invalid, or peers would refuse them. The node keeps "
               "the ones that it had.",
               "Fix the files, or replace them with `waybill certs renew`. The node checks them "
               "again within ten seconds."},
    alarm_kind{"certificate-expires",
               "A certificate of the node, its CA or a user expires soon, or has expired.",
               "Renew it. For nodes, run `waybill certs renew DIRECTORY`, or for their CA `waybill "
               "certs change-ca DIRECTORY`, and copy their folders."},
    alarm_kind{"logins-refused", "At least 100 logins were refused within a minute.",
               "The node's log (`journalctl -u waybilld`) names the address and the reason. Fix "
               "that client, or block its address."},
    alarm_kind{"access-log-behind",
               "The node cannot publish its access log to the topic waybill.access.",
               "Fix the cause that the alarm names. The lines are also in the node's log "
               "(`journalctl -u waybilld`)."},
    alarm_kind{
        "amqp-unroutable",
        "An exchange has dropped its first message that matched no queue and was not mandatory.",
        "Bind a queue, or give the exchange an alternate-exchange. `waybill amqp exchanges` counts "
        "such messages.",
        event},
    alarm_kind{
        "amqp-letters-waiting",
        "A queue has dead letters that cannot be forwarded to its dead-letter exchange, or a "
        "policy change has taken that exchange away.",
        "Fix the cause that the alarm names, or bind a queue to that exchange. `waybill dlq "
        "list` shows them, and `waybill dlq purge` removes them."},
    alarm_kind{
        "amqp-routes-lost",
        "ZooKeeper has lost AMQP exchanges, queues or bindings: messages to exchanges are "
        "refused until the nodes have restored them.",
        "Start the nodes that the alarm names (see `waybill node list`); a majority must answer. "
        "Remove one that is permanently lost with `waybill node remove`."},
    alarm_kind{"metadata-unconfirmed",
               "Most nodes have not confirmed that ZooKeeper has the newest settings. Retention "
               "and the expiry of queues pause; after a start, AMQP's exchanges refuse messages.",
               "Start the nodes that the alarm names, or run `waybill node remove` for those that "
               "are gone. For a cluster of one node, set coordinator.single-node."},
    alarm_kind{"node-outdated",
               "The node reaches neither ZooKeeper nor most other nodes, so it may have missed a "
               "change of users or bindings. It serves only its local owner, and routes no AMQP "
               "messages.",
               "Restore its network, or start ZooKeeper. Clients use the other nodes meanwhile."},
    alarm_kind{"settings-merged",
               "After a loss of ZooKeeper's data or a takeover, a topic had two versions of its "
               "retention and no revisions. It got the settings that delete least.",
               "Check them with `waybill topic describe`.", event},
    alarm_kind{"producer-gave-up",
               "A producer has given up on messages after its last retry. The alarm clears after "
               "15 minutes.",
               "Check that program's log: the messages may or may not be stored. An outbox never "
               "gives up (docs/outbox.md).",
               while_told},
    alarm_kind{"outbox-late",
               "The oldest message in a client's outbox has waited too long, or its database does "
               "not answer.",
               "Run `waybill outbox status`, and fix the cause. The messages are safe in the "
               "client's database.",
               while_told},
    alarm_kind{"outbox-near-full",
               "A client's outbox is above 80 % of its size limit. The alarm clears below 70 %.",
               "Run `waybill outbox status` to see why its messages wait.", while_told},
    alarm_kind{"outbox-full", "A client's outbox is full, and refuses messages.",
               "Run `waybill outbox status` to see why its messages wait, or raise its limit.",
               while_told},
    alarm_kind{"outbox-held", "Messages in a client's outbox are held for an operator's decision.",
               "Run `waybill outbox list` for the reasons, and then `waybill outbox resend` or "
               "`waybill outbox drop`.",
               while_told},
    alarm_kind{"outbox-restored",
               "A client's database was restored from a backup, so its outbox has stopped sending.",
               "Run `waybill outbox restored` on that database.", while_told},
    alarm_kind{"outbox-copied",
               "A client's outbox is in a different database than the one it was created in, so it "
               "sends nothing.",
               "A copy needs no action. If the database has moved, or pg_upgrade has replaced its "
               "server, run `waybill outbox moved` on it.",
               while_told},
    alarm_kind{
        "outbox-unproved", "The broker lacks batches that it had confirmed to a client's outbox.",
        "List them with `waybill lost`, have them sent again, and run `waybill outbox seen`.",
        while_told},
    alarm_kind{"outbox-without-relay",
               "Messages are being added to a client's outbox, but no relay has run for a minute.",
               "Start `waybill relay` on that database.", while_told},
    alarm_kind{"inbox-holes", "A client's inbox has too many gaps between processed messages.",
               "Run `waybill inbox status`, and check that all consumers of the group use the same "
               "database.",
               while_told},
    alarm_kind{
        "sink-behind",
        "A listener or alarm sink is too slow or failing, so notifications to it were dropped.",
        "Find out what delays it. The node's log, `waybill alarms` and `waybill dlq list` have the "
        "information."},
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
