"""When a task ends, every effect, cleanup and signal that it still owes is settled, or is listed on the task.

Each seed gives a handler with steps, children, defers and signals. It is ended in every way, before each of its calls
and after the last, and some are then retried. Two endings come from a step that has had its effect: it times out, or
it never reports. Each seed also gives entities, whose steps fail while concurrent callers
wait. A ledger of what really ran, by idempotency key, is the oracle. `ENDING_SEEDS=FIRST:COUNT` selects other seeds.
"""

import asyncio
import contextlib
import functools
import inspect
import os
import random
import threading
import time
import uuid
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from support import WAIT, NodeTestCase, eventually, overwatch

from overwatch._bridge import pause, run_inline  # isort: skip
from overwatch.testing import FakeContext, run_task  # isort: skip

WAITING = ("cancel", "deadline", "replace")  # these end a task that waits
IN_DOUBT = ("step timeout", "unreported")
ENDINGS = ("return", "raise", "stop", "timeout", "hold", "poison", "continue", *IN_DOUBT, *WAITING)
COMPLETING = ("return", "continue")
RETRIED = ("raise", "poison", "cancel", *IN_DOUBT)
DEADLINE_SECONDS = 4


def seeds():
    first, count = map(int, os.environ.get("ENDING_SEEDS", "0:2").split(":"))
    return range(first, first + count)


def retry_keeping_steps(handle):
    """Uses `force` if the node asks for a choice."""
    try:
        return handle.retry()
    except overwatch.ConflictError as error:
        if "`force`" not in str(error):
            raise
        return handle.retry(force=True)


def generate(chance, depth=0):
    """Returns a list of `[kind, ...]`. The top level has every kind, and a child of each sort."""
    if depth:
        kinds = ["step", *chance.choices(["step", "defer", "child" if depth == 1 else "step"], k=chance.randrange(3))]
    else:
        kinds = ["step", "defer", "signal", "child", "child", chance.choice(["step", "defer", "signal", "publish"])]
    kinds += ["plain"] if not depth or chance.random() < 0.5 else []  # a step without an undo
    chance.shuffle(kinds)
    asks = [True, False] if not depth else []
    chance.shuffle(asks)
    return [
        [x, asks.pop() if asks else True, chance.random() < 0.5, generate(chance, depth + 1)] if x == "child" else [x]
        for x in kinds
    ]


class Run:
    """One task. A path such as `/2/0` names a call: the first of the child that the third call submits."""

    def __init__(self, seed, point, ending, seconds):
        chance = random.Random(seed)
        self.label, self.program, self.point, self.ending = (seed, point, ending), generate(chance), point, ending
        self.is_async = (seed + point) % 2 == 0
        self.signals = sum(x[0] == "signal" for x in self.program)
        self.seconds, self.is_retried = seconds, False
        self.ledger, self.taken, self.keys = [], set(), defaultdict(set)
        self.signalled, self.arrived = threading.Event(), threading.Event()

    def paths(self, event):
        return list(dict.fromkeys(path for kind, path in self.ledger if kind == event))

    def note(self, event, path):
        return lambda: self.ledger.append((event, path))

    def note_key(self, event, path):
        return lambda: self.keys[event, path].add(overwatch.step_key()) or self.ledger.append((event, path))

    def retry_violations(self):
        """After a retry has completed, each step has had its effect under one key that was not undone."""
        standing = {
            path: self.keys[event, path] - self.keys["undone", path]
            for event in ("effect", "plain")
            for path in self.paths(event)
        }
        return [f"{path} has its effect under {len(keys)} keys" for path, keys in standing.items() if len(keys) != 1]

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
                await resolved(ctx.step(path, run.note_key("effect", path), undo_by_key=run.note_key("undone", path)))
            case ["plain"]:
                await resolved(ctx.step(path, run.note_key("plain", path)))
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


async def charge(ctx, run):
    """It has no undo, and has its effect before it fails."""

    async def pay():
        run.note_key("plain", "/charge")()
        if run.is_retried:
            return
        run.arrived.set()
        if run.ending == "step timeout":
            raise TimeoutError("the response is lost")
        while not ctx.stopping.is_set():
            await pause(0.05)
        raise asyncio.CancelledError

    await resolved(ctx.step("/charge", pay if run.is_async else lambda: run_inline(pay())))


async def end(ctx, run):
    if run.ending in IN_DOUBT:
        while not run.signalled.is_set():
            await pause(0.02)
        await charge(ctx, run)
    if run.is_retried:
        return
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
        self.app, self.runs = overwatch.App(self.node.url, timeout=WAIT), []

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

    def add_runs(self, endings, seconds=DEADLINE_SECONDS):
        for seed in seeds():
            points = range(len(generate(random.Random(seed))) + 1)
            self.runs += [Run(seed, point, ending, seconds) for point in points for ending in endings]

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
            "deadline": {"deadline": timedelta(seconds=run.seconds)},
            "timeout": {"timeout": run.seconds},
            "hold": {"on_exhausted": "hold"},
            "poison": {"retry": {"max_attempts": 2, "base": 0.01}},
            "replace": {"unique_key": key, "prefix_keys": False},
        }
        handle = self.roots[run.is_async].options(**options.get(run.ending, {})).submit(number)
        for message in range(run.signals):
            try:
                handle.signal("message", message)
            except overwatch.ConflictError:  # on a busy machine, the time can be up before the signals are sent
                self.assertIn(run.ending, ("deadline", "timeout"))
                run.signals = message
                break
        run.signalled.set()
        if run.ending in ("stop", "unreported", "cancel", "replace", "hold"):
            self.assertTrue(run.arrived.wait(WAIT), run.label)
            if run.ending not in ("stop", "unreported"):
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
        if run.ending in RETRIED:
            run.is_retried = True
            retry_keeping_steps(handle).result(WAIT)
            found += run.retry_violations()
        return found

    def test_the_node_settles_or_lists_everything(self):
        self.start_worker(self.app)
        # A run whose time is up early is checked too, but each ending must also be reached where it was planned.
        endings, seconds = ENDINGS, DEADLINE_SECONDS
        while endings:
            self.assertLess(seconds, WAIT, endings)
            first = len(self.runs)
            self.add_runs(endings, seconds)
            with ThreadPoolExecutor(30) as pool:
                results = {self.runs[x].label: pool.submit(self.run_on_node, x) for x in range(first, len(self.runs))}
            self.assertEqual({label: x.result() for label, x in results.items() if x.result()}, {})
            reached = {x.ending for x in self.runs if x.arrived.is_set()}
            endings, seconds = [x for x in endings if x not in reached], seconds * 2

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


class Entity:
    """One unique key. Each message is charged and then shipped, in a sandbox that a cleanup deletes."""

    def __init__(self, seed, policy):
        chance = random.Random(f"{seed} {policy}")
        self.name, self.policy = f"{seed}-{policy}", policy
        self.turns, self.continues = chance.randrange(1, 5), chance.random() < 0.5
        self.messages = [f"message-{x}" for x in range(12)]
        self.outages = {self.messages[0], *chance.sample(self.messages, 4)}  # each fails once
        self.keys, self.sandboxes, self.found = defaultdict(set), set(), []

    def act(self, effect, message):
        scope = overwatch.step_key().partition(":")[0]
        self.keys[effect, message].add(overwatch.step_key())
        if self.sandboxes - {scope}:
            self.found.append(f"{message} was handled before the cleanup of an earlier task")
        self.sandboxes.add(scope)
        if effect == "ship" and message in self.outages:
            self.outages.remove(message)
            raise ConnectionError("the carrier is down")

    def clean_up(self):
        time.sleep(0.05)
        self.sandboxes.discard(overwatch.step_key().partition(":")[0])

    def handle(self, ctx):
        """It ends when it is idle, so that the key becomes free for a retry."""
        ctx.defer("delete", self.clean_up)
        for turn in range(self.turns):
            try:
                message = ctx.wait_for_signal("order", timeout=0.3)
            except overwatch.SignalTimeoutError:
                return
            for effect in ("charge", "ship"):
                ctx.step(effect, functools.partial(self.act, effect, message), item=turn)
            ctx.publish(message, "shipped")
        if self.continues:
            ctx.continue_as_new(name=self.name)

    def violations(self, tasks):
        effects = [(effect, message) for message in self.messages for effect in ("charge", "ship")]
        found = self.found + [f"{x} has {len(self.keys[x])} keys" for x in effects if len(self.keys[x]) != 1]
        for task in (x for x in tasks if x.info()["status"] == "failed" and self.policy != "fail"):
            if self.policy or task.info().get("generation") or sum(x["kind"] == "wait" for x in task.steps()) > 1:
                found.append(f"task {task.id} failed and lost its state")
        return found


class EntitiesPropertyTest(NodeTestCase):
    maxDiff = None

    def order(self, entity, message):
        """A caller whose task fails or is held retries that task, until it has its reply."""
        options = {"on_exhausted": entity.policy} if entity.policy else {}
        task = self.task.options(unique_key=entity.name, **options)
        handle = task.with_signal("order", message, message_id=message).submit(entity.name)

        def reply():
            try:
                return handle.published(message, timeout=0.5)
            except overwatch.TaskFailedError as error:
                with contextlib.suppress(overwatch.ConflictError):  # its cleanup runs, or another task has the key
                    retry_keeping_steps(self.client.handle(error.task_id))
            except TimeoutError:
                pass
            return None

        return eventually(reply)

    def test_every_caller_gets_its_reply_and_no_effect_has_two_keys(self):
        entities = {x.name: x for x in (Entity(seed, policy) for seed in seeds() for policy in (None, "hold", "fail"))}
        app = overwatch.App(self.node.url, timeout=WAIT)
        self.task = app.task("entity", slots=50)(lambda ctx, name: entities[name].handle(ctx))
        self.start_worker(app)
        with ThreadPoolExecutor(30) as pool:
            orders = [pool.submit(self.order, x, x.messages[index]) for index in range(12) for x in entities.values()]
        self.assertEqual({x.result() for x in orders}, {"shipped"})
        tasks = list(self.client.list_tasks(task_type="entity"))
        for name, entity in entities.items():
            own = [self.client.handle(x["id"]) for x in tasks if x["unique_key"] == f"entity:{name}"]
            self.assertEqual(entity.violations(own), [], name)
        self.assertTrue(any(x["successor"] for x in tasks) and any(x["retry_of"] for x in tasks))
