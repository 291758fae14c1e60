"""Steps that change the cluster or break it. A fault lasts until the next one, or until a request needs the cluster whole."""
import contextlib

from clients import Refused
from oracle import Topic
from steps import Choice, step
from support.zookeeper import ZOOKEEPER
from world import World

WHOM = Choice("leader", "leader", "follower")
MOVE_TIMEOUT = 30  # seconds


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


@step("cut_off", most=2, whom=WHOM)
def cut_off(world: World, topic: Topic, whom: str = "leader") -> bool:
    if not is_cluster(world):
        return False
    node, _ = pick(world, topic, whom)
    world.disturb()
    world.cluster.cut_off(node)
    meet_all(world, "cut_off")
    return True


@step("cut_off", weight=1, after="cut_off", assists=True)
def reconnect(world: World) -> None:
    for name in world.cluster.nodes:
        world.cluster.heal(name)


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
