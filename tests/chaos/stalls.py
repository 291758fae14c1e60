"""Whether a cluster went on: while one process alone suffers, the others must soon confirm again without it, and when
all is healed, every partition works."""
from support.zookeeper import ZOOKEEPER
from faults import GROUP

PATIENCE = 20  # seconds without any confirm: to notice, to elect, and for a replica to catch up


def suffering(events, second):
    """@returns the processes to which something is done in that second. While ZooKeeper is away nobody comes back who
    was away: then it is everybody who suffered anything since."""
    events = [each for each in events if GROUP not in each["whom"]]  # a consumer is none of the cluster's processes
    now = [each for each in events if each["begin"] < second + 1 and each["end"] > second]
    since = min([second, *(each["begin"] for each in now if ZOOKEEPER in each["whom"])])
    return {who for each in events if each["begin"] < second + 1 and each["end"] > since for who in each["whom"]}


def draining_seconds(acked: dict[int, int], waits: list[list[float]]) -> set[int]:
    """@returns the seconds in which acks were answered and no message waited for its confirm: the load's producers
    pause while its consumers work off a backlog. `waits`: pairs of the time sent and the duration"""
    waiting = {second for sent, duration in waits for second in range(int(sent), int(sent + duration) + 1)}
    return {second for second, count in acked.items() if count} - waiting


def stalls(events, confirmed, partitions, end, draining=frozenset()):
    """`confirmed`: how many messages were, by second and partition; up to `end` there were always some to confirm,
    except in the seconds `draining`.
    @returns a pair of a sentence and a second for each time that was too long"""
    victims = [suffering(events, second) for second in range(int(end))]
    refusing = [each for each in events if each.get("fault") == "full-disk"]  # that fault has a deadline of its own
    found = {}  # by the first silent second
    for partition in range(partitions):
        silent = []  # seconds
        for second, suffer in enumerate(victims):
            if confirmed.get((second, partition)) or second in draining or len(suffer) > 1 or suffering(refusing, second):
                silent = []
                continue
            silent.append(second)
            if len(silent) == PATIENCE:
                found.setdefault(silent[0], []).append(partition)
    return [(f"from second {first} on nothing was confirmed for {PATIENCE} s in partition "
             f"{', '.join(map(str, silent))}, although at no time more than one process suffered anything: "
             f"{', '.join(sorted(set().union(*victims[first:first + PATIENCE]))) or 'none at all'}", first)
            for first, silent in sorted(found.items())]


def dead_ends(confirmed, partitions, healed, end):
    """@returns the same for partitions that confirmed nothing from the moment at which all replicas were in sync"""
    silent = [partition for partition in range(partitions)
              if not any(confirmed.get((second, partition)) for second in range(int(healed), int(end) + 1))]
    return [(f"all was healed and in sync, and for {end - healed:.0f} s nothing was confirmed in partition "
             f"{', '.join(map(str, silent))}", healed)] if silent else []
