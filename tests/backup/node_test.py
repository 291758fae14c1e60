#!/usr/bin/env python3
"""`waybill backup` against a single node: what an archive holds, damage to it, kills, gaps, and its reports.

Example: tests/backup/node_test.py --bin build/release/apps --kill-at-step build/release/tests/system/libwaybill-kill-at-step.so
"""
import argparse
import datetime
import itertools
import json
import os
import shlex
import shutil
import signal
import stat
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
from archives import bases_of, following, has_alarm, must_hold, publish, read_again, verdicts, verify  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

# Settled messages are deleted at once, so that a backup meets gaps.
FLAGS = ("--storage.disk-free-min=0", "--storage.history-bytes=0", "--storage.generation-bytes=256KiB",
         "--partitions.checkpoint-interval=100ms")


class Scene:
    def __init__(self, options: argparse.Namespace, work: Path) -> None:
        self.options, self.work = options, work
        port, self.http = programs.free_port(), f"127.0.0.1:{programs.free_port()}"
        self.node = programs.Node(options.bin, work / "data", port, work / "node.log", f"--http.listen={self.http}",
                                  *FLAGS)
        self.cli = programs.CommandLine(options.bin, port)
        self.archive = work / "archive"
        self.orders = work / "orders.receipts"

    def back_up(self, archive: Path, *words: str) -> None:
        self.cli.call("backup", "run", archive, "--name", "test", *words)


def holds_everything(s: Scene) -> None:
    s.cli.call("topic", "create", "orders", "--partitions", "2")
    s.cli.call("group", "set", "orders", "billing", "--attempts", "1")
    publish(s.cli, "orders", 200, s.orders)
    s.cli.try_call("consume", "orders", "--group", "billing", "--max", "3", "--exec", "false")
    dead = sum(part["dead"] for part in s.cli.objects("group", "list", "orders")[0]["partitions"])

    def has_dead_letters() -> bool:
        shutil.rmtree(s.archive, ignore_errors=True)
        s.back_up(s.archive)
        parts = next(iter(read_again(s.archive)["bases"].values()))["partitions"]
        return dead > 0 and sum(each["dead_letters"].get("billing", 0) for each in parts) == dead
    until("a state has the dead letters", has_dead_letters, details=lambda: (dead, read_again(s.archive)))
    later = publish(s.cli, "orders", 50, s.work / "later")
    must("a newer receipt is not in the backup", verdicts(s.cli, s.archive, later) == {"not-in-backup"})
    s.back_up(s.archive)
    s.back_up(s.archive)
    must_hold(s.cli, s.archive, s.orders, later)

    (base,) = bases_of(s.archive)
    found, report = read_again(s.archive), verify(s.cli, s.archive)[1][0]
    second = found["bases"][base.name]
    must("the second reader agrees", not found["faults"] and "topics/orders" in second["catalog"] and
         sum(each["messages"] for each in second["partitions"]) == report["messages"] >= 250, (found, report))
    must("states are audited", report["audited_partitions"] > 0, report)
    must("only the owner reads the files", {stat.S_IMODE(each.stat().st_mode) for each in base.iterdir()} == {0o600})

    first = s.orders.read_text().split()[0]
    odd = s.work / "odd"
    odd.write_bytes(f"\ufeff{first}\r\n{first[:-1]}{'1' if first[-1] == '0' else '0'}\r\nnothing\r\n".encode())
    must("each receipt has its verdict", verdicts(s.cli, s.archive, odd) == {"in-backup", "different", "no-receipt"})


def damage_is_named(s: Scene) -> None:
    def flip(base: Path) -> None:
        data = bytearray((base / "000002.wb").read_bytes())
        data[len(data) // 4] ^= 4
        (base / "000002.wb").write_bytes(data)

    def swap(base: Path) -> None:
        (base / "000002.wb").rename(base / "x")
        (base / "000003.wb").rename(base / "000002.wb")
        (base / "x").rename(base / "000003.wb")
    cases: list[tuple[Callable[[Path], object], str]] = [
        (flip, "000002.wb` is damaged"), (swap, "000002.wb` has been swapped"),
        (lambda base: os.truncate(base / "000002.wb", 100), "000002.wb` is cut short"),
        (lambda base: (base / "000002.wb").unlink(), "000002.wb` is missing"),
        (lambda base: (base / "000003.wb").unlink(), "000003.wb` is missing")]
    damaged = s.work / "damaged"
    for harm, words in cases:
        shutil.rmtree(damaged, ignore_errors=True)
        harm(bases_of(shutil.copytree(s.archive, damaged))[0])
        status, said = s.cli.try_call("backup", "verify", damaged)
        must(f"verify says: {words}", status == 1 and words in said, said)
        must("the second reader names the same file", words[:9] in str(read_again(damaged)["faults"]))
    status, said = s.cli.try_call("backup", "run", damaged, "--name", "test")
    must("a damaged base is not continued", status == 0 and "new base" in said and len(bases_of(damaged)) == 2, said)


def survives_a_kill_at_every_step(s: Scene) -> None:
    """A new base with a command and a removal has every kind of step."""
    for step in itertools.count(1):
        archive = shutil.copytree(s.archive, s.work / f"killed-{step}")
        taken = s.work / f"taken-{step}"
        words = ("--keep", "1", "--after-each", f'echo "$WAYBILL_BACKUP_FILE" >> {shlex.quote(str(taken))}')
        status, said = programs.try_run(
            s.cli.program, "backup", "run", archive, "--name", "test", "--new-base", *words,
            env=dict(s.cli.environment, LD_PRELOAD=s.options.kill_at_step, WAYBILL_KILL_AT_STEP=str(step)))
        must(f"step {step} is killed, or is past the last", status in (0, -signal.SIGKILL), said)
        must_hold(s.cli, archive, s.orders)
        s.back_up(archive, *words)
        must_hold(s.cli, archive, s.orders)
        (base,) = bases_of(archive)
        must("the command got every file", set(map(str, base.glob("*.wb"))) <= set(taken.read_text().splitlines()))
        if status == 0:
            return must("there were steps to kill", step > 10, step)


def a_failing_command_holds_the_backup_back(s: Scene) -> None:
    archive = s.work / "it's $(touch injected) here"
    s.back_up(archive)
    status, said = s.cli.try_call("backup", "run", archive, "--name", "upload", "--new-base", "--keep", "1",
                                  "--after-each", "exit 7")
    must("it fails, and removes nothing", status == 1 and "exit status 7" in said and len(bases_of(archive)) == 2, said)
    listed = {each["name"]: each for each in s.cli.objects("backup", "list")[0]["backups"]}
    must("no time counts as reached", listed["upload"]["reached"] is None, listed)
    s.back_up(archive, "--keep", "1", "--after-each",
              'cmp "$WAYBILL_BACKUP_FILE" "$WAYBILL_BACKUP_DIR/$WAYBILL_BACKUP_PATH"')
    must("the old base goes once it succeeds", len(bases_of(archive)) == 1 and not Path("injected").exists())


def a_base_ends_where_the_next_begins(s: Scene) -> None:
    archive = s.work / "rotated"
    s.back_up(archive)
    between = publish(s.cli, "orders", 10, s.work / "between")
    s.back_up(archive, "--new-base")
    old, new = bases_of(archive)
    must_hold(s.cli, old, between)
    must_hold(s.cli, new, between)
    until("--base-every starts one", lambda: s.cli.call("backup", "run", archive, "--name", "test", "--base-every", "1s")
          and len(bases_of(archive)) == 3)


def a_full_disk_leaves_whole_files(s: Scene) -> None:
    small = s.work / "small"
    small.mkdir()
    script = """mount -t tmpfs -o size=4k tmpfs "$1" && ! "$0" backup run "$1" --name test &&
        mount -o remount,size=16m "$1" && "$0" backup run "$1" --name test && "$0" backup verify "$1" --receipts "$2" """
    said = programs.run("unshare", "--map-root-user", "--mount", "sh", "-c", script, s.cli.program, small, s.orders,
                        env=s.cli.environment)
    must("it says what to do", "No space left on device; free some space" in said, said)


def a_gap_is_listed(s: Scene) -> None:
    s.cli.call("topic", "create", "jobs", "--history", "0")
    s.cli.call("group", "set", "jobs", "workers")
    s.back_up(s.archive)
    settled = publish(s.cli, "jobs", 2_000, s.work / "settled", size=1_000)
    s.cli.call("consume", "jobs", "--group", "workers", "--max", "2000")
    waiting = publish(s.cli, "jobs", 1_000, s.work / "waiting", size=1_000)
    until("the node has deleted messages", lambda: s.cli.audit()[1]["jobs", 0]["dropped"] > 0)
    s.back_up(s.archive)
    must("deleted messages count as settled", "settled" in verdicts(s.cli, s.archive, settled))
    must("waiting messages are all there", verdicts(s.cli, s.archive, waiting) == {"in-backup"})
    must_hold(s.cli, s.archive, settled)
    gaps = verify(s.cli, s.archive)[1][0]["gaps"]
    must("the gap is listed, and has ended", "jobs" in [gap["topic"] for gap in gaps if gap["until"]], gaps)


def a_deleted_topic_stays(s: Scene) -> None:
    s.cli.call("topic", "delete", "orders", "--yes")
    until("the name is free", lambda: s.cli.try_call("topic", "create", "orders")[0] == 0)
    again = publish(s.cli, "orders", 10, s.work / "again")
    s.back_up(s.archive)
    must_hold(s.cli, s.archive, s.orders, again)
    must("it is listed as deleted", verify(s.cli, s.archive)[1][0]["deleted_topics"] == ["orders"])
    must("the second reader finds no fault", not read_again(s.archive)["faults"], read_again(s.archive))


def a_dead_backup_is_noticed(s: Scene) -> None:
    with following(s.cli, s.archive, "--every", "100ms", "--name", "live", "--late-after", "1s"):
        receipts = publish(s.cli, "jobs", 10, s.work / "followed")
        until("it follows", lambda: verdicts(s.cli, s.archive, receipts) == {"in-backup"})
        status, said = s.cli.try_call("backup", "run", s.archive)
        must("a second writer is refused", status == 1 and "another `waybill backup run`" in said, said)
    until("backup-late is raised", lambda: has_alarm(s.cli, "backup-late", "live"))
    metrics = programs.ask_http(s.http, "/metrics")[1]
    must("it has metrics", all(f'waybill_backup_{name}_seconds{{name="live",kind="backup"}}' in metrics
                               for name in ("reached_timestamp", "lag")), metrics)
    rows = json.loads(programs.ask_http(s.http, "/v1/backups")[1])["items"]
    must("HTTP lists it as late", [row["name"] for row in rows if row["late"]] == ["live"], rows)
    s.cli.call("backup", "forget", "live")
    until("the alarm ends", lambda: not has_alarm(s.cli, "backup-late", "live"))


def a_delayed_report_claims_no_more(s: Scene) -> None:
    """The command stops the node just before the report, and the node continues two seconds later."""
    node = s.node.process.pid
    pause = f"kill -STOP {node}; (sleep 2; kill -CONT {node}) >/dev/null 2>&1 &"
    (summary,) = s.cli.objects("backup", "run", s.work / "new/parents/delayed", "--name", "delayed", "--after-each", pause)
    (listed,) = (each for each in s.cli.objects("backup", "list")[0]["backups"] if each["name"] == "delayed")
    excess = datetime.datetime.fromisoformat(listed["reached"]) - datetime.datetime.fromisoformat(summary["reached"])
    must("the cluster records the time that was reached", excess.total_seconds() < 1.5, (summary, listed))


def mistakes_are_refused(s: Scene) -> None:
    cases: list[tuple[tuple[programs.Word, ...], str]] = [
        ((s.orders,), "is a file"), (("",), "empty"), ((s.work / "data",), "is a node's data directory"),
        ((bases_of(s.archive)[0],), "name the directory above it"),
        ((s.archive, "--after-each", ""), "must not be empty"), ((s.archive, "--late-after", "9999d"), "10 years")]
    for words, why in cases:
        status, said = s.cli.try_call("backup", "run", *words)
        must(f"it says: {why}", status != 0 and why in said, said)
    printed = s.cli.call("backup", "run", s.archive, "--name", "test", "--json", "--after-each", "echo uploaded")
    must("the command's output does not spoil the JSON", "uploaded" not in printed, printed)


def needs_its_grant(s: Scene) -> None:
    def run_as(user: str, *grant: str) -> tuple[int, str]:
        secret = s.work / f"{user}.secret"
        secret.write_text(s.cli.objects("user", "add", user, *grant, "--token")[0]["token"])
        secret.chmod(0o600)
        return s.cli.try_call("--secret-file", secret, "backup", "run", s.work / user, "--name", user)
    status, said = run_as("reader", "--consume", "*/*", "--manage", "*")
    must("other grants do not suffice", status == 1 and "user set reader --backup" in said, said)
    began = time.monotonic()
    status, said = run_as("archiver", "--backup", "--limit", "deliver-bytes=500KB")
    must("the grant suffices", status == 0, said)
    size = sum(each.stat().st_size for each in (s.work / "archiver").rglob("*.wb"))
    must("the quota slows it", size > 900_000 and time.monotonic() - began > size / 500_000 - 1.2, size)
    must_hold(s.cli, s.work / "archiver", s.work / "waiting")
    must("users are in the backup", "security/users/archiver" in str(read_again(s.work / "archiver")))


def old_data_is_backed_up(s: Scene) -> None:
    s.node.stop()
    shutil.rmtree(s.work / "data")
    shutil.copytree(programs.READER.parent / "samples" / "single-2" / "node", s.work / "data")
    s.node.start()
    s.back_up(s.work / "old")
    must_hold(s.cli, s.work / "old", programs.READER.parent / "samples" / "single-2" / "receipts.txt")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--kill-at-step", required=True, help="the library of tests/system/kill_at_step.cpp")
    with tempfile.TemporaryDirectory(prefix="waybill-backup-") as directory:
        scene = Scene(parser.parse_args(), Path(directory))
        scene.node.start()
        try:
            for case in (holds_everything, damage_is_named, survives_a_kill_at_every_step,
                         a_failing_command_holds_the_backup_back, a_base_ends_where_the_next_begins,
                         a_full_disk_leaves_whole_files, a_gap_is_listed, a_deleted_topic_stays,
                         a_dead_backup_is_noticed, a_delayed_report_claims_no_more, mistakes_are_refused,
                         needs_its_grant, old_data_is_backed_up):
                case(scene)
                say(case.__name__.replace("_", " "))
            scene.node.stop()
        finally:
            scene.node.kill_if_alive()


if __name__ == "__main__":
    main()
