#!/usr/bin/env python3
"""Carries every frame between two network interfaces, each a while late: for kernels without `tc netem`.

Usage: relay.py INTERFACE INTERFACE MILLISECONDS
"""
import collections
import contextlib
import select
import socket
import sys
import time

EVERY_PROTOCOL = 0x0003
SOL_PACKET, PACKET_VNET_HDR = 263, 15  # <linux/if_packet.h>: frames come with what the kernel left to do on them
FRAME_MAX = 1 << 17
BUFFER = 16 << 20


def open_end(interface: str) -> socket.socket:
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(EVERY_PROTOCOL))
    end.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    end.setsockopt(socket.SOL_SOCKET, 33, BUFFER)  # SO_RCVBUFFORCE: beyond what is usual
    end.bind((interface, 0))
    end.setblocking(False)
    return end


def main() -> None:
    one, other = map(open_end, sys.argv[1:3])
    delay = int(sys.argv[3]) / 1000
    way = {one: other, other: one}
    print("ready", flush=True)
    # When, through which end, and the frame: in order, for all are equally late.
    late: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()
    while True:
        ready, _, _ = select.select(way, [], [], max(0, late[0][0] - time.monotonic()) if late else None)
        for end in ready:
            with contextlib.suppress(BlockingIOError):
                while True:
                    frame, sender = end.recvfrom(FRAME_MAX)
                    if sender[2] != socket.PACKET_OUTGOING:
                        late.append((time.monotonic() + delay, way[end], frame))
        while late and late[0][0] <= time.monotonic():
            _, end, frame = late.popleft()
            with contextlib.suppress(OSError):  # it is lost, as on any network
                end.send(frame)


if __name__ == "__main__":
    main()
