#!/usr/bin/python3
"""The lists of connections and consumers on one node, for each protocol and for users with few grants.

Example: tests/api/clients_test.py --bin build/release/apps
"""
import concurrent.futures
import pathlib
import subprocess
from typing import Any

import pika  # type: ignore[import]

from nodes import Api, Served, a_node, parse_bin
from support.checks import must, say, until
from support.programs import free_port

AMQP_PORT = free_port()
TAKE = "/v1/topics/orders/groups/billing/take"


def consumers(api: Api, **query: Any) -> dict[str, dict[str, Any]]:
    return {each["consumer"]: each for each in api.items("/v1/consumers", limit=1, **query)}


def connections(api: Api, match: str) -> list[dict[str, Any]]:
    return api.items("/v1/connections", match=match, limit=1)


def a_native_consumer_is_listed_until_it_ends(s: Served) -> None:
    s.waybill.call("topic", "create", "orders", "--partitions", "3")
    with s.waybill.begin("consume", "orders", "--group", "archive", "--name", "archiver", stdout=subprocess.DEVNULL) as client:
        try:
            row = until("it is listed", lambda: consumers(s.api).get("archiver", {}))
            must("it has its subscription", [row[each] for each in ("topic", "group", "protocol", "address", "subscriptions")]
                 == ["orders", "archive", "native", "127.0.0.1", 1] and row["prefetch"] > 0, row)
            must("so has its connection", sum(each["consumers"] for each in connections(s.api, "native")) == 1)
            must("another node has none", s.api.get("/v1/connections", node="elsewhere")["total"] == 0)
        finally:
            client.kill()
    until("both are gone", lambda: not consumers(s.api) and not connections(s.api, "native"))


def an_amqp_consumer_has_its_prefetch_and_unacked_messages(s: Served) -> None:
    parameters = pika.ConnectionParameters("127.0.0.1", AMQP_PORT, client_properties={"product": "mailer app"})
    with pika.BlockingConnection(parameters) as connection:
        channel = connection.channel()
        channel.queue_declare("mails", durable=True)
        for number in range(5):
            channel.basic_publish("", "mails", str(number).encode())
        channel.basic_qos(prefetch_count=3)
        channel.basic_consume("mails", lambda *_: None, consumer_tag="sender")
        until("it holds its prefetch",
              lambda: [(each["protocol"], each["prefetch"], each["unacked"], bool(each["unacked_since"]))
                       for each in consumers(s.api, match="sender").values()] == [("amqp", 3, 3, True)])
        row, = connections(s.api, "mailer app")
        must("its connection is listed", (row["protocol"], row["consumers"], row["tls"]) == ("amqp", 1, False), row)
        channel.close()
        until("the connection outlives the consumer", lambda: not consumers(s.api))
        must("it has no consumer now", connections(s.api, "mailer app")[0]["consumers"] == 0)
    until("the connection is gone", lambda: not connections(s.api, "mailer app"))


def a_connection_has_its_name_port_and_traffic_and_can_be_closed(s: Served) -> None:
    parameters = pika.ConnectionParameters("127.0.0.1", AMQP_PORT, client_properties={"connection_name": "billing <1>"})
    connection = pika.BlockingConnection(parameters)
    channel = connection.channel()
    channel.confirm_delivery()
    channel.queue_declare("invoices", durable=True)
    channel.basic_publish("", "invoices", bytes(100_000))
    must("it holds the message", channel.basic_get("invoices")[0])
    row = until("its channel is listed", lambda: [each for each in connections(s.api, "billing <") if each["channels"]])[0]
    own = connection._impl._transport._sock.getsockname()
    must("it has its name and port", (row["name"], row["vhost"], row["port"]) == ("billing <1>", "/", own[1]), row)
    must("and its traffic", all(100_000 < row["traffic"][way] < 110_000 for way in ("received_bytes", "sent_bytes")), row)
    until("the rate falls when it is idle", lambda: connections(s.api, "billing <")[0]["traffic"]["received_bytes_per_s"] < 100)
    printed, = s.waybill.objects("connection", "list", "--match", "billing <")
    must("the command has the same row", printed | {"traffic": None} == row | {"traffic": None}, printed)
    must("people see the name and the port",
         all(each in s.waybill.call("connection", "list") for each in ("amqp billing", f"127.0.0.1:{own[1]}")))
    link = f"/v1/nodes/{row['node']}/connections/{row['id']}"
    s.api.refused(400, "bad_argument", "DELETE", link, {"reason": "x" * 201})
    s.waybill.call("connection", "close", row["node"], str(row["id"]), "--reason", "it is stuck")
    try:
        connection.sleep(30)
        must("the connection is closed", False)
    except pika.exceptions.ConnectionClosedByBroker as closed:
        must("the client learns why", closed.reply_code == 320 and "it is stuck" in closed.reply_text, closed)
    until("it is gone", lambda: not connections(s.api, "billing <"))
    must("closing it again has no effect", s.api.refused(404, "not_found", "DELETE", link)["effect"] == "not_applied")
    until("its message is ready again",
          lambda: [each["counts"] for each in s.waybill.objects("amqp", "queues") if each["name"] == "invoices"]
          == [{"ready": 1, "unacked": 0, "consumers": 0, "dead": 0}])


def a_native_client_outlives_its_closed_connection(s: Served) -> None:
    with s.waybill.begin("consume", "orders", "--group", "archive", stdout=subprocess.DEVNULL) as client:
        try:
            first = until("it consumes", lambda: [each for each in connections(s.api, "native") if each["consumers"]])[0]
            s.api.call("DELETE", f"/v1/nodes/{first['node']}/connections/{first['id']}")
            until("it consumes over a new connection",
                  lambda: [each["id"] > first["id"] for each in connections(s.api, "native") if each["consumers"]] == [True])
        finally:
            client.kill()
    until("it is gone", lambda: not consumers(s.api))


def http_is_listed_while_a_request_lasts_or_a_lease_is_held(s: Served) -> None:
    frames = s.api.frames("topics")
    next(frames)
    must("an event stream is a connection", [each["protocol"] for each in connections(s.api, "event stream")] == ["http"])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(s.api.call, "POST", TAKE, {"wait": "30s", "consumer": "web-1"})
        until("a waiting take is a consumer", lambda: consumers(s.api).get("web-1", {}).get("protocol") == "http")
        must("and a connection", len(connections(s.api, "waiting take")) == 1)
        s.api.refused(400, "bad_argument", "DELETE", "/v1/nodes/{node}/connections/{id}".format(**connections(s.api, "take")[0]))
        s.waybill.call("publish", "orders", "--key-field", "1", lines=range(12))
        must("it gets a message", len(waiting.result()["messages"]) == 1)
    for name in ["web-1"] * 7 + ["web-2"] * 4:
        must("a message is taken", len(s.api.call("POST", TAKE, {"wait": "30s", "consumer": name})["messages"]) == 1)
    until("leases count by their consumer's name, over all partitions",
          lambda: {name: (each["unacked"], each["subscriptions"], each["node"]) for name, each in consumers(s.api).items()}
          == {"web-1": (8, 0, None), "web-2": (4, 0, None)})
    until("the group counts no take as a consumer of its own",
          lambda: s.api.get("/v1/groups", group="billing")["items"][0]["consumers"] in (1, 2))
    must("a group can be chosen", not consumers(s.api, topic="orders", group="archive"))
    s.api.refused(404, "unknown_topic", "GET", "/v1/consumers", {"topic": "order"})


def only_an_administrator_sees_users_and_addresses(s: Served) -> None:
    crm, monitor = (s.api.with_token(s.waybill.call("user", "add", name, *grant, "--token").strip())
                    for name, grant in (("crm", ("--consume", "orders/crm")), ("monitor", ("--look", "*"))))
    crm.call("POST", "/v1/topics/orders/groups/crm/take", {"most": 100, "consumer": "crm-1", "wait": "30s"})
    until("a user sees only the consumers of its group", lambda: list(consumers(crm)) == ["crm-1"])
    crm.refused(403, "not_allowed", "GET", "/v1/consumers", {"topic": "amqp.mails"})
    with s.waybill.begin("consume", "orders", "--group", "archive", "--name", "archiver", stdout=subprocess.DEVNULL) as client:
        try:
            row = until("a monitor sees all groups", lambda: consumers(monitor).get("archiver", {}))
            must("but no user and no address", (row["protocol"], row["user"], row["address"]) == ("native", None, None), row)
            must("nor can it search by address", "archiver" not in consumers(monitor, match="127.0.0.1"))
        finally:
            client.kill()
    for api in (crm, monitor):
        api.refused(403, "not_allowed", "GET", "/v1/connections")
        api.refused(403, "not_allowed", "DELETE", "/v1/nodes/waybill-1/connections/1")


def main(binaries: pathlib.Path) -> None:
    with a_node(binaries, f"--amqp.listen=127.0.0.1:{AMQP_PORT}") as s:
        for case in (a_native_consumer_is_listed_until_it_ends, an_amqp_consumer_has_its_prefetch_and_unacked_messages,
                     a_connection_has_its_name_port_and_traffic_and_can_be_closed, a_native_client_outlives_its_closed_connection,
                     http_is_listed_while_a_request_lasts_or_a_lease_is_held, only_an_administrator_sees_users_and_addresses):
            case(s)
            say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main(parse_bin(__doc__))
