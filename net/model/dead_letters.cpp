// The tables of dead letters, and of the calls that list and move them.
#include "net/model/call_table.hpp"

namespace waybill {

namespace {

struct shown_transfer {
  std::string_view state, to, why;
};
WAYBILL_TABLE(shown_transfer, "", "",
              {
                  WAYBILL_JSON(state, "state").one_of("under-way in-doubt"),
                  WAYBILL_JSON(to, "to"),
                  WAYBILL_JSON(why, "why", "Why the transfer is in doubt"),
              });

shown_transfer transfer_of(const dead_letter_info& letter) {
  return {letter.transfer, letter.transfer_to, letter.transfer_why};
}
bool is_in_transfer(const dead_letter_info& letter) { return !letter.transfer.empty(); }

} // namespace

// The id, the headers and the body are added by net/admin/letters.cpp.
WAYBILL_TABLE(dead_letter_info, "", "",
              {
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_WIRE(offset, "offset"),
                  WAYBILL_FIELD(why, "why", "why").one_of(model::dead_letter_causes),
                  WAYBILL_FIELD(attempts, "attempts", "attempts"),
                  WAYBILL_FIELD(reason, "reason", "reason"),
                  WAYBILL_FIELD(consumer, "consumer", "consumer"),
                  WAYBILL_FIELD(published, "published", "published"),
                  WAYBILL_FIELD(first_delivered, "firstDelivered", "first_delivered"),
                  WAYBILL_FIELD(died, "died", "died"),
                  WAYBILL_FIELD(bytes, "bytes", "bytes", "Of key, headers and body"),
                  WAYBILL_FIELD(key, "key", "key").as_bytes(),
                  WAYBILL_WIRE(transfer, "transfer"),
                  WAYBILL_WIRE(transfer_to, "transferTo"),
                  WAYBILL_WIRE(transfer_why, "transferWhy"),
                  model::computed<transfer_of>("transfer").or_absent().when<is_in_transfer>(),
                  WAYBILL_OMITTED(headers),
                  WAYBILL_OMITTED(body),
              });

WAYBILL_TABLE(letter_left, "", "", {WAYBILL_WIRE(offset, "offset"), WAYBILL_WIRE(why, "error")});

} // namespace waybill

namespace waybill::model {

WAYBILL_TABLE(stored_dead_letter, "", "",
              {WAYBILL_WIRE(info, "."), WAYBILL_WIRE(message, "message")});
WAYBILL_TABLE(dead_letter_page, "", "",
              {
                  WAYBILL_WIRE(letters, "letters"),
                  WAYBILL_WIRE(next, "next"),
                  WAYBILL_WIRE(more, "more"),
              });
WAYBILL_CALL(list_dead_letters_request, "listDeadLetters",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(from, "from"),
                 WAYBILL_WIRE(most, "most"),
                 WAYBILL_WIRE(with_bodies, "withBodies"),
             });

WAYBILL_TABLE(dead_letter_selection, "", "",
              {
                  WAYBILL_WIRE(topic, "topic"),
                  WAYBILL_WIRE(group, "group"),
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_WIRE(offsets, "offsets"),
              });
WAYBILL_TABLE(moved_dead_letters, "", "",
              {
                  WAYBILL_WIRE(removed, "removed"),
                  WAYBILL_WIRE(offsets, "offsets"),
                  WAYBILL_WIRE(partitions, "partitions"),
                  WAYBILL_WIRE(left, "left"),
              });
WAYBILL_CALL(redrive_dead_letters_request, "redriveDeadLetters", {WAYBILL_WIRE(letters, ".")});
WAYBILL_CALL(purge_dead_letters_request, "purgeDeadLetters", {WAYBILL_WIRE(letters, ".")});
WAYBILL_CALL(release_dead_letters_request, "releaseDeadLetters", {WAYBILL_WIRE(letters, ".")});
WAYBILL_CALL(transfer_dead_letters_request, "transferDeadLetters",
             {
                 WAYBILL_WIRE(letters, "."),
                 WAYBILL_WIRE(to_topic, "toTopic"),
                 WAYBILL_WIRE(to_partition, "toPartition"),
             });

} // namespace waybill::model
