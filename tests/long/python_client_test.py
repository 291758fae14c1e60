#!/usr/bin/env python3
"""The programs of examples/python publish and consume with TLS and a token, and agree with the command line.

They run in the Python that WAYBILL_PYCAPNP_PYTHON names. Without it, micromamba installs pycapnp from conda-forge into a
temporary directory.

Example: tests/long/python_client_test.py --bin build/release/apps
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, say  # noqa: E402
from support.programs import CommandLine, Node, Word, free_port, parse_bin, run, try_run  # noqa: E402

EXAMPLE = Path(__file__).resolve().parents[2] / "examples/python"


def python_with_pycapnp(work: Path) -> Word:
    if given := os.environ.get("WAYBILL_PYCAPNP_PYTHON"):
        return given
    must("micromamba is in PATH, or WAYBILL_PYCAPNP_PYTHON names a Python with pycapnp 2", shutil.which("micromamba"))
    run("micromamba", "create", "-y", "-p", work / "pycapnp", "-c", "conda-forge", "pycapnp=2")
    return work / "pycapnp/bin/python3"


class Setup:
    """A node with certificates, and the user `shop` with a token."""

    def __init__(self, binaries: Path, work: Path) -> None:
        self.work = work
        self.python = python_with_pycapnp(work)
        port = free_port()
        self.cli = CommandLine(binaries, port)
        for folder in ("certs", "other-certs"):
            self.cli.call("certs", "new", work / folder, "waybill-1=127.0.0.1")
        self.node = Node(binaries, work / "data", port, work / "node.log", "--node.id=waybill-1",
                         f"--tls.directory={work}/certs/waybill-1")
        self.secured: list[Word] = ["--ca", work / "certs/waybill-1/ca.crt", "--token-file", work / "token"]

    def start(self) -> None:
        self.node.start()
        token = self.cli.call("user", "add", "shop", "--publish", "orders*", "--consume", "orders*/*", "--token")
        (self.work / "token").write_text(token)

    def command(self, program: str, *words: Word) -> list[Word]:
        return [self.python, "-B", EXAMPLE / f"{program}.py", "--port", str(self.node.port), *words]

    def call(self, program: str, *words: Word) -> list[str]:
        return run(*self.command(program, *self.secured, *words)).splitlines()

    def must_fail(self, reason: str, program: str, *words: Word) -> None:
        status, said = try_run(*self.command(program, *self.secured, *words))
        must(f"{program} fails with one line about {reason}", status == 1 and reason in said and said.count("\n") == 1, said)

    def total(self, topic: str, term: str) -> int:
        return sum(each[term] for group in self.cli.objects("group", "list", topic) for each in group["partitions"])

    def idle_consumer(self, topic: str) -> "subprocess.Popen[str]":
        """Has subscribed, and waits for a second message."""
        self.cli.call("topic", "create", topic)
        self.cli.call("publish", topic, "--body", "first")
        consumer = subprocess.Popen(self.command("consume", *self.secured, topic, "--group", "billing"), text=True,
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        assert consumer.stdout
        must("the consumer gets the first message", "first" in consumer.stdout.readline())
        return consumer


def receipts_verify_and_keys_go_where_the_library_sends_them(setup: Setup) -> None:
    setup.cli.call("topic", "create", "orders", "--partitions", "7")
    receipts = []
    for key in ("order-17", "order-18", "k", "größe"):
        receipts += setup.call("publish", "orders", f"{key} a", f"{key} b", "--key", key, "--tag", "paid")
        setup.cli.call("publish", "orders", "--key", key, "--body", f"{key} c")
    (setup.work / "receipts").write_text("".join(f"{each}\n" for each in receipts))
    must("each message has a receipt", len(set(receipts)) == 8, receipts)
    setup.cli.call("verify", "--file", setup.work / "receipts")
    got = [json.loads(line) for line in setup.call("consume", "orders", "--group", "billing", "--max", "12")]
    for key in {each["key"] for each in got}:
        of_key = [each for each in got if each["key"] == key]
        must("a key has one partition", len({each["partition"] for each in of_key}) == 1, of_key)
        must("bodies and headers arrive in order", [(each["body"], each["headers"].get("tag")) for each in of_key]
             == [(f"{key} a", "paid"), (f"{key} b", "paid"), (f"{key} c", None)], of_key)
    must("all are acknowledged", setup.total("orders", "acked") == 12)
    visits = setup.cli.objects("user", "show", "shop")[0]["visits"]
    must("the node saw TLS and the token", visits and all(each["tls"] and "token" in each["by"] for each in visits), visits)


def a_consumer_gets_only_its_share_of_a_batch_and_gives_back_the_rest(setup: Setup) -> None:
    setup.cli.call("topic", "create", "orders-many")
    setup.cli.call("publish", "orders-many", lines=range(500))
    got = [json.loads(line)["body"] for most in ("30", "470")
           for line in setup.call("consume", "orders-many", "--group", "billing", "--max", most)]
    must("two runs get each message once", sorted(map(int, got)) == list(range(500)), got)


def a_local_client_needs_no_token(setup: Setup) -> None:
    setup.cli.call("topic", "create", "local")
    run(*setup.command("publish", "local", "two boxes"))
    must("the command line reads it", setup.cli.call("consume", "local", "--group", "billing", "--max", "1") == "two boxes\n")


def failures_are_reported(setup: Setup) -> None:
    (setup.work / "wrong-token").write_text("wb_wrong\n")
    setup.must_fail("notAllowed", "publish", "orders", "x", "--token-file", setup.work / "wrong-token")
    setup.must_fail("certificate verify failed", "publish", "orders", "x", "--ca", setup.work / "other-certs/waybill-1/ca.crt")
    setup.must_fail("notAllowed", "publish", "local", "x")
    setup.must_fail("unknownTopic", "consume", "orders-missing", "--group", "billing")


def a_consumer_ends_with_its_topic_or_its_node(setup: Setup) -> None:
    consumer = setup.idle_consumer("orders-deleted")
    setup.cli.call("topic", "delete", "orders-deleted", "--yes")
    said = consumer.communicate(timeout=TIMEOUT)[1]
    must("it reports the deleted topic", consumer.returncode == 1 and "unknownTopic" in said, said)
    consumer = setup.idle_consumer("orders-idle")
    setup.node.kill()
    said = consumer.communicate(timeout=TIMEOUT)[1]
    must("it reports the lost connection", consumer.returncode == 1 and "the connection failed" in said, said)


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    with tempfile.TemporaryDirectory(prefix="waybill-python-") as directory:
        os.environ["PWD"] = directory  # not the current one, as under ctest or a process supervisor
        setup = Setup(binaries, Path(directory))
        try:
            setup.start()
            for case in (receipts_verify_and_keys_go_where_the_library_sends_them,
                         a_consumer_gets_only_its_share_of_a_batch_and_gives_back_the_rest, a_local_client_needs_no_token,
                         failures_are_reported, a_consumer_ends_with_its_topic_or_its_node):
                say(case.__name__.replace("_", " "))
                case(setup)
        finally:
            setup.node.kill_if_alive()


if __name__ == "__main__":
    main()
