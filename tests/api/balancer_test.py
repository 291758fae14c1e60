#!/usr/bin/python3
"""Clients behind HAProxy, which names them by PROXY protocol v2: at every listener, with and without TLS.

Example: tests/api/balancer_test.py --bin build/release/apps
"""
import concurrent.futures
import contextlib
import dataclasses
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess
import tempfile
from typing import Iterator

import pika  # type: ignore[import]

from nodes import Api, CommandLine, Served, a_node, parse_bin
from support.checks import must, say, until
from support.programs import free_port, run

CLIENT = "192.0.2.7"  # only ever written into headers: all connections stay on loopback
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
PASSWORD = "the password of the crowd"


@dataclasses.dataclass
class Balanced:
    s: Served
    ca: pathlib.Path
    direct: dict[str, int]  # ports, by listener
    balanced: dict[str, int]

    def tls(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.ca)

    def logs(self, words: str) -> None:
        until(f"the node logs: {words}", lambda: words in (self.s.work / "node.log").read_text())

    def publish_by_amqp(self, listener: str, user: str, secret: str, has_tls: bool = True) -> None:
        with pika.BlockingConnection(pika.ConnectionParameters(
                "127.0.0.1", self.balanced[listener], credentials=pika.PlainCredentials(user, secret), stack_timeout=60,
                ssl_options=pika.SSLOptions(self.tls(), "127.0.0.1") if has_tls else None)) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.basic_publish("", "jobs", b"two boxes", mandatory=True)

    def amqp_refuses(self, listener: str, user: str, secret: str, has_tls: bool = True) -> bool:
        try:
            self.publish_by_amqp(listener, user, secret, has_tls)
        except pika.exceptions.AMQPConnectionError:
            return True
        return False

    def native(self, token: str, *words: str) -> tuple[int, str]:
        waybill = CommandLine(self.s.waybill.program.parents[1], self.balanced["native"])
        waybill.environment |= {"WAYBILL_SECRET": token} if token else {}
        status, said = waybill.try_call("--ca", str(self.ca), *words)
        return int(status), str(said)


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def haproxy(work: pathlib.Path, to: dict[str, int]) -> Iterator[dict[str, int]]:
    """Runs as the node's own system user, and so would be its owner. Gives its ports."""
    ports = {name: free_port() for name in to}
    text = "global\n maxconn 200\ndefaults\n mode tcp\n timeout connect 60s\n timeout client 60s\n timeout server 60s\n"
    for name, port in ports.items():
        text += (f"listen {name}\n bind 127.0.0.1:{port}\n tcp-request connection set-src ipv4({CLIENT})\n"
                 " tcp-request connection set-src-port int(4711)\n"
                 f" server node 127.0.0.1:{to[name]} send-proxy-v2 proxy-v2-options crc32c check inter 60s\n")
    (work / "haproxy.cfg").write_text(text)
    with subprocess.Popen([shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-q", "-f", work / "haproxy.cfg"]) as process:
        try:
            until("HAProxy listens", lambda: all(map(listens, ports.values())))
            yield ports
        finally:
            process.kill()


def answer_to(port: int, header: bytes, link: str = "/v1/session", token: str = "") -> bytes:
    """Sends the header byte by byte, then a request in plain text."""
    with socket.create_connection(("127.0.0.1", port), timeout=60) as line, contextlib.suppress(ConnectionError):
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in header:
            line.send(bytes([byte]))
        line.sendall(f"GET {link} HTTP/1.0\r\n{f'Authorization: Bearer {token}' if token else 'Accept: */*'}\r\n\r\n".encode())
        return line.makefile("rb").read()
    return b""


def header_of(source: str) -> bytes:
    family, code = (socket.AF_INET6, 0x21) if ":" in source else (socket.AF_INET, 0x11)
    addresses = socket.inet_pton(family, source) * 2 + bytes(4)
    return SIGNATURE + struct.pack("!BBH", 0x21, code, len(addresses)) + addresses


def a_proxied_client_is_never_the_owner(b: Balanced) -> None:
    status, said = b.native("", "topic", "list")
    must("the command line needs a login", status != 0 and "requires a login" in said, said)
    must("so does AMQP", b.amqp_refuses("amqp", "guest", "guest") and b.amqp_refuses("amqps", "guest", "guest"))
    api = Api(f"127.0.0.1:{b.balanced['http']}", tls=b.tls())
    api.refused(401, "not_allowed", "GET", "/v1/session")
    must("metrics are closed to it", api.unchecked("GET", "/metrics").status == 403)
    must("but for their own listener", answer_to(b.balanced["probe"], b"", "/metrics").startswith(b"HTTP/1.1 200"))
    must("a client on loopback is no owner", answer_to(b.direct["http"], header_of("127.0.0.1")).startswith(b"HTTP/1.1 401"))
    local = SIGNATURE + b"\x20\0\0\0"
    must("nor is the balancer itself", answer_to(b.direct["http"], local).startswith(b"HTTP/1.1 403"))
    must("which may check the node's health", answer_to(b.direct["http"], local, "/health/ready").startswith(b"HTTP/1.1 200"))
    must("a local program still is", b.s.api.get("/v1/session")["by"] == "owner")


def the_real_address_counts(b: Balanced) -> None:
    far, near = (b.s.waybill.call("user", "add", name, "--administer", "--token", "--from", network).strip()
                 for name, network in (("far", "192.0.2.0/24"), ("near", "127.0.0.0/8")))
    api = Api(f"127.0.0.1:{b.balanced['http']}", tls=b.tls())
    api.with_token(far).get("/v1/topics/jobs")
    checks = [api.with_token(far).unchecked("GET", f"/api/health/checks/certificate-expiration/{each}").status
              for each in ("1/days", "200/years")]
    must("the certificates are valid for a day, and not for ever", checks == [200, 503], checks)
    api.refused(401, "not_allowed", "GET", "/v1/session", headers={"Authorization": f"Bearer {near}"})
    must("a token holds in its network alone", b.native(far, "topic", "list")[0] == 0 != b.native(near, "topic", "list")[0])
    for listener in "amqp", "amqps":
        b.publish_by_amqp(listener, "far", far)
    must("also over AMQP", b.amqp_refuses("amqps", "near", near))
    visits = b.s.waybill.objects("user", "show", "far")[0]["visits"]
    must("each protocol's visit has the address", len(visits) >= 3 and {each["from"] for each in visits} == {CLIENT}, visits)
    listed = b.native(far, "connection", "list", "--match", CLIENT)[1]
    must("a connection has the client's port", f"{CLIENT}:4711" in listed, listed)
    b.logs(f'"from":"{CLIENT}"')
    must("plain text from another machine is refused", b.amqp_refuses("amqp", "far", far, has_tls=False))
    b.logs(f"a client from {CLIENT} is refused: it connected without TLS")
    must("and from this one not", b'"user":"near"' in answer_to(b.direct["http"], header_of("::ffff:127.0.0.9"), token=near))
    must("IPv6 is read", b"requires TLS" in answer_to(b.direct["http"], header_of("2001:db8::7"), token=near))


def a_crowd_with_one_password_gets_in(b: Balanced) -> None:
    b.s.waybill.call("user", "add", "crowd", "--administer", "--password", lines=[PASSWORD])
    with concurrent.futures.ThreadPoolExecutor(80) as pool:
        refused = list(pool.map(lambda _: b.amqp_refuses("amqps", "crowd", PASSWORD), range(80)))
    must("nobody is refused", not any(refused), sum(refused))


def a_bad_header_is_refused_with_its_reason(b: Balanced) -> None:
    for header, words in ((b"PROXY TCP4 192.0.2.7 192.0.2.1 1 2\r\n", "it uses version 1 of the PROXY protocol"),
                          (SIGNATURE + b"\x31\x11\0\0", "its PROXY header has an unknown version"),
                          (SIGNATURE + b"\x21\x11\0\4" + bytes(4), "its PROXY header is too short"),
                          (SIGNATURE + b"\x21\x12\0\x0c" + bytes(12), "its PROXY header names a protocol other than TCP")):
        for listener, place in ("native", ""), ("http", " at http.listen"):
            must(f"{header!r} gets no answer", answer_to(b.direct[listener], header) == b"")
            b.logs(f"is refused{place}: {words}")
    with socket.create_connection(("127.0.0.1", b.direct["amqp"]), timeout=60, source_address=("127.0.0.2", 0)) as line:
        line.sendall(header_of(CLIENT))
        b.logs("a client from 127.0.0.2 is refused: it uses the PROXY protocol, and is not listed in net.proxy-from")


def tls_ends_with_close_notify(b: Balanced) -> None:
    context = b.tls()
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    with context.wrap_socket(socket.create_connection(("127.0.0.1", b.balanced["http"]), timeout=60),
                             server_hostname="127.0.0.1", suppress_ragged_eofs=False) as line:
        line.sendall(b"GET /health/ready HTTP/1.0\r\n\r\n")
        must("the answer is read to its end", line.makefile("rb").read().endswith(b"The node is ready.\n"))


def local_logins_can_be_left_to_the_socket(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with a_node(binaries, "--net.local-logins=socket", f"--net.socket={work}/socket") as s:
        status, said = s.waybill.try_call("topic", "list")
        must("TCP knows no owner", status != 0 and "requires a login" in said, said)
        s.api.refused(401, "not_allowed", "GET", "/v1/session")
        token = s.waybill.call("--server", f"unix:{work}/socket", "user", "add", "ops", "--administer", "--token").strip()
        s.api.with_token(token).call("PUT", "/v1/topics/orders")
    say("local logins can be left to the socket")


def a_login_outlasts_its_timeout_while_other_passwords_are_checked(binaries: pathlib.Path) -> None:
    def log_in(user: str) -> None:
        credentials = pika.PlainCredentials(user, PASSWORD + user)
        pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, credentials=credentials, stack_timeout=60)).close()

    port, users = free_port(), [f"user-{n}" for n in range(6)]
    with a_node(binaries, "--net.login-timeout=1500ms", f"--amqp.listen=127.0.0.1:{port}") as s:
        for user in users:
            s.waybill.call("user", "add", user, "--administer", "--password", lines=[PASSWORD + user])
        with concurrent.futures.ThreadPoolExecutor(len(users)) as pool:
            list(pool.map(log_in, users))
    say("a login outlasts its timeout while other passwords are checked")


def main(binaries: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-balancer-") as folder:
        work = pathlib.Path(folder)
        run(binaries / "waybill" / "waybill", "certs", "new", work / "certs", "waybill-1=127.0.0.1")
        keys = {"amqp": "amqp.listen", "amqps": "amqp.tls-listen", "probe": "http.probe-listen"}
        direct = {name: free_port() for name in keys}
        with a_node(binaries, "--net.proxy-from=127.0.0.1", f"--tls.directory={work}/certs/waybill-1",
                    *(f"--{key}=127.0.0.1:{direct[name]}" for name, key in keys.items())) as s:
            direct |= {"native": s.node.port, "http": int(s.api.address.partition(":")[2])}
            with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", direct["amqp"])) as owner:
                owner.channel().queue_declare("jobs", durable=True)
            with haproxy(work, direct) as balanced:
                for case in (a_proxied_client_is_never_the_owner, the_real_address_counts, a_crowd_with_one_password_gets_in,
                             a_bad_header_is_refused_with_its_reason, tls_ends_with_close_notify):
                    case(Balanced(s, work / "certs" / "ca.crt", direct, balanced))
                    say(case.__name__.replace("_", " "))
        local_logins_can_be_left_to_the_socket(binaries, work)
    a_login_outlasts_its_timeout_while_other_passwords_are_checked(binaries)


if __name__ == "__main__":
    main(parse_bin(__doc__))
