"""distant_link.py PORT TARGET-PORT MILLISECONDS: a loopback TCP relay with that round trip time.

The client's kernel sees its connection open at once, so the relay holds the first bytes for the round trip of the
handshake. It uses threads, because the timers of an event loop are too coarse for 1 ms.
"""

import contextlib
import queue
import socket
import sys
import threading
import time

MOST_PIECES = 1024  # under way in one direction


def carry(source: socket.socket, sink: socket.socket, delay: float, opened_at: float) -> None:
    """Forwards one direction until it ends."""
    under_way: queue.Queue[tuple[float, bytes]] = queue.Queue(MOST_PIECES)

    def deliver() -> None:
        while True:
            due, data = under_way.get()
            time.sleep(max(due - time.monotonic(), 0))
            with contextlib.suppress(OSError):  # the other direction reports a reset
                sink.sendall(data) if data else sink.shutdown(socket.SHUT_WR)
            if not data:
                return

    (delivery := threading.Thread(target=deliver)).start()
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 18):
            under_way.put((max(time.monotonic(), opened_at) + delay, data))
    under_way.put((time.monotonic() + delay, b""))
    delivery.join()


def relay(near: socket.socket, port: int, round_trip: float) -> None:
    opened_at = time.monotonic() + round_trip
    with near, socket.create_connection(("127.0.0.1", port)) as far:
        for each in (near, far):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        (responses := threading.Thread(target=carry, args=(far, near, round_trip / 2, opened_at))).start()
        carry(near, far, round_trip / 2, opened_at)
        responses.join()


def main() -> None:
    port, target, milliseconds = map(int, sys.argv[1:])
    with socket.create_server(("127.0.0.1", port)) as server:
        print("listening", flush=True)
        while True:
            threading.Thread(target=relay, args=(server.accept()[0], target, milliseconds / 1000)).start()


if __name__ == "__main__":
    main()
