#!/usr/bin/python3
"""Options, operations, the RPC schema, and the JSON, codes and statuses of one node keep what tests/api/pins records."""
import json
import pathlib
import shlex
import shutil
import signal
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor

from nodes import Served, a_node
import declarations
from commands import bury
from pins import FOLDER, check_pins, parse_options, read_pins
from recorder import Recorder
from support import bare_amqp
from support.checks import must, until
from support.programs import free_port

ORDERS = "/v1/topics/orders"
BILLING = f"{ORDERS}/groups/billing"
LETTERS = f"{BILLING}/dead-letters"
SALES = "/v1/topics/sales"
PASSWORD = "a password of 27 characters\n"
WITHOUT_JSON = {"waybill help"}


def topics(r: Recorder) -> None:
    r.run_all("""
        topic create orders --keep 1h
        topic create orders --partitions 2
        topic create .hidden
        topic create other --partitions 0
        topic create other --partitions 100001
        topic create other --replicas 101
        topic create other --durability none
        topic create other --unknown
        topic set orders --retain-age 30d --retain-bytes 1GB
        topic set orders --retain-age 1d --dry-run
        topic set orders
        topic set orders --keep soon
        topic describe unknown
        group set orders billing --lease 1m --attempts 5 --factor 1.5 --jitter 0.1
        group set orders billing --jitter 2
        group set orders billing --ordered --unordered
        group describe orders unknown
        --server 127.0.0.1:{closed} --timeout 100ms topic list""")
    r.ask_all(f"""
        PUT /v1/topics/spare {{"partitions": 2, "keep": "1h"}}
        PUT /v1/topics/spare {{"partitions": 3}}
        PUT /v1/topics/.hidden
        PUT /v1/topics/other {{"partitions": 100001}}
        PUT /v1/topics/other {{"durability": "none"}}
        PUT /v1/topics/other {{"unknown": 1}}
        PATCH /v1/topics/spare {{"retain_age": 86400, "retain_bytes": "1GB"}}
        PATCH /v1/topics/spare
        GET /v1/topics/unknown
        GET /v1/topics?unknown=1
        GET /v1/topics?limit=1001
        GET /v1/unknown
        POST /v1/topics
        PATCH {ORDERS}/groups/shipping {{"attempts": 3, "ordered": true}}
        PATCH {ORDERS}/groups/shipping {{"factor": "2"}}
        GET {ORDERS}/groups/unknown""")


def messages(r: Recorder) -> None:
    r.run("publish orders --key k --header h=v --receipts receipts", "".join(f"{n}\n" for n in range(12)))
    r.values["receipt"] = r.ask(f"POST {ORDERS}/messages?key=k&header=h=v", "text")["receipts"][0]
    r.ask("POST /v1/topics/unknown/messages", "text")
    r.ask(f"POST {ORDERS}/messages?delay=soon", "text")
    r.run("import spare", "\n".join(map(json.dumps, r.run("export orders"))))
    r.run_all("""
        publish unknown --body text
        export orders orders.jsonl
        consume orders --group mail --max 2
        consume orders --group mail --max 1 --exec true
        browse orders --last 2
        copy orders spare
        trace orders/0/0
        trace orders --key k --max 2
        trace orders/0/999
        verify {receipt}
        verify nonsense""")
    r.ask("POST /v1/verify", {"receipts": [r.values["receipt"]]}, "with a receipt")
    lease = r.ask(f"POST {BILLING}/take?wait=20s")["messages"][0]["lease"]
    for verb in ("extend", "give-back"):
        r.ask(f"POST {BILLING}/{verb}", [lease], "with a lease")
    for verb in ("ack", "nack?bury=true&reason=declined"):
        lease = r.api.call("POST", f"{BILLING}/take?wait=20s")["messages"][0]["lease"]
        r.ask(f"POST {BILLING}/{verb}", [lease], "with a lease")
    r.ask(f"POST {BILLING}/extend", [lease], "with a settled lease")
    until("there is a dead letter", lambda: r.api.items(LETTERS))
    bury(r.api, BILLING, ["declined"] * 3)
    r.api.call("POST", f"{BILLING}/take?wait=20s")
    r.values["dead"] = r.api.items(LETTERS)[0]["id"].rpartition("/")[2]


def filters(r: Recorder) -> None:
    r.api.call("PUT", SALES, body={"keep": "1h"})
    r.run_all("""
        publish sales --body text --tag paid --header amount=120
        group set sales shipping --tag paid,refunded --expires 1d
        group set sales audit --filter 'amount > 100'
        group set sales audit --filter 'amount >'
        group set sales audit --no-filter
        consume sales --group shipping --tag paid,refunded --max 1
        consume sales --group shipping --filter 'amount > 100' --max 1
        browse sales --filter 'amount > 100'""")
    r.ask(f"POST {SALES}/messages?tag=paid", "text")
    r.ask_all(f"""
        GET {SALES}/groups/mail/filter-trial?filter=amount>100
        PATCH {SALES}/groups/mail {{"tag": ["paid"], "expires": "1d"}}
        PATCH {SALES}/groups/mail {{"filter": "amount >"}}
        POST {SALES}/groups/mail/take?tag=paid&wait=20s
        POST {SALES}/groups/mail/take?filter=amount>100
        POST {SALES}/groups/cache.web-1/take?broadcast=true&expires=1d
        GET {SALES}/messages?filter=amount>100""")


def transactions(r: Recorder) -> None:
    r.values["first"] = r.run("publish sales --body text --prepare shop/order-1")[0]["receipt"]
    r.values["second"] = r.ask(f"POST {SALES}/messages?prepare=shop/order-2", "text")["receipts"][0]
    r.api.call("POST", f"{SALES}/messages?prepare=shop/order-3", body="text")
    r.ask(f"GET {SALES}/transactions?group=shop&older=0")
    r.run_all("""
        transaction list sales
        transaction commit {first}
        transaction rollback {second}
        transaction commit {second}
        transaction check sales --group shop --older 0 --once --exec 'echo commit'""")
    r.ask(f"POST {SALES}/transactions/commit", {"receipts": [r.values["first"]]}, "with a receipt")
    r.ask(f"POST {SALES}/transactions/rollback", {"receipts": [r.values["second"]]}, "with a receipt")
    r.ask(f"POST {SALES}/transactions/rollback", {"receipts": [r.values["first"]]}, "with a committed receipt")


def atomic_transactions(r: Recorder) -> None:
    for topic in "quotes", "offers":
        r.api.call("PUT", f"/v1/topics/{topic}", body={"partitions": 1})
    r.ask("POST /v1/transactions", {"messages": [{"topic": "quotes", "body": "text"}] * 2}, "with messages")
    r.run("consume quotes --group sales --max 1 --exec cat --output-to offers")
    lease = r.api.call("POST", "/v1/topics/quotes/groups/sales/take?wait=20s")["messages"][0]["lease"]
    for note in "with a lease", "with a used lease":
        r.ask("POST /v1/transactions", {"acks": [{"topic": "quotes", "group": "sales", "leases": [lease]}]}, note)


def views(r: Recorder) -> None:
    r.run_all("""
        topic list
        topic describe orders
        group list
        group list orders
        group describe orders billing
        group why orders billing
        dlq list orders --group billing
        dlq show orders --group billing 0/{dead}
        dlq show orders --group billing 0/999
        partition list
        partition describe orders 0
        partition describe orders 9
        node list
        cluster status
        amqp exchanges
        amqp queues
        audit
        audit orders --deep""")
    r.ask("POST /v1/audits?deep=true")
    bury(r.api, BILLING, ["declined"] * 4)  # raises an alarm, until they are listed
    until("the statistics have the dead letters", lambda: r.api.items("/v1/dead-letters"))
    until("the alarm about them is listed", lambda: r.api.items("/v1/alarms"))
    until("the statistics have the audit", lambda: all(each["checked"] for each in r.api.items("/v1/books", topic="orders")))
    until("the group has a series", lambda: r.api.ask("GET", f"{BILLING}/series").status == 200)
    r.run("alarms")
    r.ask("GET /v1/alarms")
    r.values["node"] = r.api.get("/v1/session")["node"]
    for link in f"""{ORDERS} {ORDERS}/partitions {ORDERS}/groups {ORDERS}/series {ORDERS}/messages {ORDERS}/traces?key=k
            {ORDERS}/messages?format=csv {ORDERS}/messages?format=ndjson {ORDERS}/traces {BILLING} {BILLING}/why
            {BILLING}/series {LETTERS} {LETTERS}?bodies {LETTERS}/reasons {LETTERS}/0/{{dead}} {LETTERS}/0/999
            /v1/messages/orders/0/0 /v1/messages/orders/0/0/body /v1/partitions/orders/0 /v1/partitions/orders/9
            /v1/overview /v1/topics /v1/topics?format=csv /v1/groups /v1/partitions /v1/dead-letters
            /v1/alarms/changes /v1/nodes /v1/nodes/{{node}}/series /v1/series /v1/books /v1/connections /v1/consumers
            /v1/amqp/exchanges /v1/amqp/queues /v1/jobs /v1/jobs/{{job}} /v1/jobs/{{job}}/results /v1/jobs/unknown
            /v1/live""".split():
        r.ask(f"GET {link}")
    r.ask("DELETE /v1/jobs/{job}")
    r.add("GET /v1/live?watch=alarms", 200, [next(r.api.frames("alarms"))])


def amqp_definitions(r: Recorder) -> None:
    r.values["limit"] = shlex.quote('{"max-length": 5}')
    r.run_all("""
        amqp vhost create shop
        amqp vhost list
        amqp policy set short ^jobs {limit} --vhost shop
        amqp policy list
        amqp declare exchange events --type topic --vhost shop
        amqp declare queue jobs --vhost shop
        amqp declare queue jobs --vhost shop --transient
        amqp bind events jobs --routing-key user.* --vhost shop
        amqp bindings
        amqp describe jobs --vhost shop
        amqp unbind events jobs --routing-key user.* --vhost shop
        amqp delete queue jobs --vhost shop --dry-run
        amqp delete queue jobs --vhost shop --if-empty
        amqp delete queue unknown --yes
        amqp delete exchange events --vhost shop --yes
        amqp policy delete short --vhost shop
        amqp vhost delete shop""")
    r.ask_all("""
        PUT /v1/amqp/vhosts/shop
        GET /v1/amqp/vhosts
        PUT /v1/amqp/policies/short?vhost=shop {"pattern": "^jobs", "definition": {"max-length": 5}}
        GET /v1/amqp/policies
        PUT /v1/amqp/exchanges/events?vhost=shop {"type": "topic"}
        PUT /v1/amqp/queues/jobs?vhost=shop {"arguments": {"x-max-priority": 5}}
        POST /v1/amqp/bind?vhost=shop {"source": "events", "destination": "jobs"}
        GET /v1/amqp/bindings
        GET /v1/amqp/bindings?check_grants=true
        PUT /v1/amqp/vhosts/shop?if_new=true
        GET /v1/amqp/queues/jobs?vhost=shop
        POST /v1/amqp/unbind?vhost=shop {"source": "events", "destination": "jobs"}
        DELETE /v1/amqp/queues/jobs?vhost=shop
        DELETE /v1/amqp/queues/jobs?vhost=shop&confirm=jobs
        DELETE /v1/amqp/exchanges/events?vhost=shop&if_unused
        DELETE /v1/amqp/policies/short?vhost=shop
        DELETE /v1/amqp/vhosts/shop?confirm=shop""")


def removals(r: Recorder) -> None:
    first, second = (each["id"] for each in r.api.items(LETTERS)[:2])
    r.values |= {"first": first, "second": second}
    r.run_all("""
        dlq redrive orders --group billing --all --dry-run
        dlq redrive orders --group billing {first}
        dlq redrive orders --group billing
        dlq purge orders --group billing {second} --yes
        group seek orders mail earliest --dry-run
        group seek orders mail latest --yes
        group seen orders mail
        group delete orders mail --dry-run
        group delete orders mail
        group delete orders mail --yes""")
    r.ask_all(f"""
        POST {LETTERS}/redrive {{"all": true, "dry_run": true}}
        POST {LETTERS}/redrive {{"reason": ""}}
        POST {LETTERS}/release {{"all": true}}
        POST {LETTERS}/purge {{"all": true}}
        POST {LETTERS}/purge {{"all": true, "confirm": "billing"}}
        POST {ORDERS}/groups/shipping/seek {{"to": "latest"}}
        POST {ORDERS}/groups/shipping/seen
        DELETE {ORDERS}/groups/shipping?confirm=shipping
        POST /v1/topics/spare/purge {{"dry_run": true}}
        POST /v1/topics/spare/purge {{"confirm": "spare"}}
        PATCH /v1/topics/spare {{"retain_age": "1d", "dry_run": true}}
        DELETE /v1/topics/spare?dry_run=true
        DELETE /v1/topics/spare
        DELETE /v1/topics/spare?confirm=spare""")
    r.run("topic purge orders --yes")
    r.run_all("""
        topic create slips --trash 1h
        publish slips --body one
        topic delete slips --dry-run
        topic delete slips --yes
        trash list
        trash list slips
        trash restore slips --dry-run
        trash restore slips
        trash restore slips --item 0-9
        topic purge slips --yes""")
    r.ask_all("""
        GET /v1/trash
        GET /v1/topics/slips/trash
        POST /v1/topics/slips/trash/restore {"dry_run": true}
        DELETE /v1/topics/slips/trash
        DELETE /v1/topics/slips/trash?confirm=slips""")
    r.run_all("trash empty slips\ntopic delete slips --yes --permanent")


def users(r: Recorder) -> None:
    r.run("user add anna --publish 'orders*' --token --expires 1d --from 127.0.0.0/8 --limit connections=9")
    r.run("user password anna", PASSWORD)
    r.run("login {server} --user anna", PASSWORD)
    r.run_all("""
        logout
        user add anna --expires 1d
        user set anna --monitor orders --certificate anna.example.org
        user token anna --name ci
        user list
        user show anna
        user show unknown
        user may anna publish orders
        user may anna administer
        user revoke anna ci
        user remove anna --yes""")
    token = r.ask("PUT /v1/users/shop", {"grant": ["publish orders"], "token": True, "limits": {"connections": 9}})["token"]
    owner, r.api = r.api, r.api.with_token(token)
    r.ask_all(f"GET /v1/session\nPOST /v1/session\nDELETE /v1/session\nDELETE {ORDERS}?confirm=orders")
    r.api = owner.with_token(token[:-4] + "AAAA")
    r.ask("GET /v1/session", note="with a wrong token")
    r.api = owner
    r.ask_all("""
        PATCH /v1/users/shop {"certificate": ["shop.example.org"]}
        POST /v1/users/shop/tokens {"name": "ci", "expires": "1d"}
        POST /v1/users/shop/tokens {"expires": 0}
        GET /v1/users
        GET /v1/users/shop
        GET /v1/users/shop/may?verb=publish&what=orders
        DELETE /v1/users/shop/tokens/ci
        DELETE /v1/users/shop?confirm=shop""")


def databases(r: Recorder) -> None:
    r.run("outbox create shop.db")
    with sqlite3.connect(r.work / "shop.db") as database:
        database.executemany("INSERT INTO waybill_outbox (topic, body) VALUES (?, 'text')", [("orders",)] * 3)
    r.run_all("""
        outbox status shop.db
        outbox list shop.db
        outbox show shop.db 1
        outbox status missing.db
        outbox restored shop.db
        outbox drop shop.db 1 --yes
        outbox resend shop.db --held
        outbox flush shop.db
        outbox moved shop.db
        outbox seen shop.db
        publish orders --outbox till.db --body text
        consume orders --group ledger --max 1 --inbox shop.db --sql 'SELECT 1'
        inbox status shop.db
        inbox replay shop.db --dry-run
        inbox forget shop.db --group ledger --yes""")
    with sqlite3.connect(r.work / "shop.db") as database:
        database.execute("INSERT INTO waybill_outbox (topic, body) VALUES ('orders', 'text')")
    with r.waybill.begin("--json", "relay", "shop.db", cwd=r.work, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as relay:
        until("the relay has sent the row", lambda: not r.waybill.objects("outbox", "list", r.work / "shop.db"))
        relay.send_signal(signal.SIGTERM)
        lines = relay.communicate()[0].splitlines()
    r.add("waybill relay shop.db", relay.returncode, [json.loads(each) for each in lines])


def definitions(r: Recorder) -> None:
    wanted = r.run("definitions export")[0]
    r.ask("GET /v1/definitions")
    wanted["topics"].append({"topic": "refunds"})
    r.run("apply - --dry-run", json.dumps(wanted))
    r.run("apply -", json.dumps(wanted))
    r.run("apply -", '{"unknown": []}', "with an unknown field")
    r.run("apply - --from-rabbitmq --vhost moved --dry-run", '{"queues": [{"name": "jobs"}], "users": [{"name": "anna"}]}')
    r.ask("PUT /v1/definitions", {"topics": [{"topic": "refunds", "keep": "1h"}]})


def backups(r: Recorder) -> None:
    r.run_all("""
        backup run archive --name nightly
        backup verify archive
        backup verify archive --receipts receipts
        backup verify missing
        backup list""")
    r.ask("GET /v1/backups")
    r.run_all("""
        restore archive --into restored
        restore missing --into other
        restore --from-cluster {server} --into standby
        backup forget nightly
        backup forget unknown""")


def tools(r: Recorder) -> None:
    r.run_all("""
        certs new certs one=127.0.0.1
        certs list certs
        certs renew certs --all
        certs change-ca certs --unchecked
        cluster init machines n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3""")
    benchmarks = [f"bench {each} --messages 20 --warm-up 0" for each in ("publish", "latency", "fan-in")]
    benchmarks += [f"bench {each} --messages 20" for each in ("end-to-end", "paced")] + ["bench filter --messages 200"]
    benchmarks += ["bench publish --transactional --messages 20 --warm-up 0"]
    with ThreadPoolExecutor(len(benchmarks)) as pool:  # each measures the disk for three seconds
        list(pool.map(r.run, benchmarks))


def kafka_options(r: Recorder) -> None:
    r.run_all("""
        topic create prices --partitioner murmur2 --keep 36500d --kafka-config cleanup.policy=compact
        topic create other --partitioner crc32
        topic set prices --fetch-ignores-times
        topic set prices --shared
        topic describe prices
        publish prices --key k --body x --producer web-1
        topic release-producer prices web-1 --yes
        topic release-producer prices unknown --yes
        publish prices --key k --body x --producer web-2
        group set prices billing --kind offsets
        group describe prices billing""")
    r.ask_all("""
        PUT /v1/topics/rates {"partitioner": "murmur2", "kafka_configs": {"segment.ms": "1000"}}
        PATCH /v1/topics/rates {"fetch_ignores_times": true}
        DELETE /v1/topics/prices/producers/web-2?confirm=web-2
        PATCH /v1/topics/prices/groups/billing {"kind": "leases"}""")


def connections(r: Recorder, amqp_port: int) -> None:
    def next_client() -> bare_amqp.Connection:
        client = bare_amqp.Connection(amqp_port)
        r.values["id"] = max(each["id"] for each in r.api.items("/v1/connections", match="amqp"))
        return client

    clients = [next_client()]
    r.run("connection list --match amqp")
    r.run("connection close {node} {id}")
    clients.append(next_client())
    r.ask("DELETE /v1/nodes/{node}/connections/{id}")
    until("both are closed", lambda: not r.api.items("/v1/connections", match="amqp"))


def lost_messages(r: Recorder, s: Served) -> None:
    s.node.stop()
    shutil.copytree(s.work / "data", s.work / "old", ignore=shutil.ignore_patterns("*.sock*"))
    s.start_again()
    r.run("topic delete orders --yes")
    r.run("lost old")


def check_coverage(s: Served, commands: list[str]) -> None:
    titles = [title for name in ("node", "cluster") for title in read_pins(FOLDER / f"{name}.txt")]
    leaves = [each for each in commands if not any(other.startswith(each + " ") for other in commands)]
    uncovered = {each for each in leaves if not any((title + " ").startswith(each + " ") for title in titles)}
    must("every command has a pinned case", uncovered == WITHOUT_JSON, uncovered)
    description = s.api.description
    requests = [title.replace("?", " ").split()[:2] for title in titles if not title.startswith("waybill")]
    called = [description.operation(method, path) for method, path in requests]
    uncovered = {each["operationId"] for methods in description.whole["paths"].values() for each in methods.values()
                 if each not in called}
    must("every operation has a pinned case", uncovered == {"getDescription"}, uncovered)


def main() -> None:
    options = parse_options(__doc__)
    binaries, amqp_port = options.bin.resolve(), free_port()
    check_pins("rpc", declarations.rpc_schema(pathlib.Path(__file__).resolve().parents[2] / "net/waybill.capnp"), options)
    commands = declarations.command_help(binaries / "waybill" / "waybill")
    check_pins("help", commands | declarations.node_help(binaries / "waybilld" / "waybilld"), options)
    with a_node(binaries, f"--amqp.listen=127.0.0.1:{amqp_port}", "--delivery.dead-letters-alarm=3") as s:
        check_pins("openapi", declarations.operations(s.api.description), options)
        s.waybill.environment["XDG_CONFIG_HOME"] = str(s.work)
        r = Recorder(s.waybill, s.api, s.work)
        r.values |= {"closed": free_port(), "server": s.waybill.environment["WAYBILL_SERVERS"]}
        consumer = bare_amqp.Connection(amqp_port)
        consumer.declare("jobs")
        consumer.subscribe()
        for cases in (topics, messages, views, backups, removals, users, definitions, databases, filters, transactions,
                      amqp_definitions, tools, kafka_options, atomic_transactions):
            cases(r)
        consumer.close()
        connections(r, amqp_port)
        lost_messages(r, s)
        check_pins("node", r.entries, options)
        must("every case is pinned: run this test with --write", r.entries.keys() == read_pins(FOLDER / "node.txt").keys())
        check_coverage(s, list(commands))


if __name__ == "__main__":
    main()
