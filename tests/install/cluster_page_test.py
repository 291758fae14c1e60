#!/usr/bin/env python3
"""From the release files to a secured cluster on three hosts, by the commands of docs/cluster.md. Needs root.

--long goes on: it replaces the CA and a machine, and turns a single node into a second cluster on the same ensemble.

Example: sudo tests/install/cluster_page_test.py --dist build/dist
"""
import argparse
import json
import re
import shutil
import socket
import ssl
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from hosts import Site, in_a_site  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.page import BLOCK, ROOT  # noqa: E402
from support.programs import run  # noqa: E402

PAGE = (ROOT / "docs/cluster.md").read_text(encoding="utf-8")
SETUP, ADMINISTRATOR = (text.splitlines() for language, text in BLOCK.findall(PAGE) if language == "sh")
AS_SHOP = "--ca cluster/ca.crt --secret-file shop.token"


def printed_commands(output: str) -> list[str]:
    return re.findall(r"^  (\S.*)", output, re.MULTILINE)


def from_the_page(pattern: str) -> str:
    (command,) = re.findall(pattern, PAGE)
    return str(command)


def bodies(site: Site, on: int, topic: str = "orders") -> list[str]:
    return [json.loads(line)["body"] for line in site.sh(f"waybill browse {topic} --json 2> /dev/null", on).splitlines()]


def every_client_publishes(site: Site) -> None:
    printed = printed_commands([site.sh(each) for each in SETUP][1])
    must("the page has the commands that are printed", printed[:3] == SETUP[2:], printed)
    for client in printed[3:]:
        site.sh(client)
    typed = len(SETUP + printed[3:])
    must("at most ten commands are typed", typed <= 10, typed)
    must("each client has published", sorted(bodies(site, 2)) == ["amqp", "http", "kafka", "native"], bodies(site, 2))
    for each in ADMINISTRATOR[:2]:
        site.sh(each, typed="a few words in a row\n")
    site.until("\n".join(ADMINISTRATOR[2:]))  # a new replica may still be catching up
    say(f"{typed} commands until four kinds of client have published")
    site.sh("waybill user add reader --consume other/group --token > reader.token")
    site.until(printed[5].replace("shop", "reader") + " -X message.timeout.ms=2000 || true\n"
               "ssh 10.0.0.1 cat /var/log/waybilld.log | grep 'a producer needs --publish orders'")


def start_capture(file: Path) -> subprocess.Popen[bytes]:
    """Of all that crosses the bridge."""
    with file.open("wb") as output:
        capture = subprocess.Popen(["tcpdump", "-i", "lan", "-B", "65536", "-w", "-"], stdout=output, stderr=subprocess.PIPE)
    must("tcpdump listens", capture.stderr and b"listening on" in capture.stderr.readline())
    return capture


def the_capture_has_no_secret(site: Site, file: Path) -> None:
    for port in 2281, 2888, 3888:
        records = run("tcpdump", "-nr", file, f"port {port} and tcp[(tcp[12] >> 4) * 4 : 2] = 0x1703").count(" IP ")
        must(f"the capture has TLS records at port {port}", records > 0)
        say(f"port {port}: {records} packets of TLS")
    captured = file.read_bytes()
    must("it would show plain text", b"a plain marker" in captured)
    secrets = [(site.home / each).read_bytes().strip() for each in ("cluster/zookeeper.secret", "shop.token")]
    for text in *secrets, b"/waybill/", b"digest", b"orders":
        must(f"the capture does not have {text!r}", text not in captured)


def handshake(site: Site, number: int, port: int, certificate: str | None) -> str:
    """With TLS 1.2, in which the client learns at once that it is refused."""
    context = ssl.create_default_context(cafile=site.home / "cluster/ca.crt")
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    if certificate:
        context.load_cert_chain(site.home / certificate / "node.crt", site.home / certificate / "node.key")
    try:
        with socket.create_connection((f"10.0.0.{number}", port), 30) as connection:
            context.wrap_socket(connection, server_hostname=f"n{number}").close()
    except ConnectionRefusedError:
        return "closed"
    except (ssl.SSLError, ConnectionError):
        return "refused"
    return "accepted"


def zookeeper_needs_a_certificate(site: Site) -> None:
    site.sh("waybill certs new foreign n1=10.0.0.1")
    listeners = [(number, int(port)) for number in (1, 2, 3) for address, port in
                 re.findall(r"(\S+):(\d+) .*(?:java|stunnel)", site.sh("ss -Hltnp", on=number)) if "127.0.0.1" not in address]
    must("these ports are open", sorted(port for _, port in listeners) == [2281] * 3 + [2888] + [3888] * 3, listeners)
    for number, port in listeners:
        found = [handshake(site, number, port, each) for each in (None, "foreign/n1", "cluster/n1")]
        must(f"port {port} of host {number} accepts only the cluster's CA", found == ["refused", "refused", "accepted"], found)
        with socket.create_connection((f"10.0.0.{number}", port), 30) as plain:
            plain.sendall(b"srvr, and a plain marker\n")
            try:
                must("a client without TLS gets at most an alert", plain.recv(1) in (b"", b"\x15"))
            except ConnectionResetError:
                continue
    say("ZooKeeper's ports refuse clients without a certificate of the cluster")


def root_on_a_node_needs_no_login(site: Site) -> None:
    site.until("waybill cluster status && waybill alarms", on=2)
    site.sh("cp /etc/waybill/tls/node.crt .; echo broken > /etc/waybill/tls/node.crt; kill -HUP $(cat /run/waybilld.pid)", on=3)
    site.until("waybill alarms | grep 'n3.*certificate-unusable'", on=2)
    follower = site.sh("waybill alarms --follow > followed 2>&1 & echo $!", on=2)
    site.until("grep certificate-unusable followed", on=2)
    site.sh("cp node.crt /etc/waybill/tls; kill -HUP $(cat /run/waybilld.pid)", on=3)
    site.until(f"grep 'over  n3  certificate-unusable' followed && kill {follower}", on=2)
    site.refused("waybill --server /run/another.sock node can-stop", "No answer at", on=3)
    # As where HTTP listens only at the machine's address.
    site.sh("iptables -A INPUT -i lo -p tcp --dport 7413 -j REJECT", on=3)
    site.refused("setpriv --reuid nobody waybill node can-stop --wait 1s", "Stopped waiting", on=3)
    site.sh(from_the_page(r"sudo waybill node can-stop .*"), on=3)
    site.until("waybill cluster status", on=3)
    say("root on a node sees the alarms of the others, and restarts it")


def a_node_is_added_from_the_archive(site: Site) -> None:
    site.add(4)
    init = from_the_page(r"`(waybill cluster init cluster n4=.*?)`").replace("10.0.0.4", "host4.example.org,mq.example.org")
    deploy, rebalance = printed_commands(site.sh(init))
    site.refused("cluster/deploy n4", "Waybill is not installed")
    site.refused("cluster/deploy n4 --package SHA256SUMS", "is neither the Debian package")
    site.sh("echo messages > /var/lib/waybill/FORMAT", on=4)
    site.refused("cluster/deploy n4 --user anna --package waybill-*.tar.gz", "holds the data of a node")
    site.sh("test ! -e /etc/waybill; rm /var/lib/waybill/FORMAT", on=4)
    site.sh(f"{deploy}\n{rebalance}\nwaybill publish orders --body added --server host4.example.org {AS_SHOP}")
    for name, expected in ("n4", "200"), ("mq.example.org", "200"), ("other.example.org", "421"):
        status = site.sh(f"curl -so /dev/null -w '%{{http_code}}' --cacert cluster/ca.crt -H 'Host: {name}:7413' "
                         '-H "Authorization: Bearer $(cat shop.token)" https://host4.example.org:7413/v1/topics')
        must(f"HTTP answers {expected} to {name}", status == expected, status)
    upgrade = re.findall(r"sudo tar .*\n.*", (ROOT / "docs/upgrading.md").read_text(encoding="utf-8"))[0]
    site.sh("systemctl stop waybilld", on=4)
    site.refused("cluster/deploy n4", "waybilld is stopped, and stays so")
    site.sh(f"cd {site.home}; {upgrade}", on=4)
    say("a fourth node, from the archive")


def nothing_is_overwritten(site: Site) -> None:
    state = "cat /etc/waybill/tls/* /etc/waybill/waybilld.ini /run/*.pid | cksum"
    before = site.sh(f"echo '; mine' >> /etc/waybill/waybilld.ini; {state}", on=1)
    site.refused(f"{site.home}/cluster/n2/install", "already the node n1", on=1)
    site.refused(SETUP[1].replace("init cluster", "init again") + "; again/deploy", "belongs to another cluster")
    site.refused("mkdir waybill-9.0.0; tar -czf next.tgz waybill-9.0.0; cluster/deploy --package next.tgz", "does not upgrade")
    site.refused(r"sed -i 's/$/\r/' again/n2/install; again/deploy", "Windows line endings")
    must("a changed configuration is reported", "keeping /etc/waybill/waybilld.ini" in site.sh("cluster/deploy"))
    must("no file has changed, and nothing was restarted", site.sh(state, on=1) == before)


def zookeepers_leader_fails(site: Site) -> int:
    leader = until("ZooKeeper has a leader", lambda: [n for n in (1, 2, 3) if ":2888 " in site.sh("ss -Hltn", on=n)])[0]
    other = leader % 3 + 1
    replicas = ",".join(f"n{(leader + each - 1) % 3 + 1}" for each in range(3))
    site.sh(f"waybill partition move orders 0 --to {replicas}", on=other)
    before = bodies(site, other)
    site.power_off(leader)
    site.sh("waybill publish orders --body failover", on=other)
    must("nothing is missing", sorted(bodies(site, other)) == sorted([*before, "failover"]))
    say("the machine with the leaders of ZooKeeper and of the partition fails, and publishing continues")
    return int(leader)


def certificates_are_reloaded(site: Site) -> None:
    site.sh("cluster/deploy")
    for number in 1, 2, 3:
        for port in 2281, 3888, 7411:
            site.until(f"openssl s_client -connect 10.0.0.{number}:{port} -cert cluster/n1/zookeeper.pem < /dev/null |"
                       f"openssl x509 | cmp - cluster/n{number}/node.crt")


def the_ca_is_replaced(site: Site) -> None:
    site.sh("cp -r cluster/n1 old")
    for _ in range(3):
        site.until("waybill certs change-ca cluster")
        certificates_are_reloaded(site)
    until("ZooKeeper refuses the old CA",
          lambda: {handshake(site, number, port, "old") for number in (1, 2, 3) for port in (2281, 3888)} == {"refused"})
    site.until("waybill cluster status", on=1)
    say("another CA, without a restart")


def a_machine_is_replaced(site: Site) -> None:
    lost = zookeepers_leader_fails(site)
    run("ip", "link", "del", f"to{lost}")
    site.files(lost).rename(site.folder / "lost")
    site.add(lost)
    site.sh(f"ip neigh flush all; cluster/deploy --package waybill_*.deb n{lost}")
    site.until("waybill cluster status && waybill audit --deep", on=lost)
    say("a new machine takes the place of a lost one")


def a_single_node_joins_an_existing_ensemble(site: Site) -> None:
    for number in 5, 6, 7:
        site.add(number)
    site.sh(f"dpkg -i {site.home}/waybill_*.deb; systemctl restart waybilld\n"
            "waybill topic create kept; waybill publish kept --body before", on=5)
    site.sh("waybill cluster init second a=10.0.0.5 b=10.0.0.6 c=10.0.0.7 "
            "--zookeeper 10.0.0.1:2281,10.0.0.2:2281,10.0.0.3:2281 --zookeeper-ca cluster/ca.crt")
    for number in 1, 2, 3:
        site.sh(f"cat {site.home}/second/ca.crt >> /etc/waybill/tls/ca.crt", on=number)
    site.refused("second/deploy a --keep-data", "a node is running")
    site.sh("systemctl stop waybilld; sed -i 's/^; lease = .*/lease = 77s/' /etc/waybill/waybilld.ini", on=5)
    site.refused("second/deploy a --keep-data", "waybilld.ini: delivery.lease deploy: failed")
    site.sh("printf '[delivery]\\nlease = 77s\\n' >> second/a/waybilld.ini")
    site.sh("second/deploy --package waybill_*.deb --keep-data")
    site.sh(from_the_page(r"waybill cluster adopt .*") + " --yes", on=5)
    site.until("waybill cluster status", on=6)
    must("the single node's message is in the cluster", bodies(site, 6, "kept") == ["before"])
    must("the clusters are apart", "orders" not in site.sh("waybill topic list", on=6))
    say("a single node becomes a second cluster, on an existing ensemble")


def test(site: Site, options: argparse.Namespace) -> None:
    for name in "SHA256SUMS", *(options.dist / "SHA256SUMS").read_text().split()[1::2]:
        shutil.copy(options.dist / name, site.home)
    for number in 1, 2, 3:
        site.add(number)
    capture = start_capture(site.folder / "capture")
    every_client_publishes(site)
    zookeeper_needs_a_certificate(site)
    root_on_a_node_needs_no_login(site)
    a_node_is_added_from_the_archive(site)  # it has no ZooKeeper, so its login crosses the bridge
    nothing_is_overwritten(site)
    site.sh("waybill certs renew cluster --all")
    certificates_are_reloaded(site)
    site.power_on(zookeepers_leader_fails(site))
    site.until("waybill cluster status && waybill audit --deep")
    capture.terminate()
    must("the capture is complete", b"\n0 packets dropped by kernel" in capture.communicate(timeout=60)[1])
    the_capture_has_no_secret(site, site.folder / "capture")
    if options.long:
        the_ca_is_replaced(site)
        a_machine_is_replaced(site)
        a_single_node_joins_an_existing_ensemble(site)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dist", type=Path, required=True, help="the folder that scripts/release has written")
    parser.add_argument("--long", action="store_true", help="also the rarer operations")
    arguments = parser.parse_args()
    in_a_site(lambda site: test(site, arguments))
