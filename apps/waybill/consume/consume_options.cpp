// The options of `waybill consume`, and its explanation.
#include "apps/waybill/consume/consume.hpp"
#include "apps/waybill/consume/joining.hpp"
#include "net/admin/requests.hpp"

namespace waybill::cli {

namespace {

constexpr const char* consume_explanation =
    R"help(Example:
  waybill consume orders --group billing >> orders.txt
  waybill consume orders --group billing --max 10 --format json | jq .body
  waybill consume orders --group billing --exec ./charge --dead-letter-on 65
  waybill consume orders --group billing --exec ./invoice --output-to invoices
  waybill consume orders --group billing --worker ./charge.py --jobs 4
  waybill consume orders --group billing --post http://127.0.0.1:8080/orders
  waybill consume orders --group billing --inbox billing.db \
    --sql "INSERT INTO charges (no) VALUES (:body ->> 'no')"
  waybill consume orders --group audit --from latest    (a new group that gets only new messages)
  waybill consume orders --group billing --no-ack       (peek at the next messages)
  waybill consume orders --group shipping --tag paid,refunded
  waybill consume orders --group audit --filter "region = 'eu' AND amount > 100"
  waybill consume prices --group cache --broadcast

A message is acknowledged only after its line was written to standard output, and in a file synced.
After a crash, a message may therefore be written twice, but none is missed. Unwritten messages are
requeued without counting an attempt. With `raw`, a body with newlines takes several lines.

If the output is a pipe, a message is acknowledged once the reader has read it. When the reader
exits (`| head -2`), the messages left in the pipe are requeued. A reader such as `head` may read
more than it uses, so it first gets one message at a time, and later at most 1% of what it has read
so far, until that is 1 MiB.

--no-ack collects the messages that arrive within a second (--idle-exit), up to --prefetch or --max,
requeues them without counting an attempt, and then prints them.

--tag and --filter create a new group with that filter. If the group exists with another filter, or
with none, consume is refused: `waybill group set` changes it. Without them, the group's filter
applies.

--broadcast gives this instance a group of its own, which starts at the end of the topic. A second
process with the same --instance is refused. After --expires without a consumer the group is
deleted; an instance that returns later has a gap, and a note says that its group is new.

--ids FILE records the id of each written message before it is acknowledged. A message that is
delivered twice is listed twice.

--exec CMD runs `/bin/sh -c CMD` for each message, with the body on standard input (with --format
json, an object with id, key, headers and body). Exit status 0 acknowledges the message. Any other
status is a failed attempt: the message is retried by the group's policy, and finally becomes a dead
letter, which is reported. The failure reason is the last line of the command's standard error, or
else its status. `waybill dlq list` shows the reason, and `waybill dlq redrive --reason` filters by
it. The standard error of background processes that the command starts is read only while consume
runs; redirect it if they run longer.

--dead-letter-on 65 is for messages that a retry cannot fix: if the command exits with that status
(65 is `EX_DATAERR` in sysexits.h), the message becomes a dead letter immediately. Without it, every
failure is retried.

The command's environment has WAYBILL_ID, WAYBILL_KEY, WAYBILL_ATTEMPT, WAYBILL_HEADERS (JSON),
WAYBILL_TOPIC, WAYBILL_GROUP, WAYBILL_PARTITION, WAYBILL_OFFSET and WAYBILL_PUBLISHED. WAYBILL_LOG
and WAYBILL_PLACE give the message's original position, which together with the group identifies it
in an inbox. WAYBILL_ENVELOPE is the path of a JSON file with id, key, headers, attempt and time.
That file is always complete, whereas WAYBILL_KEY and WAYBILL_HEADERS are unset if they exceed 128
KiB or contain a NUL. TRACEPARENT and TRACESTATE hold the message headers of the same names, which
--post also forwards.

The message's lease is extended while the command runs, up to --exec-timeout. If the command cannot
be started, no attempt is counted: the message is requeued, and consume exits with 1.

--output-to TOPIC publishes the command's standard output, byte for byte, as one message with the
input's key. That message and the ack are one transaction, so each input has at most one output,
although the command may run again after a crash. Empty output publishes nothing, and acknowledges
the input. A command that fails publishes nothing, and output beyond 16 MiB or the node's limit is a
failed attempt. While TOPIC is full or unavailable, processing pauses and no attempt is counted. If
no node reports the outcome within --timeout, it is counted as unknown, and not as failed: either
both have taken effect, or the input is redelivered.

--worker PROGRAM starts one long-running program per job, through the shell. For each message, the
program reads a line of JSON with topic, group, log, place, id, key, headers, attempt and body;
bytes that are not UTF-8 arrive as key_base64 or body_base64. It replies with exactly one line: `ok`
acknowledges the message, and `never` followed by a reason makes it a dead letter. If it replies
with anything else or exits, the attempt fails and the program is restarted. It is killed when
consume is killed. With --batch, a line is an array of such objects, for one transaction and one
reply. Unless that reply is `ok`, each message is sent again in an array of its own, and only that
attempt counts.

--post URL sends each body in a POST request, with the headers Waybill-Group, Waybill-Log,
Waybill-Place, Waybill-Id, Waybill-Attempt, and percent-encoded Waybill-Key and Waybill-Headers.
With --format json, the request body is the JSON line that a worker would get. A 2xx status
acknowledges the message, and any other is a failed attempt; redirects are not followed. While the
server is unreachable or answers 429 or 503, processing pauses and no attempt is counted. With --max
or --idle-exit, consume exits with 1 if that lasts for --timeout.

--inbox DB is an SQLite file, or `postgresql:` followed by a libpq connection string. A message that
is already recorded there is acknowledged without being processed. --sql commits the record and its
statements in one transaction, so they take effect exactly once; :id, :key, :body and :headers are
bound as text, :key_bytes and :body_bytes as bytes. A command, worker or server inserts the record
in its own transaction: see `waybill help inbox`. While the database is down, unresponsive or full,
processing pauses and no attempt is counted. In PostgreSQL, --exec-timeout limits each statement of
--sql.

Without --max and --idle-exit, consume runs until SIGINT or SIGTERM, and then waits for running
commands to finish. A second signal stops it immediately.

--idle-exit succeeds only if every partition was available for the whole time and delivered nothing.
If no node is reachable for that long (at least three seconds), consume exits with 1. While a
partition has no leader, the idle time restarts; if that lasts for both --timeout and --idle-exit,
consume also exits with 1.

Exit status: 0 success; 3 some attempts failed; 1 interrupted before --max, the output was closed,
no node answered, or any other failure.)help";

constexpr int exit_status_max = 255, failed_http_min = 300, failed_http_max = 599;

void add_work_options(command_spec& command, consume_settings& s, option_spec* look) {
  auto* exec = command.add_option("--exec", s.exec, "Run this shell command for each message")
                   ->type_name("CMD")
                   ->excludes(look);
  auto* worker = command
                     .add_option("--worker", s.worker,
                                 "Pass each message to this long-running program as a JSON line")
                     ->type_name("PROGRAM")
                     ->excludes({look, exec});
  auto* post = command.add_option("--post", s.post, "POST each message to this URL")
                   ->type_name("URL")
                   ->excludes({look, exec, worker});
  command
      .add_option("--post-headers", s.post_headers,
                  "File with `Name: value` headers to add to each request")
      ->type_name("FILE")
      ->needs(post);
  auto* inbox = command
                    .add_option("--inbox", s.inbox,
                                "Database that records processed messages, for deduplication")
                    ->type_name("DB");
  add_database_options(command, s.db_options, inbox);
  auto* sql = command
                  .add_option("--sql", s.sql,
                              "Run this statement in the inbox database, exactly once per message")
                  ->type_name("STATEMENT")
                  ->needs(inbox)
                  ->excludes({look, exec, worker, post});
  command
      .add_option("--batch,--together", s.together,
                  "Maximum messages per --sql transaction or --worker line")
      ->type_name("N")
      ->check(whole_number(1, 1'000));
  command.add_option("--jobs", s.jobs, "Number of messages processed concurrently (1)")
      ->type_name("N")
      ->check(whole_number(1, 1'000));
  add_duration(command, "--exec-timeout", s.exec_timeout,
               "Abort and fail an attempt that takes longer (--post, --sql: 60s)");
  command
      .add_option("--dead-letter-on,--never-again", s.never_again,
                  "Dead-letter a message without retries on this exit or HTTP status")
      ->type_name("STATUS")
      ->check(whole_number(1, failed_http_max))
      ->excludes(sql);
}

/// Checks what the parser of options cannot see. @throws usage_error
void check_work_options(const command_spec& command, const consume_settings& s) {
  for (const std::string name : {"--jobs", "--exec-timeout", "--dead-letter-on", "--inbox"})
    if (!s.has_work() && command.count(name) > 0)
      throw usage_error{name + " requires --exec, --worker, --post or --sql"};
  if (!s.output_to.empty() && s.exec.empty())
    throw usage_error{"--output-to requires --exec"};
  if (!s.output_to.empty() && s.output_to == s.topic)
    throw usage_error{"--output-to must name another topic: each output would be consumed again"};
  if (s.together && s.sql.empty() && (s.worker.empty() || !s.inbox.empty()))
    throw usage_error{"--batch requires --sql, or --worker without --inbox"};
  if (s.never_again && s.post.empty() && *s.never_again > exit_status_max)
    throw usage_error{"--dead-letter-on must be an exit status from 1 to 255"};
  if (s.never_again && !s.post.empty() && *s.never_again < failed_http_min)
    throw usage_error{"--dead-letter-on must be an HTTP status from 300 to 599 with --post"};
  if (!s.sql.empty() && !s.ids.empty())
    throw usage_error{
        "--ids cannot be used with --sql: use a statement that writes :id to a table"};
}

} // namespace

void add_consume_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand(
      "consume", "Receive messages, print or process them, and acknowledge them");
  auto s = std::make_shared<consume_settings>();
  command->add_option("TOPIC", s->topic, "The topic to consume from")->required();
  command
      ->add_option("-g,--group", s->named_group, "The consumer group; created if it does not exist")
      ->type_name("GROUP")
      ->required();
  add_argument(*command, from_argument(s->from));
  add_joining_options(*command, *s);
  command->add_option("-n,--max", s->max, "Exit after N messages")->type_name("N");
  add_duration(*command, "--idle-exit", s->idle_exit, "Exit after this long without a message");
  command->add_option("--format", s->format, "raw (bodies) or json; with --json: json")
      ->check(one_of({"raw", "json"}));
  auto* look = command->add_flag("--no-ack", s->no_ack,
                                 "Peek: requeue all messages without counting an attempt");
  add_work_options(*command, *s, look);
  command
      ->add_option("--output-to", s->output_to,
                   "Publish the output of --exec to this topic, atomically with the ack")
      ->type_name("TOPIC")
      ->check(name_of_something())
      ->excludes("--inbox");
  command
      ->add_option("--prefetch,--credit", s->credit,
                   "Maximum unacked messages (1,000; with --exec, twice --jobs)")
      ->type_name("N")
      ->check(whole_number(1, 100'000));
  command->add_option("--ids", s->ids, "Write the id of each printed message to this file")
      ->type_name("FILE");
  command->add_option("--name", s->name,
                      "A name for this consumer, shown in traces and dead letters");
  add_ledger(*command, c);
  command->footer(consume_explanation);
  command->callback([command, s, &c] {
    c.run = [command, s, &c] {
      check_work_options(*command, *s);
      settle_group(*s);
      return s->has_work() ? consume_by_work(c, *s) : consume_to_output(c, *s);
    };
  });
}

} // namespace waybill::cli
