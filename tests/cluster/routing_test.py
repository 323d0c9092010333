#!/usr/bin/env python3
"""Who is notified, ping URLs, and dated backups. Usage: routing_test.py OVERWATCH [TEST...]"""

import json
import os
import random
import time
import unittest
from typing import Any
from urllib.parse import quote

from home_node import NOOP, Node, wait_for
from monitoring_test import add_heartbeat, configure, request, serve
from receivers_test import JSON, ROOT, Inbox


def get(node: Node, path: str) -> Any:
    status, content = request(node, "GET", ROOT + path)
    assert status == 200, content
    return content


def put(node: Node, path: str, body: dict[str, Any]) -> Any:
    status, content = request(node, "PUT", ROOT + path, json.dumps(body), JSON)
    assert status == 200, content
    return content


class RoutingTest(unittest.TestCase):
    def setUp(self) -> None:
        self.inbox = Inbox(self)
        self.node = Node(self)
        configure(self.node, f'receivers {{ dba {{ kind = "webhook", url = "{self.inbox.url}", tags = ["db"] }} }}')
        self.node.start()

    def add_receiver(self, name: str, **options: object) -> None:
        put(self.node, f"/receivers/{name}", {"kind": "webhook", "options": {"url": self.inbox.url, **options}})

    def test_the_receivers_that_are_shown_are_those_that_get_the_alert(self) -> None:
        chance = random.Random(92)
        tags = ["db", "web", "my team", "my", "eu-*"]
        for number in range(6):
            self.add_receiver(f"r{number}", tags=chance.sample(tags, 1), monitors=[f"job{chance.randrange(12)}"])
        self.add_receiver("team", tags=["my team"])
        for number in range(12):
            own = ",".join(chance.sample(tags, number % 3)).replace("*", "west")
            monitor = put(self.node, f"/monitors/job{number}", {"kind": "heartbeat", "options": {"tags": own}})
            request(self.node, "GET", monitor["ping_path"] + "/fail")
            [alert] = wait_for(lambda name=monitor["name"]: get(self.node, f"/alerts?monitor={name}")["alerts"])
            deliveries = get(self.node, f"/alerts/{alert['id']}")["deliveries"]
            shown = [x["name"] for x in monitor["receivers"]]
            self.assertCountEqual([x["receiver"] for x in deliveries if x["state"] != "not_routed"], shown)
            self.assertEqual("team" in shown, "my team" in own)
            draft = get(self.node, f"/routing/receivers?name=job{number}&tags={quote(own)}")
            self.assertEqual(draft["receivers"], monitor["receivers"])

    def test_commands_name_the_receivers_and_the_gaps(self) -> None:
        run = self.node.run
        self.add_receiver("boss", tags=["db", "dbs"], after="30m")
        self.assertIn("notifies nobody", run("monitors", "add", "wiki", "--kind", "heartbeat", "--every=1d").stdout)
        self.assertIn("notifies nobody", run("schedules", "set", "dump", "--cron=@yearly", "--type=noop").stdout)
        put(self.node, "/schedules/quiet", {"cron": "@yearly", "task": {**NOOP, "tags": ["no-alert"]}})
        for command in (["status"], ["doctor"]):
            shown = run(*command, code=None).stdout
            for gap in ("monitors that notify nobody: disk, node, system, task_queue, wiki;", "nobody: dump;", '"dbs"'):
                self.assertIn(gap, " ".join(shown.split()))
        run("monitors", "set", "wiki", "--tag", "db")
        run("schedules", "update", "dump", "--tag", "db")
        for command in (["monitors", "show", "wiki"], ["schedules", "show", "dump"]):
            self.assertRegex(run(*command).stdout, r"notifies:? +boss \(after 30min\), dba\n")
        gaps = get(self.node, "/routing/gaps")
        self.assertEqual(("wiki" in gaps["monitors"], gaps["schedules"]), (False, []))
        self.assertEqual(gaps["selectors"], [{"receiver": "boss", "option": "tags", "pattern": "dbs"}])

    def test_a_paused_receiver_notifies_nobody(self) -> None:
        self.add_receiver("ops", monitors=["disk"])
        self.assertNotIn("disk", get(self.node, "/routing/gaps")["monitors"])
        self.node.run("receivers", "pause", "ops")
        self.assertIn("disk", get(self.node, "/routing/gaps")["monitors"])
        self.assertIn("nobody: only ops (paused)", self.node.run("monitors", "show", "disk").stdout)


class PingUrlTest(unittest.TestCase):
    def test_it_has_only_the_token_and_the_earlier_form_works_too(self) -> None:
        node = Node(self).start()
        for name in ("Nightly backup 100%", "[db] dump", "alive?", "*", "start", "f" * 32):
            path = add_heartbeat(node, name)
            self.assertRegex(path, f"^{ROOT}/ping/[0-9a-f]{{32}}$")
            earlier = path.replace("/ping/", f"/ping/{quote(name, safe='')}/")
            for url in (path, earlier):
                for signal in ("/start", "/3", "", "/"):
                    self.assertEqual(request(node, "GET", url + signal)[0], 204, url + signal)
                self.assertIn("is not a signal", str(request(node, "GET", url + "/stop")[1]))
            self.assertEqual(len(node.json("monitors", "show", name)["heartbeat"]["pings"]), 8)
        self.assertEqual(request(node, "GET", f"{ROOT}/ping/{'0' * 32}")[0], 404)
        self.assertIsNone(node.json("monitors", "push", "other", "--type", "heartbeat")["resources"][0]["monitor"])

    def test_a_shared_token_reports_for_neither_heartbeat(self) -> None:
        node = Node(self).start()
        path = add_heartbeat(node, "first")
        put(node, "/monitors/second", {"kind": "heartbeat", "options": {"ping-token": path.rpartition("/")[2]}})
        self.assertIn("several heartbeats", str(request(node, "GET", path)[1]))
        self.assertEqual(request(node, "GET", path.replace("/ping/", "/ping/first/"))[0], 204)


class OptionTest(unittest.TestCase):
    def check(self, node: Node, *arguments: object) -> Any:
        return json.loads(node.run("--json", "monitors", "test", *arguments, code=None).stdout)["resources"]

    def test_only_the_newest_file_of_a_pattern_counts_on_request(self) -> None:
        node = Node(self).start()
        pattern = str(node.home / "db-*.gz")
        dumps = ["--kind", "file", "--target", pattern, "--critical", "age_s=90000", "--timeout", "30s"]

        def newest() -> list[tuple[str, str]]:
            return [(x["resource_id"], x["status"]) for x in self.check(node, *dumps, "--option", "match=newest")]

        self.assertEqual(newest(), [(pattern, "unhealthy")])
        for name, days, status in (("a", 3, "critical"), ("c", 2, "critical"), ("b", 0, "healthy")):
            file = node.home / f"db-{name}.gz"
            file.touch()
            os.utime(file, (time.time() - days * 86400,) * 2)
            self.assertEqual(newest(), [(pattern, status)])
        self.assertEqual(len(self.check(node, *dumps)), 3)
        for number in range(1000):
            (node.home / f"db-{number}.gz").touch()
        self.assertEqual(newest(), [(pattern, "no_data")])

    def test_a_json_path_omits_an_index_only_on_request(self) -> None:
        node = Node(self).start()
        site = ["--kind", "service", "--target", serve(self, lambda *_: (200, [{"state": "ok"}]))]
        for loose, status in (("no", "unhealthy"), ("yes", "healthy")):
            found = self.check(node, *site, "--option", "json.state=ok", "--option", f"loose-json={loose}")
            self.assertEqual(found[0]["status"], status)


if __name__ == "__main__":
    unittest.main()
