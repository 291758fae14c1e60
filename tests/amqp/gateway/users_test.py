#!/usr/bin/python3
"""TLS, logins, grants and limits of users, as AMQP clients meet them.

Example: tests/amqp/gateway/users_test.py --bin build/release/apps
"""
import base64
import contextlib
import json
import pathlib
import re
import ssl
import sys
import tempfile
from typing import Any, Callable

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import amqp_node, bodies_of, confirming, connect, next_message, refused  # noqa: E402
from support.bare_amqp import Connection, Refused, short, sized  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port, parse_bin, run, try_run  # noqa: E402


def is_turned_away(words: str, attempt: Callable[[], Any]) -> None:
    try:
        attempt()
    except pika.exceptions.AMQPConnectionError as error:
        must(f"the client hears `{words}`", words in repr(error), error)
    else:
        must(f"the client is refused with `{words}`", False)


def token_of(node: Node, user: str, *grants: str) -> str:
    return str(re.findall(r"wb_\w+", node.waybill.call("user", "add", user, "--token", *grants))[0])


def grants_bound_every_way_to_a_queue(node: Node, shop: Any, owner: Any) -> None:
    owner.exchange_declare("bank", "fanout")
    owner.queue_declare("bank")
    channel = confirming(shop)
    channel.exchange_declare("shop.events", "fanout")
    channel.queue_declare("shop.orders")
    channel.queue_bind("shop.orders", "shop.events")
    channel.basic_publish("shop.events", "", "mine", pika.BasicProperties(user_id="shop"))
    must("a user works within its grants", bodies_of(channel, "shop.orders") == ["mine"])
    to_bank = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "bank"}
    attempts: list[Callable[[Any], Any]] = [
        lambda c: c.basic_publish("", "bank", "x"), lambda c: c.basic_publish("bank", "", "x"),
        lambda c: c.basic_publish("waybill.topics", "bank", "x"),
        lambda c: c.basic_publish("", "shop.orders", "x", pika.BasicProperties(headers={"CC": ["bank"]})),
        lambda c: c.basic_get("bank"), lambda c: c.basic_consume("bank", print), lambda c: c.queue_purge("bank"),
        lambda c: c.queue_delete("bank"), lambda c: c.exchange_delete("bank"), lambda c: c.queue_declare("other"),
        lambda c: c.queue_bind("shop.orders", "bank"), lambda c: c.queue_bind("bank", "shop.events"),
        lambda c: c.exchange_bind("bank", "shop.events"), lambda c: c.exchange_bind("shop.events", "bank"),
        lambda c: c.exchange_declare("bank", "topic"), lambda c: c.queue_declare("shop.dying", arguments=to_bank),
        lambda c: c.exchange_declare("shop.rest", arguments={"alternate-exchange": "bank"})]
    for attempt in attempts:
        with refused(shop, 403, "waybill user set shop --") as channel:
            attempt(channel)
    with refused(shop, 403, "waybill user set shop --manage other") as channel:
        channel.queue_declare("other")
    with refused(shop, 406, "authenticated user was 'shop'") as channel:
        channel.basic_publish("shop.events", "", "x", pika.BasicProperties(user_id="bank"))
    for own in lambda c: c.queue_declare("", exclusive=True), lambda c: c.basic_consume("amq.rabbitmq.reply-to", print, True):
        with refused(shop, 403, "the node generates this queue's name") as channel:
            own(channel)
    grants = [word for name in ("amq.gen-*", "amq.rabbitmq.reply-to*") for word in ("--manage", name, "--consume", name + "/*")]
    with connect(node.amqp, "asker", token_of(node, "asker", "--manage", "bank", *grants)) as asker:
        asker.channel().queue_declare("", exclusive=True)
        asker.channel().basic_consume("amq.rabbitmq.reply-to", print, True)
        with refused(asker, 403, "--publish") as channel:
            channel.queue_bind("bank", "bank")
    with connect(node.amqp, "probe", token_of(node, "probe")) as probe:  # neither needs a grant
        probe.channel().exchange_declare("bank", "fanout")
    must("nothing has reached the other queue", bodies_of(owner, "bank") == [])
    must("the access log has the changes", "amqp exchange declare shop.events" in node.log.read_text())


def a_native_producer_names_only_its_own_user(node: Node, owner: Any, token: str) -> None:
    def status_of(user_id: str, **login: str) -> tuple[int, str]:
        properties = b"".join(pika.BasicProperties(user_id=user_id).encode())
        line = json.dumps({"body": user_id, "headers": [{"name": "amqp", "value_base64": base64.b64encode(properties).decode()}]})
        return try_run(node.waybill.program, "import", "shop.orders", input=line + "\n", env=node.waybill.environment | login)

    status, said = status_of("bank", WAYBILL_SECRET=token)
    must("another user's name is refused", status != 0 and "sets user_id to 'bank'" in said, said)
    must("its own is taken", status_of("shop", WAYBILL_SECRET=token)[0] == 0)
    must("an administrator may name anybody", status_of("mail")[0] == 0)
    users = [next_message(owner, "shop.orders", True)[1].user_id for _ in range(2)]
    must("consumers see these two", users == ["shop", "mail"], users)


def limits_and_changes_of_a_user_hold(node: Node, shop: Any, log_in: Callable[[], Any]) -> None:
    node.waybill.call("user", "set", "shop", "--limit", "partitions=1", "--limit", "connections=1")
    with refused(shop, 406, "partitions") as channel:
        channel.queue_declare("shop.second")
    must("a refusal leaves nothing", "shop.second" not in node.waybill.call("amqp", "queues"))
    is_turned_away("users.connections-max", log_in)
    channel = shop.channel()
    channel.basic_consume("shop.orders", print)
    node.waybill.call("user", "set", "shop", "--no-consume", "shop.*/*")
    until("the consumer ends with its grant", lambda: shop.process_data_events(0.01) or channel.is_closed)
    node.waybill.call("user", "remove", "shop", "--yes")
    is_turned_away("Stream", lambda: until("the connection ends with its user", lambda: shop.process_data_events(0.01)))


def a_connection_goes_on_under_its_new_secret(node: Node) -> None:
    old, other = token_of(node, "rotating"), token_of(node, "bystander")
    new = node.waybill.call("user", "token", "rotating", "--name", "new").strip()

    def update(connection: Connection, secret: str) -> str:
        try:
            connection.call((10, 70), sized(secret.encode()) + short("rotation"), (10, 71))
            return "ok"
        except Refused as refusal:
            return str(refusal)

    port = int(node.amqp.rpartition(":")[2])
    for secret in new[:-1], other:
        said = update(Connection(port, "rotating", old), secret)
        must("a wrong secret, or another user's, closes the connection", "NOT_ALLOWED - new secret was refused" in said, said)
    connection = Connection(port, "rotating", old)
    must("the new token is accepted", update(connection, new) == "ok")
    names = [each["name"] for each in node.waybill.objects("user", "show", "rotating")[0]["tokens"]]
    node.waybill.call("user", "revoke", "rotating", next(each for each in names if each != "new"))
    must("the connection outlives the old one", update(connection, new) == "ok")
    node.waybill.call("user", "revoke", "rotating", "new")
    with contextlib.suppress(ConnectionError):
        must("it ends with the new one", "closed the socket" in update(connection, new))


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        work = pathlib.Path(folder)
        run(binaries / "waybill" / "waybill", "certs", "new", work / "certs", "waybill-1=127.0.0.1")
        secured = f"127.0.0.1:{free_port()}"
        tls = pika.SSLOptions(ssl.create_default_context(cafile=work / "certs" / "waybill-1" / "ca.crt"), "127.0.0.1")
        with amqp_node(binaries, work, f"--amqp.tls-listen={secured}", f"--tls.directory={work}/certs/waybill-1") as node:
            owner = confirming(connect(node.amqp))
            token = token_of(node, "shop", "--manage", "shop.*", "--publish", "shop.*", "--consume", "shop.*/*")
            is_turned_away("user or secret is wrong", lambda: connect(secured, ssl_options=tls))
            is_turned_away("user or secret is wrong", lambda: connect(secured, "shop", token[:-1], ssl_options=tls))
            is_turned_away("amqps://", lambda: connect(secured, "shop", token))
            connect(node.amqp, "shop", token, ssl_options=tls).close()
            shop = connect(secured, "shop", token, ssl_options=tls)
            say("TLS at both ports, and a token as the password")
            grants_bound_every_way_to_a_queue(node, shop, owner)
            a_native_producer_names_only_its_own_user(node, owner, token)
            limits_and_changes_of_a_user_hold(node, shop, lambda: connect(node.amqp, "shop", token))
            a_connection_goes_on_under_its_new_secret(node)
            say("grants and limits hold as for native clients")


if __name__ == "__main__":
    main()
