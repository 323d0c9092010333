"""compare.py OLD NEW [PART...]: gives two releases of `overwatch` the same input, and lists how their answers differ.

The parts are `api`, `counts` (silences and bulk actions), `definitions`, `commands`, `options` and `metrics`; the
default is all. `api=REGEX` runs only the matching operations, such as `api='PUT /gates'`. The operations, fields and
flags are those of OLD, because programs were written against it. Each valid request is also sent with nulls, missing
and unknown fields, and other types.

  BREAK?   OLD accepted it, and NEW refuses it or answers otherwise.
  ERROR    Both refuse it, with another status, code or field.
  KNOWN    One of these two that intended.txt explains.
  ADDED    NEW accepts more, or says more.
  UNTRIED  OLD refuses the valid request, so only refusals were compared.

The exit code is 1 if there is a BREAK? or an ERROR. The nodes run in a network namespace of their own.
"""

import contextlib
import http.server
import os
import re
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from findings import read_intended, report
from node import FIRST_PORT, Mock, Node
from operations import compare_api, compare_counts
from programs import compare_commands, compare_definitions, compare_metrics, compare_options

sys.path.append(str(Path(__file__).parents[2] / "scenarios"))
from fleet import isolate  # noqa: E402

PARTS = {
    "api": compare_api,
    "counts": compare_counts,
    "definitions": compare_definitions,
    "commands": compare_commands,
    "options": compare_options,
    "metrics": compare_metrics,
}


def link_as_installed(binary, directory):
    """`doctor` finds a node's process by the name `overwatch`, so another file name would change its report."""
    link = Path(tempfile.mkdtemp(dir=directory), "overwatch")
    link.symlink_to(binary)
    return str(link)


def compare_parts(binaries, parts, top):
    @contextlib.contextmanager
    def start_nodes():
        with Node(binaries[0], top) as old, Node(binaries[1], top) as new:
            yield old, new

    for name, *only in parts:
        print(f"comparing {name}", flush=True)
        if name == "commands":  # each of its rounds needs new nodes
            compare_commands(start_nodes)
        else:
            with start_nodes() as nodes:
                PARTS[name](nodes, *only)


def main():
    parts = [part.split("=", 1) for part in sys.argv[3:] or PARTS]
    if len(sys.argv) < 3 or any(name not in PARTS for name, *_ in parts):
        sys.exit(__doc__)
    isolate()
    binaries = [os.path.abspath(x) for x in sys.argv[1:3]]
    release = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([binaries[0], "--version"], text=True))[0]
    intended = read_intended(Path(__file__).with_name("intended.txt").read_text(), release)
    mock = http.server.ThreadingHTTPServer(("127.0.0.1", FIRST_PORT), Mock)
    threading.Thread(target=mock.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as top:
        Path(top, "files").mkdir()
        Path(top, "files", "a.txt").write_text("text")
        try:
            compare_parts([link_as_installed(x, top) for x in binaries], parts, top)
        finally:
            problems = report(intended)
    sys.exit(1 if problems else 0)


if __name__ == "__main__":
    main()
