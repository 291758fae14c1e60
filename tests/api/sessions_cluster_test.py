#!/usr/bin/python3
"""What was obtained with a password ends with it, on every node, whichever interface changes it.

Example: tests/api/sessions_cluster_test.py --bin build/release/apps
"""
import contextlib
import http.client
import json
import pathlib
import subprocess
from typing import Callable

from door_test import basic
from nodes import Api, Three, a_cluster, parse_bin
from support.checks import must, say

TOKENS = "/v1/users/anna/tokens"


def password(number: int) -> str:
    return f"password number {number} of anna"


def session_at(api: Api, secret: str) -> dict[str, str]:
    return {"Cookie": api.ask("POST", "/v1/session", headers=basic("anna", secret)).headers["Set-Cookie"].split("; ")[0]}


def as_person(three: Three, line: str, secret: str = "") -> subprocess.CompletedProcess[str]:
    """A command of someone who keeps a login."""
    environment = three.waybill.environment | {"XDG_CONFIG_HOME": str(three.work / "config")}
    return subprocess.run([three.waybill.program, *line.split()], env=environment, input=secret + "\n", text=True,
                          capture_output=True, timeout=120)


def a_new_password_ends_every_login(three: Three, apis: list[Api]) -> None:
    def by_definitions(secret: str) -> None:
        whole = apis[2].get("/v1/definitions")
        whole["users"] = [each | {"password": secret} for each in whole["users"]]
        apis[2].call("PUT", "/v1/definitions", body=whole)

    ways: list[Callable[[str], object]] = [
        lambda secret: three.waybill.call("user", "password", "anna", lines=[secret]),
        lambda secret: apis[1].call("PATCH", "/v1/users/anna", body={"password": secret}),
        by_definitions]
    three.waybill.call("user", "add", "anna", "--monitor", "*", "--password", lines=[password(0)])
    kept = apis[0].call("POST", TOKENS, body={"name": "login-backup", "expires": "12h"})["token"]
    for number, change in enumerate(ways):
        old = password(number)
        cookie = session_at(apis[0], old)
        own = apis[0].call("POST", TOKENS, body={"name": "day", "expires": "1h"}, headers=basic("anna", old))["token"]
        must("she logs in", as_person(three, "login --user anna", old).returncode == 0)
        streams = [Api(each.address, cookie).frames("session") for each in apis]
        must("every node takes the cookie", all(next(each)["changed"] for each in streams))
        change(password(number + 1))
        for each in apis:
            each.refused(401, "not_allowed", "GET", "/v1/session", headers=cookie)
            each.with_token(own).refused(401, "not_allowed", "GET", "/v1/session")
            each.with_token(kept).get("/v1/session")
        for stream in streams:
            with contextlib.suppress(http.client.IncompleteRead):
                must("a stream ends", not any(frame["changed"] for frame in stream))
        must("the command line's login has ended", as_person(three, "topic list").returncode != 0)

    cookie = session_at(apis[0], password(len(ways)))
    by_definitions(password(len(ways)))
    must("definitions with the same password end nothing", apis[1].ask("GET", "/v1/session", headers=cookie).status == 200)


def an_administrator_changes_her_own_password(three: Three, apis: list[Api]) -> None:
    three.waybill.call("user", "set", "anna", "--administer", "--password", lines=[password(10)])
    apis[0].call("POST", TOKENS, body={"name": "deploy", "expires": "1h"}, headers=basic("anna", password(10)))
    must("she logs in", as_person(three, "login --user anna", password(10)).returncode == 0)
    refused = as_person(three, "user password anna", "too short")
    must("a refusal stays one", refused.returncode != 0 and "15 characters" in refused.stderr, refused)
    done = as_person(three, "user password anna --json", password(11))
    must("the command succeeds, though it ends its own login", done.returncode == 0, done)
    must("she is told so", "waybill login" in done.stderr, done)
    names = [each["name"] for each in json.loads(done.stdout)["tokens"]]
    must("what she has created on purpose stays", names == ["login-backup", "deploy"], names)
    changed = apis[1].ask("PATCH", "/v1/users/anna", body={"password": password(12)}, headers=session_at(apis[1], password(11)))
    must("the console gets its answer too", changed.status == 200, changed.body)


def main(binaries: pathlib.Path) -> None:
    with a_cluster(binaries) as three:
        apis = [three.api(name) for name in three.nodes()]
        for case in a_new_password_ends_every_login, an_administrator_changes_her_own_password:
            case(three, apis)
            say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main(parse_bin(__doc__))
