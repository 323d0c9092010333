#!/usr/bin/env python3
"""Managed receivers on real nodes. Usage: receivers_test.py OVERWATCH [TEST...]"""

import http.client
import http.server
import json
import ssl
import subprocess
import threading
import unittest
from pathlib import Path
from typing import Any, NamedTuple

from home_node import WAIT_SECONDS, Node, wait_for
from monitoring_test import add_heartbeat, alerts_of, configure, request

ROOT = "/api/overwatch"
PLANTED = "planted-7f3a9c"
JSON = {"Content-Type": "application/json"}


class Received(NamedTuple):
    path: str
    headers: dict[str, str]
    body: dict[str, Any]


class Inbox:
    """A webhook on loopback. Like a careless server, it repeats the request's path and headers in its response."""

    def __init__(self, test: unittest.TestCase, tls: ssl.SSLContext | None = None) -> None:
        self.status = 200
        self.received: list[Received] = []
        inbox = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status = inbox.status
                inbox.received.append(Received(self.path, dict(self.headers), body))
                echo = f"{self.path} {dict(self.headers)}".encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(echo)))
                self.end_headers()
                self.wfile.write(echo)

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"

    def statuses(self, monitor: str) -> list[str]:
        """The statuses that it was sent for the alert of this monitor."""
        alerts = [alert for x in self.received for alert in x.body["alerts"]]
        return [x["status"] for x in alerts if x["labels"].get("monitor") == monitor]


def call(node: Node, method: str, path: str, body: object = None, key: str = "") -> tuple[int, Any]:
    headers = {**JSON, **({"X-Api-Key": key} if key else {})}
    return request(node, method, ROOT + path, None if body is None else json.dumps(body), headers)


def add_webhook(node: Node, name: str, url: str, *options: str) -> None:
    node.run("receivers", "add", name, "--kind=webhook", "--option=group-wait=0s", *options, text=f"{url}\n")


def fail_heartbeat(node: Node, name: str) -> str:
    path: str = add_heartbeat(node, name)
    request(node, "POST", path + "/fail")
    return path


def delivery_of(node: Node, monitor: str, receiver: str) -> dict[str, Any]:
    alert = call(node, "GET", f"/alerts/{alerts_of(node, monitor)[0]['id']}")[1]
    return next(x for x in alert["deliveries"] if x["receiver"] == receiver)


def notification_tasks(node: Node, status: str) -> list[Any]:
    tasks: list[Any] = call(node, "GET", f"/tasks?task_type=notification&status={status}")[1]
    return tasks


class LifecycleTest(unittest.TestCase):
    def test_status_and_doctor_point_out_that_nobody_is_notified(self) -> None:
        node = Node(self).start()
        before = [node.run("status"), node.run("doctor", "--strict", code=None)]
        add_webhook(node, "hook", Inbox(self).url)
        after = [node.run("status"), node.run("doctor", "--strict", code=None)]
        for without, with_one in zip(before, after, strict=True):
            self.assertIn("nobody is notified", without.stdout)
            self.assertNotIn("nobody is notified", with_one.stdout)
            self.assertEqual(without.returncode, with_one.returncode)
        node.run("receivers", "pause", "hook")
        self.assertIn("no receiver is active", node.run("status").stdout)

    def test_each_destination_gets_an_open_alert_once(self) -> None:
        node, first, second = Node(self).start(), Inbox(self), Inbox(self)
        ping = fail_heartbeat(node, "backup")
        add_webhook(node, "hook", first.url)
        wait_for(lambda: delivery_of(node, "backup", "hook")["state"] == "delivered")
        self.assertEqual(first.received[0].body["alerts"][0]["labels"]["severity"], "critical")
        self.assertEqual(first.received[0].headers["Via"], "1.1 overwatch")
        node.run("receivers", "set", "hook", "--option=repeat=1h", "--secret=token", text="rotated\n")
        refused = node.run("receivers", "set", "hook", "--secret=url", text=second.url, code=4)
        self.assertIn("enter it again", refused.stderr)
        node.run("receivers", "set", "hook", "--secret=url", "--unset=token", text=second.url)
        wait_for(lambda: second.received and delivery_of(node, "backup", "hook")["state"] == "delivered")
        node.run("receivers", "pause", "hook")
        node.stop()
        request(node.start(), "POST", ping)
        wait_for(lambda: call(node, "GET", "/alerts?monitor=backup&state=resolved")[1].get("alerts"))
        self.assertEqual(second.statuses("backup"), ["firing"])
        node.run("receivers", "resume", "hook")
        wait_for(lambda: second.statuses("backup") == ["firing", "resolved"])
        self.assertEqual(first.statuses("backup"), ["firing"])

    def test_a_secret_on_standard_input_is_read_like_a_text_file(self) -> None:
        node, inbox = Node(self).start(), Inbox(self)
        add_webhook(node, "hook", f"\ufeff{inbox.url}\r")
        node.run("receivers", "test", "hook")
        self.assertTrue(inbox.received)
        refused = node.run("receivers", "set", "hook", "--secret=url", text="\0".join(inbox.url), code=2)
        self.assertIn("save it as UTF-8", refused.stderr)

    def test_a_removal_cancels_the_notifications(self) -> None:
        node, inbox = Node(self).start(), Inbox(self)
        inbox.status = 503
        add_webhook(node, "hook", inbox.url)
        fail_heartbeat(node, "backup")
        [task] = wait_for(lambda: notification_tasks(node, "retrying"))
        node.run("receivers", "remove", "hook")
        wait_for(lambda: call(node, "GET", f"/tasks/{task['id']}")[1]["status"] == "cancelled")

    def test_a_test_reports_the_reason_is_resolved_and_is_limited(self) -> None:
        node, inbox = Node(self).start(), Inbox(self)
        draft = {"kind": "webhook", "options": {"url": inbox.url}}
        self.assertTrue(call(node, "POST", "/receivers/new/test-draft", draft)[1]["taken"])
        wait_for(lambda: [x.body["status"] for x in inbox.received] == ["firing", "resolved"])
        self.assertEqual(node.json("receivers")["receivers"], [])
        inbox.status = 403
        add_webhook(node, "hook", inbox.url)
        self.assertIn("HTTP 403", node.run("receivers", "test", "hook", code=1).stdout)
        self.assertEqual([call(node, "POST", "/receivers/hook/test")[0] for _ in range(11)], [200] * 10 + [429])

    def test_a_restored_copy_notifies_nobody_until_it_is_resumed(self) -> None:
        original, copy, inbox = Node(self), Node(self), Inbox(self)
        backups = original.home / "backups"
        backups.mkdir()
        configure(original, f'backup {{ roots = ["{backups}"] }}')
        inbox.status = 503
        add_webhook(original.start(), "hook", inbox.url)
        add_webhook(original, "spare", inbox.url, "--option=tags=none")
        original.run("receivers", "pause", "spare")
        fail_heartbeat(original, "backup")
        [task] = wait_for(lambda: notification_tasks(original, "retrying"))
        original.run("backup", "create", "--node", "--destination", backups / "store")
        definitions = original.json("export", "receivers")
        original.stop()
        inbox.status, inbox.received = 200, []
        restored = copy.run("restore", "--from", backups / "store", "--data-dir", copy.data)
        self.assertIn("receivers are paused", restored.stderr)
        copy.start()
        wait_for(lambda: "a restore has paused hook:" in copy.run("status").stdout)
        wait_for(lambda: call(copy, "GET", f"/tasks/{task['id']}")[1]["status"] == "cancelled")
        copy.apply(definitions)
        fail_heartbeat(copy, "other")
        wait_for(lambda: delivery_of(copy, "other", "hook")["muted_by"] == "pause of receiver hook")
        self.assertEqual(inbox.received, [])
        waiting = call(copy, "POST", "/tasks", {"name": "payout", "task_type": "noop"})[1]["id"]
        copy.stop()
        copy.start()
        self.assertEqual(call(copy, "GET", f"/tasks/{waiting}/why")[1]["kind"], "pause")
        self.assertIn("resume --restored", copy.run("why", waiting).stdout)
        self.assertRegex(copy.run("status").stdout, "dispatch +paused by a restore: .*`overwatch resume --restored`")
        self.assertEqual(copy.run("resume", "--restored").stdout, "resumed receiver hook\nresumed dispatch\n")
        wait_for(lambda: call(copy, "GET", f"/tasks/{waiting}")[1]["status"] == "completed")
        copy.run("pause")
        self.assertEqual(copy.run("receivers", "resume", "--restored").stdout, "nothing is paused by a restore\n")
        wait_for(lambda: inbox.statuses("other") == ["firing"])


class DefinitionsTest(unittest.TestCase):
    def test_export_and_apply(self) -> None:
        node, other, inbox = Node(self).start(), Node(self).start(), Inbox(self)
        self.assertNotIn("receivers", node.json("export"))
        hook = {"name": "hook", "kind": "webhook", "options": {"url": inbox.url, "tags": ["a,b", "c"], "after": 300}}
        node.apply({"receivers": [hook, {**hook, "name": "spare", "paused": True}]})
        exported = node.json("export", "receivers")
        shown = {**hook, "options": {"url": "***", "tags": ["a,b", "c"], "after": "5min"}}
        self.assertEqual(exported["receivers"], [shown, {**shown, "name": "spare", "paused": True}])
        self.assertRegex(node.apply(exported).stdout, "^0 changed")
        self.assertIn("none is stored", other.apply(exported, code=2).stderr)
        for receivers in ([], exported["receivers"][1:]):
            self.assertIn("--prune-last-receiver", node.apply({"receivers": receivers}, "--prune", code=2).stderr)
        node.apply({"receivers": [{**shown, "name": "spare", "paused": False}]}, "--prune")
        self.assertEqual([(x["name"], x["status"]) for x in node.json("receivers")["receivers"]], [("spare", "ok")])
        node.apply({"receivers": []}, "--prune", "--prune-last-receiver")
        self.assertEqual(node.names("receivers"), [])


class PolicyTest(unittest.TestCase):
    def test_the_configuration_limits_managed_receivers(self) -> None:
        node, inbox = Node(self), Inbox(self)
        secrets = node.home / "secrets"
        secrets.mkdir()
        (secrets / "hook").write_text(f"{inbox.url}/from-file\n")

        def set_policy(text: str) -> None:
            configure(node, f'receivers {{ ops {{ kind = "webhook", url = "{inbox.url}" }} }}\nnotify {{ {text} }}')

        set_policy(f'secrets-dir = "{secrets}"')
        add_webhook(node.start(), "hook", "secret:hook")
        node.run("receivers", "test", "hook")
        self.assertEqual(inbox.received[0].path, "/from-file")
        self.assertEqual(node.json("export")["receivers"][0]["options"]["url"], "secret:hook")
        self.assertEqual(call(node, "PUT", "/receivers/ops", {"kind": "syslog"})[0], 409)
        self.assertEqual(call(node, "DELETE", "/receivers/ops")[0], 409)
        for host in ("127.0.0.1", "localhost"):
            (secrets / "hook").write_text(f"http://{host}:{node.port}{ROOT}/pause\n")
            self.assertIn("belongs to this cluster", node.run("receivers", "test", "hook", code=1).stdout)
        (secrets / "hook").write_text(inbox.url)
        for text, reason in (
            (f'secrets-dir = "{secrets}", allowed-hosts = ["*.invalid"]', "notify.allowed-hosts"),
            ('managed-receivers = "no"', "notify.managed-receivers"),
        ):
            set_policy(text)
            node.run("config", "reload")
            body = {"options": {"url": inbox.url}}
            wait_for(lambda x=reason, y=body: x in str(call(node, "PATCH", "/receivers/hook?dry_run=true", y)))
            self.assertIn(reason, node.run("receivers", "test", "hook", code=1).stdout)
        node.run("receivers", "test", "ops")

    def test_a_private_ca_is_given_as_text(self) -> None:
        node = Node(self).start()
        certificate, key = node.home / "ca.pem", node.home / "ca.key"
        options = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=inbox"]
        options += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(key), "-out", str(certificate)]
        subprocess.run(["openssl", "req", "-x509", *options], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        add_webhook(node, "hook", Inbox(self, tls).url)
        self.assertIn("set ca to trust it", node.run("receivers", "test", "hook", code=1).stdout)
        node.run("receivers", "set", "hook", f"--option=ca=@{certificate}")
        node.run("receivers", "test", "hook")

    def test_admins_write_operators_test_and_viewers_see_the_routing(self) -> None:
        node, inbox = Node(self).start(), Inbox(self)
        roles = ("viewer", "operator", "admin")
        keys = {role: node.run("access", "create", role, "--role", role).stdout.split()[-1] for role in roles}
        hook = {"kind": "webhook", "options": {"url": inbox.url, "user": "ann", "from": "critical"}}
        for method, path, body, allowed in (
            ("PUT", "", hook, 1),
            ("PATCH", "", {"paused": False}, 1),
            ("POST", "/test-draft", hook, 1),
            ("POST", "/test", None, 2),
            ("GET", "", None, 3),
        ):
            statuses = [call(node, method, "/receivers/hook" + path, body, keys[role])[0] for role in roles]
            self.assertEqual(statuses, [403] * (3 - allowed) + [200] * allowed, (method, path))
        for role in roles:
            [listed] = call(node, "GET", "/receivers", key=keys[role])[1]["receivers"]
            self.assertEqual(listed["by"], "admin")
            self.assertEqual(set(listed["options"]), {"url", "user", "from"} if role == "admin" else {"from"})
        node.environment["OVERWATCH_KEY"] = keys["operator"]
        self.assertNotIn("receivers", node.json("export"))
        self.assertEqual([call(node, "DELETE", "/receivers/hook", key=keys[x])[0] for x in roles], [403, 403, 200])


class SecrecyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self)
        self.seen: dict[str, str] = {}

    def send(self, method: str, path: str, body: object = None) -> int:
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=WAIT_SECONDS)
        self.addCleanup(connection.close)
        connection.request(method, path, text, JSON)
        response = connection.getresponse()
        is_stream = "event-stream" in response.headers.get("Content-Type", "")
        content = response.read1() if is_stream else response.read()
        self.seen[f"{len(self.seen)} {method} {path}"] = f"{response.headers}{content.decode(errors='replace')}"
        connection.close()
        return response.status

    def command(self, *arguments: str, text: str = "") -> int:
        result = self.node.run(*arguments, text=text, code=None)
        self.seen[f"{len(self.seen)} {' '.join(arguments)}"] = result.stdout + result.stderr
        code: int = result.returncode
        return code

    def write_wrongly(self, options: dict[str, str]) -> None:
        path = f"{ROOT}/receivers/hook"
        wrong_options = [{"url": f"ftp://{PLANTED}"}, {"token": [PLANTED]}, {"token": f"{PLANTED}\n"}]
        wrong_options += [{"header": {"X": PLANTED}}, {"tokn": PLANTED}, {"token-file": PLANTED}, {"ca": PLANTED}]
        wrong_options += [{"body": f"{PLANTED}{{{{"}, {"password": PLANTED * 10_000}, {"header.X Y": PLANTED}]
        bodies: list[object] = [{"kind": "webhook", "options": {**options, **x}} for x in wrong_options]
        bodies += [{"kind": "webhook", **options}, {"kind": "webhook", "options": PLANTED}, [PLANTED]]
        bodies += [{"kind": kind, "options": options} for kind in ("email", "telegram", "apprise", "ntfy")]
        bodies += [f'{{"kind": "webhook", "options": {{"token": {PLANTED}"}}}}']
        for body in bodies:
            for method in ("PUT", "PATCH"):
                self.assertIn(self.send(method, path, body), (400, 422), body)
        for body in bodies[:3]:
            self.assertEqual(self.send("POST", path + "/test-draft", body), 422)

    def read_every_route(self, ids: list[str]) -> None:
        for pattern, item in call(self.node, "GET", "/openapi.json")[1]["paths"].items():
            if "get" in item:
                for value in ids if "{" in pattern else [""]:
                    parts = [value if x.startswith("{") else x for x in pattern.split("/")]
                    self.send("GET", "/".join(parts))

    def test_no_response_export_log_or_audit_entry_has_a_planted_secret(self) -> None:
        node, inbox = self.node, Inbox(self)
        configure(node.start(), f'log {{ level = "trace", file = "{node.home}/node.log" }}')
        node.run("config", "reload")
        options = {"url": f"{inbox.url}/{PLANTED}-path?key={PLANTED}-query", "token": f"{PLANTED}-token"}
        options |= {"header.X-Key": f"{PLANTED}-header", "group-wait": "0s"}
        hook = {"kind": "webhook", "options": options}
        logins = {"login": {"url": inbox.url, "user": "u", "password": PLANTED}}
        logins["inline"] = {"url": inbox.url.replace("//", f"//ann:{PLANTED}@")}
        others = [{"name": x, "kind": "webhook", "options": {**y, "group-wait": 0}} for x, y in logins.items()]
        definitions = json.dumps({"receivers": [{"name": "hook", **hook}, *others]})
        for flags in (["--dry-run"], ["--dry-run", "--json"], [], ["--json"]):
            self.assertEqual(self.command("apply", "-", *flags, text=definitions), 0)
        self.assertEqual(self.command("receivers", "set", "hook", "--secret=token", text=f"{PLANTED}-new\n"), 0)
        self.write_wrongly(options)
        for inbox.status, monitor in ((200, "accepted"), (403, "refused")):
            self.send("POST", f"{ROOT}/receivers/hook/test-draft", hook)
            for name in ("hook", *logins):
                self.command("receivers", "test", name)
            fail_heartbeat(node, monitor)
            state = "delivered" if inbox.status == 200 else "retrying"
            wait_for(lambda x=monitor, y=state: all(delivery_of(node, x, to)["state"] == y for to in ("hook", *logins)))
        self.assertIn(f"{PLANTED}-new", str(inbox.received), "the receiver does get it")
        wait_for(lambda: call(node, "GET", "/receivers/hook")[1]["status"] == "failing")

        tasks = [x["id"] for x in call(node, "GET", "/tasks?task_type=notification")[1]]
        alerts = [x["id"] for x in call(node, "GET", "/alerts")[1]["alerts"]]
        self.read_every_route(["hook", "login", *tasks, *alerts])
        for arguments in ("export", "receivers", "receivers show hook", "notify", "status", "doctor", "access log"):
            self.command(*arguments.split())
        self.assertEqual(self.send("DELETE", f"{ROOT}/receivers/hook"), 200)
        node.stop()
        files = [x for x in node.home.rglob("*") if x.is_file() and "rocks" not in x.parts]
        self.seen |= {str(x): x.read_text(errors="replace") for x in files}

        self.assertIn("an alert changed", self.seen[str(node.home / "node.log")])
        self.assertIn('"changed":["token"]', self.seen[str(Path(node.data, "node.access/log.jsonl"))])
        encoded = {x.headers["Authorization"].split()[-1] for x in inbox.received if x.path == "/"}
        self.assertEqual(len(encoded), 2)
        for secret in (PLANTED, *encoded):
            self.assertEqual([place for place, text in self.seen.items() if secret in text], [], secret)


if __name__ == "__main__":
    unittest.main()
