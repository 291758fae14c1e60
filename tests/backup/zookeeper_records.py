"""Reads and overwrites the records of a test's own cluster, in ZooKeeper's wire protocol. Its shell takes seconds to start."""
import socket
import struct

from support.checks import TIMEOUT, must
from support.local_cluster import ZOOKEEPER, LocalCluster

GET_DATA, SET_DATA, AUTH = 4, 5, 100
AUTH_REQUEST_ID, ANY_VERSION = -4, -1


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class ZooKeeperRecords:
    """It opens a session for each call, so none can expire."""

    def __init__(self, cluster: LocalCluster) -> None:
        processes = cluster.objects("cluster", "list", "--dir", cluster.directory)
        host, port = next(each["address"] for each in processes if each["name"] == ZOOKEEPER).rsplit(":", 1)
        self.address = host, int(port)
        self.login = b"waybill:" + (cluster.directory / "zookeeper.secret").read_bytes().strip()

    def call(self, operation: int, key: str, arguments: bytes) -> bytes:
        requests = (struct.pack(">iqiq", 0, 0, 10_000, 0) + sized(bytes(16)),
                    struct.pack(">iii", AUTH_REQUEST_ID, AUTH, 0) + sized(b"digest") + sized(self.login),
                    struct.pack(">ii", 1, operation) + sized(f"/waybill/{key}".encode()) + arguments)
        with socket.create_connection(self.address, TIMEOUT) as connection, connection.makefile("rb") as answers:
            for request in requests:
                connection.sendall(sized(request))
                answer = answers.read(int.from_bytes(answers.read(4)))
        must(f"ZooKeeper accepts the call for {key}", answer[12:16] == bytes(4), answer)
        return answer[16:]

    def get(self, key: str) -> str:
        answer = self.call(GET_DATA, key, b"\0")
        return answer[4:4 + int.from_bytes(answer[:4])].decode()

    def put(self, key: str, value: str) -> None:
        self.call(SET_DATA, key, sized(value.encode()) + struct.pack(">i", ANY_VERSION))
