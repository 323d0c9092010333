"""What requests refer to: tasks, workers, alerts and definitions."""

import itertools
import json
import os
import re
import time
import uuid

from bodies import ATTEMPT, BODIES, DEFINITIONS, LINES, PLAIN


class Fixtures(dict):
    """What one request refers to. Each fixture is made when it is first named."""

    def __init__(self, node, number):
        super().__init__(new=f"n{number}", name=f"n{number}", folder=os.path.dirname(node.dir))
        self.node, self.number = node, number

    def __missing__(self, name):
        self[name] = getattr(self, name)()
        return self[name]

    def fill(self, x):
        return json.loads(re.sub(r"\$([a-z_]+)", lambda m: self[m[1]], json.dumps(x)))

    def post(self, path, body):
        status, reply = self.node.ask("POST", path, body)
        assert status in range(200, 300), f"{self.node.binary}: POST {path}: {status} {reply}"
        return reply

    def new_id(self):
        return str(uuid.UUID(int=self.number << 80 | 0x4000_8000 << 48))

    def queued(self):
        return self.post("/tasks", PLAIN)["id"]

    def delayed(self):
        return self.post("/tasks", {**PLAIN, "scheduled_at": "+1h"})["id"]

    def cancelled_workflow(self):
        return self.post(f"/workflows/{self['workflow']}/cancel", {}) and self["workflow"]

    def cancelled_rollout(self):
        self.post(f"/rollouts/{self['rollout']}/cancel", {})
        while self.node.ask("GET", f"/rollouts/{self['rollout']}")[1]["status"] == "running":
            time.sleep(0.02)
        return self["rollout"]

    def edge(self):
        if self.node.ask("GET", f"/edges/{self.node.edge}")[0] == 404:
            self.node.start_edge(self.post("/edges/tokens", {})["token"])
        return self.node.edge

    def gated(self):
        return self.post("/tasks", {**PLAIN, "required_gates": ["deploy"], "on_closed_gate": "wait"})["id"]

    def worker(self):
        return self.post("/workers", {"name": "w", "types": {"work": 1}, "subsystems": [self["new"]]})["id"]

    def running(self):
        worker = self["worker"]
        self.post(
            "/tasks",
            {
                "name": "n",
                "task_type": "work",
                "subsystem": self["new"],
                "rate": {"key": self["new"], "limit": 9, "per": "1s"},
            },
        )
        [attempt] = self.post(f"/workers/{worker}/claim", {"limit": 1, "wait": 10})["attempts"]
        self["token"] = attempt["token"]
        return attempt["id"]

    def token(self):
        return self["running"] and self["token"]

    def failed(self):
        self.post(
            f"/workers/{self['worker']}/finish",
            self.fill({"attempts": [{**ATTEMPT, "status": "failed", "message": "no luck", "log": LINES}]}),
        )
        return self["running"]

    def group(self):
        return self["failed"] and self.node.ask("GET", "/failures?task_type=work")[1]["groups"][0]["id"]

    def workflow(self):
        return self.post("/workflows", {"name": "w", "tasks": [PLAIN]})["id"]

    def rollout(self):
        return self.post("/rollouts", BODIES["POST /rollouts"][0])["id"]

    def alert(self):
        self.post("/monitors/values", {"resource_id": self["new"], "name": "v", "value": 5, "critical": 1})
        while not (alerts := self.node.ask("GET", f"/alerts?resource_id={self['new']}")[1]["alerts"]):
            time.sleep(0.05)
        return alerts[0]["id"]

    def secret(self):
        return self.post("/access/keys", {"name": self["new"], "role": "viewer"})["secret"]

    def key(self):
        return self["secret"] and self["new"]

    def join_token(self):
        """Tokens are listed by their random ids, so only two equal ones are left."""
        for token in self.node.ask("GET", "/join-tokens")[1]["tokens"]:
            self.node.ask("DELETE", f"/join-tokens/{token['id']}")
        for _ in range(2):
            self.post("/edges/tokens", {"labels": {"role": "web"}})
        return self.node.ask("GET", "/join-tokens")[1]["tokens"][0]["id"]

    def ping(self):
        return self.node.ask("GET", "/monitors/beat")[1]["ping_path"].split("/")[-1]

    def heady(self):
        return self.post("//api/tasks", {"type": "code_generation", "description": "d"})["id"]

    def problem(self):
        return self.post("//api/v1/tasks", {"problem_id": "p"})["id"]

    def executor(self):
        return self.post("//api/v1/workers/register", BODIES["POST //api/v1/workers/register"][0])["id"]


def store_definitions(node, names=("one",)):
    for name in names:
        for kind, bodies in DEFINITIONS.items():
            node.ask("PUT", f"/{kind}/{name}", {k: v for k, v in bodies[0].items() if k != "name"})
        node.ask("PUT", f"/keys/{name}", {"value": "v"})
    node.ask("PUT", "/gates/shut", {"kind": "manual", "open": False})
    node.ask("PUT", "/gates/deploy", {"kind": "approval"})
    node.ask("PUT", "/monitors/beat", {"kind": "heartbeat", "interval": "1d", "options": {"public-name": "Backup"}})
    node.ask("PUT", "/task-types/other")


def hold_builtin_tasks(node):
    for name in (
        "user_task",
        "system_health",
        "performance_check",
        "data_backup",
        "maintenance",
        "security_scan",
        "obd2_diagnostic",
    ):
        node.ask("POST", f"/task-types/{name}/pause")


NUMBERS = itertools.count(1)
