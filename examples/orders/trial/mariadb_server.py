"""A MariaDB server of the trial's own, with the databases `shop` and `billing`."""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from databases import Databases
from processes import Process, Trouble, wait_for

NAMES = ("shop", "billing")


class Mariadb(Databases):
    """Listens only on a socket, in a folder that only its user may enter."""

    def __init__(self, folder: Path) -> None:
        server = shutil.which("mariadbd", path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin")
        try:
            import pymysql  # type: ignore[import]
        except ImportError:
            server = None
        if not server:
            raise Trouble("MariaDB or PyMySQL is missing: run `scripts/install-packages mariadb`.")
        self.driver = pymysql
        self.home = folder / "mariadb"
        self.home.mkdir(mode=0o700)
        self.options = ["--no-defaults", f"--datadir={self.home}/data", f"--tmpdir={self.home}", "--innodb-log-file-size=32M"]
        if os.geteuid() == 0:
            self.options.append("--user=root")
        self.socket = str(self.home / "socket")
        self.server = Process("mariadb", [server, *self.options, "--skip-networking", f"--socket={self.socket}"], folder)
        self.open: dict[str, Any] = {}

    def start(self) -> None:
        made = subprocess.run(["mariadb-install-db", *self.options, "--auth-root-authentication-method=normal", "--skip-test-db",
                               "--skip-name-resolve"], capture_output=True, text=True)
        if made.returncode != 0:
            raise Trouble(f"MariaDB cannot create its files in {self.home}: {made.stderr.strip()}")
        self.start_server()
        for name in NAMES:
            self.execute("mysql", f"CREATE DATABASE {name}")

    def start_server(self) -> None:
        self.open = {}
        self.server.start()
        wait_for("MariaDB's start", self.answers)

    def answers(self) -> bool:
        if not self.server.runs():
            raise Trouble(f"MariaDB has exited; its last output: {self.server.last_words()}")
        with contextlib.suppress(self.driver.OperationalError):
            return bool(self.cursor("mysql"))
        return False

    def connect(self, name: str) -> Any:
        return self.driver.connect(unix_socket=self.socket, user="root", database=name, autocommit=True,
                                   client_flag=self.driver.constants.CLIENT.MULTI_STATEMENTS)

    def cursor(self, name: str) -> Any:
        if name not in self.open:
            self.open[name] = self.connect(name)
        return self.open[name].cursor()

    def rows(self, name: str, query: str) -> list[Any]:
        with self.cursor(name) as cursor:  # closing it reads the results of all further statements
            cursor.execute(query)
            return list(cursor.fetchall())

    def execute(self, name: str, statements: str) -> None:
        self.rows(name, statements)

    @contextlib.contextmanager
    def locking(self, name: str, table: str) -> Iterator[None]:
        """Holds a lock on the table's rows, in a connection of its own."""
        with contextlib.closing(self.connect(name)) as connection:
            connection.begin()
            connection.cursor().execute(f"SELECT * FROM {table} FOR UPDATE")
            yield

    def is_waiting(self, statement: str) -> bool:
        """Whether a statement that starts like this has been running for so long that it must be waiting for a lock."""
        return self.number("mysql", "SELECT count(*) FROM information_schema.processlist "
                                    f"WHERE info LIKE '{statement}%' AND time_ms > 200") > 0

    def crash(self) -> None:
        self.server.kill()
        self.start_server()

    def end(self) -> None:
        self.server.kill()
