#!/usr/bin/python3
"""Shrunk runs whose findings need real nodes."""
import sys

sys.dont_write_bytecode = True
from execution import Setup, execute  # noqa: E402
from planner import Plan  # noqa: E402
from scenario import Recorder  # noqa: E402
from support.checks import must  # noqa: E402
from support.programs import parse_bin  # noqa: E402


def keep_after_a_switch(run: Recorder) -> None:
    """a minimum retention reaches into history while retention pauses"""
    run.create_topic(name="orders")
    run.publish(topic="orders")
    run.consume(topic="orders")
    run.switch_sites()
    run.set_keep(topic="orders")


def end_of_compaction(run: Recorder) -> None:
    """the last values outlast compaction, whichever interface ends it"""
    run.create_topic(name="orders")
    run.set_row(topic="orders", setting=("cleanup.policy", "compact"))
    run.publish(topic="orders", key="a")
    run.consume(topic="orders")
    run.set_row(topic="orders", setting=("cleanup.policy", "delete"))


def expiry_in_the_trash(run: Recorder) -> None:
    """a Kafka group gets restored messages that have expired meanwhile"""
    run.create_topic(name="orders")
    run.create_group(topic="orders", group="reports")
    run.publish(topic="orders", ttl=3)
    run.purge_by_mistake(topic="orders", group="reports")
    run.wait(seconds=3)


def expiry_without_the_group(run: Recorder) -> None:
    """a restored Kafka group gets the messages that have come and expired meanwhile"""
    run.create_topic(name="orders")
    run.create_group(topic="orders")
    run.create_group(topic="orders", group="reports")
    run.lose_group_by_mistake(topic="orders", group="reports")
    run.publish(topic="orders", ttl=3)
    run.consume(topic="orders")
    run.wait(seconds=3)


def compaction_without_the_group(run: Recorder) -> None:
    """compaction waits for a deleted group that had no backlog"""
    run.create_topic(name="orders")
    run.compact(topic="orders")
    run.consume(topic="orders")
    run.lose_group_by_mistake(topic="orders")
    run.publish(topic="orders", count=8, key="b")
    run.wait(seconds=2)


def retention_in_the_trash(run: Recorder) -> None:
    """a group that a consumer has created again gets its settings back, also if retention has passed its backlog"""
    run.create_topic(name="orders")
    run.prioritize_group(topic="orders")
    run.create_group(topic="orders", group="shipping")
    run.go_on(topic="orders", idle="billing")
    run.lose_group_by_mistake(topic="orders")
    run.go_on(topic="orders")
    run.age_by_mistake(topic="orders")


def purge_of_filtered_messages(run: Recorder) -> None:
    """after a purge of all groups and its undo, a new group gets what every group has filtered"""
    run.create_topic(name="orders")
    run.set_filter(topic="orders", tag="green")
    run.publish(topic="orders")
    run.purge_by_mistake(topic="orders", all_groups=True)
    run.set_by_mistake(topic="orders", setting=("keep", 3_600_000))
    run.purge_by_mistake(topic="orders", all_groups=True)


def main() -> None:
    setup = Setup(parse_bin(__doc__).resolve())
    for case in (keep_after_a_switch, end_of_compaction, expiry_in_the_trash, expiry_without_the_group,
                 compaction_without_the_group, retention_in_the_trash, purge_of_filtered_messages):
        run = Recorder()
        case(run)
        finding = execute(setup, Plan(1, set(), run.steps, ("flags", "kafka"))).finding
        must(str(case.__doc__), not finding, finding)


if __name__ == "__main__":
    main()
