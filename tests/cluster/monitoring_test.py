#!/usr/bin/env python3
"""Monitors, receivers and imported cron jobs on real nodes. Usage: monitoring_test.py OVERWATCH [TEST...]"""

import gzip
import http.client
import http.server
import json
import shlex
import threading
import time
import unittest

from home_node import WAIT_SECONDS, Node, wait_for

BOT_TOKEN = "123456:ABC-def_ghi"


def configure(node, text, name="test.conf"):
    node.conf_d.mkdir(parents=True, exist_ok=True)
    (node.conf_d / name).write_text(text)
    (node.conf_d / name).chmod(0o600)


def request(node, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=WAIT_SECONDS)
    try:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.status, json.loads(response.read() or "null")
    finally:
        connection.close()


def alerts_of(node, monitor):
    return request(node, "GET", f"/api/overwatch/alerts?monitor={monitor}")[1]["alerts"]


def add_heartbeat(node, name, *options):
    node.run("monitors", "add", name, "--kind", "heartbeat", "--every", "25h", *options)
    return node.json("monitors", "show", name)["ping_path"]


def serve(test, respond):
    """Starts a web server on loopback. `respond` gets the path and the body, and returns a status and a JSON value."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            status, content = respond(self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
            body = json.dumps(content, separators=(",", ":")).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def do_GET(self):
            self.do_POST()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    test.addCleanup(server.server_close)
    test.addCleanup(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}"


class HeartbeatTest(unittest.TestCase):
    def test_a_failure_counts_whatever_its_body_is(self):
        node = Node(self).start()
        log = b"copying a file\r\n" * 100_000 + b"disk \xff full\n"
        ending = "copying a file\n" * 19 + "disk ? full"
        for name, body, headers, output in (
            ("long", log, {}, ending),
            ("chunked", iter([log[:700_001], log[700_001:]]), {}, ending),
            ("compressed", gzip.compress(b"disk full"), {"Content-Encoding": "gzip"}, "disk full"),
            ("undecodable", b"text", {"Content-Encoding": "unknown"}, None),
            ("endless", None, {"Content-Length": str(2**40), "Expect": "100-continue"}, None),
        ):
            with self.subTest(name):
                self.assertEqual(request(node, "POST", add_heartbeat(node, name) + "/3", body, headers)[0], 204)
                self.assertEqual(alerts_of(node, name)[0].get("output"), output)
        self.assertIn("  | disk ? full\n", node.run("alerts", "show", alerts_of(node, "long")[0]["id"]).stdout)

    def test_a_ping_url_moves_to_another_node_on_request(self):
        old, new = Node(self).start(), Node(self).start()
        path = add_heartbeat(old, "backup", "--option", "cron=30 2 * * *", "--option", "max-runtime=1h")
        plain = old.run("export", "monitors")
        self.assertIn("pass --ping-tokens", plain.stderr)
        self.assertNotIn(path.split("/")[-1], plain.stdout)
        exported = old.json("export", "monitors", "--ping-tokens")
        new.apply(json.loads(plain.stdout))
        self.assertEqual(request(new, "GET", path)[0], 404)
        self.assertRegex(new.apply(exported).stdout, "\n1 changed")
        self.assertRegex(new.apply(exported).stdout, "^0 changed")
        self.assertEqual(request(new, "GET", path)[0], 204)

        renamed = {"monitors": [{"name": "nightly", "kind": "heartbeat", "target": "backup", "interval": "1d"}]}
        self.assertIn("has the same target", new.apply(renamed, code=2).stderr)
        new.apply(renamed, "--prune")


class HomeTest(unittest.TestCase):
    def test_a_monitor_follows_its_server_through_each_renaming(self):
        node = Node(self)
        for name in "first", "second", "third":
            node.arguments = ["--node-drain-timeout=0s", f"--name={name}"]
            node.start()
            if name == "first":
                node.run("monitors", "add", "app", "--kind", "file", "--target", node.home, "--every", "1s", code=None)

            def places():
                monitor = request(node, "GET", "/api/overwatch/monitors/app")[1]
                return [(monitor.get("home"), x["node"], x["resource_id"]) for x in monitor.get("resources", [])]

            wait_for(lambda x=name: places() == [(x, x, str(node.home))])

    def test_the_home_of_a_schedule_follows_its_server_through_each_renaming(self):
        node = Node(self)
        for name in "first", "second", "third":
            node.arguments[1:] = [f"--name={name}"]
            node.start()
            if name == "first":
                node.run("schedules", "set", "tidy", "--cron", "@yearly", "--type", "maintenance")
            node.run("schedules", "run", "tidy")
            self.assertEqual(node.finished_task("tidy")["status"], "completed")
            self.assertEqual(node.json("schedules", "show", "tidy")["home"], name)
            node.stop()

    def test_undos_follow_their_server_through_each_renaming(self):
        node = Node(self)
        site, undone = node.home / "site", node.home / "undone"
        site.mkdir()
        configure(
            node,
            f"""snapshots {{ roots = ["{site}"] }}
            commands {{
              deploy {{ argv = ["/bin/touch", "{site}/new"] }}
              undo {{ argv = ["/bin/touch", "{undone}"] }}
            }}
            """,
        )
        deploy = {"payload": {"command": "deploy"}}
        tasks = [
            {"name": "files", **deploy, "snapshot": {"files": [str(site)]}},
            {"name": "effect", **deploy, "depends_on": ["files"], "compensation": {"payload": {"command": "undo"}}},
            {"name": "soak", "task_type": "noop", "depends_on": ["effect"], "scheduled_at": "+1d"},
        ]
        for name in "first", "second", "third":
            node.arguments = ["--node-drain-timeout=0s", f"--name={name}"]
            node.start()
            if name == "first":
                release = json.dumps({"name": "release", "compensate": True, "tasks": tasks})
                workflow = node.json("workflow", "submit", "-", text=release)["id"]
                wait_for(lambda x=workflow: node.json("workflow", "show", x)["tasks"][1]["status"] == "completed")
            node.run("create-task", "probe", "--type=noop", "--wait")
        node.run("workflow", "cancel", workflow)
        wait_for(lambda: node.json("workflow", "show", workflow)["compensation"] == "done")
        self.assertEqual((list(site.iterdir()), undone.exists()), ([], True))


class DeliveryTest(unittest.TestCase):
    def test_reloads_do_not_restart_the_lasting_time(self):
        node = Node(self).start()
        target = serve(self, lambda *_: (500, None))
        node.run("monitors", "add", "shop", "--kind", "service", "--target", target, "--every=1s", "--lasting=up=6s")

        def reload_and_look():
            configure(node, f'commands {{ other {{ argv = ["/bin/echo", "{time.time()}"] }} }}')
            node.run("config", "reload")
            time.sleep(3)
            return request(node, "GET", "/api/overwatch/alerts?monitor=shop")[1].get("alerts")

        self.assertIn("500", wait_for(reload_and_look)[0]["message"])

    def test_telegram_gets_the_alert_after_its_flood_control(self):
        received = []

        def respond(path, body):
            received.append((time.monotonic(), path, json.loads(body)))
            if received[-1][2]["chat_id"] == "@gone":
                return 400, {"ok": False, "error_code": 400, "description": f"Bad Request: chat not found {path}"}
            if len(received) == 1:
                return 429, {"ok": False, "error_code": 429, "parameters": {"retry_after": 1}}
            return 200, {"ok": True, "result": {"message_id": 1}}

        node = Node(self)
        bot = f'kind = "telegram", url = "{serve(self, respond)}", token = "{BOT_TOKEN}", group-wait = 0s'
        configure(node, f'receivers {{ ops {{ {bot}, to = ["ops"] }} }}')
        self.assertIn("must name one chat", node.run("start", "--http", f"127.0.0.1:{node.port}", code=2).stderr)
        ops = f'ops {{ {bot}, to = ["-1001234567890:42"], monitors = ["backup"] }}'
        configure(node, f'receivers {{\n{ops}\ngone {{ {bot}, to = ["@gone"], monitors = ["none"] }} }}')
        request(node.start(), "POST", add_heartbeat(node, "backup") + "/fail", "*no* <space> left")
        wait_for(lambda: len(received) == 2)
        (refused_at, _, _), (sent_at, path, message) = received
        self.assertGreaterEqual(sent_at - refused_at, 1)
        self.assertEqual(path, f"/bot{BOT_TOKEN}/sendMessage")
        self.assertIn("Last lines of output:\n  *no* <space> left", message.pop("text"))
        self.assertEqual(
            message,
            {"chat_id": "-1001234567890", "message_thread_id": 42, "link_preview_options": {"is_disabled": True}},
        )
        result = node.run("notify", "test", "gone", code=1)
        self.assertIn("chat not found", result.stdout + result.stderr)
        self.assertNotIn(BOT_TOKEN, result.stdout + result.stderr)


class EnvironmentFileTest(unittest.TestCase):
    def start(self, variables, **scripts):
        node = Node(self)
        configure(node, variables, "job.env")
        options = f'environment-file = "{node.conf_d}/job.env", environment {{ BASE = "/srv", PLACE = "old" }}'
        commands = (f"{name} {{ argv = {json.dumps(['/bin/sh', '-c', x])}, {options} }}" for name, x in scripts.items())
        configure(node, "commands {\n" + "\n".join(commands) + "\n}")
        return node.start()

    @staticmethod
    def run_command(node, name):
        task = node.json("create-task", name, "--payload", json.dumps({"command": name}))["id"]
        wait_for(lambda: node.json("show", task)["status"] in ("completed", "failed"))
        return node.json("show", task)

    def test_masking_hides_text_and_changes_no_parsed_value(self):
        node = self.start(
            'PASSWORD=s3cr/et\nLIMIT=1000\nQUEUE=orders\nDEBUG=true\nKEY={"id": "private"}\n',
            plugin='echo "OK $PASSWORD | orders=21000"',
            values='echo "{\\"orders\\": 21000, \\"problem\\": \\"bad $PASSWORD\\"}"',
            result=r"""printf '%s\n' '{"orders": 21000, "ok": true, "login": "a s3cr\/et", "b": ["s3cr/et"]}'""",
            key='echo "$KEY"',
        )
        for options in (["command=plugin", "--option", "format=nagios"], ["command=values"]):
            shown = node.run("--json", "monitors", "test", "--kind", "custom", "--option", *options, code=None).stdout
            readings = json.loads(shown)["resources"][0]["readings"]
            self.assertIn(("orders", 21000), [(x["name"], x["value"]) for x in readings])
            self.assertIn(" ***", shown)
            self.assertNotIn("s3cr", shown)
        task = self.run_command(node, "result")
        self.assertEqual(task["result"], {"orders": 21000, "ok": True, "login": "a ***", "b": ["***"]})
        self.assertNotIn("s3cr/et", node.run("logs", task["id"]).stdout)
        self.assertNotIn("private", json.dumps(self.run_command(node, "key")))

    def test_references_expand_from_the_environment_of_the_command_or_fail(self):
        node = self.start(
            "PLACE=new\nTARGET=${BASE}/${PLACE}${NONE:-}\nPATH=${PATH}:${HOME}/bin\n",
            job='[ "$TARGET" = /srv/new ] && [ "${PATH##*:}" = "$HOME/bin" ] && ls /',
        )
        self.assertEqual(self.run_command(node, "job")["status"], "completed")
        configure(node, "A=1\nTARGET=${MISSPELT}/archive\n", "job.env")
        self.assertIn("line 2: the value of TARGET refers to", self.run_command(node, "job")["error"]["message"])


class ImportedJobsTest(unittest.TestCase):
    @staticmethod
    def import_crontab(node, name, text, *flags, code=0):
        return node.run("import", "--from", "crontab", "-", "--name", name, *flags, text=text, code=code)

    def import_and_follow(self, node, name, text, *flags):
        result = self.import_crontab(node, name, f"HOME={node.home}\n{text}", *flags)
        for line in result.stdout.splitlines():
            if line.startswith("  overwatch "):
                node.run(*shlex.split(line)[1:])
        return result

    def test_a_false_guard_succeeds_and_every_other_failure_stays_one(self):
        node = Node(self).start()
        lines = {
            "test -x /nonexistent && /nonexistent": "completed",
            'cd / && [ "$(echo a && echo b)" = "a;b" ] && if true; then false; fi # && x': "completed",
            "umask 077; command -v nonexistent >/dev/null 2>&1 && nonexistent": "completed",
            "test -d / && false": "failed",
            "cd /nonexistent && test -d / && true": "failed",
            "[ a -lt 1 ] && true": "failed",
            "test -x /nonexistent && true; false": "failed",
            "test -x /nonexistent && true || false": "failed",
            "grep -q absent /dev/null && true": "failed",
        }
        notes = self.import_and_follow(node, "jobs", "".join(f"@yearly {x}\n" for x in lines)).stderr
        self.assertIn(":10: note: if a condition in front of && is false, the run fails", notes)
        schedules = json.loads((node.conf_d / "jobs.json").read_text())["schedules"]
        for schedule, (line, status) in zip(schedules, lines.items(), strict=True):
            node.run("schedules", "run", schedule["name"])
            self.assertEqual(node.finished_task(schedule["name"])["status"], status, line)

    def test_a_background_program_may_write_after_its_run_and_its_node_have_ended(self):
        node = Node(self).start()
        (node.home / "work").write_text(
            'while [ -e work ] && [ ! -e go ]; do sleep 0.1; done; seq 100000 && seq 100000 >&2 && touch "done"'
        )
        self.assertIn(":2: note: & leaves", self.import_and_follow(node, "jobs", "@yearly sh work &\n").stderr)
        node.run("schedules", "run", "jobs-work")
        self.assertEqual(node.finished_task("jobs-work")["status"], "completed")
        node.stop()
        (node.home / "go").touch()
        wait_for((node.home / "done").exists)

    def test_imports_keep_apart_and_a_reimport_removes_only_its_own_schedules(self):
        node = Node(self).start()
        node.apply({"schedules": [{"name": "a-b-echo-2", "cron": "@yearly", "task": {"name": "by hand"}}]})
        self.import_and_follow(node, "a", "@yearly /bin/b-echo\n")
        self.import_and_follow(node, "a-b", "@yearly echo first\n@monthly echo second\n")
        self.assertEqual(node.names("schedules"), ["a-b-echo", "a-b-echo-2", "a-b-echo-3", "a-b-echo-4"])
        self.import_and_follow(node, "a-b", "@monthly echo second\n", "--force")
        self.assertEqual(node.names("schedules"), ["a-b-echo", "a-b-echo-2", "a-b-echo-4"])

    def test_an_unclear_user_column_and_too_many_variables_stop_the_import(self):
        node = Node(self)
        unclear = "@daily nosuchuser /bin/echo one\n"
        self.assertIn("may be a user or a program", self.import_crontab(node, "a", unclear, code=2).stderr)
        self.assertIn("there is no user", self.import_crontab(node, "a", unclear, "--system", code=2).stderr)
        self.import_crontab(node, "a", "@daily umask 077; /bin/echo one\n")
        variables = "".join(f"V{i}=1\n" for i in range(20_000)) + "* * * * * true\n" * 1000
        self.assertIn("copy of the variables", self.import_crontab(node, "b", variables, code=None).stderr)


if __name__ == "__main__":
    unittest.main()
