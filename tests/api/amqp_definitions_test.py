#!/usr/bin/python3
"""What commands and HTTP requests declare is what AMQP clients meet, and deleting it never drops messages unasked."""
import functools
import json
import tempfile
import threading
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pika  # type: ignore[import]

from commands import same
from commands_test import Noting
from nodes import Served, a_node, parse_bin
from support.checks import must, say, until
from support.programs import free_port

QUEUE = "mail/wel come"
QUEUE_LINK = "/v1/amqp/queues/" + urllib.parse.quote(QUEUE, safe="")
SHOP = {"vhost": "shop"}


def amqp(s: Served, *words: str) -> list[Any]:
    return list(s.waybill.objects("amqp", *words, "--vhost", "shop"))


def fails(s: Served, status: int, text: str, *words: str) -> None:
    found, said = s.waybill.try_call("amqp", *words, "--vhost", "shop")
    must(f"amqp {' '.join(words)} fails with `{text}`", found == status and text in said, (found, said))


def length_of(channel: Any, queue: str = QUEUE) -> int:
    return int(channel.queue_declare(queue, passive=True).method.message_count)


def dead_letters_of(s: Served, queue: str) -> int:
    """From the leader: /v1/dead-letters may show an earlier state."""
    return len(s.waybill.objects("dlq", "list", queue, "--vhost", "shop", "--group", "queue"))


def fill(channel: Any, *queues: str) -> None:
    for queue in queues:
        channel.queue_declare(queue)
        for body in "abcde":
            channel.basic_publish("", queue, body)


def policy_of(name: str, pattern: str, priority: int, definition: dict[str, Any]) -> dict[str, Any]:
    return SHOP | {"name": name, "pattern": pattern, "priority": priority, "definition": definition}


def apply(s: Served, **definitions: list[dict[str, Any]]) -> tuple[int, str]:
    """Imports them in RabbitMQ's format, without --yes."""
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump(definitions, file)
        file.flush()
        return s.waybill.try_call("apply", "--from-rabbitmq", file.name)


def declarations_match_those_of_clients(s: Served, channel: Any) -> None:
    arguments = {"x-max-priority": 5, "x-single-active-consumer": True}
    same("the first one creates", amqp(s, "declare", "queue", QUEUE, "--arguments", json.dumps(arguments))[0]["created"], True)
    same("the second does not", s.api.call("PUT", QUEUE_LINK, SHOP, {"arguments": arguments})["created"], False)
    channel.queue_declare(QUEUE, durable=True, arguments=arguments)
    s.api.call("PUT", "/v1/amqp/exchanges/events", body=SHOP | {"type": "headers", "transient": True})
    channel.exchange_declare("events", "headers")
    fails(s, 1, "inequivalent arg", "declare", "queue", QUEUE)
    fails(s, 2, "must be a JSON object", "declare", "queue", "other", "--arguments", "[1]")
    s.api.refused(400, "bad_argument", "PUT", "/v1/amqp/queues/other", SHOP, {"arguments": "x-max-length=1"})
    s.api.refused(404, "not_found", "PUT", "/v1/amqp/queues/other", {"vhost": "shpo"})
    same("the host / has none of it", s.api.items("/v1/amqp/queues", vhost="/"), [])


def bindings_route_until_they_are_deleted(s: Served, channel: Any) -> None:
    def publish() -> None:
        channel.basic_publish("events", "k", "text", pika.BasicProperties(headers={"tenant": 7}))

    s.waybill.call("topic", "create", "waybill.vhost.shop.orders", "--partitions", "2")
    channel.queue_bind(QUEUE, "events", "", {"x-match": "all", "tenant": 7})  # pika sends 32 bits, the command 64
    amqp(s, "bind", "events", "orders", "--destination-type", "topic")
    publish()
    same("the queue has it", length_of(channel), 1)
    same("and the topic", len(s.waybill.objects("export", "waybill.vhost.shop.orders")), 1)
    same("both are listed", [(each["destination"], each["destination_type"], each["arguments"]) for each in amqp(s, "bindings")],
         [(QUEUE, "queue", {"tenant": 7, "x-match": "all"}), ("orders", "topic", {})])
    same("a list can select", len(s.api.items("/v1/amqp/bindings", destination="orders")), 1)
    queries: dict[str, dict[str, Any]] = {"exchanges": {}, "queues": {"counts": True}}
    for kind, query in queries.items():
        same(f"the host's {kind} are those of the whole list", amqp(s, kind),
             [each for each in s.api.items(f"/v1/amqp/{kind}", **query) if each["vhost"] == "shop"])
    fails(s, 1, "in use", "delete", "exchange", "events", "--if-unused")
    fails(s, 1, "there is no binding", "unbind", "events", QUEUE)
    for each in amqp(s, "bindings"):
        s.api.call("POST", "/v1/amqp/unbind", body=each)
    publish()
    same("nothing is routed any more", length_of(channel), 1)
    same("and that is counted", [each["unroutable"] for each in amqp(s, "exchanges") if each["name"] == "events"], [1])


def a_policy_is_set_over_http(s: Served, channel: Any) -> None:
    policy = {"pattern": "^mail", "priority": -3, "definition": {"max-length": 2}}
    s.api.refused(400, "bad_argument", "PUT", "/v1/amqp/policies/short", SHOP, policy)
    same("it applies", s.api.call("PUT", "/v1/amqp/policies/short", SHOP, policy | {"confirm": "short"})["matches"], 1)
    [listed] = s.api.items("/v1/amqp/policies")
    same("it is listed as it was given", {name: listed[name] for name in policy}, policy)
    same("also by the command", amqp(s, "policy", "list"), [listed])
    for body in "abc":
        channel.basic_publish("", QUEUE, body)
    same("the limit holds", length_of(channel), 2)
    until("what has overflowed is removed", lambda: dead_letters_of(s, QUEUE) == 0)
    s.api.call("DELETE", "/v1/amqp/policies/short", SHOP)
    s.api.refused(404, "not_found", "DELETE", "/v1/amqp/policies/short", SHOP)
    for pattern, text in ("(", "not a valid regular expression"), ("a" * 1025, "1,024 bytes"):
        fails(s, 1, text, "policy", "set", "odd", pattern, '{"max-length": 1}')


def only_one_of_simultaneous_new_policies_is_stored(s: Served, _: Any) -> None:
    writers = 8
    start = threading.Barrier(writers)

    def create(name: str, priority: int) -> int:
        start.wait()
        policy = {"pattern": "^none$", "priority": priority, "definition": {"delivery-limit": 9}}
        return s.api.ask("PUT", f"/v1/amqp/policies/{name}", SHOP | {"if_new": True}, policy).status

    with ThreadPoolExecutor(writers) as pool:
        for name in (f"contested-{each}" for each in range(5)):
            statuses = list(pool.map(functools.partial(create, name), range(writers)))
            same("one is accepted, and the others are refused", sorted(statuses), [200] + [400] * (writers - 1))
            stored = [each["priority"] for each in s.api.items("/v1/amqp/policies") if each["policy"] == name]
            same("the accepted one is stored", stored, [statuses.index(200)])
            s.api.call("DELETE", f"/v1/amqp/policies/{name}", SHOP)


def no_step_of_an_import_drops_messages(s: Served, channel: Any) -> None:
    def imports(*policies: dict[str, Any]) -> None:
        status, said = apply(s, policies=list(policies))
        must("it needs no confirmation", status == 0, said)
        same("the queues have their messages", [length_of(channel, each) for each in ("in.a", "in.b")], [5, 5])

    roomy = {"max-length": 100}
    fill(channel, "in.a", "in.b")
    both = [policy_of("all", "^in", 0, {"max-length": 1}), policy_of("first", "^in", 9, roomy)]
    same("the lower one comes first in the file", s.api.unchecked("POST", "/api/definitions", {"policies": both}).status, 204)
    imports()
    imports(policy_of("first", "^in.a", 9, roomy), policy_of("second", "^in.b", 5, roomy))
    status, said = apply(s, policies=[policy_of("first", "^in.b", 9, roomy), policy_of("second", "^in.a", 5, roomy)])
    must("an exchange of patterns has no safe order", status == 1 and "queue 'in.b'" in said, said)
    imports()
    status, said = apply(s, policies=[policy_of("first", "^other", 9, {"ha-mode": "all"})])
    must("uncovering a lower limit needs a confirmation", status == 1 and "--yes" in said, said)
    imports()


def a_new_alternate_exchange_is_bound_before_it_is_used(s: Served, channel: Any) -> None:
    def switch_to(name: str, *more: dict[str, Any]) -> tuple[int, str]:
        plain = SHOP | {"name": name, "durable": True, "auto_delete": False, "arguments": {}}
        return apply(s, policies=[policy_of("switch", "^switched$", 0, {"alternate-exchange": name}), *more],
                     exchanges=[plain | {"type": "fanout", "internal": False}], queues=[plain],
                     bindings=[SHOP | {"source": name, "destination": name, "destination_type": "queue",
                                       "routing_key": "", "arguments": {}}])

    channel.exchange_declare("switched")
    status, said = switch_to("spare.old")
    must("a first policy precedes the queues", status == 0 and said.index("policy") < said.index("binding"), said)
    status, said = switch_to("spare.new")
    must("a rerouting one follows the bindings", status == 0 and said.index("binding") < said.index("policy"), said)
    channel.basic_publish("switched", "", "a")
    same("the new exchange has the message", length_of(channel, "spare.new"), 1)
    amqp(s, "policy", "set", "tight", "^tight$", '{"max-length": 1}')
    status, said = switch_to("tight", policy_of("tight", "^tight$", 0, {"ha-mode": "all"}))
    must("no new queue waits under a limit that is to go", status == 1 and "a policy of its own" in said, said)


def an_import_binds_nothing_that_would_drop_messages(s: Served, channel: Any) -> None:
    """The exchange `switched` has its alternate from the policy `switch`."""
    def binding(source: str, destination: str, kind: str = "exchange") -> dict[str, Any]:
        return SHOP | {"source": source, "destination": destination, "destination_type": kind, "routing_key": "",
                       "arguments": {}}

    for name in "hop1", "hop3", "hop4", "late":
        channel.exchange_declare(name)
    channel.exchange_declare("hop2", arguments={"alternate-exchange": "hop3"})
    status, said = apply(s, bindings=[binding("switched", "hop1"), binding("hop1", "hop2"), binding("hop3", "hop4"),
                                      binding("hop4", "spare.old", "queue")])
    places = [said.index(each) for each in ("spare.old", "hop3", "hop2", "switched")]
    must("bindings are made downstream first", status == 0 and places == sorted(places), said)
    to_old = {"alternate-exchange": "spare.old"}
    status, said = apply(s, policies=[policy_of("switch", "^(switched|late)$", 0, to_old)], bindings=[binding("hop1", "late")])
    must("none leads to an exchange that waits for its alternate", status == 1 and "exchange 'late'" in said, said)
    amqp(s, "policy", "set", "letters", "^spare.new$", '{"dead-letter-exchange": "hop1"}')
    status, said = apply(s, policies=[policy_of("letters", "^spare.new$", 0, {"dead-letter-exchange": "late"})],
                         bindings=[binding("late", "spare.old", "queue")])
    must("a new dead-letter exchange is bound first", status == 0 and said.index("binding") < said.index("policy"), said)
    status, said = apply(s, policies=[policy_of("above", "^switched$", 9, {"ha-mode": "all"})])
    must("taking an alternate away needs a confirmation", status == 1 and "--yes" in said, said)
    s.api.refused(400, "bad_argument", "DELETE", "/v1/amqp/policies/switch", SHOP)


def a_policy_drops_messages_only_after_a_confirmation(s: Served, channel: Any) -> None:
    """`second` keeps the limit of `all` from the queue in.b."""
    def setting(definition: dict[str, Any], pattern: str = "^in.b") -> list[str]:
        return ["policy", "set", "second", pattern, json.dumps(definition), "--priority", "5"]

    refusing = {"max-length": 1, "overflow": "reject-publish"}
    amqp(s, *setting(refusing | {"dead-letter-exchange": "events"}))
    for words in (setting(refusing), setting({"max-length": 1, "dead-letter-exchange": "events"}),
                  setting(refusing | {"expires": 1, "dead-letter-exchange": "events"})):
        fails(s, 2, "can drop messages of the queue 'in.b'", *words)
    amqp(s, *setting(refusing), "--yes")
    for words in setting(refusing, "^other"), ["policy", "delete", "second"]:
        fails(s, 2, "can drop messages of the queue 'in.b'", *words)
    s.api.refused(400, "bad_argument", "DELETE", "/v1/amqp/policies/second", SHOP)
    same("nothing is dropped so far", length_of(channel, "in.b"), 5)
    s.api.call("DELETE", "/v1/amqp/policies/second", SHOP | {"confirm": "second"})
    amqp(s, "policy", "delete", "first", "--yes")
    until("the lower limit holds", lambda: [length_of(channel, each) for each in ("in.a", "in.b")] == [1, 1])
    until("what has overflowed is removed", lambda: dead_letters_of(s, "in.a") == 0)
    until("but not what is owed to the earlier exchange", lambda: "amqp-letters-waiting" in s.waybill.try_call("alarms")[1])
    same("those letters stay", dead_letters_of(s, "in.b"), 4)


def a_queue_takes_over_a_topic_only_without_limits(s: Served, channel: Any) -> None:
    s.waybill.call("topic", "create", "waybill.vhost.shop.mine")
    s.waybill.call("group", "set", "waybill.vhost.shop.mine", "queue")
    queue = SHOP | {"name": "mine", "durable": True, "auto_delete": False, "arguments": {}}
    for status, said in (apply(s, queues=[queue | {"arguments": {"x-max-length": 2}}]),
                         apply(s, queues=[queue], policies=[policy_of("mine", "^mine", 0, {"expires": 1000})])):
        must("a limit needs a confirmation", status == 1 and "can drop messages: create queue mine" in said, said)
    same("a queue without one needs none", apply(s, queues=[queue])[0], 0)


def messages_go_only_after_a_confirmation(s: Served, channel: Any) -> None:
    fails(s, 2, "--yes", "delete", "queue", QUEUE)
    fails(s, 1, "not empty", "delete", "queue", QUEUE, "--if-empty")
    for link in f"{QUEUE_LINK}?vhost=shop", "/v1/amqp/vhosts/shop", "/v1/amqp/vhosts/shop?if_empty":
        s.api.refused(400, "bad_argument", "DELETE", link)
    tags = [channel.basic_get(QUEUE)[0].delivery_tag for _ in range(2)]
    fails(s, 1, "not empty", "delete", "queue", QUEUE, "--if-empty")
    channel.basic_nack(tags[-1], multiple=True, requeue=False)
    until("they are dead letters", lambda: [each for each in s.api.items("/v1/dead-letters") if each["dead"] == 2])
    fails(s, 1, "not empty", "delete", "queue", QUEUE, "--if-empty")
    s.api.call("DELETE", QUEUE_LINK, SHOP | {"confirm": QUEUE})
    fails(s, 1, "there is no queue", "delete", "queue", QUEUE, "--yes")


def a_user_manages_only_its_host(s: Served, channel: Any) -> None:
    s.api.call("PUT", "/v1/amqp/queues/secret")
    grants = ["manage waybill.vhost.shop.*", "publish waybill.vhost.shop.*"]
    seller = s.api.with_token(s.api.call("PUT", "/v1/users/seller", body={"grant": grants, "token": True})["token"])
    same("it sees its host", [each["vhost"] for each in seller.items("/v1/amqp/vhosts")], ["shop"])
    same("the owner sees both", [each["vhost"] for each in s.api.items("/v1/amqp/vhosts")], ["/", "shop"])
    seller.call("PUT", "/v1/amqp/queues/own", SHOP)
    same("and its queues", [each["name"] for each in seller.items("/v1/amqp/queues", **SHOP)], ["in.a", "in.b", "mine", "own"])
    binding = {"source": "events", "destination": "orders", "destination_type": "topic"}
    seller.call("POST", "/v1/amqp/bind", SHOP, binding)
    seller.call("POST", "/v1/amqp/unbind", SHOP, binding)
    s.api.call("POST", "/v1/amqp/bind", SHOP, binding)
    s.api.refused(400, "bad_argument", "DELETE", "/v1/amqp/exchanges/events", SHOP)
    s.api.call("DELETE", "/v1/amqp/exchanges/events", SHOP | {"confirm": "events"})
    same("its bindings go with an exchange", seller.items("/v1/amqp/bindings"), [])
    seller.refused(404, "not_found", "DELETE", "/v1/amqp/queues/secret", {"confirm": "secret"})
    seller.refused(403, "not_allowed", "GET", "/v1/amqp/queues")
    seller.refused(403, "not_allowed", "PUT", "/v1/amqp/policies/all", body={"pattern": "", "definition": {"max-length": 0}})
    seller.refused(403, "not_allowed", "DELETE", "/v1/amqp/vhosts/shop", {"confirm": "shop"})


def a_queue_explains_its_settings(s: Served, channel: Any) -> None:
    name = "report: daily"
    channel.queue_declare(name, durable=True, arguments={"x-max-length": 5, "x-message-ttl": 900_000})
    channel.queue_bind(name, "amq.topic", "report.#")
    for policy, pattern, priority in (("b-wins", "^report", 90), ("c-ties", "daily$", 90), ("a-low", "re", 80), ("d", "^x", 99)):
        s.api.call("PUT", f"/v1/amqp/policies/{policy}", SHOP | {"confirm": policy},
                   {"pattern": pattern, "priority": priority, "definition": {"max-length": 9, "message-ttl": 600_000}})
    found = s.api.get("/v1/amqp/queues/" + urllib.parse.quote(name, safe=""), **SHOP)
    same("the command agrees", amqp(s, "describe", name), [found])
    same("the node's policy comes first", [found["policy"], *(each["policy"] for each in found["policies"])],
         ["b-wins", "b-wins", "c-ties", "a-low"])
    same("the smaller limit holds", {each["name"]: (each["value"], each["source"]) for each in found["settings"]},
         {"x-max-length": ("5", "argument"), "x-message-ttl": ("600000", "policy")})
    same("it has its binding", [(each["source"], each["routing_key"]) for each in found["bindings"]], [("amq.topic", "report.#")])
    channel.basic_publish("amq.topic", "report.sales", b"1")
    for counts, wanted in ((False, None), (True, {"ready": 1, "unacked": 0, "consumers": 0, "dead": 0})):
        rows = s.api.items("/v1/amqp/queues", counts=counts, **SHOP)
        same("the list has counts on request", [each.get("counts") for each in rows if each["name"] == name], [wanted])
    fails(s, 1, "there is no queue", "describe", "report")


def main() -> None:
    port = free_port()
    with a_node(parse_bin(__doc__), f"--amqp.listen=127.0.0.1:{port}", "--amqp.keep-expired=true") as s:
        s.api.description = Noting(s.api.description.whole)
        s.api.call("PUT", "/v1/amqp/vhosts/shop")
        connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, "shop"))
        channel = connection.channel()
        channel.confirm_delivery()
        for test in (declarations_match_those_of_clients, bindings_route_until_they_are_deleted, a_policy_is_set_over_http,
                     only_one_of_simultaneous_new_policies_is_stored,
                     no_step_of_an_import_drops_messages, a_policy_drops_messages_only_after_a_confirmation,
                     a_queue_takes_over_a_topic_only_without_limits,
                     messages_go_only_after_a_confirmation, a_user_manages_only_its_host,
                     a_new_alternate_exchange_is_bound_before_it_is_used,
                     an_import_binds_nothing_that_would_drop_messages, a_queue_explains_its_settings):
            test(s, channel)
            say(f"ok: {test.__name__}")
    described = {each["operationId"] for path in s.api.description.whole["paths"].values() for each in path.values()
                 if each["tags"] == ["amqp"]}
    must("every operation was called", described and described <= Noting.called, described - Noting.called)


if __name__ == "__main__":
    main()
