#!/usr/bin/env python3
"""Runs the commands of docs/kubernetes.md on a real one-node Kubernetes, under the load of tests/rehearsal.

  tests/clients/typescript/run.sh pack .build/typescript
  sudo tests/container/kubernetes_test.py .build/dev/runtime/overwatch .build/typescript

It needs debootstrap, python3-yaml, node and what kubernetes_cluster.sh lists. It is not part of tests/run.sh.
"""

import argparse
import os
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True

from kubernetes_images import build_images  # noqa: E402

HERE = Path(__file__).resolve().parent


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("node", type=Path, help="the Debian package, or a program that was built on this Debian 12")
    parser.add_argument("typescript", type=Path, help="the directory of `tests/clients/typescript/run.sh pack`")
    parser.add_argument("--work", type=Path, default=HERE.parents[1] / ".build/kubernetes", help="for tools and logs")
    parser.add_argument("--reuse-images", action="store_true", help="use the images of the last run")
    options = parser.parse_args()
    work = options.work.resolve()
    cluster = [HERE / "kubernetes_cluster.sh", work]

    subprocess.run([*cluster, "tools"], check=True)
    if not options.reuse_images:
        build_images(options.node.resolve(), work)
    # The page runs `overwatch` outside the cluster too. This machine needs the libraries of that program.
    os.environ["OVERWATCH_BINARY"] = str(work / "image/usr/bin/overwatch")
    try:
        subprocess.run([*cluster, "down"], check=True)
        subprocess.run([*cluster, "up"], check=True)
        scenario = [sys.executable, "-B", HERE / "kubernetes_scenario.py", work / "run", options.typescript.resolve()]
        return subprocess.run([*cluster, "run", *scenario], check=False).returncode
    finally:
        subprocess.run([*cluster, "down"], check=True)


if __name__ == "__main__":
    sys.exit(main())
