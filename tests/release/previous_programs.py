#!/usr/bin/env python3
"""Runs the library tests and examples of the previous release against the current libraries and node.

They are taken from the commit that the previous binary reports, so the clone must contain that commit. Their only
changes are those of `toolchain-VERSION.patch`, if there is one.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CHANGES = Path(__file__).with_name("intended_changes.txt")
DEBIAN_PYTHON = "/usr/bin/python3"  # it has the frameworks
SUITES_AT_ONCE = 3  # as in tests/run.sh
SKIPPED_CASE = re.compile(r"^(OK|FAILED) \(.*skipped=|^# skipped [1-9]", re.MULTILINE)


@dataclass(frozen=True)
class Suite:
    name: str
    commands: list[list[str | Path]]  # the first that fails ends the suite
    directory: Path
    is_prerequisite: bool = False  # it ends before any other suite begins


def identify(binary: Path) -> tuple[str, str]:
    """Returns the version and the commit."""
    report = json.loads(subprocess.run([binary, "version", "--json"], stdout=subprocess.PIPE, check=True).stdout)
    return report["version"], report["commit"]


def unpack(commit: str, tree: Path, *paths: str) -> None:
    """Writes the files of a commit, or only those below `paths`."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit, *paths], stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"the commit {commit} of an earlier release is not in this clone; fetch the full history")
    subprocess.run(["tar", "--extract", "--directory", tree], input=archive.stdout, check=True)


def assemble_tree(version: str, commit: str, tree: Path) -> None:
    """Unpacks the commit, ports it to today's toolchain, and replaces its libraries with those of the working tree."""
    unpack(commit, tree)
    if (patch := Path(__file__).resolve().with_name(f"toolchain-{version}.patch")).exists():
        subprocess.run(["git", "apply", patch], cwd=tree, check=True)
    shutil.rmtree(tree / "http/clients")
    built = shutil.ignore_patterns("node_modules", "dist", "build", "__pycache__")
    shutil.copytree(ROOT / "http/clients", tree / "http/clients", ignore=built)


def find_suites(tree: Path, node: Path, build: Path) -> Iterator[Suite]:
    clients = tree / "tests/clients"
    for folder, python in (("python", sys.executable), ("python/frameworks", DEBIAN_PYTHON)):
        for module in sorted((clients / folder).glob("test_*.py")):
            yield Suite(f"{folder}/{module.stem}", [[python, "-m", "unittest", "--buffer", module.stem]], module.parent)

    script, packed = clients / "typescript/run.sh", tree / "packed"
    yield Suite("typescript/pack", [[script, "pack", packed]], tree, is_prerequisite=True)
    for name in [*sorted(file.name.partition(".")[0] for file in clients.glob("*/*.test.m[jt]s")), "guide"]:
        yield Suite(f"typescript/{name}", [[script, "test", packed, name]], tree)

    run_page = tree / "tests/docs/run_page.py"
    yield Suite("examples/readme", [[run_page, node, "README.md", "--with-node"]], tree)
    yield Suite("examples/django_shop", [[run_page, node, "docs/guide-django.md"]], tree)
    yield Suite("examples/quickstart", [[sys.executable, "tests/scenarios/quickstart.py", node]], tree)
    for name in ("attach_client", "attach_worker", "plain_actor"):
        prefix = tree / "installed" / name
        commands: list[list[str | Path]] = [
            ["cmake", "--install", build, "--component", "development", "--prefix", prefix],
            ["cmake", "-S", f"examples/{name}", "-B", f"built/{name}", f"-DCMAKE_PREFIX_PATH={prefix}"],
            ["cmake", "--build", f"built/{name}"],
        ]
        yield Suite(f"examples/{name}", commands, tree)


def read_changes(text: str, version: str) -> dict[str, dict[str, str]]:
    """Returns the reasons why cases of this release fail, by suite and case."""
    changes: dict[str, dict[str, str]] = {}
    for line in text.splitlines():
        if not line or line.startswith("#"):
            continue
        fields = [field.strip() for field in line.split("|")]
        if len(fields) != 4 or not all(fields):
            raise ValueError(f"{CHANGES.name}: expected VERSION | SUITE | CASE | REASON, not {line!r}")
        if fields[0] == version:
            changes.setdefault(fields[1], {})[fields[2]] = fields[3]
    return changes


def failed_cases(output: str) -> set[str]:
    """The failed cases in a report of unittest or node:test. A run that ended before its summary has none."""
    if re.search(r"^FAILED \(", output, re.MULTILINE):
        return set(re.findall(r"^(?:FAIL|ERROR): (\w+) \(", output, re.MULTILINE))
    if re.search(r"^# fail \d+$", output, re.MULTILINE):
        failures = re.findall(r"^ *not ok \d+ - ([^\n]*)\n(.*?)^ *\.\.\.$", output, re.MULTILINE | re.DOTALL)
        return {name for name, details in failures if "failureType: 'subtestsFailed'" not in details}
    return set()


def find_problems(exit_code: int, output: str, intended: set[str]) -> list[str]:
    failed = failed_cases(output)
    problems = [f"failed: {case}" for case in sorted(failed - intended)]
    if exit_code != 0 and not failed:
        return [f"exited with {exit_code}"]
    if SKIPPED_CASE.search(output):
        problems.append("skipped a case")
    return problems + [f"is in {CHANGES.name} but did not fail: {case}" for case in sorted(intended - failed)]


def run_suite(suite: Suite, environment: dict[str, str]) -> tuple[int, str]:
    """Returns the exit code and the output."""
    with tempfile.TemporaryFile("w+", errors="replace") as log:  # a leftover process would keep a pipe open
        for command in suite.commands:
            code = subprocess.call(
                ["timeout", "--foreground", "--kill-after=1m", "20m", *command],
                cwd=suite.directory,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
            if code != 0:
                break
        log.seek(0)
        return code, log.read()


def run_suites(suites: list[Suite], environment: dict[str, str]) -> Iterator[tuple[Suite, tuple[int, str]]]:
    """Yields each suite with its exit code and output."""
    with ThreadPoolExecutor(SUITES_AT_ONCE) as pool:
        for is_prerequisite in (True, False):
            group = [suite for suite in suites if suite.is_prerequisite == is_prerequisite]
            yield from zip(group, pool.map(lambda suite: run_suite(suite, environment), group), strict=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("previous", type=Path, help="the overwatch binary of the previous release")
    parser.add_argument("current", type=Path, help="the overwatch binary to test")
    parser.add_argument("build", type=Path, help="the build directory that provides the C++ client library")
    parser.add_argument("--only", default="", metavar="REGEX", help="select suites; TypeScript needs typescript/pack")
    arguments = parser.parse_args()
    version, commit = identify(arguments.previous.resolve())
    changes = read_changes(CHANGES.read_text(encoding="utf-8"), version)
    node = arguments.current.resolve()
    failures = []
    with tempfile.TemporaryDirectory(prefix="overwatch-previous-") as directory:
        tree = Path(directory)
        assemble_tree(version, commit, tree)
        environment = os.environ | {"OVERWATCH_BINARY": str(node), "PYTHONPATH": str(tree / "tests/clients/python")}
        environment["NODE_OPTIONS"] = "--test-reporter=tap"  # the format that `failed_cases` reads
        suites = [x for x in find_suites(tree, node, arguments.build.resolve()) if re.search(arguments.only, x.name)]
        if not suites:
            parser.error(f"--only {arguments.only} matches no suite")
        for suite, (code, output) in run_suites(suites, environment):
            print(f"{version} {suite.name}", flush=True)
            intended = changes.get(suite.name, {})
            for case, reason in intended.items():
                print(f"  intended change: {case}: {reason}")
            if problems := find_problems(code, output, set(intended)):
                print(output, flush=True)
                failures += [f"FAILED: {suite.name} {problem}" for problem in problems]
    print("\n".join(failures) or f"{len(suites)} suite(s) of {version} passed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
