// The tables of groups, and of the calls about them.
#include "net/model/call_table.hpp"

#include "storage/model/group_settings.hpp"

namespace waybill {

namespace {

bool has_skipped(const group_partition_info& partition) { return partition.skipped > 0; }
bool holds_messages(const holding_consumer& consumer) { return consumer.held > 0; }

template <auto Member>
std::remove_cvref_t<std::invoke_result_t<decltype(Member), group_policy>>
further_setting(const policy_change& policy) {
  return with_group_settings(group_policy{}, policy).*Member;
}

} // namespace

WAYBILL_TABLE(
    policy_change, "GroupPolicy", "",
    {
        WAYBILL_FIELD(lease, "leaseMs", "lease_ms"),
        WAYBILL_FIELD(attempts_max, "attemptsMax", "attempts"),
        WAYBILL_FIELD(delay, "delayMs", "delay_ms"),
        WAYBILL_FIELD(factor, "factor", "factor"),
        WAYBILL_FIELD(delay_max, "delayMaxMs", "max_delay_ms"),
        WAYBILL_FIELD(jitter, "jitter", "jitter"),
        WAYBILL_FIELD(ordered, "ordered", "ordered", "One message of each key at a time, in order"),
        WAYBILL_FIELD(filter, "filter", "filter",
                      "Only messages that match are delivered; empty: all")
            .sent_with("hasFilter"),
        WAYBILL_FIELD(expires, "expiresMs", "expires_ms",
                      "The group is deleted after this long without a consumer; 0: never"),
        WAYBILL_FIELD(max_length, "maxLength", "max_length",
                      "The most messages that may wait in a partition; null: no limit")
            .or_null(),
        WAYBILL_FIELD(max_bytes, "maxBytes", "max_bytes", "Likewise, for the bytes of their bodies")
            .or_null(),
        WAYBILL_FIELD(overflow, "overflow", "overflow", "What happens at a limit")
            .one_of("refuse dead-letter refuse-and-dead-letter"),
        WAYBILL_FIELD(priorities, "priorities", "priorities", "The highest priority; 0: none"),
        WAYBILL_FIELD(single_active, "singleActive", "single_active",
                      "Only one consumer at a time gets messages"),
        WAYBILL_FIELD(fail_for, "failForMs", "fail_for_ms",
                      "A message becomes a dead letter only after it has failed for this long"),
        WAYBILL_FIELD(kind, "kind", "kind",
                      "Kafka's consumers commit offsets; all others settle leases")
            .one_of("leases offsets"),
        WAYBILL_WIRE(further, "further").sent_with("name value"),
        model::computed<further_setting<&group_policy::claims_nothing>>(
            "claims_nothing", "What it settles stays for a later group"),
    });

WAYBILL_TABLE(
    group_partition_info, "GroupPartition", "",
    {
        WAYBILL_FIELD(partition, "partition", "partition"),
        WAYBILL_FIELD(start, "start", "start"),
        WAYBILL_FIELD(floor, "floor", "floor", "Every message before this offset is settled"),
        WAYBILL_FIELD(ready, "ready", "ready"),
        WAYBILL_FIELD(leased, "leased", "leased"),
        WAYBILL_FIELD(delayed, "delayed", "delayed"),
        WAYBILL_FIELD(acked, "acked", "acked"),
        WAYBILL_FIELD(dead, "dead", "dead", "Dead letters held"),
        WAYBILL_FIELD(consumers, "consumers", "consumers"),
        WAYBILL_FIELD(settled_ranges, "settledRanges", "settled_ranges"),
        WAYBILL_FIELD(behind, "behind", "behind", "Ready, but behind a message of the same key"),
        WAYBILL_FIELD(dropped_unread, "droppedUnread", "dropped_unread",
                      "Deleted unread by the topic's retention"),
        WAYBILL_FIELD(dropped_seen, "droppedSeen", "dropped_seen",
                      "Of dropped_unread, those that a person has seen"),
        WAYBILL_FIELD(skipped, "skipped", "skipped",
                      "Skipped by seeks, and restored if the group seeks back"),
        WAYBILL_FIELD(skipped_until, "skippedUntil", "skipped_until").or_null().when<has_skipped>(),
        WAYBILL_FIELD(filtered, "filtered", "filtered",
                      "Settled because they did not match the filter"),
        WAYBILL_FIELD(undecided, "undecided", "undecided",
                      "Prepared, and neither committed nor rolled back"),
        WAYBILL_FIELD(rolled_back, "rolledBack", "rolled_back"),
        WAYBILL_FIELD(unexamined, "unexamined", "unexamined",
                      "Of ready, those that the filter has not seen yet"),
        WAYBILL_FIELD(committed, "committed", "committed",
                      "The offset at which Kafka's consumers continue")
            .or_null(),
        WAYBILL_FIELD(skipped_ever, "skippedEver", "skipped_ever",
                      "Skipped by seeks and purges, also those that have come back"),
        WAYBILL_FIELD(reopened, "reopened", "reopened", "Brought back after they were settled"),
    });

WAYBILL_TABLE(group_info, "", "",
              {
                  WAYBILL_FIELD(name, "name", "group"),
                  WAYBILL_FIELD(policy, "policy", "policy"),
                  WAYBILL_FIELD(partitions, "partitions", "partitions"),
              });

WAYBILL_TABLE(
    holding_consumer, "GroupHolder", "",
    {
        WAYBILL_FIELD(name, "name", "consumer"),
        WAYBILL_FIELD(held, "held", "held"),
        WAYBILL_FIELD(first, "first", "first").or_null().when<holds_messages>(),
        WAYBILL_FIELD(since, "since", "since", "When the longest-held message was delivered")
            .or_null(),
        WAYBILL_FIELD(until, "until", "until", "When the first lease expires").or_null(),
        WAYBILL_FIELD(settled, "settled", "settled", "When it last settled a message").or_null(),
        WAYBILL_FIELD(is_silent, "silent", "silent",
                      "A lease has expired, and it has sent nothing since"),
    });

WAYBILL_TABLE(
    group_finding, "", "",
    {
        WAYBILL_FIELD(partition, "partition", "partition"),
        WAYBILL_FIELD(cause, "cause", "cause")
            .one_of("nothing no-leader waits-for-replicas no-consumer consumers-hold "
                    "fails behind-key waits-for-time held-back slow waits-for-transaction"),
        WAYBILL_FIELD(says, "says", "says"),
        WAYBILL_FIELD(command, "command", "command", "A command to run; empty if there is none"),
        WAYBILL_FIELD(messages, "messages", "messages"),
        WAYBILL_WIRE(first, "first").sent_with("hasFirst"),
        WAYBILL_FIELD(since, "since", "since").or_null(),
        WAYBILL_FIELD(consumers, "consumers", "consumers"),
    });

WAYBILL_TABLE(seek_to, "", "",
              {
                  WAYBILL_WIRE(where, "earliest|latest|offset|time"),
                  WAYBILL_WIRE(offset, "offset"),
                  WAYBILL_WIRE(at, "time"),
                  WAYBILL_OMITTED(only_look),
                  WAYBILL_OMITTED(for_good),
              });

WAYBILL_TABLE(sought, "", "",
              {
                  WAYBILL_FIELD(offset, "offset", "offset"),
                  WAYBILL_FIELD(skipped, "skipped", "skipped"),
                  WAYBILL_FIELD(reopened, "reopened", "reopened"),
                  WAYBILL_FIELD(back_until, "backUntil", "back_until",
                                "Until then, seeking back restores the skipped messages")
                      .or_null(),
              });

} // namespace waybill

namespace waybill::model {

WAYBILL_CALL(list_groups_request, "listGroups", {WAYBILL_WIRE(topic, "topic")});
WAYBILL_CALL(set_group_request, "setGroup",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(policy, "policy"),
             });
WAYBILL_CALL(configure_group_request, "configureGroup",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(policy, "policy"),
                 WAYBILL_WIRE(keep_filter, "keepFilter"),
                 WAYBILL_WIRE(only_if_default, "onlyIfDefault"),
             });
WAYBILL_CALL(set_group_settings_request, "setGroupSettings", {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(delete_group_request, "deleteGroup",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(group, "group")});
WAYBILL_CALL(saw_dropped_request, "sawDropped",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(group, "group")});
WAYBILL_CALL(seek_group_request, "seekGroup",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(target, "target"),
                 WAYBILL_WIRE(dry_run_target, "target.onlyLook"),
                 WAYBILL_WIRE(for_good, "forGood"),
             });
WAYBILL_CALL(explain_group_request, "explainGroup",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(group, "group")});

} // namespace waybill::model
