"""Three servers and an edge node that each have their own files at the same path, and the tasks that change them."""

import http.client
import itertools
import json
import re
import shutil
import tempfile
import urllib.error
import uuid
import warnings
from pathlib import Path
from typing import Any

from fleet import Edge, Node, Server, run
from waiting import eventually

Json = dict[str, Any]

ENDED = ("completed", "failed", "cancelled")
APPROVAL = {"task_type": "noop", "required_gates": ["review"], "on_closed_gate": "wait"}
# With one attempt, a command on an edge node would fail after any interruption.
RETRY = {"max_attempts": 2, "base": 0.1}

MEMBERS = json.dumps([f"s{n}=127.0.0.1:770{n}" for n in (1, 2, 3)])
RUN_SCRIPT = """script=$(sed 's/.*"script": *"\\([^"]*\\)".*/\\1/') && exec sh -e "$script"\n"""


class Barrier:
    """A place at which a script waits until the test opens it."""

    def __init__(self, path: Path) -> None:
        self.arrivals_file, self.open_file = path.with_suffix(".arrivals"), path.with_suffix(".open")
        self.script = f"echo >> {self.arrivals_file}; until test -e {self.open_file}; do sleep 0.2; done"

    def arrivals(self) -> int:
        return self.arrivals_file.stat().st_size if self.arrivals_file.exists() else 0

    def open(self) -> None:
        self.open_file.touch()


class Machines:
    """Each node has a mount namespace in which `root` is its own directory `files`. Scripts start in `root`."""

    def __init__(self, binary: str, restore_limit: str, edge_allowance: str, partitions: int = 1) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # processes end with the namespace
        self.home = Path(tempfile.mkdtemp(prefix="overwatch-undo-")).resolve()
        self.root, self.shared = self.home / "root", self.home / "shared"
        self.root.mkdir()
        self.shared.mkdir()
        self.numbers = itertools.count()
        self.edge_allowance = edge_allowance
        (self.shared / "run").write_text(RUN_SCRIPT)
        common = f"""
            snapshots {{ roots = ["{self.root}"], restore-limit = {restore_limit} }}
            commands {{ script {{ argv = ["sh", "{self.shared}/run"], directory = "{self.root}" }} }}
        """
        server = f"""{common}
            cluster {{ nodes = {MEMBERS}, partitions = {partitions} }}
            tasks {{ generation-interval = 0s, max-lost = 100 }}
        """
        self.servers = [Server(binary, self.home / f"s{n}", server, n) for n in (1, 2, 3)]
        self.edge = Edge(binary, self.home / "edge", common)
        self.nodes: dict[str, Node] = {node.name: node for node in (*self.servers, self.edge)}
        for name, node in self.nodes.items():
            self.files(name).mkdir()
            node.prefix += ["unshare", "--mount", "sh", "-c", f'mount --bind files {self.root} && exec "$@"', "sh"]

    # -- nodes

    def start(self) -> None:
        for server in self.servers:
            server.start()
        eventually(lambda: len(self.servers[0].token_addresses()) == 3)
        token = self.servers[0].cli("cluster", "join-token", f"--offline={self.edge_allowance}")
        self.edge.start_joining(token)
        self.call("PUT", "gates/review", {"kind": "approval"})
        self.call("PUT", "monitors/task_queue", {"kind": "task_queue", "interval": 1})
        eventually(lambda: [member["role"] for member in self.partition()["members"]] == ["voter"] * 3)
        eventually(lambda: any(edge["status"] == "online" for edge in self.get("edges")["edges"]))

    def remove(self) -> None:
        shutil.rmtree(self.home, ignore_errors=True)  # the nodes are still writing

    def print_logs(self) -> None:
        for name, node in self.nodes.items():
            print(f"--- {name}", *node.log().splitlines()[-30:], sep="\n", flush=True)

    def revive(self) -> None:
        """Starts the nodes that were killed, and waits until each has run a command."""
        for name, node in self.nodes.items():
            if node.process.poll() is not None:
                node.start()
                assert self.outcome(self.submit(self.command("true", name)))["status"] == "completed"

    def live_servers(self) -> list[Server]:
        return [server for server in self.servers if server.process.poll() is None]

    def partition(self) -> Json:
        return (self.get("cluster")["partitions"] or [{"leader": None, "members": []}])[0]

    def leader(self) -> str:
        return eventually(lambda: (x := self.partition()["leader"]) in [s.name for s in self.live_servers()] and x)

    def followers(self) -> list[str]:
        leader = self.leader()
        return [server.name for server in self.live_servers() if server.name != leader]

    # -- files

    def files(self, node: str) -> Path:
        """What the node sees at `root`."""
        return self.nodes[node].home / "files"

    def read(self, node: str, path: str) -> str | None:
        file = self.files(node) / path
        return file.read_text().strip() if file.exists() else None

    def write(self, node: str, path: str, text: str) -> None:
        file = self.files(node) / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"{text}\n")

    def kept(self, task: str, path: str) -> set[str]:
        """The versions of a file that the task's restores have kept, in the directories that its log names."""
        log = " ".join(entry["message"] for entry in self.get(f"tasks/{task}/logs")["entries"])
        places = [Path(f"{directory}{self.root}/{path}") for directory in re.findall(r"kept in '([^']*)'", log)]
        files = [file for x in places for file in (x, *x.parent.glob(f"{x.name}.~*~")) if file.is_file()]
        return {file.read_text().strip() for file in files}

    def remount(self, node: str, mode: str) -> None:
        """`mode` is ro or rw."""
        enter = ["nsenter", "--mount", f"--target={self.nodes[node].process.pid}"]
        run(*enter, "mount", "-o", f"remount,bind,{mode}", self.root)

    # -- requests

    def call(self, method: str, path: str, body: object = None) -> Any:
        """Waits until a server with a leader responds. A request that got no response may have taken effect, so a
        conflict of its repetition returns None. Any other refusal raises `HTTPError`."""
        in_doubt = False

        def send() -> list[Any]:
            nonlocal in_doubt
            for server in self.live_servers():
                try:
                    return [server.call(method, path, body)]
                except urllib.error.HTTPError as error:
                    if error.code == 409 and in_doubt:
                        return [None]
                    if error.code not in (503, 504):
                        raise
                except (OSError, http.client.HTTPException):
                    pass
                in_doubt = True
            return []

        return eventually(send)[0]

    def get(self, path: str) -> Any:
        return self.call("GET", path)

    def is_refused(self, method: str, path: str, body: object = None) -> bool:
        """Whether the request gets 409."""
        try:
            return self.call(method, path, body) is None
        except urllib.error.HTTPError as error:
            if error.code != 409:
                raise
            return True

    def cli(self, *arguments: str) -> str:
        leader = self.leader()
        return next(server for server in self.servers if server.name == leader).cli(*arguments)

    def has_alert(self) -> bool:
        """Whether the `unsettled` alert of commands or of a workflow is open."""
        alerts = self.get("alerts?state=open&monitor=task_queue")["alerts"]
        return any(alert["metric"] == "unsettled" for alert in alerts)

    # -- tasks and workflows

    def barrier(self) -> Barrier:
        return Barrier(self.shared / f"barrier-{next(self.numbers)}")

    def command(self, script: str, node: str | None = None, snapshot: str | None = None, **fields: object) -> Json:
        """A task that runs a shell script. `snapshot` is a path below `root`."""
        file = self.shared / f"script-{next(self.numbers)}"
        file.write_text(script)
        task = {"payload": {"command": "script", "script": str(file)}, "retry": RETRY, **fields}
        if node:
            task["placement"] = {"node": node}
        if snapshot:
            task["snapshot"] = {"files": [str(self.root / snapshot)]}
        return task

    def submit(self, task: Json) -> str:
        identity = str(uuid.uuid4())
        self.call("POST", "tasks", {"id": identity, "name": "command", **task})
        return identity

    def task(self, identity: str) -> Json:
        return self.get(f"tasks/{identity}")

    def outcome(self, identity: str) -> Json:
        return eventually(lambda: (task := self.task(identity))["status"] in ENDED and task)

    def submit_chain(self, **tasks: Json) -> tuple[str, dict[str, str]]:
        """A workflow with `compensate` that runs the tasks in order. Returns its id, and the tasks' ids by name."""
        names, identity = list(tasks), str(uuid.uuid4())
        members = [{"name": name, "depends_on": names[:i][-1:], **tasks[name]} for i, name in enumerate(names)]
        self.call("POST", "workflows", {"id": identity, "name": "release", "compensate": True, "tasks": members})
        return identity, {member["name"]: member["id"] for member in self.workflow(identity)["tasks"]}

    def workflow(self, identity: str) -> Json:
        return self.get(f"workflows/{identity}")


def has_ended(workflow: Json) -> bool:
    """Its compensation has ended too, but a task may still owe an undo."""
    return workflow["finished_at"] is not None


def owed(task: Json) -> list[tuple[str, str]]:
    """The kind and the node of each undo that the task lists."""
    return [(item["kind"], item["name"]) for item in task["unsettled"]]
