"""Idle, silent and slow connections, and host names during trouble with the name server."""

import asyncio
import contextlib
import functools
import itertools
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any
from unittest import mock

from support import BINARY, WAIT, LocalNode, NodeTestCase, environment, eventually, fail, overwatch

from overwatch import _host_names

TIMEOUT = 12  # for the tests that wait for a third of it
SUBMIT = b"POST /api/overwatch/tasks/batch"
TEMPORARY = socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")
NO_SUCH_NAME = socket.gaierror(socket.EAI_NONAME, "Name or service not known")

Forward = Callable[[bytes, socket.socket], object]


@dataclass
class Flow:
    """One connection through a `Link`."""

    is_silent: bool
    is_closed: bool = False
    sent: bytearray = field(default_factory=bytearray)  # by the client


class Link(contextlib.ExitStack):
    """A TCP relay to a node. A silent flow stays open and carries nothing. `up` and `down` forward the bytes."""

    def __init__(self, target: str, host: str = "127.0.0.1", port: int = 0) -> None:
        super().__init__()
        self.flows: list[Flow] = []
        self.silent_flows = 0  # so many of the next ones are silent
        self.up: Forward = lambda data, sink: sink.sendall(data)
        self.down: Forward = self.up
        self._target = "127.0.0.1", int(target.rpartition(":")[2])
        self._server = self.enter_context(socket.create_server((host, port)))
        self.callback(self._server.shutdown, socket.SHUT_RDWR)
        self.port = self._server.getsockname()[1]
        self.url = f"http://{host}:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def silence(self) -> None:
        for flow in self.flows:
            flow.is_silent = True

    def carriers(self, text: bytes) -> list[int]:
        """The index of a flow for each time that the client has sent the text on it."""
        return [index for index, flow in enumerate(self.flows) for _ in range(flow.sent.count(text))]

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                near = self._server.accept()[0]
                self.flows.append(flow := Flow(self.silent_flows > 0))
                self.silent_flows -= flow.is_silent
                threading.Thread(target=self._relay, args=(flow, near), daemon=True).start()

    def _relay(self, flow: Flow, near: socket.socket) -> None:
        def respond() -> None:
            with contextlib.suppress(OSError):
                while data := far.recv(1 << 16):
                    if not flow.is_silent:
                        self.down(data, near)

        with contextlib.suppress(OSError), near, socket.create_connection(self._target) as far:
            threading.Thread(target=respond, daemon=True).start()
            try:
                while data := near.recv(1 << 14):
                    flow.sent += data
                    if not flow.is_silent:
                        self.up(data, far)
            finally:
                flow.is_closed = True
                far.shutdown(socket.SHUT_RDWR)


class LinkTestCase(NodeTestCase):
    node_arguments = ("--http-allowed-hosts=" + ",".join(f"name{x}.test" for x in range(20)),)

    def setUp(self) -> None:
        super().setUp()
        self.link = self.enter(Link(self.node.url))
        self.skipped = 0.0
        self.enter(mock.patch.object(time, "time", lambda real=time.time: real() + self.skipped))

    def idle_for(self, seconds: float) -> None:
        """Moves only the wall clock, as a suspension of the machine does."""
        self.skipped += seconds

    def used_client(self, timeout: float = WAIT) -> overwatch.Client:
        """It has made a submit, on the newest flow."""
        client = overwatch.Client(self.link.url, timeout=timeout)
        client.submit("noop")
        return client


class IdleTest(LinkTestCase):
    def test_only_a_submit_reuses_an_old_connection(self) -> None:
        client = self.used_client()
        self.idle_for(20)
        client.submit("noop", name="second")
        self.assertEqual(self.link.carriers(b'"second"')[0], self.link.carriers(SUBMIT)[0])
        self.idle_for(3)
        count = len(self.link.flows)
        client.status()
        self.assertEqual(len(self.link.flows), count + 1)

    def test_no_submit_reuses_a_connection_after_45_seconds(self) -> None:
        client = self.used_client()
        count = len(self.link.flows)
        self.idle_for(46)
        client.submit("noop", name="second")
        self.assertEqual(self.link.carriers(b'"second"'), [count])

    def test_a_large_submit_does_not_reuse_an_old_connection(self) -> None:
        client = self.used_client()
        count = len(self.link.flows)
        self.idle_for(20)
        client.submit("noop", {"text": "x" * 20_000}, name="second")
        self.assertEqual(self.link.carriers(b'"second"'), [count])

    def test_a_batch_with_a_unique_key_does_not_reuse_an_old_connection(self) -> None:
        client = self.used_client()
        count = len(self.link.flows)
        self.idle_for(20)
        client.submit_many([overwatch.TaskSpec("noop"), overwatch.TaskSpec("noop", name="second", unique_key="key")])
        self.assertEqual(self.link.carriers(b'"second"'), [count])

    def test_one_idle_connection_stays_open_and_serves_the_next_submit(self) -> None:
        client = self.used_client()
        together = threading.Barrier(3, timeout=WAIT)
        forward, self.link.up = self.link.up, lambda data, sink: (together.wait(), forward(data, sink))
        for thread in (threads := [threading.Thread(target=client.status) for _ in range(3)]):
            thread.start()
        for thread in threads:
            thread.join()
        self.link.up = forward
        eventually(lambda: sum(not x.is_closed for x in self.link.flows) == 1)
        count = len(self.link.flows)
        client.submit("noop", name="second")
        self.assertLess(self.link.carriers(b'"second"')[0], count)

    def test_requests_in_a_row_do_not_restart_the_timer_of_their_connection(self) -> None:
        client = self.used_client()
        real = asyncio.BaseEventLoop.call_at
        with mock.patch.object(asyncio.BaseEventLoop, "call_at", autospec=True, side_effect=real) as call_at:
            for _ in range(100):
                client.status()
        self.assertLess(call_at.call_count, 200)  # each request has one for its hedge

    def test_a_client_per_request_leaves_few_connections_open(self) -> None:
        for _ in range(40):
            overwatch.Client(self.link.url).status()
        eventually(lambda: sum(not x.is_closed for x in self.link.flows) <= 32)
        self.assertFalse(all(x.is_closed for x in self.link.flows))

    def test_a_submit_leaves_an_old_connection_that_stays_silent(self) -> None:
        client = self.used_client(timeout=3600)
        self.idle_for(20)
        self.link.silence()
        client.submit("noop", name="repeated")
        old, _new = self.link.carriers(b'"repeated"')
        eventually(lambda: self.link.flows[old].is_closed)


class SilenceTest(LinkTestCase):
    def test_a_submit_moves_away_from_a_dead_machine_behind_one_address(self) -> None:
        client = self.used_client(TIMEOUT)
        self.link.silence()
        handles = client.submit_many(overwatch.TaskSpec("noop", name=f"moved-{x}") for x in range(3))
        self.assertEqual([x.info()["name"] for x in handles], ["moved-0", "moved-1", "moved-2"])

    def test_a_slow_response_still_counts_after_the_move(self) -> None:
        def respond_after_the_move(data: bytes, sink: socket.socket) -> None:
            self.link.silent_flows = 1
            eventually(lambda: len(self.link.flows) == 2)
            sink.sendall(data)

        self.link.down = respond_after_the_move
        overwatch.Client(self.link.url, timeout=TIMEOUT).status()
        eventually(lambda: self.link.flows[1].is_closed)

    def test_a_call_that_is_not_idempotent_never_moves(self) -> None:
        self.link.silent_flows = 1
        with self.assertRaises(overwatch.UnavailableError):
            overwatch.Client(self.link.url, timeout=1).request("POST", "/tasks", {})
        self.assertLessEqual(len(self.link.carriers(b"POST")), 1)

    def test_only_a_call_whose_late_copy_is_harmless_moves(self) -> None:
        task_id = self.client.submit("noop", scheduled_at="+1h").id
        calls: dict[str, Callable[[overwatch.Client], object]] = {
            "gate": lambda client: client.set_gate("database", open=False),
            "key": lambda client: client.request("PUT", "/keys/mode", {"value": "old"}),
            "pause": lambda client: client.pause_task_type("paused"),
            "cancel": lambda client: client.handle(task_id).cancel(),
            "signal": lambda client: client.handle(task_id).signal("go", message_id="1"),
            "workflow": lambda client: client.submit_workflow("flow", {"only": overwatch.TaskSpec("noop")}),
        }

        def moves(name: str) -> bool:
            with Link(self.node.url) as link, contextlib.suppress(overwatch.UnavailableError):
                link.silent_flows = 1000
                calls[name](overwatch.Client(link.url, timeout=TIMEOUT / 2))
            return len(link.carriers(b" HTTP/1.1")) > 1

        with ThreadPoolExecutor(len(calls)) as pool:
            self.assertEqual(list(itertools.compress(calls, pool.map(moves, calls))), ["signal", "workflow"])

    def test_interim_responses_are_skipped(self) -> None:
        interim = b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
        self.link.down = lambda data, sink: sink.sendall(interim * data.startswith(b"HTTP/") + data)
        self.assertEqual(self.used_client(TIMEOUT).submit("noop", name="second").info()["name"], "second")

    def test_a_large_request_is_not_repeated_while_a_proxy_holds_it(self) -> None:
        def forward_late(data: bytes, sink: socket.socket) -> None:
            if SUBMIT in data:
                time.sleep(TIMEOUT / 3 + 1)
            sink.sendall(data)

        self.link.up = forward_late
        overwatch.Client(self.link.url, timeout=TIMEOUT).submit("noop", {"text": "x" * 90_000})
        self.assertEqual(len(self.link.carriers(SUBMIT)), 1)

    def test_a_claim_is_awaited_while_its_response_arrives(self) -> None:
        """The worker is told a lease of 12 s, so it allows a claim 8 s. The node keeps the attempt much longer."""

        def trickle(data: bytes, sink: socket.socket) -> None:
            data = data.replace(b'"lease":%d' % WAIT, b'"lease":12')
            if b"trickled" in data:
                end, size = time.monotonic() + 8.3, data.index(b"trickled")
                time.sleep(3)  # a late beginning leaves more time for the end
                while time.monotonic() < end:
                    sink.sendall(data[:size])
                    data, size = data[size:], 1
                    time.sleep(0.5)
            sink.sendall(data)

        self.link.down = trickle
        self.app.configure(self.link.url, timeout=WAIT)
        self.app.task("large")(lambda ctx, text: ctx.attempt)
        self.client.declare_task_type("large")
        handle = self.client.submit("large", {"text": "trickled"})
        self.start_worker(self.app)
        self.assertEqual(handle.result(WAIT), 1)


class HostNameTest(LinkTestCase):
    """`answer` is the name server. It returns the addresses of the test's own name."""

    numbers = itertools.count()

    def setUp(self) -> None:
        super().setUp()
        self.name = f"name{next(self.numbers)}.test"
        self.answer: Callable[[], list[str]] = lambda: ["127.0.0.1"]
        self.lookups = 0
        self.released = threading.Event()
        self.addCleanup(self.released.set)
        real = socket.getaddrinfo

        def look_up(host: str, *arguments: Any, **options: Any) -> Any:
            self.lookups += host == self.name
            addresses = self.answer() if host == self.name else [host]
            return [x for address in addresses for x in real(address, *arguments, **options)]

        self.enter(mock.patch.object(socket, "getaddrinfo", look_up))

    def connect(self, timeout: float = WAIT) -> None:
        overwatch.Client(f"http://{self.name}:{self.link.port}", timeout=timeout).status()

    def second_link(self) -> Link:
        return self.enter(Link(self.node.url, "127.0.0.2", self.link.port))

    def test_the_last_working_address_bridges_a_temporary_failure(self) -> None:
        self.connect()
        self.answer = lambda: fail(TEMPORARY)
        self.connect()

    def test_no_such_name_is_bridged_for_ten_minutes_and_other_failures_for_longer(self) -> None:
        self.enter(mock.patch.object(_host_names, "time", mock.Mock(monotonic=lambda: time.monotonic() + self.skipped)))
        self.connect()
        for seconds, error in ((3600, NO_SUCH_NAME), (500, NO_SUCH_NAME), (3600, TEMPORARY)):
            self.skipped += seconds
            self.answer = functools.partial(fail, error)
            self.connect(TIMEOUT)
        self.answer = lambda: fail(NO_SUCH_NAME)
        with self.assertRaisesRegex(overwatch.UnavailableError, "not known"):
            eventually(lambda: self.connect(timeout=3))

    def test_the_end_of_an_outage_is_noticed_without_a_new_connection(self) -> None:
        self.enter(mock.patch.object(_host_names, "_NO_SUCH_NAME_SECONDS", 0.2))
        self.connect()
        self.answer = lambda: ["127.0.0.1"] if self.lookups == 3 else fail(NO_SUCH_NAME)
        self.connect(TIMEOUT)
        eventually(lambda: self.lookups == 3 and _host_names.host_name(self.name)._missing_since is None)
        self.connect(TIMEOUT)

    def test_a_slow_lookup_runs_once_and_its_late_answer_is_kept(self) -> None:
        moved = self.second_link()
        self.connect()
        self.answer = lambda: self.released.wait(WAIT) and ["127.0.0.2"]
        for _ in range(3):
            self.connect()
        self.assertEqual(self.lookups, 2)
        self.answer = lambda: fail(TEMPORARY)
        self.released.set()
        eventually(lambda: self.connect() or self.lookups > 2 and moved.flows)

    def test_an_address_that_accepts_no_connection_is_passed_over(self) -> None:
        self.enter(socket.create_server(off := ("127.0.0.2", self.link.port), backlog=0))
        self.enter(socket.create_connection(off))  # fills its queue
        self.answer = lambda: ["127.0.0.2", "127.0.0.3", "127.0.0.1"]
        self.connect()

    def test_an_address_that_accepts_connections_but_never_responds_is_passed_over(self) -> None:
        self.second_link().silent_flows = 1000
        self.answer = lambda: ["127.0.0.2", "127.0.0.1"]
        self.connect(TIMEOUT)

    def test_the_first_request_of_a_handler_can_come_during_an_outage(self) -> None:
        """The supervisor is a process without this name server, so the name must be a real one."""
        self.name = "localhost"
        self.app.configure(f"http://localhost:{self.link.port}", timeout=WAIT)
        self.app.task("stepping")(lambda ctx: ctx.step("only", lambda: "stored"))
        self.start_worker(self.app)
        self.answer = lambda: fail(TEMPORARY)
        self.assertEqual(self.client.submit("stepping").result(WAIT), "stored")

    def test_tls_verifies_the_name_when_an_earlier_address_is_used(self) -> None:
        ca = self.directory() / "ca"
        for arguments in (["init-ca", ca], ["issue", ca, "node", "--host", self.name, "--host", "127.0.0.1"]):
            subprocess.run([BINARY, "cluster", *arguments], check=True, capture_output=True)
        files = f"--http-certificate={ca}/node.crt", f"--http-key={ca}/node.key"
        port = self.enter(LocalNode(*files, *self.node_arguments)).url.rpartition(":")[2]

        def status(timeout: float) -> object:
            return overwatch.Client(f"https://{self.name}:{port}", ca_file=ca / "ca.crt", timeout=timeout).status()

        def error() -> str:
            with self.assertRaises(overwatch.UnavailableError) as failure:
                status(0.5)
            return str(failure.exception)

        status(WAIT)
        self.answer = lambda: fail(TEMPORARY)
        status(WAIT)
        self.name, self.lookups = f"name{next(self.numbers)}.test", 0
        self.answer = lambda: ["127.0.0.1"] if self.lookups == 1 else fail(TEMPORARY)
        eventually(lambda: "Hostname mismatch" in error() and self.lookups > 1)

    def test_a_lookup_does_not_delay_the_exit(self) -> None:
        program = (
            "import contextlib, socket, threading, overwatch\n"
            "socket.getaddrinfo = lambda *_, **__: threading.Event().wait()\n"
            "with contextlib.suppress(overwatch.UnavailableError):\n"
            "    overwatch.Client('http://name.test:1', timeout=0.2).status()\n"
        )
        subprocess.run([sys.executable, "-c", program], env=environment(), timeout=WAIT, check=True)
