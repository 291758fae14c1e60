#!/usr/bin/python3
"""The image's entry point: it serves as a non-root user on a read-only root, is closed unless it is a trial, and
refuses a data directory that would end with the container."""
import dataclasses
import re
from pathlib import Path

import pika  # type: ignore[import]

from engine import Container, Engine, Spec, attempt, http, kafka_brokers, main, run
from support.checks import must

DATA = "/var/lib/waybill"
SINGLE = {"WAYBILLD_NODE_ALLOW_SINGLE": "true"}


def serves_from_a_volume(engine: Engine) -> None:
    image = engine.images["waybill"]
    spec = Spec("broker", image, environment={**SINGLE, "WAYBILLD_NET_ADVERTISE": "broker"}, names=["broker"],
                volumes={DATA: engine.volume("broker", image.user, image.user)})
    node = Container(engine, spec)
    node.wait_until_ready()
    status = Path(f"/proc/{node.pid}/status").read_text()
    must("the node is process 1, and not root",
         re.search(r"Name:\twaybilld\n.*\nUid:\t10001\t.*\nNSpid:[^\n]*\t1\n", status, re.DOTALL), status)
    must("its root is read-only", "Read-only file system" in attempt(*node.inside("touch", "/tmp/file"))[1])
    run(*node.inside("waybill", "topic", "create", "orders"))
    code, output = attempt(engine.waybill, "--server", node.address, "topic", "list")
    must("a client without a login is refused", code == 1 and "orders" not in output, output)

    url = run(*node.inside("waybill", "user", "add", "shop", "--publish", "*", "--consume", "*/*", "--url", "broker"))
    client = ("env", f"WAYBILL_URL={url.strip()}", engine.waybill)
    run(*client, "publish", "orders", "--body", "two boxes")
    code, output = attempt(*node.inside("waybill", "node", "can-stop", "--wait", "1h"))
    must("a hook does not wait for replicas that do not exist", code == 1 and "only replica" in output, output)
    must("SIGTERM stops the node cleanly", node.stop() == 0)

    node = Container(engine, spec)
    node.wait_until_ready()
    must("a new container has the message, and the CA",
         run(*client, "consume", "orders", "--group", "billing", "--max", "1") == "two boxes\n")
    node.stop()


def refuses_volatile_data(engine: Engine) -> None:
    on_overlay = Spec("broker", engine.images["waybill"], environment=SINGLE, read_only=False)
    on_tmpfs = dataclasses.replace(on_overlay, volumes={DATA: "tmpfs"}, read_only=True)
    for spec, file_system, alarm in (on_overlay, "overlayfs", "data-in-container"), (on_tmpfs, "tmpfs", "data-in-memory"):
        node = Container(engine, spec)
        must(f"{file_system} is refused, with a remedy", node.wait() == 1 and all(
            each in node.log() for each in (DATA, file_system, "Mount a volume", "node.allow-volatile")))
        must("nothing was written", not (node.folder / "upper" / DATA[1:]).exists())
        node = Container(engine, dataclasses.replace(spec, arguments=["--node.allow-volatile"]))
        node.wait_until_ready()
        alarms = attempt(*node.inside("waybill", "alarms"))[1]
        must(f"when it is allowed, {alarm} is raised", alarm in alarms, alarms)
        node.stop()


def trial_is_open(engine: Engine) -> None:
    node = Container(engine, Spec("trial", engine.images["waybill"], ["trial"], read_only=False))
    node.wait_until_ready()
    must("the trial says what it allows",
         all(each in node.log() for each in ("net.allow-insecure", "node.allow-single", "node.allow-volatile")))
    with pika.BlockingConnection(pika.ConnectionParameters(node.address)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("jobs", durable=True)
        channel.basic_publish("", "jobs", b"paint", mandatory=True)
        must("an AMQP client gets its message", next(channel.consume("jobs", inactivity_timeout=60))[2] == b"paint")
    run(engine.waybill, "--server", node.address, "topic", "create", "orders")
    must("Kafka's clients are told the published port", kafka_brokers(node.address) == {"127.0.0.1:9092"})
    must("the API is open", "orders" in http(f"http://{node.address}:7413/v1/topics")[1])
    must("other machines cannot reserve a stop", http(f"http://{node.address}:7413/health/reserve-stop", "POST")[0] == 403)
    node.stop()


def other_arguments(engine: Engine) -> None:
    image = engine.images["waybill"]
    node = Container(engine, Spec("broker", image))
    must("without settings no node starts", node.wait() == 2 and "node.allow-single" in node.log())
    node = Container(engine, Spec("broker", image, ["waybill", "--version"]))
    must("another command runs instead of a node", node.wait() == 0 and node.log().startswith("waybill "))
    node = Container(engine, Spec("broker", image, ["--config-file=/dev/null", "--dump-config"]))
    must("another file replaces the image's, but does not allow volatile data",
         node.wait() == 0 and '"*:7411"' not in node.log() and "allow-volatile = false" in node.log())
    server = Container(engine, Spec("zk-9", engine.images["zookeeper"], environment={"ZOOKEEPER_SERVERS": "zk-0,zk-1"},
                                    read_only=False))
    must("a ZooKeeper server that is not listed says so", server.wait() == 1 and "zk-9" in server.log())


def test(engine: Engine) -> None:
    engine.share_names()
    for scenario in serves_from_a_volume, refuses_volatile_data, trial_is_open, other_arguments:
        scenario(engine)
        print(scenario.__name__, flush=True)


if __name__ == "__main__":
    main(__doc__, test)
