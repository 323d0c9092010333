#!/usr/bin/env python3
"""Runs the code blocks of one manual page against real nodes, from an empty directory.

Usage: run_page.py OVERWATCH PAGE [--with-node]. README.md in this folder describes the page conventions.
"""

import argparse
import contextlib
import ctypes
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

DEFAULT_PORT = "8765"
TIMEOUT_SECONDS = 240  # reached only when a page waits for something that never happens
PR_SET_CHILD_SUBREAPER = 36
FENCE = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FILE_NAME = re.compile(r"# (\w+\.py)\n")
# What differs between runs: ids, times, dates, durations and versions. A page shows any example of these.
VARYING = re.compile(
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC|\w{3} \w{3} \d\d \d{4}\b"
    r"|\b\d+(\.\d+)? (us|ms|s)\b|\b\d+m \d\ds\b|(?<![\d.])\d+\.\d+\.\d+(?![\d.])"
)
ROOT = Path(__file__).resolve().parents[2]
PYTHON_LIBRARY = ROOT / "http/clients/python"
DEBIAN_PYTHON = "/usr/bin/python3"  # it has pip and Django without a download


@dataclass
class Step:
    """A code block as shell commands, and the lines that the page shows as its output."""

    line: int
    commands: str
    expected: list[str] = field(default_factory=list)


def parse_steps(page: str) -> list[Step]:
    steps: list[Step] = []
    for block in FENCE.finditer(page):
        language, body = block.groups()
        line = page.count("\n", 0, block.start()) + 1
        if language == "sh":
            steps.append(Step(line, body))
        elif language == "python" and (named := FILE_NAME.match(body)):
            steps.append(Step(line, f"printf %s {shlex.quote(body)} > {named[1]}\n"))
        elif language == "python":
            steps.append(Step(line, f"python3 -c {shlex.quote(body)}\n"))
        elif language == "text" and steps:
            steps[-1].expected += body.splitlines()
        else:
            raise ValueError(f"line {line}: expected a block of sh or python, or text after one of them")
    return steps


def normalized(text: str) -> str:
    return VARYING.sub("#", " ".join(text.split()))


def first_missing(expected: list[str], output: str) -> str | None:
    """Returns the first expected line that does not occur in order. `...` matches any text within a line."""
    remaining = (normalized(line) for line in output.splitlines())
    for line in expected:
        pattern = ".*".join(re.escape(normalized(part)) for part in line.split("..."))
        if not any(re.fullmatch(pattern, actual) for actual in remaining):
            return line
    return None


def reserve_port(stack: contextlib.ExitStack) -> str:
    """Holds a free port without listening: a server can bind it, but the kernel assigns it to no other socket."""
    holder = stack.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return str(holder.getsockname()[1])


def child_processes() -> list[int]:
    children = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                children.append(int(stat.parent.name))
    return children


def kill_descendants() -> None:
    """Ends everything that the page started. Daemons are included because this process is their subreaper."""
    while children := child_processes():
        for pid in children:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)


def run_steps(steps: list[Step], binary: Path, scratch: Path, default_port: str) -> str | None:
    """Runs all steps in one shell and returns a description of the first failure."""
    for name in ("bin", "home", "page"):
        (scratch / name).mkdir()
    (scratch / "bin/overwatch").symlink_to(binary)
    installs_library = any("$CHECKOUT" in step.commands for step in steps)
    (scratch / "bin/python3").symlink_to(DEBIAN_PYTHON if installs_library else sys.executable)
    outputs = [scratch / f"{step.line}.out" for step in steps]
    script = "set -euo pipefail\n"
    for step, output in zip(steps, outputs, strict=True):
        script += f"exec >>{shlex.quote(str(output))} 2>&1\n{step.commands}"
    (scratch / "page.sh").write_text(script, encoding="utf-8")
    environment = {
        "PATH": f"{scratch / 'bin'}:{os.environ['PATH']}",
        "HOME": str(scratch / "home"),
        "LANG": "C.UTF-8",
        "TZ": "UTC",
        "PYTHONPATH": str(PYTHON_LIBRARY),
        "PYTHONDONTWRITEBYTECODE": "1",
        "OVERWATCH_URL": f"http://127.0.0.1:{default_port}",
    }
    if installs_library:
        del environment["PYTHONPATH"]
        environment["CHECKOUT"] = str(scratch / "checkout")
        environment |= {name: value for name, value in os.environ.items() if name.lower().startswith("npm_config_")}
        for folder in ("examples", "http/clients"):  # a copy, because building a package writes to its source
            shutil.copytree(ROOT / folder, scratch / "checkout" / folder, ignore=shutil.ignore_patterns("node_modules"))
    failure = None
    try:
        subprocess.run(
            ["bash", scratch / "page.sh"],
            cwd=scratch / "page",
            env=environment,
            stdin=subprocess.DEVNULL,
            timeout=TIMEOUT_SECONDS,
            check=True,
        )
    except subprocess.SubprocessError as error:
        failure = str(error)
    finally:
        kill_descendants()

    started = [(step, output) for step, output in zip(steps, outputs, strict=True) if output.exists()]
    for step, output in started:
        text = output.read_text(encoding="utf-8", errors="replace")
        print(f"--- line {step.line}\n{step.commands}--- output\n{text}")
        if failure and step is started[-1][0]:
            return f"{step.line}: {failure}"
        if (missing := first_missing(step.expected, text)) is not None:
            return f"{step.line}: the output has no line {missing!r}"
    return failure or (None if len(started) == len(steps) else f"{started[-1][0].line}: the shell exited early")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("overwatch", type=Path, help="the binary to test")
    parser.add_argument("page", type=Path, help="a Markdown file")
    parser.add_argument("--with-node", action="store_true", help="start a node for a page that assumes one")
    arguments = parser.parse_args()
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot become a subreaper")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # unwinds like Ctrl-C, so that no daemon is left

    page = arguments.page.read_text(encoding="utf-8")
    with contextlib.ExitStack() as stack:
        documented = {DEFAULT_PORT, *re.findall(r"127\.0\.0\.1:(\d+)", page)}
        ports = {port: reserve_port(stack) for port in documented}
        steps = parse_steps(re.sub(r"\b\d+\b", lambda number: ports.get(number[0], number[0]), page))
        if not any(step.expected for step in steps):
            raise ValueError(f"{arguments.page} shows no output to check")
        if arguments.with_node:
            steps.insert(0, Step(0, f"overwatch start --daemon --http 127.0.0.1:{ports[DEFAULT_PORT]}\n"))
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="overwatch-docs-")))
        failure = run_steps(steps, arguments.overwatch.resolve(), scratch, ports[DEFAULT_PORT])
    if failure:
        print(f"{arguments.page}:{failure}", file=sys.stderr)
    return 1 if failure else 0


if __name__ == "__main__":
    sys.exit(main())
