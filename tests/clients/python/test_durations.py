"""The durations of `duration_cases.json`, which the node, the TypeScript library and the web UI share."""

import json
from pathlib import Path

from support import NodeTestCase, TestCase, overwatch

from overwatch._duration import parse_duration  # isort: skip
from overwatch.testing import record_submits, run_task  # isort: skip

CASES = json.loads((Path(__file__).parents[1] / "duration_cases.json").read_text())


class DurationsTest(TestCase):
    def setUp(self) -> None:
        self.app = overwatch.App(self.dead_url())

    def test_the_library_reads_the_shared_cases(self) -> None:
        for case in CASES["valid"]:
            self.assertAlmostEqual(parse_duration(case["text"]), case["ms"] / 1000, msg=case)
        for text in CASES["invalid"]:
            self.assertIsNone(parse_duration(text), text)

    def test_a_submit_has_a_spelling_that_every_node_reads(self) -> None:
        for case in [*CASES["valid"], *({"text": x} for x in CASES["invalid"])]:
            text, sent = case["text"], case.get("sent", case["text"])
            with record_submits(self.app) as submits:
                options = {"timeout": text, "retry": {"base": text}, "deadline": f"+{text}"}
                self.app.client.submit("mail", context={"timeout": text}, **options)
            [x] = submits
            self.assertEqual((x["timeout"], x["retry"]["base"], x["deadline"]), (sent, sent, f"+{sent}"))
            self.assertEqual(x["context"], {"timeout": text})

    def test_a_simulated_sleep_takes_its_duration(self) -> None:
        @self.app.task()
        def nap(ctx: overwatch.Context, duration: str) -> float:
            before = ctx.now("before")
            ctx.sleep("nap", duration)
            return float((ctx.now("after") - before).total_seconds())

        for text in ("PT1H", "60 min", "3600"):
            self.assertGreaterEqual(run_task(self.app, nap.spec(text)), 3600)
        self.assertRaisesRegex(Exception, "'1 month' is not a duration", run_task, self.app, nap.spec("1 month"))


class StoredDurationsTest(NodeTestCase):
    def test_a_monitor_stores_a_spelling_that_every_node_reads(self) -> None:
        body = {"kind": "heartbeat", "interval": "1 d", "options": {"grace": "1 h 30 min", "max-runtime": "+2h"}}
        monitor = self.client.request("PUT", "/monitors/nightly", body)
        self.assertEqual(monitor["interval"], 86400)
        self.assertEqual((monitor["options"]["grace"], monitor["options"]["max-runtime"]), ("1h30min", "2h"))
