#!/usr/bin/env python3
"""A cluster that the first release has written is started with this one, and closed node by node while a client
publishes: docs/security.md, "Securing an open cluster".

Example: sudo tests/system/upgrade_test.py --bin build/release/apps
"""
import itertools
import json
import pathlib
import shutil
import subprocess
import sys
import threading
from typing import Any

sys.dont_write_bytecode = True
import zookeeper_stranger  # noqa: E402
from machines import ROOT, ZOOKEEPERS, World, in_a_world, until  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402

SAMPLE = ROOT / "tests" / "format" / "samples" / "cluster-1"
SERVERS = "--server 10.0.0.1,10.0.0.2,10.0.0.3"
AS_ANNA = f"{SERVERS} --ca certs/ca.crt --secret-file anna.token"
NODES = (1, 2, 3)


def configuration(number: int, insecure: str) -> str:
    return (f'[node]\nid = "{number}"\ndata-dir = "/var/lib/waybill"\nactor-listen = "10.0.0.{number}:7412"\n'
            f'[net]\nlisten = "10.0.0.{number}:7411"\nallow-insecure = {insecure}\n'
            f'[storage]\ndisk-free-min = 0\n[coordinator]\nservers = "{ZOOKEEPERS}"\n')


class Publisher:
    """Numbers, one after the other, until `finish`."""

    def __init__(self, name: str, options: str) -> None:
        self.name, self.sent = name, 0
        self.ending = threading.Event()
        self.process = subprocess.Popen(f"exec waybill publish steady {options} --timeout 90s --receipts {name}.receipts",
                                        shell=True, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True, bufsize=1)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        assert self.process.stdin
        for self.sent in itertools.count(1):
            self.process.stdin.write(f"{self.name}-{self.sent}\n")
            if self.ending.wait(0.02):
                return

    def finish(self) -> list[str]:
        """@returns what it has published"""
        self.ending.set()
        self.thread.join()
        said = self.process.communicate(timeout=120)[1]
        must(f"all of {self.name} is confirmed", self.process.returncode == 0, said)
        return [f"{self.name}-{n}" for n in range(1, self.sent + 1)]


def await_in_sync(w: World, options: str) -> None:
    def is_whole() -> bool:
        said = w.try_sh(f"waybill partition list {options} --timeout 5s --json")[1]
        sets = [each.split("]")[0].count(",") for each in said.split('"in_sync":[')[1:]]
        return bool(sets) and all(commas == 2 for commas in sets)
    until("every replica is in sync", is_whole)


def second_reader(data: pathlib.Path, copy: str) -> dict[tuple[str, int], Any]:
    """@returns its totals of a directory that no node uses"""
    status, totals, faults = programs.read_directory(shutil.copytree(data, pathlib.Path(copy)))
    must(f"the second reader finds no fault in {data}", status == 0, faults)
    return totals


def audited(w: World, topic: str, options: str) -> dict[tuple[str, int], int]:
    """@returns how many messages each of its partitions has confirmed"""
    w.sh(f"waybill audit {topic} --json {options} > audit.json")
    said = map(json.loads, pathlib.Path("audit.json").read_text().splitlines())
    confirmed = {(topic, each["partition"]): each["confirmed"] for each in said if "topic" in each}
    must(f"the audit tells of {topic}", confirmed)
    return confirmed


def the_mixed_data_are_whole(w: World) -> None:
    confirmed = audited(w, "orders", AS_ANNA) | audited(w, "steady", AS_ANNA)
    for number in NODES:
        w.stop(number)
        data = w.files(number) / "lib" / "waybill"
        must("it is of version 4", (data / "FORMAT").read_text() == "waybill data directory, version 4\n")
        totals = second_reader(data, f"mixed-{number}")
        must("the second reader agrees with the audit", all(totals[place]["live"] == confirmed[place] for place in confirmed),
             (totals, confirmed))
    say("each directory is of version 4 now, and the second reader agrees on its old and new generations")


def the_old_data_are_whole(w: World) -> None:
    shutil.copytree(SAMPLE / "zookeeper", w.folder / "zookeeper" / "data")
    w.start_zookeeper()
    for number in NODES:
        w.add_machine(number)
        shutil.copytree(SAMPLE / f"node-{number}", w.files(number) / "lib" / "waybill", dirs_exist_ok=True)
        w.sh(w.on(number, "chown -R waybill /var/lib/waybill"))
        w.start(number, configuration(number, "true"))
    await_in_sync(w, SERVERS)
    w.sh(f"waybill verify --file {SAMPLE}/receipts.txt {SERVERS}; waybill audit {SERVERS}")
    confirmed = audited(w, "orders", SERVERS)["orders", 0]
    for number in NODES:
        totals = second_reader(SAMPLE / f"node-{number}", f"old-{number}")
        must("the second reader finds as many in the old directory", [each["live"] for each in totals.values()] == [confirmed],
             totals)
    rest = w.sh(f"waybill consume orders --group billing --max 6 {SERVERS} 2> /dev/null | sort -n")
    must("the group goes on where it was", rest == "5 6 7 8 9 10", rest)
    must("its dead letter is there", "orders/0/3" in w.sh(f"waybill dlq list orders --group billing {SERVERS}"))
    alarms = w.try_sh(f"waybill alarms {SERVERS}")[1]
    must("alarms say that it is open", all(each in alarms for each in ("plain-allowed", "anonymous-allowed", "link-plain")),
         alarms)
    w.refused(f"waybill user add anna --token {SERVERS}", "anyone who can reach ZooKeeper")
    say("one stop: receipts, group and dead letter of the first release are there, for clients without a name")


def test(w: World) -> None:
    the_old_data_are_whole(w)
    w.sh(f"waybill topic create steady {SERVERS}")
    nameless = Publisher("nameless", SERVERS)
    w.sh("waybill certs new certs 1=10.0.0.1 2=10.0.0.2 3=10.0.0.3")
    w.hand_out_certificates("{}")
    until("the links have TLS", lambda: "link-plain" not in w.try_sh(f"waybill alarms {SERVERS}")[1])
    say("certificates: the links have changed to TLS without a restart")

    w.sh(w.on(1, "waybill user add anna --administer --token") + " > anna.token; chmod 600 anna.token")
    named = Publisher("named", AS_ANNA)
    must("who comes without a name is listed", "steady" in w.sh(f"waybill user show anonymous {AS_ANNA}"))
    published = nameless.finish()
    w.sh(f"waybill user remove anonymous --yes {AS_ANNA}")
    w.refused(f"waybill topic list {SERVERS}", "requires a login")
    for number in NODES:
        await_in_sync(w, AS_ANNA)
        w.stop(number)
        w.start(number, configuration(number, "false"))
    published += named.finish()
    until("no alarm is left", lambda: w.try_sh(f"waybill cluster status {AS_ANNA}")[0] == 0)
    for path in ("/waybill", "/waybill/security/users/anna", "/waybill/topics/orders", "/waybill/topics/steady"):
        until(f"{path} is closed to strangers", lambda: zookeeper_stranger.is_closed("10.0.0.7", path))
    w.refused(w.on(2, "waybill topic list", "bert"), "is not known")

    w.sh(f"waybill consume steady --group all --idle-exit 2s {AS_ANNA} > consumed; waybill audit {AS_ANNA}")
    consumed = pathlib.Path("consumed").read_text().split()
    must("nothing is lost or doubled", sorted(consumed) == sorted(published), (len(consumed), len(published)))
    say(f"closed node by node: {len(published)} messages meanwhile, each once")
    the_mixed_data_are_whole(w)


if __name__ == "__main__":
    in_a_world(__doc__, test)
