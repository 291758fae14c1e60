#!/usr/bin/env python3
"""`waybill amqp`: what AMQP clients have declared, whatever bytes its names have.

Example: tests/system/amqp_command_test.py --bin build/release/apps
"""
import base64
import pathlib
import socket
import struct
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402

ODD = b"odd\x1b[2J\xff"  # would clear a terminal, and is no UTF-8


def short(text):
    return bytes([len(text)]) + text


def long(text):
    return struct.pack(">I", len(text)) + text


class Declarer:
    """As much of AMQP 0-9-1 as it takes to declare. Client libraries insist on names in UTF-8."""

    def __init__(self, port):
        self.line = socket.create_connection(("127.0.0.1", port), 60)
        self.answers = self.line.makefile("rb")
        self.line.sendall(b"AMQP\0\0\x09\x01")
        self.expect((10, 10))
        self.call(0, (10, 11), long(b"") + short(b"PLAIN") + long(b"\0guest\0guest") + short(b"en_US"), (10, 30))
        self.call(0, (10, 31), struct.pack(">HIH", 1, 131_072, 0), None)
        self.call(0, (10, 40), short(b"/") + b"\0\0", (10, 41))
        self.call(1, (20, 10), b"\0", (20, 11))

    def expect(self, method):
        size = struct.unpack(">BHI", self.answers.read(7))[2]
        body = self.answers.read(size + 1)
        must(f"the answer is method {method}", struct.unpack_from(">HH", body) == method, body)

    def call(self, channel, method, fields, answer):
        self.line.sendall(struct.pack(">BH", 1, channel) + long(struct.pack(">HH", *method) + fields) + b"\xce")
        if answer:
            self.expect(answer)

    def exchange(self, name):
        self.call(1, (40, 10), b"\0\0" + short(name) + short(b"topic") + b"\x02" + long(b""), (40, 11))

    def queue(self, name, flags=b"\x02", arguments=b""):
        self.call(1, (50, 10), b"\0\0" + short(name) + flags + long(arguments), (50, 11))

    def bind(self, queue, exchange):
        self.call(1, (50, 20), b"\0\0" + short(queue) + short(exchange) + short(b"#") + b"\0" + long(b""), (50, 21))


def nothing_is_declared(cli):
    must("there is no queue", cli.call("amqp", "queues") == "There are no queues.\n")
    must("and no line for programs", cli.objects("amqp", "queues") == [])
    for command in ("exchanges", "queues"):
        must("the help has an example", f"Example: waybill amqp {command}" in cli.call("amqp", command, "--help"))
    must("a command is wanted", cli.try_call("amqp")[0] == 2)
    say("nothing is declared")


def what_is_declared_is_listed(cli, client):
    client.exchange(b"events")
    client.queue(b"orders", arguments=short(b"x-message-ttl") + b"I" + struct.pack(">I", 60_000))
    client.queue(b"mine", flags=b"\x0c")
    client.bind(b"orders", b"events")
    exchanges = {each["name"]: each for each in cli.objects("amqp", "exchanges")}
    must("the exchange is there",
         exchanges["events"] == {"name": "events", "type": "topic", "bindings": 1, "unroutable": 0, "vhost": "/"},
         exchanges)
    mine, orders = cli.objects("amqp", "queues")
    must("queues come by name", (mine["name"], orders["name"]) == ("mine", "orders"), (mine, orders))
    must("with their flags", mine["exclusive"] and mine["auto_delete"] and not orders["exclusive"], (mine, orders))
    must("bindings and arguments", orders["bindings"] == 1 and "x-message-ttl" in orders["arguments"], orders)
    cli.call("topic", "describe", orders["topic"])
    shown = cli.call("amqp", "exchanges")
    must("the table has them", ["events", "topic", "1", "0"] in map(str.split, shown.splitlines()), shown)
    must("and names the default exchange", "(default)" in shown, shown)
    say("what is declared is listed")


def names_stay_text(cli, client):
    client.exchange(ODD)
    client.queue(ODD)
    for command in ("exchanges", "queues"):
        shown = cli.call("amqp", command)
        must("a table escapes them", "odd\\x1b[2J\\xff" in shown and "\x1b" not in shown, shown)
        found = [base64.b64decode(each["name_base64"]) for each in cli.objects("amqp", command)
                 if "name_base64" in each]
        must("JSON has their bytes", found == [ODD], found)
    say("names stay text")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-command-") as directory:
        work = pathlib.Path(directory)
        port, amqp_port = programs.free_port(), programs.free_port()
        node = programs.Node(binaries, work / "data", port, work / "node.log", f"--amqp.listen=127.0.0.1:{amqp_port}")
        node.start()
        try:
            cli = programs.CommandLine(binaries, port)
            nothing_is_declared(cli)
            client = Declarer(amqp_port)
            what_is_declared_is_listed(cli, client)
            names_stay_text(cli, client)
            node.stop()
        finally:
            node.kill_if_alive()
        status, _, faults = programs.read_directory(work / "data")
        must("the second reader passes over the records of AMQP", (status, faults) == (0, []), faults)


if __name__ == "__main__":
    main()
