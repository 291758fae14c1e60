"""A PostgreSQL server of a test's own, on a free port of loopback: JDBC knows no Unix sockets."""
import contextlib
import os
import pwd
import secrets
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore[import]

from desk import free_port
from support.checks import must, until

USER = "me"


class Postgresql:
    def __init__(self, home: Path) -> None:
        servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
        must("PostgreSQL is installed (scripts/install-packages check-all)", servers)
        self.program, self.home, self.port, self.password = servers[-1], home, free_port(), secrets.token_hex(16)
        self.how: dict[str, Any] = {"cwd": home, "stdout": subprocess.DEVNULL}
        if os.geteuid() == 0:  # the server refuses root
            user = pwd.getpwnam("postgres")
            os.chown(home, user.pw_uid, user.pw_gid)
            self.how |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}
        (home / "password").write_text(self.password)
        (home / "password").chmod(0o644)  # the folder keeps others out
        subprocess.run([self.program.with_name("initdb"), "-D", "data", "-U", USER, "--auth=password", "--pwfile=password",
                        "--no-sync", "--no-locale", "-E", "UTF8"], check=True, **self.how)
        self.process: subprocess.Popen[bytes] | None = None

    def environment(self) -> dict[str, str]:
        return {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": USER, "PGPASSWORD": self.password}

    def start(self) -> None:
        with open(self.home / "log", "ab") as log:
            self.process = subprocess.Popen([self.program, "-D", "data", "-k", "", "-h", "127.0.0.1", "-p", str(self.port),
                                             "-c", "fsync=off"], stderr=log, **self.how)
        until("PostgreSQL answers", self.answers)

    def answers(self) -> bool:
        must("PostgreSQL runs", self.process and self.process.poll() is None, (self.home / "log").read_text())
        with contextlib.suppress(psycopg2.OperationalError):
            return bool(self.rows("postgres", "SELECT 1"))
        return False

    def stop(self) -> None:
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)
            self.process.wait(60)

    def connect(self, name: str) -> Any:
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user=USER, password=self.password, dbname=name)
        connection.autocommit = True
        return connection

    def rows(self, name: str, statements: str) -> list[Any]:
        with contextlib.closing(self.connect(name)) as connection, connection.cursor() as cursor:
            cursor.execute(statements)
            return cursor.fetchall() if cursor.description else []


@contextlib.contextmanager
def a_postgresql() -> Iterator[Postgresql]:
    with tempfile.TemporaryDirectory(prefix="waybill-postgresql-") as home:
        server = Postgresql(Path(home))
        try:
            server.start()
            yield server
        finally:
            server.stop()
