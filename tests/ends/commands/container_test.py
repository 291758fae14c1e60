#!/usr/bin/python3
"""The commands of both ends as containers run them: with a new host name, as process 1, on a small volume.

Each container is a set of namespaces, made by `unshare`.

Example: tests/ends/commands/container_test.py --bin build/release/apps
"""
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from desk import Desk, parse_bin, play  # noqa: E402
from support.checks import must, until  # noqa: E402


def in_container(desk: Desk, host: str, script: str, machine_id: str = "") -> str:
    """@returns all that the script said"""
    desk.write("machine-id", machine_id)
    setup = f"set -e; [ ! -e /etc/machine-id ] || mount --bind machine-id /etc/machine-id; hostname {host}; "
    done = subprocess.run(["unshare", "-rmu", "sh", "-c", setup + script], cwd=desk.folder, env=desk.environment, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
    must(f"`{script}` succeeds", done.returncode == 0, done.stdout)
    return done.stdout


def replace_by_copy(file: Path) -> None:
    Path(shutil.copy(file, file.with_suffix(".new"))).replace(file)


def an_outbox_sends_from_the_next_container_and_its_copy_does_not(desk: Desk) -> None:
    desk.topic("deployed")
    publish = "waybill publish deployed --outbox deployed.db --flush 60s --body "
    in_container(desk, "first", publish + "one")
    desk.sqlite("deployed.db", "ALTER TABLE waybill_relay DROP COLUMN file_id")  # as the last release made it
    in_container(desk, "first", publish + "two")
    in_container(desk, "second", publish + "three")
    replace_by_copy(desk.folder / "deployed.db")
    said = in_container(desk, "staging", publish + "four")
    must("a copy at the same path raises the alarm", "outbox-copied" in said and "WAYBILL_OUTBOX_HOME" in said, said)
    must("only the original has sent", desk.bodies("deployed") == ["one", "two", "three"], desk.bodies("deployed"))


def a_named_home_follows_its_name_and_nothing_else(desk: Desk) -> None:
    desk.topic("named")
    publish = "waybill publish named --outbox named.db --flush 60s --body "
    in_container(desk, "first", publish + "one", "1" * 32)
    in_container(desk, "first", publish + "two --outbox-home shop", "1" * 32)
    replace_by_copy(desk.folder / "named.db")
    in_container(desk, "second", f"WAYBILL_OUTBOX_HOME=shop {publish} three", "2" * 32)
    desk.call("publish", "named", "--outbox", "named.db", "--flush", "0", "--body", "waits")
    shutil.copy(desk.folder / "named.db", desk.folder / "beside.db")
    for words in (("named.db",), ("named.db", "--outbox-home", "staging"), ("beside.db", "--outbox-home", "shop")):
        desk.says(1, "outbox-copied", "outbox", "flush", *words)
    desk.says(2, "not a valid name", "outbox", "status", "named.db", "--outbox-home", "a:b")
    must("only the home has sent", desk.bodies("named") == ["one", "two", "three"], desk.bodies("named"))
    desk.call("outbox", "moved", "named.db", "--outbox-home", "renamed")
    desk.says(0, "1 message sent", "outbox", "flush", "named.db", "--outbox-home", "renamed")


def a_relay_waits_for_room_on_a_full_volume(desk: Desk) -> None:
    desk.topic("cramped")
    in_container(desk, "first", """mkdir volume; mount -t tmpfs -o size=1m none volume
        waybill publish cramped --outbox volume/shop.db --flush 0 --body one
        cat /dev/zero > volume/ballast || true
        timeout 60 waybill relay volume/shop.db 2> said &
        until [ -s said ]; do sleep 0.02; done
        rm volume/ballast
        waybill consume cramped --group g --max 1 --idle-exit 20s
        kill $!; wait""")
    must("the row is sent", desk.bodies("cramped") == ["one"], desk.lines("said"))


def children_of(pid: int) -> list[int]:
    return [int(each) for each in subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], stdout=subprocess.PIPE).stdout.split()]


def process_one_reaps_orphans_and_stops_cleanly(desk: Desk) -> None:
    desk.topic("orphans", b"0", b"0", b"7", attempts=1)
    container = desk.begin("unshare -rpf --kill-child waybill consume orphans --group g --exec '(true &); exit $(cat)'")
    until("each command's own status counts", lambda: "exit status 7" in container.text())
    init, = children_of(container.process.pid)
    until("no orphan is left", lambda: len(children_of(init)) <= 1)
    os.kill(init, signal.SIGTERM)
    must("the exit status is that of consume", container.process.wait(60) == 3, container.text())
    must("it has stopped cleanly", "2 messages done and acknowledged" in container.text(), container.text())


if __name__ == "__main__":
    play(parse_bin(__doc__), an_outbox_sends_from_the_next_container_and_its_copy_does_not,
         a_named_home_follows_its_name_and_nothing_else, a_relay_waits_for_room_on_a_full_volume,
         process_one_reaps_orphans_and_stops_cleanly)
