#!/usr/bin/python3
"""The management API and `apply --from-rabbitmq`, with Debian's rabbitmqadmin. `ALIKE` holds for RabbitMQ too.

Example: tests/amqp/gateway/management_test.py --bin build/release/apps
         tests/amqp/gateway/management_test.py --rabbitmq
"""
import base64
import contextlib
import http.client
import json
import pathlib
import sys
import tempfile
import urllib.parse
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import amqp_node, bodies_of, confirming, connect  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port, parse_bin, run, try_run  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402


class Broker:
    def __init__(self, address: str, port: int, work: pathlib.Path) -> None:
        self.address, self.port, self.work = address, port, work
        self.command = ["rabbitmqadmin", "--host", "127.0.0.1", "--port", str(port)]

    def admin(self, *words: object) -> str:
        return run(*self.command, *words)

    def ask(self, method: str, path: str, body: Any = None, login: str = "guest:guest", **headers: str) -> tuple[int, Any]:
        headers |= {"Authorization": "Basic " + base64.b64encode(login.encode()).decode(), "Content-Type": "application/json"}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, "/api/" + path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read() or "null")

    def expect(self, status: int, method: str, path: str, body: Any = None, **more: str) -> Any:
        found = self.ask(method, path, body, **more)
        must(f"{method} {path} answers {status}", found[0] == status, found)
        return found[1]

    def get(self, path: str) -> Any:
        return self.expect(200, "GET", path)

    def await_fields(self, path: str, **fields: Any) -> None:
        """RabbitMQ's numbers lag."""
        until(f"{path} has {fields}", lambda: fields.items() <= self.get(path).items(), details=lambda: self.get(path))


def frameworks_find_what_they_check(broker: Broker) -> None:
    version = broker.get("overview")["rabbitmq_version"]
    must("the version is 3.10 at least", [int(each) for each in version.split(".")] >= [3, 10], version)
    must("streams are enabled", {"name": "stream_queue", "state": "enabled"} in [
        {"name": each["name"], "state": each["state"]} for each in broker.get("feature-flags")])
    must("the node is alive", broker.get("aliveness-test/%2F") == {"status": "ok"})
    must("an unknown host is not", broker.expect(404, "GET", "aliveness-test/none")["error"] == "Object Not Found")
    must("rabbitmqadmin shows the overview", version in broker.admin("show", "overview"))


def rabbitmqadmin_declares_and_lists(broker: Broker) -> None:
    broker.admin("declare", "vhost", "name=shop")
    for words in (("exchange", "name=events", "type=topic"), ("queue", "name=mail:eu/1", "queue_type=quorum"),
                  ("queue", "name=jobs", 'arguments={"x-max-priority": 5}'),
                  ("binding", "source=events", "destination=jobs", "routing_key=user.#"),
                  ("policy", "name=cap", "pattern=^jobs", 'definition={"max-length": 4}', "apply-to=queues")):
        broker.admin("--vhost", "shop", "declare", *words)
    with connect(broker.address, vhost="shop") as shop:
        channel = confirming(shop)
        for body in "12345":
            channel.basic_publish("events", "user.new", body)
        channel.basic_qos(prefetch_count=1)
        channel.basic_consume("jobs", lambda *_: None)
        broker.await_fields("queues/shop/jobs", messages=4, messages_ready=3, messages_unacknowledged=1, consumers=1,
                            type="classic", arguments={"x-max-priority": 5}, policy="cap",
                            effective_policy_definition={"max-length": 4})
        broker.expect(400, "DELETE", "queues/shop/jobs?if-unused=true")
    must("publishes are counted", broker.get("queues/shop/jobs")["message_stats"]["publish"] == 5)

    def listed(*words: str) -> list[str]:
        return broker.admin("--vhost", "shop", "--format", "tsv", "--quiet", "list", *words).splitlines()

    found = listed("queues", "name", "type", "--sort", "name", "--sort-reverse")
    must("the queues are listed", found == ["mail:eu/1\tquorum", "jobs\tclassic"], found)
    must("the exchanges are", {"events\ttopic", "\tdirect", "amq.fanout\tfanout"} <= set(listed("exchanges")))
    must("the bindings are", sorted(listed("bindings")) == ["\tjobs\tjobs", "\tmail:eu/1\tmail:eu/1", "events\tjobs\tuser.#"])
    must("the policies are", listed("policies", "vhost", "name", "apply-to") == ["shop\tcap\tqueues"])
    must("the hosts are", sorted(listed("vhosts", "name")) == ["/", "shop"])
    page = broker.get("queues/shop?page=1&page_size=5&use_regex=true&name=%5Ej.b&columns=name")
    must("a page has the matching queues",
         (page["items"], page["total_count"], page["page_count"]) == ([{"name": "jobs"}], 2, 1), page)


def declarations_have_their_statuses(broker: Broker) -> None:
    broker.expect(201, "PUT", "queues/shop/plain", {"durable": True})
    broker.expect(204, "PUT", "queues/shop/plain", {"durable": "true", "arguments": []})
    reason = broker.expect(400, "PUT", "queues/shop/plain", {"durable": True, "arguments": {"x-max-length": 1}})["reason"]
    must("a difference is named", "inequivalent arg 'x-max-length'" in reason, reason)
    broker.expect(201, "PUT", "queues/shop/bare", {})
    must("a queue is not durable by default", broker.get("queues/shop/bare")["durable"] is False)
    broker.expect(204, "DELETE", "queues/shop/bare")
    broker.expect(400, "PUT", "exchanges/shop/odd", {"type": "odd"})
    broker.expect(400, "PUT", "policies/shop/odd", {"pattern": ".", "definition": {"odd": 1}})
    broker.expect(404, "PUT", "queues/none/plain", {})
    broker.expect(400, "GET", "queues?page=0")
    must("a page beyond the end is named", broker.expect(400, "GET", "queues?page=99")["error"] == "page_out_of_range")
    bindings = "bindings/shop/e/amq.headers/q/plain"
    for color in "red", "blue":
        broker.expect(201, "POST", bindings, {"routing_key": "user.#", "arguments": {"x-match": "all", "color": color}})
    keys = {each["arguments"]["color"]: each["properties_key"] for each in broker.get(bindings)}
    broker.admin("--vhost", "shop", "delete", "binding", "source=amq.headers", "destination=plain", "destination_type=queue",
                 "properties_key=" + keys["red"])
    must("the other binding stays",
         [each["arguments"].get("color") for each in broker.get("queues/shop/plain/bindings")] == [None, "blue"])
    broker.expect(400, "DELETE", "queues/shop/jobs?if-empty=true")
    broker.admin("--vhost", "shop", "purge", "queue", "name=jobs")
    broker.await_fields("queues/shop/jobs", messages=0)
    broker.admin("--vhost", "shop", "delete", "queue", "name=plain")
    broker.expect(404, "DELETE", "queues/shop/plain")


def an_export_restores_a_host(broker: Broker) -> None:
    def exported(*words: str) -> Any:
        broker.admin(*words, "export", broker.work / "export.json")
        found = json.loads((broker.work / "export.json").read_text())
        return {kind: sorted(found[kind], key=str) for kind in ("policies", "exchanges", "queues", "bindings")}

    before = exported()
    must("the export has the exchange", before["exchanges"] == [
        {"name": "events", "vhost": "shop", "type": "topic", "durable": True, "auto_delete": False, "internal": False,
         "arguments": {}}], before)
    broker.admin("delete", "vhost", "name=shop")
    broker.expect(404, "GET", "queues/shop")
    broker.admin("import", broker.work / "export.json")
    must("all is back", exported() == before)
    shop = exported("--vhost", "shop")
    broker.admin("declare", "vhost", "name=copy")
    broker.admin("--vhost", "copy", "import", broker.work / "export.json")
    must("one host is copied", exported("--vhost", "copy")["bindings"] == shop["bindings"] != [])


def nodes_and_health_checks_answer(broker: Broker) -> None:
    node = until("the node has its metrics", lambda: [each for each in broker.get("nodes") if each.get("disk_free")])[0]
    must("it is well", node["running"] and [node["mem_alarm"], node["disk_free_alarm"], node["partitions"]] == [False, False, []]
         and node["mem_limit"] > 0 and node["disk_free"] > node["disk_free_limit"], node)
    must("it is found by its name", broker.get(f"nodes/{node['name']}")["name"] == broker.get("overview")["node"])
    for check in ("alarms", "local-alarms", "virtual-hosts", "node-is-quorum-critical", "protocol-listener/amqp",
                  "protocol-listener/AMQP", "protocol-listener/management",
                  "port-listener/" + broker.address.rpartition(":")[2], "certificate-expiration/1/months"):
        must(f"{check} passes", broker.get(f"health/checks/{check}")["status"] == "ok")
    for check in "port-listener/1", "protocol-listener/mqtt":
        must(f"{check} fails", broker.expect(503, "GET", f"health/checks/{check}")["status"] == "failed")


def connections_and_channels_are_listed_and_closed(broker: Broker) -> None:
    connection = connect(broker.address, client_properties={"connection_name": "billing"})
    channel = confirming(connection)
    channel.queue_declare("watched", durable=True)
    for body in "123":
        channel.basic_publish("", "watched", body)
    channel.basic_qos(prefetch_count=2)
    channel.basic_consume("watched", lambda *_: None)
    row, = until("it is listed", lambda: [row for row in broker.get("connections") if row.get("user_provided_name") == "billing"])
    link = "connections/" + urllib.parse.quote(row["name"])
    broker.await_fields(link, state="running", vhost="/", channels=1, peer_host="127.0.0.1", ssl=False, protocol="AMQP 0-9-1")
    must("it has traffic", until("that is counted", lambda: broker.get(link).get("recv_oct")) > 100)
    listed, = until("so is its channel", lambda: broker.get(f"{link}/channels"))
    broker.await_fields("channels/" + urllib.parse.quote(listed["name"]), number=1, consumer_count=1, prefetch_count=2,
                        messages_unacknowledged=2, confirm=True, transactional=False)
    must("rabbitmqadmin lists both",
         all(row["name"] in broker.admin("list", each, "name") for each in ("connections", "channels")))
    broker.expect(204, "DELETE", link, **{"X-Reason": "maintenance"})
    try:
        connection.sleep(30)
        must("the connection is closed", False)
    except pika.exceptions.ConnectionClosedByBroker as closed:
        must("the client learns why", (closed.reply_code, closed.reply_text) == (320, "CONNECTION_FORCED - maintenance"), closed)
    broker.expect(204, "DELETE", "queues/%2F/watched")


ALIKE = (frameworks_find_what_they_check, nodes_and_health_checks_answer, connections_and_channels_are_listed_and_closed,
         rabbitmqadmin_declares_and_lists, declarations_have_their_statuses,
         an_export_restores_a_host)


def apply_lists_what_it_cannot_take(node: Node, broker: Broker) -> None:
    file = broker.work / "rabbitmq.json"
    lists: dict[str, Any] = {
        "users": [{"name": "anna", "password_hash": "x"}],
        "permissions": [{"user": "anna", "configure": ".*", "write": ".*", "read": ".*"}],
        "parameters": [{"component": "operator_policy", "name": "cap", "value": {}}],
        "policies": [{"name": "linked", "pattern": "^far", "priority": 1, "definition": {"federation-upstream-set": "all"}},
                     {"name": "short", "pattern": "", "definition": {"max-length": 1}}],
        "exchanges": [{"name": "dice", "type": "x-random"}],
        "queues": [{"name": "far", "durable": True}, {"name": "amq.gen-1"}],
        "bindings": [{"source": source, "destination": "far"} for source in ("dice", "amq.rabbitmq.event", "amq.fanout")]}
    definitions = {"rabbit_version": "3.10.8", **lists}
    file.write_text(json.dumps(definitions))
    must("a plain apply names the option", "--from-rabbitmq" in node.waybill.try_call("apply", file)[1])
    must("an import is refused", "federation-upstream-set" in broker.expect(400, "POST", "definitions", definitions)["reason"])
    broker.expect(404, "GET", "queues/%2F/far")
    said = node.waybill.call("apply", "--from-rabbitmq", file, "--vhost", "old")
    must("the grant is spelled out", "waybill user set anna --manage 'waybill.vhost.old.*'" in said, said)
    again, = node.waybill.objects("apply", "--from-rabbitmq", file, "--vhost", "old")
    must("the rest is listed", not again["changes"] and [each["kind"] for each in again["skipped"]] == [
        "policy key", "exchange", "queue", "binding", "binding", "user", "permission", "parameter"], again)
    with connect(node.amqp, vhost="old") as old:
        channel = confirming(old)
        for body in "12":
            channel.basic_publish("amq.fanout", "", body)
        must("a policy that has lost its keys still keeps the lower one away", bodies_of(channel, "far") == ["1", "2"])
    broker.expect(404, "POST", "definitions/none", {"queues": [{"name": "far"}]})
    for wrong in {"queues": {}}, {"queues": [1]}, {"queues": [{"name": 1}]}, {"vhosts": [{}]}, [], {"topics": []}:
        broker.expect(400, "POST", "definitions", wrong)


def unknown_counts_are_left_out(node: Node, broker: Broker) -> None:
    with connect(node.amqp) as connection:
        connection.channel().queue_declare("mine", exclusive=True)
        row = broker.get("queues/%2F/mine")
        must("a queue in memory has no count", row["exclusive"] and "messages" not in row, row)
    broker.expect(201, "PUT", "queues/%2F/counted", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
    must("a queue has no delivery limit", broker.get("queues/%2F/counted")["delivery_limit"] == "unlimited")
    broker.expect(201, "PUT", "policies/%2F/limit", {"pattern": "^counted", "definition": {"delivery-limit": 100_000}})
    must("until a policy gives one", broker.get("queues/%2F/counted")["delivery_limit"] == 100_000)


def names_are_found_in_any_case(_: Node, broker: Broker) -> None:
    broker.expect(201, "PUT", "queues/%2F/Scans%20(a)", {"durable": True})
    for query in "name=sCANS%20(A", "name=%5Escans.*%24&use_regex=true":
        found = [each["name"] for each in broker.get(f"queues/%2F?page=1&{query}")["items"]]
        must(f"{query} finds the queue", found == ["Scans (a)"], found)


def a_host_keeps_its_default_queue_type(node: Node, broker: Broker) -> None:
    def types() -> dict[str, str]:
        return {each["name"]: each["type"] for each in broker.get("queues/typed")}

    broker.expect(201, "PUT", "vhosts/typed")
    broker.expect(201, "PUT", "queues/typed/earlier", {"durable": True})
    file = {"vhosts": [{"name": "typed", "metadata": {"default_queue_type": "quorum"}}],
            "policies": [{"vhost": "typed", "name": "p", "pattern": "", "apply-to": "quorum_queues",
                          "definition": {"max-length": 9}}],
            "queues": [{"vhost": "typed", "name": "named", "durable": True, "arguments": {"x-queue-type": "quorum"}},
                       {"vhost": "typed", "name": "unnamed", "durable": True},
                       {"vhost": "typed", "name": "plain", "durable": True, "type": "classic"}]}
    for _ in range(2):
        broker.expect(204, "POST", "definitions", file)
    broker.expect(204, "PUT", "vhosts/typed")
    with connect(node.amqp, vhost="typed") as connection:
        for queue in "earlier", "named", "unnamed", "plain", "new":
            connection.channel().queue_declare(queue, durable=True)
        connection.channel().queue_declare("transient")
    expected = dict.fromkeys(("named", "unnamed", "new"), "quorum") | dict.fromkeys(("earlier", "plain", "transient"), "classic")
    must("durable queues without a type get it", types() == expected, types())
    must("and the policies for that type", broker.get("queues/typed/new")["policy"] == "p")
    exports: list[tuple[str, list[str]]] = [(json.dumps(broker.get("definitions")), ["--from-rabbitmq"]),
                                            (node.waybill.call("definitions", "export"), [])]
    for export, flags in exports:
        broker.expect(204, "DELETE", "vhosts/typed")
        (broker.work / "typed.json").write_text(export)
        node.waybill.call("apply", *flags, broker.work / "typed.json")
        must("an export keeps the types", types() == expected, types())
        must("and the default", broker.get("vhosts/typed")["default_queue_type"] == "quorum")
    broker.expect(400, "PUT", "vhosts/typed", {"default_queue_type": "lazy"})
    broker.expect(204, "DELETE", "vhosts/typed")
    for kind in "quorum", "classic":
        broker.expect(204, "PUT", "vhosts/%2F", {"default_queue_type": kind})
        broker.expect(201, "PUT", f"queues/%2F/{kind}", {"durable": True})
        must("the host / has one too", broker.get(f"queues/%2F/{kind}")["type"] == kind)


def grants_apply(node: Node, broker: Broker) -> None:
    broker.expect(403, "DELETE", "queues/shop/jobs", Origin="http://elsewhere.example")
    node.waybill.call("user", "add", "root", "--administer", "--local")
    token = node.waybill.objects("user", "add", "clerk", "--token", "--monitor", "waybill.vhost.shop.jobs")[0]["token"]
    login = f"clerk:{token}"
    must("a list has what is granted", broker.expect(200, "GET", "queues?columns=vhost,name,messages", login=login) == [
        {"vhost": "shop", "name": "jobs", "messages": 0}])
    for method, path in ("DELETE", "queues/shop/jobs"), ("DELETE", "queues/shop/jobs/contents"), ("GET", "definitions/shop"), \
            ("PUT", "queues/shop/new"), ("DELETE", "policies/shop/cap"), ("PUT", "vhosts/new"):
        broker.expect(401, method, path, login=login)
    status, said = try_run(*broker.command, "--username", "clerk", "--password", "wrong", "list", "queues")
    must("a wrong password is refused", status == 1 and "Access refused" in said, said)


def run_alike(broker: Broker) -> None:
    for scene in ALIKE:
        scene(broker)
        say(scene.__name__.replace("_", " "))


def main() -> None:
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        work = pathlib.Path(folder)
        if sys.argv[1:] == ["--rabbitmq"]:
            with a_rabbitmq(work, management_port=port) as address:
                return run_alike(Broker(address, port, work))
        binaries, listen = parse_bin(__doc__), f"--http.listen=127.0.0.1:{port}"
        with amqp_node(binaries, work, listen) as node:
            run_alike(Broker(node.amqp, port, work))
        with amqp_node(binaries, work, listen, "--http.access=read-only") as node:
            Broker(node.amqp, port, work).expect(401, "DELETE", "queues/shop/jobs")
        with amqp_node(binaries, work, listen) as node:
            for scene in (apply_lists_what_it_cannot_take, unknown_counts_are_left_out, names_are_found_in_any_case,
                          a_host_keeps_its_default_queue_type, grants_apply):
                scene(node, Broker(node.amqp, port, work))
                say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
