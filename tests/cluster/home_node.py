"""A node in a home directory of its own, with its command line. Importing this takes OVERWATCH from the arguments."""

import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any, Self
from unittest import mock

BINARY = os.environ["OVERWATCH_BINARY"] = str(Path(sys.argv.pop(1)).resolve())
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import LocalNode, eventually  # noqa: E402

WAIT_SECONDS = 60
POLL_SECONDS = 0.2  # most conditions start the command line
NOOP = {"name": "n", "task_type": "noop"}


def wait_for(condition: Any) -> Any:
    return eventually(condition, POLL_SECONDS)


class Node:
    """It has no configuration file, and keeps its port and data through restarts. It stops when `test` ends."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.home = Path(test.enterContext(tempfile.TemporaryDirectory(prefix="overwatch-home-")))
        reserved = test.enterContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self.port = reserved.getsockname()[1]
        self.data = self.home / ".local/share/overwatch"
        self.conf_d = self.home / ".config/overwatch/conf.d"
        self.arguments = ["--node-drain-timeout=0s"]
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.home),
            "TZ": "Europe/Berlin",
            "OVERWATCH_URL": f"http://127.0.0.1:{self.port}",
        }
        self._process = LocalNode()
        test.addCleanup(self.stop)

    def start(self) -> Self:
        self.stop()  # reaps a process that the test has ended
        self._process = LocalNode(f"--http=127.0.0.1:{self.port}", *self.arguments, data_dir=self.data)
        with mock.patch.dict(os.environ, self.environment, clear=True):
            self._process.start()
        return self

    def stop(self) -> None:
        self._process.stop()

    def run(self, *arguments: object, text: str = "", code: int | None = 0) -> subprocess.CompletedProcess[str]:
        """Runs the command line with `text` as its input. It must exit with `code`, unless that is None."""
        result = subprocess.run(
            [BINARY, *map(str, arguments)],
            input=text,
            env=self.environment,
            cwd=self.home,
            capture_output=True,
            encoding="utf-8",
            timeout=WAIT_SECONDS,
            check=False,
        )
        assert code in (None, result.returncode), f"{arguments}: {result.returncode}\n{result.stdout}{result.stderr}"
        return result

    def json(self, *arguments: object, text: str = "") -> Any:
        return json.loads(self.run("--json", *arguments, text=text).stdout)

    def apply(self, definitions: object, *flags: str, code: int | None = 0) -> subprocess.CompletedProcess[str]:
        return self.run("apply", "-", *flags, text=json.dumps(definitions), code=code)

    def names(self, section: str) -> list[str]:
        return [x["name"] for x in self.json("export", section)[section]]

    def last_task(self, schedule: str) -> str | None:
        return next((run["task"] for run in self.json("schedules", "show", schedule)["history"]), None)

    def finished_task(self, schedule: str) -> Any:
        task = wait_for(lambda: self.last_task(schedule))
        wait_for(lambda: self.json("show", task)["status"] in ("completed", "failed"))
        return self.json("show", task)
