#!/usr/bin/env python3
"""original_system_test.py OVERWATCH: the features of the original systems work on three servers as they do on one."""

import contextlib
import json
import os
import subprocess
import sys
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import parse_qsl

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, kill_node, overwatch  # noqa: E402

NAMES = "abc"
TICKET = 'return {name = "ticket " .. event.task_id, task_type = "custom"}'
HOT_CAR = """vehicle: synthetic
protocol: 6
volts: 13.9
0100 -> 7E8: 41 00 80 10 00 01
0101 -> 7E8: 41 01 00 07 65 00
010C -> 7E8: 41 0C 0C 80
0120 -> 7E8: 41 20 00 00 00 01
0140 -> 7E8: 41 40 00 00 00 01
0160 -> 7E8: 41 60 02 00 00 00
0167 -> 7E8: 41 67 02 00 A5
03 -> 7E8: 43 00
07 -> 7E8: 47 00
"""


class Requests(TestCase):
    url = None

    def call(self, method, target, body=None):
        path, _, query = target.partition("?")
        return overwatch.Client(self.url, timeout=WAIT).request(method, path, body, **dict(parse_qsl(query)))

    def cli(self, *words, code=0):
        command = [BINARY, "--url", self.url, *map(str, words)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=2 * WAIT, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def submit(self, **fields):
        return self.call("POST", "/tasks", {"name": "task", **fields})["id"]

    def ended(self, task):
        return eventually(lambda: (x := self.call("GET", f"/tasks/{task}?wait=5"))["finished_at"] and x)

    def tasks(self, query):
        return self.call("GET", f"/tasks?limit=1000&{query}")

    def alerts(self, resource_type):
        alerts = self.call("GET", "/alerts")["alerts"]
        return [x for x in alerts if x["resource_type"] == resource_type and x["state"] != "resolved"]


class ThreeServers(Requests):
    """Each server has its own directory, and every request goes through a follower."""

    def setUp(self):
        self.root = self.directory()
        self.car = self.reserve_address()
        peers = {name: self.reserve_address() for name in NAMES}
        members = ",".join(f"{name}={address}" for name, address in peers.items())
        self.nodes = {
            name: LocalNode(
                f"--name={name}",
                f"--caf={peers[name]}",
                f"--cluster-nodes={members}",
                f"--config-file={self.configure(name)}",
                data_dir=self.root / f"data-{name}",
            )
            for name in NAMES
        }
        self.addCleanup(self.kill, *NAMES)
        with ThreadPoolExecutor() as pool:
            list(pool.map(LocalNode.start, self.nodes.values()))
        self.url = self.nodes["a"].url
        eventually(lambda: [x["role"] for x in self.partition()["members"]] == ["voter"] * 3)
        eventually(lambda: len({x["node"] for x in self.call("GET", "/pools")["pools"]}) == 3)
        self.use_follower()

    def configure(self, name):
        home = self.root / name
        for file in "etc/app.conf", "uploads/old.tmp":
            (home / file).parent.mkdir(parents=True)
            (home / file).write_text(name)
        text = f"""
            maintenance {{
              roots = ["{home}"]
              actions = ["cleanup"]
              cleanup {{ uploads {{ path = "{home}/uploads", glob = "*.tmp", older-than = 1s }} }}
            }}
            backup {{ sources = ["{home}/etc"], destination = "{home}/backups", roots = ["{home}"] }}
            snapshots {{ roots = ["{self.root}"] }}
            commands {{
              only-{name} {{ argv = ["/bin/true"] }}
              ruin {{ argv = ["/bin/sh", "-c", "echo ruined > {home}/etc/app.conf; false"] }}
              restart {{ argv = ["/bin/touch", "{home}/running"] }}
            }}
        """
        if name == "c":
            text += f'vehicles {{ car {{ adapter = "tcp:{self.car}" }} }}'
        (home / "node.conf").write_text(text)
        return home / "node.conf"

    def partition(self):
        return self.call("GET", "/cluster")["partitions"][0]

    def use_follower(self):
        self.leader = eventually(lambda: (x := self.partition()["leader"]) in self.nodes and x)
        self.follower = next(name for name in self.nodes if name != self.leader)
        self.url = self.nodes[self.follower].url

    def kill(self, *names):
        for name in names:
            if node := self.nodes.pop(name, None):
                with contextlib.suppress(FileNotFoundError):  # it did not start
                    kill_node(self.root / f"data-{name}")
                node.stop()

    def kill_leader(self):
        self.use_follower()
        self.killed = self.leader
        self.kill(self.leader)
        self.use_follower()


class OriginalSystemTest(ThreeServers):
    def test_every_capability_works_through_a_follower_and_across_a_leader_kill(self):
        self.check_shortcuts_name_their_machine()
        self.check_scans()
        self.check_maintenance_and_backups()
        self.check_unplaced_machine_tasks_are_pointed_out()
        self.check_work_on_local_files_stays_on_one_server()
        self.check_monitors_stay_where_they_were_saved()
        self.check_named_commands()
        self.check_vehicle()
        self.check_actors()
        self.check_built_in_rules()
        self.call("PUT", "/gates/release", {"open": False})
        gated = self.submit(task_type="noop", required_gates=["release"], on_closed_gate="wait")
        self.kill_leader()
        self.check_gates_and_dependencies(gated)
        self.check_built_in_rules_without_a_server()
        self.check_deadlines_and_repairs()
        self.check_rollback_and_compensation()
        self.check_handlers_retries_and_cache()
        self.check_compatibility_apis()
        self.check_reports_outlive_their_tasks()

    def check_shortcuts_name_their_machine(self):
        self.assertEqual(self.ended(self.call("POST", "/tasks/health-check")["id"])["node"], self.follower)
        for name in NAMES:
            self.assertEqual(self.ended(self.call("POST", f"/tasks/health-check?node={name}")["id"])["node"], name)
        with self.assertRaisesRegex(overwatch.OverwatchError, 'no node is named "d"'):
            self.call("POST", "/tasks/backup?node=d")
        self.assertIn(f"node {self.leader}\n", self.cli("machines", "performance", "--on", self.leader))

    def check_scans(self):
        etc = self.root / self.follower / "etc"
        scan = "security", "scan", "--check", "baseline", "--fail-on", "medium"
        self.cli("security", "baseline", "update", etc)
        self.assertRegex(self.cli(*scan), f"(?s)node {self.follower}.*100 of 100")
        (etc / "app.conf").write_text("changed")
        self.assertIn("baseline-changed", self.cli(*scan, code=1))
        self.assertIn("baseline-missing", self.cli(*scan[:4], "--on", self.leader, code=1))
        everywhere = self.cli(*scan, "--on", "all", code=1)
        self.assertEqual(everywhere.count(" of 100\n"), 3, everywhere)

    def check_maintenance_and_backups(self):
        self.cli("maintenance", "run", "--on", "all")
        self.assertEqual(list(self.root.glob("?/uploads/*")), [])
        for name in NAMES:
            self.call("POST", f"/tasks/maintenance?node={name}")
        runs = [self.ended(x["id"]) for x in self.tasks("task_type=maintenance")]
        self.assertEqual([x["resources"]["exclusive"] for x in runs], [["overwatch:maintenance"]] * 6)
        self.cli("backup", "create")
        self.assertEqual([x.parent.name for x in self.root.glob("?/backups")], [self.follower])
        self.cli("backup", "create", "--on", "all")
        self.assertEqual(len(list(self.root.glob("?/backups"))), 3)
        self.assertIn("2 total", self.cli("backup", "list"))

    def check_unplaced_machine_tasks_are_pointed_out(self):
        warning = "system_health has no placement"
        self.assertIn(warning, self.cli("create-task", "x", "--type", "system_health", "--wait"))
        schedule = "schedules", "set", "pulse", "--every", "24h", "--type", "system_health"
        self.assertIn(warning, self.cli(*schedule))
        doctor = subprocess.run([BINARY, "--url", self.url, "--json", "doctor"], capture_output=True, check=False)
        self.assertIn(f"schedule pulse: {warning}", doctor.stdout.decode())
        self.assertNotIn(warning, self.cli(*schedule, "--each-node"))
        self.cli("schedules", "delete", "pulse")

    def check_work_on_local_files_stays_on_one_server(self):
        nightly = {"cron": "@yearly", "task": {"name": "nightly", "task_type": "data_backup"}}
        saved = self.call("PUT", "/schedules/nightly", nightly)
        self.assertEqual((saved["home"], saved["task"], saved.get("warnings")), (self.follower, nightly["task"], None))
        for node in self.nodes.values():
            client = overwatch.Client(node.url, timeout=WAIT)
            self.assertEqual(client.request("PUT", "/schedules/nightly", nightly)["home"], self.follower)
            run = self.ended(client.request("POST", "/schedules/nightly/run")["history"][0]["task"])
            self.assertEqual((run["status"], run["placement"]["node"]), ("completed", self.follower))
        self.assertNotIn("home", self.call("PUT", "/schedules/nightly", {**nightly, "each_node": True}))
        self.call("DELETE", "/schedules/nightly")
        deploy = {"name": "deploy", "task_type": "noop", "snapshot": {"files": [str(self.root / "a" / "etc")]}}
        with self.assertRaisesRegex(Exception, "/tasks/0/placement|set placement.node"):
            self.call("POST", "/workflows", {"name": "release", "tasks": [deploy]})

    def check_monitors_stay_where_they_were_saved(self):
        for name in "one", "two", "three":
            path = str(self.root / self.follower / name)
            saved = self.call("PUT", f"/monitors/{name}", {"kind": "file", "target": path, "interval": 1})
            self.assertEqual((saved["home"], saved["node"], saved["options"]), (self.follower, None, {}))
            [seen] = eventually(lambda x=name: self.call("GET", f"/monitors/{x}")["resources"])
            self.assertEqual((seen["node"], seen["resource_id"]), (self.follower, path))
            self.call("DELETE", f"/monitors/{name}")

    def check_named_commands(self):
        failed = self.ended(self.submit(payload={"command": "only-c"}, placement={"node": "a"}))
        self.assertIn("but of c: submit the task with --node c", failed["error_message"])

    def check_vehicle(self):
        (self.root / "car.vehicle").write_text(HOT_CAR)
        command = [BINARY, "vehicles", "play", self.root / "car.vehicle", "--listen", self.car]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as car:
            try:
                car.stdout.readline()
                self.assertIn("125", self.cli("--json", "vehicles", "diagnose", "car"))
                self.call("PUT", "/monitors/car", {"kind": "vehicle", "target": "car", "interval": 1, "node": "c"})
                eventually(lambda: any(x["metric"] == "coolant_temp" for x in self.alerts("vehicle")))
                self.call("DELETE", "/monitors/car")
            finally:
                car.kill()

    def check_actors(self):
        self.use_follower()
        for name in NAMES:
            tree = self.call("GET", f"/actors?node={name}")
            rows = {x["kind"]: x for x in tree["actors"]}
            self.assertEqual((tree["node"], rows["root"]["serves"]), (name, [name]))
            self.assertEqual(rows["peer_link"]["serves"], [x for x in NAMES if x != name])
            self.assertIn("maintenance", rows["pool"]["serves"])
            self.assertEqual(rows["worker"]["depth"], rows["pool"]["depth"] + 1)
        self.assertRegex(self.cli("actors", "--on", self.leader), r"\n    scheduler +1 +0 .* partition 0\n")
        pid = (self.root / "data-a" / "node.pid").read_text().split()[0]
        threads = set()
        for file in Path(f"/proc/{pid}/task").glob("*/comm"):
            with contextlib.suppress(OSError):  # the thread has ended
                threads.add(file.read_text().strip())
        self.assertLessEqual({"journal", "task-reader", "task-worker", "http-loop", "node-log"}, threads)

    def generated(self):
        self.call("POST", "/tasks/generate")
        return self.tasks("origin=rule&status=pending")

    def check_built_in_rules(self):
        self.cli("rules", "disable", "Performance Monitor")
        self.generated()
        placed = sorted((x["name"], x["placement"]["node"]) for x in self.generated())
        self.assertEqual(placed, [("System Health Check", name) for name in NAMES])

    def check_built_in_rules_without_a_server(self):
        for task in self.generated():
            if task["placement"]["node"] != self.killed:
                self.call("POST", f"/tasks/{task['id']}/run-now")
                self.assertEqual(self.ended(task["id"])["node"], task["placement"]["node"])
        self.assertEqual([x["name"] for x in self.generated()], ["System Health Check"] * 3)
        self.call("POST", f"/tasks/maintenance?node={self.killed}")
        self.cli("maintenance", "run")  # the task that waits for its server does not hold up this one
        self.assertIn("unreachable", self.cli("actors", "--on", self.killed, code=5))

    def check_gates_and_dependencies(self, gated):
        child = self.submit(task_type="noop", depends_on=[gated], priority="high", resources={"cpu": 0.5})
        self.assertIsNone(self.call("GET", f"/tasks/{gated}")["started_at"])
        self.call("PUT", "/gates/release", {"open": True})
        self.assertEqual(self.ended(child)["status"], "completed")

    def check_deadlines_and_repairs(self):
        running = self.root / self.follower / "running"
        running.touch()
        repair = {"task": {"name": "restart", "payload": {"command": "restart"}, "deadline": "+1h"}}
        monitor = {"kind": "file", "target": str(running), "interval": 1, "node": self.follower, "repair": repair}
        self.call("PUT", "/monitors/service", monitor)
        expired = self.ended(self.submit(payload={"command": "restart"}, deadline="2020-01-01T00:00:00Z"))
        self.assertEqual((expired["status"], expired["started_at"]), ("failed", None))
        running.unlink()
        eventually(running.exists)
        task = self.tasks("origin=alert&task_type=user_task")[-1]
        self.assertEqual(task["deadline"][13:], task["created_at"][13:])  # they differ in the hour only
        self.call("POST", "/monitors/values", {"resource_id": "orders", "name": "waiting", "value": 3, "warning": 1})
        eventually(lambda: self.alerts("custom"))
        self.assertIn("overwatch_", self.fetch("/metrics"))

    def check_rollback_and_compensation(self):
        file = self.root / self.follower / "etc" / "app.conf"
        before = file.read_text()
        scope = {"snapshot": {"files": [str(file)]}, "placement": {"node": self.follower}}
        self.assertEqual(self.ended(self.submit(payload={"command": "ruin"}, **scope))["rollback"], "done")
        self.assertEqual(file.read_text(), before)
        steps = [
            {"name": "book", "task_type": "noop", "compensation": {"name": "refund", "task_type": "noop"}},
            {"name": "ship", "payload": {"command": "unknown"}, "depends_on": ["book"]},
        ]
        self.call("POST", "/workflows", {"name": "order", "tasks": steps, "compensate": True})
        eventually(lambda: any(x["name"] == "refund" for x in self.tasks("status=completed&task_type=noop")))

    def check_handlers_retries_and_cache(self):
        app = overwatch.App(self.url, timeout=WAIT)
        calls = []

        @app.task(max_attempts=2)
        def flaky(_ctx):
            calls.append(1)
            return 1 / (len(calls) - 1)

        self.start_worker(app)
        options = {"retry": {"max_attempts": 2}, "cache": {"key": "k", "ttl": "1h"}}
        for _ in range(2):
            task = self.ended(self.submit(task_type="flaky", **options))
            self.assertEqual(task["result"], 1)
        self.assertEqual(len(calls), 2)

    def fetch(self, path, **headers):
        with urllib.request.urlopen(urllib.request.Request(self.url + path, headers=headers), timeout=WAIT) as response:
            return response.read().decode()

    def check_compatibility_apis(self):
        self.assertIn("running", self.cli("status"))
        self.assertIn("<html", self.fetch("/", Accept="text/html"))
        for path in "/orchestrator/stats", "/api/tasks", "/api/overwatch/stats":
            json.loads(self.fetch(path))

    def check_reports_outlive_their_tasks(self):
        for task_type in "system_health", "security_scan", "data_backup":
            for task in self.tasks(f"task_type={task_type}&status=completed"):
                self.call("DELETE", f"/tasks/{task['id']}")
        table = self.cli("machines")
        self.assertEqual(table.count(" ago "), 9, table)
        self.assertRegex(self.cli("security", "--on", self.killed), r"(?s)scanned .* ago.* of 100")


class RuleBurstTest(ThreeServers):
    def test_each_of_10000_failures_gets_one_ticket_across_a_leader_kill(self):
        rule = {"on": ["task_failed"], "make": TICKET}
        self.assertNotIn("warnings", self.call("PUT", "/rules/tickets", rule))
        self.call("PUT", "/gates/supplier", {"open": False})
        order = {"name": "order", "task_type": "noop", "required_gates": ["supplier"]}
        for _ in range(10):
            self.call("POST", "/tasks/batch", [order] * 1_000)
        self.kill_leader()
        fired = 0
        while fired < 10_000:  # the limit of `eventually` applies to each step
            fired = eventually(lambda before=fired: (x := self.call("GET", "/rules/tickets")["fired"]) > before and x)
        rule = self.call("GET", "/rules/tickets")
        self.assertEqual((rule["created"], rule["waiting_events"], rule["lost_events"]), (10_000, 0, 0))
        client = overwatch.Client(self.url, timeout=WAIT)
        self.assertEqual(len({x["name"] for x in client.list_tasks(task_type="custom")}), 10_000)
        [failed, *_] = self.tasks("status=failed")
        trial = self.cli("rules", "test", "tickets", "--event-of", failed["id"])
        self.assertIn(f"task_failed of task {failed['id']}", trial)


class LostEventsTest(Requests):
    def slow(self):
        return self.call("GET", "/rules/slow")

    def test_events_that_wait_when_the_only_node_crashes_are_counted_and_raise_an_alert(self):
        data = self.directory() / "data"
        node = self.enter(LocalNode(data_dir=data))
        self.url = node.url
        many = 'local all = {} for i = 1, 100 do all[i] = {name = "x", task_type = "custom"} end return all'
        self.call("PUT", "/rules/source", {"make": many})
        self.call("PUT", "/rules/slow", {"on": ["task_created"], "make": TICKET})
        for name in "System Health Check", "Performance Monitor":
            self.cli("rules", "disable", name)
        for _ in range(10):
            self.call("POST", "/tasks/generate")
        eventually(lambda: "delayed" in (self.slow()["error"] or ""))
        counted = eventually(lambda: (x := self.slow())["fired"] + x["waiting_events"] == 1_000 and x)
        eventually(lambda: self.slow()["fired"] > counted["fired"] + 1)  # these firings store the count
        kill_node(data)
        node.stop()
        node.start()
        self.url = node.url
        [alert] = eventually(lambda: self.alerts("rule"))
        self.assertEqual(alert["resource_id"], "slow")
        eventually(lambda: (x := self.slow())["fired"] + x["waiting_events"] + x["lost_events"] == 1_000)
        self.cli("rules", "enable", "slow")
        eventually(lambda: not self.alerts("rule"))


if __name__ == "__main__":
    unittest.main()
