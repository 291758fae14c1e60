// The tables of transactional messages, and of the calls about them.
#include "net/model/call_table.hpp"

namespace waybill {

WAYBILL_TABLE(transaction_totals, "TransactionTotals",
              "prepared = undecided + committed + rolled_back + expired",
              {
                  WAYBILL_FIELD(prepared, "prepared", "prepared"),
                  WAYBILL_FIELD(undecided, "undecided", "undecided"),
                  WAYBILL_FIELD(committed, "committed", "committed"),
                  WAYBILL_FIELD(rolled_back, "rolledBack", "rolled_back", "By a decision"),
                  WAYBILL_FIELD(expired, "expired", "expired",
                                "Rolled back by the topic's retention"),
              });

} // namespace waybill

namespace waybill::model {

bool adds_up(const transaction_totals& t) {
  return t.prepared == t.undecided + t.committed + t.rolled_back + t.expired;
}

WAYBILL_TABLE(message_decision, "", "",
              {
                  WAYBILL_WIRE(offset, "offset"),
                  WAYBILL_WIRE(entry, "entry"),
                  WAYBILL_WIRE(commit, "commit"),
              });
WAYBILL_TABLE(refused_decision, "", "", {WAYBILL_WIRE(index, "index"), WAYBILL_WIRE(why, "error")});
WAYBILL_TABLE(decide_answer, "", "", {WAYBILL_WIRE(refused, "refused")});
WAYBILL_CALL(decide_request, "decide",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(decisions, "decisions"),
             });

WAYBILL_TABLE(undecided_message, "", "",
              {
                  WAYBILL_WIRE(offset, "offset"),
                  WAYBILL_WIRE(entry, "entry"),
                  WAYBILL_WIRE(group, "group"),
                  WAYBILL_WIRE(id, "id"),
                  WAYBILL_WIRE(user, "user"),
                  WAYBILL_WIRE(prepared, "prepared"),
                  WAYBILL_WIRE(age, "ageMs"),
                  WAYBILL_WIRE(is_part, "isPart"),
                  WAYBILL_WIRE(is_in_doubt, "inDoubt"),
                  WAYBILL_WIRE(producer_id, "producerId"),
              });
WAYBILL_TABLE(undecided_messages, "", "",
              {
                  WAYBILL_WIRE(transactions, "transactions"),
                  WAYBILL_WIRE(next, "next"),
                  WAYBILL_WIRE(more, "more"),
              });
WAYBILL_CALL(list_undecided_request, "listUndecided",
             {
                 WAYBILL_WIRE(topic, "topic"),
                 WAYBILL_WIRE(partition, "partition"),
                 WAYBILL_WIRE(group, "group"),
                 WAYBILL_WIRE(older, "olderMs"),
                 WAYBILL_WIRE(from, "from"),
                 WAYBILL_WIRE(most, "most"),
             });

} // namespace waybill::model
