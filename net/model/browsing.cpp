// The tables of traces and browsed messages, and of their calls.
#include "net/model/call_table.hpp"

namespace waybill {

namespace {

/// A step's `who` stands in JSON under the name of its role.
std::string_view producer_in(const trace_step& step) {
  return step.what == "received" ? step.who : std::string_view{};
}
std::string_view node_in(const trace_step& step) {
  return step.what == "stored" ? step.who : std::string_view{};
}
std::string_view consumer_in(const trace_step& step) {
  return step.what == "received" || step.what == "stored" ? std::string_view{} : step.who;
}
bool is_written(const trace_step& step) { return step.entry > 0; }
bool was_prepared(const message_trace& trace) {
  return !trace.transaction_group.empty() || trace.transaction != transaction_state::committed;
}
bool has_producer(const message_trace& trace) { return trace.is_there && !trace.producer.empty(); }

} // namespace

WAYBILL_TABLE(trace_step, "", "",
              {
                  WAYBILL_FIELD(at, "at", "at"),
                  WAYBILL_FIELD(what, "what", "what"),
                  WAYBILL_FIELD(group, "group", "group").or_absent(),
                  WAYBILL_WIRE(who, "who"),
                  model::computed<producer_in>("producer").or_absent(),
                  model::computed<node_in>("node").or_absent(),
                  model::computed<consumer_in>("consumer").or_absent(),
                  WAYBILL_FIELD(attempt, "attempt", "attempt").or_absent(),
                  WAYBILL_FIELD(why, "why", "why").or_absent(),
                  WAYBILL_FIELD(reason, "reason", "reason").or_absent(),
                  WAYBILL_FIELD(until, "until", "until").or_absent(),
                  WAYBILL_FIELD(id, "id", "id", "Where the message went, or came from").or_absent(),
                  WAYBILL_FIELD(entry, "entry", "entry").or_absent(),
                  WAYBILL_FIELD(epoch, "epoch", "epoch").or_absent().when<is_written>(),
              });

WAYBILL_TABLE(
    group_standing, "", "",
    {WAYBILL_FIELD(group, "group", "group"),
     WAYBILL_FIELD(now, "now", "now").one_of("ready out delayed dead-letter settled undecided")});

// The id, the receipt and the steps with their sentences are added by net/admin/tracing.cpp.
WAYBILL_TABLE(
    message_trace, "", "",
    {
        WAYBILL_WIRE(offset, "offset"),
        WAYBILL_FIELD(is_there, "isThere", "in_log"),
        WAYBILL_FIELD(key, "key", "key").as_bytes().or_absent().when<&message_trace::is_there>(),
        WAYBILL_FIELD(bytes, "bytes", "bytes").or_absent().when<&message_trace::is_there>(),
        WAYBILL_FIELD(entry, "entry", "entry").or_absent().when<&message_trace::is_there>(),
        WAYBILL_FIELD(producer, "producer", "producer").or_absent().when<has_producer>(),
        WAYBILL_FIELD(number, "number", "batch", "The producer's batch number")
            .or_absent()
            .when<has_producer>(),
        WAYBILL_FIELD(place, "place", "place").or_absent().when<has_producer>(),
        WAYBILL_FIELD(messages, "messages", "messages").or_absent().when<has_producer>(),
        WAYBILL_FIELD(came_from, "cameFrom", "came_from",
                      "The dead letter that it was redriven from")
            .or_absent(),
        WAYBILL_WIRE(steps, "steps"),
        WAYBILL_FIELD(groups, "groups", "groups"),
        WAYBILL_FIELD(told_from, "toldFrom", "told_from", "Earlier steps are missing").or_absent(),
        WAYBILL_FIELD(told_until, "toldUntil", "told_until", "Later steps were not read")
            .or_absent(),
        WAYBILL_FIELD(transaction, "transaction", "transaction")
            .one_of(model::transaction_states)
            .or_absent()
            .when<was_prepared>(),
        WAYBILL_FIELD(transaction_group, "transactionGroup", "transaction_group").or_absent(),
        WAYBILL_FIELD(transaction_id, "transactionId", "transaction_id").as_bytes().or_absent(),
    });

WAYBILL_TABLE(key_search, "", "",
              {
                  WAYBILL_WIRE(newest, "offsets"),
                  WAYBILL_WIRE(others, "others"),
                  WAYBILL_WIRE(reached, "reached"),
                  WAYBILL_WIRE(told_from, "toldFrom"),
              });

WAYBILL_TABLE(offset_range, "", "", {WAYBILL_WIRE(first, "first"), WAYBILL_WIRE(end, "end")});

WAYBILL_TABLE(browse_question, "", "",
              {
                  WAYBILL_WIRE(from, "from.offset|from.time|from.before"),
                  WAYBILL_WIRE(offset, "from.offset|from.before"),
                  WAYBILL_WIRE(at, "from.time"),
                  WAYBILL_WIRE(key, "only.key"),
                  WAYBILL_WIRE(messages_max, "messagesMax"),
                  WAYBILL_WIRE(bytes_max, "bytesMax"),
                  WAYBILL_WIRE(only_places, "onlyPlaces"),
                  WAYBILL_WIRE(with_groups, "withGroups"),
                  WAYBILL_OMITTED(filter),
              });

} // namespace waybill

namespace waybill::model {

WAYBILL_CALL(trace_request, "traceMessage",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(offset, "offset"),
             });
WAYBILL_CALL(find_messages_request, "findMessages",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(key, "key"),
                 WAYBILL_WIRE(most, "most"),
                 WAYBILL_WIRE(before, "before"),
             });

WAYBILL_TABLE(batch_entry, "", "",
              {WAYBILL_WIRE(offset, "offset"), WAYBILL_WIRE(position, "position")});
WAYBILL_TABLE(browsed_batch, "", "",
              {
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_WIRE(batch, "batch"),
                  WAYBILL_WIRE(published, "published"),
                  WAYBILL_WIRE(messages, "deliveries"),
                  WAYBILL_WIRE(written, "epoch"),
                  WAYBILL_WIRE(is_redriven, "redriven"),
                  WAYBILL_WIRE(topic, "topicId"),
                  WAYBILL_WIRE(epoch_mark, "epochMark"),
              });
WAYBILL_TABLE(browse_filter_error, "", "",
              {WAYBILL_WIRE(offset, "offset"), WAYBILL_WIRE(reason, "reason")});
WAYBILL_TABLE(browsed_discard, "", "",
              {WAYBILL_WIRE(group, "group"), WAYBILL_WIRE(cause, "cause"),
               WAYBILL_WIRE(messages, "messages")});
WAYBILL_TABLE(browsed_batches, "", "",
              {
                  WAYBILL_WIRE(batches, "chunks"),
                  WAYBILL_WIRE(first, "first"),
                  WAYBILL_WIRE(next, "next"),
                  WAYBILL_WIRE(end, "end"),
                  WAYBILL_WIRE(gone, "gone"),
                  WAYBILL_WIRE(settled, "settled"),
                  WAYBILL_WIRE(maybe_unread, "maybeUnread"),
                  WAYBILL_WIRE(groups, "groups"),
                  WAYBILL_WIRE(undecided, "undecided"),
                  WAYBILL_WIRE(rolled_back, "rolledBack"),
                  WAYBILL_WIRE(unknown, "unknown"),
                  WAYBILL_WIRE(filter_errors, "filterErrors"),
                  WAYBILL_WIRE(entries, "entries"),
                  WAYBILL_WIRE(discarded, "discarded"),
              });
WAYBILL_CALL(browse_request, "browseMessages",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(question, "what"),
                 WAYBILL_WIRE(accepts_compressed, "what.acceptsCompressed"),
                 WAYBILL_WIRE(accepts_uncommitted, "what.acceptsUncommitted"),
             });
WAYBILL_CALL(browse_filtered_request, "browseFiltered",
             {WAYBILL_WIRE(browse, "."), WAYBILL_WIRE(filter, "filter")});

} // namespace waybill::model
