// The tables of HTTP's own answers, and the list of all schemas.
#include "net/api/answers/answers.hpp"

#include "net/admin/diagnosis.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/letters.hpp"
#include "net/admin/shown_failure.hpp"
#include "net/admin/users.hpp"
#include "net/admin/verifying.hpp"
#include "net/api/answers/overview.hpp"

namespace waybill::api {

WAYBILL_TABLE(
    next_page, "", "",
    {WAYBILL_JSON(link, "next", "The link to the next page; null on the last page").or_null()});

WAYBILL_TABLE(problem_answer, "", "",
              {
                  WAYBILL_JSON(type, "type"),
                  WAYBILL_JSON(title, "title"),
                  WAYBILL_JSON(status, "status"),
                  WAYBILL_JSON(code, "code", "A stable error code, as listed in docs/errors.md"),
                  WAYBILL_JSON(retry, "retry", "Whether the same request may succeed later"),
                  WAYBILL_JSON(detail, "detail"),
                  WAYBILL_JSON(effect, "effect", "Whether the request may have changed anything")
                      .one_of(admin::effect_words),
                  WAYBILL_JSON(remedy, "remedy", "What to do next, as described in docs/errors.md")
                      .one_of(admin::remedy_words),
              });
WAYBILL_TABLE(
    problem_progress, "", "",
    {
        WAYBILL_JSON(outcome, "outcome",
                     "For a publish: whether the messages without a receipt may be in the log. For "
                     "a transaction: rolled-back")
            .or_absent()
            .one_of("not-taken unknown rolled-back"),
        WAYBILL_JSON(receipts, "receipts",
                     "For a publish: the receipt of each message, or null if it has none")
            .or_absent(),
        WAYBILL_JSON(done, "done", "Leases that were settled").or_absent(),
        WAYBILL_JSON(lost, "lost", "Leases that were no longer valid").or_absent(),
        WAYBILL_JSON(items, "items", "For a commit or rollback: the result for each receipt")
            .or_absent()
            .one_of("[TransactionDecision]"),
        WAYBILL_JSON(transaction, "transaction", "A transaction's own receipt, if it has begun")
            .or_absent(),
        WAYBILL_JSON(leases_used, "leases_used",
                     "For a transaction: true if it has ended its leases, so that their messages "
                     "are redelivered")
            .or_absent(),
    });

WAYBILL_TABLE(
    session_answer, "Session", "",
    {
        WAYBILL_JSON(user, "user"),
        WAYBILL_JSON(by, "by").one_of("owner system-user certificate token password nothing"),
        WAYBILL_JSON(grants, "grants"),
        WAYBILL_JSON(node, "node"),
        WAYBILL_JSON(clustered, "clustered"),
        WAYBILL_JSON(access, "access").one_of("all look"),
        WAYBILL_JSON(bodies, "bodies"),
    });
WAYBILL_TABLE(logout_answer, "LogOutAnswer", "", {WAYBILL_JSON(logged_out, "logged_out")});
WAYBILL_TABLE(live_frame, "LiveFrame",
              "Keyed by the watched path. An empty frame is a heartbeat, sent every 15 s.",
              {WAYBILL_JSON(changed, "changed").one_of("object"),
               WAYBILL_JSON(failed, "failed").one_of("Problem")});

WAYBILL_TABLE(
    job_answer, "Job", "",
    {
        WAYBILL_JSON(id, "id"),
        WAYBILL_JSON(kind, "kind")
            .one_of("redrive purge release audit move drain rebalance adopt finalize"),
        WAYBILL_JSON(subject, "subject",
                     "TOPIC/GROUP, a topic, a partition or a node; empty for everything"),
        WAYBILL_JSON(dry_run, "dry_run"),
        WAYBILL_JSON(user, "user"),
        WAYBILL_JSON(state, "state", "done: it has finished, and the summary has the outcome")
            .one_of("running done failed stopped"),
        WAYBILL_JSON(started, "started"),
        WAYBILL_JSON(ended, "ended").or_null(),
        WAYBILL_JSON(done, "done", "Dead letters, replicas or partitions processed so far"),
        WAYBILL_JSON(total, "total", "The total to process; null if unknown").or_null(),
        WAYBILL_JSON(looked_at, "looked_at",
                     "Dead letters scanned so far, whether or not they matched"),
        WAYBILL_JSON(summary, "summary", "The last line of --json; null if there is none yet")
            .one_of("null LettersMoved AuditSummary PartitionDetails NodeDrained RebalancePlan "
                    "Rebalanced Adoption ClusterFinalized"),
        WAYBILL_JSON(problem, "problem").or_absent().one_of("Problem"),
        WAYBILL_JSON(results, "results", "The first ten results").one_of("[JobResult]"),
        WAYBILL_JSON(results_kept, "results_kept"),
        WAYBILL_JSON(results_left_out, "results_left_out",
                     "Results dropped for lack of space; results that report a problem have their "
                     "own space"),
    });

WAYBILL_TABLE(shown_browsed, "BrowsedMessage", admin::contents_help,
              {
                  WAYBILL_JSON(message, "*").except("transaction filter_error amqp discarded"),
                  WAYBILL_JSON(body_bytes, "body_bytes", "Size of the whole body"),
                  WAYBILL_JSON(cut, "cut", "The body is truncated here"),
                  // Last, so that the released CSV columns keep their positions.
                  model::computed<&shown_browsed::message>("*").only(
                      "transaction filter_error amqp discarded"),
              });
WAYBILL_TABLE(shown_gap, "BrowseGap", "Messages that are no longer in the log",
              {
                  WAYBILL_JSON(partition, "partition"),
                  WAYBILL_JSON(first, "first"),
                  WAYBILL_JSON(last, "last"),
                  WAYBILL_JSON(says, "says"),
              });
WAYBILL_TABLE(missing_partition, "", "",
              {WAYBILL_JSON(partition, "partition"), WAYBILL_JSON(detail, "detail")});
WAYBILL_TABLE(
    browse_summary, "", "",
    {
        WAYBILL_JSON(
            newer, "newer",
            "The link to messages published after this request; null while `next` leads there")
            .or_null(),
        WAYBILL_JSON(looked_at, "looked_at", "Messages scanned for this page"),
        WAYBILL_JSON(gaps, "gaps"),
        WAYBILL_JSON(missing, "missing", "Partitions that are currently unavailable"),
    });
WAYBILL_TABLE(transaction_page, "ListTransactionsAnswer", "",
              {WAYBILL_JSON(items, "items").one_of("[Transaction]"), WAYBILL_JSON(next, "*"),
               WAYBILL_JSON(missing, "missing",
                            "Partitions that are unavailable, and that this page has skipped")});
WAYBILL_TABLE(shown_trace, "MessageTrace", "",
              {
                  WAYBILL_JSON(trace, "*"),
                  WAYBILL_JSON(message, "message").or_absent().one_of("BrowsedMessage"),
                  WAYBILL_JSON(not_shown, "not_shown", "Why there is no `message`").or_absent(),
              });
WAYBILL_TABLE(search_notes, "", "", {WAYBILL_JSON(notes, "notes", "Notes on what was omitted")});
WAYBILL_TABLE(scanned_letters, "", "",
              {WAYBILL_JSON(looked_at, "looked_at", "Dead letters scanned for this page")});
WAYBILL_TABLE(banned_node_list, "", "", {WAYBILL_JSON(banned_nodes, "banned_nodes")});

WAYBILL_TABLE(
    published_messages, "PublishedMessages", "",
    {
        WAYBILL_JSON(receipts, "receipts", "One for each message, in order"),
        WAYBILL_JSON(repeated, "repeated",
                     "True if all messages were already in the log before this request"),
        WAYBILL_JSON(note, "note",
                     "A note for people: with as=lines, how many blank lines became empty messages")
            .or_absent(),
    });
WAYBILL_TABLE(leased_message, "LeasedMessage", "",
              {
                  WAYBILL_JSON(message, "*"),
                  WAYBILL_JSON(lease, "lease", "For ack, nack, extend and give-back, on any node"),
                  WAYBILL_JSON(until, "until", "When the lease expires"),
              });
WAYBILL_TABLE(taken_messages, "TakenMessages", "",
              {WAYBILL_JSON(messages, "messages").one_of("[LeasedMessage]"),
               WAYBILL_JSON(created_in, "created_in",
                            "Partitions in which this take has created the group; only with "
                            "`broadcast` or a filter. After an instance's first take, it means "
                            "that its group had expired, and that it has missed messages")
                   .or_absent()});
WAYBILL_TABLE(settled_leases, "SettledLeases", "",
              {WAYBILL_JSON(done, "done"), WAYBILL_JSON(lost, "lost")});
WAYBILL_TABLE(
    transaction_answer, "TransactionOutcome", "",
    {
        WAYBILL_JSON(outcome, "outcome", "With status 200 committed, and with 202 unknown")
            .one_of("committed unknown"),
        WAYBILL_JSON(transaction, "transaction", "Its own receipt, if that is known").or_null(),
        WAYBILL_JSON(receipts, "receipts", "Of a commit: one for each message, in order")
            .or_absent(),
        WAYBILL_JSON(repeated, "repeated", "True if an earlier request has committed it"),
        WAYBILL_JSON(detail, "detail", "Why the outcome is unknown, and what to do").or_absent(),
    });

json items_json(json items) {
  json page(json::value_t::object);
  page.get_ref<json::object_t&>().reserve(16); // growing it would copy the items
  page["items"] = std::move(items);
  return page;
}

json answer_schemas() {
  using model::table_for;
  admin::schema_set all;
  for (const auto add :
       {admin::add_amqp_schemas, admin::add_audit_schemas, admin::add_cluster_schemas,
        admin::add_definition_schemas, admin::add_filter_schemas, admin::add_group_schemas,
        admin::add_letter_move_schemas, admin::add_placement_schemas, admin::add_purge_schemas,
        admin::add_seek_schemas, admin::add_topic_note_schemas, admin::add_topic_schemas,
        admin::add_transaction_schemas, admin::add_trash_schemas, admin::add_upgrade_schemas,
        admin::add_user_schemas, admin::add_deletion_schemas, add_overview_schemas})
    add(all);
  all.add<session_answer, logout_answer, live_frame, job_answer, published_messages, leased_message,
          taken_messages, settled_leases, transaction_answer, transaction_page>();
  all.add_object("Problem", {&table_for<problem_answer>(), &table_for<problem_progress>()});
  all.add_choice("JobResult", "LetterMove AuditedPartition");
  const auto* const next = &table_for<next_page>();
  all.add_list("BrowseMessagesAnswer", table_for<shown_browsed>(),
               {next, &table_for<browse_summary>()});
  all.add_list("ExplainGroupAnswer", admin::finding_table(),
               {next, &table_for<admin::group_diagnosis>()});
  all.add_list("TraceKeyAnswer", table_for<shown_trace>(), {next, &table_for<search_notes>()});
  all.add_list("VerifyReceiptsAnswer", table_for<admin::verified_receipt>(),
               {&table_for<admin::receipt_counts>()});
  all.add_list("ListDeadLettersAnswer", table_for<admin::dead_letter_view>(),
               {next, &table_for<scanned_letters>()});
  all.add_list("ListUsersAnswer", table_for<admin::user_view>(),
               {next, &table_for<banned_node_list>()});
  all.add_name("Next", "ListUsersAnswer", "next");
  return all.all();
}

} // namespace waybill::api
