#!/usr/bin/env python3
"""The alarms and metrics of transactions, filters and expiring groups; and changes of one group that overlap.

Example: tests/system/messaging_alarms_test.py --bin build/release/apps
"""
import concurrent.futures
import json
import sys
import tempfile
import urllib.request
from pathlib import Path

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine  # noqa: E402

FLAGS = ("--storage.disk-free-min=0", "--delivery.undecided-alarm-after=500ms", "--delivery.undecided-max=5",
         "--partitions.retention-interval=50ms")


class Scene:
    def __init__(self, cli: CommandLine, http: str, log: Path) -> None:
        self.cli, self.http, self.log = cli, http, log

    def prepare(self, topic: str, name: str) -> str:
        """@returns the receipt"""
        return self.cli.call("publish", topic, "--body", name, "--prepare", f"shop/{name}").strip()

    def alarm(self, name: str, topic: str) -> str:
        """@returns its description; empty: it is not active"""
        active = map(json.loads, self.cli.try_call("alarms", "--json")[1].splitlines())
        return "".join(each["detail"] for each in active if (each["alarm"], each["subject"]) == (name, f"{topic}#0"))

    def await_alarm(self, name: str, topic: str, part: str) -> None:
        until(f"{name} says `{part}`", lambda: part in self.alarm(name, topic), details=self.log.read_text)

    def metrics(self) -> str:
        return programs.ask_http(self.http, "/metrics")[1]

    def await_metrics(self, *lines: str) -> None:
        for line in lines:
            until(f"the metrics have {line}", lambda: f"\nwaybill_{line}\n" in self.metrics(), details=self.metrics)


def only_a_decision_ends_a_transaction(s: Scene) -> None:
    s.cli.call("topic", "create", "orders", "--keep", "1ms")
    s.cli.call("group", "set", "orders", "billing")
    receipts = [s.prepare("orders", name) for name in "abcde"]
    status, said = s.cli.try_call("--timeout", "500ms", "publish", "orders", "--body", "f", "--prepare", "shop/f")
    must("a prepare beyond the limit is refused", status != 0 and "delivery.undecided-max" in said, said)
    must("with an alarm", "delivery.undecided-max" in s.cli.try_call("alarms")[1])
    s.await_alarm("transaction-undecided", "orders", "`waybill transaction list orders --group shop`")
    s.await_metrics('transactions_prepared_total{topic="orders"} 5', 'transactions_undecided{topic="orders"} 5',
                    'group_messages{topic="orders",group="billing",state="ready"} 0')
    oldest = 'waybill_transactions_oldest_timestamp_seconds{topic="orders"}'
    must("the oldest has a time", oldest in s.metrics())
    s.cli.call("transaction", "commit", *receipts[:3])
    s.await_alarm("transaction-undecided", "orders", "orders/0/3")
    s.cli.call("transaction", "rollback", *receipts[3:])
    until("the alarm clears", lambda: not s.alarm("transaction-undecided", "orders"))

    must("a rollback that loses fails", s.cli.try_call("transaction", "rollback", receipts[0])[0] == 1)
    must("without an alarm", not s.alarm("transaction-conflict", "orders"))
    must("a commit that loses fails", s.cli.try_call("transaction", "commit", receipts[4])[0] == 1)
    s.await_alarm("transaction-conflict", "orders", "orders/0/4")
    s.await_metrics('transactions_decided_total{topic="orders",outcome="committed"} 3',
                    'transactions_decided_total{topic="orders",outcome="rolled_back"} 2',
                    'transaction_conflicts_total{topic="orders"} 1', 'transactions_undecided{topic="orders"} 0')
    must("no time is left", oldest not in s.metrics())


def retention_warns_before_it_rolls_back(s: Scene) -> None:
    s.cli.call("topic", "create", "brief", "--retain-age", "1s")
    receipt = s.prepare("brief", "a")
    s.await_alarm("transaction-expired", "brief", "has rolled back 1 ")
    must("a warning came first", "will soon roll back 1 " in s.log.read_text().partition("has rolled back 1 ")[0])
    s.await_metrics('transactions_decided_total{topic="brief",outcome="expired"} 1',
                    'transactions_decided_total{topic="brief",outcome="rolled_back"} 0')
    must("a later commit fails", s.cli.try_call("transaction", "commit", receipt)[0] == 1)
    status, books = s.cli.audit()
    must("the audit counts it", status == 0 and books["brief", 0]["transactions"]["expired"] == 1, books)


def only_an_unused_group_expires(s: Scene) -> None:
    s.cli.call("topic", "create", "prices")
    s.cli.call("group", "set", "prices", "gone", "--filter", "amount > 100")
    used = s.cli.begin("consume", "prices", "--group", "used", "--tag", "end", "--max", "1", "--exec", "true")
    try:
        for amount in ("1", "2", "500", "many"):
            s.cli.call("publish", "prices", "--body", amount, "--header", f"amount={amount}")
        s.await_metrics('messages_filtered_total{topic="prices",group="gone"} 2',
                        'dead_letters_total{topic="prices",group="gone",why="filter"} 1',
                        'group_consumers{topic="prices",group="used"} 1')
        for group in ("used", "gone"):
            s.cli.call("group", "set", "prices", group, "--expires", "1s")
        s.await_metrics('groups_expired_total{topic="prices"} 1', 'messages_dropped_total{reason="group-expired"} 2',
                        'messages_dropped_total{reason="group-deleted"} 0')
        until("the alarm counts what went with it", lambda: any(
            "group-expired" in line and "1 unsettled message and 1 dead letter" in line
            for line in s.log.read_text().splitlines()), details=s.log.read_text)
        must("its series are gone", 'group="gone"' not in s.metrics())
        must("the group with a consumer stays", [each["group"] for each in s.cli.objects("group", "list", "prices")] == ["used"])
        s.cli.call("publish", "prices", "--body", "x", "--tag", "end")
        must("its consumer is served", used.wait(60) == 0)
    finally:
        used.kill()
    s.await_metrics('groups_expired_total{topic="prices"} 2')


def overlapping_changes_all_apply(s: Scene) -> None:
    def patch(change: dict[str, object]) -> None:
        request = urllib.request.Request(f"http://{s.http}/v1/topics/changed/groups/g", json.dumps(change).encode(),
                                         {"Content-Type": "application/json"}, method="PATCH")
        urllib.request.urlopen(request, timeout=60).close()

    s.cli.call("topic", "create", "changed", "--partitions", "8")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for n in range(1, 21):
            changes: list[dict[str, object]] = [{"filter": f"a = {n}"}, {"attempts": n}, {"lease": f"{n}s"}, {"expires": f"{n}h"}]
            list(pool.map(patch, changes))
            (group,) = s.cli.objects("group", "list", "changed")
            must("no change undoes another", [group["policy"][each] for each in ("filter", "attempts", "lease_ms", "expires_ms")]
                 == [f"a = {n}", n, n * 1000, n * 3_600_000], group)


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-messaging-alarms-") as directory:
        work, port, http = Path(directory), programs.free_port(), f"127.0.0.1:{programs.free_port()}"
        node = programs.Node(binaries, work / "data", port, work / "node.log", f"--http.listen={http}", *FLAGS)
        scene = Scene(CommandLine(binaries, port), http, work / "node.log")
        try:
            node.start()
            for test in (only_a_decision_ends_a_transaction, retention_warns_before_it_rolls_back,
                         only_an_unused_group_expires, overlapping_changes_all_apply):
                test(scene)
                say(test.__name__.replace("_", " "))
            node.stop()
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
