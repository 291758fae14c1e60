#!/usr/bin/python3
"""Commands give whole answers while leaders move, as they do by themselves some seconds after a node's restart.

Example: tests/system/moving_leaders_test.py --bin build/release/apps
"""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from support.checks import must, say  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.programs import parse_bin  # noqa: E402

MESSAGES, MOVES = 10, 8
SYNC_DELAY_MS = 50  # so that a move lasts long enough to meet a command
LEADER_TIMEOUT = 3  # seconds, after which a partition does count as offline


def move(cluster: Cluster, replicas: str) -> float:
    """@returns the duration"""
    began = time.monotonic()
    cluster.call("partition", "move", "orders", "0", "--to", replicas)
    return time.monotonic() - began


def wrong_answers(cluster: Cluster) -> list[str]:
    wrong = []
    status, said = cluster.try_call("browse", "orders", "--format", "raw")
    if status != 0 or said.split() != [str(each) for each in range(MESSAGES)]:
        wrong.append(f"browse: {said}")
    status, said = cluster.try_call("transaction", "list", "orders")
    if status != 0:
        wrong.append(f"transaction list: {said}")
    if [each["ready"] for each in cluster.objects("group", "list")] != [MESSAGES]:
        wrong.append("group list lacks the backlog")
    return wrong


def check_moves(cluster: Cluster, mover: ThreadPoolExecutor) -> None:
    checked = 0
    for number in range(3 * MOVES):
        moving = mover.submit(move, cluster, "1,2,3" if number % 2 else "2,3,1")
        wrong = []
        while not moving.done():
            wrong += wrong_answers(cluster)
        if moving.result() < LEADER_TIMEOUT:
            must("the answers are whole", not wrong, wrong)
            checked += 1
        if checked == MOVES:
            break
    must("some moves ended in time", checked)
    say(f"the answers were whole during {checked} moves")


def main() -> None:
    binaries = parse_bin(__doc__)
    with work_folder() as work:
        cluster = Cluster(binaries, work, listeners=[])
        cluster.preload_faults()
        with cluster, ThreadPoolExecutor(1) as mover:
            cluster.call("topic", "create", "orders", "--partitions", "1")
            cluster.call("group", "set", "orders", "billing")
            cluster.call("publish", "orders", lines=range(MESSAGES))
            cluster.await_in_sync()
            for name in cluster.nodes:
                cluster.have_syncs(name, SYNC_DELAY_MS, 0)
            check_moves(cluster, mover)


if __name__ == "__main__":
    main()
