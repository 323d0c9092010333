"""The comparison ignores noise, and still reports what is lost in the same place."""

import contextlib
import io
import itertools
import json
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from findings import FILLED, FOUND, compare, read_intended, report
from operations import await_measurements, send_to_both
from programs import COMMANDS, lines_of

INTENDED = Path(__file__).with_name("intended.txt").read_text()
RELEASES = {line.split()[0] for line in INTENDED.splitlines() if line[:1].isdigit()}
MASKED = [  # operation, variant, the response around a member, and two forms of that member
    ("GET /config", "", '{"restart_settings": {%s}}', '"http.port": "27001"', '"http.port": "27003"'),
    ("PUT /gates/{name}", "#2 valid", '{"reading": {%s}}', '"value": null', '"value": 1.0'),
    ("`gates set c --kind health` (--json)", "", '{"reading": {%s}}', '"value": 100.0', '"value": null'),
    ("POST /monitors/values", "#1 valid", '{"resources": [{"readings": [{%s}]}]}', '"value": 2.5', '"value": 2.4'),
    ("PUT /cluster/nodes/{name}", "#0 valid", '{"nodes": [{%s}]}', '"problem": null', '"problem": "refused"'),
    ("`show $done` (--json)", "", '{"usage": {%s}}', '"peak_memory_bytes": 4096', '"peak_memory_bytes": null'),
    ("PATCH /limits/{name}", '#1 .hold: "1ms" (3)', "{%s}", '"held_until": null', '"held_until": "2031-01-01T10:00Z"'),
]


def fails(operation: str, old: object, new: object, variant: str = "#1 valid") -> bool:
    """Whether the difference fails the comparison in spite of every line of intended.txt."""
    FOUND.clear()
    compare(operation, variant, (200, old), (200, new))
    with contextlib.redirect_stdout(io.StringIO()):
        return report([x for release in RELEASES for x in read_intended(INTENDED, release)]) > 0


class NoiseTest(unittest.TestCase):
    def test_a_lost_heartbeat_shows(self) -> None:
        self.assertTrue(fails("PUT /monitors/{name}", {"heartbeat": {"due_at": None}}, {}))

    def test_a_lost_label_shows(self) -> None:
        old, new = ({"tokens": [{"labels": labels}]} for labels in ({"role": "web"}, {}))
        self.assertTrue(fails("DELETE /join-tokens/{token}", old, new))

    def test_a_masked_value_may_vary_but_not_vanish_or_change_its_type(self) -> None:
        for operation, variant, template, old, new in MASKED:
            with self.subTest(operation):
                before = json.loads(template % old)
                self.assertFalse(fails(operation, before, json.loads(template % new), variant))
                self.assertTrue(fails("GET /other", before, json.loads(template % new), variant))
                for broken in "", old.partition(":")[0] + ": true":
                    self.assertTrue(fails(operation, before, json.loads(template % broken), variant), broken)

    def test_a_long_hold_must_have_its_end(self) -> None:
        old, new = ({"held_until": x} for x in ("2031-01-01T10:00:00Z", None))
        self.assertTrue(fails("POST /tasks/{id}/hold-limit", old, new, '#0 .for: "25h" (3)'))

    def test_a_gate_must_have_its_reading_later(self) -> None:
        old, new = ({"reading": {"value": x}} for x in (100.0, None))
        self.assertIn("gates show c", COMMANDS)
        self.assertTrue(fails("`gates show c` (--json)", old, new, ""))

    def test_an_unmeasured_peak_is_masked_but_no_other_null(self) -> None:
        for line in '"peak_memory_bytes": %s,', '{"peak_memory_bytes":%s,"read_bytes":0}':
            self.assertEqual(lines_of(line % "null"), lines_of(line % 4096))
        self.assertNotEqual(lines_of('"read_bytes": null,'), lines_of('"read_bytes": 4096,'))


class IntendedTest(unittest.TestCase):
    def test_a_pattern_sees_the_end_of_a_long_value(self) -> None:
        worker = f"a:0123456789abcdef~{'n' * 700}~host~k-15000"
        self.assertFalse(fails("POST /workers", {"id": "a:1k-15000r"}, {"id": worker + "r"}))
        self.assertTrue(fails("POST /workers", {"id": "a:1k-15000r"}, {"id": worker + "?"}))


class ShapeTest(unittest.TestCase):
    def problems(self, *pairs: tuple[object, object]) -> int:
        """Compares one response by shape for each pair of an old and a new value."""
        FOUND.clear()
        FILLED.clear()
        for pair in pairs:
            compare("GET /alerts", "", *((200, {"alerts": [{"by": x}]}) for x in pair), only_shape=True)
        with contextlib.redirect_stdout(io.StringIO()):
            return report([])

    def test_a_field_that_is_always_null_now_shows(self) -> None:
        self.assertEqual(self.problems(("ann", None), (None, None)), 1)

    def test_a_field_that_is_null_at_times_is_noise(self) -> None:
        self.assertEqual(self.problems(("ann", None), ("ann", "bob")), 0)
        self.assertEqual(self.problems((None, "bob"), ("ann", None)), 0)

    def test_another_type_shows(self) -> None:
        self.assertEqual(self.problems(("ann", 1)), 1)


def mock_node(*replies: object) -> SimpleNamespace:
    """It answers with the replies in turn, and then repeats the last one."""
    answers = ((200, x) for x in itertools.chain(replies, itertools.repeat(replies[-1])))
    return SimpleNamespace(dir="", ask=mock.Mock(side_effect=answers))


class SettlingTest(unittest.TestCase):
    def findings(self, *new_replies: object) -> list[tuple[str, str]]:
        """Reads a saved monitor from two mock nodes. The new one repeats its last reply."""
        FOUND.clear()
        nodes = mock_node({"heartbeat": {}}), mock_node(*new_replies)
        with mock.patch("operations.time", monotonic=itertools.count().__next__):
            send_to_both(nodes, "PUT", "valid", ("GET", "/monitors/m", None), then_delete="/monitors/m")
        return list(FOUND)

    def test_a_late_field_is_awaited(self) -> None:
        self.assertEqual(self.findings({}, {}, {"heartbeat": {}}), [])

    def test_a_field_that_never_comes_shows(self) -> None:
        self.assertEqual(self.findings({}), [("BREAK?", "PUT: reply.heartbeat")])

    def problems_after_waiting(self, *new_uptimes: object) -> int:
        """Compares a measured value by shape. The new node repeats its last value."""
        FOUND.clear()
        FILLED.clear()
        nodes = mock_node({"uptime": 100.0}), mock_node(*({"uptime": x} for x in new_uptimes))
        send_to_both(nodes, "GET /summary", "valid", ("GET", "/summary", None), only_shape=True)
        with mock.patch("operations.time", monotonic=itertools.count().__next__):
            await_measurements(nodes, "GET /summary", "/summary")
        with contextlib.redirect_stdout(io.StringIO()):
            return report([])

    def test_a_late_measurement_is_awaited(self) -> None:
        self.assertEqual(self.problems_after_waiting(None, None, None, 100.0), 0)

    def test_a_measurement_that_never_comes_shows(self) -> None:
        self.assertEqual(self.problems_after_waiting(None), 1)


if __name__ == "__main__":
    unittest.main()
