"""An undo runs on its machine, and stays owed until it has run: undo.py OVERWATCH [UndoTest.test_name]."""

import os
import shutil
import sqlite3
import sys
import time
import unittest
from contextlib import closing
from typing import Any
from urllib.error import HTTPError

from fleet import isolate
from machines import APPROVAL, Barrier, Json, Machines, has_ended, owed
from waiting import eventually

OVERWATCH = os.path.abspath(sys.argv[1])


def move_leadership(cluster: Machines) -> None:
    """Makes the only live follower the leader of the control partition."""
    [successor] = cluster.followers()

    def has_moved() -> bool:
        if cluster.leader() == successor:
            return True
        cluster.is_refused("POST", "cluster/partitions/0/transfer", {"node": successor})  # until it has caught up
        return False

    eventually(has_moved)


class UndoTest(unittest.TestCase):
    """The cases share one cluster. Each has its own directory `app`, and leaves nothing owed."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Machines(OVERWATCH, restore_limit="2s", edge_allowance="1h")
        cls.addClassCleanup(cls.cluster.remove)
        try:
            cls.cluster.start()
        except Exception:
            cls.cluster.print_logs()
            raise

    def setUp(self) -> None:
        self.cluster.revive()
        self.app = self.id().rpartition(".")[2]
        self.version = f"{self.app}/version"
        for node in self.cluster.nodes:
            self.cluster.write(node, self.version, "old")

    def run(self, result: Any = None) -> Any:
        problems = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > problems:
            self.cluster.print_logs()
        return result

    def deploy(self, node: str, version: str, then: str = "", **fields: object) -> Json:
        return self.cluster.command(f"echo {version} > {self.version}\n{then}", node, self.app, **fields)

    def begin_deploy(self, node: str) -> tuple[str, Barrier]:
        """Returns when the task has changed its file and waits at the barrier."""
        barrier = self.cluster.barrier()
        task = self.cluster.submit(self.deploy(node, "half", then=barrier.script))
        eventually(barrier.arrivals)
        return task, barrier

    def begin_release(self, deploy: Json) -> tuple[str, dict[str, str]]:
        """Returns when `deploy` has completed, and `promote` waits for an approval."""
        workflow, tasks = self.cluster.submit_chain(deploy=deploy, promote=APPROVAL)
        self.assert_completes(tasks["deploy"])
        return workflow, tasks

    def reject(self, tasks: dict[str, str]) -> None:
        self.cluster.call("POST", f"tasks/{tasks['promote']}/cancel", {"reason": "rejected"})

    def ended(self, workflow: str) -> Json:
        return eventually(lambda: has_ended(record := self.cluster.workflow(workflow)) and record)

    def settled(self, task: str) -> Json:
        """On a busy machine, any undo may be overdue for a moment."""
        self.cluster.outcome(task)
        return eventually(lambda: not owed(record := self.cluster.task(task)) and record)

    def assert_completes(self, task: str) -> None:
        record = self.cluster.outcome(task)
        self.assertEqual(record["status"], "completed", record)

    def assert_owes(self, task: str, kind: str, node: str) -> None:
        record = self.cluster.task(task)
        self.assertEqual((owed(record), record["rollback"]), ([(kind, node)], "failed"), record)
        self.assertIn(f"node {node}", self.cluster.get(f"tasks/{task}/why")["sentence"])
        self.assertTrue(self.cluster.is_refused("DELETE", f"tasks/{task}"))

    def assert_first_users_see(self, node: str, version: str) -> None:
        """Submits tasks with and without a snapshot for a node that is down, and starts the node."""
        cluster, copy = self.cluster, f"cp {self.version} {self.app}"
        readers = {"locking": self.app, "plain": None}
        tasks = [cluster.submit(cluster.command(f"{copy}.{name}", node, scope)) for name, scope in readers.items()]
        cluster.revive()
        for task in tasks:
            self.assert_completes(task)
        self.assertEqual([cluster.read(node, f"{self.app}.{name}") for name in readers], [version, version])

    # -- what a restore displaces

    def test_each_attempt_names_the_files_that_its_restore_has_kept(self) -> None:
        cluster, upload = self.cluster, f"{self.app}/upload"
        for node in ("s2", "edge"):
            counter = cluster.shared / f"attempts-{node}"
            task = cluster.submit(self.deploy(node, "new", f"echo >> {counter}; wc -l < {counter} > {upload}; false"))
            self.assertEqual(self.settled(task)["rollback"], "done")
            self.assertEqual((cluster.read(node, upload), cluster.kept(task, upload)), (None, {"1", "2"}), node)

    def test_a_database_in_use_stays_owed_until_its_service_has_stopped(self) -> None:
        cluster = self.cluster
        for node in ("s2", "edge"):
            path = cluster.files(node) / self.app / "shop.db"
            service = sqlite3.connect(path, isolation_level=None)
            service.executescript("PRAGMA journal_mode=WAL; CREATE TABLE orders (item)")
            barrier = cluster.barrier()
            task = cluster.submit(self.deploy(node, "half", f"{barrier.script}; false"))
            eventually(barrier.arrivals)
            service.execute("CREATE TABLE half_done (x)")
            barrier.open()
            self.assertIn("stop the service first", cluster.outcome(task)["rollback_message"])
            self.assert_owes(task, "restore", node)
            self.assertEqual(cluster.read(node, self.version), "old")
            eventually(cluster.has_alert)

            cluster.write(node, self.version, "newer")
            service.close()
            self.assertIn("rolled back", cluster.cli("rollback", task))
            with closing(sqlite3.connect(path)) as reader:
                self.assertEqual(reader.execute("SELECT name FROM sqlite_master").fetchall(), [("orders",)])
            self.assertEqual((cluster.read(node, self.version), owed(cluster.task(task))), ("newer", []))

    # -- where

    def test_a_compensating_command_runs_where_its_task_ran(self) -> None:
        cluster = self.cluster
        undo = cluster.command(f"echo undone >> {self.version}")
        change = f"echo new > {self.version}"
        installs = {node: cluster.command(change, node, compensation=undo) for node in cluster.nodes}
        workflow, tasks = cluster.submit_chain(**installs, verify=cluster.command("false"))
        self.assertEqual(self.ended(workflow)["compensation"], "done")
        for node in cluster.nodes:
            self.assertEqual(set(cluster.read(node, self.version).split()), {"new", "undone"}, node)
            self.assertEqual(cluster.task(cluster.task(tasks[node])["compensated_by"])["node"], node)

    def test_an_offline_machine_blocks_no_other(self) -> None:
        cluster = self.cluster
        held, _ = self.begin_deploy("edge")
        cluster.edge.kill()
        self.assert_completes(cluster.submit(self.deploy("s2", "new")))
        self.assertEqual(cluster.task(held)["status"], "running")

        cluster.call("POST", f"tasks/{held}/cancel", {})
        cluster.revive()
        self.assertEqual(self.settled(held)["rollback"], "done")
        self.assertEqual([cluster.read(node, self.version) for node in cluster.nodes], ["old", "new", "old", "old"])

    def test_the_target_of_a_link_is_restored(self) -> None:
        cluster, link = self.cluster, f"{self.app}.link"
        (cluster.files("s3") / link).symlink_to(self.version)
        task = cluster.submit(cluster.command(f"echo broken > {link}; false", "s3", link))
        self.assertEqual(self.settled(task)["rollback"], "done")
        self.assertEqual(cluster.read("s3", self.version), "old")
        self.assertEqual(os.readlink(cluster.files("s3") / link), self.version)

    # -- how long, and who is told

    def test_an_overdue_rollback_runs_before_waiting_tasks(self) -> None:
        cluster, node = self.cluster, self.cluster.followers()[0]
        workflow, tasks = self.begin_release(self.deploy(node, "new"))
        cluster.nodes[node].kill()
        self.reject(tasks)
        self.assertEqual(self.ended(workflow)["compensation"], "failed")
        self.assert_owes(tasks["deploy"], "restore", node)

        self.assert_first_users_see(node, "old")
        self.assertEqual(self.settled(tasks["deploy"])["rollback"], "done")
        self.assertEqual(cluster.workflow(workflow)["compensation"], "done")

    def test_an_overdue_restore_outlasts_its_leader_unless_it_is_given_up(self) -> None:
        cluster, node = self.cluster, self.cluster.followers()[0]
        spare, pause = f"{self.app}.spare", cluster.barrier()
        cluster.write(node, spare, "old")
        abandoned = cluster.submit(cluster.command(f"echo half > {spare}; {pause.script}", node, spare))
        eventually(pause.arrivals)
        task, _ = self.begin_deploy(node)
        cluster.nodes[node].kill()
        for each in (task, abandoned):
            self.assertEqual(cluster.outcome(each)["status"], "failed")
            self.assert_owes(each, "restore", node)
        eventually(cluster.has_alert)

        cluster.cli("rollback", abandoned, "--give-up", "--reason=repaired by hand")
        cluster.write(node, spare, "repaired")
        record = cluster.task(abandoned)
        self.assertEqual((owed(record), record["rollback"]), ([], "failed"))
        self.assertIn("repaired by hand", record["rollback_message"])

        move_leadership(cluster)
        self.assert_owes(task, "restore", node)
        self.assert_first_users_see(node, "old")
        self.assertEqual(self.settled(task)["rollback"], "done")
        self.assert_completes(cluster.submit(cluster.command("true", node, spare)))
        self.assertEqual(cluster.read(node, spare), "repaired")
        self.assertTrue(cluster.is_refused("POST", f"tasks/{abandoned}/rollback", {}))
        eventually(lambda: not cluster.has_alert())

    def test_a_lost_snapshot_fails_its_task(self) -> None:
        cluster, node = self.cluster, self.cluster.followers()[0]
        task, barrier = self.begin_deploy(node)
        cluster.nodes[node].kill()
        runs = barrier.arrivals()
        barrier.open()
        shutil.rmtree(cluster.nodes[node].home / "data" / "node.snapshots")
        cluster.revive()
        self.assertEqual((cluster.outcome(task)["status"], barrier.arrivals()), ("failed", runs))
        eventually(lambda: "no longer exists" in cluster.task(task)["rollback_message"])
        self.assert_owes(task, "restore", node)
        self.assertEqual(cluster.read(node, self.version), "half")

        cluster.call("POST", f"tasks/{task}/rollback/give-up", {"reason": "the disk was replaced"})
        self.assertEqual(owed(cluster.task(task)), [])
        self.assertTrue(cluster.is_refused("POST", f"tasks/{task}/rollback/give-up", {}))

    def test_a_failed_restore_is_owed_until_it_is_repeated(self) -> None:
        cluster, barrier = self.cluster, self.cluster.barrier()
        task = cluster.submit(self.deploy("s1", "half", then=f"{barrier.script}; false"))
        eventually(barrier.arrivals)
        cluster.remount("s1", "ro")
        try:
            barrier.open()
            self.assertEqual(cluster.outcome(task)["status"], "failed")
            eventually(lambda: "Read-only" in cluster.task(task)["rollback_message"])
        finally:
            cluster.remount("s1", "rw")
        self.assert_owes(task, "restore", "s1")
        self.assertEqual(cluster.read("s1", self.version), "half")

        cluster.call("POST", f"tasks/{task}/rollback", {})
        self.assertEqual(self.settled(task)["rollback"], "done")
        self.assertEqual(cluster.read("s1", self.version), "old")

    def test_a_failed_compensation_is_owed_until_its_retry_completes(self) -> None:
        cluster, repaired = self.cluster, self.cluster.shared / "repaired"
        undo = cluster.command(f"test -e {repaired}; echo old > {self.version}")
        workflow, tasks = self.begin_release(cluster.command(f"echo new > {self.version}", "s2", compensation=undo))
        self.reject(tasks)
        self.assertEqual(self.ended(workflow)["compensation"], "failed")
        self.assert_owes(tasks["deploy"], "compensation", "s2")
        eventually(cluster.has_alert)
        self.assertEqual(cluster.read("s2", self.version), "new")

        repaired.touch()
        failed = cluster.task(tasks["deploy"])["compensated_by"]
        self.assertTrue(cluster.is_refused("DELETE", f"tasks/{failed}"))
        cluster.call("POST", f"tasks/{failed}/retry", {})
        self.assertEqual(self.settled(tasks["deploy"])["rollback"], "done")
        self.assertEqual(cluster.read("s2", self.version), "old")
        self.assertEqual(cluster.workflow(workflow)["compensation"], "done")
        eventually(lambda: not cluster.has_alert())

    # -- what is undone

    def test_a_rejected_release_is_undone_after_its_keep_snapshot(self) -> None:
        workflow, tasks = self.begin_release(self.deploy("s3", "new", keep_snapshot=1))
        time.sleep(1.5)
        self.reject(tasks)
        self.assertEqual(self.ended(workflow)["status"], "cancelled")
        record = self.settled(tasks["deploy"])
        self.assertEqual((self.cluster.read("s3", self.version), record["rollback"]), ("old", "done"))
        self.assertEqual(self.cluster.workflow(workflow)["compensation"], "done")

    def test_a_later_task_that_changes_nothing_prevents_no_rollback(self) -> None:
        workflow, tasks = self.begin_release(self.deploy("s1", "first"))
        self.assert_completes(self.cluster.submit(self.cluster.command(f"cat {self.version}", "s1", self.app)))
        self.reject(tasks)
        self.ended(workflow)
        self.assertEqual(self.settled(tasks["deploy"])["rollback"], "done")
        self.assertEqual(self.cluster.read("s1", self.version), "old")

    def test_a_rollback_through_a_link_erases_no_later_change_of_its_target(self) -> None:
        cluster, link = self.cluster, f"{self.app}.link"
        (cluster.files("edge") / link).symlink_to(self.app)
        snapshot = {"snapshot": {"files": [f"{cluster.root / link}/"]}}
        workflow, tasks = self.begin_release(cluster.command(f"echo first > {link}/version", "edge") | snapshot)
        self.assert_completes(later := cluster.submit(self.deploy("edge", "second")))
        self.reject(tasks)
        self.ended(workflow)
        eventually(lambda: later in cluster.task(tasks["deploy"])["rollback_message"])
        self.assertEqual(cluster.read("edge", self.version), "second")
        self.settled(tasks["deploy"])

    def test_an_automatic_rollback_does_not_revert_one_by_hand(self) -> None:
        cluster = self.cluster
        self.assert_completes(bad := cluster.submit(self.deploy("s1", "bad", keep_snapshot="1h")))
        workflow, tasks = self.begin_release(self.deploy("s1", "next"))
        cluster.call("POST", f"tasks/{bad}/rollback", {})
        self.settled(bad)
        self.reject(tasks)
        self.assertEqual((self.ended(workflow)["compensation"], cluster.read("s1", self.version)), ("done", "old"))
        self.assertIn(bad, cluster.task(tasks["deploy"])["rollback_message"])

    def test_a_cancel_keeps_a_later_deploy_without_a_snapshot_and_its_workflow_is_given_up(self) -> None:
        cluster, nodes = self.cluster, ["s1", "edge"]
        workflow, tasks = cluster.submit_chain(**{x: self.deploy(x, "stale") for x in nodes}, promote=APPROVAL)
        self.assert_completes(tasks["edge"])
        for node in nodes:
            self.assert_completes(cluster.submit(cluster.command(f"echo fix > {self.version}", node)))
        self.reject(tasks)
        self.assertEqual(self.ended(workflow)["compensation"], "failed")
        self.assertEqual([cluster.read(node, self.version) for node in nodes], ["fix", "fix"])
        self.assertIn(self.version, cluster.get(f"tasks/{tasks['s1']}/why")["sentence"])
        self.assertCountEqual(
            [(x["task"], x["node"]) for x in cluster.get("undos")["undos"]], [(tasks[x], x) for x in nodes]
        )
        self.assertIn(tasks["edge"], cluster.cli("rollback", "--list"))

        def own_alerts() -> list[Json]:
            return [x for x in cluster.get("alerts?state=open")["alerts"] if x["resource_id"] == f"workflow:{workflow}"]

        eventually(lambda: any("edge" in str(alert) for alert in own_alerts()))
        cluster.cli("rollback", workflow, "--give-up")
        self.assertEqual(cluster.get("undos")["undos"], [])
        eventually(lambda: not own_alerts())

    def test_an_absent_node_delays_only_its_own_undos(self) -> None:
        cluster = self.cluster
        notes = {
            x: cluster.command("true", "edge", compensation=cluster.command(f"echo {x} >> {self.version}"))
            for x in "ab"
        }
        chain = {
            "a": notes["a"],
            "van": self.deploy("edge", "new"),
            "server": self.deploy("s1", "new"),
            "b": notes["b"],
        }
        workflow, tasks = cluster.submit_chain(**chain, promote=APPROVAL)
        self.assert_completes(tasks["b"])
        cluster.edge.kill()
        self.reject(tasks)
        self.assertEqual((self.ended(workflow)["compensation"], cluster.read("s1", self.version)), ("failed", "old"))
        self.assert_completes(cluster.submit(self.deploy("s1", "fixed")))
        for name, kind in (("a", "compensation"), ("van", "restore"), ("b", "compensation")):
            self.assertEqual(owed(cluster.task(tasks[name])), [(kind, "edge")])

        cluster.nodes[cluster.leader()].kill()  # the order must outlast the leader
        self.assert_first_users_see("edge", "old\na")
        eventually(lambda: cluster.workflow(workflow)["compensation"] == "done")

    def test_the_undos_behind_an_overdue_compensation_are_owed(self) -> None:
        cluster = self.cluster
        register = cluster.command("true", compensation={"task_type": "custom"})
        workflow, tasks = cluster.submit_chain(deploy=self.deploy("s1", "new"), register=register, promote=APPROVAL)
        self.assert_completes(tasks["register"])
        self.reject(tasks)
        eventually(lambda: owed(cluster.task(tasks["deploy"])) == [("restore", "s1")])
        self.assertIn(tasks["register"], cluster.get(f"tasks/{tasks['deploy']}/why")["sentence"])
        successor = cluster.submit(cluster.command(f"cp {self.version} {self.app}/seen", "s1", self.app))
        eventually(lambda: cluster.get(f"tasks/{successor}/why")["kind"] == "snapshot")
        cluster.servers[0].kill()  # the reservation of the files must outlast a restart
        cluster.revive()
        cluster.call("POST", f"tasks/{tasks['register']}/rollback/give-up", {})
        self.ended(workflow)
        self.settled(tasks["deploy"])
        self.assert_completes(successor)
        self.assertEqual([cluster.read("s1", path) for path in (self.version, f"{self.app}/seen")], ["old", "old"])

    def test_a_returning_node_runs_a_compensation_and_the_restore_behind_it_first(self) -> None:
        cluster = self.cluster
        for node in (cluster.followers()[0], "edge"):
            register = cluster.command("true", node, compensation=cluster.command("sleep 1"))
            deploy = self.deploy(node, "new")
            workflow, tasks = cluster.submit_chain(deploy=deploy, register=register, promote=APPROVAL)
            self.assert_completes(tasks["register"])
            cluster.nodes[node].kill()
            self.reject(tasks)
            eventually(lambda node=node, tasks=tasks: owed(cluster.task(tasks["deploy"])) == [("restore", node)])
            self.assert_first_users_see(node, "old")
            eventually(lambda workflow=workflow: cluster.workflow(workflow)["compensation"] == "done")

    def test_a_superseded_restore_runs_when_the_later_releases_are_undone(self) -> None:
        cluster = self.cluster
        releases = [self.begin_release(self.deploy("s1", version)) for version in ("first", "second", "second")]
        for workflow, tasks in releases[:-1]:
            self.reject(tasks)
            self.assertEqual(self.ended(workflow)["compensation"], "done")
        self.assertEqual((cluster.read("s1", self.version), cluster.get("undos")["undos"]), ("second", []))
        cluster.nodes[cluster.leader()].kill()  # the next leader must know of them
        cluster.revive()
        self.reject(releases[-1][1])
        workflow, tasks = releases[0]
        eventually(lambda: cluster.read("s1", self.version) == "old")
        eventually(lambda: cluster.task(tasks["deploy"])["rollback"] == "done")
        self.assertEqual(cluster.workflow(workflow)["compensation"], "done")

    def test_only_a_rollback_by_hand_erases_a_later_change(self) -> None:
        cluster, barrier = self.cluster, self.cluster.barrier()
        verify = cluster.command(f"{barrier.script}; false")
        workflow, tasks = cluster.submit_chain(deploy=self.deploy("s1", "first"), verify=verify)
        self.assert_completes(first := tasks["deploy"])
        later, elsewhere = (cluster.submit(self.deploy(node, "second")) for node in ("s1", "s2"))
        self.assert_completes(later)
        self.assert_completes(elsewhere)
        barrier.open()
        compensation = self.ended(workflow)["compensation"]
        self.assertEqual((cluster.read("s1", self.version), compensation), ("second", "failed"))
        self.assert_owes(first, "restore", "s1")
        refusal = cluster.task(first)["rollback_message"]

        cluster.call("POST", f"tasks/{first}/rollback", {})
        record = self.settled(first)
        self.assertEqual(record["rollback"], "done")
        self.assertEqual([cluster.read(node, self.version) for node in ("s1", "s2")], ["old", "second"])
        for message in (refusal, record["rollback_message"]):
            self.assertIn(later, message)
            self.assertNotIn(elsewhere, message)

    def test_a_monitor_is_tested_on_its_machine(self) -> None:
        cluster, path = self.cluster, f"{self.app}/pid"
        first, second, _ = cluster.servers
        monitor = {"kind": "file", "target": str(cluster.root / path)}
        cluster.write(first.name, path, "1")
        first.call("PUT", "monitors/pid", monitor)
        self.addCleanup(cluster.call, "DELETE", "monitors/pid")
        for server in (first, second):
            bodies = ({"name": "pid"}, {**monitor, "node": first.name}, {**monitor, "node": second.name})
            results = [server.call("POST", "monitors/test", body)["status"] == "healthy" for body in bodies]
            self.assertEqual(results, [True, True, False], server.name)
        with self.assertRaises(HTTPError) as refusal:
            first.call("POST", "monitors/test", {**monitor, "node": cluster.edge.name})
        self.assertIn("only servers run tests", refusal.exception.__notes__[0])


class PartitionsTest(unittest.TestCase):
    def test_no_partition_starts_a_task_before_an_owed_restore(self) -> None:
        cluster = Machines(OVERWATCH, restore_limit="2s", edge_allowance="1h", partitions=4)
        self.addCleanup(cluster.remove)
        cluster.start()
        for each in cluster.nodes.values():
            self.addCleanup(each.kill)  # the other cases use the same addresses
        node, barrier = cluster.followers()[0], cluster.barrier()
        for name in range(300):  # the restore takes longer than a start
            cluster.write(node, f"app/{name}", "old")
        deploy = cluster.submit(cluster.command(f"rm app/*; {barrier.script}", node, "app"))
        eventually(barrier.arrivals)
        cluster.nodes[node].kill()
        self.assertEqual(owed(cluster.outcome(deploy)), [("restore", node)])
        reader = cluster.command("test $(cat app/* | wc -l) = 300", node, name="reader", retry={"max_attempts": 1})
        readers = [cluster.call("POST", "tasks", reader)["id"] for _ in range(8)]  # ids of the node's choice are spread
        move_leadership(cluster)  # the next leader must keep the node waiting, and release it
        cluster.revive()
        self.assertEqual([cluster.outcome(task)["status"] for task in readers], ["completed"] * 8)


if __name__ == "__main__":
    isolate()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
