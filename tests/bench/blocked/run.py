#!/usr/bin/env python3
"""Measures what blocked tasks add to the cost of running another task. See README.md in this folder."""

import argparse
import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "scenarios"))

from fleet import Server, isolate  # noqa: E402 - needs the path above
from usage import cpu_s, is_ready, memory_mb  # noqa: E402
from waiting import eventually  # noqa: E402

BATCH = 5_000
SINGLE_TASKS = 1_500
BATCHED_TASKS = 30_000
Fields = dict[str, object]

# The smaller number of blocked tasks, and the fields that block task number n.
OBSTACLES: dict[str, tuple[int, Callable[[int], Fields]]] = {
    "one-rate": (10_000, lambda _: {"rate": {"key": "api", "limit": 1, "per": "1d"}}),
    "one-label": (10_000, lambda _: {"placement": {"labels": {"region": "far"}}}),
    "task-types": (100, lambda n: {"task_type": f"type-{n}"}),
    "placements": (100, lambda n: {"placement": {"labels": {"site": str(n)}}}),
    "keys": (100_000, lambda n: {"task_type": "type-0", "concurrency": {"key": str(n)}, "fairness_key": str(n)}),
}


def submit(server: Server, tasks: list[Fields]) -> str:
    """Returns the id of the last task."""
    reply = server.call("POST", "tasks/batch", [{"name": "t", "task_type": "noop", **fields} for fields in tasks])
    assert reply["refused"] == 0, reply["tasks"][-1]
    return str(reply["tasks"][-1]["id"])


def cost_us(server: Server, count: int, at_once: int) -> float:
    """The node's CPU time for each of `count` plain tasks, from its submit to its outcome."""
    began = cpu_s(server)
    for _ in range(count // at_once):
        assert server.get(f"tasks/{submit(server, [{}] * at_once)}?wait=30")["status"] == "completed"
    return (cpu_s(server) - began) / count * 1e6


def measure(binary: str, obstacle: str, home: Path) -> None:
    few, fields_of = OBSTACLES[obstacle]
    server = Server(binary, home / "node", "", 1)
    server.start("--tasks-task-types=" + ",".join(f"type-{n}" for n in range(10 * OBSTACLES["task-types"][0])))
    try:
        eventually(lambda: is_ready(server))
        for first, blocked in ((0, few), (few, 10 * few)):
            for start in range(first, blocked, BATCH):
                submit(server, [fields_of(n) for n in range(start, min(start + BATCH, blocked))])
            cost_us(server, BATCHED_TASKS, 500)  # meanwhile, the store finishes its work on the blocked tasks
            single, batched = cost_us(server, SINGLE_TASKS, 1), cost_us(server, BATCHED_TASKS, 500)
            print(f"{obstacle:12}{blocked:10,}{single:12.0f}{batched:13.1f}{memory_mb(server):9.0f}", flush=True)
    finally:
        server.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.abspath, metavar="OVERWATCH")
    parser.add_argument("--only", nargs="+", choices=OBSTACLES, default=list(OBSTACLES))
    options = parser.parse_args()
    isolate()
    print(f"{'':12}{'blocked':>10}{'single, us':>12}{'batched, us':>13}{'RSS, MB':>9}")
    for obstacle in options.only:
        with tempfile.TemporaryDirectory(dir=Path.cwd()) as home:
            measure(options.binary, obstacle, Path(home))


if __name__ == "__main__":
    main()
