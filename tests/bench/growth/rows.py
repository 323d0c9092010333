"""The rows of the benchmark: each is one kind of item that a node can have many of."""

import random
import socket
import threading
import time
import uuid
from abc import ABC, abstractmethod
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from itertools import pairwise

from node import BATCH, Fields, MeasuredNode, NotFound, Unavailable

UNSERVED = "report"  # a task type without a worker


class Row(ABC):
    """Numbered items of one kind on one node."""

    usual: int  # the number of items at the smaller size
    sample = 100  # further items, whose addition and removal is measured
    linear: tuple[str, ...] = ()  # the columns in which ten times the items are ten times the work

    def __init__(self, node: MeasuredNode) -> None:
        self.node = node
        node.send("PUT", f"task-types/{UNSERVED}", {})

    @abstractmethod
    def add(self, numbers: range) -> None: ...

    @abstractmethod
    def remove(self, numbers: range) -> None: ...

    def add_and_remove(self, number: int) -> None:
        self.add(range(number, number + 1))
        self.remove(range(number, number + 1))

    def run_task(self) -> None:
        self.node.run_plain_task()

    def check_gap_s(self, since: float) -> float | None:
        """The longest time without a check of a healthy service, in the rows that have one."""
        return None

    def change_all(self) -> None:  # noqa: B027 - optional
        """The last step: whatever affects all items at once in normal operation."""

    def close(self) -> None:  # noqa: B027 - optional
        """Ends the row's threads. The node has been killed."""


class Tasks(Row):
    """Each item is a task that cannot start."""

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.ids: dict[int, str] = {}

    @abstractmethod
    def fields(self, number: int) -> Fields: ...

    def add(self, numbers: range) -> None:
        self.ids.update(zip(numbers, self.node.submit([self.fields(n) for n in numbers]), strict=True))

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("POST", f"tasks/{self.ids[number]}/cancel", {})


class TenantBacklog(Tasks):
    usual = 15_000

    def fields(self, number: int) -> Fields:
        return {"task_type": UNSERVED, "fairness_key": f"tenant-{number % 200}"}


class Tenants(Tasks):
    usual = 5_000

    def fields(self, number: int) -> Fields:
        return {"task_type": UNSERVED, "fairness_key": f"tenant-{number}", "concurrency": {"key": f"tenant-{number}"}}


class SharedKeys(Tasks):
    """Each item is a rate that is used up, with tasks of ten tenants behind it."""

    usual, linear = 100, ("restart", "memory")

    def fields(self, number: int) -> Fields:
        return {"rate": {"key": f"api-{number}", "limit": 1, "per": "1d"}, "tags": [f"api-{number}"]}

    def add(self, numbers: range) -> None:
        self.node.submit([self.fields(n) | {"fairness_key": f"tenant-{k}"} for n in numbers for k in range(10)])

    def remove(self, numbers: range) -> None:
        for number in numbers:
            reply = self.node.send("POST", "tasks/bulk", {"action": "cancel", "filter": {"tags": [f"api-{number}"]}})
            assert reply["done"] >= 9, reply


class Transfers(Tasks):
    """Each item holds the locks of two of 1,000 accounts."""

    usual = 5_000

    def fields(self, number: int) -> Fields:
        accounts = random.Random(number).sample(range(1_000), 2)
        return {"task_type": UNSERVED, "resources": {"exclusive": [f"account{x}" for x in accounts]}}


class Placements(Tasks):
    usual, linear = 100, ("restart", "memory")

    def fields(self, number: int) -> Fields:
        return {"placement": {"labels": {"site": str(number)}}}


class Sizes(Tasks):
    usual, linear = 100, ("restart", "memory")

    def fields(self, number: int) -> Fields:
        return {"task_type": UNSERVED, "resources": {"memory_mb": 1 + number}}


class StoredTasks(Tasks):
    usual = 10_000

    def fields(self, number: int) -> Fields:
        return {}

    def add(self, numbers: range) -> None:
        for first in range(0, len(numbers), BATCH):
            batch = numbers[first : first + BATCH]
            super().add(batch)
            self.node.await_completion(self.ids[batch[-1]])

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("DELETE", f"tasks/{self.ids[number]}")


class OwnIds(Tasks):
    """Delayed tasks with random ids. One queued task makes the built-in monitor look for the oldest."""

    usual = 4_000

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        node.submit([{"task_type": UNSERVED}])

    def fields(self, number: int) -> Fields:
        return {"id": str(uuid.uuid4()), "scheduled_at": "+24h"}


class Dependents(Tasks):
    usual = 5_000

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        [self.parent] = node.submit([{"scheduled_at": "+24h"}])

    def fields(self, number: int) -> Fields:
        return {"task_type": UNSERVED, "depends_on": [self.parent]}

    def change_all(self) -> None:
        self.node.send("POST", f"tasks/{self.parent}/run-now", {})
        self.node.await_completion(self.parent)


class Types(Row):
    """Each item is a task type with a backlog of ten tasks. A type cannot be deleted, so only its tasks are removed."""

    usual, linear = 100, ("restart", "memory")

    def add(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("PUT", f"task-types/type-{number}", {})
        self.node.submit([{"task_type": f"type-{n}"} for n in numbers for _ in range(10)])

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("POST", "tasks/bulk", {"action": "cancel", "filter": {"task_type": f"type-{number}"}})


class ServedTypes(Types):
    """The same with one worker for all types. The measured task is one that this worker takes from the backlog."""

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.types: dict[str, int] = {}
        self.worker = ""

    def add(self, numbers: range) -> None:
        super().add(numbers)
        self.types = self.types or {f"type-{n}": 1 for n in numbers}

    def run_tasks(self, claim: dict[str, int]) -> None:
        """Submits a task of the same type for each, so that the backlog keeps its size."""
        request = {"worker": self.worker, "claim": claim, "wait": 30}
        attempts = self.node.send("POST", "workers/sync", request)["attempts"]
        assert attempts, claim
        outcomes = [{"id": attempt["id"], "token": attempt["token"]} for attempt in attempts]
        self.node.send("POST", f"workers/{self.worker}/finish", {"attempts": outcomes})
        self.node.submit([{"task_type": attempt["task_type"]} for attempt in attempts])

    def run_task(self) -> None:
        if not self.worker:
            self.worker = self.node.send("POST", "workers", {"name": "all", "types": self.types, "lease": "10m"})["id"]
            self.run_tasks(self.types)
        self.run_tasks({"type-0": 1})


class LimitedTypes(Row):
    """Each item is a task type under a full limit. 50 tenants may run five tasks each and twenty overall, and have a
    backlog of all types. The measured task is the one that starts when a worker with free slots finishes another."""

    usual, sample = 10, 10
    linear = ("restart", "memory")
    TENANTS, LIMIT, SLOTS = 50, 20, 20

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.types: list[str] = []
        self.worker = ""
        self.running: list[dict[str, str]] = []

    def fields(self, task_type: str, tenant: str) -> Fields:
        limits = [{"key": tenant, "limit": 5}, {"key": "exports", "limit": self.LIMIT}]
        return {"task_type": task_type, "fairness_key": tenant, "concurrency": limits}

    def add(self, numbers: range) -> None:
        types = [f"type-{n}" for n in numbers]
        for task_type in types:
            self.node.send("PUT", f"task-types/{task_type}", {})
        tasks = [self.fields(task_type, f"tenant-{k}") for task_type in types for k in range(self.TENANTS)] * 2
        self.node.submit(random.Random(1).sample(tasks, len(tasks)))
        self.types = self.types or types

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("POST", "tasks/bulk", {"action": "cancel", "filter": {"task_type": f"type-{number}"}})

    def run_task(self) -> None:
        if not self.worker:
            worker = {"name": "all", "types": dict.fromkeys(self.types, self.SLOTS), "lease": "10m"}
            self.worker = self.node.send("POST", "workers", worker)["id"]
        outcomes = [{"id": attempt["id"], "token": attempt["token"]} for attempt in self.running[:1]]
        del self.running[:1]
        while len(self.running) < self.LIMIT:
            busy = Counter(attempt["task_type"] for attempt in self.running)
            claim = {task_type: self.SLOTS - busy[task_type] for task_type in self.types}
            request = {"worker": self.worker, "finish": outcomes, "claim": claim, "wait": 30}
            attempts = self.node.send("POST", "workers/sync", request)["attempts"]
            assert attempts, "the limit has room, but no task starts"
            self.running += attempts
            outcomes = []


class Workers(Row):
    """Each item is a worker of 100 types that keeps a claim waiting, also across restarts of the node."""

    usual, sample, linear = 8, 10, ("idle", "restart", "memory")
    TYPES = {f"type-{n}": 10 for n in range(100)}

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.threads = ThreadPoolExecutor(10 * self.usual + self.sample)
        self.ids: dict[int, str] = {}
        self.claims: list[Future[None]] = []

    def register(self, number: int) -> None:
        worker = {"name": f"worker-{number}", "types": self.TYPES, "lease": "10m"}
        self.ids[number] = self.node.send("POST", "workers", worker)["id"]

    def keep_claiming(self, number: int) -> None:
        while worker := self.ids.get(number):
            try:
                self.node.send_once("POST", "workers/sync", {"worker": worker, "claim": self.TYPES, "wait": 10})
            except Unavailable:
                time.sleep(0.2)
            except NotFound:
                if number in self.ids:  # the node has restarted
                    self.register(number)

    def add(self, numbers: range) -> None:
        for number in numbers:
            self.register(number)
        self.claims += [self.threads.submit(self.keep_claiming, number) for number in numbers]
        time.sleep(0.3)  # a waiting claim has no response that confirms it
        self.node.run_plain_task()

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("DELETE", f"workers/{self.ids.pop(number)}")
        self.node.run_plain_task()

    def change_all(self) -> None:
        self.remove(range(len(self.ids)))

    def close(self) -> None:
        self.ids.clear()
        for claim in self.claims:
            claim.result()


class Definitions(Row):
    """Each item is a resource that a PUT creates."""

    collection: str
    linear: tuple[str, ...] = ("restart", "memory")

    @abstractmethod
    def definition(self, number: int) -> Fields: ...

    def add(self, numbers: range) -> None:
        def put(number: int) -> None:
            self.node.send("PUT", f"{self.collection}/item-{number}", self.definition(number))

        if len(numbers) == 1:
            return put(numbers[0])
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(put, numbers))

    def remove(self, numbers: range) -> None:
        for number in numbers:
            self.node.send("DELETE", f"{self.collection}/item-{number}")


class Schedules(Definitions):
    usual, collection = 300, "schedules"

    def definition(self, number: int) -> Fields:
        return {"interval": "24h", "task": {"name": "daily", "task_type": "noop"}}


class Rules(Definitions):
    usual, collection, linear = 50, "rules", ("idle", "restart", "memory")

    def definition(self, number: int) -> Fields:
        return {"condition": f"stats.failed > {number}", "task": {"name": "react", "task_type": "noop"}}


class HealthyMonitors(Definitions):
    """HTTP monitors with the default interval and timeout. One further monitor is due every 2 s, and the service
    records when its checks arrive."""

    usual, collection, linear = 300, "monitors", ("idle", "restart", "memory")

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.service = socket.create_server(("127.0.0.1", 0), backlog=4096)
        self.checks: list[float] = []
        threading.Thread(target=self.accept, daemon=True).start()
        watched = self.monitor(self.service, "watched") | {"interval": "2s", "timeout": "1s"}
        node.send("PUT", "monitors/watched", watched)

    @staticmethod
    def monitor(service: socket.socket, path: object) -> Fields:
        return {"kind": "service", "target": f"http://127.0.0.1:{service.getsockname()[1]}/{path}"}

    def accept(self) -> None:
        """Gives each check a thread, so that a check that is slow to send its request delays no other."""
        while True:
            threading.Thread(target=self.respond, args=[self.service.accept()[0]], daemon=True).start()

    def respond(self, connection: socket.socket) -> None:
        with connection, suppress(ConnectionError):  # the node may restart
            if b" /watched " in connection.recv(4096):
                self.checks.append(time.monotonic())
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")

    def definition(self, number: int) -> Fields:
        return self.monitor(self.service, number)

    def check_gap_s(self, since: float) -> float:
        times = [since, *(at for at in self.checks if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in pairwise(times))


class SilentMonitors(HealthyMonitors):
    usual = 30

    def __init__(self, node: MeasuredNode) -> None:
        super().__init__(node)
        self.silent = socket.create_server(("127.0.0.1", 0))  # nothing accepts its connections

    def definition(self, number: int) -> Fields:
        return self.monitor(self.silent, number)


ROWS: dict[str, type[Row]] = {
    "workers": Workers,
    "types": Types,
    "served-types": ServedTypes,
    "limited-types": LimitedTypes,
    "tenant-backlog": TenantBacklog,
    "tenants": Tenants,
    "shared-keys": SharedKeys,
    "transfers": Transfers,
    "placements": Placements,
    "sizes": Sizes,
    "stored-tasks": StoredTasks,
    "own-ids": OwnIds,
    "dependents": Dependents,
    "healthy-monitors": HealthyMonitors,
    "silent-monitors": SilentMonitors,
    "schedules": Schedules,
    "rules": Rules,
}
