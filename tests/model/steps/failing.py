"""Steps that change the cluster or break it. A fault lasts until the next one, or until a request needs the cluster whole."""
import contextlib
import time

from clients import Refused
from oracle import UNCONFIRMED, Topic
from steps import Choice, step
from steps.publishing import publish
from support.zookeeper import ZOOKEEPER
from world import DISK_FREE_MIN, World

WHOM = Choice("leader", "leader", "follower")
MOVE_TIMEOUT = 30  # seconds
JUMP = 300  # seconds; less than any period that is meant to outlast a run
NOTICE = 1.5  # seconds in which a node notices its disk


def is_cluster(world: World) -> bool:
    return len(world.cluster.nodes) > 1


def pick(world: World, topic: Topic, whom: str) -> tuple[str, list[str]]:
    """Ends the last fault. @returns the node, and the replicas of the topic's first partition"""
    world.heal()
    names = list(world.cluster.nodes)
    leader, replicas = names[0], names
    with contextlib.suppress(Refused):
        partition = world.native().call("topic", "describe", topic.name)[0]["partitions"][0]
        leader, replicas = partition["leader"] or leader, partition["replicas"]
    return leader if whom == "leader" else names[(names.index(leader) + 1) % len(names)], replicas


def meet_all(world: World, feature: str) -> None:
    world.meet(feature, *world.oracle.topics)


def is_replicated(world: World) -> bool:
    return is_cluster(world) and all(len(each["replicas"]) > 1 for each in world.native().call("partition", "list"))


@step("kill", weight=3, most=3, whom=WHOM, how=Choice("kill", "kill", "stop", "wipe", "all"))
def kill(world: World, topic: Topic, whom: str = "leader", how: str = "kill") -> None:
    """A single node, or all of them, start again at once."""
    node, _ = pick(world, topic, whom)
    names = list(world.cluster.nodes) if how == "all" else [node]
    wipes = how == "wipe" and is_replicated(world)
    world.disturb(*names)
    (world.cluster.wipe if wipes else world.cluster.stop if how == "stop" else world.cluster.kill)(*names)
    meet_all(world, "kill")
    if not world.running():
        world.heal()


@step("kill", after="kill", assists=True)
def start_nodes(world: World) -> None:
    """Without waiting for them to catch up."""
    world.cluster.start()


@step("cut_off", most=2, whom=WHOM, lost=Choice("all", "zookeeper", "peers"))
def cut_off(world: World, topic: Topic, whom: str = "leader", lost: str = "all") -> bool:
    if not is_cluster(world):
        return False
    node, _ = pick(world, topic, whom)
    world.disturb()
    peers = [each for each in world.cluster.nodes if each != node]
    world.cluster.network.cut(node, [ZOOKEEPER] * (lost != "peers") + peers * (lost != "zookeeper"), ["in", "out"])
    meet_all(world, "cut_off")
    return True


@step("cut_off", weight=1, after="cut_off", assists=True)
def reconnect(world: World) -> None:
    for name in world.cluster.nodes:
        world.cluster.heal(name)


@step("short_disk", weight=4, most=2, whom=WHOM, free=Choice(1.5, 1.5, 0.5))
def shorten_disk(world: World, topic: Topic, whom: str = "leader", free: float = 1.5) -> None:
    """`free` is in units of the minimum. Below 2 the node looks for space, and below 1 it refuses messages."""
    node, _ = pick(world, topic, whom)
    world.disturb()
    used = 0
    for file in world.cluster.data(node).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            used += file.stat().st_blocks * 512
    world.cluster.limit_disk(node, used + int(free * DISK_FREE_MIN))
    time.sleep(NOTICE)
    meet_all(world, "short_disk")


@step("clock", weight=4, most=2, whom=WHOM, seconds=Choice(JUMP, -JUMP))
def jump(world: World, topic: Topic, whom: str = "leader", seconds: int = JUMP) -> None:
    """The clock returns when the fault ends. Either the jump or the return ages the messages."""
    node, _ = pick(world, topic, whom)
    world.disturb()
    world.clock_error = JUMP
    world.has_jumped = True
    world.cluster.shift_clock(node, seconds)
    meet_all(world, "clock")


@step("forced_leader", weight=3, after="publish", most=1)
def force_leader(world: World, topic: Topic) -> bool:
    """The forced replica lacks only the last messages, so all earlier ones must survive, and all later ones."""
    node, _ = pick(world, topic, "follower")
    if not is_replicated(world) or topic.name in world.deleted:
        return False
    world.disturb(*world.cluster.nodes)
    world.cluster.stop(node)
    known = len(topic.messages)
    for key in "abc":
        publish(world, topic, "http", key=key)
    for message in topic.messages[known:]:
        message.state = UNCONFIRMED
    others = [each for each in world.cluster.nodes if each != node]
    world.cluster.stop(others[0])
    world.cluster.stop(others[1])
    world.cluster.start(node)
    is_forced = False
    with contextlib.suppress(Refused):
        for partition in range(topic.partitions):
            is_forced |= world.native().run("partition", "force-leader", topic.name, partition, node,
                                            "--yes-lose-data").returncode == 0
    topic.replay()
    world.heal()
    return is_forced


@step("move", weight=3)
def move(world: World, topic: Topic) -> bool:
    """The first partition gets another leader. An exclusive queue in memory has none."""
    if not is_cluster(world):
        return False
    node, replicas = pick(world, topic, "follower")
    world.disturb()
    replicas = [node, *(each for each in replicas if each != node)][:len(replicas)]
    return world.command("partition", "move", topic.name, 0, "--to", ",".join(replicas), f"--within={MOVE_TIMEOUT}s")


def give_back_later(world: World, node: str) -> None:
    world.repairs += [lambda: world.native().call("node", "activate", node),
                      lambda: world.native().call("rebalance", f"--within={MOVE_TIMEOUT}s")]


@step("drain", most=2, whom=WHOM)
def drain(world: World, topic: Topic, whom: str = "leader") -> bool:
    if not is_cluster(world):
        return False
    node, _ = pick(world, topic, whom)
    world.disturb()
    world.command("node", "drain", node, "--fewer-replicas", f"--within={MOVE_TIMEOUT}s")
    world.disturb()
    give_back_later(world, node)
    meet_all(world, "drain")
    return True


@step("remove", most=2, whom=WHOM)
def remove(world: World, topic: Topic, whom: str = "leader") -> bool:
    """An empty node takes its place later."""
    if not is_cluster(world):
        return False
    node, _ = pick(world, topic, whom)
    world.disturb(node)
    world.command("node", "remove", node, "--fewer-replicas", f"--within={MOVE_TIMEOUT}s")
    world.disturb(node)
    world.cluster.wipe(node)
    give_back_later(world, node)
    meet_all(world, "remove")
    return True


@step("zookeeper", most=2, assists=True)
def back_up_zookeeper(world: World) -> None:
    if is_cluster(world):
        world.cluster.zookeeper.back_up("backup")


@step("zookeeper", after="publish", most=2, rolled_back=Choice(True, True, False))
def replace_zookeeper(world: World, rolled_back: bool = False) -> bool:
    """It comes back from its backup, or empty."""
    if ZOOKEEPER not in world.cluster.processes:
        return False
    world.disturb()
    world.has_replaced_zookeeper = True
    world.cluster.replace_zookeeper("backup" if rolled_back and (world.cluster.zookeeper.home / "backup").exists() else None)
    return True
