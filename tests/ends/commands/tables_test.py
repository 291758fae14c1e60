#!/usr/bin/python3
"""`waybill relay`, `outbox`, `inbox`, `publish --outbox` and `consume --inbox`, on SQLite files.

Example: tests/ends/commands/tables_test.py --bin build/release/apps
"""
import contextlib
import sqlite3
import sys
from typing import Any

sys.dont_write_bytecode = True
from desk import Desk, parse_bin, play  # noqa: E402
from support.checks import must, until  # noqa: E402

CHARGE = "INSERT INTO charges (no) VALUES (:body ->> 'no')"
RECORDING = """
import os, sqlite3, sys
with sqlite3.connect("exec.db", timeout=60) as db:
    db.execute("INSERT INTO waybill_inbox (grp, log, first) VALUES (?, ?, ?)",
               [os.environ["WAYBILL_" + each] for each in ("GROUP", "LOG", "PLACE")])
    db.execute("INSERT INTO charges VALUES (?)", [sys.stdin.read()])
sys.exit(1 if sys.argv[1:] else 0)
"""


def copy(desk: Desk, source: str, target: str) -> None:
    with contextlib.closing(sqlite3.connect(desk.folder / source)) as a, \
            contextlib.closing(sqlite3.connect(desk.folder / target)) as b:
        a.backup(b)


def put(desk: Desk, file: str, topic: str, body: str, key: str = "", headers: str = "{}") -> None:
    desk.sqlite(file, "INSERT INTO waybill_outbox (topic, key, headers, body) VALUES (?, ?, ?, ?)", topic, key, headers, body)


def numbers(*all: int) -> bytes:
    return b"".join(b'{"no": %d}\n' % each for each in all)


def lines_wait_in_an_outbox_while_no_node_is_there(desk: Desk) -> None:
    desk.topic("till")
    desk.node.stop()
    lines = [f"shop-{number % 3}\t{number}" for number in range(2_500)]
    desk.says(0, "0 messages sent, 2,500 waiting", "publish", "till", "--outbox", "till.outbox", "--flush", "100ms",
              "--key-field", "1", "--header", "from=till", stdin="\n".join(lines).encode())
    desk.says(0, "2,501 waiting", "publish", "till", "--outbox", "till.outbox", "--flush", "0", "--body", "quiet")
    status, = desk.objects("outbox", "status", "till.outbox")
    must("the status counts them", (status["waiting"], status["held"], status["relay"]) == (2_501, 0, None), status)
    must("the list has all pages", len(desk.objects("outbox", "list", "till.outbox")) == 2_501)
    desk.says(0, "There are more", "outbox", "list", "till.outbox", "--max", "2")
    desk.says(1, "2,501 waiting", "outbox", "flush", "till.outbox", "--within", "50ms", "--timeout", "1s")
    desk.node.start()
    desk.says(0, "0 waiting", "publish", "till", "--outbox", "till.outbox", "--flush", "60s", "--body", "last")
    found = desk.messages("till")
    must("each arrives once, and in order", [each["body"] for each in found] == [*lines, "quiet", "last"])
    must("with key and headers", found[1]["key"] == "shop-1" and {"name": "from", "value": "till"} in found[1]["headers"])


def a_person_decides_about_held_rows(desk: Desk) -> None:
    desk.topic("held")
    desk.call("outbox", "create", "held.db")
    desk.says(0, "already has", "outbox", "create", "held.db")
    put(desk, "held.db", "held", "broken", "a\x1b[2J", "{not json")
    put(desk, "held.db", "held", "behind", "a\x1b[2J")
    put(desk, "held.db", "no topic", "astray")
    put(desk, "held.db", "held", "free", "b")
    relay = desk.begin("waybill relay held.db --json")
    until("the other key goes on", lambda: desk.bodies("held") == ["free"])
    until("two rows are held", lambda: [each["id"] for each in desk.objects("outbox", "list", "held.db", "--held")] == [1, 3])
    until("the alarm is a line of JSON", lambda: '"alarm":"outbox-held","raised":true' in relay.text())
    desk.says(4, "Rows are held", "outbox", "status", "held.db")
    shown = desk.says(0, "Error", "outbox", "show", "held.db", "1", "2") + desk.call("outbox", "list", "held.db")
    must("a key cannot steer the terminal", "\x1b" not in shown and "behind" in shown, shown)
    desk.says(2, "--yes", "outbox", "drop", "held.db", "3")
    desk.call("outbox", "drop", "held.db", "3", "99", "--yes", status=1)
    desk.says(0, "1 row dropped", "outbox", "drop", "held.db", "3", "3", "--yes")
    desk.sqlite("held.db", "UPDATE waybill_outbox SET headers = '{}' WHERE id = 1")
    desk.says(0, "1 row released", "outbox", "resend", "held.db", "--held")
    desk.call("outbox", "flush", "held.db")
    must("the key's order is kept", desk.bodies("held") == ["free", "broken", "behind"], desk.bodies("held"))
    must("a relay ends well at a signal", desk.stop(relay) == 0)
    desk.says(0, "none active", "outbox", "status", "held.db")


def a_copy_and_a_restored_outbox_send_only_after_a_word(desk: Desk) -> None:
    desk.topic("shop")
    desk.call("outbox", "create", "shop.db")
    put(desk, "shop.db", "shop", "old")
    copy(desk, "shop.db", "backup.db")
    desk.says(1, "outbox-copied", "outbox", "flush", "backup.db")
    desk.says(4, "is a copy", "outbox", "status", "backup.db")
    desk.call("outbox", "flush", "shop.db")
    copy(desk, "backup.db", "shop.db")
    desk.says(1, "outbox-restored", "outbox", "flush", "shop.db")
    desk.says(0, "1 row held", "outbox", "restored", "shop.db")
    desk.call("outbox", "drop", "shop.db", "--held", "--yes")
    put(desk, "shop.db", "shop", "new")
    copy(desk, "shop.db", "moved.db")
    desk.says(0, "belongs to this database now", "outbox", "moved", "moved.db")
    desk.call("outbox", "flush", "moved.db")
    must("each is sent once", desk.bodies("shop") == ["old", "new"], desk.bodies("shop"))
    desk.sqlite("moved.db", "UPDATE waybill_relay SET unproved = 'shop/0 has lost batches 1 to 1'")
    desk.says(0, "has lost batches", "outbox", "seen", "moved.db")
    desk.call("outbox", "status", "moved.db")


def a_full_outbox_refuses_lines_by_name(desk: Desk) -> None:
    desk.call("publish", "nowhere", "--outbox", "full.db", "--flush", "0", "--body", "x" * 2_000)
    relay = desk.begin("waybill relay full.db --bytes-max 1KiB")
    until("it is full", lambda: desk.objects("outbox", "status", "full.db")[0]["full"])
    desk.says(1, "is full", "publish", "nowhere", "--outbox", "full.db", "--bytes-max", "1KiB", "--unconfirmed", "refused",
              stdin=b"one\ntwo\n")
    must("the lines are handed back", desk.lines("refused") == ["one", "two"], desk.lines("refused"))
    desk.stop(relay)


def a_statement_takes_effect_once(desk: Desk) -> None:
    hostile = b"""{"no": "'); DROP TABLE charges; -- :key"}"""
    desk.topic("sql", b'{"no": 1}', hostile, b'{"no": 1}', b"\xff", attempts=1)
    desk.sqlite("sql.db", "CREATE TABLE charges (no UNIQUE)")
    desk.sqlite("sql.db", "CREATE TABLE notes (id, note, raw, headers)")
    consume = ("consume", "sql", "--group", "g", "--inbox", "sql.db", "--together", "10", "--sql", CHARGE, "--sql",
               "/* :a; */ INSERT INTO notes VALUES (:id, ':b; it''s ?', :body_bytes, :headers); -- :c")
    desk.says(3, "2 messages done and acknowledged, 2 failed", *consume, "--max", "4")
    reasons = [each["reason"] for each in desk.objects("dlq", "list", "sql", "--group", "g")]
    must("a key of the caller's own is no repeat", "UNIQUE" in reasons[0] and ":body_bytes" in reasons[1], reasons)
    desk.call("group", "seek", "sql", "g", "earliest")
    desk.says(0, "(2 done before)", *consume, "--max", "2")
    found = desk.sqlite("sql.db", "SELECT no FROM charges ORDER BY rowid")
    must("values are bound", found == [(1,), ("'); DROP TABLE charges; -- :key",)], found)
    status, = desk.objects("inbox", "status", "sql.db")
    found = desk.sqlite("sql.db", "SELECT * FROM notes")[1]
    must("quotes and comments are left alone", found == (status["log"] + "/1", ":b; it's ?", hostile, "{}"), found)
    desk.says(2, "--yes", "inbox", "forget", "sql.db", "--group", "g")
    desk.says(1, "no such record", "inbox", "forget", "sql.db", "--group", "g", "--log", "7", "--yes")
    desk.says(0, "2 messages forgotten", "inbox", "forget", "sql.db", "--group", "g", "--yes")
    desk.says(0, "No messages were processed", "inbox", "status", "sql.db")


def a_statement_obeys_foreign_keys(desk: Desk) -> None:
    desk.topic("keys", b"17", b"18", attempts=1)
    desk.sqlite("keys.db", "CREATE TABLE orders (no TEXT PRIMARY KEY)")
    desk.sqlite("keys.db", "CREATE TABLE items (no TEXT REFERENCES orders DEFERRABLE INITIALLY DEFERRED)")
    desk.sqlite("keys.db", "INSERT INTO orders VALUES ('17')")
    desk.call("consume", "keys", "--group", "g", "--inbox", "keys.db", "--sql", "INSERT INTO items VALUES (:body)", "--max", "2",
              status=3)
    must("an item without its order fails", "FOREIGN KEY" in desk.dead("keys")["18"], desk.dead("keys"))
    must("and is not there", desk.sqlite("keys.db", "SELECT no FROM items") == [("17",)])


def an_outbox_without_its_relay_row_holds_what_was_under_way(desk: Desk) -> None:
    desk.topic("emptied")
    desk.call("outbox", "create", "emptied.db")
    for body in ("under way", "new"):
        put(desk, "emptied.db", "emptied", body, key=body)
    desk.sqlite("emptied.db", "INSERT INTO waybill_outbox_batch VALUES ('1/0', 1, 1, '1')")
    desk.sqlite("emptied.db", "DELETE FROM waybill_relay")
    desk.says(1, "1 message sent, 0 waiting, 1 held", "outbox", "flush", "emptied.db")
    must("the other row is sent", desk.bodies("emptied") == ["new"])


def a_wrong_statement_costs_no_attempt(desk: Desk) -> None:
    desk.topic("typo", b'{"no": 2}', attempts=1)
    consume = ("consume", "typo", "--group", "g", "--max", "1", "--inbox", "sql.db", "--sql")
    for part, statement in (("no such table", "INSERT INTO chargs VALUES (1)"), ("has no parameter `:bdy`", "SELECT :bdy"),
                            ("has no parameter `?`", "SELECT ?"), ("has no parameter `$1`", "SELECT $1"),
                            ("one statement", "SELECT 1; COMMIT"), ("begins with", "COMMIT"), ("must not be empty", " "),
                            ("unrecognized token", "SELECT 'open")):
        desk.says(2, part, *consume, statement)
    desk.call(*consume, CHARGE)


def a_command_is_not_run_for_what_is_done(desk: Desk) -> None:
    desk.topic("exec", b"1")
    desk.sqlite("exec.db", "CREATE TABLE charges (no)")
    desk.write("recording.py", RECORDING)
    consume = ("consume", "exec", "--group", "g", "--inbox", "exec.db", "--exec")
    desk.says(3, "(1 done before), 1 failed", *consume, "python3 recording.py and-fail", "--max", "2")
    desk.call("publish", "exec", "--body", "2")
    must("one that records is not warned", "twice" not in desk.call(*consume, "python3 recording.py", "--max", "1"))
    desk.call("publish", "exec", "--body", "3")
    desk.says(0, "would process it twice", *consume, "true", "--max", "1")
    desk.call("group", "seek", "exec", "g", "earliest")
    desk.says(0, "(3 done before), 0 failed", *consume, "false", "--max", "3")
    must("the work is there once", desk.sqlite("exec.db", "SELECT * FROM charges") == [("1",), ("2",)])


def replay_does_what_a_restored_database_lacks(desk: Desk) -> None:
    desk.topic("again")
    desk.call("publish", "again", stdin=numbers(0, 1, 2, 3, 4))
    desk.sqlite("again.db", "CREATE TABLE charges (no)")
    desk.call("outbox", "create", "again.db")
    copy(desk, "again.db", "empty.db")
    consume = ("consume", "again", "--group", "g", "--inbox", "again.db", "--sql", CHARGE, "--max")
    desk.call(*consume, "2")
    copy(desk, "again.db", "early.db")  # three messages were published, and not done yet
    desk.call(*consume, "3")
    for backup, words, count in (("early.db", (), 5), ("early.db", ("--since", "0"), 3),
                                 ("empty.db", ("--topic", "again", "--group", "g"), 5)):
        copy(desk, backup, "again.db")
        desk.says(0, f"{count} messages would be", "inbox", "replay", "again.db", *words, "--dry-run")
        must("a dry run changes nothing", desk.is_settled("again", "g"))
        desk.says(0, f"{count} messages to be", "inbox", "replay", "again.db", *words)
        desk.call(*consume, str(count))
        found = desk.sqlite("again.db", "SELECT no FROM charges ORDER BY no")
        must("all is done once", found == [(each,) for each in range(5)], found)
    desk.says(1, "--topic and --group", "inbox", "replay", "empty.db")
    desk.topic("unrecorded")
    desk.call("group", "set", "unrecorded", "g")
    desk.says(0, "unrecorded/g", "inbox", "replay", "early.db", "--dry-run")


def bad_input_is_refused_in_words(desk: Desk) -> None:
    desk.write("text.db", "This is no database, but long enough to be taken for one.\n" * 20)
    desk.sqlite("bare.db", "CREATE TABLE own (a)")
    cases: list[tuple[Any, ...]] = [
        (1, "no file", "relay", "missing.db"), (1, "no file", "outbox", "status", "missing.db"),
        (1, "no file", "consume", "till", "-g", "g", "--inbox", "missing.db", "--sql", "SELECT 1"),
        (1, "not a database", "relay", "text.db"), (1, "not a database", "outbox", "create", "text.db"),
        (1, "has no outbox", "outbox", "list", "bare.db"), (1, "has no outbox", "inbox", "status", "bare.db"),
        (1, "password", "relay", f"postgresql:host={desk.folder} password=sesame"),
        (1, "cannot parse", "relay", "postgresql://localhost:sesame/x@localhost/shop"),
        (1, "cannot parse", "relay", "postgresql:dbname=postgresql://me:sesame@localhost/shop"),
        (1, "postgresql:dbname=shop", "outbox", "create", "postgres:dbname=shop"),
        (1, "99", "outbox", "show", "held.db", "99"), (2, "whole number", "outbox", "show", "held.db", "x"),
        (2, "Give the ids of the rows", "outbox", "resend", "held.db"), (2, "100ms", "relay", "held.db", "--lease", "0"),
        (2, "not a valid name", "publish", "a b", "--outbox", "missing.db", "--body", "x"),
        (2, "excludes", "publish", "till", "--outbox", "missing.db", "--producer", "p"),
        (2, "requires", "publish", "till", "--flush", "1s")]
    for status, part, *words in cases:
        must("no password is repeated", "sesame" not in desk.says(status, part, *words))
    must("no file is made by a mistake", not (desk.folder / "missing.db").exists())
    must("a file that is no database stays as it is", len(desk.lines("text.db")) == 20)


if __name__ == "__main__":
    play(parse_bin(__doc__), lines_wait_in_an_outbox_while_no_node_is_there, a_person_decides_about_held_rows,
         a_copy_and_a_restored_outbox_send_only_after_a_word, a_full_outbox_refuses_lines_by_name,
         a_statement_takes_effect_once, a_wrong_statement_costs_no_attempt, a_command_is_not_run_for_what_is_done,
         a_statement_obeys_foreign_keys, an_outbox_without_its_relay_row_holds_what_was_under_way,
         replay_does_what_a_restored_database_lacks, bad_input_is_refused_in_words)
