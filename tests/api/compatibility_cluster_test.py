#!/usr/bin/python3
"""The commands and requests that need a cluster keep the JSON, codes and statuses that tests/api/pins records."""
from nodes import Three, a_cluster
from pins import check_pins, parse_options
from recorder import Recorder
from support.checks import until

FORCED = ("/v1/partitions/forced/0", "/v1/partitions/forced/1")


def placement(r: Recorder) -> None:
    r.run_all("""
        topic create forced --partitions 2 --replicas 2 --min-in-sync 1
        topic create single --replicas 1
        node drain 3
        node activate 3
        rebalance --dry-run
        rebalance
        node drain unknown
        partition move forced 0 --to 2,3
        partition move forced 0 --to unknown
        partition describe forced 0
        node list
        node can-stop --http {http}
        node ban 9
        node unban 9
        cluster status
        cluster adopt --dry-run
        cluster finalize --dry-run
        cluster finalize
        cluster list --dir cluster""")
    r.ask_all("""
        POST /v1/nodes/1/drain
        POST /v1/nodes/1/activate
        POST /v1/rebalance {"dry_run": true}
        POST /v1/rebalance
        POST /v1/partitions/forced/1/move {"to": ["2", "3"]}
        POST /v1/partitions/forced/1/move {"to": []}
        PUT /v1/nodes/9/ban
        DELETE /v1/nodes/9/ban
        POST /v1/cluster/adopt {"dry_run": true}
        POST /v1/cluster/finalize
        POST /v1/cluster/finalize {"confirm": "finalize"}""")
    r.waybill.call("partition", "move", "forced", "0", "--to", "2,3")


def failures(r: Recorder, three: Three) -> None:
    r.run("cluster stop 3 --dir cluster")
    until("one replica is in sync", lambda: all(r.api.get(each)["in_sync"] == ["2"] for each in FORCED))
    three.do("stop", "2")
    r.run("cluster start 3 --dir cluster")
    three.api("3")
    until("nobody leads", lambda: all(r.api.get(each)["state"] == "offline" for each in FORCED))
    r.run("partition force-leader forced 0 3")
    r.run("partition force-leader forced 0 3 --yes-lose-data")
    r.ask(f"POST {FORCED[1]}/force-leader", {"node": "3"})
    r.ask(f"POST {FORCED[1]}/force-leader", {"node": "3", "confirm": "forced/1"})
    for verb in ("pause", "resume", "kill"):
        r.run(f"cluster {verb} 3 --dir cluster")


def removal(r: Recorder, three: Three) -> None:
    three.do("start", "2")
    until("all replicas are in sync", lambda: all(len(r.api.get(each)["in_sync"]) == 2 for each in FORCED))
    r.run("node remove unknown")
    r.run("node remove 3")
    r.ask("POST /v1/nodes/2/remove", {"fewer_replicas": True})


def main() -> None:
    options = parse_options(__doc__)
    with a_cluster(options.bin.resolve()) as three:
        r = Recorder(three.waybill, three.api("1"), three.work)
        r.values["http"] = r.api.address
        r.add("waybill cluster up", 0, [three.started])
        placement(r)
        failures(r, three)
        removal(r, three)
    check_pins("cluster", r.entries, options)


if __name__ == "__main__":
    main()
