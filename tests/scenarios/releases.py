"""Random releases and outages on four machines; then their files must agree with the tasks: releases.py OVERWATCH.

Afterwards other writers share the releases' files, and their work must survive (`shared_sites.py`).
OVERWATCH_FAULT_SEED selects the releases and the outages, but not their timing.
"""

import os
import random
import sys
import unittest

from fleet import isolate
from machines import APPROVAL, Json, Machines, has_ended, owed
from shared_sites import SharedSites
from waiting import eventually

OVERWATCH = os.path.abspath(sys.argv[1])
SEED = int(os.environ.get("OVERWATCH_FAULT_SEED", "1"))

FATES = ("approved", "approved", "rejected", "deploy fails", "verify fails", "unregister fails")
INITIAL_FILES = {"app/history": "", "app/version": "0"}


class Release:
    """Changes `app` under a snapshot and adds a file to `registry` with a compensating command, in either order. Then
    it is verified on another machine and waits for an approval. It waits at `barrier` in the task `pauses_in`."""

    def __init__(
        self, cluster: Machines, name: str, node: str, fate: str, order: list[str], verifier: str, pauses_in: str
    ) -> None:
        self.cluster, self.name, self.node, self.fate = cluster, name, node, fate
        self.barrier = cluster.barrier()
        self.is_decided = self.has_ended = False

        def middle(step: str, fails: bool) -> str:
            return f"{self.barrier.script if step == pauses_in else 'true'}; {'false' if fails else 'true'}"

        deploy = f"""
            echo begin-{name} >> app/history; rm app/version; echo {name} > app/{name}
            {middle("deploy", fate == "deploy fails")}
            echo {name} > app/version; echo end-{name} >> app/history
        """
        unregister = cluster.command("false" if fate == "unregister fails" else f"rm -f registry/{name}")
        changes = {
            "deploy": cluster.command(deploy, node, snapshot="app"),
            "register": cluster.command(f"echo {name} > registry/{name}", node, compensation=unregister),
        }
        verify = cluster.command(middle("verify", fate in ("verify fails", "unregister fails")), verifier)
        chain = {**{step: changes[step] for step in order}, "verify": verify, "promote": APPROVAL}
        self.id, self.tasks = cluster.submit_chain(**chain)
        print(f"  {self}: {', '.join(order)}" + (f", pauses in {pauses_in}" if pauses_in else ""), flush=True)

    def __str__(self) -> str:
        return f"{self.name} on {self.node} ({self.fate})"

    def advance(self) -> bool:
        """Approves or rejects the release once it is verified. Returns whether it has ended."""
        if not self.has_ended:
            workflow = self.cluster.workflow(self.id)
            self.has_ended = has_ended(workflow)
            statuses = {task["name"]: task["status"] for task in workflow["tasks"]}
            if statuses["verify"] == "completed" and not self.is_decided:
                action = "approve" if self.fate == "approved" else "cancel"
                body = {"gate": "review", "by": "reviewer", "reason": "verified"} if action == "approve" else {}
                self.cluster.call("POST", f"tasks/{self.tasks['promote']}/{action}", body)
                self.is_decided = True
        return self.has_ended

    def changes(self) -> dict[str, Json]:
        return {step: self.cluster.task(self.tasks[step]) for step in ("deploy", "register")}

    def owed(self) -> list[tuple[str, str]]:
        return [item for task in self.changes().values() for item in owed(task)]


def is_in_effect(task: Json) -> bool:
    return task["status"] == "completed" and task["rollback"] != "done"


class ReleasesTest(unittest.TestCase):
    maxDiff = None

    def test_files_agree_with_tasks(self) -> None:
        print(f"OVERWATCH_FAULT_SEED={SEED}", flush=True)
        self.random = random.Random(SEED)
        self.releases: list[Release] = []
        self.cluster = Machines(OVERWATCH, restore_limit="3s", edge_allowance="5s")
        self.addCleanup(self.cluster.remove)
        for node in self.cluster.nodes:
            (self.cluster.files(node) / "registry").mkdir()
            for path, text in INITIAL_FILES.items():
                self.cluster.write(node, path, text)
        try:
            self.cluster.start()
            for outage in self.plan_outages():
                self.release_during_outage(*outage)
                self.check()
            print("other writers share the site", flush=True)
            for task in (task for release in self.releases for task in release.changes().values() if owed(task)):
                self.cluster.call("POST", f"tasks/{task['id']}/rollback/give-up", {})
            SharedSites(self.cluster, self.random).play(24)
        except Exception:
            self.cluster.print_logs()
            raise

    def plan_outages(self) -> list[tuple[str, bool, str]]:
        """Every seed has a short and a long outage during a deploy and before an undo, and kills each kind of node."""
        roles = ["leader", "follower", "edge", self.random.choice(["leader", "edge"])]
        kinds = [(is_long, step) for is_long in (False, True) for step in ("deploy", "verify")]
        self.random.shuffle(roles)
        self.random.shuffle(kinds)
        return [(role, *kind) for role, kind in zip(roles, kinds, strict=True)]

    def release(self, node: str, verifier: str, fates: tuple[str, ...] = FATES, pauses_in: str = "") -> Release:
        fate, order = self.random.choice(fates), self.random.sample(["deploy", "register"], 2)
        name = f"r{len(self.releases) + 1}"
        self.releases.append(Release(self.cluster, name, node, fate, order, verifier, pauses_in))
        return self.releases[-1]

    def advance(self) -> bool:
        """Returns whether all releases have ended."""
        unfinished = [release for release in self.releases if not release.advance()]
        return not unfinished

    def release_during_outage(self, role: str, is_long: bool, step: str) -> None:
        cluster = self.cluster
        follower = self.random.choice(cluster.followers())
        victim = {"leader": cluster.leader(), "follower": follower, "edge": "edge"}[role]
        others = [node for node in cluster.nodes if node != victim]
        verifier = others[0]
        print(f"{'long' if is_long else 'short'} outage of {victim} ({role})", flush=True)

        fates = FATES if step == "deploy" else ("rejected", "verify fails")
        interrupted = self.release(victim, verifier, fates, pauses_in=step)
        for node in [*others, self.random.choice(others)]:  # two of them compete for one machine
            self.release(node, verifier)
        eventually(interrupted.barrier.arrivals)
        cluster.nodes[victim].kill()
        interrupted.barrier.open()
        if is_long:
            eventually(lambda: self.advance() or interrupted.has_ended or interrupted.owed())
            self.assertIn(victim, [node for _, node in interrupted.owed()], f"{interrupted}: {interrupted.changes()}")
            eventually(cluster.has_alert)
        self.release(victim, verifier)
        cluster.revive()
        eventually(self.advance)

    def may_stay_owed(self, release: Release, step: str, task: Json) -> bool:
        """All machines are up, so only a broken compensating command or a later deploy can prevent an undo."""
        if step == "register":
            return release.fate == "unregister fails"
        rivals = [other.tasks["deploy"] for other in self.releases if other.node == release.node and other != release]
        return task["status"] == "completed" and any(rival in task["rollback_message"] for rival in rivals)

    def settled_changes(self, release: Release) -> dict[str, Json]:
        def is_final(changes: dict[str, Json]) -> bool:
            return all(not owed(task) or self.may_stay_owed(release, step, task) for step, task in changes.items())

        try:
            return eventually(lambda: is_final(changes := release.changes()) and changes)
        except AssertionError as error:
            error.add_note(f"{release} still owes an undo: {release.changes()}")
            raise

    def check(self) -> None:
        """Only the records are waited for. The files must be right as soon as the records are final."""
        reports = {release: self.settled_changes(release) for release in self.releases}
        for node in self.cluster.nodes:
            self.check_files(node, {release: x for release, x in reports.items() if release.node == node})
        for release, changes in reports.items():
            self.check_report(release, changes)
        if any(owed(task) for changes in reports.values() for task in changes.values()):
            eventually(self.cluster.has_alert)

    def check_files(self, node: str, reports: dict[Release, dict[str, Json]]) -> None:
        deployed = [release for release in reports if is_in_effect(reports[release]["deploy"])]
        names = [release.name for release in sorted(deployed, key=lambda x: reports[x]["deploy"]["finished_at"])]
        expected = {f"app/{name}": name for name in names}
        expected["app/version"] = names[-1] if names else INITIAL_FILES["app/version"]
        expected["app/history"] = "\n".join(f"begin-{name}\nend-{name}" for name in names)
        expected |= {f"registry/{x.name}": x.name for x in reports if is_in_effect(reports[x]["register"])}
        top = self.cluster.files(node)
        actual = {str(file.relative_to(top)): file.read_text().strip() for file in top.rglob("*") if file.is_file()}
        told = [
            f"{release} {step}: {task['status']}, rollback {task['rollback']} {task['rollback_message']}"
            for release, changes in reports.items()
            for step, task in changes.items()
        ]
        self.assertEqual(actual, expected, "\n".join([f"the files of {node} differ from these reports:", *told]))

    def check_report(self, release: Release, changes: dict[str, Json]) -> None:
        """A release that completed is in effect. Of any other, each change is undone or listed as owed."""
        workflow = self.cluster.workflow(release.id)
        context = f"{release}: {workflow} {changes}"
        is_live = workflow["status"] == "completed"
        if changes["deploy"]["status"] == "completed":  # an outage may fail it
            self.assertEqual(is_live, release.fate == "approved", context)
            if not is_in_effect(changes["deploy"]):
                kept = self.cluster.kept(release.tasks["deploy"], f"app/{release.name}")
                self.assertEqual(kept, {release.name}, f"the restore has lost a file of {context}")
        for step, kind in (("deploy", "restore"), ("register", "compensation")):
            task = changes[step]
            self.assertEqual(owed(task), [(kind, release.node)] if is_in_effect(task) and not is_live else [], context)
            self.assertTrue(is_in_effect(task) or not is_live, context)
        if not is_live:
            is_undone = not any(map(is_in_effect, changes.values()))
            self.assertEqual(workflow["compensation"], "done" if is_undone else "failed", context)


if __name__ == "__main__":
    isolate()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
