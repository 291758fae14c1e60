#!/usr/bin/env python3
"""Messages looked at without consuming them, and their way through files and back:
`waybill browse`, `export` and `import`.

Example: tests/system/browse_test.py --bin build/release/apps
"""
import itertools
import json
import pathlib
import select
import signal
import subprocess
import sys
import tempfile
from typing import Any, Iterable

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

Message = dict[str, Any]
SMALL_LOG = ["--storage.generation-bytes=128KiB", "--storage.history-bytes=0",
             "--storage.write-buffer-bytes=64KiB", "--partitions.checkpoint-interval=50ms"]
BINARY = bytes(range(256)) + b"\n\n\xff"
CONTENT = ("key", "key_base64", "body", "body_base64", "deliver_at", "expires")


def bodies(messages: Iterable[Message]) -> list[str]:
    return [each["body"] for each in messages]


def content_of(message: Message) -> str:
    """What a message is, wherever it lies; without the header that an import adds."""
    headers = [each for each in message["headers"] if each["name"] != "waybill-published"]
    return json.dumps([headers, [message.get(name) for name in CONTENT]])


def is_refused(cli: Any, status: int, wanted: str, *words: str) -> None:
    found = cli.try_call(*words)
    must(f"{' '.join(words)} is refused, with the reason",
         found[0] == status and wanted in found[1], found)


def a_look_takes_nothing(cli: Any) -> None:
    cli.call("topic", "create", "orders", "--partitions", "2")
    for number in range(12):
        cli.call("publish", "orders", "--body", f"order {number}", "--key", f"shop-{number % 3}",
                 "--header", "till=3")
    everything = cli.objects("browse", "orders", "--from", "earliest")
    newest = cli.objects("browse", "orders")
    must("all are shown, by time", bodies(everything) == [f"order {n}" for n in range(12)],
         everything)
    must("without more words the newest ten", newest == everything[2:], newest)
    by_key = cli.objects("browse", "orders", "--key", "shop-1", "--last", "2")
    must("by key", bodies(by_key) == ["order 7", "order 10"], by_key)
    _, partition, offset = newest[0]["id"].split("/")
    one = cli.objects("browse", "orders", "--partition", partition, "--from", offset, "--most", "1")
    must("from an offset", one == newest[:1], one)
    since = cli.objects("browse", "orders", "--from", newest[4]["published"])
    must("from a time", bodies(since)[-6:] == bodies(newest[4:]), since)
    few, many = (cli.objects("browse", "orders", "-n", number) for number in ("3", "11"))
    must("so many at the most are the newest, too", (few, many) == (newest[-3:], everything[1:]), (few, many))
    told = cli.call("browse", "orders", "--last", "1")
    must("people are told in two lines", "key shop-2" in told and "\n  order 11\n" in told, told)
    raw = cli.call("browse", "orders", "--last", "2", "--format", "raw")
    must("bodies alone", raw == "order 10\norder 11\n", raw)
    must("no group is there afterwards", cli.objects("group", "list", "orders") == [])
    say("messages by place, time, key and from the end; no group was made")


def settled_ones_are_marked(cli: Any) -> None:
    written = cli.call("consume", "orders", "--group", "billing", "--max", "5", "--format", "json")
    taken = [json.loads(line) for line in written.splitlines()]
    shown = {each["id"]: each for each in cli.objects("browse", "orders", "--from", "earliest")}
    must("what every group has settled is marked",
         {name for name, each in shown.items() if each["settled"]} == {m["id"] for m in taken},
         shown)
    name = taken[0]["id"]
    must("the fields are those of consume",
         shown[name] == taken[0] | {"attempt": 0, "settled": True}, (shown[name], taken[0]))
    one = cli.objects("browse", name)[0]
    must("one message has its groups", one["groups"] == [{"group": "billing", "now": "settled"}],
         one)
    told = cli.call("browse", name)
    must("also for people", "billing: it is settled" in told and taken[0]["body"] in told, told)
    say("what groups have settled is marked")


def wrong_words(cli: Any) -> None:
    is_refused(cli, 1, "next offset", "browse", "orders/0/99")
    is_refused(cli, 1, "partitions 0 to 1", "browse", "orders/7/0")
    is_refused(cli, 1, "bills", "browse", "bills")
    is_refused(cli, 2, "neither", "browse", "a b")
    is_refused(cli, 2, "one message", "browse", "orders/0/1", "--last", "3")
    is_refused(cli, 2, "earliest", "browse", "orders", "--from", "never")
    is_refused(cli, 2, "in the future", "browse", "orders", "--from", "2999-01-01")
    is_refused(cli, 1, "--body", "publish", "orders", "hello")
    for other in ("--csv", "--whole", "--growing"):
        is_refused(cli, 2, other, "publish", "orders", "--body", "x", "--producer", "till", other)


def new_ones_are_followed(cli: Any) -> None:
    looking = cli.begin("browse", "orders", "--from", "latest", "--follow", "--format", "raw",
                        stdout=subprocess.PIPE, text=True)

    def is_shown() -> bool:  # what comes before the look begins is not
        cli.call("publish", "orders", "--body", "new")
        return bool(select.select([looking.stdout], [], [], 0)[0])

    until("what comes is shown", is_shown)
    must("as it is", looking.stdout.readline() == "new\n")
    looking.send_signal(signal.SIGINT)
    looking.communicate(timeout=60)
    must("a signal ends it well", looking.returncode == 0, looking.returncode)
    say("new messages are shown as they come")


def an_export_goes_on(cli: Any, work: pathlib.Path) -> pathlib.Path:
    (work / "binary").write_bytes(BINARY)
    cli.call("publish", "orders", work / "binary", "--whole", "--key", "photo")
    cli.call("publish", "orders", "--body", "later", "--deliver-at", "1h", "--expires", "3h")
    file = work / "orders.jsonl"
    cli.call("export", "orders", file)
    lines = file.read_text().splitlines(keepends=True)
    there = [each["id"] for each in cli.objects("browse", "orders", "--from", "earliest")]
    must("every message is a line", [json.loads(line)["id"] for line in lines] == there, lines)
    file.write_text("".join(lines[:5]) + lines[5][:20])
    cli.call("export", "orders", file)
    must("an export that was cut goes on", file.read_text() == "".join(lines), file.read_text())
    say("messages in a file, also after it was cut")
    return file


def an_import_brings_all(cli: Any, file: pathlib.Path) -> None:
    before = cli.objects("browse", "orders", "--from", "earliest")
    cli.call("topic", "create", "copy", "--partitions", "2")
    for expected in (len(before), 0):  # the second run finds all there
        found = json.loads(cli.call("import", "copy", file, "--producer", "restore", "--json"))
        must("each is confirmed once", found["confirmed"] == expected, found)
    after = cli.objects("browse", "copy", "--from", "earliest")
    must("keys, headers, times and bodies are what they were",
         sorted(map(content_of, after)) == sorted(map(content_of, before)), (before, after))
    first = next(each for each in after if each.get("body") == "order 0")
    must("when it was first published is in a header",
         {"name": "waybill-published", "value": before[0]["published"]} in first["headers"], first)
    for shop in ("shop-0", "shop-1", "shop-2"):
        of_shop = [[each["body"] for each in some if each["key"] == shop]
                   for some in (before, after)]
        must("a key keeps its order", of_shop[0] == of_shop[1], of_shop)
    photo = next(each["id"] for each in after if each["key"] == "photo")
    raw = subprocess.run([cli.program, "browse", photo, "--format", "raw"], env=cli.environment,
                         stdout=subprocess.PIPE, check=True).stdout
    must("binary bodies are the same", raw == BINARY, raw)
    say("out of the file into another topic, each once")


def what_consume_writes_is_taken(cli: Any) -> None:
    cli.call("topic", "create", "moved")
    written = cli.call("consume", "copy", "--group", "move", "--max", "12", "--format", "json")
    status, said = cli.try_call("import", "moved", lines=written.splitlines())
    must("it is taken", status == 0 and "12 messages confirmed" in said, said)
    must("and is there", len(cli.objects("browse", "moved", "--from", "earliest")) == 12)
    status, said = cli.try_call("import", "moved", lines=['{"body": "x"}', '{"bdy": "x"}'])
    must("a line that is no message is named",
         status == 1 and "Line 2" in said and "`bdy`" in said, said)
    say("what consume writes can be imported; a bad line is named")


def a_file_of_another_program_is_taken(cli: Any, file: pathlib.Path) -> None:
    """What `>` writes in PowerShell."""
    lines = file.read_text().splitlines()
    saved = file.with_name("saved.jsonl")
    saved.write_bytes("\ufeff".encode("utf-16-le") + "".join(f"{line}\r\n" for line in lines).encode("utf-16-le"))
    cli.call("topic", "create", "saved")
    found = json.loads(cli.call("import", "saved", saved, "--json"))
    must("UTF-16 is read", found["confirmed"] == len(lines), found)
    say("a file that was saved as UTF-16 can be imported")


def deleted_ones_reach_nobody(cli: Any, work: pathlib.Path) -> None:
    cli.call("topic", "create", "people", "--trash", "0")
    cli.call("group", "set", "people", "mailer")
    cli.call("publish", "people", "--key", "secret-key", lines=[f"secret-{n}" for n in range(10)])
    cli.call("topic", "purge", "people", "--permanent", "--yes")
    cli.call("publish", "people", "--body", "later")
    shown = cli.objects("browse", "people", "--from", "earliest")
    must("right after the purge only the later message is shown", bodies(shown) == ["later"], shown)
    for words in (("export", "people", "-"), ("trace", "people/0/3")):
        told = cli.try_call(*words)[1]
        must(f"{words[0]} tells nothing of their content", "secret-" not in told, told)
    attempts = itertools.count()

    def new_backup_lacks_them() -> bool:  # from the next checkpoint on
        backup = work / f"backup-{next(attempts)}"
        cli.call("backup", "run", str(backup))
        stored = b"".join(each.read_bytes() for each in backup.rglob("*.wb"))
        return b"later" in stored and b"secret-" not in stored
    until("a new backup lacks them", new_backup_lacks_them)
    cli.call("audit", "people", "--deep")
    say("what was deleted permanently reaches no reader")


def what_is_gone_is_explained(binaries: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-browse-") as directory:
        work = pathlib.Path(directory)
        node = programs.Node(binaries, work / "data", programs.free_port(), work / "node.log",
                             *SMALL_LOG)
        node.start()
        try:
            cli = programs.CommandLine(binaries, node.port)
            cli.call("topic", "create", "logs", "--history", "0")
            count = 4_000
            # Two calls, because one group commit could put the first and the last message into one generation.
            for numbers in (range(count // 2), range(count // 2, count)):
                cli.call("publish", "logs", lines=[f"{n} " + 200 * "x" for n in numbers])
            cli.call("consume", "logs", "--group", "g", "--max", str(count - 1))
            until("what every group has settled goes, and that is said",
                  lambda: "were deleted: every group had settled them"
                  in cli.try_call("browse", "logs", "--from", "earliest")[1])
            is_refused(cli, 1, "0 was deleted: every group had settled it", "browse", "logs/0/0")
            last = cli.objects("browse", "logs", "--last", "1")
            must("what is left is shown", last[0]["id"] == f"logs/0/{count - 1}", last)
            node.stop()
        finally:
            node.kill_if_alive()
    say("what is gone is named, and why")


def any_node_answers(binaries: pathlib.Path) -> None:
    with a_cluster(binaries) as cluster:
        cluster.call("topic", "create", "orders", "--partitions", "3")
        cluster.call("publish", "orders", lines=map(str, range(3_000)))
        for server in cluster.servers:
            found = cluster.objects("--server", server, "browse", "orders", "--from", "earliest")
            must("every node shows what all partitions have",
                 sorted(map(int, bodies(found))) == list(range(3_000)), len(found))
    say("any node answers for all partitions")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with programs.a_node(binaries, "browse") as (cli, work):
        a_look_takes_nothing(cli)
        settled_ones_are_marked(cli)
        wrong_words(cli)
        new_ones_are_followed(cli)
        file = an_export_goes_on(cli, work)
        an_import_brings_all(cli, file)
        a_file_of_another_program_is_taken(cli, file)
        what_consume_writes_is_taken(cli)
        deleted_ones_reach_nobody(cli, work)
    what_is_gone_is_explained(binaries)
    any_node_answers(binaries)


if __name__ == "__main__":
    main()
