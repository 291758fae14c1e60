#!/usr/bin/python3
"""The procedures of docs/backup.md for a second site: it takes over after a disaster, and hands back as planned.

Example: tests/system/takeover_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from restore_scene import contents, fill, lines_of, proves  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster, work_folder  # noqa: E402
from support.kafka_brokers import produce, take_and_commit  # noqa: E402

PASSWORD = "only-the-first-site-was-told"


@contextlib.contextmanager
def channel_to(site: Cluster) -> Iterator[Any]:
    """To the last node, which has no standby's directory."""
    url = f"amqp://shop:{PASSWORD}@{site.nodes['3'].amqp}?stack_timeout=60"
    with pika.BlockingConnection(pika.URLParameters(url)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def route(site: Cluster, body: bytes) -> None:
    """Through an exchange that only the first site's clients have declared."""
    def is_confirmed() -> bool:
        with contextlib.suppress(pika.exceptions.AMQPError), channel_to(site) as channel:
            channel.basic_publish("events", "order.paid", body, mandatory=True)
            return True
        return False
    until("a message to the exchange is confirmed", is_confirmed)


def kafka_group_reads(site: Cluster, offset: int) -> None:
    found = take_and_commit(site.kafka, "night shift", "clicks")
    must("a Kafka group continues at its commit", found == (offset, str(offset)), found)


def standby(source: Cluster, site: Cluster, node: str) -> list[Any]:
    return ["restore", "--from-cluster", ",".join(source.servers), "--into", site.data(node)]


def await_replicas(site: Cluster) -> None:
    until("every partition has three replicas in sync", lambda: all(
        len(each["in_sync"]) == 3 for topic in ("orders", "paid")
        for each in site.objects("topic", "describe", topic)[0]["partitions"]))


def has_on_disk(directory: pathlib.Path, body: str) -> bool:
    return any(body.encode() in each.read_bytes() for each in directory.glob("journal/*/entries/*"))


def take_over(site: Cluster, has_early_client: bool) -> None:
    def has_access_log() -> bool:
        with contextlib.suppress(pika.exceptions.AMQPError):
            pika.BlockingConnection(pika.URLParameters(f"amqp://shop:wrong@{site.nodes['1'].amqp}?stack_timeout=60"))
        return site.try_call("topic", "describe", "waybill.access")[0] == 0
    site.start()
    site.await_answers()
    if has_early_client:
        until("a refused login begins a new access log", has_access_log)
    site.call("cluster", "adopt", "--yes", *(["--as", "waybill.access=waybill.access-old"] if has_early_client else []))
    await_replicas(site)


def of_users(site: Cluster) -> Any:
    """Without the access log, which a takeover adds to."""
    return {place: each for place, each in contents(site).items() if place[0] != "waybill.access"}


def work_at_first_site(first: Cluster, second: Cluster, work: pathlib.Path) -> None:
    """Two standbys follow it through a failover and an outage of ZooKeeper, and end at different places."""
    with open(work / "standby.log", "w") as notes:
        follower = first.begin(*standby(first, second, "1"), "--follow", "--timeout", "10m", stdout=subprocess.DEVNULL,
                               stderr=notes)
    try:
        fill(first, "orders", work / "first", "--partitions", "1")
        produce(first.kafka, "clicks", "012")
        kafka_group_reads(first, 0)
        first.call("user", "add", "shop", "--administer", "--password", lines=[PASSWORD])
        with channel_to(first) as channel:
            channel.exchange_declare("events", "topic", durable=True)
            channel.queue_declare("paid", durable=True)
            channel.queue_bind("paid", "events", "*.paid")
            for body in (b"acknowledged", b"first site"):
                channel.basic_publish("events", "order.paid", body)
            channel.basic_ack(channel.basic_get("paid")[0].delivery_tag)
        first.call(*standby(first, second, "2"))
        leader = first.objects("partition", "describe", "orders", "0")[0]["leader"]
        first.kill(leader)
        first.start(leader)
        (work / "input").write_text("".join(f"{line}\n" for line in lines_of("till", 10)))
        first.call("publish", "orders", work / "input", "--producer", "till", "--receipts", work / "failover")
        first.call("topic", "create", "last", "--partitions", "1")
        first.call("publish", "last", lines=["with ZooKeeper"])
        until("the standby has caught up", lambda: all(has_on_disk(second.data("1"), each) for each in
                                                       ("till 9 ", "with ZooKeeper")), details=(work / "standby.log").read_text)
        until("and has read every partition", lambda: not (second.data("1") / "RESTORING").exists(),
              details=(work / "standby.log").read_text)
        await_replicas(first)
        first.pause("zookeeper")
        until("the standby misses the coordinator", lambda: "needs its coordinator" in (work / "standby.log").read_text(),
              details=(work / "standby.log").read_text)
        first.call("publish", "last", "--receipts", work / "outage", lines=["without ZooKeeper"])
        until("it reads the logs all the same", lambda: has_on_disk(second.data("1"), "without ZooKeeper"))
        first.resume("zookeeper")
    finally:
        follower.kill()
        follower.wait()


def disaster(first: Cluster, second: Cluster, work: pathlib.Path) -> None:
    work_at_first_site(first, second, work)
    with open(work / "input", "a") as more:
        more.write("confirmed, and not at the standby\n")
    first.call("publish", "orders", work / "input", "--producer", "till")
    first.call("publish", "orders", "--receipts", work / "late", lines=["late"])
    users = first.objects("user", "list")
    first.stop(*first.nodes)
    take_over(second, has_early_client=True)
    must("acks and dead letters are there", contents(second)["orders", 0] == (110, [("billing", 40, 3)]), contents(second))
    proves(second, work / "first", work / "failover", work / "outage")
    must("the users too", second.objects("user", "list") == users, second.objects("user", "list"))
    lost = {line for node in first.nodes for line in second.try_call("lost", first.data(node))[1].splitlines()
            if "@" in line}
    must("the old disks tell exactly what is missing", len(lost) == 2 and (work / "late").read_text().strip() in lost, lost)
    must("and so does a receipt", second.try_call("verify", "--file", work / "late")[0] == 1)
    second.call("publish", "orders", work / "input", "--producer", "till")
    must("a producer's retry adds only what is missing", contents(second)["orders", 0][0] == 111, contents(second))
    route(second, b"second site")
    kafka_group_reads(second, 1)
    say("the second site has taken over, and knows what it lacks")


def way_back(first: Cluster, second: Cluster, work: pathlib.Path) -> None:
    second.call("publish", "orders", "--receipts", work / "second", lines=lines_of("second", 10))
    status, said = second.try_call(*standby(second, first, "1"))
    must("an old directory is no standby", status == 1 and "A node has run" in programs.in_one_line(said), said)
    first.wipe(*first.nodes)
    first.replace_zookeeper()
    before = of_users(second)
    report = second.objects(*standby(second, first, "1"))[0]
    must("the standby says that it has everything", report["caught_up"], report)
    second.stop(*second.nodes)
    take_over(first, has_early_client=False)
    must("nothing is lost on the way back", of_users(first) == before, (before, of_users(first)))
    proves(first, work / "first", work / "failover", work / "second")
    route(first, b"back")
    kafka_group_reads(first, 2)
    with channel_to(first) as channel:
        bodies = [channel.basic_get("paid", auto_ack=True)[2] for _ in range(4)]
    must("the queue has the messages of all three", bodies == [b"first site", b"second site", b"back", None], bodies)
    say("a planned switch back has lost nothing")


def unreplicated_messages_count(first: Cluster, work: pathlib.Path) -> None:
    """A topic with local durability goes on confirming while it cannot commit."""
    first.call("topic", "create", "fast", "--partitions", "1", "--durability", "local", "--min-in-sync", "3")
    first.call("publish", "fast", lines=["replicated"])
    leader = first.objects("partition", "describe", "fast", "0")[0]["leader"]
    first.stop("1" if leader != "1" else "2")
    for words in (("restore", "--from-cluster", ",".join(first.servers), "--into"), ("backup", "run")):
        until(f"{words[0]} does not call that complete", lambda: "confirms messages that it cannot replicate"
              in programs.in_one_line(first.try_call(*words, work / words[0], "--timeout", "1s")[1]))
    say("neither a standby nor a backup is complete while a partition confirms what it cannot commit")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries) as first, work_folder() as work:
        second = Cluster(binaries, work)
        try:
            disaster(first, second, work)
            way_back(first, second, work)
            unreplicated_messages_count(first, work)
        finally:
            second.kill()


if __name__ == "__main__":
    main()
