#!/usr/bin/env python3
"""A backup of three nodes goes on through a failover, names a partition without a leader, and keeps what a forced
leader has lost.

Example: tests/backup/cluster_test.py --bin build/release/apps
"""
import json
import shutil
import signal
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from archives import bases_of, following, has_alarm, must_hold, publish, read_again, verdicts, verify  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402


def a_replaced_leader_proves_nothing(cluster: Cluster, work: Path) -> None:
    """An idle leader does not read its record, so it is in the state of one that has missed an election."""
    records = cluster.zookeeper

    def move_epoch(topic: str, by: int) -> None:
        key = f"partitions/{json.loads(records.get(f'topics/{topic}'))['id']}/0"
        record = json.loads(records.get(key))
        records.put(key, json.dumps(dict(record, epoch=record["epoch"] + by)))
    for topic in ("early", "late"):
        cluster.call("topic", "create", topic)
    cluster.await_in_sync()
    archive = work / "doubted"
    move_epoch("early", 1)
    with following(cluster, archive, "--every", "200ms") as backup:
        until("the partition is named", lambda: "early/0 is changing its leader" in archive.with_suffix(".log").read_text())
        must("the backup claims nothing", verify(cluster, archive)[0] == 1)
        say("a leader that has been replaced proves nothing")
        backup.send_signal(signal.SIGSTOP)
        move_epoch("early", -1)
        move_epoch("late", 1)
        backup.send_signal(signal.SIGCONT)
        until("the earlier time counts", lambda: verify(cluster, archive)[0] == 0)
        say("topics that are unfinished by turns do not hold a backup back")
    for topic in ("early", "late"):
        cluster.call("topic", "delete", topic, "--yes", "--permanent")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-backup-") as directory, \
            Cluster(binaries, Path(directory)) as cluster:
        work = Path(directory)
        a_replaced_leader_proves_nothing(cluster, work)
        archive = work / "archive"
        cluster.call("topic", "create", "risky", "--replicas", "2", "--min-in-sync", "1")
        partition = cluster.await_in_sync()["risky", 0]
        first = partition["leader"]
        (second,) = set(partition["replicas"]) - {first}
        (third,) = {"1", "2", "3"} - {first, second}
        cluster.environment["WAYBILL_SERVERS"] = cluster.servers[int(third) - 1]  # so reads cross between nodes

        with following(cluster, archive, "--every", "200ms", "--name", "site"):
            kept = publish(cluster, "risky", 5_000, work / "kept", size=1_000)
            until("it has the first messages", lambda: verdicts(cluster, archive, kept) == {"in-backup"})
            cluster.stop(first)
            until("the other replica leads alone", lambda: cluster.partitions()["risky", 0]["in_sync"] == [second])
            lost = publish(cluster, "risky", 10, work / "lost")
            until("it follows the new leader", lambda: verdicts(cluster, archive, lost) == {"in-backup"})
        must("a failover needs no new base", len(bases_of(archive)) == 1)
        say("a failover changes nothing")

        cluster.stop(second)
        cluster.start(first)
        until("nobody leads", lambda: cluster.partitions()["risky", 0]["state"] == "offline")
        status, said = cluster.try_call("--timeout", "2s", "backup", "run", archive, "--name", "site")
        must("the partition is named", status == 1 and "risky/0 has no leader" in said, said)
        say("a partition without a leader fails the run")

        until("a leader is forced", lambda: cluster.try_call("partition", "force-leader", "risky", "0", first,
                                                             "--yes-lose-data")[0] == 0)
        new = publish(cluster, "risky", 10, work / "new")
        unaware = shutil.copytree(archive, work / "unaware")
        cluster.call("backup", "run", archive, "--name", "site", "--keep", "1", "--base-every", "1s")
        must("the old base stays beside a new one, although it was due to be replaced",
             len(bases_of(archive)) == 2, bases_of(archive))
        must_hold(cluster, archive, kept, lost, new)
        must("only the old base has what was lost",
             verdicts(cluster, bases_of(archive)[1], lost) <= {"different", "not-in-backup"})
        must("the second reader finds no fault", not read_again(archive)["faults"], read_again(archive))
        until("backup-diverged is raised", lambda: has_alarm(cluster, "backup-diverged", "site"))
        say("a forced leader starts a new base")

        # As if the leader had been forced after the new base began, and before that partition was read.
        shutil.copytree(bases_of(archive)[1], unaware / bases_of(archive)[1].name)
        cluster.call("backup", "run", unaware, "--name", "unaware", "--keep", "1")
        must("--keep asks the cluster before it removes a base", len(bases_of(unaware)) == 2, bases_of(unaware))
        must_hold(cluster, bases_of(unaware)[0], lost)
        until("backup-diverged is raised for it", lambda: has_alarm(cluster, "backup-diverged", "unaware"))
        say("an old base that alone has the lost messages stays")


if __name__ == "__main__":
    main()
