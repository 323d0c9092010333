"""A production setup on loopback: nodes with certificates, a balancer, and workers with access keys."""

import contextlib
import itertools

from balancer import Balancer
from common import WAIT, overwatch, wait_until
from ledger import Ledger
from load import LANGUAGES
from processes import Node, Worker, run


class Installation:
    """`test` cleans it up. Without `balanced`, clients connect to the first node."""

    def __init__(self, test, binary, node_modules, names, balanced):
        self.test = test
        self.home = test.directory()
        self.ca = self.home / "ca"
        self.binary = binary
        self.ledger = Ledger(self.home / "ledger")
        self.balancer = test.enter(Balancer()) if balanced else None
        self.services = []
        self.nodes = {}
        self.workers = []
        self._node_modules = node_modules
        self._numbers = itertools.count(1)

        run(self.home, binary, "cluster", "init-ca", self.ca)
        for name in names:
            self.prepare_node(name)
        if len(names) > 1:
            self.update_member_lists()
        for node in self.nodes.values():
            node.start()
        self.first = self.nodes[names[0]]
        self.url = f"https://{self.balancer.address if balanced else self.first.http}"

    def start_application(self):
        self.await_healthy()
        self.worker_key_name, self.worker_key = self.create_key()
        self.start_workers()

    def prepare_node(self, name):
        node = self._own(Node(name, self.home / name, self.test.reserve_address(), self.test.reserve_address()))
        self.nodes[name] = node
        node.install(self.binary)
        self.issue_certificate(node)
        if self.balancer:
            self.balancer.add(node.http)
        return node

    def issue_certificate(self, node, *options):
        run(self.home, self.binary, "cluster", "issue", self.ca, node.name, "--host", "127.0.0.1", *options)
        node.install_certificate(self.ca)

    def update_member_lists(self):
        for node in self.nodes.values():
            node.list_members({name: member.caf for name, member in self.nodes.items()})

    def create_key(self):
        """Returns its name and its secret. Declared schedules and the load's rules need the role `operator`."""
        name = f"key-{next(self._numbers)}"
        key = self.first.run("access", "create", name, "--role", "operator").strip()

        def is_accepted(node):
            with contextlib.suppress(overwatch.AccessDeniedError):
                return overwatch.Client(f"http://{node.http}", key=key, timeout=WAIT).status()

        wait_until(f"all nodes accept {name}", lambda: all(map(is_accepted, self.nodes.values())))
        return name, key

    def client(self, key):
        return overwatch.Client(self.url, key=key, ca_file=self.ca / "ca.crt", timeout=WAIT)

    def start_workers(self):
        """Starts one for each language, which replace those in `workers`, and waits until they have registered."""
        variables = {
            "OVERWATCH_URL": self.url,
            "OVERWATCH_KEY": self.worker_key,
            "OVERWATCH_CA_FILE": self.ca / "ca.crt",
            "LEDGER": self.ledger.path,
        }
        self.workers = []
        for language in LANGUAGES:
            name = f"{language}-{next(self._numbers)}"
            self.workers.append(self._own(Worker(name, self.home / name)))
            self.workers[-1].start(language, self._node_modules, **variables)
        self.await_workers(self.nodes.values())

    def await_workers(self, nodes):
        """Waits until each worker is registered at one of these nodes."""

        def have_registered():
            registered = {name for node in nodes for name in self.workers_at(node)}
            return all(worker.check_running() or worker.name in registered for worker in self.workers)

        wait_until("the workers have registered", have_registered)

    @staticmethod
    def workers_at(node):
        """The names of the attached workers. The node's own pools have none."""
        workers = node.client.request("GET", "/workers")["workers"]
        return [x["name"] for x in workers if "name" in x and x["node"] == node.name]

    @staticmethod
    def members(node):
        """The replicas as this node sees them, by name."""
        [partition] = node.client.request("GET", "/cluster")["partitions"]
        return {member["node"]: member for member in partition["members"]}

    def leader(self):
        return self.nodes[wait_until("there is a leader", lambda: self._status()["partitions"][0]["leader"])]

    def await_healthy(self):
        """The manual's condition for the next step: all nodes are up, and no replica is a learner or behind."""
        for node in self.nodes.values():
            node.await_ready()

        def is_healthy():
            up = {x["name"] for x in self._status()["nodes"] if x["status"] == "up"}
            members = self.members(self.leader())
            current = {name for name, x in members.items() if x["role"] == "voter" and not x["behind"]}
            return set(self.nodes) <= up & current

        wait_until("all nodes are up, vote and have caught up", is_healthy)

    def _status(self):
        return self.first.client.request("GET", "/cluster")

    def _own(self, service):
        self.services.append(service)
        self.test.addCleanup(service.kill)
        return service
