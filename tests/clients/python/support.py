"""Real nodes, worker processes and faulty proxies for the tests. OVERWATCH_BINARY names the node program."""

import contextlib
import http.client
import http.server
import json
import os
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
LIBRARY = ROOT / "http" / "clients" / "python"
sys.path.insert(0, str(LIBRARY))

import overwatch  # noqa: E402
from overwatch import _steps  # noqa: E402
from overwatch._lenient.rules import LenientRules  # noqa: E402
from overwatch.testing import LocalNode  # noqa: E402

WAIT = 90  # seconds; only a failing test waits this long
BINARY = os.environ["OVERWATCH_BINARY"] = os.path.abspath(os.environ["OVERWATCH_BINARY"])
for variable in ("OVERWATCH_URL", "OVERWATCH_KEY", "OVERWATCH_CA_FILE"):
    os.environ.pop(variable, None)


def eventually(condition, pause=0.03):
    """Returns the condition's first true value."""
    deadline = time.monotonic() + WAIT
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"still false after {WAIT} s: {condition}")
        time.sleep(pause)
    return value


def fail(error):
    """Raises the error in a lambda."""
    raise error


def _state_and_parent(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[:2]
    except (FileNotFoundError, ProcessLookupError):
        return ["Z", None]


def is_running(pid):
    return _state_and_parent(pid)[0] != "Z"


def child_of(parent):
    [pid] = [x for x in os.listdir("/proc") if x.isdigit() and _state_and_parent(x)[1] == str(parent)]
    return int(pid)


def messages(handle):
    return [line["message"] for line in handle.logs()]


def environment(**variables):
    return {**os.environ, "PYTHONPATH": f"{LIBRARY}:{HERE}", "PYTHONDONTWRITEBYTECODE": "1", **variables}


class TestCase(unittest.TestCase):
    def enter(self, manager):
        value = manager.__enter__()
        self.addCleanup(manager.__exit__, None, None, None)
        return value

    def directory(self):
        return Path(self.enter(tempfile.TemporaryDirectory()))

    def reserve_address(self):
        """A node can bind this port, but the kernel assigns it to no other socket."""
        reserved = self.enter(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{reserved.getsockname()[1]}"

    def dead_url(self):
        """An address that refuses connections: the port is bound but does not listen."""
        reserved = self.enter(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        return f"http://127.0.0.1:{reserved.getsockname()[1]}"

    def start_worker(self, app, **options):
        """A long lease keeps a stall of the test machine from losing attempts."""
        return self.enter(overwatch.Worker(app, **{"lease": WAIT, "drain_timeout": 0, **options}))

    def make_lenient(self, *task_types):
        """In this process, the tasks of these types run as if an earlier version had begun them with lenient steps."""
        usual = _steps.choose_rules

        def choose(history, owed_marks):
            return (LenientRules if history._attempt["task_type"] in task_types else usual)(history, owed_marks)

        self.enter(mock.patch.object(_steps, "choose_rules", choose))

    def spawn_worker(self, url, *arguments, app="sample_app:app", cwd=HERE):
        """Runs the command-line worker. Its output is printed when it is cleaned up; see `unittest --buffer`."""
        log = self.directory() / "worker.log"
        with log.open("wb") as output:
            command = [sys.executable, "-m", "overwatch", "worker", app, f"--lease={WAIT}", *arguments]
            process = subprocess.Popen(command, env=environment(OVERWATCH_URL=url), cwd=cwd, stderr=output)
        process.output = log.read_text
        self.addCleanup(lambda: (process.kill(), process.wait(), print(log.read_text())))
        return process


class NodeTestCase(TestCase):
    """The tests of a class share one node."""

    node_arguments = ()

    @classmethod
    def setUpClass(cls):
        cls.node = LocalNode("--max-tasks=100", *cls.node_arguments)
        cls.node.start()
        cls.addClassCleanup(cls.node.stop)
        cls.client = overwatch.Client(cls.node.url, timeout=WAIT)

    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)


class Proxy(http.server.ThreadingHTTPServer):
    """Forwards requests to a node and records them. `fault(method, path, body)` selects what happens to each:

    None forwards it, and "drop" forwards it and loses the response. A number responds with that status instead, and a
    dictionary with that body. Like a real proxy, it closes its connection to the node when the client closes its own.
    Otherwise a killed worker's claim would stay open, and take a task of the next test.
    `on_claim(attempt)` may change each claimed attempt, and `rewrite(body)` returns the body to forward.
    """

    request_queue_size = 128

    def __init__(self, target, fault=lambda *_: None, on_claim=None):
        super().__init__(("127.0.0.1", 0), _ProxyHandler)
        self.target = target.removeprefix("http://")
        self.fault = fault
        self.on_claim = on_claim
        self.hides_concurrency = False  # from the node, which then does not enforce it
        self.rewrite = lambda body: body
        self.requests = []
        self.bodies = []
        self.recording = threading.Lock()  # keeps the two lists in the same order
        self.url = f"http://127.0.0.1:{self.server_port}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class _ProxyHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path = self.path.removeprefix("/api/overwatch")
        with self.server.recording:
            self.server.requests.append((self.command, path))
            self.server.bodies.append(body)
        fault = self.server.fault(self.command, path, body)
        if fault == 429:
            self.respond(429, "application/json", b'{"error": {"code": "overloaded", "message": "try again"}}')
            return
        if isinstance(fault, int):
            self.send_error(fault)
            return
        if isinstance(fault, dict):
            self.respond(422 if "error" in fault else 200, "application/json", json.dumps(fault).encode())
            return
        if self.server.hides_concurrency and path == "/workers":
            body = json.dumps({x: y for x, y in json.loads(body).items() if x != "concurrency"}).encode()
        if body := self.server.rewrite(body):
            self.headers.replace_header("Content-Length", str(len(body)))
        with contextlib.closing(http.client.HTTPConnection(self.server.target, timeout=WAIT)) as node:
            node.request(self.command, self.path, body or None, dict(self.headers))
            if self.client_closes_before_response(node.sock):
                self.close_connection = True
                return
            response = node.getresponse()
            content = response.read()
        if fault == "drop":
            self.close_connection = True
            return
        if self.server.on_claim and path == "/workers/sync" and response.status == 200:
            for attempt in (reply := json.loads(content))["attempts"]:
                self.server.on_claim(attempt)
            content = json.dumps(reply).encode()
        self.respond(response.status, response.headers["Content-Type"], content)

    def client_closes_before_response(self, node):
        sockets = select.poll()
        sockets.register(self.connection, select.POLLRDHUP)
        sockets.register(node, select.POLLIN)
        return self.connection.fileno() in dict(sockets.poll(WAIT * 1000))

    def respond(self, status, content_type, content):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Transfer-Encoding", "chunked")
        if status == 429:
            self.send_header("Retry-After", "1")
        self.end_headers()
        for chunk in (content[:7], content[7:], b""):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))

    do_GET = do_POST = do_PUT = do_DELETE = forward

    def handle(self):
        with contextlib.suppress(ConnectionError):  # the client resets idle connections
            super().handle()

    def log_message(self, *_):
        pass


def kill_node(data_dir):
    os.kill(int((data_dir / "node.pid").read_text().split()[0]), signal.SIGKILL)
