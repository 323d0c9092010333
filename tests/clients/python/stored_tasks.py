"""Puts tasks on a node as a released library left them. `../stored_tasks.json` has their signals and step writes.

`stored_tasks.py LIBRARIES` records that file anew. LIBRARIES has the folders `VERSION/python` and `VERSION/ts`, with
each release's Python package and built npm package. It needs pydantic and OVERWATCH_BINARY.
"""

import importlib
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from support import HERE, WAIT, LocalNode, NodeTestCase, Proxy, environment, overwatch

FILE = HERE.parent / "stored_tasks.json"

# By module: the release and the handler. A third word is the value of OVERWATCH_COMPAT.
RECORDED = {
    "lenient_programs": [
        *(f"0.8.0 {x}" for x in ("loop", "branches", "caught", "named_by_path", "uses_its_path")),
        "0.8.0 two_waits 0.2",
    ],
    "model_programs": ["0.8.0 parent", "0.4.0 parent"],
    "lenient-programs.mjs": [*(f"0.8.0 {x}" for x in ("loop", "branches", "caught", "two_waits")), "0.5.0 submits"],
}

RUN_PYTHON = """
import importlib, sys, time, overwatch
module = importlib.import_module(sys.argv[1])
with overwatch.Worker(module.app, task_types=[sys.argv[2]]):
    module.app.client.pause_task_type(sys.argv[2])
    handle = module.STARTS[sys.argv[2]]()
    module.app.client.resume_task_type(sys.argv[2])
    while handle.info()["waits_for"] != "signal:go":
        time.sleep(0.05)
"""

RUN_TYPESCRIPT = """
import { Worker } from '@overwatch/client';
const { app, starts } = (await import(`./${process.argv[1]}`)).createApp();
const handle = await starts[process.argv[2]]();
await new Worker(app, { taskTypes: [process.argv[2]] }).start();
for (let task = {}; !(task.waitsFor || task.error); ) task = await handle.info();
process.exit();
"""


def write_first_attempt(client: overwatch.Client, task_type: str, writes: list[list[Any]]) -> None:
    """Claims the queued task of this type, sends each list of step writes, and hands the task back."""
    worker = client.request("POST", "/workers", {"name": "released", "types": {task_type: 1}})["id"]
    claim = {"worker": worker, "claim": {task_type: 1}, "wait": 30}
    [attempt] = client.request("POST", "/workers/sync", claim)["attempts"]
    name = {"id": attempt["id"], "token": attempt["token"]}
    for steps in writes:
        [reply] = client.request("POST", "/workers/steps", {"attempts": [{**name, "steps": steps}]})["attempts"]
        assert not reply["error"], reply
    client.request("POST", "/workers/sync", {"worker": worker, "finish": [{**name, "status": "released"}]})
    client.request("DELETE", f"/workers/{worker}")


class StoredTaskCase(NodeTestCase):
    program = ""

    def setUp(self) -> None:
        self.module = importlib.import_module(self.program)
        self.module.effects.clear()
        self.app = self.module.app
        self.app.configure(self.node.url, timeout=WAIT)
        for task_type in self.app._types:
            self.client.declare_task_type(task_type)

    def restore(self, name: str) -> overwatch.TaskHandle[Any]:
        stored = json.loads(FILE.read_text())[self.program][name]
        [task] = stored["tasks"]
        handle = self.client.submit(task["task_type"], task["payload"], context=task["context"])
        for signal, data in stored["signals"]:
            handle.signal(signal, data)
        write_first_attempt(self.client, task["task_type"], stored["writes"])
        return handle

    def finish(self, name: str) -> tuple[Any, list[str]]:
        """Returns the task's result, and the effects that this library has had."""
        handle = self.restore(name)
        handle.signal("go")
        self.start_worker(self.app)
        return handle.result(WAIT), self.module.effects


def record(libraries: Path, module: str, version: str, handler: str, compat: str = "") -> dict[str, Any]:
    with LocalNode() as node, Proxy(node.url) as proxy, tempfile.TemporaryDirectory() as folder:
        path = f"{libraries / version / 'python'}:{HERE}:{HERE / 'frameworks'}"
        variables = {**environment(OVERWATCH_URL=proxy.url, OVERWATCH_COMPAT=compat), "PYTHONPATH": path}
        command = [sys.executable, "-B", "-c", RUN_PYTHON]
        if module.endswith(".mjs"):
            shutil.copytree(libraries / version / "ts", f"{folder}/node_modules/@overwatch/client")
            shutil.copy(HERE.parent / "typescript" / module, folder)
            command = ["node", "--input-type=module", "-e", RUN_TYPESCRIPT]
        subprocess.run([*command, module, handler], env=variables, cwd=folder, check=True, timeout=WAIT)
        client = overwatch.Client(node.url)
        tasks = [client.handle(x["id"]).info() for x in client.list_tasks() if not x["parent"]]
        tasks.sort(key=lambda x: x["task_type"] != handler)
        items = (x for body in proxy.bodies if body.startswith(b'{"attempts"') for x in json.loads(body)["attempts"])
        signals = (x for x in client.handle(tasks[0]["id"]).steps() if x["kind"] == "signal")
        return {
            "tasks": [{name: x[name] for name in ("id", "name", "task_type", "payload", "context")} for x in tasks],
            "signals": [[x["name"], x["result"]] for x in signals],
            "writes": [x["steps"] for x in items if "steps" in x],
        }


if __name__ == "__main__":
    lines = {
        module: ",\n".join(f'    "{x}": {json.dumps(record(Path(sys.argv[1]), module, *x.split()))}' for x in names)
        for module, names in RECORDED.items()
    }
    FILE.write_text("{\n" + ",\n".join(f'  "{module}": {{\n{text}\n  }}' for module, text in lines.items()) + "\n}\n")
