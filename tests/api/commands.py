"""What the tests of the commands share: messages, dead letters, and jobs."""
import json
from typing import Any, Optional

from nodes import Api, CommandLine
from support.checks import must, until


def publish(waybill: CommandLine, topic: str, messages: list[dict[str, Any]]) -> None:
    waybill.call("import", topic, "--as-new", lines=[json.dumps(each) for each in messages])


def publish_expired(waybill: CommandLine, topic: str, count: int) -> None:
    """Each becomes a dead letter of every group."""
    waybill.call("import", topic, lines=[json.dumps({"key": f"k{i}", "body": f"{i}", "expires": "2020-01-01T00:00:00Z"})
                                         for i in range(count)])


def dead_in(api: Api, group: str) -> int:
    """`group`: its link."""
    return sum(each["dead"] for each in api.get(group)["partitions"])


def bury(api: Api, group: str, reasons: list[str]) -> None:
    """Makes dead letters of the group's next messages."""
    before = dead_in(api, group)
    for reason in reasons:
        taken = api.call("POST", f"{group}/take", {"wait": "20s"})["messages"]
        api.call("POST", f"{group}/nack", {"reason": reason, "bury": True}, [taken[0]["lease"]])
    until("they are dead letters", lambda: dead_in(api, group) == before + len(reasons))


def ended(api: Api, job: dict[str, Any], state: str = "done") -> dict[str, Any]:
    link = f"/v1/jobs/{job['id']}"
    until("the job ends", lambda: api.get(link)["state"] != "running", 120)
    now: dict[str, Any] = api.get(link)
    must(f"the job is {state}", now["state"] == state, now)
    return now


def job_lines(api: Api, link: str, body: Any = None, query: Optional[dict[str, Any]] = None) -> list[Any]:
    """Runs a job. @returns its results and its summary, as --json prints them"""
    job = ended(api, api.call("POST", link, query, body))
    return api.items(f"/v1/jobs/{job['id']}/results") + [job["summary"]]


def same(what: str, found: Any, wanted: Any) -> None:
    must(what, found == wanted, f"{found!r:.1500}\nwanted: {wanted!r:.1500}")
