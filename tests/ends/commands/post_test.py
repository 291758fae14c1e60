#!/usr/bin/python3
"""`waybill consume --post`, against a server of the test's own on loopback.

Example: tests/ends/commands/post_test.py --bin build/release/apps
"""
import base64
import contextlib
import json
import sys
import threading
from collections.abc import Iterator
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, unquote_to_bytes

sys.dont_write_bytecode = True
from desk import Desk, free_port, parse_bin, play  # noqa: E402
from support.checks import must, until  # noqa: E402


class Request(NamedTuple):
    method: str
    path: str
    headers: Message
    body: bytes


class Server(ThreadingHTTPServer):
    """A body of three digits is the status of its answer; `drop` and `hang` get none."""

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{port}/orders"
        self.requests: list[Request] = []
        self.forced: int | None = None  # the status of every answer
        self.closing = threading.Event()

    def posted(self) -> list[bytes]:
        return [each.body for each in self.requests if each.method == "POST"]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        status = self.server.forced or (int(body) if len(body) == 3 and body.isdigit() else 200)
        self.server.requests.append(Request(self.command, self.path, self.headers, body))
        if body == b"hang":
            self.server.closing.wait()
        if body in (b"drop", b"hang"):
            self.close_connection = True
            return
        words = b"\x1b[31mcard declined\nsecond line"
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", str(len(words)))
        self.end_headers()
        self.wfile.write(words)

    do_OPTIONS = do_GET = do_POST

    def log_message(self, format: str, *args: Any) -> None:
        """Requests are in the server's list."""


@contextlib.contextmanager
def a_server(port: int = 0) -> Iterator[Server]:
    with Server(port or free_port()) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.closing.set()
            server.shutdown()


def a_message_can_neither_forge_nor_split_a_header(desk: Desk) -> None:
    desk.topic("forged")
    key = b"k\r\nWaybill-Place: 99\r\n\r\nGET /second HTTP/1.1\x00\xff+%"
    headers = [("Waybill-Group", "other"), ("X\r\nWaybill-Log", "1&a=b\nHost: b"), ("Content-Length", "0")]
    body = bytes(range(256)) * 8
    desk.add("forged", {"key_base64": base64.b64encode(key).decode(), "body_base64": base64.b64encode(body).decode(),
                        "headers": [{"name": name, "value": value} for name, value in headers]}, {"body": ""})
    with a_server() as server:
        desk.call("consume", "forged", "--group", "g", "--max", "2", "--post", server.url)
    first, empty = server.requests
    must("bodies come byte for byte", (first.body, empty.body) == (body, b""))
    must("there are these headers, each once", sorted(first.headers.keys()) == [
        "Accept", "Content-Length", "Content-Type", "Host", "User-Agent", "Waybill-Attempt", "Waybill-Group",
        "Waybill-Headers", "Waybill-Id", "Waybill-Key", "Waybill-Log", "Waybill-Place"], first.headers.keys())
    must("the record is the broker's", (first.headers["Waybill-Group"], first.headers["Waybill-Place"]) == ("g", "0"))
    must("key and headers can be read back", unquote_to_bytes(first.headers["Waybill-Key"]) == key
         and parse_qsl(first.headers["Waybill-Headers"]) == headers, first.headers.items())
    must("2xx acknowledges", desk.is_settled("forged", "g"))


def other_answers_fail_the_message_and_no_redirect_is_followed(desk: Desk) -> None:
    desk.topic("answers", b"202", b"302", b"307", b"500", b"422", b"drop", b"last")
    with a_server() as server:
        desk.call("consume", "answers", "--group", "g", "--max", "11", "--post", server.url, "--never-again", "422", status=3)
    dead = desk.dead("answers")
    must("a message that breaks the server becomes a dead letter", dead.pop("drop").startswith("no answer"))
    must("so do the others", dead == {each: f"HTTP {each}: card declined" for each in ("302", "307", "500", "422")}, dead)
    must("--never-again spares the second attempt", [server.posted().count(each) for each in (b"422", b"500")] == [1, 2])
    must("nothing went elsewhere", {each.path for each in server.requests} == {"/orders"})


def a_request_is_sent_once_for_each_attempt(desk: Desk) -> None:
    desk.topic("reused", b"opens the connection", b"drop")
    with a_server() as server:
        desk.call("consume", "reused", "--group", "g", "--max", "3", "--post", server.url, status=3)
    attempts = [each.headers["Waybill-Attempt"] for each in server.requests if each.body == b"drop"]
    must("a repeat says that it is one", attempts == ["1", "2"], attempts)


def a_trace_goes_on_to_a_server_and_a_command(desk: Desk) -> None:
    desk.topic("traced")
    parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    cases = [[("Traceparent", parent), ("tracestate", "a=1"), ("tracestate", "b=2")],
             [("traceparent", parent), ("tracestate", "a=1\r\nHost: b")],
             [("traceparent", parent + "\r\nWaybill-Place: 9"), ("tracestate", "a=1")]]
    desk.add("traced", *({"headers": [{"name": name, "value": value} for name, value in each], "body": ""} for each in cases))
    with a_server() as server:
        desk.call("consume", "traced", "--group", "g", "--max", "3", "--post", server.url)
    found = [(each.headers["traceparent"], each.headers["tracestate"]) for each in server.requests]
    must("a server gets what is safe to send", found == [(parent, "a=1,b=2"), (parent, None), (None, None)], found)
    desk.begin("env TRACEPARENT=own TRACESTATE=own=1 waybill consume traced --group exec --max 3 "
               "--exec 'echo $TRACEPARENT/$TRACESTATE >> traces'").finish()
    must("so does a command", desk.lines("traces") == [f"{parent}/a=1,b=2", f"{parent}/", "own/own=1"], desk.lines("traces"))


def a_server_that_hangs_fails_the_attempt(desk: Desk) -> None:
    desk.topic("hanging", b"hang", attempts=1)
    with a_server() as server:
        desk.call("consume", "hanging", "--group", "g", "--max", "1", "--post", server.url, "--exec-timeout", "500ms", status=3)
    must("the reason says so", "timed out" in desk.dead("hanging")["hang"], desk.dead("hanging"))


def a_server_that_is_down_or_busy_costs_no_attempt(desk: Desk) -> None:
    desk.topic("down", b"a", b"b", b"c", attempts=1)
    port = free_port()
    words = f"consume down --group g --post http://127.0.0.1:{port}/orders"
    desk.says(1, "was requeued, because the server gave no answer", *words.split(), "--max", "3", "--timeout", "200ms")
    consume = desk.begin(f"waybill {words}")
    until("messages wait", lambda: "no attempt is counted" in consume.text())
    must("a signal ends the wait", desk.stop(consume) == 0)
    with a_server(port) as server:
        server.forced = 503
        consume = desk.begin(f"waybill {words} --max 3")
        until("it is tried again", lambda: len(server.requests) >= 2)
        server.forced = None
        consume.finish()
    must("every request was a first attempt", {each.headers["Waybill-Attempt"] for each in server.requests} == {"1"})
    must("all are done", desk.is_settled("down", "g"))


def a_proxy_without_its_server_costs_one_attempt(desk: Desk) -> None:
    desk.topic("proxied", b"a", b"b", b"c")
    with a_server() as server:
        server.forced = 502
        consume = desk.begin(f"waybill consume proxied --group g --post {server.url}")
        until("it is asked three times", lambda: len(server.requests) >= 3)
        must("only one message was risked", server.posted() == [b"a"], server.posted())
        server.forced = None
        until("all are done", lambda: desk.is_settled("proxied", "g"))
        desk.stop(consume)


def json_has_room_for_what_headers_have_not(desk: Desk) -> None:
    desk.topic("wide", attempts=1)
    desk.add("wide", {"headers": [{"name": "long", "value": "%" * 30_000}], "body": "wide"})
    desk.write("fields", "\ufeffAuthorization: Bearer sesame\r\n\r\n")
    with a_server() as server:
        desk.says(3, "use --format json", "consume", "wide", "--group", "g", "--max", "1", "--post", server.url)
        desk.call("consume", "wide", "--group", "other", "--max", "1", "--post", server.url, "--format", "json",
                  "--post-headers", "fields")
    request, = server.requests
    must("the body is a worker's line", json.loads(request.body)["headers"][0]["value"] == "%" * 30_000)
    must("the headers are the caller's", (request.headers["Authorization"], request.headers["Content-Type"])
         == ("Bearer sesame", "application/json"), request.headers.items())


def wrong_usage_is_refused_and_no_secret_is_repeated(desk: Desk) -> None:
    desk.write("bad-fields", "Accept: */*\nsesame\n")
    desk.write("own-fields", "waybill-place: 7\n")
    with a_server() as server:
        cases: list[tuple[Any, ...]] = [
            (2, "http or https", f"file://{desk.folder}/fields"), (2, "http or https", "orders"),
            (2, "http or https", server.url + "\r\nA: b"), (2, "must not be empty", ""),
            (2, "must not contain a user or password", server.url.replace("//", "//me:sesame@")),
            (2, "300 to 599", server.url, "--never-again", "65"),
            (2, "Line 2", server.url, "--post-headers", "bad-fields"),
            (2, "Line 1", server.url, "--post-headers", "own-fields"),
            (1, "cannot be read", server.url, "--post-headers", "no-fields")]
        for status, part, *words in cases:
            said = desk.says(status, part, "consume", "wide", "--group", "new", "--post", *words)
            must("no secret is repeated", "sesame" not in said, said)
    must("nothing was sent", not server.requests)


if __name__ == "__main__":
    play(parse_bin(__doc__), a_message_can_neither_forge_nor_split_a_header,
         other_answers_fail_the_message_and_no_redirect_is_followed, a_server_that_hangs_fails_the_attempt,
         a_request_is_sent_once_for_each_attempt, a_trace_goes_on_to_a_server_and_a_command,
         a_server_that_is_down_or_busy_costs_no_attempt, a_proxy_without_its_server_costs_one_attempt,
         json_has_room_for_what_headers_have_not, wrong_usage_is_refused_and_no_secret_is_repeated)
