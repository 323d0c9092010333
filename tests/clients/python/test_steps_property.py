"""Generated handlers under suspensions, kills, cancels, retries and deploys, checked against a ledger of effects.

The rule: a replay sees what the first run saw, and an effect that may have happened is undone. STEP_SEEDS=FIRST:COUNT
runs other seeds. A seed fixes the handler and its faults, but not the timing. Strict handlers also reorder their loops,
except within concurrent branches, where a replay may refuse that.
"""

import asyncio
import json
import os
import random
import time
from collections import defaultdict
from concurrent.futures import Future, ThreadPoolExecutor
from unittest import mock

from support import WAIT, NodeTestCase, eventually, overwatch

from overwatch._step_undos import Unknown  # isort: skip

FATES = ("finish", "cancel", "retry", "deploy")


class Declined(Exception):
    pass


class Scenario:
    """A handler as a tree of operations, the faults that it meets, and its ledger."""

    def __init__(self, seed, bug=None, strict=True, fate=None):
        self.seed, self.bug, self.strict = seed, bug, strict
        self.random = random.Random(seed)
        self.fate = fate or FATES[seed % len(FATES)]
        self.shares_names = (strict or self.fate != "deploy") and self.random.random() < 0.7
        self.messages = list(range(self.random.randint(2, 3)))
        self.program = self.block("p", 2)
        self.program.insert(self.random.randint(0, len(self.program)), ("signals", "p/signals"))
        if self.fate == "retry":
            self.program.append(("child", "p/last", [self.step("p/last/0"), ("outage", "p/last/1")]))
        self.program.append(("end", "p/end") if self.fate == "cancel" else self.step("p/end"))
        if self.fate == "rename":  # the task waits here for the deploy
            self.program.insert(self.random.randint(1, len(self.program) - 1), ("pause", "p/pause"))
        self.renamed = None  # the path of the step or child that has a new name
        self.kills = self.random.randint(0, 3)
        self.turning_point = self.random.randint(1, 6)  # the number of effects before the cancel or the deploy
        self.ledger = []  # of (event, path, key, what its branch had seen)
        self.problems = []
        self.handle = None
        self.repaired = False

    def step(self, path, failures=0):
        undo = self.fate == "cancel" and self.random.random() < 0.7
        return "step", path, self.random.choice((0, 0.01, 0.04)), undo, failures

    def block(self, path, depth):
        return [self.operation(f"{path}/{i}", depth) for i in range(self.random.randint(1, depth + 1))]

    def operation(self, path, depth):
        simple = ["step", "flaky", "retried", "caught", "caught", "sleep", "race", "race", "version"]
        kind = self.random.choice(simple + ["branches", "branches", "branches", "loop", "child", "map"] * bool(depth))
        if kind in ("step", "flaky", "retried"):
            return kind, *self.step(path, failures=int(kind != "step"))[1:]
        if kind == "caught":
            return kind, path, self.step(f"{path}/card", failures=1), self.step(f"{path}/wallet")
        if kind == "race":
            return kind, path, [self.step(f"{path}/a"), self.random.choice([self.step(f"{path}/b"), ("sleep", path)])]
        if kind in ("branches", "loop", "map"):
            return kind, path, [self.block(f"{path}/{i}", depth - 1) for i in "ab"]
        return (kind, path, self.block(path, depth - 1)) if kind == "child" else (kind, path)

    def events(self, event, path=None):
        return [x for x in self.ledger if x[0] == event and path in (None, x[1])]

    @property
    def has_turned(self):
        return len(self.events("began")) >= self.turning_point

    def violations(self):
        found = list(self.problems)
        by_path, by_key, received = defaultdict(set), defaultdict(set), set()
        for index, (event, path, key, seen) in enumerate(self.ledger):
            if event == "received":
                received.add(path)
            elif event == "began":
                by_path[path].add((key, seen))
                by_key[key].add(path)
                if path in received:
                    found.append(f"{path} ran again after the handler had its result")
                if path.endswith("/card") and path.replace("/card", "/wallet") in by_path:
                    found.append(f"{path} ran again after its fallback")
            elif event == "owed" and ("undone", path, key, None) not in self.ledger[index:]:
                found.append(f"{path} was not undone")
        found += [f"{path} ran with different keys or inputs: {x}" for path, x in by_path.items() if len(x) > 1]
        found += [f"{x} share the key {key}" for key, x in by_key.items() if len(x) > 1]
        found += [f"{x} and the old branch both ran" for x in received if x.replace("/new", "/old") in received - {x}]
        return found


class Effect:
    """The function of a step. It shows the library nothing by which to tell it from its namesakes."""

    __slots__ = ("operation", "scenario", "seen")

    def __init__(self, scenario, operation, seen):
        self.scenario, self.operation, self.seen = scenario, operation, json.dumps(seen, default=repr)

    async def run(self):
        _, path, seconds, undo, failures = self.operation
        ledger, key = self.scenario.ledger, overwatch.step_key()
        ledger.append(("began", path, key, self.seen))
        if undo:
            ledger.append(("owed", path, key, None))
        await asyncio.sleep(seconds * self.scenario.random.uniform(0.1, 2))
        if len(self.scenario.events("began", path)) <= failures:
            raise Declined(path)
        return path

    def undo(self, result):
        path = self.operation[1]
        if result not in (path, None):
            self.scenario.problems.append(f"the undo of {path} got the result of {result}")
        self.scenario.ledger.append(("undone", path, overwatch.step_key(), None))


class Interpreter:
    """Runs a scenario's operations in one attempt. `seen` is what the branch has observed."""

    def __init__(self, ctx, scenario, number, task):
        self.ctx, self.scenario, self.number, self.task = ctx, scenario, number, task
        self.deployed = scenario.fate == "deploy" and scenario.has_turned
        self.main_branch = asyncio.current_task()

    async def block(self, operations, seen):
        seen = list(seen)
        for operation in operations:
            if self.deployed and operation[0] in ("step", "branches"):
                await self.ctx.step(f"added {operation[1]}", lambda: None)
            seen.append(await getattr(self, operation[0])(operation, seen))
        return seen[-len(operations) :]

    def name(self, path):
        if path == self.scenario.renamed:
            return "renamed"
        return "work" if self.scenario.shares_names else path

    def item(self, path):
        return path if self.scenario.strict else None

    async def step(self, operation, seen, **options):
        effect, path = Effect(self.scenario, operation, seen), operation[1]
        if operation[3]:
            options["undo"] = effect.undo
            options["undo_by_key"] = lambda: effect.undo(None)
        result = await self.ctx.step(self.name(path), effect.run, item=self.item(path), **options)
        if isinstance(result, Unknown):  # reading it would end the search for undos, or the look-ahead
            return result
        if result != path:
            self.scenario.problems.append(f"{path} got the result of {result}")
        self.scenario.ledger.append(("received", path, None, None))
        return result

    flaky = step  # its error ends the attempt

    async def retried(self, operation, seen):
        return await self.step(operation, seen, max_attempts=2, retry={"base": 0.05})

    async def caught(self, operation, seen):
        try:
            return await self.step(operation[2], seen)
        except Declined as error:
            return await self.step(operation[3], [*seen, str(error)])

    async def sleep(self, operation, seen):
        await self.ctx.sleep(self.name(operation[1]), 0.02, item=self.item(operation[1]))

    async def race(self, operation, seen):
        tasks = [asyncio.ensure_future(getattr(self, x[0])(x, seen)) for x in operation[2]]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            return next([i, task.result()] for i, task in enumerate(tasks) if task.done())
        finally:
            for task in tasks:
                task.cancel()
                task.add_done_callback(lambda x: x.cancelled() or x.exception())

    async def branches(self, operation, seen):
        return await asyncio.gather(*(self.block(x, seen) for x in operation[2]))

    async def loop(self, operation, seen):
        is_alone = self.scenario.strict and asyncio.current_task() is self.main_branch
        order = self.scenario.random.sample(range(2), 2) if is_alone else range(2)  # like a set
        results = {i: await self.block(operation[2][i], seen) for i in order}
        return [results[0], results[1]]

    async def child(self, operation, seen):
        spec = self.task.spec(self.number, operation[2])
        return await self.ctx.call(self.name(operation[1]), spec, item=self.item(operation[1]))

    async def map(self, operation, seen):
        order = self.scenario.random.sample(range(2), 2)  # like a query without ORDER BY
        specs = [self.task.spec(self.number, operation[2][i]) for i in order]
        results = await self.ctx.map(self.name(operation[1]), specs, item=self.item(operation[1]))
        return [results[order.index(i)] for i in range(2)]

    async def version(self, operation, seen):
        path = operation[1] + ("/new" if self.deployed and self.ctx.version(operation[1]) else "/old")
        await self.step(("step", path, 0, False, 0), seen)

    async def signals(self, operation, seen):
        received = []
        for _ in self.scenario.messages:
            if len(received) % 2:
                received.append((await self.ctx.wait_for_first("next", signals=["never", "message"])).value)
            else:
                received.append(await self.ctx.wait_for_signal("message"))
        if received != self.scenario.messages and not any(isinstance(x, Unknown) for x in received):
            self.scenario.problems.append(f"received the signals {received}")
        return received

    async def outage(self, operation, seen):
        if not self.scenario.repaired:
            raise overwatch.NonRetryableError("outage")

    async def pause(self, operation, seen):
        await self.ctx.wait_for_signal("deployed")

    async def end(self, operation, seen):
        await self.ctx.wait_for_signal("never")


class FaultyStore:
    """Kills an attempt just before or after one of its writes, and plants the scenario's bug in the others."""

    longest_pause = 0.02

    def __init__(self, ctx, scenario):
        self.ctx, self.scenario, self.store = ctx, scenario, ctx._steps.history.store
        self.task_fields = self.store.task_fields
        self.killed = False

    def send(self, item, stopping, specs):
        fields = json.loads(item)
        for write in fields.get("steps", ()) if self.scenario.bug else ():
            self.scenario.bug(write, self.ctx)
        item, lost = json.dumps(fields).encode(), Future()
        if self.killed:
            lost.set_exception(overwatch.ConflictError("killed"))
        elif self.scenario.kills and self.scenario.random.random() < 0.15:
            self.scenario.kills -= 1
            self.killed = True
            self.ctx._stop("stale")
            if self.scenario.random.random() < 0.5:
                return self.send(item, stopping, specs)
            reply = self.store.send(item, stopping, specs)
            reply.add_done_callback(lambda _: lost.set_exception(overwatch.ConflictError("killed")))
        else:
            return self.store.send(item, stopping, specs)
        return lost


def forget_caught_errors(write, ctx):
    write.pop("final", None)


def undo_only_with_a_result(write, ctx):
    if write.get("op") == "begin":
        del write["op"]
        write["error"] = "it has only begun"
    if "error" in write:
        write.pop("undo", None)
        write.pop("in_doubt", None)


def repeat_the_first_signal(write, ctx):
    if "position" in write:
        write["position"] = 1


def restart_children_in_a_retry(write, ctx):
    if "task" in write:
        write["task"]["payload"]["parent"] = ctx.id


class GeneratedHandlers(NodeTestCase):
    maxDiff = None
    strict = True

    def setUp(self):
        super().setUp()
        self.scenarios = []
        if not self.strict:
            self.make_lenient(self._testMethodName[:40])

        @self.app.middleware
        def inject_faults(ctx):
            ctx._steps.history.store = FaultyStore(ctx, self.scenarios[ctx.payload["number"]])
            yield

        @self.app.task(self._testMethodName[:40], slots=100, max_attempts=50, retry={"base": 0.01})
        async def generated(ctx, number, program, parent=None):
            return await Interpreter(ctx, self.scenarios[number], number, self.task).block(program, [])

        self.task = generated
        self.start_worker(self.app)

    def run_all(self, scenarios):
        self.scenarios += scenarios
        with ThreadPoolExecutor(min(len(scenarios), 40)) as pool:
            return list(pool.map(self.run_one, range(len(scenarios))))

    def run_one(self, number):
        scenario = self.scenarios[number]
        handle = self.task.submit(number, scenario.program)
        for message in scenario.messages:
            time.sleep(scenario.random.choice((0, 0.2)))
            try:
                handle.signal("message", message)
            except overwatch.ConflictError:  # a planted bug has ended the task early
                break
        if scenario.fate == "cancel":
            eventually(lambda: scenario.has_turned or "never" in (x["name"] for x in handle.steps()))
            handle.cancel()
            return self.check_rollbacks(scenario, handle) + scenario.violations()
        try:
            if scenario.fate == "rename":
                self.rename(scenario, handle)
            if scenario.fate == "retry":
                with self.assertRaises(overwatch.TaskFailedError) as failure:
                    handle.result(WAIT)
                if "outage" not in str(failure.exception):  # a planted bug may end the task earlier
                    raise failure.exception
                scenario.repaired = True
                handle = handle.retry()
            handle.result(WAIT)
        except overwatch.TaskFailedError as error:
            scenario.problems.append(str(error))
        else:
            scenario.problems += [f"{x} was not reached" for x in handle.info().get("unreached_steps", ())]
        return scenario.violations()

    def rename(self, scenario, handle):
        """Renames a finished call outside concurrent branches, and takes that back when it has held the task."""
        eventually(lambda: (x := handle.info())["waits_for"] == "signal:deployed" or x["held"])
        passed = scenario.program[: scenario.program.index(("pause", "p/pause"))]
        paths = [x[1] for x in passed if x[0] in ("step", "flaky", "retried", "child", "map")]
        paths += [x[3][1] for x in passed if x[0] == "caught" and scenario.events("received", x[3][1])]
        scenario.renamed = scenario.random.choice(paths) if paths else None
        handle.signal("deployed")
        if scenario.renamed:
            with self.assertRaisesRegex(overwatch.TaskHeldError, "might repeat an effect", msg=scenario.seed):
                handle.result(WAIT)
            scenario.renamed, scenario.repaired = None, True
            handle.retry()

    def check_rollbacks(self, scenario, handle):
        problems = [f"the rollback of {handle.id} failed"] if handle.wait_for_rollback(WAIT) == "failed" else []
        if handle.info()["status"] == "completed":  # a child that has completed is not undone
            paths = tuple(f"{operation[1]}/" for operation in handle.info()["payload"]["program"])
            is_kept = lambda x: x[0] == "owed" and f"{x[1]}/".startswith(paths)  # noqa: E731
            scenario.ledger = [x for x in scenario.ledger if not is_kept(x)]
            return problems
        for step in handle.steps():
            if step["kind"] == "child":
                problems += self.check_rollbacks(scenario, self.client.handle(step["child"]))
        return problems

    def check_seeds(self, default):
        first, count = map(int, os.environ.get("STEP_SEEDS", default).split(":"))
        scenarios = [Scenario(seed, strict=self.strict) for seed in range(first, first + count)]
        results = self.run_all(scenarios)
        self.assertEqual({x.seed: found for x, found in zip(scenarios, results, strict=True) if found}, {})
        self.assertGreater(sum(len(x.events("undone")) for x in scenarios), 0)


class PropertyTest(GeneratedHandlers):
    def test_generated_handlers_keep_the_rule(self):
        self.check_seeds("100:40")

    def test_a_rename_repeats_no_effect(self):
        first, count = map(int, os.environ.get("STEP_SEEDS", "300:16").split(":"))
        scenarios = [Scenario(seed, fate="rename") for seed in range(first, first + count)]
        for scenario in scenarios:
            scenario.shares_names = False  # the handler would still call the old name
        results = self.run_all(scenarios)
        self.assertEqual({x.seed: found for x, found in zip(scenarios, results, strict=True) if found}, {})
        self.assertGreater(sum(x.repaired for x in scenarios), count // 4)

    def test_kept_handlers_keep_the_rule(self):
        """Two workers, so that a handler may find that other attempts have run."""
        self.enter(mock.patch("overwatch._steps.FEWEST_RECORDS", 1))
        self.start_worker(self.app)
        self.check_seeds("200:16")


class LenientPropertyTest(GeneratedHandlers):
    strict = False

    def test_lenient_tasks_keep_the_rule(self):
        self.check_seeds("0:24")

    def test_planted_bugs_are_caught(self):
        def suitable(bug, fate, is_exposed):
            candidates = (Scenario(seed, bug, self.strict) for seed in range(FATES.index(fate), 1000, len(FATES)))
            scenarios = [x for x in candidates if is_exposed(x.program[0])][:3]
            for scenario in scenarios:
                scenario.kills, scenario.turning_point = 0, 100
            return scenarios

        def fails_with_an_undo(operation):
            return operation[0] == "caught" and operation[2][3]

        expected = {
            forget_caught_errors: ("ran again after its fallback", "retry", lambda x: x[0] == "caught"),
            undo_only_with_a_result: ("was not undone", "cancel", fails_with_an_undo),
            repeat_the_first_signal: ("received the signals [0, 0", "finish", lambda x: x[0] == "step"),
            restart_children_in_a_retry: ("ran with different keys", "retry", lambda x: x[0] == "step"),
        }
        scenarios = [x for bug, (_, *selection) in expected.items() for x in suitable(bug, *selection)]
        results = self.run_all(scenarios)
        for bug, (symptom, *_) in expected.items():
            with self.subTest(bug.__name__):
                self.assertIn(symptom, str([y for x, y in zip(scenarios, results, strict=True) if x.bug is bug]))
