"""A proxy on loopback that can hang as a pooler does: it keeps its connections open, and forwards nothing."""
import contextlib
import select
import socket
import threading
from collections.abc import Iterator


class FreezingProxy:
    def __init__(self, target: int) -> None:
        self.target = target
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        self.freezes_new = False  # connections that are accepted from now on
        self.freezes_at: bytes | None = None  # the next connection whose client sends these bytes
        self.swallowed = 0  # requests that were not forwarded
        self.peers: dict[socket.socket, socket.socket] = {}
        self.frozen: set[socket.socket] = set()
        self.is_closing = False

    def freeze(self) -> None:
        """The connections that are open."""
        self.frozen.update(self.peers.copy())

    def serve(self) -> None:
        with contextlib.ExitStack() as sockets:
            while not self.is_closing:
                for each in select.select([self.listener, *self.peers], [], [], 0.05)[0]:
                    if each is self.listener:
                        near = sockets.enter_context(self.listener.accept()[0])
                        far = sockets.enter_context(socket.create_connection(("127.0.0.1", self.target)))
                        self.peers |= {near: far, far: near}
                        if self.freezes_new:
                            self.frozen |= {near, far}
                    else:
                        self.forward(each)

    def forward(self, source: socket.socket) -> None:
        target, data = self.peers[source], b""
        with contextlib.suppress(OSError):
            data = source.recv(65_536)
        if self.freezes_at and self.freezes_at in data:
            self.freezes_at = None
            self.frozen |= {source, target}
        if not data:
            del self.peers[source]
        if source in self.frozen:
            self.swallowed += bool(data)
            return
        with contextlib.suppress(OSError):
            if data:
                target.sendall(data)
            else:
                target.shutdown(socket.SHUT_WR)


@contextlib.contextmanager
def a_proxy(target: int) -> Iterator[FreezingProxy]:
    proxy = FreezingProxy(target)
    thread = threading.Thread(target=proxy.serve)
    thread.start()
    try:
        yield proxy
    finally:
        proxy.is_closing = True
        thread.join()
        proxy.listener.close()
