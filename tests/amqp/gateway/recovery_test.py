#!/usr/bin/python3
"""Exchanges, queues and bindings of three nodes, after ZooKeeper has come back from a backup, and empty.

Example: tests/amqp/gateway/recovery_test.py --bin build/release/apps
"""
import concurrent.futures
import pathlib
import shutil
import sys
import tempfile
import time
from typing import Any, Callable

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import bodies_of, confirming, connect, exists, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

SHARDED = 270  # bindings: more than lie below one parent


def succeeds(address: str, work: Callable[[Any], Any]) -> bool:
    """@returns false after a nack or a 320"""
    try:
        with connect(address) as connection:
            work(confirming(connection))
    except (pika.exceptions.NackError, pika.exceptions.AMQPConnectionError):
        return False
    return True


def check_routes(address: str, body: str) -> None:
    until("a message is confirmed", lambda: succeeds(address, lambda c: c.basic_publish("events", "k", body)))
    with connect(address) as connection:
        channel = confirming(connection)
        for queue in "early", "late":
            must(f"{queue} has the message", body in bodies_of(channel, queue))
        must("the removed binding is not back", bodies_of(channel, "unbound") == [])
        channel.basic_publish("events", str(SHARDED - 1), "last", mandatory=True)
        must("the last of many bindings holds", bodies_of(channel, "late") == ["last"])
        must("the deleted queue is not back", not exists(connection, "deleted"))
        with refused(connection, 404, "no exchange") as other:
            other.exchange_declare("deleted", passive=True)


def running_nodes_restore_what_a_backup_lacks(cluster: Cluster, addresses: dict[str, str], data: pathlib.Path) -> None:
    backup = data.with_name("backup")
    with connect(addresses["1"]) as connection:
        channel = connection.channel()
        for name in "events", "deleted":
            channel.exchange_declare(name, "direct")
        for name in "early", "late", "unbound", "deleted":
            channel.queue_declare(name)
            channel.queue_bind(name, "events", "k")
        cluster.await_in_sync()
        shutil.copytree(data, backup)
        channel.queue_delete("late")  # the backup has another queue of this name
        channel.queue_declare("late")
        for key in "k", *map(str, range(SHARDED)):
            channel.queue_bind("late", "events", key)
        channel.queue_unbind("unbound", "events", "k")
        channel.queue_delete("deleted")
        channel.exchange_delete("deleted")
    cluster.kill(ZOOKEEPER)
    shutil.rmtree(data)
    backup.rename(data)
    cluster.start(ZOOKEEPER)
    for address in addresses.values():
        until("the node is in step", lambda: succeeds(address, lambda c: c.queue_bind("early", "events", "k")))
        check_routes(address, "after the backup")


def stopped_nodes_restore_all_and_wait_for_the_adoption(cluster: Cluster, addresses: dict[str, str],
                                                        data: pathlib.Path) -> None:
    with connect(addresses["1"]) as connection:
        confirming(connection).basic_publish("", "early", "kept")
        connection.channel().queue_bind("unbound", "events", "k")
    cluster.await_in_sync()
    cluster.stop("3")
    with connect(addresses["1"]) as connection:
        connection.channel().queue_unbind("unbound", "events", "k")
    cluster.kill("1", "2", ZOOKEEPER)
    shutil.rmtree(data)
    cluster.start(ZOOKEEPER)
    cluster.start("3")
    must("one node alone confirms nothing", not succeeds(addresses["3"], lambda c: c.basic_publish("amq.direct", "k", "x")))
    until("an alarm says so", lambda: "amqp-routes-lost" in cluster.try_call("alarms")[1])
    cluster.start("1", "2")

    def check_refusals(address: str) -> None:
        until("the exchanges are back", lambda: succeeds(address, lambda c: c.exchange_declare("events", passive=True)))
        must("a publish is refused", not succeeds(address, lambda c: c.basic_publish("", "early", "x")))
        must("a declaration is refused", not succeeds(address, lambda c: c.queue_declare("early")))

    with concurrent.futures.ThreadPoolExecutor() as pool:  # each refusal takes amqp.confirm-timeout
        list(pool.map(check_refusals, addresses.values()))
    cluster.call("cluster", "adopt", "--yes")
    cluster.await_in_sync()
    with connect(addresses["3"]) as connection:
        must("the queue has its message", bodies_of(connection.channel(), "early") == ["kept"])
    check_routes(addresses["3"], "after the adoption")


def a_wiped_node_takes_no_backup_at_its_word(cluster: Cluster, addresses: dict[str, str], data: pathlib.Path) -> None:
    backup = shutil.copytree(data, data.with_name("backup"))
    with connect(addresses["1"]) as connection:
        connection.channel().queue_bind("unbound", "events", "k")
    cluster.kill("1", "2", "3", ZOOKEEPER)
    for lost in data, cluster.data("3"):
        shutil.rmtree(lost)
    backup.rename(data)
    cluster.start(ZOOKEEPER, "3")
    until("the node declares", lambda: succeeds(addresses["3"], lambda c: c.exchange_declare("events", "direct")))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        is_confirmed = pool.submit(succeeds, addresses["3"], lambda c: c.basic_publish("events", "k", "early"))
        concurrent.futures.wait([is_confirmed], 10)
        cluster.start("1", "2")
        must("it confirms nothing by the backup's bindings", not is_confirmed.result())
    until("a message is confirmed", lambda: succeeds(addresses["3"], lambda c: c.basic_publish("events", "k", "later")))
    with connect(addresses["3"]) as connection:
        must("the later binding holds", "later" in bodies_of(connection.channel(), "unbound"))


def a_wiped_node_takes_no_empty_zookeeper_at_its_word(cluster: Cluster, addresses: dict[str, str],
                                                      data: pathlib.Path) -> None:
    cluster.kill("1", "2", "3", ZOOKEEPER)
    for lost in data, cluster.data("3"):
        shutil.rmtree(lost)
    cluster.start(ZOOKEEPER, "3")
    until("the node declares", lambda: succeeds(addresses["3"], lambda c: c.exchange_declare("fresh")))
    must("it confirms nothing", not succeeds(addresses["3"], lambda c: c.basic_publish("amq.direct", "k", "x")))
    cluster.start("1", "2")
    until("the others have told it", lambda: succeeds(addresses["3"], lambda c: c.basic_publish("amq.direct", "k", "x")))
    must("it knows their exchanges", succeeds(addresses["3"], lambda c: c.exchange_declare("events", passive=True)))


def a_starting_node_gives_the_others_time(cluster: Cluster, addresses: dict[str, str], _: pathlib.Path) -> None:
    """Clients reconnect at once, and many give up at a nack."""
    def try_connect() -> Any:
        try:
            return connect(addresses["3"])
        except pika.exceptions.AMQPConnectionError:
            return None

    cluster.kill("1", "2", "3")
    started_at = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(cluster.start, "3")
        until("the node listens", try_connect).close()
        must("alone it confirms nothing", not succeeds(addresses["3"], lambda c: c.basic_publish("amq.direct", "k", "x")))
        must("it has waited for the others first", time.monotonic() - started_at >= 2)


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, Cluster(binaries, pathlib.Path(folder)) as cluster:
        addresses = cluster.addresses("amqp")
        for scene in (running_nodes_restore_what_a_backup_lacks, stopped_nodes_restore_all_and_wait_for_the_adoption,
                      a_wiped_node_takes_no_backup_at_its_word, a_wiped_node_takes_no_empty_zookeeper_at_its_word,
                      a_starting_node_gives_the_others_time):
            scene(cluster, addresses, cluster.zookeeper.data / "version-2")
            say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
