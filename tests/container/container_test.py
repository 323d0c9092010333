#!/usr/bin/env python3
"""config/Containerfile and config/compose.yaml, tried step by step without a container engine.

  sudo tests/container/container_test.py [--packages DIR] [--work DIR] [ClusterTest...]

  --packages DIR   has the Debian packages of config/package.sh; without it they are built as the Containerfile says, which
                   needs micromamba and takes as long as a first build
  --work DIR       where roots and volumes are made; a Debian that is there is used again (default: .build/container)

Needs root, debootstrap, iproute2, python3-yaml and the mirror that apt uses. No part of tests/run.sh.
"""

import argparse
import json
import shutil
import signal
import sys
import time
import unittest
from pathlib import Path

import yaml
from engine import Container, Engine
from image import Builder

ROOT = Path(__file__).resolve().parents[2]
DATA = "/var/lib/overwatch"

image = None
work = None


class ImageTest(unittest.TestCase):
    def setUp(self):
        self.engine = Engine(work / "single", ["node"])
        self.node = self.start()

    def tearDown(self):
        self.node.stop(signal.SIGKILL)

    def start(self):
        node = Container(self.engine, "node", image, volumes={DATA: "data"})
        node.wait_until_healthy()
        return node

    def test_runs_without_root(self):
        status = Path(f"/proc/{self.node.process_1()}/status").read_text()
        self.assertIn("Uid:\t10001\t10001", status)
        self.assertIn("CapBnd:\t0000000000000000", status)

    def test_strangers_need_a_key(self):
        task = {"name": "from outside", "task_type": "system_health"}
        self.assertEqual(self.node.ask("/tasks", task)[0], 401)
        key = self.node.execute("overwatch", "access", "create", "me", "--role", "operator", "--json")
        self.assertEqual(key.returncode, 0, key.stdout)
        status, receipt = self.node.ask("/tasks", task, json.loads(key.stdout)["secret"])
        self.assertIn(status, (200, 201, 202), receipt)

    def test_data_outlive_the_container(self):
        done = self.node.execute("overwatch", "create-task", "first", "--type", "system_health", "--wait")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(self.node.stop(), 0, self.node.log.read_text()[-2000:])
        self.node = self.start()
        self.assertIn("first", self.node.execute("overwatch", "list-tasks").stdout)

    def test_a_node_that_does_not_serve_is_not_healthy(self):
        self.assertNotEqual(self.node.execute("env", "OVERWATCH_URL=http://127.0.0.1:1", *image.health_check).returncode, 0)


class ClusterTest(unittest.TestCase):
    """The services of the compose file; what the engine makes of ports and restarts is not tried."""

    def setUp(self):
        self.services = yaml.safe_load((ROOT / "config/compose.yaml").read_text())["services"]
        self.engine = Engine(work / "cluster", list(self.services))
        self.assertEqual(self.start("certificates").process.wait(60), 0)
        self.nodes = {name: self.start(name) for name in self.services if name != "certificates"}

    def tearDown(self):
        for node in self.nodes.values():
            node.stop(signal.SIGKILL)

    def start(self, name):
        service = self.services[name]
        volumes = {target: ":".join([volume, *mode])
                   for volume, target, *mode in (text.split(":") for text in service["volumes"])}
        argv = [word.replace("$$", "$") for word in service.get("entrypoint", []) + service.get("command", [])]
        return Container(self.engine, name, image, argv, service.get("environment"), volumes)

    def wait_until_all_vote(self, limit=90):
        """Right after a cluster is founded, one node less may be one too few."""
        end = time.monotonic() + limit
        while time.monotonic() < end:
            partitions = json.loads(self.nodes["a"].execute("overwatch", "cluster", "status", "--json").stdout)["partitions"]
            if all([x["role"] for x in partition["members"]] == ["voter"] * 3 for partition in partitions):
                return
            time.sleep(0.2)
        self.fail(f"not all vote: {partitions}")

    def test_one_service_builds_the_image(self):
        self.assertEqual([name for name, service in self.services.items() if "build" in service], ["certificates"])

    def test_a_node_has_no_private_key_but_its_own(self):
        for name, node in self.nodes.items():
            node.wait_until_healthy()
            found = node.execute("find", "/certificates", DATA, "-name", "ca.key", "-o", "-name", "?.key")
            self.assertEqual(found.stdout.split(), [f"/certificates/{name}.key"])

    def test_goes_on_without_one_of_three(self):
        for node in self.nodes.values():
            node.wait_until_healthy()
        self.wait_until_all_vote()
        self.nodes["b"].stop(signal.SIGKILL)
        done = self.nodes["c"].execute("overwatch", "create-task", "still here", "--type", "system_health", "--wait")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.nodes["b"] = self.start("b")
        self.nodes["b"].wait_until_healthy()
        self.assertIn("still here", self.nodes["b"].execute("overwatch", "list-tasks").stdout)


def main():
    global image, work
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--packages", type=Path)
    parser.add_argument("--work", type=Path, default=ROOT / ".build/container")
    options, rest = parser.parse_known_args()
    work = options.work.resolve()
    work.mkdir(parents=True, exist_ok=True)
    stages = {}
    if options.packages:
        stages["packages"] = work / "given"
        shutil.rmtree(work / "given", ignore_errors=True)
        shutil.copytree(options.packages, work / "given/packages")
    image = Builder(work, ROOT, stages).build(ROOT / "config/Containerfile")
    size = sum(path.lstat().st_blocks * 512 for path in image.root.rglob("*"))
    print(f"the image has {size / 1e6:.0f} MB", flush=True)
    Engine.isolate()
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)


if __name__ == "__main__":
    main()
