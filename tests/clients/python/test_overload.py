"""A client's dealings with an overloaded node, and with one that takes names literally. The proxy plays the node."""

import json
import time
from urllib.parse import parse_qsl, urlsplit

from support import Proxy, TestCase, overwatch

TIMEOUT = 5
OVERLOADED = {"error": {"code": "overloaded", "message": "try again"}}


class OverloadTest(TestCase):
    def client_of(self, respond):
        """`respond` gets the query as pairs, and the body."""

        def fault(_method, path, body):
            return {"partitions": [{}]} if path == "/cluster" else respond(parse_qsl(urlsplit(path).query), body)

        return overwatch.Client(self.enter(Proxy(self.dead_url(), fault)).url, timeout=TIMEOUT)

    def import_through(self, refuse):
        """Returns the number of refusals, which begin with the second batch and outlast the timeout."""
        stored, refused_at = [], []

        def respond(_query, body):
            tasks = [json.loads(line) for line in body.splitlines()]
            if stored and (not refused_at or time.monotonic() - refused_at[0] < TIMEOUT + 1):
                refused_at.append(time.monotonic())
                return refuse(tasks)
            stored.extend(x["payload"]["index"] for x in tasks)
            return {"tasks": [{"id": x["id"]} for x in tasks]}

        self.client_of(respond).submit_many(overwatch.TaskSpec("job", {"index": x}) for x in range(2010))
        self.assertEqual(stored, list(range(2010)))
        return len(refused_at)

    def test_an_import_outlasts_its_timeout_while_batches_are_refused(self):
        self.assertLessEqual(self.import_through(lambda _: 429), TIMEOUT + 2)

    def test_an_import_outlasts_its_timeout_while_their_entries_are_refused(self):
        self.import_through(lambda tasks: {"tasks": [OVERLOADED] * len(tasks)})

    def test_a_single_submit_fails_after_its_timeout(self):
        tries = []
        with self.assertRaises(overwatch.UnavailableError):
            self.client_of(lambda *_: tries.append(1) or 429).submit("job")
        self.assertLessEqual(len(tries), TIMEOUT + 1)

    def test_a_list_of_keys_follows_pages_that_end_early(self):
        def respond(query, _body):
            key = {None: "a", "a": "b,c", "b,c": "d"}[dict(query).get("after")]
            return {"keys": [{"key": key, "value": "", "version": 1}], "next": None if key == "d" else key}

        self.assertEqual([x.key for x in self.client_of(respond).list_keys()], ["a", "b,c", "d"])

    def test_commas_are_escaped_in_the_elements_of_a_list_and_only_there(self):
        client = self.client_of(lambda query, _: {"query": ["=".join(x) for x in query]})
        filters = {"tags": ("Berlin,Mitte", "a\\", "b\\,c"), "subsystem": "x,y", "assigned_to": {"a,b"}}
        query = client.list_failures(**filters, context={"city": "a,b"})["query"]
        tags = ["tags=Berlin\\,Mitte", "tags=a\\", "tags=b\\\\,c"]
        self.assertEqual(query, [*tags, "subsystem=x,y", "assigned_to=a\\,b", "context.city=a,b"])
        self.assertEqual(client.list_failures(fairness_key=["Acme, Inc."])["query"], ["fairness_key=Acme, Inc."])
