"""The rules of steps, beyond the table of `test_step_cases`."""

import asyncio
import dataclasses
import enum
import functools
import itertools
import os
import types
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support import WAIT, NodeTestCase, TestCase, eventually, fail, overwatch

from overwatch.testing import FakeContext, replay_task, run_task  # isort: skip


class Reason(str, enum.Enum):
    FRAUD = "fraud"


class Card:
    class Missing(Exception):
        pass


class Coupon:
    class Missing(Exception):
        __slots__ = ("code",)

        def __init__(self):
            super().__init__("no coupon")
            self.code, self.reason, self.pair = 7, Reason.FRAUD, (1, 2)
            self.response = types.SimpleNamespace(status_code=404, text="secret")


@dataclasses.dataclass(frozen=True)
class Secret:
    text: str


@dataclasses.dataclass
class Approved:
    by: str


@dataclasses.dataclass
class Rejected:
    by: str


@dataclasses.dataclass
class Order:
    id: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)


overwatch.register_codec(Secret, lambda x: os.urandom(8).hex() + x.text[::-1], lambda x: Secret(x[16:][::-1]))


def read(function):
    try:
        return function()
    except overwatch.ReplayError:
        return "lost"


def suspended(handle):
    return eventually(lambda: handle.info()["waits_for"])


class StrictTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)

    def test_a_loop_in_another_order_keeps_its_steps_children_and_signals(self):
        charged = []

        @self.app.task
        def label(ctx, customer):
            return customer.upper()

        @self.app.task
        def bill(ctx):
            seen = {}
            for customer in ["ann", "bob", "cy"][:: (-1) ** ctx.attempt]:
                ctx.step("charge", functools.partial(charged.append, customer), item=customer)
                text = ctx.call("label", label.spec(customer), item=customer)
                answer = ctx.wait_for_first("reply", signals=["answer"], item=customer).value
                seen[customer] = ctx.step("note", lambda: [text, answer], item=customer) == [text, answer], answer  # noqa: B023
            return seen

        self.start_worker(self.app)
        handle = bill.submit()
        for answer in range(3):
            handle.signal("answer", answer)
        result = handle.result(WAIT)
        self.assertEqual(sorted(charged), ["ann", "bob", "cy"])
        self.assertEqual(sorted(result.values()), [[True, 0], [True, 1], [True, 2]])

    def test_the_branches_in_a_reordered_loop_keep_their_order_when_a_forced_retry_repeats_one_of_them(self):
        seen, phases = {}, itertools.count(1)

        @self.app.task(max_attempts=3, retry={"base": 0.01})
        async def orders(ctx):
            phase = 3 if ctx.rolling_back else next(phases)
            arrivals, ended = [], {"reserve": asyncio.Event(), "pack": asyncio.Event()}

            async def reserve():
                if phase == 1:
                    await ended["pack"].wait()
                    raise OSError
                await asyncio.sleep(0.2)

            async def pack():
                if phase == 2:
                    await ended["reserve"].wait()
                if phase < 3:
                    raise OSError

            async def branch(name, function, **options):
                try:
                    await ctx.step(name, function, item="bob", **options)
                    arrivals.append(name)
                finally:
                    ended[name].set()

            for item in ("bob", "ann") if phase == 2 else ("ann", "bob"):
                if item == "ann":
                    await asyncio.gather(*(ctx.step(name, int, item=item) for name in ended))
                else:
                    await asyncio.gather(branch("reserve", reserve, undo=str), branch("pack", pack))
            if not ctx.rolling_back:
                seen[phase] = arrivals
            if phase < 5:
                raise OSError

        self.start_worker(self.app)
        handle = orders.submit()
        self.assertEqual(handle.wait_for_rollback(WAIT), "done")
        handle.retry(force=True).result(WAIT)
        self.assertEqual((sorted(seen[4]), seen[5]), (["pack", "reserve"], seen[4]))

    def test_a_loop_of_races_may_change_its_order(self):
        @self.app.task
        async def races(ctx):
            for item in "ab"[:: (-1) ** ctx.attempt]:
                loser = asyncio.ensure_future(ctx.sleep("patience", "1h", item=item))
                await ctx.step("ask", int, item=item)
                loser.cancel()
            await ctx.sleep("pause", 0.2)
            return ctx.attempt

        self.start_worker(self.app)
        self.assertEqual(races.submit().result(WAIT), 2)

    def test_a_rollback_finds_the_undos_behind_an_unfinished_item_that_the_loop_now_reaches_first(self):
        undone = []

        @self.app.task(max_attempts=2, retry={"base": "1h", "max": "1h"})
        async def trips(ctx, ending):
            endings = {
                "wait": lambda: ctx.wait_for_signal("never"),
                "error": lambda: ctx.step("pay", lambda: fail(OSError())),
                "backoff": lambda: ctx.step("pay", lambda: fail(OSError()), max_attempts=2, retry={"base": 60}),
            }
            for item in "ba" if ctx.rolling_back else "ab":
                await ctx.step("book", functools.partial(str, item), item=item, undo=undone.append)
                if item == "b":
                    await endings[ending]()

        self.start_worker(self.app)
        for ending in ("wait", "error", "backoff"):
            with self.subTest(ending):
                undone.clear()
                handle = trips.submit(ending)
                eventually(lambda x=handle: any(x.steps()) and x.info()["status"] != "running")
                handle.cancel()
                self.assertEqual((handle.wait_for_rollback(WAIT), undone), ("done", ["b", "a"]))

    def test_threads_need_only_their_items(self):
        @self.app.task
        def threaded(ctx):
            with ThreadPoolExecutor() as pool:
                results = list(pool.map(lambda x: ctx.step("square", lambda: x * x, item=x), range(5)))
            ctx.sleep("pause", 0.01)
            return results

        self.start_worker(self.app)
        self.assertEqual(threaded.submit().result(WAIT), [0, 1, 4, 9, 16])

    def test_every_attempt_sees_the_same_error(self):
        def register(name):
            seen = []

            @self.app.task(name)
            def handler(ctx):
                try:
                    ctx.step("coupon", lambda: fail(Coupon.Missing()))
                except Card.Missing:
                    seen.append("the other class")
                except Coupon.Missing as e:
                    parts = [read(lambda x=e: x.pair), read(lambda x=e: x.response.status_code)]
                    seen.append([str(e), e.code, e.reason is Reason.FRAUD, *parts, read(lambda x=e: x.response.text)])
                ctx.sleep("pause", 0.2 * (ctx.attempt == 1))

            return handler, seen

        self.make_lenient("partial")
        (strict, strict_seen), (lenient, lenient_seen) = register("exact"), register("partial")
        self.start_worker(self.app)
        strict.submit().result(WAIT), lenient.submit().result(WAIT)
        self.assertEqual(strict_seen, [["no coupon", 7, True, "lost", "lost", "lost"]] * 2)
        self.assertEqual(lenient_seen[1], ["no coupon", 7, True, "lost", 404, "lost"])

    def test_an_error_that_no_call_has_followed_is_repeated_after_its_worker_stops(self):
        @self.app.task(max_attempts=2, retry={"base": 0})
        async def checkout(ctx):
            is_first = ctx.attempt == 1

            async def notify():
                if is_first:
                    await asyncio.wait([charge])
                    raise overwatch.RetryAfterError("busy", 1.1)

            charge = asyncio.ensure_future(ctx.step("charge", lambda: fail(OSError("outage")) if is_first else "paid"))
            pack = ctx.step("pack", functools.partial(asyncio.sleep, WAIT * is_first))
            await asyncio.gather(ctx.step("notify", notify, max_attempts=2), pack)
            return await charge

        with overwatch.Worker(self.app, lease=WAIT, drain_timeout=0):
            handle = checkout.submit()
            eventually(lambda: "notify (retry 1)" in [x["name"] for x in handle.steps()])
        self.start_worker(self.app)
        self.assertEqual(handle.result(WAIT), "paid")

    def test_equal_signals_all_arrive_and_a_step_that_runs_again_repeats_none(self):
        @self.app.task
        def counter(ctx):
            return next(i for i in itertools.count() if ctx.wait_for_signal("tick"))

        @self.app.task
        def sender(ctx, target):
            def send():
                for _ in range(2):
                    self.app.client.handle(target).signal("tick")
                return 1 / next(tries)

            ctx.step("send", send, max_attempts=2, retry={"base": 0})

        tries = itertools.count()
        self.start_worker(self.app)
        handle = counter.submit()
        self.assertEqual([handle.signal("tick")["existing"] for _ in range(2)], [False, False])
        sender.submit(handle.id).result(WAIT)
        self.assertEqual([self.client.handle(handle.id).signal("other")["existing"] for _ in range(2)], [False, False])
        handle.signal("tick", "last")
        self.assertEqual(handle.result(WAIT), 4)

    def test_a_second_open_wait_is_refused_but_one_that_follows_a_cancel_is_not(self):
        @self.app.task
        async def twice(ctx):
            await asyncio.gather(ctx.wait_for_signal("go"), ctx.wait_for_signal("go"))

        @self.app.task
        async def again(ctx):
            wait = asyncio.ensure_future(ctx.wait_for_signal("go"))
            await ctx.sleep("patience", 0.01)
            wait.cancel()
            return await ctx.wait_for_signal("go")

        self.start_worker(self.app)
        self.assertRaisesRegex(overwatch.TaskFailedError, "open at once", twice.submit().result, WAIT)
        handle = again.submit()
        eventually(lambda: "go#2" in [x["name"] for x in handle.steps()])
        handle.signal("go", 1)
        self.assertEqual(handle.result(WAIT), 1)

    def test_more_backoffs_than_an_attempt_can_await_keep_their_delays(self):
        tried = {}

        async def send(user):
            now = asyncio.get_running_loop().time()
            if tried.setdefault(user, now) == now:
                raise overwatch.RetryAfterError("down", 1.1 + (130 - user) / 100)
            return now - tried[user] - (130 - user) / 100

        @self.app.task
        async def notify(ctx):
            steps = (ctx.step("send", functools.partial(send, i), item=i, max_attempts=2) for i in range(130))
            return min(await asyncio.gather(*steps))

        self.start_worker(self.app)
        self.assertGreater(notify.submit().result(WAIT), 1.05)

    def test_children_with_encrypted_arguments_are_paired_by_their_values(self):
        @self.app.task
        def reveal(ctx, secret: Secret):
            return secret.text

        @self.app.task
        def parent(ctx, changes):
            texts = ["a", "b", "c"][:: (-1) ** ctx.attempt]
            assert ctx.map("all", [reveal.spec(Secret(x)) for x in texts]) == texts
            text = ctx.call("one", reveal.spec(Secret(str(ctx.attempt if changes else 0))))
            ctx.sleep("pause", 0.2)
            return text

        self.start_worker(self.app)
        self.assertEqual(parent.submit(False).result(WAIT), "0")
        self.assertRaisesRegex(overwatch.TaskFailedError, "other arguments", parent.submit(True).result, WAIT)

    def test_a_generated_default_is_the_same_in_every_attempt(self):
        seen = []

        @self.app.task
        def defaults(ctx, order: Order):
            ids = [order.id, *(ctx.wait_for_signal("order", type=Order).id for _ in range(2))]
            seen.append(ids)
            ctx.sleep("pause", 0.2)

        handle = defaults.submit({})
        handle.signal("order", {}), handle.signal("order", {})
        self.start_worker(self.app)
        handle.result(WAIT)
        self.assertEqual((seen[0], len(set(seen[0]))), (seen[1], 3))


class HeldTest(NodeTestCase):
    def setUp(self):
        self.app = overwatch.App(self.node.url, timeout=WAIT)
        self.effects, self.deployed = [], False

    def charge(self, ctx):
        ctx.step("charge", lambda: self.effects.append("charge"), undo=lambda: self.effects.append("refund"))

    def test_a_mistake_holds_the_task_until_a_retry_resumes_it_or_a_cancel_undoes_it(self):
        @self.app.task(rollback=lambda ctx, error: self.effects.append("hook"))
        def mistyped(ctx):
            self.charge(ctx)
            return ctx.step("ship" if self.deployed else "charge", lambda: "shipped")

        @self.app.task
        def parent(ctx):
            return ctx.call("order", mistyped.spec())

        self.start_worker(self.app)
        cancelled, waiting = mistyped.submit(), parent.submit()
        resumed = self.client.handle(eventually(lambda: list(waiting.steps()))[0]["child"])
        for handle in (cancelled, resumed):
            self.assertRaisesRegex(overwatch.TaskHeldError, "is held .*called twice", handle.result, WAIT)
        self.assertRaises(TimeoutError, resumed.wait_for_rollback, 0)
        self.assertEqual(self.effects, ["charge", "charge"])
        cancelled.cancel()
        self.assertEqual(cancelled.wait_for_rollback(WAIT), "done")
        self.deployed = True
        self.assertEqual(resumed.retry().id, resumed.id)
        self.assertEqual((waiting.result(WAIT), self.effects), ("shipped", ["charge", "charge", "hook", "refund"]))

    def test_a_task_without_attempts_is_held_on_request(self):
        @self.app.task(on_exhausted="hold")
        def exhausted(ctx):
            self.charge(ctx)
            return self.deployed or fail(KeyError("vat"))

        self.start_worker(self.app)
        handle = exhausted.submit()
        self.assertRaisesRegex(overwatch.TaskHeldError, "vat", handle.result, WAIT)
        self.deployed = True
        [group] = self.client.list_failures(task_type="exhausted")["groups"]
        self.assertEqual(self.client.retry_failures(group["id"], spread=0.1)["done"], 1)
        self.assertEqual((handle.result(WAIT), self.effects), (True, ["charge"]))

    def test_a_signal_that_a_worker_cannot_decode_stays_queued(self):
        @self.app.task
        def decide(ctx):
            while True:
                try:
                    return ctx.wait_for_signal("decision", type=Rejected if self.deployed else Secret).by
                except overwatch.NonRetryableError:
                    self.effects.append("caught")
                    ctx.step("complain", lambda: self.effects.append("went on"))

        self.start_worker(self.app)
        handle = decide.submit()
        handle.signal("decision", Rejected("ann"))
        self.assertRaisesRegex(overwatch.TaskHeldError, "stays queued", handle.result, WAIT)
        self.deployed = True
        self.assertEqual((handle.retry().result(WAIT), self.effects), ("ann", ["caught"]))

    def test_unreached_steps_show_on_the_task(self):
        @self.app.task
        def reworded(ctx):
            if not self.deployed:
                ctx.step("charge", int)
            ctx.wait_for_signal("go")
            ctx.step("debit", int)

        self.start_worker(self.app)
        renamed = reworded.submit()
        suspended(renamed)
        self.deployed = True
        self.assertIn("the stored step 'charge' is not called", replay_task(self.app, renamed))
        renamed.signal("go")
        renamed.result(WAIT)
        self.assertEqual(renamed.info()["unreached_steps"], ["charge"])


class OfflineTest(TestCase):
    def run_strict(self, handler, ctx=None, **options):
        app = overwatch.App()
        return run_task(app, app.task("test", **options)(handler).spec(), ctx)

    def test_one_replay_finds_every_undo_with_the_variables_of_its_step(self):
        undone, runs, count = [], [], 0

        def handler(ctx):
            def refund(how):
                nonlocal count
                count += 1
                undone.append((how, number))

            runs.append(ctx.rolling_back)
            for number in range(300):
                if number % 2:
                    ctx.step("charge", int, item=number, undo=lambda: refund("closure"))
                else:
                    ctx.step("charge", int, item=number, undo_by_key=functools.partial(refund, "partial"))
            raise OSError

        self.assertRaises(OSError, self.run_strict, handler)
        self.assertEqual(undone, [(["partial", "closure"][x % 2], x) for x in reversed(range(300))])
        self.assertEqual((runs, count), ([False, True], 300))

    def test_what_cannot_be_replayed_is_refused_on_the_first_run_and_undoes_nothing(self):
        class Unbuildable(Exception):
            def __new__(cls, code):
                return super().__new__(cls)

        def reads_its_own_result(ctx):
            receipt = ctx.step("b", int, undo=lambda: print(receipt))

        def goes_on(ctx):
            try:
                ctx.step("b", lambda: fail(Unbuildable(1)))
            except Unbuildable:
                ctx.step("c", int)

        numbers, undone = itertools.count(), []
        for message, rest in {
            "reads 'receipt', which has no value yet": reads_its_own_result,
            "cannot be stored; catch it inside": goes_on,
            "called inside step 'b'": lambda ctx: ctx.step("b", lambda: ctx.step("c", int)),
            "result of step 'b' is not JSON": lambda ctx: ctx.step("b", lambda: object()),
            r"the result at \[1\] is not JSON": lambda ctx: object(),
            "give a string or an integer": lambda ctx: ctx.sleep("b", 1, item=True),
            r"'b\(1\)' is called twice": lambda ctx: [ctx.sleep("b", 1, item=1) for _ in range(2)],
            "with and without an item": lambda ctx: [ctx.wait_for_first("b", signals="s", item=x) for x in (1, None)],
            "fits Approved and Rejected": lambda ctx: ctx.wait_for_signal("s", type=Approved | Rejected),
            "a replay takes another path": lambda ctx: ctx.step("b", int, item=next(numbers)),
        }.items():
            with self.subTest(message), self.assertRaisesRegex(overwatch.ReplayError, message):
                ctx = FakeContext(signals={"s": {"by": "ann"}})
                self.run_strict(lambda c, *, x=rest: [c.step("a", int, undo=undone.append), x(c)], ctx)
        self.assertEqual(undone, [])

    def test_the_testing_helpers_find_given_steps_by_their_items(self):
        app = overwatch.App()

        @app.task
        def bill(ctx, customers):
            return [ctx.step("charge", lambda: "new", item=x) for x in customers]

        self.assertEqual(bill(FakeContext(steps={"charge(ann)": "old"}), ["bob", "ann"]), ["new", "old"])
        self.assertEqual(run_task(app, bill.spec(["ann"]), FakeContext(steps={"charge(ann)": "old"})), ["old"])
        with self.assertRaisesRegex(overwatch.ReplayError, r"without reaching the stored steps 'charge\(ann\)'"):
            run_task(app, bill.spec(["bob"]), FakeContext(steps={"charge(ann)": "old"}))
        self.assertEqual(FakeContext().step("charge", int, item=1), 0)

    def test_strict_has_no_effect_and_its_opposite_names_the_upgrade_step(self):
        def repeat(ctx):
            return [ctx.step("a", int), ctx.step("a", int)]

        class Idle(overwatch.Handler):
            execute = print

        with mock.patch.dict(os.environ, OVERWATCH_STRICT_STEPS="1", OVERWATCH_COMPAT=""):
            apps = overwatch.App(), overwatch.App(strict=True)
        for app in apps:
            self.assertRaises(overwatch.ReplayError, run_task, app, app.task(strict=True)(repeat).spec())
        step = "run your tests with OVERWATCH_STRICT_STEPS=1, fix the refusals"
        add_handler = functools.partial(app.add_handler, "idle", Idle())
        for create in (overwatch.App, overwatch.Client, overwatch.AsyncClient, FakeContext, app.task, add_handler):
            self.assertRaisesRegex(ValueError, f"strict=False .*{step}", create, strict=False)
        for variable, value in (("OVERWATCH_STRICT_STEPS", "0"), ("OVERWATCH_COMPAT", "0.3")):
            with mock.patch.dict(os.environ, {variable: value}):
                self.assertRaisesRegex(ValueError, f"{variable}={value} .*{step}", overwatch.App)

    def test_sets_keep_their_stored_order_unless_the_task_began_without_it(self):
        app, orders = overwatch.App(), []
        names = [f"user{i}" for i in range(30, 0, -1)]

        @app.task
        def mail(ctx, users: set[str]):
            orders.append([list(users), list(users - {"user7"}), users.copy().pop()])
            ctx.step("first", int)

        run_task(app, overwatch.TaskSpec("mail", {"users": names}))
        self.assertEqual(orders.pop(), [names, [x for x in names if x != "user7"], names[0]])
        old = {"kind": "run", "name": "first", "number": 1, "status": "completed", "result": 0, "note": {"a": 1}}
        task = {"id": "1", "task_type": "mail", "name": "", "subsystem": "", "priority": ""}
        task["payload"] = {"users": names}
        self.assertEqual(replay_task(app, {"task": task, "steps": [old]}), [])
        self.assertEqual(orders.pop()[0], list(set(names)))
