#!/usr/bin/env python3
"""Compares what 10,000 monitored resources cost in two binaries. See README.md in this folder."""

import argparse
import os
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "scenarios"))

from fleet import Node, Server, isolate  # noqa: E402 - needs the path above
from usage import cpu_s, is_ready, memory_mb  # noqa: E402
from waiting import eventually  # noqa: E402

PATTERN_SIZE = 1_000
INTERVAL_S = 5
ROUNDS = 4  # of checks: a multiple of the 10 s between two full reports
Work = Callable[[], None]


def checked(kind: str, servers: list[Server], home: Path, count: int) -> Work:
    """Adds monitors of 1,000 directories each. Returns a wait for `ROUNDS` checks."""
    names = [f"group-{n}" for n in range(count // PATTERN_SIZE)]
    for name in names:
        for n in range(PATTERN_SIZE):
            (home / name / str(n)).mkdir(parents=True)
        for server in servers:
            server.call("PUT", f"monitors/{name}", {"kind": kind, "target": f"{home}/{name}/*", "interval": INTERVAL_S})

    def are_all_known() -> bool:
        monitors = (server.get(f"monitors/{name}") for server in servers for name in names)
        return all(len(monitor["resources"]) == PATTERN_SIZE for monitor in monitors)

    time.sleep(INTERVAL_S)
    eventually(are_all_known)
    return partial(time.sleep, ROUNDS * INTERVAL_S)


def pushed(batch: int, rounds: int, servers: list[Server], _home: Path, count: int) -> Work:
    """Creates the resources. Returns `rounds` pushes to each, `batch` resources per request."""

    def push(size: int, value: int) -> None:
        for first in range(0, count, size):
            ids = (f"queue-{n}" for n in range(first, first + size))
            values = [{"resource_id": name, "name": "waiting", "value": value, "critical": 1000} for name in ids]
            for server in servers:
                statuses = [x["status"] for x in server.call("POST", "monitors/values", values)["resources"]]
                assert statuses == ["healthy"] * size, statuses

    def work() -> None:
        for value in range(rounds):
            push(batch, value)

    push(PATTERN_SIZE, 0)
    return work


PARTS: dict[str, Callable[[list[Server], Path, int], Work]] = {
    "filesystem": partial(checked, "filesystem"),
    "agent": partial(checked, "agent"),
    "push-batches": partial(pushed, 100, 5),
    "push-singly": partial(pushed, 1, 1),
}


def measure(part: str, binaries: list[str], count: int, home: Path) -> None:
    servers = [Server(binary, home / f"s{n}", "", n) for n, binary in enumerate(binaries, 1)]
    for server in servers:
        # Without the listener for edge nodes, which release 0.2.0 lacks.
        Node.start(server, f"--http=127.0.0.1:876{server.number}", f"--caf=127.0.0.1:770{server.number}")
    eventually(lambda: all(map(is_ready, servers)))
    work = PARTS[part](servers, home, count)
    began = [cpu_s(server) for server in servers]
    work()
    cpu = [cpu_s(server) - start for server, start in zip(servers, began, strict=True)]
    for label, (before, after) in (("CPU, s", cpu), ("RSS, MB", [memory_mb(server) for server in servers])):
        print(f"{part:14}{label:10}{before:9.2f}{after:9.2f}{after / before:7.2f}", flush=True)
    for server in servers:
        server.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", nargs=2, type=os.path.abspath, metavar="OVERWATCH", help="before, then after")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--resources", type=int, choices=range(1_000, 10_001, PATTERN_SIZE), default=10_000)
    options = parser.parse_args()
    isolate()
    print(f"{'':24}{'before':>9}{'after':>9}{'ratio':>7}")
    for part in options.only:
        with tempfile.TemporaryDirectory(dir=Path.cwd()) as home:
            measure(part, options.binaries, options.resources, Path(home))


if __name__ == "__main__":
    main()
