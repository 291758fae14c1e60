// The tables of the trash, of the calls about it, and of those that bypass it.
#include "net/model/call_table.hpp"

#include <array>

namespace waybill {

WAYBILL_HAS_TABLE(purged);

std::string_view explain_trash_cause(std::string_view cause) {
  static constexpr auto known = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"seek", "A seek skipped them."},
      {"purge", "They were purged."},
      {"dead-letter-purge", "The dead letters were deleted."},
      {"delete-records", "A Kafka client deleted them with DeleteRecords."},
      {"group-deleted", "The group was deleted."},
      {"retention", "The topic's maximum age or size removed them unread."},
      {"time-to-live", "Their time to live ran out."},
      {"length-limit", "They exceeded a length limit."},
      {"group-expired", "The group expired, because it had no consumer."},
      {"filter", "They did not match the group's filter."},
      {"start-at-end", "A new Kafka group first committed beyond them, and nobody had fetched them "
                       "since the last restart or failover."},
      {"unfetched-commit", "A Kafka group committed beyond them, and nobody had fetched them."},
      {"unverified-commit",
       "A Kafka group committed them, and has probably processed them: a restore delivers them "
       "again. They are kept as a precaution until the upgrade is finalized."},
      {"rejected", "A consumer rejected them, and the queue has no dead-letter exchange."},
      {"topic-deleted", "The topic was deleted."},
      {"queue-deleted", "The queue was deleted."},
      {"vhost-deleted", "The queue's virtual host was deleted."},
      {"queue-expired", "The queue was unused for longer than its expiry."},
      {"auto-delete", "The queue was auto-delete, and its last consumer left."},
      {"connection-closed", "The queue was exclusive, and its connection closed."},
  });
  for (const auto& [name, sentence] : known)
    if (name == cause)
      return sentence;
  return {};
}

namespace {

std::string_view explanation_of(const trash_item_info& item) {
  return explain_trash_cause(item.cause);
}

} // namespace

WAYBILL_TABLE(
    trash_item_info, "TrashItem", "",
    {
        model::computed<model::item_id>("item", "Names it in a restore"),
        WAYBILL_FIELD(kind, "kind", "kind").one_of("topic queue group messages dead-letters"),
        WAYBILL_FIELD(topic, "topic", "topic", "Of a deleted topic, the name that it had"),
        WAYBILL_WIRE(number, "number"),
        WAYBILL_FIELD(partition, "partition", "partition", "null for a deleted topic or queue")
            .or_null(),
        WAYBILL_FIELD(group, "group", "group", "null if it concerns the whole topic").or_null(),
        WAYBILL_FIELD(queue, "queue", "queue",
                      "The name of a deleted AMQP queue, or of one that is not named as its topic")
            .or_absent(),
        WAYBILL_FIELD(vhost, "vhost", "vhost", "The virtual host of that queue").or_absent(),
        WAYBILL_FIELD(cause, "cause", "cause"),
        WAYBILL_FIELD(by, "by", "by", "The user or the setting; null if there is none").or_null(),
        WAYBILL_FIELD(messages, "messages", "messages"),
        WAYBILL_FIELD(dead_letters, "deadLetters", "dead_letters"),
        WAYBILL_FIELD(bytes, "bytes", "bytes", "An estimate"),
        WAYBILL_FIELD(discarded, "discarded", "discarded"),
        WAYBILL_FIELD(kept_until, "keptUntil", "until", "It goes sooner if disk space is short"),
        model::computed<explanation_of>("explanation", "The cause as a sentence"),
    });
WAYBILL_TABLE(unlisted_partition, "", "",
              {
                  WAYBILL_FIELD(topic, "topic", "topic"),
                  WAYBILL_FIELD(partition, "partition", "partition"),
                  WAYBILL_FIELD(detail, "detail", "detail"),
              });
WAYBILL_TABLE(unclaimed_backlog, "", "",
              {
                  WAYBILL_FIELD(topic, "topic", "topic"),
                  WAYBILL_FIELD(partition, "partition", "partition"),
                  WAYBILL_FIELD(messages, "messages", "messages"),
              });
WAYBILL_TABLE(trash_outlook, "", "",
              {
                  WAYBILL_WIRE(is_known, "known"),
                  WAYBILL_WIRE(keep, "keepMs"),
                  WAYBILL_WIRE(keeps_empty_groups, "keepsEmptyGroups"),
                  WAYBILL_WIRE(is_counted, "counted"),
                  WAYBILL_WIRE(messages, "messages"),
                  WAYBILL_WIRE(dead_letters, "deadLetters"),
                  WAYBILL_WIRE(is_empty, "empty"),
                  WAYBILL_WIRE(is_too_large, "tooLarge"),
                  WAYBILL_WIRE(short_node, "shortNode"),
              });
WAYBILL_TABLE(
    trash_listing, "TrashListing", "",
    {
        WAYBILL_FIELD(items, "items", "items", "The newest first"),
        WAYBILL_FIELD(missing, "missing", "missing", "Partitions whose items are not known now"),
        WAYBILL_FIELD(is_cut, "cut", "cut", "Only the newest 10,000 items are listed"),
        WAYBILL_FIELD(unclaimed, "unclaimed", "unclaimed",
                      "Messages that every group has started behind, and that wait for a group"),
        WAYBILL_WIRE(outlook, "outlook"),
    });
WAYBILL_TABLE(restore_choice, "", "", {WAYBILL_WIRE(to, "to"), WAYBILL_WIRE(dry_run, "dryRun")});
WAYBILL_TABLE(restored_item, "", "",
              {
                  WAYBILL_WIRE(topic, "topic"),
                  WAYBILL_WIRE(messages, "messages"),
                  WAYBILL_WIRE(dead_letters, "deadLetters"),
                  WAYBILL_WIRE(may_repeat, "mayRepeat"),
                  WAYBILL_WIRE(is_for_all_groups, "forAllGroups"),
                  WAYBILL_WIRE(missing, "missing"),
              });
WAYBILL_TABLE(emptied_trash, "TrashEmptied", "",
              {
                  WAYBILL_FIELD(items, "items", "emptied", "Items that were deleted for good"),
                  WAYBILL_FIELD(messages, "messages", "messages", "With dead letters"),
              });

} // namespace waybill

namespace waybill::model {

WAYBILL_HAS_TABLE(moved_dead_letters);

std::string item_id(const trash_item_info& item) {
  return (item.partition ? std::to_string(*item.partition) : "topic") + "-" +
         std::to_string(item.number);
}

WAYBILL_CALL(list_trash_request, "listTrash", {WAYBILL_WIRE(topic, "topic")});
WAYBILL_TABLE(restore_step, "", "",
              {WAYBILL_WIRE(done, "."), WAYBILL_WIRE(has_more, "more"),
               WAYBILL_WIRE(next, "next")});
WAYBILL_CALL(restore_topic_request, "restoreTopic",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(id, "topicId"), WAYBILL_WIRE(how, ".")});
WAYBILL_CALL(restore_item_request, "restoreItem",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(number, "number"),
                 WAYBILL_WIRE(from, "from"),
                 WAYBILL_WIRE(how, "."),
             });
WAYBILL_CALL(empty_trash_request, "emptyTrash", {WAYBILL_WIRE(topic, "topic")});
WAYBILL_METHOD(list_all_topics_request, "listTopicsWithTrash");

WAYBILL_CALL(create_topic_with_trash_request, "createTopicWithTrash", {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(set_topic_with_trash_request, "setTopicWithTrash", {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(delete_topic_permanently_request, "deleteTopicPermanently",
             {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(delete_group_permanently_request, "deleteGroupPermanently",
             {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(purge_topic_permanently_request, "purgeTopicPermanently", {WAYBILL_WIRE(plain, ".")});
WAYBILL_CALL(purge_dead_letters_permanently_request, "purgeDeadLettersPermanently",
             {WAYBILL_WIRE(plain, ".")});

} // namespace waybill::model
