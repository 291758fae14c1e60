#!/usr/bin/env python3
"""What somebody meets who sits at a terminal: what is awaited of him, what went wrong and why, what he may have meant.

Example: tests/system/daily_use_test.py --bin build/release/apps
"""
import json
import os
import pathlib
import pty
import re
import subprocess
import sys
import tempfile
import threading

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

COUNTER = re.compile(r"\x1b\[K|\d/s")


class Terminal:
    """A command of `waybill` on a terminal of its own."""

    def __init__(self, cli: programs.CommandLine, *words: str) -> None:
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            os.execve(cli.program, [str(cli.program), *words], cli.environment)
        self.said = ""

    def hear(self, *wanted: str) -> str:
        """@returns all that was said until all of that came; with nothing wanted, until the command has ended"""
        while not wanted or not all(each in self.said for each in wanted):
            try:
                some = os.read(self.terminal, 65_536)
            except OSError:  # so Linux tells that nobody has the terminal any more
                some = b""
            if not some:
                must(f"{wanted} is said", not wanted, self.said)
                break
            self.said += some.decode()
        return self.said

    def type(self, text: str) -> None:
        os.write(self.terminal, text.encode())

    def end(self) -> int:
        """@returns the exit status"""
        self.hear()
        os.close(self.terminal)
        return os.waitstatus_to_exitcode(os.waitpid(self.process, 0)[1])


def nobody_is_there(cli: programs.CommandLine) -> None:
    """Before the node is started."""
    # The command waits for any node that is starting on this machine, and that may be another test's.
    status, told = until("no other node is starting", lambda: "just started" not in (now := cli.try_call("topic", "list"))[1]
                         and now, timeout=180)
    must("who finds nobody is asked for waybilld", status == 1 and "is waybilld running?" in told, told)
    must("and hears of no system call", "()" not in told, told)
    status, told = cli.try_call("topic", "list", "--json")
    codes = [json.loads(line)["error"]["code"] for line in told.splitlines() if line.startswith('{"error"')]
    must("a program is told the same", (status, codes) == (1, ["unreachable"]), told)
    names = cli.try_call("__names", "topics", "waybill")
    must("a shell that completes gets nothing, and no words about it", names == (0, ""), names)
    say("nobody there: said, with what to do")


def started_together(cli: programs.CommandLine, node: programs.Node) -> None:
    """A script that starts both at once need not wait between them."""
    starting = threading.Thread(target=node.start)
    starting.start()
    cli.call("topic", "create", "orders", "-p", "1")
    starting.join()
    say("a node and a command are started together: the command waits for it")


def on_a_terminal(cli: programs.CommandLine) -> None:
    typing = Terminal(cli, "publish", "orders")
    typing.hear("Ctrl-D ends")
    typing.type("one\ntwo\n\x04")
    must("what was typed is sent", typing.end() == 0 and "2 lines confirmed" in typing.said, typing.said)
    must("no counter runs into it", not COUNTER.search(typing.said.split("2 lines")[0]), typing.said)
    cli.call("topic", "create", "typed")
    typing = Terminal(cli, "import", "typed")
    typing.hear("Ctrl-D ends")
    typing.type('{"body": "three"}\n\x04')
    must("so it is with import", typing.end() == 0 and "1 message confirmed" in typing.said, typing.said)
    must("no counter runs into that either", not COUNTER.search(typing.said.split("1 message")[0]), typing.said)
    reading = Terminal(cli, "consume", "orders", "-g", "billing", "-n", "2")
    must("the messages come", reading.end() == 0, reading.said)
    lines = reading.said.replace("\r\n", "\n").split("\n")
    must("each on a line of its own", "one" in lines and "two" in lines, reading.said)
    must("no counter runs into them", not COUNTER.search(reading.said), reading.said)
    say("on a terminal: who types is told, and no counter runs into messages")


def slips(cli: programs.CommandLine) -> None:
    """What is not there, and may have been meant."""
    for words, wanted in ((("topic", "describe", "ordrs"), "Did you mean orders?"),
                          (("browse", "ordrs"), "Did you mean orders?"),
                          (("trace", "ordrs/0/0"), "Did you mean orders?"),
                          (("group", "describe", "orders", "biling"), "Did you mean billing?"),
                          (("topc", "list"), "did you mean `topic`?"),
                          (("consume", "orders", "--groop", "billing"), "did you mean `--group`?")):
        status, told = cli.try_call(*words)
        must(f"`{' '.join(words)}` is told by {wanted}", status != 0 and wanted in told, told)
    told = cli.try_call("consume", "orders", "-g", "billng", "--idle-exit", "1")[1]
    must("a new group is said to be new", "Group billng is new" in told and "a group billing" in told, told)
    told = cli.try_call("consume", "orders", "-g", "billng", "--idle-exit", "1")[1]
    must("and only then", "is new" not in told, told)
    say("slips: what was meant is proposed")


def from_now_on(cli: programs.CommandLine) -> None:
    cli.call("publish", "orders", lines=["three", "four"])
    for make in (("consume", "orders", "-g", "later", "--idle-exit", "1"), ("group", "set", "orders", "latest")):
        status, told = cli.try_call(*make, "--from", "latest")
        must("a new group begins behind the last message", status == 0 and "2 older messages skipped" in told, told)
    cli.call("publish", "orders", lines=["five"])
    for group in ("later", "latest"):
        came = cli.call("consume", "orders", "-g", group, "-n", "1", "--from", "earliest")
        must("and gets what comes then, wherever it is asked to begin afterwards", came == "five\n", came)
    say("--from latest: a new group gets what comes from then on")


def failing_work(cli: programs.CommandLine) -> None:
    """The reason of a failure is what the command said last; a message that no attempt will help has one."""
    cli.call("topic", "create", "cards")
    cli.call("group", "set", "cards", "charge", "--attempts", "2", "--delay", "10ms")
    cli.call("publish", "cards", lines=["poor", "broken", "good"])
    script = ('case $(cat) in poor) printf "connecting\\n\\033[31mcard declined\\033[0m\\n" >&2; exit 9;; '
              'broken) echo "no card number" >&2; exit 65;; esac')
    status, told = cli.try_call("consume", "cards", "-g", "charge", "--exec", script, "--never-again", "65",
                                "--idle-exit", "1")
    must("status 3, since commands failed", status == 3 and "(2 dead letters)" in told, told)
    must("each dead letter is told", len(re.findall("cards/0/[01] is a dead letter now", told)) == 2, told)
    must("what commands say is passed on", "connecting\n" in told, told)
    letters = {each["reason"]: each["attempts"] for each in cli.objects("dlq", "list", "cards", "-g", "charge")}
    must("with what was said last as the reason", letters == {"card declined": 2, "no card number": 1}, letters)
    cli.call("dlq", "redrive", "cards", "-g", "charge", "--reason", "declined")
    must("which finds them", cli.call("consume", "cards", "-g", "charge", "-n", "1") == "poor\n")
    say("failing work: reasons, dead letters at once, and each is told")


def what_there_is(cli: programs.CommandLine) -> None:
    must("the version", re.fullmatch(r"waybill \d+\.\d+\.\d+\n", cli.call("--version")))
    must("the same by a letter", cli.call("-V") == cli.call("--version"))
    for words in ((), ("topic",), ("topic", "create")):
        must("`help` is `--help`", cli.call("help", *words) == cli.call(*words, "--help"))
    must("no command is made up", cli.try_call("help", "nonsense")[0] == 2)
    server = cli.environment["WAYBILL_SERVERS"]
    topics = cli.call("__names", "topics", "waybill", "-s", server).split()
    must("a shell gets the topics", sorted(topics) == ["cards", "orders", "typed"], topics)
    groups = cli.call("__names", "groups", "waybill", "consume", "orders", "--group").split()
    must("and a topic's groups", "billing" in groups and "charge" not in groups, groups)
    say("help, version, and names for a shell")


def a_node_that_goes(cli: programs.CommandLine, node: programs.Node) -> None:
    """Somebody waits for the end of a silence, and then nobody is there who could end it."""
    run = cli.begin("consume", "orders", "--group", "night", "--idle-exit", "4s", stdout=subprocess.DEVNULL,
                    stderr=subprocess.PIPE, text=True)
    # The node counts a consumer before the command knows that it has subscribed. An ack comes after that.
    until("the waiting messages are acknowledged", lambda: any(
        each["group"] == "night" and each["acked"] == 3 for each in cli.audit()[1]["orders", 0]["groups"]))
    node.kill()
    told = run.communicate(timeout=120)[1]
    spans = re.findall(r"o node has responded for topic 'orders' for (\d+) s", told)
    must("that is said when the silence would be over", run.returncode == 1 and spans and int(spans[0]) < 15, told)
    say("--idle-exit: a node that goes is told soon")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-daily-use-") as directory:
        work = pathlib.Path(directory)
        port = programs.free_port()
        node = programs.Node(binaries, work / "data", port, work / "node.log")
        cli = programs.CommandLine(binaries, port)
        nobody_is_there(cli)
        try:
            started_together(cli, node)
            on_a_terminal(cli)
            slips(cli)
            from_now_on(cli)
            failing_work(cli)
            what_there_is(cli)
            a_node_that_goes(cli, node)
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
