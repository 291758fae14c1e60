"""The three databases: SQLite files, or a PostgreSQL server of the trial's own."""

import contextlib
import os
import pwd
import signal
import sqlite3
import subprocess
from pathlib import Path
from typing import Any

from processes import Process, Trouble, wait_for

NAMES = ("shop", "billing", "shipping")


class Databases:
    """What the trial asks of them. Statements hold only the trial's own numbers."""

    # Takes out the safeguard in the database, so that the services need no switch.
    FORGETFUL_INBOX = ""

    def start(self) -> None:
        """Makes them, empty."""

    def address(self, name: str) -> str:
        """As `waybill` and the services take it."""
        raise NotImplementedError

    def rows(self, name: str, query: str) -> list[Any]:
        raise NotImplementedError

    def execute(self, name: str, statements: str) -> None:
        raise NotImplementedError

    def crash(self) -> None:
        """Kills the server, and starts it again."""
        raise NotImplementedError

    def end(self) -> None:
        """Ends the server, if there is one."""

    def number(self, name: str, query: str) -> int:
        return int(self.rows(name, query)[0][0] or 0)


class Sqlite(Databases):
    FORGETFUL_INBOX = "CREATE TRIGGER forget AFTER INSERT ON waybill_inbox BEGIN DELETE FROM waybill_inbox; END;"

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.open: dict[str, sqlite3.Connection] = {}

    def start(self) -> None:
        for name in NAMES:
            self.open[name] = sqlite3.connect(self.address(name), isolation_level=None, timeout=60)
            self.execute(name, "PRAGMA journal_mode = WAL")

    def address(self, name: str) -> str:
        return str(self.folder / f"{name}.db")

    def rows(self, name: str, query: str) -> list[Any]:
        return self.open[name].execute(query).fetchall()

    def execute(self, name: str, statements: str) -> None:
        self.open[name].executescript(statements)


class Postgresql(Databases):
    """Listens on a socket in a folder that only its user may enter."""

    FORGETFUL_INBOX = """
        CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          DELETE FROM waybill_inbox WHERE (grp, log, first) = (NEW.grp, NEW.log, NEW.first); RETURN NULL; END $$;
        CREATE TRIGGER forget AFTER INSERT ON waybill_inbox FOR EACH ROW EXECUTE FUNCTION forget();"""

    def __init__(self, folder: Path) -> None:
        servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
        try:
            import psycopg2  # type: ignore[import]
        except ImportError:
            servers = []
        if not servers:
            raise Trouble("PostgreSQL or psycopg2 is missing: run `scripts/install-packages postgresql`.")
        self.driver = psycopg2
        self.initdb = servers[-1].with_name("initdb")
        self.home = folder / "postgresql"
        self.home.mkdir(mode=0o700)
        self.how: dict[str, Any] = {"cwd": self.home}
        if os.geteuid() == 0:  # the server refuses root
            user = pwd.getpwnam("postgres")
            folder.chmod(0o711)
            os.chown(self.home, user.pw_uid, user.pw_gid)
            self.how |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}
        words = [str(servers[-1]), "-D", "data", "-k", str(self.home), "-c", "listen_addresses=", "-p", "5432"]
        self.server = Process("postgresql", words, folder, **self.how)
        self.open: dict[str, Any] = {}

    def start(self) -> None:
        words = [str(self.initdb), "-D", "data", "-U", "orders", "--auth=trust", "--no-sync", "--no-locale", "-E", "UTF8"]
        made = subprocess.run(words, capture_output=True, text=True, **self.how)
        if made.returncode != 0:
            raise Trouble(f"PostgreSQL cannot create its files in {self.home}: {made.stderr.strip()}")
        self.start_server()
        for name in NAMES:
            self.execute("postgres", f"CREATE DATABASE {name}")

    def start_server(self) -> None:
        self.open = {}
        self.server.start()
        wait_for("PostgreSQL's start", self.answers)

    def answers(self) -> bool:
        if not self.server.runs():
            raise Trouble(f"PostgreSQL has exited; its last output: {self.server.last_words()}")
        with contextlib.suppress(self.driver.OperationalError):
            return bool(self.cursor("postgres"))
        return False

    def cursor(self, name: str) -> Any:
        if name not in self.open:
            self.open[name] = self.driver.connect(self.address(name).removeprefix("postgresql:"))
            self.open[name].autocommit = True
        return self.open[name].cursor()

    def address(self, name: str) -> str:
        return f"postgresql:host='{self.home}' port=5432 user=orders dbname={name}"

    def rows(self, name: str, query: str) -> list[Any]:
        cursor = self.cursor(name)
        cursor.execute(query)
        return list(cursor.fetchall())

    def execute(self, name: str, statements: str) -> None:
        self.cursor(name).execute(statements)

    def crash(self) -> None:
        self.server.kill()
        self.start_server()

    def end(self) -> None:
        # An immediate shutdown, because after SIGKILL the server's shared memory would stay.
        if self.server.child and self.server.runs():
            self.server.child.send_signal(signal.SIGQUIT)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.server.child.wait(10)
        self.server.kill()
