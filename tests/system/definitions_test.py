#!/usr/bin/python3
"""`waybill definitions export`, `waybill apply`, `node.definitions` and `/v1/definitions`.

Example: tests/system/definitions_test.py --bin build/release/apps
"""
import contextlib
import json
import pathlib
import sys
import tempfile
import urllib.error
import urllib.request
from typing import Any, Iterator

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

PASSWORD = "correct horse battery"
SHOP: dict[str, Any] = {
    "topics": [{"topic": "orders", "partitions": 2, "retain_age": "7d"}, {"topic": "mail", "keep": "1h"}],
    "groups": [{"topic": "orders", "group": "billing", "attempts": 3, "jitter": 0.25},
               {"topic": "orders", "group": "shipping"}, {"topic": "mail", "group": "archive"}],
    "users": [{"user": "shop", "grant": ["publish orders", "monitor orders"], "limits": {"connections": 5},
               "password_file": "shop.password"},
              {"user": "mailer", "grant": ["publish *", "consume */*", "manage *"], "password_file": "shop.password"}],
    "amqp": {"exchanges": [{"name": "events", "type": "topic"}, {"name": "by-kind", "type": "headers"}],
             "queues": [{"name": "mail", "arguments": {"x-message-ttl": 600000}}, {"name": "größe/1"}],
             "bindings": [{"source": "events", "destination": "mail", "routing_key": "user.*"},
                          {"source": "amq.topic", "destination": "by-kind", "destination_type": "exchange"},
                          {"source": "by-kind", "destination": "größe/1",
                           "arguments": {"x-match": "any", "n": [1, 2.5, None, {"deep": True}],
                                         "at": {"amqp_type": "T", "base64": "AAAAAGV4mAA="}}}]}}


class Broker:
    """A single node, with AMQP and HTTP."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path, name: str, *flags: str) -> None:
        port = programs.free_port()
        self.binaries, self.port = binaries, port
        self.work, self.cli = work, programs.CommandLine(binaries, port)
        self.amqp, self.http = (f"127.0.0.1:{programs.free_port()}" for _ in range(2))
        self.log = work / f"{name}.log"
        self.node = programs.Node(binaries, work / name, port, self.log, "--storage.disk-free-min=0",
                                  f"--amqp.listen={self.amqp}", f"--http.listen={self.http}", *flags)

    @contextlib.contextmanager
    def running(self) -> Iterator["Broker"]:
        try:
            self.node.start()
            yield self
            self.node.stop()
        finally:
            self.node.kill_if_alive()

    def apply(self, content: Any, *options: str) -> tuple[int, str]:
        file = self.work / "applied.json"
        file.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
        status, said = self.cli.try_call("apply", file, *options)
        return status, programs.in_one_line(said)

    def export(self) -> str:
        return self.cli.call("definitions", "export")

    def keep_of(self, topic: str) -> int:
        return int(self.cli.objects("topic", "describe", topic)[0]["retention"]["keep_ms"])

    def put(self, path: str, body: Any) -> tuple[int, Any]:
        request = urllib.request.Request(f"http://{self.http}/v1/{path}", json.dumps(body).encode(), method="PUT")
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as refused:
            return refused.code, json.load(refused)


def expect(outcome: tuple[int, Any], status: int, *words: str) -> None:
    has_words = all(each in programs.in_one_line(str(outcome[1])) for each in words)
    must(f"the status is {status}, with {words}", outcome[0] == status and has_words, outcome)


def round_trip(first: Broker, second: Broker) -> None:
    empty = first.export()
    expect(first.apply(SHOP, "--dry-run"), 1, "create topic orders (2 partitions, group billing, group shipping)")
    must("a dry run changes nothing", first.export() == empty)
    expect(first.apply(SHOP), 0, "create binding events to mail by user.*")
    expect(first.apply(SHOP, "--dry-run"), 0, "No changes")
    must("the topic keeps nothing once its groups exist", first.keep_of("orders") == 0)
    for line in ("topic create orders", "user add shop", "amqp exchange declare events", "amqp bind events to mail by user.*"):
        until(f"the access log has {line}", lambda: f'"what":"{line}' in first.log.read_text())
    credentials = pika.PlainCredentials("mailer", PASSWORD)
    parameters = pika.ConnectionParameters(*first.amqp.split(":"), credentials=credentials, stack_timeout=60)
    with pika.BlockingConnection(parameters) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("events", "user.created", "hello", mandatory=True)
        channel.queue_bind(channel.queue_declare("", exclusive=True).method.queue, "events", "#")
        exported = first.export()
    must("no secret and no temporary queue is exported", "password" not in exported and "amq.gen" not in exported, exported)
    must("every argument keeps its value", SHOP["amqp"]["bindings"][2]["arguments"]
         in [each["arguments"] for each in json.loads(exported)["amqp"]["bindings"]], exported)
    expect(second.apply(exported.encode()), 0)
    must("export, apply and export give the same file", second.export() == exported, second.export())
    expect(second.apply(b"{}"), 0, "No changes", "topic orders", "queue mail", "user shop")
    for options in ((), ("--dry-run",), ("--from-rabbitmq",)):
        for blank in (b"", b" \r\n", b"\xef\xbb\xbf", "\n".encode("utf-16")):
            expect(second.apply(blank, *options), 1, "empty")
        expect(second.apply({"error": "not_authorized", "reason": "Login failed"}, *options), 1, "Login failed")
        for other in ({"message": "Unauthorized"}, [], None, "Not found."):
            expect(second.apply(other, *options), 1)
    must("an empty file deletes nothing", second.export() == exported)
    say("export, apply, export: the same file; a second apply changes nothing")


def changes(broker: Broker) -> None:
    before = broker.export()
    new = {"topic": "new"}
    (broker.work / "short.password").write_text("secret")
    for wrong, words in (({"topic": "orders", "partitions": 1}, "the next valid count is"),
                         ({"topic": "orders", "partitioner": "fnv1a"},
                          "`topics[1]`: topic orders exists, and this cannot be changed"),
                         ({"topic": "orders", "compact": True}, "--yes"),
                         ({"topic": "orders", "retain_age": "1d"}, "--yes"), ({"topic": "mail", "keep": "1m"}, "--yes"),
                         ({"topic": "orders", "retain_bytes": "1GB"}, "--yes"), ({"topic": "x", "replicas": 3}, "single node"),
                         ({"topic": "x", "keep": "2h", "retain_age": "1h"}, "`topics[1]`"),
                         ({"topic": "x", "min_in_sync": 2}, "`topics[1]`: a single node"),
                         ({"topic": "x", "partition": 2}, "`topics[1].partition` is not known"),
                         ({"topic": "x", "keep": "soon"}, "`topics[1].keep`"), (new, "`topics[1]` defines the same")):
        expect(broker.apply({"topics": [new, wrong]}), 1, words)
    lists: Any
    for lists, words in (({"groups": [{"topic": "absent", "group": "g"}]}, "`groups[0]`: there is no topic absent"),
                         ({"groups": [{"topic": "orders", "group": "g", "from": "latest"}]}, "--yes"),
                         ({"groups": [{"topic": "new", "group": "g", "lease": "0s"}]}, "`groups[0]`: The policy's lease"),
                         ({"groups": [{"topic": "orders", "group": "billing", "delay": "1h"}]}, "longest delay, 5m"),
                         ({"users": [{"user": "u", "password_file": "short.password"}]}, "`users[0].password_file` names"),
                         ({"amqp": {"queues": [{"name": "orders/billing"}]}}, "move it to `groups`"),
                         ({"users": [{"user": "u", "grant": ["fly"]}]}, "`users[0].grant[0]`"),
                         ({"users": [{"user": "u", "password": PASSWORD}]}, "password_file"),
                         ({"users": [{"user": "u", "password_file": "absent"}]}, "No such file"),
                         ({"amqp": {"queues": [{"name": "mail"}]}}, "inequivalent arg 'x-message-ttl'"),
                         ({"amqp": {"queues": [{"name": ""}]}}, "`amqp.queues[0].name` is empty"),
                         ({"amqp": {"bindings": [{"source": "events", "destination": "q"}]}}, "there is no queue q")):
        expect(broker.apply({"topics": [new], **lists}), 1, words)
    must("a file with one mistake changes nothing", broker.export() == before)
    edited = {"topics": [{"topic": "orders", "retain_age": "1d"}],
              "groups": [{"topic": "orders", "group": "billing", "attempts": 4}],
              "users": [{"user": "shop", "grant": ["publish orders", "consume orders/*"], "limits": {}}]}
    expect(broker.apply(edited, "--yes"), 0, "retain_age: 168h -> 24h", "attempts: 3 -> 4", "grant: remove look orders",
           "limits.connections: 5 -> default")
    expect(broker.apply(edited, "--dry-run"), 0, "No changes")
    say("mistakes are named by their path, and what can drop messages needs --yes")


def no_group_misses_messages(broker: Broker) -> None:
    def with_lease(lease: str) -> Any:
        return {"topics": [{"topic": "jobs"}],
                "groups": [{"topic": "jobs", "group": "early"}, {"topic": "jobs", "group": "late", "lease": lease}]}

    expect(broker.apply(with_lease("48h")), 1, "lacks group late", "delivery.lease-max")  # only the node knows that limit
    must("the topic keeps its messages meanwhile", broker.keep_of("jobs") > 0)
    broker.cli.call("publish", "jobs", lines=["first"])
    expect(broker.cli.try_call("consume", "jobs", "--group", "early", "--max", "1"), 0, "first")
    expect(broker.apply(with_lease("1h")), 0, "finish creating it")
    expect(broker.cli.try_call("consume", "jobs", "--group", "late", "--max", "1"), 0, "first")
    must("and then no longer", broker.keep_of("jobs") == 0)
    broker.cli.call("topic", "set", "jobs", "--keep", "1h")
    status, said = broker.apply({"topics": [{"topic": "jobs", "keep": 0}], "groups": [{"topic": "jobs", "group": "last"}]}, "-y")
    must("a new group comes before a shorter retention", status == 0 and said.startswith("create group jobs/last"), said)
    say("an apply that fails midway keeps the messages for the missing groups")


def saved_files(broker: Broker) -> None:
    text = broker.export()
    for saved in (text.encode("utf-8-sig"), text.replace("\n", "\r\n").encode(), text.encode("utf-16")):
        expect(broker.apply(saved, "--dry-run"), 0, "No changes")
    for wrong, words in ((b'{\n  // ours\n  "topics": []}', "line 2, column 3: JSON has no comments"),
                         (b'{"topics": [{"topic": "a"},\r\n]}', "line 2, column 1: JSON allows no trailing comma"),
                         (b"topics:\n  - topic: a", "not YAML"),
                         (b'{"topics": [', "ends early"), (text.encode("latin-1"), "save the file as UTF-8"),
                         (b'{"topics": [{"topic": "a", "topic": "b"}]}', "`topics[0].topic` is given twice"),
                         (b"[" * 100_000, "nested deeper"), (b" " * (17 << 20), "16.0 MiB")):
        expect(broker.apply(wrong), 1, words)
    say("files as editors save them are read, or the cause is named")


def repeated_requests(broker: Broker) -> None:
    expect(broker.cli.try_call("topic", "create", "orders"), 1, "exists")
    expect(broker.cli.try_call("topic", "create", "orders", "--if-not-exists"), 0, "partitions: 2 -> 1")
    for path, body, other, status in (("topics/twice", {"partitions": 2, "keep": "1h"}, {"partitions": 2}, 409),
                                      ("users/twice", {"grant": ["monitor *"]}, {"grant": ["administer"]}, 400)):
        answer = broker.put(path, body)
        must("a repeated PUT has the same answer", answer[0] == 200 and broker.put(path, body) == answer, answer)
        expect(broker.put(path, other), status)
    shorter = {"topics": [{"topic": "twice", "keep": "1m"}]}
    expect(broker.put("definitions?dry_run=true", shorter), 200, "keep: 1h -> 1m")
    expect(broker.put("definitions", shorter), 400, "confirm=apply")
    expect(broker.put("definitions?confirm=apply", shorter), 200, "keep: 1h -> 1m")
    must("the second time nothing changes", broker.put("definitions", shorter)[1]["changes"] == [])
    expect(broker.put("definitions", SHOP), 400, "`users[0].password_file` cannot be used in a request")
    must("HTTP exports the same", json.loads(programs.ask_http(broker.http, "/v1/definitions")[1]) == json.loads(broker.export()))
    say("--if-not-exists, and repeated requests")


def grants_apply(broker: Broker) -> None:
    token = broker.cli.objects("user", "add", "team", "--token", "--manage", "team.*")[0]["token"]
    owner = dict(broker.cli.environment)
    broker.cli.environment["WAYBILL_SECRET"] = token
    expect(broker.apply({"topics": [{"topic": "team.jobs"}]}), 0, "create topic team.jobs")
    expect(broker.apply({"topics": [{"topic": "other"}]}), 1, "may not manage other")
    broker.cli.environment = owner
    broker.cli.call("user", "set", "team", "--monitor", "*")
    broker.cli.environment = dict(owner, WAYBILL_SECRET=token)
    expect(broker.apply({"amqp": {"queues": [{"name": "team.queue"}]}}), 0, "create queue team.queue")
    expect(broker.apply({"amqp": {"exchanges": [{"name": "other", "type": "direct"}]}}), 1, "may not manage other")
    broker.cli.environment = owner
    say("each change needs the caller's grant")


def a_new_password_is_applied(broker: Broker) -> None:
    def works(password: str) -> bool:
        cli = programs.CommandLine(broker.binaries, broker.port)
        cli.environment.update(WAYBILL_USER="rotated", WAYBILL_SECRET=password)
        return cli.try_call("topic", "list")[0] == 0

    wanted = {"users": [{"user": "rotated", "password_file": "rotated.password"}]}
    (broker.work / "rotated.password").write_text(PASSWORD)
    expect(broker.apply(wanted), 0, "create user rotated")
    (broker.work / "rotated.password").write_text(PASSWORD + " staple")
    expect(broker.apply(wanted, "--dry-run"), 1, "password: change")
    must("a dry run keeps the password", works(PASSWORD))
    expect(broker.apply(wanted), 0, "password: change")
    must("only the new password works", works(PASSWORD + " staple") and not works(PASSWORD))
    say("a password follows its file")


def the_default_exchange_is_passed_over(broker: Broker) -> None:
    listed = {"queues": [{"name": "listed"}], "exchanges": [{"name": "", "type": "direct"}],
              "bindings": [{"source": "", "destination": "listed", "routing_key": "listed"}]}
    expect(broker.apply(listed, "--from-rabbitmq"), 0, "create queue listed")


def at_the_start(binaries: pathlib.Path, work: pathlib.Path) -> None:
    file = work / "start.json"
    file.write_text("")
    with Broker(binaries, work, "blank", f"--node.definitions={file}").running() as started:
        started.export()
    file.write_text('{"topics": [{"name": "orders"}]}')
    expect(programs.try_run(*Broker(binaries, work, "refused", f"--node.definitions={file}").node.command), 1, "`topics[0].name`")
    file.write_text(json.dumps(dict(SHOP, users=SHOP["users"][:1])))  # each node hashes each password
    with a_cluster(binaries, 3, f"--node.definitions={file}") as cluster:
        logs = [node.log for node in cluster.nodes.values()]
        until("three nodes create it all", lambda: all("nothing is missing" in log.read_text() for log in logs))
        cluster.call("apply", file, "--dry-run")
        cluster.call("group", "set", "orders", "billing", "--attempts", "9")
        cluster.call("group", "delete", "mail", "archive", "--yes")
        cluster.kill("1")
        cluster.start("1")
        until("a start creates what is missing", lambda: "archive" in cluster.try_call("group", "list", "mail")[1])
        until("and undoes nothing", lambda: "attempts: 9 -> 3" in cluster.try_call("apply", file, "--dry-run")[1],
              details=lambda: (cluster.try_call("apply", file, "--dry-run"), [log.read_text() for log in logs]))
    say("node.definitions creates only what is missing")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-definitions-") as directory:
        work = pathlib.Path(directory)
        (work / "shop.password").write_bytes(f"{PASSWORD}\r\n".encode("utf-8-sig"))
        with Broker(binaries, work, "first").running() as first, Broker(binaries, work, "second").running() as second:
            round_trip(first, second)
            changes(first)
            no_group_misses_messages(first)
            saved_files(first)
            repeated_requests(first)
            grants_apply(first)
            a_new_password_is_applied(first)
            the_default_exchange_is_passed_over(first)
        at_the_start(binaries, work)


if __name__ == "__main__":
    main()
