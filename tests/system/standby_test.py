#!/usr/bin/env python3
"""`waybill restore --from-cluster`: a standby outlives its own kills, and gaps, losses and deletions at its source.

Example: tests/system/standby_test.py --bin build/release/apps --killer build/release/tests/system/libwaybill-kill-at-step.so
"""
import itertools
import json
import pathlib
import shutil
import signal
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
from restore_scene import Scene, a_scene, contents, fill, lines_of, make_gap, proves  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402


def standby(s: Scene, name: str = "standby") -> tuple[Any, ...]:
    return "restore", "--from-cluster", s.address, "--into", s.work / name


def served(s: Scene, *receipts: pathlib.Path) -> Any:
    """What a node would serve from the standby's directory, which itself stays a standby's."""
    shutil.rmtree(s.work / "trial", ignore_errors=True)
    shutil.copytree(s.work / "standby", s.work / "trial")
    with s.serving(s.work / "trial") as spare:
        proves(spare, *receipts)
        return contents(spare)


def first_pass_is_killed(s: Scene) -> None:
    fill(s.cli, "orders", s.work / "first", "--partitions", "2")
    fill(s.cli, "jobs", s.work / "jobs", "--partitions", "1")
    for step in itertools.count(1):
        if not s.is_killed_at(step, *standby(s)):
            break
    must("it is complete in the end", served(s, s.work / "first") == contents(s.cli))
    s.refused("A node has run", *standby(s, "trial"))
    say(f"killed {step - 1} times, each time later, a standby comes to be equal to its source")


def a_gap_is_crossed(s: Scene) -> None:
    """Whenever it is killed, and although the source is gone then, it has the old state or the new one."""
    old = contents(s.cli)
    make_gap(s.cli, "jobs", s.work / "settled")
    s.cli.call("publish", "jobs", "--receipts", s.work / "waiting", lines=lines_of("waiting", 10))
    new = contents(s.cli)
    shutil.copytree(s.work / "standby", s.work / "before")
    replacing = 0
    for step in itertools.count(1):
        shutil.rmtree(s.work / "standby")
        shutil.copytree(s.work / "before", s.work / "standby")
        if not s.is_killed_at(step, *standby(s)):
            break
        if (s.work / "standby" / "RESTORING").exists():
            replacing += 1
            s.node_refuses(s.work / "standby", "even without the source")
            s.cli.try_call("restore", "--from-cluster", f"127.0.0.1:{s.spare_port}", "--into", s.work / "standby",
                           "--timeout", "100ms")
            must("the partition is replaced without the source", served(s, s.work / "waiting") == new, step)
        else:
            must("nothing is half replaced", served(s) in (old, new), step)
    must("the gap is crossed", replacing > 0 and served(s, s.work / "settled", s.work / "waiting") == new, replacing)
    say(f"a gap is crossed, and no kill in {step - 1} steps loses the partition")


def the_source_loses_messages(s: Scene) -> None:
    s.node.stop()
    shutil.copytree(s.work / "source", s.work / "older")
    s.node.start()
    s.cli.call("publish", "jobs", lines=["only the standby has this"])
    s.cli.call(*standby(s))
    s.node.stop()
    shutil.rmtree(s.work / "source")
    (s.work / "older").rename(s.work / "source")
    s.node.start()
    s.cli.call("publish", "jobs", "--receipts", s.work / "instead", lines=["instead"])
    report = s.cli.objects(*standby(s))[0]
    must("the report names the folder", "diverged" in report["exceptions"][0], report)
    must("the standby follows the source's new log", served(s, s.work / "instead") == contents(s.cli))
    saved = [json.loads(line)["body"] for file in (s.work / "standby" / "diverged").iterdir()
             for line in file.read_text().splitlines()]
    must("and has saved what the source lost", saved == ["only the standby has this"], saved)
    say("after a divergence the standby follows, and keeps the messages that the source has lost")


def it_has_the_trash(s: Scene) -> None:
    follow = standby(s, "with-trash")
    topics = "earlier", "later", "returned", "emptied"
    for topic in topics:
        s.cli.call("topic", "create", topic, "--partitions", "1")
        s.cli.call("group", "set", topic, "billing")
        s.cli.call("publish", topic, lines=["first"])
    for topic in "earlier", "returned", "emptied":
        s.cli.call("topic", "delete", topic, "--yes")
    s.cli.call(*follow)
    s.cli.call("trash", "restore", "returned")
    for topic in "later", "returned":
        s.cli.call("publish", topic, lines=["second"])
    s.cli.call("topic", "delete", "later", "--yes")
    s.cli.call("trash", "empty", "emptied", "--yes")
    report = s.cli.objects(*follow)[0]
    must("it lacks nothing", report["caught_up"] and not report["exceptions"], report)
    with s.serving(s.work / "with-trash") as spare:
        trash = sorted(each["topic"] for each in spare.objects("trash", "list") if each["kind"] == "topic")
        must("it has the source's trash", trash == ["earlier", "later"], trash)
        must("and its topics", contents(spare) == contents(s.cli))
        for topic in trash:
            spare.call("trash", "restore", topic)
        for topic, lines in ("earlier", ["first"]), ("later", ["first", "second"]), ("returned", ["first", "second"]):
            found = spare.call("consume", topic, "--group", "billing", "--max", str(len(lines)), "--idle-exit", "20s").split()
            must(f"{topic} has its messages", found == lines, found)
    s.cli.call("topic", "delete", "returned", "--yes")
    for topic in topics[:3]:
        s.cli.call("trash", "empty", topic, "--yes")
    say("a standby follows topics into the trash, and out of it")


def it_follows(s: Scene) -> None:
    log = s.work / "standby.log"
    with open(log, "w") as notes:
        process = s.cli.begin(*standby(s), "--follow", "--set", "storage.generation-bytes=128KiB", "--set",
                              "storage.history-bytes=0", "--set", "partitions.checkpoint-interval=100ms",
                              stdout=subprocess.DEVNULL, stderr=notes)
    try:
        until("it says that it has caught up", lambda: "Caught up" in log.read_text(), details=log.read_text)
        s.refused("Another `waybill restore`", *standby(s))
        kept = {place: each for place, each in contents(s.cli).items() if place[0] == "orders"}
        s.cli.call("topic", "delete", "orders", "--yes", "--permanent")
        s.cli.call("topic", "create", "orders", "--partitions", "1")
        until("it notices the deletion", lambda: "orders.deleted-" in log.read_text(), details=log.read_text)
        seen: set[pathlib.Path] = set()

        def has_deleted() -> bool:
            s.cli.call("publish", "jobs", lines=lines_of("settled", 300))
            s.cli.call("topic", "purge", "jobs", "--yes", "--permanent")
            seen.update(present := programs.generations(s.work / "standby"))
            return len(seen) > len(present)
        until("it deletes settled messages", has_deleted, details=log.read_text)
        process.terminate()
        must("it stops cleanly", process.wait(60) == 0, log.read_text())
    finally:
        process.kill()
    s.cli.call(*standby(s))
    found = served(s)
    deleted = {("orders", number): found.pop((name, number)) for name, number in list(found) if ".deleted-" in name}
    must("the deleted topic is kept beside the new one", deleted == kept and found == contents(s.cli), (deleted, found))
    say("with --follow it deletes what is settled, and keeps a permanently deleted topic under another name")


def the_source_falls_silent(s: Scene) -> None:
    def has_lag() -> bool:
        return 'waybill_backup_lag_seconds{name="site-b",kind="standby"}' in programs.ask_http(s.http, "/metrics")[1]
    log = s.work / "silent.log"
    with open(log, "w") as notes:
        process = s.cli.begin(*standby(s), "--follow", "--name", "site-b", "--late-after", "2s", "--timeout", "10m",
                              "--json", stdout=subprocess.PIPE, stderr=notes)
    try:
        until("the source has its lag", has_lag, details=log.read_text)
        s.node.process.send_signal(signal.SIGSTOP)
        until("it notices the silence", lambda: "lost the connection" in log.read_text(), details=log.read_text)
        process.terminate()
        report = json.loads(process.communicate(timeout=60)[0])
        must("it stops without waiting for its calls", process.returncode == 0 and report["reached"], report)
    finally:
        process.kill()
        s.node.process.send_signal(signal.SIGCONT)
    until("the source raises an alarm", lambda: "standby-late" in s.cli.try_call("alarms")[1])
    status, said = s.cli.try_call("restore", "--from-cluster", f"127.0.0.1:{s.spare_port}", "--into", s.work / "standby",
                                  "--timeout", "100ms", "--json")
    again = json.loads(said.splitlines()[0])
    must("without a source it still tells how far it is complete", status == 1 and not again["caught_up"]
         and (again["reached"], again["partitions"]) == (report["reached"], report["partitions"]), (report, said))
    say("its lag is a metric and an alarm, and a silent source keeps it neither from stopping nor from reporting")


def another_source_is_refused(s: Scene) -> None:
    before = served(s)
    with s.serving(s.work / "empty"):
        s.refused("none of the standby's topics", "restore", "--from-cluster", f"127.0.0.1:{s.spare_port}", "--into",
                  s.work / "standby")
    must("nothing has changed", served(s) == before)
    say("a source that has come back empty does not empty the standby")


def main() -> None:
    with a_scene(__doc__) as scene:
        first_pass_is_killed(scene)
        a_gap_is_crossed(scene)
        the_source_loses_messages(scene)
        it_has_the_trash(scene)
        it_follows(scene)
        the_source_falls_silent(scene)
        another_source_is_refused(scene)


if __name__ == "__main__":
    main()
