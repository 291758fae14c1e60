#!/usr/bin/env python3
"""examples/line_protocol.cpp gets logins, grants, limits, confirms and consumers from the node.

Example: tests/system/line_protocol_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, say  # noqa: E402
from support.programs import CommandLine, parse_bin  # noqa: E402

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent / "examples" / "line_protocol.cpp"


class Client:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT)
        self.input = self.socket.makefile(encoding="utf-8", newline="\n")
        self.sent = 0

    def send(self, *lines: str) -> None:
        self.sent += len(lines)
        self.socket.sendall("".join(f"{each}\r\n" for each in lines).encode())

    def expect(self, beginning: str) -> str:
        line = self.input.readline()
        must(f"the node says `{beginning}`", line.startswith(beginning), line)
        return line.rstrip("\n")

    def succeeds(self, line: str) -> None:
        self.send(line)
        self.expect(f"OK {self.sent}\n")

    def fails(self, line: str, code: str) -> None:
        self.send(line)
        self.expect(f"ERROR {self.sent} {code} ")

    def is_closed_by_node(self) -> bool:
        try:
            return self.input.read() == ""
        except ConnectionResetError:
            return True


@contextlib.contextmanager
def running(program: pathlib.Path, binaries: pathlib.Path, work: pathlib.Path) -> Iterator[tuple[int, CommandLine]]:
    """Gives the protocol's port. The node is killed afterwards."""
    with open(work / "node.log", "ab") as log, subprocess.Popen(
            [program, "127.0.0.1:0", f"--node.data-dir={work}/data", "--net.listen=127.0.0.1:0", "--http.listen=",
             "--net.loops=2", "--net.message-bytes-max=64KiB", "--storage.disk-free-min=0"],
            stdout=subprocess.PIPE, stderr=log, text=True) as process:
        try:
            ports = re.findall(r"\d+", process.stdout.readline() if process.stdout else "")
            must("the node starts", len(ports) == 2, (work / "node.log").read_text())
            yield int(ports[0]), CommandLine(binaries, int(ports[1]))
        finally:
            process.kill()


def logins_grants_and_limits_hold(port: int, waybill: CommandLine, token: str) -> None:
    client = Client(port)
    client.fails("PUB orders early", "not_allowed")
    client.fails("LOGIN shop not the password at all", "not_allowed")
    client.succeeds(f"LOGIN shop {token}")
    client.fails("PUB returns one", "not_allowed")
    waybill.call("user", "set", "shop", "--publish", "returns")
    client.fails("PUB returns one", "unknown_topic")
    waybill.call("topic", "create", "returns")
    client.succeeds("PUB returns one")
    client.fails("PUB returns " + "x" * 70_000, "message_too_large")
    client.fails("ACK 7", "lease_lost")
    client.fails("SUB returns billing", "not_allowed")
    waybill.call("user", "remove", "shop", "--yes")
    must("the connection ends with its user", client.is_closed_by_node())
    stranger = Client(port)
    stranger.socket.sendall(b"x" * 20_000)
    must("a long request before the login ends the connection", stranger.is_closed_by_node())


def pipelined_publishes_are_confirmed(port: int, token: str) -> None:
    client = Client(port)
    client.send(f"LOGIN till {token}", *(f"PUB orders box {number}" for number in range(200)))
    client.socket.shutdown(socket.SHUT_WR)
    must("each request is answered before the connection ends",
         client.input.read() == "".join(f"OK {number}\n" for number in range(1, 202)))


def a_consumer_gets_and_settles_them(port: int, waybill: CommandLine, token: str) -> None:
    client = Client(port)
    client.succeeds(f"LOGIN till {token}")
    client.succeeds("SUB orders billing")
    bodies: list[str] = []
    answers = 0
    while answers < 201:
        kind, number, *body = client.expect("").split(" ", 2)
        must("nothing fails", kind in ("MSG", "OK"), body)
        answers += kind == "OK"
        if kind == "MSG":
            client.send(f"ACK {number}" if bodies else f"NACK {number} not now")
            bodies += body
    must("a kill has lost nothing, and the nacked message comes again",
         list(dict.fromkeys(bodies)) == [f"box {number}" for number in range(200)] and bodies.count("box 0") == 2, bodies)
    waybill.call("user", "set", "till", "--no-consume", "orders/billing")
    client.expect("END not_allowed ")
    client.send("QUIT")
    must("the node closes the connection", client.is_closed_by_node())


def try_example(program: pathlib.Path, binaries: pathlib.Path, work: pathlib.Path) -> None:
    with running(program, binaries, work) as (port, waybill):
        waybill.call("topic", "create", "orders", "--partitions", "1")
        shop, till = (re.findall(r"wb_\w+", waybill.call("user", "add", name, "--token", "--publish", "orders",
                                                         "--consume", "orders/billing"))[0] for name in ("shop", "till"))
        logins_grants_and_limits_hold(port, waybill, shop)
        pipelined_publishes_are_confirmed(port, till)
    with running(program, binaries, work) as (port, waybill):
        a_consumer_gets_and_settles_them(port, waybill, till)
    must("the access log has its users", re.search(r'access .*"user":"till".*"what":"consume orders/billing"',
                                                   (work / "node.log").read_text()))


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    must("the example is short", len(SOURCE.read_text().splitlines()) < 150)
    with tempfile.TemporaryDirectory(prefix="waybill-lines-") as directory:
        try_example(binaries.parent / "examples" / "example_line_protocol", binaries, pathlib.Path(directory))
    say("a protocol of one's own has logins, grants, limits, confirms and consumers")


if __name__ == "__main__":
    main()
