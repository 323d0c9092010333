#!/usr/bin/env python3
"""run.py OVERWATCH [FOLDER | --long | --short]: runs the test modules of this folder, or of one below it.

--long selects the modules that CI leaves out, and --short the others.
Each has its own process. Several run at once, because they often wait for leases.
"""

import compileall
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
LIBRARY = HERE.parents[2] / "http/clients/python/overwatch"
AT_ONCE = 4 * len(os.sched_getaffinity(0))  # with more, a module gets too little processor time for its deadlines
LONG = ("test_endings_property", "test_entity_examples", "test_manual_steps", "test_offline", "test_retries_property")


def run(module):
    command = [sys.executable, "-B", "-m", "unittest", "--buffer", module.stem]
    result = subprocess.run(command, cwd=module.parent, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(f"{module.name}: {result.stdout}", flush=True)
    return result.returncode == 0


if __name__ == "__main__":
    part = sys.argv.pop() if sys.argv[-1] in ("--long", "--short") else None
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    os.environ["OVERWATCH_BINARY"] = os.path.abspath(sys.argv[1])
    if sys.argv[2:]:
        os.environ["PYTHONPATH"] = str(HERE)  # for `support`
    # The tests write no bytecode, so each of their many processes would compile the library again.
    compileall.compile_dir(LIBRARY, quiet=2)
    modules = sorted(HERE.joinpath(*sys.argv[2:]).glob("test_*.py"))
    if part:
        modules = [module for module in modules if (module.stem in LONG) == (part == "--long")]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        sys.exit(0 if all(list(pool.map(run, modules))) else 1)
