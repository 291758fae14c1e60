#!/usr/bin/python3
"""HTTP as clients and proxies speak it: versions, closing, refusals that arrive, and malformed requests.

Example: tests/api/protocol_test.py --bin build/release/apps
"""
import contextlib
import json
import pathlib
import select
import socket
import urllib.request

from nodes import Served, a_node, parse_bin
from support.checks import must, say, until

PUBLISH = b"POST /v1/topics/orders/messages HTTP/1.1\r\nHost: localhost\r\n"
CHUNKED = PUBLISH + b"Transfer-Encoding: chunked\r\n\r\n"
LAST = b"GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
PASSWORD = "the password of anna"


def connect(s: Served) -> socket.socket:
    host, port = s.api.address.split(":")
    return socket.create_connection((host, int(port)), timeout=30)


def exchange(s: Served, request: bytes, half_close: bool = False) -> bytes:
    """Writes everything before it reads. @returns all that comes until the node closes"""
    with connect(s) as line:
        line.sendall(request)
        if half_close:
            line.shutdown(socket.SHUT_WR)
        return line.makefile("rb").read()


def statuses(answers: bytes) -> list[int]:
    found = []
    while answers:
        head, _, answers = answers.partition(b"\r\n\r\n")
        found.append(int(head.split()[1]))
        answers = answers[int(head.partition(b"Content-Length: ")[2].split()[0]):]
    return found


def bodies(s: Served) -> list[str]:
    return [json.loads(line)["body"] for line in s.waybill.call("export", "orders").splitlines()]


def the_connection_ends_when_the_client_says_so(s: Served) -> None:
    for request in (LAST, b"GET /health/ready HTTP/1.0\r\n\r\n",
                    b"GET /v1/session HTTP/1.1\r\nHost: localhost\r\nConnection: TE, Close\r\n\r\n"):
        answer = exchange(s, request + LAST)
        must(f"{request!r} is the last", statuses(answer) == [200] and b"\r\nConnection: close\r\n" in answer, answer)
    answer = exchange(s, b"GET /health/ready HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n" + LAST)
    must("HTTP/1.0 may ask to stay", statuses(answer) == [200, 200] and b"Connection: keep-alive" in answer, answer)
    head, _, rows = exchange(s, b"GET /v1/topics?format=ndjson HTTP/1.0\r\nConnection: keep-alive\r\n\r\n").partition(b"\r\n\r\n")
    must("HTTP/1.0 gets no chunks", b"chunked" not in head and all(json.loads(each) for each in rows.splitlines()), rows)
    must("an owner that has stopped writing is known",
         b'"by":"owner"' in exchange(s, b"GET /v1/session HTTP/1.1\r\nHost: localhost\r\n\r\n", True))


def a_refusal_arrives_behind_a_large_request(s: Served) -> None:
    large = b"x" * 8_000_000
    sized = b"Content-Length: 8000000\r\n\r\n" + large
    for status, request in ((413, PUBLISH + sized), (413, CHUNKED + b"7a1200\r\n" + large + b"\r\n0\r\n\r\n"),
                            (413, PUBLISH + b"Content-Length: 99999999999999999999999\r\n\r\n"),
                            (405, b"POST /metrics HTTP/1.0\r\n" + sized),
                            (421, PUBLISH.replace(b"localhost", b"shop.example") + sized),
                            (431, PUBLISH + b"Cookie: " + large + b"\r\n\r\n"), (414, b"GET /" + large + b" HTTP/1.1\r\n\r\n")):
        must(f"{request[:90]!r} gets {status}", statuses(exchange(s, request)) == [status])


def a_malformed_request_is_refused_and_ends_its_connection(s: Served) -> None:
    headers = (b"Content-Length: x", b"Content-Length: -1", b"Content-Length: +1", b"Content-Length:", b"Content-Length : 1",
               b"Content-Length: 1\r\nContent-Length: 2", b"Content-Length: 1\r\nTransfer-Encoding: chunked",
               b"Transfer-Encoding: gzip", b"no colon", b"A: b\r\n folded", b"A: b\0c", b"A: b\rc",
               b"Host: localhost", b"Upgrade: websocket\r\nConnection: close")
    chunks = (b"x\r\n", b"\r\n", b"-1\r\n", b"0x1\r\na\r\n", b"1\r\nab\r\n", b"1\na\n", b"1\r\na\r\n0\r\nno trailer\r\n")
    lines = (b"GET /", b"GET / HTTP/1.1", b"GET / HTTP/x", b"GET /a b HTTP/1.1", b"GET v1 HTTP/1.1",
             b"GET http:///v1 HTTP/1.1", b"\x01")
    for request in ([PUBLISH + each + b"\r\n\r\n" for each in headers] + [CHUNKED + each + b"0\r\n\r\n" for each in chunks]
                    + [each + b"\r\n\r\n" for each in lines]):
        answer = exchange(s, request + LAST)
        must(f"{request!r} gets 400 and nothing more", statuses(answer) == [400], answer)
    for status, request in ((505, b"GET / HTTP/2.0\r\n\r\n"), (501, PUBLISH + b"Transfer-Encoding: gzip, chunked\r\n\r\n"),
                            (400, PUBLISH + b"Content-Length: 9\r\n\r\nhalf"), (400, CHUNKED + b"1\r\na\r\n")):
        must(f"{request!r} gets {status}", statuses(exchange(s, request, half_close=True)) == [status])
    must("none of them has published", bodies(s) == [], bodies(s))


def rare_forms_are_understood(s: Served) -> None:
    answers = exchange(s, CHUNKED + b'3;a="b"\r\none\r\n0\r\nVia: a trailer\r\n\r\n'
                       + PUBLISH + b"Content-Length: 3 \r\n\r\ntwo\r\n"
                       b"POST http://localhost/v1/topics/orders/messages?key=k HTTP/1.1\nHost: other\nContent-Length: 5\n\nthree"
                       b"GET http://shop.example/v1/session HTTP/1.1\r\nHost: localhost\r\n\r\n" + LAST)
    must("each is answered in its turn", statuses(answers) == [200, 200, 200, 421, 200], answers)
    must("their bodies are whole", bodies(s) == ["one", "two", "three"], bodies(s))
    for word, is_dry in ("True", True), ("FALSE", False):
        s.api.get("/v1/topics", exact=word)
        purged = s.api.call("POST", "/v1/topics/orders/purge", {"confirm": "orders"}, {"dry_run": word})
        must(f"{word} is a boolean", purged["dry_run"] == is_dry, purged)
    detail = s.api.refused(400, "bad_argument", "PUT", "/v1/topics/new", body={"partitions": None})["detail"]
    must("a null is named", detail == "`partitions` is null: give it a value, or omit it", detail)


def a_websocket_is_closed_in_good_order(s: Served) -> None:
    with connect(s) as line, line.makefile("rb") as stream:
        line.sendall(b"GET /v1/live HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                     b"Host: localhost\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
        head = list(iter(stream.readline, b"\r\n"))
        must("the key is answered as in RFC 6455", b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n" in head, head)
        line.sendall(b"\x88\x82\0\0\0\0\x03\xe9")
        must("the close frame comes back", stream.read().endswith(b"\x88\x02\x03\xe9"))


def a_forwarded_request_is_not_local(s: Served) -> None:
    for name in "Forwarded", "X-Forwarded-For", "X-Forwarded-Proto", "X-Real-IP", "Via":
        for link, status in (("/metrics", 403), ("/metrics/partitions?topic=orders", 403), ("/health/can-stop", 403),
                             ("/v1/topics", 401), ("/health/ready", 200)):
            must(f"{link} with {name} gets {status}", s.api.unchecked("GET", link, headers={name: "x"}).status == status)
    token = s.waybill.call("user", "add", "shop", "--look", "*", "--token").strip()
    for headers, is_secure in (({"X-Forwarded-Proto": "https, http"}, True), ({"X-Forwarded-Proto": "http"}, False),
                               ({"Forwarded": 'for=192.0.2.7;proto="HTTPS"'}, True)):
        cookie = s.api.with_token(token).ask("POST", "/v1/session", headers=headers).headers["Set-Cookie"]
        must(f"the cookie follows {headers}", cookie.endswith("; Secure") == is_secure)


def only_programs_are_asked_for_a_password(s: Served) -> None:
    s.waybill.call("user", "add", "anna", "--look", "*", "--password", lines=[PASSWORD])
    link = f"http://{s.api.address}/v1/session"
    passwords = urllib.request.HTTPPasswordMgrWithDefaultRealm()
    passwords.add_password(None, link, "anna", PASSWORD)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPBasicAuthHandler(passwords))
    with opener.open(urllib.request.Request(link, headers={"Via": "1.1 proxy"}), timeout=60) as answer:
        must("urllib sends its password", json.load(answer)["user"] == "anna")
    asked = s.api.ask("GET", "/v1/session", headers={"Via": "1.1 proxy", "User-Agent": "Mozilla/5.0"}).headers
    must("a browser opens no dialog", asked.get_all("WWW-Authenticate") == ["Bearer"], asked)


def unfinished_bodies_leave_memory_for_others(s: Served) -> None:
    body = b"x" * 1_000_000
    with contextlib.ExitStack() as open_until_the_end:
        stalled: list[socket.socket] = []

        def is_accepted() -> bool:
            return s.api.ask("POST", "/v1/topics/orders/messages", body=body).status == 200

        def exhaust_memory() -> None:
            while is_accepted():
                must("the memory is bounded", len(stalled) < 100)
                stalled.append(open_until_the_end.enter_context(connect(s)))
                stalled[-1].sendall(PUBLISH + b"Via: a stranger\r\nContent-Length: 1000001\r\n\r\n" + body)

        def first_is_answered() -> bool:
            """A body only has to give way while others are refused, and a refused one frees its memory."""
            exhaust_memory()
            return bool(select.select(stalled[:1], [], [], 0.5)[0])

        exhaust_memory()
        s.waybill.call("publish", "orders", lines=[body.decode()])
        until("a silent body gives way", first_is_answered, 30)
        must("and is told so", stalled[0].recv(12) == b"HTTP/1.1 408")
        until("its memory serves others", is_accepted, 30)


def main(binaries: pathlib.Path) -> None:
    with a_node(binaries, "--memory.bytes-max=256MiB", "--net.batch-bytes-max=4MiB") as s:
        s.waybill.call("topic", "create", "orders", "--partitions", "1")
        for case in (the_connection_ends_when_the_client_says_so, a_refusal_arrives_behind_a_large_request,
                     a_malformed_request_is_refused_and_ends_its_connection, rare_forms_are_understood,
                     a_websocket_is_closed_in_good_order, a_forwarded_request_is_not_local,
                     only_programs_are_asked_for_a_password, unfinished_bodies_leave_memory_for_others):
            case(s)
            say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main(parse_bin(__doc__))
