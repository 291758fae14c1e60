"""What a chaos run does to a cluster. A fault begins, lasts, and is healed when its function returns; a node that it
ended was started again. `FAULTS` has them all by name."""
import contextlib
import dataclasses
import errno
import itertools
import os
import pathlib
import resource
import shutil
import signal
import time
import typing

from full_disk import SmallDisks
from supervised import ending
from support.speed import forget_pages
from support.zookeeper import ZOOKEEPER
from unsynced import forget_unsynced

ALL = "all"  # nodes
GROUP = "billing"  # the one whose leases are short: see workload.hpp
IN_SYNC_PATIENCE = 90  # seconds until all replicas must be in sync while nothing is done to them
LEAVE_PATIENCE = 20  # seconds until a node that is gone must have left every in-sync set


def start_again(scene, process, fault):
    """@returns what became of it meanwhile"""
    ended = ending(process) if not process.is_running() else ""
    if ended:
        scene.cluster.findings.note_now(f"{ended}, during {fault}")
        scene.cluster.hurts.pop(process, None)
        process.launch()
    process.wanted = True
    return ended


def await_all_in_sync(scene, when):
    missing = scene.cluster.await_replicas(scene.topic, IN_SYNC_PATIENCE)
    if missing:
        scene.cluster.findings.wrong_now(f"not all replicas were in sync {IN_SYNC_PATIENCE} s {when}: "
                                         f"{'; '.join(missing)}")
    return not missing


def kill(scene, nodes, line):
    """SIGKILL; started again after a while"""
    for node in nodes:
        scene.cluster.processes[node].kill()
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.processes[node].launch()


def pause(scene, nodes, line):
    """SIGSTOP: it hangs, and its connections stay"""
    for node in nodes:
        scene.cluster.processes[node].signal(signal.SIGSTOP)
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.processes[node].signal(signal.SIGCONT)


def wipe(scene, nodes, _line):
    """its disk is gone, while all others have everything; it begins anew"""
    if not await_all_in_sync(scene, "after the faults before a wipe"):
        return "left out"
    for node in nodes:
        scene.cluster.wipe(node)
        scene.cluster.processes[node].launch()
    await_all_in_sync(scene, f"after the disk of {' and '.join(nodes)} was wiped")
    return ""


def lying_sync(scene, nodes, line):
    """its disk answers syncs and keeps nothing; then the power fails, and the disk is as it was before

    The copy is taken while the process stands still: what the disk held if everything written by then had reached it,
    and nothing later. The others' disks are honest, so nothing confirmed may be lost. That holds for a machine whose
    power comes back after the others have noticed: until then they count on what it said it had."""
    if not await_all_in_sync(scene, "after the faults before a lying disk"):
        return "left out"
    for node in nodes:
        process, data = scene.cluster.processes[node], scene.cluster.data(node)
        kept = data.with_name(f"{node}.kept")
        process.signal(signal.SIGSTOP)
        shutil.copytree(data, kept)
        process.signal(signal.SIGCONT)
        time.sleep(line.seconds)
        process.kill()
        shutil.rmtree(data)
        kept.rename(data)
        if still := scene.cluster.await_left_sync(scene.topic, node, LEAVE_PATIENCE):
            scene.cluster.findings.wrong_now(f"node {node} still counts as in sync {LEAVE_PATIENCE} s after its end, "
                                             f"in partitions {still}")
        process.launch()
    await_all_in_sync(scene, f"after the disk of {' and '.join(nodes)} had lied")
    return ""


def cut_table(scene, nodes, _line):
    """a sealed segment loses the second half of what it holds; whoever reads it finds out, and its copies are filled again"""
    if not await_all_in_sync(scene, "after the faults before a segment is cut"):
        return "left out"
    for node in nodes:
        generations = sorted((scene.cluster.data(node) / "journal").glob("[0-9]*"))
        # The last ones take entries, or soon will: a node whose newest segments are cut does not start.
        # A segment holds what lies between its name and the next one's.
        held = {one: int(following.name, 16) - int(one.name, 16) for each in generations[:-2]
                for one, following in itertools.pairwise(sorted(each.glob("entries/*")))}
        if not held:
            return "left out: it has sealed nothing yet"
        scene.cluster.processes[node].kill()  # what it has in memory it does not read
        longest = max(held, key=lambda segment: held[segment] if segment.exists() else 0)
        with contextlib.suppress(FileNotFoundError):  # it was dropped just now
            os.truncate(longest, held[longest] // 2)
        scene.cluster.processes[node].launch()
    if await_all_in_sync(scene, f"after a segment of {' and '.join(nodes)} was cut"):
        scene.cluster.waybill("audit", "--deep", patience="60s")  # reads all of it, the access log too
        await_all_in_sync(scene, f"after an audit had found what was cut of {' and '.join(nodes)}")
    return ""


def failing_sync(scene, nodes, _line):
    """fdatasync answers an error. Nobody knows what is on the disk after it: the node must end"""
    for node in nodes:
        process = scene.cluster.processes[node]
        process.wanted = False
        failed = scene.cluster.work / f"sync-faults-{node}.failed"
        shutil.rmtree(failed, ignore_errors=True)
        scene.cluster.have_syncs(node, 0, errno.EIO)
        # A node syncs nothing while other faults stall all its partitions.
        deadline = time.monotonic() + IN_SYNC_PATIENCE
        while process.is_running() and not failed.exists() and time.monotonic() < deadline:
            time.sleep(0.05)
        deadline = time.monotonic() + 20
        while process.is_running() and time.monotonic() < deadline:
            time.sleep(0.05)
        if process.is_running():
            scene.cluster.findings.wrong_now(f"node {node} runs on although its fdatasync fails" if failed.exists()
                                             else f"node {node} has not called fdatasync for {IN_SYNC_PATIENCE} s")
            process.kill()
        scene.cluster.have_syncs(node, 0, 0)
        process.launch()


def power_cut(scene, nodes, line):
    """the power fails on all nodes at once, and takes with it whatever was not synced

    Only in a written plan it may be had as `lying`: for so many seconds before, no sync does anything. Then messages
    are lost, and the run must find it."""
    if line.how == "lying":
        for node in nodes:
            scene.cluster.have_syncs(node, 0, -1)
        time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.processes[node].wanted = False
        scene.cluster.processes[node].signal(signal.SIGKILL)
    for node in nodes:
        scene.cluster.processes[node].kill()
        forget_unsynced(scene.cluster.data(node))
        scene.cluster.have_syncs(node, 0, 0)
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.processes[node].launch()
    await_all_in_sync(scene, "after the power had failed everywhere")


def slow_sync(scene, nodes, line):
    """each fdatasync takes that many milliseconds more"""
    for node in nodes:
        scene.cluster.have_syncs(node, int(line.how), 0)
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.have_syncs(node, 0, 0)


def wrong_clock(scene, nodes, line):
    """its wall clock jumps by so many seconds, and back in the end"""
    for node in nodes:
        scene.cluster.shift_clock(node, int(line.how))
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.shift_clock(node, 0)


def limited(scene, nodes, line, kind, limit_of, meanwhile=lambda node: None):
    """With a limit of the kernel on each process, which may end for that. @returns who did"""
    processes = [scene.cluster.processes[node] for node in nodes]
    for process in processes:
        process.wanted = False
        usual = resource.prlimit(process.process.pid, kind)
        resource.prlimit(process.process.pid, kind, (limit_of(process.process.pid), usual[1]))
    end = time.monotonic() + line.seconds
    while time.monotonic() < end and any(process.is_running() for process in processes):
        for node in nodes:
            meanwhile(node)
        time.sleep(0.2)
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            resource.prlimit(process.process.pid, kind, usual)
        scene.cluster.hurt(process, line.fault)
    return ", ".join(filter(None, (start_again(scene, process, line.fault) for process in processes)))


def little_memory(scene, nodes, line):
    """so many MiB more than it has now, then allocations fail; and the page cache keeps nothing of its files"""
    def limit_of(pid):
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        used_kb = next(int(row.split()[1]) for row in status.splitlines() if row.startswith("VmData:"))
        return used_kb * 1024 + int(line.how) * 1024 * 1024

    return limited(scene, nodes, line, resource.RLIMIT_DATA, limit_of, lambda node: forget_pages(scene.cluster.data(node)))


def few_files(scene, nodes, line):
    """so many file descriptors more than it has open, then none can be opened, and no connection taken"""
    def limit_of(pid):
        taken = set(map(int, os.listdir(f"/proc/{pid}/fd")))
        free = (number for number in itertools.count() if number not in taken)  # the kernel gives out the lowest
        return next(itertools.islice(free, int(line.how), None))
    return limited(scene, nodes, line, resource.RLIMIT_NOFILE, limit_of)


def stop(scene, _nodes, line):
    """ended cleanly, and started again after a while"""
    process = scene.cluster.processes[ZOOKEEPER]
    process.terminate()
    process.await_end()
    time.sleep(line.seconds)
    process.launch()


def replace_records(scene, seconds, backup, what):
    """ZooKeeper is away for so many seconds, and comes back with the backup of this name, or with nothing.

    A leader that dies before it has written its record back leaves that to a person: `waybill cluster adopt`. So nothing
    else happens until all have. A leader whose epoch is in the backup has nothing to write."""
    kept = scene.cluster.backed_up.get(backup, {})
    before = {partition: epoch for partition, epoch in scene.cluster.epochs(scene.topic).items() if kept.get(partition) != epoch}
    process = scene.cluster.processes[ZOOKEEPER]
    process.terminate()
    process.await_end()
    process.replace_data(backup)
    time.sleep(seconds)
    process.launch()
    if without := scene.cluster.await_zookeeper(IN_SYNC_PATIENCE):
        scene.cluster.findings.wrong_now(f"{IN_SYNC_PATIENCE} s after ZooKeeper had come back {what}, nodes {without} had "
                                         "no session")
    if still := scene.cluster.await_later_epochs(scene.topic, before, IN_SYNC_PATIENCE):
        scene.cluster.findings.wrong_now(f"{IN_SYNC_PATIENCE} s after ZooKeeper had come back {what} nobody had "
                                         f"written back what is so of partition {still}")
    await_all_in_sync(scene, f"after ZooKeeper had come back {what}")


def forget(scene, _nodes, line):
    """it comes back without its data, as after the loss of its disk: the nodes know what was there"""
    if not await_all_in_sync(scene, "after the faults before ZooKeeper forgets"):
        return "left out"
    replace_records(scene, line.seconds, None, "without its data")
    return ""


def roll_back(scene, _nodes, line):
    """it comes back from a backup: the first, from before any AMQP client; or a recent one, so many seconds old"""
    if not await_all_in_sync(scene, "after the faults before ZooKeeper is rolled back"):
        return "left out"
    if line.how == "recent":
        scene.cluster.back_up_zookeeper(line.how, scene.topic)
        time.sleep(line.seconds)
    replace_records(scene, 0, line.how, "from a backup")
    return ""


def full_disk(scene, nodes, line):
    """a backlog fills its disk, and is acknowledged after a while; the disk stays small until all works again"""
    if not await_all_in_sync(scene, "after the faults before a disk fills"):
        return "left out"
    with SmallDisks(scene.cluster, nodes) as disks:
        wrong = disks.fill()
        time.sleep(line.seconds)
        wrong += disks.drain() + disks.await_room()
        await_all_in_sync(scene, f"after the disk of {' and '.join(nodes)} had been full")
        wrong += disks.drain()
    for each in wrong:
        scene.cluster.findings.wrong_now(f"on the small disk of {' and '.join(nodes)}: {each}")
    return ""


def hang_consumer(scene, groups, line):
    """one more consumer of the group takes messages and hangs: SIGSTOP"""
    for group in groups:
        with scene.cluster.silent_consumer(scene.topic, group):
            time.sleep(line.seconds)


def cut(scene, nodes, line, others_of):
    for node in nodes:
        scene.cluster.network.cut(node, others_of(node), ["in", "out"] if line.how == "both" else [line.how])
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.network.heal(node)


def cut_off(scene, nodes, line):
    """nothing gets through between it and the other nodes, in both directions or one"""
    cut(scene, nodes, line, lambda node: [each for each in scene.cluster.nodes if each != node])


def cut_off_zookeeper(scene, nodes, line):
    """the same, between it and ZooKeeper"""
    cut(scene, nodes, line, lambda node: [ZOOKEEPER])


def slow_network(scene, nodes, line):
    """everything takes that many milliseconds on its way to it, and back"""
    for node in nodes:
        scene.cluster.network.delay(node, int(line.how))
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.network.end_delay(node)


def slow_line(scene, nodes, line):
    """no more than so many Mbit/s get through to it, and back"""
    for node in nodes:
        scene.cluster.network.throttle(node, int(line.how))
    time.sleep(line.seconds)
    for node in nodes:
        scene.cluster.network.end_throttle(node)


@dataclasses.dataclass(frozen=True)
class Fault:
    """`drawn`: on whom a seed has it; None: any node. `hows`: a seed takes one of them. Numbers may be others in a
    written plan."""
    act: typing.Callable
    seconds: tuple = (4, 15)  # at the least, at the most
    hows: tuple = ("",)
    written_hows: tuple = ()  # that a seed never takes
    drawn: tuple = (None,)
    is_alone: bool = False  # nothing else is done meanwhile: a disk is lost, and the others have to be whole
    needs_namespaces: bool = False

    def victims(self, nodes):
        if self.drawn in ((ZOOKEEPER,), (ALL,), (GROUP,)):
            return list(self.drawn)
        return ["leader", "follower", *nodes, *([ALL] if ALL in self.drawn else [])]

    def takes(self, how):
        return how in self.hows + self.written_hows or self.hows_are_numbers() and how.lstrip("+-").isdecimal()

    def hows_are_numbers(self):
        return self.hows[0].lstrip("+-").isdecimal()

    def hows_text(self):
        words = " or ".join(filter(None, self.hows + self.written_hows))
        return "a number" if self.hows_are_numbers() else words or "nothing"


FAULTS = {
    "kill": Fault(kill, (0, 3), drawn=("leader", "follower", "leader,follower")),
    "pause": Fault(pause),
    "wipe": Fault(wipe, (0, 0), is_alone=True),
    "lying-sync": Fault(lying_sync, (2, 6), is_alone=True),
    "cut-table": Fault(cut_table, (0, 0), is_alone=True),
    "failing-sync": Fault(failing_sync, (0, 0)),
    "power-cut": Fault(power_cut, (0, 3), drawn=(ALL,), written_hows=("lying",), is_alone=True),
    "slow-sync": Fault(slow_sync, hows=("200", "50", "1000")),
    "wrong-clock": Fault(wrong_clock, (5, 20), ("+3600", "-3600", "+100", "-100")),
    "little-memory": Fault(little_memory, hows=("1", "0", "4")),
    "few-files": Fault(few_files, hows=("2", "0", "8")),
    "stop": Fault(stop, (5, 40), drawn=(ZOOKEEPER,)),
    "cut-off": Fault(cut_off, (5, 25), ("both", "in", "out"), ("leader",), needs_namespaces=True),
    "cut-off-zookeeper": Fault(cut_off_zookeeper, (5, 25), ("both", "in", "out"), ("leader",), needs_namespaces=True),
    "slow-network": Fault(slow_network, (5, 20), ("100", "20", "400"), needs_namespaces=True),
    "slow-line": Fault(slow_line, (5, 20), ("10", "30"), needs_namespaces=True),
    "forget": Fault(forget, (0, 5), drawn=(ZOOKEEPER,), is_alone=True),
    "roll-back": Fault(roll_back, (5, 15), ("first", "recent"), drawn=(ZOOKEEPER,), is_alone=True),
    "full-disk": Fault(full_disk, (2, 10), drawn=(None, ALL), is_alone=True),
    "hang-consumer": Fault(hang_consumer, (20, 40), drawn=(GROUP,)),
}
