#!/usr/bin/python3
"""A redrive goes on when its partition's leader is killed, and the books balance; moves, rebalance and drain are jobs."""
from nodes import Api, Three, a_cluster, parse_bin
from commands import bury, dead_in, ended, job_lines, publish, same
from support.checks import must, say, until

GROUP = "/v1/topics/orders/groups/billing"
LETTERS = 400


def by_force(three: Three, api: Api) -> None:
    link = "/v1/partitions/forced/0"
    topic, group = "/v1/topics/forced", "/v1/topics/forced/groups/g"
    api.call("PUT", topic, body={"partitions": 2, "replicas": 2, "min_in_sync": 1})
    job_lines(api, f"{link}/move", {"to": ["2", "3"]})
    job_lines(api, "/v1/partitions/forced/1/move", {"to": ["1", "3"]})
    api.call("POST", f"{topic}/messages", {"partition": 0}, "on both nodes")
    api.call("PATCH", group)
    bury(api, group, ["broken"])
    three.do("stop", "3")
    until("one replica is in sync", lambda: api.get(link)["in_sync"] == ["2"])
    api.call("POST", f"{topic}/messages", {"partition": 0}, "on node 2 alone")
    three.do("stop", "2")
    three.do("start", "3")
    replica = three.api("3")
    until("nobody leads", lambda: api.get(link)["state"] == "offline")
    same("a look says what is missing", [each["partition"] for each in api.get(f"{topic}/messages")["missing"]], [0])
    api.refused(503, "partition_offline", "GET", f"{topic}/messages", {"format": "ndjson"})
    api.refused(503, "partition_offline", "GET", f"{topic}/messages", headers={"Accept": "text/csv"})
    api.refused(503, "partition_offline", "POST", f"{group}/seek", body={"to": "latest"})
    api.call("POST", f"{group}/seek", body={"to": "latest", "partition": 1})
    lacking = api.ask("GET", f"{group}/dead-letters").json()
    must("no node says that there is no letter, while no leader can tell", lacking.get("retry") is True, lacking)
    redrive = replica.call("POST", f"{group}/dead-letters/redrive", body={"all": True, "wait": "300ms"})
    same("a redrive waits for a leader", redrive["state"], "running")
    warning = api.refused(400, "bad_argument", "POST", f"{link}/force-leader", body={"node": "3"})["detail"]
    must("the refusal says what would be lost", "loses every message that was confirmed without it" in warning, warning)
    forced = api.call("POST", f"{link}/force-leader", {"confirm": "forced/0"}, {"node": "3"})
    same("the other replica leads, without the message", (forced["leader"], forced["next_offset"]), ("3", 1))
    same("and then skips none of its letters", ended(replica, redrive)["summary"]["moved"], 1)
    say("ok: force-leader")


def main() -> None:
    with a_cluster(parse_bin(__doc__)) as three:
        api = three.api("1")
        api.call("PUT", "/v1/topics/orders")
        moved = job_lines(api, "/v1/partitions/orders/0/move", {"to": ["2", "3", "1"]})[-1]
        same("the first node of a move leads", (moved["leader"], moved["replicas"]), ("2", ["2", "3", "1"]))
        api.call("PATCH", GROUP)
        publish(three.waybill, "orders", [{"body": str(i)} for i in range(LETTERS)])
        while dead_in(api, GROUP) < LETTERS:
            if taken := api.call("POST", f"{GROUP}/take", {"most": LETTERS, "wait": "200ms"})["messages"]:
                api.call("POST", f"{GROUP}/nack", {"bury": True}, [each["lease"] for each in taken])

        job = api.call("POST", f"{GROUP}/dead-letters/redrive", body={"all": True, "rate": 100})
        link = f"/v1/jobs/{job['id']}"
        until("the redrive is under way", lambda: api.get(link)["done"] > 0)
        three.do("kill", "2")
        must("the leader has died in the middle", api.get(link)["done"] < LETTERS)
        three.api("3").refused(404, "not_found", "GET", link)
        ended(api, job)
        bodies = [each["body"] for each in api.items("/v1/topics/orders/messages", **{"from": LETTERS})]
        same("each letter has come back once", sorted(map(int, bodies)), list(range(LETTERS)))
        until("all replicas are in sync again", lambda: len(api.get("/v1/partitions/orders/0")["in_sync"]) == 3)
        *replicas, summary = job_lines(api, "/v1/audits", query={"deep": True})
        same("the books of all replicas balance", (len(replicas), summary["balances"]), (3, True))
        same("and have every letter",
             [replicas[0]["groups"][0][each] for each in ("dead", "redriven", "ready")], [0, LETTERS, LETTERS])
        life = api.get(f"/v1/messages/orders/0/{2 * LETTERS - 1}")
        proof = api.call("POST", "/v1/verify", body=life["receipt"])["items"][0]
        same("a trace's receipt is proved on every replica", [each["verdict"] for each in proof["replicas"]], ["in-log"] * 3)
        say("ok: a redrive outlives the leader")

        api.refused(422, "limit_reached", "POST", "/v1/nodes/3/drain")
        same("drain", job_lines(api, "/v1/nodes/3/drain", {"fewer_replicas": True}), [{"node": "3", "partitions": 1}])
        api.call("POST", "/v1/nodes/3/activate")
        same("the plan", job_lines(api, "/v1/rebalance", query={"dry_run": True}),
             three.waybill.objects("rebalance", "--dry-run"))
        same("rebalance", job_lines(api, "/v1/rebalance"), [{"partitions": 1}])
        same("the replica is back", sorted(api.get("/v1/partitions/orders/0")["in_sync"]), ["1", "2", "3"])
        say("ok: drain and rebalance")
        by_force(three, api)


if __name__ == "__main__":
    main()
