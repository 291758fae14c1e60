// The options of `waybill publish`, and its explanation.
#include "apps/waybill/publish/publish.hpp"
#include "net/admin/requests.hpp"

namespace waybill::cli {

namespace {

constexpr const char* publish_explanation =
    R"(Example:
  waybill publish orders --body 'two boxes' --key order-17
  waybill publish orders orders.txt --key shop-7 --receipts receipts.txt
  waybill publish orders orders.csv --csv --key-field shop
  waybill publish reminders mail.txt --deliver-at 8h --expires 3d
  generate | waybill publish orders --header source=till --unconfirmed lost.txt
  waybill publish orders --body 'two boxes' --tag paid --header region=eu
Transactional, delivered only after `waybill transaction commit`:
  waybill publish orders --body 'two boxes' --prepare shop/order-17
  waybill publish orders orders.jsonl --prepare shop --id-field order > receipts.txt
Even while no node is reachable:
  waybill publish orders orders.txt --outbox till.outbox
Resumable after a crash, or repeatedly for new lines:
  waybill publish orders orders.txt --producer import-2026-01
  waybill publish visits access.log --producer web-1 --growing

Each line, without its newline, is one message. This includes empty lines and a last line without a
newline. Lines may contain any bytes. A byte-order mark and a carriage return before a newline are
removed, and UTF-16 with a byte-order mark is converted to UTF-8. A note reports such changes; --raw
sends every byte unchanged. A line that is too large for the node is not confirmed, and the
following lines are still sent.

--key-field N takes the key from the Nth field of each line, counting from 1. Fields are separated
by a tab, or by --separator C; quotes have no special meaning. The body is still the whole line.
Lines in which the field is missing or empty are sent without a key, and counted.

--csv reads records as spreadsheets write them: a quoted field may contain separators, doubled
quotes and line breaks. The body is the unchanged record; empty records are skipped. The separator
is the one of comma, semicolon, tab and | that the first record has; if it has several, give
--separator. --key-field also accepts a column name, in upper or lower case; the first record is
then the header and is not sent. With a column number it is sent, unless you give --header-line. An
invalid record is reported with its line number. In that case nothing is sent from a file, and only
the preceding records from a pipe.

--deliver-at and --expires accept a time (local, unless it ends in Z or a UTC offset) or a duration.
A duration starts when the node receives the message, by the node's clock. A message that expires
before a group acknowledges it is not deleted: it becomes a dead letter of that group, with the
cause `expired`.

--compress compresses batches before sending; the node stores and delivers them compressed. Text
shrinks to between a third and a tenth of its size. A batch that would not shrink is sent
uncompressed. It cannot be combined with --producer, because a resumed run must resend identical
bytes, and another version of zstd would produce different ones.

--producer NAME makes publishing resumable. Lines (records with --csv) are numbered from 1, and
assigned to partitions by key or in blocks of 1,000. The node reports the last line that it has in
each partition, and only later lines are sent. Running the same command on the same input, or on an
input with appended lines, therefore creates no duplicates. This holds until the name is released
with `topic release-producer`, and while only one process uses it: a second process fences the
first. After a failure, the command stops instead of sending later lines: run it again. When reading
a file, a partition that has no leader at the start does not block the others. A line longer than
64 KiB is always resent, and the node deduplicates it. If the lines that the node has were sent with
carriage returns, they are kept.

The node detects a different input under the same producer name by the last lines that it has, and
the input is refused. So is an input that ends before those lines.

--growing is for an input that is still being written: a last line without a newline is neither sent
nor counted, and the next run starts with it. Use it from the first run on.

--receipts FILE writes one line per message, in input order: the receipt, or `unconfirmed CODE` for
a line that was not confirmed. With --producer, an existing FILE is continued. If an earlier run
confirmed a line but the node no longer has its receipt, the entry is `confirmed-earlier`. That is
not a receipt: `waybill verify` rejects it, and the exit status is 1.

--prepare GROUP/ID stores messages that no consumer gets until they are committed. GROUP names the
producers that can tell the outcome of transaction ID. With --prepare GROUP, each line has its own
id: a top-level field of the line's JSON (--id-field), or its key (--id-from-key). A line without an
id is not confirmed. The receipts, which `waybill transaction commit` and `rollback` take, go to
standard output unless you give --receipts.

--outbox DB writes the lines to an outbox file, which is created if needed; this works without a
node. The command sends while it writes and for --flush afterwards, then reports what is still
pending. The next run, `waybill outbox flush` or `waybill relay` sends the rest, each line exactly
once. A line counts as confirmed once it is on the outbox's disk.

Exit status: 0 every line was confirmed; 3 all lines were read, but some were not confirmed; 1
interrupted or any other failure (including an output file that could not be written), so not every
line was read.)";

/// A relay numbers, compresses and repeats as it sees fit, and keeps no receipts.
void add_outbox_options(command_spec& command, publish_settings& s) {
  auto* box =
      command.add_option("--outbox", s.outbox, "Write the lines to this outbox first; see below")
          ->type_name("DB");
  for (const auto* other : {"--producer", "--compress", "--receipts", "--ledger", "--attempts",
                            "--retry-interval", "--attempt-timeout", "--delivery-timeout"})
    box->excludes(other);
  add_duration(command, "--flush", s.flush,
               "Keep sending for this long after the last line (5s); 0 only writes")
      ->needs(box);
  add_size(command, "--bytes-max", s.bytes_max, "Maximum size of the outbox (1GiB)")->needs(box);
  add_database_options(command, s.db_options, box);
}

} // namespace

void add_publish_command(command_spec& app, context& c) {
  auto* command =
      app.add_subcommand("publish", "Publish each input line as a message, and wait for confirms");
  auto s = std::make_shared<publish_settings>();
  command->add_option("TOPIC", s->topic, "The topic to publish to")->required();
  auto* file =
      command->add_option("FILE", s->file, "The input file; - or omitted for standard input");
  auto* body =
      command->add_option("--body", s->body, "Publish one message with this body instead of a FILE")
          ->may_be_empty()
          ->type_name("TEXT")
          ->excludes(file);
  add_ledger(*command, c);
  auto* whole = command->add_flag("--whole", s->whole, "Publish the whole input as one message")
                    ->excludes(body);
  auto* key =
      command->add_option("-k,--key", s->key, "Key for every message; it selects the partition")
          ->may_be_empty();
  add_input_options(*command, s->input, key, whole);
  body->excludes("--csv"); // the body would be a record, and the key a column
  command->add_option("--header", s->headers, "Add this header to every message")
      ->type_name("NAME=VALUE");
  add_argument(*command, tag_argument(s->tag));
  add_argument(*command, admin::argument{"priority", admin::value_type::count,
                                         "A group with priorities delivers higher ones first (0)",
                                         &s->priority}
                             .within({0, priority_max}));
  add_when(*command, "--deliver-at", s->deliver_at,
           "Delay delivery until this time, or by this duration");
  add_when(*command, "--expires", s->expires,
           "Dead-letter unacknowledged messages at this time, or this long after publishing (TTL)");
  auto* producer = command
                       ->add_option("--producer", s->producer,
                                    "Producer name, which makes publishing resumable; see below")
                       ->excludes(add_compress(*command, s->compress_level));
  command->add_flag("--growing", s->growing, "Leave an incomplete last line for the next run")
      ->needs(producer)
      ->excludes(whole)
      ->excludes(body);
  command->add_option("--attempts", s->attempts, "Maximum send attempts per batch")
      ->check(whole_number(1, 1'000'000))
      ->capture_default_str();
  add_duration(*command, "--retry-interval", s->retry_interval, "Delay between attempts (1s)");
  add_duration(*command, "--attempt-timeout", s->attempt_timeout, "Timeout of one attempt (10s)");
  add_duration(
      *command, "--delivery-timeout", s->delivery_timeout,
      "Timeout of all attempts, including connecting (30s, or as long as the attempts take)");
  command->add_option("--receipts", s->receipts, "Write each line's receipt to this file")
      ->type_name("FILE");
  command
      ->add_option("--unconfirmed", s->unconfirmed,
                   "Write unconfirmed lines to this file, unchanged")
      ->type_name("FILE");
  add_outbox_options(*command, *s);
  add_prepare_options(*command, s->prepare);
  command->footer(publish_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return publish_lines(c, *s); }; });
}

} // namespace waybill::cli
