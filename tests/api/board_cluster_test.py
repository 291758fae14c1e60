#!/usr/bin/python3
"""The lists that a console refreshes, in a cluster: whole at any node, and quick and honest without one.

Example: tests/api/board_cluster_test.py --bin build/release/apps
"""
import json
import pathlib
import subprocess
import time
from typing import Any

from nodes import Api, Three, a_cluster, parse_bin
from board import LISTS, bury, equals_the_command_line, shapes
from support.checks import must, say, until

BILLING = "/v1/topics/orders/groups/billing"


def missing(page: dict[str, Any]) -> list[str]:
    return [each["node"] for each in page["missing"]]


def is_whole(api: Api, ready: int) -> bool:
    """Whether the group, its series and its dead letters are current."""
    rows, points = api.get("/v1/groups")["items"], api.get(BILLING + "/series")["items"]
    return ([(each["ready"], each["stale"]) for each in rows] == [(ready, False)]
            and [(each["ready"], each["whole"]) for each in points[-1:]] == [(ready, True)]
            and shapes(api, "orders", "billing") == {"no account ‹id›": 12})


def every_node_tells_of_all(three: Three, api: Api) -> None:
    three.waybill.call("topic", "create", "orders", "--partitions", "6")
    three.waybill.call("group", "set", "orders", "billing")
    bury(three.waybill, "orders", "billing", [f"no account {number}" for number in range(12)])
    three.waybill.call("publish", "orders", "--key-field", "1", lines=range(60))
    equals_the_command_line(api, three.waybill)
    until("the group is whole", lambda: is_whole(api, 60))
    first = three.api("2").get("/v1/groups")
    must("a first look is right, or says that it is not", first["missing"] or first["items"][0]["ready"] == 60, first)
    addresses = {name: (each["http_address"], True) for name, each in three.nodes().items()}
    until("each node has its console, and may be stopped",
          lambda: {each["node"]: (each["http_address"], each["can_stop"]) for each in api.items("/v1/nodes")} == addresses)
    three.waybill.call("audit")
    until("the books of all nodes are there", lambda: api.get("/v1/books")["sum"]["balance"] == 6)


def series_and_clients_come_from_all_nodes(three: Three, api: Api) -> None:
    for link in ("/v1/series", "/v1/topics/orders/series"):
        until(f"{link} sums up all nodes",
              lambda: [(each["ready"], each["whole"]) for each in api.items(link)[-1:]] == [(60, True)])
    must("another node has its series", api.items("/v1/nodes/3/series")[-1]["memory_bytes"] > 0)
    must("sizes and usage cross between nodes",
         all(each["usage"] for each in api.items("/v1/nodes")) and api.items("/v1/topics")[0]["held_bytes"] > 0)
    frames = three.api("3").frames("topics")
    next(frames)
    must("a connection of another node is listed",
         [each["node"] for each in api.items("/v1/connections", match="event stream")] == ["3"])
    stream, = api.items("/v1/connections", match="event stream")
    must("its port crosses between nodes", stream["port"] > 0 and stream["closable"], stream)
    api.call("DELETE", f"/v1/nodes/3/connections/{stream['id']}")
    until("another node has closed it", lambda: not api.items("/v1/connections", match="event stream"))
    leases: list[str] = []
    while len(leases) < 60:
        taken = three.api("2").call("POST", BILLING + "/take", {"most": 60, "consumer": "web", "wait": "10s"})
        leases += [each["lease"] for each in taken["messages"]]
    until("a consumer has the messages of all leaders",
          lambda: [(each["consumer"], each["unacked"]) for each in api.items("/v1/consumers")] == [("web", 60)])
    api.call("POST", BILLING + "/give-back", None, leases)
    until("they are back", lambda: is_whole(api, 60))


def a_paused_node_holds_nothing_up(three: Three, api: Api) -> None:
    led = [each["partition"] for each in api.items("/v1/partitions") if each["leader"] == "3"]
    three.do("pause", "3")
    slowest = 0.0
    while True:
        for link in (*LISTS, BILLING + "/series", BILLING + "/dead-letters/reasons", "/v1/series", "/v1/connections"):
            began = time.monotonic()
            status = api.unchecked("GET", link).status
            slowest = max(slowest, time.monotonic() - began)
            must(f"{link} is answered within two seconds", status == 200 and slowest < 2, (status, slowest))
        if "3" in missing(page := api.get("/v1/partitions")):
            break
    say(f"the slowest answer took {slowest:.3f} s")
    rows = [each for each in page["items"] if each["partition"] in led]
    must("its rows stay, and are marked",
         rows and all(each["stale"] and each["as_of"] and each["backlog"] for each in rows), page)
    nodes = {each["node"]: each for each in api.items("/v1/nodes")}
    must("it is silent, and no other may stop", nodes["3"]["silent_since"] and not nodes["1"]["can_stop"], nodes)
    three.do("resume", "3")
    until("it is heard again", lambda: not api.get("/v1/overview")["missing"] and is_whole(api, 60))


def a_new_leader_takes_the_place_of_a_killed_one(three: Three, api: Api) -> None:
    before = until("another node leads", lambda: [each for each in api.items("/v1/partitions")
                                                  if each["leader"] not in ("", "1") and not each["stale"]])[0]
    three.do("kill", before["leader"])
    until("the partition has a later leader", lambda: api.items("/v1/partitions")[before["partition"]]["epoch"] > before["epoch"])
    until("the node is back, and nothing is counted twice", lambda: not api.get("/v1/topics")["missing"] and is_whole(api, 60))


def a_node_is_listed_when_it_is_gone_and_without_http(three: Three, api: Api) -> None:
    until("node 2 may be stopped", lambda: api.items("/v1/nodes")[1]["can_stop"])
    words = pathlib.Path(f"/proc/{three.nodes()['2']['pid']}/cmdline").read_text().split("\0")[:-1]
    three.do("stop", "2")
    until("only that node is missing", lambda: missing(api.get("/v1/topics")) == ["2"] and is_whole(api, 60))
    gone = api.items("/v1/nodes")[1]
    must("it is marked", gone["stale"] and (gone["leaders"], gone["replicas"]) == (0, 6) and gone["http_address"], gone)
    rows = json.loads(api.unchecked("GET", "/api/nodes").body)
    must("the management API agrees", [each["running"] for each in rows] == [True, False, True], rows)
    must("no further node may stop", api.unchecked("GET", "/api/health/checks/node-is-quorum-critical").status == 503)
    until("alarms come from another node", lambda: any(each["node"] == "3" for each in api.items("/v1/alarms/changes")))

    words = [each for each in words if not each.startswith("--http.listen=")]
    with subprocess.Popen([*words, "--http.listen="], stderr=subprocess.DEVNULL) as without_http:
        try:
            until("it tells its figures", lambda: not api.items("/v1/nodes")[1]["stale"])
            back = api.items("/v1/nodes")[1]
            must("it has no console", back["http_address"] is None and back["version"], back)
        finally:
            without_http.terminate()


def main(binaries: pathlib.Path) -> None:
    with a_cluster(binaries) as three:
        api = three.api("1")
        for case in (every_node_tells_of_all, series_and_clients_come_from_all_nodes, a_paused_node_holds_nothing_up,
                     a_new_leader_takes_the_place_of_a_killed_one, a_node_is_listed_when_it_is_gone_and_without_http):
            case(three, api)
            say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main(parse_bin(__doc__))
