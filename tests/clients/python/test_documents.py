"""A plain JSON document is serialized once and parsed once in each direction."""

import json
from collections import Counter
from unittest import mock

from support import WAIT, NodeTestCase, Proxy, overwatch

DOCUMENT = {"rows": [{"id": 2**63 + i, "text": "Grüße\n\u2028", "share": i / 7} for i in range(400)]}


class DocumentTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.echo = self.app.task("echo")(lambda ctx, document: document)

    def test_this_process_serializes_the_payload_and_the_result_once(self):
        passes, encode, decode = Counter(), json.JSONEncoder.encode, json.JSONDecoder.decode

        def counting_encode(encoder, value):
            text = encode(encoder, value)
            passes["serialize"] += '"rows":[' in text
            return text

        def counting_decode(decoder, text):
            passes["parse"] += '"rows":[' in text
            return decode(decoder, text)

        self.start_worker(self.app)
        self.enter(mock.patch.object(json.JSONEncoder, "encode", counting_encode))
        self.enter(mock.patch.object(json.JSONDecoder, "decode", counting_decode))
        self.assertEqual(self.echo.submit(DOCUMENT).result(WAIT), DOCUMENT)
        self.assertEqual(passes, {"serialize": 2, "parse": 1})  # the supervisor parses the payload

    def test_a_batch_has_one_minimal_task_per_line(self):
        self.client.declare_task_type("lines")
        proxy = self.enter(Proxy(self.node.url))
        overwatch.Client(proxy.url, timeout=WAIT).submit_many([overwatch.TaskSpec("lines", DOCUMENT)] * 2)
        lines = proxy.bodies[-1].decode().split("\n")
        minimal = [json.dumps(json.loads(x), ensure_ascii=False, separators=(",", ":")) for x in lines]
        self.assertEqual((len(lines), lines), (2, minimal))

    def test_a_spec_is_a_copy_whose_payload_can_be_changed(self):
        document = {"sizes": (1, 2)}
        kept, changed = self.echo.spec(document), self.echo.spec(document)
        document["sizes"] = None
        changed.payload["document"]["sizes"].append(3)
        payloads = [x.info()["payload"] for x in self.app.client.submit_many([kept, changed])]
        self.assertEqual(payloads, [{"document": {"sizes": [1, 2]}}, {"document": {"sizes": [1, 2, 3]}}])

    def test_lossy_values_are_refused_in_payloads_and_results(self):
        keys = [1, -1, 1.5, 1e-9, 1e22, True, False, None]
        lossy = [{key: "a", json.dumps(key): "b"} for key in keys] + [float("nan"), "\ud800", {1}]
        returns = self.app.task("returns")(lambda ctx, index: [lossy[index]])
        for index, value in enumerate(lossy):
            with self.subTest(ascii(value)):
                self.assertRaises(overwatch.ConversionError, self.echo.spec, [value])
                with self.assertRaises(overwatch.NonRetryableError):
                    overwatch.testing.run_task(self.app, returns.spec(index))
