#!/usr/bin/env python3
"""Measures what ten times as many items of a kind add to the cost of a node's work. See README.md in this folder."""

import argparse
import os
import resource
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import mean, median

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "scenarios"))

from fleet import isolate  # noqa: E402 - needs the path above
from node import MeasuredNode  # noqa: E402
from rows import ROWS, Row  # noqa: E402
from usage import cpu_s, memory_mb  # noqa: E402

GROWTH = 10
ALLOWED_RATIO = 1.5
IDLE_S = 20  # two periods of the monitors and the rules
TASKS = 300
RESTARTS = 3  # one of them may pay for a compaction of what was written before
NOISE = {"idle": 300, "restart": 100, "wait": 100}  # a smaller difference, in the unit of its column, is often chance
COLUMNS = {
    "task": "Task, µs",
    "item": "Add and remove, µs",
    "idle": "Idle minute, ms",
    "restart": "Restart, ms",
    "memory": "Memory, MB",
    "wait": "Longest submit, ms",
    "gap": "Check gap, ms",
}
Figures = dict[str, float]


def unit_cost_us(node: MeasuredNode, work: Callable[[int], None], numbers: range, idle_share: float) -> float:
    """The median of ten parts, so that periodic work, which the idle column reports, is left out."""

    def run(part: range) -> None:
        for number in part:
            work(number)

    parts = [numbers[first::10] for first in range(10)]
    return median(node.cost_s(partial(run, part), idle_share) / len(part) for part in parts) * 1e6


def measure_row(row: Row, size: int) -> Figures:
    node = row.node
    with node.concurrent_submits():
        row.add(range(size))
    node.restart()  # this flushes what was written, which would otherwise count as idle work
    works_while_idle = "idle" in row.linear
    node.settle(0, limit_s=5 if works_while_idle else 30)

    began = time.monotonic()
    idle_seconds = [node.cost_s(lambda: time.sleep(1)) for _ in range(IDLE_S)]
    idle_share = median(idle_seconds) if works_while_idle else 0
    figures = {"idle": mean(idle_seconds) * 60e3}
    if gap_s := row.check_gap_s(began):
        figures["gap"] = gap_s * 1e3
    figures["task"] = unit_cost_us(node, lambda _: row.run_task(), range(TASKS), idle_share)
    figures["item"] = unit_cost_us(node, row.add_and_remove, range(size, size + row.sample), idle_share)

    restarts_s = []
    for _ in range(RESTARTS):
        node.restart()
        with node.concurrent_submits():
            node.settle(idle_share, limit_s=30)
            restarts_s.append(cpu_s(node))
    figures |= {"restart": median(restarts_s) * 1e3, "memory": memory_mb(node, "RssAnon")}
    with node.concurrent_submits():
        row.change_all()
        node.settle(idle_share, limit_s=5)
    return figures | {"wait": node.longest_wait_s * 1e3}


def measure(kind: type[Row], size: int, node: MeasuredNode) -> Figures:
    row = None
    try:
        node.serve()
        row = kind(node)
        return measure_row(row, size)
    finally:
        node.kill()
        if row:
            row.close()


def cell(kind: type[Row], column: str, few: Figures, many: Figures) -> str:
    """Both figures; in bold if the second is too high."""
    if column not in few:
        return ""
    allowed = few[column] * ALLOWED_RATIO * (GROWTH if column in kind.linear else 1)
    allowed = max(allowed, few[column] + NOISE.get(column, 0))
    text = f"{few[column]:,.0f} / {many[column]:,.0f}"
    return f"**{text}**" if many[column] > allowed else text


def print_line(*cells: str) -> None:
    print("|", " | ".join(text.ljust(18) for text in cells), "|", flush=True)


def compare(name: str, binaries: dict[str, str], home: Path) -> None:
    """Measures both sizes of all binaries at once, so that a change of the machine's speed affects them alike."""
    kind = ROWS[name]
    sizes = (kind.usual, GROWTH * kind.usual)
    cases = [(label, size) for label in binaries for size in sizes]
    with ThreadPoolExecutor(len(cases)) as threads:
        results = {
            (label, size): threads.submit(measure, kind, size, MeasuredNode(binaries[label], home / f"n{n}", n))
            for n, (label, size) in enumerate(cases, 1)
        }
    for label in binaries:
        few, many = (results[label, size].result() for size in sizes)
        print_line(name + label, f"{sizes[0]:,} / {sizes[1]:,}", *(cell(kind, key, few, many) for key in COLUMNS))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.abspath, metavar="OVERWATCH")
    parser.add_argument("--previous", type=os.path.abspath, metavar="OVERWATCH", help="also measure this binary")
    parser.add_argument("--only", nargs="+", choices=ROWS, default=list(ROWS), metavar="ROW", help=", ".join(ROWS))
    options = parser.parse_args()
    isolate()
    open_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))
    binaries = {"": options.binary} | ({", previous": options.previous} if options.previous else {})
    print_line("Row", "Items", *COLUMNS.values())
    print_line("---", *["--:"] * (1 + len(COLUMNS)))
    for name in options.only:
        with tempfile.TemporaryDirectory(dir=Path.cwd()) as home:
            compare(name, binaries, Path(home))


if __name__ == "__main__":
    main()
