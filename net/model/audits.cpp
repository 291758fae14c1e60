// The tables of audits and verifications, and of their calls.
#include "net/model/call_table.hpp"

namespace waybill {

namespace {

/// Counts, or sums of hashes.
template <class Terms>
bool terms_add_up(const Terms& t) {
  return t.arrived + t.reopened == t.acked + t.ready + t.leased + t.delayed + t.dead + t.redriven +
                                       t.purged + t.for_others + t.skipped + t.dropped_unread +
                                       t.filtered + t.undecided + t.rolled_back + t.compacted;
}

} // namespace

WAYBILL_TABLE(compaction_books, "CompactionBooks", "covered is the sum of the others",
              {
                  WAYBILL_FIELD(covered, "covered", "covered"),
                  WAYBILL_FIELD(carried, "carried", "carried"),
                  WAYBILL_FIELD(superseded, "superseded", "superseded"),
                  WAYBILL_FIELD(tombstones, "tombstones", "tombstones", "Whose time was over"),
                  WAYBILL_FIELD(invisible, "invisible", "invisible",
                                "Rolled back, redriven to one group, or released before"),
                  WAYBILL_FIELD(released, "released", "released",
                                "Carried until retention took them"),
              });

WAYBILL_TABLE(group_sums, "", "",
              {
                  WAYBILL_WIRE(arrived, "arrived"),
                  WAYBILL_WIRE(acked, "acked"),
                  WAYBILL_WIRE(ready, "ready"),
                  WAYBILL_WIRE(leased, "leased"),
                  WAYBILL_WIRE(delayed, "delayed"),
                  WAYBILL_WIRE(dead, "dead"),
                  WAYBILL_WIRE(redriven, "redriven"),
                  WAYBILL_WIRE(purged, "purged"),
                  WAYBILL_WIRE(for_others, "forOthers"),
                  WAYBILL_WIRE(skipped, "skipped"),
                  WAYBILL_WIRE(reopened, "reopened"),
                  WAYBILL_WIRE(dropped_unread, "droppedUnread"),
                  WAYBILL_WIRE(filtered, "filtered"),
                  WAYBILL_WIRE(undecided, "undecided"),
                  WAYBILL_WIRE(rolled_back, "rolledBack"),
                  WAYBILL_WIRE(compacted, "compacted"),
              });

WAYBILL_TABLE(
    group_books, "AuditedGroup", "",
    {
        WAYBILL_FIELD(group, "group", "group"),
        WAYBILL_FIELD(arrived, "arrived", "arrived"),
        WAYBILL_FIELD(acked, "acked", "acked"),
        WAYBILL_FIELD(ready, "ready", "ready"),
        WAYBILL_FIELD(leased, "leased", "leased"),
        WAYBILL_FIELD(delayed, "delayed", "delayed"),
        WAYBILL_FIELD(dead, "dead", "dead"),
        WAYBILL_FIELD(redriven, "redriven", "redriven"),
        WAYBILL_FIELD(purged, "purged", "purged"),
        WAYBILL_FIELD(for_others, "forOthers", "for_others", "Redriven for other groups"),
        WAYBILL_FIELD(expired, "expired", "expired",
                      "Of all dead letters ever made, those whose time ran out"),
        WAYBILL_FIELD(skipped, "skipped", "skipped"),
        WAYBILL_FIELD(reopened, "reopened", "reopened"),
        WAYBILL_FIELD(dropped_unread, "droppedUnread", "dropped_unread"),
        WAYBILL_FIELD(filtered, "filtered", "filtered"),
        WAYBILL_FIELD(undecided, "undecided", "undecided"),
        WAYBILL_FIELD(rolled_back, "rolledBack", "rolled_back"),
        WAYBILL_FIELD(compacted, "compacted", "compacted"),
        WAYBILL_FIELD(overflowed, "overflowed", "overflowed",
                      "Of all dead letters ever made, those beyond the length limit"),
        WAYBILL_FIELD(held, "held", "held",
                      "Of the leased and ready messages, those whose acks a transaction holds"),
        WAYBILL_WIRE(balances, "balances"),
        WAYBILL_WIRE(sums, "sums"),
        model::computed<model::is_right>("balances"),
    });

WAYBILL_TABLE(partition_books, "", "",
              {
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_FIELD(confirmed, "confirmed", "confirmed"),
                  WAYBILL_FIELD(live, "live", "live", "Counted in the store"),
                  WAYBILL_FIELD(dropped, "dropped", "dropped"),
                  WAYBILL_FIELD(entries, "entries", "entries", "Read and checked"),
                  WAYBILL_FIELD(at, "at", "at"),
                  WAYBILL_FIELD(faults, "faults", "faults"),
                  WAYBILL_FIELD(groups, "groups", "groups"),
                  WAYBILL_FIELD(not_compared, "notCompared", "not_compared",
                                "Why a follower's groups were not compared with the leader's"),
                  WAYBILL_WIRE(balances, "balances"),
                  WAYBILL_WIRE(confirmed_sum, "confirmedSum"),
                  WAYBILL_WIRE(live_sum, "liveSum"),
                  WAYBILL_WIRE(dropped_sum, "droppedSum"),
                  WAYBILL_WIRE(next_offset, "nextOffset"),
                  WAYBILL_WIRE(epochs, "epochs").sent_with("epoch firstOffset"),
                  WAYBILL_FIELD(transactions, "transactions", "transactions"),
                  WAYBILL_WIRE(transaction_sums, "transactionSums"),
                  WAYBILL_FIELD(compaction, "compaction", "compaction"),
              });

WAYBILL_TABLE(audit_progress, "", "", {WAYBILL_WIRE(next, "next"), WAYBILL_WIRE(last, "last")});

WAYBILL_TABLE(gateway_counts, "", "",
              {
                  WAYBILL_FIELD(confirmed, "confirmed", "confirmed"),
                  WAYBILL_FIELD(fanout, "fanout", "fanout",
                                "One for each queue beyond the first that a message was routed to"),
                  WAYBILL_FIELD(unconfirmed, "unconfirmed", "unconfirmed",
                                "Treated as stored, but not confirmed to a client"),
                  WAYBILL_FIELD(stored, "stored", "stored",
                                "In the batches that partitions reported as committed"),
                  WAYBILL_FIELD(unroutable, "unroutable", "unroutable"),
                  WAYBILL_FIELD(returned, "returned", "returned",
                                "Unroutable, and sent back to the publisher"),
                  WAYBILL_FIELD(queue_deleted, "queueDeleted", "queue_deleted",
                                "Their queue was deleted while they were in flight"),
                  model::computed<&gateway_counts::missing>("missing"),
              });

WAYBILL_TABLE(replica_verdict, "", "",
              {
                  WAYBILL_FIELD(node, "node", "node"),
                  WAYBILL_FIELD(says, "verdict", "verdict")
                      .one_of("unreachable in-log dropped different unknown behind lost"),
                  WAYBILL_FIELD(detail, "detail", "detail"),
              });

WAYBILL_TABLE(verification, "", "",
              {
                  WAYBILL_WIRE(found, "inLog|dropped|different|unknown|lost"),
                  WAYBILL_WIRE(detail, "different|unknown|lost"),
                  WAYBILL_WIRE(replicas, "replicas"),
                  WAYBILL_WIRE(transaction, "transaction"),
                  WAYBILL_WIRE(compaction, "compaction"),
              });

WAYBILL_TABLE(receipt, "", "",
              {
                  WAYBILL_WIRE(topic, "topic"),
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_WIRE(offset, "offset"),
                  WAYBILL_WIRE(entry, "entry"),
              });

} // namespace waybill

namespace waybill::model {

bool is_right(const group_books& group) {
  return group.balances && terms_add_up(group) && terms_add_up(group.sums);
}

edge_report report_of(const node_edges& edges) {
  edge_report report{edges.node, edges.why_unknown, {}, {}, {}};
  if (!edges.counts)
    return report;
  report.since = edges.counts->since;
  for (std::size_t i = 0; i < edge_protocol_names.size(); ++i)
    report.gateways.push_back({std::string{edge_protocol_names[i]}, edges.counts->gateways[i]});
  for (std::size_t i = 0; i < drop_reason_names.size(); ++i) {
    report.dropped.emplace_back(drop_reason_names[i], edges.counts->dropped[i]);
    report.restored.emplace_back(drop_reason_names[i], edges.counts->restored[i]);
  }
  return report;
}

node_edges edges_of(const edge_report& report) {
  if (!report.why_unknown.empty())
    return {report.node, std::nullopt, report.why_unknown};
  edge_counts counts{report.since};
  for (const auto& each : report.gateways)
    for (std::size_t i = 0; i < edge_protocol_names.size(); ++i)
      if (each.protocol == edge_protocol_names[i])
        counts.gateways[i] = each.counts;
  const auto copy = [](const auto& by_name, auto& by_number) {
    for (const auto& [reason, messages] : by_name)
      for (std::size_t i = 0; i < drop_reason_names.size(); ++i)
        if (reason == drop_reason_names[i])
          by_number[i] = messages;
  };
  copy(report.dropped, counts.dropped);
  copy(report.restored, counts.restored);
  return {report.node, counts};
}

WAYBILL_TABLE(running_audit, "", "", {WAYBILL_WIRE(number, "number"), WAYBILL_WIRE(read, ".")});
WAYBILL_TABLE(audit_state, "", "", {WAYBILL_WIRE(books, "ok"), WAYBILL_WIRE(running, "underWay")});
WAYBILL_TABLE(audit_request, "", "",
              {
                  WAYBILL_WIRE(topic, "topic"),
                  WAYBILL_WIRE(partition, "partition"),
                  WAYBILL_WIRE(node, "node"),
                  WAYBILL_WIRE(number, "number"),
                  WAYBILL_WIRE(all_terms, "allTerms"),
                  WAYBILL_WIRE(has_compacted_term, "compactedTerm"),
              });
WAYBILL_METHOD(audit_request, "audit", "outcome");

WAYBILL_TABLE(
    gateway_report, "GatewayCounts",
    "confirmed + fanout + unconfirmed = stored + unroutable + returned + queue_deleted + missing",
    {WAYBILL_FIELD(protocol, "protocol", "protocol").one_of(protocol_names),
     WAYBILL_FIELD(counts, ".", "*")});
WAYBILL_TABLE(edge_report, "", "",
              {
                  WAYBILL_FIELD(node, "node", "node"),
                  WAYBILL_WIRE(why_unknown, "whyUnknown"),
                  WAYBILL_FIELD(since, "since", "since"),
                  WAYBILL_FIELD(gateways, "gateways", "gateways"),
                  WAYBILL_FIELD(dropped, "dropped", "dropped",
                                "Messages by reason, counted once for each group")
                      .sent_with("reason messages")
                      .one_of(drop_reasons),
                  WAYBILL_FIELD(restored, "restored", "restored",
                                "From the trash through this node, whichever had dropped them")
                      .sent_with("reason messages")
                      .one_of(drop_reasons),
              });
WAYBILL_METHOD(audit_edges_request, "auditEdges");

WAYBILL_TABLE(verify_request, "", "", {WAYBILL_WIRE(of, ".")});
WAYBILL_METHOD(verify_request, "verify", "outcome");

} // namespace waybill::model
