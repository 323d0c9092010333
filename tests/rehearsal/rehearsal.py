#!/usr/bin/env python3
"""Performs routine operations under load, and checks that each effect happens exactly once."""

import argparse
import contextlib
import os
import shutil
import sys
import time
import traceback
import unittest
from pathlib import Path


def absolute(path):
    return Path(path).resolve()


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("binary", type=absolute, help="the overwatch program")
parser.add_argument("typescript", type=absolute, help="the directory of `tests/clients/typescript/run.sh pack`")
parser.add_argument("scenarios", nargs="+", choices=["short", "one_node", "three_nodes", "reboots", "quorum"])
parser.add_argument("--previous", type=absolute, help="one_node and three_nodes first upgrade from this program")
parser.add_argument("--keep", type=absolute, help="copy the ledger and the logs into this directory")
OPTIONS = parser.parse_args()
sys.dont_write_bytecode = True
os.environ["OVERWATCH_BINARY"] = str(OPTIONS.binary)

from common import TestCase  # noqa: E402
from installation import Installation  # noqa: E402
from load import Load  # noqa: E402
from outages import REBOOT_ORDERS, OutageOperator  # noqa: E402

NODE_MODULES = OPTIONS.typescript / "project" / "node_modules"
DOWNTIME_SECONDS = 18  # longer than a worker's lease, and than the interval of the `node` monitor
SHOWN_PROBLEMS = 15  # of each kind
SHOWN_LOG_LINES = 40


class Rehearsal(TestCase):
    def short(self):
        """One node grows to three, so that one start and one end serve both."""
        with self.rehearsal("a", OPTIONS.binary) as (site, operator):
            operator.enable_clustering()
            operator.reload()
            operator.add_node("b")
            operator.add_node("c")
            operator.replace_certificates()
            operator.back_up()
            operator.restart(site.leader())
            operator.drain()
            operator.add_node("d", slow=True)
            operator.remove_node("d")
            operator.replace_access_key()

    def one_node(self):
        with self.rehearsal("a", OPTIONS.previous or OPTIONS.binary, balanced=False, pace=3) as (site, operator):
            if OPTIONS.previous:
                operator.upgrade(OPTIONS.binary)
            operator.restart_all()
            operator.reload()
            operator.back_up()
            operator.deploy()
            operator.drain_and_restart()
            operator.replace_certificates()
            operator.replace_access_key()
            operator.restart(site.first, DOWNTIME_SECONDS)

    def three_nodes(self):
        with self.rehearsal("abc", OPTIONS.previous or OPTIONS.binary, pace=3) as (site, operator):
            if OPTIONS.previous:
                operator.upgrade(OPTIONS.binary)
            operator.restart_all()
            operator.reload()
            operator.back_up()
            operator.deploy()
            operator.drain()
            operator.drain_and_restart()
            operator.add_node("d", slow=True, downtime=DOWNTIME_SECONDS)
            operator.remove_node("d")
            operator.replace_certificates()
            operator.replace_access_key()
            operator.restart(site.leader(), DOWNTIME_SECONDS)

    def reboots(self):
        with self.rehearsal("a", OPTIONS.binary, balanced=False) as (_, operator):
            for order in REBOOT_ORDERS:
                operator.reboot(order)
            operator.stop_for_longer_than_timeouts()

    def quorum(self):
        with self.rehearsal("abc", OPTIONS.binary, balanced=False) as (_, operator):
            operator.lose_quorum()
            operator.deploy_quickly()

    @contextlib.contextmanager
    def rehearsal(self, names, binary, balanced=True, pace=1):
        site = Installation(self, binary, NODE_MODULES, names, balanced)
        problems = []
        try:
            site.start_application()
            load = Load(site.client(site.create_key()[1]), site.ledger, pace)
            self.addCleanup(load.stop)
            load.start()
            load.await_progress()
            yield site, OutageOperator(site, load, problems)
            site.ledger.begin("the wait for the last effects")
            problems += load.finish()
            for worker in site.workers:
                worker.terminate()
                worker.await_exit()
        except Exception:
            problems.append(f"aborted: {site.ledger.describe(time.time())}\n{traceback.format_exc()}")
        problems = site.ledger.repeated() + problems
        self.keep_files(site)
        if problems:
            raise AssertionError(report(site, problems)) from None
        print(f"{len(site.ledger.entries())} effects, each exactly once")

    def keep_files(self, site):
        if OPTIONS.keep:
            target = OPTIONS.keep / self._testMethodName
            target.mkdir(parents=True, exist_ok=True)
            for file in site.ledger.path, *(service.log for service in site.services):
                shutil.copy(file, target)


def report(site, problems):
    lines = [f"{len(problems)} problems"]
    for service in site.services:
        lines.append(f"\n-- the end of the log of {service.name}")
        lines += service.log.read_text().splitlines()[-SHOWN_LOG_LINES:]
    lines.append("")
    for kind in dict.fromkeys(problem.partition(":")[0] for problem in problems):
        group = [problem for problem in problems if problem.startswith(f"{kind}:")]
        lines += group[:SHOWN_PROBLEMS]
        if len(group) > SHOWN_PROBLEMS:
            lines.append(f"{kind}: {len(group) - SHOWN_PROBLEMS} more")
    return "\n".join(lines)


if __name__ == "__main__":
    if not (NODE_MODULES / "@overwatch").exists():
        print(f"SKIPPED: {OPTIONS.typescript} has no TypeScript library; the test clients.typescript.pack says why")
        sys.exit(77)
    result = unittest.TextTestRunner().run(unittest.TestSuite(map(Rehearsal, OPTIONS.scenarios)))
    sys.exit(not result.wasSuccessful())
