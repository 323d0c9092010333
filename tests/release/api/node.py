"""A node of one release, and the mock server that its monitors and receivers reach."""

import contextlib
import http.client
import http.server
import itertools
import json
import os
import shlex
import subprocess
import sys
import tempfile
import time

API = "/api/overwatch"
FIRST_PORT = 27000
MOCK = f"127.0.0.1:{FIRST_PORT}"
PORTS = itertools.count(FIRST_PORT + 1)
CONFIG = """
backup { roots = ["%(top)s"] }
heady { rate-limit = 0, health-rate-limit = 0, execute-rate-limit = 0 }
snapshots { roots = ["%(top)s"] }
vehicles { one { adapter = "tcp:%(mock)s" } }
commands {
  hello { argv = ["/bin/echo", "hello"] }
  broken { argv = ["/bin/sh", "-c", "echo no luck >&2; exit 3"] }
}
"""


class Mock(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", "2")
        with contextlib.suppress(OSError):  # a check with a tiny timeout has left
            self.end_headers()
            self.wfile.write(b"ok")

    do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass


class Node:
    def __init__(self, binary, top, config=""):
        self.binary, self.port, self.dir, self.connection = binary, next(PORTS), tempfile.mkdtemp(dir=top), None
        with open(f"{self.dir}/conf", "w") as file:
            file.write(CONFIG % {"top": top, "mock": MOCK} + config)
        self.processes, self.edge = [], "none"
        self.start(
            f"--name a --data-dir data --config-file conf --generation-interval 0"
            f" --http 127.0.0.1:{self.port} --edge 127.0.0.1:{next(PORTS)}"
        )

    def start(self, flags):
        with open(f"{self.dir}/log", "a") as log:
            self.processes.append(
                subprocess.Popen([self.binary, "start", *flags.split()], cwd=self.dir, stdout=log, stderr=log)
            )

    def start_edge(self, token):
        with tempfile.NamedTemporaryFile("w", dir=self.dir, delete=False) as file:
            file.write(token)
        for earlier in self.processes[1:]:
            earlier.kill()
        self.edge = f"van{len(self.processes)}"
        self.start(f"--name {self.edge} --data-dir {file.name}.data --join-file {file.name}")
        while self.ask("GET", f"/edges/{self.edge}")[1].get("status") != "online":
            time.sleep(0.1)

    def __enter__(self):
        while self.ask("GET", "/silences")[0] != 200:
            if self.processes[0].poll() is not None:
                sys.exit(open(f"{self.dir}/log").read())
            time.sleep(0.1)
        for name in "system", "disk", "task_queue", "vehicle":  # their alerts depend on the machine's load
            self.ask("PUT", f"/monitors/{name}", {"paused": True})
        self.ask("PUT", "/task-types/job")
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def ask(self, method, path, body=None, headers=None):
        """Returns the status and the reply. A path that begins with two slashes is at the server's root."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        for _ in range(2):
            try:
                self.connection = self.connection or http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
                self.connection.request(
                    method,
                    path[1:] if path[:2] == "//" else API + path,
                    data,
                    {"Content-Type": "application/json", **(headers or {})},
                )
                reply = self.connection.getresponse()
                if "event-stream" in reply.getheader("Content-Type", ""):
                    self.connection = None
                    return reply.status, "a stream"
                text = reply.read().decode(errors="replace")
                return reply.status, json.loads(text) if "json" in reply.getheader(
                    "Content-Type", ""
                ) and text else text
            except (OSError, http.client.HTTPException):
                self.connection = None
        return 0, "no answer"

    def run(self, line, binary=None, stdin=""):
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": self.dir,
            "TZ": "UTC",
            "OVERWATCH_URL": f"http://127.0.0.1:{self.port}",
        }
        done = subprocess.run(
            [binary or self.binary, *shlex.split(line)],
            input=stdin,
            capture_output=True,
            text=True,
            cwd=self.dir,
            env=environment,
            timeout=90,
        )
        return done.returncode, done.stdout, done.stderr
