"""TCP forwarding on loopback: a load balancer, and a slow link."""

import contextlib
import http.client
import itertools
import queue
import socket
import threading
import time

PROBE_SECONDS = 0.5
PROBE_TIMEOUT_SECONDS = 10


def _endpoint(address):
    host, _, port = address.rpartition(":")
    return host, int(port)


def _in_thread(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def is_ready(address):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=PROBE_TIMEOUT_SECONDS)) as connection:
        try:
            connection.request("GET", "/api/overwatch/health/ready")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False


class _Forwarder:
    """Connects each client to `_choose()`, and closes the connection only when one of its ends does."""

    def __init__(self):
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=256)
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"

    def __enter__(self):
        _in_thread(self._accept)
        return self

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                _in_thread(self._serve, self._listener.accept()[0], self._choose())

    def _serve(self, client, target):
        with client, contextlib.suppress(OSError):
            if target is None:
                return
            with socket.create_connection(_endpoint(target)) as server:
                for end in client, server:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                upstream = _in_thread(self._pump, client, server)
                self._pump(server, client)
                upstream.join()

    def _pump(self, source, sink):
        with contextlib.suppress(OSError):
            for data in self._read(source):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def _read(self, source):
        with contextlib.suppress(OSError):
            yield from iter(lambda: source.recv(16384), b"")


class Balancer(_Forwarder):
    """Like a Kubernetes Service: new connections go to the ready nodes in turn, and open ones stay where they are."""

    def __init__(self):
        super().__init__()
        self._nodes = set()
        self._ready = set()
        self._turns = itertools.count()

    def __exit__(self, *_):
        self._nodes.clear()
        super().__exit__()

    def add(self, address):
        self._nodes.add(address)
        _in_thread(self._probe, address)

    def remove(self, address):
        self._nodes.remove(address)

    def _probe(self, address):
        while address in self._nodes:
            if is_ready(address):
                self._ready.add(address)
            else:
                self._ready.discard(address)
            time.sleep(PROBE_SECONDS)
        self._ready.discard(address)

    def _choose(self):
        ready = sorted(self._ready.copy())
        return ready[next(self._turns) % len(ready)] if ready else None


class SlowLink(_Forwarder):
    """Forwards to one address, with a delay and a limited rate in each direction."""

    DELAY_SECONDS = 0.05
    BYTES_PER_SECOND = 250_000

    def __init__(self, target):
        super().__init__()
        self._target = target

    def _choose(self):
        return self._target

    def _read(self, source):
        in_transit = queue.Queue(maxsize=256)
        chunks = super()._read(source)

        def receive():
            for data in chunks:
                time.sleep(len(data) / self.BYTES_PER_SECOND)
                in_transit.put((time.monotonic() + self.DELAY_SECONDS, data))
            in_transit.put(None)

        _in_thread(receive)
        for arrival, data in iter(in_transit.get, None):
            time.sleep(max(arrival - time.monotonic(), 0))
            yield data
