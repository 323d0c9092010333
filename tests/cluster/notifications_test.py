#!/usr/bin/env python3
"""Notifications of a real node. Usage: notifications_test.py OVERWATCH [TEST...]"""

import http.server
import json
import threading
import unittest
from typing import Any

from home_node import Node, wait_for
from monitoring_test import configure

AT_ONCE = "group-wait = 0s, group-interval = 0s"


class Server(http.server.ThreadingHTTPServer):
    """Responds with `status`, and with 429 asks for a pause of 10 minutes. Keeps the bodies that it accepted."""

    def __init__(self, test: unittest.TestCase, status: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.status = status
        self.accepted: list[Any] = []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class Handler(http.server.BaseHTTPRequestHandler):
    server: Server

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status = self.server.status
        if status == 200 and body:
            self.server.accepted.append(json.loads(body))
        self.send_response(status)
        self.send_header("Retry-After", "600")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_GET(self) -> None:
        self.do_POST()

    def log_message(self, *_: Any) -> None:
        pass


class PauseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.hook = Server(self, 429)
        self.node = Node(self)
        self.configure("")
        self.node.start()
        self.node.run("monitors", "push", "orders", "waiting=9", "--critical", "waiting=1", code=None)
        wait_for(lambda: self.node.json("list-tasks", "--type", "notification", "--status", "retrying"))
        self.hook.status = 200

    def configure(self, more: str) -> None:
        body = json.dumps('{"title": "{{title}}", "severity": "{{severity}}"}')
        options = f'url = "{self.hook.url}", monitors = ["orders"], body = {body}, {AT_ONCE}\n{more}'
        configure(self.node, f'receivers {{ ops {{ kind = "webhook", {options} }} }}')

    def expect_the_alert_once(self) -> None:
        wait_for(lambda: self.node.json("list-tasks", "--type", "notification", "--status", "completed"))
        self.assertEqual([x["severity"] for x in self.hook.accepted if "orders" in x["title"]], ["critical"])

    def test_a_successful_test_ends_it(self) -> None:
        self.node.run("notify", "test", "ops")
        self.expect_the_alert_once()

    def test_a_reload_that_changes_nothing_ends_it(self) -> None:
        self.node.run("config", "reload")
        self.expect_the_alert_once()

    def test_a_reload_that_changes_the_receiver_ends_it(self) -> None:
        self.configure('header.X-Api-Key = "new"')
        self.node.run("config", "reload")
        self.expect_the_alert_once()


class ContentTest(unittest.TestCase):
    def test_an_outage_is_critical_and_its_reminder_has_the_present_cause(self) -> None:
        site, hook, node = Server(self, 502), Server(self, 200), Node(self)
        options = f'url = "{hook.url}", tags = ["eu-west"], standard-severities = true, repeat = 2s, {AT_ONCE}'
        configure(node, f'receivers {{ ops {{ kind = "webhook", {options} }} }}')
        about = ("--tag", "eu-west", "--description", "See the runbook")
        node.start().run("monitors", "add", "shop", "--kind", "service", "--target", site.url, "--every=1s", *about)
        first = wait_for(lambda: hook.accepted)[0]["alerts"][0]
        self.assertLessEqual(
            {"severity": "critical", "state": "unhealthy", "tag_eu_west": "true"}.items(), first["labels"].items()
        )
        self.assertRegex(first["annotations"]["description"], r"^.*HTTP 502.*\nDescription: See the runbook\n")
        site.status = 401
        wait_for(lambda: "HTTP 401" in hook.accepted[-1]["alerts"][0]["annotations"]["description"])


if __name__ == "__main__":
    unittest.main()
