#!/usr/bin/python3
"""What a node tells over HTTP, read by Debian's Prometheus: its metrics, the alert rules and the
board in Grafana that are made of them, and their table in the documentation.

Example: tests/system/metrics_test.py --bin build/release/apps
"""
import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

ask_http = programs.ask_http
ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = ROOT / "packaging" / "prometheus" / "waybill.rules.yml"
BOARD = ROOT / "packaging" / "grafana" / "waybill.json"
TABLE = ROOT / "docs" / "monitoring.md"
NAME = re.compile(r"\b(?:waybill|process)_\w+")
OPEN_METRICS = "application/openmetrics-text; version=1.0.0"


def names_on(page: str) -> set[str]:
    """The metrics of a page in Prometheus' text form, as queries name them."""
    told = set()
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", page, re.MULTILINE):
        parts = ["_bucket", "_sum", "_count"] if kind == "histogram" else [""]
        told |= {name + part for part in parts}
    return told


def expressions(title: str = "") -> list[str]:
    """The queries of the board's panels whose titles end so, its variables filled in."""
    panels = json.loads(BOARD.read_text(encoding="utf-8"))["panels"]
    found = [target["expr"] for panel in panels if panel["title"].endswith(title) for target in panel.get("targets", [])]
    return [re.sub(r"\$(instance|topic)", ".*", each.replace("$__rate_interval", "1m"))
            for each in found]


def work(cli: programs.CommandLine) -> None:
    """A message on each way that a message can go."""
    cli.call("topic", "create", "orders", "--partitions", "2")
    cli.call("group", "set", "orders", "billing", "--attempts", "1")
    cli.call("publish", "orders", lines=["one", "two", "three"])
    cli.try_call("consume", "orders", "--group", "billing", "--exec", "false", "--max", "1")
    cli.call("consume", "orders", "--group", "billing", "--max", "2")


def a_node_says_how_it_is(address: str) -> str:
    """@returns its metrics"""
    must("it lives", ask_http(address, "/health/live") == (200, "The node is ready.\n"))
    must("it serves", ask_http(address, "/health/ready")[0] == 200)
    status, said = ask_http(address, "/health/can-stop")
    must("it is missed by what only it has", status == 503 and "\norders/0 (" in said,
         (status, said))
    status, said = ask_http(address, "/nothing")
    must("a path that is not there is told", status == 404 and "/metrics" in said, (status, said))
    of_group = 'waybill_messages_acknowledged_total{topic="orders",group="billing"} 2\n'
    for line in (of_group, 'waybill_messages_confirmed_total{topic="orders"} 3\n'):
        until(f"it tells {line}", lambda: line in ask_http(address, "/metrics")[1])
    say("health: live, ready, can-stop")
    return str(ask_http(address, "/metrics")[1])


def partitions_are_told(address: str) -> str:
    """@returns the metrics of the partitions of `orders`"""
    status, page = ask_http(address, "/metrics/partitions?topic=orders")
    counts = re.findall(
        r'^waybill_partition_messages_confirmed_total{topic="orders",partition="(\d)"} (\d+)$',
        page, re.MULTILINE)
    must("each partition has a series, and together they have all",
         status == 200 and [each[0] for each in counts] == ["0", "1"]
         and sum(int(each[1]) for each in counts) == 3, page)
    status, other = ask_http(address, "/metrics/partitions?topic=others")
    must("a topic that is not led here has none", status == 200 and "topic=" not in other, other)
    for query in ("", "?topic=", "?topic=a%22b", "?group=billing"):
        status, said = ask_http(address, "/metrics/partitions" + query)
        must(f"`{query}` is told what to ask", status == 400 and "?topic=orders" in said, said)
    return str(page)


def promtool(*words: str | pathlib.Path, page: str | None = None) -> None:
    done = subprocess.run(["promtool", *words], input=page, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=300)
    must(f"promtool {' '.join(map(str, words))} has nothing to say against it",
         done.returncode == 0 and (page is None or not done.stdout), done.stdout)


def everything_is_told(page: str) -> None:
    """No query asks for what no node tells, and the documentation has all of it."""
    told = names_on(page)
    # A sentence for people names a histogram as a whole, which no query can.
    rules = re.sub(r"^ *summary: .*$", "", RULES.read_text(encoding="utf-8"), flags=re.MULTILINE)
    asked = set(NAME.findall(rules + " ".join(expressions())))
    must("rules and board ask for what there is", asked <= told, sorted(asked - told))
    metrics = set(re.findall(r"^# TYPE (\w+)", page, re.MULTILINE))
    rows = re.findall(r"^\| `.*$", TABLE.read_text(encoding="utf-8"), re.MULTILINE)
    written = {name for row in rows for name in NAME.findall(row.split("|")[1])}
    must("the documentation has each metric, and no other", written == metrics,
         sorted(written ^ metrics))
    say(f"metrics: {len(metrics)}, each in the documentation")


@contextlib.contextmanager
def a_prometheus(folder: pathlib.Path, node: str) -> Iterator[str]:
    """One of our own, which asks this node each second. Gives its address."""
    address = f"127.0.0.1:{programs.free_port()}"
    configuration = folder / "prometheus.yml"
    configuration.write_text(f"""
global: {{scrape_interval: 1s, evaluation_interval: 1s}}
rule_files: ['{RULES}']
scrape_configs:
  - job_name: waybill
    static_configs: [{{targets: ['{node}']}}]
""", encoding="utf-8")
    command = ["prometheus", f"--config.file={configuration}", f"--web.listen-address={address}",
               f"--storage.tsdb.path={folder / 'tsdb'}", "--enable-feature=exemplar-storage"]
    with open(folder / "prometheus.log", "wb") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        yield address
    finally:
        process.terminate()
        process.wait(60)


def query(prometheus: str, path: str, **parameters: str) -> Any:
    """@returns its data; nothing: it does not answer yet, or not well"""
    with contextlib.suppress(OSError):
        asked = urllib.parse.urlencode(parameters)
        status, said = ask_http(prometheus, f"/api/v1/{path}?{asked}")
        return json.loads(said)["data"] if status == 200 else None
    return None


def prometheus_reads_it(folder: pathlib.Path, node: str) -> None:
    with a_prometheus(folder, node) as address:
        def target() -> Any:
            found = (query(address, "targets") or {}).get("activeTargets", [])
            return found and found[0]["health"] != "unknown" and found[0]
        state = until("it has asked the node", target)
        must("it can read the answer", state["health"] == "up", state)
        until("it knows what was confirmed", lambda: (query(
            address, "query", query="sum(waybill_messages_confirmed_total)") or {}).get("result"))
        for each in expressions():
            must(f"it understands the board: {each}",
                 query(address, "query", query=each) is not None)

        def looked_at() -> Any:
            groups = (query(address, "rules") or {}).get("groups", [])
            rules = [rule for group in groups for rule in group["rules"]]
            return all(rule["health"] != "unknown" for rule in rules) and rules
        rules = until("it has looked at the rules", looked_at)
        must("every rule can be judged", all(rule["health"] == "ok" for rule in rules), rules)
        now = time.time()
        for stage in ("confirm", "delivery", "settle"):
            slow = query(address, "query_exemplars", start=str(now - 600), end=str(now + 60),
                         query=f"waybill_{stage}_duration_seconds_bucket")
            named = [each["labels"]["message"]
                     for series in slow or [] for each in series["exemplars"]]
            must(f"a bucket of {stage} names a message",
                 named and all(name.startswith("orders/") for name in named), slow)
    say(f"prometheus: it reads the node, {len(rules)} rules and the board's queries")


def fill_queues(node: programs.Node) -> None:
    """Retry queues that are well, and queues that are stuck."""
    host, port = node.amqp.rsplit(":", 1)
    hour = 3_600_000
    with pika.BlockingConnection(pika.ConnectionParameters(host, int(port))) as connection:
        channel = connection.channel()
        channel.confirm_delivery()

        def fill(queue: str, arguments: dict[str, Any], count: int = 3, expiration: int | None = None) -> None:
            channel.queue_declare(queue, durable=True, arguments={f"x-{key}": value for key, value in arguments.items()})
            for _ in range(count):
                channel.basic_publish("", queue, "job", pika.BasicProperties(expiration=expiration and str(expiration)))

        def take(queue: str, count: int) -> None:
            for _ in range(count):
                until(f"{queue} has a message", lambda: channel.basic_get(queue, auto_ack=True)[0])
        back: dict[str, Any] = {"dead-letter-exchange": "", "dead-letter-routing-key": "jobs"}
        fill("jobs", {}, 0)
        node.waybill.call("amqp", "policy", "set", "later", "^retry.policy$", json.dumps({**back, "message-ttl": hour}), "--yes")
        fill("retry.policy", {})
        fill("retry:1h", {**back, "message-ttl": hour})
        fill("retry.each", back, expiration=hour)
        fill("retry.busy", {**back, "message-ttl": 1}, 20)
        take("jobs", 20)
        fill("retry.purged", {**back, "message-ttl": hour})
        channel.queue_purge("retry.purged")
        fill("retry.purged", {**back, "message-ttl": hour})
        fill("stuck.nowhere", {"dead-letter-exchange": "missing", "message-ttl": 1})
        fill("stuck.forever", back)
        fill("stuck.abandoned", {**back, "message-ttl": hour})
        take("stuck.abandoned", 1)


def alerts_after_an_hour(folder: pathlib.Path, page: str, expected: list[str]) -> None:
    """Has promtool judge an hour in which the gauges stay, and each minute repeats what the topics have counted."""
    now, series = time.time(), []
    for name, labels, value in re.findall(r"^(\w+)(?:{(.*)})? (\S+)$", page, re.MULTILINE):
        values = f"{value}x60"
        if name.endswith("_timestamp_seconds"):
            values = f"{round(float(value) - now)}x60"
        elif name.endswith("_total") and "topic=" in labels:
            values = f"0+{value}x60"
        series.append({"series": f'{name}{{instance="node",{labels}}}', "values": values})
    firing = {"expr": 'count by (alertname, topic) (ALERTS{alertstate="firing"})', "eval_time": "1h",
              "exp_samples": [{"labels": each, "value": 1} for each in expected]}
    tests = folder / "real.test.yml"
    tests.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [
        {"interval": "1m", "input_series": series, "promql_expr_test": [firing]}]}), encoding="utf-8")
    promtool("test", "rules", tests)


def only_stuck_queues_alert(node: programs.Node) -> None:
    lines = ['waybill_alarms{name="amqp-letters-waiting"', *(
        f'waybill_group_messages{{topic="{topic}",group="queue",state="ready"}} {count}\n' for topic, count in (
            ("jobs", 0), ("retry.busy", 0), ("retry.policy", 3), ("retry.each", 3), ("retry.purged", 3), ("stuck.abandoned", 2)))]

    def whole_page() -> str:
        page = str(ask_http(node.http, "/metrics")[1])
        # After a start, a leader may report once before the node knows its queue. The rule waits five minutes.
        is_early = re.search(r'^waybill_group_oldest_timestamp_seconds{topic="(amqp\.)?retry', page, re.MULTILINE)
        return page if all(line in page for line in lines) and not is_early else ""
    page = until("the metrics have every queue, and no retry queue has an age", whole_page,
                 details=lambda: ask_http(node.http, "/metrics")[1])
    alerts_after_an_hour(node.work, page, ['{alertname="WaybillQueueNotForwarding"}', *(
        f'{{alertname="WaybillGroupLate",topic="stuck.{each}"}}' for each in ("forever", "abandoned"))])
    say("rules: no retry queue fires one, and each stuck queue does")


def the_board_has_clients_names(node: programs.Node) -> None:
    group_id = 'My "App"/orders:v1'
    node.waybill.call("topic", "create", "clicks", "--partitions", "1", "--keep", "1h")
    node.waybill.call("publish", "clicks", lines=["one", "two", "three"])
    for each in (group_id.encode(), b"not UTF-8: \xff"):
        subprocess.run([b"kcat", b"-b", node.kafka.encode(), b"-G", each, b"-c", b"3",
                        b"-X", b"auto.offset.reset=earliest", b"clicks"],
                       check=True, capture_output=True, timeout=120)
    node.waybill.call("publish", "clicks", lines=["four"])
    with a_prometheus(node.work, node.http) as address:
        def shown(expression: str, label: str) -> dict[str, float]:
            found = (query(address, "query", query=expression) or {}).get("result", [])
            return {each["metric"][label]: float(each["value"][1]) for each in found}
        for title, label, name in (("by Kafka group", "group_id", group_id), ("by queue", "queue", "stuck.forever")):
            for panel in expressions(title):
                until(f"{panel} shows {name}", lambda: name in shown(panel.replace("topk(10,", "topk(99,"), label))
        until("a group has its lag", lambda: shown(expressions("Lag, by Kafka group")[0], "group_id")[group_id] == 1)
        must("a queue has its length", shown(expressions("Ready, by queue")[0], "queue")["retry:1h"] == 3)
        listed = json.loads(ask_http(node.http, "/v1/topics?match=clicks")[1])["items"][0]["held_bytes"]
        until("a topic's size is the console's", lambda: listed > 0 and shown(
            expressions("Size on disk, by topic")[0].replace("topk(10,", "topk(99,"), "topic")["clicks"] == listed)
    say("board: Kafka's groups and AMQP's queues under their own names, and a topic's size")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-metrics-") as directory:
        folder = pathlib.Path(directory)
        port, http = programs.free_port(), f"127.0.0.1:{programs.free_port()}"
        probes = f"127.0.0.1:{programs.free_port()}"
        node = programs.Node(binaries, folder / "data", port, folder / "node.log",
                             f"--http.listen={http}", f"--http.probe-listen={probes}",
                             "--storage.disk-free-min=0")
        node.start()
        try:
            work(programs.CommandLine(binaries, port))
            page = a_node_says_how_it_is(http)
            a_node_says_how_it_is(probes)
            must("requests are timed",
                 re.search(r"^waybill_http_duration_seconds_count [1-9]", page, re.MULTILINE), page)
            of_partitions = partitions_are_told(probes)
            promtool("check", "metrics", page=page)
            promtool("check", "metrics", page=of_partitions)
            promtool("check", "rules", RULES)
            promtool("test", "rules", RULES.with_suffix(".test.yml"))
            everything_is_told(page + of_partitions)
            must("OpenMetrics has an end",
                 ask_http(http, "/metrics", OPEN_METRICS)[1].endswith("\n# EOF\n"))
            prometheus_reads_it(folder, probes)
            node.stop()
        finally:
            node.kill_if_alive()
    with tempfile.TemporaryDirectory(prefix="waybill-metrics-") as directory:
        node = programs.Node.within(binaries, pathlib.Path(directory), "--storage.disk-free-min=0",
                                    "--kafka.rebalance-delay=1ms", listeners=["amqp", "kafka", "http"])
        with node:
            fill_queues(node)
            only_stuck_queues_alert(node)
        with node:
            only_stuck_queues_alert(node)
            the_board_has_clients_names(node)


if __name__ == "__main__":
    main()
