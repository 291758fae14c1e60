#!/usr/bin/python3
"""What HTTP requests cost a node: 5,000 waiting takes need no threads, and no request makes it connect to itself."""
import contextlib
import http.client
import json
import pathlib
import resource
import selectors
import socket

from nodes import Served, a_node, parse_bin
from support.checks import must, say, until

TAKES = 5_000
GROUP = "/v1/topics/orders/groups/billing"


def thread_count(served: Served) -> int:
    return len(list(pathlib.Path(f"/proc/{served.node.process.pid}/task").iterdir()))


def send_take(client: socket.socket) -> None:
    client.sendall(f"POST {GROUP}/take?wait=5m&lease=5m HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())


def await_all_waiting(served: Served, clients: list[socket.socket]) -> None:
    """A request that a busy leader does not answer in time gets 503, and is sent again."""
    with selectors.DefaultSelector() as answered:
        for each in clients:
            answered.register(each, selectors.EVENT_READ, each)

        def consumers() -> int | None:
            for key, _ in answered.select(0):
                with http.client.HTTPResponse(key.data) as response:
                    response.begin()
                    body = response.read()
                must("a take that ends early has 503", response.status == 503, (response.status, body))
                send_take(key.data)
            found = served.api.ask("GET", GROUP)
            return None if found.status == 503 else int(found.json()["partitions"][0]["consumers"])
        until("all takes wait", lambda: consumers() == TAKES and not answered.select(0), 120, details=consumers)


def waiting_takes_need_no_threads(served: Served) -> None:
    api = served.api
    host, port = api.address.split(":")
    api.call("PUT", "/v1/topics/orders", None, {})
    api.call("PATCH", GROUP, None, {"delay": "0"})
    idle = thread_count(served)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.create_connection((host, int(port)), 120)) for _ in range(TAKES)]
        for each in clients:
            send_take(each)
        await_all_waiting(served, clients)
        must("they need no threads", thread_count(served) <= idle + 4, (idle, thread_count(served)))
        api.refused(503, "overloaded", "POST", GROUP + "/take", {"wait": "1s"})
        for first in range(0, TAKES, 100):
            api.call("POST", "/v1/topics/orders/messages", {"as": "lines"}, "\n".join(map(str, range(first, first + 100))))
        messages = []
        for each in clients:
            with http.client.HTTPResponse(each) as response:
                response.begin()
                messages += json.load(response)["messages"]
    must("each gets one message, at its first attempt",
         sorted((int(m["body"]), m["attempt"]) for m in messages) == [(number, 1) for number in range(TAKES)])
    for first in range(0, TAKES, 1_000):
        api.call("POST", GROUP + "/ack", None, [m["lease"] for m in messages[first:first + 1_000]])


def connections_to_itself(served: Served) -> list[str]:
    """The node's TCP sockets whose peer is its own RPC port."""
    process = pathlib.Path(f"/proc/{served.node.process.pid}")
    own = set()
    for each in (process / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            own.add(str(each.readlink()))
    rows = [line.split() for table in (process / "net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    must("the node's sockets are found", any(f"socket:[{row[9]}]" in own for row in rows))
    return [row[1] for row in rows if f"socket:[{row[9]}]" in own and int(row[2].split(":")[1], 16) == served.node.port]


def the_node_does_not_connect_to_itself(served: Served) -> None:
    api = served.api

    def run_job(link: str, body: object = None) -> None:
        job = "/v1/jobs/" + api.call("POST", link, None, body)["id"]
        until(f"{link} is done", lambda: api.get(job)["state"] == "done")

    receipt = api.call("POST", "/v1/topics/orders/messages", None, "x")["receipts"][0]
    lease = api.call("POST", GROUP + "/take", {"wait": "20s"})["messages"][0]["lease"]
    api.call("POST", GROUP + "/nack", {"bury": True}, lease)
    for link in ("/v1/overview", "/v1/users", "/v1/topics/orders", "/v1/topics/orders/messages", GROUP + "/dead-letters",
                 "/v1/messages/" + receipt.partition("@")[0]):
        api.get(link)
    api.call("POST", "/v1/verify", None, receipt)
    run_job(GROUP + "/dead-letters/redrive", {"all": True})
    run_job("/v1/audits")
    api.call("POST", GROUP + "/seek", None, {"to": "latest"})
    api.call("POST", "/v1/topics/orders/purge", None, {"confirm": "orders"})
    must("the node has no connection to itself", not connections_to_itself(served), connections_to_itself(served))


def main() -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    must("the hard limit of open files (ulimit -Hn) allows the connections", most >= TAKES + 2_000, most)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # the node inherits it
    with a_node(parse_bin(__doc__), f"--http.connections-max={2 * TAKES}", f"--http.waiting-max={TAKES}",
                "--http.wait-max=5m") as served:
        for story in (waiting_takes_need_no_threads, the_node_does_not_connect_to_itself):
            story(served)
            say(story.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
