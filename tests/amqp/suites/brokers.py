"""The two brokers, on port 5672 of a network namespace. The namespace's end is that of all their processes."""
import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable

from cases import Case
from support import programs

AMQP_PORT = 5672
EPMD_PORT = 4369
WAYBILL_PORT = 7411
START_SECONDS_MAX = 120
STOP_SECONDS_MAX = 20
RABBITMQ = pathlib.Path("/usr/lib/rabbitmq/bin/rabbitmq-server")
# By default RabbitMQ ends connections with a TCP reset, which most tests of node-amqp take for an error after all
# their checks. Without `linger` they count. The other options are the defaults, which naming one would drop.
RABBITMQ_SETTINGS = f"""\
listeners.tcp.1 = 127.0.0.1:{AMQP_PORT}
listeners.tcp.2 = ::1:{AMQP_PORT}
tcp_listen_options.linger.on = false
tcp_listen_options.linger.timeout = 0
tcp_listen_options.backlog = 128
tcp_listen_options.nodelay = true
tcp_listen_options.exit_on_close = false
"""


def end_of(log: pathlib.Path) -> str:
    return log.read_text(errors="replace")[-3000:]


def await_port(address: tuple[str, int], status: Callable[[], int | None], log: pathlib.Path) -> None:
    deadline = time.monotonic() + START_SECONDS_MAX
    while status() is None and time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            socket.create_connection(address, 1).close()
            return
        time.sleep(0.02)
    sys.exit(f"the broker does not listen on port {address[1]} of {address[0]}; its log ends:\n{end_of(log)}")


class Waybill:
    """Each test gets an empty node: one starts in a moment, and a test then does alone what it does among the others."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path) -> None:
        self.binaries, self.disk, self.memory, self.log = binaries, work, work / "memory", work / "node.log"
        self.memory.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", self.memory], check=True)

    def before_test(self, case: Case) -> None:
        # One sync can outlast a timed test's limit while other programs write to the disk.
        data = (self.memory if case.is_timed else self.disk) / "data"
        shutil.rmtree(data, ignore_errors=True)
        self.log.unlink(missing_ok=True)
        listen = f"[{case.host}]" if ":" in case.host else case.host
        self.node = programs.Node(self.binaries, data, WAYBILL_PORT, self.log,
                                  f"--amqp.listen={listen}:{AMQP_PORT}", "--amqp.product=RabbitMQ")
        try:
            self.node.start()
        except SystemExit:
            sys.exit(f"the node does not start; its log ends:\n{end_of(self.log)}")
        await_port((case.host, AMQP_PORT), self.node.process.poll, self.log)

    def after_test(self) -> str:
        """@returns what went wrong with the broker, if anything"""
        self.node.process.terminate()
        try:
            status = self.node.process.wait(STOP_SECONDS_MAX)
            return f"the node ended with status {status}" if status else ""
        except subprocess.TimeoutExpired:
            self.node.kill()
            return f"the node did not stop within {STOP_SECONDS_MAX} s"


class RabbitMQ:
    """One server for all tests of the namespace, one after the other: it needs seconds to start."""

    def __init__(self, work: pathlib.Path) -> None:
        self.log = work / "rabbitmq.log"
        (work / "plugins").write_text("[].\n")
        (work / "rabbitmq.conf").write_text(RABBITMQ_SETTINGS)
        environment = {
            "PATH": os.environ["PATH"], "HOME": str(work), "LANG": "C.UTF-8", "RABBITMQ_NODENAME": "suites@localhost",
            "RABBITMQ_MNESIA_BASE": str(work / "mnesia"), "RABBITMQ_LOG_BASE": str(work / "log"), "RABBITMQ_LOGS": "-",
            "RABBITMQ_CONFIG_FILE": str(work / "rabbitmq.conf"), "RABBITMQ_ENABLED_PLUGINS_FILE": str(work / "plugins"),
            "RABBITMQ_PID_FILE": str(work / "pid"), "RABBITMQ_CONF_ENV_FILE": "/dev/null",
            # Erlang's idle schedulers would spin, and take the processors from the tests.
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+sbwt none +sbwtdcpu none +sbwtdio none"}
        with open(self.log, "ab") as log:
            for command, port in (("epmd", EPMD_PORT), (str(RABBITMQ), AMQP_PORT)):
                self.process = subprocess.Popen([command], env=environment, cwd=work, stdin=subprocess.DEVNULL,
                                                stdout=log, stderr=log)
                await_port(("127.0.0.1", port), self.process.poll, self.log)

    def before_test(self, case: Case) -> None:
        await_port((case.host, AMQP_PORT), self.process.poll, self.log)
        os.truncate(self.log, 0)

    def after_test(self) -> str:
        """@returns what went wrong with the broker, if anything"""
        return "" if self.process.poll() is None else f"the server ended with status {self.process.returncode}"
