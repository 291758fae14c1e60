// The operations that correspond to commands of the command line. The requests in the bodies exist
// only so that their tables can be made.
#include "net/api/openapi/operation.hpp"

#include "net/admin/deletion.hpp"
#include "net/admin/requests.hpp"

namespace waybill::api {

namespace {

constexpr std::string_view letter_notes =
    "Select with exactly one of: ids, all, or filters. An empty filter is refused. The results are "
    "LetterMove, the summary is LettersMoved.";
constexpr std::string_view receipts_schema = R"({"type": "object", "additionalProperties": false,
  "required": ["receipts"], "properties": {"receipts": {"type": "array", "items": {"type": "string"}}}})";
/// Of a search, by header and by JSON value each.
constexpr std::size_t conditions_max = 16;

argument body_max_argument(std::string_view usual) {
  return argument{"body_max", value_type::count,
                  "Bodies are truncated to this many bytes; in CSV only if this is given"}
      .within({0, whole_body_bytes})
      .by_default(usual);
}

void add_topic_operations(operation_table& table) {
  table.tag = "topics";
  admin::topic_request topic;
  admin::purge_wish purge;
  admin::deletion_request deletion;
  table
      .add("GET /v1/topics/{topic}", "describeTopic",
           "Describe a topic, its partitions and its groups' lag, as the leaders currently report "
           "them")
      .returns("TopicDescription");
  table.add("PUT /v1/topics/{topic}", "createTopic", "Create a topic")
      .creating()
      .with_body(admin::create_topic_arguments(topic))
      .returns("CreateTopicAnswer");
  table
      .add("PATCH /v1/topics/{topic}", "setTopic",
           "Set a topic's number of replicas and its retention")
      .with_body(admin::set_topic_arguments(topic))
      .returns("SetTopicAnswer");
  table.add("DELETE /v1/topics/{topic}", "deleteTopic", "Delete a topic, which goes to the trash")
      .with_query(admin::deletion_arguments(deletion))
      .confirmed("The topic's name")
      .returns("DeleteTopicAnswer");
  table
      .add("POST /v1/topics/{topic}/purge", "purgeTopic",
           "Purge a topic's messages, and keep the topic")
      .with_body(admin::purge_arguments(purge))
      .confirmed_in_body("The topic's name")
      .returns("TopicPurged");
  table
      .add("DELETE /v1/topics/{topic}/producers/{producer}", "releaseProducer",
           "Forget a producer's name, so that its repeats are stored again")
      .confirmed("The producer's name")
      .returns("ReleaseProducerAnswer");
}

void add_group_operations(operation_table& table) {
  table.tag = "groups";
  admin::group_request group;
  admin::filter_request filter;
  admin::seek_wish seek;
  admin::deletion_request deletion;
  table
      .add("GET /v1/topics/{topic}/groups", "listGroupsOfTopic",
           "List a topic's groups, as the leaders currently report them")
      .paged()
      .returns_list("GroupDetails");
  table
      .add("GET /v1/topics/{topic}/groups/{group}", "describeGroup",
           "Describe a group: its settings, and its statistics by partition")
      .returns("GroupDetails");
  table
      .add("PATCH /v1/topics/{topic}/groups/{group}", "setGroup",
           "Set a group's delivery settings; creates the group if it does not exist")
      .with_body(admin::set_group_arguments(group))
      .returns("SetGroupAnswer");
  table
      .add("GET /v1/topics/{topic}/groups/{group}/filter-trial", "tryFilter",
           "Try a filter for a group on the topic's newest messages, without setting it")
      .with_query(admin::filter_arguments(filter))
      .returns("FilterTrial");
  table
      .add("DELETE /v1/topics/{topic}/groups/{group}", "deleteGroup",
           "Delete a group, with its position and its dead letters")
      .with_query(admin::deletion_arguments(deletion))
      .confirmed("The group's name")
      .returns("DeleteGroupAnswer");
  table
      .add(
          "GET /v1/topics/{topic}/groups/{group}/why", "explainGroup",
          "Explain what is stuck in each partition of a group, with which consumer, and what to do")
      .returns("ExplainGroupAnswer");
  table
      .add("POST /v1/topics/{topic}/groups/{group}/seek", "seekGroup",
           "Move a group to another position")
      .with_body(admin::seek_arguments(seek))
      .confirmed_in_body("The group's name; required with `permanent`")
      .returns("GroupSought");
  table
      .add("POST /v1/topics/{topic}/groups/{group}/seen", "seeDropped",
           "Acknowledge that retention has dropped unread messages, which clears the alarm")
      .returns("SeeDroppedAnswer");
}

void add_letter_operations(operation_table& table) {
  table.tag = "dead letters";
  admin::letter_wish letters;
  table
      .add("GET /v1/topics/{topic}/groups/{group}/dead-letters", "listDeadLetters",
           "List a group's dead letters, by partition and offset")
      .with_notes("A page reads for a limited time, so it may be short or empty and still have a "
                  "next page.")
      .with_query(admin::list_letters_arguments(letters))
      .with_query({argument{"bodies", value_type::flag,
                            "Include headers and bodies, if the caller may consume as the group"}})
      .paged()
      .returns("ListDeadLettersAnswer");
  table
      .add("GET /v1/topics/{topic}/groups/{group}/dead-letters/{partition}/{offset}",
           "showDeadLetter",
           "Show a dead letter; with headers and body if the caller may consume as the group")
      .returns("DeadLetter");
  table
      .add("POST /v1/topics/{topic}/groups/{group}/dead-letters/redrive", "redriveDeadLetters",
           "Send dead letters back to their group, or to another topic")
      .with_notes(letter_notes)
      .with_body(admin::redrive_arguments(letters))
      .returns_job();
  table
      .add("POST /v1/topics/{topic}/groups/{group}/dead-letters/purge", "purgeDeadLetters",
           "Move dead letters to the trash")
      .with_notes(letter_notes)
      .with_body(admin::purge_letters_arguments(letters))
      .confirmed_in_body("The group's name")
      .returns_job();
  table
      .add("POST /v1/topics/{topic}/groups/{group}/dead-letters/release", "releaseDeadLetters",
           "Give up transfers that are in doubt, which makes them ordinary dead letters again")
      .with_notes(letter_notes)
      .with_body(admin::move_letters_arguments(letters))
      .returns_job();
}

void add_trash_operations(operation_table& table) {
  table.tag = "trash";
  admin::restore_request restore;
  table.add("GET /v1/trash", "listTrash", "List what was discarded or deleted, and can be restored")
      .returns("TrashListing");
  table
      .add("GET /v1/topics/{topic}/trash", "listTrashOfTopic",
           "List a topic's trash, and the deleted topics that had its name")
      .returns("TopicTrash");
  table
      .add("POST /v1/topics/{topic}/trash/restore", "restoreTrash",
           "Restore a topic's discarded messages, or a deleted topic or queue")
      .with_notes("It fails if nothing was restored. Otherwise `refused` counts the items that "
                  "stay in the trash, and each says why.")
      .with_body(admin::restore_arguments(restore))
      .returns("TrashRestored");
  table
      .add("DELETE /v1/topics/{topic}/trash", "emptyTrash",
           "Permanently delete a topic's trash, and the deleted topics that had its name")
      .confirmed("The topic's name")
      .returns("TrashEmptied");
}

void add_browse_operations(operation_table& table) {
  table.tag = "browsing";
  using enum value_type;
  admin::filter_request filter;
  table
      .add("GET /v1/topics/{topic}/messages", "browseMessages",
           "Browse messages without consuming them")
      .with_notes("Partitions are merged by time. A page reads at most 32 MiB, so it may be short "
                  "or empty and still have a next page.")
      .with_query(
          {argument{"from", text,
                    "newest (reads backwards), earliest, latest, an offset, a time, or a relative "
                    "time such as -15m"}
               .by_default("newest"),
           argument{"partition", count, "Only this partition"}.within({0, UINT32_MAX}),
           {"key", text, "Only messages with this key"},
           {"text", text, "Only messages whose body contains this text"},
           argument{
               "header", text,
               "Only messages with this header: NAME, or NAME=VALUE. AMQP's headers count, and "
               "so do names such as amqp.routing_key"}
               .list(conditions_max),
           argument{"json", text,
                    "Only messages whose body is JSON with this value: /customer/id=17"}
               .list(conditions_max),
           body_max_argument("4096")})
      .with_query(admin::filter_arguments(filter))
      .paged()
      .returns("BrowseMessagesAnswer");
  table.add("GET /v1/topics/{topic}/traces", "traceKey", "Trace the newest messages with a key")
      .with_query({argument{"key", text, "The key"}.required(),
                   argument{"max", count, "Maximum number of messages"}
                       .within({1, 100})
                       .by_default("10")
                       .formerly("most")})
      .returns("TraceKeyAnswer");
  table
      .add("GET /v1/messages/{topic}/{partition}/{offset}", "traceMessage",
           "Trace a message: its history, its receipt and its content")
      .with_query({body_max_argument("65536")})
      .returns("MessageTrace");
  table
      .add("GET /v1/messages/{topic}/{partition}/{offset}/body", "getMessageBody",
           "Download a message's body")
      .returns_other("application/octet-stream");
  table
      .add("POST /v1/verify", "verifyReceipts",
           "Verify on every replica that the messages of these receipts are in the log")
      .with_query({argument{"quiet", flag, "Return only the receipts that fail verification"}})
      .with_raw_body("text/plain",
                     R"({"type": "string", "description": "One receipt per line, at most 10,000"})")
      .with_raw_body("application/json", receipts_schema)
      .returns("VerifyReceiptsAnswer");
}

void add_partition_operations(operation_table& table) {
  table.tag = "partitions";
  admin::move_request move;
  table
      .add("GET /v1/topics/{topic}/partitions", "listPartitionsOfTopic",
           "List a topic's partitions, as their leaders currently report them")
      .returns_list("PartitionDetails");
  table.add("GET /v1/partitions/{topic}/{partition}", "describePartition", "Describe a partition")
      .returns("PartitionDetails");
  table
      .add("POST /v1/partitions/{topic}/{partition}/move", "movePartition",
           "Move a partition to other nodes")
      .with_notes("The summary is PartitionDetails.")
      .with_body(admin::move_arguments(move))
      .returns_job();
  table
      .add("POST /v1/partitions/{topic}/{partition}/force-leader", "forceLeader",
           "Force a replica to become the leader; messages that it lacks are lost")
      .with_body({argument{"node", value_type::name, "The node whose replica becomes the leader"}
                      .required()})
      .confirmed_in_body("TOPIC/PARTITION; without it, the error says what would be lost")
      .returns("ForceLeaderAnswer");
}

void add_cluster_operations(operation_table& table) {
  table.tag = "cluster";
  admin::drain_wish drain;
  admin::rebalance_request rebalance;
  adoption_wish adoption;
  admin::finalize_options finalize;
  table
      .add("POST /v1/nodes/{node}/drain", "drainNode",
           "Move all replicas of a node to the other nodes")
      .with_notes("The summary is NodeDrained.")
      .with_body(admin::drain_arguments(drain))
      .returns_job();
  table.add("POST /v1/nodes/{node}/remove", "removeNode", "Drain a node, and then forget it")
      .with_notes("The job's kind is `drain`, and its summary is NodeDrained.")
      .with_body(admin::drain_arguments(drain))
      .returns_job();
  table.add("POST /v1/nodes/{node}/activate", "activateNode", "Cancel a node's drain or removal")
      .returns("NodeActivated");
  table
      .add("DELETE /v1/nodes/{node}/connections/{connection}", "closeConnection",
           "Close a client's connection")
      .with_query({{"reason", value_type::text, "For an AMQP client; at most 200 bytes"}})
      .returns("ConnectionClosed");
  table.add("PUT /v1/nodes/{node}/ban", "banNode", "Ban a node whose key is compromised")
      .returns("NodeStanding");
  table.add("DELETE /v1/nodes/{node}/ban", "unbanNode", "Lift the ban on a node")
      .returns("NodeStanding");
  table.add("POST /v1/rebalance", "rebalance", "Spread leaders and replicas evenly over the nodes")
      .with_notes("The summary is Rebalanced, or RebalancePlan for a dry run.")
      .with_query({*find_argument(admin::rebalance_arguments(rebalance), "dry_run")})
      .with_body(admin::rebalance_arguments(rebalance))
      .returns_job();
  table
      .add("POST /v1/cluster/adopt", "adoptCopies",
           "Adopt replicas that ZooKeeper has no record of")
      .with_notes("The summary is Adoption.")
      .with_body(admin::adopt_arguments(adoption))
      .confirmed_in_body("The `plan` of a dry run")
      .returns_job();
  table
      .add("POST /v1/cluster/finalize", "finalizeCluster",
           "Finalize a rolling upgrade: enable the new features; this cannot be undone")
      .with_notes("The summary is the same as that of `waybill cluster finalize --json`.")
      .with_body(admin::finalize_arguments(finalize))
      .confirmed_in_body("The word `finalize`")
      .returns_job();
  table.add("GET /v1/backups", "listBackups", "List the backups and standbys")
      .returns_list("Backup");
}

void add_definition_operations(operation_table& table) {
  table.tag = "definitions";
  table
      .add("GET /v1/definitions", "exportDefinitions",
           "Export the topics, groups, users, exchanges, queues and bindings, without secrets")
      .returns("Definitions");
  table
      .add("PUT /v1/definitions", "applyDefinitions",
           "Create what is missing and change what differs; nothing is deleted")
      .with_query({{"dry_run", value_type::flag, "Show the differences, and change nothing"}})
      .confirmed("The word `apply`, for changes that can drop messages")
      .with_raw_body("application/json", R"({"$ref": "#/components/schemas/Definitions"})")
      .returns("DefinitionsApplied");
}

void add_job_operations(operation_table& table) {
  table.tag = "jobs";
  using enum value_type;
  table
      .add("GET /v1/jobs", "listJobs",
           "List your jobs on this node, newest first; an administrator sees all jobs")
      .returns_list("Job");
  table.add("GET /v1/jobs/{job}", "getJob", "Show the progress of a job").returns("Job");
  table.add("DELETE /v1/jobs/{job}", "stopJob", "Stop a job; completed work is not undone")
      .returns("Job");
  table
      .add("GET /v1/jobs/{job}/results", "listJobResults",
           "List the results that a job has kept so far")
      .paged()
      .returns_list("JobResult");
  table.add("POST /v1/audits", "audit", "Audit the logs: check that the books balance")
      .with_notes("The results are AuditedPartition, the summary is AuditSummary.")
      .with_query({{"topic", name, "Only this topic"}, {"deep", flag, "Read every replica"}})
      .with_raw_body("text/plain",
                     R"({"type": "string", "description": "Client ledgers, concatenated"})")
      .returns_job();
}

void add_user_operations(operation_table& table) {
  table.tag = "users";
  admin::user_request user;
  table
      .add("GET /v1/users", "listUsers",
           "List all users for an administrator; any other user sees only itself")
      .returns("ListUsersAnswer");
  table
      .add("GET /v1/users/{user}", "showUser",
           "Show a user, and the clients that have connected to this node as that user")
      .returns("UserDetails");
  table.add("PUT /v1/users/{user}", "addUser", "Create a user")
      .creating()
      .with_body(admin::add_user_arguments(user))
      .returns("UserDetails");
  table.add("PATCH /v1/users/{user}", "setUser", "Change a user's grants, credentials or limits")
      .with_body(admin::set_user_arguments(user.update))
      .returns("UserDetails");
  table.add("DELETE /v1/users/{user}", "removeUser", "Remove a user, and close its connections")
      .confirmed("The user's name")
      .returns("RemoveUserAnswer");
  table.add("POST /v1/users/{user}/tokens", "addToken", "Create another token for a user")
      .with_body(admin::token_arguments(user.token))
      .returns("UserDetails");
  table
      .add("DELETE /v1/users/{user}/tokens/{token}", "revokeToken",
           "Revoke a token, and close its connections")
      .returns("UserDetails");
  table
      .add("GET /v1/users/{user}/may", "askWhetherUserMay", "Check whether a user may do something")
      .with_query({argument{"verb", value_type::text,
                            "The action to check; `look` is the older name of `monitor`"}
                       .one_of({"publish", "consume", "monitor", "look", "manage", "administer"})
                       .required(),
                   {"what", value_type::text, "A topic; for consume TOPIC/GROUP"}})
      .returns("AskWhetherUserMayAnswer");
}

} // namespace

void add_command_operations(operation_table& table) {
  add_topic_operations(table);
  add_group_operations(table);
  add_letter_operations(table);
  add_trash_operations(table);
  add_browse_operations(table);
  add_partition_operations(table);
  add_cluster_operations(table);
  add_job_operations(table);
  add_user_operations(table);
  add_definition_operations(table);
}

} // namespace waybill::api
