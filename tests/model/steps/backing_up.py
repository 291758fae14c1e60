"""Steps of backups and standbys. A restore puts the oracle back to what it was at the restored moment."""
import contextlib
import copy
import datetime
import shutil
import subprocess
import time

from clients import Reading, Refused
from oracle import Oracle, Topic
from steps import Choice, Hint, step
from steps.consuming import CONSUMER_GROUP, protocol_for, read
from support.zookeeper import ZOOKEEPER
from world import World

TIMEOUT = 10  # seconds
CLOCK_MARGIN = 0.02  # seconds between a moment to restore and the steps around it


def remember(world: World) -> None:
    time.sleep(CLOCK_MARGIN)
    world.history.append((time.time(), copy.deepcopy(world.oracle)))
    time.sleep(CLOCK_MARGIN)


def backup_words(world: World, new_base: bool) -> list[object]:
    return ["backup", "run", world.work / "archive", "--keep=1", *["--base-every=1s"] * new_base]


@step("backup", weight=4, most=4, assists=True, new_base=Choice(False, False, True))
def back_up(world: World, new_base: bool = False) -> bool:
    """As a timer does it: also after a disaster, where it must not harm what the archive has."""
    if world.is_wrecked:
        with contextlib.suppress(Refused):
            world.native().run(*backup_words(world, new_base))
        return False
    world.insist(lambda: world.native().call(*backup_words(world, new_base), timeout=TIMEOUT), ())
    world.apply_settings()
    remember(world)
    world.backed_up = len(world.history)
    return True


@step("backup", after="publish", most=2, assists=True, group=CONSUMER_GROUP,
      outcome=Choice("ack", reject=["reject"] * 3))
def back_up_while_consuming(world: World, topic: Topic, group: str = "billing", outcome: str = "ack") -> bool:
    if group not in topic.groups or topic.kind == "stream" or world.is_faulty:
        return back_up(world)
    with subprocess.Popen(world.native().command(*backup_words(world, False), timeout=TIMEOUT), stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as backup:
        while backup.poll() is None:
            reading = Reading(topic.name, group, 1, outcome)
            read(world, topic, protocol_for(topic, group, "amqp"), 0, reading)
            world.note_deliveries(reading)
            world.note_outcome(reading)
    if backup.returncode != 0:
        return back_up(world)
    world.apply_settings()
    remember(world)
    world.history[-1][1].topics[topic.name].groups[group].rejected.clear()  # the backup may lack the last ones
    world.history = world.history[-1:]
    world.backed_up = 1
    return True


def lose_everything(world: World) -> None:
    """All processes end, and all disks are empty."""
    world.heal()
    for topic in list(world.oracle.topics.values()):
        world.stop_clients(topic)
    world.open_transaction = None
    world.disturb(*world.cluster.nodes)
    world.cluster.kill()
    world.check_owner()
    world.cluster.wipe(*world.cluster.nodes)
    if ZOOKEEPER in world.cluster.processes:
        shutil.rmtree(world.cluster.zookeeper.home / "backup", ignore_errors=True)
        world.cluster.replace_zookeeper()


def start_from(world: World, oracle: Oracle, restored: list[str]) -> None:
    """The nodes `restored` have directories, in the state that `oracle` describes."""
    world.oracle, world.was_restored = copy.deepcopy(oracle), True
    for name in world.standbys:
        shutil.rmtree(world.work / f"standby-{name}", ignore_errors=True)
    world.history, world.standbys, world.backed_up = [], {}, 0
    for topic in list(world.oracle.topics.values()):
        topic.replay()
        topic.groups.pop(topic.broadcast, None)
        for group in topic.groups.values():
            group.held.clear()
        if topic.is_exclusive:
            world.oracle.delete(topic.name)
    world.cluster.start(*restored)
    world.cluster.start()
    if ZOOKEEPER in world.cluster.processes:
        world.cluster.await_answers()
        world.repairs.append(lambda: world.native().call("cluster", "adopt", "--yes", timeout=TIMEOUT))
    world.heal()
    if world.is_wrecked:  # a backup takes an empty topic that is missing for deleted
        listed = {each["topic"] for each in world.native().call("topic", "list")}
        for name in world.oracle.topics.keys() - listed:
            world.oracle.forget(name)
    world.is_wrecked = False
    world.known_trash = set()  # a topic that was deleted later is in use again
    world.note_trash()
    for queue in list(world.oracle.topics.values()):
        if queue.may_be_missing and queue.name not in world.deleted:
            world.declare(queue)


@step("backup", weight=1, after="publish back_up", most=1, assists=True)
def disaster(world: World) -> bool:
    """The nodes come back empty. Only backups run until the next restore, or the end."""
    if not world.backed_up:
        return False
    lose_everything(world)
    world.is_wrecked = True
    world.heal()
    return True


@step("backup", after="publish back_up", most=2, steps_back=Hint(0, 0, 1, 2, 3))
def restore(world: World, steps_back: int = 0) -> bool:
    """The last backup, or a moment that many steps before it."""
    if not world.backed_up:
        return False
    lose_everything(world)
    words = ["restore", world.work / "archive", "--into", world.cluster.data("1")]
    moment, oracle = world.history[max(0, world.backed_up - 1 - steps_back)]
    until = datetime.datetime.fromtimestamp(moment, datetime.timezone.utc).isoformat(timespec="milliseconds")
    is_last = oracle is world.history[world.backed_up - 1][1]
    if is_last or world.native().run(*words, "--until", until).returncode != 0:  # the archive need not have that moment
        oracle = world.history[world.backed_up - 1][1]
        shutil.rmtree(world.cluster.data("1"), ignore_errors=True)
        world.require(*words)
    start_from(world, oracle, ["1"])
    return True


@step("takeover", weight=4, most=4, assists=True, node=Choice(0, 1, 2))
def update_standby(world: World, node: int = 0) -> None:
    """Each machine of the second site has its own, so the others fall behind."""
    name = list(world.cluster.nodes)[node % len(world.cluster.nodes)]
    world.insist(lambda: world.native().call("restore", "--from-cluster", ",".join(world.native().servers), "--into",
                                             world.work / f"standby-{name}", timeout=TIMEOUT), ())
    world.apply_settings()
    world.standbys.pop(name, None)
    world.standbys[name] = copy.deepcopy(world.oracle)


@step("takeover", after="publish update_standby", most=2)
def take_over(world: World) -> bool:
    if not world.standbys:
        return False
    lose_everything(world)
    for name in world.standbys:
        (world.work / f"standby-{name}").rename(world.cluster.data(name))
    start_from(world, list(world.standbys.values())[-1], list(world.standbys))
    return True
