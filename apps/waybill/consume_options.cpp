// The options of `waybill consume`, and its explanation.
#include "apps/waybill/consume.hpp"

namespace waybill::cli {

namespace {

constexpr const char* consume_explanation =
    R"help(Example:
  waybill consume orders --group billing >> orders.txt
  waybill consume orders --group billing --max 10 --format json | jq .body
  waybill consume orders --group billing --exec ./charge --jobs 4 --never-again 65
  waybill consume orders --group billing --worker ./charge.py
  waybill consume orders --group billing --post http://127.0.0.1:8080/orders
  waybill consume orders --group billing --inbox billing.db \
    --sql "INSERT INTO charges (no) VALUES (:body ->> 'no')"
  waybill consume orders --group audit --from latest    (a new group, from now on)
  waybill consume orders --group billing --no-ack       (a look at what comes next)

A message is acknowledged when its line was handed to standard output, not before; so one that was
written out may come again after a crash, and none is missed. What was not written out is given back,
uncounted. With `raw`, a body that holds newlines makes several lines.

Into a pipe a message is acknowledged when the reader has taken it out. When the reader ends (`| head -2`),
what it left in the pipe is given back. A reader may take out more than it uses, as `head` does: so it gets
one message at a time, and later at most a hundredth of what it has taken, until that is 1 MiB.

--no-ack takes what comes within a second (--idle-exit), at most --credit messages or --max, gives all
of it back uncounted, and then writes it out.

--ids FILE gets the id of each message that was written out, before its acknowledgement is sent; a
message that came twice stands there twice.

--exec CMD gives each message to a command, `/bin/sh -c CMD`, on its standard input (the body; with
--format json: id, key, headers and body as an object). Exit status 0 acknowledges it. Anything else is
a failed attempt: it comes again by the group's policy, and ends in the dead letters, each of which is told.
The reason is the last line that the command wrote to its standard error, or else its status: `waybill dlq
list` shows it, and `waybill dlq redrive --reason` finds it. What the command leaves running is read on for
as long as consume runs; after that it needs a standard error of its own.

--never-again 65 is for messages that no attempt will help: when the command ends with that status (65 is
`EX_DATAERR` of sysexits.h), the message is a dead letter at once. Without it every status is tried again.

The command finds WAYBILL_ID, WAYBILL_KEY, WAYBILL_ATTEMPT, WAYBILL_HEADERS (JSON),
WAYBILL_TOPIC, WAYBILL_GROUP, WAYBILL_PARTITION, WAYBILL_OFFSET and WAYBILL_PUBLISHED in its environment.
WAYBILL_LOG and WAYBILL_PLACE say where the message first stood: with the group, its record in an inbox.
WAYBILL_ENVELOPE names a file with id, key, headers, attempt and time as a JSON object. It has them always;
WAYBILL_KEY and WAYBILL_HEADERS are not set when no environment can hold them: beyond 128 KiB, or with a NUL.
TRACEPARENT and TRACESTATE have the message's headers of these names, which --post sends on as well.
The message's lease is kept for as long as the command runs: --exec-timeout bounds that. A command that the
system does not start is no failed attempt: the message is given back, and consume ends with 1.

--worker PROGRAM starts a program by the shell, once for each job. For each message it reads a line of JSON
with topic, group, log, place, id, key, headers, attempt and body; bytes that are not UTF-8 come as key_base64
or body_base64. It answers with exactly one line: `ok` acknowledges, `never` and a reason make a dead letter.
If it answers otherwise or ends, the attempt has failed, and it is started again. It is killed when consume is.
With --together a line is an array of such objects, for one transaction and one answer. Unless that is `ok`,
each of them is given again in an array of one, and only that attempt counts.

--post URL sends each body in a POST, with the headers Waybill-Group, Waybill-Log, Waybill-Place, Waybill-Id,
Waybill-Attempt, and percent-encoded Waybill-Key and Waybill-Headers. With --format json the body is a
worker's line instead. A status of 2xx acknowledges, any other is a failed attempt; no redirect is followed.
While the server cannot be reached, or answers 429 or 503, messages wait and no attempt is counted. With --max
or --idle-exit, consume ends with 1 when that has lasted for --timeout.

--inbox DB is an SQLite file, or `postgresql:` and what libpq takes. A message that is recorded there is
acknowledged without work. --sql commits the record and its statements as one transaction, so they take effect
once; :id, :key, :body and :headers are bound as text, :key_bytes and :body_bytes as bytes. A command, worker or
server inserts the record in its own transaction: see `waybill help inbox`. While the database is away, silent
or full, messages wait and no attempt is counted. In PostgreSQL --exec-timeout bounds each statement of --sql.

Without --max and --idle-exit it goes on until SIGINT or SIGTERM, which end it cleanly: commands that
run are waited for. A second signal ends it at once.

--idle-exit says that nothing came: every partition was there to deliver for so long. When no node is there
for as long (three seconds at the least), it ends with 1. When a partition has no leader, the time begins
anew; after --timeout (and not before --idle-exit) that ends it with 1, too.

Exit status: 0 done; 3 attempts failed; 1 stopped before --max, the reader of the output left, nobody
answered, or any other failure.)help";

constexpr int exit_status_max = 255, failed_http_min = 300, failed_http_max = 599;

/// An empty value would mean that messages are written out, and acknowledged without their work.
std::string objection_to_empty(const std::string& text) {
  return text.empty() ? "wants a value that is not empty" : "";
}

void add_work_options(CLI::App& command, consume_settings& s, CLI::Option* look) {
  auto* exec = command.add_option("--exec", s.exec, "Run this by the shell for each message")
                   ->type_name("CMD")
                   ->excludes(look);
  auto* worker =
      command.add_option("--worker", s.worker, "Give each message to this program, as a line")
          ->type_name("PROGRAM")
          ->check(objection_to_empty)
          ->excludes(look, exec);
  auto* post = command.add_option("--post", s.post, "Send each message to this server")
                   ->type_name("URL")
                   ->check(objection_to_empty)
                   ->excludes(look, exec, worker);
  command.add_option("--post-headers", s.post_headers, "Has `Name: value` lines for each request")
      ->type_name("FILE")
      ->needs(post);
  auto* inbox = command.add_option("--inbox", s.inbox, "The database that knows what is done")
                    ->type_name("DB")
                    ->check(objection_to_empty);
  add_database_options(command, s.db_options, inbox);
  auto* sql = command.add_option("--sql", s.sql, "Run this there for each message, once")
                  ->type_name("STATEMENT")
                  ->allow_extra_args(false)
                  ->needs(inbox)
                  ->excludes(look, exec, worker, post);
  command
      .add_option("--together", s.together,
                  "Messages in one transaction of --sql, or one line of --worker, at most")
      ->type_name("N")
      ->check(whole_number(1, 1'000));
  command.add_option("--jobs", s.jobs, "Messages that are worked on at once (1)")
      ->type_name("N")
      ->check(CLI::Range(1u, 1'000u));
  add_duration(command, "--exec-timeout", s.exec_timeout,
               "Work that takes longer is ended, and has failed (--post, --sql: 60s)");
  command
      .add_option("--never-again", s.never_again,
                  "With this exit or HTTP status the message is a dead letter at once")
      ->type_name("STATUS")
      ->check(whole_number(1, failed_http_max))
      ->excludes(sql);
}

/// Checks what the parser of options cannot see. @throws usage_error
void check_work_options(const CLI::App& command, const consume_settings& s) {
  for (const std::string name : {"--jobs", "--exec-timeout", "--never-again", "--inbox"})
    if (!s.has_work() && command.count(name) > 0)
      throw usage_error{name + " requires --exec, --worker, --post or --sql"};
  if (s.together && s.sql.empty() && (s.worker.empty() || !s.inbox.empty()))
    throw usage_error{"--together requires --sql, or --worker without --inbox"};
  if (s.never_again && s.post.empty() && *s.never_again > exit_status_max)
    throw usage_error{"--never-again wants an exit status from 1 to 255"};
  if (s.never_again && !s.post.empty() && *s.never_again < failed_http_min)
    throw usage_error{"--never-again wants an HTTP status from 300 to 599 with --post"};
  if (!s.sql.empty() && !s.ids.empty())
    throw usage_error{"--ids does not go with --sql: let a statement write :id into a table"};
}

} // namespace

void add_consume_command(CLI::App& app, context& c) {
  auto* command =
      app.add_subcommand("consume", "Write messages out, and acknowledge what was written");
  auto s = std::make_shared<consume_settings>();
  command->add_option("TOPIC", s->topic, "Where from")->required();
  command
      ->add_option("-g,--group", s->group, "The group that shares the work; created if it is new")
      ->type_name("GROUP")
      ->required();
  add_from(*command, s->from);
  command->add_option("-n,--max", s->max, "End after so many messages")->type_name("N");
  add_duration(*command, "--idle-exit", s->idle_exit, "End after so long without a message");
  command->add_option("--format", s->format, "raw (bodies) or json; with --json: json")
      ->check(CLI::IsMember({"raw", "json"}));
  auto* look =
      command->add_flag("--no-ack", s->no_ack, "Look only: everything is given back, uncounted");
  add_work_options(*command, *s, look);
  command
      ->add_option("--credit", s->credit,
                   "Messages held unacknowledged at once (1,000; with --exec: twice the jobs)")
      ->type_name("N")
      ->check(CLI::Range(1u, 100'000u));
  command->add_option("--ids", s->ids, "Gets a message id per line written out")->type_name("FILE");
  command->add_option("--name", s->name, "This consumer's name, for people");
  add_ledger(*command, c);
  command->footer(consume_explanation);
  command->callback([command, s, &c] {
    c.run = [command, s, &c] {
      check_work_options(*command, *s);
      return s->has_work() ? consume_by_work(c, *s) : consume_to_output(c, *s);
    };
  });
}

} // namespace waybill::cli
