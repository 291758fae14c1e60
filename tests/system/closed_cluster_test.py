#!/usr/bin/env python3
"""Three machines from nothing to a closed cluster, set up by hand with `waybill certs`; and then
what may happen to such a cluster.

Example: sudo tests/system/closed_cluster_test.py --bin build/release/apps
"""
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
import zookeeper_stranger  # noqa: E402
from machines import ZOOKEEPERS, World, in_a_world, until  # noqa: E402
from support.checks import must, say  # noqa: E402

PASSWORD = "a few words in a row\n"
AS_SHOP = "--ca certs/ca.crt --secret-file shop.token"
NODES = """\
waybill certs new certs depot-1=10.0.0.1 depot-2=10.0.0.2 depot-3=10.0.0.3
for n in 1 2 3; do
  scp -r certs/depot-$n/. root@10.0.0.$n:/etc/waybill/tls/
  ssh root@10.0.0.$n 'cat > /etc/waybill/waybilld.ini && systemctl enable --now waybilld' <<END
[node]
id = "depot-$n"
data-dir = "/var/lib/waybill"
actor-listen = "10.0.0.$n:7412"
[net]
listen = "10.0.0.$n:7411"
[coordinator]
servers = "10.0.0.7:2181,10.0.0.8:2181,10.0.0.9:2181"
END
done
"""
PEOPLE = """\
ssh -t root@10.0.0.1 waybill user add anna --administer --password
waybill login 10.0.0.1:7411 --user anna --ca certs/ca.crt
"""
TOKENS = """\
waybill topic create orders
waybill user add shop --publish 'orders*' --consume invoices/billing --token > shop.token
waybill user may shop publish refunds || echo "as it should be"
waybill publish orders --body 'two boxes' --server 10.0.0.2 --ca certs/ca.crt --secret-file shop.token
"""


def it_is_set_up_by_hand(w: World) -> None:
    w.sh(NODES)
    for line in PEOPLE.splitlines():
        w.sh(line, PASSWORD)
    until("the nodes have met", lambda: w.try_sh("waybill cluster status")[0] == 0)
    said = w.sh(TOKENS)
    must("shop may not", "no: it may publish orders* as it should be" in said, said)
    must("the message is there", "two boxes" in w.sh("waybill browse orders"))
    for path in ("/waybill", "/waybill/security/users/anna", "/waybill/topics/orders"):
        must(f"{path} is closed to strangers", zookeeper_stranger.is_closed("10.0.0.7", path))
    say("a closed cluster of nodes that are each process 1")


def alarms_of(w: World, number: int) -> str:
    """As root asks on that machine."""
    return w.try_sh(w.on(number, "waybill alarms"))[1]


def a_grant_holds_everywhere_at_once(w: World) -> None:
    w.sh("waybill topic create invoices")
    for number in (2, 3):
        w.sh(f"waybill user set shop --publish invoices\n"
             f"waybill publish invoices --body due --server 10.0.0.{number} {AS_SHOP}\n"
             "waybill user set shop --no-publish invoices")
    say("a grant holds on other nodes when its command returns")


def a_node_without_zookeeper_gets_changes_from_its_peers(w: World) -> None:
    leader = int(re.findall(r'"leader":"depot-(\d)"', w.sh("waybill partition list invoices --json"))[0])
    other = f"--server 10.0.0.{leader % 3 + 1} --ca certs/ca.crt"
    w.sh("waybill user add keeper --administer --token > keeper.token")
    consumer = subprocess.Popen(f"exec waybill consume invoices --group billing --server 10.0.0.{leader} {AS_SHOP}",
                                shell=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    must("it consumes", consumer.stdout and consumer.stdout.readline() == "due\n")
    w.sh(w.on(leader, "ip route add blackhole 10.0.0.7; ip route add blackhole 10.0.0.8/31"))
    until("the alarm stands", lambda: "ALARM coordinator-lost" in w.log(leader))
    w.sh(f"waybill user set shop --no-consume invoices/billing {other} --secret-file keeper.token")
    listed = w.sh(f"waybill topic list --server 10.0.0.{leader} {AS_SHOP}")
    must("it serves the user as it is now", "orders" in listed and "invoices" not in listed, listed)
    said = consumer.communicate(timeout=120)[1]
    must("it ends there", consumer.returncode == 1 and "may not consume" in said, said)
    w.sh(w.on(leader, "ip route del blackhole 10.0.0.7; ip route del blackhole 10.0.0.8/31"))
    say("a node that is cut off from ZooKeeper serves, and gets a change from the other nodes")


def zookeeper_revives_no_token(w: World) -> None:
    data = w.folder / "zookeeper" / "data"
    shutil.copytree(data, w.folder / "backup")
    w.sh("waybill user remove keeper --yes")
    for number in (1, 2, 3):
        until(f"node {number} knows", lambda: "keeper" not in w.sh(w.on(number, "waybill user list")))
    w.kill_zookeeper()
    shutil.rmtree(data)
    shutil.move(w.folder / "backup", data)
    w.start_zookeeper()
    until("nodes find it again", lambda: w.try_sh("waybill user set shop --look orders --timeout 5s")[0] == 0)
    w.refused("waybill topic list --server 10.0.0.2 --ca certs/ca.crt --secret-file keeper.token", "secret is wrong")
    say("ZooKeeper out of a backup: a user that was removed stays so")


def a_login_outlives_its_node(w: World) -> None:
    w.stop(1)
    must("commands turn to another node", "orders" in w.sh("waybill topic list"))
    must("another node is trusted, and gets the token", "orders" in w.sh("waybill topic list --server 10.0.0.2"))
    w.start(1)
    until("it is back", lambda: w.try_sh("waybill cluster status")[0] == 0)
    say("a login at one node works at the others")


def a_banned_node_is_shut_out(w: World) -> None:
    w.sh("waybill node ban depot-3")
    until("the others refuse it", lambda: all("depot-3 is banned" in alarms_of(w, n) for n in (1, 2)))
    must("by the alarm for it", "peer-refused" in alarms_of(w, 1))
    w.sh("waybill node unban depot-3")
    until("it is back", lambda: w.try_sh("waybill cluster status")[0] == 0)
    say("node ban, and unban")


def the_ca_is_changed(w: World) -> None:
    for refusal in ("does not trust the new CA yet", "still presents a certificate of the old CA", None):
        w.sh("waybill certs change-ca certs")
        if refusal:
            w.refused("waybill certs change-ca certs", refusal)
        w.hand_out_certificates()
        w.sh(f"waybill publish orders --body more --server 10.0.0.3 {AS_SHOP}")
    until("all is well", lambda: w.try_sh("waybill cluster status")[0] == 0)
    say("another CA in three steps, without a stop")


def certificates_that_ended_yesterday_still_link(w: World) -> None:
    for number in (1, 2, 3):
        w.stop(number)
        folder = f"certs/depot-{number}"
        w.sh(f"openssl x509 -in {folder}/node.crt -x509toreq -key {folder}/node.key -copy_extensions copy |\n"
             "openssl x509 -req -copy_extensions copy -CA certs/ca.crt -CAkey certs/ca.key -days -1 -out ended.crt\n"
             f"mv ended.crt {folder}/node.crt; scp -r {folder}/. root@10.0.0.{number}:/etc/waybill/tls/")
    for number in (1, 2, 3):
        w.start(number)
    w.sh(w.on(1, "waybill publish orders --body late"))
    alarms = alarms_of(w, 1)
    must("a critical alarm says so", re.search(r"critical.*certificate-expires.*node.crt expired on", alarms), alarms)
    w.refused("waybill topic list", "expired on")
    w.sh("waybill certs renew certs")
    w.hand_out_certificates()
    until("all is well", lambda: w.try_sh("waybill cluster status")[0] == 0)
    w.sh("waybill audit")
    say("certificates that ended yesterday: nodes go on, clients do not, and renewing mends it")


def test(w: World) -> None:
    w.start_zookeeper()
    for number in (1, 2, 3):
        w.add_machine(number)
    w.refused(w.on(1, "waybilld --node.data-dir=/var/lib/bare --net.listen=10.0.0.1:7411 "
                      f"--node.actor-listen=10.0.0.1:7412 --coordinator.servers={ZOOKEEPERS}"), "waybill certs new")
    it_is_set_up_by_hand(w)
    a_grant_holds_everywhere_at_once(w)
    a_node_without_zookeeper_gets_changes_from_its_peers(w)
    a_login_outlives_its_node(w)
    a_banned_node_is_shut_out(w)
    the_ca_is_changed(w)
    certificates_that_ended_yesterday_still_link(w)
    zookeeper_revives_no_token(w)


if __name__ == "__main__":
    in_a_world(__doc__, test)
