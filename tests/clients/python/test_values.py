"""Arguments and results that are converted by the handler's annotations."""

from __future__ import annotations

import copy
import enum
import json
import pickle
import uuid
from collections import ChainMap, Counter, OrderedDict, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from fractions import Fraction
from typing import Annotated, Any, Generic, Literal, NamedTuple, NewType, TypedDict, TypeVar
from zoneinfo import ZoneInfo

from support import WAIT, NodeTestCase, TestCase, overwatch

from overwatch.testing import FakeContext, run_task

T = TypeVar("T")
ID = uuid.UUID("01a20429-b4f1-7000-8000-0cf1c204a564")
NOON = datetime(2030, 6, 1, 12, tzinfo=timezone.utc)
OrderId = NewType("OrderId", uuid.UUID)


class Color(enum.Enum):
    RED = "red"
    GREY = (1, 1, 1)


class Size(enum.IntEnum):
    SMALL = 1


@dataclass(frozen=True)
class Line:
    price: Decimal
    count: int = 1


@dataclass(frozen=True)
class Refund:
    price: Decimal
    count: int = 1


@dataclass(frozen=True)
class GiftLine(Line):
    note: str = ""


@dataclass
class Order:
    id: uuid.UUID
    lines: list[Line]
    replaces: Order | None = None
    seen: set[Color] = field(default_factory=set, init=False)


@dataclass
class Page(Generic[T]):
    items: list[T]


@dataclass
class Cents:
    amount: int

    def __post_init__(self):
        self.amount *= 100


class Stamp(NamedTuple):
    at: datetime
    by: str


class Row(TypedDict):
    id: uuid.UUID


class ByNumber(dict[int, T]):
    pass


class Prices(ByNumber[Decimal]):
    pass


class Sku(str):
    pass


@dataclass
class Stock:
    counts: dict[Sku, int]


def echo_task(annotation):
    """Returns an app, its task with one argument of this type, and the list of the values that arrive."""
    app, arrived = overwatch.App(), []

    def echo(ctx, value):
        arrived.append(value)

    echo.__annotations__["value"] = annotation
    return app, app.task(echo), arrived


class ConversionCase(TestCase):
    def check(self, annotation, sent, wire, expected=...):
        app, task, arrived = echo_task(annotation)
        spec = task.spec(sent)
        self.assertEqual(json.loads(json.dumps(spec.payload)), {"value": wire})
        run_task(app, spec)
        expected = sent if expected is ... else expected
        self.assertEqual(arrived, [expected])
        self.assertIs(type(arrived[0]), type(expected))

    def refuse(self, annotation, sent, message):
        with self.assertRaisesRegex(overwatch.ConversionError, f"argument 'value'.*{message}"):
            echo_task(annotation)[1].spec(sent)


class ConversionTest(ConversionCase):
    def test_a_subclass_of_str_that_the_worker_would_refuse_is_refused_at_the_submit(self):
        self.refuse(Stock, Stock({Sku("a"): 1}), "at counts.a is invalid: expected Sku")

    def test_values_travel_as_plain_json_and_arrive_in_their_types(self):
        order = Order(ID, [Line(Decimal("1.10"))])
        order.seen.add(Color.RED)
        lines = [{"price": "1.10", "count": 1}]
        for case in [
            (uuid.UUID, ID, str(ID)),
            (Annotated[OrderId, "the order"], ID, str(ID)),
            (Decimal, Decimal("12345678901234567890.10"), "12345678901234567890.10"),
            (datetime, NOON, "2030-06-01T12:00:00+00:00"),
            (datetime, datetime(2030, 6, 1, 0, 0, 0, 5), "2030-06-01T00:00:00.000005"),
            (datetime | date, date(2030, 6, 1), "2030-06-01"),
            (time, time(10, 30), "10:30:00"),
            (timedelta, timedelta(minutes=1, microseconds=1), 60.000001),
            (bytes, b"\xff\x00", "/wA="),
            (Color, Color.GREY, [1, 1, 1]),
            (Literal[Color.RED], Color.RED, "red"),
            (dict[Size, frozenset[int]], {Size.SMALL: frozenset({2, 1})}, {"1": [1, 2]}),
            (Mapping[uuid.UUID, Sequence[Decimal | None]], {ID: [Decimal(1), None]}, {str(ID): ["1", None]}),
            (dict[int, tuple[str, ...]], {1: ("a", "b")}, {"1": ["a", "b"]}),
            (Stamp, Stamp(NOON, "me"), [NOON.isoformat(), "me"]),
            (Row, {"id": ID}, {"id": str(ID)}),
            (Page[uuid.UUID], Page([ID]), {"items": [str(ID)]}),
            (Order | Line, Line(Decimal(2)), {"price": "2", "count": 1}),
            (Order, order, {"id": str(ID), "lines": lines, "replaces": None, "seen": ["red"]}),
        ]:
            with self.subTest(case[0]):
                self.check(*case)

    def test_every_annotated_mapping_keeps_the_type_of_its_keys(self):
        mappings = [Counter[int], OrderedDict[int, int], defaultdict[int, int], ChainMap[int, int], ByNumber]
        for annotation in [*mappings, ByNumber[int], Counter[int] | None]:
            with self.subTest(annotation):
                self.check(annotation, Counter({7: 2}), {"7": 2}, {7: 2})
        self.check(Counter[uuid.UUID], Counter([ID]), {str(ID): 1}, {ID: 1})
        self.check(Prices, Prices({7: Decimal(2)}), {"7": "2"}, {7: Decimal(2)})
        self.check(Counter, Counter([7]), {"7": 1}, {"7": 1})

    def test_a_set_keeps_its_order_in_copies_and_is_plain_in_a_pickle(self):
        names = list("abcdefghij")
        for cls in (set, frozenset):
            app, task, arrived = echo_task(cls[str])
            run_task(app, task.spec(cls(names)))
            [value] = arrived
            self.assertEqual([list(x) for x in (value, copy.copy(value), copy.deepcopy(value))], [names] * 3)
            self.assertEqual((type(loaded := pickle.loads(pickle.dumps(value))), loaded), (cls, cls(names)))

    def test_a_path_is_converted(self):
        self.check(list[Path], [Path("a/b")], ["a/b"])

    def test_a_repeated_hour_keeps_its_instant(self):
        second = datetime(2030, 10, 27, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin"))
        self.check(datetime, second, "2030-10-27T02:30:00+01:00", second.astimezone(timezone.utc))

    def test_the_json_form_stands_in_for_a_value(self):
        self.check(uuid.UUID, str(ID), str(ID), ID)
        self.check(datetime, "2030-06-01T12:00:00.000Z", "2030-06-01T12:00:00.000Z", NOON)
        self.check(Line, {"price": 19.9}, {"price": 19.9}, Line(Decimal("19.9")))

    def test_json_values_are_not_checked_against_annotations_of_json_types(self):
        for annotation, value in [(int, "5"), (float, 1), (str, None), (list[int], {"a": 1}), (int | str, [1])]:
            self.check(annotation, value, value)
        self.check(str | Decimal, "12", "12")
        self.check(Any, {1: (Size.SMALL,)}, {"1": [1]}, {"1": [1]})
        self.check("any words", [1], [1])
        with self.assertLogs("overwatch.client") as logs:
            self.check("Missing", [1], [1])
        self.assertIn("'Missing' is not defined", logs.output[0])

    def test_invalid_values_are_refused_with_their_field(self):
        for case in [
            (uuid.UUID, "seven", "expected a UUID, not 'seven'"),
            (uuid.UUID, None, "expected a UUID"),
            (list[uuid.UUID], str(ID), "expected list"),
            (Color, "blue", '"red"'),
            (Decimal, 0.1 + 0.2, "expected a Decimal"),
            (bytes, "abcd", "expected bytes"),
            (Order, Order(ID, [Line(Decimal(1), "2")]), r"at lines\[0\].count .*expected int"),
            (Order, {"id": ID}, "at lines is missing"),
            (Line, {"price": 1, "cuont": 2}, "at cuont is not a field"),
            (tuple[uuid.UUID, int], (ID,), "expected tuple"),
            (Any, {"a": [float("nan")]}, r"at a\[0\] is not JSON"),
            (Any, Fraction, "register_codec"),
        ]:
            with self.subTest(case[2]):
                self.refuse(*case)

    def test_values_that_would_change_are_refused(self):
        loop = []
        loop.append(loop)
        for case in [
            (Any, ID, "UUID would arrive as str"),
            (dict, {"total": Decimal(1)}, "at total .*Decimal would arrive as str"),
            (dict, {ID: 1}, "UUID would arrive as str"),
            (Any, {1, 2}, "set would arrive as list"),
            (Any, {1: "a", "1": "b"}, "two of its keys"),
            (Any, loop, "contains itself"),
            (date, NOON, "expected a date"),
            (datetime, date(2030, 6, 1), "date would arrive as datetime"),
            (Line, GiftLine(Decimal(1)), "at note"),
            (Line | Refund, Refund(Decimal(1)), "Refund would arrive as Line"),
            (Cents, Cents(1), "at amount would change from 100 to 10000"),
            (timedelta, timedelta(days=999_999, microseconds=1), "would change"),
        ]:
            with self.subTest(case[2]):
                self.refuse(*case)

    def test_a_codec_adds_a_type(self):
        self.refuse(Fraction, Fraction(1, 3), "register_codec")
        overwatch.register_codec(Fraction, lambda x: [x.numerator, x.denominator], lambda x: Fraction(*x))
        self.check(Page[Fraction], Page([Fraction(1, 3)]), {"items": [[1, 3]]})
        self.refuse(Fraction, [1, 0], "not a valid Fraction: ZeroDivisionError")

    def test_optional_and_keyword_arguments(self):
        app = overwatch.App()

        @app.task
        def total(ctx, order: uuid.UUID = None, **prices: Decimal):
            return [order, str(sum(prices.values()))]

        self.assertEqual(run_task(app, total.spec(None, a=Decimal("0.1"), b="0.2")), [None, "0.3"])


def quote() -> Decimal:
    return Decimal("1.10")


def add_checkout(app, seen):
    """Registers a handler with a typed step, signal and child. `seen` gets their values in every attempt."""

    @app.task
    async def make_line(ctx, price: Decimal) -> Line:
        return Line(price)

    @app.task
    def checkout(ctx, fail: bool = False) -> Order:
        order_id = ctx.step("id", uuid.uuid4)
        price = ctx.step("price", quote, undo=lambda price: seen.append(("undo", price)))
        day = ctx.step("day", lambda: NOON.date(), type=date)
        seen.append((price, day))
        refund = ctx.wait_for_signal("refund", type=Refund)
        if fail:
            raise overwatch.NonRetryableError("sold out")
        lines = [ctx.call("first", make_line.spec(price)), *ctx.map("more", [make_line.spec(refund.price)])]
        return Order(order_id, [*lines, ctx.wait_for_child(ctx.submit("last", make_line.spec(Decimal(3))))])

    return checkout


class WithoutNodeTest(TestCase):
    def test_run_task_converts_like_a_worker(self):
        app = overwatch.App()
        ctx = FakeContext(steps={"id": ID}, signals={"refund": Refund(Decimal(2))})
        order = run_task(app, add_checkout(app, []).spec(), ctx)
        self.assertEqual(order, Order(ID, [Line(Decimal(x)) for x in ("1.10", 2, 3)]))

    def test_a_result_or_step_value_that_would_change_fails_the_task(self):
        app = overwatch.App()

        @app.task
        def wrong(ctx) -> Line:
            return {"price": "cheap"}

        for task, message in [
            (wrong, "the result at price .*Decimal"),
            (app.task("untyped")(lambda ctx: {"id": ID}), "the result at id .*UUID would arrive as str"),
            (app.task("step")(lambda ctx: ctx.step("a", lambda: Decimal(1))), "step 'a' .*`type=`"),
        ]:
            with self.subTest(message), self.assertRaisesRegex(overwatch.NonRetryableError, message):
                run_task(app, task.spec())


class NodeTest(NodeTestCase):
    def test_results_steps_signals_and_children_keep_their_types_in_replays_and_undos(self):
        seen = []
        checkout = add_checkout(self.app, seen)
        self.start_worker(self.app)
        handle, failing = self.app.client.submit_many([checkout.spec(), checkout.spec(fail=True)])
        for each in (handle, failing):
            each.signal("refund", Refund(Decimal(2)))
        order = handle.result(WAIT)
        self.assertIsInstance(order.id, uuid.UUID)
        self.assertEqual(order.lines, [Line(Decimal(x)) for x in ("1.10", 2, 3)])
        self.assertEqual(self.client.handle(handle.id).result()["lines"][0], {"price": "1.10", "count": 1})
        self.assertEqual([x["result"] for x in handle.steps() if x["name"] == "price"], ["1.10"])
        self.assertEqual(failing.wait_for_rollback(WAIT), "done")
        self.assertEqual(set(seen), {(quote(), NOON.date()), ("undo", quote())})
        self.assertEqual(handle.retry().result(WAIT).lines, order.lines)

    def test_workflow_handles_and_handler_objects_convert_results(self):
        class Quoter(overwatch.Handler):
            def execute(self, ctx) -> Decimal:
                return quote()

        @self.app.task
        def now(ctx) -> datetime:
            return NOON

        self.app.add_handler("quote", Quoter())
        self.start_worker(self.app)
        tasks = self.app.client.submit_workflow("both", {"a": now.spec(), "b": overwatch.TaskSpec("quote")}).tasks
        self.assertEqual([tasks[name].result(WAIT) for name in "ab"], [NOON, "1.10"])

    def test_an_invalid_payload_from_another_client_fails_at_once(self):
        @self.app.task
        def count(ctx, order: Order) -> int:
            return len(order.lines)

        self.start_worker(self.app)
        self.assertEqual(self.client.submit("count", {"order": Order(ID, [])}).result(WAIT), 0)
        handle = self.client.submit("count", {"order": {"id": "7", "lines": []}}, max_attempts=5)
        with self.assertRaisesRegex(overwatch.TaskFailedError, "argument 'order' at id .*UUID"):
            handle.result(WAIT)

    def test_enums_name_task_types_and_priorities(self):
        @self.app.task(overwatch.TaskType.CUSTOM, priority=overwatch.TaskPriority.HIGH, unique_key="one")
        def custom(ctx):
            return [ctx.task_type == overwatch.TaskType.CUSTOM, ctx.priority]

        self.start_worker(self.app)
        handle = custom.submit()
        self.assertEqual(handle.result(WAIT), [True, "high"])
        self.assertEqual(handle.info()["unique_key"], "custom:one")
        found = self.client.list_tasks(task_type=overwatch.TaskType.CUSTOM, priority=overwatch.TaskPriority(1))
        self.assertEqual([x["id"] for x in found], [handle.id])
        for task_type in overwatch.TaskType:
            self.assertEqual(self.client.submit(task_type, scheduled_at="+1d").info()["task_type"], task_type)
