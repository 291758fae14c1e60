// The options of `waybill publish`, and its explanation.
#include "apps/waybill/publish.hpp"

namespace waybill::cli {

namespace {

constexpr const char* publish_explanation =
    R"(Example:
  waybill publish orders --body 'two boxes' --key order-17
  waybill publish orders orders.txt --key shop-7 --receipts receipts.txt
  waybill publish orders orders.csv --csv --key-field shop
  waybill publish reminders mail.txt --deliver-at 8h --expires 3d
  generate | waybill publish orders --header source=till --unconfirmed lost.txt
While no node can be reached, too:
  waybill publish orders orders.txt --outbox till.outbox
Resumable, to be run again after a crash; and again and again, for what is new:
  waybill publish orders orders.txt --producer import-2026-01
  waybill publish visits access.log --producer web-1 --growing

A message is a line without its newline; empty lines count, and so does a last
line without one. Lines may hold any bytes. What programs put around the lines of
a text belongs to no message: a byte-order mark, and the carriage return before a
newline. UTF-16 that begins with such a mark is sent as UTF-8. Where one of these
was seen, a note says so; --raw sends every byte. A line that the node does not
take for its size is given up on, the others go on.

--key-field N takes the key out of each line: its Nth field, from 1 on, between
separators (a tab, or --separator C). The body is the whole line all the same. A
line without that field, or with nothing in it, is sent without a key, and
counted. Quotes mean nothing there.

--csv reads records as spreadsheets write them: a field in quotes may hold
separators, doubled quotes and line breaks. The body is the record as it stands;
an empty one is passed over. What separates fields is taken from the first
record: a comma, semicolon, tab or |. --key-field takes a column's name as well,
in upper or lower case; then the first record is the header line, and is not
sent. With a column's number it is sent, unless --header-line is given. A record
that is none is named, with its line: of a file nothing is sent then, of a pipe
what came before.

--deliver-at and --expires take a time (local, unless it ends in Z or an offset),
or a span that runs from the moment at which the node takes the message, by the
node's clock. What has expired before a group acknowledged it becomes a dead
letter of that group, `expired`; nothing is dropped.

--compress makes batches smaller before they are sent, and the node stores and
delivers them as they are; text becomes a third to a tenth of itself. A batch
that would not get smaller goes as it is. Not with --producer: what a later run
repeats must be the same bytes, and another version of zstd would make others.

--producer NAME makes the publish resumable. Lines (with --csv, records) are
numbered from 1 and dealt to the partitions in blocks of 1,000, or by their keys;
the node tells how far it has each partition, those lines are passed over, and
the rest is sent. So the same command on the same input (or on one that has grown
at its end) doubles nothing. It holds for as long as the node remembers the
producer (7 days without use, by default) and while only one process uses the
name: a second one fences the first. After a failure it stops instead of going on
with later lines: run it again. Of a file, a partition that has no leader at the
start holds up no other. A line beyond 64 KiB is always sent again; the
node knows the repeat. Lines that an earlier release has begun to send with their
carriage returns go on so.

--growing is for an input that is still being written: a last line without its
newline is neither sent nor counted, and the next run begins with it. Give it
from the first run on.

--receipts FILE gets a line per message, in the input's order: the receipt, or
`unconfirmed CODE` for a line that was given up on. With --producer an existing
FILE is continued. A line that an earlier run confirmed, but whose receipt the
node cannot tell any more, gets `confirmed-earlier`: that is no receipt, `waybill
verify` refuses it, and the exit status is 1.

Another input under the same name is noticed by the last lines that the node has,
and refused; so is one that ends before them.

--outbox DB writes the lines into an outbox, a file that is made if it is missing,
and needs no node for that. It sends meanwhile and for --flush afterwards, then
says what still waits. The next run, `waybill outbox flush` or `waybill relay`
sends the rest, each line once. A line counts as confirmed when it is on that disk.

Exit status: 0 every line is confirmed; 3 all were read, and some given up on;
1 any other failure (a file that could not be written, too), or stopped: not
every line was read.)";

/// A relay numbers, compresses and repeats as it sees fit, and keeps no receipts.
void add_outbox_options(CLI::App& command, publish_settings& s) {
  auto* box = command.add_option("--outbox", s.outbox, "Write the lines here first: see below")
                  ->type_name("DB")
                  ->check([](const std::string& text) {
                    return std::string{text.empty() ? "wants a value that is not empty" : ""};
                  });
  for (const auto* other : {"--producer", "--compress", "--receipts", "--ledger", "--attempts",
                            "--retry-interval", "--attempt-timeout", "--delivery-timeout"})
    box->excludes(other);
  add_duration(command, "--flush", s.flush,
               "Send for so long after the last line (5s); 0: only write")
      ->needs(box);
  add_size(command, "--bytes-max", s.bytes_max, "The outbox is full with so much in it (1GiB)")
      ->needs(box);
  add_database_options(command, s.db_options, box);
}

} // namespace

void add_publish_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("publish", "Send lines as messages, each with a confirm");
  auto s = std::make_shared<publish_settings>();
  command->add_option("TOPIC", s->topic, "Where to")->required();
  auto* file = command->add_option("FILE", s->file, "What to send; - or nothing: standard input");
  auto* body =
      command->add_option("--body", s->body, "One message with this body, instead of a FILE")
          ->type_name("TEXT")
          ->excludes(file);
  add_ledger(*command, c);
  auto* whole =
      command->add_flag("--whole", s->whole, "The whole input is one message")->excludes(body);
  auto* key =
      command->add_option("-k,--key", s->key, "Key of every message: chooses the partition");
  add_input_options(*command, s->input, key, whole);
  body->excludes("--csv"); // the body would be a record, and the key a column
  command->add_option("--header", s->headers, "A header of every message")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  add_when(*command, "--deliver-at", s->deliver_at, "Not delivered before");
  add_when(*command, "--expires", s->expires,
           "A dead letter from then on, unless acknowledged; a span begins now");
  auto* producer =
      command->add_option("--producer", s->producer, "Resumable, under this name: see below")
          ->excludes(add_compress(*command, s->compress_level));
  command
      ->add_flag("--growing", s->growing, "A last line that is half there waits for the next run")
      ->needs(producer)
      ->excludes(whole)
      ->excludes(body);
  command->add_option("--attempts", s->attempts, "Sends of one batch before it is given up on")
      ->check(CLI::Range(1u, 1'000'000u))
      ->capture_default_str();
  add_duration(*command, "--retry-interval", s->retry_interval, "Between two attempts (1s)");
  add_duration(*command, "--attempt-timeout", s->attempt_timeout,
               "An attempt without an answer (10s)");
  add_duration(
      *command, "--delivery-timeout", s->delivery_timeout,
      "For all attempts, looking for a node included (30s, or as long as the attempts take)");
  command->add_option("--receipts", s->receipts, "Gets a receipt per line")->type_name("FILE");
  command->add_option("--unconfirmed", s->unconfirmed, "Gets the lines given up on, as they were")
      ->type_name("FILE");
  add_outbox_options(*command, *s);
  command->footer(publish_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return publish_lines(c, *s); }; });
}

} // namespace waybill::cli
