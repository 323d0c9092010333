#!/usr/bin/env python3
"""`monitors import` with databases of Uptime Kuma. Usage: kuma_import_test.py OVERWATCH [TEST...]"""

import json
import quopri
import shutil
import socket
import sqlite3
import unittest
from typing import Any

from checks_test import listen
from home_node import Node, wait_for
from monitoring_test import request, serve

# The tables and defaults of version 1.23 that matter here. `add` creates further columns, as Kuma's migrations do.
SCHEMA = """
    PRAGMA journal_mode = WAL;
    CREATE TABLE monitor (id INTEGER PRIMARY KEY, name, type, active DEFAULT 1, interval DEFAULT 60,
        retry_interval DEFAULT 0, maxretries DEFAULT 0, timeout DOUBLE DEFAULT 0, maxredirects DEFAULT 10,
        method DEFAULT 'GET', packet_size DEFAULT 56,
        accepted_statuscodes_json DEFAULT '["200-299"]', expiry_notification DEFAULT 1);
    CREATE TABLE notification (id INTEGER PRIMARY KEY, name, config, is_default DEFAULT 0);
    CREATE TABLE monitor_notification (id INTEGER PRIMARY KEY, monitor_id, notification_id);
"""


class KumaImportTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self)
        self.path = self.node.home / "kuma 100%?.db"
        self.kuma = sqlite3.connect(self.path, isolation_level=None)
        self.addCleanup(self.kuma.close)
        self.kuma.executescript(SCHEMA)
        self.report = ""

    def add(self, table: str, **row: object) -> int | None:
        self.kuma.execute(f"CREATE TABLE IF NOT EXISTS `{table}` (id INTEGER PRIMARY KEY)")
        for column in row.keys() - {x[1] for x in self.kuma.execute(f"PRAGMA table_info(`{table}`)")}:
            self.kuma.execute(f"ALTER TABLE `{table}` ADD `{column}`")
        columns, marks = "`, `".join(row), ", ".join("?" * len(row))
        return self.kuma.execute(f"INSERT INTO `{table}` (`{columns}`) VALUES ({marks})", list(row.values())).lastrowid

    def channel(self, name: str, **config: object) -> int | None:
        return self.add("notification", name=name, config=json.dumps({"type": name, **config}))

    def convert(self, code: int = 0, path: object = None) -> dict[str, Any]:
        """The entries of both sections by name."""
        result = self.node.run("monitors", "import", path or self.path, code=code)
        self.report = result.stderr
        self.document = json.loads(result.stdout)
        return {x["name"]: x for section in self.document.values() for x in section}

    def test_imported_checks_fail_where_kuma_would(self) -> None:
        page = {"items": [{"state": "ok"}], "depth": 10, "numeral": "7", "word": "Störung", "two": [{"a": 1}, {"a": 1}]}
        site = serve(self, lambda path, _: (404 if path == "/gone" else 200, page))
        above = {"type": "json-query", "json_path": "numeral", "json_path_operator": ">"}
        cases: list[tuple[int, dict[str, object]]] = [
            (0, {"type": "http"}),
            (1, {"type": "http", "accepted_statuscodes_json": '["201", "300-399"]'}),
            (0, {"type": "http", "url": site + "/gone", "accepted_statuscodes_json": '["404"]'}),
            (0, {"type": "keyword", "keyword": "ok"}),
            (1, {"type": "keyword", "keyword": "ok", "invert_keyword": 1}),
            (0, {"type": "json-query", "json_path": "$.items[0].state", "expected_value": "ok"}),
            (1, {"type": "json-query", "json_path": "items[0].state", "expected_value": "fine"}),
            (0, {"type": "json-query", "json_path": "items.state", "expected_value": "ok"}),
            (1, {"type": "json-query", "json_path": "two.a", "expected_value": "1"}),
            (1, {"type": "keyword", "keyword": "Störung", "invert_keyword": 1}),  # it is sent with an escape
            (0, {**above, "expected_value": "6"}),
            (1, {**above, "expected_value": "7"}),
            (0, {"type": "port", "hostname": "127.0.0.1", "port": int(site.rpartition(":")[2])}),
        ]
        for code, relation in ((1, "<"), (0, "<="), (1, ">"), (0, ">=")):
            cases.append(
                (
                    code,
                    {
                        "type": "json-query",
                        "json_path": "depth",
                        "json_path_operator": relation,
                        "expected_value": "10",
                    },
                )
            )
        for _, row in cases:
            self.add("monitor", **{"name": "system", "url": site, **row})
        names = list(self.convert())
        self.node.start().apply(self.document)
        self.assertNotIn("system", names)
        self.assertEqual(
            [self.node.run("monitors", "test", x, code=None).returncode for x in names], [code for code, _ in cases]
        )

    def test_settings_are_carried_over_and_the_node_accepts_them(self) -> None:
        group = self.add("monitor", name="Prod", type="group", active=0)
        proxy = self.add(
            "proxy", protocol="socks", host="localhost", port=1080, auth=1, username="u", password="p@ss", active=1
        )
        web = self.add(
            "monitor",
            name="a/b",
            type="http",
            url="https://localhost/",
            parent=group,
            maxretries=2,
            retry_interval=20,
            proxy_id=proxy,
            method="POST",
            body="{}",
            headers='{"X-Id": 7}',
            auth_method="basic",
            basic_auth_user="u",
            basic_auth_pass="p",
            ignore_tls=1,
        )
        self.add("monitor_tag", monitor_id=web, tag_id=self.add("tag", name="team"), value="a,b")
        section = self.add(
            "group", name="Sites", public=1, status_page_id=self.add("status_page", title="Status", published=1)
        )
        self.add("monitor_group", monitor_id=web, group_id=section)
        condition = '[{"type": "expression", "variable": "record", "operator": "equals", "value": "127.0.0.1"}]'
        self.add(
            "monitor",
            name="dns",
            type="dns",
            hostname="localhost",
            dns_resolve_type="A",
            dns_resolve_server="::1",
            port=53,
            conditions=condition,
        )
        self.add("monitor", name="redis", type="redis", database_connection_string="redis://:a%20b@localhost")
        self.add("monitor", name="sql", type="postgres", database_connection_string="postgres://u:p@localhost/a")
        self.add("monitor", name="unit", type="system-service", system_service_name="cron")
        for kind in ("push", "ping", "smtp"):
            self.add("monitor", name=kind, type=kind, hostname="localhost")
        found = self.convert()
        self.assertRegex(found["a-b"]["options"].pop("header.Accept"), "^text/html,")
        self.assertEqual(found["sql"]["description"], "sql")
        self.assertEqual(
            found["a-b"]["options"],
            {
                "body": "{}",
                "failures": "2",
                "header.Authorization": "Basic dTpw",
                "header.Content-Type": "application/json",
                "header.X-Id": "7",
                "method": "POST",
                "proxy": "socks5h://u:p%40ss@localhost:1080",
                "redirects": "10",
                "status": "200-299",
                "verify": "no",
                "tags": "Prod,team:a-b",
                "public-name": "a/b",
                "public-group": "Sites",
            },
        )
        self.assertEqual((found["a-b"]["paused"], found["a-b"]["timeout"]), (True, 48))
        self.assertEqual(
            found["dns"]["options"], {"address": "127.0.0.1", "lookup": "dns", "record": "A", "resolver": "[::1]:53"}
        )
        self.assertEqual(found["redis"]["options"]["send"], r"*2\r\n$4\r\nAUTH\r\n$3\r\na\x20b\r\n*1\r\n$4\r\nPING\r\n")
        self.assertIn("1m 00s after the first failure instead of 40", self.report)
        self.assertIn('changed: monitor "push": it has a new ping URL', self.report)
        self.node.start().apply(self.document, "--dry-run")

    def test_a_check_that_would_be_weaker_is_left_out_and_listed(self) -> None:
        rows: list[dict[str, object]] = [
            {"type": "docker"},
            {"upside_down": 1},
            {"auth_method": "mtls"},
            {"headers": "planted"},
            {"body": "{}"},
            {"url": "https://"},
            {"type": "json-query", "json_path": "$count(items)", "expected_value": "1"},
            {"type": "json-query", "json_path": "a", "json_path_operator": "!=", "expected_value": "1"},
            {
                "type": "postgres",
                "database_connection_string": "postgres://u:planted@localhost/a",
                "database_query": "SELECT * FROM a",
            },
            {"type": "port", "hostname": "localhost", "port": 1, "expected_tls_alert": "certificate_required"},
            {
                "type": "dns",
                "hostname": "localhost",
                "dns_resolve_type": "A",
                "dns_resolve_server": "::1",
                "conditions": "[{}, {}]",
            },
        ]
        for number, row in enumerate(rows):
            self.add("monitor", **{"name": number, "type": "http", "url": "http://u:planted@localhost/", **row})
        self.add("maintenance", title="Sunday", active=1)
        self.assertEqual(self.convert(code=1), {})
        for subject in [*(f'monitor "{x}"' for x in range(len(rows))), 'maintenance "Sunday"']:
            self.assertRegex(self.report, f"not imported: .*{subject}[,:] ")
        self.assertNotIn("planted", self.report)

    def test_channels_keep_their_monitors(self) -> None:
        url = "https://localhost/hook"
        group = self.add("monitor", name="all", type="group")
        self.add("monitor", name="member", type="push", parent=group)
        lone = self.add("monitor", name="lone", type="push")
        self.add("monitor_notification", monitor_id=lone, notification_id=self.channel("signal"))
        self.add(
            "monitor_notification",
            monitor_id=group,
            notification_id=self.channel("ntfy", ntfyserverurl="https://localhost/", ntfytopic="t"),
        )
        self.channel(
            "smtp",
            smtpHost="localhost",
            smtpPort="465",
            smtpSecure=True,
            smtpTo="Ann <ann@example.org>",
            smtpCC="bob@example.org",
        )
        self.channel("telegram", telegramBotToken="1:a", telegramChatID=-100, telegramMessageThreadID="4")
        self.channel("webhook", webhookURL=url, webhookContentType="custom", webhookCustomBody='{"t": "{{ msg }}"}')
        self.channel("gotify", gotifyserverurl=url, gotifyapplicationToken="t")
        self.channel("pushover", pushoveruserkey="u", pushoverapptoken="t", pushoverpriority="1")
        self.channel("slack", slackwebhookURL=url)
        self.channel("discord", discordWebhookUrl="not a URL")
        self.channel("apprise", appriseURL="matrix://localhost/room")
        found = self.convert(code=1)
        self.assertEqual(found["ntfy"]["options"], {"url": "https://localhost/t", "tags": ["notify:ntfy"]})
        self.assertEqual(found["member"]["options"]["tags"], "all,notify:ntfy")
        self.assertEqual(found["smtp"]["options"]["to"], ["ann@example.org", "bob@example.org"])
        self.assertEqual(found["telegram"]["options"]["to"], ["-100:4"])
        self.assertEqual(found["webhook"]["options"]["body"], '{"t": "{{title}}: {{text}}"}')
        self.assertEqual(found["pushover"]["options"]["url"], "pover://u@t?priority=high")
        for line in (
            'not imported: notification "signal"',
            'not imported: notification "discord"',
            'not imported: notification "apprise"',
            '"lone": none of its notifications',
        ):
            self.assertIn(line, self.report)
        self.node.start().apply(self.document, "--dry-run")

    def test_retries_keep_the_time_until_the_alert(self) -> None:
        cases = [
            ("push", 86400, 3, 600, {"grace": "30min"}),
            ("push", 60, 0, 60, {"grace": "1s"}),
            ("port", 60, 2, 300, {"failures": "11"}),
            ("port", 60, 1, 20, {"failures": "2"}),
            ("port", 86400, 3, 60, {}),
        ]
        for kind, interval, retries, pause, _ in cases:
            times = {"interval": interval, "maxretries": retries, "retry_interval": pause}
            self.add(
                "monitor", name="m", type=kind, hostname="localhost", port=1, domain_expiry_notification=1, **times
            )
        self.assertEqual([x["options"] for x in self.convert().values()], [x[-1] for x in cases])
        self.assertEqual(self.report.count("expiry of the domain"), 1)

    def test_a_published_group_is_one_row_with_the_worst_state_of_its_members(self) -> None:
        site = serve(self, lambda path, _: (500 if path == "/b" else 200, None))
        group = self.add("monitor", name="Website", type="group")
        for name in "abc":
            self.add("monitor", name=name, type="http", url=f"{site}/{name}", parent=group, interval=1, timeout=30)
        page = self.add("status_page", title="Status", published=1)
        section = self.add("group", name="Sites", public=1, status_page_id=page)
        self.add("monitor_group", monitor_id=group, group_id=section)
        self.convert()
        self.node.start().apply(self.document)

        def rows() -> list[tuple[str, str]]:
            summary = request(self.node, "GET", "/status/summary.json")[1]
            return [(x["name"], x["status"]) for x in summary.get("services", [])]

        wait_for(lambda: rows() == [("Website", "outage")])

    def test_every_channel_gets_the_name_and_the_cause_of_an_outage(self) -> None:
        received: dict[str, str] = {}

        def respond(path: str, body: bytes) -> tuple[int, object]:
            if not body:
                return 502, None
            name, message = path.split("/")[1], json.loads(body)
            received[name] = received.get(name, "") + json.dumps(message["text"] if name == "mattermost" else message)
            return 202 if name == "teams" else 200, {"id": "1", "ok": True}

        def talk_smtp(peer: socket.socket) -> None:
            peer.sendall(b"220 localhost\r\n")
            lines = peer.makefile("rb")
            for line in lines:
                if line == b"DATA\r\n":
                    peer.sendall(b"354 go on\r\n")
                    received["smtp"] = quopri.decodestring(b"".join(iter(lines.readline, b".\r\n"))).decode()
                peer.sendall(b"250 ok\r\n")

        url, mail_port = serve(self, respond), listen(self, talk_smtp).rpartition(":")[2]
        channels: dict[str, dict[str, object]] = {
            "ntfy": {"ntfyserverurl": url + "/ntfy", "ntfytopic": "ops"},
            "slack": {"slackwebhookURL": url + "/slack"},
            "mattermost": {"mattermostWebhookUrl": url + "/mattermost"},
            "discord": {"discordWebhookUrl": url + "/discord/hook"},
            "teams": {"webhookUrl": url + "/teams"},
            "telegram": {"telegramServerUrl": url + "/telegram", "telegramBotToken": "1:a", "telegramChatID": "1"},
            "webhook": {"webhookURL": url + "/webhook", "webhookContentType": "json"},
            "gotify": {"gotifyserverurl": url + "/gotify", "gotifyapplicationToken": "t"},
            "smtp": {"smtpHost": "127.0.0.1", "smtpPort": mail_port, "smtpIgnoreSTARTTLS": True, "smtpTo": "a@b.test"},
        }
        monitor = self.add("monitor", name="Customer portal", type="http", url=url, interval=1, timeout=30)
        for kind, config in channels.items():
            channel = self.channel(f"My {kind} Alert, [1]?", type=kind, **config)
            self.add("monitor_notification", monitor_id=monitor, notification_id=channel)
        self.convert()
        for receiver in self.document["receivers"]:
            receiver["options"]["group-wait"] = "0s"
        self.node.start().apply(self.document)
        wait_for(lambda: received.keys() == channels.keys())
        for kind, message in received.items():
            self.assertRegex(message, "(?s)Customer portal.*HTTP 502", kind)

    def test_the_write_ahead_log_is_read_and_no_file_is_touched(self) -> None:
        self.kuma.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        self.add("monitor", name="new", type="push")
        self.assertIn("new", self.convert())
        for suffixes in (["", "-wal", "-shm"], ["", "-wal"], [""]):
            folder = self.node.home / str(len(suffixes))
            folder.mkdir()
            for suffix in suffixes:
                shutil.copy(f"{self.path}{suffix}", folder / f"kuma.db{suffix}")
            before = {x: x.read_bytes() for x in folder.iterdir()}
            self.assertEqual("new" in self.convert(path=folder / "kuma.db"), "-wal" in suffixes)
            self.assertEqual("copy it too" in self.report, "-wal" not in suffixes)
            self.assertEqual({x: x.read_bytes() for x in folder.iterdir()}, before)

    def test_another_file_is_refused_with_the_cause(self) -> None:
        self.kuma.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        (self.node.home / "cut.db").write_bytes(self.path.read_bytes()[:5000])
        (self.node.home / "backup.json").write_text('{"monitorList": []}')
        self.kuma.execute("DROP TABLE monitor")
        for name, cause in (
            ("cut.db", "malformed"),
            ("backup.json", "JSON backup"),
            (self.path, "MariaDB"),
            ("none", "No such file"),
            (".", "not a file"),
        ):
            result = self.node.run("monitors", "import", name, code=2)
            self.assertIn(cause, result.stderr)
            self.assertEqual(result.stdout, "")


if __name__ == "__main__":
    unittest.main()
