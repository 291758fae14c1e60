"""What ZooKeeper tells somebody without a login. Source: zookeeper.jute of ZooKeeper 3.8."""
import socket
import struct

GET_DATA, NO_AUTH = 4, -102


def is_closed(host: str, path: str) -> bool:
    """Whether the record is there, and may not be read."""
    with socket.create_connection((host, 2181), 30) as line, line.makefile("rb") as answers:
        def ask(request: bytes) -> bytes:
            line.sendall(struct.pack(">i", len(request)) + request)
            return answers.read(struct.unpack(">i", answers.read(4))[0])
        ask(struct.pack(">iqiqi16s", 0, 0, 4000, 0, 16, b""))
        answer = ask(struct.pack(">iii", 1, GET_DATA, len(path)) + path.encode() + b"\0")
        return bool(struct.unpack(">iqi", answer[:16])[2] == NO_AUTH)
