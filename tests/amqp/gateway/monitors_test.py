#!/usr/bin/python3
"""What monitors ask of the management API, with Debian's nagios-plugins-rabbitmq.

Example: tests/amqp/gateway/monitors_test.py --bin build/release/apps
"""
import pathlib
import sys
import tempfile
import urllib.parse

sys.dont_write_bytecode = True
from clients import amqp_node, confirming, connect  # noqa: E402
from management_test import Broker  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port, parse_bin, try_run  # noqa: E402

OK, CRITICAL = 0, 2
NODE = ("--node", "waybill-1")


def check(broker: Broker, token: str, name: str, *words: str) -> tuple[int, str]:
    return try_run(f"check_rabbitmq_{name}", "--hostname", "127.0.0.1", "--port", broker.port, "--username", "nagios",
                   "--password", token, *words)


def nagios_works_with_a_monitoring_user(node: Node, broker: Broker) -> str:
    """@returns that user's token"""
    node.waybill.call("user", "add", "root", "--administer", "--local")
    token: str = node.waybill.objects("user", "add", "nagios", "--token", "--monitor", "*")[0]["token"]
    secret = node.waybill.objects("user", "add", "shop", "--token", "--manage", "jobs", "--publish", "jobs")[0]["token"]
    with connect(broker.address, "shop", secret) as connection:
        channel = confirming(connection)
        channel.queue_declare("jobs", durable=True)
        for body in "123":
            channel.basic_publish("", "jobs", body)
        until("the channel is listed", lambda: broker.expect(200, "GET", "channels", login=f"nagios:{token}"))
        for wanted, text, words in (
                (OK, "vhost: /", ("aliveness",)), (OK, "Gathered Object Counts", ("objects",)),
                (OK, "messages OK (3)", ("overview",)), (OK, "messages_ready OK (3)", ("queue", "--queue", "jobs")),
                (CRITICAL, "messages CRITICAL (3)", ("queue", "--queue", "jobs", "--critical", "2")),
                (OK, "connections OK (1)", ("connections",)), (OK, "No Partitions", ("partition", *NODE)),
                (OK, "disk_free_alarm", ("watermark", *NODE))):
            status, said = check(broker, token, *words)
            must(f"check_rabbitmq_{words[0]} ends with {wanted}", status == wanted and text in said, (status, said))
        totals = broker.expect(200, "GET", "overview", login=f"nagios:{token}")["object_totals"]
        must("the overview counts both", (totals["connections"], totals["channels"]) == (1, 1), totals)
        watched, = broker.expect(200, "GET", "connections", login=f"nagios:{token}")
        must("a monitor sees no user and no address", not {"user", "peer_host", "client_properties"} & watched.keys(), watched)
        must("a user sees its own", broker.expect(200, "GET", "connections", login=f"shop:{secret}")[0]["user"] == "shop")
        for login in f"nagios:{token}", f"shop:{secret}":
            broker.expect(401, "DELETE", "connections/" + urllib.parse.quote(watched["name"]), login=login)
        other = node.waybill.objects("user", "add", "other", "--token", "--publish", "jobs")[0]["token"]
        must("others see none", broker.expect(200, "GET", "connections", login=f"other:{other}") == [])
        broker.expect(401, "GET", "nodes", login=f"other:{other}")
        broker.expect(404, "GET", "nodes/rabbit@nowhere", login=f"nagios:{token}")
    return token


def a_full_disk_fails_the_checks(broker: Broker, token: str) -> None:
    login = f"nagios:{token}"
    until("the alarm is raised", lambda: broker.ask("GET", "health/checks/alarms", login=login)[0] == 503)
    found = broker.expect(503, "GET", "health/checks/local-alarms", login=login)
    must("it names the resource", found["alarms"] == [{"node": "waybill-1", "resource": "disk"}], found)
    status, said = check(broker, token, "watermark", *NODE)
    must("Nagios calls it critical", status == CRITICAL and "disk_free_alarm" in said, said)


def main() -> None:
    binaries, port = parse_bin(__doc__), free_port()
    listen = f"--http.listen=127.0.0.1:{port}"
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        work = pathlib.Path(folder)
        with amqp_node(binaries, work, listen) as node:
            token = nagios_works_with_a_monitoring_user(node, Broker(node.amqp, port, work))
            say("Nagios works with a monitoring user")
        with amqp_node(binaries, work, listen, "--storage.disk-free-min=1000TiB") as node:
            a_full_disk_fails_the_checks(Broker(node.amqp, port, work), token)
            say("a full disk fails the checks")


if __name__ == "__main__":
    main()
