#!/usr/bin/python3
"""The services of compose.yaml, started with that file's settings, form a cluster. It serves a client on the host,
which cannot resolve the nodes' names. With --previous, the third node runs an earlier release."""
import dataclasses
import json
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]

from engine import Container, Engine, Spec, attempt, http, kafka_brokers, main, run, until
from images import SOURCE
from support.checks import must


def spec_of(engine: Engine, name: str, service: dict[str, Any]) -> Spec:
    image = engine.images[service["build"]["target"]]
    volumes: dict[str, Path | str] = {}
    for each in service["volumes"]:
        volume, target = each.split(":")
        volumes[target] = engine.volume(volume, image.user, image.user)
    return Spec(service["hostname"], image, service.get("command", []), service.get("environment", {}), volumes,
                service["read_only"], [name])


def of_previous_release(spec: Spec, previous: Path) -> Spec:
    """The image has no entry point for it, so it gets its settings as flags."""
    image = dataclasses.replace(spec.image, entrypoint=["/previous/waybilld/waybilld"],
                                mounts={**spec.image.mounts, "/previous": previous})
    return dataclasses.replace(spec, image=image, arguments=[
        f"--node.id={spec.hostname}", f"--node.actor-listen={spec.hostname}:7412", "--node.data-dir=/var/lib/waybill",
        "--net.listen=*:7411", "--http.listen=*:7413", "--net.allow-insecure", "--coordinator.servers=zookeeper:2181"])


def check_addresses(node: Container, services: dict[str, Any], names: list[str]) -> None:
    def rows() -> dict[str, Any]:
        return {each["node"]: each for each in json.loads(http(f"http://{node.address}:7413/v1/nodes")[1])["items"]}
    until("the console knows every node", lambda: all(rows().get(name, {}).get("http_address") for name in names))
    for name in names:
        row = rows()[name]
        must("nodes and clients are told the service's name",
             (row["nodes"], row["clients"]) == (f"{name}:7412", f"{name}:7411"), row)
        must("the console links to the published port", f"{row['http_address']}:7413" in services[name]["ports"], row)


def test(engine: Engine) -> None:
    services = yaml.safe_load((SOURCE / "compose.yaml").read_text())["services"]
    must("ports are published on loopback only",
         all(port.startswith("127.0.0.1:") for each in services.values() for port in each.get("ports", [])))
    specs = {name: spec_of(engine, name, service) for name, service in services.items()}
    current = [name for name in specs if name != "zookeeper"]
    if engine.options.previous:
        name = current.pop()
        specs = {"zookeeper": specs.pop("zookeeper"), name: of_previous_release(specs.pop(name), engine.options.previous),
                 **specs}
    nodes = {}
    for name, spec in specs.items():
        nodes[name] = Container(engine, spec)
        if engine.options.previous and name not in (*current, "zookeeper"):  # the older release founds the cluster
            nodes[name].wait_until_ready()
            until("it has joined", lambda: f"{name}:7411" in attempt(*nodes[name].inside("waybill", "node", "list"))[1])
    del nodes["zookeeper"]
    for node in nodes.values():
        node.wait_until_ready()
    first = nodes["waybill-1"]
    client = (engine.waybill, "--server", first.address)
    until("all nodes are up", lambda: attempt(*client, "node", "list", "--json")[1].count('"up"') == 3)
    run(*client, "topic", "create", "orders", "--partitions", 3)
    lines = "".join(f"{number}\n" for number in range(30))
    run(*client, "publish", "orders", "--key-field", 1, given=lines)
    consumed = run(*nodes["waybill-3"].inside("waybill", "consume", "orders", "--group", "billing", "--max", 30))
    must("every message arrives", sorted(consumed.split()) == sorted(lines.split()), consumed)
    check_addresses(first, services, current)
    must("the log has the published AMQP port", "amqp://127.0.0.1:5673" in nodes["waybill-2"].log())
    listed = [json.loads(line) for line in run(*client, "node", "list", "--json").splitlines()]
    if all(each["release"] for each in listed):  # release 0.1.0 announces none, and keeps Kafka's protocol off
        published = {port.removesuffix(":9092") for name in current for port in services[name]["ports"] if port.endswith(":9092")}
        until("Kafka's clients are told the published ports", lambda: kafka_brokers(first.address) == published)

    run(*first.inside("waybill", "node", "can-stop", "--wait", "2m"))
    second = nodes["waybill-2"]
    status, output = attempt(*second.inside("waybill", "node", "can-stop", "--wait", "0", "--json"))
    must("a second node is told to wait for the first",
         status == 1 and "waybill-1" in json.loads(output.splitlines()[0])["says"], output)
    must("the first stops cleanly", first.stop() == 0)
    status, output = attempt(*second.inside("waybill", "node", "can-stop"))
    must("and is then missed", status == 1 and "orders/0" in output, output)
    first = Container(engine, first.spec)
    run(*second.inside("waybill", "node", "can-stop", "--wait", "100s"))  # before the reservation would expire
    run(engine.waybill, "--server", first.address, "audit")


if __name__ == "__main__":
    main(__doc__, test)
