#!/usr/bin/python3
"""A cluster's node passes its liveness check while ZooKeeper's client waits for a name server that is silent.

Example: tests/system/silent_dns_test.py --bin build/release/apps
"""
import contextlib
import http.client
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

HTTP_PORT = 7513
SILENCE = 70  # seconds: the check runs every 30, and waits 30 for an actor


def replace(system_file: str, work: pathlib.Path, text: str) -> pathlib.Path:
    file = work / pathlib.Path(system_file).name
    file.write_text(text)
    programs.run("mount", "--bind", file, system_file)
    return file


def liveness() -> int:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", HTTP_PORT, timeout=60)) as connection:
        connection.request("GET", "/health/live")
        return connection.getresponse().status


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    if "WAYBILL_OWN_NETWORK" not in os.environ:
        sys.exit(subprocess.run(["unshare", "--map-root-user", "--net", "--mount", sys.executable, *sys.argv],
                                env=dict(os.environ, WAYBILL_OWN_NETWORK="1")).returncode)
    programs.run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory(prefix="waybill-dns-") as folder, socket.socket(type=socket.SOCK_DGRAM) as name_server:
        work = pathlib.Path(folder)
        name_server.bind(("127.0.0.1", 53))
        name_server.settimeout(60)
        replace("/etc/resolv.conf", work, "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
        local_names = f"127.0.0.1 localhost {socket.gethostname()}"
        hosts = replace("/etc/hosts", work, f"{local_names} zookeeper.test\n")
        with Cluster(binaries, work, 1) as cluster:
            port = cluster.zookeeper.address.split(":")[1]
            node = programs.Node(binaries, work / "data", 7511, work / "log", "--node.id=2", "--node.actor-listen=127.0.0.1:7512",
                                 f"--http.listen=127.0.0.1:{HTTP_PORT}", f"--coordinator.servers=zookeeper.test:{port}",
                                 f"--coordinator.secret-file={cluster.zookeeper.secret_file}")
            try:
                node.start()
                hosts.write_text(f"{local_names}\n")
                cluster.stop(ZOOKEEPER)
                must("the node looks up ZooKeeper's name", b"zookeeper" in name_server.recv(512))
                for _ in range(SILENCE):
                    time.sleep(1)
                    must("it is alive", liveness() == 200)
            finally:
                node.kill_if_alive()
    say("a node is alive while DNS is silent")


if __name__ == "__main__":
    main()
