"""The routine operations, each as the manual describes it."""

import contextlib
import ssl
import sys
import time

from balancer import SlowLink
from common import WAIT, wait_until
from load import LONG_SECONDS
from processes import HERE

# The named command, which runs in the node itself. Its payload arrives on standard input.
COMMAND = """
import json, sys, time
sys.path.insert(0, sys.argv[1])
import ledger
payload = json.load(sys.stdin)
ledger.append(sys.argv[2], payload["effect"] + "/begin", "a named command")
time.sleep(payload["seconds"])
ledger.append(sys.argv[2], payload["effect"] + "/end", "a named command")
"""


class Operator:
    """It adds to `problems` what is wrong but does not prevent the next operation."""

    def __init__(self, installation, load, problems):
        self._site = installation
        self._load = load
        self._ledger = installation.ledger
        self._commands = 0
        self._problems = problems

    @contextlib.contextmanager
    def _operation(self, name):
        """An operation ends when all kinds of work have resumed, so the next one begins under the full load."""
        began = time.monotonic()
        self._ledger.begin(name)
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {name}", end="", flush=True)
        try:
            yield
            self._site.await_healthy()
            self._load.await_progress()
        finally:
            print(f": {time.monotonic() - began:.0f} s", flush=True)

    def restart(self, node, downtime=0):
        with self._operation(f"stop and start {node.name}{f', {downtime} s later' if downtime else ''}"):
            self._load.queue_rule_events()
            node.stop()
            time.sleep(downtime)
            node.start()

    def restart_all(self):
        for node in list(self._site.nodes.values()):
            self.restart(node)

    def upgrade(self, binary):
        """docs/upgrades.md: one node after the other, and the leader last."""
        site = self._site
        self.back_up()
        leader = site.leader()
        for node in sorted(site.nodes.values(), key=lambda node: node is leader):
            with self._operation(f"upgrade {node.name}"):
                node.stop()
                node.install(binary)
                node.start()
                node.await_ready()
        site.binary = binary

    def reload(self):
        """docs/configuration.md: every node gets a new named command, and runs it."""
        with self._operation("reload"):
            name = f"record-{self._commands + 1}"
            for node in self._site.nodes.values():
                self._add_command(node, name)
                self._run_command(node, name, seconds=0)

    def back_up(self):
        """docs/backup.md. The command reads the new backup back."""
        with self._operation("backup"):
            node = self._site.leader()
            node.run("backup", "create", "--node", "--on", node.name, "--destination", node.home / "backups")

    def deploy(self):
        """docs/workers.md: the new workers start, and the old ones get SIGTERM."""
        with self._operation("deploy workers"):
            self._replace_workers()

    def replace_access_key(self):
        """docs/access.md: workers finish their attempts before their key is revoked."""
        site = self._site
        with self._operation("deploy workers with a new access key"):
            former = site.worker_key_name
            site.worker_key_name, site.worker_key = site.create_key()
            self._replace_workers()
            site.first.run("access", "revoke", former)

    def replace_certificates(self):
        """docs/cluster.md and docs/access.md. One certificate serves both HTTPS and the links between nodes."""
        with self._operation("replace certificates"):
            for node in self._site.nodes.values():
                self._site.issue_certificate(node, "--replace")
            for node in self._site.nodes.values():
                wait_until(f"{node.name} serves its new certificate", lambda node=node: _serves_its_certificate(node))

    def drain(self):
        """Drains and resumes the node at which a worker is registered."""
        node = self._node_with_a_worker()
        others = [x for x in self._site.nodes.values() if x is not node]
        with self._operation(f"drain and resume {node.name}"), self._drained(node):
            self._site.await_workers(others)

    def drain_and_restart(self):
        """docs/upgrades.md: a drain waits for a command of the node itself, which a stop would interrupt."""
        node = self._node_with_a_worker()
        with self._operation(f"drain, stop and start {node.name}"):
            self._add_command(node, "slow")
            self._run_command(node, "slow", LONG_SECONDS)
            with self._drained(node):
                node.stop()
                node.start()
                node.await_ready()

    def enable_clustering(self):
        """docs/cluster.md: the first step from one node to three."""
        self._site.update_member_lists()
        self.restart(self._site.first)

    def add_node(self, name, slow=False, downtime=0):
        """docs/cluster.md. With `slow`, all links of the new node are slow, whichever side dials."""
        site = self._site

        def route(node):
            return site.test.enter(SlowLink(node.caf)).address if slow else node.caf

        with self._operation(f"add {name}{' over a slow link' if slow else ''}"):
            leader = site.leader()
            node = site.prepare_node(name)
            addresses = {member.name: route(member) for member in site.nodes.values()}
            node.list_members(addresses)
            leader.run("cluster", "add", name, addresses[name])
            time.sleep(downtime)
            node.start()
            node.await_ready()
            roles = [site.members(x).get(name, {}).get("role") for x in site.nodes.values()]
            if "voter" not in roles:
                self._problems.append(f"ready before it votes: node {name}, which the nodes list as {roles}")
            if not slow:
                site.update_member_lists()

    def remove_node(self, name):
        """docs/cluster.md."""
        site = self._site
        with self._operation(f"remove {name}"):
            site.first.run("cluster", "drain", name)
            site.first.run("cluster", "remove", name)
            node = site.nodes.pop(name)
            node.stop()
            wait_until(f"{name} is in no partition", lambda: name not in site.members(site.first))
            site.balancer.remove(node.http)
            site.update_member_lists()

    @contextlib.contextmanager
    def _drained(self, node):
        def is_idle():
            commands = node.client.list_tasks(status="running", task_type="user_task")
            return all(task["node"] != node.name for task in commands)

        node.run("cluster", "drain", node.name, "--limit", "5m")
        wait_until(f"{node.name} runs no command", is_idle)
        yield
        node.run("cluster", "resume", node.name)

    def _node_with_a_worker(self):
        nodes = self._site.nodes.values()
        return wait_until("a worker is registered", lambda: next(filter(self._site.workers_at, nodes), None))

    def _replace_workers(self):
        former = self._site.workers
        self._site.start_workers()
        for worker in former:
            worker.terminate()
        for worker in former:
            worker.await_exit()

    def _add_command(self, node, name):
        script = node.home / "command.py"
        script.write_text(COMMAND)
        argv = [sys.executable, "-B", str(script), str(HERE), str(self._ledger.path)]
        node.options.setdefault("commands", {})[name] = {"argv": argv}
        node.write_configuration()
        node.run("config", "reload", "--data-dir", node.data)

    def _run_command(self, node, name, seconds):
        """Returns when the command has begun."""
        self._commands += 1
        effect, now = f"command/{node.name}/{self._commands}", time.time()
        payload = {"command": name, "effect": effect, "seconds": seconds}
        self._load.client.submit("user_task", payload, name=effect, placement={"node": node.name})
        for part in "begin", "end":
            self._ledger.expect(f"{effect}/{part}", now)
        wait_until(f"{effect} has begun", lambda: any(x.effect == f"{effect}/begin" for x in self._ledger.entries()))


def _serves_its_certificate(node):
    host, _, port = node.http.rpartition(":")
    return ssl.get_server_certificate((host, int(port)), timeout=WAIT).strip() in (node.home / "node.crt").read_text()
