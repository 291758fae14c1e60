#!/usr/bin/python3
"""The commands of both ends with a PostgreSQL that hangs, is full, has several schemas, or was made from a dump.

Example: tests/ends/commands/postgresql_test.py --bin build/release/apps
"""
import contextlib
import functools
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import psycopg2  # type: ignore[import]

sys.dont_write_bytecode = True
from desk import Desk, parse_bin, play  # noqa: E402
from freezing_proxy import a_proxy  # noqa: E402
from private_postgresql import Postgresql, a_postgresql  # noqa: E402
from support.checks import must, until  # noqa: E402

CHARGE = "INSERT INTO charges VALUES (:body)"


class Database:
    """A new one, with a topic of the same name."""

    def __init__(self, desk: Desk, server: Postgresql, name: str, *bodies: bytes) -> None:
        self.server, self.name, self.text = server, name, f"postgresql:dbname={name}"
        desk.environment |= server.environment()
        desk.topic(name, *bodies, attempts=1)
        server.rows("postgres", f"CREATE DATABASE {name}")

    def rows(self, statements: str) -> list[Any]:
        return self.server.rows(self.name, statements)

    def refusal(self, statements: str) -> str:
        try:
            self.rows(statements)
        except psycopg2.Error as error:
            return str(error)
        return ""

    def send(self, body: str) -> None:
        self.rows(f"SELECT waybill_send('{self.name}', '', '{body}')")

    def through(self, port: int) -> str:
        return f"postgresql://127.0.0.1:{port}/{self.name}"

    def load_dump(self, desk: Desk, source: "Database", *options: str) -> None:
        dump = subprocess.run([self.server.program.with_name("pg_dump"), *options, source.name], env=desk.environment,
                              check=True, stdout=subprocess.PIPE).stdout
        subprocess.run([self.server.program.with_name("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", self.name], input=dump,
                       env=desk.environment, check=True, stdout=subprocess.DEVNULL)


def is_late(desk: Desk) -> bool:
    return "outbox-late" in desk.attempt("alarms", "--json")[1]


def a_relay_replaces_a_silent_connection(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "silent")
    desk.call("outbox", "create", db.text)
    with a_proxy(server.port) as proxy:
        relay = desk.begin(f"waybill relay {db.through(proxy.port)} --db-timeout 1s --lease 1s")
        db.send("before")
        until("it sends", lambda: desk.bodies("silent") == ["before"])
        proxy.freezes_at = b"COMMIT"
        until("a commit gets no answer", lambda: proxy.swallowed)
        db.send("after")
        until("each row arrives once", lambda: desk.bodies("silent") == ["before", "after"])
        must("the log says why", "no answer from" in relay.text(), relay.text())
        desk.stop(relay)


def alarms_and_signals_do_not_wait_for_the_database(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "waiting")
    with a_proxy(server.port) as proxy:
        command = f"waybill relay {db.through(proxy.port)} --db-timeout 1h --late-after 1s"
        first = desk.begin(command)
        until("it relays", lambda: "Relaying" in first.text() and db.rows("SELECT 1 FROM waybill_relay WHERE term > 0"))
        proxy.freezes_new = True
        proxy.freeze()
        until("the broker has the alarm", lambda: "does not answer" in first.text() and is_late(desk))
        second = desk.begin(command)
        until("a relay that never got a connection raises it too", lambda: "outbox-late" in second.text())
        for each in (first, second):
            each.process.terminate()
        must("SIGTERM ends both", [each.process.wait(30) for each in (first, second)] == [0, 0])


def a_statement_that_waits_for_a_lock_is_cancelled(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "locked")
    desk.call("outbox", "create", db.text)
    relay = desk.begin(f"waybill relay {db.text} --db-timeout 2500ms --late-after 2s")
    until("it relays", lambda: "Relaying" in relay.text())
    with contextlib.closing(server.connect(db.name)) as rival:
        rival.cursor().execute("BEGIN; LOCK waybill_outbox")
        until("it gives the statement up", lambda: "was cancelled after 2500 ms" in relay.text())
        left = ("SELECT 1 FROM pg_stat_activity WHERE datname = 'locked' AND wait_event_type = 'Lock' "
                "AND query_start < now() - interval '2500 ms'")
        until("and leaves none behind in the server", lambda: not db.rows(left))
    until("the alarm ends", lambda: "outbox-late has cleared" in relay.text())
    must("it was raised once", relay.text().count("outbox-late: ") == 1, relay.text())
    desk.stop(relay)


def a_silent_database_costs_a_message_no_attempt(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "frozen")
    desk.call("outbox", "create", db.text)
    db.rows("CREATE TABLE charges (body TEXT)")
    with a_proxy(server.port) as proxy:
        consume = desk.begin(f"waybill consume frozen --group g --inbox {db.through(proxy.port)} --sql '{CHARGE}' "
                             "--db-timeout 2s --exec-timeout 1s")
        desk.call("publish", "frozen", "--body", "before")
        until("it works", lambda: db.rows("SELECT * FROM charges"))
        # The server never hears that this transaction was given up, and must free its record by itself.
        proxy.freezes_at, proxy.freezes_new = b"in the work", True
        desk.call("publish", "frozen", "--body", "in the work")
        until("the message is given back", lambda: "messages are waiting for it" in consume.text())
        proxy.freezes_new = False
        until("it is done later", lambda: desk.is_settled("frozen", "g"))
        desk.stop(consume)
    must("and once", db.rows("SELECT * FROM charges") == [("before",), ("in the work",)])


def a_slow_statement_has_its_own_timeout(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "slow", b"2.5")
    desk.call("outbox", "create", db.text)
    consume = ("consume", "slow", "--group", "g", "--inbox", db.text, "--max", "1", "--sql", "SELECT pg_sleep(:body::float)")
    desk.call(*consume, "--db-timeout", "2s")
    desk.call("publish", "slow", "--body", "1000")
    desk.call(*consume, "--exec-timeout", "100ms", status=3)
    must("one that never ends fails", "cancelled after 100 ms" in desk.dead("slow")["1000"], desk.dead("slow"))


def a_full_database_makes_no_dead_letters(desk: Desk, server: Postgresql) -> None:
    errors = {"disk": ("53100", "no room"), "quota": ("XX000", 'could not extend file "base/5/7": Disk quota exceeded')}
    consumers = []
    for name, (state, text) in errors.items():
        db = Database(desk, server, name, b"a", b"b")
        db.rows(f"""CREATE TABLE charges (body TEXT);
            CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
                AS $$ BEGIN RAISE '{text}' USING ERRCODE = '{state}'; END $$;
            CREATE TRIGGER refuse BEFORE INSERT ON charges EXECUTE FUNCTION refuse()""")
        consumers.append((db, desk.begin(f"waybill consume {name} --group g --inbox {db.text} --sql '{CHARGE}' --together 2")))
    for db, consume in consumers:
        until("messages wait", lambda: "messages are waiting for it" in consume.text())
        db.rows("DROP TRIGGER refuse ON charges")
        until("all are done when there is room", lambda: desk.is_settled(db.name, "g"))
        desk.stop(consume)


def check_schema(db: Database, schema: str) -> None:
    """With `public` as the search path, which has tables too."""
    db.rows(f"""TRUNCATE {schema}.waybill_inbox, {schema}.waybill_outbox; SELECT {schema}.waybill_send('t', '', '');
        SELECT {schema}.waybill_put('t', NULL, '', '{{}}', '', NULL, NULL, NULL, NULL);
        INSERT INTO {schema}.waybill_inbox (grp, log, first, last) VALUES ('g', 'l', 0, 99)""")
    found = db.rows(f"SELECT count(*), (SELECT count(*) FROM public.waybill_outbox) FROM {schema}.waybill_outbox")
    must(f"rows go to the outbox of {schema}", found == [(2, 0)], found)
    must("a repeat is refused", "done before" in db.refusal(f"INSERT INTO {schema}.waybill_inbox VALUES ('g', 'l', 50)"))


def functions_use_the_tables_of_their_own_schema(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "schemas")
    desk.call("outbox", "create", db.text)
    printed = desk.call("outbox", "create", "postgresql:", "--print")
    odd = r'"Bill ""\1"" $$.x"'
    db.rows(f"CREATE SCHEMA {odd}; SET search_path = {odd}; {printed}")
    check_schema(db, odd)
    db.rows(f"ALTER SCHEMA {odd} RENAME TO billing")
    desk.call("outbox", "create", f"{db.text} options=-csearch_path=billing")
    check_schema(db, "billing")


def functions_of_the_last_release_are_updated_by_their_owner(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "earlier")
    desk.call("outbox", "create", db.text)
    unqualified = desk.call("outbox", "create", "postgresql:", "--print").split("-- The functions name")[0]
    db.rows(f"""CREATE SCHEMA billing; SET search_path = billing; {unqualified};
        ALTER FUNCTION waybill_send SECURITY DEFINER; CREATE ROLE guest LOGIN PASSWORD '{server.password}';
        GRANT USAGE ON SCHEMA billing TO guest; GRANT ALL ON ALL TABLES IN SCHEMA billing TO guest""")
    text = f"{db.text} options=-csearch_path=billing"
    desk.says(0, "as their owner", "outbox", "create", f"{text} user=guest")
    desk.says(0, "as their owner", "outbox", "status", text)
    must("the owner is not warned", "owner" not in desk.call("outbox", "create", text))
    check_schema(db, "billing")
    must("settings stay", db.rows("SELECT prosecdef FROM pg_proc WHERE oid = 'billing.waybill_send'::regproc") == [(True,)])


def a_program_needs_only_the_documented_grants(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "grants")
    desk.call("outbox", "create", db.text)
    db.rows(f"""CREATE ROLE sender; GRANT INSERT, SELECT (id) ON waybill_outbox TO sender;
        CREATE ROLE putter; GRANT INSERT, SELECT (id, created) ON waybill_outbox TO putter;
        GRANT SELECT ON waybill_relay TO putter;
        CREATE ROLE receiver; GRANT INSERT, SELECT ON waybill_inbox TO receiver;
        CREATE ROLE consumer LOGIN PASSWORD '{server.password}'; GRANT SELECT ON waybill_relay, waybill_clock TO consumer;
        GRANT SELECT, INSERT, UPDATE, DELETE ON waybill_inbox TO consumer;
        CREATE ROLE relay LOGIN PASSWORD '{server.password}'; GRANT SELECT ON waybill_clock TO relay;
        GRANT SELECT, INSERT, UPDATE, DELETE ON waybill_outbox, waybill_outbox_batch, waybill_relay, waybill_inbox TO relay""")
    db.rows("SET ROLE sender; SELECT waybill_send('grants', '', 'sent')")
    db.rows("SET ROLE putter; SELECT waybill_put('grants', NULL, '', '{}', 'put', NULL, NULL, NULL, NULL)")
    db.rows("SET ROLE receiver; INSERT INTO waybill_inbox (grp, log, first) VALUES ('other', 'l', 1)")
    desk.call("outbox", "flush", f"{db.text} user=relay")
    said = desk.call("consume", "grants", "--group", "g", "--inbox", f"{db.text} user=consumer", "--sql", "SELECT 1",
                     "--max", "2")
    must("nothing is denied", "denied" not in said and desk.bodies("grants") == ["sent", "put"], said)


def a_dump_of_the_schema_sends_and_a_full_dump_does_not(desk: Desk, server: Postgresql) -> None:
    original, fresh, full = (Database(desk, server, name) for name in ("original", "fresh", "whole"))
    desk.call("outbox", "create", original.text)
    original.send("waits")
    original.rows("INSERT INTO waybill_inbox (grp, log, first) VALUES ('g', 'l', 1)")
    full.load_dump(desk, original, "--schema-only")
    full.load_dump(desk, original, "--data-only")
    desk.says(1, "outbox-copied", "outbox", "flush", full.text)
    fresh.load_dump(desk, original, "--schema-only")
    fresh.send("first")
    desk.says(0, "Waiting 1", "outbox", "status", fresh.text)
    relay = desk.begin(f"waybill relay {fresh.text}")
    until("it sends", lambda: desk.bodies("fresh") == ["first"] and not fresh.rows("SELECT 1 FROM waybill_outbox"))
    fresh.rows("TRUNCATE waybill_relay, waybill_outbox, waybill_outbox_batch, waybill_inbox RESTART IDENTITY")
    fresh.send("second")
    until("also after its tables were emptied", lambda: desk.bodies("fresh") == ["first", "second"])
    desk.stop(relay)
    must("the copy has sent nothing", not desk.bodies("original"))


def a_new_system_identifier_names_the_upgrade(desk: Desk, server: Postgresql) -> None:
    db = Database(desk, server, "upgraded")
    desk.call("outbox", "create", db.text)
    db.rows("UPDATE waybill_relay SET home = '7000000000000000001/upgraded'")
    db.send("waits")
    must("the alarm has the remedy", "outbox moved" in desk.says(1, "pg_upgrade", "outbox", "flush", db.text))
    desk.says(4, "pg_upgrade", "outbox", "status", db.text)
    desk.call("outbox", "moved", db.text)
    desk.says(0, "1 message sent", "outbox", "flush", db.text)


def on(server: Postgresql, case: Callable[[Desk, Postgresql], None]) -> Callable[[Desk], None]:
    return functools.update_wrapper(lambda desk: case(desk, server), case)


if __name__ == "__main__":
    binaries = parse_bin(__doc__)
    with a_postgresql() as shared:
        play(binaries, *(on(shared, each) for each in (
            alarms_and_signals_do_not_wait_for_the_database, a_relay_replaces_a_silent_connection,
            a_statement_that_waits_for_a_lock_is_cancelled, a_silent_database_costs_a_message_no_attempt,
            a_slow_statement_has_its_own_timeout, a_full_database_makes_no_dead_letters,
            functions_use_the_tables_of_their_own_schema, functions_of_the_last_release_are_updated_by_their_owner,
            a_program_needs_only_the_documented_grants, a_dump_of_the_schema_sends_and_a_full_dump_does_not,
            a_new_system_identifier_names_the_upgrade)))
