#!/usr/bin/python3
"""A backup gives up no base without a verified successor, and `restore --until` has the settings of that time.

Example: tests/system/archive_safety_test.py --bin build/release/apps
"""
import contextlib
import datetime
import pathlib
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, free_port, parse_bin  # noqa: E402


@contextlib.contextmanager
def running(binaries: pathlib.Path, data: pathlib.Path, *flags: str) -> Iterator[CommandLine]:
    port = free_port()
    node = Node(binaries, data, port, f"{data}.log", *flags)
    node.start()
    try:
        yield CommandLine(binaries, port)
    finally:
        node.kill_if_alive()


def bases(archive: pathlib.Path) -> list[pathlib.Path]:
    return sorted(each for each in archive.iterdir() if each.is_dir())


def fill(cli: CommandLine, *topics: str) -> None:
    for topic in topics:
        cli.call("topic", "create", topic)
        cli.call("publish", topic, lines=range(2_000))


def flip_a_byte(base: pathlib.Path) -> None:
    file = base / "000001.wb"
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)


def a_time_between_commands() -> str:
    at = int(time.time() * 1000) + 2
    until("that time has passed", lambda: time.time() * 1000 > at + 2)
    return datetime.datetime.fromtimestamp(at / 1000, datetime.timezone.utc).isoformat(timespec="milliseconds")


def a_missing_topic_is_not_a_deleted_one(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders", "deleted")
        cli.call("amqp", "declare", "queue", "unused")
        cli.call("backup", "run", archive)
        cli.call("topic", "delete", "deleted", "--permanent", "--yes")
        cli.call("backup", "run", archive)
    (only,) = bases(archive)
    with running(binaries, work / "empty") as cli:
        cli.call("topic", "create", "orders")  # as applications do when they start
        cli.call("publish", "orders", lines=["new"])
        due = time.monotonic() + 1
        until("a new base is due", lambda: time.monotonic() > due)
        status, said = cli.try_call("backup", "run", archive, "--keep", "1", "--base-every", "1s")
        must("the run fails, and names the topic", status == 1 and "no longer has topic orders," in said, said)
        must("it begins no base", bases(archive) == [only], bases(archive))
        until("an alarm says so", lambda: "backup-diverged" in cli.try_call("alarms")[1])
        cli.call("restore", archive, "--into", work / "restored")
        cli.call("backup", "run", archive, "--keep", "1", "--new-base")
        must("a new base does not replace it", len(bases(archive)) == 2 and only.exists(), bases(archive))
    with running(binaries, work / "restored") as cli:
        found = {topic: books["confirmed"] for (topic, _), books in cli.audit()[1].items()}
        must("the archive restores the lost topic, and the empty queue", found == {"orders": 2_000, "unused": 0}, found)


def damage_starts_a_new_base(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        cli.call("backup", "run", archive)
        cli.call("backup", "run", archive, "--new-base")
        old, damaged = bases(archive)
        flip_a_byte(damaged)
        status, said = cli.try_call("backup", "run", archive, "--keep", "1")
        must("a damaged base replaces no other", status == 1 and old.exists(), said)
        cli.call("backup", "run", archive, "--keep", "1")
        must("a sound one replaces both", len(bases(archive)) == 1 and not damaged.exists(), bases(archive))
        flip_a_byte(bases(archive)[0])
        must("verify finds damage", cli.try_call("backup", "verify", archive)[0] == 1)
        cli.call("backup", "run", archive)
        cli.call("restore", archive, "--into", work / "restored")


def a_damaged_base_outlives_an_empty_cluster(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        cli.call("backup", "run", archive)
        cli.call("publish", "orders", lines=["last"])
        cli.call("backup", "run", archive)
    (only,) = bases(archive)
    last = max(only.glob("*.wb"))
    last.write_bytes(last.read_bytes()[:-9])
    with running(binaries, work / "empty") as cli:
        said = cli.try_call("backup", "run", archive, "--keep", "1")[1]
        must("the base stays", only.exists() and "--keep will not remove it" in said, said)
        until("an alarm says so", lambda: "backup-diverged" in cli.try_call("alarms")[1])
        must("it still restores", "orders" in cli.call("restore", only, "--partial", "--into", work / "restored"))


def a_bucket_expires_only_its_oldest_base(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        for _ in range(4):
            cli.call("backup", "run", archive, "--new-base")
        (bases(archive)[0] / "000001.wb").unlink()
        cli.call("backup", "verify", archive)
        middle = bases(archive)[2]
        shutil.rmtree(middle)
        status, said = cli.try_call("backup", "verify", archive)
        must("a base that is missing between two others is a fault", status == 1 and middle.name in said, said)


def until_has_the_settings_of_that_time(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    hour = 3_600_000
    with running(binaries, work / "data") as cli:
        for topic in "before", "after", "both":
            cli.call("topic", "create", topic, "--retain-age", "1h")
        cli.call("user", "add", "root", "--administer", "--token")
        cli.call("user", "add", "anonymous", "--administer")
        cli.call("user", "add", "shop", "--publish", "*", "--look", "*")
        cli.call("user", "token", "shop", "--name", "leaked")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"message-ttl": 1000}', "--yes")
        cli.call("backup", "run", archive)
        cli.call("user", "set", "shop", "--no-look", "*")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"dead-letter-exchange": "first"}', "--yes")
        cli.call("topic", "set", "before", "--retain-age", "2h")
        cli.call("topic", "set", "both", "--retain-age", "0")
        cli.call("amqp", "declare", "queue", "mail")
        cli.call("amqp", "policy", "set", "early", "^mail$", '{"max-length": 1000}', "--yes")
        then = a_time_between_commands()
        cli.call("user", "token", "shop", "--name", "second")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"dead-letter-exchange": "second"}', "--yes")
        for topic in "after", "both":
            cli.call("topic", "set", topic, "--retain-age", "1m")
        cli.call("amqp", "policy", "set", "late", "^mail$", '{"expires": 3600000}', "--priority", "1", "--yes")
        cli.call("backup", "run", archive)
        cli.call("user", "revoke", "shop", "leaked")
        cli.call("backup", "run", archive)
        status, said = cli.try_call("restore", archive, "--into", work / "restored", "--until", then)
        must("it names the one doubt", status == 0 and said.count("retention of topic") == 1 and "topic both" in said, said)
        must("and those about a user and a policy", "User shop" in said and "lifted" in said, said)
    with running(binaries, work / "restored") as cli:
        ages = {each["topic"]: each["retention"]["age_ms"] for each in cli.objects("topic", "list")}
        must("each topic has its retention of then",
             [ages[name] for name in ("before", "after", "both")] == [2 * hour, hour, 0], ages)
        policies = [each["policy"] for each in cli.objects("amqp", "policy", "list")]
        must("and so are the policies", policies == ["early"] and "mail" in ages, policies)
        shop = next(each for each in cli.objects("user", "list") if each["user"] == "shop")
        must("a token that was revoked later stays revoked", shop["tokens"] == [], shop)
        must("a grant that was withdrawn earlier stays withdrawn", shop["grants"] == ["publish *"], shop)


def until_has_a_queue_that_no_backup_saw_outside_the_trash(binaries: pathlib.Path, work: pathlib.Path) -> None:
    def queues(cli: CommandLine) -> dict[tuple[str, str], object]:
        return {(vhost, each["name"]): (each["topic"], each["arguments"]) for vhost in ("/", "shop")
                for each in cli.objects("amqp", "queues", "--vhost", vhost)}

    with running(binaries, work / "data") as cli:
        cli.call("topic", "create", "other")
        cli.call("backup", "run", work / "begun-before")
        cli.call("amqp", "vhost", "create", "shop")
        cli.call("amqp", "declare", "exchange", "events")
        for vhost, name in ("/", "deleted"), ("/", "replaced"), ("shop", "mail"):
            cli.call("amqp", "declare", "queue", name, "--vhost", vhost, "--arguments", '{"x-max-length": 100}')
        cli.call("amqp", "bind", "events", "deleted", "--routing-key", "early")
        wanted = queues(cli)
        topics = [each["topic"] for vhost in ("/", "shop") for each in cli.objects("amqp", "queues", "--vhost", vhost)]
        for topic in topics:
            cli.call("publish", topic, lines=["confirmed"])
        then = a_time_between_commands()
        cli.call("amqp", "bind", "events", "deleted", "--routing-key", "late")
        for name in "deleted", "replaced":
            cli.call("amqp", "delete", "queue", name, "--yes")
        cli.call("amqp", "declare", "queue", "replaced")
        cli.call("amqp", "vhost", "delete", "shop", "--yes")
        for archive in "begun-before", "begun-after":
            cli.call("backup", "run", work / archive)
            cli.call("restore", work / archive, "--into", work / f"{archive}-restored", "--until", then)
    for archive in "begun-before", "begun-after":
        with running(binaries, work / f"{archive}-restored") as cli:
            bindings = [(each["destination"], each["routing_key"]) for each in cli.objects("amqp", "bindings")]
            must("the binding of that time is back", bindings == [("deleted", "early")], bindings)
            must("and so are the queues", len(wanted) == 3 and queues(cli) == wanted, queues(cli))
            for topic in topics:
                must("with their messages", cli.call("consume", topic, "--group", "queue", "--max", "1") == "confirmed\n")


def until_has_the_queue_that_had_the_name(binaries: pathlib.Path, work: pathlib.Path) -> None:
    """Each history is that of one name. Steps: x and y declare a bound queue with that message, X and Y restore it from the
    trash, d deletes, and s shortens the retention. The parts end at a backup, the restored time, and another backup."""
    histories = {"changed": ("xd", "X", "s"), "deleted-again": ("xd", "X", "d"), "restored-later": ("xd", "", "X"),
                 "undone": ("", "x", "dX"), "undone-before": ("x", "dX", "s"), "outlived": ("x", "dydX", ""),
                 "back": ("xdy", "dX", ""), "rivaled": ("xd", "y", "dX"), "a-rival": ("", "xdy", "dX"),
                 "z-rival": ("", "xdy", "dX"), "late-rival": ("x", "dy", "dX"), "swapped": ("xdydX", "", "dY")}
    wanted = {name: "y" if "rival" in name else "x" for name in histories}
    ids: dict[tuple[str, str], str] = {}

    def play(part: int) -> None:
        for name, step in ((name, step) for name, parts in histories.items() for step in parts[part]):
            if step in "xy":
                cli.call("amqp", "declare", "queue", name)
                cli.call("amqp", "bind", "amq.direct", name, "--routing-key", step)
                cli.call("topic", "set", name, "--keep", "2h")
                cli.call("publish", name, lines=[step])
                ids[name, step] = cli.objects("topic", "describe", name)[0]["id_text"]
            elif step in "XY":
                cli.call("trash", "restore", name, "--item", f"topic-{ids[name, step.lower()]}")
            elif step == "d":
                cli.call("amqp", "delete", "queue", name, "--yes")
            else:
                cli.call("topic", "set", name, "--keep", "1h")

    with running(binaries, work / "data") as cli:
        play(0)
        cli.call("backup", "run", work / "archive")
        play(1)
        then = a_time_between_commands()
        play(2)
        cli.call("backup", "run", work / "archive")
        status, said = cli.try_call("restore", work / "archive", "--into", work / "restored", "--until", then)
        must("it names the doubts", status == 0 and "Topic restored-later may have been deleted" in said
             and "Topic rivaled may have been deleted at that time. Another" in said and "Topic back" not in said, said)
        cli.call("restore", work / "archive", "--into", work / "one", "--until", then, "--topic", "back")
    with running(binaries, work / "restored") as cli:
        bindings = {each["destination"]: each["routing_key"] for each in cli.objects("amqp", "bindings")}
        must("the queues of that time are bound", bindings == wanted, bindings)
        kept = {each["topic"]: each["retention"]["keep_ms"] for each in cli.objects("topic", "list")}
        must("with their retention", kept == dict.fromkeys(wanted, 7_200_000), kept)
        bodies = {name: cli.call("consume", name, "--group", "queue", "--max", "1").strip() for name in wanted}
        must("and their messages", bodies == wanted, bodies)
        trash = {each["item"] for each in cli.objects("trash", "list") if each["kind"] == "queue"}
        must("the other queues are in the trash",
             trash == {f"topic-{number}" for (name, body), number in ids.items() if body != wanted[name]}, trash)
    with running(binaries, work / "one") as cli:
        must("--topic takes the same one", cli.call("consume", "back", "--group", "queue", "--max", "1") == "x\n")


def until_has_renamed_topics_and_names_a_missing_queue(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with running(binaries, work / "data") as cli:
        fill(cli, "orders", "mails")
        cli.call("topic", "create", "taken-over", "--partitions", "1")
        cli.call("group", "set", "taken-over", "queue")
        cli.call("backup", "run", work / "archive")
        for name in "orders", "mails":
            cli.call("topic", "delete", name, "--yes")
            cli.call("trash", "restore", name, "--to", f"{name}-old")
        fill(cli, "orders")
        cli.call("amqp", "declare", "queue", "taken-over")
        then = a_time_between_commands()
        for name in "orders-old", "mails-old":
            cli.call("topic", "set", name, "--keep", "1h")
        cli.call("amqp", "policy", "set", "later", "^taken-over$", '{"max-length": 5}', "--yes")
        cli.call("backup", "run", work / "archive")
        status, said = cli.try_call("restore", work / "archive", "--into", work / "restored", "--until", then)
        must("it names the queue", status == 0 and "took over its topic" in said, said)
        cli.call("restore", work / "archive", "--into", work / "one", "--until", then, "--topic", "mails-old")
    with running(binaries, work / "restored") as cli:
        held = {each["topic"]: each["held_messages"] for each in cli.objects("topic", "list")}
        must("both topics are in use", held.get("orders") == held.get("orders-old") == 2_000, held)


def the_pause_after_a_restore_outlives_a_restart(binaries: pathlib.Path, work: pathlib.Path) -> None:
    def waiting(cli: CommandLine) -> int:
        return sum(part["ready"] for part in cli.objects("group", "list", "brief")[0]["partitions"])

    often = "--partitions.retention-interval=1s"
    with running(binaries, work / "data", often) as source:
        source.call("topic", "create", "brief", "--retain-age", "3s")
        source.call("group", "set", "brief", "billing")
        source.call("backup", "run", work / "archive")
        source.call("restore", work / "archive", "--into", work / "restored")
        with running(binaries, work / "restored", often) as restored:
            restored.call("publish", "brief", lines=range(100))
        with running(binaries, work / "restored", often) as restored:
            for _ in range(2):
                source.call("publish", "brief", lines=range(100))
                until("the source discards its younger messages", lambda: waiting(source) == 0)
            must("the restored node keeps its own", waiting(restored) == 100, waiting(restored))


def main() -> None:
    binaries = parse_bin(__doc__)
    for scene in (a_missing_topic_is_not_a_deleted_one, damage_starts_a_new_base, a_damaged_base_outlives_an_empty_cluster,
                  a_bucket_expires_only_its_oldest_base, until_has_the_settings_of_that_time,
                  until_has_a_queue_that_no_backup_saw_outside_the_trash, until_has_the_queue_that_had_the_name,
                  until_has_renamed_topics_and_names_a_missing_queue, the_pause_after_a_restore_outlives_a_restart):
        with tempfile.TemporaryDirectory(prefix="waybill-archive-") as folder:
            scene(binaries, pathlib.Path(folder))
        say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
