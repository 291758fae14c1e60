#!/usr/bin/python3
"""The recipes of docs/outbox.md and examples/outbox. Each consumer is killed between its commit and its answer.

Every order must take effect once all the same. Last come the commands' own dealings with PostgreSQL, since a server
is there.

Example:
  tests/ends/commands/recipes_test.py --bin build/release/apps \\
    --page-program build/release/tests/ends/commands/waybill-ends-page
"""
import argparse
import contextlib
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
from desk import ROOT, Desk, Terminal, a_desk, free_port, page  # noqa: E402
from private_postgresql import USER, Postgresql, a_postgresql  # noqa: E402
from support.checks import must, say, until  # noqa: E402

PAGE = ROOT / "docs" / "outbox.md"
ORDERS = [("order-1",), ("order-2",), ("order-3",)]

# Python reads this file at its start, so the recipe stays as it is.
DIES_AT_FIRST_ANSWER = """
import builtins, os, signal, sys

def die(*words, **options):
    open("died", "x").close()
    os.kill(os.getpid(), signal.SIGKILL)

if not os.path.exists("died"):
    builtins.print = die
"""

# A commit with work in it waits for a lock of the test's, and goes through even if its client is gone by then.
SLOW_COMMIT = """
CREATE FUNCTION wait_for_test() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END $$;
CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON {table} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION wait_for_test();
SELECT pg_advisory_lock(1)
"""


class Scene:
    """One section of the page, on a node of its own."""

    def __init__(self, desk: Desk, server: Postgresql, section: page.Section, program: Path) -> None:
        self.desk, self.server, self.section, self.program = desk, server, section, program
        section.write_files(desk.folder)
        desk.environment |= server.environment()
        for line in PAGE.read_text(encoding="utf-8").splitlines():
            if line.startswith("    waybill topic create "):
                desk.call(*line.split()[1:], "--keep", "1h")  # to look at what is settled

    def type(self, *parts: str) -> Terminal:
        """Runs the section's commands in which these parts stand. @returns the last"""
        for part in parts:
            command = self.section.command(part)
            terminal = self.desk.begin(command.removesuffix(" &"))
            if not command.endswith(" &"):
                terminal.finish()
        return terminal

    def hurry(self, group: str) -> None:
        self.desk.call("group", "set", "orders", group, "--delay", "1ms")

    @contextlib.contextmanager
    def killed_in_commit(self, name: str, table: str) -> Iterator[list[Terminal]]:
        """The terminals that the block puts into the list are killed while the first work is being committed."""
        with contextlib.closing(self.server.connect(name)) as holder:
            holder.cursor().execute(SLOW_COMMIT.format(table=table))
            victims: list[Terminal] = []
            yield victims
            until("a commit waits", lambda: self.server.rows(name, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' "
                                                                   "AND objid = 1 AND NOT granted"))
            for each in victims:
                each.kill()
        until("the dead consumer's work is committed", lambda: self.server.rows(name, f"SELECT 1 FROM {table}"))

    def await_work(self, group: str, count: int) -> None:
        until("the relay has sent all orders", lambda: len(self.desk.bodies("orders")) >= count)
        until(f"{group} has acknowledged all", lambda: self.desk.is_settled("orders", group))
        must("each order is in the log once", len(self.desk.bodies("orders")) == count)


def cpp(scene: Scene) -> None:
    desk, server = scene.desk, scene.server
    must("each block is run", set(scene.section.files) == {"till.cpp", "shop.cpp", "billing.cpp"})
    for name, table in (("shop", "orders (order_key TEXT, boxes INT)"), ("billing", "charges (order_key TEXT)")):
        server.rows("postgres", f"CREATE DATABASE {name}")
        server.rows(name, f"CREATE TABLE {table}")
    desk.call("outbox", "create", "postgresql:dbname=shop")
    scene.hurry("billing")
    desk.begin(f"{scene.program} till.cpp").finish()
    desk.begin(f"{scene.program} shop.cpp").finish()
    desk.call("outbox", "flush", "postgresql:dbname=shop")
    with scene.killed_in_commit("billing", "charges") as victims:
        victims.append(desk.begin(f"{scene.program} billing.cpp"))
    server.rows("billing", "UPDATE waybill_relay SET leased_until = 0")  # spares the wait for the dead relay's lease
    desk.begin(f"{scene.program} billing.cpp")
    scene.await_work("billing", 2)
    found = server.rows("billing", "SELECT * FROM charges ORDER BY 1")
    must("each order is charged once", found == [("order-17",), ("order-18",)], found)
    until("the outbox is empty", lambda: not server.rows("billing", "SELECT 1 FROM waybill_outbox"))
    must("each payment is sent once", desk.bodies("payments") == ["paid"] * 2)
    server.rows("postgres", "DROP DATABASE shop WITH (FORCE)")


def python(scene: Scene) -> None:
    desk = scene.desk
    scene.hurry("shipping")
    scene.type("create shop.db", "create shipping.db", "waybill relay", "order.py")
    (desk.folder / "site").mkdir()
    desk.write("site/sitecustomize.py", DIES_AT_FIRST_ANSWER)
    desk.environment["PYTHONPATH"] = str(desk.folder / "site")
    consume = scene.type("--worker")
    scene.await_work("shipping", 3)
    must("the worker was killed", (desk.folder / "died").exists() and "attempt 1: the worker" in consume.text(), consume.text())
    found = desk.sqlite("shipping.db", "SELECT * FROM parcels ORDER BY 1")
    must("each order is shipped once", found == ORDERS, found)
    until("the outbox is empty", lambda: not desk.sqlite("shipping.db", "SELECT 1 FROM waybill_outbox"))
    must("each parcel is told once", desk.bodies("parcels") == ["shipped"] * 3)


def java(scene: Scene) -> None:
    server = scene.server
    scene.desk.environment |= {
        "CLASSPATH": "/usr/share/java/postgresql.jar:.", "PORT": str(free_port()),
        "JDBC": f"jdbc:postgresql://127.0.0.1:{server.port}/shop?user={USER}&password={server.password}",
        "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}  # it starts sooner
    scene.hurry("billing")
    scene.type("createdb", "psql", "outbox create", "waybill relay", "javac", "java Order")
    with scene.killed_in_commit("shop", "charges") as victims:
        victims.append(scene.type("java Billing &"))
        consume = scene.type("--post")
    scene.type("java Billing &")
    scene.await_work("billing", 3)
    must("the server's death was a failed attempt", "attempt 1: the server gave no answer" in consume.text(), consume.text())
    found = server.rows("shop", "SELECT * FROM charges ORDER BY 1")
    must("each order is charged once", found == [(key, 2) for key, in ORDERS], found)


def pika(scene: Scene) -> None:
    scene.hurry("points")
    scene.type("createdb", "CREATE TABLE", "outbox create", "waybill relay", "waybill_send")
    with scene.killed_in_commit("points", "points") as victims:
        victims.append(scene.type("points.py"))
    scene.type("points.py")
    scene.await_work("points", 3)
    found = scene.server.rows("points", "SELECT * FROM points ORDER BY 1")
    must("each order has its points once", found == ORDERS, found)


def commands_with_postgresql(scene: Scene) -> None:
    desk, server, db = scene.desk, scene.server, "postgresql:dbname=books"
    server.rows("postgres", "CREATE DATABASE books")
    server.rows("books", desk.call("outbox", "create", db, "--print") + "CREATE TABLE books (no INT, raw BYTEA, note TEXT)")
    body = rb"""{"no": 7, "text": "'); DROP TABLE books; -- \\ :key $1"}"""
    desk.topic("books", body, b'{"no": "seven"}')
    consume = ("consume", "books", "--group", "g", "--inbox", db, "--max", "3", "--sql")
    desk.says(2, "integer", *consume, "INSERT INTO books (no) VALUES (:body)")
    desk.says(3, "1 dead letter", *consume,
              r"INSERT INTO books VALUES ((:body::jsonb ->> 'no')::int, :body_bytes, E'\' :a' || $x$ :b $x$)")
    found = [(no, bytes(raw), note) for no, raw, note in server.rows("books", "SELECT * FROM books")]
    must("values are bound, and quotes are left alone", found == [(7, body, "' :a :b ")], found)

    server.rows("books", "SELECT waybill_send('parcels', '', 'late')")
    server.stop()
    desk.call("outbox", "create", "near.db")
    desk.sqlite("near.db", "INSERT INTO waybill_outbox (topic, body) VALUES ('parcels', 'near')")
    relay = desk.begin(f"waybill relay {db} near.db")
    until("a database that is away holds up no other", lambda: desk.bodies("parcels") == ["near"])
    server.start()
    until("it is served when it is back", lambda: desk.bodies("parcels") == ["near", "late"])
    must("a relay ends well at a signal", desk.stop(relay) == 0)


SCENES = {"C++": cpp, "Python with SQLite": python, "Java with PostgreSQL": java, "pika with PostgreSQL": pika}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--page-program", type=Path, required=True, help="waybill-ends-page")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    sections = page.sections(PAGE) | page.folders("outbox")
    must("every recipe is tested", set(sections) == set(SCENES), list(sections))
    with a_postgresql() as server:
        for heading, act in (*SCENES.items(), ("the commands with PostgreSQL", commands_with_postgresql)):
            section = sections.get(heading, page.Section())
            with a_desk(options.bin) as desk:
                act(Scene(desk, server, section, options.page_program.resolve()))
                for each in desk.terminals:
                    each.check()
                desk.call("audit")
            must("every command of the section has run", not section.left_out(), section.left_out())
            say(heading)


if __name__ == "__main__":
    main()
