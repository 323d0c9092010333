#!/usr/bin/env python3
"""limits_test.py OVERWATCH: sends three nodes concurrent requests at and just past the limits of each writing route.

The routes and their limits come from the node's OpenAPI document. OVERWATCH_LIMITS_SEED chooses the seed.
OVERWATCH_EXHAUSTIVE=1 uses 24 clients and fills lists up to the largest body.
"""

import copy
import http.client
import json
import operator
import os
import random
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import reduce
from pathlib import Path

os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import LocalNode, TestCase, eventually

ROOT = "/api/overwatch"
MIB = 1024 * 1024
SEED = int(os.environ.get("OVERWATCH_LIMITS_SEED", "1"))
EXHAUSTIVE = bool(os.environ.get("OVERWATCH_EXHAUSTIVE"))
CLIENTS = 24 if EXHAUSTIVE else 3
BODY_BYTES = (8 if EXHAUSTIVE else 3) * MIB
BATCH_BYTES = (64 if EXHAUSTIVE else 3) * MIB
LARGE_VALUES = {"payload", "result", "data"}  # JSON of any shape, up to 1 MiB

# These change the cluster that the test runs on. Their bodies are a few short fields.
LEFT_OUT = {"setAccess", "signIn", "addNode", "drainNode", "transferLeadership", "changeConfig", "headyStartMonitoring"}

JOB = {"name": "job", "task_type": "job"}
# Where the document has no example, or one that would contact another host or run a command.
BODIES = {
    "createTask": JOB,
    "createTasks": [JOB],
    "createWorkflow": {"name": "flow", "tasks": [JOB]},
    "createRollout": {"labels": {"role": "none"}, "task": JOB},
    "putSchedule": {"cron": "0 3 1 1 *", "task": JOB},
    "putRule": {"condition": "false", "task": JOB},
    "putMonitor": {"kind": "heartbeat", "target": "job", "interval": "1d"},
    "testMonitor": {"kind": "heartbeat", "target": "job"},
    "putReceiver": {"kind": "syslog", "paused": True},
    "testDraftReceiver": {"kind": "command"},
    "executorCreate": {"name": "job"},
    "orchestratorSubmit": {"task_type": "noop"},
    "waitForTasks": {"ids": ["01a201dd-1ea5-7000-8000-3530ffd7c7f1"]},
    "createWorker": {"name": "other", "types": {"other": 1}},
    "claimAttempts": {"limit": 1},
}
# The test would prove little if the nodes refused all of these.
MUST_BE_STORED = {"createTask", "createTasks", "createWorkflow", "putKey", "putSchedule", "setGate", "sendSignal"}


def alternatives(document, schema):
    """Yields the schema and all that it refers to or combines."""
    yield schema
    if "$ref" in schema:
        yield from alternatives(document, reduce(operator.getitem, schema["$ref"].split("/")[1:], document))
    for keyword in ("allOf", "oneOf", "anyOf"):
        for part in schema.get(keyword, []):
            yield from alternatives(document, part)


def limits(document, schema, body, path=()):
    """Yields (path, make) for each bounded field. make(0) is a value at the limit, and make(1) one just past it."""
    for part in alternatives(document, schema):
        if "maxLength" in part:
            yield path, lambda past, most=part["maxLength"]: "x" * (most + past)
        elif path and path[-1] in LARGE_VALUES:
            yield path, lambda past: {"v": "x" * (MIB - len('{"v":""}') + past)}
            return
        elif "maxProperties" in part and body is None:
            yield path, lambda past, most=part["maxProperties"]: {f"k{i}": "v" * 256 for i in range(most + past)}
        elif "maxItems" in part and body is None:
            yield path, lambda past, most=part["maxItems"]: [f"{i:x<200}" for i in range(most + past)]
        if isinstance(body, list) and body and "items" in part:
            yield from limits(document, part["items"], body[0], (*path, 0))
        if isinstance(body, dict):
            for name, member in part.get("properties", {}).items():
                yield from limits(document, member, body.get(name), (*path, name))


def with_value(body, path, value):
    if not path:
        return value
    result = copy.copy(body)
    result[path[0]] = with_value(body[path[0]] if len(path) > 1 else None, path[1:], value)
    return result


def with_full_list(body, size):
    """Repeats the first object of the body's list until the body has nearly `size` bytes."""
    if isinstance(body, dict):
        name = next((x for x in ("tasks", "attempts") if body.get(x)), None)
        return {**body, name: with_full_list(body[name], size)} if name else body
    if not isinstance(body, list) or not isinstance(body[0], dict):
        return body
    count = min(1000, max(1, size // (len(json.dumps(body[0])) + 100)))
    return [{**body[0], "name": f"n{i}"} if "name" in body[0] else body[0] for i in range(count)]


class LimitsTest(TestCase):
    def setUp(self):
        print(f"seed {SEED}")
        self.random = random.Random(SEED)
        self.addresses = [self.reserve_address() for _ in range(3)]
        peers = {name: self.reserve_address() for name in "abc"}
        members = ",".join(f"{name}={address}" for name, address in peers.items())
        nodes = [
            LocalNode(f"--name={name}", f"--http={address}", f"--caf={peers[name]}", f"--cluster-nodes={members}")
            for name, address in zip(peers, self.addresses, strict=True)
        ]
        self.addCleanup(lambda: [node.stop() for node in nodes])
        self.pool = self.enter(ThreadPoolExecutor(CLIENTS))
        with ThreadPoolExecutor() as starting:
            list(starting.map(LocalNode.start, nodes))
        eventually(lambda: self.send(0, "PUT", f"{ROOT}/task-types/job", {})[0] == 200)
        self.written = set()  # paths at which acknowledged writes must be found
        self.stored_by = set()

    def send(self, node, method, path, body=None):
        connection = http.client.HTTPConnection(self.addresses[node], timeout=120)
        try:
            text = None if body is None else json.dumps(body, separators=(",", ":"))
            connection.request(method, path, text, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")
        finally:
            connection.close()

    def read(self, node, path):
        return eventually(lambda: (reply := self.send(node, "GET", path))[0] not in (503, 504) and reply)

    def fill(self, pattern):
        """Replaces the placeholders of a path: with an existing task or worker, or with a new name."""
        values = dict.fromkeys(("name", "key", "type", "group", "task"), f"n{self.random.getrandbits(48)}")
        values["id"] = values["worker"] = "01a201dd-1ea5-7000-8000-3530ffd7c7f1"
        if pattern.startswith(f"{ROOT}/tasks/{{id}}"):
            values["id"] = eventually(lambda: self.send(0, "POST", f"{ROOT}/tasks", JOB)[1].get("id"))
        if pattern.startswith(f"{ROOT}/workers/{{worker}}"):
            values["worker"] = self.worker
        return pattern.format(**values)

    def write_all(self, name, method, pattern, bodies):
        """Sends the bodies concurrently to random nodes, and returns the statuses."""
        requests = [(self.random.randrange(3), method, self.fill(pattern), body) for body in bodies]
        replies = list(self.pool.map(lambda x: self.send(*x), requests))
        for (_, _, path, _), (status, reply) in zip(requests, replies, strict=True):
            self.assertNotEqual(status, 500, f"{name}: {reply}")
            if status < 300:
                self.stored_by.add(name)
                self.written.update(self.places_of(name, method, pattern, path, reply))
        return [status for status, _ in replies]

    def places_of(self, name, method, pattern, path, reply):
        if name in ("createTask", "createWorkflow"):
            return [f"{path}/{reply['id']}"]
        if name == "createTasks":
            return [f"{ROOT}/tasks/{x['id']}" for x in reply["tasks"] if x.get("id")]
        return [path] if method == "PUT" and "get" in self.document["paths"][pattern] and name != "changePool" else []

    def exercise(self, name, method, pattern, content):
        examples = [x["value"] for x in content.get("examples", {}).values()]
        body = BODIES.get(name, examples[0] if examples else {})
        fields = list(limits(self.document, content["schema"], body))
        self.write_all(name, method, pattern, [with_value(body, path, make(1)) for path, make in fields])
        statuses = self.write_all(name, method, pattern, [with_value(body, path, make(0)) for path, make in fields])
        accepted = [field for field, status in zip(fields, statuses, strict=True) if status < 300]
        bodies = []
        for _ in range(CLIENTS):
            full = body
            for path, make in self.random.sample(accepted, len(accepted) * 3 // 4):
                full = with_value(full, path, make(0))
            bodies.append(with_full_list(full, BATCH_BYTES if isinstance(full, list) else BODY_BYTES))
        self.write_all(name, method, pattern, bodies)

    def test_every_node_survives_and_keeps_what_it_acknowledged(self):
        self.document = self.read(0, f"{ROOT}/openapi.json")[1]
        registration = {"name": "w", "types": {"other": 1}, "lease": 600}
        self.worker = eventually(lambda: self.send(0, "POST", f"{ROOT}/workers", registration)[1].get("id"))
        for pattern, item in self.document["paths"].items():
            for method in ("post", "put", "patch"):
                content = item.get(method, {}).get("requestBody", {}).get("content", {}).get("application/json")
                if content and (name := item[method]["operationId"]) not in LEFT_OUT:
                    self.exercise(name, method.upper(), pattern, content)
        self.assertLessEqual(MUST_BE_STORED, self.stored_by)
        for node in range(3):
            self.assertEqual(self.read(node, f"{ROOT}/health/ready")[0], 200)
        paths = sorted(self.written)
        statuses = self.pool.map(lambda i: self.read(i % 3, paths[i])[0], range(len(paths)))
        self.assertEqual([path for path, status in zip(paths, statuses, strict=True) if status != 200], [])
        print(f"{len(self.stored_by)} routes accepted requests; {len(paths)} writes were read back")


if __name__ == "__main__":
    unittest.main()
