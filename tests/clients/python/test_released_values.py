"""Values that version 0.3.0 carried, and that a program which does not opt in must still get."""

from __future__ import annotations

from collections import OrderedDict
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from unittest import mock

from support import WAIT, NodeTestCase, TestCase, eventually, fail, overwatch

from overwatch import _values
from overwatch._lenient.rules import readable_parts
from overwatch._step_errors import error_details
from overwatch.testing import FakeContext, run_task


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


class ReleasedValuesTest(TestCase):
    def test_a_path_annotation_converts_only_for_a_strict_task(self):
        def locate(ctx, path: Path, others: list[Path] | None = None) -> Path:
            arrived.extend([path, *others, ctx.step("find", lambda: path, type=Path)])
            return path

        for strict, path in ((False, "a/b"), (True, Path("a/b"))):
            app, arrived = overwatch.App(), []
            task = app.task(strict=strict)(locate)
            self.assertEqual((run_task(app, task.spec(path, [path])), arrived[:3]), (path, [path] * 3))
        with self.assertRaisesRegex(overwatch.ConversionError, "would arrive as str; .*strict=True"):
            overwatch.App().task(locate).spec(Path("a/b"))

    def test_a_path_in_a_dataclass_converts_for_every_task(self):
        app = overwatch.App()

        @app.task
        def name(ctx, upload: Upload):
            return upload.path.name

        self.assertEqual(run_task(app, name.spec(Upload(Path("a/b")))), "b")

    def test_only_a_strict_task_refuses_a_signal_that_is_the_exact_form_of_no_class(self):
        def decide(strict):
            ctx = FakeContext(signals={"decision": {"by": "ann"}}, strict=strict)
            return ctx.wait_for_signal("decision", type=Approved | Rejected)

        self.assertEqual(decide(False), Approved("ann"))
        with self.assertRaisesRegex(overwatch.ReplayError, "fits Approved and Rejected"):
            decide(True)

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


class ReleasedReplayTest(NodeTestCase):
    def finish_after_replay(self, handle):
        eventually(lambda: "end" in str(handle.info()["waits_for"]))
        handle.signal("end")
        return handle.result(WAIT)

    def test_an_ambiguous_signal_is_replayed_as_the_handler_first_got_it(self):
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

        lenient, strict = self.app.task("lenient")(read), self.app.task("strict", strict=True)(read)
        self.start_worker(self.app)
        self.assertEqual(self.finish_after_replay(lenient.submit()), ["reset", False])
        with self.assertRaisesRegex(overwatch.TaskFailedError, "without its attribute 'args'"):
            self.finish_after_replay(strict.submit())
