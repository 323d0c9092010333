"""PostgreSQL and application processes for the tests of the framework integrations."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

import psycopg2
from support import WAIT, NodeTestCase, environment, eventually

HERE = Path(__file__).resolve().parent


def reserve_port():
    """Returns a socket that holds a port without listening, so that a server can bind it again after a restart."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def post(url):
    with urllib.request.urlopen(url, b"", timeout=WAIT) as response:
        return response.read().decode()


class Postgres:
    def __init__(self):
        self.program = max(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
        self.data = tempfile.mkdtemp(prefix="overwatch-postgres-")
        self.options = {"cwd": self.data, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        if os.getuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(self.data, "nobody")
            self.options["user"] = "nobody"
        initdb = [self.program.with_name("initdb"), "-N", "-A", "trust", "-U", "test", "-E", "UTF8", "--no-locale"]
        subprocess.run([*initdb, self.data], check=True, **self.options)
        self.holder = reserve_port()
        self.port = self.holder.getsockname()[1]
        self.start()

    def start(self):
        command = [self.program, "-D", self.data, "-h", "127.0.0.1", "-k", "", "-F", "-p", str(self.port)]
        self.process = subprocess.Popen(command, **self.options)

        def ready():
            assert self.process.poll() is None, "PostgreSQL exited"
            with contextlib.suppress(psycopg2.OperationalError):
                return self.query("SELECT 1")

        eventually(ready)

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        self.process.wait(WAIT)

    def remove(self):
        self.stop()
        self.holder.close()
        shutil.rmtree(self.data)

    def connect(self):
        return psycopg2.connect(f"postgresql://test@127.0.0.1:{self.port}/postgres")

    def query(self, statement):
        """Returns the first column of the result, if there is one."""
        with contextlib.closing(self.connect()) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return cursor.description and [row[0] for row in cursor]


class ApplicationTestCase(NodeTestCase):
    """The tests of a class share one node, and run their application in processes of its own."""

    variables = {}

    @classmethod
    def environment(cls, **variables):
        values = environment(**{"OVERWATCH_URL": cls.node.url, **cls.variables, **variables})
        values["PYTHONPATH"] += f":{HERE}"
        return values

    @classmethod
    def python(cls, *arguments, code=0, **variables):
        """Runs Python to its end, and returns its standard output, or its errors if it is meant to fail."""
        command, env = [sys.executable, *arguments], cls.environment(**variables)
        done = subprocess.run(command, env=env, cwd=HERE, capture_output=True, text=True, timeout=WAIT)
        assert done.returncode == code, f"exit code {done.returncode}: {done.stdout}{done.stderr}"
        return done.stderr if code > 0 else done.stdout

    def spawn(self, *arguments, **variables):
        """Starts Python in a process group of its own. Its output is printed when it is cleaned up."""
        log = self.directory() / "output"
        with log.open("wb") as output:
            command, env = [sys.executable, *arguments], self.environment(**variables)
            process = subprocess.Popen(command, env=env, cwd=HERE, stdout=output, stderr=output, process_group=0)
        process.output = log.read_text

        def stop():
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            print(log.read_text())

        self.addCleanup(stop)
        return process

    def free_port(self):
        return self.enter(reserve_port()).getsockname()[1]


class DatabaseTestCase(ApplicationTestCase):
    """They share one PostgreSQL server too."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.database = Postgres()
        cls.addClassCleanup(cls.database.remove)
        cls.variables = {**cls.variables, "TEST_DATABASE_PORT": str(cls.database.port)}
