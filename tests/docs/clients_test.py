#!/usr/bin/python3
"""The clients of docs/connecting.md publish with TLS and a login, and the example of docs/kafka.md consumes and commits.

Example: tests/docs/clients_test.py --bin build/release/apps
"""
import contextlib
import os
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from support import page  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port, parse_bin, run, try_run  # noqa: E402
from support.terminal import Terminal  # noqa: E402

DOCS = page.ROOT / "docs"


def environment_for(node: Node) -> dict[str, str]:
    """In it `python3` is this Python, which has the clients, and `waybill` that of the build."""
    programs = node.work / "bin"
    programs.mkdir()
    (programs / "python3").symlink_to(sys.executable)
    (programs / "waybill").symlink_to(node.waybill.program)
    return node.waybill.environment | {"PATH": f"{programs}{os.pathsep}{os.environ['PATH']}", "no_proxy": "*"}


def adapted(section: page.Section, replacements: dict[str, str]) -> page.Section:
    def adapt(text: str) -> str:
        for old, new in replacements.items():
            text = text.replace(old, new)
        return text
    return page.Section({name: adapt(text) for name, text in section.files.items()}, list(map(adapt, section.commands)))


def every_protocol_connects(binaries: Path, work: Path) -> None:
    run(binaries / "waybill" / "waybill", "certs", "new", work / "certs", "1=127.0.0.1")
    (work / "ca.crt").symlink_to(work / "certs" / "ca.crt")
    amqps = f"127.0.0.1:{free_port()}"
    node = Node.within(binaries, work, "--node.id=1", f"--tls.directory={work}/certs/1", f"--amqp.tls-listen={amqps}",
                       "--net.local-logins=socket", f"--net.socket={work}/socket", listeners=["kafka", "http"])
    node.waybill.environment["WAYBILL_SERVERS"] = f"unix:{work}/socket"
    environment = environment_for(node)
    with node:
        sections = page.sections(DOCS / "connecting.md")
        for command in sections.pop("A user").commands:
            run("sh", "-c", command, cwd=work, env=environment)
        must("a client without a login is refused",
             try_run(node.waybill.program, "--server", node.address, "publish", "orders", "--body", "anonymous")[0] != 0)
        replacements = {"10.0.0.1:7411": node.address, "10.0.0.1:5671": amqps, "10.0.0.1:9092": node.kafka,
                        "10.0.0.1:7413": node.http, "wb_…": (work / "shop.token").read_text().strip()}
        for heading, section in sections.items():
            say(heading)
            section = adapted(section, replacements)
            must("only the test's node is addressed", "10.0.0." not in str(section), section)
            section.write_files(work)
            for command in section.commands:
                run("sh", "-c", command, cwd=work, env=environment)
        bodies = [each["body"] for each in node.waybill.objects("browse", "orders")]
        must("each client has published", sorted(bodies) == ["amqp", "http", "kafka", "native"], bodies)


def the_kafka_example_commits(binaries: Path, work: Path) -> None:
    with Node.within(binaries, work, listeners=["kafka"]) as node:
        environment = environment_for(node)
        section = adapted(page.sections(DOCS / "kafka.md")["Example in Python"], {"127.0.0.1:9092": node.kafka})
        section.write_files(work)
        sent = run("sh", "-c", section.command("send.py"), cwd=work, env=environment)
        must("both orders are confirmed", "confirmed order-1\nconfirmed order-2\n" in sent, sent)
        with contextlib.ExitStack() as cleanup:
            worker = Terminal(section.command("work.py"), work / "work.log", environment)
            cleanup.callback(worker.kill)
            until("both are charged", lambda: worker.said("charged") == {"order-1", "order-2"})
            until("both are committed", lambda: [each["acked"] for each in node.waybill.audit()[1]["orders", 0]["groups"]] == [2])


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    for case in every_protocol_connects, the_kafka_example_commits:
        with tempfile.TemporaryDirectory(prefix="waybill-manual-") as directory:
            case(binaries, Path(directory))


if __name__ == "__main__":
    main()
