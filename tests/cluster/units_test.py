#!/usr/bin/env python3
"""Monitors of units against a real systemd. Usage: units_test.py OVERWATCH [TEST...]

The script runs itself again in new mount, PID and cgroup namespaces. There, `systemctl` reaches a user instance of
systemd that has only the test's units, and the kernel ends every process when the test ends. It needs root, and exits
with code 77 where it cannot run."""

import json
import os
import select
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from home_node import BINARY, WAIT_SECONDS, Node, wait_for

SYSTEMD = Path("/lib/systemd/systemd")
UNITS = Path("/run/units")
INSIDE = "OVERWATCH_TEST_HAS_NAMESPACES"
UNSHARE = ["unshare", "--mount", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc"]
DAEMON = "[Service]\nExecStart=/bin/sleep 1000\n"


def run_in_namespaces() -> int:
    mounts = [line.split() for line in Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines()]
    root = next((x[1] for x in mounts if x[2] == "cgroup2" and "rw" in x[3].split(",")), None)
    if root is None or not SYSTEMD.exists() or subprocess.run([*UNSHARE, "true"], check=False).returncode != 0:
        print("skipped: needs root, systemd and a writable cgroup2 file system")
        return 77
    own = Path("/proc/self/cgroup").read_text(encoding="utf-8").rpartition("0::")[2].strip()
    group = Path(tempfile.mkdtemp(prefix="overwatch-units-", dir=root + own))
    enter = ["sh", "-c", 'echo 0 > "$0" && exec "$@"', str(group / "cgroup.procs")]
    init = ["sh", "-c", '"$@"; exit', "init"]  # reaps orphans
    try:
        command = [*enter, *UNSHARE, *init, sys.executable, "-B", __file__, BINARY, *sys.argv[1:]]
        return subprocess.run(command, env={**os.environ, INSIDE: "1"}, check=False).returncode
    finally:
        wait_for(lambda: "populated 0" in (group / "cgroup.events").read_text())
        for folder, _, _ in os.walk(group, topdown=False):
            Path(folder).rmdir()


def systemctl(*arguments: str) -> str:
    return subprocess.run(
        ["systemctl", *arguments], capture_output=True, text=True, timeout=WAIT_SECONDS, check=False
    ).stdout.strip()


def define(name: str, text: str) -> None:
    (UNITS / name).write_text("[Unit]\nDefaultDependencies=no\nStartLimitIntervalSec=0\n" + text)


def start_systemd() -> None:
    subprocess.run(["mount", "-t", "tmpfs", "run", "/run"], check=True)
    subprocess.run(["mount", "-t", "cgroup2", "groups", "/sys/fs/cgroup"], check=True)
    for folder in (UNITS, "/run/systemd/system", "/sys/fs/cgroup/manager"):
        Path(folder).mkdir(parents=True)
    define("default.target", "")
    # With /run as its runtime directory, its socket is where `systemctl` expects that of the system.
    environment = {"XDG_RUNTIME_DIR": "/run", "HOME": "/run", "PATH": "/usr/bin:/bin", "SYSTEMD_UNIT_PATH": str(UNITS)}
    environment |= {"SYSTEMD_GENERATOR_PATH": "/run/none", "SYSTEMD_ENVIRONMENT_GENERATOR_PATH": "/run/none"}
    script = f"echo 0 > /sys/fs/cgroup/manager/cgroup.procs && {{ {SYSTEMD} --user & }}"
    subprocess.run(["sh", "-c", script], env=environment, check=True)
    wait_for(lambda: systemctl("is-active", "default.target") == "active")


class UnitTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self).start()

    def definition(self, unit: str, *options: str) -> list[str]:
        return ["--kind", "process", "--target", unit, "--option", "by=unit", *options]

    def check(self, unit: str, *options: str) -> dict[str, str]:
        """The problem of each resource, or its status if it has none."""
        result = self.node.run("--json", "monitors", "test", *self.definition(unit, *options), code=None)
        return {x["resource_id"]: x["problem"] or x["status"] for x in json.loads(result.stdout)["resources"]}

    def wait_until(self, monitor: str, status: str) -> None:
        wait_for(lambda: self.node.json("monitors", "show", monitor)["status"] == status)

    def stop_at_first_alert(self) -> Any:
        """Stops the node within milliseconds, while the alert is shown but not stored yet."""
        node = os.pidfd_open(int((self.node.data / "node.pid").read_text().split()[0]))
        self.addCleanup(os.close, node)
        deadline = time.monotonic() + WAIT_SECONDS
        alerts: list[Any] = []
        while not alerts:
            self.assertLess(time.monotonic(), deadline, "no alert was raised")
            with urllib.request.urlopen(f"http://127.0.0.1:{self.node.port}/api/overwatch/alerts") as response:
                alerts = json.load(response)["alerts"]
        signal.pidfd_send_signal(node, signal.SIGTERM)
        self.assertTrue(select.select([node], [], [], WAIT_SECONDS)[0], "the node did not stop")
        return alerts[0]

    def test_a_unit_without_processes_is_healthy_only_while_it_is_active(self) -> None:
        define("nightly.service", "[Service]\nType=oneshot\nExecStart=/bin/true\n")
        define("nightly.timer", "[Timer]\nOnActiveSec=1d\n")
        define("firewall.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n")
        for unit in ("nightly.timer", "firewall.service"):
            systemctl("start", unit)
            self.assertEqual(self.check(unit), {unit: "healthy"})
            systemctl("stop", unit)
            self.assertEqual(self.check(unit, "--option", "least=0"), {unit: f"unit {unit} is inactive"})
        self.assertEqual(self.check("nightly"), {"nightly": "healthy"})
        self.assertEqual(
            self.check("nigthly", "--option", "least=0"), {"nigthly": "unit nigthly.service does not exist"}
        )

    def test_a_repeating_timer_that_will_never_fire_again_is_unhealthy(self) -> None:
        for name, service, timer, step, is_bad in (
            ("unstarted", "", "OnUnitActiveSec=1h", "elapsed", True),
            ("past", "", "OnCalendar=2020-*-* 02:00", "elapsed", True),
            ("stuck", "RemainAfterExit=yes", "OnActiveSec=1ms\nOnUnitActiveSec=1h", "running", True),
            ("once", "", "OnActiveSec=1ms", "elapsed", False),
            ("yearly", "", "OnCalendar=yearly", "waiting", False),
        ):
            define(f"{name}.service", f"[Service]\nType=oneshot\nExecStart=/bin/true\n{service}\n")
            define(unit := f"{name}.timer", f"[Timer]\nAccuracySec=1ms\n{timer}\n")
            systemctl("start", unit)
            wait_for(lambda x=unit, wanted=step: systemctl("show", "--value", "-p", "SubState", x) == wanted)
            expected = "will never fire again" if is_bad else "healthy"
            wait_for(lambda x=unit, text=expected: text in self.check(x)[x])

    def test_a_timer_is_unhealthy_if_its_last_trigger_did_not_start_its_unit(self) -> None:
        run = "[Service]\nType=oneshot\nExecStart=/bin/true\n"
        define("nas.service", "[Service]\nType=oneshot\nExecStart=/usr/bin/test -e /run/nas\n")
        cases = {
            "required": ("Requires=nas.service\nAfter=nas.service\n" + run, "a unit that it requires failed"),
            "asserted": ("AssertPathExists=/run/nas\n" + run, "one of its assertions failed"),
            "skipped": ("ConditionPathExists=/run/nas\n" + run, "healthy"),
            "declined": (run + "ExecCondition=/bin/false\n", "healthy"),
            "failing": (run + "ExecStart=/bin/false\n", "healthy"),
        }
        for name, (service, _) in cases.items():
            define(f"copy-{name}.service", service)
            define(timer := f"copy-{name}.timer", "[Timer]\nAccuracySec=1ms\nOnActiveSec=1ms\n")
            systemctl("start", timer)
            wait_for(lambda x=timer: systemctl("show", "--value", "-p", "SubState", x) == "elapsed")
        found = self.check("copy-*.timer")
        for name, (_, expected) in cases.items():
            self.assertIn(expected, found[f"copy-{name}.timer"])
        self.assertEqual(self.check("copy-declined"), {"copy-declined": "healthy"})
        Path("/run/nas").touch()
        systemctl("start", "copy-required", "copy-asserted")
        self.assertEqual(set(self.check("copy-*.timer").values()), {"healthy"})

    def test_a_crashed_service_is_unhealthy_although_it_runs_again(self) -> None:
        define("shop.service", DAEMON + "Restart=always\nRestartSec=0\n")
        systemctl("start", "shop")
        self.assertEqual(self.check("shop"), {"shop": "healthy"})
        self.assertIn("1 running, expected at least 2", self.check("shop", "--option", "least=2")["shop"])
        systemctl("kill", "--signal=KILL", "shop")
        wait_for(
            lambda: "restarted it once" in self.check("shop")["shop"] and systemctl("is-active", "shop") == "active"
        )
        self.assertIn("restarted it once", self.check("shop")["shop"])
        systemctl("restart", "shop")
        self.assertEqual(self.check("shop"), {"shop": "healthy"})

    def test_a_service_that_never_becomes_ready_is_never_healthy(self) -> None:
        define("slow.service", DAEMON + "Type=notify\nTimeoutStartSec=infinity\n")
        define("late.service", DAEMON + "Type=notify\nTimeoutStartSec=0.3\nRestart=always\n")
        systemctl("start", "--no-block", "slow", "late")
        wait_for(lambda: self.check("slow") == {"slow": "unit slow.service is starting"})
        wait_for(lambda: "restart" in self.check("late")["late"])
        systemctl("stop", "late")

    def test_only_a_successful_run_resolves_a_failed_job(self) -> None:
        os.mkfifo("/run/outcome")
        define("dump.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'exit $$(cat /run/outcome)'\n")
        self.node.run("monitors", "add", "dump", *self.definition("dump.service"), "--every", "1s")
        systemctl("start", "--no-block", "dump")
        Path("/run/outcome").write_text("1", encoding="utf-8")
        alert = self.stop_at_first_alert()
        systemctl("start", "--no-block", "dump")
        self.node.start()
        wait_for(lambda: running_processes(self.node.json("monitors", "show", "dump")) > 0)
        self.assertEqual(self.node.json("monitors", "show", "dump")["status"], "unhealthy")
        self.assertEqual(self.node.json("alerts", "show", alert["id"])["message"], alert["message"])
        Path("/run/outcome").write_text("0", encoding="utf-8")
        self.wait_until("dump", "healthy")

    def test_each_match_of_a_pattern_is_a_resource_and_a_group_needs_its_parts(self) -> None:
        define("db.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n")
        define("db@.service", "PartOf=db.service\n" + DAEMON)
        self.assertEqual(self.check("db@*"), {"db@*": "no unit matches db@*"})
        systemctl("start", "db", "db@a", "db@b")
        self.assertEqual(self.check("db"), {"db": "healthy"})
        systemctl("kill", "--signal=KILL", "db@a")
        wait_for(lambda: systemctl("is-active", "db@a") == "failed")
        failure = "unit db@a.service has failed (signal)"
        self.assertEqual(self.check("db@*"), {"db@a.service": failure, "db@b.service": "healthy"})
        self.assertEqual(self.check("db"), {"db": failure})


def running_processes(monitor: Any) -> float:
    return sum(y["value"] or 0 for x in monitor["resources"] for y in x["readings"] if y["name"] == "running")


if __name__ == "__main__":
    if INSIDE not in os.environ:
        sys.exit(run_in_namespaces())
    start_systemd()
    unittest.main()
