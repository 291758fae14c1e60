#!/usr/bin/env python3
"""One node for other machines: who gets in, what strangers cost it, and that no secret shows anywhere.

Example: sudo tests/system/closed_node_test.py --bin build/release/apps
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import ssl
import sys
import time
import warnings

sys.dont_write_bytecode = True
from machines import ROOT, World, in_a_world, until  # noqa: E402
from support.checks import must, say  # noqa: E402

NODE = ("10.0.0.1", 7411)
SAMPLE = ROOT / "tests" / "format" / "samples" / "single-1"
PASSWORD = "canary-password-of-anna"
CONFIGURATION = """[node]
data-dir = "/var/lib/waybill"
allow-single = true
log-level = trace
[storage]
disk-free-min = 0
[http]
listen = "*:7413"
[net]
listen = "*:7411"
"""


def the_kernel_says_who_is_there(w: World) -> None:
    over_tcp = "waybill --server 127.0.0.1 topic list"
    w.sh(w.on(1, over_tcp, "waybill"))
    w.sh(w.on(1, "waybill topic create orders"))
    w.refused(w.on(1, over_tcp), "the system user root is not known")
    for command in (over_tcp, "waybill topic list"):
        w.refused(w.on(1, command, "bert"), "waybill user add bert --local")
    w.sh(w.on(1, "waybill user add bert --local --look '*'"))
    for command in (over_tcp, "waybill topic list"):
        must("bert sees the topic", "orders" in w.sh(w.on(1, command, "bert")))
    w.refused(w.on(1, "waybill topic create mails", "bert"), "waybill user set bert --manage mails")
    say("this machine: the node's user; root over the socket alone; another user once it has a name")


def a_url_is_all_that_a_client_needs(w: World) -> str:
    """@returns the URL"""
    w.sh(w.on(1, "waybill user add shop --publish '*' --consume '*/*' --url 10.0.0.1") + " > url")
    url = pathlib.Path("url").read_text().strip()
    pathlib.Path("token").write_text(re.findall(r"wb_\w+", url)[0] + "\n")
    w.sh(f"export WAYBILL_URL='{url}'; waybill publish orders --body 'two boxes'\n"
         "waybill consume orders --group billing --max 1 --exec 'env > handed; cat /proc/$PPID/environ >> handed'")
    w.refused(f"WAYBILL_URL='{url}' waybill --server 10.0.0.1:7411 topic create mails", "shop may not")
    must("a command gets no secret", "wb_" not in pathlib.Path("handed").read_text())
    w.refused(f"WAYBILL_URL='{url[:-4]}0000' waybill topic list", "which is not a CA that this side trusts")
    w.refused(f"waybill --server '{url}' topic list", "cannot be an argument")
    w.refused("waybill --secret canary topic list", "cannot be an argument")
    w.sh(f"cp {w.files(1)}/lib/waybill/tls/ca.crt .; chmod 644 token")
    as_shop = "waybill --server 10.0.0.1 --secret-file token topic list"
    w.refused(f"{as_shop} --ca ca.crt", "chmod o-rw token")
    w.sh(f"chmod 600 token; {as_shop} --ca ca.crt")
    w.refused(as_shop, "which is not a CA that this side trusts", "--ca FILE")
    w.refused("waybill --server 10.0.0.1 --ca ca.crt topic list", "requires a login")
    w.refused("waybill --server 10.0.0.1 --plain topic list", "requires TLS: use a newer client")
    must("the node says so too", "a client from 10.0.0.254 is refused: it connected without TLS" in w.log(1), w.log(1))
    say("other machines: TLS and a name, or a sentence that says what is missing")
    return url


def http_has_the_same_doors(w: World) -> None:
    curl = "curl -sS --noproxy '*' -w ' %{http_code}'"
    secured = f"{curl} --cacert {w.files(1)}/lib/waybill/tls/ca.crt"
    bearer = '-H "Authorization: Bearer $(cat token)"'
    here = f"{curl} http://127.0.0.1:7413/v1/session"
    for command, words in (
            (w.on(1, here, "waybill"), '"by":"owner"'),
            (w.on(1, here, "bert"), '"user":"bert"'),
            (w.on(1, here), "the system user root is not known"),
            (f"{curl} {bearer} http://10.0.0.1:7413/v1/session", "requires TLS for connections from other machines"),
            (f"{secured} https://10.0.0.1:7413/v1/topics", " 401"),
            (f"{secured} https://10.0.0.1:7413/metrics", " 403"),
            (f"{secured} https://10.0.0.1:7413/health/ready", " 200"),
            (f"{secured} {bearer} -d 'over https' https://10.0.0.1:7413/v1/topics/orders/messages", '"receipts"'),
            (f"{secured} {bearer} -X PUT https://10.0.0.1:7413/v1/topics/mails", "shop may not")):
        said = w.sh(command)
        must(f"{command} says {words}", words in said, said)
    visits = [each for each in json.loads(w.sh(w.on(1, "waybill user show shop --json")))["visits"] if each["client"] == "http"]
    must("a visit has the caller's address", [(each["from"], each["tls"]) for each in visits] == [("10.0.0.254", True)], visits)
    say("HTTP: the kernel's word on this machine; TLS and a user from others")


def no_secret_leaves_in_plain(w: World) -> None:
    with socket.create_server(("10.0.0.254", 7000)) as door:
        w.refused(w.on(1, "WAYBILL_SECRET=canary waybill --server 10.0.0.254:7000 --plain topic list"),
                  "refusing to send a secret to another machine")
        must("nothing was sent", door.accept()[0].recv(100) == b"")
    say("--plain: no secret is sent")


def old_tls_is_refused(w: World) -> None:
    warnings.simplefilter("ignore", DeprecationWarning)
    for version, ciphers, is_taken in ((ssl.TLSVersion.TLSv1_1, "ALL:@SECLEVEL=0", False),
                                       (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-SHA", False),
                                       (ssl.TLSVersion.TLSv1_2, "ECDHE+AESGCM", True)):
        context = ssl.create_default_context(cafile="ca.crt")
        context.minimum_version = context.maximum_version = version
        context.set_ciphers(ciphers)
        try:
            with context.wrap_socket(socket.create_connection(NODE), server_hostname=NODE[0]) as secured:
                must("TLS 1.2 gets no session ticket", secured.session and not secured.session.has_ticket)
            must(f"{version.name} with {ciphers} is refused", is_taken)
        except ssl.SSLError as error:
            must(f"{version.name} with {ciphers} is taken", not is_taken, error)
    for words in ("its TLS version is too old", "none of this side's ciphers"):
        until(f"the node says: {words}", lambda: words in w.log(1))
    say("TLS 1.1 and old ciphers are refused")


def resident_mib(w: World) -> float:
    return int(pathlib.Path(f"/proc/{w.pid_of(1)}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") / 2**20


def strangers_harm_nobody(w: World, url: str) -> None:
    written = ssl.MemoryBIO()
    try:
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), written, server_hostname="depot").do_handshake()
    except ssl.SSLWantReadError:
        hello = written.read()
    slow = socket.create_connection(NODE, source_address=("10.0.0.7", 0))
    began = time.monotonic()
    slow.send(hello[:6])
    before = resident_mib(w)
    strangers = [socket.create_connection(NODE) for _ in range(1000)]
    for each in strangers:
        each.send(hello)
    strangers[-1].recv(1)
    must("a thousand handshakes take less than 64 MiB", resident_mib(w) - before < 64, resident_mib(w) - before)
    w.sh(f"WAYBILL_URL='{url}' waybill publish orders --body 'beside strangers'")
    must("a slow handshake is ended", slow.recv(1) == b"" and time.monotonic() - began >= 4.9)
    until("the node says why", lambda: "10.0.0.7 is refused: its TLS handshake took more than 5 s" in w.log(1))
    must("most of one address went sooner", "too many connections have not logged in" in w.log(1))
    say("a thousand half-open handshakes and a slow one: a client works beside them")


def who_guesses_waits(w: World) -> None:
    w.sh(w.on(1, "waybill user add anna --administer --password"), PASSWORD + "\n")
    log_in = "waybill login 10.0.0.1 --user anna --ca ca.crt"
    for _ in range(7):  # the last two wait for their turn, and the next would wait 8 s
        w.refused(f"echo canary-wrong | {log_in}", "user or secret is wrong")
    w.refused(f"echo {PASSWORD} | {log_in} --timeout 4s", "too many failed logins")
    w.sh(w.on(1, f"WAYBILL_SECRET={PASSWORD} waybill --server 127.0.0.1 --user anna topic list", "bert"))
    w.sh(log_in, PASSWORD + "\n")
    must("she is logged in", "login-" in w.sh("waybill user show anna"))
    w.refused("waybill user remove anna --yes", "the last administrator")
    w.sh("waybill --timeout 60s logout")
    shown = w.sh(w.on(1, "waybill user show anna --json"))
    must("her token is gone", json.loads(shown)["tokens"] == [], shown)
    say("guessing: further tries wait, and another address does not")


def plain_may_be_allowed(w: World, url: str) -> None:
    w.stop(1)
    w.start(1, CONFIGURATION + "tls = allowed\n")
    w.refused("waybill --server 10.0.0.1 topic list", "requires a login")
    w.sh(w.on(1, "waybill user add anonymous --publish orders"))
    w.sh("seq 20000 | waybill --server 10.0.0.1 publish orders & plain=$!\n"
         f"seq 20000 | WAYBILL_URL='{url}' waybill publish orders; wait $plain")
    for alarm in ("plain-allowed", "anonymous-allowed"):
        until(f"{alarm} stands", lambda: alarm in w.try_sh(w.on(1, "waybill alarms"))[1])
    say("net.tls = allowed: both work on one port, and the URL has outlived a restart")


def no_secret_shows(w: World) -> None:
    flags = "--coordinator.user=broker --coordinator.secret=canary-of-zookeeper"
    w.sh(w.on(1, f"waybilld {flags} --node.data-dir=/var/lib/other --net.listen=127.0.0.1:7000 --http.listen= "
                 "--node.log-level=trace >> /var/lib/log 2>&1 & waybill --server 127.0.0.1:7000 --timeout 60s topic list"))
    shown = w.log(1) + w.sh(f"waybilld {flags} --dump-config") + w.try_sh(w.on(
        1, "waybill user list --json; waybill user show shop; waybill export waybill.access; waybill alarms"))[1]
    must("the access log was among it", "user add anna --administer --password" in shown, shown)
    shown += "".join(each.read_text() for each in pathlib.Path("/proc").glob("[0-9]*/cmdline"))
    key = (w.files(1) / "lib" / "waybill" / "tls" / "ca.key").read_text().splitlines()[1]
    for secret in ("canary", pathlib.Path("token").read_text()[11:40], key):
        must(f"{secret} shows nowhere", secret not in shown, [line for line in shown.splitlines() if secret in line])
    say("no password, token or key in logs, alarms, lists, --dump-config or ps")


def old_data_stay_open_on_their_machine(w: World) -> None:
    w.add_machine(2)
    shutil.copytree(SAMPLE / "node", w.files(2) / "lib" / "waybill", dirs_exist_ok=True)
    w.sh(w.on(2, "chown -R waybill /var/lib/waybill"))
    as_bert = w.on(2, "waybill --server 127.0.0.1 browse orders", "bert")
    for _ in range(2):
        w.start(2, CONFIGURATION)
        must("another system user reads on", "two boxes" in w.sh(as_bert))
        until("the alarm stands", lambda: "anonymous-allowed" in w.try_sh(w.on(2, "waybill alarms"))[1])
        w.refused(f"waybill --server 10.0.0.2 --ca {w.files(2)}/lib/waybill/tls/ca.crt topic list", "requires a login")
        w.stop(2)
    w.start(2)
    w.sh(w.on(2, f"waybill verify --file {SAMPLE}/receipts.txt; waybill user remove anonymous --yes"))
    w.stop(2)
    w.start(2)
    w.refused(as_bert, "is not known")
    say("data of the first release: anonymous is there for this machine, until it is removed")


def a_second_address_is_this_machine_too(w: World) -> None:
    w.stop(2)
    w.sh(w.on(2, "ip addr add 10.0.0.22/24 dev eth0"))
    w.start(2, CONFIGURATION.replace("*", "10.0.0.22") + 'proxy-from = "10.0.0.9"\n')
    w.sh(w.on(2, "waybill --server 10.0.0.22 topic list", "waybill"))
    token = w.sh(w.on(2, "waybill user add ops --administer --token 2> /dev/null"))
    curl = f"curl -fsS --noproxy '*' --cacert {w.files(2)}/lib/waybill/tls/ca.crt -H 'Authorization: Bearer {token}'"
    until("the API reaches its own node", lambda: w.try_sh(f"{curl} https://10.0.0.22:7413/v1/topics/orders")[0] == 0)
    must("the log names the scheme that works", "API are served at https://10.0.0.22:7413" in w.log(2), w.log(2))
    w.refused(f"{curl} --interface 10.0.0.9 https://10.0.0.22:7413/v1/topics/orders")
    until("the node says why", lambda: "is listed in net.proxy-from, and has sent no PROXY header" in w.log(2))
    say("a second address: the owner and the API work there; a balancer must name its client")


def a_forwarded_port_has_no_owner(w: World) -> None:
    """A rootless container's forwarder dials as the container's root, from the container's own address."""
    inside = """ip link set lo up; ip addr add 10.0.2.100/32 dev lo
        waybilld --node.data-dir=rootless --node.allow-single=true --net.listen='*:7411' --http.listen='*:7413' \\
          --tls.directory= --storage.disk-free-min=0 > rootless.log 2>&1 & trap "kill $!" EXIT
        waybill --server 127.0.0.1 --timeout 60s topic create orders
        for door in '--plain' '--ca rootless/tls/ca.crt'; do waybill --server 10.0.2.100 $door topic list || true; done
        curl -sS --noproxy '*' --cacert rootless/tls/ca.crt -w 'status %{http_code}' https://10.0.2.100:7413/v1/topics"""
    said = w.sh(f"unshare --map-root-user --net sh -ec {shlex.quote(inside)}")
    must("a visitor needs TLS and a name", all(each in said for each in ("requires TLS", "requires a login", "status 401")), said)
    say("a user namespace: the owner comes over loopback alone")


def test(w: World) -> None:
    w.add_machine(1)
    w.start(1, CONFIGURATION)
    the_kernel_says_who_is_there(w)
    url = a_url_is_all_that_a_client_needs(w)
    http_has_the_same_doors(w)
    no_secret_leaves_in_plain(w)
    old_tls_is_refused(w)
    strangers_harm_nobody(w, url)
    who_guesses_waits(w)
    plain_may_be_allowed(w, url)
    no_secret_shows(w)
    old_data_stay_open_on_their_machine(w)
    a_second_address_is_this_machine_too(w)
    a_forwarded_port_has_no_owner(w)


if __name__ == "__main__":
    in_a_world(__doc__, test)
