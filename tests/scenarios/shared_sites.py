"""Random releases on a site that others write to as well. `releases.py` runs this; its seed draws the events."""

import random
import time

from machines import APPROVAL, Json, Machines, has_ended, owed
from waiting import eventually

EVENTS = ("release", "pipeline", "approve", "fail", "cancel", "upload", "plain deploy", "service", "neighbour")
WHOLE_SCOPE = "the whole scope was restored"


def message_of(task: Json) -> str:
    return task["rollback_message"] or ""


class Site:
    """The directory `site` of one machine, and what must survive in it."""

    def __init__(self, cluster: Machines, node: str) -> None:
        self.cluster, self.node = cluster, node
        self.deploys: dict[str, str] = {}  # task ids by version
        self.by_tasks: dict[str, str] = {}  # contents by path
        self.by_others: dict[str, str] = {}
        self.whole_restores: set[str] = set()
        self.at_risk: dict[str, str] = {}  # all contents before the latest restores
        for path in ("version", "index", "prices"):
            cluster.write(node, f"site/{path}", "0")

    def read(self, path: str) -> str | None:
        return self.cluster.read(self.node, f"site/{path}")

    def write(self, path: str, text: str) -> None:
        self.cluster.write(self.node, f"site/{path}", text)

    def tasks(self) -> dict[str, Json]:
        return {version: self.cluster.task(task) for version, task in self.deploys.items()}

    def expect_restores(self) -> None:
        top = self.cluster.files(self.node) / "site"
        self.at_risk = {str(x.relative_to(top)): x.read_text().strip() for x in top.rglob("*") if x.is_file()}

    def check_displaced_files(self, context: str) -> None:
        for path, text in self.at_risk.items():
            kept = (self.cluster.kept(task, f"site/{path}") for task in self.deploys.values())
            assert self.read(path) == text or any(text in x for x in kept), f"{text} in {path} is lost {context}"
        self.at_risk = {}

    def wait_for_undos(self) -> dict[str, Json]:
        """A rollback can make the next one due, so the records must stay the same for a moment."""

        def if_quiet() -> list[dict[str, Json]]:
            before = self.tasks()
            time.sleep(0.3)
            is_busy = any(x["rollback"] == "running" or "reconnect" in message_of(x) for x in before.values())
            return [] if is_busy or before != self.tasks() else [before]

        return eventually(if_quiet)[0]

    def check(self, rejected: set[str]) -> None:
        tasks = self.wait_for_undos()
        context = f"on {self.node}: { {v: (x['rollback'], x['rollback_message']) for v, x in tasks.items()} }"
        self.check_displaced_files(context)
        whole = {version for version, x in tasks.items() if WHOLE_SCOPE in message_of(x)}
        if whole - self.whole_restores:
            eventually(self.cluster.has_alert)
            self.whole_restores, self.by_others = whole, {}
        for path, text in {**self.by_others, **self.by_tasks}.items():
            assert text in rejected or self.read(path) == text, f"{path} is {self.read(path)}, not {text}, {context}"
        if (version := self.read("version")) in rejected:
            assert any(owed(x) for x in tasks.values()), f"the rejected {version} stays, and nothing is owed {context}"


class SharedSites:
    """Each release goes to a server and to the edge node, and waits for an approval. Its last task then decides."""

    def __init__(self, cluster: Machines, draw: random.Random) -> None:
        self.cluster, self.draw = cluster, draw
        self.server, self.van = Site(cluster, "s2"), Site(cluster, "edge")
        self.sites = [self.server, self.van]  # those that are on
        self.waiting: dict[str, tuple[str, str]] = {}  # the workflow and its approval, by version
        self.rejected: set[str] = set()
        self.number = 0

    def play(self, count: int) -> None:
        """Every event occurs. The edge node is off for the last third."""
        events = [*EVENTS, *self.draw.choices(EVENTS, k=count - len(EVENTS))]
        self.draw.shuffle(events)
        for i, event in enumerate(events):
            if not self.waiting:
                self.happen("release")
            if i == 2 * count // 3:
                self.cluster.edge.kill()
                self.sites.remove(self.van)
                self.happen("cancel")
                self.happen("release")
            self.happen(event)
        self.van.expect_restores()
        self.cluster.revive()
        self.van.check(self.rejected)

    def happen(self, event: str) -> None:
        self.number += 1
        text = f"{event.replace(' ', '-')}-{self.number}"
        print(f"  {text}", flush=True)
        if event in ("release", "pipeline"):
            predecessors = list(self.waiting)[-1:] if event == "pipeline" else []
            self.release(text)
            for version in predecessors:
                self.decide(version, "cancel")
        elif event in ("approve", "fail", "cancel"):
            self.decide(self.draw.choice(list(self.waiting)), event)
        else:
            self.write(event, text)
        for site in self.sites:
            site.check(self.rejected)

    def release(self, version: str) -> None:
        cluster = self.cluster
        script = f"echo {version} > site/version; echo {version} > site/index"
        deploys = {site.node: cluster.command(script, site.node, "site") for site in self.sites}
        verify = cluster.command(f"test ! -e {cluster.shared}/{version}.fails", "s2", retry={"max_attempts": 1})
        workflow, tasks = cluster.submit_chain(**deploys, promote=APPROVAL, verify=verify)
        self.waiting[version] = workflow, tasks["promote"]
        for site in self.sites:
            assert cluster.outcome(tasks[site.node])["status"] == "completed"
            site.deploys[version] = tasks[site.node]
            site.by_tasks["version"] = version

    def decide(self, version: str, how: str) -> None:
        workflow, approval = self.waiting.pop(version)
        if how != "approve":
            self.rejected.add(version)
        for site in self.sites:
            site.expect_restores()
        if how == "cancel":
            self.cluster.call("POST", f"workflows/{workflow}/cancel", {})
        else:
            if how == "fail":
                (self.cluster.shared / f"{version}.fails").touch()
            self.cluster.call("POST", f"tasks/{approval}/approve", {"gate": "review", "by": "ann", "reason": "read"})
        eventually(lambda: has_ended(self.cluster.workflow(workflow)))

    def write(self, event: str, text: str) -> None:
        if event == "upload":
            for site in (self.server, self.van):
                site.write(f"uploads/{text}", text)
                site.by_others[f"uploads/{text}"] = text
            return
        site = self.draw.choice(self.sites)
        if event == "service":  # the releases write the index too
            site.write("index", text)
        elif event == "plain deploy":
            self.complete(f"echo {text} > site/version; echo {text} > site/hotfix", site)
            site.by_tasks.pop("version", None)
            site.by_others["hotfix"] = text
        else:
            self.complete(f"echo {text} > site/prices", site, self.draw.choice(["site", "site/prices"]))
            site.by_tasks["prices"] = text

    def complete(self, script: str, site: Site, snapshot: str | None = None) -> None:
        task = self.cluster.submit(self.cluster.command(script, site.node, snapshot))
        assert self.cluster.outcome(task)["status"] == "completed"
