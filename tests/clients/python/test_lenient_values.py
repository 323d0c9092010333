"""The values and errors that a stored lenient task gets."""

from __future__ import annotations

import enum
from collections import OrderedDict
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from unittest import mock

from stored_tasks import write_first_attempt
from support import WAIT, NodeTestCase, TestCase, eventually, fail, overwatch

from overwatch import _values
from overwatch._lenient.rules import readable_parts
from overwatch._step_errors import error_details
from overwatch.testing import FakeContext, run_task


class Plan(str, enum.Enum):
    PRO = "pro"


class Detail(str):
    pass


@dataclass
class Approved:
    by: str
    note: str = ""


@dataclass
class Rejected:
    by: str
    note: str = ""


@dataclass
class Upload:
    path: Path


class ValuesTest(TestCase):
    def test_a_path_in_a_dataclass_converts_for_every_task(self):
        app = overwatch.App()

        @app.task
        def name(ctx, upload: Upload):
            return upload.path.name

        self.assertEqual(run_task(app, name.spec(Upload(Path("a/b")))), "b")

    def test_only_a_strict_task_refuses_a_signal_that_is_the_exact_form_of_no_class(self):
        def decide():
            ctx = FakeContext(signals={"decision": {"by": "ann"}})
            return ctx.wait_for_signal("decision", type=Approved | Rejected)

        self.assertRaisesRegex(overwatch.ReplayError, "fits Approved and Rejected", decide)
        self.make_lenient("test")
        self.assertEqual(decide(), Approved("ann"))

    def test_a_codec_for_paths_encodes_and_decodes(self):
        with mock.patch.dict(_values._codecs):
            overwatch.register_codec(Path, lambda x: {"path": str(x)}, lambda x: Path(x["path"]))
            self.assertEqual(_values.to_json_as(Path("/a"), Path, "the argument"), {"path": "/a"})

    def test_only_a_lenient_task_keeps_attributes_that_equal_their_json(self):
        error = ValueError("refused")
        error.detail = OrderedDict(text=Detail("declined"), status=HTTPStatus.CONFLICT)
        error.pair = (1, 2)
        details = error_details(error, readable_parts)
        self.assertEqual(details["attributes"].get("detail"), {"text": "declined", "status": 409})
        self.assertEqual(details["lost"], ["pair"])
        self.assertEqual(error_details(error)["lost"], ["detail", "pair"])


class ReplayTest(NodeTestCase):
    def finish_after_replay(self, handle):
        eventually(lambda: "end" in str(handle.info()["waits_for"]))
        handle.signal("end")
        return handle.result(WAIT)

    def test_an_ambiguous_signal_is_replayed_as_the_handler_first_got_it(self):
        self.make_lenient("decide")

        @self.app.task
        def decide(ctx, first_accepts):
            # Without the second class, the first attempt stores what version 0.3.0 stored.
            annotation = Approved if first_accepts and not accepted else Approved | Rejected
            try:
                accepted.append(ctx.wait_for_signal("decision", type=annotation))
                outcome = type(accepted[-1]).__name__
            except overwatch.NonRetryableError as error:
                outcome = str(error)
            ctx.wait_for_signal("end")
            return outcome

        self.start_worker(self.app)
        for first_accepts, expected in ((True, "^Approved$"), (False, "fits Approved and Rejected")):
            accepted = []
            handle = decide.submit(first_accepts)
            handle.signal("decision", Approved("ann"))
            self.assertRegex(self.finish_after_replay(handle), expected)

    def test_a_lenient_replay_has_the_message_in_place_of_lost_arguments(self):
        def read(ctx):
            cause = ConnectionError(OSError("reset"))
            cause._request = object()
            try:
                ctx.step("fetch", lambda: fail(cause))
            except ConnectionError as error:
                ctx.wait_for_signal("end")
                return [str(error.args[0]), hasattr(error, "_request")]

        self.make_lenient("lenient")
        lenient, strict = self.app.task("lenient")(read), self.app.task("strict")(read)
        self.start_worker(self.app)
        self.assertEqual(self.finish_after_replay(lenient.submit()), ["reset", False])
        with self.assertRaisesRegex(overwatch.TaskFailedError, "without its attribute 'args'"):
            self.finish_after_replay(strict.submit())

    def test_a_task_keeps_the_arguments_with_which_its_steps_were_named(self):
        effects = []

        def subscribe(ctx, plan: Plan):
            name = f"charge-{plan!s}"
            ctx.step(name, lambda: effects.append(name), undo=lambda: effects.append(f"undo {name}"))
            ctx.wait_for_signal("go")
            ctx.sleep("pause", 0.05)
            return type(plan).__name__

        def begun_with(task_type, step):
            """Stores what version 0.2.0 or 0.3.0 stored."""
            handle = self.app.task(task_type)(subscribe).submit(Plan.PRO)
            write_first_attempt(self.client, task_type, [[{"kind": "run", "name": step, "undo": "undo"}]])
            return handle

        plain, converted, cancelled = map(begun_with, "abc", ["charge-pro", "charge-Plan.PRO", "charge-pro"])
        cancelled.cancel()
        self.start_worker(self.app)
        plain.signal("go"), converted.signal("go")
        self.assertEqual([plain.result(WAIT), converted.result(WAIT)], ["str", "Plan"])
        self.assertEqual((cancelled.wait_for_rollback(WAIT), effects), ("done", ["undo charge-pro"]))
