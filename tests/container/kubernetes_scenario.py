"""kubernetes_scenario.py HOME TYPESCRIPT: the part of `kubernetes_test.py` that runs in the cluster's namespaces.

The page's Deployment runs the Python worker. The TypeScript worker and the load are processes beside the kubelet, and
use the Service like any pod. HOME is emptied first, and keeps the ledger and the logs.
"""

import base64
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from kubernetes_images import NEXT_NODE, NODE, ROOT, WORKER

sys.path.insert(0, str(ROOT / "tests/rehearsal"))

from common import WAIT, overwatch, wait_until
from ledger import Ledger
from load import Load
from processes import Worker

URL = "https://overwatch:8765"
SECTION_SECONDS = 600


def sections_of(page: Path) -> dict[str, str]:
    """The indented commands under each heading that has any."""
    parts = (part.splitlines() for part in re.split(r"(?m)^#+ ", page.read_text())[1:])
    scripts = {title: "\n".join(x[4:] for x in lines if x.startswith("    ")) for title, *lines in parts}
    return {title: script for title, script in scripts.items() if script}


def kubectl(*arguments: str, document: object = None) -> str:
    given = None if document is None else json.dumps(document)
    command = ["kubectl", *arguments]
    return subprocess.run(command, input=given, stdout=subprocess.PIPE, text=True, timeout=WAIT, check=True).stdout


def status_at(pod: str) -> Any:
    return json.loads(kubectl("exec", pod, "--", "overwatch", "cluster", "status", "--json"))


def await_cluster(size: int) -> str:
    """Waits until every pod lists exactly the pods, all of them up, undrained and voting. Returns the cluster's id."""
    pods = [f"overwatch-{n}" for n in range(size)]

    def common_id() -> str | None:
        views = [status_at(pod) for pod in pods]
        for view in views:
            nodes = [(x["name"], x["status"], x["draining"]) for x in view["nodes"]]
            members = sorted((x["node"], x["role"]) for x in view["partitions"][0]["members"])
            if nodes != [(pod, "up", False) for pod in pods] or members != [(pod, "voter") for pod in pods]:
                return None
        ids = {view["cluster_id"] for view in views}
        return ids.pop() if len(ids) == 1 else None

    return wait_until(f"{size} pods form one healthy cluster", common_id)


class Scenario:
    def __init__(self, home: Path, typescript: Path) -> None:
        shutil.rmtree(home, ignore_errors=True)
        (home / "ledger").mkdir(parents=True)
        self._home = home
        self._node_modules = typescript / "project/node_modules"
        self._sections = sections_of(ROOT / "docs/kubernetes.md")
        self._unused = set(self._sections)
        self._image = NODE
        self._ledger = Ledger(home / "ledger/effects")
        self._ledger.path.chmod(0o666)

    def run(self) -> list[str]:
        """Returns what went wrong."""
        kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
        self._copy_manifests()
        for title in "Install", "Enable HTTPS", "Run a worker":
            self._follow(title)
        key = base64.b64decode(kubectl("get", "secret", "overwatch-key", "-o", "jsonpath={.data.key}")).decode().strip()
        ca = self._home / "ca/ca.crt"
        client = overwatch.Client(URL, key=key, ca_file=ca, timeout=WAIT)
        with contextlib.ExitStack() as stack:
            worker = Worker("typescript", self._home / "typescript")
            stack.callback(worker.kill)
            variables = {"OVERWATCH_URL": URL, "OVERWATCH_KEY": key, "OVERWATCH_CA_FILE": ca}
            worker.start("typescript", self._node_modules, LEDGER=self._ledger.path, **variables)
            load = Load(client, self._ledger)
            stack.callback(load.stop)
            load.start()
            load.await_progress()
            self._operate(load)
            self._ledger.begin("the wait for the last effects")
            problems = load.finish()
            self._restore(client)
            worker.check_running()
        print(f"the ledger has {len(self._ledger.entries())} effects")
        return problems + self._ledger.repeated() + self._ledger.missing() + [f"not run: {x}" for x in self._unused]

    def keep_logs(self) -> None:
        shutil.copytree("/var/log", self._home / "log")
        (self._home / "events").write_text(kubectl("get", "pods,pvc,events", "-o", "wide"))

    def _operate(self, load: Load) -> None:
        self._image = NEXT_NODE
        for title, size in ("Back up", 3), ("Upgrade", 3), ("Scale up", 5), ("Scale down", 3):
            self._follow(title)
            await_cluster(size)
            load.await_progress()
        images = kubectl("get", "pods", "-l", "app=overwatch", "-o", "jsonpath={.items[*].spec.containers[0].image}")
        assert images.split() == [NEXT_NODE] * 3, images

    def _restore(self, client: overwatch.Client) -> None:
        """A restore repeats what finished after its backup, so the load has ended by now."""
        old_cluster = await_cluster(3)
        client.request("PUT", "/keys/written", {"value": "before the backup"})
        finished = {x["id"] for x in client.list_tasks(status="completed")}
        self._follow("Back up")
        client.request("PUT", "/keys/written", {"value": "after the backup"})
        self._follow("Restore")
        assert await_cluster(3) != old_cluster
        assert client.request("GET", "/keys/written")["value"] == "before the backup"
        lost = finished - {x["id"] for x in client.list_tasks(status="completed")}
        assert finished and not lost, f"the restore has lost {len(lost)} of {len(finished)} completed tasks"
        for language in "python", "typescript":
            client.submit(f"{language}_short", {"effect": f"{language}/restored"})
            self._ledger.expect(f"{language}/restored", time.time())
        wait_until("both workers have run a task of the restored cluster", lambda: not self._ledger.missing())

    def _copy_manifests(self) -> None:
        """The copies differ in two ways: five nodes fit on two cores, and the worker mounts the ledger."""
        config = self._home / "config"
        config.mkdir()
        for file in ROOT.glob("config/kubernetes*.yaml"):
            (config / file.name).write_text(file.read_text().replace("cpu: 500m", "cpu: 200m"))
        deployment = yaml.safe_load((config / "kubernetes-worker.yaml").read_text())
        pod = deployment["spec"]["template"]["spec"]
        pod["volumes"].append({"name": "ledger", "persistentVolumeClaim": {"claimName": "ledger"}})
        pod["containers"][0]["volumeMounts"].append({"name": "ledger", "mountPath": "/ledger"})
        pod["containers"][0]["env"].append({"name": "LEDGER", "value": f"/ledger/{self._ledger.path.name}"})
        (config / "kubernetes-worker.yaml").write_text(yaml.safe_dump(deployment))

        common, size = {"accessModes": ["ReadWriteOnce"], "storageClassName": "ledger"}, {"storage": "1Gi"}
        for kind, spec in (
            ("PersistentVolume", {"capacity": size, "hostPath": {"path": str(self._ledger.path.parent)}}),
            ("PersistentVolumeClaim", {"resources": {"requests": size}}),
        ):
            document = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "ledger"}, "spec": common | spec}
            kubectl("create", "-f", "-", document=document)

    def _follow(self, title: str) -> None:
        script = f'overwatch() {{ "$OVERWATCH_BINARY" "$@"; }}\n{self._sections[title]}'
        variables = os.environ | {"IMAGE": self._image, "WORKER_IMAGE": WORKER}
        with self._operation(title), (self._home / "commands.log").open("a") as log:
            command = ["bash", "-euxo", "pipefail", "-c", script]
            subprocess.run(
                command, cwd=self._home, env=variables, stdout=log, stderr=log, timeout=SECTION_SECONDS, check=True
            )
        self._unused.discard(title)

    @contextlib.contextmanager
    def _operation(self, name: str) -> Iterator[None]:
        began = time.monotonic()
        self._ledger.begin(name)
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {name}", end="", flush=True)
        try:
            yield
        finally:
            print(f": {time.monotonic() - began:.0f} s", flush=True)


def main(home: Path, typescript: Path) -> int:
    scenario = Scenario(home, typescript)
    try:
        problems = scenario.run()
    finally:
        scenario.keep_logs()
        print(f"the logs are in {home}")
    print("\n".join(problems) or "passed: each effect happened exactly once")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*map(Path, sys.argv[1:])))
