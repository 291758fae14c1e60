"""A test's own ZooKeeper, with the settings and Java options of packaging/container, and direct access to its records."""
import re
import shutil
import signal
import socket
import struct
import subprocess
from pathlib import Path

from support.checks import TIMEOUT, must
from support.processes import Process

ZOOKEEPER = "zookeeper"
CONTAINER = Path(__file__).resolve().parents[2] / "packaging" / "container"
CLASSES = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar"
SECRET = "0123456789abcdef0123456789abcdef"
CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, AUTH = 1, 2, 3, 4, 5, 8, 100
AUTH_REQUEST_ID, ANY_VERSION = -4, -1


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class ZooKeeper(Process):
    """`prefix`: the words before its command. Nodes log in with `secret_file`."""

    def __init__(self, work: Path, address: str, prefix: list[str]) -> None:
        self.home = work / ZOOKEEPER
        self.home.mkdir()
        self.data = self.home / "data"
        self.secret_file = work / "zookeeper.secret"
        self.secret_file.touch(0o600)
        self.secret_file.write_text(SECRET)
        host, port = address.split(":")
        shipped = re.sub(r"(?m)^(dataDir|clientPort)=.*\n", "", (CONTAINER / "zookeeper.cfg").read_text())
        (self.home / "zoo.cfg").write_text(
            f"{shipped}dataDir=./data\nclientPortAddress={host}\nclientPort={port}\nmaxClientCnxns=0\n")
        options = re.findall(r"(?<= )-(?:X|Dzookeeper\.)\S+", (CONTAINER / "zookeeper-entrypoint").read_text())
        must("the entry point limits the heap", any(each.startswith("-Xmx") for each in options), options)
        super().__init__(ZOOKEEPER, [*prefix, "java", *options, "-cp", CLASSES,
                                     f"-Dlog4j.configuration=file:{CONTAINER / 'zookeeper-log4j.properties'}",
                                     "org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg"],
                         work / "zookeeper.log", self.home, address)

    def back_up(self, name: str) -> None:
        """The process is paused meanwhile, so the backup is what a crash would have left."""
        shutil.rmtree(self.home / name, ignore_errors=True)
        self.signal(signal.SIGSTOP)
        try:
            subprocess.run(["cp", "-a", "--sparse=always", self.data, self.home / name], check=True)
        finally:
            self.signal(signal.SIGCONT)

    def replace_data(self, backup: str | None) -> None:
        """With the backup of that name, or with nothing. It must not be running."""
        shutil.rmtree(self.data)
        if backup:
            subprocess.run(["cp", "-a", self.home / backup, self.data], check=True)

    def is_serving(self) -> bool:
        """It listens before it has loaded its data, and may never answer a question from that time."""
        host, port = self.address.split(":")
        try:
            with socket.create_connection((host, int(port)), 1) as connection, connection.makefile("rb") as answer:
                connection.sendall(b"srvr")
                return b"Mode:" in answer.read()
        except OSError:
            return False

    def request(self, operation: int, key: str, arguments: bytes = b"\0") -> bytes:
        """In the wire protocol, because the shell takes seconds to start. Each has its own session, so none can expire."""
        login = f"waybill:{self.secret_file.read_text().strip()}"
        requests = (struct.pack(">iqiq", 0, 0, 10_000, 0) + sized(bytes(16)),
                    struct.pack(">iii", AUTH_REQUEST_ID, AUTH, 0) + sized(b"digest") + sized(login.encode()),
                    struct.pack(">ii", 1, operation) + sized(f"/waybill/{key}".encode()) + arguments)
        host, port = self.address.split(":")
        with socket.create_connection((host, int(port)), TIMEOUT) as connection, connection.makefile("rb") as answers:
            for request in requests:
                connection.sendall(sized(request))
                answer = answers.read(int.from_bytes(answers.read(4)))
        must(f"ZooKeeper accepts the request for {key}", answer[12:16] == bytes(4), answer)
        return answer[16:]

    def get(self, key: str) -> str:
        answer = self.request(GET_DATA, key)
        return answer[4:4 + int.from_bytes(answer[:4])].decode()

    def put(self, key: str, value: str) -> None:
        self.request(SET_DATA, key, sized(value.encode()) + struct.pack(">i", ANY_VERSION))

    def create(self, key: str, value: str) -> None:
        """A lasting record that is open to everybody."""
        everybody = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
        self.request(CREATE, key, sized(value.encode()) + everybody + struct.pack(">i", 0))

    def remove(self, key: str) -> None:
        self.request(DELETE, key, struct.pack(">i", ANY_VERSION))

    def children(self, key: str) -> list[str]:
        answer, at, keys = self.request(GET_CHILDREN, key), 4, []
        while at < len(answer):
            end = at + 4 + int.from_bytes(answer[at:at + 4])
            keys.append(f"{key}/{answer[at + 4:end].decode()}")
            at = end
        return keys

    def size(self, key: str) -> int:
        return int(struct.unpack_from(">52xi", self.request(EXISTS, key))[0])
