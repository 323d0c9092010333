"""When a task ends, every effect, cleanup and signal that it still owes is settled, or is listed on the task.

Each seed gives a handler with steps, children, defers and signals. It is ended in every way, before each of its calls
and after the last. A ledger of what really ran is the oracle. `ENDING_SEEDS=FIRST:COUNT` selects other seeds.
"""

import asyncio
import functools
import inspect
import os
import random
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from support import WAIT, NodeTestCase, eventually, overwatch

from overwatch._bridge import pause, run_inline  # isort: skip
from overwatch.testing import FakeContext, run_task  # isort: skip

WAITING = ("cancel", "deadline", "replace")  # these end a task that waits
ENDINGS = ("return", "raise", "stop", "timeout", "hold", "poison", "continue", *WAITING)
COMPLETING = ("return", "continue")
DEADLINE_SECONDS = 4


def generate(chance, depth=0):
    """Returns a list of `[kind, ...]`. The top level has every kind, and a child of each sort."""
    if depth:
        kinds = ["step", *chance.choices(["step", "defer", "child" if depth == 1 else "step"], k=chance.randrange(3))]
    else:
        kinds = ["step", "defer", "signal", "child", "child", chance.choice(["step", "defer", "signal", "publish"])]
    chance.shuffle(kinds)
    asks = [True, False] if not depth else []
    chance.shuffle(asks)
    return [
        [x, asks.pop() if asks else True, chance.random() < 0.5, generate(chance, depth + 1)] if x == "child" else [x]
        for x in kinds
    ]


class Run:
    """One task. A path such as `/2/0` names a call: the first of the child that the third call submits."""

    def __init__(self, seed, point, ending):
        chance = random.Random(seed)
        self.label, self.program, self.point, self.ending = (seed, point, ending), generate(chance), point, ending
        self.is_async = (seed + point) % 2 == 0
        self.signals = sum(x[0] == "signal" for x in self.program)
        self.ledger, self.taken = [], set()
        self.signalled, self.arrived = threading.Event(), threading.Event()

    def paths(self, event):
        return list(dict.fromkeys(path for kind, path in self.ledger if kind == event))

    def note(self, event, path):
        return lambda: self.ledger.append((event, path))

    def violations(self, task, completed_children):
        """`completed_children` has the paths of the children that have completed."""
        found, listed = [], {(x["kind"], x["name"]): x["count"] for x in task["unsettled"]}
        expected = {("signal", "message"): self.signals - len(self.taken)} if self.signals > len(self.taken) else {}
        is_undone, kept = task["status"] != "completed", []
        for path in self.paths("effect"):
            owner = path.rpartition("/")[0]
            must_undo = self.is_undone(owner, is_undone, completed_children)
            if must_undo != (path in self.paths("undone")):
                found.append(f"{path} was {'not ' if must_undo else ''}undone")
            if is_undone and not must_undo:
                kept.append(path)
        expected |= {("child", "/" + path.split("/")[1]): 1 for path in kept}
        found += [f"the defer {x} did not run" for x in self.paths("deferred") if x not in self.paths("cleaned")]
        if self.arrived.is_set():  # otherwise the deadline has cut short a call, whose outcome the ledger cannot know
            if listed != expected:
                found.append(f"it lists {listed} instead of {expected}")
            if bool(self.paths("hook")) != is_undone:
                found.append(f"the hook ran for {self.paths('hook')}")
            found += self.order_violations(completed_children)
        return found

    def is_undone(self, owner, is_root_undone, completed_children):
        if not owner:
            return is_root_undone
        operation = [None, None, None, self.program]
        for index in owner.split("/")[1:]:
            operation = operation[3][int(index)]
        follows_parent = operation[1] and self.is_undone(owner.rpartition("/")[0], is_root_undone, completed_children)
        return follows_parent or owner not in completed_children

    def order_violations(self, completed_children):
        """The task's own undos and defers, and the undos of its completed children, run newest first."""
        own = (path for kind, path in self.ledger if kind == "undone" or (kind == "cleaned" and path.count("/") == 1))
        order = [[int(x) for x in path.split("/")[1:]] for path in dict.fromkeys(own)]
        order = [x for x in order if len(x) == 1 or f"/{x[0]}" in completed_children]
        return [] if order == sorted(order, reverse=True) else [f"the order of the undos was {order}"]


async def resolved(value):
    return await value if inspect.isawaitable(value) else value


async def interpret(ctx, run, number, child, program, prefix):
    for index, operation in enumerate(program):
        path = f"{prefix}/{index}"
        match operation:
            case ["step"]:
                await resolved(ctx.step(path, run.note("effect", path), undo_by_key=run.note("undone", path)))
            case ["defer"]:
                await resolved(ctx.defer(path, run.note("cleaned", path)))
                if not ctx.rolling_back:
                    run.note("deferred", path)()
            case ["signal"]:
                message = await resolved(ctx.wait_for_signal("message"))
                await resolved(ctx.step(path, functools.partial(run.taken.add, message)))
            case ["publish"]:
                await resolved(ctx.publish("state", path))
            case ["child", asks, is_call, calls]:
                spec = child.spec(number, calls, path)
                if is_call:
                    await resolved(ctx.call(path, spec, undo_with_parent=asks))
                else:
                    await resolved(ctx.wait_for_child(await resolved(ctx.submit(path, spec, undo_with_parent=asks))))


async def end(ctx, run):
    if not ctx.rolling_back:
        while not run.signalled.is_set():
            await pause(0.02)
        run.arrived.set()
    if run.ending in WAITING or (ctx.rolling_back and run.ending != "return"):
        await resolved(ctx.wait_for_signal("never"))
    elif run.ending == "raise":
        raise overwatch.NonRetryableError("the end")
    elif run.ending == "hold":
        await resolved(ctx.sleep("mistake", "1 month"))
    elif run.ending == "continue":
        await resolved(ctx.continue_as_new(number=None))
    elif run.ending == "poison":
        raise OSError("every attempt fails")
    elif run.ending != "return":
        while not ctx.stopping.is_set():
            await pause(0.05)
        raise asyncio.CancelledError


class EndingsPropertyTest(NodeTestCase):
    maxDiff = None

    def setUp(self):
        self.app, self.runs = overwatch.App(self.node.url, timeout=WAIT, strict=True), []

        async def child(ctx, number, program, path):
            await interpret(ctx, self.runs[number], number, self.child, program, path)

        async def root(ctx, number):
            if number is not None:
                run = self.runs[number]
                await interpret(ctx, run, number, self.child, run.program[: run.point], "")
                await end(ctx, run)

        def hook(ctx, error):
            self.runs[ctx.payload["number"]].note("hook", "")()

        register, prefix = functools.partial(self.app.task, slots=100), self._testMethodName[:30]
        self.child = register(f"{prefix}.child")(child)
        self.roots = {
            True: register(f"{prefix}.async", rollback=hook)(root),
            False: register(f"{prefix}.sync", rollback=hook)(lambda ctx, number: run_inline(root(ctx, number))),
        }

    def add_runs(self, endings):
        first, count = map(int, os.environ.get("ENDING_SEEDS", "0:2").split(":"))
        for seed in range(first, first + count):
            points = range(len(generate(random.Random(seed))) + 1)
            self.runs += [Run(seed, point, ending) for point in points for ending in endings]

    def at_rest(self, handle):
        handle.wait_for_rollback(WAIT)
        return handle.info()

    def completed_children(self, handle):
        found = set()
        for step in (x for x in handle.steps() if x["kind"] == "child"):
            child = self.client.handle(step["child"])
            found |= {step["name"]} if self.at_rest(child)["status"] == "completed" else set()
            found |= self.completed_children(child)
        return found

    def run_on_node(self, number):
        run, key = self.runs[number], uuid.uuid4().hex
        options = {
            "deadline": {"deadline": timedelta(seconds=DEADLINE_SECONDS)},
            "timeout": {"timeout": DEADLINE_SECONDS},
            "hold": {"on_exhausted": "hold"},
            "poison": {"retry": {"max_attempts": 2, "base": 0.01}},
            "replace": {"unique_key": key, "prefix_keys": False},
        }
        handle = self.roots[run.is_async].options(**options.get(run.ending, {})).submit(number)
        for message in range(run.signals):
            handle.signal("message", message)
        run.signalled.set()
        if run.ending in ("stop", "cancel", "replace", "hold"):
            self.assertTrue(run.arrived.wait(WAIT), run.label)
            if run.ending != "stop":
                eventually(lambda: (task := handle.info())["waits_for"] == "signal:never" or task["held"])
            if run.ending == "replace":
                self.roots[True].options(**options["replace"], on_conflict="cancel").submit(None)
            else:
                handle.cancel()
        task = self.at_rest(handle)
        completed = self.completed_children(handle)
        if run.ending == "continue":  # it has dropped its records
            completed = {path.rpartition("/")[0] for path in run.paths("effect")}
        found = run.violations(task, completed)
        if (task["status"] == "completed") != (run.ending in COMPLETING) or task["rollback"] == "failed":
            found.append(f"it is {task['status']}, and its rollback {task['rollback']}: {task['error']}")
        return found

    def test_the_node_settles_or_lists_everything(self):
        self.add_runs(ENDINGS)
        self.start_worker(self.app)
        with ThreadPoolExecutor(30) as pool:
            results = list(pool.map(self.run_on_node, range(len(self.runs))))
        self.assertEqual({x.label: found for x, found in zip(self.runs, results, strict=True) if found}, {})
        arrivals = Counter(x.ending for x in self.runs if x.arrived.is_set())
        self.assertEqual(set(arrivals), set(ENDINGS))

    def test_the_testing_helpers_do_the_same(self):
        self.add_runs(["return", "raise", "continue"])
        for number, run in enumerate(self.runs):
            ctx, status = FakeContext(queued_signals=[("message", x) for x in range(run.signals)]), "completed"
            run.signalled.set()
            try:
                run_task(self.app, self.roots[run.is_async].spec(number), ctx, allow_unsettled=True)
            except overwatch.NonRetryableError:
                status = "failed"
            children = {path.rpartition("/")[0] for path in run.paths("effect")}
            self.assertEqual(status == "completed", run.ending in COMPLETING, run.label)
            self.assertEqual(run.violations({"status": status, "unsettled": ctx.unsettled}, children), [], run.label)
