"""An operator rolls commands out to a small fleet, and re-images a machine: rollouts.py OVERWATCH."""

import json
import os
import shutil
import signal
import sys
import tempfile
import unittest
import urllib.error
import warnings
from pathlib import Path
from typing import Any

from fleet import Edge, Server, isolate
from waiting import WAIT, eventually

OVERWATCH = os.path.abspath(sys.argv[1])
SHOP = """
commands {
  deploy {
    argv = ["sh", "-c", "echo x >> runs; while test -e slow; do sleep 0.1; done; echo done; ! test -e bad || exit 3"]
    directory = "$HOME"
  }
}
"""


class RolloutTest(unittest.TestCase):
    def test_an_operator_maintains_a_fleet(self) -> None:
        warnings.simplefilter("ignore", ResourceWarning)  # processes end with the namespace
        home = Path(tempfile.mkdtemp(prefix="overwatch-rollouts-"))
        self.addCleanup(shutil.rmtree, home, ignore_errors=True)
        self.server = Server(OVERWATCH, home / "hub", "", 1)
        self.server.start()
        eventually(self.is_ready)
        self.token = self.server.cli("cluster", "join-token", "--fleet", "--label=role=shop")
        self.shops = [Edge(OVERWATCH, home / name, SHOP) for name in ("a", "b", "c")]
        for shop in self.shops:
            shop.start_joining(self.token)
        eventually(lambda: "3 online" in self.server.cli("cluster", "status"))
        self.outlives_the_terminal_and_the_server()
        self.ctrl_c_cancels()
        self.waits_for_a_restart()
        self.an_offline_node_is_spared_a_failing_command()
        self.a_reimaged_device_takes_its_name()

    def is_ready(self) -> bool:
        try:
            self.server.get("health/ready")
        except urllib.error.URLError:
            return False
        return True

    def newest(self) -> dict[str, Any]:
        return self.server.get("rollouts/" + self.server.get("rollouts")["rollouts"][0]["id"])

    def statuses(self) -> list[str]:
        return [node["status"] for node in self.newest()["nodes"]]

    def alerts(self) -> list[dict[str, Any]]:
        return self.server.get("alerts?resource_type=rollout")["alerts"]

    def runs(self) -> list[int]:
        return [shop.read("runs").count("x") for shop in self.shops]

    def outlives_the_terminal_and_the_server(self) -> None:
        a, b, _ = self.shops
        (a.home / "slow").touch()
        (b.home / "bad").touch()
        limits = ["--parallel=1", "--max-failures=1"]
        terminal = self.server.spawn("--url", self.server.url, "run", "--label=role=shop", *limits, "deploy")
        eventually(lambda: a.read("runs"))
        terminal.terminate()
        terminal.wait(WAIT)
        self.server.kill()
        self.server.start()
        eventually(self.server.reaches_all_leaders)
        eventually(lambda: "3 online" in self.server.cli("cluster", "status"))
        (a.home / "slow").unlink()
        rollout = self.newest()["id"]
        table = self.server.cli("rollouts", "follow", rollout[:13], status=1)
        self.assertRegex(table, r"a +completed +0 .* done\nb +failed +3 .* done\nc +skipped\n")
        [alert] = eventually(self.alerts)
        self.assertEqual(alert["resource_id"], rollout)
        self.server.cli("alerts", "resolve", alert["id"])
        self.server.cli("rollouts", "resume", rollout, status=1)
        eventually(self.alerts)  # the resolve does not hide the next failure
        (b.home / "bad").unlink()
        self.assertIn("3 nodes: 3 completed", self.server.cli("rollouts", "resume", rollout))
        self.assertEqual(self.runs(), [1, 3, 1])
        eventually(lambda: not self.alerts())
        self.assertRegex(self.server.cli("rollouts"), "deploy +completed")

    def ctrl_c_cancels(self) -> None:
        slow = self.shops[0].home / "slow"
        slow.touch()
        terminal = self.server.spawn("--url", self.server.url, "run", "--label=role=shop", "--parallel=1", "deploy")
        eventually(lambda: self.runs()[0] == 2 and "1 running, 2 waiting" in self.server.log().split("rollout ")[-1])
        terminal.send_signal(signal.SIGINT)
        self.assertEqual(terminal.wait(WAIT), 1)
        eventually(lambda: self.newest()["status"] == "cancelled")
        self.assertEqual(self.statuses(), ["cancelled", "skipped", "skipped"])
        slow.unlink()

    def waits_for_a_restart(self) -> None:
        a = self.shops[0]
        rollout = self.server.cli("run", "--node=a", "--wait-restart", "--detach", "deploy").strip()
        eventually(lambda: self.statuses() == ["restarting"])
        a.kill()
        a.start()
        self.assertIn("restarted with version", self.server.cli("rollouts", "follow", rollout))

    def an_offline_node_is_spared_a_failing_command(self) -> None:
        a, _, c = self.shops
        c.kill()
        eventually(lambda: c.record(self.server)["status"] == "offline")
        (a.home / "bad").touch()
        options = ["--node=a", "--node=c", "--max-failures=1", "--wait-offline", "--json"]
        nodes = json.loads(self.server.cli("run", *options, "deploy", status=1))["nodes"]
        self.assertEqual([(x["status"], bool(x["task"])) for x in nodes], [("failed", True), ("offline", False)])

    def a_reimaged_device_takes_its_name(self) -> None:
        _, b, c = self.shops
        self.server.cli("cluster", "edge", "c", "--label=role=shop", "--label=town=north")
        self.server.cli("cluster", "remove", b.name)
        shutil.rmtree(c.home / "data")
        c.start_joining(self.token)
        eventually(lambda: c.record(self.server)["status"] == "online")
        self.assertIn("1 completed", self.server.cli("run", "--label=town=north", "deploy"))
        [token] = self.server.get("join-tokens")["tokens"]
        self.server.cli("cluster", "join-tokens", "--revoke", token["id"])
        self.assertIn("no join tokens", self.server.cli("cluster", "join-tokens"))


if __name__ == "__main__":
    isolate()
    unittest.main(argv=sys.argv[:1])
