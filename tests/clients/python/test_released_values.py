"""Values that version 0.3.0 carried, and that a program which does not opt in must still get."""

from __future__ import annotations

from collections import OrderedDict
from http import HTTPStatus
from pathlib import Path
from unittest import mock

from support import TestCase, overwatch

from overwatch import _values
from overwatch._lenient.rules import readable_parts
from overwatch._step_errors import error_details


class Detail(str):
    pass


class ReleasedValuesTest(TestCase):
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
