"""A van and a small fleet work through network cuts and crashes: edge_nodes.py OVERWATCH [NameOfTest]."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import warnings
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from fleet import Edge, Server, isolate
from waiting import WAIT, eventually

OVERWATCH = os.path.abspath(sys.argv[1])
ADAPTER = "127.0.0.1:35000"

VAN = """
protocol: 6
volts: 12.5
0100 -> 7E8: 41 00 88 00 00 00
0105 -> 7E8: 41 05 5A
"""
SOUND = "0101 -> 7E8: 41 01 00 07 65 00\n03 -> 7E8: 43 00"
MISFIRING = "0101 -> 7E8: 41 01 81 07 65 00\n03 -> 7E8: 43 01 03 01"

OFFICE = """
commands { record { argv = ["sh", "-c", "cat >> notifications; echo >> notifications"], directory = "$HOME" } }
receivers { ops { kind = "command", command = "record", monitors = ["van"], group-wait = 0s, group-interval = 0s } }
"""

MACHINE = """
snapshots { roots = ["$HOME"] }
commands {
  hello { argv = ["sh", "-c", "echo hello from $(basename $PWD)"], directory = "$HOME" }
  check { argv = ["test", "!", "-e", "broken"], directory = "$HOME" }
  damage { argv = ["sh", "-c", "echo damaged > page; exit 1"], directory = "$HOME" }
  restock { argv = ["sh", "-c", "mkdir stock; echo repaired >> repairs"], directory = "$HOME" }
  count {
    argv = ["sh", "-c", "echo begun | tee -a runs; until test -e go; do sleep 0.1; done; echo ended | tee -a runs"]
    directory = "$HOME"
  }
}
"""


def seconds(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


def rfc3339(time_s: float) -> str:
    return datetime.fromtimestamp(time_s, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Scenario(unittest.TestCase):
    server: Server  # the one that gets the requests

    def setUp(self) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # processes end with the namespace
        self.home = Path(tempfile.mkdtemp(prefix="overwatch-edge-"))

    def run(self, result: Any = None) -> Any:
        """Prints the end of each node's log after a failure."""
        super().run(result)
        for log in [] if result.wasSuccessful() else sorted(self.home.glob("*/log")):
            print(f"--- {log.parent.name}", *log.read_text().splitlines()[-30:], sep="\n")
        shutil.rmtree(self.home, ignore_errors=True)  # the nodes are still writing
        return result

    def submit(self, command: str, **fields: object) -> str:
        return self.server.call("POST", "tasks", {"name": command, "payload": {"command": command}, **fields})["id"]

    def outcome(self, task: str) -> dict[str, Any]:
        return self.server.get(f"tasks/{task}?wait=60")

    def output(self, task: str) -> list[str]:
        return [line["message"] for line in self.server.get(f"tasks/{task}/logs")["entries"]]

    def runs(self, schedule: str) -> list[dict[str, Any]]:
        return self.server.get(f"tasks?origin=schedule&origin_id={schedule}")

    def alerts(self, query: str) -> list[dict[str, Any]]:
        return self.server.get(f"alerts?state=open,acknowledged,resolved&{query}")["alerts"]

    def healthy_on(self, monitor: str) -> list[str]:
        resources = self.server.get(f"monitors/{monitor}")["resources"]
        return sorted(resource["node"] for resource in resources if resource["status"] == "healthy")


class VanTest(Scenario):
    def simulate(self, van: Edge, codes: str) -> subprocess.Popen[bytes]:
        (van.home / "van.vehicle").write_text(VAN + codes)
        return van.spawn("vehicles", "play", "van.vehicle", "--listen", ADAPTER)

    def history(self, since: float) -> list[dict[str, Any]]:
        query = f"resource=vehicle/van:van&name=battery_voltage&step=10s&from={rfc3339(since - 10)}"
        return self.server.get(f"metrics/series?{query}")["points"]

    def test_one_report_one_alert_and_unbroken_history(self) -> None:
        self.server = Server(OVERWATCH, self.home / "office", OFFICE, 1)
        self.server.start()
        van = Edge(OVERWATCH, self.home / "van", f'vehicles {{ van {{ adapter = "tcp:{ADAPTER}" }} }}')
        adapter = self.simulate(van, SOUND)
        eventually(lambda: ADAPTER in van.log() and self.server.token_addresses())
        van.join(self.server, "--offline=72h")

        began = time.time()
        due = int(began) + 22  # a new monitor may take 10 s to start
        task = {"name": "read", "task_type": "obd2_diagnostic", "placement": {"node": "van"}}
        cron = datetime.fromtimestamp(due, UTC).strftime("%S %M %H * * *")
        self.server.call("PUT", "schedules/read", {"cron": cron, "time_zone": "UTC", "task": task})
        monitor = {"kind": "vehicle", "target": "van", "node": "van", "interval": 1}
        self.server.call("PUT", "monitors/van", {**monitor, "options": {"may-be-away": "yes"}})
        eventually(lambda: self.healthy_on("van"))  # so it has the schedule too

        van.unplug()
        cut = time.time()
        adapter.terminate()
        adapter.wait()
        self.simulate(van, MISFIRING)
        eventually(lambda: re.search("obd2_diagnostic.*completed", van.log()))
        time.sleep(max(0, cut + 20 - time.time()))  # a whole point of the history falls into the cut
        van.kill()
        killed = time.time()
        self.assertEqual((self.runs("read"), self.alerts("monitor=van")), ([], []))

        van.plug()
        van.start()
        eventually(lambda: self.runs("read") and "P0301" in self.server.read("notifications"))
        # The diagnostic may hold the adapter until the kill. The last check was at most 3 s before it, in a 10 s point.
        points = eventually(lambda: (x := self.history(began)) and seconds(x[-1]["time"]) > due - 13 and x)

        [run] = self.runs("read")
        report = self.outcome(run["id"])
        self.assertEqual((report["status"], report["attempt"], report["node"]), ("completed", 1, "van"))
        self.assertEqual([code["code"] for code in report["result"]["diagnostic_codes"]], ["P0301"])
        self.assertTrue(due <= seconds(report["started_at"]) <= seconds(report["finished_at"]) < killed, report)
        [listed], shown = self.server.get("vehicles")["vehicles"], self.server.get("vehicles/van")
        self.assertEqual((listed["diagnostic_codes"], shown["task"]), (report["result"]["diagnostic_codes"], run["id"]))
        self.assertIn("van:van/P0301", [resource["resource_id"] for resource in shown["watched"]])
        self.server.call("DELETE", f"tasks/{run['id']}")
        self.assertIn("P0301", self.server.cli("vehicles"), "its monitor finds the code, too")
        [alert] = self.alerts("monitor=van")
        self.assertEqual(alert["resource_id"], "van:van/P0301")
        self.assertTrue(cut < seconds(alert["started_at"]) < killed, alert)
        self.assertEqual(len(self.server.read("notifications").strip().splitlines()), 1)
        times = [int(seconds(point["time"])) for point in points]
        self.assertLess(times[0], cut)
        self.assertEqual(times, list(range(times[0], times[-1] + 1, 10)))
        self.assertLessEqual(max(point["count"] for point in points), 11, "samples were stored twice")
        # The previous image of the machine must still open this store.
        self.assertEqual((van.home / "data/node.edge/FORMAT").read_text(), "overwatch-store 1\n")


class FleetTest(Scenario):
    def machine(self, name: str, *terms: str) -> Edge:
        edge = Edge(OVERWATCH, self.home / name, MACHINE)
        edge.join(self.server, *terms)
        return edge

    def side_by_side(self, *parts: Callable[[], Any]) -> list[Any]:
        with ThreadPoolExecutor(len(parts)) as pool:
            return list(pool.map(lambda part: part(), parts))

    def test_a_fleet_works_through_cuts_and_crashes(self) -> None:
        members = json.dumps([f"s{n}=127.0.0.1:770{n}" for n in (1, 2, 3)])
        config = f"cluster {{ nodes = {members}, partitions = 2 }}"
        self.servers = [Server(OVERWATCH, self.home / f"s{n}", config, n) for n in (1, 2, 3)]
        self.server = self.servers[0]
        for server in self.servers:
            server.start()
        eventually(lambda: len(self.server.token_addresses()) == 3)
        self.web1, self.web2, self.shop = self.side_by_side(
            lambda: self.machine("web-1", "--label=role=web"),
            lambda: self.machine("web-2", "--label=role=web"),
            lambda: self.machine("shop"),
        )
        self.side_by_side(
            self.shop_works_offline,
            self.bad_tokens_are_refused,
            self.work_follows_placement,
            self.a_command_runs_on_each_node,
            self.a_monitor_and_a_schedule_run_on_each_node,
            self.files_are_rolled_back,
            self.an_overdue_node_raises_one_alert_and_is_removed,
        )
        self.a_node_fails_over()
        self.all_servers_restart()
        self.shop_returns()

    def bad_tokens_are_refused(self) -> None:
        def token(*terms: str) -> str:
            return self.server.cli("cluster", "join-token", *terms)

        def start(text: str, name: str = "intruder") -> Edge:
            edge = Edge(OVERWATCH, Path(tempfile.mkdtemp(dir=self.home)) / name)
            edge.start_joining(text)
            return edge

        expiring = token("--expires=1s")
        refused = {"used up": start(self.web1.read("token")), "web-1 is taken": start(token(), "web-1")}
        misled = start(re.sub("/[0-9a-f]{64}/", f"/{'0' * 64}/", token()))
        time.sleep(1)
        refused["expired"] = start(expiring)
        for reason, edge in refused.items():
            self.assertNotEqual(edge.process.wait(WAIT), 0)
            self.assertIn(reason, edge.log())
        eventually(lambda: "does not have the fingerprint" in misled.log())
        misled.kill()
        self.assertNotIn("intruder", self.server.cli("cluster", "status"))

    def work_follows_placement(self) -> None:
        task = self.submit("hello", placement={"node": "web-2"})
        self.assertEqual(self.outcome(task)["status"], "completed")
        self.assertIn("hello from web-2", self.output(task))
        self.assertRegex(self.outcome(self.submit("hello", placement={"labels": {"role": "web"}}))["node"], "^web-")
        unplaced = self.server.call("POST", "tasks/batch", [{"name": "any", "task_type": "noop"}] * 12)
        self.assertLessEqual({self.outcome(task["id"])["node"] for task in unplaced["tasks"]}, {"s1", "s2", "s3"})

    def a_command_runs_on_each_node(self) -> None:
        (self.web2.home / "broken").touch()
        table = self.server.cli("run", "--label=role=web", "--parallel=1", "check", status=1)
        self.assertRegex(table, r"web-1 +completed(.|\n)*web-2 +failed")

    def a_monitor_and_a_schedule_run_on_each_node(self) -> None:
        monitor = {"kind": "filesystem", "target": "/dev", "options": {"writable": "no"}}
        self.server.call("PUT", "monitors/devices", {**monitor, "node_labels": {"role": "web"}})
        task = {"name": "greet", "payload": {"command": "hello"}, "placement": {"labels": {"role": "web"}}}
        self.server.call("PUT", "schedules/greet", {"interval": 3, "each_node": True, "task": task})
        eventually(lambda: {run["node"] for run in self.runs("greet")} == {"web-1", "web-2"})
        self.server.call("DELETE", "schedules/greet")
        eventually(lambda: self.healthy_on("devices") == ["web-1", "web-2"])

    def files_are_rolled_back(self) -> None:
        page = self.web1.home / "page"
        page.write_text("intact")
        task = self.outcome(self.submit("damage", placement={"node": "web-1"}, snapshot={"files": [str(page)]}))
        self.assertEqual((task["status"], task["rollback"], page.read_text()), ("failed", "done", "intact"))

    def an_overdue_node_raises_one_alert_and_is_removed(self) -> None:
        def alerts() -> list[str]:
            return [alert["state"] for alert in self.alerts("resource_type=node") if "kiosk" in alert["resource_id"]]

        kiosk = self.machine("kiosk", "--offline=1s")
        kiosk.kill()
        eventually(alerts)
        self.assertEqual((kiosk.record(self.server)["status"], alerts()), ("overdue", ["open"]))
        kiosk.start()
        eventually(lambda: alerts() == ["resolved"])

        before = kiosk.log().count("disconnected")
        self.server.cli("cluster", "remove", "kiosk")
        eventually(lambda: kiosk.log().count("disconnected") > before)
        eventually(lambda: any(re.search("disconnected.*kiosk.*was removed", x.log()) for x in self.servers))
        self.assertEqual(kiosk.record(self.server), {})

    def shop_works_offline(self) -> None:
        stock = self.shop.home / "stock"
        stock.mkdir()
        any_usage = {metric: {"warning": 101, "critical": 102} for metric in ("used_percent", "inodes_percent")}
        monitor = {"kind": "filesystem", "target": str(stock), "node": "shop", "interval": 1, "thresholds": any_usage}
        self.server.call("PUT", "monitors/stock", {**monitor, "repair": {"command": "restock", "check_after": 1}})
        self.counting = self.submit("count", placement={"node": "shop"})
        eventually(lambda: self.shop.read("runs") and self.healthy_on("stock"))
        self.shop.unplug()
        self.cut = time.time()
        self.waiting = self.submit("hello", placement={"node": "shop"})
        (self.shop.home / "go").touch()
        stock.rmdir()
        eventually(lambda: re.search(f"{self.counting}.*completed", self.shop.log()) and self.shop.read("repairs"))
        self.finished = time.time()

    def a_node_fails_over(self) -> None:
        [victim] = [server for server in self.servers if server.name == self.web1.record(self.server)["server"]]
        victim.kill()
        self.server = next(server for server in self.servers if server is not victim)
        eventually(self.server.reaches_all_leaders)
        eventually(lambda: self.web1.record(self.server)["server"] != victim.name)
        self.assertEqual(self.outcome(self.submit("hello", placement={"node": "web-1"}))["status"], "completed")

    def all_servers_restart(self) -> None:
        for server in self.servers:
            server.kill()
        for server in self.servers:
            server.start()
        eventually(self.server.reaches_all_leaders)
        restarted = time.time()
        self.assertEqual(self.outcome(self.submit("hello", placement={"node": "web-2"}))["status"], "completed")
        time.sleep(max(0, restarted + 6 - time.time()))  # longer than the leader would wait for a server
        self.assertIn("shop", self.server.cli("why", self.waiting))

    def shop_returns(self) -> None:
        self.shop.plug()
        self.assertEqual(self.outcome(self.waiting)["status"], "completed")
        task = self.outcome(self.counting)
        self.assertEqual((task["status"], task["attempt"], self.shop.read("runs")), ("completed", 1, "begun\nended\n"))
        self.assertTrue(seconds(task["started_at"]) < self.cut < seconds(task["finished_at"]) < self.finished + 1, task)
        eventually(lambda: [alert["state"] for alert in self.alerts("monitor=stock")] == ["resolved"])
        self.assertEqual(self.shop.read("repairs"), "repaired\n")
        self.shop.kill()
        output = self.output(self.counting)
        self.assertEqual((output.count("begun"), output.count("ended")), (1, 1), output)


class UpkeepTest(Scenario):
    def machine(self, name: str, small_disk: bool = False) -> Edge:
        edge = Edge(OVERWATCH, self.home / name, MACHINE)
        if small_disk:
            (edge.home / "data").mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m,mode=700", "small", edge.home / "data"], check=True)
        edge.join(self.server, f"--label=role={name.split('-')[0]}")
        return edge

    def open_alerts(self, resource: str, field: str) -> list[str]:
        return sorted(alert[field] for alert in self.server.get(f"alerts?resource_id={resource}")["alerts"])

    def test_an_operator_maintains_the_machines(self) -> None:
        self.server = Server(OVERWATCH, self.home / "office", "", 1)
        self.server.start()
        eventually(self.server.token_addresses)
        parts = [self.each_node_has_its_alert, self.commands_are_reloaded, self.a_full_disk_is_cleaned]
        with ThreadPoolExecutor(len(parts)) as pool:
            list(pool.map(lambda part: part(), parts))
        self.a_pause_stops_a_scheduled_run()

    def a_pause_stops_a_scheduled_run(self) -> None:
        van = self.machine("van")
        task = {"name": "count", "payload": {"command": "count"}, "placement": {"node": "van"}}
        self.server.call("PUT", "schedules/count", {"interval": 1, "task": task})
        eventually(lambda: self.open_alerts("count", "message"))
        self.server.cli("pause", "--now")
        eventually(lambda: self.runs("count"))
        self.assertEqual(van.read("runs"), "begun\n")
        self.server.cli("resume")
        eventually(lambda: van.read("runs") == "begun\nbegun\n")

    def each_node_has_its_alert(self) -> None:
        first, second = self.machine("shop-1"), self.machine("shop-2")
        for edge in (first, second):
            (edge.home / "broken").touch()
        task = {"name": "check", "payload": {"command": "check"}, "placement": {"labels": {"role": "shop"}}}
        self.server.call("PUT", "schedules/check", {"interval": 1, "each_node": True, "task": task})
        eventually(lambda: self.open_alerts("check", "node") == ["shop-1", "shop-2"])
        first.unplug()
        (second.home / "broken").unlink()
        eventually(lambda: self.open_alerts("check", "node") == ["shop-1"])
        self.assertRegex(self.server.cli("schedules", "nodes", "check"), r"shop-1 .*\nshop-2 ")
        self.assertIn("failed", self.server.cli("schedules", "nodes", "check", "shop-1"))
        self.server.cli("cluster", "remove", "shop-1")
        eventually(lambda: self.open_alerts("check", "node") == [])
        first.plug()
        eventually(lambda: "was removed from the cluster" in first.log())

    def commands_are_reloaded(self) -> None:
        till = self.machine("till")
        config = till.home / "node.conf"
        running = self.submit("count", placement={"node": "till"})
        eventually(lambda: till.read("runs"))
        config.write_text(config.read_text().replace("hello {", "greet {"))
        self.assertIn("commands.greet", self.server.cli("run", "--node=till", "overwatch.reload"))
        self.assertIn("hello from till", self.server.cli("run", "--node=till", "greet"))
        config.write_text(config.read_text().replace("greet {", "wave {") + "tasks { max-concurrent-tasks = 3 }")
        self.server.cli("config", "reload", f"--data-dir={till.home}/data")
        self.server.cli("run", "--node=till", "wave")
        config.write_text("commands {")
        self.assertIn("previous configuration", self.server.cli("run", "--node=till", "overwatch.reload", status=1))
        (till.home / "go").touch()
        self.assertEqual((self.outcome(running)["status"], till.read("runs")), ("completed", "begun\nended\n"))

    def a_full_disk_is_cleaned(self) -> None:
        kiosk = self.machine("kiosk", small_disk=True)
        config = kiosk.home / "node.conf"
        config.write_text(f'commands {{ clean {{ argv = ["rm", "{kiosk.home}/data/filler"] }} }}')
        kiosk.kill()
        subprocess.run(f"cat /dev/zero > {kiosk.home}/data/filler", shell=True, stderr=subprocess.DEVNULL, check=False)
        kiosk.start()
        eventually(lambda: "disk_full" in self.open_alerts("kiosk", "metric"))
        self.server.cli("run", "--node=kiosk", "--wait-offline", "clean")
        eventually(lambda: "disk_full" not in self.open_alerts("kiosk", "metric"))


if __name__ == "__main__":
    isolate()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
