#!/usr/bin/env python3
"""Runs one set of handlers on the Python libraries of the releases and of the working tree, and compares the outcomes.

The library changes at each suspension, in both directions. The typed examples of each release must still pass mypy.
The interpreter needs pydantic, and the clone must contain the commits of the releases.
"""

import argparse
import contextlib
import itertools
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from previous_programs import ROOT, unpack

LIBRARY = "http/clients/python"
sys.path.insert(0, str(ROOT / LIBRARY))

import overwatch  # noqa: E402
from overwatch.testing import LocalNode  # noqa: E402

RELEASES = {"0.3.0": "81574990", "0.4.0": "0f3a734e", "0.5.0": "830363c8", "0.6.0": "1cd5fe08", "0.7.0": "c9979de2"}
PROGRAMS = Path(__file__).resolve().with_name("python_programs")
TYPED_PROGRAMS = ["examples/shop.py", "examples/worker.py", PROGRAMS / "typed.py"]
WAIT_SECONDS = 120
FINAL = ("completed", "failed", "cancelled")

ALL = ("payloads", "outcome", "effects")
BEHAVIOR = ("outcome", "effects")  # 0.4.0 left unset fields out of payloads

# For each handler: the releases whose programs rely on what it observes, and what must stay as it was there.
PROMISES: Mapping[str, Mapping[str, Sequence[str]]] = {
    "typed_values": dict.fromkeys(RELEASES, ALL),
    "undone": dict.fromkeys(RELEASES, ALL),
    "branches": dict.fromkeys(RELEASES, ALL),
    "members_of_middleware": dict.fromkeys(RELEASES, ALL),
    "model_in_payloads": {"0.3.0": ALL, "0.4.0": BEHAVIOR, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "wide_map": {"0.3.0": ALL, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "logged_errors": {"0.3.0": ALL, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "pickled_set": {"0.3.0": ALL, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "set_in_a_loop": {"0.4.0": ALL, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "unset_fields": {"0.4.0": BEHAVIOR, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "unset_after_a_hook": {"0.4.0": BEHAVIOR},
    "unset_after_middleware": {"0.4.0": BEHAVIOR},
    "unset_in_an_envelope": {"0.4.0": BEHAVIOR, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "order_of_submitted_ids": {"0.4.0": ALL, "0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "waits_for_its_task": {"0.4.0": ALL},
    "finds_its_task": {"0.5.0": ALL, "0.6.0": ALL, "0.7.0": ALL},
    "class_of_a_set": {"0.3.0": ALL},
}
NEEDS_COMPAT = {"class_of_a_set"}  # only with OVERWATCH_COMPAT=0.3


@dataclass(frozen=True)
class Library:
    name: str
    tree: Path
    variables: Mapping[str, str] = field(default_factory=dict)

    def environment(self, **more: str) -> dict[str, str]:
        inherited = {name: x for name, x in os.environ.items() if not name.startswith("OVERWATCH_")}
        path = f"{self.tree / LIBRARY}:{PROGRAMS}"
        return {**inherited, "PYTHONPATH": path, "PYTHONDONTWRITEBYTECODE": "1", **self.variables, **more}


class Run:
    """The handlers on a node of their own. Task types are paused so that no attempt starts between two rounds."""

    def __init__(self, url: str, folder: Path, names: Sequence[str]) -> None:
        self._client = overwatch.Client(url, key="", timeout=WAIT_SECONDS)
        self._url, self._folder, self._names = url, folder, names
        self._hash_seeds = itertools.count(1)

    def observe(self, route: Sequence[Library]) -> dict[str, dict[str, Any]]:
        """The first library submits. The libraries then take turns to run each task up to its next suspension."""
        for name in [*self._names, "child"]:
            self._client.declare_task_type(name)
            self._client.pause_task_type(name)
        command = [sys.executable, "-m", "handlers", *self._names]
        ids = json.loads(subprocess.check_output(command, env=route[0].environment(OVERWATCH_URL=self._url)))
        with contextlib.ExitStack() as worker:
            for number, library in enumerate(itertools.cycle(route)):
                if number == 0 or len(route) > 1:
                    worker.close()
                    worker.enter_context(self._worker(library))
                self._run_until_idle(["child"])
                self._run_until_idle(self._names)
                (self._folder / "withdrawn").touch()
                if not (unfinished := [x for x in self._client.list_tasks() if x["status"] not in FINAL]):
                    break
                for task in (x for x in unfinished if x["waits_for"] == "signal:go"):
                    self._client.handle(task["id"]).signal("go", "2030-06-01")
                while any((x["waits_for"] or "").startswith("sleep:") for x in self._client.list_tasks()):
                    time.sleep(0.05)  # so that the next library continues after a backoff
        return {name: self._observations(name, task_id) for name, task_id in ids.items()}

    @contextlib.contextmanager
    def _worker(self, library: Library) -> Iterator[None]:
        environment = library.environment(OVERWATCH_URL=self._url, PYTHONHASHSEED=str(next(self._hash_seeds)))
        command = [sys.executable, "-m", "overwatch", "worker", "handlers:app", "--drain-timeout=0", "--lease=120"]
        with (self._folder / "worker.log").open("a") as log:
            with subprocess.Popen(command, env=environment, cwd=self._folder, stderr=log) as process:
                try:
                    yield
                finally:
                    process.terminate()

    def _run_until_idle(self, task_types: Sequence[str]) -> None:
        def busy() -> list[str]:
            tasks = [x for x in self._client.list_tasks() if x["task_type"] in task_types]
            moving = [x for x in tasks if x["rollback"] == "running" or not (x["status"] in FINAL or x["waits_for"])]
            return [x["task_type"] for x in moving]

        for name in task_types:
            self._client.resume_task_type(name)
        deadline = time.monotonic() + WAIT_SECONDS
        while stuck := busy():
            if time.monotonic() > deadline:
                log = (self._folder / "worker.log").read_text()[-3000:]
                raise TimeoutError(f"{', '.join(stuck)} did not end or suspend in {WAIT_SECONDS} s:\n{log}")
            time.sleep(0.05)
        for name in task_types:
            self._client.pause_task_type(name)

    def _observations(self, name: str, task_id: str) -> dict[str, Any]:
        handle = self._client.handle(task_id)
        task = handle.info()
        children = {x["name"]: self._client.handle(x["child"]).info() for x in handle.steps() if x["kind"] == "child"}
        file = self._folder / "effects"
        effects = map(json.loads, file.read_text().splitlines() if file.exists() else [])
        return {
            "payloads": {"": task["payload"], **{step: x["payload"] for step, x in children.items()}},
            "outcome": [task["status"], task["result"], task["error"], task["rollback"]],
            "effects": [value for task_type, value in effects if task_type == name],
        }


def observe(binary: Path, route: Sequence[Library], names: Sequence[str]) -> dict[str, dict[str, Any]]:
    print(f"running on {describe(route)}", flush=True)
    with LocalNode(binary=binary) as node, tempfile.TemporaryDirectory() as folder:
        return Run(node.url, Path(folder), names).observe(route)


def describe(route: Sequence[Library]) -> str:
    return " then ".join(library.name for library in route)


def find_differences(binary: Path, release: Library, selected: Sequence[str]) -> Iterator[str]:
    promises = {name: PROMISES[name][release.name] for name in selected if release.name in PROMISES[name]}
    if not promises:
        return
    expected = observe(binary, [release], list(promises))
    for name, observed in expected.items():
        if (status := observed["outcome"][0]) != ("failed" if name == "undone" else "completed"):
            yield f"{name} is {status} on {release.name}, so it proves nothing: {observed['outcome']}"
    tree = Library("the tree", ROOT)
    routes = [[tree], [tree, release], [release, tree]]
    if release.name == "0.3.0":
        routes.append([Library("the tree with OVERWATCH_COMPAT=0.3", ROOT, {"OVERWATCH_COMPAT": "0.3"})])
    for route in routes:
        names = [x for x in promises if x not in NEEDS_COMPAT or route[0].variables]
        if route == [tree, release] and release.name == "0.4.0":  # it takes every null for a field that was set
            names = [x for x in names if not x.startswith("unset_")]
        for name, observed in observe(binary, route, names).items() if names else ():
            for aspect in (x for x in promises[name] if observed[x] != expected[name][x]):
                yield (
                    f"{name} has other {aspect}\n  on {release.name}: {expected[name][aspect]}\n"
                    f"  on {describe(route)}: {observed[aspect]}"
                )


def find_type_errors(release: Library) -> Iterator[str]:
    for library in (release, Library("the tree", ROOT)):
        print(f"checking the typed programs of {release.name} with {library.name}", flush=True)
        command = ["mypy", "--strict", "--config-file=", "--follow-imports=silent", *TYPED_PROGRAMS]
        environment = {**os.environ, "MYPYPATH": str(library.tree / LIBRARY)}
        result = subprocess.run(command, cwd=release.tree, env=environment, stdout=subprocess.PIPE, text=True)
        if result.returncode != 0:
            yield f"the typed programs of {release.name} do not compile with {library.name}:\n{result.stdout}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, help="the overwatch binary that runs the node")
    parser.add_argument("--only", action="append", choices=[*PROMISES, "types"], help="select a part; repeatable")
    arguments = parser.parse_args()
    selected = arguments.only or [*PROMISES, "types"]
    failures = 0
    for version, commit in RELEASES.items():
        with tempfile.TemporaryDirectory(prefix="overwatch-differential-") as folder:
            release = Library(version, Path(folder))
            unpack(commit, release.tree, LIBRARY, "examples")
            differences = find_differences(arguments.binary.resolve(), release, [x for x in selected if x != "types"])
            for problem in itertools.chain(differences, find_type_errors(release) if "types" in selected else ()):
                print(f"FAILED: {problem}", flush=True)
                failures += 1
    print(f"{failures} difference(s) from {', '.join(RELEASES)}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
