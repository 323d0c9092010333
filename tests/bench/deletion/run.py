#!/usr/bin/env python3
"""Measures what retention costs for each task that it deletes. See README.md in this folder."""

import argparse
import os
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "scenarios"))

from fleet import Server, isolate  # noqa: E402 - needs the path above
from usage import cpu_s, is_ready  # noqa: E402
from waiting import eventually  # noqa: E402

BATCH = 2_000
TASK = {"name": "t", "task_type": "noop", "payload": {"text": "x" * 290}}
IDLE_SHARE = 0.1  # of a core


def wait_until_idle(server: Server) -> None:
    """Flushes and compactions belong to the work that has caused them."""
    while True:
        before = cpu_s(server)
        time.sleep(1)
        if cpu_s(server) - before < IDLE_SHARE:
            return


def measure(binary: str, tasks: int, home: Path) -> None:
    server = Server(binary, home / "node", "", 1)
    server.start("--tasks-cleanup-interval=1s")
    try:
        eventually(lambda: is_ready(server))
        for _ in range(tasks // BATCH):
            reply = server.call("POST", "tasks/batch", [TASK] * BATCH)
            assert reply["refused"] == 0, reply["tasks"][-1]
            assert server.get(f"tasks/{reply['tasks'][-1]['id']}?wait=30")["status"] == "completed"
        wait_until_idle(server)
        began = cpu_s(server)
        server.call("PUT", "config", {"tasks.retention": "1s"})
        while server.get("stats")["by_status"]["completed"] > 0:
            time.sleep(0.5)
        wait_until_idle(server)
        print(f"{tasks:12,}{(cpu_s(server) - began) / tasks * 1e6:18.1f}", flush=True)
    finally:
        server.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.abspath, metavar="OVERWATCH")
    parser.add_argument("--tasks", nargs="+", type=int, default=[100_000, 1_000_000], help=f"multiples of {BATCH}")
    options = parser.parse_args()
    isolate()
    print(f"{'stored':>12}{'CPU per task, us':>18}")
    for tasks in options.tasks:
        with tempfile.TemporaryDirectory(dir=Path.cwd()) as home:
            measure(options.binary, tasks, Path(home))


if __name__ == "__main__":
    main()
