#!/usr/bin/env python3
"""ETag, If-Match and If-None-Match against a real node. Usage: conditional_requests_test.py OVERWATCH [TEST...]"""

import http.client
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from home_node import NOOP, WAIT_SECONDS, Node, wait_for

# For each kind: a definition, and a free-text field of it.
KINDS = {
    "schedules": ({"cron": "0 3 1 1 *", "task": NOOP}, "description"),
    "rules": ({"condition": "false", "task": NOOP}, "description"),
    "gates": ({"kind": "manual"}, "description"),
    "monitors": ({"kind": "heartbeat", "interval": "1d"}, "description"),
    "silences": ({"ends_at": "+1d"}, "reason"),
}
CREATE = {"If-None-Match": "*"}
CLIENTS = 12


class Reply(NamedTuple):
    status: int
    tag: str
    body: dict


class ConditionalRequestsTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self).start()
        wait_for(lambda: all(self.call("GET", kind).status == 200 for kind in KINDS))

    def call(self, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=WAIT_SECONDS)
        try:
            text = None if body is None else json.dumps(body)
            connection.request(
                method, "/api/overwatch/" + path, text, {"Content-Type": "application/json", **(headers or {})}
            )
            response = connection.getresponse()
            return Reply(response.status, response.getheader("ETag"), json.load(response))
        finally:
            connection.close()

    def put(self, kind, text, headers=None, query=""):
        definition, field = KINDS[kind]
        return self.call("PUT", f"{kind}/x{query}", {**definition, field: text}, headers)

    def stored(self, kind):
        return self.call("GET", f"{kind}/x").body[KINDS[kind][1]]

    def race(self, kind, prefix, headers):
        with ThreadPoolExecutor(CLIENTS) as pool:
            replies = list(pool.map(lambda i: self.put(kind, f"{prefix} {i}", headers), range(CLIENTS)))
        statuses = [x.status for x in replies]
        self.assertEqual(sorted(statuses), [200] + [412] * (CLIENTS - 1))
        self.assertEqual(self.stored(kind), f"{prefix} {statuses.index(200)}")
        return replies[statuses.index(200)].tag

    def test_one_of_several_concurrent_clients_wins(self):
        for kind in KINDS:
            with self.subTest(kind):
                created = self.race(kind, "created", CREATE)
                self.assertEqual(self.call("GET", f"{kind}/x").tag, created)
                edited = self.race(kind, "edited", {"If-Match": created})
                self.assertEqual(self.call("DELETE", f"{kind}/x", headers={"If-Match": created}).status, 412)
                self.assertEqual(self.call("DELETE", f"{kind}/x", headers={"If-Match": edited}).status, 200)
                self.assertEqual(self.call("DELETE", f"{kind}/x", headers={"If-Match": edited}).status, 404)
                self.assertEqual(self.put(kind, "revived", {"If-Match": edited}).status, 412)
                self.assertEqual(self.call("GET", f"{kind}/x").status, 404)

    def test_one_of_several_concurrent_changes_of_settings_wins(self):
        for path, field in (("config", "slots.noop"), ("pools/system_health", "slots")):
            read = {"If-Match": self.call("GET", "config").tag}
            self.assertEqual(self.call("PUT", f"task-types/unrelated-{field}").status, 200)
            with ThreadPoolExecutor(CLIENTS) as pool:
                replies = [pool.submit(self.call, "PUT", path, {field: 100 + i}, read) for i in range(CLIENTS)]
            statuses = [x.result().status for x in replies]
            self.assertEqual(sorted(statuses), [200] + [412] * (CLIENTS - 1))
            slots = self.call("GET", "config").body["slots"]
            self.assertEqual(slots["noop" if path == "config" else "system_health"], 100 + statuses.index(200))

    def test_headers_follow_rfc_9110(self):
        self.assertEqual(self.put("gates", "a", {"If-Match": "*"}).status, 412)
        tag = self.put("gates", "a").tag
        for name, value, status in [
            ("If-Match", "*", 200),
            ("If-Match", f'"a,b", {tag}', 200),
            ("If-Match", f"W/{tag}", 412),
            ("If-Match", tag.strip('"'), 422),
            ("If-None-Match", '"other"', 200),
            ("If-None-Match", f'"other",W/{tag}', 412),
            ("If-None-Match", '"open', 422),
            ("If-None-Match", ",", 422),
        ]:
            for query in ("", "?dry_run=true"):
                self.assertEqual(self.put("gates", "a", {name: value}, query).status, status, (name, value, query))
        self.assertEqual(self.put("gates", "a", CREATE).body["error"]["code"], "precondition_failed")
        self.assertEqual(self.call("PUT", "gates/a%2Fb", {}, CREATE).status, 422)

        self.assertEqual(self.call("PUT", "keys/k", {"value": "first"}, CREATE).status, 200)
        self.assertEqual(self.call("PUT", "keys/k", {"value": "second"}, CREATE).status, 412)
        self.assertEqual(self.call("PUT", "keys/k", {"value": "third"}, {"If-None-Match": '"1"'}).status, 422)
        self.assertEqual(self.call("GET", "keys/k").body["value"], "first")

    def test_tag_covers_the_definition_only(self):
        tags = {kind: self.put(kind, "a").tag for kind in KINDS}
        self.call("POST", "schedules/x/run")
        self.call("POST", "monitors/values", {"resource_type": "heartbeat", "resource_id": "x"})
        wait_for(lambda: self.call("GET", "schedules/x").body["last_run"])
        self.node.stop()
        self.node.start()
        for kind, tag in tags.items():
            self.assertEqual(wait_for(lambda kind=kind: self.call("GET", f"{kind}/x").tag), tag, kind)

        self.assertNotEqual(self.call("POST", "schedules/x/pause").tag, tags["schedules"])
        self.assertNotEqual(self.call("PUT", "gates/x", {"open": False}).tag, tags["gates"])
        self.assertEqual(self.call("PUT", "monitors/system", {"kind": "system"}, CREATE).status, 412)

        def tag_with(secret):
            target = f"http://ann:{secret}@127.0.0.1:{self.node.port}/"
            monitor = {"kind": "service", "target": target, "options": {"header.X-Key": secret}, "paused": True}
            reply = self.call("PUT", "monitors/web", monitor)
            self.assertEqual(reply.status, 200)
            return reply.tag

        self.assertEqual(tag_with("one"), tag_with("two"), "a viewer could test guesses against the tag")


if __name__ == "__main__":
    unittest.main()
