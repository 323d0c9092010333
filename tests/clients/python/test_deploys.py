"""A bad deploy repeats no effect and undoes nothing. Each fix follows the error literally."""

from collections.abc import Callable
from typing import Any, Literal

from support import WAIT, NodeTestCase, TestCase, eventually, overwatch

from overwatch.testing import FakeContext, run_task  # isort: skip

Handler = Callable[[Any], object]


def go(ctx: Any) -> object:
    return ctx.wait_for_signal("go")


def in_turn(*parts: Handler) -> Handler:
    return lambda ctx: [part(ctx) for part in parts] and None


class OrderTestCase(NodeTestCase):
    """One task, whose handler a test replaces."""

    def setUp(self) -> None:
        super().setUp()
        self.effects: list[str] = []
        self.handler: Handler = print
        self.name = self._testMethodName[5:50]
        self.voucher = self.app.task(f"{self.name}.voucher")(lambda ctx, **payload: None)
        self.task = self.app.task(self.name, retry={"base": 0}, **self.definition())(lambda ctx: self.handler(ctx))
        self.start_worker(self.app)

    def definition(self) -> dict[str, Any]:
        return {}

    def effect(self, text: str) -> Callable[[], str]:
        return lambda: self.effects.append(text) or text

    def step(self, name: str, **options: Any) -> Handler:
        return lambda ctx: ctx.step(name, self.effect(name), **options)

    def submit(self, handler: Handler, **options: Any) -> None:
        self.handler = handler
        self.handle = self.task.options(**options).submit()

    def begin(self, handler: Handler, **options: Any) -> None:
        """Runs the handler until it waits for the signal `go`."""
        self.submit(handler, **options)
        eventually(lambda: self.handle.info()["waits_for"] == "signal:go")

    def wake(self, handler: Handler) -> None:
        self.handler = handler
        self.handle.signal("go")

    def retry(self, handler: Handler, force: bool = False) -> None:
        self.handler = handler
        self.handle = self.handle.retry(force=force)

    def assert_held(self, message: str) -> None:
        self.assertRaisesRegex(overwatch.TaskHeldError, message, self.handle.result, WAIT)

    def assert_completes(self, *effects: str) -> None:
        self.handle.result(WAIT)
        self.assertEqual(self.effects, list(effects))


class SignalTypeTest(OrderTestCase):
    def count(self, annotation: Any) -> Handler:
        return lambda ctx: ctx.step("pack", self.effect(repr(ctx.wait_for_signal("count", type=annotation))))

    def test_a_string_for_an_integer_is_set_aside_by_force(self) -> None:
        self.submit(self.count(int))
        for data in "three", 3:
            self.handle.signal("count", data)
        self.assert_held("expected int, not 'three'.*with `force`")
        self.retry(self.handler, force=True)
        self.assert_completes("3")

    def test_a_signal_that_an_earlier_attempt_has_accepted_stays_so(self) -> None:
        self.submit(in_turn(self.count(Any), go))
        self.handle.signal("count", "three")
        eventually(lambda: self.handle.info()["waits_for"] == "signal:go")
        self.wake(in_turn(self.count(int), go))
        self.assert_completes("'three'")

    def test_a_wait_that_a_deploy_adds_is_checked(self) -> None:
        self.begin(in_turn(lambda ctx: ctx.sleep("nap", 0), go))
        self.handle.signal("count", "three")
        self.wake(in_turn(self.count(int), lambda ctx: ctx.sleep("nap", 0), go))
        self.assert_held("The signal stays queued")


class TestRunnerTest(TestCase):
    def run_handler(self, handler: Handler, **context: Any) -> Any:
        app = overwatch.App()
        return run_task(app, app.task("test")(lambda ctx: handler(ctx)).spec(), FakeContext(**context))

    def test_the_plain_types_of_signals(self) -> None:
        cases: list[tuple[Any, list[Any], list[Any]]] = [
            (int, [3], ["3", 3.5, True, None]),
            (float, [3, 3.5], ["3.5", False]),
            (bool, [False], [0, "no"]),
            (str | None, ["a", None], [1]),
            (list[int], [[], [1]], [1, ["1"], {}]),
            (dict[str, Any], [{"a": None}], [[]]),
            (Literal["yes", "no"], ["no"], ["maybe"]),
        ]
        for annotation, fitting, others in cases:
            waits: list[Handler] = [
                lambda ctx, x=annotation: ctx.wait_for_signal("data", type=x),
                lambda ctx, x=annotation: ctx.wait_for_first("first", signals={"data": x}).value,
            ]
            for wait in waits:
                with self.subTest(annotation):
                    self.assertEqual([self.run_handler(wait, signals={"data": x}) for x in fitting], fitting)
                    for data in others:
                        self.assertRaises(overwatch.ReplayError, self.run_handler, wait, signals={"data": data})
