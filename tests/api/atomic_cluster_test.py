#!/usr/bin/python3
"""A node without its peers reports a transaction's outcome as unknown, and a repeat on any node commits it once."""
from commands import same
from nodes import parse_bin, ready
from support.checks import must, until
from support.cluster import a_cluster
from support.zookeeper import ZOOKEEPER
from topic import Topic

LINK = "/v1/transactions"


def main() -> None:
    with a_cluster(parse_bin(__doc__)) as cluster:
        first, second, third = map(ready, cluster.addresses("http").values())
        orders = Topic(first, "orders", 3)
        body = {"messages": [{"topic": "orders", "body": str(each), "partition": each} for each in range(3)]}
        key, unheard = {"Idempotency-Key": "heard"}, {"Idempotency-Key": "unheard"}
        cluster.kill(ZOOKEEPER)
        answer = first.ask("POST", LINK, body=body)
        same("the first transaction needs ZooKeeper", (answer.status // 100, answer.json()["outcome"]), (5, "rolled-back"))
        cluster.start()
        original = until("it commits then",
                         lambda: (got := first.ask("POST", LINK, body=body, headers=key)).status == 200 and got.json())
        cluster.kill("2", "3")
        answer = first.ask("POST", LINK, body=body, headers=unheard)
        same("without a majority", (answer.status, answer.json()["outcome"]), (202, "unknown"))
        must("it says what to do", "same Idempotency-Key" in answer.json()["detail"], answer.json())
        cluster.start()
        cluster.await_in_sync()
        for api in second, third:
            until("a repeat commits", lambda: api.ask("POST", LINK, body=body, headers=unheard).status == 200)
        same("an earlier commit is remembered", third.call("POST", LINK, body=body, headers=key), original | {"repeated": True})
        same("each key has committed once", orders.consume("reader", 6), list("001122"))


if __name__ == "__main__":
    main()
