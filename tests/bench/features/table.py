"""Prints the CPU time of each feature through each interface as a Markdown table. run.sh starts it."""

import argparse
import os
import tempfile
from pathlib import Path

from cell import Cell
from features import FEATURES, Feature, Load
from fleet import isolate

INTERFACES = ("rest", "cli", "python", "typescript", "page")
TITLES = ("REST", "Command line", "Python", "TypeScript", "Web UI")


def print_line(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def cost_ms(binary: str, load: Load, size: int) -> float:
    with tempfile.TemporaryDirectory(dir=os.environ["BENCH_PROJECT"]) as home, Cell(binary, Path(home)) as cell:
        load(cell, size)
        return cell.ms_per_unit


def print_row(binary: str, name: str, feature: Feature, sizes: tuple[int, ...]) -> None:
    def costs(load: Load | None) -> str:
        figures = [cost_ms(binary, load, size) for size in sizes] if load else []
        return " / ".join(f"{x:.0f}" if x >= 100 else f"{x:.2g}" if x < 10 else f"{x:.1f}" for x in figures)

    ours = [costs(feature.loads.get(interface)) for interface in INTERFACES]
    peer_name, peer = feature.peer
    inputs = f"{' / '.join(f'{size:,}' for size in sizes)} {feature.unit}"
    print_line(f"`{name}`", inputs, *ours, f"{peer_name}: {costs(peer)}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("binary", type=os.path.abspath, metavar="OVERWATCH")
    parser.add_argument("--only", nargs="+", choices=FEATURES, default=list(FEATURES))
    parser.add_argument("--small", action="store_true", help="leave out the large inputs")
    options = parser.parse_args()
    isolate()
    print_line("Feature", "Inputs", *TITLES, "Peer or floor")
    print_line("---", "---", *["--:"] * len(TITLES), "---")
    for name in options.only:
        print_row(options.binary, name, FEATURES[name], FEATURES[name].sizes[: 1 if options.small else 2])


if __name__ == "__main__":
    main()
