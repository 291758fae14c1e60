#!/usr/bin/python3
"""What every request of the HTTP API passes: its origin, its login, its arguments; and live news.

Example: tests/api/door_test.py --bin build/release/apps
"""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import socket
import struct
from typing import Any, Iterator

from nodes import Api, Served, a_node, parse_bin
from support.checks import must, say, until
from support.programs import run

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "http.md"
PASSWORD = "a password: of anna's"
BODY_BYTES_MAX = 4 << 20


def basic(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def topics(s: Served) -> list[str]:
    return [each["topic"] for each in s.waybill.objects("topic", "list")]


@contextlib.contextmanager
def raw(api: Api, head: str) -> Iterator[Any]:
    """A connection that has sent this request line and headers. Gives it as a file."""
    host, port = api.address.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as line, line.makefile("rwb") as stream:
        stream.write(f"{head}\r\nHost: {api.address}\r\n\r\n".encode())
        stream.flush()
        yield stream


def status_of(stream: Any) -> int:
    status = int(stream.readline().split()[1])
    http.client.parse_headers(stream)
    return status


def a_foreign_page_gets_nothing(s: Served) -> None:
    own = f"http://{s.api.address}"
    for headers in ({"Origin": "http://shop.example"}, {"Origin": "null"}, {"Origin": "http://127.0.0.1:1"},
                    {"Origin": own + ".shop.example"}, {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
        for method, link in ("GET", "/v1/topics"), ("PUT", "/v1/topics/planted"), ("OPTIONS", "/v1/topics"):
            s.api.refused(403, "not_allowed", method, link, headers=headers)
    must("nothing was made", "planted" not in topics(s))
    answer = s.api.ask("GET", "/v1/session", headers={"Origin": own, "Sec-Fetch-Site": "same-origin"})
    must("the node's own user needs no login", answer.json()["by"] == "owner", answer.body)
    must("no other site may read the answer", "Access-Control-Allow-Origin" not in answer.headers
         and answer.headers["Cross-Origin-Resource-Policy"] == "same-origin")
    must("a foreign name is refused", s.api.unchecked("GET", "/v1/session", headers={"Host": "shop.example"}).status == 421)
    s.api.refused(401, "not_allowed", "GET", "/v1/session", headers={"X-Forwarded-For": "10.0.0.9"})


def a_wrong_request_says_what_is_wrong(s: Served) -> None:
    def detail(*words: Any, **more: Any) -> str:
        return str(s.api.refused(400, "bad_argument", *words, **more)["detail"])

    must("a parameter is named", "`limmit`" in detail("GET", "/v1/topics?limmit=1"))
    must("a field is named", "`partitons`" in detail("PUT", "/v1/topics/new", body={"partitons": 2}))
    must("twice is too often", "twice" in detail("GET", "/v1/topics?limit=1&limit=2"))
    must("a range is told", "1 to 1,000" in detail("GET", "/v1/topics?limit=1001"))
    must("a bad escape is told", "%25" in detail("GET", "/v1/topics?match=100%"))
    must("deep JSON is refused", "nested" in detail("PUT", "/v1/topics/new", body="[" * 1_000_000))
    must("a wide object is refused", "256 fields" in detail("PUT", "/v1/topics/new", body={str(n): 0 for n in range(250_000)}))
    must("a long list is read in time", "in braces" in detail("PUT", "/v1/topics/new", body=[{}] * 500_000))
    must("a text has no shape", "not known" in detail("PUT", "/v1/topics/new", body={"a\\": '"' + "[:" * 300}))
    must("the place of bad JSON is told", "byte" in detail("PUT", "/v1/topics/new", body="{partitions: 2}"))
    s.api.refused(415, "bad_argument", "PUT", "/v1/topics/new", body="x", headers={"Content-Type": "multipart/form-data"})
    must("none of them made a topic", "new" not in topics(s))
    for encoding in "utf-8-sig", "utf-16", "utf-16-be":
        made = s.api.call("PUT", f"/v1/topics/{encoding}", body='{"partitions": 2}\r\n'.encode(encoding))
        must(f"JSON in {encoding} is read", made["partitions"] == 2, made)
    problem = s.api.refused(404, "not_found", "GET", "/v1/topicks")
    must("a problem's type is a page", s.api.unchecked("GET", problem["type"]).body.startswith(b"not_found: "))
    wrong = s.api.ask("DELETE", "/v1/topics")
    must("a path tells its methods", (wrong.status, wrong.headers["Allow"]) == (405, "GET"), wrong.body)


def a_large_body_is_judged_before_it_is_sent(s: Served) -> None:
    head = "POST /v1/topics/orders/messages HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: "
    with raw(s.api, f"{head}{BODY_BYTES_MAX + 1}") as stream:
        must("one beyond the limit is refused at once", status_of(stream) == 413)
    with raw(s.api, f"{head}200000") as stream:
        must("another is asked for", status_of(stream) == 100)
        stream.write(b"x" * 200_000)
        stream.flush()
        must("and taken", status_of(stream) == 200)
    with raw(s.api, "POST /v1/topics/orders/messages HTTP/1.1\r\nContent-Length: 10") as stream:
        stream.write(b"half")
    with raw(s.api, "POST /v1/topics/orders/messages HTTP/1.1\r\nTransfer-Encoding: chunked") as stream:
        stream.write(b"3\r\ntwo\r\n6\r\n boxes\r\n0\r\n\r\n")
        stream.flush()
        must("chunks are taken", status_of(stream) == 200)
    bodies = [each["body"] for each in s.waybill.objects("browse", "orders", "--from", "earliest")]
    must("half a body is no message", bodies == ["x" * 200_000, "two boxes"], [each[:20] for each in bodies])


def users_have_their_grants(s: Served) -> None:
    token = s.waybill.call("user", "add", "shop", "--manage", "shop.*", "--token").strip()
    shop = s.api.with_token(token)
    must("a token is its user", shop.get("/v1/session")["grants"] == ["manage shop.*"])
    shop.call("PUT", "/v1/topics/shop.carts")
    must("a refusal names its cure", "waybill user set shop" in shop.refused(403, "not_allowed", "PUT", "/v1/topics/x")["detail"])
    lines = [json.loads(each.partition(" access ")[2]) for each in (s.work / "node.log").read_text().splitlines()
             if " access " in each and "shop.carts" in each]
    must("the access log has the user", [(each["user"], each["by"]) for each in lines] == [("shop", "token")], lines)
    news = shop.frames("session")
    next(news)
    s.waybill.call("user", "remove", "shop", "--yes")
    with contextlib.suppress(http.client.IncompleteRead):
        must("news end with the login", not list(news))
    shop.refused(401, "not_allowed", "PUT", "/v1/topics/shop.more")


def requests_are_no_connections(s: Served) -> None:
    one = s.api.with_token(s.waybill.call("user", "add", "one", "--look", "*", "--limit", "connections=1", "--token").strip())
    one.get("/v1/topics/orders")
    s.waybill.call("user", "set", "one", "--publish", "orders")
    one.get("/v1/topics/orders")
    news = one.frames("session")
    next(news)
    s.waybill.call("user", "set", "one", "--end-connections")
    until("a new request is let in", lambda: one.ask("GET", "/v1/topics/orders").status == 200)
    with contextlib.suppress(http.client.IncompleteRead):
        must("and keeps no ended news alive", next(news, None) is None)


def a_browser_logs_in_and_out(s: Served) -> None:
    s.waybill.call("user", "add", "anna", "--look", "*", "--password", lines=[PASSWORD])
    s.api.refused(401, "not_allowed", "POST", "/v1/session", headers=basic("anna", "not her password at all"))
    s.api.refused(401, "not_allowed", "GET", "/v1/session", headers={"Authorization": "Digest x"})
    cookie, *terms = s.api.ask("POST", "/v1/session", headers=basic("anna", PASSWORD)).headers["Set-Cookie"].split("; ")
    must("no script and no other site gets the cookie", {"HttpOnly", "SameSite=Strict"} <= set(terms), terms)
    browser = Api(s.api.address, {"Cookie": f"theme=dark; {cookie}"})
    must("the cookie is the user", browser.get("/v1/session")["user"] == "anna")
    browser.refused(403, "not_allowed", "PUT", "/v1/topics/of-anna")
    browser.call("DELETE", "/v1/session")
    browser.refused(401, "not_allowed", "GET", "/v1/session")


def news_come_as_events(s: Served) -> None:
    link = "topics?match=news*"
    frames = s.api.frames(link, "session")
    must("the first frame has everything", next(frames)["changed"].keys() == {link, "session"})
    s.waybill.call("topic", "create", "news")
    changed = next(each["changed"] for each in frames if each["changed"].get(link, {}).get("items"))
    must("a later one has what has changed", list(changed) == [link], changed)
    s.api.refused(400, "bad_argument", "GET", "/v1/live", {"watch": "topics/orders/messages"})
    s.api.refused(422, "limit_reached", "GET", "/v1/live", {"watch": [f"topics?limit={n + 1}" for n in range(17)]})


def news_come_over_a_websocket(s: Served) -> None:
    def frame_after(message: str) -> Any:
        stream.write(bytes([0x81, 0x80 | len(message), 0, 0, 0, 0]) + message.encode())
        stream.flush()
        while True:
            size = stream.read(2)[1]
            frame = json.loads(stream.read(size if size < 126 else struct.unpack("!H", stream.read(2))[0]))
            if frame["changed"] or frame["failed"]:
                return frame

    head = ("GET /v1/live HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            "Sec-WebSocket-Key: d2F5YmlsbCB0ZXN0IGtleQ==\r\nOrigin: ")
    with raw(s.api, head + "http://shop.example") as stream:
        must("a foreign page gets none", status_of(stream) == 403)
    with raw(s.api, f"{head}http://{s.api.address}") as stream:
        must("the node's own page gets one", status_of(stream) == 101)
        must("nonsense is named", frame_after("[]")["failed"]["watch"]["code"] == "bad_argument")
        frame = frame_after('{"watch": ["session", "nothing"]}')
        must("what is watched comes", frame["changed"]["session"]["by"] == "owner", frame)
        must("and what cannot says why", frame["failed"]["nothing"]["code"] == "not_found", frame)


def the_manual_is_followed(s: Served) -> None:
    commands = MANUAL.read_text().split("```sh\n")[1].partition("```")[0]
    commands = commands.replace("127.0.0.1:7413", s.api.address).replace("orders", "manual")
    said = run("bash", "-e", "-c", commands, env=os.environ | {"no_proxy": "*"})
    must("its message has a receipt", '"receipts":["manual/' in said, said)
    must("its table has a head", "\ntopic,id" in said, said)


def metrics_count_by_pattern(s: Served) -> None:
    def page() -> str:
        return s.api.unchecked("GET", "/metrics").body.decode()

    until("a route is its pattern", lambda: 'route="/v1/topics/{topic}",status="403"' in page())
    must("and no path", "/v1/topics/shop" not in page())


def main(binaries: pathlib.Path) -> None:
    with contextlib.ExitStack() as open_until_the_end, a_node(binaries, f"--net.batch-bytes-max={BODY_BYTES_MAX}") as s:
        s.waybill.call("topic", "create", "orders")
        for case in (a_foreign_page_gets_nothing, a_wrong_request_says_what_is_wrong, a_large_body_is_judged_before_it_is_sent,
                     news_come_as_events, news_come_over_a_websocket, users_have_their_grants, requests_are_no_connections,
                     a_browser_logs_in_and_out, the_manual_is_followed, metrics_count_by_pattern):
            case(s)
            say(case.__name__.replace("_", " "))
        watcher = open_until_the_end.enter_context(raw(s.api, "GET /v1/live?watch=alarms HTTP/1.1"))
        must("a watcher is there when the node stops", status_of(watcher) == 200)


if __name__ == "__main__":
    main(parse_bin(__doc__))
