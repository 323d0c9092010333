"""A retry never pays twice, and misses no payment, also between tasks.

Each seed gives a program with steps, calls, submits and maps, which runs as a task, an entity or a workflow. Its
payments fail in several ways, and the arguments and lists of its children change with each retry. An operator retries
at any moment, also during a rollback, and forces what asks for it. The oracle is a bank that repeats its first answer
to an idempotency key. `RETRY_SEEDS=FIRST:COUNT` selects other seeds. A seed fixes the program, but not the timing.
"""

import asyncio
import contextlib
import functools
import os
import random
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from support import WAIT, NodeTestCase, overwatch

Program = list[list[Any]]

SHAPES = ("task", "cancelled task", "entity", "workflow")
PAYEES = ("ann", "bob", "eve")
ENDED = ("failed", "cancelled")
MOST_TASKS = 200  # of one run; far more than its faults can cause
LINGER_SECONDS = 0.5  # for which a slow call lets the operator get ahead; it affects only which cases are reached


def generate(chance: random.Random, child_kinds: list[str], depth: int = 0) -> Program:
    """Returns `["pay", has_undo]`, `["sleep"]` and `[kind of child, undo_with_parent, changes, program]`."""
    kinds = ["pay", *chance.choices(["pay", "sleep"], k=chance.randrange(2))]
    kinds += chance.choices(child_kinds, k=(2, chance.randrange(2), 0)[depth])
    chance.shuffle(kinds)

    def operation(kind: str) -> list[Any]:
        if kind in ("pay", "sleep"):
            return [kind, chance.random() < 0.6]
        inner = generate(chance, child_kinds, 2 if kind == "map" else depth + 1)
        return [kind, chance.random() < 0.5, chance.random() < 0.6, inner]

    return [operation(x) for x in kinds]


class Bank:
    """Thread-safe. A payment is named by its path, such as `/2/ann/0`."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._entries: dict[str, list[str]] = {}  # by key: the path and the state
        self.violations: list[str] = []

    def charge(self, path: str, key: str, declines: bool) -> None:
        with self._lock:
            first_path, state = self._entries.setdefault(key, [path, "declined" if declines else "paid"])
            if first_path != path:
                self.violations.append(f"{path} has the key of {first_path}")
            if (count := self._paid()[path]) > 1:
                self.violations.append(f"{path} is paid {count} times")
        if state == "declined":
            raise overwatch.Refused(f"{path} is declined")

    def refund(self, selects: Callable[[str, str], bool]) -> None:
        with self._lock:
            for key, entry in self._entries.items():
                if entry[1] == "paid" and selects(key, entry[0]):
                    entry[1] = "refunded"

    def missing(self, paths: list[str]) -> list[str]:
        with self._lock:
            return [f"{x} is not paid" for x in paths if not self._paid()[x]]

    def _paid(self) -> Counter[str]:
        return Counter(path for path, state in self._entries.values() if state == "paid")


class Run:
    """One program. A key that was declined after an interruption rightly stays, so no run has both."""

    def __init__(self, seed: int, shape: str) -> None:
        self.label, self.shape, self.bank = f"{seed} {shape}", shape, Bank()
        self.chance = chance = random.Random(self.label)
        self.is_interrupted = shape == "cancelled task" or (shape != "workflow" and chance.random() < 0.5)
        kinds = ["call", "map", *(["submit"] if self.is_interrupted else [])]  # a failure cancels those
        self.programs = [generate(chance, kinds, depth) for depth in ((1, 0, 2) if shape == "workflow" else (0,))]
        self.tasks: dict[str, int] = {}  # that have run, in their order
        self.cancel: Callable[[], object] = bool
        self._faults: dict[str, list[str]] = {}

    def next_fault(self, path: str) -> str:
        chance = random.Random(f"{self.label} {path}")
        choices = ["down", "lost", "lost" if self.is_interrupted else "decline"]
        choices += ["cut off", "late", "late"] if self.shape == "cancelled task" else []
        is_sure = path.endswith("/last")
        faults = self._faults.setdefault(path, [chance.choice(choices)] if is_sure or chance.random() < 0.3 else [])
        return faults.pop() if faults else ""

    def pay(self, ctx: overwatch.Context, path: str) -> list[str]:
        if (fault := self.next_fault(path)) != "down":
            self.bank.charge(path, overwatch.step_key(), fault == "decline")
        if fault in ("down", "lost"):
            raise ConnectionError("the bank has not responded")
        if fault in ("cut off", "late"):
            self.cancel()
            time.sleep(LINGER_SECONDS)
        if fault == "cut off" and ctx.stopping.is_set():
            raise asyncio.CancelledError
        return [path]

    def refund(self, path: str) -> None:
        own_key = overwatch.step_key()
        if random.Random(f"{self.label} refund {path}").random() < 0.3:
            time.sleep(LINGER_SECONDS)
        self.bank.refund(lambda key, _: key == own_key)

    def payees(self, task: str, path: str, changes: bool) -> list[str]:
        """The list is the same in all attempts of one task."""
        chance = random.Random(f"{self.label} {path} {self.tasks[task] if changes else 0}")
        return chance.sample(PAYEES, chance.randrange(1, len(PAYEES) + 1))


class RetriesPropertyTest(NodeTestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.runs: dict[str, Run] = {}

        @self.app.task("program", slots=100)
        def program(ctx: overwatch.Context, label: str, calls: Program, prefix: str, token: str = "") -> list[str]:
            return self.interpret(ctx, self.runs[label], calls, prefix)

        @self.app.task("entity", slots=100)
        def entity(ctx: overwatch.Context, label: str, is_new: bool) -> list[str]:
            if is_new:
                ctx.wait_for_signal("start")
                ctx.continue_as_new(label=label, is_new=False)
            return self.interpret(ctx, self.runs[label], [*self.runs[label].programs[0], ["last"]], "")

        @self.app.task("compensate")
        def compensate(ctx: overwatch.Context, label: str, prefix: str) -> None:
            self.runs[label].bank.refund(lambda _, path: path.startswith(f"{prefix}/"))

        self.program, self.entity = program, entity

    def interpret(self, ctx: overwatch.Context, run: Run, calls: Program, prefix: str) -> list[str]:
        """Returns the payments on which its result relies."""
        run.tasks.setdefault(ctx.id, len(run.tasks))
        paid: list[str] = []
        submitted: dict[str, overwatch.Child] = {}

        def add(path: str, paths: list[str]) -> None:
            run.bank.violations += [f"{path} has got the result of {x}" for x in paths if not x.startswith(path)]
            paid.extend(paths)

        for index, (kind, *options) in enumerate(calls):
            name = "last" if kind == "last" else str(index)
            path = f"{prefix}/{name}"
            if kind in ("pay", "last"):
                undo = functools.partial(run.refund, path) if any(options) else None
                add(path, ctx.step(name, functools.partial(run.pay, ctx, path), undo_by_key=undo))
            elif kind == "sleep":
                ctx.sleep(name, 0.01)
            elif kind == "map":
                follows, changes, inner = options
                paths = [f"{path}/{x}" for x in run.payees(ctx.id, path, changes)]
                specs = [self.program.spec(run.label, inner, x) for x in paths]
                for each, result in zip(paths, ctx.map(name, specs, undo_with_parent=follows), strict=True):
                    add(each, result)
            else:
                follows, changes, inner = options
                spec = self.program.spec(run.label, inner, path, ctx.id if changes else "")
                if kind == "call":
                    add(path, ctx.call(name, spec, undo_with_parent=follows))
                else:
                    submitted[path] = ctx.submit(name, spec, undo_with_parent=follows)
        for path, child in submitted.items():
            add(path, ctx.wait_for_child(child))
        return paid

    def newest(self, task: str) -> dict[str, Any]:
        info = self.client.handle(task).info()
        return self.newest(info["retried_by"]["id"]) if info["retried_by"] and info["status"] in ENDED else info

    def resume_held(self, run: Run) -> None:
        """Only an entity is held for anything but a choice."""
        for found in self.client.list_tasks(held=True):
            if found["id"] in run.tasks and (task := self.client.handle(found["id"]).info())["held"]:
                needs_force = "`force`" in task["error"]["message"]
                if not needs_force and task["task_type"] != "entity":
                    run.bank.violations.append(f"task {task['id']} is held: {task['error']['message']}")
                self.client.handle(task["id"]).retry(force=needs_force)

    def operate(self, run: Run, is_done: Callable[[], bool], retry: Callable[[bool], object]) -> None:
        """Returns when the run has completed or has gone wrong."""
        progress, deadline = 0, 0.0
        while not (run.bank.violations or is_done()):
            if progress != len(run.tasks) + 1:
                progress, deadline = len(run.tasks) + 1, time.monotonic() + WAIT
            if time.monotonic() > deadline or progress > MOST_TASKS:
                run.bank.violations.append("it does not complete")
            with contextlib.suppress(overwatch.ConflictError):  # it is unfinished or being undone, or needs `force`
                self.resume_held(run)
                retry(run.chance.random() < 0.5)
            time.sleep(run.chance.uniform(0.05, 0.3))

    def run_task(self, run: Run) -> list[str]:
        """The operator names the first task or the newest, and sometimes a child that has failed."""
        if run.shape == "entity":
            first = self.entity.options(unique_key=run.label).with_signal("start").submit(run.label, True).id
        else:
            first = self.program.submit(run.label, [*run.programs[0], ["last"]], "").id

        def cancel() -> None:
            with contextlib.suppress(overwatch.ConflictError):  # it has failed
                self.client.handle(self.newest(first)["id"]).cancel()

        def retry(force: bool) -> None:
            task = run.chance.choice([first, first, self.newest(first)["id"], *list(run.tasks)[-1:]])
            if self.client.handle(task).info()["status"] in ENDED:
                self.client.handle(task).retry(force=force)

        run.cancel = cancel
        self.operate(run, lambda: self.newest(first)["status"] == "completed", retry)
        return run.bank.violations or run.bank.missing(self.newest(first)["result"])

    def run_workflow(self, run: Run) -> list[str]:
        """A compensating task reverts the first task, and the second one in some runs."""
        tasks: list[dict[str, Any]] = []
        for index, calls in enumerate([*run.programs[:2], [*run.programs[2], ["last"]]]):
            place = {"label": run.label, "prefix": f"/{index}"}
            tasks.append({"name": str(index), "task_type": "program", "payload": {**place, "calls": calls}})
            tasks[-1]["depends_on"] = [str(index - 1)] if index else []
            if index == 0 or (index == 1 and run.chance.random() < 0.4):
                tasks[-1]["compensation"] = {"task_type": "compensate", "payload": place}
        path = "/workflows/" + self.client.request("POST", "/workflows", {"name": run.label, "tasks": tasks})["id"]
        self.operate(
            run,
            lambda: self.client.request("GET", path)["status"] == "completed",
            lambda force: self.client.request("POST", f"{path}/retry", {"force": force}),
        )
        results = (self.client.handle(x["id"]).result(WAIT) for x in self.client.request("GET", path)["tasks"])
        return run.bank.violations or run.bank.missing([x for result in results for x in result])

    def test_every_payment_stands_once(self) -> None:
        first, count = map(int, os.environ.get("RETRY_SEEDS", "0:6").split(":"))
        self.runs |= {x.label: x for x in (Run(seed, y) for seed in range(first, first + count) for y in SHAPES)}
        self.start_worker(self.app)
        with ThreadPoolExecutor(8) as pool:
            found = {
                label: pool.submit(self.run_workflow if x.shape == "workflow" else self.run_task, x)
                for label, x in self.runs.items()
            }
        self.assertEqual({label: x.result() for label, x in found.items() if x.result()}, {})
